//! The Deployment `fdb-holder`. It keeps the provider from deleting nodes that have data, or a
//! region that replicates, and gives the database one process of each class for each node.
//!
//! [`Pool::decide`] and [`Tie::of`] decide, and `objects` reads and writes. The holder has no state
//! and no certificate for the database, whose [`Report`] comes from `fdb-status`. Each write names
//! the version of the object that it was decided on, so a second holder does no harm.

mod objects;

use std::collections::BTreeSet;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use holds::{Announcement, Answer, Hold, Leaving};
use inferadb_agent_protocol::hold::POOL;
use inferadb_recovery::pods::{Class, Decision, Pool, Tie};

use crate::context::Context;
use crate::http::{cluster_client, fetch};
use crate::status::report::Report;
pub(crate) use objects::Kubernetes;
use objects::Objects;

const PAUSE: Duration = Duration::from_secs(5);
const ROUND_TIMEOUT: Duration = Duration::from_secs(30);

pub(crate) async fn run(context: &Context, report_url: &str) -> Result<()> {
    let client = cluster_client()?;
    let holder = Holder {
        context,
        kubernetes: Kubernetes::new(kube::Config::incluster()?)?,
    };
    let round = async || {
        let report = async { Ok(serde_json::from_str(&fetch(client.get(report_url)).await?)?) };
        let report: Result<Report> = report.await;
        let round = tokio::time::timeout(ROUND_TIMEOUT, holder.round(report.as_ref().ok()));
        let result = Box::pin(round).await;
        result.context("the Kubernetes API does not answer")??;
        report.map(drop).context("the database has no report")
    };
    Err(context.repeat("The hold", PAUSE, round).await)
}

pub(crate) struct Holder<'a> {
    pub(crate) context: &'a Context,
    pub(crate) kubernetes: Kubernetes,
}

/// A decision, and what it was decided on.
struct Step {
    objects: Objects,
    pool: Pool,
    decision: Decision,
}

impl Holder<'_> {
    /// Observes, answers the provider, and takes one step.
    pub(crate) async fn round(&self, report: Option<&Report>) -> Result<()> {
        // What it writes is read first. Otherwise, a write could undo the answer of another holder
        // to a later announcement.
        let stored = self.kubernetes.hold().await?;
        let objects = self.kubernetes.objects().await;
        let announcement = self.kubernetes.announcement().await;

        let mut hold = Hold {
            pools: BTreeSet::from([POOL.to_owned()]),
            answer: None,
            cluster: match report {
                _ if stored.is_retired(self.context.host.now()) => None,
                Some(report) => report.tie.map(describe),
                // An outage does not end a replication.
                None => Hold::parse(&stored.text)?.cluster,
            },
        };
        let mut step = Ok(None);
        if let Ok(Some(Announcement { id, pools })) = &announcement
            && let Some(announced) = pools.get(POOL)
        {
            let decided = objects.and_then(|objects| decide(objects, id, announced, report));
            hold.answer = Some(answer(id, announced, decided.as_ref()));
            step = decided.map(|step| Some((id, step)));
        }
        if hold.to_json() != stored.text {
            self.kubernetes.write_hold(&stored, &hold).await?;
            let line = serde_json::to_string(&hold)?;
            self.context.host.print(&format!("The hold is now {line}"));
        }
        if let Some((id, step)) = step? {
            self.take(id, &step).await?;
        }
        announcement.map(drop)
    }

    async fn take(&self, announcement: &str, step: &Step) -> Result<()> {
        let Step {
            objects,
            pool,
            decision,
        } = step;
        for (class, budget) in &objects.budgets {
            // The other budgets also count a drain guard.
            let spare = usize::from(*class == Class::Stateless);
            let minimum = pool.budgeted(*class, decision).saturating_sub(spare);
            self.kubernetes.write_budget(budget, minimum).await?;
        }
        if let Decision::Resize { count, marks } = decision {
            let cluster = &objects.cluster;
            let resize = self.kubernetes.resize(cluster, announcement, *count, marks);
            resize.await?;
            let line = format!("Each class has {count} processes, without {marks:?}.");
            self.context.host.print(&line);
        }
        Ok(())
    }
}

fn decide(
    objects: Objects,
    id: &str,
    announced: &holds::Pool,
    report: Option<&Report>,
) -> Result<Step> {
    ensure!(
        !has_unnamed_nodes(announced),
        "its data cannot leave the unnamed nodes of a spot or autoscaling pool. Revert the change."
    );
    let pool = Pool {
        size: announced.size.try_into()?,
        leaving: (announced.leaving.values().filter_map(node_name).cloned()).collect(),
        is_acknowledged: objects.cluster.acknowledges(id),
        mode: objects.cluster.mode().to_owned(),
        count: objects.cluster.count(),
        groups: objects.groups(report)?,
    };
    Ok(Step {
        decision: pool.decide(),
        objects,
        pool,
    })
}

fn answer(id: &str, announced: &holds::Pool, step: Result<&Step, &anyhow::Error>) -> Answer {
    let mut released = BTreeSet::new();
    let (reason, refused) = match step.map(|step| &step.decision) {
        Err(error) => (format!("{error:#}"), has_unnamed_nodes(announced)),
        Ok(Decision::Hold(obstacle)) => (obstacle.to_string(), obstacle.is_refusal()),
        Ok(Decision::Resize { .. }) => ("the operator gets the new size.".to_owned(), false),
        Ok(Decision::Release { except }) => {
            for (key, leaving) in &announced.leaving {
                if node_name(leaving).is_none_or(|name| !except.contains(name)) {
                    released.insert(key.clone());
                }
            }
            let reason = match except.len() {
                0 => "no leaving node has data.".to_owned(),
                _ => "the operator moves the data to the remaining nodes.".to_owned(),
            };
            (reason, false)
        }
    };
    Answer {
        announcement: id.to_owned(),
        released,
        reason: format!("FoundationDB: {reason}"),
        refused,
    }
}

fn has_unnamed_nodes(announced: &holds::Pool) -> bool {
    let mut entries = announced.leaving.values();
    entries.any(|leaving| matches!(leaving, Leaving::Group { .. }))
}

fn node_name(leaving: &Leaving) -> Option<&String> {
    match leaving {
        Leaving::Node {
            kubernetes_name, ..
        } => kubernetes_name.as_ref(),
        Leaving::Group { .. } => None,
    }
}

fn describe(tie: Tie) -> String {
    let (state, first) = match tie {
        Tie::Feeds => ("has a standby in another region", "Fail over, and then run"),
        Tie::Follows => ("replicates another region", "Run"),
        Tie::Yielded => ("can have commits that the active region lacks", "Run"),
    };
    format!(
        "FoundationDB {state}. {first} `flux inferadb destroy ENVIRONMENT REGION`. To delete all \
         regions, run `flux inferadb destroy ENVIRONMENT`."
    )
}
