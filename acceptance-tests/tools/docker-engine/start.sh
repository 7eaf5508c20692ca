#!/usr/bin/env bash
# Starts a Docker engine for the tests, with a Unix socket in FOLDER: `start.sh FOLDER`. `stop.sh FOLDER` stops it.
# Requires root and dockerd.
set -euo pipefail

folder=$(mkdir -p "$1" && cd "$1" && pwd)
here=$(cd "$(dirname "$0")" && pwd)

mkdir -p "$folder/world"
GOGC=400 TALOS_WORLD=$folder/world setsid dockerd --host "unix://$folder/docker.sock" --data-root "$folder/data" --exec-root "$folder/exec" \
    --pidfile "$folder/dockerd.pid" --bridge none --add-runtime "tests=$here/runtime" --default-runtime tests \
    >"$folder/dockerd.log" 2>&1 </dev/null &

for _ in $(seq 300); do
    if docker --host "unix://$folder/docker.sock" info >/dev/null 2>&1; then
        exit 0
    fi
    sleep 0.1
done
tail -20 "$folder/dockerd.log" >&2
echo "dockerd does not respond: see $folder/dockerd.log" >&2
exit 1
