#!/usr/bin/env bash
# Deletes the development cluster: docs/deploy/getting-started.md
# Options are passed to `flux inferadb destroy`.
set -euo pipefail
cd "$(dirname "$0")/.."

plugin=${FLUXCD_PLUGINS:-$HOME/.fluxcd/plugins}/flux-inferadb
[ -x "$plugin" ] || scripts/install.sh
exec "$plugin" destroy dev --confirm dev "$@"
