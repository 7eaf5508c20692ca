//! `flux inferadb failover`.

mod without_database;

use std::time::{Duration, Instant};

use clap::Args;
use futures_util::future::join_all;
use inferadb_environment::Home;
use inferadb_recovery::{Action, Identity, Limit, Loss, Method, Name, Operation, Request, Stake};
use inferadb_terminal::Status;
use inferadb_terminal::error::Result;
use inferadb_terminal::output::{print_error, print_warning};
use serde::Serialize;

use super::abort;
use crate::clients::discovery;
use crate::clients::git::Branch;
use crate::clients::inventory::{Cluster, Fleet, Role};
use crate::clients::kubernetes::kinds;
use crate::database;
use crate::deployment::dns_record::{DnsRecord, Rewrite};
use crate::health::smoke::{self, Target, TargetArgs};
use crate::health::standby;
use crate::output::duration::{self, before, short};
use crate::output::{Report, Table};
use crate::procedures::{
    LeaseArgs, LossReport, Proposal, RecoveryArgs, Region, Regions, Session, resumable,
};

/// How much the loss can grow while a person reads the plan.
const READING_TIME: Duration = Duration::from_mins(2);
/// A warning is not worth a longer outage.
const CANARY_TIMEOUT: Duration = Duration::from_secs(3);

/// Make a standby the active region.
///
/// If both regions run, `failover` switches without loss. Otherwise, `failover` shows how many
/// seconds of data would be lost, asks, locks the old database if possible, and promotes the
/// standby. The command then pushes the commit that changes the roles, if Git has them, runs the smoke
/// test, and waits for a new backup. A failover needs neither the old region nor Terraform's state. After an
/// interruption, run the command again to resume.
///
/// With the home DigitalOcean, `failover` also points the DNS record to the region. If that fails,
/// the command continues, and prints the record to change. Without a database, `failover` only
/// tests the region's apps, moves the apps' records, and pushes the roles.
///
/// If `allowed_client_cidrs` does not admit this machine, the smoke test ends after `/healthz`.
///
/// Exit codes: 0 for success, 1 if the smoke test fails or the DNS record has not changed, 2 if a
/// check or a step fails or you cancel, 3 if a server is unreachable.
#[derive(Args, Debug)]
#[command(after_long_help = "Examples:
  # See what a failover would lose
  flux inferadb failover production --to sfo1 --dry-run

  # Fail over
  flux inferadb failover production --to sfo1

  # Fail over without a terminal, unless that loses more than 20 minutes
  flux inferadb failover production --to sfo1 --yes --max-loss 20m

  # Cancel a failover that has only locked the old database
  flux inferadb failover production --to sfo1 --abort")]
pub struct FailoverArgs {
    /// Environment, such as `production`
    #[arg(value_name = "ENV")]
    pub(crate) environment: String,
    /// Region that becomes active
    #[arg(long, value_name = "REGION")]
    to: String,
    /// Refuse a promotion that can lose more data. With `--yes`, a promotion needs this
    #[arg(long, value_name = "DURATION", value_parser = duration::parse)]
    max_loss: Option<Duration>,
    /// Also accept a loss that has no bound
    #[arg(long, conflicts_with = "max_loss")]
    accept_any_loss: bool,
    /// Promote the standby, even if a switch seems possible
    #[arg(long)]
    promote: bool,
    /// Promote without locking the old database, which may answer but commit nothing
    #[arg(long)]
    no_lock: bool,
    /// Continue although the standby is missing secrets, images or Flux' artifact
    #[arg(long)]
    allow_unready: bool,
    /// Give up unrelated data with this identity. The region with the abandoned data stays locked
    /// until `replicate` makes the region a standby
    #[arg(long, value_name = "IDENTITY")]
    discard: Vec<Identity>,
    /// Cancel the failover, and unlock the old database
    #[arg(long, conflicts_with_all = ["max_loss", "accept_any_loss", "promote", "no_lock", "discard"])]
    abort: bool,
    #[command(flatten)]
    lease: LeaseArgs,
    #[command(flatten)]
    pub(crate) common: RecoveryArgs,
    #[command(flatten)]
    target: TargetArgs,
}

/// What the steps in the databases leave for the report.
struct Executed {
    started: Instant,
    not_following: Vec<Name>,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Outcome {
    environment: String,
    /// `None` if no failover has begun the current epoch.
    promotion: Option<Promotion>,
    /// From the first change of this run until the end of the smoke test.
    recovery_seconds: u64,
    /// Empty if health checks move the records.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    dns: Vec<Rewrite>,
    smoke: smoke::Outcome,
    /// The other regions that answer, but do not copy the active one.
    needs_replication: Vec<String>,
}

/// The failover that began the current epoch. The database stores it, so every later run reports it
/// too.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Promotion {
    person: String,
    loss: LossReport,
    last_write: Option<String>,
    not_locked: Vec<String>,
}

pub(crate) async fn run(args: &FailoverArgs) -> Result<Status> {
    let fleet = discovery::fleet(
        &args.common.repository,
        &args.common.access,
        Some(&args.environment),
    )
    .await?;
    let cluster = fleet.region(&args.environment, &args.to)?;
    if !cluster.has_database() && cluster.home.is_some_and(Home::rewrites_dns) && !args.abort {
        return Box::pin(without_database::run(args, &fleet, cluster)).await;
    }
    let to = Regions::name_of(cluster)?;
    let regions = Regions::open(&fleet, &args.environment).await?;
    let mut session =
        Session::new(&regions, args.request(to), args.lease, args.common.timeout).await;
    if args.abort {
        return abort::run(session, &args.common, &format!("failover to {to}")).await;
    }
    let endpoint = Target::of(cluster, &args.target).await?;
    let mut proposal = session.propose().await?;
    let target = regions.get(to).await?;
    let gaps = check_readiness(args, target, &proposal, to).await?;
    proposal.text.title = title(args, &proposal, to);
    proposal.text.warnings.extend(gaps);
    let releases = Box::pin(release_warning(&regions, target, &proposal)).await;
    proposal.text.warnings.extend(releases);
    let records = DnsRecord::all(cluster);
    let records = records
        .iter()
        .map(|it| format!("Point {} to {to}", it.fqdn()));
    proposal.text.steps.extend(records);
    proposal.text.steps.extend(commit_step(cluster));
    let last = "Run the smoke test, and wait for the backup";
    proposal.text.steps.push(last.to_owned());
    let limit = args.limit(proposal.plan.loss);
    if let (Loss::AtMost(_), Limit::AtMost(limit)) = (proposal.plan.loss, limit) {
        let warning = format!(
            "The command measures the loss again before the promotion, and stops if it exceeds {}.",
            short(limit)
        );
        proposal.text.warnings.push(warning);
    }
    if !session.ask(&args.common, &proposal, limit).await? {
        return Ok(Status::Success);
    }
    // The standby can have become unready while the question was open.
    check_readiness(args, target, &proposal, to).await?;
    let started = Instant::now();
    session.execute().await?;
    let executed = Executed {
        started,
        not_following: session.not_following(to),
    };
    Box::pin(finish(args, &fleet, &regions, target, &endpoint, executed)).await
}

impl FailoverArgs {
    fn request(&self, to: Name) -> Request {
        if self.abort {
            return Request::AbortFailover(to);
        }
        let method = match (self.no_lock, self.promote) {
            (true, _) => Method::WithoutLock,
            (_, true) => Method::Promotion,
            _ => Method::Best,
        };
        Request::Failover {
            to,
            method,
            discard: self.discard.clone(),
        }
    }

    /// Returns the loss that the command accepts. With `--yes`, nobody reads the plan, so only an
    /// explicit option accepts any loss.
    fn limit(&self, shown: Loss) -> Limit {
        match (self.max_loss, shown) {
            _ if self.accept_any_loss => Limit::Any,
            (Some(limit), _) => Limit::AtMost(limit),
            (None, Loss::AtMost(bound)) if !self.common.yes => Limit::AtMost(bound + READING_TIME),
            (None, Loss::Unbounded(_)) if !self.common.yes => Limit::Any,
            (None, _) => Limit::ZERO,
        }
    }
}

fn commit_step(cluster: &Cluster) -> Option<String> {
    let step = || "Commit and push the roles".to_owned();
    cluster.is_in_git().then(step)
}

/// Fails if the standby could not start its services, because locking the old region would then
/// leave no region serving. Returns a warning instead if the user accepts that.
async fn check_readiness(
    args: &FailoverArgs,
    target: &Region,
    proposal: &Proposal,
    to: Name,
) -> Result<Option<String>> {
    let is_decided = matches!(
        proposal.state(to)?.operation,
        Some(Operation::Failover { .. })
    );
    let promotes = proposal.has(|action| matches!(action, Action::Commit(_)));
    // A decided failover cannot be cancelled, so refusing it would only prolong the outage.
    if is_decided || !promotes || target.assignment().await?.role == Role::Active {
        return Ok(None);
    }
    match standby::readiness(&target.api, &target.cluster)
        .await
        .check(target.name())
    {
        Ok(warning) => Ok(warning),
        Err(error) if args.allow_unready => Ok(Some(error.problem().to_owned())),
        Err(error) => {
            let repair = error.next_step().unwrap_or_default().to_owned();
            Err(error.next(format!(
                "{repair} To fail over anyway, pass `--allow-unready`."
            )))
        }
    }
}

/// Says which images the standby starts, unless their canaries are known to have passed. It has
/// none of its own that could stop a broken release.
async fn release_warning(
    regions: &Regions,
    target: &Region,
    proposal: &Proposal,
) -> Option<String> {
    let data = proposal.plan.stakes.iter().find_map(|stake| match stake {
        Stake::Switches(_, data) | Stake::Promotes(_, data) => Some(data),
        _ => None,
    })?;
    let old = data.epoch.region.to_string();
    let canaries = async {
        let region = regions.answering().find(|it| it.cluster.region == old)?;
        let list = region.api.list(kinds::CANARY, None);
        before(tokio::time::Instant::now() + CANARY_TIMEOUT, list)
            .await
            .ok()
    };
    let doubt = match canaries
        .await
        .map(|it| standby::untested_releases(&it, &target.cluster))
    {
        Some(names) if names.is_empty() => return None,
        Some(names) => format!(
            "The release of {} has not passed its canary",
            names.join(" and ")
        ),
        None => "The command cannot check that they have passed their canaries".to_owned(),
    };
    Some(format!(
        "{} starts the images in Git{}. {doubt}.",
        target.name(),
        standby::images(&target.api)
            .await
            .map_or_default(|it| format!(" ({it})"))
    ))
}

fn title(args: &FailoverArgs, proposal: &Proposal, to: Name) -> String {
    let environment = &args.environment;
    match proposal.plan.stakes.first() {
        Some(Stake::Switches(..)) => {
            format!("Switch {environment} to {to}. Both regions run, so no data is lost.")
        }
        Some(Stake::Promotes(_, data)) => {
            let seen = &proposal.observation;
            let is_restored = seen.database(to).is_some_and(|it| it.is_restored);
            let is_linked = seen.regions.iter().any(|it| it.link.known().is_some());
            let reason = match seen.database(data.epoch.region) {
                _ if is_restored => "The standby has restored data.",
                _ if args.promote || args.no_lock => "You have asked for a promotion.",
                None => "The old database does not answer.",
                Some(old) if old.name == to => "Its own data is locked.",
                Some(old) if old.data() != Some(*data) => "The old region no longer has this data.",
                Some(old) if old.is_locked => "The old database is locked.",
                Some(_) if !is_linked => "The standby cannot reach the old database.",
                Some(_) => "The replication cannot be reversed.",
            };
            format!("Promote {to} in {environment}. {reason}")
        }
        _ => format!("Finish the failover of {environment} to {to}, which already accepts writes."),
    }
}

/// Reports, and hands the roles over to Flux. The backup comes last, because it can take hours.
async fn finish(
    args: &FailoverArgs,
    fleet: &Fleet,
    regions: &Regions,
    target: &Region,
    endpoint: &Target,
    executed: Executed,
) -> Result<Status> {
    let timeout = args.common.timeout;
    // A command that has paused would point the public name at a standby.
    target.check_is_active().await?;
    let dns = rewrite(&DnsRecord::all(&target.cluster)).await;
    let has_moved = dns.iter().all(|it| it.instruction().is_none());
    let state = target.state().await?;
    // The region serves without the commit, so a failure of Git does not stop the report.
    let branch = async {
        if !target.cluster.is_in_git() {
            return Ok(None);
        }
        let mut branch = Branch::synced_by(fleet, target).await?;
        target.check_is_active().await?;
        branch
            .activate(&target.cluster)
            .await
            .map(|()| Some(branch))
    };
    let branch = branch
        .await
        .inspect_err(|error| print_warning(&format!("cannot push the roles: {error}")));
    let smoke = smoke::run_until_it_passes(endpoint, timeout).await?;
    let outcome = Outcome {
        environment: args.environment.clone(),
        promotion: state.outcome.clone().map(Promotion::from),
        recovery_seconds: executed.started.elapsed().as_secs(),
        dns,
        smoke,
        needs_replication: executed.not_following.iter().map(Name::to_string).collect(),
    };
    args.common.output.print(&outcome)?;
    // Only after the report. Until then, `--abort` and the next run must see that a failover has
    // happened.
    target.acknowledge(&state).await.map_err(resumable)?;
    let branch = branch.map_err(|error| {
        resumable(error.context(format!("{} is active, but not in Git", target.name())))
    })?;
    let branch = branch.as_ref();
    target
        .release_role(branch, timeout)
        .await
        .map_err(resumable)?;
    for other in regions.answering() {
        if let Err(error) = other.release_role(branch, Duration::from_mins(2)).await {
            print_warning(&format!(
                "{} ignores changes of its database's layers until it becomes a standby: {}.",
                other.name(),
                error.problem()
            ));
        }
    }
    target
        .await_backup(timeout)
        .await
        .map_err(|error| error.context("the failover is complete, but the new backup is not"))?;
    Ok(if has_moved {
        outcome.smoke.status_of_recovery()
    } else {
        Status::Findings
    })
}

/// Points the records to their cluster, and says which ones a person must change.
async fn rewrite(records: &[DnsRecord<'_>]) -> Vec<Rewrite> {
    let dns = join_all(records.iter().map(DnsRecord::rewrite)).await;
    let instructions: Vec<String> = dns.iter().filter_map(Rewrite::instruction).collect();
    if !instructions.is_empty() {
        print_error(&instructions.join("\n"));
    }
    dns
}

impl From<database::Outcome> for Promotion {
    fn from(stored: database::Outcome) -> Self {
        Self {
            person: stored.person,
            loss: stored.loss.into(),
            last_write: stored.last_write.map(|time| time.to_string()),
            not_locked: stored.unlocked,
        }
    }
}

impl Report for Outcome {
    fn text(&self) -> String {
        let mut table = Table::default();
        if let Some(promotion) = &self.promotion {
            let since = promotion
                .last_write
                .as_deref()
                .unwrap_or("the last heartbeat");
            let loss = match promotion.loss {
                LossReport::None => "none".to_owned(),
                LossReport::Bounded { seconds } => {
                    format!("at most {seconds}s: the commits after {since}")
                }
                LossReport::Unbounded { reason } => format!("no bound, because {reason}"),
            };
            table.row(&["Lost data", &loss]);
            for name in &promotion.not_locked {
                table.row(&[
                    "",
                    &format!("and what {name} accepts until it locks itself"),
                ]);
            }
            table.row(&["Person", &promotion.person]);
        }
        table.row(&[
            "Duration",
            &short(Duration::from_secs(self.recovery_seconds)),
        ]);
        let smoke = self.smoke.text();
        let table = table.text();
        let environment = &self.environment;
        let advice = |region: &String| {
            format!(
                "{region} does not copy the active region. Run `flux inferadb replicate \
                 {environment} {region}`.\n"
            )
        };
        let next = match &self.needs_replication[..] {
            [] => format!(
                "To check the standby, and start its replication if needed, run `flux inferadb \
                 replicate {environment}`.\n"
            ),
            regions => regions.iter().map(advice).collect(),
        };
        format!("\n{smoke}\n{table}\n{next}")
    }
}
