//! Converts the model to the region that the `clouds` crate creates.

use std::collections::BTreeMap;

use clouds::{BalancerSizing, ExistingNetwork, NetworkSpec, RegionSpec, Topology};
use ipnet::Ipv4Net;
use tf_provider::{Diagnostic, Value, path};

use super::dns_blocks;
use super::model::RegionModel;
use crate::cidr;
use crate::ids::RegionId;
use crate::values::{string_map, strings, unknown_at_apply};

/// Returns the planned region as its cloud expects it, without DNS records on other clouds.
pub(super) fn spec(id: &RegionId, plan: &RegionModel) -> Result<RegionSpec, Diagnostic> {
    let network = if plan.network.is_null() {
        let cidr_block = plan
            .cidr_block
            .as_str()
            .ok_or_else(|| unknown_at_apply("cidr_block"))?;
        NetworkSpec::New(parse_cidr(cidr_block, "cidr_block")?)
    } else {
        NetworkSpec::Existing(existing_network(plan).ok_or_else(|| unknown_at_apply("network"))?)
    };
    Ok(RegionSpec {
        scope: id.scope(),
        network,
        topology: topology(plan).ok_or_else(|| unknown_at_apply("topology"))?,
        single_nat_gateway: plan.single_nat_gateway.known() == Some(&true),
        public_ingress: public_ingress(plan).ok_or_else(|| unknown_at_apply("public_ingress"))?,
        zones: strings(&plan.zones).ok_or_else(|| unknown_at_apply("zones"))?,
        ingress_allowed_cidrs: allowed_cidrs(plan)?,
        ingress_proxy_protocol: plan.ingress_proxy_protocol.known() == Some(&true),
        ingress_sizing: sizing(plan)?,
        dns: dns_blocks::specs(&dns_blocks::own(plan))?,
        ports: ports(plan)?,
        tags: string_map(&plan.tags_all).ok_or_else(|| unknown_at_apply("tags_all"))?,
    })
}

fn sizing(plan: &RegionModel) -> Result<BalancerSizing, Diagnostic> {
    let number = |value: &Value<i64>, attribute, default| match value {
        Value::Null => Ok(default),
        value => value
            .known()
            .and_then(|number| u32::try_from(*number).ok())
            .ok_or_else(|| unknown_at_apply(attribute)),
    };
    let default = BalancerSizing::default();
    Ok(BalancerSizing {
        size_unit: number(
            &plan.ingress_size_unit,
            "ingress_size_unit",
            default.size_unit,
        )?,
        idle_timeout_seconds: number(
            &plan.ingress_idle_timeout_seconds,
            "ingress_idle_timeout_seconds",
            default.idle_timeout_seconds,
        )?,
    })
}

/// Returns the topology, or `None` if it is unknown. A configuration without one is public.
pub(super) fn topology(model: &RegionModel) -> Option<Topology> {
    if model.topology.is_null() {
        Some(Topology::Public)
    } else {
        Topology::from_name(model.topology.as_str()?)
    }
}

/// Returns whether the ingress load balancer has a public address, or `None` if that is unknown.
pub(super) fn public_ingress(model: &RegionModel) -> Option<bool> {
    if model.public_ingress.is_null() {
        return topology(model).map(|topology| topology == Topology::Public);
    }
    model.public_ingress.known().copied()
}

/// Returns the configured existing network, or `None` if there is none or a part of it is unknown.
pub(super) fn existing_network(plan: &RegionModel) -> Option<ExistingNetwork> {
    let network = plan.network.known()?;
    Some(ExistingNetwork {
        id: network.id.as_str()?.to_owned(),
        subnet_ids: string_map(&network.subnet_ids)?,
        public_subnet_ids: string_map(&network.public_subnet_ids)?,
    })
}

fn parse_cidr(text: &str, attribute: &str) -> Result<Ipv4Net, Diagnostic> {
    cidr::parse(text).map_err(|problem| {
        Diagnostic::error(format!("Invalid `{attribute}`"))
            .detail(problem)
            .at(path!(attribute))
    })
}

fn allowed_cidrs(plan: &RegionModel) -> Result<Vec<Ipv4Net>, Diagnostic> {
    let attribute = "ingress_allowed_cidrs";
    let cidrs = strings(&plan.ingress_allowed_cidrs).ok_or_else(|| unknown_at_apply(attribute))?;
    cidrs
        .iter()
        .map(|text| parse_cidr(text, attribute))
        .collect()
}

/// Returns the host's ports by port of the ingress load balancer.
fn ports(plan: &RegionModel) -> Result<BTreeMap<u16, u16>, Diagnostic> {
    if plan.ports.is_null() {
        return Ok(BTreeMap::new());
    }
    let ports = plan
        .ports
        .known()
        .ok_or_else(|| unknown_at_apply("ports"))?;
    let parse = |port: &String, host_port: &Value<i64>| {
        Some((port.parse().ok()?, u16::try_from(*host_port.known()?).ok()?))
    };
    ports
        .iter()
        .map(|(port, host_port)| parse(port, host_port).ok_or_else(|| unknown_at_apply("ports")))
        .collect()
}
