#!/usr/bin/env bash
# Copies the Helm charts that Go modules contain to DIRECTORY/NAME-VERSION, for tests that render them without a chart repository. Where a
# project's release process completes a chart, this script does the same.
# Usage: charts.sh DIRECTORY
set -euo pipefail

rm -rf "$1" && mkdir -p "$1"
charts=$(cd "$1" && pwd)
cd "$(dirname "$0")/../acceptance-tests/tools/charts"

# Sets `source` and `version` of a module.
download() { # MODULE
  local module
  module=$(go mod download -json "$1")
  source=$(sed -n 's/^.*"Dir": "\(.*\)".*$/\1/p' <<<"$module")
  version=$(sed -n 's/^.*"Version": "\(.*\)".*$/\1/p' <<<"$module")
}

edit() { # FILE SCRIPT
  sed -E "$2" "$1" >"$1.new" && mv "$1.new" "$1"
}

# Copies a chart of the last download, and sets `chart` to the copy. VERSION replaces a placeholder in Chart.yaml.
copy() { # PATH [VERSION]
  local name own
  name=$(sed -n 's/^name: *//p' "$source/$1/Chart.yaml")
  own=$(sed -n 's/^version: *\([^ ]*\).*/\1/p' "$source/$1/Chart.yaml")
  chart=$charts/$name-${2:-$own}
  cp -R "$source/$1" "$chart" && chmod -R u+w "$chart"
  if [ $# -gt 1 ]; then edit "$chart/Chart.yaml" "s/^version: .*/version: $2/; s/^appVersion: .*/appVersion: $version/"; fi
}

download github.com/cert-manager/cert-manager
copy deploy/charts/cert-manager "$version"

download github.com/cilium/cilium
copy install/kubernetes/cilium

download github.com/envoyproxy/gateway
copy charts/gateway-helm "$version"
mv "$chart/values.tmpl.yaml" "$chart/values.yaml"
edit "$chart/values.yaml" "s|[$][{]GatewayImage[}]|docker.io/envoyproxy/gateway:$version|; s|[$][{]GatewayImagePullPolicy[}]|IfNotPresent|"

download github.com/fluxcd/flagger
copy charts/flagger

download github.com/kyverno/kyverno
copy charts/kyverno
# Three dependencies are in other repositories. Two are off by default, and kyverno-api only contains these definitions.
edit "$chart/Chart.yaml" "/^  - name: kyverno-api$/,\$d"
mkdir "$chart/crds" && cp "$source"/config/crds/policies.kyverno.io/*.yaml "$chart/crds"

download github.com/rancher/local-path-provisioner
copy deploy/chart/local-path-provisioner

download sigs.k8s.io/metrics-server
copy charts/metrics-server

download tailscale.com
copy cmd/k8s-operator/deploy/chart "${version#v}"
cp "$source"/cmd/k8s-operator/deploy/crds/*.yaml "$chart/templates"
