//! What a test declares in its `#[ignore]` text, and how the runner gets it.

use std::collections::BTreeSet;
use std::path::Path;

use anyhow::{Result, bail, ensure};
use toolbox::{Toolbox, fetch, find};
use xshell::Shell;

use crate::flux;
use crate::workspace::built;

/// The tools that `make test` provides. Every suite has them, and none of them is compiled.
pub(super) const BASIC_TOOLS: &[&str] = &[
    "cargo-nextest",
    "terraform",
    "kustomize",
    "helm",
    "jq",
    "charts",
    "cilium",
];

/// Talos' and Flux' own libraries, which Go compiles. Every later suite has them too.
pub(super) const ORACLES: &[&str] = &["machinery", "flux-oracle"];

/// The needs that are no tools of `tools.yaml`, with the tools that they include.
const OTHER_NEEDS: [(&str, &[&str]); 11] = [
    ("aws", &["python3"]),
    ("ceph", &[]),
    ("dns", &[]),
    ("docker", &["versitygw"]),
    (
        "foundationdb",
        &[
            "age",
            "aws-cli",
            "jq",
            "kustomize",
            "promtool",
            "terraform",
            "versitygw",
        ],
    ),
    ("freeze", &[]),
    ("gcp", &["google-discovery"]),
    (
        "pods",
        &[
            "alertmanager",
            "blackbox_exporter",
            "caddy",
            "cert-manager",
            "cni-plugins",
            "containerd",
            "coredns",
            "envoy",
            "envoy-gateway",
            "flagger",
            "helm-controller",
            "kube-state-metrics",
            "kubelet",
            "kyverno-admission",
            "kyverno-init",
            "kyverno-reports",
            "pebble",
            "prometheus",
            "prometheus-config-reloader",
            "prometheus-operator",
            "ratelimit",
            "valkey",
        ],
    ),
    ("qemu", &["terraform"]),
    ("root", &[]),
    ("schemas", &[]),
];

/// Why `make test` leaves a test out, whatever it needs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Effort {
    /// A loop over every kill point, fault or mutation.
    Exhaustive,
    /// It takes minutes, or is a rare variant.
    Slow,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Declaration {
    pub(super) effort: Option<Effort>,
    pub(super) needs: BTreeSet<String>,
}

impl Declaration {
    pub(super) fn is_slow(&self) -> bool {
        self.effort == Some(Effort::Slow)
    }

    /// Parses an effort, `needs A, B`, or both, as in `slow, needs A, B`.
    pub(super) fn parse(text: &str, is_tool: impl Fn(&str) -> bool) -> Result<Self> {
        let (effort, list) = match text.split_once("needs ") {
            None if text == "exhaustive" => (Some(Effort::Exhaustive), None),
            None if text == "slow" => (Some(Effort::Slow), None),
            Some(("exhaustive, ", list)) => (Some(Effort::Exhaustive), Some(list)),
            Some(("slow, ", list)) => (Some(Effort::Slow), Some(list)),
            Some(("", list)) => (None, Some(list)),
            _ => bail!(
                "`{text}` is not of the form `slow`, `exhaustive`, `needs A, B` or `slow, needs A, B`"
            ),
        };
        let others = OTHER_NEEDS.map(|(name, _)| name);
        let mut needs = BTreeSet::new();
        for need in list.into_iter().flat_map(|list| list.split(", ")) {
            ensure!(
                is_tool(need) || others.contains(&need),
                "`{need}` is unknown. Name a tool of tools.yaml, or one of {}.",
                others.join(", ")
            );
            needs.insert(need.to_owned());
        }
        Ok(Self { effort, needs })
    }
}

pub(super) fn tools_of(need: &str) -> Vec<&str> {
    match OTHER_NEEDS.iter().find(|(name, _)| *name == need) {
        Some((_, tools)) => tools.to_vec(),
        None => vec![need],
    }
}

/// Gets what is needed. The error says why this machine cannot have it.
pub(super) fn obtain(sh: &Shell, need: &str) -> Result<()> {
    match need {
        "ceph" => require(
            sh,
            &["ceph", "ceph-mon", "ceph-osd", "radosgw"],
            "On Debian or Ubuntu, run `apt-get install ceph-mon ceph-osd radosgw`.",
        )?,
        "dns" => {
            let advice = "On Debian or Ubuntu, run `apt-get install nsd unbound`.";
            require(sh, &["nsd", "unbound"], advice)?;
            obtain(sh, "root")?;
        }
        "docker" if sh.var_os("INFERADB_TEST_DOCKER_HOST").is_some() => {
            require(sh, &["docker"], "Install Docker's CLI.")?;
        }
        "docker" => {
            let advice = "On Debian or Ubuntu, run `apt-get install docker.io iproute2 iptables`.";
            require(
                sh,
                &[
                    "apt-get",
                    "containerd",
                    "dockerd",
                    "docker",
                    "ip",
                    "iptables",
                    "runc",
                ],
                advice,
            )?;
            obtain(sh, "root")?;
        }
        "pods" => {
            let advice = "On Debian or Ubuntu, run `apt-get install containerd iproute2 iptables \
                          jq ncat tini wget`.";
            require(
                sh,
                &[
                    "containerd",
                    "runc",
                    "ip",
                    "iptables",
                    "jq",
                    "ncat",
                    "tini",
                    "wget",
                ],
                advice,
            )?;
            obtain(sh, "root")?;
        }
        "qemu" => require_qemu(sh)?,
        "root" => ensure!(
            rustix::process::geteuid().is_root(),
            "Run these tests as root, in a VM or container."
        ),
        "schemas" => {
            let folder = flux::schemas(sh, &built(sh, "flux-inferadb"))?;
            // Only the tests that read it fail without it.
            if let Err(error) = download_digitalocean_contract(sh, &folder) {
                eprintln!("Cannot download DigitalOcean's OpenAPI document: {error:#}");
            }
            sh.set_var("INFERADB_SCHEMA_DIR", folder);
        }
        "foundationdb" => require_foundationdb(sh)?,
        _ => {}
    }
    Toolbox::new(sh)?.provide_all(&tools_of(need))
}

/// Adds DigitalOcean's OpenAPI document to a folder of schemas that has none. The document has no
/// releases, so it cannot be pinned.
fn download_digitalocean_contract(sh: &Shell, schemas: &Path) -> Result<()> {
    const URL: &str =
        "https://api-engineering.nyc3.digitaloceanspaces.com/spec-ci/DigitalOcean-public.v2.yaml";
    let file = schemas.join("digitalocean/openapi.yaml");
    if file.exists() || file.with_extension("json").exists() {
        return Ok(());
    }
    sh.create_dir(schemas.join("digitalocean"))?;
    let partial = file.with_extension("partial");
    fetch(sh, URL, &partial)?;
    Ok(std::fs::rename(partial, file)?)
}

fn require_foundationdb(sh: &Shell) -> Result<()> {
    require(
        sh,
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
         /usr/lib/foundationdb/backup_agent. Unless libfdb_c.so is in /usr/lib, set \
         FDB_CLIENT_LIB_PATH to its folder.",
    )?;
    require(
        sh,
        &["bwrap", "curl", "dnsmasq", "ip", "ps", "unshare"],
        "These tests need Linux. On Debian, run \
         `apt-get install bubblewrap curl dnsmasq-base iproute2 libclang-dev procps`.",
    )
}

fn require_qemu(sh: &Shell) -> Result<()> {
    ensure!(
        sh.var_os("INFERADB_TEST_TALOS_DISK").is_some(),
        "Set INFERADB_TEST_TALOS_DISK to a disk image of Talos. See \
         docs/develop/testing.md."
    );
    let advice = "Install it from https://github.com/siderolabs/talos/releases.";
    require(sh, &["talosctl"], advice)?;
    require(
        sh,
        &[
            "dnsmasq",
            "ip",
            "nft",
            "qemu-img",
            "qemu-system-x86_64",
            "slirp4netns",
            "unshare",
        ],
        "On Debian or Ubuntu, run `apt-get install dnsmasq-base iproute2 nftables ovmf \
         qemu-system-x86 qemu-utils slirp4netns`.",
    )?;
    obtain(sh, "root")
}

fn require(sh: &Shell, programs: &[&str], advice: &str) -> Result<()> {
    let mut missing = programs.to_vec();
    missing.retain(|name| find(sh, name).is_none());
    ensure!(
        missing.is_empty(),
        "PATH has no {}. {advice}",
        missing.join(", ")
    );
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_declaration_that_is_not_understood_is_an_error() {
        let parse = |text| Declaration::parse(text, |name| name == "helm");
        assert!(parse("slow, needs helm, aws").is_ok());
        for text in [
            "",
            "flaky",
            "needs ",
            "needs Helm",
            "needs helm and aws",
            "needs helm, slow",
        ] {
            assert!(parse(text).is_err(), "{text}");
        }
    }
}
