#!/usr/bin/env bash
# Writes the cluster files of this region and of the active one into DIRECTORY. A file that cannot be fetched keeps its content.
#
# The coordinators' names in the remote file only resolve in the active region, so its DNS server turns them into addresses here.
# Usage: cluster-files.sh DIRECTORY
set -euo pipefail
directory=$1
service=fdb-status.inferadb.svc.cluster.local
format='^([[:alnum:]_]+:[[:alnum:]]+)@([^[:space:]]+)$'

fetch() { # HOST
  curl --silent --show-error --fail --max-time 5 "http://$1:8080/cluster-file" | grep -E "$format"
}

resolve_remote() { # NAME
  dig +short +time=2 +tries=2 "@$ACTIVE_REGION_DNS" "$1" A | grep -E '^[0-9.]+$' | sed -n 1p
}

save() { # NAME CONTENT
  echo "$2" >"$directory/$1.new"
  mv "$directory/$1.new" "$directory/$1.cluster"
}

if content=$(fetch "$service"); then save local "$content"; fi

address=$(resolve_remote "$service")
content=$(fetch "$address")
[[ $content =~ $format ]]
key=${BASH_REMATCH[1]}
IFS=, read -r -a coordinators <<<"${BASH_REMATCH[2]}"

resolved=()
for coordinator in "${coordinators[@]}"; do
  # A coordinator without a pod has no address. A majority is enough.
  if address=$(resolve_remote "${coordinator%%:*}"); then resolved+=("$address:${coordinator#*:}"); fi
done
[ $((${#resolved[@]} * 2)) -gt ${#coordinators[@]} ]
save remote "$key@$(IFS=, && echo "${resolved[*]}")"
