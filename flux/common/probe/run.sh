#!/usr/bin/env bash
# Serves HTTP, and repeats the check until the pod ends. Then it deletes its user.
set -uo pipefail
# shellcheck source=flux/common/probe/client.sh
source "$(dirname "$0")/client.sh"
trap 'delete_account; exit' TERM

ncat --listen --keep-open 8080 --exec "/bin/bash $(dirname "$0")/serve.sh" &
server=$!
while kill -0 "$server"; do
  [ "${STANDBY:-}" = true ] || bash "$(dirname "$0")/check.sh"
  sleep "$PAUSE_SECONDS"
done
exit 1
