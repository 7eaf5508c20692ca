#!/usr/bin/env bash
# Runs dr_agent while standby.sh allows it, and restarts it when a cluster file changes: it reads them only once. It exits if the
# agent does.
# Usage: dr-agent.sh SOURCE_FILE DESTINATION_FILE [OPTION...]
set -euo pipefail
# shellcheck source=flux/database/scripts/database.sh
source "$(dirname "$0")/database.sh"
pause=${CHECK_SECONDS:-1}

# standby.sh empties a file while this direction must not run. Without its checks, another database could replace the source, and
# the agent would continue with that one.
is_allowed() { # SOURCE_FILE DESTINATION_FILE
  local checked=${1%/*}/checked
  [[ -s $1 && -s $2 && -s $checked ]] && [ $(($(now) - $(<"$checked"))) -lt 30000 ]
}

trap 'kill "${agent:-}" 2>/dev/null || true' EXIT
while true; do
  until is_allowed "$1" "$2"; do sleep "$pause"; done
  started_with=$(cat "$1" "$2")
  dr_agent --source "$1" --destination "$2" "${@:3}" &
  agent=$!
  while is_allowed "$1" "$2" && [ "$(cat "$1" "$2")" = "$started_with" ]; do
    if ! kill -0 "$agent" 2>/dev/null; then
      echo 'dr_agent has exited.' >&2
      exit 1
    fi
    sleep "$pause"
  done
  echo 'A cluster file has changed, or the active database was not checked for 30 seconds. Stopping dr_agent.'
  kill "$agent"
  wait "$agent" || true
done
