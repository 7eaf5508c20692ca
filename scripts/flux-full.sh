#!/usr/bin/env bash
# Validates all objects and pods of flux/ with a temporary API server. A successful run is remembered until one of its inputs changes.
set -euo pipefail
cd "$(dirname "$0")/.."

definitions=${INFERADB_SCHEMA_DIR:-../shared/schemas}/crd-manifests
if [ ! -d "$definitions" ]; then
  echo "skipped: make flux-full: it needs custom resource definitions in $definitions (set INFERADB_SCHEMA_DIR to use another directory)"
  exit
fi
scripts/need.sh rust go

make --silent .build/bin/kustomize
cargo build --locked --workspace --bin flux-inferadb
objects=.build/flux-full.json
target/debug/flux-inferadb build --kustomize .build/bin/kustomize --vars flux/bootstrap.yaml --releases never --output json >"$objects"

# Everything that can change the result: tests, programs, the files that they read, and the objects.
inputs=$(find Makefile Cargo.lock scripts/{charts,flux-full}.sh versions.yaml acceptance-tests/{api-server,tools/charts,tools/kubernetes} flux/plugins/inferadb/tests/{server_side,support} \
  talos/patches terraform/environments/*/*.tf "$definitions" -type f | LC_ALL=C sort)
key=$({ echo "$inputs"; git hash-object --no-filters --stdin-paths <<<"$inputs"; cat "$objects"; } | git hash-object --stdin)

passed=.build/flux-full.passed
if [ "$(head -n 1 "$passed" 2>/dev/null)" = "$key" ]; then
  echo 'Nothing has changed since the last successful run:'
  tail -n +2 "$passed"
  exit
fi
rm -f "$passed"
log=.build/flux-full.log
# All tests: a caller's TEST would select some.
make flux-full-tests TEST= 2>&1 | tee "$log"
accepted=$(grep -oE '[a-z0-9-]+: accepted .*' "$log" || true)
if [ "$(grep -c . <<<"$accepted")" -ne "$(find flux/clusters -mindepth 1 -maxdepth 1 -type d | grep -c '')" ]; then
  echo 'make flux-full: the tests did not cover every cluster' >&2
  exit 1
fi
printf '%s\n%s\n' "$key" "$accepted" >"$passed.new"
mv "$passed.new" "$passed"
