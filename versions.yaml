# Versions of all components. `preferred` is used in examples, environments and tests. `supported` is the accepted range. `source`
# says where the range comes from. `previous` is a release of the minor version before `preferred`, from which tests upgrade.
#
# Change a version with `cargo xtask set-version`. The comments for Renovate name a chart or image; `prefix=v` means that its tags
# have no `v`.

talos:
  preferred: v1.14.1
  previous: v1.13.9
  supported: { from: v1.8, to: v1.14 }
  source: siderolabs/talos, pkg/machinery v1.8.0 to v1.14.1 (August 2026)
  # Supported Kubernetes versions of each Talos version.
  kubernetes:
    v1.8:  { from: "1.26", to: "1.31" }
    v1.9:  { from: "1.27", to: "1.32" }
    v1.10: { from: "1.28", to: "1.33" }
    v1.11: { from: "1.29", to: "1.34" }
    v1.12: { from: "1.30", to: "1.35" }
    v1.13: { from: "1.31", to: "1.36" }
    v1.14: { from: "1.32", to: "1.37" }
  kubernetes_source: siderolabs/talos, pkg/machinery/compatibility/talos18 to talos114 (MinimumKubernetesVersion, MaximumKubernetesVersion)

kubernetes:
  preferred: 1.36.8
  previous: 1.35.4
  supported: { from: "1.26", to: "1.37" }
  source: all of talos.kubernetes. The preferred version is the newest that Flux, Cilium and cert-manager support too.

# The provider installs it in clusters with `cloud_integration`.
digitalocean_cloud_controller_manager:
  preferred: v0.1.68

# The provider installs it in clusters with `cloud_integration`.
aws_cloud_controller_manager:
  by_kubernetes:
    "1.26": v1.26.14
    "1.27": v1.27.10
    "1.28": v1.28.11
    "1.29": v1.29.10
    "1.30": v1.30.10
    "1.31": v1.31.9
    "1.32": v1.32.8
    "1.33": v1.33.4
    "1.34": v1.34.3
    "1.35": v1.35.2
    "1.36": v1.36.1
    "1.37": v1.37.0
  source: kubernetes/k8s.io, the published images of provider-aws; v1.36.1 and v1.37.0 from the image list of kubermatic/kubeone

gcp_cloud_controller_manager:
  preferred: v35.0.0
  source: kubernetes/cloud-provider-gcp, deploy/packages/default/manifest.yaml

flux:
  # Since v2.9.3, `spec.images` is merged by field like in kustomize (changelog of kustomize-controller 1.9.4).
  # renovate: datasource=github-releases depName=fluxcd/flux2 prefix=v
  preferred: v2.9.5
  supported: { from: v2.9, to: v2.9 }
  kubernetes: { from: "1.34", to: "1.36" }
  source: fluxcd/flux2, release notes of v2.9.0, "Kubernetes compatibility" (1.34.1, 1.35.0 and 1.36.0 or later; October 2026)

# Its image contains the manifests of Flux, so it must support the version above.
flux_operator:
  # renovate: datasource=docker depName=ghcr.io/controlplaneio-fluxcd/charts/flux-operator prefix=v
  preferred: v0.59.0
  supported: { from: v0.53, to: v0.59 }
  flux: { from: v2.2, to: v2.9 }
  source: controlplaneio-fluxcd/flux-operator, config/data/flux-images (v0.53.0 adds v2.9.0, v0.59.0 has v2.9.5; December 2026)
  # The chart has the same version, without the `v`.
  chart: oci://ghcr.io/controlplaneio-fluxcd/charts/flux-operator
  chart_source: controlplaneio-fluxcd/charts, charts/flux-operator. Values and labels were read at 0.49.0 (May 2026)

# The version in kustomize-controller. Others may render differently.
kustomize:
  preferred: v5.8.1
  supported: { from: v5.8 }
  source: fluxcd/kustomize-controller v1.9.5, go.mod (sigs.k8s.io/kustomize/api v0.21.1)

# The version in helm-controller. Others may render differently.
helm:
  preferred: v4.2.4
  supported: { from: v4.0, to: v4.2 }
  source: fluxcd/helm-controller v1.6.4, go.mod (helm.sh/helm/v4 v4.2.4)

cilium:
  # renovate: datasource=docker depName=quay.io/cilium/charts/cilium prefix=v
  preferred: v1.20.6
  supported: { from: v1.20, to: v1.20 }
  kubernetes: { from: "1.33", to: "1.36" }
  source: cilium/cilium v1.20.6, Documentation/network/kubernetes/compatibility.rst
  # The chart has the same version.
  chart: oci://quay.io/cilium/charts/cilium
  chart_source: cilium/cilium v1.20.6, install/kubernetes/cilium/Chart.yaml and values.schema.json

cert_manager:
  # renovate: datasource=docker depName=quay.io/jetstack/charts/cert-manager
  preferred: v1.21.3
  supported: { from: v1.21, to: v1.21 }
  kubernetes: { from: "1.33", to: "1.36" }
  source: cert-manager/website, content/docs/releases/README.md, "Currently supported releases" (August 2026)
  chart: oci://quay.io/jetstack/charts/cert-manager
  chart_source: cert-manager/cert-manager v1.21.3, deploy/charts/cert-manager (values.yaml, values.schema.json)

# It selects the versions of Envoy, the rate limit service and the Gateway API (v1.6.1).
envoy_gateway:
  # renovate: datasource=docker depName=docker.io/envoyproxy/gateway-helm
  preferred: v1.9.1
  supported: { from: v1.9, to: v1.9 }
  kubernetes: { from: "1.33", to: "1.36" }
  source: envoyproxy/gateway v1.9.1, .github/workflows/build_and_test.yaml (the versions of its conformance tests)
  chart: oci://docker.io/envoyproxy/gateway-helm
  chart_source: envoyproxy/gateway v1.9.1, charts/gateway-helm

# Stores the counters of rate limits.
valkey:
  # renovate: datasource=docker depName=docker.io/valkey/valkey
  preferred: 9.0.6
  source: the newest patch version of 9.0 (October 2026); the user ID is from Dockerfile.template of valkey-io/valkey-container

kyverno:
  preferred: v1.19.1
  source: kyverno/kyverno v1.19.1; acceptance-tests/tests/live/kyverno/go.mod builds its CLI. Its chart requires Kubernetes 1.25 or later

kyverno_chart:
  # renovate: datasource=docker depName=ghcr.io/kyverno/charts/kyverno
  preferred: 3.9.1
  chart: oci://ghcr.io/kyverno/charts/kyverno
  source: kyverno/kyverno v1.19.1, charts/kyverno/Chart.yaml and .github/workflows/helm-release.yaml

# Signs images in .github/workflows/sign-image.yaml. Kyverno verifies them with the same version.
# The tests of the policies use the patch release before it: acceptance-tests/tests/live/kyverno/go.mod.
cosign:
  preferred: v3.1.2
  source: kyverno/kyverno v1.19.1, go.mod

# The version of the Helm chart.
trivy_operator:
  # renovate: datasource=docker depName=ghcr.io/aquasecurity/helm-charts/trivy-operator
  preferred: 0.34.0
  chart: oci://ghcr.io/aquasecurity/helm-charts/trivy-operator
  source: aquasecurity/trivy-operator v0.32.0, deploy/helm (July 2026)

flagger:
  # renovate: datasource=docker depName=ghcr.io/fluxcd/charts/flagger
  preferred: 1.44.0
  kubernetes: { from: "1.19" }
  chart: oci://ghcr.io/fluxcd/charts/flagger
  source: fluxcd/flagger v1.44.0, charts/flagger/Chart.yaml (kubeVersion)

# The versions of the Helm charts.
cloudnative_pg:
  # renovate: datasource=docker depName=ghcr.io/cloudnative-pg/charts/cloudnative-pg
  preferred: 0.29.0
  chart: oci://ghcr.io/cloudnative-pg/charts/cloudnative-pg
  source: cloudnative-pg/charts, tag cloudnative-pg-v0.29.0 with the operator 1.30.0

plugin_barman_cloud:
  # renovate: datasource=docker depName=ghcr.io/cloudnative-pg/charts/plugin-barman-cloud
  preferred: 0.7.0
  chart: oci://ghcr.io/cloudnative-pg/charts/plugin-barman-cloud
  source: cloudnative-pg/charts, tag plugin-barman-cloud-v0.7.0 with the plugin 0.13.0

k8up:
  # renovate: datasource=docker depName=ghcr.io/k8up-io/k8up-chart/k8up
  preferred: 4.10.1
  chart: oci://ghcr.io/k8up-io/k8up-chart/k8up
  source: k8up-io/k8up, tag k8up-4.10.1 with the operator 2.16.1

# The next five versions are those of Helm charts.
external_secrets:
  # renovate: datasource=helm depName=external-secrets registryUrl=https://charts.external-secrets.io
  preferred: 2.9.0
  kubernetes: { from: "1.36", to: "1.36" }
  chart: https://charts.external-secrets.io
  source: external-secrets/external-secrets, tag helm-chart-2.9.0; docs/introduction/stability-support.md (August 2026)

kube_prometheus_stack:
  # renovate: datasource=docker depName=ghcr.io/prometheus-community/charts/kube-prometheus-stack
  preferred: 88.5.3
  kubernetes: { from: "1.25" }
  chart: oci://ghcr.io/prometheus-community/charts/kube-prometheus-stack
  source: prometheus-community/helm-charts, tag kube-prometheus-stack-88.5.3 with operator v0.93.1; kubeVersion in Chart.yaml (August 2026)

local_path_provisioner:
  # renovate: datasource=docker depName=ghcr.io/rancher/local-path-provisioner/charts/local-path-provisioner
  preferred: 0.0.37
  chart: oci://ghcr.io/rancher/local-path-provisioner/charts/local-path-provisioner
  source: rancher/local-path-provisioner v0.0.37, deploy/chart; .github/workflows/helm-release.yml names the registry (August 2026)

metrics_server:
  # renovate: datasource=helm depName=metrics-server registryUrl=https://kubernetes-sigs.github.io/metrics-server/
  preferred: 3.13.1
  kubernetes: { from: "1.31" }
  chart: https://kubernetes-sigs.github.io/metrics-server/
  source: kubernetes-sigs/metrics-server, tag metrics-server-helm-chart-3.13.1 with v0.8.1; README.md, "Compatibility Matrix" (June 2026)

tailscale_operator:
  # renovate: datasource=helm depName=tailscale-operator registryUrl=https://pkgs.tailscale.com/helmcharts
  preferred: 1.102.3
  chart: https://pkgs.tailscale.com/helmcharts
  source: tailscale/tailscale v1.102.3, cmd/k8s-operator/deploy/chart (August 2026)

# The observability stack. All versions except that of Thanos are those of Helm charts.
grafana:
  # renovate: datasource=docker depName=ghcr.io/grafana-community/helm-charts/grafana
  preferred: 12.11.1
  chart: oci://ghcr.io/grafana-community/helm-charts/grafana
  source: grafana-community/helm-charts, tag grafana-12.11.1 with 13.2.0

loki:
  # renovate: datasource=docker depName=ghcr.io/grafana-community/helm-charts/loki
  preferred: 18.11.0
  chart: oci://ghcr.io/grafana-community/helm-charts/loki
  source: grafana-community/helm-charts, tag loki-18.11.0 with 3.7.6

tempo:
  # renovate: datasource=docker depName=ghcr.io/grafana-community/helm-charts/tempo
  preferred: 2.2.4
  chart: oci://ghcr.io/grafana-community/helm-charts/tempo
  source: grafana-community/helm-charts, tag tempo-2.2.4 with 2.10.8

alloy:
  # renovate: datasource=helm depName=alloy registryUrl=https://grafana.github.io/helm-charts
  preferred: 1.11.1
  chart: https://grafana.github.io/helm-charts
  source: grafana/alloy, tag helm-chart/1.11.1 with v1.18.1

node_exporter:
  # renovate: datasource=docker depName=ghcr.io/prometheus-community/charts/prometheus-node-exporter
  preferred: 4.56.1
  chart: oci://ghcr.io/prometheus-community/charts/prometheus-node-exporter
  source: prometheus-community/helm-charts, tag prometheus-node-exporter-4.56.1 with 1.12.1

blackbox_exporter:
  # renovate: datasource=docker depName=ghcr.io/prometheus-community/charts/prometheus-blackbox-exporter
  preferred: 11.17.2
  chart: oci://ghcr.io/prometheus-community/charts/prometheus-blackbox-exporter
  source: prometheus-community/helm-charts, tag prometheus-blackbox-exporter-11.17.2 with v0.28.0

pushgateway:
  # renovate: datasource=docker depName=ghcr.io/prometheus-community/charts/prometheus-pushgateway
  preferred: 3.8.0
  chart: oci://ghcr.io/prometheus-community/charts/prometheus-pushgateway
  source: prometheus-community/helm-charts, tag prometheus-pushgateway-3.8.0 with v1.11.3

opencost:
  # renovate: datasource=helm depName=opencost registryUrl=https://opencost.github.io/opencost-helm-chart
  preferred: 2.5.14
  chart: https://opencost.github.io/opencost-helm-chart
  source: opencost/opencost-helm-chart, index.yaml of the branch gh-pages, with 1.120.0. It lacks 2.5.15 to 2.5.17, which have tags

prometheus_adapter:
  # renovate: datasource=docker depName=ghcr.io/prometheus-community/charts/prometheus-adapter
  preferred: 5.3.0
  chart: oci://ghcr.io/prometheus-community/charts/prometheus-adapter
  source: prometheus-community/helm-charts, tag prometheus-adapter-5.3.0 with v0.12.0

thanos:
  # renovate: datasource=docker depName=quay.io/thanos/thanos
  preferred: v0.42.4
  source: the sidecar in the values of kube-prometheus-stack 88.5.3

# The helper pods of local-path-provisioner, whose chart says `latest`.
busybox:
  # renovate: datasource=docker depName=docker.io/library/busybox
  preferred: 1.37.0
  source: kubernetes/kubernetes v1.36, test/images/busybox/BASEIMAGE

kubelet_serving_cert_approver:
  # renovate: datasource=docker depName=ghcr.io/alex1989hu/kubelet-serving-cert-approver
  preferred: 0.11.0
  source: alex1989hu/kubelet-serving-cert-approver v0.11.0, deploy (the image of its manifests)

# The images that take, encrypt and upload the snapshots of etcd.
talosctl:
  # renovate: datasource=docker depName=ghcr.io/siderolabs/talosctl
  preferred: v1.14.1
  source: siderolabs/talos, the preferred version of Talos

sops:
  # renovate: datasource=docker depName=ghcr.io/getsops/sops
  preferred: v3.13.1-alpine
  source: getsops/sops, the version of the tests

rclone:
  # renovate: datasource=docker depName=docker.io/rclone/rclone
  preferred: 1.73.3
  source: rclone/rclone, the version of the tests

# The controllers of clusters on AWS. The first three versions are those of Helm charts.
ebs_csi_driver:
  # renovate: datasource=docker depName=registry.k8s.io/provider-aws/charts/aws-ebs-csi-driver
  preferred: 2.64.0
  chart: oci://registry.k8s.io/provider-aws/charts/aws-ebs-csi-driver
  source: kubernetes-sigs/aws-ebs-csi-driver, tag helm-chart-aws-ebs-csi-driver-2.64.0 with driver v1.64.0 (August 2026)

node_termination_handler:
  # renovate: datasource=docker depName=public.ecr.aws/aws-ec2/helm/aws-node-termination-handler
  preferred: 0.27.6
  chart: oci://public.ecr.aws/aws-ec2/helm/aws-node-termination-handler
  source: aws/aws-node-termination-handler v1.25.6, config/helm (April 2026). Its README lists tests up to Kubernetes 1.32

cluster_autoscaler_chart:
  # renovate: datasource=helm depName=cluster-autoscaler registryUrl=https://kubernetes.github.io/autoscaler
  preferred: 9.59.0
  chart: https://kubernetes.github.io/autoscaler
  source: kubernetes/autoscaler, tag cluster-autoscaler-chart-9.59.0 (July 2026)

cluster_autoscaler:
  # renovate: datasource=docker depName=registry.k8s.io/autoscaling/cluster-autoscaler
  preferred: v1.36.1
  kubernetes: { from: "1.36", to: "1.36" }
  source: kubernetes/autoscaler, tag cluster-autoscaler-1.36.1; cluster-autoscaler/README.md, "Releases" (July 2026)

pod_identity_webhook:
  # renovate: datasource=docker depName=public.ecr.aws/eks/amazon-eks-pod-identity-webhook
  preferred: v0.6.17
  source: aws/amazon-eks-pod-identity-webhook v0.6.17; .github/workflows/build.yaml names the image (May 2026)

# The volume drivers of Google Cloud and DigitalOcean, and their sidecars.
pd_csi_driver:
  # renovate: datasource=docker depName=registry.k8s.io/cloud-provider-gcp/gcp-compute-persistent-disk-csi-driver
  preferred: v1.26.0
  source: kubernetes-sigs/gcp-compute-persistent-disk-csi-driver, deploy/kubernetes/images/stable-master (August 2026)

digitalocean_csi_driver:
  # renovate: datasource=docker depName=docker.io/digitalocean/do-csi-plugin
  preferred: v4.16.0
  source: digitalocean/csi-digitalocean v4.16.0. Its README lists Kubernetes up to 1.35

csi_provisioner:
  # renovate: datasource=docker depName=registry.k8s.io/sig-storage/csi-provisioner
  preferred: v6.1.0
  source: digitalocean/csi-digitalocean v4.16.0, deploy/kubernetes/releases

csi_attacher:
  # renovate: datasource=docker depName=registry.k8s.io/sig-storage/csi-attacher
  preferred: v4.10.0
  source: digitalocean/csi-digitalocean v4.16.0, deploy/kubernetes/releases

csi_resizer:
  # renovate: datasource=docker depName=registry.k8s.io/sig-storage/csi-resizer
  preferred: v2.0.0
  source: digitalocean/csi-digitalocean v4.16.0, deploy/kubernetes/releases

csi_node_driver_registrar:
  # renovate: datasource=docker depName=registry.k8s.io/sig-storage/csi-node-driver-registrar
  preferred: v2.15.0
  source: digitalocean/csi-digitalocean v4.16.0, deploy/kubernetes/releases

# Odd patch versions need a CPU with AVX.
foundationdb:
  # renovate: datasource=docker depName=docker.io/foundationdb/fdb-kubernetes-monitor
  preferred: 7.3.79
  source: apple/foundationdb 7.3.79; packaging/docker/Dockerfile builds the image fdb-kubernetes-monitor

fdb_operator:
  # renovate: datasource=github-tags depName=FoundationDB/fdb-kubernetes-operator
  preferred: v2.33.0
  chart: https://github.com/FoundationDB/fdb-kubernetes-operator
  source: FoundationDB/fdb-kubernetes-operator v2.33.0, charts/fdb-operator with the chart version 0.3.0 (July 2026)

# Refreshes the credentials of FoundationDB backups.
aws_cli:
  # renovate: datasource=docker depName=public.ecr.aws/aws-cli/aws-cli
  preferred: 2.36.7
  source: aws/aws-cli 2.36.7; docker/Dockerfile adds jq to the image (July 2026)

# On Docker, the caches of images, and the registry from which Flux reads the working tree.
registry:
  preferred: 3.1.2
  source: docker-library/official-images, library/registry (November 2026)

# The scanner of the workflows.
trivy:
  preferred: v0.72.0
  source: aquasecurity/trivy-operator v0.32.0, deploy/helm/values.yaml (the version that the operator runs)

terraform:
  preferred: 1.11.4
  supported: { from: "1.11" }
  source: plugin protocol 5.8 of hashicorp/terraform v1.11

opentofu:
  preferred: 1.12.6
  supported: { from: "1.12" }
  source: acceptance-tests/tools/go-modules/tofu/go.mod builds it

kwok:
  preferred: v0.8.0
  source: acceptance-tests/tests/live/flux/go.mod builds it, with source-controller and kustomize-controller of the preferred Flux

moto:
  preferred: 5.2.7
  source: acceptance-tests/simulators/sandbox-aws/moto/requirements.txt installs it
