//! The suites that nextest does not run.

use std::path::{Path, PathBuf};
use std::thread;

use anyhow::{Result, anyhow};
use toolbox::run_quietly;
use xshell::{Cmd, Shell, cmd};

use crate::cargo::Build;
use crate::flux;
use crate::workspace::built;

pub(super) fn flux_without_schemas(sh: &Shell) -> Result<()> {
    flux::validate(sh, &built(sh, "flux-inferadb"), None)
}

pub(super) fn flux_with_schemas(sh: &Shell) -> Result<()> {
    flux::validate(sh, &built(sh, "flux-inferadb"), Some(&schemas(sh)?))
}

/// Returns the folder that the runner has prepared for the need `schemas`.
fn schemas(sh: &Shell) -> Result<PathBuf> {
    Ok(sh.var("INFERADB_SCHEMA_DIR")?.into())
}

pub(super) fn documentation_tests(sh: &Shell) -> Result<()> {
    run_quietly(cmd!(sh, "cargo test --doc").args(Build::Full.options())).map(drop)
}

pub(super) fn flux_live(sh: &Shell) -> Result<()> {
    let root = &sh.current_dir();
    let definitions = schemas(sh)?.join("crd-manifests");
    let run = |repository: &Path, clusters: &str| {
        cmd!(
            sh,
            "flux-live -repository {repository} -build {root}/.build"
        )
        .args([
            "-test.v",
            "-test.timeout=30m",
            "-clusters",
            clusters,
            "-definitions",
        ])
        .arg(&definitions)
        .quiet()
        .run()
    };
    if let Ok(clusters) = sh.var("CLUSTERS") {
        return Ok(run(root, &clusters)?);
    }
    run(root, "dev-local trial-nyc1 prod-nyc1")?;
    let copy = test_support::clouds::copy();
    // The suite reads the nodes and their patches from these.
    for folder in ["docs", "environments", "terraform"] {
        std::os::unix::fs::symlink(root.join(folder), copy.path().join(folder))?;
    }
    Ok(run(copy.path(), "prod-sfo1 staging-nyc1")?)
}

/// The scenarios mostly wait, so InferaDB's two groups run at once, each on its own cluster. A third
/// cluster would slow their responses, so those of a user's apps follow them.
pub(super) fn traffic(sh: &Shell) -> Result<()> {
    if let Ok(scenarios) = sh.var("SCENARIOS") {
        return traffic_cluster(sh, &scenarios, "traffic");
    }
    let own_shell = sh.clone();
    let releases = thread::spawn(move || traffic_cluster(&own_shell, "releases", "releases"));
    let outages = traffic_cluster(sh, "outages", "outages");
    let releases = releases
        .join()
        .map_err(|_| anyhow!("the scenarios of releases panicked"))?;
    let apps = traffic_cluster(sh, "apps", "apps");
    let workloads = traffic_cluster(sh, "workloads", "workloads");
    releases.and(outages).and(apps).and(workloads)
}

fn traffic_cluster(sh: &Shell, scenarios: &str, logs: &str) -> Result<()> {
    let name = match scenarios {
        "workloads" => "TestWorkloads".to_owned(),
        _ => format!("TestOffline/{scenarios}"),
    };
    let test = with_pods(sh, &name, logs)?
        .arg("-patience=5m")
        .args(scenarios.starts_with("apps").then_some("-apps"))
        .arg("-record")
        .arg(sh.current_dir().join(".build/recorded"));
    Ok(test.run()?)
}

/// Returns the command for a test that starts real kubelets. `logs` names its folder for logs.
pub(super) fn with_pods<'a>(sh: &'a Shell, name: &str, logs: &str) -> Result<Cmd<'a>> {
    let isolate = "acceptance-tests/tests/live/flux/isolate.sh";
    let root = &sh.current_dir();
    let mut test = cmd!(sh, "{isolate} flux-live -test.run={name}")
        .args(["-test.v", "-test.timeout=100m", "-logs", logs])
        .env(
            "INFERADB_PROVIDER",
            built(sh, "terraform-provider-inferadb"),
        );
    for (flag, path) in [
        ("-repository", root.clone()),
        ("-build", root.join(".build")),
        ("-definitions", schemas(sh)?.join("crd-manifests")),
        ("-plugin", built(sh, "flux-inferadb")),
        ("-stand-in", built(sh, "stand-in")),
    ] {
        test = test.arg(flag).arg(path);
    }
    Ok(test.quiet())
}

pub(super) fn policies(sh: &Shell) -> Result<()> {
    go_tests(sh, "kyverno", "flux-policies", &[])
}

/// Runs the tests of [`observability`] that need no other program than promtool.
pub(super) fn alerts(sh: &Shell) -> Result<()> {
    let skip = "-test.skip=^Test(CommandsOfRunbooks|Emitters|Incidents|Routes|RulesOfSLOs)";
    go_tests(sh, "observability", "flux-observability", &[skip])
}

pub(super) fn observability(sh: &Shell) -> Result<()> {
    go_tests(sh, "observability", "flux-observability", &[])
}

/// Runs the tests of a folder in `acceptance-tests/tests/live`, with options such as `-test.skip`.
pub(crate) fn go_tests(sh: &Shell, folder: &str, program: &str, options: &[&str]) -> Result<()> {
    let plugin = built(sh, "flux-inferadb");
    let _folder = sh.push_dir(format!("acceptance-tests/tests/live/{folder}"));
    let tests = cmd!(sh, "{program} -test.timeout=30m {options...}");
    Ok(tests.env("FLUX_INFERADB_CLI", plugin).quiet().run()?)
}
