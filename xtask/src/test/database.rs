//! `make test-database`, which needs FoundationDB and is in no other tier.

use anyhow::{Result, ensure};
use xshell::{Shell, cmd};

use super::suites::WITH_FOUNDATIONDB;
use crate::tools::{self, Toolbox, find};

const PROGRAMS: [(&[&str], &str); 2] = [
    (
        &[
            "fdbserver",
            "fdbcli",
            "fdbbackup",
            "fdbrestore",
            "fdbdr",
            "backup_agent",
            "dr_agent",
        ],
        "Install the server and the clients from https://github.com/apple/foundationdb/releases, \
         in the version of versions.yaml. Their packages put backup_agent into \
         /usr/lib/foundationdb/backup_agent.",
    ),
    (
        &["bwrap", "curl", "dig", "dnsmasq", "ip", "ncat", "unshare"],
        "These tests need Linux. Debian: `apt-get install bind9-dnsutils bubblewrap curl \
         dnsmasq-base iproute2 ncat`.",
    ),
];

pub(super) fn run(sh: &Shell, patterns: &[String]) -> Result<()> {
    for (programs, advice) in PROGRAMS {
        let missing: Vec<&str> = programs
            .iter()
            .copied()
            .filter(|name| find(sh, name).is_none())
            .collect();
        ensure!(
            missing.is_empty(),
            "missing from PATH: {}. {advice}",
            missing.join(", ")
        );
    }
    tools::require(sh, &["aws", "cc", "git", "go", "jq", "terraform"])?;
    Toolbox::new(sh).provide_all(&["kustomize", "promtool", "versitygw"])?;
    let filters = if patterns.is_empty() {
        &[String::new()]
    } else {
        patterns
    };
    let filters = filters
        .iter()
        .map(|pattern| format!("{WITH_FOUNDATIONDB}::{pattern}"));
    // One at a time, because they measure pauses.
    let options = ["--ignored", "--test-threads=1"];
    Ok(cmd!(
        sh,
        "cargo test --locked --package=flux-inferadb --test=operations -- {options...} {filters...}"
    )
    .run()?)
}
