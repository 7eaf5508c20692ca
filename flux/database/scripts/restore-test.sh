#!/usr/bin/env bash
# Restores the backup into an empty database on loopback, and compares it with the live database, which it only reads.
# Usage: restore-test.sh SCRATCH_DIRECTORY
set -euo pipefail
# shellcheck source=flux/database/scripts/compare.sh
source "$(dirname "$0")/compare.sh"
# shellcheck source=flux/database/scripts/database.sh
source "$(dirname "$0")/database.sh"

work=$(mktemp -d "$1/restore-XXXXXX")
processes=()
clean_up() {
  local result=$?
  kill "${processes[@]}" 2>/dev/null || true
  wait
  rm -rf "$work"
  echo "fdb_restore_test_success $((result == 0))"
}
trap clean_up EXIT
trap 'exit 143' TERM

version=$(sample_one_version "$FDB_CLUSTER_FILE" "$work/original")

is_restorable() {
  url=$(backup_status | jq --raw-output --argjson version "$version" 'select(.LatestRestorablePoint.Version >= $version).DestinationURL')
  [ -n "$url" ]
}
wait_until "the backup includes version $version" is_restorable

empty=$work/empty.cluster
echo 'restore:test@127.0.0.1:4689' >"$empty"
mkdir "$work/data" "$work/logs"
fdbserver --cluster-file "$empty" --public-address 127.0.0.1:4689 --datadir "$work/data" --logdir "$work/logs" \
  --memory 4GiB --cache-memory 512MiB &
processes+=($!)
fdbcli -C "$empty" --timeout 120 --exec 'configure new single ssd-2'
backup_agent -C "$empty" &
processes+=($!)

fdbrestore start --dest-cluster-file "$empty" -r "$url" --version "$version" --waitfordone
as_admin "$(new_identity restore-test)" "$empty" >/dev/null
sample "$empty" "$copy_limit" "$work/original" >"$work/restored"
compare_samples "$work/original" "$work/restored"
