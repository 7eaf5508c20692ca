#!/usr/bin/env bash
# Runs the scenarios on dev, with Talos and the published images: docs/develop/testing.md
# Usage: published.sh [SCENARIOS]
set -euo pipefail
cd "$(dirname "$0")/../../../.."
build=$PWD/.build
results=$build/published
plugin=$PWD/target/debug/flux-inferadb

# The cluster has the names and ports of dev, and is destroyed at the end.
existing=$(docker network ls --quiet --filter label=inferadb.com/environment=dev)
if [ -n "$existing" ]; then
  echo 'Docker already has the environment dev. Delete it with scripts/dev-down.sh.' >&2
  exit 2
fi

cargo xtask tools flux flux-live helm terraform
cargo build --locked --package flux-inferadb
cargo build --locked --package terraform-provider-inferadb --no-default-features --features docker
export PATH=$build/bin:$PATH

# The scenarios need another tree, so they get a clone of the last commit.
work=$(mktemp -d)
git clone --quiet . "$work/deploy"
cd "$work/deploy"
flux-live -test.run=TestPrepare -repository "$PWD" -prepare "$PWD" -overlays 'production paging published'
"$plugin" init dev --image-repository "${STAND_IN_REPOSITORY:-ghcr.io/inferadb/deploy/stand-in}" --image-tag main \
  --set regions.local.worker_pools.general.machine_type=large

clean_up() {
  "$plugin" status dev >"$results/status.txt" 2>&1 || true
  kubectl --kubeconfig "$work/kubeconfig" events --all-namespaces >"$results/events.txt" 2>&1 || true
  "$plugin" destroy dev --confirm dev
  rm -rf "$work"
}
mkdir -p "$results"
trap clean_up EXIT

"$plugin" bootstrap dev --yes --until infrastructure
"$plugin" kubeconfig dev --file "$work/kubeconfig"
"$plugin" bootstrap dev --yes
flux-live "-test.run=TestTraffic/${1:-}" -test.v -test.timeout=100m -patience=5m -repository "$PWD" -build "$build" -plugin "$plugin" \
  -cluster-kubeconfig "$work/kubeconfig" -registry "$(docker port inferadb-dev-registry 5000)" -record "$results"
