#!/usr/bin/env bash
# The monthly disaster recovery drill in staging: docs/runbooks/region-failover.md
set -euo pipefail
cd "$(dirname "$0")/.."

usage() {
  cat <<'TEXT'
Adds the region sfo1 to staging, replicates the database to it, compares the data, and deletes the region again, also after a failure.
It applies staging without asking, but only plans that create or delete this region and change nothing else.
You need its AWS credentials, the tailnet, Terraform, kubectl, Helm, jq and flux-inferadb.

usage: scripts/dr-drill.sh [clean-up]

`clean-up` only stops the replication and deletes the region. Use it after a drill was killed.

environment variables:
  GIT_PASSWORD  token with which Flux reads the Git repository
  TERRAFORM     the command. Defaults to `terraform`
  PROVIDER      path of terraform-provider-inferadb. Defaults to the one that `terraform init` installs
TEXT
}

case ${1:-} in
  '') : "${GIT_PASSWORD:?is not set. Flux needs a token to read the Git repository.}" ;;
  clean-up) ;;
  -h | --help) usage && exit ;;
  *) usage >&2 && exit 2 ;;
esac

environment=terraform/environments/staging
databases=(--source /var/run/fdb/remote.cluster --destination /var/run/fdb/local.cluster)
staging() { "${TERRAFORM:-terraform}" "-chdir=$environment" "$@"; }
in_agent() { kubectl --namespace fdb-dr exec deployment/dr-agent --container agent -- "$@"; }

# Prints the changes of a plan, except those with $action in a region that a drill has created.
# shellcheck disable=SC2016
foreign_changes='
  [.resource_changes[]? | select(.mode == "managed" and .change.actions != ["no-op"])] as $changes
  | [$changes[] | select(.address | startswith("terraform_data.drill[")) | .index] as $regions
  | $changes[]
  | ([.address | capture("^[a-z_.]+\\[\"(?<region>[^\"]+)\"").region][0]) as $region
  | select(.change.actions != [$action] or ($regions | any(. == $region) | not))
  | "  \(.change.actions | join(", ")): \(.address)"'

# Applies a plan if all it does is to `create` or `delete` ($1) the drill's region. The other arguments are for the plan.
apply_only() {
  local changes
  staging plan -input=false "-out=$work/plan" "${@:2}" || return
  changes=$(staging show -json "$work/plan" | jq --raw-output --arg action "$1" "$foreign_changes") || return
  if [ -n "$changes" ]; then
    printf 'Did not apply the plan, because it does more than %s the region of the drill:\n%s\n' "$1" "$changes" >&2
    return 1
  fi
  staging apply -input=false "$work/plan"
}

# Writes a new kubeconfig for the drill's cluster, and for no other.
connect() {
  local id
  id=$(staging output -json regions | jq --exit-status --raw-output .sfo1.cluster_id) || return
  rm -f "$KUBECONFIG"
  "$provider" kubeconfig "$id" --ttl 4h --output "$KUBECONFIG"
}

clean_up() {
  local result=$?
  trap '' INT TERM
  # Otherwise, nyc1 keeps every mutation for a standby that no longer exists.
  if $replicating && ! { connect && in_agent timeout 600 fdbdr abort --cleanup "${databases[@]}"; }; then
    echo 'Could not stop the replication. Follow "Remove a lost standby" in docs/runbooks/region-failover.md for staging-nyc1.' >&2
    result=1
  fi
  if ! apply_only delete; then
    echo 'Could not delete the region sfo1, and AWS keeps billing it. Fix the cause, and run scripts/dr-drill.sh clean-up.' >&2
    result=1
  fi
  rm -rf "$work"
  exit "$result"
}

staging init -input=false
provider=${PROVIDER:-$(find -L "$environment/.terraform/providers" -name 'terraform-provider-inferadb*' -type f | sed -n 1p)}
[ -n "$provider" ] || { echo 'terraform-provider-inferadb was not found. Set PROVIDER to its path.' >&2 && exit 1; }

# The drill must not apply anybody's pending changes, or end another drill.
if [ -z "${1:-}" ] && ! staging plan -input=false -detailed-exitcode; then
  echo 'Staging differs from its configuration, or cannot be planned. Nothing was changed. Apply it first.' >&2
  exit 1
fi

# Tells the workflow that it may clean up. Before this point, the region would be that of another drill.
echo started=true >>"${GITHUB_OUTPUT:-/dev/null}"

work=$(mktemp -d)
export KUBECONFIG=$work/kubeconfig
replicating=false
trap clean_up EXIT
trap 'exit 130' INT TERM

if [ "${1:-}" = clean-up ]; then
  # A permanent standby keeps its replication.
  if staging state list | grep --fixed-strings 'terraform_data.drill["sfo1"]' >/dev/null &&
    staging output -json regions | jq --exit-status .sfo1 >/dev/null; then replicating=true; fi
  exit 0
fi

apply_only create -var-file=drill.tfvars
connect
TF_BIN=${TERRAFORM:-terraform} INFERADB_PROVIDER=$provider flux-inferadb bootstrap staging sfo1 --only flux --yes
kubectl --namespace fdb-dr wait deployment/dr-agent --for create --timeout 45m
kubectl --namespace flux-system wait kustomization/database --for condition=Ready --timeout 30m
kubectl --namespace fdb-dr rollout status deployment/dr-agent --timeout 15m

replicating=true # before the command, which can fail after it has started the replication
in_agent timeout 600 fdbdr start "${databases[@]}"
in_agent timeout 5400 bash /scripts/dr-verify.sh /var/run/fdb/remote.cluster /var/run/fdb/local.cluster
echo 'The standby has the data of staging-nyc1. Deleting it.'
