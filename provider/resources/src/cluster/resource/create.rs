//! Creates a cluster, or resumes an interrupted creation.

use std::collections::BTreeMap;
use std::sync::Mutex;

use clouds::{AnchorResource, AnchorTag, Cloud, ClusterState, Machine, OwnershipId};
use planner::listed::Erasures;
use talos::secrets::SecretsBundle;
use tf_provider::{Diagnostic, Diagnostics, Path, Value};
use tokio::sync::watch;

use super::infrastructure::{cluster_spec, final_state, modified_by_another_run, with_images};
use super::plan::exposure;
use super::token_issuer;
use super::{adoption, listed, moves};
use crate::cluster::access::hostname;
use crate::cluster::access::keyring::Keyring;
use crate::cluster::access::machines::{CAS_TAG, CREATED_WITH_TAG, generation_in};
use crate::cluster::access::region_context::{RegionContext, check_kubernetes};
use crate::cluster::access::secret_sources::{self, SecretsLocation};
use crate::cluster::access::{secret_store, secrets};
use crate::cluster::execute::converge::converge;
use crate::cluster::execute::run::{Mode, Run};
use crate::cluster::model::{ClusterModel, parse_region_id};
use crate::cluster::snapshots::restore::Restore;
use crate::cluster::snapshots::store::store_secrets;
use crate::cluster::snapshots::{abandoned_restore, restore};
use crate::cluster::spec::cluster::Spec;
use crate::cluster::state::private::ClusterPrivate;
use crate::cluster::state::recorder::{Apply, StateRecorder};
use crate::ownership::{self, Decision};
use crate::{cidr, deletion_protection, diagnostics};

pub(super) async fn create(
    cx: &dyn Apply,
    erasures: &Erasures,
    plan: ClusterModel,
) -> Result<(ClusterModel, ClusterPrivate), Diagnostics> {
    let region_context =
        RegionContext::open(cx.provider(), parse_region_id(&plan.region_id)?).await?;
    check_network_overlap(&region_context, &plan)?;
    exposure::require_key(region_context.cloud.cloud_region().provider_type).await?;
    secrets::check_generation_of_user(&plan)?;

    let restore = Restore::open(cx.provider(), &plan).await?;
    let mut plan = plan;
    if !plan.config_contract.is_known() {
        let restored = || restore.as_ref()?.config_contract();
        let existing = adoption::config_contract(&plan).or_else(restored);
        plan.config_contract = existing.unwrap_or_else(|| plan.canonical_talos_version().into());
    }
    let planned = Spec::require(&plan)?;
    let name = planned.id.name.clone();
    let cloud = region_context.cloud.as_ref();
    check_kubernetes(cloud, planned.kubernetes_version()).await?;
    // Before anything is recorded.
    let running = Box::pin(adoption::inspect(
        Some(cloud),
        &plan,
        region_context.region.cidr,
    ))
    .await?;
    if running.is_some() {
        adoption::reopen(cloud, &plan).await?;
    }
    let summary = format!("Cannot create cluster `{name}`");
    let failed =
        |error: clouds::Error| Diagnostics::from(diagnostics::apply_error(&summary, &error));

    let anchors = ownership::clusters(cloud, &region_context.anchor)
        .await
        .map_err(failed)?;
    let ownership_id = OwnershipId::random();
    let anchor = match ownership::decide(&anchors, &region_context.scope(), &name) {
        Decision::Finished(anchor) => {
            let import_id = region_context.cluster_id(&name).to_string();
            return Err(ownership::already_exists(anchor, &import_id).into());
        }
        Decision::New => None,
        Decision::Adopt { anchor, duplicates } => {
            adoption::check_resumption(anchor, &plan)?;
            ownership::adopt(cloud, anchor, &duplicates, &ownership_id).await?;
            Some(AnchorResource {
                ownership_id: Some(ownership_id.clone()),
                ..anchor.clone()
            })
        }
    };

    let recorder = StateRecorder::new(
        cx,
        initial_state(&region_context, &ownership_id, &name, &plan),
        ClusterPrivate::default(),
    );
    if let Some(anchor) = &anchor {
        recorder.set_cluster(&ClusterState {
            anchor_id: anchor.id.clone(),
            ..ClusterState::default()
        });
        if restore.is_none() {
            abandoned_restore::discard(cloud, anchor).await?;
        }
    }
    let existing = match &anchor {
        Some(anchor) => cloud.machines(&anchor.id).await.map_err(failed)?,
        None => Vec::new(),
    };

    let spec = cluster_spec(region_context.scope(), &region_context.region, &name, &plan)?;
    let (anchor_id, has_anchor) = watch::channel(None);
    let observer = |cluster: &ClusterState| {
        recorder.set_cluster(cluster);
        anchor_id.send_replace(Some(cluster.anchor_id.clone()));
    };
    let apply = clouds::ApplyContext::new(&ownership_id, anchor.as_ref()).observed_by(&observer);
    let apply_cluster = async { cloud.apply_cluster(&spec, &apply).await.map_err(failed) };
    let apply_cluster = Box::pin(with_images(
        apply_cluster,
        has_anchor,
        &planned,
        &region_context,
    ));
    let get_secrets = async {
        match &running {
            Some(running) => Ok(running.secrets.clone()),
            None => {
                choose_secrets(cloud, anchor.as_ref(), &plan, restore.as_ref(), &existing).await
            }
        }
    };
    let (cluster, bundle) = tokio::try_join!(apply_cluster, get_secrets)?;
    let cluster = listed::set_endpoints(cloud, &plan, cluster, &recorder)
        .await
        .map_err(failed)?;
    let keyring = Keyring::new(bundle.clone(), planned.ca_generation);
    secrets::check_those_of_user(&plan, &keyring)?;
    recorder.set_keyring(&keyring);
    if plan.fills_secret_store() || anchor.as_ref().is_some_and(secret_store::is_used) {
        let current = ownership::owned_cluster(cloud, &ownership_id.0, Some(&cluster.anchor_id));
        let current = current.await.map_err(failed)?;
        let current = current.ok_or_else(|| modified_by_another_run(&name))?;
        adoption::mark(cloud, &current, &plan)
            .await
            .map_err(failed)?;
        secret_store::apply(cloud, &current, &plan, &keyring).await?;
    }
    if restore.is_some() {
        abandoned_restore::mark(cloud, &ownership_id, &cluster.anchor_id)
            .await
            .map_err(failed)?;
    }

    // The issuer comes before the nodes, because their configs have its URL. And if the account
    // does not allow the issuer, the apply fails before any node costs money.
    token_issuer::apply(&region_context, &cluster, &mut plan, &bundle).await?;
    recorder.update(|model, _| token_issuer::copy_attributes(&plan, model));

    let mut spec = Spec::require(&recorder.current().0)?;
    spec.ingress &= region_context.region.ingress.is_some();
    if restore.is_none() {
        store_secrets(cx.provider(), &spec, &keyring).await?;
    }
    // An adopted cluster is in service. As a creation, it would be changed without drains.
    let mode = match &running {
        Some(running) => Mode::Update {
            prior: Some(&spec),
            facts: None,
            approval: &running.approval,
            record_integration: &|| (),
        },
        None => Mode::Create {
            restore: restore.as_ref(),
            is_resumed: anchor.is_some(),
        },
    };
    let run = Run {
        provider: cx.provider(),
        spec: &spec,
        mode,
        erasures,
        region_context: &region_context,
        cluster: &cluster,
        recorder: &recorder,
        journal: Mutex::default(),
        deadline: cx.deadline(),
    };
    match &running {
        Some(running) => running.record(&run, &keyring, &existing).await?,
        None => adopt_machines(&run, &keyring, &existing).await?,
    }
    let (keyring, facts) = Box::pin(converge(&run, keyring)).await?;
    // A restored cluster stores its secrets only once it is complete, because it writes to the
    // folder of the original cluster.
    if restore.is_some() {
        store_secrets(cx.provider(), &spec, &keyring).await?;
    }

    let anchor = ownership::owned_cluster(cloud, &ownership_id.0, Some(&cluster.anchor_id))
        .await
        .map_err(failed)?;
    let anchor = &anchor.ok_or_else(|| modified_by_another_run(&name))?;
    let state = final_state(
        ClusterModel {
            nodes: recorder.nodes_as_planned(&spec, &plan),
            ..recorder.current().0
        },
        keyring,
        facts,
        recorder.current().1.machines,
    )?;
    deletion_protection::apply(cloud, anchor, &plan.deletion_protection)
        .await
        .map_err(failed)?;
    hostname::apply(cloud, anchor, &plan.api_hostname)
        .await
        .map_err(failed)?;
    // The cluster is marked as finished last. The next apply can resume an unfinished cluster, but
    // a finished one that no state contains needs an import.
    cloud
        .tag_anchor(anchor, &AnchorTag::Finished)
        .await
        .map_err(failed)?;
    Ok(state)
}

/// Returns the secrets of the snapshot, of the machines that exist, of the user, or new ones.
async fn choose_secrets(
    cloud: &dyn Cloud,
    anchor: Option<&AnchorResource>,
    plan: &ClusterModel,
    restore: Option<&Restore>,
    existing: &[Machine],
) -> Result<SecretsBundle, Diagnostics> {
    let location = if plan.lists_machines() {
        SecretsLocation::SecretStore
    } else {
        SecretsLocation::State(None)
    };
    let stored = match anchor {
        Some(anchor) => secret_sources::read(cloud, anchor, existing, location)
            .await?
            .readable(anchor)?,
        None => None,
    };
    let chosen = restore::choose_secrets(stored.map(|it| it.bundle), restore, existing)?;
    match chosen.or(secrets::of_user(plan)?) {
        Some(bundle) => Ok(bundle),
        None => secrets::generate().await,
    }
}

/// Returns the state before the first node exists.
fn initial_state(
    region_context: &RegionContext,
    ownership_id: &OwnershipId,
    name: &str,
    plan: &ClusterModel,
) -> ClusterModel {
    ClusterModel {
        status: ownership::UNFINISHED.into(),
        ownership_id: ownership_id.0.as_str().into(),
        id: region_context.cluster_id(name).to_string().into(),
        environment: region_context.region_id.environment.as_str().into(),
        account_id: region_context.account_id.as_str().into(),
        provider_type: region_context
            .region_id
            .cloud_region
            .provider_type
            .as_str()
            .into(),
        provider_region: region_context
            .region_id
            .cloud_region
            .provider_region
            .as_str()
            .into(),
        drift: Value::Known(Vec::new()),
        nodes: BTreeMap::new().into(),
        ..plan.clone()
    }
}

/// Refuses CIDR blocks that overlap the region's network. The plan cannot check this if the network
/// did not exist yet.
fn check_network_overlap(
    region_context: &RegionContext,
    plan: &ClusterModel,
) -> Result<(), Diagnostics> {
    let Some(network) = region_context.region.cidr.map(|cidr| cidr.to_string()) else {
        return Ok(());
    };
    for (attribute, cidr_block) in [
        ("pod_cidr", &plan.pod_cidr),
        ("service_cidr", &plan.service_cidr),
    ] {
        let Some(cidr_block) = cidr_block.as_str() else {
            continue;
        };
        cidr::check_disjoint(&[
            (&format!("`{attribute}`"), cidr_block),
            ("the region's network", &network),
        ])
        .map_err(|problem| {
            Diagnostic::error("CIDR blocks overlap")
                .detail(format!("{problem} Nothing was created."))
                .at(Path::root().attribute(attribute))
        })?;
    }
    Ok(())
}

/// Records the machines of an interrupted creation, and notes those with other secrets, another
/// image or other settings.
async fn adopt_machines(
    run: &Run<'_>,
    keyring: &Keyring,
    machines: &[Machine],
) -> Result<(), Diagnostics> {
    let spec = run.spec;
    let nodes = machines
        .iter()
        .filter_map(|machine| spec.nodes.get(&machine.name()))
        .collect();
    let images = run.images().of_nodes(nodes).await?;
    moves::apply(
        (run.cloud(), &run.cluster.anchor_id),
        spec,
        keyring,
        machines,
        &[],
    )
    .await?;
    let fingerprint = spec.configs(&keyring.bundle).bundle_fingerprint();
    for machine in machines {
        let installation = spec.installation_of_node(&machine.pool, &machine.name());
        run.recorder.set_machine(
            spec,
            machine,
            &installation.version,
            installation.schematic.custom(),
        );
        // A listed machine may still wait for its config, which only its answer shows.
        if !spec.lists_machines() {
            run.journal().set_booting(machine);
        }
        let settings = spec
            .nodes
            .get(&machine.name())
            .map(|node| spec.creation_settings(node));
        if machine.bundle_fingerprint != fingerprint
            || machine
                .tags
                .get(CREATED_WITH_TAG)
                .is_some_and(|tag| Some(tag) != settings.as_ref())
            || generation_in(&machine.tags, CAS_TAG) != keyring.generation
            || images.get(&machine.pool) != Some(&machine.image_id)
        {
            run.journal().unusable.insert(machine.id.clone());
        }
    }
    Ok(())
}
