#!/usr/bin/env bash
# Checks that a standby has the data of the active database.
# Usage: dr-verify.sh SOURCE_FILE DESTINATION_FILE
set -euo pipefail
# shellcheck source=flux/database/scripts/compare.sh
source "$(dirname "$0")/compare.sh"
# shellcheck source=flux/database/scripts/database.sh
source "$(dirname "$0")/database.sh"
original=$1 copy=$2

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

has_commits_until() { [[ $(value_of "$heartbeat_key" "$(as_admin "get $heartbeat_key" "$copy")") -gt $1 ]]; }

sample_original "$original" "$work/before"
wait_until 'the standby has a new heartbeat' has_commits_until "$(now)"
sample_copy "$copy" "$work/copy"
sample_original "$original" "$work/after"

# A value can change and return between two samples. So a key only counts as wrong if it is wrong three times.
for _ in 1 2; do
  if compare_samples "$work/before" "$work/after" "$work/copy" 2>/dev/null; then exit 0; fi
  wait_until 'the standby has a new heartbeat' has_commits_until "$(now)"
  sample_copy "$copy" "$work/again"
  sort --unique --output "$work/copy" "$work/copy" "$work/again"
done
compare_samples "$work/before" "$work/after" "$work/copy"
