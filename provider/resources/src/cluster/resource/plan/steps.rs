//! Asks the planner what the apply will do, and shows it.

use planner::{Approval, MachineId, Observation, Phase, Plan, Refusal, Step};
use talos::config::Edit;
use tf_provider::{Diagnostic, Diagnostics, PlanContext, Value};

use super::addons::warn_about_addon_changes;
use super::config_changes::ConfigChanges;
use super::config_effects::{check_firewalls, check_host_names, check_import, warn_about_effects};
use super::disk_encryption::check_volumes;
use super::limit::{Allowed, hold_back};
use super::nodes::{PlannedNodes, unplanned_nodes};
use super::replacements::check_hostname;
use super::rollout::plan_rollout;
use super::warnings::{warn_about_generations, warn_about_result, warn_about_workloads};
use super::zones::{current_zones, read_zones};
use crate::cluster::access::keyring::Keyring;
use crate::cluster::execute::refusals::explain_refusal;
use crate::cluster::model::{ClusterModel, Rollout};
use crate::cluster::observe::compare::Comparison;
use crate::cluster::observe::journal::Journal;
use crate::cluster::spec::cluster::Spec;
use crate::cluster::state::private::ClusterPrivate;
use crate::cluster::state::recorder::saved_nodes_of;
use crate::provider_data::ProviderData;

/// Plans the steps of an update and the attributes that they change. Returns what the apply may
/// disrupt, if there are steps.
pub(super) async fn plan_steps(
    cx: &PlanContext<ProviderData>,
    private: Option<&ClusterPrivate>,
    prior: &ClusterModel,
    plan: &mut ClusterModel,
) -> Result<Option<Approval>, Diagnostics> {
    if plan.ca_generation != prior.ca_generation {
        renew(&mut plan.kubeconfig);
        renew(&mut plan.talosconfig);
    }
    // Without the secrets, nothing says whether the nodes have the write-only patches. The plan
    // assumes that they have all of them or, if their version changes, none.
    let is_assumed = private.is_some_and(|private| private.is_assumed);
    let spec = Spec::parse(plan).and_then(|spec| {
        if is_assumed && plan.config_patches_wo_version == prior.config_patches_wo_version {
            Spec::parse(&plan.stored())
        } else {
            Some(spec)
        }
    });
    let Some(spec) = &spec else {
        cx.warn(without_steps(
            prior,
            "They depend on values that are known only after the apply has begun, and can \
             include reboots and replacements. To see them first, apply what the cluster depends \
             on with `-target`.",
        ));
        set_unknown(private, plan);
        return Ok(None);
    };
    let Some(ClusterPrivate {
        keyring: Some(keyring),
        facts: Some(facts),
        ..
    }) = private
    else {
        if plan.stored() != *prior {
            cx.warn(without_steps(
                prior,
                "No refresh has read its nodes, so the apply stops before it reboots or deletes \
                 one. Plan without `-refresh=false`, and with credentials that can read its secrets.",
            ));
            set_unknown(private, plan);
        }
        return Ok(None);
    };
    // The user gives the cluster up, so its repair would only keep the apply from ending.
    if plan.is_given_up() && !prior.is_given_up() && !facts.api_responds {
        let mut unrepaired = plan.clone();
        keep_nodes(prior, &mut unrepaired);
        if unrepaired.changes_only_settings_of(prior) {
            *plan = unrepaired;
            return Ok(None);
        }
    }
    let facts = &Box::pin(facts.clone().with_withheld_configs(spec, keyring)).await?;
    let keyring = &keyring.clone().for_generation(spec.ca_generation)?;
    let names = facts
        .machines
        .iter()
        .map(|it| (it.id.as_str(), it.node().to_string()));
    let prior_spec = Spec::of_state(prior, names);
    let saved_nodes = &saved_nodes_of(prior);
    let journal = &Journal::default();
    let comparison = &Comparison {
        spec,
        prior: prior_spec.as_ref(),
        keyring,
        facts,
        saved_nodes,
        journal,
        phase: Phase::Running,
    };
    let observed = &comparison.observation()?;
    let changes = &ConfigChanges::of(comparison, observed, prior)?;
    check_volumes(changes, prior, plan)?;
    check_host_names(changes, facts, observed)?;
    if private.is_some_and(|private| private.is_imported) {
        check_import(spec, changes)?;
    }

    // Reading the zones costs calls, so the plan of an unchanged cluster skips that.
    let mut target = spec.for_planner(&current_zones(spec, facts))?;
    let unchanged = (plan.stored() == *prior)
        .then(|| planner::plan(&target, observed))
        .filter(|result| result.as_ref().is_ok_and(|steps| steps.steps.is_empty()));
    let is_unchanged = unchanged.is_some();
    let zones = if is_unchanged {
        None
    } else {
        read_zones(cx, spec).await?
    };
    if let Some(zones) = &zones {
        target = spec.for_planner(zones)?;
    }
    let steps = match unchanged.unwrap_or_else(|| planner::plan(&target, observed)) {
        Ok(steps) => steps,
        Err(refusal) => return refuse(cx, spec, &refusal, private, prior, plan),
    };
    let (steps, is_partial) = match hold_back(cx, plan, (&target, observed), steps) {
        Allowed::All(steps) => (steps, false),
        Allowed::First(steps) => (steps, true),
    };
    check_hostnames(spec, keyring, &steps)?;
    check_firewalls(cx, prior, changes, &steps)?;
    warn_about_generations(cx, spec, prior_spec.as_ref(), observed);
    let extensions = &spec.installation.describe_extensions();
    let mut approval = Approval::of(observed, &steps);
    approval.outline = steps.outline(&target, observed, extensions);
    approval.is_partial = is_partial;
    approval.removed_paths = &changes.paths(Edit::Remove) | &facts.attempted_paths;
    if !steps.steps.is_empty() {
        let detail = steps.describe(&target, observed, extensions, |pools| {
            changes.describe(pools)
        });
        plan_rollout(cx, (&steps, changes), &approval, &detail, prior, plan)?;
        warn_about_effects(cx, changes);
        warn_about_addon_changes(cx, comparison, observed)?;
        cx.warn(
            Diagnostic::warning(format!("Nodes of cluster `{}` will change", spec.id.name))
                .detail(detail),
        );
    }
    // Otherwise, the plan after a failed final check would be empty, and its apply would let the
    // same change into the next cluster.
    let baseline = private.and_then(|private| private.baseline.as_ref());
    let is_check_due = baseline.is_some_and(|baseline| baseline.is_due);
    if is_check_due && steps.steps.is_empty() {
        plan.rollout = Rollout::final_check(&prior.rollout).into();
    }
    warn_about_result(cx, spec, &steps.warnings, Some(facts));
    warn_about_workloads(cx, spec, &steps, facts);
    if is_partial {
        cx.warn(held_back(spec));
        let rollout = plan.rollout.clone();
        set_unknown(private, plan);
        plan.rollout = rollout;
        return Ok(Some(approval));
    }

    let nodes = PlannedNodes {
        spec,
        keyring,
        prior,
        plan,
        observed,
        steps: &steps,
        knows_zones: zones.is_some(),
        knows_secrets: !is_assumed,
    }
    .all()?;
    if keyring.is_rotating() {
        renew(&mut plan.kubeconfig);
    }
    if keyring.is_rotating()
        || nodes
            .values()
            .any(|node| node.pool.is_null() && node.private_ip.is_unknown())
    {
        renew(&mut plan.talosconfig);
    }
    plan.nodes = Value::Known(
        nodes
            .into_iter()
            .map(|(name, node)| (name, node.into()))
            .collect(),
    );
    if plan.stored() != *prior
        && let Some(rollout) = plan.rollout.known_mut()
    {
        rollout.set_assumed(is_assumed);
    }
    if zones.is_none() && !is_unchanged {
        plan.rollout = Value::unknown();
    }
    Ok((is_check_due || !steps.steps.is_empty()).then_some(approval))
}

/// Checks the zones of a new cluster.
pub(super) async fn check_new_steps(
    cx: &PlanContext<ProviderData>,
    plan: &ClusterModel,
) -> Result<(), Diagnostics> {
    let Some(spec) = &Spec::parse(plan) else {
        return Ok(());
    };
    let Some(zones) = read_zones(cx, spec).await? else {
        return Ok(());
    };
    let nothing = Observation {
        phase: Phase::Creating {
            restores: false,
            may_have_etcd: false,
        },
        ..Observation::default()
    };
    let steps = planner::plan(&spec.for_planner(&zones)?, &nothing)
        .map_err(|refusal| explain_refusal(spec, &refusal, Diagnostic::error))?;
    warn_about_result(cx, spec, &steps.warnings, None);
    Ok(())
}

/// A wrong configuration is an error. A broken cluster is a warning and fails the apply, because
/// Terraform also plans an update before the `-replace` that restores it.
fn refuse(
    cx: &PlanContext<ProviderData>,
    spec: &Spec,
    refusal: &Refusal,
    private: Option<&ClusterPrivate>,
    prior: &ClusterModel,
    plan: &mut ClusterModel,
) -> Result<Option<Approval>, Diagnostics> {
    if !matches!(
        refusal,
        Refusal::LostQuorum { .. }
            | Refusal::Unhealthy(_)
            | Refusal::EtcdFull
            | Refusal::NeedsReset(_)
            | Refusal::Misplaced(_)
    ) {
        return Err(explain_refusal(spec, refusal, Diagnostic::error).into());
    }
    let warning = explain_refusal(spec, refusal, Diagnostic::warning);
    let refused = Rollout::refused(&prior.rollout, warning.summary());
    cx.warn(warning);
    // To replace the cluster, users must be able to disable its protection. The apply then does
    // only that. The same holds for what a destroy does to listed machines.
    let is_unprotected = prior.deletion_protection.known() == Some(&true)
        && plan.deletion_protection.known() == Some(&false);
    if is_unprotected || (plan.metal != prior.metal && plan.changes_only_settings_of(prior)) {
        keep_nodes(prior, plan);
        return Ok(None);
    }
    set_unknown(private, plan);
    plan.rollout = refused.into();
    let unhealthy = private
        .and_then(|private| private.facts.as_ref())
        .into_iter()
        .flat_map(|facts| &facts.machines);
    Ok(Some(Approval::of_refusal(
        unhealthy
            .filter(|it| it.is_unhealthy)
            .map(|machine| MachineId(machine.id.clone())),
    )))
}

/// Plans no change of the attributes that steps and repairs would change.
fn keep_nodes(prior: &ClusterModel, plan: &mut ClusterModel) {
    plan.nodes = prior.nodes.clone();
    plan.drift = prior.drift.clone();
    plan.kubeconfig = prior.kubeconfig.clone();
    plan.talosconfig = prior.talosconfig.clone();
}

fn held_back(spec: &Spec) -> Diagnostic {
    let name = &spec.id.name;
    Diagnostic::warning(format!(
        "The limit of disruption holds back changes to cluster `{name}`"
    ))
    .detail(
        "The apply repairs etcd, and then fails before the first step that `max_disruption` or \
         `INFERADB_MAX_DISRUPTION` does not allow.",
    )
}

fn without_steps(prior: &ClusterModel, detail: &str) -> Diagnostic {
    Diagnostic::warning(format!(
        "Cannot show the steps for cluster `{}`",
        prior.name.display()
    ))
    .detail(detail)
}

/// Plans new credentials, if the state has any.
pub(super) fn renew(credentials: &mut Value<String>) {
    if credentials.is_known() {
        *credentials = Value::unknown();
    }
}

/// Marks all attributes as unknown that steps can change.
fn set_unknown(private: Option<&ClusterPrivate>, plan: &mut ClusterModel) {
    plan.nodes = unplanned_nodes(plan);
    plan.rollout = Value::unknown();
    plan.drift = Value::unknown();
    renew(&mut plan.talosconfig);
    if private
        .and_then(|private| private.keyring.as_ref())
        .is_some_and(Keyring::is_rotating)
    {
        renew(&mut plan.kubeconfig);
    }
}

fn check_hostnames(spec: &Spec, keyring: &Keyring, steps: &Plan) -> Result<(), Diagnostics> {
    for planned in &steps.steps {
        let Step::Create { nodes, .. } = &planned.step else {
            continue;
        };
        for (new, node) in nodes
            .iter()
            .filter(|new| new.replaces.is_some())
            .filter_map(|new| Some((new, spec.node(&new.node)?)))
        {
            check_hostname(&spec.configs(&keyring.bundle), &new.zone, &node)?;
        }
    }
    Ok(())
}
