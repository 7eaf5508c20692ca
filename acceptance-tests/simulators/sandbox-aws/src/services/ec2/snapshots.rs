//! Snapshots that clients have written with the EBS direct APIs.

use sandbox_core::xml::Element;

use super::{tags, visibility};
use crate::cloud::{Cloud, caller};
use crate::state::snapshots::Snapshot;
use crate::wire::request::Request;
use crate::wire::response::{AwsError, Response};
use crate::wire::wildcards::glob;

/// Whether an object with these tags matches the filters of a request. `value` returns other
/// properties, or `None` if the sandbox does not know the filter.
pub(crate) fn matches_filters<'v>(
    request: &Request,
    tags: &tags::Tags,
    value: impl Fn(&str) -> Option<&'v str>,
) -> Result<bool, AwsError> {
    for filter in request.parameters.structures("Filter") {
        let name = filter.get("Name").unwrap_or_default();
        let wanted = filter.list("Value");
        let matches = |text: &str| wanted.iter().any(|pattern| glob(pattern, text));
        let is_match = if name == "tag-key" {
            tags.keys().any(|key| matches(key))
        } else if let Some(key) = name.strip_prefix("tag:") {
            tags.get(key).is_some_and(|value| matches(value))
        } else {
            let unknown = || {
                AwsError::new(
                    "InvalidParameterValue",
                    format!("The filter '{name}' is invalid"),
                )
            };
            matches(value(name).ok_or_else(unknown)?)
        };
        if !is_match {
            return Ok(false);
        }
    }
    Ok(true)
}

/// Whether the `Owner` parameters of a request include its own account.
pub(crate) fn includes_own(request: &Request, account: &str) -> bool {
    let owners = request.parameters.list("Owner");
    owners.is_empty() || owners.contains(&"self") || owners.contains(&account)
}

fn status(snapshot: &Snapshot) -> &'static str {
    if snapshot.is_completed() {
        "completed"
    } else {
        "pending"
    }
}

/// `DescribeSnapshots`.
pub(crate) async fn describe(
    cloud: &Cloud,
    request: &Request,
    account: &str,
) -> Result<Response, AwsError> {
    let visible: Vec<(String, Snapshot)> = {
        let state = cloud.state();
        let own =
            |snapshot: &Snapshot| snapshot.account == account && snapshot.region == request.region;
        let visible = state
            .snapshots
            .iter()
            .filter(|(id, snapshot)| own(snapshot) && !state.is_hidden(id));
        visible
            .map(|(id, snapshot)| (id.clone(), snapshot.clone()))
            .collect()
    };
    let ids = request.parameters.list("SnapshotId");
    if let Some(missing) = ids
        .iter()
        .find(|id| !visible.iter().any(|(visible, _)| visible == *id))
    {
        return Err(visibility::not_found(missing));
    }
    let mut set = Element::new("snapshotSet");
    for (id, snapshot) in visible
        .iter()
        .filter(|(id, _)| ids.is_empty() || ids.contains(&id.as_str()))
    {
        let tags = tags::of(cloud, caller(request, account), id).await?;
        let value = |name: &str| match name {
            "description" => Some(snapshot.description.as_str()),
            "status" => Some(status(snapshot)),
            "snapshot-id" => Some(id.as_str()),
            _ => None,
        };
        if !includes_own(request, account) || !matches_filters(request, &tags, value)? {
            continue;
        }
        set.push(
            Element::new("item")
                .leaf("snapshotId", id)
                .leaf("volumeId", "vol-ffffffff")
                .leaf("status", status(snapshot))
                .leaf("startTime", "2026-11-01T00:00:00.000Z")
                .leaf(
                    "progress",
                    if snapshot.is_completed() {
                        "100%"
                    } else {
                        "0%"
                    },
                )
                .leaf("ownerId", account)
                .leaf("volumeSize", &snapshot.volume_size.to_string())
                .leaf("description", &snapshot.description)
                .leaf(
                    "encrypted",
                    if snapshot.encrypted { "true" } else { "false" },
                )
                .node(tags::tag_set(&tags)),
        );
    }
    Ok(Response::xml(
        &Element::new("DescribeSnapshotsResponse")
            .leaf("requestId", "sandbox")
            .node(set),
    ))
}

/// `DeleteSnapshot`: no image may use the snapshot.
pub(crate) fn delete(
    cloud: &Cloud,
    request: &Request,
    account: &str,
) -> Result<Response, AwsError> {
    let id = request.parameters.get("SnapshotId").unwrap_or_default();
    let mut state = cloud.state();
    let own =
        |snapshot: &Snapshot| snapshot.account == account && snapshot.region == request.region;
    if !state.snapshots.get(id).is_some_and(own) {
        return Err(visibility::not_found(id));
    }
    if let Some((image, _)) = state
        .own_images
        .iter()
        .find(|(_, image)| image.snapshot == id)
    {
        return Err(AwsError::new(
            "InvalidSnapshot.InUse",
            format!("The snapshot {id} is currently in use by {image}"),
        ));
    }
    state.snapshots.remove(id);
    Ok(Response::xml(
        &Element::new("DeleteSnapshotResponse")
            .leaf("requestId", "sandbox")
            .leaf("return", "true"),
    ))
}
