//! `make test-operator` and `make test-postgres`. They need programs that no package has, and are in no
//! other tier.

use std::path::Path;

use anyhow::{Result, ensure};
use xshell::Shell;

use super::{checks, database, needs};
use crate::cargo::Build;
use crate::workspace::built;

const PAGE: &str = "docs/develop/testing-the-database.md";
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
    check_supplied(programs, &SUPPLIED, PAGE)?;
    Build::WithoutSdks.compile(sh, &["--bins"])?;
    sh.set_var("FDB_CLIENT_LIB_PATH", programs);
    database::build_agent(sh)?;
    for need in ["pods", "age", "flux-live", "schemas", "sops", "versitygw"] {
        needs::obtain(sh, need)?;
    }
    let name = format!("TestDatabase/({})", scenarios.join("|"));
    let test = checks::with_pods(sh, &name, "operator")?
        // The operator waits five minutes for a process that is missing.
        .arg("-patience=20m")
        .arg("-programs")
        .arg(programs)
        .arg("-agent")
        .arg(built(sh, "fdb-agent"));
    Ok(test.run()?)
}

pub(super) fn run_postgres(sh: &Shell, programs: &Path) -> Result<()> {
    let supplied = [
        "cloudnative-pg-chart",
        "plugin-barman-cloud-chart",
        "postgresql",
        "python",
    ];
    check_supplied(programs, &supplied, "docs/develop/testing-postgres.md")?;
    Build::WithoutSdks.compile(sh, &["--bins"])?;
    let needs = [
        "pods",
        "age",
        "cloudnative-pg",
        "flux-live",
        "kustomize",
        "plugin-barman-cloud",
        "schemas",
        "sops",
        "versitygw",
    ];
    for need in needs {
        needs::obtain(sh, need)?;
    }
    let test = checks::with_pods(sh, "TestPostgres", "postgres")?;
    Ok(test
        .args(["-patience=10m", "-postgres"])
        .arg(programs)
        .run()?)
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
