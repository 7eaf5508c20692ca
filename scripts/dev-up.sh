#!/usr/bin/env bash
# Creates a development cluster on your Docker engine, and adds it to your kubeconfig: docs/deploy/getting-started.md
# Options are passed to `flux inferadb bootstrap`.
set -euo pipefail
cd "$(dirname "$0")/.."

plugin=${FLUXCD_PLUGINS:-$HOME/.fluxcd/plugins}/flux-inferadb
[ -x "$plugin" ] || scripts/install.sh
case ${1:-} in -h | --help) exec "$plugin" bootstrap --help ;; esac

"$plugin" init dev >/dev/null
"$plugin" bootstrap dev --yes --until infrastructure "$@"
"$plugin" kubeconfig dev
