#!/usr/bin/env bash
# Installs Flux in a cluster: flux-operator, then the cluster's FluxInstance, which syncs everything else.
set -euo pipefail
cd "$(dirname "$0")/.."

usage() {
  cat <<'TEXT'
Installs Flux in the cluster of kubectl's current context. Flux then manages and upgrades flux-operator. Running the script again
reinstalls flux-operator if it is missing. If Flux in that cluster syncs another directory, nothing is changed.

usage: scripts/flux-bootstrap.sh CLUSTER

CLUSTER is a directory in flux/clusters. To get a kubeconfig for the cluster, run `terraform-provider-inferadb kubeconfig`
(see docs/guides/cluster-access.md).

environment variables:
  SOPS_AGE_KEY_FILE           private age key that decrypts the cluster's secrets (`age-keygen` creates one). Needed only if flux/ has
                              encrypted files.
  GIT_USERNAME, GIT_PASSWORD  token that can read the Git repository. It must not be able to push
TEXT
}

case ${1:-} in -h | --help) usage && exit ;; esac
cluster=${1:-}
cluster=${cluster%/}
path=flux/clusters/$cluster
if [ -z "$cluster" ] || [ ! -d "$path" ]; then
  usage >&2
  echo "There is no cluster \`$cluster\`. Choose one of: $(cd flux/clusters && echo *)" >&2
  exit 2
fi
command -v kubectl >/dev/null || { echo "missing: kubectl (https://kubernetes.io/docs/tasks/tools/)" >&2 && exit 1; }
command -v helm >/dev/null || { echo "missing: helm, version 4 (https://helm.sh/docs/intro/install/)" >&2 && exit 1; }
case $(helm version --short) in v[23].*) echo "Helm 4 is required (https://helm.sh/docs/intro/install/)" >&2 && exit 1 ;; esac
kubectl_flux() { kubectl --namespace flux-system "$@"; }

# Check the context first: the wrong one would send this cluster's settings and secrets to another cluster.
context=$(kubectl config current-context)
server=$(kubectl config view --minify --output 'jsonpath={.clusters[0].cluster.server}')
echo "Installing Flux for $cluster in the context \`$context\`: $server"
definition=$(kubectl get customresourcedefinition fluxinstances.fluxcd.controlplane.io --ignore-not-found --output name)
synced=
if [ -n "$definition" ]; then
  synced=$(kubectl_flux get fluxinstance flux --ignore-not-found --output 'jsonpath={.spec.sync.path}')
fi
synced=${synced#./}
if [ -n "$synced" ] && [ "${synced%/}" != "$path" ]; then
  echo "Flux in this cluster syncs $synced, not $path. Nothing was changed. Select the context of $cluster with \`kubectl config use-context\`." >&2
  exit 1
fi

# Prints the Deployment of flux-operator if it exists and matches a label selector.
operator() { kubectl_flux get deployments --field-selector metadata.name=flux-operator --selector "$1" --output name; }

managed=$(operator helm.toolkit.fluxcd.io/name=flux-operator)
if [ -n "$managed" ]; then
  # This checkout may be older than what Flux has installed.
  echo "Flux manages flux-operator"
else
  # Helm cannot adopt a Deployment from the operator's plain manifests, because its selector differs. Flux keeps running without
  # it.
  plain=$(operator 'app.kubernetes.io/managed-by!=Helm')
  if [ -n "$plain" ]; then kubectl_flux delete "$plain"; fi

  # With the name, chart and values of the HelmRelease, Flux adopts the release.
  source=flux/infrastructure/base/sources/flux-operator.yaml
  chart=$(awk '$1 == "url:" { print $2 }' "$source")
  version=$(awk '$1 == "tag:" { print $2 }' "$source")
  echo "Installing flux-operator $version"
  sed '1,/^  values:$/d' flux/infrastructure/base/controllers/flux-operator/helmrelease.yaml |
    helm upgrade flux-operator "$chart" --install --version "$version" --namespace flux-system --create-namespace --values - \
      --take-ownership --server-side=true --force-conflicts
fi
kubectl_flux rollout status deployment/flux-operator --timeout 5m

# Flux needs the Secret even if nothing is encrypted.
if [ -n "${SOPS_AGE_KEY_FILE:-}" ]; then
  kubectl_flux create secret generic sops-age --from-file=age.agekey="$SOPS_AGE_KEY_FILE" --dry-run=client --output yaml |
    kubectl_flux apply --server-side --filename -
elif ! kubectl_flux get secret sops-age >/dev/null 2>&1; then
  kubectl_flux create secret generic sops-age
fi

pull_secret=$(awk '$1 == "pullSecret:" { print $2 }' "$path/flux-system/flux-instance.yaml")
if [ -n "$pull_secret" ]; then
  if [ -n "${GIT_PASSWORD:-}" ]; then
    # By standard input: other users of this machine can read arguments.
    printf '%s' "$GIT_PASSWORD" |
      kubectl_flux create secret generic "$pull_secret" --from-literal=username="${GIT_USERNAME:-git}" --from-file=password=/dev/stdin \
        --dry-run=client --output yaml | kubectl_flux apply --server-side --filename -
  elif ! kubectl_flux get secret "$pull_secret" >/dev/null 2>&1; then
    echo "Flux needs the Secret \`$pull_secret\` to read the Git repository. Set GIT_PASSWORD to a token and run this script again." >&2
    exit 1
  fi
fi

# Both files are part of the synced directory, so Flux manages them from now on.
kubectl apply --server-side --force-conflicts --filename "$path/cluster-settings.yaml" --filename "$path/flux-system/flux-instance.yaml"
kubectl_flux wait fluxinstance/flux --for condition=Ready --timeout 10m
