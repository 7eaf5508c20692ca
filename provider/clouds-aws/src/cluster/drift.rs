//! Compares the firewalls, the load balancer and the instances of a cluster with its spec.

use std::collections::BTreeSet;
use std::net::Ipv4Addr;

use aws_sdk_ec2::types::SecurityGroup;
use clouds::{
    AnchorResource, ClusterSpec, ClusterState, Error, Machine, ResourceKind, Result,
    api_target_drift,
};

use super::api::{PORTS, balancer_name};
use super::firewall::{INGRESS_NODE_PORTS, api_rules, node_address_rules, node_rules};
use super::{instance_settings, machines, nodes_to_api, service_rules};
use crate::client::Aws;
use crate::inventory::CACHED;
use crate::security_group::{self, Rule};
use crate::{anchors, integration, load_balancer, user_tags};

pub(crate) async fn drift(
    aws: &Aws,
    spec: &ClusterSpec,
    cluster: &ClusterState,
) -> Result<Vec<String>> {
    let anchor = anchors::find(aws, ResourceKind::Cluster, &cluster.anchor_id, CACHED).await?;
    let anchor = &anchor.ok_or_else(|| Error::NotFound {
        object: format!("security group `{}`", cluster.anchor_id),
        message: "it was deleted during this run. Plan again".to_owned(),
    })?;
    let objects = Objects::read(aws, anchor, spec, cluster).await?;
    let (firewalls, balancer, instances, roles) = tokio::try_join!(
        objects.firewall_drift(),
        objects.balancer_drift(),
        instance_settings::drift(aws, anchor),
        integration::spec_drift(aws, spec, anchor)
    )?;
    let lost = user_tags::lost(aws, anchors::vpc_id(anchor), &objects.ids(), &spec.tags).await?;
    let tags = lost
        .keys()
        .map(|id| format!("`{id}` has other tags"))
        .collect();
    Ok([firewalls, balancer, instances, roles, tags].concat())
}

pub(super) struct Objects<'a> {
    aws: &'a Aws,
    anchor: &'a AnchorResource,
    spec: &'a ClusterSpec,
    cluster: &'a ClusterState,
    machines: Vec<Machine>,
    /// The security groups of [`nodes_to_api`].
    address_groups: Vec<SecurityGroup>,
}

impl<'a> Objects<'a> {
    pub(super) async fn read(
        aws: &'a Aws,
        anchor: &'a AnchorResource,
        spec: &'a ClusterSpec,
        cluster: &'a ClusterState,
    ) -> Result<Self> {
        let groups = aws.security_groups(CACHED).await?;
        Ok(Self {
            aws,
            anchor,
            spec,
            cluster,
            machines: machines::list(aws, &anchor.id, CACHED).await?,
            address_groups: nodes_to_api::groups(&groups, anchor, anchor.network_id.as_deref()),
        })
    }

    fn balancer_groups(&self) -> Vec<String> {
        let others = self
            .address_groups
            .iter()
            .filter_map(|group| group.group_id.clone());
        others
            .chain([self.cluster.api_firewall_id.clone()])
            .collect()
    }

    /// Returns the IDs and ARNs of the objects besides the anchor.
    pub(super) fn ids(&self) -> Vec<String> {
        let mut ids = self.balancer_groups();
        ids.push(self.cluster.api_load_balancer_id.clone());
        ids.extend(self.cluster.api_target_group_ids.clone());
        ids.extend(self.machines.iter().map(|machine| machine.id.clone()));
        ids
    }

    async fn firewall_drift(&self) -> Result<Vec<String>> {
        let Self {
            aws,
            anchor,
            spec,
            cluster,
            ..
        } = *self;
        let mut drift = Vec::new();
        let none = BTreeSet::new();
        if let Some(api) = security_group::by_id(aws, &cluster.api_firewall_id, CACHED).await? {
            drift.extend(security_group::drift(
                &api,
                &api_rules(spec, &anchor.id),
                &none,
            ));
        }
        if let Some(nodes) = security_group::by_id(aws, &anchor.id, CACHED).await? {
            let mut desired = node_rules(spec, &anchor.id, &cluster.api_firewall_id);
            if let Some(ingress) = spec
                .region
                .ingress
                .as_ref()
                .filter(|_| cluster.allows_ingress)
            {
                desired
                    .extend(INGRESS_NODE_PORTS.map(|port| Rule::group(port, &ingress.firewall_id)));
            }
            let of_services = service_rules::list(aws, anchor, &nodes).await?;
            drift.extend(security_group::drift(&nodes, &desired, &of_services));
        }

        // An instance gets another public address when it is stopped and started.
        let mut addresses: Vec<Ipv4Addr> = self
            .machines
            .iter()
            .filter_map(|machine| machine.public_ip)
            .collect();
        addresses.extend(spec.region.nat_addresses.iter().filter(|_| spec.public_api));
        let desired = node_address_rules(&spec.kubernetes_api_allowed_cidrs, &addresses);
        let mut actual = BTreeSet::new();
        for group in &self.address_groups {
            drift.extend(security_group::drift(group, &none, &desired));
            actual.extend(
                security_group::rules(group)
                    .into_iter()
                    .map(|existing| existing.rule),
            );
        }
        if !desired.is_subset(&actual) {
            drift.push(
                "the API load balancer does not allow the public addresses of all nodes".to_owned(),
            );
        }
        Ok(drift)
    }

    async fn balancer_drift(&self) -> Result<Vec<String>> {
        let Self {
            aws,
            anchor,
            spec,
            cluster,
            ..
        } = *self;
        let balancer =
            load_balancer::by_name(aws, anchors::vpc_id(anchor), &balancer_name(anchor), CACHED)
                .await?;
        // `ClusterState::drift` has what is missing.
        let Some(balancer) = balancer else {
            return Ok(Vec::new());
        };
        let groups = &cluster.api_target_group_ids;
        let mut drift =
            load_balancer::drift(aws, &balancer, &self.balancer_groups(), &PORTS, groups).await?;
        for group in groups {
            let targets = load_balancer::registered(aws, std::slice::from_ref(group)).await?;
            let targets: Vec<String> = targets.into_keys().collect();
            drift.extend(api_target_drift(&self.machines, &targets));
        }
        let served: BTreeSet<&String> = balancer
            .availability_zones()
            .iter()
            .filter_map(|zone| zone.subnet_id.as_ref())
            .collect();
        let subnets = spec.region.balancer_subnets(spec.public_api);
        if served != subnets.iter().map(|subnet| &subnet.id).collect() {
            drift.push(format!(
                "`{}` serves other subnets",
                cluster.api_load_balancer_id
            ));
        }
        drift.dedup();
        Ok(drift)
    }
}
