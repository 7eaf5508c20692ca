//! What Kubernetes' controllers need to use AWS, and what they create in it.
//!
//! | module | content |
//! | --- | --- |
//! | `instance_profiles`, `associations` | the roles of the nodes, and their use by existing instances |
//! | `discovery` | the tags by which controllers find instances, subnets and the security group |
//! | `service_load_balancers`, `volumes` | objects that controllers create |
//!
//! The anchor of the cluster has the name of an instance profile in a tag before it exists, so that
//! a deletion finds it after an interruption.

mod associations;
mod discovery;
mod instance_profiles;
mod service_load_balancers;
pub(crate) mod volumes;

use std::time::Duration;

use clouds::{
    AnchorResource, ClusterSpec, Error, IntegrationSpec, IntegrationState, MachineRole,
    NodeIdentity, ResourceKind, Result, Scope, VolumePolicy,
};
use futures_util::future::try_join_all;

pub(crate) use self::associations::UNKNOWN_PROFILE;
use super::client::Aws;
use super::inventory::{CACHED, FRESH};
use super::tags::{self, Tags};
use super::{anchors, iam_role, naming, token_issuer};

/// The roles of machines, each with the tag that names their instance profile.
const PROFILE_TAGS: [(MachineRole, &str); 2] = [
    (MachineRole::ControlPlane, tags::CONTROL_PLANE_PROFILE),
    (MachineRole::Worker, tags::WORKER_PROFILE),
];

fn profile(anchor: &AnchorResource, role: MachineRole, name: Option<&String>) -> NodeIdentity {
    let managed = naming::instance_profile(&anchor.id, role);
    NodeIdentity {
        is_managed: name.is_none_or(|name| *name == managed),
        name: name.cloned().unwrap_or(managed),
    }
}

fn state(
    anchor: &AnchorResource,
    control_plane: Option<&String>,
    worker: Option<&String>,
) -> IntegrationState {
    IntegrationState {
        cluster_id: naming::cluster_name(&anchor.scope, &anchor.name),
        cluster_tag: tags::kubernetes_cluster(&anchor.scope, &anchor.name),
        control_plane_identity: profile(anchor, MachineRole::ControlPlane, control_plane),
        worker_identity: profile(anchor, MachineRole::Worker, worker),
        previous_issuer: anchor.tags.get(tags::PREVIOUS_ISSUER).cloned(),
    }
}

/// Returns the integration in the tags of a cluster's anchor.
pub(crate) fn recorded(anchor: &AnchorResource) -> Option<IntegrationState> {
    let [control_plane, worker] = PROFILE_TAGS.map(|(_, key)| anchor.tags.get(key));
    control_plane
        .or(worker)
        .map(|_| state(anchor, control_plane, worker))
}

/// Returns the names of the instance profiles that were created for a cluster, or may have been.
fn managed_profiles(state: &IntegrationState) -> impl Iterator<Item = &str> {
    let profiles = [&state.control_plane_identity, &state.worker_identity].into_iter();
    profiles
        .filter(|profile| profile.is_managed)
        .map(|profile| profile.name.as_str())
}

/// Returns the roles of the machines whose instance profiles this run checks and updates.
fn roles_in_iam(aws: &Aws, state: &IntegrationState) -> Vec<MachineRole> {
    if aws.settings().skip_global_services {
        return Vec::new();
    }
    let roles = PROFILE_TAGS.into_iter().map(|(role, _)| role);
    roles
        .filter(|role| state.identity(*role).is_managed)
        .collect()
}

/// Creates, updates or removes the integration. `all` are the tags of every object in the cluster.
pub(crate) async fn apply(
    aws: &Aws,
    spec: &ClusterSpec,
    anchor: &AnchorResource,
    all: &Tags,
) -> Result<()> {
    let existing = recorded(anchor);
    let Some(IntegrationSpec {
        control_plane_identity,
        worker_identity,
        permissions_boundary,
    }) = &spec.integration
    else {
        return match existing {
            Some(existing) => remove(aws, anchor, &existing).await,
            None => Ok(()),
        };
    };
    let desired = &state(
        anchor,
        control_plane_identity.as_ref(),
        worker_identity.as_ref(),
    );
    if existing.is_none() {
        check_unique_id(aws, &anchor.scope, &anchor.name).await?;
    }
    let was_managed = |role| {
        existing
            .as_ref()
            .is_some_and(|existing| existing.identity(role).is_managed)
    };
    // The tag keeps the name of a managed profile until that profile is deleted, so that a later
    // run still finds it.
    let (replaced, others): (Vec<_>, Vec<_>) = PROFILE_TAGS
        .into_iter()
        .partition(|(role, _)| was_managed(*role) && !desired.identity(*role).is_managed);
    let profile_tag = |(role, key): &(MachineRole, &str)| {
        ((*key).to_owned(), desired.identity(*role).name.clone())
    };
    let cluster_tag = (!anchor.tags.contains_key(&desired.cluster_tag))
        .then(|| (desired.cluster_tag.clone(), tags::OWNED.to_owned()));
    tag_anchor(
        aws,
        anchor,
        others.iter().map(profile_tag).chain(cluster_tag).collect(),
    )
    .await?;

    let instances = aws.instances(FRESH).await?;
    let profiles = roles_in_iam(aws, desired).into_iter().map(|role| {
        instance_profiles::ensure(
            aws,
            desired,
            anchors::vpc_id(anchor),
            role,
            permissions_boundary.as_deref(),
            all,
            &spec.tags,
        )
    });
    tokio::try_join!(
        try_join_all(profiles),
        discovery::tag(aws, &instances, anchor, &spec.region, &desired.cluster_tag)
    )?;
    associations::update(aws, &instances, anchor, Some(desired)).await?;

    for (role, _) in &replaced {
        instance_profiles::delete(aws, &naming::instance_profile(&anchor.id, *role)).await?;
    }
    tag_anchor(aws, anchor, replaced.iter().map(profile_tag).collect()).await
}

/// Fails if another cluster has the same ID, which is possible because its parts can contain
/// hyphens. A destroy would delete the other's objects.
pub(crate) async fn check_unique_id(aws: &Aws, scope: &Scope, name: &str) -> Result<()> {
    let cluster_id = naming::cluster_name(scope, name);
    let clusters = anchors::clusters(aws, CACHED).await?;
    let mut others = clusters
        .iter()
        .filter(|other| other.scope != *scope || other.name != name);
    let Some(other) =
        others.find(|other| recorded(other).is_some_and(|state| state.cluster_id == cluster_id))
    else {
        return Ok(());
    };
    Err(Error::NotOwned {
        object: format!("the cluster ID `{cluster_id}`"),
        message: format!(
            "cluster `{}` in region `{}` has it. Choose another name",
            other.name, other.scope.region
        ),
    })
}

/// Sets the tags that the anchor does not have yet.
async fn tag_anchor(aws: &Aws, anchor: &AnchorResource, mut set: Tags) -> Result<()> {
    set.retain(|key, value| anchor.tags.get(key) != Some(value));
    if set.is_empty() {
        return Ok(());
    }
    anchors::update_tags(aws, ResourceKind::Cluster, &anchor.id, &set, &[]).await
}

pub(crate) async fn record_previous_issuer(aws: &Aws, anchor_id: &str, url: &str) -> Result<()> {
    let tag = Tags::from([(tags::PREVIOUS_ISSUER.to_owned(), url.to_owned())]);
    anchors::update_tags(aws, ResourceKind::Cluster, anchor_id, &tag, &[]).await
}

/// Removes an integration that no node uses yet, because the apply that created it has failed.
async fn remove(aws: &Aws, anchor: &AnchorResource, existing: &IntegrationState) -> Result<()> {
    if existing.previous_issuer.is_some() {
        return Err(Error::NotEmpty {
            object: format!("the OIDC issuer of cluster `{}`", anchor.name),
            message:
                "pods have its tokens, but the state does not show it. Plan again with a refresh"
                    .to_owned(),
        });
    }
    let instances = aws.instances(FRESH).await?;
    associations::update(aws, &instances, anchor, None).await?;
    tokio::try_join!(
        delete_own_objects(aws, anchor, existing),
        token_issuer::delete(aws, anchor)
    )?;
    let keys = [
        tags::TOKEN_ISSUER,
        tags::CONTROL_PLANE_PROFILE,
        tags::WORKER_PROFILE,
        &existing.cluster_tag,
    ];
    anchors::update_tags(aws, ResourceKind::Cluster, &anchor.id, &Tags::new(), &keys).await
}

async fn delete_own_objects(
    aws: &Aws,
    anchor: &AnchorResource,
    state: &IntegrationState,
) -> Result<()> {
    let profiles =
        try_join_all(managed_profiles(state).map(|name| instance_profiles::delete(aws, name)));
    tokio::try_join!(profiles, discovery::untag(aws, anchor, &state.cluster_tag)).map(drop)
}

/// Deletes the integration and what controllers have created, as far as possible. Returns `true`
/// once all of it is gone. Call it after the machines are terminated, or the controllers create
/// their objects again.
pub(crate) async fn delete(
    aws: &Aws,
    anchor: &AnchorResource,
    policy: VolumePolicy,
) -> Result<bool> {
    let Some(state) = recorded(anchor) else {
        return Ok(true);
    };
    let volumes = async {
        match policy {
            VolumePolicy::Retain => Ok(true),
            VolumePolicy::Delete => volumes::delete(aws, &state.cluster_id, |_| true).await,
        }
    };
    let load_balancers = service_load_balancers::delete(aws, anchor, &state.cluster_tag);
    let (volumes, load_balancers, ()) = tokio::try_join!(
        volumes,
        load_balancers,
        delete_own_objects(aws, anchor, &state)
    )?;
    Ok(volumes && load_balancers)
}

/// Returns why controllers cannot use the cloud, one sentence for each reason. It must not call
/// IAM: a failover reads the cluster for its credentials, also while us-east-1 is down.
pub(crate) async fn drift(
    aws: &Aws,
    anchor: &AnchorResource,
    max_age: Duration,
) -> Result<Vec<String>> {
    let Some(state) = recorded(anchor) else {
        return Ok(Vec::new());
    };
    let mut drift = Vec::new();
    let instances = aws.instances(max_age).await?;
    for machine in associations::outdated(&instances, anchor, Some(&state)) {
        drift.push(format!(
            "node `{}` does not have the instance profile `{}`",
            machine.name(),
            state.identity(machine.role).name
        ));
    }
    drift.extend(discovery::drift(&instances, anchor, &state.cluster_tag));
    Ok(drift)
}

/// Returns the out-of-band changes to the roles that were created for a cluster, and to the tags of
/// its subnets.
pub(crate) async fn spec_drift(
    aws: &Aws,
    spec: &ClusterSpec,
    anchor: &AnchorResource,
) -> Result<Vec<String>> {
    let Some(state) = recorded(anchor).filter(|_| spec.integration.is_some()) else {
        return Ok(Vec::new());
    };
    let mut drift = Vec::new();
    for role in roles_in_iam(aws, &state) {
        let name = &state.identity(role).name;
        if !instance_profiles::usable(aws, CACHED).await?.contains(name) {
            drift.push(format!(
                "the instance profile `{name}` or its role is missing"
            ));
        }
        drift.extend(instance_profiles::drift(aws, spec, &state, role).await?);
    }
    for (ids, _) in discovery::untagged_subnets(
        &aws.all_subnets(CACHED).await?,
        &spec.region,
        &state.cluster_tag,
    ) {
        drift.extend(
            ids.iter()
                .map(|id| format!("subnet `{id}` lacks a tag by which controllers find it")),
        );
    }
    Ok(drift)
}

/// Returns the permissions boundary of the roles that were created for a cluster.
pub(crate) async fn permissions_boundary(
    aws: &Aws,
    state: Option<&IntegrationState>,
) -> Result<Option<String>> {
    let Some(name) = state.and_then(|state| managed_profiles(state).next()) else {
        return Ok(None);
    };
    Ok(iam_role::find(aws, name)
        .await?
        .as_ref()
        .and_then(iam_role::permissions_boundary)
        .map(str::to_owned))
}
