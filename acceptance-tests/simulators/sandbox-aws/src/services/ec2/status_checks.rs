//! `DescribeInstanceStatus`: status checks of running instances. In the sandbox, the host of an
//! instance is always healthy.

use sandbox_core::xml::Element;
use time::format_description::well_known::Rfc3339;

use crate::cloud::Cloud;
use crate::state::instances::Phase;
use crate::wire::request::Request;
use crate::wire::response::{AwsError, Response};

/// Filter for the check of the instance, and the one for the check of its host.
const FILTERS: [&str; 2] = ["instance-status.status", "system-status.status"];

pub(crate) fn describe(
    cloud: &Cloud,
    request: &Request,
    account: &str,
) -> Result<Response, AwsError> {
    let filters = request.parameters.structures("Filter");
    if let Some(unknown) = filters
        .iter()
        .filter_map(|filter| filter.get("Name"))
        .find(|name| !FILTERS.contains(name))
    {
        return Err(AwsError::new(
            "InvalidParameterValue",
            format!("The sandbox does not know the filter '{unknown}'"),
        ));
    }
    let state = cloud.state();
    let mut set = Element::new("instanceStatusSet");
    let running = state.instances.iter().filter(|(_, instance)| {
        instance.phase == Phase::Running
            && instance.account == account
            && instance.region == request.region
    });
    for (id, instance) in running {
        let since = state
            .impaired
            .get(id)
            .and_then(|since| since.format(&Rfc3339).ok());
        let statuses = [if since.is_some() { "impaired" } else { "ok" }, "ok"];
        let matches = |name: &str, status: &str| {
            let filter = filters
                .iter()
                .find(|filter| filter.get("Name") == Some(name));
            filter.is_none_or(|filter| filter.list("Value").contains(&status))
        };
        if !FILTERS
            .iter()
            .zip(statuses)
            .all(|(name, status)| matches(name, status))
        {
            continue;
        }
        set.push(
            Element::new("item")
                .leaf("instanceId", id)
                .leaf("availabilityZone", &instance.zone)
                .node(instance.phase.state("instanceState"))
                .node(summary("systemStatus", None))
                .node(summary("instanceStatus", since.as_deref())),
        );
    }
    Ok(Response::xml(
        &Element::new("DescribeInstanceStatusResponse")
            .leaf("requestId", "sandbox")
            .node(set),
    ))
}

fn summary(name: &str, impaired_since: Option<&str>) -> Element {
    let (status, reachability) = if impaired_since.is_some() {
        ("impaired", "failed")
    } else {
        ("ok", "passed")
    };
    let mut detail = Element::new("item")
        .leaf("name", "reachability")
        .leaf("status", reachability);
    if let Some(since) = impaired_since {
        detail.push(Element::with_text("impairedSince", since));
    }
    Element::new(name)
        .leaf("status", status)
        .node(Element::new("details").node(detail))
}
