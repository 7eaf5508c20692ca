#!/usr/bin/env bash
# Deletes backup data that is older than DAYS. The newest restorable backup always stays, and so does what a failback has saved.
# Usage: backup-expiry.sh --days=DAYS
set -euo pipefail
# shellcheck source=flux/database/scripts/database.sh
source "$(dirname "$0")/database.sh"

days=${1#--days=}
[[ $days =~ ^[1-9][0-9]*$ ]] || { echo "Invalid retention: $days days." >&2 && exit 1; }
prefix=$(backup_name "$FDB_BACKUP_URL")
limit=$prefix-$(date -u -d "$days days ago" +%Y%m%d-%H%M%S)

# `fdbbackup` only looks at the names of snapshots and logs, and would delete the last good ones in favor of damaged ones.
require_intact() { # URL VERSION
  local obstacle
  obstacle=$(perl "$(dirname "$0")/backup-files.pl" --max-bytes=$((1 << 30)) verify "$1" "$2" | jq --raw-output .obstacle)
  [ "$obstacle" = null ] || { echo "$(backup_name "$1") is damaged: $obstacle. Nothing was deleted." >&2 && exit 1; }
}

urls=$(fdbbackup list --base-url "$(backup_url)" | LC_ALL=C sort --reverse)
has_restorable=false
is_covered=false
while read -r url; do
  name=$(backup_name "$url")
  [[ $name =~ ^"$prefix"-[0-9]{8}-[0-9]{6}(-recovered)?$ ]] || continue
  url=$(backup_url "$name")
  if $is_covered; then
    fdbbackup delete --destcontainer "$url"
    continue
  fi
  # A recovered copy has older data than its name says.
  [[ $name != *-recovered ]] || continue
  # Without `--deep`, it trusts a summary of logs that may be gone.
  version=$(fdbbackup describe --destcontainer "$url" --deep --json | jq 'select(.Restorable).MaxRestorablePoint.Version')
  [ -n "$version" ] || continue
  has_restorable=true
  if [[ $name < $limit ]]; then
    require_intact "$url" "$version"
    # It refuses to delete the last restorable snapshot.
    fdbbackup expire --destcontainer "$url" --delete-before-days "$days"
    is_covered=true
  fi
done <<<"$urls"

# A standby writes no backup.
if ! $has_restorable && [ "${DATABASE_ROLE:-}" != standby ]; then
  echo 'The bucket has no restorable backup. Nothing was deleted.' >&2
  exit 1
fi
