#!/usr/bin/env bash
# Prints the version of the provider and the Flux plugin, without `v`.
set -euo pipefail
sed -n '/^version = "/ { s/^[^"]*"\(.*\)"$/\1/p; q; }' "$(dirname "$0")/../Cargo.toml"
