//! Refreshes the state of a cluster from the cloud and its nodes.

use std::collections::BTreeMap;

use clouds::{AnchorResource, Cloud, ClusterState, Groups, Machine, TargetHealth};
use tf_provider::{Diagnostics, ReadContext, Value};

use super::group_drift::drift_of_groups;
use super::inventory;
use super::plan::credentials::expiring_credentials;
use super::running_nodes::refresh_nodes;
use super::{cluster_hold, copies, drift, token_issuer, unchecked};
use crate::cluster::access::groups::list_groups;
use crate::cluster::access::hostname;
use crate::cluster::access::keyring::Keyring;
use crate::cluster::access::secret_sources::{self, Secrets, SecretsLocation};
use crate::cluster::access::secret_store;
use crate::cluster::access::secrets;
use crate::cluster::model::{ClusterModel, parse_region_id};
use crate::cluster::observe::facts::Facts;
use crate::cluster::observe::survey::Survey;
use crate::cluster::spec::cluster::Spec;
use crate::cluster::spec::endpoints::{client_endpoint, set_endpoints};
use crate::cluster::state::known_machines::{KnownMachines, Recognized};
use crate::cluster::state::private::ClusterPrivate;
use crate::cluster::state::recorder::saved_nodes_of;
use crate::provider_data::ProviderData;
use crate::{deletion_protection, diagnostics, ownership};

/// Stands for the URL of a missing load balancer. Nothing connects to it.
const NO_ENDPOINT: &str = "https://missing.invalid";

/// Reads the cluster's cloud resources, and what its nodes run.
pub(super) async fn read(
    cx: &ReadContext<ProviderData>,
    private: Option<ClusterPrivate>,
    mut state: ClusterModel,
) -> Result<Option<(ClusterModel, ClusterPrivate)>, Diagnostics> {
    let id = state.id.require("id")?.clone();
    cx.label_warnings(&id);
    if let Some(warning) = cx
        .provider_data
        .safeguards
        .skipped("the cluster's IAM roles and OIDC issuer")
    {
        cx.warn(warning);
    }
    let region_id = parse_region_id(&state.region_id)?;
    let connection = cx
        .provider_data
        .connection_for(
            &id,
            &region_id.cloud_region,
            &state.environment,
            &state.account_id,
        )
        .await?;
    let cloud = connection.cloud.as_ref();
    let summary = format!("Cannot read cluster `{id}`");
    let failed =
        |error: clouds::Error| Diagnostics::from(diagnostics::read_error(&summary, &error));

    let ownership_id = state.ownership_id.require("ownership_id")?;
    let Some(anchor) = &ownership::owned_cluster(cloud, ownership_id, state.anchor_id.as_str())
        .await
        .map_err(failed)?
    else {
        if inventory::is_lost(cloud, &state).await.map_err(failed)? {
            cx.provider_data.planned.add_state(ownership_id);
            return Ok(Some((
                inventory::without_inventory(cx, state)?,
                private.unwrap_or_default(),
            )));
        }
        drift::check_others_are_gone(cloud, &state, &[]).await?;
        tracing::info!(
            cluster = id,
            "the cluster no longer exists, or another state has adopted it"
        );
        return Ok(None);
    };
    let ClusterPrivate {
        keyring,
        facts: previous,
        machines: known,
        is_imported,
        may_be_held,
        inventory_serial,
        baseline,
        ..
    } = private.unwrap_or_default();
    let inventory_serial = inventory::serial(anchor, inventory_serial)?;
    let (
        cluster,
        Recognized {
            all: machines,
            retagged,
        },
        region,
    ) = tokio::try_join!(
        cloud.read_cluster(&anchor.id),
        known.recognize(cloud, &anchor.id),
        drift::region(&cx.provider_data, &connection.cloud, anchor)
    )
    .map_err(failed)?;
    let Some(mut cluster) = cluster else {
        return Ok(None);
    };
    cluster.drift.extend(deletion_protection::drift(
        anchor,
        &state.deletion_protection,
    ));
    drift::check_others_are_gone(cloud, &state, &machines).await?;
    drift::add_retagged(&mut cluster, &retagged);
    cluster
        .drift
        .extend(hostname::drift(anchor, &state.api_hostname));
    let existing = machines.clone();
    let (machines, spares) = copies::select_nodes(machines, &state);
    if let Some(warning) = copies::warning(state.name.require("name")?, &cluster.copies) {
        cx.warn(warning);
    }
    drift::report_shared_rules(cx, anchor, &cluster)?;

    cluster
        .drift
        .extend(secret_store::drift_of_tag(anchor, &state));
    let (keyring, denial) = load_keyring(
        cloud,
        anchor,
        (&state, keyring),
        &existing,
        &mut cluster.drift,
    )
    .await?;
    cx.provider_data.planned.add_state(ownership_id);

    state.status = ownership::status(anchor).into();
    state.deletion_protection = deletion_protection::refresh(anchor, &state.deletion_protection);
    state.anchor_id = cluster.anchor_id.as_str().into();
    state.tags_all = crate::tags::refresh(&state.tags_all, &cluster.tags);
    set_endpoints(&mut state, &cluster);
    if let Some(public) = cluster.public_api {
        state.public_endpoint = public.into();
    }
    let bundle = keyring.as_ref().map(|keyring| &keyring.bundle);
    let has_switched = cluster
        .integration
        .as_ref()
        .is_some_and(|integration| integration.previous_issuer.is_some());
    if let (true, false, Some(bundle)) = (has_switched, state.has_integration(), bundle) {
        token_issuer::read_attributes(&mut state, &cluster, bundle)?;
    }
    if state.has_integration() && (cluster.token_issuer.is_none() || cluster.integration.is_none())
    {
        cluster.drift.push(format!(
            "`{}` has lost its tags for `cloud_integration`",
            anchor.id
        ));
    }
    if state.has_integration() && state.cloud_cluster_id.is_null() {
        let controller = region_id
            .cloud_region
            .descriptor()
            .cloud_controller
            .as_ref();
        let name = state.name.require("name")?;
        state.cloud_cluster_id = controller
            .map(|controller| (controller.cluster_id)(&region_id.scope(), name))
            .into();
    }
    cluster.drift.extend(
        token_issuer::drift(cloud, anchor, bundle)
            .await
            .map_err(failed)?,
    );
    if anchor.finished {
        drift::refresh_firewall(&mut state, &cluster);
        let changes =
            drift::of_objects(cx, cloud, anchor, region.as_ref(), &state, &cluster).await?;
        cluster.drift.extend(changes);
    }
    set_drift(&mut state, &cluster, &spares);

    let groups = list_groups(cloud, &anchor.id).await.map_err(failed)?;
    // If the firewall does not let the ingress load balancer in, no worker counts as a target.
    let serving = region.filter(|_| cluster.allows_ingress);
    let listed = Listed {
        cloud,
        targets: &serving.map_or_default(|region| region.ingress_targets),
        machines: &existing,
        groups: &groups,
    };
    let (mut facts, mut assumed) = (None, None);
    if let Some(keyring) = keyring.as_ref().filter(|_| anchor.finished) {
        facts = Some(Box::pin(listed.survey(cx, &state, Some(keyring), previous.as_ref())).await?);
    } else if let Some(error) = &denial {
        let (summary, detail) = unchecked::without_secrets(&anchor.name, error);
        unchecked::report(cx, &summary, &detail)?;
        if let Some(previous) = &previous {
            let listed = Box::pin(listed.survey(cx, &state, None, Some(previous))).await?;
            assumed = Some(listed.completed_with(previous));
        }
    } else if anchor.finished {
        unchecked::report(
            cx,
            "Cannot check the nodes without the cluster's secrets",
            "Their copy in the state or in the secret store is lost, and the nodes' user data does \
             not have them. Restore that copy.",
        )?;
    }
    let keyring = keyring.map(|keyring| match &facts {
        Some(facts) if keyring.is_rotating() && facts.has_rotated(&keyring) => {
            keyring.finish_rotation()
        }
        _ => keyring,
    });
    if let Some(keyring) = &keyring {
        super::cas::refresh(cx, keyring, &mut state);
    }
    // An interrupted apply can have given nodes write-only patches that the state does not list.
    state.add_unstored(facts.iter().flat_map(Facts::write_only_entries));
    let observed = facts.as_ref().zip(keyring.as_ref());
    refresh_nodes(
        &mut state,
        region_id.cloud_region.provider_type,
        &machines,
        observed,
    );
    let spec = Spec::parse(&state).filter(|_| anchor.finished);
    // Without all patches, only the plan can compare the configs of groups.
    let bundle = keyring
        .as_ref()
        .filter(|_| state.unstored().is_empty())
        .map(|keyring| &keyring.bundle);
    if let (Some(spec), Some(drift)) = (&spec, state.drift.known_mut()) {
        let of_groups = drift_of_groups(spec, bundle, &groups);
        drift.extend(
            of_groups
                .into_iter()
                .chain(
                    facts
                        .iter()
                        .chain(&assumed)
                        .flat_map(|facts| drift_of_targets(spec, facts)),
                )
                .map(Value::from),
        );
    }
    let facts = facts
        .zip(spec.as_ref().zip(keyring.as_ref()))
        .map(|(facts, (spec, keyring))| facts.compact(spec, keyring));
    let private = ClusterPrivate {
        keyring,
        facts: facts.or(assumed),
        is_assumed: denial.is_some(),
        is_imported,
        may_be_held: cluster_hold::may_be_held(anchor, &state, may_be_held),
        inventory_serial,
        machines: KnownMachines::of(&existing),
        expiring: expiring_credentials(&state),
        baseline,
    };
    Ok(Some((state, private)))
}

/// What the cloud has returned for a cluster.
struct Listed<'a> {
    cloud: &'a dyn Cloud,
    /// The targets of the ingress load balancer.
    targets: &'a BTreeMap<String, TargetHealth>,
    machines: &'a [Machine],
    groups: &'a Groups,
}

impl Listed<'_> {
    /// Reads the facts for the next plan, and warns about nodes that do not respond. Without
    /// a keyring, it asks no node.
    async fn survey(
        &self,
        cx: &ReadContext<ProviderData>,
        state: &ClusterModel,
        keyring: Option<&Keyring>,
        previous: Option<&Facts>,
    ) -> Result<Facts, Diagnostics> {
        let Self {
            cloud,
            targets,
            machines,
            groups,
        } = *self;
        let impaired = match cloud.status_checks() {
            Some(checks) => checks.impaired_machines().await,
            None => Ok(BTreeMap::new()),
        };
        let impaired = impaired.or_else(|error| {
            let summary = "Cannot check whether the cloud reports nodes as unhealthy";
            unchecked::report(cx, summary, &format!("{error}.")).map(|()| BTreeMap::new())
        })?;

        let endpoint = state.load_balancer_endpoint.as_str();
        let url = endpoint.unwrap_or(NO_ENDPOINT);
        let (talos, kubernetes) = match keyring {
            Some(keyring) => keyring.connect(url)?,
            None => Keyring::new(secrets::placeholder()?, 0).connect(url)?,
        };
        let unasked = machines.iter().filter(|_| keyring.is_none());
        let recorded = state.nodes.known().into_iter().flatten();
        let recorded = recorded
            .filter_map(|(name, node)| Some((name.clone(), node.known()?.zone.known()?.clone())));
        let survey = Survey {
            machines,
            groups,
            impaired: &impaired,
            targets,
            awaits_public_addresses: machines.iter().any(|machine| machine.public_ip.is_some()),
            talos: &talos,
            kubernetes: endpoint.and(keyring).map(|_| &kubernetes),
            booting: &unasked.map(|machine| machine.id.clone()).collect(),
            saved_nodes: &saved_nodes_of(state),
            zones: previous
                .into_iter()
                .flat_map(|facts| facts.zones.clone())
                .chain(recorded)
                .collect(),
        };
        let (facts, silent) = survey.read().await;
        if keyring.is_some() {
            unchecked::report_silence(cx, state.name.require("name")?, &facts, &silent)?;
        }
        Ok(facts)
    }
}

fn drift_of_targets(spec: &Spec, facts: &Facts) -> Vec<String> {
    let workers = facts
        .machines
        .iter()
        .filter(|machine| machine.pool.is_some() && machine.talos.is_some());
    let verb = if spec.ingress { "is not" } else { "is still" };
    let wrong = workers.filter(|machine| machine.is_target != spec.ingress);
    wrong
        .map(|machine| {
            format!(
                "node `{}` {verb} a target of the ingress load balancer",
                machine.node()
            )
        })
        .collect()
}

/// Returns the secrets, or why the caller cannot have them. Without them, a plan cannot show steps.
async fn load_keyring(
    cloud: &dyn Cloud,
    anchor: &AnchorResource,
    (state, in_state): (&ClusterModel, Option<Keyring>),
    machines: &[Machine],
    drift: &mut Vec<String>,
) -> Result<(Option<Keyring>, Option<clouds::Error>), Diagnostics> {
    let location = SecretsLocation::of(state, in_state.as_ref());
    Ok(
        match secret_sources::read(cloud, anchor, machines, location).await? {
            Secrets::Recorded(keyring) => (Some(keyring), None),
            Secrets::Recovered(keyring) => {
                // The refresh itself corrects the copy in the state.
                if state.uses_secret_store() {
                    drift.push(
                        "the secret store lacks the current secrets of the cluster".to_owned(),
                    );
                }
                (Some(keyring), None)
            }
            Secrets::Denied(error) => (None, Some(error)),
            Secrets::Missing(errors) => {
                tracing::warn!(%errors, "cannot read the current secrets");
                (in_state, None)
            }
        },
    )
}

/// Sets `drift` of a finished cluster. Without an API load balancer there are no endpoints, because
/// a new one gets another address.
fn set_drift(state: &mut ClusterModel, cluster: &ClusterState, spares: &[Machine]) {
    if state.status.as_str() != Some(ownership::READY) {
        return;
    }
    state.drift = copies::drift(cluster, spares);
    if cluster.api_address.is_empty() {
        state.load_balancer_endpoint = Value::Null;
        state.internal_endpoint = Value::Null;
        state.talos_endpoint = Value::Null;
        state.endpoint = client_endpoint(state);
    }
}
