//! Which tests belong to which tier. A test declares that by a part of its name, such as `slow`
//! (CONTRIBUTING.md).

use std::time::Duration;

/// Tests that run together.
pub(super) struct Suite {
    pub(super) name: &'static str,
    pub(super) runner: Runner,
    /// Tools in addition to [`FLUX_TOOLS`] and [`TOOLS`].
    pub(super) tools: &'static [&'static str],
    /// How long it takes on two cores once its tools are there.
    pub(super) duration: Duration,
}

pub(super) enum Runner {
    /// Rust tests. In the filter, `{slow}` matches the tests with this part in their name. A test
    /// belongs to the first suite that matches it.
    Nextest(&'static str),
    FluxLive,
    Go(GoTests),
}

/// The tests in a folder of `acceptance-tests/tools`.
#[derive(Clone, Copy)]
pub(super) struct GoTests {
    pub(super) folder: &'static str,
    pub(super) program: &'static str,
    /// A regular expression for the tests to leave out.
    pub(super) skip: &'static str,
}

const POLICY_TESTS: GoTests = GoTests {
    folder: "kyverno",
    program: "flux-policies",
    skip: "",
};
const OBSERVABILITY_TESTS: GoTests = GoTests {
    folder: "observability",
    program: "flux-observability",
    skip: "",
};
/// Those that need no other program than promtool.
const ALERT_TESTS: GoTests = GoTests {
    skip: "^Test(CommandsOfRunbooks|Emitters|Incidents|Routes|RulesOfSLOs)",
    ..OBSERVABILITY_TESTS
};

/// Tests with this part in their name are in no suite.
pub(super) const WITH_FOUNDATIONDB: &str = "with_foundationdb";

/// What the suites of the GitOps tree use.
pub(super) const FLUX_TOOLS: &[&str] = &["cargo-nextest", "kustomize", "helm", "charts", "kubectl"];
/// What the others use in addition.
pub(super) const TOOLS: &[&str] = &[
    "cilium",
    "flux-oracle",
    "crd-oracle",
    "google-discovery",
    "machinery",
    "terraform-docs",
    "tofu",
];

const fn suite(
    name: &'static str,
    runner: Runner,
    minutes: u64,
    tools: &'static [&'static str],
) -> Suite {
    Suite {
        name,
        runner,
        tools,
        duration: Duration::from_mins(minutes),
    }
}

const CONTROL_PLANE: &[&str] = &[
    "etcd",
    "kube-apiserver",
    "kube-controller-manager",
    "kube-scheduler",
    "source-controller",
    "kustomize-controller",
    "kwok",
    "flux-live",
];

const OBSERVABILITY: &[&str] = &[
    "prometheus",
    "promtool",
    "amtool",
    "sloth",
    "etcd",
    "blackbox_exporter",
    "node_exporter",
    "pushgateway",
    "flux-observability",
];

/// How many of the first [`SUITES`] `make test` runs.
pub(super) const IN_MAKE_TEST: usize = 2;

/// `make test-all` runs all of them in this order.
pub(super) const SUITES: &[Suite] = &[
    suite(
        "main",
        Runner::Nextest("all() - {live} - {cloud_clients} - {slow} - ({opentofu} - {smoke})"),
        20,
        &[],
    ),
    suite(
        "flux-alerts",
        Runner::Go(ALERT_TESTS),
        1,
        &["promtool", "flux-observability"],
    ),
    suite(
        "flux-full",
        Runner::Nextest("{live} & {server_side}"),
        2,
        &["etcd", "kube-apiserver"],
    ),
    suite(
        "bootstrap",
        Runner::Nextest("{live} & {bootstrap}"),
        10,
        CONTROL_PLANE,
    ),
    suite(
        "drain",
        Runner::Nextest("{live} - package(flux-inferadb)"),
        1,
        &["etcd", "kube-apiserver"],
    ),
    suite("flux-live", Runner::FluxLive, 20, CONTROL_PLANE),
    suite(
        "flux-operations",
        Runner::Nextest("{live} & binary(operations)"),
        2,
        &["etcd", "kube-apiserver"],
    ),
    suite(
        "flux-network",
        Runner::Nextest("{live} & package(flux-inferadb)"),
        1,
        &["network-oracle"],
    ),
    suite(
        "flux-policies",
        Runner::Go(POLICY_TESTS),
        2,
        &["etcd", "kube-apiserver", "kyverno", "flux-policies"],
    ),
    suite("load-tests", Runner::Nextest("{load_tests}"), 1, &[]),
    suite(
        "flux-observability",
        Runner::Go(OBSERVABILITY_TESTS),
        6,
        OBSERVABILITY,
    ),
    suite(
        "cloud-clients",
        Runner::Nextest("{cloud_clients}"),
        1,
        &["cloud-clients"],
    ),
    suite("opentofu", Runner::Nextest("{opentofu} - {slow}"), 17, &[]),
    suite(
        "environments",
        Runner::Nextest("{with_hashicorp_aws}"),
        15,
        &[],
    ),
    suite("slow", Runner::Nextest("all()"), 120, &[]),
];

impl Suite {
    /// Whether it tests only the GitOps tree, and so needs no other crate than the plugin.
    pub(super) fn is_for_flux(&self) -> bool {
        self.name.starts_with("flux-")
    }

    /// Returns nextest's filter for the tests of this suite, if it has Rust tests.
    pub(super) fn filter(&self) -> Option<String> {
        let own = format!("{} - {}", self.own_filter()?, with_part(WITH_FOUNDATIONDB));
        let earlier = SUITES
            .iter()
            .take_while(|suite| suite.name != self.name)
            .filter_map(Self::own_filter);
        Some(earlier.fold(own, |filter, earlier| format!("{filter} - {earlier}")))
    }

    fn own_filter(&self) -> Option<String> {
        let Runner::Nextest(filter) = self.runner else {
            return None;
        };
        let expand = |(index, piece): (usize, &str)| {
            if index % 2 == 1 {
                with_part(piece)
            } else {
                piece.to_owned()
            }
        };
        Some(format!(
            "({})",
            filter
                .split(['{', '}'])
                .enumerate()
                .map(expand)
                .collect::<String>()
        ))
    }
}

/// Returns a filter for the tests with a module or function of this name.
pub(super) fn with_part(name: &str) -> String {
    format!("test(/(^|::){name}(::|$)/)")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_test_is_in_exactly_one_suite() {
        let filters: Vec<String> = SUITES.iter().filter_map(Suite::own_filter).collect();
        let (last, earlier) = filters.split_last().unwrap();
        assert_eq!(last, "(all())");
        assert_eq!(
            SUITES.last().unwrap().filter().unwrap(),
            format!(
                "(all()) - {} - {}",
                with_part(WITH_FOUNDATIONDB),
                earlier.join(" - ")
            )
        );
        assert!(
            filters[0].contains("- test(/(^|::)slow(::|$)/) -"),
            "{}",
            filters[0]
        );
    }
}
