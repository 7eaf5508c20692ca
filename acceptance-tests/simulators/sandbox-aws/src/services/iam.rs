//! IAM: roles become usable after a delay, and can only be deleted without policies. OIDC providers
//! need a valid URL. EC2 learns of instance profiles after a delay.

use std::time::Instant;

use http::StatusCode;
use sandbox_core::xml::Element;

use super::s3::public;
use crate::cloud::{Cloud, caller};
use crate::moto::IAM_VERSION;
use crate::wire::parameters::Parameters;
use crate::wire::request::Request;
use crate::wire::response::{AwsError, Response};
use crate::wire::tags;

/// Actions whose responses were compared with those of AWS.
pub(crate) const REVIEWED: &[&str] = &[
    "AddClientIDToOpenIDConnectProvider",
    "AddRoleToInstanceProfile",
    "CreateInstanceProfile",
    "CreateOpenIDConnectProvider",
    "CreateRole",
    "DeleteInstanceProfile",
    "DeleteOpenIDConnectProvider",
    "DeleteRole",
    "DeleteRolePermissionsBoundary",
    "DeleteRolePolicy",
    "DetachRolePolicy",
    "GetAccountAuthorizationDetails",
    "GetInstanceProfile",
    "GetOpenIDConnectProvider",
    "GetRole",
    "GetRolePolicy",
    "ListAttachedRolePolicies",
    "ListInstanceProfiles",
    "ListInstanceProfilesForRole",
    "ListOpenIDConnectProviders",
    "ListRolePolicies",
    "ListRoleTags",
    "ListRoles",
    "PutRolePermissionsBoundary",
    "PutRolePolicy",
    "RemoveClientIDFromOpenIDConnectProvider",
    "RemoveRoleFromInstanceProfile",
    "TagInstanceProfile",
    "TagOpenIDConnectProvider",
    "TagRole",
    "UntagInstanceProfile",
    "UntagOpenIDConnectProvider",
    "UntagRole",
    "UpdateAssumeRolePolicy",
    "UpdateOpenIDConnectProviderThumbprint",
];

pub(crate) async fn execute(
    cloud: &Cloud,
    request: &Request,
    account: &str,
) -> Result<Response, AwsError> {
    let name = request.parameters.get("RoleName").unwrap_or_default();
    tags::check_characters(request)?;
    match request.action.as_str() {
        "CreateRole" => {
            let response = cloud.moto.forward(request, account).await?;
            if response.is_ok() {
                let now = Instant::now();
                let id = format!("role/{account}/{name}");
                let mut state = cloud.state();
                state.record_created("CreateRole", &id, now + cloud.config.timing.visible_after);
                let usable_from = now + cloud.config.timing.role_usable_after;
                state
                    .roles_usable_from
                    .insert((account.to_owned(), name.to_owned()), usable_from);
            }
            Ok(response)
        }
        "CreateInstanceProfile" | "AddRoleToInstanceProfile" => {
            if request.action == "AddRoleToInstanceProfile"
                && cloud.state().is_hidden(&format!("role/{account}/{name}"))
            {
                return Err(no_such_role(name));
            }
            let response = cloud.moto.forward(request, account).await?;
            if response.is_ok() {
                // A change to an instance profile takes a while to reach EC2.
                let id = format!(
                    "instance-profile/{account}/{}",
                    request
                        .parameters
                        .get("InstanceProfileName")
                        .unwrap_or_default()
                );
                cloud.state().record_created(
                    &request.action,
                    &id,
                    Instant::now() + cloud.config.timing.role_usable_after,
                );
            }
            Ok(response)
        }
        "RemoveRoleFromInstanceProfile" => {
            let profile = request
                .parameters
                .get("InstanceProfileName")
                .unwrap_or_default();
            let query = Parameters::of(
                "GetInstanceProfile",
                IAM_VERSION,
                &[("InstanceProfileName", profile)],
            );
            let existing = cloud
                .moto
                .query("iam", caller(request, account), &query)
                .await;
            // moto fails without an error code.
            if existing.is_ok_and(|existing| existing.all("RoleName").is_empty()) {
                return Err(no_such_role(name));
            }
            cloud.moto.forward(request, account).await
        }
        "CreateOpenIDConnectProvider" => {
            check_issuer(cloud, request).await?;
            let response = cloud.moto.forward(request, account).await?;
            if response.is_ok() {
                let url = request.parameters.get("Url").unwrap_or_default();
                cloud
                    .state()
                    .record_created("CreateOpenIDConnectProvider", url, Instant::now());
            }
            Ok(response)
        }
        "GetRole" if cloud.state().is_hidden(&format!("role/{account}/{name}")) => {
            Err(no_such_role(name))
        }
        "DeleteRolePolicy" => {
            let response = cloud.moto.forward(request, account).await?;
            if response.is_ok() {
                let known_from = Instant::now() + cloud.config.timing.role_deletable_after;
                cloud
                    .state()
                    .roles_deletable_from
                    .insert((account.to_owned(), name.to_owned()), known_from);
            }
            Ok(response)
        }
        "DeleteRole" => {
            let known_from = cloud
                .state()
                .roles_deletable_from
                .get(&(account.to_owned(), name.to_owned()))
                .copied();
            if known_from.is_some_and(|from| from > Instant::now()) {
                return Err(conflict("must delete policies first."));
            }
            check_empty(cloud, request, account, name).await?;
            let response = cloud.moto.forward(request, account).await?;
            if response.is_ok() {
                cloud
                    .state()
                    .roles_usable_from
                    .remove(&(account.to_owned(), name.to_owned()));
            }
            Ok(response)
        }
        _ => cloud.moto.forward(request, account).await,
    }
}

/// Validates the URL of an OIDC provider (IAM API reference, `CreateOpenIDConnectProvider`).
async fn check_issuer(cloud: &Cloud, request: &Request) -> Result<(), AwsError> {
    let url = request.parameters.get("Url").unwrap_or_default();
    // A URL without a scheme gets a different error code (`OpenIDConnectProvider` in
    // `moto/iam/models.py` of getmoto/moto).
    if !url.contains("://") {
        return Err(AwsError::new(
            "ValidationError",
            "Invalid Open ID Connect Provider URL",
        ));
    }
    let host = url
        .strip_prefix("https://")
        .unwrap_or_default()
        .split('/')
        .next()
        .unwrap_or_default();
    if host.is_empty() || host.contains(':') || url.contains('?') {
        return Err(AwsError::new(
            "InvalidInput",
            "Invalid Open ID Connect Provider URL",
        ));
    }
    // Without thumbprints, IAM gets the certificate of the server that the discovery document names
    // for the keys.
    let discovery = format!("{url}/.well-known/openid-configuration");
    let has_thumbprint = !request.parameters.list("ThumbprintList").is_empty();
    if !has_thumbprint && public::read(cloud, &discovery).await.is_none() {
        return Err(AwsError::new(
            "OpenIdIdpCommunicationError",
            format!("Unable to connect to the OpenID Connect provider {url}"),
        ));
    }
    Ok(())
}

async fn check_empty(
    cloud: &Cloud,
    request: &Request,
    account: &str,
    name: &str,
) -> Result<(), AwsError> {
    let listings = [
        (
            "ListRolePolicies",
            "PolicyNames",
            "must delete policies first.",
        ),
        (
            "ListAttachedRolePolicies",
            "AttachedPolicies",
            "must detach all policies first.",
        ),
        (
            "ListInstanceProfilesForRole",
            "InstanceProfiles",
            "must remove roles from instance profile first.",
        ),
    ];
    for (action, list, remedy) in listings {
        let query = Parameters::of(action, IAM_VERSION, &[("RoleName", name)]);
        let tree = cloud
            .moto
            .query("iam", caller(request, account), &query)
            .await?;
        let result = format!("{action}Result");
        let filled = tree
            .at(&[&result, list])
            .is_some_and(|list: &Element| list.elements().next().is_some());
        if filled {
            return Err(conflict(remedy));
        }
    }
    Ok(())
}

fn conflict(remedy: &str) -> AwsError {
    AwsError::new("DeleteConflict", format!("Cannot delete entity, {remedy}"))
        .with_status(StatusCode::CONFLICT)
}

fn no_such_role(name: &str) -> AwsError {
    AwsError::new(
        "NoSuchEntity",
        format!("The role with name {name} cannot be found."),
    )
    .with_status(StatusCode::NOT_FOUND)
}
