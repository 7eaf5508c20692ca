#!/usr/bin/env bash
# Succeeds once the ConfigMap `artifact-copy` has the current artifact of the GitRepository `flux-system`.
# It writes files into the current directory. Usage: copy-artifact.sh API_URL SERVICE_ACCOUNT_DIRECTORY
set -euo pipefail

server=$1
account=$2
source=apis/source.toolkit.fluxcd.io/v1/namespaces/flux-system/gitrepositories/flux-system
copy=api/v1/namespaces/flux-system/configmaps/artifact-copy
request=(curl --silent --show-error --fail --max-time 20)

api() { # PATH [OPTION...]
  "${request[@]}" --cacert "$account/ca.crt" --header @- "${@:2}" "$server/$1" <<<"Authorization: Bearer $(<"$account/token")"
}

fail() {
  echo "$1" >&2
  exit 1
}

api "$source" >source.json
url=$(jq --exit-status --raw-output .status.artifact.url source.json) || fail 'Flux has no artifact.'
digest=$(jq --exit-status --raw-output .status.artifact.digest source.json)
# Commits with the same content have the same digest, but source-controller looks for the name.
file=${url##*/}

saved=$(api "$copy" --header 'Accept: application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1' |
  jq --raw-output '.metadata.annotations["inferadb.com/artifact"]') || saved=unknown
[ "$saved" != "$file@$digest" ] || exit 0

"${request[@]}" --output artifact "$url"
[ "sha256:$(sha256sum artifact | cut -d ' ' -f 1)" = "$digest" ] || fail 'The download does not have the digest of the artifact.'
[ "$(wc -c <artifact)" -le 1048576 ] || fail 'The artifact exceeds the 1 MiB of a ConfigMap. Exclude files in .sourceignore.'

base64 <artifact | tr -d '\n' | jq --raw-input --slurp --arg file "$file" --arg digest "$digest" '{
  apiVersion: "v1",
  kind: "ConfigMap",
  metadata: {name: "artifact-copy", annotations: {"inferadb.com/artifact": "\($file)@\($digest)"}},
  binaryData: {($file): .}
}' >copy.json
# Server-side apply removes the previous file.
api "$copy?fieldManager=artifact-copy&force=true" --request PATCH --header 'Content-Type: application/apply-patch+yaml' \
  --data-binary @copy.json --output /dev/null
echo "Saved $file."
