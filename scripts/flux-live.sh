#!/usr/bin/env bash
# Lets Flux reconcile clusters of flux/ on temporary control planes. See docs/testing-the-gitops-tree.md.
# Usage: flux-live.sh [CLUSTER...]
set -euo pipefail
cd "$(dirname "$0")/.."

definitions=${INFERADB_SCHEMA_DIR:-../shared/schemas}/crd-manifests
if [ ! -d "$definitions" ]; then
  echo "skipped: make flux-live: it needs custom resource definitions in $definitions (set INFERADB_SCHEMA_DIR to use another directory)"
  exit
fi
scripts/need.sh go

make --silent flux-live-tools
exec .build/bin/flux-live -test.v -test.timeout 30m -repository "$PWD" -build "$PWD/.build" -definitions "$(cd "$definitions" && pwd)" \
  -clusters "${*:-dev-local prod-nyc1}"
