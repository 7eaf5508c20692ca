//! Instance profiles of instances (EC2 API reference, `AssociateIamInstanceProfile` and the actions
//! that it links to).

use std::time::Instant;

use sandbox_core::xml::Element;

use super::visibility;
use crate::cloud::{Cloud, caller};
use crate::moto::IAM_VERSION;
use crate::state::instances::{Association, Phase};
use crate::wire::parameters::Parameters;
use crate::wire::request::Request;
use crate::wire::response::{AwsError, Response};

/// The parameter that names a profile.
pub(crate) const NAME: &str = "IamInstanceProfile.Name";

/// Refuses a profile that does not exist, has no role, or is so new that EC2 does not know it. The
/// messages are those that hashicorp/terraform-provider-aws retries in
/// `internal/service/ec2/ec2_instance.go`.
pub(crate) async fn check(cloud: &Cloud, request: &Request, account: &str) -> Result<(), AwsError> {
    let Some(name) = request.parameters.get(NAME) else {
        return Ok(());
    };
    let query = Parameters::of(
        "GetInstanceProfile",
        IAM_VERSION,
        &[("InstanceProfileName", name)],
    );
    let profile = cloud
        .moto
        .query("iam", caller(request, account), &query)
        .await
        .ok();
    let problem = match profile.filter(|_| {
        !cloud
            .state()
            .is_hidden(&format!("instance-profile/{account}/{name}"))
    }) {
        None => format!(
            "Value ({name}) for parameter iamInstanceProfile.name is invalid. Invalid IAM \
             Instance Profile name"
        ),
        Some(profile) if profile.all("RoleName").is_empty() => {
            format!(
                "IAM Instance Profile \"arn:aws:iam::{account}:instance-profile/{name}\" has no \
                 associated IAM Roles"
            )
        }
        Some(_) => return Ok(()),
    };
    Err(AwsError::new("InvalidParameterValue", problem))
}

/// Returns the ID of the instance with an association.
pub(crate) fn instance_of(cloud: &Cloud, association: &str) -> Option<String> {
    let state = cloud.state();
    let mut instances = state.instances.iter();
    instances
        .find(|(_, it)| it.profile.as_ref().is_some_and(|it| it.id == association))
        .map(|(id, _)| id.clone())
}

/// `AssociateIamInstanceProfile`, `ReplaceIamInstanceProfileAssociation` and
/// `DisassociateIamInstanceProfile`.
pub(crate) async fn change(
    cloud: &Cloud,
    request: &Request,
    account: &str,
) -> Result<Response, AwsError> {
    check(cloud, request, account).await?;
    let mut state = cloud.state();
    let mut instances = state
        .instances
        .iter_mut()
        .filter(|(_, it)| it.account == account && it.region == request.region);
    let (id, instance) = if let Some(association) = request.parameters.get("AssociationId") {
        let instance = instances.find(|(_, it)| {
            it.profile
                .as_ref()
                .is_some_and(|profile| profile.id == association)
        });
        let message = format!("An invalid association-id of '{association}' was given");
        instance.ok_or_else(|| AwsError::new("InvalidAssociationID.NotFound", message))?
    } else {
        let id = request.parameters.get("InstanceId").unwrap_or_default();
        let (id, instance) = instances
            .find(|(other, _)| *other == id)
            .ok_or_else(|| visibility::not_found(id))?;
        if instance.profile.is_some() {
            return Err(AwsError::new(
                "IncorrectState",
                format!("There is an existing association for instance {id}"),
            ));
        }
        (id, instance)
    };
    let may_be_stopped = !request.action.starts_with("Replace");
    if instance.phase != Phase::Running && !(instance.phase == Phase::Stopped && may_be_stopped) {
        return Err(AwsError::new(
            "IncorrectInstanceState",
            format!("The instance '{id}' is not in the 'running' state."),
        ));
    }
    let profile = request.parameters.get(NAME);
    instance.profile = profile
        .map(|name| Association::new(name, Instant::now() + cloud.config.timing.visible_after));
    cloud.host.profile_changed(id, profile.map(str::to_owned));
    Ok(Response::xml(
        &Element::new(&format!("{}Response", request.action)).leaf("requestId", "sandbox"),
    ))
}

/// `DescribeIamInstanceProfileAssociations`, with the filter `instance-id`.
pub(crate) fn describe(cloud: &Cloud, request: &Request, account: &str) -> Response {
    let filters = request.parameters.structures("Filter");
    let is_requested = |id: &str| {
        filters.iter().all(|filter| {
            filter.get("Name") == Some("instance-id") && filter.list("Value").contains(&id)
        })
    };
    let mut set = Element::new("iamInstanceProfileAssociationSet");
    for (id, instance) in cloud
        .state()
        .instances
        .iter()
        .filter(|(id, it)| it.account == account && is_requested(id))
    {
        let Some(association) = instance.profile.as_ref().filter(|_| instance.is_active()) else {
            continue;
        };
        let state = if association.is_visible() {
            "associated"
        } else {
            "associating"
        };
        let item = Element::new("item")
            .leaf("associationId", &association.id)
            .leaf("instanceId", id)
            .leaf("state", state);
        set.push(item.node(association.element(account)));
    }
    Response::xml(
        &Element::new("DescribeIamInstanceProfileAssociationsResponse")
            .leaf("requestId", "sandbox")
            .node(set),
    )
}
