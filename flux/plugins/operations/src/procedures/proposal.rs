//! A plan in words, with the databases that it is about.

use futures_util::future::join_all;
use inferadb_recovery::{self as rules, Action, Doubt, Loss, Name, Observation, Stake, Step};
use inferadb_terminal::PAGES;
use inferadb_terminal::error::Result;
use serde::Serialize;

use super::options::Plan;
use super::regions::Regions;
use super::snapshot::Snapshot;
use crate::database::State;
use crate::output::{Report, Table, bytes};

/// What a person approves.
#[derive(Serialize)]
pub(crate) struct Proposal {
    /// The command adds the title and its own steps.
    #[serde(flatten)]
    pub(crate) text: Plan,
    databases: Vec<Side>,
    loss: LossReport,
    #[serde(skip)]
    pub(crate) plan: rules::Plan,
    #[serde(skip)]
    pub(crate) observation: Observation,
    #[serde(skip)]
    pub(super) snapshot: Snapshot,
}

/// A loss, for programs.
#[derive(Serialize)]
#[serde(tag = "kind", rename_all = "camelCase")]
pub(crate) enum LossReport {
    None,
    Bounded { seconds: u64 },
    Unbounded { reason: &'static str },
}

impl From<Loss> for LossReport {
    fn from(loss: Loss) -> Self {
        match loss {
            Loss::None => Self::None,
            Loss::AtMost(bound) => Self::Bounded {
                // Rounded up, so that the number is still a bound.
                seconds: bound.as_secs() + 1,
            },
            Loss::Unbounded(doubt) => Self::Unbounded {
                reason: match doubt {
                    Doubt::Restored => "the data is from a backup",
                    Doubt::LaterEpoch => "another region may have accepted writes in a later epoch",
                    Doubt::Gap => "the copy can have a gap",
                    Doubt::UnknownAge => {
                        "the standby cannot measure the age of its copy without trusting a clock"
                    }
                },
            },
        }
    }
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Side {
    cluster: String,
    state: &'static str,
    identity: Option<String>,
    epoch: Option<String>,
    bytes: Option<u64>,
    last_write: Option<String>,
}

impl Side {
    async fn read(regions: &Regions, snapshot: &Snapshot, region: &rules::Region) -> Self {
        let database = region.database.known();
        let stamp = database.and_then(|it| it.stamp);
        let storage = async {
            regions
                .database(snapshot, region.name)
                .await?
                .storage()
                .await
        };
        let last_write = snapshot
            .state(region.name)
            .ok()
            .and_then(|it| it.last_write);
        Self {
            cluster: regions.title(region.name),
            state: match database {
                None => "unknown",
                Some(it) if !it.is_intact() => "incomplete",
                Some(it) if it.is_empty => "empty",
                Some(it) if it.is_restored => "restored",
                Some(it) if it.is_fenced() => "fenced",
                Some(it) if it.is_locked => "locked",
                Some(_) => "unlocked",
            },
            identity: stamp.map(|it| it.identity.to_string()),
            epoch: stamp.map(|it| it.epoch.to_string()),
            bytes: storage.await.ok().and_then(|it| it.size()),
            last_write: last_write.map(|time| time.to_string()),
        }
    }
}

impl Proposal {
    pub(super) async fn new(
        regions: &Regions,
        snapshot: Snapshot,
        observation: Observation,
        plan: rules::Plan,
    ) -> Self {
        let sides = observation
            .regions
            .iter()
            .map(|region| Side::read(regions, &snapshot, region));
        let databases = join_all(sides).await;
        let shown = plan
            .steps
            .iter()
            .filter(|step| is_worth_a_line(step.action));
        let risks = plan
            .stakes
            .iter()
            .filter_map(|stake| warning(regions, *stake));
        let text = Plan {
            title: String::new(),
            steps: shown.map(|step| describe(regions, *step)).collect(),
            warnings: loss_warning(&snapshot, &plan)
                .into_iter()
                .chain(risks)
                .collect(),
        };
        Self {
            text,
            databases,
            loss: plan.loss.into(),
            plan,
            observation,
            snapshot,
        }
    }

    pub(crate) fn has(&self, is_wanted: impl Fn(Action) -> bool) -> bool {
        self.plan.steps.iter().any(|step| is_wanted(step.action))
    }

    pub(crate) fn state(&self, region: Name) -> Result<&State> {
        self.snapshot.state(region)
    }
}

impl Report for Proposal {
    fn text(&self) -> String {
        let mut table = Table::new(&[
            "CLUSTER",
            "DATABASE",
            "IDENTITY",
            "EPOCH",
            "SIZE",
            "LAST WRITE",
        ]);
        for side in &self.databases {
            let size = side.bytes.map(bytes);
            let facts = [&side.identity, &side.epoch, &size, &side.last_write];
            let mut cells = vec![side.cluster.as_str(), side.state];
            cells.extend(facts.map(|fact| fact.as_deref().unwrap_or("-")));
            table.row(&cells);
        }
        format!("{}\n{}", table.text(), self.text.text())
    }
}

pub(super) fn is_worth_a_line(action: Action) -> bool {
    !matches!(
        action,
        Action::Lease | Action::Seal | Action::Lock | Action::Announce(_) | Action::Delete(_)
    )
}

pub(super) fn describe(regions: &Regions, step: Step) -> String {
    let own = regions.title(step.region);
    let title = |name| regions.title(name);
    match step.action {
        Action::Lease => format!("Take the lease of {own}"),
        Action::Lock | Action::HandOver(_) | Action::Begin(..) => format!("Lock {own}"),
        Action::Fence(_) => format!("Keep {own} locked, because its data is no longer the newest"),
        Action::Announce(_) => format!("Announce the switch to {own}"),
        Action::TakeBack | Action::Resume => format!("Unlock {own}"),
        Action::Seal => format!("Mark the last commit of {own}"),
        Action::AwaitSeal(source) => {
            format!("Wait a moment for the last commits of {}", title(source))
        }
        Action::AwaitCopy(source) => {
            format!("Wait until {own} has a current copy of {}", title(source))
        }
        Action::AwaitLink(source) => {
            format!("Wait until the DR agents of {own} reach {}", title(source))
        }
        Action::AwaitReverse => format!("Wait for the replication into {own}"),
        Action::Commit(_) => {
            format!("Record the failover to {own}. After this step, `--abort` no longer works")
        }
        Action::Switch(source) => format!(
            "Lock {}, wait for its last commit, and reverse the replication",
            title(source)
        ),
        Action::Delete(_) => format!("Check that {own} may still be deleted"),
        Action::EndReplication | Action::Detach(_) => format!("End the replication into {own}"),
        Action::Activate(_) => format!("Unlock {own} in a new epoch"),
        Action::Establish(_) => format!("Begin the first epoch of {own}"),
        Action::Save => format!("Save the data of {own}, and verify that backup in the bucket"),
        Action::Copy(stamp) => format!(
            "Empty {own}, and start to replicate {}",
            title(stamp.epoch.region)
        ),
        Action::Restore(_) => format!("Empty {own}, and start the restore"),
        Action::Delegate(_) => format!("Let {own} finish the restore without this terminal"),
        Action::Withdraw => {
            format!("Keep {own} from serving the backup, because another region has taken over")
        }
        Action::AwaitRestore => format!("Wait until {own} has all data"),
        Action::AbortRestore => format!("Stop the running restore in {own}"),
        Action::Park(_) => format!("Lock {own} until `flux inferadb failover` promotes it"),
        Action::Finish => format!("Leave {own} locked"),
        Action::RemoveStandbys => format!("End the replication from {own}"),
        Action::Disconnect => format!("Disconnect the clients of the database in {own}"),
        Action::Reconnect => {
            format!("Restart the clients of the database in {own}, and connect them")
        }
        Action::Pin(active) if active == step.region => format!("Start the services in {own}"),
        Action::Pin(_) => format!("Give {own} the role of a standby"),
    }
}

fn warning(regions: &Regions, stake: Stake) -> Option<String> {
    let title = |name| regions.title(name);
    match stake {
        Stake::Switches(name, _) => Some(format!(
            "Requests fail until the services in {} are ready.",
            title(name)
        )),
        Stake::StaysUnlocked(name) => Some(format!(
            "The database of {} will not be locked. If it accepts writes before it learns of the \
             new epoch, those are lost too, and no bound covers them.",
            title(name)
        )),
        Stake::Deletes(name, _) => Some(format!(
            "This deletes all data in {}. After that, only a backup can bring it back.",
            title(name)
        )),
        Stake::GivesUp(name) => Some(format!(
            "{} does not answer. If it has newer data than the others, that is lost.",
            title(name)
        )),
        Stake::CutsOff(name) => Some(format!(
            "The replication to {} ends too. To give it a new copy, run `flux inferadb replicate \
             {} {name}` afterwards.",
            title(name),
            regions.environment
        )),
        Stake::MayKeepMutations(name) => Some(format!(
            "{} does not answer, so it may keep all writes for the removed region. If \
             `FoundationDBMutationsPilingUp` fires, follow \
             {PAGES}/docs/runbooks/region-failover.md#remove-a-lost-standby.",
            title(name)
        )),
        Stake::StaysIncomplete(_) => Some(
            "The data is incomplete. Clients stay disconnected until another restore.".to_owned(),
        ),
        Stake::Promotes(..)
        | Stake::Stops(..)
        | Stake::Replaces(..)
        | Stake::Follows(..)
        | Stake::ServesBackup(_) => None,
    }
}

fn loss_warning(snapshot: &Snapshot, plan: &rules::Plan) -> Option<String> {
    let last_write = plan.stakes.iter().find_map(|stake| match stake {
        Stake::Promotes(name, _) => snapshot.state(*name).ok()?.last_write,
        _ => None,
    });
    let since = last_write.map_or_default(|time| format!(": all commits after {time}"));
    match plan.loss.into() {
        LossReport::None => None,
        LossReport::Bounded { seconds } => Some(format!(
            "Up to {seconds} seconds of data will be lost{since}."
        )),
        LossReport::Unbounded { reason } => {
            Some(format!("The loss has no bound, because {reason}."))
        }
    }
}
