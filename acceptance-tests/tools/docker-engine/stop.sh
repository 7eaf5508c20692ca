#!/usr/bin/env bash
# Stops the engine that `start.sh FOLDER` started, and removes its containers. Its networks end with its namespace.
set -euo pipefail

folder=$1
docker() { command docker --host "unix://$folder/docker.sock" "$@"; }

# Removing a container fails while it restarts.
for _ in $(seq 50); do
    mapfile -t containers < <(docker ps -aq 2>/dev/null)
    [ ${#containers[@]} -gt 0 ] || break
    docker rm -fv "${containers[@]}" >/dev/null 2>&1 || sleep 0.1
done
for program in dockerd containerd; do
    [ -e "$folder/$program.pid" ] || continue
    process=$(cat "$folder/$program.pid")
    kill "$process" 2>/dev/null || true
    # A zombie has no executable.
    while [ -e "/proc/$process/exe" ]; do sleep 0.1; done
    rm -f "$folder/$program.pid"
done
