//! The tags by which controllers find the instances and subnets of a cluster (`tags.go` and
//! `findELBSubnets` in `pkg/providers/v1` of kubernetes/cloud-provider-aws). Of the security
//! groups, only the anchor has the cluster's tag: a node must have exactly one such group.

use aws_sdk_ec2::types::{Instance, Subnet};
use clouds::{AnchorResource, Machine, MachineStatus, RegionState, Result, Topology};

use crate::client::Aws;
use crate::cluster::instances;
use crate::inventory::FRESH;
use crate::tags::{self, Tags};

/// Tag of subnets for public load balancers.
const PUBLIC_ROLE: &str = "kubernetes.io/role/elb";
/// Tag of subnets for internal load balancers.
const INTERNAL_ROLE: &str = "kubernetes.io/role/internal-elb";
/// Value of the cluster's tag on objects that outlive it.
const SHARED: &str = "shared";

fn machines(instances: &[Instance], anchor: &AnchorResource) -> Vec<Machine> {
    let mut machines =
        instances::of_cluster_in(instances, &anchor.id, &anchor.scope, &anchor.name).machines;
    machines.retain(|machine| machine.status != MachineStatus::Terminated);
    machines
}

/// Tags the existing machines and the subnets of the region.
pub(super) async fn tag(
    aws: &Aws,
    instances: &[Instance],
    anchor: &AnchorResource,
    region: &RegionState,
    cluster_tag: &str,
) -> Result<()> {
    let all = aws.all_subnets(FRESH).await?;
    let machines = machines(instances, anchor);
    let untagged: Vec<String> = machines
        .into_iter()
        .filter(|machine| !machine.tags.contains_key(cluster_tag))
        .map(|machine| machine.id)
        .collect();
    tags::set_ec2_tags(
        aws,
        &untagged,
        &Tags::from([(cluster_tag.to_owned(), tags::OWNED.to_owned())]),
    )
    .await?;

    for (ids, set) in untagged_subnets(&all, region, cluster_tag) {
        tags::set_ec2_tags(aws, &ids, &set).await?;
    }
    Ok(())
}

/// Returns IDs of subnets, with the tags that they need.
pub(super) fn untagged_subnets(
    all: &[Subnet],
    region: &RegionState,
    cluster_tag: &str,
) -> Vec<(Vec<String>, Tags)> {
    let mut untagged = Vec::new();
    let role_of_nodes = if region.topology == Topology::Private {
        INTERNAL_ROLE
    } else {
        PUBLIC_ROLE
    };
    for (subnets, role) in [
        (&region.subnets, role_of_nodes),
        (&region.public_subnets, PUBLIC_ROLE),
    ] {
        let mut set = Tags::from([(cluster_tag.to_owned(), SHARED.to_owned())]);
        if !region.in_existing_network {
            set.insert(role.to_owned(), "1".to_owned());
        }
        let needs_tags = |id: &String| {
            let subnet = all.iter().find(|subnet| subnet.subnet_id() == Some(id));
            let existing = subnet.map_or_default(|subnet| tags::from_ec2(subnet.tags()));
            // Every cluster can use a subnet without a cluster tag. Adding the first such tag would
            // hide it from other clusters.
            let is_for_all = region.in_existing_network
                && !existing
                    .keys()
                    .any(|key| key.starts_with(tags::KUBERNETES_CLUSTER));
            !is_for_all && !set.keys().all(|key| existing.contains_key(key))
        };
        let ids: Vec<String> = subnets
            .iter()
            .map(|subnet| subnet.id.clone())
            .filter(needs_tags)
            .collect();
        untagged.push((ids, set));
    }
    untagged
}

/// Removes the cluster's tag from subnets, and from machines that still exist.
pub(super) async fn untag(aws: &Aws, anchor: &AnchorResource, cluster_tag: &str) -> Result<()> {
    let (instances, subnets) = tokio::try_join!(aws.instances(FRESH), aws.all_subnets(FRESH))?;
    let machines = machines(&instances, anchor);
    let subnets = subnets.iter().filter(|subnet| {
        subnet
            .tags()
            .iter()
            .any(|tag| tag.key() == Some(cluster_tag))
    });
    let ids: Vec<String> = subnets
        .filter_map(|subnet| subnet.subnet_id.clone())
        .chain(machines.into_iter().map(|machine| machine.id))
        .collect();
    tags::delete_ec2_tags(aws, &ids, &[cluster_tag]).await
}

/// Reports the objects of the cluster that have lost its tag.
pub(super) fn drift(
    instances: &[Instance],
    anchor: &AnchorResource,
    cluster_tag: &str,
) -> Vec<String> {
    let group = (!anchor.tags.contains_key(cluster_tag))
        .then(|| "the security group of the nodes".to_owned());
    let machines = machines(instances, anchor);
    let nodes = machines
        .iter()
        .filter(|machine| !machine.tags.contains_key(cluster_tag));
    let objects = group
        .into_iter()
        .chain(nodes.map(|machine| format!("node `{}`", machine.name())));
    objects
        .map(|object| format!("{object} does not have the tag `{cluster_tag}`"))
        .collect()
}
