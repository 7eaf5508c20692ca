#!/usr/bin/env bash
# Runs dr_agent, and restarts it when a cluster file changes: it reads them only once. It exits if the agent does.
# Usage: dr-agent.sh SOURCE_FILE DESTINATION_FILE [OPTION...]
set -euo pipefail
pause=${CHECK_SECONDS:-1}

trap 'kill "${agent:-}" 2>/dev/null || true' EXIT
while true; do
  # standby.sh empties a file while this direction must not run.
  until [ -s "$1" ] && [ -s "$2" ]; do sleep "$pause"; done
  started_with=$(cat "$1" "$2")
  dr_agent --source "$1" --destination "$2" "${@:3}" &
  agent=$!
  while [ "$(cat "$1" "$2")" = "$started_with" ]; do
    if ! kill -0 "$agent" 2>/dev/null; then
      echo 'dr_agent has exited.' >&2
      exit 1
    fi
    sleep "$pause"
  done
  echo 'A cluster file has changed. Restarting dr_agent.'
  kill "$agent"
  wait "$agent" || true
done
