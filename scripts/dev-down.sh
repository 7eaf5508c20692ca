#!/usr/bin/env bash
# Deletes the development cluster and all files that dev-up.sh has written.
set -euo pipefail
cd "$(dirname "$0")/.."

usage() {
  cat <<'TEXT'
Deletes the development cluster: containers, volumes, network, Terraform state, credentials, and the registry of scripts/dev-flux.sh.

usage: scripts/dev-down.sh [TERRAFORM OPTIONS]

Options are passed to `terraform destroy`. Use those that you gave to scripts/dev-up.sh.
If dev-up.sh was killed before Terraform wrote its state, the Docker CLI is needed to delete what it had created.

environment variables:
  TF_BIN, DOCKER_HOST  as for scripts/dev-up.sh
TEXT
}

case ${1:-} in -h | --help) usage && exit ;; esac

environment=terraform/environments/dev

# dev-up.sh creates .build/dev before anything else.
if [ ! -e .build/dev ] && [ ! -e $environment/terraform.tfstate ]; then
  echo "Nothing to delete: scripts/dev-up.sh has not been run in this checkout."
  exit
fi

# First the registry of dev-flux.sh: a network can only be deleted when no container uses it.
if command -v docker >/dev/null; then docker rm --force --volumes inferadb-dev-registry >/dev/null 2>&1 || true; fi

if [ -e $environment/terraform.tfstate ]; then
  # shellcheck source=scripts/dev-terraform.sh
  . scripts/dev-terraform.sh
  dev_terraform get -no-color >/dev/null
  dev_terraform destroy -auto-approve -compact-warnings "$@"
fi

# A killed apply can leave objects that are not in the state. Their labels identify them.
if command -v docker >/dev/null; then
  dev_objects=(--quiet --filter label=inferadb.com/environment=dev --filter label=inferadb.com/region=local)
  docker container ls --all "${dev_objects[@]}" | xargs -r docker container rm --force --volumes >/dev/null
  docker volume ls "${dev_objects[@]}" | xargs -r docker volume rm --force >/dev/null
  docker network ls "${dev_objects[@]}" | xargs -r docker network rm >/dev/null
fi

rm -rf .build/dev $environment/.terraform $environment/.terraform.tfstate.lock.info \
  $environment/terraform.tfstate* $environment/crash.log
