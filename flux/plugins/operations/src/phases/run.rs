//! The phases of one command, and what they work on.

use std::path::PathBuf;
use std::time::Duration;

use clap::ValueEnum;
use provider_requests::Disruption;

use crate::clients::dns::DnsArgs;
use crate::clients::inventory::Cluster;
use crate::deployment::Deployment;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, ValueEnum)]
pub(crate) enum Phase {
    /// The state buckets and the DNS zone. With the home DigitalOcean, all buckets and access keys
    Account,
    /// The secrets that do not exist yet
    Secrets,
    /// Networks, clusters, roles and buckets
    Infrastructure,
    /// Flux, with the Git token
    Flux,
    /// Wait for each Kustomization
    Ready,
    /// The smoke test
    Smoke,
    /// A backup and a dry-run restore, unless the home is AWS
    Backup,
}

/// What the command's arguments mean for the phases.
#[derive(Default)]
pub(crate) struct Options {
    pub(crate) phases: Vec<Phase>,
    /// Whether Flux gets new credentials, even if those that it has work.
    pub(crate) replaces_credentials: bool,
    pub(crate) yes: bool,
    pub(crate) push: bool,
    pub(crate) dry_run: bool,
    pub(crate) max_disruption: Option<Disruption>,
    /// For each change in DNS, and for each Kustomization.
    pub(crate) timeout: Duration,
    pub(crate) dns: DnsArgs,
    pub(crate) age_key_file: Option<PathBuf>,
}

/// What all phases work on.
pub(crate) struct Run<'a> {
    pub(crate) options: Options,
    pub(crate) deployment: &'a Deployment,
    /// The selected clusters, the active one first.
    pub(crate) clusters: Vec<&'a Cluster>,
}

impl Run<'_> {
    pub(crate) fn includes(&self, phase: Phase) -> bool {
        self.options.phases.contains(&phase)
    }
}
