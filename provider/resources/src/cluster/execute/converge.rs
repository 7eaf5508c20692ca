//! The loop of every apply: observe, ask the planner, run its first step.

use std::collections::{BTreeMap, HashMap};
use std::time::Duration;

use clouds::{Groups, Machine, Topology};
use planner::{Action, Approval, Observation, Phase, Plan, Step, Warning};
use provider_requests::MAX_DISRUPTION;
use talos::lifecycle::Operation;
use tf_provider::{Diagnostic, Diagnostics};
use tokio::time::sleep;

use super::dispatch::run_step;
use super::preconditions::Preconditions;
use super::progress::{Names, Position};
use super::refusals::{explain_refusal, how_to_regain_quorum};
use super::run::{Context, Mode, Observed, Run};
use super::steps::listed::confirm_machines;
use super::steps::load_balancers::{LoadBalancers, close_ingress};
use crate::cluster::access::keyring::Keyring;
use crate::cluster::access::machines::BOOTSTRAP_TAG;
use crate::cluster::observe::compare::Comparison;
use crate::cluster::observe::facts::Facts;
use crate::cluster::observe::survey::{Survey, ingress_targets};
use crate::cluster::spec::endpoints::endpoint;
use crate::diagnostics;

/// How often the planner may choose the same step. An observation can lag behind a change.
const MAX_ATTEMPTS: u32 = 8;

/// How often an observation is repeated in which etcd or the Kubernetes API has stopped responding.
const MAX_DOUBTS: u64 = 3;

/// How long the cloud's lists may leave out a new machine.
const LISTING_DELAY: Duration = Duration::from_mins(1);

/// Takes a cluster to its spec. Returns the private state for the next plan.
pub(crate) async fn converge(
    run: &Run<'_>,
    mut keyring: Keyring,
) -> Result<(Keyring, Facts), Diagnostics> {
    let spec = run.spec.for_planner(&run.zones().await?)?;
    let mut operation = connect(run, &keyring)?;
    let mut load_balancers = LoadBalancers::default();
    let (mut previous, mut outline) = match run.mode {
        Mode::Update {
            facts, approval, ..
        } => (facts.cloned(), Some(approval.outline.clone())),
        Mode::Create { .. } => (None, None),
    };
    let mut preconditions = Preconditions::default();
    let cluster = &run.label();
    let mut doubts = 0;
    let mut number = 1;
    let mut attempts = HashMap::new();
    // After a failed creation, the other replacements of its step are completed.
    let mut deferred = Diagnostics::new();
    loop {
        // At the same time, so that both can share one list of the cloud's instances.
        let (machines, groups) = tokio::try_join!(list_machines(run), run.groups())?;
        // Once a machine stores the new CAs, the state must record them, and the clients must use
        // them. With the old ones, the apply would lock itself out when the nodes drop those.
        if keyring.commit(&machines) {
            run.recorder.set_keyring(&keyring);
            operation = connect(run, &keyring)?;
        }
        let observed = Box::pin(observe(
            run,
            &keyring,
            &operation,
            machines,
            groups,
            previous.as_ref(),
        ))
        .await?;
        // A single request can fail, for example right after the restart of an API server. Without
        // a second look, the planner would take that for an outage, and plan repairs or refuse.
        if doubts < MAX_DOUBTS
            && previous
                .as_ref()
                .is_some_and(|previous| observed.facts.sees_less_than(previous))
        {
            doubts += 1;
            sleep(Duration::from_secs(doubts)).await;
            continue;
        }
        previous = (!run.is_creating()).then(|| observed.facts.clone());
        doubts = 0;
        run.journal().outdated_addons = observed.observation.outdated_addons();
        if !run.is_creating() {
            run.recorder
                .set_facts(&observed.facts, &observed.observation);
        }
        confirm_machines(run, &operation.talos, &observed).await?;
        let plan = approved_plan(run, &spec, &observed.observation)?;
        let cx = Context {
            run,
            observed: &observed,
            keyring: &keyring,
            operation: operation.clone(),
        };
        let step = plan.steps.first().map(|planned| &planned.step);
        // Report an earlier failure before more machines are created, and before the end.
        // Otherwise, the creation would be repeated, or the apply would hide its error.
        if step.is_none_or(|step| matches!(step, Step::Create { .. })) {
            std::mem::take(&mut deferred).into_result()?;
        }
        let Some(planned) = plan.steps.first() else {
            close_ingress(&cx).await?;
            record_nodes(&cx)?;
            let keyring = keyring.finish_rotation();
            let facts = observed.facts.compact(run.spec, &keyring);
            return Ok((keyring, facts));
        };

        let names = &Names::of(&observed);
        let step = &planned.step;
        let outline = outline.get_or_insert_with(|| plan.outline(&spec, &observed.observation, ""));
        number = outline.number(step, number);
        let position = Position {
            cluster,
            step: number,
            total: outline.total(),
            names,
        };
        // A machine that the firewall or the API load balancer does not know cannot join, so the
        // next step would time out. Creating, starting and discarding machines need neither.
        if !matches!(
            step,
            Step::Create { .. }
                | Step::Nodes {
                    action: Action::Start | Action::Discard,
                    ..
                }
        ) {
            load_balancers.admit(&cx).await?;
        }
        // After a pause, the step may no longer be the right one, so the loop observes again.
        if !preconditions.are_met(&cx, planned, position).await? {
            continue;
        }
        pace(attempts.entry(step.clone()).or_default(), || {
            plan.describe(&spec, &observed.observation, "the planned ones", |_| {
                Vec::new()
            })
        })
        .await?;
        let created = run.journal().created.len();
        if let Err(errors) = Box::pin(run_step(&cx, &plan, step, position)).await {
            deferred.extend(names.in_errors(with_lost_quorum(run, &plan, errors)));
            // If only some replacements were created, the apply continues until those have taken
            // over. Otherwise, their nodes would be left with two machines.
            let replaces = matches!(step, Step::Create { nodes, .. } if nodes.iter().any(|node| node.replaces.is_some()));
            if !replaces || run.journal().created.len() == created {
                return Err(deferred);
            }
        }
    }
}

/// Adds the way to regain etcd's quorum to each error, if the plan has found none. The usual advice
/// to wait for a repair does not help then.
fn with_lost_quorum(run: &Run<'_>, plan: &Plan, errors: Diagnostics) -> Diagnostics {
    if !plan.warnings.contains(&Warning::NoQuorum) {
        return errors;
    }
    let advise = |error: Diagnostic| {
        let detail = format!(
            "{}\n\n{}",
            error.detail_text(),
            how_to_regain_quorum(run.spec)
        );
        error.detail(detail)
    };
    errors.into_iter().map(advise).collect()
}

pub(crate) fn connect(run: &Run<'_>, keyring: &Keyring) -> Result<Operation<'static>, Diagnostics> {
    let (talos, kubernetes) = keyring.connect(&endpoint(&run.cluster.api_address))?;
    Ok(Operation {
        talos,
        kubernetes,
        deadline: run.deadline,
        drain_timeout: run.spec.drain_timeout,
        progress: &|_: &str| {},
        blocked: &|_| {},
    })
}

/// Lists the machines with the changes of this apply, which the cloud may not show yet.
///
/// Otherwise, the planner would create a new machine a second time, or wait for a deleted one.
async fn list_machines(run: &Run<'_>) -> Result<Vec<Machine>, Diagnostics> {
    let listed = run.cloud().machines(&run.cluster.anchor_id).await;
    let mut machines =
        listed.map_err(|error| diagnostics::apply_error("Cannot list the nodes", &error))?;
    let journal = run.journal();
    for (new, _) in journal
        .created
        .values()
        .filter(|(_, created_at)| created_at.elapsed() < LISTING_DELAY)
    {
        if !machines.iter().any(|machine| machine.id == new.id) {
            machines.push(new.clone());
        }
    }
    machines.retain(|machine| !journal.deleted.contains(&machine.id));
    run.recorder.set_known_machines(&machines);
    Ok(machines)
}

async fn observe(
    run: &Run<'_>,
    keyring: &Keyring,
    operation: &Operation<'_>,
    machines: Vec<Machine>,
    groups: Groups,
    previous: Option<&Facts>,
) -> Result<Observed, Diagnostics> {
    let spec = run.spec;
    let region = &run.region_context.region;
    let (phase, planned) = match run.mode {
        Mode::Create { restore, .. } => {
            let may_have_etcd = machines
                .iter()
                .any(|machine| machine.tags.contains_key(BOOTSTRAP_TAG));
            (
                Phase::Creating {
                    restores: restore.is_some(),
                    may_have_etcd,
                },
                None,
            )
        }
        Mode::Update { facts, .. } => (Phase::Running, facts),
    };
    let impaired = async {
        // The apply repairs only machines that the plan saw as unhealthy. If it saw none, the
        // status checks would be read for nothing.
        if !planned.is_some_and(|facts| facts.machines.iter().any(|machine| machine.is_unhealthy)) {
            return Ok(BTreeMap::new());
        }
        let Some(checks) = run.cloud().status_checks() else {
            return Ok(BTreeMap::new());
        };
        let impaired = checks.impaired_machines().await;
        impaired.map_err(|error| {
            diagnostics::apply_error("Cannot read the status checks of the nodes", &error)
        })
    };
    let has_targets = spec.ingress || run.cluster.allows_ingress;
    let targets = async {
        Ok(if has_targets {
            ingress_targets(run.cloud(), region).await?
        } else {
            BTreeMap::new()
        })
    };
    let (impaired, targets) = tokio::try_join!(impaired, targets)?;
    let saved_nodes = &run.recorder.saved_nodes();
    let booting = &run.journal().booting.clone();
    let survey = Survey {
        machines: &machines,
        groups: &groups,
        impaired: &impaired,
        targets: &targets,
        awaits_public_addresses: region.topology == Topology::Public,
        talos: &operation.talos,
        kubernetes: (!run.is_creating()
            || saved_nodes.values().any(|saved| saved.config.is_some()))
        .then_some(&operation.kubernetes),
        booting,
        saved_nodes,
        zones: previous.map_or_default(|facts| facts.zones.clone()),
    };
    let (mut facts, _) = survey.read().await;
    // Once a node was ready, the cluster has a CNI. If an outage made the apply forget that, it
    // could stop waiting for nodes to become ready.
    facts.has_ready_nodes |= previous.is_some_and(|facts| facts.has_ready_nodes);

    let journal = &*run.journal();
    let mut observation = Comparison {
        spec,
        prior: run.prior(),
        keyring,
        facts: &facts,
        saved_nodes,
        journal,
        phase,
    }
    .observation()?;
    // Each apply cleans up and applies the settings of all groups once. Neither disrupts anything,
    // and no observation shows all leftovers or all settings, so drift would otherwise stay.
    observation.has_leftovers = true;
    for group in &mut observation.groups {
        group.has_other_settings = !journal.applied_pools.contains(&group.pool);
    }
    match run.mode {
        Mode::Create { .. } => Approval::default().defer_repairs(&mut observation),
        Mode::Update { approval, .. } => {
            approval.defer_repairs(&mut observation);
            approval.defer_addons(&mut observation);
        }
    }
    Ok(Observed {
        machines,
        facts,
        observation,
    })
}

/// Plans again, and stops the apply if the new plan disrupts more than the user has approved.
///
/// The cluster can change between the plan and the apply. Without this check, the apply could
/// reboot or delete a node that the user has never seen in a plan.
fn approved_plan(
    run: &Run<'_>,
    spec: &planner::Spec,
    observation: &Observation,
) -> Result<Plan, Diagnostic> {
    let plan = planner::plan(spec, observation)
        .map_err(|refusal| explain_refusal(run.spec, &refusal, Diagnostic::error))?;
    let Mode::Update { approval, .. } = run.mode else {
        return Ok(plan);
    };
    let excess: Vec<String> = approval
        .excess(&plan)
        .iter()
        .map(|disruption| format!("- {disruption}"))
        .collect();
    // The steps for nodes that do not respond are only a guess. Stopping now would fail an apply
    // for a reboot that may turn out to be unnecessary. The next round checks again.
    let waits = matches!(
        plan.steps.first().map(|planned| &planned.step),
        Some(Step::Nodes {
            action: Action::Contact,
            ..
        })
    );
    if excess.is_empty() || waits {
        return Ok(plan);
    }
    if approval.is_partial {
        let summary = format!(
            "The other changes to cluster `{}` exceed the limit of disruption",
            run.spec.id.name
        );
        return Err(Diagnostic::error(summary).detail(format!(
            "The apply has run the steps of the plan, and stopped before this one:\n{}\n\n\
             To continue, raise `max_disruption` or `{MAX_DISRUPTION}`, and apply again.",
            excess.join("\n")
        )));
    }
    Err(Diagnostic::error(format!(
        "Cluster `{}` has changed since the plan",
        run.spec.id.name
    ))
    .detail(format!(
        "The apply stopped, because it would have to do more than the plan showed:\n{}\n\n\
         Plan and apply again.",
        excess.join("\n")
    )))
}

/// Pauses before a step is repeated, and ends an apply that makes no progress.
///
/// Otherwise, a step whose result something keeps undoing would be repeated until the timeout,
/// possibly with a reboot each time.
async fn pace(attempts: &mut u32, remaining: impl FnOnce() -> String) -> Result<(), Diagnostic> {
    if *attempts >= MAX_ATTEMPTS {
        return Err(Diagnostic::error("The changes to the cluster do not last").detail(format!(
            "The first of these steps is still necessary after {MAX_ATTEMPTS} attempts:\n{}\n\n\
             Check that the nodes are stable, and that nothing else changes them. Then apply again.",
            remaining()
        )));
    }
    sleep(Duration::from_secs((*attempts).into())).await;
    *attempts += 1;
    Ok(())
}

/// Records the nodes of a cluster that needs no further step.
fn record_nodes(cx: &Context<'_>) -> Result<(), Diagnostics> {
    for node in cx.observed.nodes() {
        if let Some(talos) = &node.facts.talos {
            cx.run.recorder.set_machine(
                cx.run.spec,
                node.machine,
                &talos.version,
                talos.schematic.as_deref(),
            );
            cx.run
                .recorder
                .set_config(node.machine, Some(&cx.specified(node)?));
        }
    }
    Ok(())
}
