//! Plans of `inferadb_region`.
//!
//! `config` has the checks that need only the configuration, `cloud` those that read the cloud,
//! `dns` those of DNS records, and `topology` those of private regions.
//! Checks pass while a value that they need is unknown. Terraform repeats them when it is known.

mod cloud;
mod config;
mod dns;
mod topology;

use clouds::{ResourceKind, Topology};
use tf_provider::{Diagnostic, Diagnostics, PlanContext, Value, path};

use self::config::cloud_region;
use super::dns_blocks;
use super::model::RegionModel;
use super::spec::topology;
use super::state::{region_id, replacement_key};
use crate::cidr;
use crate::firewall::ANYWHERE;
use crate::ids::RegionId;
use crate::ownership::{self, READY, ReplacementKey};
use crate::provider_data::ProviderData;
use crate::tags::check_all;
use crate::values::{same_elements, strings};

/// Checks the configuration on its own.
pub(super) fn validate(config: &RegionModel, diagnostics: &mut Diagnostics) {
    config::validate(config, diagnostics);
    config::check_capabilities(config, diagnostics);
    dns::validate(config, diagnostics);
}

/// Plans a new region.
pub(super) async fn create(
    cx: &PlanContext<ProviderData>,
    config: &RegionModel,
    plan: &mut RegionModel,
) -> Result<ReplacementKey, Diagnostics> {
    set_computed(&cx.provider_data, config, plan);
    check_all(
        &plan.tags_all,
        config::cloud(plan).into_iter().chain(dns::clouds(plan)),
    )?;
    for warning in dns::warnings(None, plan) {
        cx.warn(warning);
    }
    if let Some(rules) = config::excess_rules(None, plan) {
        rules
            .warn(cx, cloud_region(config).ok().flatten().as_ref())
            .await;
    }
    if config.topology.is_null() {
        plan.topology = Topology::Public.as_str().into();
    }
    if topology(plan) == Some(Topology::Public) {
        plan.nat_addresses = Value::Known(Vec::new());
    }
    plan.environment = cx.provider_data.environment().clone();
    let Some(cloud_region) = cloud_region(config)? else {
        return Ok(ReplacementKey::default());
    };
    if config.provider_region.is_null() {
        plan.provider_region = cloud_region.provider_region.as_str().into();
    }
    let (Some(environment), Some(name)) = (plan.environment.as_str(), plan.name.as_str()) else {
        return Ok(ReplacementKey::default());
    };
    let id = RegionId {
        environment: environment.to_owned(),
        cloud_region,
        name: name.to_owned(),
    };
    plan.id = id.to_string().into();
    cx.provider_data
        .planned
        .add_create(ResourceKind::Region, &id.to_string())?;
    if let Some(topology) = topology(plan) {
        let has_public_subnets = plan
            .network
            .known()
            .is_none_or(|network| !network.public_subnet_ids.is_null());
        cx.provider_data
            .planned
            .add_topology(&id, topology, has_public_subnets);
    }
    let cidr_block = config
        .cidr_block
        .as_str()
        .filter(|_| config.network.is_null())
        .and_then(|text| cidr::parse(text).ok());
    if let Some(cidr_block) = cidr_block
        && let Some((other, other_block)) = cx.provider_data.planned.add_network(&id, cidr_block)
    {
        return Err(Diagnostic::error("CIDR blocks overlap")
            .detail(format!(
                "`{cidr_block}` overlaps `{other_block}` of region `{}`, which this \
                 configuration creates in `{}` too. Choose another `cidr_block`.",
                other.name, id.cloud_region
            ))
            .at(path!("cidr_block"))
            .into());
    }

    let Some(connection) = cx
        .provider_data
        .connection_if_known(&id.cloud_region)
        .await?
    else {
        return Ok(ReplacementKey::default());
    };
    plan.account_id = connection.account_id.as_str().into();
    if config.network.is_null() {
        cloud::plan_zones(&connection, config, plan).await?;
        topology::check_size(cidr_block, plan)?;
    } else {
        cloud::plan_existing_network(cx, &connection, &id, plan).await?;
        keep_configured_network(config, plan)?;
    }
    if let Some(zones) = strings(&plan.zones) {
        cx.provider_data.planned.add_zones(&id, zones);
    }
    let anchors = cloud::anchors(&connection).await?;
    if let Some(cidr_block) = cidr_block {
        cloud::check_overlap(&connection, &id, cidr_block, &anchors).await?;
    }
    cloud::check_existing(cx, &connection, &id, plan, &anchors).await?;
    if !anchors.iter().any(|anchor| anchor.scope == id.scope()) {
        topology::check_quota(cx, &connection, &id, plan).await;
    }
    cloud::check_dns_zones(cx, &id, plan).await?;
    Ok(replacement_key(&id, plan))
}

/// Keeps the configured CIDR block and zones. A configuration that was generated from the state
/// repeats the values of its existing network.
fn keep_configured_network(config: &RegionModel, plan: &mut RegionModel) -> Result<(), Diagnostic> {
    if config.cidr_block.is_known() && config.cidr_block != plan.cidr_block {
        return Err(config::differs_from_network("cidr_block"));
    }
    if !config.cidr_block.is_null() {
        plan.cidr_block = config.cidr_block.clone();
    }
    if !config.zones.is_null() {
        plan.zones = config.zones.clone();
    }
    Ok(())
}

/// Plans the update or the replacement of a region.
pub(super) async fn update(
    cx: &PlanContext<ProviderData>,
    prior: &RegionModel,
    config: &RegionModel,
    plan: &mut RegionModel,
) -> Result<(), Diagnostics> {
    let id = prior.id.require("id")?;
    cx.provider_data
        .check_state_environment(id, &prior.environment)?;
    // `read` does this too, but Terraform does not call it with `-refresh=false`.
    cx.provider_data
        .planned
        .add_state(prior.ownership_id.require("ownership_id")?);
    set_computed(&cx.provider_data, config, plan);
    check_all(
        &plan.tags_all,
        config::cloud(plan).into_iter().chain(dns::clouds(plan)),
    )?;
    for warning in dns::warnings(Some(prior), plan) {
        cx.warn(warning);
    }
    if has_same_id(prior, config) && replacement_with_same_id(prior, config).is_none() {
        topology::plan_update(cx, prior, plan)?;
    }
    if !has_same_id(prior, config) {
        cx.provider_data
            .destructions
            .add_replacement(ResourceKind::Region, id, None)?;
    }
    plan_provider_region(cx, prior, config, plan)?;
    if let Some(rules) = config::excess_rules(Some(prior), plan) {
        rules
            .warn(cx, cloud_region(plan).ok().flatten().as_ref())
            .await;
    }
    plan_zones(cx, prior, config, plan);
    // Refuse before the checks below, which would wait for Route 53 while it is down.
    if plan != prior {
        cx.provider_data
            .safeguards
            .require_global_services("update a region")?;
    }
    if let Some(attribute) = replacement_with_same_id(prior, config) {
        cloud::check_unused(cx, prior, attribute).await?;
    } else if plan.dns != prior.dns
        && let Some(id) = region_id(prior).ok()
    {
        cloud::check_dns_zones(cx, &id, plan).await?;
    }
    // The apply creates what is missing.
    if prior.ingress_address.is_null() && prior.has_load_balancer() {
        plan.ingress_address = Value::unknown();
    }
    let subnets = prior
        .subnet_ids
        .known()
        .map_or(0, std::collections::BTreeMap::len);
    if config.network.is_null()
        && plan
            .zones
            .known()
            .is_none_or(|zones| zones.len() != subnets)
    {
        plan.subnet_ids = Value::unknown();
    }
    let public_subnets = prior
        .public_subnet_ids
        .known()
        .map(std::collections::BTreeMap::len);
    if config.network.is_null()
        && topology(plan) == Some(Topology::Private)
        && public_subnets != plan.zones.known().map(Vec::len)
    {
        plan.public_subnet_ids = Value::unknown();
    }
    Ok(())
}

/// Plans the deletion of a region.
pub(super) fn destroy(
    cx: &PlanContext<ProviderData>,
    prior: &RegionModel,
) -> Result<ReplacementKey, Diagnostics> {
    cx.provider_data
        .safeguards
        .require_global_services("delete a region")?;
    ownership::plan_destroy(cx, ResourceKind::Region, prior.id.require("id")?)?;
    Ok(ReplacementKey::default())
}

/// Sets the computed attributes to their values after the apply.
fn set_computed(provider: &ProviderData, config: &RegionModel, plan: &mut RegionModel) {
    plan.status = READY.into();
    plan.drift = Value::Known(Vec::new());
    let planned = plan.dns.known_mut().into_iter().flatten();
    for (planned, configured) in planned.zip(dns_blocks::all(config)) {
        if configured.provider_type.is_null() {
            planned.provider_type = config.provider_type.clone();
        }
    }
    plan.fqdn = dns_blocks::fqdn(&plan.dns);
    plan.tags_all = provider.tags_all(&plan.tags);
    match &config.network {
        Value::Null => {}
        Value::Unknown(_) => {
            plan.network_id = Value::unknown();
            plan.subnet_ids = Value::unknown();
        }
        Value::Known(network) => {
            plan.network_id = network.id.clone();
            plan.subnet_ids = network.subnet_ids.clone();
        }
    }
    if config.ingress_allowed_cidrs.is_null() {
        plan.ingress_allowed_cidrs = Value::Known(vec![ANYWHERE.into()]);
    }
    if config.ports.is_null()
        && let Some(cloud) = config::cloud(config)
    {
        plan.ports = match cloud.descriptor().ingress_ports {
            [] => Value::Null,
            ports => Value::Known(
                ports
                    .iter()
                    .map(|(port, host)| (port.to_string(), i64::from(*host).into()))
                    .collect(),
            ),
        };
    }
}

fn has_same_id(prior: &RegionModel, config: &RegionModel) -> bool {
    config.name == prior.name
        && config.provider_type == prior.provider_type
        && cloud_region(config).ok().flatten() == region_id(prior).ok().map(|id| id.cloud_region)
}

/// Returns the attribute whose change replaces the region, if the new region has the same `id`.
/// Terraform then does not replace the clusters and backup stores in it.
fn replacement_with_same_id(prior: &RegionModel, config: &RegionModel) -> Option<&'static str> {
    if !has_same_id(prior, config) {
        None
    } else if config.network != prior.network {
        Some("network")
    } else if config.cidr_block.is_known() && config.cidr_block != prior.cidr_block {
        Some("cidr_block")
    } else {
        let zones = strings(&config.zones)?;
        (!config.zones.is_null() && !same_elements(&zones, &strings(&prior.zones)?))
            .then_some("zones")
    }
}

/// Keeps `provider_region` as it is in the state if the configuration has another name for the same
/// region. Otherwise replaces the resource.
fn plan_provider_region(
    cx: &PlanContext<ProviderData>,
    prior: &RegionModel,
    config: &RegionModel,
    plan: &mut RegionModel,
) -> Result<(), Diagnostic> {
    if config.provider_region.is_null() {
        return Ok(());
    }
    // Another name or cloud replaces the resource anyway. Terraform then plans a create.
    if config.name != prior.name || config.provider_type != prior.provider_type {
        return Ok(());
    }
    let existing = prior
        .id
        .as_str()
        .and_then(|id| id.parse::<RegionId>().ok())
        .map(|id| id.cloud_region);
    if cloud_region(config)?.is_some_and(|planned| existing == Some(planned)) {
        plan.provider_region = prior.provider_region.clone();
    } else {
        cx.require_replace(path!("provider_region"));
    }
    Ok(())
}

/// Ignores the order of `zones`, and replaces the resource if the zones differ.
fn plan_zones(
    cx: &PlanContext<ProviderData>,
    prior: &RegionModel,
    config: &RegionModel,
    plan: &mut RegionModel,
) {
    if config.zones.is_null() {
        return;
    }
    if strings(&config.zones)
        .zip(strings(&prior.zones))
        .is_some_and(|(planned, existing)| same_elements(&planned, &existing))
    {
        plan.zones = prior.zones.clone();
    } else {
        cx.require_replace(path!("zones"));
    }
}
