#!/usr/bin/env bash
# Writes the cluster files of this region and of the active one into DIRECTORY. A file that cannot be fetched keeps its content.
# Then runs standby.sh, in any case: the agents stop without its check.
#
# The coordinators' names in the remote file only resolve in the active region, so their addresses go into DIRECTORY/hosts. The
# file itself must stay unchanged: a restarted coordinator takes the list of its peers from the first client that asks.
# Usage: cluster-files.sh DIRECTORY
set -euo pipefail
# shellcheck source=flux/database/scripts/database.sh
source "$(dirname "$0")/database.sh"
scripts=$(cd "$(dirname "$0")" && pwd)
cd "$1"
trap '[ ! -s remote.cluster ] || bash "$scripts/standby.sh" . || exit' EXIT
service=fdb-status.inferadb.svc.cluster.local

fetch() { # HOST...
  for host; do
    curl --silent --show-error --fail --max-time 4 --connect-timeout 2 "http://$host:8080/cluster-file" |
      grep -E '^[[:alnum:]_]+:[[:alnum:]]+@[^[:space:]]+$' && return
  done
  return 1
}

resolve_remote() { # NAME
  dig +short +time=2 +tries=2 "@$ACTIVE_REGION_DNS" "$1" A | grep -E '^[0-9.]+$'
}

if content=$(fetch "$service"); then publish local.cluster "$content"; fi

mapfile -t addresses < <(resolve_remote "$service")
content=$(fetch "${addresses[@]}")
IFS=, read -r -a coordinators <<<"${content#*@}"

resolved=()
for name in "${coordinators[@]%%:*}"; do
  # Both operators number their pods at random. A name that both have must keep its local address.
  ! grep --quiet --fixed-strings "$name:" local.cluster || continue
  # A coordinator without a pod has no address. A majority is enough.
  if address=$(resolve_remote "$name" | sed -n 1p); then resolved+=("$address $name"); fi
done
if [ $((${#resolved[@]} * 2)) -le ${#coordinators[@]} ]; then
  echo "Only ${#resolved[@]} of the active region's ${#coordinators[@]} coordinators have an address." >&2
  exit 1
fi
hosts=$(printf '%s\n' '127.0.0.1 localhost' "${resolved[@]}")
# In place, because the containers mount this file as /etc/hosts.
[ "$(<hosts)" = "$hosts" ] || echo "$hosts" >hosts
publish remote.cluster "$content"
