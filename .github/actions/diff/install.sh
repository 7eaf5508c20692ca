#!/usr/bin/env bash
# Installs the programs of the action for the later steps of a job, on Linux.
set -euo pipefail

scripts=$(realpath "$(dirname "$0")/../../../scripts")
# shellcheck source=scripts/ci-tools.sh
source "$scripts/ci-tools.sh"

bin=$RUNNER_TEMP/flux-diff
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir -p "$bin"
cd "$work"

install_tool kustomize "$bin"
install_tool helm "$bin"

# The signed release of this checkout's version, or a build if there is none.
command -v flux-inferadb >/dev/null || bash "$scripts/install.sh" "$bin"
echo "$bin" >>"$GITHUB_PATH"
