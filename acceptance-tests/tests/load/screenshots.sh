#!/usr/bin/env bash
# Saves a picture of each dashboard in kubectl's current cluster. It needs Chromium.
# Usage: screenshots.sh DIRECTORY
set -euo pipefail
directory=${1:?Name a directory for the pictures.}

kubectl -n monitoring port-forward service/grafana 3000:80 >/dev/null &
forward=$!
trap 'kill "$forward"' EXIT
curl --silent --show-error --fail --max-time 5 --retry 30 --retry-delay 1 --retry-all-errors http://localhost:3000/api/health

mkdir -p "$directory"
for file in "$(dirname "$0")"/../../../observability/dashboards/*.yaml; do
  name=$(basename "$file" .yaml)
  timeout 2m chromium --headless --window-size=1600,1900 --virtual-time-budget=30000 --screenshot="$directory/$name.png" \
    "http://localhost:3000/d/$name?kiosk&from=now-30m&to=now"
done
