#!/usr/bin/env bash
# Runs a command in the network of the engine that `start.sh FOLDER` started, where its ports are published.
# Usage: enter.sh FOLDER COMMAND...
set -euo pipefail

exec nsenter --target "$(cat "$1/containerd.pid")" --net --mount env --chdir="$PWD" "${@:2}"
