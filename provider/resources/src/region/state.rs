//! Converts the region in the cloud to the model.

use std::collections::BTreeMap;

use clouds::{BalancerSizing, ExistingNetwork, OwnershipId, RegionState, Subnet, Topology};
use tf_provider::{Diagnostic, Value};

use super::model::{Network, RegionModel};
use super::spec::{existing_network, topology};
use crate::cidr;
use crate::ids::{IdError, RegionId};
use crate::ownership::{READY, ReplacementKey};
use crate::tags;
use crate::values::{list_value, non_empty, same_elements, strings};

/// Returns the state during and after an apply: the plan, with the values that come from the cloud.
pub(super) fn applied(
    plan: &RegionModel,
    existing: &RegionState,
    ownership_id: &OwnershipId,
    status: &str,
) -> RegionModel {
    RegionModel {
        ownership_id: ownership_id.0.as_str().into(),
        status: status.into(),
        drift: Value::Known(Vec::new()),
        cidr_block: if plan.cidr_block.is_known() {
            plan.cidr_block.clone()
        } else {
            cidr_block(plan, existing)
        },
        network_id: non_empty(&existing.network_id),
        subnet_ids: subnet_ids(&existing.subnets),
        public_subnet_ids: if plan.public_subnet_ids.is_unknown() {
            subnet_ids(&existing.public_subnets)
        } else {
            plan.public_subnet_ids.clone()
        },
        nat_addresses: if plan.nat_addresses.is_unknown() {
            list_value(&existing.nat_addresses)
        } else {
            plan.nat_addresses.clone()
        },
        ingress_address: ingress_address(existing),
        ..plan.clone()
    }
}

/// Returns the state after a refresh: the previous state, updated from the cloud. The caller adds
/// the DNS records, which can be on several clouds.
pub(super) fn refreshed(state: &RegionModel, existing: &RegionState, status: &str) -> RegionModel {
    let mut drift = existing.drift.clone();
    if status == READY && existing.ingress.is_none() && state.has_load_balancer() {
        drift.push("the ingress load balancer is missing".to_owned());
    }
    let is_public = existing.topology == Topology::Public;
    let public_ingress = existing
        .ingress
        .as_ref()
        .map_or(is_public, |ingress| ingress.public);
    RegionModel {
        status: status.into(),
        drift: list_value(&drift),
        topology: existing.topology.as_str().into(),
        single_nat_gateway: refreshed_flag(
            &state.single_nat_gateway,
            existing.single_nat_gateway,
            false,
        ),
        public_ingress: refreshed_flag(&state.public_ingress, public_ingress, is_public),
        nat_addresses: list_value(&existing.nat_addresses),
        network_id: non_empty(&existing.network_id),
        network: refreshed_network(state, existing),
        cidr_block: cidr_block(state, existing),
        subnet_ids: subnet_ids(&existing.subnets),
        public_subnet_ids: subnet_ids(&existing.public_subnets),
        ingress_address: ingress_address(existing),
        ingress_allowed_cidrs: refreshed_cidrs(state, existing),
        ingress_proxy_protocol: refreshed_proxy_protocol(state, existing),
        ingress_size_unit: refreshed_sizing(&state.ingress_size_unit, existing, |it| it.size_unit),
        ingress_idle_timeout_seconds: refreshed_sizing(
            &state.ingress_idle_timeout_seconds,
            existing,
            |it| it.idle_timeout_seconds,
        ),
        ports: refreshed_ports(state, existing),
        tags_all: tags::refresh(&state.tags_all, &existing.tags),
        ..state.clone()
    }
}

/// Keeps null in the state if it means the same.
fn refreshed_flag(state: &Value<bool>, existing: bool, default: bool) -> Value<bool> {
    if state.is_null() && existing == default {
        Value::Null
    } else {
        existing.into()
    }
}

fn cidr_block(model: &RegionModel, existing: &RegionState) -> Value<String> {
    existing
        .cidr
        .map_or_else(|| model.cidr_block.clone(), |cidr| cidr.to_string().into())
}

/// Keeps the network in the state, because it cannot change. An import has none.
fn refreshed_network(state: &RegionModel, existing: &RegionState) -> Value<Network> {
    if !state.network.is_null() || !existing.in_existing_network {
        return state.network.clone();
    }
    Value::Known(Network {
        id: existing.network_id.as_str().into(),
        subnet_ids: subnet_ids(&existing.subnets),
        public_subnet_ids: if existing.public_subnets.is_empty() {
            Value::Null
        } else {
            subnet_ids(&existing.public_subnets)
        },
    })
}

/// Keeps the order in the state if the CIDR blocks are the same.
fn refreshed_cidrs(state: &RegionModel, existing: &RegionState) -> Value<Vec<Value<String>>> {
    let Some(ingress) = &existing.ingress else {
        // After an import, nothing else would set the default.
        if state.ingress_allowed_cidrs.is_null() && !state.has_load_balancer() {
            return list_value(&[crate::firewall::ANYWHERE]);
        }
        return state.ingress_allowed_cidrs.clone();
    };
    let cidrs: Vec<String> = ingress
        .allowed_cidrs
        .iter()
        .map(ToString::to_string)
        .collect();
    if strings(&state.ingress_allowed_cidrs)
        .is_some_and(|previous| same_elements(&previous, &cidrs))
    {
        return state.ingress_allowed_cidrs.clone();
    }
    list_value(&cidrs)
}

fn refreshed_proxy_protocol(state: &RegionModel, existing: &RegionState) -> Value<bool> {
    let Some(ingress) = &existing.ingress else {
        return state.ingress_proxy_protocol.clone();
    };
    refreshed_flag(&state.ingress_proxy_protocol, ingress.proxy_protocol, false)
}

/// Keeps null in the state for the default.
fn refreshed_sizing(
    state: &Value<i64>,
    existing: &RegionState,
    field: fn(BalancerSizing) -> u32,
) -> Value<i64> {
    let sizing = existing.ingress.as_ref().and_then(|ingress| ingress.sizing);
    match sizing.map(field) {
        Some(number) if state.is_known() || number != field(BalancerSizing::default()) => {
            i64::from(number).into()
        }
        _ => state.clone(),
    }
}

fn refreshed_ports(
    state: &RegionModel,
    existing: &RegionState,
) -> Value<BTreeMap<String, Value<i64>>> {
    match &existing.ingress {
        Some(ingress) if !ingress.ports.is_empty() => Value::Known(
            ingress
                .ports
                .iter()
                .map(|(port, host_port)| (port.to_string(), i64::from(*host_port).into()))
                .collect(),
        ),
        _ => state.ports.clone(),
    }
}

/// Returns the key of a region in a plan or in the state.
pub(super) fn replacement_key(id: &RegionId, model: &RegionModel) -> ReplacementKey {
    // With unknown values, the plan cannot keep an existing region.
    let Some(topology) = topology(model) else {
        return ReplacementKey::default();
    };
    let topology = ("topology", topology.as_str().to_owned());
    if let Some(ExistingNetwork {
        id: network,
        subnet_ids,
        public_subnet_ids,
    }) = existing_network(model)
    {
        let subnets: Vec<String> = subnet_ids
            .into_values()
            .chain(public_subnet_ids.into_values())
            .collect();
        return ReplacementKey::new(
            &id.to_string(),
            [
                topology,
                ("network", network),
                ("subnets", subnets.join(",")),
            ],
        );
    }
    let zones = strings(&model.zones).map(|mut zones| {
        zones.sort();
        zones.join(",")
    });
    match (model.cidr_block.as_str(), zones) {
        (Some(cidr_block), Some(zones)) => ReplacementKey::new(
            &id.to_string(),
            [
                topology,
                ("cidr_block", cidr_block.to_owned()),
                ("zones", zones),
            ],
        ),
        _ => ReplacementKey::default(),
    }
}

/// Returns a sentence that says why an unfinished region does not fit the plan, if it does not.
/// Unknown values fit.
pub(super) fn mismatch(plan: &RegionModel, existing: &RegionState) -> Option<String> {
    if let Some(planned) = topology(plan).filter(|planned| *planned != existing.topology) {
        return Some(format!(
            "The topology of the region is `{}`, but `topology` is `{}`.",
            existing.topology.as_str(),
            planned.as_str()
        ));
    }
    if existing.in_existing_network || plan.network.is_known() {
        let by_zone = |subnets: &[Subnet]| {
            subnets
                .iter()
                .map(|subnet| (subnet.zone.clone(), subnet.id.clone()))
                .collect()
        };
        let used = ExistingNetwork {
            id: existing.network_id.clone(),
            subnet_ids: by_zone(&existing.subnets),
            public_subnet_ids: by_zone(&existing.public_subnets),
        };
        let fits = existing.in_existing_network
            && !plan.network.is_null()
            && existing_network(plan).is_none_or(|planned| planned == used);
        return (!fits).then(|| {
            format!(
                "The region uses network `{}` or subnets that the plan does not.",
                existing.network_id
            )
        });
    }
    let planned = plan
        .cidr_block
        .as_str()
        .and_then(|text| cidr::parse(text).ok());
    if let (Some(planned), Some(existing)) = (planned, existing.cidr)
        && planned != existing
    {
        return Some(format!(
            "The existing network has the CIDR block `{existing}`, but `cidr_block` is \
             `{planned}`."
        ));
    }
    let zones = strings(&plan.zones).filter(|zones| !zones.is_empty())?;
    let subnet = existing
        .subnets
        .iter()
        .find(|subnet| !zones.contains(&subnet.zone))?;
    Some(format!(
        "The existing network has a subnet in zone `{}`, which is not in `zones`.",
        subnet.zone
    ))
}

/// Parses the `id` of a region in the state or in an applied plan.
pub(super) fn region_id(state: &RegionModel) -> Result<RegionId, Diagnostic> {
    let id = state.id.require("id")?;
    id.parse().map_err(|error: IdError| {
        Diagnostic::error("The region in the state has an invalid ID").detail(format!(
            "{error} Remove the region from the state, and import it again."
        ))
    })
}

fn ingress_address(existing: &RegionState) -> Value<String> {
    existing
        .ingress
        .as_ref()
        .map_or(Value::Null, |ingress| non_empty(&ingress.address))
}

fn subnet_ids(subnets: &[Subnet]) -> Value<BTreeMap<String, Value<String>>> {
    Value::Known(
        subnets
            .iter()
            .map(|subnet| (subnet.zone.clone(), subnet.id.as_str().into()))
            .collect(),
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::region::spec::public_ingress;

    fn existing(cidr_block: &str, zones: &[&str]) -> RegionState {
        let subnet = |zone: &&str| Subnet {
            id: format!("subnet-{zone}"),
            zone: (*zone).into(),
            cidr: "10.10.0.0/20".parse().unwrap(),
        };
        RegionState {
            network_id: "vpc-1".into(),
            cidr: Some(cidr_block.parse().unwrap()),
            subnets: zones.iter().map(subnet).collect(),
            ..RegionState::default()
        }
    }

    #[test]
    fn an_unfinished_network_fits_if_the_plan_only_adds_to_it() {
        let plan = RegionModel {
            cidr_block: "10.10.0.0/16".into(),
            zones: Value::Known(vec!["us-east-1a".into(), "us-east-1b".into()]),
            ..RegionModel::default()
        };
        let mismatch_with_plan = |existing: &RegionState| mismatch(&plan, existing);
        assert_eq!(mismatch_with_plan(&existing("10.10.0.0/16", &[])), None);
        assert_eq!(
            mismatch_with_plan(&existing("10.10.0.0/16", &["us-east-1b"])),
            None
        );
        insta::assert_snapshot!(
            mismatch_with_plan(&existing("10.20.0.0/16", &[])).unwrap(),
            @"The existing network has the CIDR block `10.20.0.0/16`, but `cidr_block` is `10.10.0.0/16`."
        );
        insta::assert_snapshot!(
            mismatch_with_plan(&existing("10.10.0.0/16", &["us-east-1c"])).unwrap(),
            @"The existing network has a subnet in zone `us-east-1c`, which is not in `zones`."
        );
        let unknown = RegionModel {
            cidr_block: Value::unknown(),
            zones: Value::unknown(),
            ..RegionModel::default()
        };
        assert_eq!(
            mismatch(&unknown, &existing("10.20.0.0/16", &["us-east-1c"])),
            None
        );
    }

    #[test]
    fn an_unfinished_region_fits_only_the_same_existing_network() {
        let in_existing = |network: &str| RegionState {
            in_existing_network: true,
            network_id: network.to_owned(),
            ..existing("10.10.0.0/16", &["us-east-1a"])
        };
        let plan = |network: Value<Network>| RegionModel {
            network,
            ..RegionModel::default()
        };
        let subnet_ids =
            Value::Known([("us-east-1a".to_owned(), "subnet-us-east-1a".into())].into());
        let planned = plan(Value::Known(Network {
            id: "vpc-1".into(),
            subnet_ids,
            public_subnet_ids: Value::Null,
        }));
        assert_eq!(mismatch(&planned, &in_existing("vpc-1")), None);
        assert_eq!(
            mismatch(&plan(Value::unknown()), &in_existing("vpc-1")),
            None
        );
        for (plan, existing) in [
            (&planned, in_existing("vpc-2")),
            (&planned, existing("10.10.0.0/16", &["us-east-1a"])),
            (&plan(Value::Null), in_existing("vpc-1")),
        ] {
            assert!(mismatch(plan, &existing).is_some(), "{existing:?}");
        }
    }

    #[test]
    fn the_proxy_protocol_stays_null_until_it_is_enabled() {
        let refresh = |ingress_proxy_protocol: Value<bool>, proxy_protocol: bool| {
            let ingress = Some(clouds::IngressState {
                proxy_protocol,
                ..clouds::IngressState::default()
            });
            let state = RegionModel {
                ingress_proxy_protocol,
                ..RegionModel::default()
            };
            refreshed_proxy_protocol(
                &state,
                &RegionState {
                    ingress,
                    ..RegionState::default()
                },
            )
        };
        assert_eq!(refresh(Value::Null, false), Value::Null);
        assert_eq!(refresh(Value::Null, true), Value::Known(true));
        assert_eq!(refresh(Value::Known(true), false), Value::Known(false));
    }

    #[test]
    fn the_topology_defaults_to_public() {
        let state = |topology: Value<String>| RegionModel {
            topology,
            ..RegionModel::default()
        };
        assert_eq!(
            (
                topology(&state(Value::Null)),
                public_ingress(&state(Value::Null))
            ),
            (Some(Topology::Public), Some(true))
        );
        let private = state("private".into());
        assert_eq!(
            (topology(&private), public_ingress(&private)),
            (Some(Topology::Private), Some(false))
        );
        assert_eq!(public_ingress(&state(Value::unknown())), None);
        assert!(mismatch(&private, &existing("10.10.0.0/16", &[])).is_some());
        let refreshed = refreshed(&state(Value::Null), &existing("10.10.0.0/16", &[]), READY);
        assert_eq!(
            (refreshed.single_nat_gateway, refreshed.public_ingress),
            (Value::Null, Value::Null)
        );
    }
}
