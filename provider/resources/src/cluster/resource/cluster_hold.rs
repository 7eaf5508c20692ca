//! Refuses to destroy or replace a cluster while a workload holds it.
//!
//! A cluster that does not respond counts as held if it has a holder, as far as the state knows.
//! Other clusters must stay easy to replace when they are broken.

use std::time::Duration;

use clouds::{AnchorResource, AnchorTag, Cloud, Machine};
use planner::Holds;
use tf_provider::{Diagnostic, PlanContext};
use tokio::time::{sleep, timeout};

use super::listed::wipes_on_destroy;
use crate::cluster::access::secret_sources::{self, SecretsLocation};
use crate::cluster::execute::objections::{REMOVE_HOLD, list};
use crate::cluster::model::ClusterModel;
use crate::cluster::observe::holds::read_holds;
use crate::cluster::state::private::ClusterPrivate;
use crate::provider_data::ProviderData;

/// Marks a cluster whose holds have let a destroy begin. A killed destroy leaves no state, and no
/// API that the next one could ask.
const RELEASED_TAG: &str = "inferadb.com/released";

const TIMEOUT: Duration = Duration::from_secs(5);

/// How often a cluster with a holder is asked. A single request can meet a restarting API server.
const ATTEMPTS: u64 = 3;

impl ClusterModel {
    pub(super) fn is_given_up(&self) -> bool {
        self.destroy_if_unreachable.known() == Some(&true)
    }

    /// Listed machines keep running after a destroy, unless it wipes them.
    fn loses_nodes_on_destroy(&self) -> bool {
        !self.lists_machines() || wipes_on_destroy(self)
    }
}

/// Returns whether a cluster counts as held while its holds cannot be read. `had_holder` is what
/// the private state says.
pub(super) fn may_be_held(anchor: &AnchorResource, state: &ClusterModel, had_holder: bool) -> bool {
    let is_expected = anchor.finished && state.pools_with_holder().next().is_some();
    (had_holder || is_expected) && !anchor.tags.contains_key(RELEASED_TAG)
}

/// Returns the summary and the detail of the refusal, if there is one. `holds` is the cause if
/// they could not be read.
fn refusal(
    state: &ClusterModel,
    holds: Result<&Holds, &str>,
    may_be_held: bool,
) -> Option<(String, String)> {
    let name = state.name.display();
    match holds.map(Holds::of_cluster) {
        Ok(objections) if objections.is_empty() => None,
        Ok(objections) => Some((
            format!("Cluster `{name}` is held"),
            format!(
                "These holds keep it from being destroyed or replaced:\n{}\n\nThe cluster was not \
                 changed. Do what they ask for, and try again. {REMOVE_HOLD}",
                list(&objections)
            ),
        )),
        Err(_) if !may_be_held || state.is_given_up() => None,
        Err(cause) => Some((
            format!("Cannot check whether cluster `{name}` is held"),
            format!(
                "A workload of the cluster can refuse its destroy, but {cause}. The cluster was \
                 not changed.\n\nCheck that Terraform can reach `load_balancer_endpoint`. If the \
                 cluster is lost, set `destroy_if_unreachable = true`, apply only that, and try \
                 again."
            ),
        )),
    }
}

/// Fails the plan of a destroy or a replacement, by what the refresh has seen.
///
/// A warning would come too late: Terraform deletes all that depends on the cluster first.
pub(super) fn check_plan(
    cx: &PlanContext<ProviderData>,
    private: Option<&ClusterPrivate>,
    prior: &ClusterModel,
) -> Result<(), Diagnostic> {
    let Some(private) = private.filter(|_| prior.loses_nodes_on_destroy()) else {
        return Ok(());
    };
    let facts = private.facts.as_ref();
    let holds = facts.and_then(|facts| facts.holds.as_ref());
    let holds = holds.ok_or("the refresh could not read the holds");
    let Some((summary, detail)) = refusal(prior, holds, private.may_be_held) else {
        return Ok(());
    };
    // Without the secrets, the plan knows only the holds of the last apply.
    if private.is_assumed || cx.provider_data.safeguards.previews_destroy {
        cx.warn(Diagnostic::warning(summary).detail(detail));
        return Ok(());
    }
    Err(Diagnostic::error(summary).detail(detail))
}

/// Asks the cluster itself, just before its first object is deleted.
pub(super) async fn check(
    cloud: &dyn Cloud,
    anchor: &AnchorResource,
    (prior, private): (&ClusterModel, &ClusterPrivate),
    machines: &[Machine],
) -> Result<(), Diagnostic> {
    // An unfinished cluster has never served. Its holds can only be those of a restored snapshot.
    if !prior.loses_nodes_on_destroy() || !(anchor.finished || private.may_be_held) {
        return Ok(());
    }
    let may_be_held = may_be_held(anchor, prior, private.may_be_held);
    let ask = async || {
        let endpoint = prior.load_balancer_endpoint.as_str();
        let endpoint = endpoint.ok_or("it has no API load balancer")?;
        if machines.is_empty() {
            return Err("it has no machines".to_owned());
        }
        let location = SecretsLocation::of(prior, private.keyring.as_ref());
        let secrets = secret_sources::read(cloud, anchor, machines, location).await;
        let keyring = secrets.and_then(|secrets| secrets.readable(anchor));
        let clients = (keyring.ok().flatten()).and_then(|keyring| keyring.connect(endpoint).ok());
        let (_, client) = clients.ok_or("these credentials cannot read its secrets")?;
        match timeout(TIMEOUT, read_holds(&client)).await {
            Ok(holds) => holds.map_err(|error| format!("the holds cannot be read: {error}")),
            Err(_) => Err("its Kubernetes API does not respond".to_owned()),
        }
    };
    let mut holds = ask().await;
    for attempt in 1..ATTEMPTS {
        if holds.is_ok() || !may_be_held || prior.is_given_up() {
            break;
        }
        sleep(Duration::from_secs(attempt)).await;
        holds = ask().await;
    }
    let holds = holds.as_ref().map_err(String::as_str);
    if let Some((summary, detail)) = refusal(prior, holds, may_be_held) {
        return Err(Diagnostic::error(summary).detail(detail));
    }
    let has_holder = holds.is_ok_and(|holds| !holds.holders.is_empty());
    // Without the tag, a resumed destroy only needs `destroy_if_unreachable`.
    if (may_be_held || has_holder)
        && let Err(error) = set_released(cloud, anchor, true).await
    {
        tracing::warn!(%error, "cannot record that the holds have let the destroy begin");
    }
    Ok(())
}

/// Sets or removes the tag. An update removes it, because the cluster stays after all.
pub(super) async fn set_released(
    cloud: &dyn Cloud,
    anchor: &AnchorResource,
    is_released: bool,
) -> clouds::Result<()> {
    if anchor.tags.contains_key(RELEASED_TAG) == is_released {
        return Ok(());
    }
    let tag = AnchorTag::Note {
        key: RELEASED_TAG,
        value: is_released.then(|| "true".to_owned()),
    };
    cloud.tag_anchor(anchor, &tag).await
}
