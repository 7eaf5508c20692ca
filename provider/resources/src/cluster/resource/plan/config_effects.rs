//! Refuses changes of the machine configs that lose something, and warns about those that do less
//! than they seem to.

use std::collections::BTreeSet;

use planner::{Observation, Plan, Step};
use talos::config::{Change, Edit};
use tf_provider::{Diagnostic, PlanContext, path};

use super::config_changes::{ConfigChanges, Transition};
use super::host_firewall::{check_ports, closes_talos_api};
use crate::cilium;
use crate::cluster::execute::refusals::{bullets, quoted};
use crate::cluster::model::ClusterModel;
use crate::cluster::observe::facts::Facts;
use crate::cluster::spec::cluster::Spec;
use crate::cluster::spec::host_names::check_host_name;
use crate::cluster::spec::patches::visible_changes;
use crate::provider_data::ProviderData;

/// Refuses to take settings from the nodes of an imported cluster, unless the user accepts that.
///
/// Nothing says that the configuration is the one that has created the cluster. A generated one
/// lacks every patch that can be secret.
pub(super) fn check_import(spec: &Spec, changes: &ConfigChanges) -> Result<(), Diagnostic> {
    let mut lost: BTreeSet<&String> = changes
        .0
        .iter()
        .flat_map(|it| lost_paths(spec, it))
        .collect();
    lost.retain(|path| !spec.accepted_config_loss.contains(*path));
    if lost.is_empty() {
        return Ok(());
    }
    Err(Diagnostic::error(format!(
        "The nodes of the imported cluster `{}` would lose settings",
        spec.id.name
    ))
    .detail(format!(
        "The configuration removes these settings, or returns them to their defaults:\n{}\n\n\
         No node was changed. To keep them, read their values with `talosctl get machineconfig`, and \
         add them to the patches or to the attributes. To give them up, list the paths in \
         `accept_config_loss`.",
        bullets(lost)
    ))
    .at(path!("accept_config_loss")))
}

/// Returns the paths that are removed, or that change although the configuration does not set them.
/// For example, Flannel is added again if the patch that has deleted it is missing.
fn lost_paths<'t>(spec: &Spec, transition: &'t Transition) -> Vec<&'t String> {
    let Transition {
        node,
        next,
        unpatched,
        changes,
        ..
    } = transition;
    let version = &spec.installation_of(&node.pool).version;
    let configured = unpatched
        .as_ref()
        .map(|unpatched| visible_changes(unpatched, next, version));
    let is_configured = |change: &Change| {
        let mut others = configured.iter().flatten();
        others.any(|other| change.is_within(&other.path) || other.is_within(&change.path))
    };
    let lost = changes
        .iter()
        .filter(|it| it.edit == Edit::Remove || !is_configured(it));
    lost.map(|change| &change.path).collect()
}

/// Refuses host names that would strand local volumes.
pub(super) fn check_host_names(
    changes: &ConfigChanges,
    facts: &Facts,
    observed: &Observation,
) -> Result<(), Diagnostic> {
    for (facts, machine) in facts.machines.iter().zip(&observed.machines) {
        let name = machine.node.to_string();
        let mut transitions = changes.0.iter();
        if let Some(Transition { running, next, .. }) =
            transitions.find(|transition| transition.node.name() == name)
        {
            check_host_name((facts, machine), [running, next], observed)?;
        }
    }
    Ok(())
}

/// Refuses a firewall that breaks the cluster, unless it fails its trial. A new machine boots with
/// the firewall, and has no trial.
pub(super) fn check_firewalls(
    cx: &PlanContext<ProviderData>,
    prior: &ClusterModel,
    changes: &ConfigChanges,
    steps: &Plan,
) -> Result<(), Diagnostic> {
    let creates = steps
        .steps
        .iter()
        .any(|it| matches!(it.step, Step::Create { .. }));
    let fails_trial =
        |it: &Transition| !creates && it.is_reached_directly && closes_talos_api(&it.next);
    changes
        .0
        .iter()
        .filter(|it| !it.running.has_network_of(&it.next) && !fails_trial(it))
        .try_for_each(|it| {
            check_ports(
                cx,
                Some(prior),
                prior,
                &it.node,
                &it.next,
                it.is_reached_directly,
            )
        })
}

pub(super) fn warn_about_effects(cx: &PlanContext<ProviderData>, changes: &ConfigChanges) {
    let mut manifests = BTreeSet::new();
    let mut untried = BTreeSet::new();
    let mut firewalls = BTreeSet::new();
    for Transition {
        node,
        running,
        next,
        unpatched,
        is_reached_directly,
        ..
    } in &changes.0
    {
        // The provider's own manifests are not the user's concern.
        let is_own = |name: &String| {
            unpatched
                .as_ref()
                .is_some_and(|it| it.inline_manifest(name).is_some())
                || (name == cilium::MANIFEST && cilium::supplied_in(next).is_some())
        };
        manifests.extend(
            running
                .manifests_edited_by(next)
                .into_iter()
                .filter(|name| !is_own(name)),
        );
        if node.listed.is_some() && running.hostname() != next.hostname() {
            cx.warn(
                Diagnostic::warning(format!("Node `{}` gets another host name", node.name()))
                    .detail(
                        "Kubernetes takes it for another node, unless that is its name already.",
                    ),
            );
        }
        if !running.has_network_of(next) {
            untried.extend((!is_reached_directly).then(|| node.pool_name()));
            firewalls.extend(next.has_firewall().then(|| node.pool_name()));
        }
    }
    if !manifests.is_empty() {
        cx.warn(
            Diagnostic::warning("Talos does not update or delete the objects of inline manifests").detail(format!(
                "These manifests change or go: {}. Talos only creates the objects that are missing. \
                 Change or delete the others with `kubectl`, or with the tool that manages them.",
                quoted(manifests)
            )),
        );
    }
    if !firewalls.is_empty() {
        cx.warn(
            Diagnostic::warning("The apply tests only the Talos API behind the new firewall").detail(format!(
                "Check that the rules of {} admit the load balancers and their clients to port 6443 \
                 and to the ingress ports, and all nodes to the ports of the CNI. Talos keeps \
                 established connections, so a missing rule can show only after a reboot.",
                quoted(firewalls)
            )),
        );
    }
    if !untried.is_empty() {
        cx.warn(
            Diagnostic::warning("The apply cannot test the new network settings of all nodes").detail(format!(
                "It opens no connection of its own to the nodes of {}: a control-plane node forwards \
                 its calls, or the pool is a spot or autoscaling pool. If the firewall of these nodes \
                 admits no new connection, the apply does not notice it. Check that the rules allow \
                 TCP port 50000 from the cluster's network.",
                quoted(untried)
            )),
        );
    }
}
