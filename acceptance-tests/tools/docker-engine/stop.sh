#!/usr/bin/env bash
# Stops the engine that `start.sh FOLDER` started, and removes its containers and networks.
set -euo pipefail

folder=$1
[ -e "$folder/dockerd.pid" ] || exit 0
process=$(cat "$folder/dockerd.pid")
docker() { command docker --host "unix://$folder/docker.sock" "$@"; }

# Removing a container fails while it restarts.
for _ in $(seq 50); do
    mapfile -t containers < <(docker ps -aq)
    [ ${#containers[@]} -gt 0 ] || break
    docker rm -fv "${containers[@]}" >/dev/null 2>&1 || sleep 0.1
done
# Bridges remain after the engine stops, and would conflict with the networks of the next one.
docker network prune --force >/dev/null || true
kill "$process"
while kill -0 "$process" 2>/dev/null; do sleep 0.1; done
