//! Where the version of each component of `versions.yaml` is written.
//!
//! Tests are not listed: they name versions for their own reasons, such as an upgrade from one to
//! another. Generated files and Go modules are in `steps`, because other programs write them.

use super::place::Place::{self, Image, Key, Text};

pub(super) struct Component {
    /// The key in `versions.yaml`.
    pub(super) name: &'static str,
    /// The places besides `versions.yaml`. Each must exist.
    pub(super) places: &'static [Place<'static>],
    /// What is left to do by hand. `{version}` is the new version without `v`, and `{minor}` its
    /// minor number.
    pub(super) steps: &'static [&'static str],
}

/// This component has one version for each minor version of Kubernetes, instead of a preferred one.
pub(super) const CLOUD_CONTROLLER_MANAGER: &str = "aws_cloud_controller_manager";

const SOURCE_TAG: &str = "spec/ref/tag";
const CHART_VERSION: &str = "spec/chart/spec/version";
const IMAGE_TAG: &str = "spec/values/image/tag";
const CI_TOOLS: &str = "scripts/ci-tools.sh";
const WORKFLOWS: &str = ".github/**/*.yaml";
const FDB_OPERATOR_RELEASE: &str = "flux/optional/**/foundationdb-operator/helmrelease.yaml";
const TOOLS: &str = "tools.yaml";
const CONDA_PACKAGE: &str = "Update the package of conda-forge and its checksum in tools.yaml.";
const GENERATE: &str = "Run `make docs` to update the generated files.";
const PREVIOUS: &str =
    "For a new minor version, set `previous` in versions.yaml to the old version.";
const POSTGRES_PROGRAMS: &str =
    "Set the chart's `appVersion` in tools.yaml and in acceptance-tests/tools/go-modules/postgres.";
const PLUGIN_TESTS: &str =
    "Update the version that the tests in flux/plugins/flux-inferadb/tests expect in messages.";

/// The step that updates a Go module in a folder of `acceptance-tests`.
macro_rules! go_get {
    ($folder:literal, $module:literal) => {
        concat!(
            "Run `go -C acceptance-tests/",
            $folder,
            " get ",
            $module,
            "@v{version}`."
        )
    };
}

/// The places of an attribute of `inferadb_cluster`, and of the same setting in `talconfig.yaml`.
macro_rules! cluster_setting {
    ($attribute:literal, $talconfig:literal $(, $other:expr)?) => {
        &[
            Text("README.md", concat!(r"^ *", $attribute, r#" += "{version}""#)),
            Text("docs/deploy/your-app.md", concat!("^", $attribute, ": {version}")),
            Text("examples/**/*.tf", concat!(r"^ *", $attribute, r#" += "{version}""#)),
            Text("environments/*.yaml", concat!("^", $attribute, ": {version}")),
            Key("flux/plugins/environment/profiles/*.yaml", concat!("settings/", $attribute)),
            Text(
                "terraform/modules/*/variables.tf",
                concat!("^variable \"", $attribute, r#"" \{\n(?: .*\n|\n)*?  default += "{version}""#),
            ),
            Key("terraform/talos/talconfig.yaml", $talconfig),
            $($other,)?
        ]
    };
}

const fn component(
    name: &'static str,
    places: &'static [Place<'static>],
    steps: &'static [&'static str],
) -> Component {
    Component {
        name,
        places,
        steps,
    }
}

pub(super) fn find(name: &str) -> Option<&'static Component> {
    COMPONENTS.iter().find(|component| component.name == name)
}

pub(super) const COMPONENTS: &[Component] = &[
    component(
        "talos",
        cluster_setting!("talos_version", "talosVersion"),
        &[
            "Run `go -C acceptance-tests/oracles/machinery get -modfile=v1.{minor}.mod \
             github.com/siderolabs/talos/pkg/machinery@v{version}`.",
            PREVIOUS,
            GENERATE,
        ],
    ),
    component(
        "kubernetes",
        cluster_setting!(
            "kubernetes_version",
            "kubernetesVersion",
            Key(".flux-inferadb.yaml", "schemas/kubernetes")
        ),
        &[PREVIOUS, GENERATE],
    ),
    component(
        CLOUD_CONTROLLER_MANAGER,
        &[Text(
            "libraries/clouds/**/controller.rs",
            r#"^ *\({minor}, "{version}"\),"#,
        )],
        &[],
    ),
    component(
        "flux",
        &[
            Key(
                "flux/templates/flux-instance.yaml.tmpl",
                "spec/distribution/version",
            ),
            Key(
                "flux/clusters/*/flux-system/flux-instance.yaml",
                "spec/distribution/version",
            ),
            Key(TOOLS, "flux/version"),
            Key(TOOLS, "flux-installer/version"),
        ],
        &[
            "Check that flux_operator includes this version, and set kustomize and helm to the \
             versions in its controllers.",
            "Update the controllers in acceptance-tests/tests/live/flux and \
             acceptance-tests/oracles/flux with `go get`.",
        ],
    ),
    component(
        "flux_operator",
        &[Key(
            "flux/infrastructure/base/sources/flux-operator.yaml",
            SOURCE_TAG,
        )],
        &[],
    ),
    component(
        "kustomize",
        &[
            Key(TOOLS, "kustomize/version"),
            Text(CI_TOOLS, "^kustomize_version={version}"),
            Text(
                "flux/plugins/fleet/src/**/kustomize.rs",
                r#"const VERSION: &str = "{version}""#,
            ),
        ],
        &[CONDA_PACKAGE, PLUGIN_TESTS],
    ),
    component(
        "helm",
        &[
            Key(TOOLS, "helm/version"),
            Text(CI_TOOLS, "^helm_version={version}"),
            Text(
                "flux/plugins/fleet/src/helm/template.rs",
                r#"const VERSION: &str = "{version}""#,
            ),
        ],
        &[CONDA_PACKAGE, PLUGIN_TESTS],
    ),
    component(
        "cilium",
        &[Key(
            "flux/infrastructure/base/sources/cilium.yaml",
            SOURCE_TAG,
        )],
        &[
            go_get!("tools/go-modules/charts", "github.com/cilium/cilium"),
            go_get!("oracles/network", "github.com/cilium/cilium"),
            GENERATE,
        ],
    ),
    component(
        "cert_manager",
        &[Key(
            "flux/infrastructure/base/sources/cert-manager.yaml",
            SOURCE_TAG,
        )],
        &[go_get!(
            "tools/go-modules/charts",
            "github.com/cert-manager/cert-manager"
        )],
    ),
    component(
        "envoy_gateway",
        &[Key(
            "flux/infrastructure/base/sources/envoy-gateway.yaml",
            SOURCE_TAG,
        )],
        &[go_get!(
            "tools/go-modules/charts",
            "github.com/envoyproxy/gateway"
        )],
    ),
    component("valkey", &[Image("docker.io/valkey/valkey")], &[]),
    component(
        "kyverno",
        &[Key(TOOLS, "kyverno/version")],
        &[
            go_get!("tools/go-modules/charts", "github.com/kyverno/kyverno"),
            go_get!("tests/live/kyverno", "github.com/kyverno/kyverno"),
            "Set kyverno_chart and cosign to the versions of this release.",
        ],
    ),
    component(
        "kyverno_chart",
        &[Key(
            "flux/optional/policies/sources/kyverno.yaml",
            SOURCE_TAG,
        )],
        &["Set kyverno to the `appVersion` of the chart."],
    ),
    component(
        "cosign",
        &[Text(WORKFLOWS, "^ *cosign-release: {version}")],
        &[go_get!(
            "tests/live/kyverno",
            "github.com/sigstore/cosign/v3"
        )],
    ),
    component(
        "trivy_operator",
        &[Key(
            "flux/optional/**/trivy-operator/source.yaml",
            SOURCE_TAG,
        )],
        &["Set trivy to the version in the values of the chart."],
    ),
    component(
        "flagger",
        &[Key("flux/optional/**/flagger/source.yaml", SOURCE_TAG)],
        &[go_get!(
            "tools/go-modules/charts",
            "github.com/fluxcd/flagger"
        )],
    ),
    component(
        "cloudnative_pg",
        &[Key(
            "flux/optional/**/cloudnative-pg/source.yaml",
            SOURCE_TAG,
        )],
        &[POSTGRES_PROGRAMS],
    ),
    component(
        "plugin_barman_cloud",
        &[Key(
            "flux/optional/**/cloudnative-pg/plugin-source.yaml",
            SOURCE_TAG,
        )],
        &[POSTGRES_PROGRAMS],
    ),
    component(
        "external_secrets",
        &[Key(
            "flux/infrastructure/**/external-secrets/helmrelease.yaml",
            CHART_VERSION,
        )],
        &[],
    ),
    component(
        "kube_prometheus_stack",
        &[Key(
            "flux/optional/monitoring/sources/kube-prometheus-stack.yaml",
            SOURCE_TAG,
        )],
        &[
            "Update Prometheus and Alertmanager in acceptance-tests/tests/live/observability to the \
             versions of the chart.",
        ],
    ),
    component(
        "local_path_provisioner",
        &[Key(
            "flux/clouds/**/local-path-provisioner/source.yaml",
            SOURCE_TAG,
        )],
        &[go_get!(
            "tools/go-modules/charts",
            "github.com/rancher/local-path-provisioner"
        )],
    ),
    component(
        "metrics_server",
        &[Key(
            "flux/infrastructure/**/metrics-server/helmrelease.yaml",
            CHART_VERSION,
        )],
        &[],
    ),
    component(
        "tailscale_operator",
        &[
            Key(
                "flux/optional/**/tailscale-operator/helmrelease.yaml",
                CHART_VERSION,
            ),
            Image("docker.io/tailscale/tailscale"),
        ],
        &[go_get!("tools/go-modules/charts", "tailscale.com")],
    ),
    component(
        "grafana",
        &[Key("flux/optional/**/grafana/source.yaml", SOURCE_TAG)],
        &[],
    ),
    component(
        "loki",
        &[Key("flux/optional/**/loki/source.yaml", SOURCE_TAG)],
        &[],
    ),
    component(
        "tempo",
        &[Key("flux/optional/**/tempo/source.yaml", SOURCE_TAG)],
        &[],
    ),
    component(
        "alloy",
        &[Key(
            "flux/optional/**/alloy/helmrelease.yaml",
            CHART_VERSION,
        )],
        &[],
    ),
    component(
        "node_exporter",
        &[Key(
            "flux/optional/**/node-exporter/source.yaml",
            SOURCE_TAG,
        )],
        &[],
    ),
    component(
        "blackbox_exporter",
        &[Key(
            "flux/optional/**/blackbox-exporter/source.yaml",
            SOURCE_TAG,
        )],
        &[],
    ),
    component(
        "pushgateway",
        &[Key("flux/optional/**/pushgateway/source.yaml", SOURCE_TAG)],
        &[],
    ),
    component(
        "opencost",
        &[Key(
            "flux/optional/**/opencost/helmrelease.yaml",
            CHART_VERSION,
        )],
        &[],
    ),
    component(
        "prometheus_adapter",
        &[Key(
            "flux/optional/**/prometheus-adapter/source.yaml",
            SOURCE_TAG,
        )],
        &[],
    ),
    component("thanos", &[Image("quay.io/thanos/thanos")], &[]),
    component(
        "busybox",
        &[Key(
            "flux/clouds/**/local-path-provisioner/helmrelease.yaml",
            "spec/values/helperImage/tag",
        )],
        &[],
    ),
    component(
        "kubelet_serving_cert_approver",
        &[Image("ghcr.io/alex1989hu/kubelet-serving-cert-approver")],
        &[],
    ),
    component("talosctl", &[Image("ghcr.io/siderolabs/talosctl")], &[]),
    component("sops", &[Image("ghcr.io/getsops/sops")], &[]),
    component("rclone", &[Image("docker.io/rclone/rclone")], &[]),
    component(
        "k8up",
        &[Key("flux/optional/**/k8up/source.yaml", SOURCE_TAG)],
        &[],
    ),
    component(
        "ebs_csi_driver",
        &[Key("flux/clouds/**/ebs-csi-driver/source.yaml", SOURCE_TAG)],
        &[],
    ),
    component(
        "node_termination_handler",
        &[Key(
            "flux/clouds/**/node-termination-handler/source.yaml",
            SOURCE_TAG,
        )],
        &[],
    ),
    component(
        "cluster_autoscaler_chart",
        &[Key(
            "flux/common/cluster-autoscaler/helmrelease.yaml",
            CHART_VERSION,
        )],
        &[],
    ),
    component(
        "cluster_autoscaler",
        &[Key(
            "flux/common/cluster-autoscaler/helmrelease.yaml",
            IMAGE_TAG,
        )],
        &[],
    ),
    component(
        "pod_identity_webhook",
        &[Image("public.ecr.aws/eks/amazon-eks-pod-identity-webhook")],
        &[],
    ),
    component(
        "digitalocean_cloud_controller_manager",
        &[Text(
            "libraries/clouds/src/digitalocean/controller.rs",
            "VERSION: &str = \"{version}\"",
        )],
        &[],
    ),
    component(
        "gcp_cloud_controller_manager",
        &[Text(
            "libraries/clouds/src/gcp/controller.rs",
            "VERSION: &str = \"{version}\"",
        )],
        &[],
    ),
    component(
        "pd_csi_driver",
        &[Image(
            "registry.k8s.io/cloud-provider-gcp/gcp-compute-persistent-disk-csi-driver",
        )],
        &[],
    ),
    component(
        "digitalocean_csi_driver",
        &[Image("docker.io/digitalocean/do-csi-plugin")],
        &[],
    ),
    component(
        "csi_provisioner",
        &[Image("registry.k8s.io/sig-storage/csi-provisioner")],
        &[],
    ),
    component(
        "csi_attacher",
        &[Image("registry.k8s.io/sig-storage/csi-attacher")],
        &[],
    ),
    component(
        "csi_resizer",
        &[Image("registry.k8s.io/sig-storage/csi-resizer")],
        &[],
    ),
    component(
        "csi_node_driver_registrar",
        &[Image(
            "registry.k8s.io/sig-storage/csi-node-driver-registrar",
        )],
        &[],
    ),
    component(
        "foundationdb",
        &[
            Image("docker.io/foundationdb/fdb-kubernetes-monitor"),
            Key("flux/database/base/cluster.yaml", "spec/version"),
            Key(
                FDB_OPERATOR_RELEASE,
                "spec/values/initContainers/*/image/tag",
            ),
        ],
        &["Before you merge, follow docs/runbooks/fdb-upgrade.md."],
    ),
    component(
        "fdb_operator",
        &[
            Key(
                "flux/optional/foundationdb/sources/fdb-operator.yaml",
                SOURCE_TAG,
            ),
            Key(FDB_OPERATOR_RELEASE, IMAGE_TAG),
        ],
        &[],
    ),
    component("aws_cli", &[Image("public.ecr.aws/aws-cli/aws-cli")], &[]),
    component(
        "registry",
        &[Text(
            "libraries/clouds/src/docker/images.rs",
            "library/registry:{version}",
        )],
        &[],
    ),
    component(
        "trivy",
        &[Text(
            WORKFLOWS,
            r"uses: aquasecurity/setup-trivy@.*\n *with:\n *version: {version}",
        )],
        &[],
    ),
    component(
        "terraform",
        &[
            Key(TOOLS, "terraform/version"),
            Text(CI_TOOLS, "^terraform_version={version}"),
            Text(WORKFLOWS, "^ *terraform_version: {version}"),
        ],
        &[],
    ),
    component(
        "opentofu",
        &[
            Key(TOOLS, "tofu/version"),
            Text(CI_TOOLS, "^tofu_version={version}"),
        ],
        &[go_get!(
            "tools/go-modules/tofu",
            "github.com/opentofu/opentofu"
        )],
    ),
    component(
        "kwok",
        &[Key(TOOLS, "kwok/version")],
        &[go_get!("tests/live/flux", "sigs.k8s.io/kwok")],
    ),
    component(
        "moto",
        &[Text(
            "acceptance-tests/simulators/sandbox-aws/moto/requirements.in",
            r"^moto\[.*\]=={version}",
        )],
        &[
            "Generate acceptance-tests/simulators/sandbox-aws/moto/requirements.txt again, with the command in \
             requirements.in.",
        ],
    ),
];
