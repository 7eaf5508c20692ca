#!/usr/bin/env bash
# Activates restored data in a new epoch, so that a restore ends without the terminal that has started it. `flux inferadb restore`
# asks for that with TAG.COUNTER in the key `finish`. Usage: finish-restore.sh
set -euo pipefail
# shellcheck source=flux/database/scripts/fencing.sh
source "$(dirname "$0")/fencing.sh"

declare -A keys
read_keys keys "$FDB_CLUSTER_FILE" stamp lock fence operation lease finish
[[ -z ${keys[lock]} && -z ${keys[fence]} && ${keys[finish]} =~ ^([a-z0-9-]+)\.([0-9]+)$ ]] || exit 0
tag=${BASH_REMATCH[1]} counter=${BASH_REMATCH[2]}

# An aborted restore is unlocked too.
status=$(timeout 30 fdbrestore status --dest-cluster-file "$FDB_CLUSTER_FILE")
grep --quiet "^Tag: $tag .* State: completed " <<<"$status" || exit 0

if [[ ${keys[stamp]} =~ ^$stamp_pattern$ ]]; then
  identity=${BASH_REMATCH[1]}
  [ "$counter" -gt "${BASH_REMATCH[2]}" ] || counter=$((BASH_REMATCH[2] + 1))
else
  identity=$(openssl rand -hex 8)
fi
transact "$FDB_CLUSTER_FILE" keys "stamp=$identity.$counter.$REGION" "version=${keys[now]}" unreported=1 operation= finish= standby=
echo "Activated the restored data in the epoch $counter.$REGION."
