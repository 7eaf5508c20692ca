//! Updates a cluster in place.

use std::sync::Mutex;

use clouds::{AnchorTag, ClusterState, Machine, OwnershipId};
use planner::{Approval, Refusal};
use tf_provider::{ApplyContext, Diagnostic, Diagnostics};

use super::infrastructure::{cluster_spec, final_state, modified_by_another_run};
use super::{
    ClusterResource, cluster_hold, copies, inventory, listed, moves, token_issuer,
    without_control_plane,
};
use crate::cloud_blocks::Setting;
use crate::cluster::access::hostname;
use crate::cluster::access::region_context::RegionContext;
use crate::cluster::access::secret_sources::{self, SecretsLocation};
use crate::cluster::access::{secret_store, secrets};
use crate::cluster::execute::baseline::{record_baseline, wait_for_baseline};
use crate::cluster::execute::controller_token::replace_token;
use crate::cluster::execute::converge::{connect, converge};
use crate::cluster::execute::handover::may_leave_ingress;
use crate::cluster::execute::refusals::explain_refusal;
use crate::cluster::execute::run::{Mode, Run};
use crate::cluster::model::{ClusterModel, Rollout, parse_region_id};
use crate::cluster::snapshots::store::store_secrets;
use crate::cluster::spec::cluster::Spec;
use crate::cluster::spec::endpoints::set_endpoints;
use crate::cluster::state::known_machines::KnownMachines;
use crate::cluster::state::private::ClusterPrivate;
use crate::cluster::state::private::PlannedPrivate;
use crate::cluster::state::recorder::{Apply, StateRecorder};
use crate::ids::MemberId;
use crate::values::strings;
use crate::{deletion_protection, diagnostics, ownership};

/// Updates the firewall and the load balancer, and then the nodes. `approval` is `None` if the plan
/// has shown no steps.
pub(super) async fn update(
    cx: &ApplyContext<ClusterResource>,
    private: ClusterPrivate,
    PlannedPrivate {
        approval, erasures, ..
    }: PlannedPrivate,
    mut prior: ClusterModel,
    mut plan: ClusterModel,
) -> Result<(ClusterModel, ClusterPrivate), Diagnostics> {
    // First, because the rest of the update can fail in many ways if the cluster is lost.
    if prior.destroy_if_unreachable != plan.destroy_if_unreachable {
        prior.destroy_if_unreachable = plan.destroy_if_unreachable.clone();
        Apply::checkpoint(cx, &prior, &private);
    }
    let gate = &cx.provider_data.gate;
    let cluster_id = prior.id.require("id")?;
    let changes_only_settings = approval.is_none() && plan.changes_only_settings_of(&prior);
    let is_gated = !changes_only_settings && may_disrupt(&private, approval.as_ref(), &plan);
    // A cluster that leaves the ingress waits for its successor, which can need the gate itself.
    let leaves_ingress = prior.ingress != plan.ingress && plan.ingress.known() == Some(&false);
    let mut turn = None;
    if is_gated && !leaves_ingress {
        turn = Some(gate.enter(cx, cluster_id).await?);
    } else {
        gate.cancel(cluster_id);
    }
    if plan.rollout.is_unknown() {
        plan.rollout = Rollout::unknown(&prior.rollout).into();
    }
    let id = &MemberId {
        region: parse_region_id(&prior.region_id)?,
        name: prior.name.require("name")?.clone(),
    };
    let name = &id.name;
    let connection = cx
        .provider()
        .connection_for(
            &id.to_string(),
            &id.region.cloud_region,
            &prior.environment,
            &prior.account_id,
        )
        .await?;
    let cloud = connection.cloud.as_ref();
    let summary = format!("Cannot update cluster `{name}`");
    let failed =
        |error: clouds::Error| Diagnostics::from(diagnostics::apply_error(&summary, &error));
    let ownership_id = OwnershipId(
        prior
            .ownership_id
            .known()
            .cloned()
            .ok_or_else(|| modified_by_another_run(name))?,
    );
    inventory::rebuild(cloud, (&prior, private.inventory_serial), id)
        .await
        .map_err(failed)?;
    let anchor = ownership::owned_cluster(cloud, &ownership_id.0, prior.anchor_id.as_str())
        .await
        .map_err(failed)?;
    let anchor = anchor.ok_or_else(|| modified_by_another_run(name))?;
    inventory::serial(&anchor, private.inventory_serial)?;
    deletion_protection::apply(cloud, &anchor, &plan.deletion_protection)
        .await
        .map_err(failed)?;
    if prior.was_imported_without_control_plane() {
        StateRecorder::new(cx, prior.clone(), private)
            .update(|model, _| model.deletion_protection = plan.deletion_protection.clone());
        return Err(without_control_plane::explain(name, Diagnostic::error).into());
    }
    let planned = Spec::require(&plan)?;
    let read_keyring = async |machines: &[Machine]| {
        let location = SecretsLocation::of(&prior, private.keyring.as_ref());
        let secrets = secret_sources::read(cloud, &anchor, machines, location).await?;
        match secrets.readable(&anchor)? {
            None => secrets::of_user_for(&plan, machines).map_err(Diagnostics::from),
            keyring => Ok(keyring),
        }
    };
    // Store the secrets in the new bucket now. Other programs can take snapshots before the next
    // apply does, and those could not be restored without the secrets.
    if plan.etcd_snapshots != prior.etcd_snapshots {
        let machines = cloud.machines(&anchor.id).await.map_err(failed)?;
        if let Some(keyring) = &read_keyring(&machines).await? {
            store_secrets(cx.provider(), &planned, keyring).await?;
        }
    }
    // Users can change these settings even if etcd has lost its quorum.
    if changes_only_settings {
        return Ok((plan, private));
    }

    let region_context = RegionContext::open(cx.provider(), id.region.clone()).await?;
    let machines = private
        .machines
        .restore(cloud, &anchor.id)
        .await
        .map_err(failed)?;
    // The planner would refuse too, but only after the apply has published the keys of secrets that
    // no machine has confirmed.
    if machines.is_empty() {
        let members = planned.nodes.values().filter(|it| it.is_control_plane());
        let refusal = Refusal::LostQuorum {
            existing: 0,
            members: members.count(),
        };
        return Err(explain_refusal(&planned, &refusal, Diagnostic::error).into());
    }
    let keyring = read_keyring(&machines)
        .await?
        .ok_or_else(|| missing_secrets(name))?;
    let inventory_serial =
        inventory::raise_serial(cloud, &anchor, private.inventory_serial).await?;
    // The state starts with the prior values. Each step records what it has changed.
    let mut unfinished = ClusterPrivate {
        is_imported: private.is_imported,
        may_be_held: private.may_be_held,
        inventory_serial,
        // A plan that cannot read the secrets resumes from these.
        facts: private.facts.clone().filter(|_| prior.uses_secret_store()),
        is_assumed: prior.uses_secret_store(),
        baseline: private.baseline.clone(),
        ..ClusterPrivate::new(keyring.clone())
    };
    if let Some((facts, rollout)) = unfinished.facts.as_mut().zip(plan.rollout.known()) {
        let added = strings(&rollout.added_paths).filter(|_| approval.is_some());
        facts.attempted_paths.extend(added.unwrap_or_default());
    }
    let recorder = StateRecorder::new(cx, prior.clone(), unfinished);
    recorder.set_known_machines(&machines);
    secret_store::apply(cloud, &anchor, &plan, &keyring).await?;
    // `secrets_in_state` is recorded before a rotation begins, so that the new keys never reach a
    // state that must not have them.
    recorder.update(|model, _| model.secrets_in_state = plan.secrets_in_state.clone());
    let reassignments = moves::find(&plan, &KnownMachines::of(&machines));
    let moved = moves::apply(
        (cloud, &anchor.id),
        &planned,
        &keyring,
        &machines,
        &reassignments,
    )
    .await?;
    let current = |machine: &Machine| {
        moved
            .iter()
            .find(|it| it.id == machine.id)
            .unwrap_or(machine)
            .clone()
    };
    recorder.set_known_machines(&machines.iter().map(current).collect::<Vec<_>>());
    for machine in &moved {
        recorder.rename(machine);
    }
    let prior_spec = Spec::of_state(&prior, moved.iter().map(|it| (it.id.as_str(), it.name())));
    let observer = |cluster: &ClusterState| recorder.set_cluster(cluster);
    let apply = clouds::ApplyContext::new(&ownership_id, Some(&anchor)).observed_by(&observer);
    let cluster = cloud
        .apply_cluster(
            &cluster_spec(region_context.scope(), &region_context.region, name, &plan)?,
            &apply,
        )
        .await
        .map_err(failed)?;
    let cluster = listed::set_endpoints(cloud, &plan, cluster, &recorder)
        .await
        .map_err(failed)?;
    recorder.update(|model, _| {
        model.kubernetes_api_allowed_cidrs = plan.kubernetes_api_allowed_cidrs.clone();
        model.talos_api_allowed_cidrs = plan.talos_api_allowed_cidrs.clone();
        model.firewall_rules = plan.firewall_rules.clone();
        model.tags = plan.tags.clone();
        model.tags_all = plan.tags_all.clone();
        model.drain_timeout = plan.drain_timeout.clone();
        model.delete_volumes = plan.delete_volumes.clone();
        for setting in [
            Setting::ControlPlaneIdentity,
            Setting::WorkerIdentity,
            Setting::PermissionsBoundary,
            Setting::DiskKey,
        ] {
            model.set_setting(setting, plan.setting(setting));
        }
    });

    token_issuer::apply(&region_context, &cluster, &mut plan, &keyring.bundle).await?;

    // A new load balancer has another address than the one in the plan.
    set_endpoints(&mut plan, &cluster);
    let mut spec = Spec::require(&plan)?;
    spec.ingress &= region_context.region.ingress.is_some();
    if !spec.ingress && cluster.allows_ingress {
        let is_announced = prior.ingress == plan.ingress;
        spec.ingress =
            !may_leave_ingress(cx, &region_context, &spec, &anchor.id, is_announced).await?;
    }
    if is_gated && leaves_ingress {
        turn = Some(gate.enter(cx, cluster_id).await?);
    }
    let run = Run {
        provider: cx.provider(),
        spec: &spec,
        mode: Mode::Update {
            prior: prior_spec.as_ref(),
            facts: private.facts.as_ref(),
            approval: &approval.unwrap_or_default(),
            record_integration: &|| {
                recorder.update(|model, _| token_issuer::copy_attributes(&plan, model));
            },
        },
        erasures: &erasures,
        region_context: &region_context,
        cluster: &cluster,
        recorder: &recorder,
        journal: Mutex::default(),
        deadline: cx.deadline(),
    };
    let mut baseline = None;
    if is_gated && !gate.is_skipped() {
        baseline = Some(Box::pin(record_baseline(&run, &keyring, private.baseline.clone())).await?);
    }
    let (keyring, facts) =
        Box::pin(converge(&run, keyring.for_generation(spec.ca_generation)?)).await?;
    if plan.uses_secret_store() {
        secret_store::apply(cloud, &anchor, &plan, &keyring).await?;
    }
    if prior.has_integration() && prior.digitalocean != plan.stored().digitalocean {
        Box::pin(replace_token(&run, &connect(&run, &keyring)?)).await?;
    }

    hostname::apply(cloud, &anchor, &plan.api_hostname)
        .await
        .map_err(failed)?;
    cluster_hold::set_released(cloud, &anchor, false)
        .await
        .map_err(failed)?;
    // Someone may have removed the tag that marks the cluster as finished. Without it, another
    // state could adopt the cluster.
    if !anchor.finished {
        cloud
            .tag_anchor(&anchor, &AnchorTag::Finished)
            .await
            .map_err(failed)?;
    }
    if let Some(baseline) = &baseline {
        Box::pin(wait_for_baseline(&run, &keyring, baseline)).await?;
    }
    let nodes = recorder.nodes_as_planned(&spec, &plan);
    let drift = copies::remaining_drift(&prior.drift);
    let (state, private) = final_state(
        ClusterModel {
            drift,
            nodes,
            ..plan.clone()
        },
        keyring,
        facts,
        recorder.current().1.machines,
    )?;
    if let Some(turn) = turn {
        turn.pass();
    }
    Ok((
        state,
        ClusterPrivate {
            may_be_held: recorder.current().1.may_be_held,
            inventory_serial,
            ..private
        },
    ))
}

/// Returns whether an update has to pass the gate.
fn may_disrupt(private: &ClusterPrivate, approval: Option<&Approval>, plan: &ClusterModel) -> bool {
    // The apply also makes changes in place that the plan could not see.
    let is_refused = plan
        .rollout
        .known()
        .is_some_and(|rollout| rollout.status.as_str() == Some("refused"));
    let has_unseen_steps = plan.rollout.is_unknown() && approval.is_none()
        || is_refused
        || private.is_assumed && !plan.unstored().is_empty();
    has_unseen_steps
        || private.baseline.is_some()
        || approval.is_some_and(|approval| approval.disrupts)
}

fn missing_secrets(name: &str) -> Diagnostics {
    Diagnostic::error(format!("The secrets of cluster `{name}` are lost"))
        .detail(
            "Neither the state, the secret store nor the user data has the secrets that the nodes \
             were created with. No node was changed. Restore a version of the state or of the \
             secret that has them, or set `secrets_wo`.",
        )
        .into()
}
