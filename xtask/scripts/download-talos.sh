#!/usr/bin/env bash
# Downloads what `make test-vms` needs: talosctl, and as disk.raw the official image from which tests upgrade.
# Prints the folder for PATH.
# Usage: xtask/scripts/download-talos.sh DIRECTORY
set -euo pipefail

version=$(yq .talos.previous "$(dirname "$0")/../../versions.yaml")
schematic=376567988ad370138ad8b2698212367b8edcb69b5fd68c80be1f2ec7d603b4ba # no extensions
release=https://github.com/siderolabs/talos/releases/download/$version
mkdir -p "$1"
cd "$1"
curl --fail --location --remote-name-all "$release/talosctl-linux-amd64" "$release/sha256sum.txt"
sha256sum --check --quiet --ignore-missing sha256sum.txt
install talosctl-linux-amd64 talosctl
curl --fail --location "https://factory.talos.dev/image/$schematic/$version/digital-ocean-amd64.raw.gz" | gunzip >disk.raw
pwd
