#!/usr/bin/env bash
# Keeps a continuous backup running, unless the database is a standby. Each start gets a new name, so a backup never spans two
# databases or a jump of the commit version (docs/architecture-decisions/0036).
#
# A backup only knows versions. So this also notes which version the database had at which time, as the names of empty objects in
# the bucket. DIRECTORY has what it has noted. Usage: backup.sh DIRECTORY
set -euo pipefail
# shellcheck source=flux/database/scripts/database.sh
source "$(dirname "$0")/database.sh"
cd "$1"

backup() { timeout 60 fdbbackup "$1" -C "$FDB_CLUSTER_FILE" "${@:2}"; }
is_standby() { [[ $(timeout 30 fdbdr status -s "$FDB_CLUSTER_FILE" -d "$FDB_CLUSTER_FILE") == 'The DR on tag'* ]]; }

# Only a commit has an exact version. The time comes after it, so a restore never includes a later commit.
keys=$(as_admin "get $lock_key; get $operation_key; set \\xff\\x02/inferadb/clock 1")
time=$(now)
[[ $keys =~ Committed\ \(([0-9]+)\) ]]
version=${BASH_REMATCH[1]}

status=$(backup_status | jq --raw-output 'select(.Status.Running) | "\(.DestinationURL) \(.SnapshotIntervalSeconds // "")"')
read -r url interval <<<"$status"
if [ -z "$url" ]; then
  if has_key "$lock_key" "$keys" || has_key "$operation_key" "$keys"; then exit 0; fi
  url=$(backup_url "$(backup_name "$FDB_BACKUP_URL")-$(date -u +%Y%m%d-%H%M%S)")
  backup start --destcontainer "$url" --snapshot-interval "${SNAPSHOT_INTERVAL%s}" --no-stop-when-done
  # A restore that has begun meanwhile has not seen this backup.
  if has_key "$operation_key" "$(as_admin "get $operation_key")"; then backup abort; fi
elif has_key "$lock_key" "$keys" && is_standby; then
  backup abort
elif [[ -n $interval && $interval != "${SNAPSHOT_INTERVAL%s}" ]]; then
  backup modify --snapshot-interval "${SNAPSHOT_INTERVAL%s}"
fi

# Versions grow by 1,000 in a millisecond, but jump at each recovery. The samples on both sides of a jump are enough.
name=$(backup_name "$url") offset=$((version / 1000 - time))
noted_name='' noted_offset=0 noted_time=0
[ ! -e noted ] || read -r noted_name noted_offset noted_time <noted
drift=$((offset - noted_offset))
if [[ $name != "$noted_name" || ${drift#-} -gt 1000 || $((time - noted_time)) -gt 21600000 ]]; then
  points=("$time-$version")
  [ "$name" != "$noted_name" ] || points=("$(<previous)" "${points[@]}")
  timeout 30 perl "$(dirname "$0")/backup-files.pl" note-times "$(backup_url "$name")" "${points[@]}" >/dev/null
  publish noted "$name $offset $time"
fi
publish previous "$time-$version"

# `restore` compares the fingerprint, because the data is useless without its master key.
if [ -s "$MASTER_KEY_FINGERPRINT_FILE" ]; then
  note="$name $(<"$MASTER_KEY_FINGERPRINT_FILE")"
  if ! grep --quiet --no-messages --fixed-strings "$note" noted-key; then
    timeout 30 perl "$(dirname "$0")/backup-files.pl" note-key "$(backup_url "$name")" >/dev/null
    publish noted-key "$note"
  fi
fi
