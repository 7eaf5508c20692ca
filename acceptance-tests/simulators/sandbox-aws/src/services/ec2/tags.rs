//! EC2 tags: validation, and changes that become visible after a delay.

use std::collections::BTreeMap;
use std::sync::Arc;

use sandbox_core::xml::Element;

use super::visibility;
use crate::cloud::{Cloud, caller};
use crate::moto::Caller;
use crate::wire::request::Request;
use crate::wire::response::{AwsError, Response};

/// Tags by key.
pub(crate) type Tags = BTreeMap<String, String>;

/// Valid resource types in `TagSpecification`, by action.
const TAGGABLE: &[(&str, &[&str])] = &[
    ("AllocateAddress", &["elastic-ip"]),
    ("CreateInternetGateway", &["internet-gateway"]),
    ("CreateLaunchTemplate", &["launch-template"]),
    ("CreateNatGateway", &["natgateway"]),
    ("CreateRouteTable", &["route-table"]),
    ("CreateSecurityGroup", &["security-group"]),
    ("CreateSubnet", &["subnet"]),
    ("CreateVpc", &["vpc"]),
    ("CreateVpcEndpoint", &["vpc-endpoint"]),
    ("AuthorizeSecurityGroupIngress", &["security-group-rule"]),
    ("AuthorizeSecurityGroupEgress", &["security-group-rule"]),
    ("RegisterImage", &["image", "snapshot"]),
    (
        "RunInstances",
        &[
            "instance",
            "volume",
            "network-interface",
            "spot-instances-request",
            "elastic-gpu",
        ],
    ),
];

/// Validates the tags in a request.
pub(crate) fn check(request: &Request) -> Result<(), AwsError> {
    for specification in request.parameters.structures("TagSpecification") {
        let kind = specification.get("ResourceType").unwrap_or_default();
        if let Some((_, kinds)) = TAGGABLE
            .iter()
            .find(|(action, _)| *action == request.action)
            && !kinds.contains(&kind)
        {
            return Err(AwsError::new(
                "InvalidParameterValue",
                format!("'{kind}' is not a valid taggable resource type for this operation."),
            ));
        }
        check_tags(specification.tags("Tag").iter())?;
    }
    if request.action == "CreateTags" {
        check_tags(request.parameters.tags("Tag").iter())?;
    }
    Ok(())
}

/// Validates tags of EC2.
pub(crate) fn check_tags<'a>(
    tags: impl ExactSizeIterator<Item = (&'a String, &'a String)>,
) -> Result<(), AwsError> {
    if tags.len() > 50 {
        return Err(AwsError::new(
            "TagLimitExceeded",
            "More than 50 tags specified",
        ));
    }
    for (key, value) in tags {
        if key.is_empty() || key.chars().count() > 127 {
            return Err(AwsError::new(
                "InvalidParameterValue",
                "Tag key exceeds the maximum length of 127 characters",
            ));
        }
        if key.to_ascii_lowercase().starts_with("aws:") {
            return Err(AwsError::new(
                "InvalidParameterValue",
                "Tag keys starting with 'aws:' are reserved for internal use",
            ));
        }
        if value.chars().count() > 256 {
            return Err(AwsError::new(
                "InvalidParameterValue",
                "Tag value exceeds the maximum length of 256 characters",
            ));
        }
    }
    Ok(())
}

/// Sets the tags of a new resource.
pub(crate) async fn set(
    cloud: &Cloud,
    caller: Caller<'_>,
    id: &str,
    tags: &Tags,
) -> Result<(), AwsError> {
    if tags.is_empty() {
        return Ok(());
    }
    let pairs: Vec<(String, &str)> = tags
        .iter()
        .enumerate()
        .flat_map(|(index, (key, value))| {
            [
                (format!("Tag.{}.Key", index + 1), key.as_str()),
                (format!("Tag.{}.Value", index + 1), value),
            ]
        })
        .collect();
    let parameters: Vec<(&str, &str)> = [("ResourceId.1", id)]
        .into_iter()
        .chain(pairs.iter().map(|(key, value)| (key.as_str(), *value)))
        .collect();
    cloud
        .moto
        .ec2(caller, "CreateTags", &parameters)
        .await
        .map(|_| ())
}

/// Returns the tags of a resource.
pub(crate) async fn of(cloud: &Cloud, caller: Caller<'_>, id: &str) -> Result<Tags, AwsError> {
    let filter = [("Filter.1.Name", "resource-id"), ("Filter.1.Value.1", id)];
    let tree = cloud.moto.ec2(caller, "DescribeTags", &filter).await?;
    let pair = |item: &Element| {
        (
            item.text_of("key").to_owned(),
            item.text_of("value").to_owned(),
        )
    };
    Ok(tree
        .child("tagSet")
        .map_or_default(|set| set.elements().map(pair).collect()))
}

/// Returns the `tagSet` of a resource.
pub(crate) fn tag_set(tags: &Tags) -> Element {
    let mut set = Element::new("tagSet");
    for (key, value) in tags {
        set.push(Element::new("item").leaf("key", key).leaf("value", value));
    }
    set
}

/// `CreateTags` and `DeleteTags`: accepts changes and applies them after a delay, in order.
pub(crate) async fn change(
    cloud: &Arc<Cloud>,
    request: &Request,
    account: &str,
) -> Result<Response, AwsError> {
    for id in request.parameters.list("ResourceId") {
        check_exists(cloud, request, account, id).await?;
    }
    cloud
        .state()
        .tag_changes
        .push_back((request.clone(), account.to_owned()));
    let lag = cloud.config.timing.tags_after;
    if lag.is_zero() {
        apply_next(cloud).await;
    } else {
        cloud.later(lag, |cloud| async move {
            let _writing = cloud.writing.lock().await;
            apply_next(&cloud).await;
        });
    }
    let name = format!("{}Response", request.action);
    Ok(Response::xml(
        &Element::new(&name)
            .leaf("requestId", "sandbox")
            .leaf("return", "true"),
    ))
}

async fn check_exists(
    cloud: &Cloud,
    request: &Request,
    account: &str,
    id: &str,
) -> Result<(), AwsError> {
    let (action, parameter) = match id.split('-').next().unwrap_or_default() {
        "i" => {
            let known = cloud.state().instances.contains_key(id);
            return if known {
                Ok(())
            } else {
                Err(visibility::not_found(id))
            };
        }
        "ami" | "snap" => {
            let state = cloud.state();
            let known = state.own_images.contains_key(id) || state.snapshots.contains_key(id);
            return if known {
                Ok(())
            } else {
                Err(visibility::not_found(id))
            };
        }
        "vpc" => ("DescribeVpcs", "VpcId.1"),
        "subnet" => ("DescribeSubnets", "SubnetId.1"),
        "sg" => ("DescribeSecurityGroups", "GroupId.1"),
        "igw" => ("DescribeInternetGateways", "InternetGatewayId.1"),
        "rtb" => ("DescribeRouteTables", "RouteTableId.1"),
        "vol" => ("DescribeVolumes", "VolumeId.1"),
        "eni" => ("DescribeNetworkInterfaces", "NetworkInterfaceId.1"),
        _ => return Ok(()),
    };
    let response = cloud
        .moto
        .ec2(caller(request, account), action, &[(parameter, id)])
        .await;
    response.map(|_| ()).map_err(|_| visibility::not_found(id))
}

/// Applies the oldest pending change. Its resource may be deleted by now.
async fn apply_next(cloud: &Cloud) {
    let next = cloud.state().tag_changes.pop_front();
    if let Some((request, account)) = next
        && let Err(error) = cloud.moto.forward(&request, &account).await
    {
        tracing::debug!("a tag change was not applied: {}", error.message);
    }
}

/// Applies all pending changes.
pub(crate) async fn settle(cloud: &Cloud) {
    let _writing = cloud.writing.lock().await;
    while !cloud.state().tag_changes.is_empty() {
        apply_next(cloud).await;
    }
}
