//! Instance types that zones offer. Each account has its own mapping from zone names to zones.

use http::StatusCode;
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

/// While a zone is disrupted, a call fails if it names an instance in that zone, and
/// `DescribeInstances` also if it names none (API reference, `DescribeInstances`).
pub(crate) fn check_outage(cloud: &Cloud, request: &Request) -> Result<(), AwsError> {
    let state = cloud.state();
    let zone = state.unavailable_zone.as_ref();
    let Some(zone) = zone.filter(|zone| zone.starts_with(&request.region)) else {
        return Ok(());
    };
    let mut ids = request.parameters.list("InstanceId");
    ids.extend(request.parameters.get("InstanceId"));
    let is_affected = |id: &&str| {
        let instance = state.instances.get(*id);
        instance.is_some_and(|instance| instance.zone == *zone)
    };
    if ids.iter().any(is_affected) || (ids.is_empty() && request.action == "DescribeInstances") {
        let message = "The server is overloaded and can't handle the request.";
        return Err(
            AwsError::new("Unavailable", message).with_status(StatusCode::SERVICE_UNAVAILABLE)
        );
    }
    Ok(())
}

/// `DescribeAvailabilityZones`: a disrupted zone is `impaired`.
pub(crate) fn mark_outage(cloud: &Cloud, request: &Request, response: Response) -> Response {
    const IMPAIRED: &str = "impaired";
    let Some(zone) = cloud.state().unavailable_zone.clone() else {
        return response;
    };
    let filters = request.parameters.structures("Filter");
    let is_wanted = filters.iter().all(|filter| {
        filter.get("Name") != Some("state") || filter.list("Value").contains(&IMPAIRED)
    });
    let mut tree = response.tree();
    if let Some(zones) = tree.child_mut("availabilityZoneInfo") {
        zones.retain(|item| is_wanted || item.text_of("zoneName") != zone);
        for item in zones.elements_mut() {
            if item.text_of("zoneName") == zone {
                item.set("zoneState", IMPAIRED);
            }
        }
    }
    response.replaced(&tree)
}
