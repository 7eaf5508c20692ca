// Go modules that contain Helm charts of the GitOps tree. Go pins their versions and verifies their hashes
// (build-tools/toolbox/src/recipes/charts.rs).
module inferadb.com/acceptance-tests/tools/go-modules/charts

go 1.27.0

require (
	github.com/cert-manager/cert-manager v1.21.3
	github.com/cilium/cilium v1.20.6
	github.com/envoyproxy/gateway v1.9.1
	github.com/fluxcd/flagger v1.44.0
	github.com/kyverno/kyverno v1.19.1
	github.com/rancher/local-path-provisioner v0.0.37
	sigs.k8s.io/metrics-server v0.8.1
	tailscale.com v1.102.3
)
