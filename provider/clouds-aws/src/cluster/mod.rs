//! Clusters. The security group of the nodes is the anchor.

mod api;
pub(crate) mod disk_images;
pub(crate) mod disks;
mod drift;
mod firewall;
mod free_plan;
pub(super) mod groups;
pub(crate) mod health;
pub(crate) mod images;
pub(crate) mod import;
mod instance_settings;
pub(crate) mod instances;
pub(crate) mod machine_types;
pub(crate) mod machines;
mod nodes_to_api;
mod proxy;
pub(crate) mod quota;
mod run;
mod secrets;
mod service_rules;
mod state;
pub(crate) mod user_data;

use std::collections::BTreeSet;
use std::time::Duration;

use aws_sdk_ec2::types::SecurityGroup;
use clouds::{
    AnchorResource, ApplyContext, ClusterSpec, ClusterState, Error, OwnershipId, ResourceKind,
    Result, VolumePolicy,
};
use clouds::{ClusterSecretsApi, Progress};
use futures_util::future::try_join_all;

use self::api::{PORTS, balancer_name, target_group_names};
pub(crate) use self::drift::drift;
pub(crate) use self::firewall::{allow_ingress, allow_nat_gateways, allow_nodes};
use self::firewall::{api_rules, node_rules, sync_api_rules, sync_node_rules};
pub(crate) use self::nodes_to_api::Others;
use self::state::describe;
pub(crate) use self::state::{api_address, read};
use super::call::{DELETE_TIMEOUT, Poll};
use super::client::Aws;
use super::inventory::FRESH;
use super::load_balancer::{self, LoadBalancerSpec};
use super::security_group::{self, ExistingRule, Source};
use super::{anchors, integration, naming, tags, token_issuer, user_tags};

/// Creates or updates the firewall, the API load balancer and the integration.
pub(crate) async fn apply(
    aws: &Aws,
    spec: &ClusterSpec,
    cx: &ApplyContext<'_, ClusterState>,
) -> Result<ClusterState> {
    let vpc = spec.region.network_id.as_str();
    let display = naming::cluster_name(&spec.scope, &spec.name);
    let tags = tags::of_cluster(&spec.scope, &spec.name, &display, &spec.tags);
    let (anchor, nodes) = ensure_anchor(aws, spec, cx, &tags).await?;
    let progress = Progress::new(ClusterState::default(), cx.observer);
    progress.update(|state| {
        state.anchor_id.clone_from(&anchor.id);
        state.tags = tags::user_tags(&anchor.tags);
    });

    let target_group_names = target_group_names(&anchor);
    let security_groups = async {
        let mut api_tags = tags.clone();
        api_tags.insert(tags::DISPLAY.to_owned(), format!("{display}-api"));
        let name = naming::api_security_group(&spec.scope, &spec.name);
        let api = security_group::ensure(aws, vpc, &name, "API load balancer", &api_tags).await?;
        let id = api.group_id().unwrap_or_default().to_owned();
        progress.update(|state| state.api_firewall_id.clone_from(&id));
        let desired = api_rules(spec, &anchor.id);
        let desired_nodes = node_rules(spec, &anchor.id, &id);
        let ingress = spec
            .region
            .ingress
            .as_ref()
            .map(|ingress| ingress.firewall_id.as_str());
        tokio::try_join!(
            sync_api_rules(
                aws,
                &anchor,
                &api,
                &desired,
                &spec.kubernetes_api_allowed_cidrs
            ),
            sync_node_rules(aws, &anchor, &nodes, &desired_nodes, ingress),
        )?;
        Ok::<_, Error>(id)
    };
    let (api_firewall_id, first, second) = tokio::try_join!(
        security_groups,
        load_balancer::ensure_target_group(aws, &target_group_names[0], PORTS[0], vpc, &tags),
        load_balancer::ensure_target_group(aws, &target_group_names[1], PORTS[1], vpc, &tags),
    )?;
    let target_groups = vec![first.clone(), second.clone()];
    progress.update(|state| state.api_target_group_ids.clone_from(&target_groups));
    let name = balancer_name(&anchor);
    let node_groups = nodes_to_api::groups(&aws.security_groups(FRESH).await?, &anchor, Some(vpc));
    let node_groups = node_groups.into_iter().filter_map(|group| group.group_id);
    let balancer_spec = LoadBalancerSpec {
        name: name.clone(),
        vpc,
        public: spec.public_api,
        security_groups: [api_firewall_id].into_iter().chain(node_groups).collect(),
        subnets: spec.region.balancer_subnets(spec.public_api),
        tags: &tags,
    };
    let ports = [(PORTS[0], first), (PORTS[1], second)];
    load_balancer::ensure_with_listeners(aws, &balancer_spec, &ports, |balancer| {
        progress.update(|state| {
            load_balancer::arn_of(balancer).clone_into(&mut state.api_load_balancer_id);
            state.public_api = Some(load_balancer::is_public(balancer));
            balancer
                .dns_name()
                .unwrap_or_default()
                .clone_into(&mut state.api_address);
        });
    })
    .await?;
    tokio::try_join!(
        load_balancer::wait_active(aws, vpc, &name),
        Box::pin(instance_settings::restore(aws, &anchor)),
        Box::pin(integration::apply(aws, spec, &anchor, &tags))
    )?;
    update_tags(aws, spec, &anchor).await?;
    let Some(anchor) =
        anchors::owned(aws, ResourceKind::Cluster, &anchor.id, cx.ownership_id).await?
    else {
        return Err(Error::NotFound {
            object: format!("security group `{}` of cluster `{}`", anchor.id, spec.name),
            message: "it was deleted during this run. Plan again".to_owned(),
        });
    };
    let state = describe(aws, &anchor, FRESH).await?;
    let objects = drift::Objects::read(aws, &anchor, spec, &state).await?;
    Box::pin(user_tags::restore(aws, vpc, &objects.ids(), &spec.tags)).await?;
    cx.observer.observe(&state);
    Ok(state)
}

/// Finds or creates the nodes' security group, and tags it with the ownership ID. Its name is
/// unique in the VPC, so there is only one.
async fn ensure_anchor(
    aws: &Aws,
    spec: &ClusterSpec,
    cx: &ApplyContext<'_, ClusterState>,
    tags: &tags::Tags,
) -> Result<(AnchorResource, SecurityGroup)> {
    let group = if let Some(given) = cx.anchor {
        security_group::by_id(aws, &given.id, FRESH)
            .await?
            .ok_or_else(|| Error::NotFound {
                object: format!("security group `{}` of cluster `{}`", given.id, spec.name),
                message: "it was deleted during this run. Plan again".to_owned(),
            })?
    } else {
        let tags = tags::of_anchor(
            tags.clone(),
            ResourceKind::Cluster,
            &spec.name,
            cx.ownership_id,
        );
        let name = naming::nodes_security_group(&spec.scope, &spec.name);
        security_group::ensure(
            aws,
            &spec.region.network_id,
            &name,
            "Nodes of the cluster",
            &tags,
        )
        .await?
    };
    let Some(anchor) = anchors::from_security_group(&group) else {
        return Err(Error::NotOwned {
            object: format!("security group `{}`", group.group_id().unwrap_or_default()),
            message: format!(
                "it has the name that cluster `{}` needs, but not its tags: delete it",
                spec.name
            ),
        });
    };
    Ok((anchors::adopt(aws, anchor, cx.ownership_id).await?, group))
}

/// Updates the user's tags on all objects. The anchor comes last: once it has the new tags, all
/// objects have them.
async fn update_tags(aws: &Aws, spec: &ClusterSpec, anchor: &AnchorResource) -> Result<()> {
    let (changed, removed) = tags::difference(&anchor.tags, &spec.tags);
    if changed.is_empty() && removed.is_empty() {
        return Ok(());
    }
    let mut ids = Vec::new();
    let name = naming::api_security_group(&spec.scope, &spec.name);
    let vpc = &spec.region.network_id;
    let api = security_group::by_name(aws, vpc, &name, FRESH).await?;
    let node_groups = nodes_to_api::groups(&aws.security_groups(FRESH).await?, anchor, Some(vpc));
    ids.extend(
        api.into_iter()
            .chain(node_groups)
            .filter_map(|group| group.group_id),
    );
    // The machines have the user's tags too.
    for machine in machines::list(aws, &anchor.id, FRESH).await? {
        ids.push(machine.id);
    }
    ids.extend(groups::instance_ids(aws, anchor).await?);
    ids.extend(disk_images::objects(aws, &spec.scope, &spec.name).await?);
    let mut arns = Vec::new();
    arns.extend(
        load_balancer::by_name(aws, anchors::vpc_id(anchor), &balancer_name(anchor), FRESH)
            .await?
            .and_then(|b| b.load_balancer_arn),
    );
    for name in target_group_names(anchor) {
        arns.extend(
            load_balancer::target_group_by_name(aws, anchors::vpc_id(anchor), &name, FRESH)
                .await?
                .and_then(|g| g.target_group_arn),
        );
    }
    if !ids.is_empty() {
        tags::delete_ec2_tags(aws, &ids, &removed).await?;
        tags::set_ec2_tags(aws, &ids, &changed).await?;
    }
    tags::update_elb_tags(aws, &arns, &changed, &removed).await?;
    let removed: Vec<&str> = removed.iter().map(String::as_str).collect();
    anchors::update_tags(aws, ResourceKind::Cluster, &anchor.id, &changed, &removed).await
}

/// Deletes a cluster: machines and load balancer first, the anchor last. Objects that are still in
/// use are retried.
pub(crate) async fn delete(
    aws: &Aws,
    id: &str,
    ownership_id: &OwnershipId,
    volumes: VolumePolicy,
) -> Result<()> {
    let mut poll = Poll::new(DELETE_TIMEOUT, Duration::from_secs(10));
    loop {
        let Some(anchor) = anchors::owned(aws, ResourceKind::Cluster, id, ownership_id).await?
        else {
            return Ok(());
        };
        check_no_copies(aws, &anchor).await?;
        if delete_parts(aws, &anchor, volumes).await?
            && security_group::delete(aws, &anchor.id).await?
        {
            return Ok(());
        }
        poll.pause_or_timeout(
            &format!("security group `{id}` of cluster `{}`", anchor.name),
            "deleted (another resource may still use it)",
        )
        .await?;
    }
}

/// Fails if a copy of a node uses the nodes' security group. EC2 would not delete the group, and
/// the copy is not ours to delete.
async fn check_no_copies(aws: &Aws, anchor: &AnchorResource) -> Result<()> {
    let (copies, all) =
        tokio::try_join!(instances::copies(aws, anchor, FRESH), aws.instances(FRESH))?;
    let uses_group = |id: &str| {
        let instance = all
            .iter()
            .find(|instance| instance.instance_id() == Some(id));
        instance.is_some_and(|one| {
            one.security_groups()
                .iter()
                .any(|group| group.group_id() == Some(anchor.id.as_str()))
        })
    };
    let Some(copy) = copies.iter().find(|copy| uses_group(&copy.id)) else {
        return Ok(());
    };
    Err(Error::NotEmpty {
        object: format!(
            "security group `{}` of cluster `{}`",
            anchor.id, anchor.name
        ),
        message: format!(
            "instance `{}` is in it. The provider did not create this instance, which is a copy \
             of node `{}`. Terminate it, or move it to another security group",
            copy.id,
            copy.name()
        ),
    })
}

/// Deletes everything but the anchor, as far as possible. Returns `true` once all of it is gone.
async fn delete_parts(aws: &Aws, anchor: &AnchorResource, volumes: VolumePolicy) -> Result<bool> {
    let name = balancer_name(anchor);
    let target_group_names = target_group_names(anchor);
    let machines = async {
        let existing: Vec<String> = machines::list(aws, &anchor.id, FRESH)
            .await?
            .into_iter()
            .map(|m| m.id)
            .collect();
        tokio::try_join!(
            machines::terminate(aws, &existing),
            groups::delete_all(aws, anchor)
        )?;
        // Without the tag, the caller may have no permission for Secrets Manager.
        if crate::cluster_secrets::are_stored(anchor) {
            aws.delete_cluster_secrets(anchor).await?;
        }
        disk_images::delete_except(aws, &anchor.scope, &anchor.name, &BTreeSet::new()).await
    };
    let load_balancer =
        load_balancer::delete_all(aws, anchors::vpc_id(anchor), &name, &target_group_names);
    let ((), is_balancer_gone, ()) =
        tokio::try_join!(machines, load_balancer, token_issuer::delete(aws, anchor))?;
    if !is_balancer_gone || !Box::pin(integration::delete(aws, anchor, volumes)).await? {
        return Ok(false);
    }
    let all = aws.security_groups(FRESH).await?;
    let Some(nodes) = all
        .iter()
        .find(|group| group.group_id() == Some(anchor.id.as_str()))
    else {
        return Ok(true);
    };
    let name = naming::api_security_group(&anchor.scope, &anchor.name);
    let api = all
        .iter()
        .find(|group| group.vpc_id() == nodes.vpc_id() && group.group_name() == Some(name.as_str()))
        .cloned();
    let groups = api
        .into_iter()
        .chain(nodes_to_api::groups(&all, anchor, nodes.vpc_id()))
        .filter_map(|group| group.group_id);
    let deleted = try_join_all(groups.map(|id| async move {
        // A security group cannot be deleted while a rule of another group refers to it.
        let mut references: Vec<ExistingRule> = security_group::rules(nodes);
        references.retain(|existing| existing.rule.source == Source::Group(id.clone()));
        security_group::revoke(aws, &anchor.id, &references.iter().collect::<Vec<_>>()).await?;
        security_group::delete(aws, &id).await
    }))
    .await?;
    Ok(deleted.into_iter().all(|deleted| deleted))
}
