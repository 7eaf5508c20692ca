//! Checks that read the cloud.

use clouds::{AnchorResource, MachineType, RegionState, ResourceKind};
use futures_util::future::try_join_all;
use ipnet::Ipv4Net;
use tf_provider::{Diagnostic, Diagnostics, PlanContext, Value, path};

use crate::cidr;
use crate::diagnostics;
use crate::ids::RegionId;
use crate::ownership::{self, AdoptionOutcome, Decision};
use crate::provider_data::{Connection, ProviderData};
use crate::region::delete::{list_finished, members};
use crate::region::dns_blocks;
use crate::region::model::RegionModel;
use crate::region::spec::{existing_network, topology};
use crate::region::state::{mismatch, region_id};

/// Number of zones by default.
const DEFAULT_ZONES: usize = 3;

/// Refuses to replace a region that has clusters or backup stores, because its delete would fail.
pub(super) async fn check_unused(
    cx: &PlanContext<ProviderData>,
    prior: &RegionModel,
    attribute: &str,
) -> Result<(), Diagnostics> {
    let id = region_id(prior)?;
    let Some(connection) = cx
        .provider_data
        .connection_if_known(&id.cloud_region)
        .await?
    else {
        return Ok(());
    };
    let failed = |error: clouds::Error| {
        diagnostics::read_error("Cannot list the resources in the region", &error)
    };
    let ownership_id = prior.ownership_id.require("ownership_id")?;
    let anchor = ownership::owned_region(
        &*connection.cloud,
        &id.scope(),
        ownership_id,
        prior.network_id.as_str(),
    )
    .await;
    let Some(anchor) = anchor.map_err(failed)? else {
        return Ok(());
    };
    let members = members(&*connection.cloud, &anchor).await.map_err(failed)?;
    let Some(existing) = list_finished(&members) else {
        return Ok(());
    };
    Err(Diagnostic::error(format!(
        "Region `{}` is in use and cannot be replaced",
        id.name
    ))
    .detail(format!(
        "A change of `{attribute}` replaces the region, but it contains {existing}. Nothing \
         was changed.\n\nDestroy these resources first, or restore `{attribute}`. If no state \
         manages them, import them to destroy them."
    ))
    .at(path!(attribute))
    .into())
}

/// Warns if a DNS zone does not exist. The same apply can still create it.
pub(super) async fn check_dns_zones(
    cx: &PlanContext<ProviderData>,
    id: &RegionId,
    plan: &RegionModel,
) -> Result<(), Diagnostic> {
    for ((_, zone), (index, block)) in dns_blocks::zones(plan) {
        let location = dns_blocks::location(plan, block);
        let location = location.as_ref().unwrap_or(&id.cloud_region);
        if let Some(connection) = cx.provider_data.connection_if_known(location).await?
            && let Some(dns) = connection.cloud.dns()
            && let Err(clouds::Error::NotFound { message, .. }) = dns.check_dns_zone(zone).await
        {
            cx.warn(
                Diagnostic::warning(format!("The DNS zone `{zone}` does not exist yet"))
                    .detail(format!("Without it, the apply will fail: {message}."))
                    .at(path!("dns", [index], "zone")),
            );
        }
    }
    Ok(())
}

/// Sets the default zones, or checks the configured ones.
pub(super) async fn plan_zones(
    connection: &Connection,
    config: &RegionModel,
    plan: &mut RegionModel,
) -> Result<(), Diagnostics> {
    let available =
        connection.cloud.zones().await.map_err(|error| {
            diagnostics::read_error("Cannot list the cloud region's zones", &error)
        })?;
    match &config.zones {
        Value::Null => {
            let types = named_machine_types(connection).await?;
            plan.zones = Value::Known(
                default_zones(available, &types)
                    .into_iter()
                    .map(Value::Known)
                    .collect(),
            );
            Ok(())
        }
        Value::Unknown(_) => Ok(()),
        Value::Known(zones) => {
            let error = |(index, zone): (usize, &Value<String>)| {
                let zone = zone
                    .as_str()
                    .filter(|zone| !available.iter().any(|available| available == zone))?;
                let list: Vec<String> = available.iter().map(|zone| format!("`{zone}`")).collect();
                Some(
                    Diagnostic::error(format!("Zone `{zone}` does not exist"))
                        .detail(format!(
                            "`{}` has the zones {}.",
                            connection.cloud.cloud_region(),
                            list.join(", ")
                        ))
                        .at(path!("zones", [index])),
                )
            };
            let errors: Diagnostics = zones.iter().enumerate().filter_map(error).collect();
            errors.into_result()
        }
    }
}

/// Sets the CIDR block and the zones of an existing network, and checks that the region can use it.
pub(super) async fn plan_existing_network(
    cx: &PlanContext<ProviderData>,
    connection: &Connection,
    id: &RegionId,
    plan: &mut RegionModel,
) -> Result<(), Diagnostics> {
    let subnets = plan
        .network
        .known()
        .and_then(|network| network.subnet_ids.known());
    plan.zones = subnets.map_or_else(Value::unknown, |subnets| {
        Value::Known(subnets.keys().map(|zone| zone.as_str().into()).collect())
    });
    let (Some(network), Some(topology)) = (existing_network(plan), topology(plan)) else {
        return Ok(());
    };
    let check = match connection.cloud.existing_networks() {
        Some(networks) => networks.check_network(&network, topology).await,
        None => Err(clouds::existing_network_unsupported(&network.id)),
    };
    let check = check.map_err(|error| {
        diagnostics::read_error(&format!("Cannot read network `{}`", network.id), &error)
    })?;
    if let Some(cidr_block) = check.cidr {
        cx.provider_data
            .planned
            .add_existing_network(id, cidr_block);
        plan.cidr_block = cidr_block.to_string().into();
    }
    cx.provider_data
        .planned
        .add_free_addresses(id, check.free_addresses);
    let errors = check.problems.into_iter().map(|problem| {
        let attribute = match &problem.zone {
            Some(zone) if problem.in_public_subnet => path!("network", "public_subnet_ids", [zone]),
            Some(zone) => path!("network", "subnet_ids", [zone]),
            None => path!("network", "id"),
        };
        Diagnostic::error(problem.summary)
            .detail(problem.detail)
            .at(attribute)
    });
    errors.collect::<Diagnostics>().into_result()
}

/// Returns the machine types that have an InferaDB alias and that the cloud region offers.
async fn named_machine_types(connection: &Connection) -> Result<Vec<MachineType>, Diagnostic> {
    let cloud = &connection.cloud;
    let names = cloud
        .cloud_region()
        .descriptor()
        .machine_type_aliases
        .iter()
        .map(|(_, name)| *name);
    let types = try_join_all(names.map(|name| cloud.machine_type(name))).await;
    let types = types.map_err(|error| {
        diagnostics::read_error("Cannot list the zones of the machine types", &error)
    })?;
    Ok(types.into_iter().flatten().collect())
}

/// Returns the first zones that offer all of `types`, because old zones of large regions lack new
/// machine types. If no zone offers all of them, returns the first zones.
fn default_zones(available: Vec<String>, types: &[MachineType]) -> Vec<String> {
    let offers_all = |zone: &&String| {
        types
            .iter()
            .all(|machine_type| machine_type.zones.contains(zone))
    };
    let suitable: Vec<String> = available
        .iter()
        .filter(offers_all)
        .take(DEFAULT_ZONES)
        .cloned()
        .collect();
    if suitable.is_empty() {
        available.into_iter().take(DEFAULT_ZONES).collect()
    } else {
        suitable
    }
}

/// Lists the regions in the cloud region.
pub(super) async fn anchors(connection: &Connection) -> Result<Vec<AnchorResource>, Diagnostic> {
    connection
        .cloud
        .anchors(ResourceKind::Region)
        .await
        .map_err(|error| diagnostics::read_error("Cannot list the existing regions", &error))
}

/// Refuses a CIDR block that overlaps another network of the account in the same cloud region.
pub(super) async fn check_overlap(
    connection: &Connection,
    id: &RegionId,
    cidr_block: Ipv4Net,
    anchors: &[AnchorResource],
) -> Result<(), Diagnostic> {
    let networks =
        connection.cloud.networks().await.map_err(|error| {
            diagnostics::read_error("Cannot list the existing networks", &error)
        })?;
    overlap(id, cidr_block, anchors, &networks).map_or(Ok(()), Err)
}

fn overlap(
    id: &RegionId,
    cidr_block: Ipv4Net,
    anchors: &[AnchorResource],
    networks: &[(String, Ipv4Net)],
) -> Option<Diagnostic> {
    // On some clouds, the anchor is not the network itself. A region in an existing network does
    // not own it, and its anchor has no CIDR block.
    let owns = |anchor: &AnchorResource, network: &str| {
        anchor.id == network
            || (anchor.cidr.is_some() && anchor.network_id.as_deref() == Some(network))
    };
    let is_own = |network: &str| {
        anchors
            .iter()
            .any(|anchor| owns(anchor, network) && anchor.scope == id.scope())
    };
    let (network, other_block) = networks
        .iter()
        .find(|(network, block)| cidr::overlap(cidr_block, *block) && !is_own(network))?;
    let owner = anchors
        .iter()
        .find(|anchor| owns(anchor, network))
        .map_or_else(String::new, |anchor| {
            format!(
                " The network belongs to region `{}` in environment `{}`.",
                anchor.name, anchor.scope.environment
            )
        });
    Some(
        Diagnostic::error("CIDR blocks overlap")
            .detail(format!(
                "`{cidr_block}` overlaps `{other_block}` of network `{network}` in `{}`.{owner} \
                 Choose another `cidr_block`.",
                id.cloud_region
            ))
            .at(path!("cidr_block")),
    )
}

/// Warns if the create adopts an existing region, or will fail because of it.
pub(super) async fn check_existing(
    cx: &PlanContext<ProviderData>,
    connection: &Connection,
    id: &RegionId,
    plan: &RegionModel,
    anchors: &[AnchorResource],
) -> Result<(), Diagnostics> {
    let decision = ownership::decide(anchors, &id.scope(), &id.name);
    let mut outcome = AdoptionOutcome::Resumes("This apply creates what is missing.".to_owned());
    if let Decision::Adopt { anchor, .. } = &decision {
        let existing = connection
            .cloud
            .read_region(&anchor.id)
            .await
            .map_err(|error| {
                diagnostics::read_error(&format!("Cannot read region `{}`", id.name), &error)
            })?;
        if let Some(existing) = &existing {
            outcome = adoption_outcome(plan, existing);
        }
    }
    ownership::plan_create(cx, &decision, &id.to_string(), &outcome)?;
    Ok(())
}

/// Returns what the apply does with an unfinished region.
fn adoption_outcome(plan: &RegionModel, existing: &RegionState) -> AdoptionOutcome {
    match mismatch(plan, existing) {
        None => AdoptionOutcome::Resumes(format!(
            "Existing: {}. This apply creates what is missing.",
            list_existing(existing)
        )),
        Some(mismatch) => {
            AdoptionOutcome::Replaces(format!("{mismatch} The apply replaces the region."))
        }
    }
}

/// Lists the existing parts of a region.
fn list_existing(existing: &RegionState) -> String {
    let mut parts = vec![
        if existing.in_existing_network {
            "a security group"
        } else {
            "the network"
        }
        .to_owned(),
    ];
    match existing.subnets.len() {
        0 => {}
        _ if existing.in_existing_network => {}
        1 => parts.push("1 subnet".to_owned()),
        count => parts.push(format!("{count} subnets")),
    }
    if existing.ingress.is_some() {
        parts.push("the ingress load balancer".to_owned());
    }
    match existing.dns.len() {
        0 => {}
        1 => parts.push("the DNS record".to_owned()),
        count => parts.push(format!("{count} DNS records")),
    }
    let last = parts.pop().unwrap_or_default();
    if parts.is_empty() {
        last
    } else {
        format!("{} and {last}", parts.join(", "))
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use clouds::{DnsState, IngressState, OwnershipId, Scope, Subnet};

    use super::*;

    fn id() -> RegionId {
        "production/aws/us-east-1/nyc1".parse().unwrap()
    }

    fn block(text: &str) -> Ipv4Net {
        text.parse().unwrap()
    }

    fn anchor(network: &str, environment: &str) -> AnchorResource {
        AnchorResource {
            kind: ResourceKind::Region,
            id: network.into(),
            scope: Scope {
                environment: environment.into(),
                region: "nyc1".into(),
            },
            name: "nyc1".into(),
            ownership_id: Some(OwnershipId("c".into())),
            finished: true,
            network_id: None,
            cidr: None,
            tags: BTreeMap::new(),
        }
    }

    #[test]
    fn refuses_overlapping_cidr_blocks() {
        let networks = [
            ("vpc-1".to_owned(), block("10.10.0.0/16")),
            ("vpc-2".to_owned(), block("172.31.0.0/16")),
        ];
        let anchors = [anchor("vpc-1", "staging")];
        insta::assert_snapshot!(
            overlap(&id(), block("10.10.128.0/20"), &anchors, &networks).unwrap(),
            @"cidr_block: CIDR blocks overlap: `10.10.128.0/20` overlaps `10.10.0.0/16` of network `vpc-1` in `aws/us-east-1`. The network belongs to region `nyc1` in environment `staging`. Choose another `cidr_block`."
        );
        insta::assert_snapshot!(
            overlap(&id(), block("172.31.0.0/16"), &anchors, &networks).unwrap(),
            @"cidr_block: CIDR blocks overlap: `172.31.0.0/16` overlaps `172.31.0.0/16` of network `vpc-2` in `aws/us-east-1`. Choose another `cidr_block`."
        );
        assert_eq!(
            overlap(&id(), block("10.11.0.0/16"), &anchors, &networks),
            None
        );
    }

    #[test]
    fn a_region_does_not_overlap_itself() {
        let networks = [("vpc-1".to_owned(), block("10.10.0.0/16"))];
        assert_eq!(
            overlap(
                &id(),
                block("10.10.0.0/16"),
                &[anchor("vpc-1", "production")],
                &networks
            ),
            None
        );
    }

    #[test]
    fn default_zones_offer_all_named_machine_types() {
        let zones = |letters: &str| {
            letters
                .chars()
                .map(|letter| format!("us-east-1{letter}"))
                .collect::<Vec<_>>()
        };
        let machine_type = |letters| MachineType {
            name: "t3.medium".into(),
            architecture: "amd64".into(),
            vcpus: 2,
            memory_mib: 4096,
            zones: zones(letters),
            boots_uefi: true,
        };
        assert_eq!(
            default_zones(zones("abcd"), &[machine_type("abcd"), machine_type("acd")]),
            zones("acd")
        );
        assert_eq!(
            default_zones(zones("abcd"), &[machine_type("a"), machine_type("b")]),
            zones("abc")
        );
        assert_eq!(default_zones(zones("abcd"), &[]), zones("abc"));
    }

    #[test]
    fn lists_the_existing_parts() {
        let subnet = |zone: &str| Subnet {
            id: format!("subnet-{zone}"),
            zone: zone.into(),
            cidr: block("10.10.0.0/20"),
        };
        let mut existing = RegionState {
            network_id: "vpc-1".into(),
            ..RegionState::default()
        };
        assert_eq!(list_existing(&existing), "the network");
        existing.subnets = vec![subnet("a"), subnet("b")];
        assert_eq!(list_existing(&existing), "the network and 2 subnets");
        existing.ingress = Some(IngressState::default());
        existing.dns = vec![DnsState::default()];
        assert_eq!(
            list_existing(&existing),
            "the network, 2 subnets, the ingress load balancer and the DNS record"
        );
    }
}
