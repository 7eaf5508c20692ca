#!/usr/bin/env bash
# Creates a development cluster: Talos in containers on your Docker engine.
set -euo pipefail
cd "$(dirname "$0")/.."

usage() {
  cat <<'TEXT'
Creates a development cluster on your Docker engine by applying terraform/environments/dev. Running it again changes nothing.

usage: scripts/dev-up.sh [TERRAFORM OPTIONS]

Options are passed to `terraform apply`, for example `-var talos_version=v1.14.1`.
Writes .build/dev/kubeconfig and .build/dev/talosconfig. To delete the cluster, run scripts/dev-down.sh.

environment variables:
  TF_BIN       terraform or tofu (default: the first one installed)
  DOCKER_HOST  the Docker engine (default: the Docker CLI's current context)
TEXT
}

case ${1:-} in -h | --help) usage && exit ;; esac

# shellcheck source=scripts/dev-terraform.sh
. scripts/dev-terraform.sh

dev_terraform get -no-color >/dev/null
dev_terraform apply -auto-approve -compact-warnings "$@"

# For a year: everyone who can use the Docker engine can get new credentials anyway.
for credentials in kubeconfig talosconfig; do
  "$(dev_provider)" $credentials dev/docker/local/local/dev-local --ttl 8760h --output "$dev/$credentials"
done

cat <<TEXT

The cluster is ready:

  export KUBECONFIG=$dev/kubeconfig TALOSCONFIG=$dev/talosconfig
  kubectl get --raw /readyz

To deploy this checkout's flux/ directory to it, run scripts/dev-flux.sh. InferaDB's services need images that you build:
see docs/getting-started.md.
TEXT
