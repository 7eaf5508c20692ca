//! The options of `apply`.

use std::path::PathBuf;
use std::time::Duration;

use clap::Args;
use provider_requests::Disruption;

use crate::clients::dns::DnsArgs;
use crate::clients::inventory::RepositoryArgs;
use crate::clients::terraform::Rollout;
use crate::deployment::preview::RootChanges;
use crate::health::smoke::TargetArgs;
use crate::output::OutputArgs;
use crate::output::duration;

/// Apply the merged changes of an environment, one region at a time, with standbys first.
///
/// Plans again, and asks. `apply` stores new secrets, and creates new regions. For each other
/// region, `apply` runs Terraform, which moves the revision of the cluster's folder, and waits for Flux. Only a
/// change with further steps needs commits.
/// `apply` stops if `status` has a new error, or if the smoke test no longer passes. `apply` never
/// changes which region is active. If the command stops or is interrupted, run the command again.
/// `apply` continues once the changed region is as healthy as before. New secrets and regions need
/// the same variables as `bootstrap`.
///
/// Exit codes: 0 for success, 1 if the environment has become worse or the public name fails, 2 if
/// a check or a step fails or you cancel, 3 if a server is unreachable.
#[derive(Args, Debug)]
#[command(after_long_help = "Examples:
  # Show the plan, and ask
  flux inferadb apply staging

  # Apply what a reviewer has approved
  flux inferadb apply production --plan plan.json

  # Replace a node while us-east-1 is down
  flux inferadb apply production sfo1 --repair")]
pub struct ApplyArgs {
    /// Environment to change, such as `staging`
    #[arg(value_name = "ENV")]
    pub(crate) environment: String,
    /// Region to change [default: all, and the account]
    #[arg(value_name = "REGION")]
    pub(super) region: Option<String>,
    /// Approved report from `plan --out`. Do not ask, and refuse whatever the report does not show
    #[arg(long, value_name = "FILE", conflicts_with = "yes")]
    pub(super) plan: Option<PathBuf>,
    /// Do not ask. A plan that deletes or replaces resources or data is then refused
    #[arg(long, short)]
    pub(super) yes: bool,
    /// Most that the apply may do to running nodes [default: reboot with `--yes`, otherwise what
    /// the plan shows]
    #[arg(long, value_enum, value_name = "LEVEL")]
    max_disruption: Option<Disruption>,
    /// Change only the region's cluster, from the working tree and without health checks. A repair
    /// needs no other region, no IAM, no Route 53 and no push
    #[arg(long, requires = "region", conflicts_with = "plan")]
    pub(super) repair: bool,
    /// List and accept the problems that exist before the change. New problems still stop the apply
    #[arg(long, conflicts_with = "repair")]
    pub(super) accept_problems: bool,
    /// How long to wait for each Kustomization, for the database, and for a region to recover
    #[arg(long, value_name = "DURATION", default_value = "30m", value_parser = duration::parse)]
    pub(super) timeout: Duration,
    #[command(flatten)]
    pub(super) dns: DnsArgs,
    #[command(flatten)]
    pub(super) output: OutputArgs,
    #[command(flatten)]
    pub(crate) repository: RepositoryArgs,
    #[command(flatten)]
    pub(super) target: TargetArgs,
}

impl ApplyArgs {
    pub(super) fn chosen_limit(&self) -> Option<Disruption> {
        self.max_disruption
            .or(self.yes.then_some(Disruption::Reboot))
    }

    /// Returns the most that the apply may do to nodes. If the plan could not show its steps,
    /// nobody has approved the deletion of a node, so the default allows only reboots.
    pub(super) fn limit(&self, changes: Option<&RootChanges>) -> Option<Disruption> {
        let is_unknown = changes.and_then(RootChanges::rollout) == Some(&Rollout::Unknown);
        self.chosen_limit()
            .or(is_unknown.then_some(Disruption::Reboot))
    }
}
