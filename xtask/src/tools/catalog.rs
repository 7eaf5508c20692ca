//! The programs and files that tests use, and where each comes from.

/// A program or file in `.build`.
pub(super) struct Tool {
    pub(super) name: &'static str,
    pub(super) source: Source,
    /// When an installed program is used instead. `None` if it never is.
    pub(super) installed: Option<Installed>,
}

pub(super) enum Source {
    /// A package that the `go.mod` in a folder of `acceptance-tests/tools` pins. `.` is a program
    /// of our own.
    Go {
        folder: &'static str,
        package: &'static str,
    },
    /// The tests in such a folder.
    GoTests { folder: &'static str },
    /// A crate, with options of `cargo install`.
    Cargo {
        version: &'static str,
        options: &'static [&'static str],
    },
    /// Talos' machine config library, once for each supported version.
    Machinery,
    /// The Helm charts that Go modules contain.
    Charts,
    /// Google's discovery documents.
    Discovery,
    /// Cilium's chart as a machine config patch.
    Cilium,
    /// A provider of HashiCorp, from `terraform init`.
    Hashicorp {
        name: &'static str,
        /// File with the versions to accept.
        versions: &'static str,
    },
}

pub(super) struct Installed {
    /// Arguments that print the version.
    pub(super) arguments: &'static [&'static str],
    pub(super) fit: Fit,
}

/// The versions that give the same results as ours.
#[derive(Clone, Copy)]
pub(super) enum Fit {
    /// Those with the major and minor version in the `go.mod`.
    SameMinor,
    /// This major and minor version, and later ones.
    AtLeast(u32, u32),
}

const fn go(name: &'static str, folder: &'static str, package: &'static str) -> Tool {
    Tool {
        name,
        source: Source::Go { folder, package },
        installed: None,
    }
}

const fn from(name: &'static str, source: Source) -> Tool {
    Tool {
        name,
        source,
        installed: None,
    }
}

impl Tool {
    const fn or_installed(mut self, arguments: &'static [&'static str], fit: Fit) -> Self {
        self.installed = Some(Installed { arguments, fit });
        self
    }

    /// Returns the path in `.build`.
    pub(super) fn path(&self) -> String {
        match self.source {
            Source::Machinery | Source::Charts | Source::Discovery => self.name.to_owned(),
            Source::Cilium => "cilium.yaml".to_owned(),
            _ => format!("bin/{}", self.name),
        }
    }
}

const VERSION: &[&str] = &["version"];
const FLAG: &[&str] = &["--version"];
const NEXTEST: Source = Source::Cargo {
    version: "0.9.132",
    options: &["--no-default-features", "--features=default-no-update"],
};

pub(super) const TOOLS: &[Tool] = &[
    from("cargo-nextest", NEXTEST).or_installed(FLAG, Fit::AtLeast(0, 9)),
    go("tofu", "tofu", "github.com/opentofu/opentofu/cmd/tofu")
        .or_installed(VERSION, Fit::SameMinor),
    from(
        "terraform-provider-aws",
        Source::Hashicorp {
            name: "aws",
            versions: "terraform/accounts/staging/versions.tf",
        },
    ),
    from(
        "terraform-provider-google",
        Source::Hashicorp {
            name: "google",
            versions: "terraform/modules/gcp-cost-alerts/versions.tf",
        },
    ),
    from(
        "terraform-provider-kubernetes",
        Source::Hashicorp {
            name: "kubernetes",
            versions: "acceptance-tests/tests/acceptance/documentation/kubernetes.tf",
        },
    ),
    go(
        "versitygw",
        "versitygw",
        "github.com/versity/versitygw/cmd/versitygw",
    ),
    // Linters and generators.
    go(
        "actionlint",
        "actionlint",
        "github.com/rhysd/actionlint/cmd/actionlint",
    )
    .or_installed(FLAG, Fit::AtLeast(1, 7)),
    go("tflint", "tflint", "github.com/terraform-linters/tflint")
        .or_installed(FLAG, Fit::AtLeast(0, 62)),
    go("vale", "vale", "github.com/vale-cli/vale/v3/cmd/vale")
        .or_installed(FLAG, Fit::AtLeast(3, 13)),
    go(
        "terraform-docs",
        "terraform-docs",
        "github.com/terraform-docs/terraform-docs",
    )
    .or_installed(FLAG, Fit::SameMinor),
    go(
        "tfplugindocs",
        "tfplugindocs",
        "github.com/hashicorp/terraform-plugin-docs/cmd/tfplugindocs",
    )
    .or_installed(FLAG, Fit::SameMinor),
    // What Flux links.
    go(
        "kustomize",
        "kustomize",
        "sigs.k8s.io/kustomize/kustomize/v5",
    )
    .or_installed(VERSION, Fit::SameMinor),
    go("helm", "helm", "helm.sh/helm/v4/cmd/helm").or_installed(VERSION, Fit::SameMinor),
    from("charts", Source::Charts),
    from("cilium", Source::Cilium),
    // What tests compare our results with.
    from("machinery", Source::Machinery),
    from("google-discovery", Source::Discovery),
    from(
        "cloud-clients",
        Source::GoTests {
            folder: "cloud-clients",
        },
    ),
    go("flux-oracle", "flux-oracle", "."),
    go("crd-oracle", "crd-oracle", "."),
    go("network-oracle", "network-oracle", "."),
    // The live checks.
    go("kubectl", "kubernetes", "k8s.io/kubernetes/cmd/kubectl")
        .or_installed(&["version", "--client"], Fit::AtLeast(1, 30)),
    go("etcd", "kubernetes", "go.etcd.io/etcd/server/v3").or_installed(FLAG, Fit::SameMinor),
    go(
        "kube-apiserver",
        "kubernetes",
        "k8s.io/kubernetes/cmd/kube-apiserver",
    )
    .or_installed(FLAG, Fit::SameMinor),
    go(
        "kube-controller-manager",
        "kubernetes",
        "k8s.io/kubernetes/cmd/kube-controller-manager",
    )
    .or_installed(FLAG, Fit::SameMinor),
    go(
        "kube-scheduler",
        "kubernetes",
        "k8s.io/kubernetes/cmd/kube-scheduler",
    )
    .or_installed(FLAG, Fit::SameMinor),
    go(
        "source-controller",
        "flux-live",
        "github.com/fluxcd/source-controller",
    ),
    go(
        "kustomize-controller",
        "flux-live",
        "github.com/fluxcd/kustomize-controller",
    ),
    go("kwok", "flux-live", "sigs.k8s.io/kwok/cmd/kwok").or_installed(FLAG, Fit::SameMinor),
    from(
        "flux-live",
        Source::GoTests {
            folder: "flux-live",
        },
    ),
    go(
        "kyverno",
        "kyverno",
        "github.com/kyverno/kyverno/cmd/cli/kubectl-kyverno",
    )
    .or_installed(VERSION, Fit::SameMinor),
    from("flux-policies", Source::GoTests { folder: "kyverno" }),
    go(
        "prometheus",
        "observability",
        "github.com/prometheus/prometheus/cmd/prometheus",
    ),
    go(
        "promtool",
        "observability",
        "github.com/prometheus/prometheus/cmd/promtool",
    ),
    go(
        "amtool",
        "observability",
        "github.com/prometheus/alertmanager/cmd/amtool",
    ),
    go(
        "blackbox_exporter",
        "observability",
        "github.com/prometheus/blackbox_exporter",
    ),
    go(
        "node_exporter",
        "observability",
        "github.com/prometheus/node_exporter",
    ),
    go(
        "pushgateway",
        "observability",
        "github.com/prometheus/pushgateway",
    ),
    go("sloth", "sloth", "github.com/slok/sloth/cmd/sloth"),
    from(
        "flux-observability",
        Source::GoTests {
            folder: "observability",
        },
    ),
    // What benchmarks compare with.
    go(
        "flate",
        "flate",
        "github.com/home-operations/flate/cmd/flate",
    ),
    go(
        "terraform-provider-time",
        "provider-time",
        "github.com/hashicorp/terraform-provider-time",
    ),
];
