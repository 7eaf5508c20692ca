//! Instance types that zones offer. Each account has its own mapping from zone names to zones.

use sandbox_core::xml::Element;

use crate::cloud::{Cloud, caller};
use crate::moto::Caller;
use crate::wire::request::Request;
use crate::wire::response::{AwsError, Response};

/// Zones that do not support new load balancers, by their names in moto. AWS calls them
/// constrained.
const CONSTRAINED: [&str; 1] = ["us-east-1e"];

/// Converts a zone name between the account's mapping and moto's, in both directions.
fn swap_zone<'a>(cloud: &'a Cloud, zone: &'a str) -> &'a str {
    match &cloud.config.swapped_zones {
        Some((one, other)) if zone == one => other,
        Some((one, other)) if zone == other => one,
        _ => zone,
    }
}

/// `DescribeInstanceTypeOfferings`, with the zone names of the account.
pub(crate) async fn describe_offerings(
    cloud: &Cloud,
    request: &Request,
    account: &str,
) -> Result<Response, AwsError> {
    let mut forwarded = request.clone();
    for (index, filter) in request.parameters.structures("Filter").iter().enumerate() {
        if filter.get("Name") == Some("location") {
            for (value_index, zone) in filter.list("Value").into_iter().enumerate() {
                forwarded.parameters.set(
                    &format!("Filter.{}.Value.{}", index + 1, value_index + 1),
                    swap_zone(cloud, zone),
                );
            }
        }
    }
    let response = cloud.moto.forward(&forwarded, account).await?;
    if !response.is_ok() {
        return Ok(response);
    }
    let mut tree = response.tree();
    if let Some(set) = tree.child_mut("instanceTypeOfferingSet") {
        for item in set.elements_mut() {
            let zone = swap_zone(cloud, item.text_of("location")).to_owned();
            item.set("location", &zone);
        }
    }
    Ok(response.replaced(&tree))
}

/// Returns the zones that offer an instance type.
async fn zones_with(
    cloud: &Cloud,
    caller: Caller<'_>,
    instance_type: &str,
) -> Result<Vec<String>, AwsError> {
    let pairs = [
        ("LocationType", "availability-zone"),
        ("Filter.1.Name", "instance-type"),
        ("Filter.1.Value.1", instance_type),
    ];
    let response = cloud
        .moto
        .ec2(caller, "DescribeInstanceTypeOfferings", &pairs)
        .await?;
    let set = response
        .child("instanceTypeOfferingSet")
        .cloned()
        .unwrap_or_default();
    let mut zones: Vec<String> = set
        .elements()
        .map(|item: &Element| swap_zone(cloud, item.text_of("location")).to_owned())
        .collect();
    zones.sort();
    Ok(zones)
}

/// `RunInstances`: the zone must offer the instance type.
pub(crate) async fn check_offered(
    cloud: &Cloud,
    request: &Request,
    account: &str,
    zone: &str,
) -> Result<(), AwsError> {
    let instance_type = request.parameters.get("InstanceType").unwrap_or_default();
    let zones = zones_with(cloud, caller(request, account), instance_type).await?;
    if zones.iter().any(|zones_with| zones_with == zone) {
        return Ok(());
    }
    Err(AwsError::new(
        "Unsupported",
        format!(
            "Your requested instance type ({instance_type}) is not supported in your requested \
             Availability Zone ({zone}). Please retry your request by not specifying an \
             Availability Zone or choosing {}.",
            zones.join(", ")
        ),
    ))
}

/// Whether a zone supports network load balancers.
pub(crate) fn supports_load_balancers(cloud: &Cloud, zone: &str) -> bool {
    !CONSTRAINED.contains(&swap_zone(cloud, zone))
}
