#!/usr/bin/env bash
# Succeeds once ConfigMaps have the current artifacts of the repository and of the release.
# It writes files into the current directory. Usage: copy-artifact.sh API_URL SERVICE_ACCOUNT_DIRECTORY
set -euo pipefail

server=$1
account=$2
sources=apis/source.toolkit.fluxcd.io/v1/namespaces/flux-system
layer=apis/kustomize.toolkit.fluxcd.io/v1/namespaces/flux-system/kustomizations/sources
# A ConfigMap holds 1 MiB. rbac.yaml and the FluxInstance name each part.
parts=(0 1 2 3 4 5 6 7)
request=(curl --silent --show-error --fail --max-time 20)

api() { # PATH [OPTION...]
  "${request[@]}" --cacert "$account/ca.crt" --header @- "${@:2}" "$server/$1" <<<"Authorization: Bearer $(<"$account/token")"
}

fail() {
  echo "$1" >&2
  exit 1
}

save() { # SOURCE CONFIG_MAP
  local copy=api/v1/namespaces/flux-system/configmaps/$2 url digest file saved part
  api "$sources/$1" >source.json
  url=$(jq --exit-status --raw-output .status.artifact.url source.json) || fail "Flux has no artifact of $1."
  digest=$(jq --exit-status --raw-output .status.artifact.digest source.json)
  # Commits with the same content have the same digest, but source-controller looks for the path.
  # A key has no slash or colon. The init container in the FluxInstance reverses this.
  file=$(jq --raw-output .status.artifact.path source.json | sed 's|/|_|g; s|:|--|')

  saved=$(api "$copy-${parts[-1]}" --header 'Accept: application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1' |
    jq --raw-output '.metadata.annotations["inferadb.com/artifact"]') || saved=unknown
  [ "$saved" != "$file@$digest" ] || return 0

  "${request[@]}" --output artifact "$url"
  [ "sha256:$(sha256sum artifact | cut -d ' ' -f 1)" = "$digest" ] || fail 'The download does not have the digest of the artifact.'
  [ "$(wc -c <artifact)" -le $((${#parts[@]} * 1000000)) ] || fail "The artifact exceeds ${#parts[@]} MB. Exclude files in .sourceignore."

  # The last part is written last, so its annotation shows that the copy is complete.
  for part in "${parts[@]}"; do
    dd if=artifact bs=1000000 skip="$part" count=1 status=none | base64 | tr -d '\n' |
      jq --raw-input --slurp --arg name "$2-$part" --arg key "$file.$part" --arg artifact "$file@$digest" '{
        apiVersion: "v1",
        kind: "ConfigMap",
        metadata: {name: $name, annotations: {"inferadb.com/artifact": $artifact}},
        binaryData: {($key): .}
      }' >copy.json
    # Server-side apply removes the previous file.
    api "$copy-$part?fieldManager=artifact-copy&force=true" --request PATCH --header 'Content-Type: application/apply-patch+yaml' \
      --data-binary @copy.json --output /dev/null
  done
  echo "Saved $file."
}

save gitrepositories/flux-system artifact-copy
release=$(api "$layer" | jq --raw-output '.spec.sourceRef | "\(.kind)/\(.name)"')
case $release in
  GitRepository/flux-system) ;; # The repository has the GitOps tree itself.
  GitRepository/release) save gitrepositories/release release-copy ;;
  OCIRepository/release) save ocirepositories/release release-copy ;;
  *) fail "The layers read the unknown source $release." ;;
esac
