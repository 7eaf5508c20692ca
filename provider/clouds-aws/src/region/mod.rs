//! Regions. The VPC is the anchor, or the security group of the ingress load balancer in an
//! existing VPC ([`existing`]).

mod dns;
mod egress;
mod existing;
pub(crate) mod external_records;
mod health_check;
mod hosted_zone;
mod ingress;
mod interfaces;
mod nat;
mod network;
mod parts;
mod record_changes;
mod record_sets;
mod records;
mod routes;
mod s3_endpoint;
mod state;
mod subnet_blocks;
mod vpc;

use std::time::Duration;

use clouds::Progress;
use clouds::check_no_members;
use clouds::{
    AnchorResource, ApplyContext, Error, NetworkSpec, OwnershipId, RegionSpec, RegionState,
    ResourceKind, Result, Topology,
};
use futures_util::future::try_join;
use tokio::time::Instant;

use self::ingress::{PORTS, balancer_name, target_group_names};
use self::state::describe;
pub(crate) use self::{
    existing::{check, free_subnet_addresses},
    hosted_zone::{dns_zone, hosted_zone},
    nat::address_quota,
    network::zones,
    state::read,
    vpc::cidr_blocks,
};
use super::call::{DELETE_TIMEOUT, Poll};
use super::client::Aws;
use super::inventory::FRESH;
use super::load_balancer::{self, LoadBalancerSpec, Port};
use super::{anchors, naming, security_group, tags, user_tags};

/// Time after which unmanaged objects in the network are reported instead of waited for.
const UNMANAGED_TIMEOUT: Duration = Duration::from_mins(5);

/// Creates or updates a region.
pub(crate) async fn apply(
    aws: &Aws,
    spec: &RegionSpec,
    cx: &ApplyContext<'_, RegionState>,
) -> Result<RegionState> {
    // Fail before anything is created.
    let records = hosted_zone::group(aws, &spec.dns).await?;
    let anchor = match &spec.network {
        NetworkSpec::New(cidr) => vpc::ensure_anchor(aws, spec, *cidr, cx).await?,
        NetworkSpec::Existing(network) => existing::ensure_anchor(aws, spec, network, cx).await?,
    };
    let vpc = anchors::vpc_id(&anchor);
    let progress = Progress::new(RegionState::default(), cx.observer);
    progress.update(|state| {
        state.anchor_id.clone_from(&anchor.id);
        vpc.clone_into(&mut state.network_id);
        state.in_existing_network = anchors::is_in_existing_vpc(&anchor);
        state.cidr = anchor.cidr;
        state.topology = anchors::topology(&anchor);
        state.tags = tags::user_tags(&anchor.tags);
    });

    let tags = tags::common(&spec.scope, &naming::region_name(&spec.scope), &spec.tags);
    let target_group_names = target_group_names(&anchor);
    let network = async {
        let subnets = match &spec.network {
            NetworkSpec::New(cidr) => network::ensure(aws, spec, *cidr, &anchor).await?,
            NetworkSpec::Existing(_) => existing::require_subnets(aws, &anchor).await?,
        };
        progress.update(|state| {
            state.subnets.clone_from(&subnets.nodes);
            state.public_subnets.clone_from(&subnets.public);
        });
        Ok::<_, Error>(subnets)
    };
    let [http, https] = PORTS.map(|port| Port {
        proxy_protocol: spec.ingress_proxy_protocol,
        ..port
    });
    let (subnets, security_group, first, second) = tokio::try_join!(
        network,
        ingress::ensure_security_group(aws, spec, &anchor, &tags),
        load_balancer::ensure_target_group(aws, &target_group_names[0], http, vpc, &tags),
        load_balancer::ensure_target_group(aws, &target_group_names[1], https, vpc, &tags),
    )?;
    let security_group_id = security_group.group_id().unwrap_or_default();
    let target_groups = vec![first.clone(), second.clone()];
    let name = balancer_name(&anchor);
    let in_public_subnets = spec.public_ingress && anchors::topology(&anchor) == Topology::Private;
    let balancer_spec = LoadBalancerSpec {
        name: name.clone(),
        vpc,
        public: spec.public_ingress,
        security_groups: vec![security_group_id.to_owned()],
        subnets: if in_public_subnets {
            &subnets.public
        } else {
            &subnets.nodes
        },
        tags: &tags,
    };
    let ports = [(http, first), (https, second)];
    let ingress = async {
        load_balancer::ensure_with_listeners(aws, &balancer_spec, &ports, |balancer| {
            progress.update(|state| {
                state.ingress = Some(ingress::state(balancer, security_group_id, &target_groups));
            });
        })
        .await?;
        // Route 53 rejects aliases of load balancers that are still provisioned.
        let balancer = load_balancer::wait_active(aws, vpc, &name).await?;
        dns::ensure(aws, spec, &anchor, &records, &balancer).await
    };
    try_join(ingress, egress::ensure(aws, spec, &anchor, &subnets)).await?;
    update_tags(aws, spec, &anchor).await?;
    vpc::delete_duplicates(aws, spec, &anchor.id).await?;
    // Another apply may have adopted the region in the meantime.
    let Some(anchor) =
        anchors::owned(aws, ResourceKind::Region, &anchor.id, cx.ownership_id).await?
    else {
        return Err(Error::NotFound {
            object: description(&anchor),
            message: "it was deleted during this run. Plan again".to_owned(),
        });
    };
    let state = describe(aws, &anchor, FRESH).await?;
    let ids = state::object_ids(aws, &anchor, &state).await?;
    Box::pin(user_tags::restore(aws, vpc, &ids, &spec.tags)).await?;
    cx.observer.observe(&state);
    Ok(state)
}

/// Updates the user's tags on all objects. The anchor comes last: once it has the new tags, all
/// objects have them.
async fn update_tags(aws: &Aws, spec: &RegionSpec, anchor: &AnchorResource) -> Result<()> {
    let (changed, removed) = tags::difference(&anchor.tags, &spec.tags);
    if changed.is_empty() && removed.is_empty() {
        return Ok(());
    }
    let mut ids = Vec::new();
    if !anchors::is_in_existing_vpc(anchor) {
        ids = parts::ids(&parts::read(aws, anchor, FRESH).await?);
        ids.extend(egress::ids(aws, anchor).await?);
        let group = security_group::by_name(
            aws,
            &anchor.id,
            &naming::ingress_security_group(&spec.scope),
            FRESH,
        )
        .await?;
        ids.extend(group.and_then(|group| group.group_id().map(str::to_owned)));
    }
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
    anchors::update_tags(aws, ResourceKind::Region, &anchor.id, &changed, &removed).await
}

/// Deletes a region. Objects that are still in use are retried until nothing is left.
pub(crate) async fn delete(aws: &Aws, id: &str, ownership_id: &OwnershipId) -> Result<()> {
    let mut poll = Poll::new(DELETE_TIMEOUT, Duration::from_secs(10));
    let started = Instant::now();
    let mut logged_cause: Option<String> = None;
    loop {
        let Some(anchor) = anchors::owned(aws, ResourceKind::Region, id, ownership_id).await?
        else {
            return Ok(());
        };
        check_no_clusters(aws, &anchor).await?;
        let in_existing_vpc = anchors::is_in_existing_vpc(&anchor);
        if delete_parts(aws, &anchor).await? {
            let is_gone = if in_existing_vpc {
                security_group::delete(aws, id).await?
            } else {
                vpc::delete(aws, id).await?
            };
            if is_gone {
                return Ok(());
            }
        }
        let in_time = poll.pause().await;
        if !in_existing_vpc && let Some(cause) = interfaces::unmanaged(aws, id).await? {
            if started.elapsed() > UNMANAGED_TIMEOUT {
                return Err(Error::NotEmpty {
                    object: format!("network `{id}`"),
                    message: cause,
                });
            }
            // Log the cause, so that the user can remove these objects while the provider waits.
            if logged_cause.as_ref() != Some(&cause) {
                tracing::warn!(network = id, cause, "the network cannot be deleted yet");
                logged_cause = Some(cause);
            }
        }
        if !in_time {
            return Err(Error::Timeout {
                object: description(&anchor),
                awaited: "deleted (resources that the provider did not create may be in it, or use it)",
                seconds: DELETE_TIMEOUT.as_secs(),
            });
        }
    }
}

/// Describes the anchor for messages.
fn description(anchor: &AnchorResource) -> String {
    let kind = if anchors::is_in_existing_vpc(anchor) {
        "security group"
    } else {
        "network"
    };
    format!("{kind} `{}`", anchor.id)
}

/// Fails if the region contains clusters. In an existing VPC, there can be clusters of other
/// regions.
async fn check_no_clusters(aws: &Aws, anchor: &AnchorResource) -> Result<()> {
    let groups = aws.security_groups(FRESH).await?;
    let in_network = groups
        .iter()
        .filter(|group| group.vpc_id() == Some(anchors::vpc_id(anchor)));
    let clusters = in_network.filter_map(anchors::from_security_group);
    let clusters: Vec<AnchorResource> = clusters
        .filter(|cluster| !anchors::is_in_existing_vpc(anchor) || cluster.scope == anchor.scope)
        .collect();
    check_no_members(&anchor.name, &clusters)
}

/// Deletes everything but the anchor, as far as possible. Returns `true` once all of it is gone.
async fn delete_parts(aws: &Aws, anchor: &AnchorResource) -> Result<bool> {
    let name = balancer_name(anchor);
    let target_group_names = target_group_names(anchor);
    let delete_balancer =
        load_balancer::delete_all(aws, anchors::vpc_id(anchor), &name, &target_group_names);
    let ((), is_balancer_gone) = try_join(dns::delete(aws, anchor), delete_balancer).await?;
    if !is_balancer_gone || anchors::is_in_existing_vpc(anchor) {
        return Ok(is_balancer_gone);
    }
    let group = security_group::by_name(
        aws,
        &anchor.id,
        &naming::ingress_security_group(&anchor.scope),
        FRESH,
    )
    .await?;
    let delete_group = async {
        match group.as_ref().and_then(|group| group.group_id()) {
            Some(id) => security_group::delete(aws, id).await,
            None => Ok(true),
        }
    };
    let (is_group_gone, is_network_gone) =
        try_join(delete_group, network::delete(aws, anchor)).await?;
    Ok(is_group_gone && is_network_gone)
}
