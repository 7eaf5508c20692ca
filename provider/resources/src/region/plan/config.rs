//! Checks that need only the configuration.

use clouds::{CloudRegion, ProviderType, Topology};
use tf_provider::{Diagnostic, Diagnostics, Value, path};

use crate::firewall::{self, ExcessRules};
use crate::region::dns_blocks;
use crate::region::model::RegionModel;
use crate::region::spec::{existing_network, public_ingress, topology};
use crate::values::{same_elements, strings};
use crate::{capabilities, cidr};

/// Number of ports of the ingress load balancer.
const INGRESS_PORTS: usize = 2;

/// Returns the cloud in `provider_type`.
pub(super) fn cloud(config: &RegionModel) -> Option<ProviderType> {
    config
        .provider_type
        .as_str()
        .and_then(|name| name.parse().ok())
}

/// Refuses attributes that the cloud does not support.
pub(super) fn check_capabilities(config: &RegionModel, diagnostics: &mut Diagnostics) {
    let Some(cloud) = cloud(config) else { return };
    let supported = &cloud.descriptor().capabilities;
    diagnostics.extend(check_reserved(config, cloud));
    if let Some(text) = config
        .cidr_block
        .as_str()
        .filter(|text| cidr::parse(text).is_ok())
        && supported.load_balancers.is_supported()
        && let Err(problem) = crate::region::validators::network_size(text)
    {
        let error = Diagnostic::error("Invalid `cidr_block`").detail(problem);
        diagnostics.push(error.at(path!("cidr_block")));
    }
    if public_ingress(config) == Some(false)
        && let Some(network) = config
            .cidr_block
            .as_str()
            .and_then(|text| text.parse().ok())
        && let Some(cidrs) = firewall::allowed_cidrs(&config.ingress_allowed_cidrs)
    {
        diagnostics.extend(
            firewall::check_internal(cloud, network, &(path!("ingress_allowed_cidrs"), cidrs))
                .err(),
        );
    }
    for (support, is_set, attribute) in [
        (
            supported.dns,
            !dns_blocks::all(config).is_empty(),
            path!("dns"),
        ),
        (
            supported.zones,
            config.zones.known().is_some_and(|zones| zones.len() > 1),
            path!("zones"),
        ),
        (
            supported.existing_networks,
            !config.network.is_null(),
            path!("network"),
        ),
        (
            supported.private_topology,
            topology(config) == Some(Topology::Private),
            path!("topology"),
        ),
        (
            supported.private_topology,
            !config.single_nat_gateway.is_null(),
            path!("single_nat_gateway"),
        ),
        (
            supported.private_topology,
            !config.public_ingress.is_null(),
            path!("public_ingress"),
        ),
        (
            supported.firewall,
            firewall::is_restricted(&config.ingress_allowed_cidrs),
            path!("ingress_allowed_cidrs"),
        ),
        (
            supported.proxy_protocol,
            !config.ingress_proxy_protocol.is_null(),
            path!("ingress_proxy_protocol"),
        ),
        (
            supported.ingress_sizing,
            config.ingress_size_unit.is_known(),
            path!("ingress_size_unit"),
        ),
        (
            supported.ingress_sizing,
            config.ingress_idle_timeout_seconds.is_known(),
            path!("ingress_idle_timeout_seconds"),
        ),
        (
            supported.published_ports,
            !config.ports.is_null(),
            path!("ports"),
        ),
    ] {
        capabilities::check(cloud, support, [(is_set, attribute)], diagnostics);
    }
}

/// Checks combinations of attributes.
pub(super) fn validate(config: &RegionModel, diagnostics: &mut Diagnostics) {
    check_network(config, diagnostics);
    check_topology(config, diagnostics);
}

/// Requires either a new or an existing network.
fn check_network(config: &RegionModel, diagnostics: &mut Diagnostics) {
    if config.network.is_null() {
        if config.cidr_block.is_null() {
            diagnostics.push(
                Diagnostic::error("The region has no network")
                    .detail(
                        "Set `cidr_block` to create a network, or add a `network` block to use \
                         an existing one.",
                    )
                    .at(path!("cidr_block")),
            );
        }
        return;
    }
    if let Some(network) = existing_network(config)
        && let Some(zones) = strings(&config.zones).filter(|_| config.zones.is_known())
        && !same_elements(&zones, &network.subnet_ids.into_keys().collect::<Vec<_>>())
    {
        diagnostics.push(differs_from_network("zones"));
    }
}

pub(super) fn differs_from_network(attribute: &str) -> Diagnostic {
    Diagnostic::error(format!("`{attribute}` and `network` cannot be combined"))
        .detail(format!(
            "The existing network has another value. Remove `{attribute}`."
        ))
        .at(path!(attribute))
}

/// Refuses a network that the cloud keeps for itself.
fn check_reserved(config: &RegionModel, cloud: ProviderType) -> Option<Diagnostic> {
    let network = config.cidr_block.as_str()?;
    let name = format!("a block that `{cloud}` reserves");
    let region = cloud_region(config).ok().flatten();
    let problem = cloud
        .descriptor()
        .reserved_in(
            region
                .as_ref()
                .map(|region| region.provider_region.as_str()),
        )
        .into_iter()
        .find_map(|reserved| {
            cidr::check_disjoint(&[("`cidr_block`", network), (&name, reserved)]).err()
        })?;
    Some(
        Diagnostic::error("CIDR blocks overlap")
            .detail(problem)
            .at(path!("cidr_block")),
    )
}

/// Refuses attributes that the topology does not have.
fn check_topology(config: &RegionModel, diagnostics: &mut Diagnostics) {
    let is_public = topology(config) == Some(Topology::Public);
    if config.single_nat_gateway.known() == Some(&true)
        && (is_public || existing_network(config).is_some())
    {
        let reason = if is_public {
            "In a public region, nodes have public addresses."
        } else {
            "An existing network has its own routes."
        };
        diagnostics.push(
            Diagnostic::error("The region has no NAT gateways")
                .detail(format!("{reason} Remove `single_nat_gateway`."))
                .at(path!("single_nat_gateway")),
        );
    }
    if let Some(network) = existing_network(config) {
        let zones = network.subnet_ids.keys();
        let public_zones = network.public_subnet_ids.keys();
        let path = path!("network", "public_subnet_ids");
        if is_public && !network.public_subnet_ids.is_empty() {
            diagnostics.push(
                Diagnostic::error("`public_subnet_ids` is only for private regions")
                    .detail(
                        "In a public region, load balancers use `subnet_ids`. Remove \
                         `public_subnet_ids`, or set `topology = \"private\"`.",
                    )
                    .at(path),
            );
        } else if !network.public_subnet_ids.is_empty() && !zones.eq(public_zones) {
            diagnostics.push(
                Diagnostic::error("`public_subnet_ids` and `subnet_ids` have different zones")
                    .detail(
                        "A load balancer only reaches nodes in its own zones. Use the same zones \
                         in both.",
                    )
                    .at(path),
            );
        } else if !is_public
            && network.public_subnet_ids.is_empty()
            && public_ingress(config) == Some(true)
        {
            diagnostics.push(
                Diagnostic::error("There is no subnet for the public ingress load balancer")
                    .detail("Set `public_subnet_ids`, or remove `public_ingress`.")
                    .at(path!("public_ingress")),
            );
        }
    }
}

/// Returns the firewall rules of the ingress load balancer if the plan sets or changes them, and
/// they exceed the default quota.
pub(super) fn excess_rules(prior: Option<&RegionModel>, plan: &RegionModel) -> Option<ExcessRules> {
    if prior.is_some_and(|prior| prior.ingress_allowed_cidrs == plan.ingress_allowed_cidrs) {
        return None;
    }
    let cidrs = strings(&plan.ingress_allowed_cidrs)?;
    firewall::excess_rules(
        cloud(plan)?,
        &[(path!("ingress_allowed_cidrs"), cidrs)],
        INGRESS_PORTS,
    )
}

/// Returns the cloud region of the configuration, or `None` if it is unknown.
pub(super) fn cloud_region(config: &RegionModel) -> Result<Option<CloudRegion>, Diagnostic> {
    let Some(cloud) = config.provider_type.as_str() else {
        return Ok(None);
    };
    let provider_type: ProviderType = cloud.parse().map_err(|problem: String| {
        Diagnostic::error("Invalid `provider_type`")
            .detail(problem)
            .at(path!("provider_type"))
    })?;
    let only_region = provider_type.descriptor().only_region();
    let region = match &config.provider_region {
        Value::Unknown(_) => return Ok(None),
        Value::Known(region) => CloudRegion::named(provider_type, region).map_err(|problem| {
            Diagnostic::error("Invalid `provider_region`")
                .detail(problem)
                .at(path!("provider_region"))
        })?,
        Value::Null => {
            let Some(name) = only_region.or(config.name.as_str()) else {
                return Ok(None);
            };
            CloudRegion::named(provider_type, name).map_err(|problem| {
                Diagnostic::error("Unknown cloud region")
                    .detail(format!(
                        "`provider_region` is not set, so `name` selects the cloud region. \
                         {problem}\n\nTo keep this `name`, set `provider_region`."
                    ))
                    .at(path!("name"))
            })?
        }
    };
    Ok(Some(region))
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;
    use crate::ids::RegionId;
    use crate::region::import::new_state;

    fn region(name: &str, provider_region: Value<String>) -> RegionModel {
        let id: RegionId = "production/aws/us-east-1/nyc1".parse().unwrap();
        new_state(
            &RegionId {
                name: name.to_owned(),
                ..id
            },
            provider_region,
        )
    }

    #[test]
    fn a_region_can_reserve_a_block_that_is_free_in_others() {
        let is_refused = |name: &str, provider_region: Value<String>| {
            let config = RegionModel {
                provider_type: "digitalocean".into(),
                cidr_block: "10.10.16.0/20".into(),
                ..region(name, provider_region)
            };
            check_reserved(&config, ProviderType::DigitalOcean).is_some()
        };
        assert!(is_refused("nyc1", Value::Null));
        assert!(is_refused("blue", "nyc1".into()));
        assert!(!is_refused("nyc1", "nyc3".into()));
        assert!(!is_refused("nyc1", Value::unknown()));
    }

    #[test]
    fn the_cloud_region_comes_from_provider_region_or_the_name() {
        assert_eq!(
            cloud_region(&region("sfo1", Value::Null))
                .unwrap()
                .unwrap()
                .provider_region,
            "us-west-1"
        );
        assert_eq!(
            cloud_region(&region("blue", "lon1".into()))
                .unwrap()
                .unwrap()
                .provider_region,
            "eu-west-2"
        );
        assert_eq!(cloud_region(&region("blue", Value::unknown())), Ok(None));
        insta::assert_snapshot!(cloud_region(&region("blue", Value::Null)).unwrap_err(), @"
        name: Unknown cloud region: `provider_region` is not set, so `name` selects the cloud region. `blue` is not a known region of `aws`. Use a region such as `af-south-1`, or an alias: `nyc1` (us-east-1), `sfo1` (us-west-1), `lon1` (eu-west-2).

        To keep this `name`, set `provider_region`.
        ");
    }

    #[test]
    fn warns_about_too_many_cidr_blocks_once() {
        let with_cidrs = |count: usize| RegionModel {
            ingress_allowed_cidrs: Value::Known(
                (0..count)
                    .map(|number| format!("10.0.{number}.0/24").into())
                    .collect(),
            ),
            ..region("nyc1", Value::Null)
        };
        let plan = with_cidrs(31);
        assert_eq!(
            excess_rules(Some(&with_cidrs(30)), &plan).unwrap().count,
            62
        );
        let other_tags = RegionModel {
            tags_all: Value::Known(BTreeMap::new()),
            ..plan.clone()
        };
        assert_eq!(excess_rules(Some(&other_tags), &plan), None);
    }
}
