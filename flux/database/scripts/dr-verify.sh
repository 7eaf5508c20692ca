#!/usr/bin/env bash
# Checks that a running replication delivers a new commit, and that the standby has the source's data. It writes one key into the
# source, and clears it again. Usage: dr-verify.sh SOURCE_FILE DESTINATION_FILE
set -euo pipefail
# shellcheck source=flux/database/scripts/compare.sh
source "$(dirname "$0")/compare.sh"
original=$1 copy=$2 key=inferadb-deploy/dr-verify

work=$(mktemp -d)
trap 'rm -rf "$work"; fdbcli -C "$original" --timeout 60 --exec "writemode on; clear $key" >/dev/null' EXIT

is_complete() { [[ $(fdbdr status --source "$original" --destination "$copy") == *'is a complete copy'* ]]; }
has_arrived() { [[ $(fdbcli -C "$copy" --timeout 60 --exec "option on READ_LOCK_AWARE; get $key") == *"is \`$1'"* ]]; }

# Commits a new value, and waits until the standby has it, and with it all earlier commits.
replicate() {
  local value=$RANDOM-$RANDOM-$RANDOM
  fdbcli -C "$original" --timeout 60 --exec "writemode on; set $key $value" >/dev/null
  CHECK_SECONDS=${CHECK_SECONDS:-1} wait_until 'the standby has a new commit' has_arrived "$value"
}

wait_until 'the standby has a complete copy' is_complete
sample_original "$original" "$work/before"
started=$SECONDS
replicate
echo "A commit reached the standby within $((SECONDS - started + 1)) seconds."
sample_copy "$copy" "$work/copy"
sample_original "$original" "$work/after"
compare_samples "$work/before" "$work/after" "$work/copy"
