//! The tests with programs that no package has, such as `make test-operator`. They are in no tier.

use std::path::Path;

use anyhow::{Result, ensure};
use xshell::Shell;

use super::{checks, database, needs};
use crate::cargo::Build;
use crate::workspace::built;

const PAGE: &str = "docs/develop/testing.md";
const TAILNET: [&str; 4] = ["tailnet", "tailscale", "tailscaled", "containerboot"];
/// The scenarios that [`PAGE`] lists.
const ONE_CLUSTER: &str = "reboot restore replacement drains rotation resize";
const TWO_CLUSTERS: &str = "switch tailnet lost rates";
/// What the caller's folder must have. [`PAGE`] says where each comes from.
const SUPPLIED: [&str; 10] = [
    "external-secrets",
    "external-secrets-chart",
    "fdb",
    "fdb-kubernetes-monitor",
    "fdb-operator",
    "fdb-operator-source",
    "fdbbackup",
    "fdbcli",
    "fdbserver",
    "libfdb_c.so",
];

pub(super) fn run(sh: &Shell, programs: &Path, scenarios: &[String]) -> Result<()> {
    let known = || ONE_CLUSTER.split(' ').chain(TWO_CLUSTERS.split(' '));
    for scenario in scenarios {
        ensure!(
            known().any(|it| scenario.contains(it)),
            "no scenario is named `{scenario}`. See {PAGE}."
        );
    }
    check_supplied(programs, &SUPPLIED, PAGE)?;
    Build::WithoutSdks.compile(sh, &["--bins"])?;
    sh.set_var("FDB_CLIENT_LIB_PATH", programs);
    database::build_agent(sh)?;
    let needs = ["pods", "age", "flux-live", "schemas", "sops", "versitygw"];
    for need in needs.into_iter().chain(TAILNET) {
        needs::obtain(sh, need)?;
    }
    // Each test needs its own namespaces.
    for (name, own) in [("TestDatabase", ONE_CLUSTER), ("TestRegions", TWO_CLUSTERS)] {
        let is_own = |scenario: &String| own.split(' ').any(|it| scenario.contains(it));
        if !scenarios.is_empty() && !scenarios.iter().any(is_own) {
            continue;
        }
        let pattern = format!("{name}/({})", scenarios.join("|"));
        checks::with_pods(sh, &pattern, &format!("operator/{name}"))?
            // The operator waits five minutes for a process that is missing.
            .arg("-patience=20m")
            .arg("-programs")
            .arg(programs)
            .arg("-agent")
            .arg(built(sh, "fdb-agent"))
            .run()?;
    }
    Ok(())
}

pub(super) fn run_postgres(sh: &Shell, programs: &Path) -> Result<()> {
    let supplied = [
        "cloudnative-pg-chart",
        "plugin-barman-cloud-chart",
        "postgresql",
        "python",
    ];
    check_supplied(programs, &supplied, "docs/develop/testing.md")?;
    let needs = "age alertmanager blackbox_exporter cert-manager cloudnative-pg coredns envoy \
                 envoy-gateway helm-controller kube-state-metrics pebble plugin-barman-cloud \
                 prometheus prometheus-config-reloader prometheus-operator sops versitygw";
    prepare_kubelets(sh, needs)?;
    let test = checks::with_pods(sh, "TestPostgres", "postgres")?;
    Ok(test
        .args(["-patience=10m", "-postgres"])
        .arg(programs)
        .run()?)
}

pub(super) fn run_apps(sh: &Shell, programs: &Path) -> Result<()> {
    let supplied = [
        "external-secrets",
        "flux-operator",
        "flux-operator-data",
        "vault",
    ];
    check_supplied(programs, &supplied, PAGE)?;
    prepare_kubelets(sh, "caddy jq")?;
    let test = checks::with_pods(sh, "TestApps", "apps")?;
    test.arg("-app-programs").arg(programs).run()?;
    let handover = checks::with_pods(sh, "TestHandover", "handover")?;
    Ok(handover.arg("-handover-programs").arg(programs).run()?)
}

pub(super) fn run_egress(sh: &Shell, programs: &Path) -> Result<()> {
    let supplied = [
        "bpf",
        "bpftool",
        "cilium-agent",
        "cilium-cni",
        "clang",
        "crds",
    ];
    check_supplied(programs, &supplied, PAGE)?;
    prepare_kubelets(sh, "coredns")?;
    let test = checks::with_pods(sh, "TestEgress", "egress")?;
    Ok(test.arg("-cilium").arg(programs).run()?)
}

pub(super) fn run_volumes(sh: &Shell, programs: &Path) -> Result<()> {
    let supplied = ["k8up", "k8up-chart", "rclone", "restic"];
    check_supplied(programs, &supplied, "docs/develop/testing.md")?;
    prepare_kubelets(sh, "age coredns sops versitygw")?;
    let test = checks::with_pods(sh, "TestVolumes", "volumes")?;
    Ok(test.arg("-volumes").arg(programs).run()?)
}

/// Gets what each test with real kubelets needs, and the further needs in a list with spaces.
fn prepare_kubelets(sh: &Shell, further: &str) -> Result<()> {
    const COMMON: &str =
        "root charts cni-plugins containerd flux-live helm kubelet kustomize schemas";
    Build::WithoutSdks.compile(sh, &["--bins"])?;
    let mut all = COMMON.split(' ').chain(further.split(' '));
    all.try_for_each(|need| needs::obtain(sh, need))
}

fn check_supplied(programs: &Path, names: &[&str], page: &str) -> Result<()> {
    let mut missing = names.to_vec();
    missing.retain(|name| !programs.join(name).exists());
    ensure!(
        missing.is_empty(),
        "{} lacks {}. See {page}.",
        programs.display(),
        missing.join(", ")
    );
    Ok(())
}
