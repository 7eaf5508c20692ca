#!/usr/bin/env bash
# Starts a Docker engine for the tests, with a Unix socket in FOLDER: `start.sh FOLDER`. `stop.sh FOLDER` stops it.
# It shares nothing with a running Docker: it has its own containerd, settings, mounts and network, which `enter.sh` enters.
# After dockerd has ended, this script starts it again. Requires root and dockerd.
set -euo pipefail

folder=$(mkdir -p "$1" && cd "$1" && pwd)
here=$(cd "$(dirname "$0")" && pwd)

await() { # PROGRAM COMMAND...
    for _ in $(seq 1200); do
        if "${@:2}" >/dev/null 2>&1; then return; fi
        sleep 0.1
    done
    tail -20 "$folder/$1.log" >&2
    echo "$1 does not respond: see $folder/$1.log" >&2
    exit 1
}

export GOGC=400
if [ ! -e "$folder/containerd.pid" ]; then
    mkdir -p "$folder/world"
    echo '{}' >"$folder/daemon.json"
    printf 'version = 2\ndisabled_plugins = ["io.containerd.grpc.v1.cri"]\n' >"$folder/containerd.toml"
    # containerd starts the runtime, and holds the namespaces.
    TALOS_WORLD=$folder/world setsid unshare --net --mount --propagation slave containerd --config "$folder/containerd.toml" \
        --address "$folder/containerd.sock" --root "$folder/containerd" --state "$folder/containerd-state" \
        >"$folder/containerd.log" 2>&1 </dev/null &
    echo $! >"$folder/containerd.pid"
    await containerd test -S "$folder/containerd.sock"
    "$here/enter.sh" "$folder" ip link set lo up
fi

setsid "$here/enter.sh" "$folder" dockerd --config-file "$folder/daemon.json" --containerd "$folder/containerd.sock" \
    --host "unix://$folder/docker.sock" --data-root "$folder/data" --exec-root "$folder/exec" --pidfile "$folder/dockerd.pid" \
    --add-runtime "tests=$here/runtime" --default-runtime tests >>"$folder/dockerd.log" 2>&1 </dev/null &
await dockerd docker --host "unix://$folder/docker.sock" info
