#!/usr/bin/env bash
# Keeps FILE while the region's gate is open. Without an answer, the last one counts: a new pod waits, and a serving pod keeps
# serving. Usage: follow-gate.sh URL FILE
# Use no braces around variables: Flux substitutes in this ConfigMap, for the namespace of an app.
set -euo pipefail

while true; do
  case $(curl --silent --fail --max-time 2 "$1") in
    open) touch "$2" ;;
    closed) rm -f "$2" ;;
  esac
  sleep 3
done
