//! The suites, their tiers, and the suite that each Rust test belongs to.

use anyhow::Result;
use xshell::Shell;

use super::checks;
use super::needs::{BASIC_TOOLS, Effort, ORACLES};
use super::nextest::Test;
use crate::cargo::Build;
use crate::lint;

/// The first command that runs a suite.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Tier {
    /// `make test`
    Test,
    /// `.ci/run`. It also takes [the tests of promises](super::promises) from the later suites.
    Ci,
    /// `make test-all`
    All,
    /// A task of its own, such as `cargo xtask freeze`
    OnRequest,
}

pub(super) struct Suite {
    pub(super) name: &'static str,
    pub(super) tier: Tier,
    pub(super) description: &'static str,
    pub(super) content: Content,
}

pub(super) enum Content {
    /// The Rust tests that [`suite_of`] assigns to the suite.
    RustTests,
    Check {
        needs: &'static [&'static str],
        run: fn(&Shell) -> Result<()>,
    },
}

/// All suites, in the order in which they run.
pub(super) const SUITES: &[Suite] = &[
    Suite {
        name: "main",
        tier: Tier::Test,
        description: "unit, protocol, model and plugin tests, and the main scenarios",
        content: Content::RustTests,
    },
    Suite {
        name: "flux-offline",
        tier: Tier::Test,
        description: "the rules for flux/ that need no schemas",
        content: Content::Check {
            needs: &[],
            run: checks::flux_without_schemas,
        },
    },
    Suite {
        name: "lint",
        tier: Tier::Ci,
        description: "the linters of `make lint`",
        content: Content::Check {
            needs: &[],
            run: |sh| lint::run(sh, ""),
        },
    },
    Suite {
        name: "doc-tests",
        tier: Tier::Ci,
        description: "the examples in Rust documentation",
        content: Content::Check {
            needs: &[],
            run: checks::documentation_tests,
        },
    },
    Suite {
        name: "flux-schemas",
        tier: Tier::Ci,
        description: "flux/ against other projects' schemas",
        content: Content::Check {
            needs: &["schemas"],
            run: checks::flux_with_schemas,
        },
    },
    Suite {
        name: "flux-alerts",
        tier: Tier::All,
        description: "every alert, with promtool",
        content: Content::Check {
            needs: &["flux-observability", "kubectl"],
            run: checks::alerts,
        },
    },
    Suite {
        name: "go-oracles",
        tier: Tier::Ci,
        description: "comparisons with Go libraries, and flux/ as Flux builds it",
        content: Content::RustTests,
    },
    Suite {
        name: "exhaustive",
        tier: Tier::All,
        description: "loops over kill points, faults and mutations",
        content: Content::RustTests,
    },
    Suite {
        name: "sdk-units",
        tier: Tier::Ci,
        description: "the unit tests of the crates of AWS and Google Cloud",
        content: Content::RustTests,
    },
    Suite {
        name: "other-tools",
        tier: Tier::All,
        description: "tests that need schemas, kubectl, GnuPG or similar tools",
        content: Content::RustTests,
    },
    Suite {
        name: "opentofu",
        tier: Tier::Ci,
        description: "what can differ under OpenTofu",
        content: Content::RustTests,
    },
    Suite {
        name: "aws",
        tier: Tier::All,
        description: "what is specific to AWS",
        content: Content::RustTests,
    },
    Suite {
        name: "gcp",
        tier: Tier::All,
        description: "what is specific to Google Cloud",
        content: Content::RustTests,
    },
    Suite {
        name: "model-traces",
        tier: Tier::All,
        description: "the model checkers' traces, through the real provider and plugin",
        content: Content::RustTests,
    },
    Suite {
        name: "docker",
        tier: Tier::All,
        description: "clusters on a Docker engine",
        content: Content::RustTests,
    },
    Suite {
        name: "api-server",
        tier: Tier::All,
        description: "flux/, drains and the plugin on a real Kubernetes API server",
        content: Content::RustTests,
    },
    Suite {
        name: "bootstrap",
        tier: Tier::All,
        description: "`bootstrap`, `plan` and `apply` with real Flux",
        content: Content::RustTests,
    },
    Suite {
        name: "flux-network",
        tier: Tier::All,
        description: "the network policies, with Cilium's engine",
        content: Content::RustTests,
    },
    Suite {
        name: "flux-policies",
        tier: Tier::All,
        description: "the admission policies, with Kyverno",
        content: Content::Check {
            needs: &["flux-policies"],
            run: checks::policies,
        },
    },
    Suite {
        name: "flux-observability",
        tier: Tier::All,
        description: "incidents, with Prometheus and Alertmanager",
        content: Content::Check {
            needs: &[
                "flux-observability",
                "amtool",
                "blackbox_exporter",
                "etcd",
                "kubectl",
                "node_exporter",
                "prometheus",
                "pushgateway",
                "sloth",
            ],
            run: checks::observability,
        },
    },
    Suite {
        name: "flux-live",
        tier: Tier::All,
        description: "each kind of cluster, with Flux' controllers",
        content: Content::Check {
            needs: &["flux-live", "schemas"],
            run: checks::flux_live,
        },
    },
    Suite {
        name: "traffic",
        tier: Tier::All,
        description: "releases and outages, with requests through real pods",
        content: Content::Check {
            needs: &["flux-live", "pods", "schemas"],
            run: checks::traffic,
        },
    },
    Suite {
        name: "cloud-clients",
        tier: Tier::All,
        description: "the simulators, with the clouds' own Go clients",
        content: Content::RustTests,
    },
    Suite {
        name: "real-servers",
        tier: Tier::All,
        description: "`bootstrap` with Ceph as Spaces, and with real DNS servers",
        content: Content::RustTests,
    },
    Suite {
        name: "slow",
        tier: Tier::All,
        description: "every kill point, whole environments and rarer scenarios",
        content: Content::RustTests,
    },
    Suite {
        name: "freeze",
        tier: Tier::OnRequest,
        description: "writes a folder of acceptance-tests/stored",
        content: Content::RustTests,
    },
];

/// The suite for each need, the most expensive need first.
const SUITE_BY_NEED: [(&str, &str); 11] = [
    ("ceph", "real-servers"),
    ("dns", "real-servers"),
    ("cloud-clients", "cloud-clients"),
    ("network-oracle", "flux-network"),
    ("flux-live", "bootstrap"),
    ("kube-apiserver", "api-server"),
    ("docker", "docker"),
    ("tofu", "opentofu"),
    ("aws", "aws"),
    ("gcp", "gcp"),
    ("crd-oracle", "go-oracles"),
];

/// The crates that only [`Build::Full`] has.
const SDK_CRATES: [&str; 2] = ["clouds-aws", "clouds-gcp"];

/// The suites that have tests of [`SDK_CRATES`].
const SDK_SUITES: [&str; 4] = ["aws", "gcp", "sdk-units", "slow"];

/// Returns the name of a test's suite. Only the tests of `make test-database` and `make test-vms`
/// have none.
pub(super) fn suite_of(test: &Test) -> Option<&'static str> {
    let by_need = SUITE_BY_NEED.iter().find(|(need, _)| test.needs(need));
    let needs = test.declaration.needs.iter().map(String::as_str);
    let further: Vec<&str> = needs.filter(|need| !BASIC_TOOLS.contains(need)).collect();
    if test.needs("foundationdb") || test.needs("qemu") {
        None
    } else if test.needs("freeze") {
        Some("freeze")
    } else if test.name.contains("model_traces::") {
        Some("model-traces")
    } else if test.declaration.is_slow() {
        Some("slow")
    } else if let Some((_, suite)) = by_need {
        Some(suite)
    } else if SDK_CRATES.contains(&test.package.as_str()) {
        Some("sdk-units")
    } else if test.declaration.effort == Some(Effort::Exhaustive) {
        Some("exhaustive")
    } else if further.is_empty() {
        Some("main")
    } else if further.iter().all(|need| ORACLES.contains(need)) {
        Some("go-oracles")
    } else {
        Some("other-tools")
    }
}

impl Suite {
    pub(super) fn has_rust_tests(&self) -> bool {
        matches!(self.content, Content::RustTests)
    }

    /// Returns the smallest build for this suite. Unless `tests` is complete, it lacks those of
    /// [`SDK_CRATES`].
    pub(super) fn build(&self, tests: &[&Test], is_complete: bool) -> Build {
        let lacks_tests = !is_complete && SDK_SUITES.contains(&self.name);
        let needs_sdk = |test: &&Test| test.needs("aws") || test.needs("gcp");
        if lacks_tests || tests.iter().any(needs_sdk) {
            Build::Full
        } else {
            Build::WithoutSdks
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;
    use crate::test::needs::Declaration;

    #[test]
    fn the_most_expensive_need_decides_the_suite() {
        for (text, suite) in [
            ("needs terraform, helm", Some("main")),
            ("needs helm, flux-oracle", Some("go-oracles")),
            ("exhaustive, needs helm", Some("exhaustive")),
            ("needs terraform, gpg", Some("other-tools")),
            ("needs terraform, gcp", Some("gcp")),
            ("needs aws, flux-live", Some("bootstrap")),
            ("slow, needs terraform", Some("slow")),
            ("slow, needs foundationdb", None),
            ("needs terraform, qemu", None),
            ("slow, needs freeze, aws", Some("freeze")),
        ] {
            let declaration = Declaration::parse(text, |_| true).unwrap();
            assert_eq!(
                suite_of(&Test {
                    declaration,
                    ..Test::default()
                }),
                suite,
                "{text}"
            );
        }
    }

    #[test]
    fn every_suite_that_gets_tests_exists() {
        let by_table = SUITE_BY_NEED.iter().map(|(_, suite)| *suite);
        let assigned = by_table.chain([
            "exhaustive",
            "freeze",
            "go-oracles",
            "main",
            "model-traces",
            "other-tools",
            "sdk-units",
            "slow",
        ]);
        let existing = SUITES.iter().filter(|suite| suite.has_rust_tests());
        assert_eq!(
            assigned.collect::<BTreeSet<_>>(),
            existing.map(|suite| suite.name).collect()
        );
    }

    #[test]
    fn the_workflows_run_every_suite() {
        let suites_of = |workflow: &str| -> BTreeSet<String> {
            let path = format!(".github/workflows/{workflow}.yaml");
            let text = std::fs::read_to_string(test_support::repository().join(path)).unwrap();
            let lists = text
                .lines()
                .filter_map(|line| line.split_once("--suite=")?.1.split(' ').next());
            lists
                .flat_map(|list| list.split(','))
                .map(str::to_owned)
                .collect()
        };
        let up_to = |tier: Tier| -> BTreeSet<String> {
            let suites = SUITES.iter().filter(|suite| suite.tier <= tier);
            suites.map(|suite| suite.name.to_owned()).collect()
        };
        let validate = suites_of("validate");
        assert!(validate.is_superset(&up_to(Tier::Ci)), "{validate:?}");
        assert_eq!(&validate ^ &suites_of("nightly"), up_to(Tier::All));
    }
}
