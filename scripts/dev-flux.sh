#!/usr/bin/env bash
# Deploys this checkout's flux/ directory to the development cluster, as an OCI artifact in a registry on the cluster's network.
set -euo pipefail
cd "$(dirname "$0")/.."

usage() {
  cat <<'TEXT'
Deploys flux/ to the development cluster, uncommitted changes included. The first run installs Flux and starts a registry in a container
beside the nodes. Run it again after each change. Run scripts/dev-up.sh first.

usage: scripts/dev-flux.sh

The Docker engine must run on this machine. scripts/dev-down.sh deletes the registry.

environment variables:
  DEV_REGISTRY_PORT  port on 127.0.0.1 for the registry (default: 5050). A new value recreates the registry.
TEXT
}

case ${1:-} in -h | --help) usage && exit ;; esac

for tool in docker kubectl helm flux git python3; do
  command -v "$tool" >/dev/null || { echo "missing: $tool (install it as docs/getting-started.md describes)" >&2 && exit 1; }
done
export KUBECONFIG=$PWD/.build/dev/kubeconfig
network=inferadb.dev.local
if [ ! -e "$KUBECONFIG" ] || ! docker network inspect "$network" >/dev/null 2>&1; then
  echo "There is no development cluster. Run scripts/dev-up.sh first." >&2
  exit 1
fi

registry=inferadb-dev-registry
port=${DEV_REGISTRY_PORT:-5050}
registry_version=3.1.2
# The provider assigns the lower half of the network to nodes. Docker assigns addresses from the start of the upper half, so one
# near its end stays free.
instance=flux/clusters/dev-local/flux-system/flux-instance.yaml
address=$(sed -nE 's|^ *url: oci://([0-9.]+):5000/.*|\1|p' "$instance")
subnet=$(docker network inspect --format '{{(index .IPAM.Config 0).Subnet}}' "$network")
if ! python3 -c 'import ipaddress, sys; sys.exit(ipaddress.ip_address(sys.argv[1]) not in ipaddress.ip_network(sys.argv[2]))' "$address" "$subnet"; then
  echo "The registry's address $address is outside the cluster's network $subnet. Set \`url\` in $instance to an address near the end of $subnet." >&2
  exit 1
fi
settings=$address,$port,$registry_version
if [ -z "$(docker ps --quiet --filter "name=^$registry\$" --filter "label=inferadb.com/dev-registry=$settings")" ]; then
  docker rm --force --volumes "$registry" >/dev/null 2>&1 || true
  docker run --detach --name "$registry" --label "inferadb.com/dev-registry=$settings" --restart unless-stopped --network "$network" \
    --ip "$address" --publish "127.0.0.1:$port:5000" "registry:$registry_version" >/dev/null
fi

artifact=$(mktemp -d)
trap 'rm -rf "$artifact"' EXIT
tar -c --exclude 'flux/plugins' --exclude '*.md' flux | tar -x -C "$artifact"
flux push artifact "oci://127.0.0.1:$port/inferadb-deploy:dev" --insecure-registry --path "$artifact" \
  --source "$(git config --get remote.origin.url || echo "$PWD")" --revision "$(git branch --show-current)@sha1:$(git rev-parse HEAD)"

scripts/flux-bootstrap.sh dev-local
flux reconcile kustomization flux-system --with-source
flux get kustomizations
