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

# A standby cannot be read at a version of the original. So a key is only wrong if it has one value in all samples of the original,
# and in no sample of the copy. A value can change and return between two samples, so the suspects are read up to ten times.
sample "$original" "$original_limit" >"$work/suspects"
touch "$work/equal"
for _ in {1..10}; do
  wait_until 'the standby has a new heartbeat' has_commits_until "$(now)"
  sample "$copy" "$copy_limit" "$work/suspects" >"$work/copy"
  comm -12 "$work/suspects" "$work/copy" >>"$work/equal"
  comm -23 "$work/suspects" "$work/copy" >"$work/missing"
  sample "$original" "$copy_limit" "$work/missing" | comm -12 - "$work/missing" >"$work/suspects"
  [ -s "$work/suspects" ] || break
done
sort --output "$work/equal" "$work/equal"
sort "$work/equal" "$work/suspects" >"$work/expected"
compare_samples "$work/expected" "$work/equal"
