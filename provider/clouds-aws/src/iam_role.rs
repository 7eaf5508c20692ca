//! IAM roles that a service of AWS assumes, each with one inline policy.

use aws_sdk_iam::types::{EntityType, Role, RoleDetail};
use clouds::{Error, Result, policy};
use percent_encoding::percent_decode_str;
use serde_json::{Value, json};

use super::call::Api;
use super::client::Aws;
use super::failure::{Failure, ignore_not_found, is_gone};
use super::inventory::{CACHED, pages};
use super::tags::{self, Tags};

/// Desired state of a role.
pub(crate) struct RoleSpec<'a> {
    pub(crate) name: &'a str,
    /// The service that assumes it, such as `s3.amazonaws.com`.
    pub(crate) service: &'a str,
    pub(crate) description: String,
    pub(crate) permissions_boundary: Option<&'a str>,
    pub(crate) tags: &'a Tags,
}

fn describe(name: &str) -> String {
    format!("role `{name}`")
}

/// Returns the trust policy for a service. It has no conditions, because the services do not
/// document which context keys they send.
fn trust_policy(service: &str) -> Value {
    json!({
        "Version": "2012-10-17",
        "Statement": [{
            "Effect": "Allow",
            "Principal": { "Service": service },
            "Action": "sts:AssumeRole",
        }],
    })
}

/// Compares a policy with one that IAM has returned, which is URL-encoded.
fn is_policy(encoded: Option<&str>, desired: &Value) -> bool {
    let decoded: Vec<u8> = encoded.into_iter().flat_map(percent_decode_str).collect();
    serde_json::from_slice(&decoded).is_ok_and(|actual| policy::is_same(&actual, desired))
}

/// Returns a role with its policies, from one list for the whole account. Single reads would take
/// four calls for each role.
pub(crate) async fn details(aws: &Aws, name: &str) -> Result<Option<RoleDetail>> {
    let shared = aws.clone();
    let list = || async move {
        let request = shared
            .clients()
            .iam
            .get_account_authorization_details()
            .filter(EntityType::Role)
            .max_items(1000);
        let roles = pages(
            &shared,
            Api::Iam,
            "iam:GetAccountAuthorizationDetails",
            "the roles",
            |marker| request.clone().set_marker(marker).send(),
            |page| (page.role_detail_list.unwrap_or_default(), page.marker),
        );
        Ok(roles.await?)
    };
    let roles = aws.caches().roles.get(CACHED, list).await?;
    Ok(roles
        .iter()
        .find(|role| role.role_name() == Some(name))
        .cloned())
}

/// Reports who else can assume a role, and what else it allows.
pub(crate) fn access_drift(
    role: &RoleDetail,
    service: &str,
    policy_name: &str,
    policy: &str,
) -> Vec<String> {
    let object = describe(role.role_name().unwrap_or_default());
    let mut drift = Vec::new();
    if !is_policy(role.assume_role_policy_document(), &trust_policy(service)) {
        drift.push(format!("{object} has another trust policy"));
    }
    let (own, inline): (Vec<_>, Vec<_>) = role
        .role_policy_list()
        .iter()
        .partition(|policy| policy.policy_name() == Some(policy_name));
    let actual = own.first().and_then(|own| own.policy_document());
    if !serde_json::from_str(policy).is_ok_and(|desired| is_policy(actual, &desired)) {
        drift.push(format!(
            "the policy `{policy_name}` of {object} was changed"
        ));
    }
    let attached = role
        .attached_managed_policies()
        .iter()
        .filter_map(|policy| policy.policy_arn());
    let foreign = inline
        .iter()
        .filter_map(|policy| policy.policy_name())
        .chain(attached);
    drift.extend(foreign.map(|name| format!("{object} has the foreign policy `{name}`")));
    drift
}

/// Restores the trust policy of a role, and removes all policies but one.
pub(crate) async fn revoke_foreign_access(
    aws: &Aws,
    role: &Role,
    service: &str,
    policy_name: &str,
) -> Result<()> {
    let name = role.role_name();
    let trust = trust_policy(service);
    if !is_policy(role.assume_role_policy_document(), &trust) {
        let request = aws
            .clients()
            .iam
            .update_assume_role_policy()
            .role_name(name)
            .policy_document(trust.to_string());
        aws.call(Api::Iam, "iam:UpdateAssumeRolePolicy", describe(name))
            .send(|| request.clone().send())
            .await?;
    }
    tokio::try_join!(
        delete_other_policies(aws, name, policy_name),
        detach_policies(aws, name)
    )
    .map(drop)
}

/// Returns a role, or `None` if reads do not show it.
pub(crate) async fn find(aws: &Aws, name: &str) -> Result<Option<Role>> {
    let client = &aws.clients().iam;
    let response = aws
        .call(Api::Iam, "iam:GetRole", describe(name))
        .send(|| client.get_role().role_name(name).send())
        .await;
    Ok(ignore_not_found(response)?.and_then(|response| response.role))
}

/// Creates the role, or returns the existing one as it is.
pub(crate) async fn ensure(aws: &Aws, spec: &RoleSpec<'_>) -> Result<Role> {
    let client = &aws.clients().iam;
    let object = describe(spec.name);
    let trust = trust_policy(spec.service).to_string();
    let created = aws
        .call(Api::Iam, "iam:CreateRole", object.as_str())
        .send(|| {
            client
                .create_role()
                .role_name(spec.name)
                .assume_role_policy_document(&trust)
                .description(&spec.description)
                .set_permissions_boundary(spec.permissions_boundary.map(str::to_owned))
                .set_tags(Some(tags::iam(spec.tags)))
                .send()
        })
        .await;
    let role = match created {
        Ok(response) => response.role,
        Err(failure) if failure.is(&["EntityAlreadyExists"]) => {
            let call = aws
                .call(Api::Iam, "iam:GetRole", object.as_str())
                .retry_not_found();
            call.send(|| client.get_role().role_name(spec.name).send())
                .await?
                .role
        }
        Err(failure) => return Err(failure.into()),
    };
    role.ok_or_else(|| Error::Api {
        operation: "iam:CreateRole",
        object,
        code: String::new(),
        message: "the response contains no role".to_owned(),
    })
}

/// Returns the ARN of a role's permissions boundary.
pub(crate) fn permissions_boundary(role: &Role) -> Option<&str> {
    role.permissions_boundary()?.permissions_boundary_arn()
}

/// Gives an existing role this permissions boundary and the user's tags.
pub(crate) async fn update(
    aws: &Aws,
    role: &Role,
    boundary: Option<&str>,
    user: &Tags,
) -> std::result::Result<(), Failure> {
    let client = &aws.clients().iam;
    let name = role.role_name();
    match (permissions_boundary(role), boundary) {
        (existing, Some(arn)) if existing != boundary => {
            aws.call(Api::Iam, "iam:PutRolePermissionsBoundary", describe(name))
                .send(|| {
                    client
                        .put_role_permissions_boundary()
                        .role_name(name)
                        .permissions_boundary(arn)
                        .send()
                })
                .await?;
        }
        (Some(_), None) => {
            aws.call(
                Api::Iam,
                "iam:DeleteRolePermissionsBoundary",
                describe(name),
            )
            .send(|| {
                client
                    .delete_role_permissions_boundary()
                    .role_name(name)
                    .send()
            })
            .await?;
        }
        _ => {}
    }
    let (set, removed) = tags::difference(&tags::from_iam(role.tags()), user);
    if !removed.is_empty() {
        aws.call(Api::Iam, "iam:UntagRole", describe(name))
            .send(|| {
                client
                    .untag_role()
                    .role_name(name)
                    .set_tag_keys(Some(removed.clone()))
                    .send()
            })
            .await?;
    }
    if !set.is_empty() {
        aws.call(Api::Iam, "iam:TagRole", describe(name))
            .send(|| {
                client
                    .tag_role()
                    .role_name(name)
                    .set_tags(Some(tags::iam(&set)))
                    .send()
            })
            .await?;
    }
    Ok(())
}

/// Creates or replaces the inline policy of a role.
pub(crate) async fn put_policy(
    aws: &Aws,
    name: &str,
    policy_name: &str,
    policy: &str,
) -> Result<()> {
    let client = &aws.clients().iam;
    aws.call(Api::Iam, "iam:PutRolePolicy", describe(name))
        .retry_not_found()
        .send(|| {
            client
                .put_role_policy()
                .role_name(name)
                .policy_name(policy_name)
                .policy_document(policy)
                .send()
        })
        .await?;
    Ok(())
}

/// Deletes a role with its inline policy.
pub(crate) async fn delete(aws: &Aws, name: &str, policy_name: &str) -> Result<()> {
    delete_policy(aws, name, policy_name).await?;
    delete_empty(aws, name).await
}

/// Like [`delete`], but also removes the policies of others, as kops does (`DeleteIAMRole` in
/// `pkg/resources/aws/aws.go`). Tools such as Systems Manager add some to the roles of instances.
pub(crate) async fn delete_with_all_policies(
    aws: &Aws,
    name: &str,
    policy_name: &str,
) -> Result<()> {
    let client = &aws.clients().iam;
    delete_policy(aws, name, policy_name).await?;
    let deleted = aws
        .call(Api::Iam, "iam:DeleteRole", describe(name))
        .send(|| client.delete_role().role_name(name).send())
        .await;
    if is_gone(deleted)? {
        return Ok(());
    }
    let (inline, attached) = tokio::join!(
        delete_other_policies(aws, name, policy_name),
        detach_policies(aws, name)
    );
    for result in [inline, attached] {
        match result {
            // The role may have no other policies: the conflict can also come from the policy that
            // was just deleted, and then ends by itself. So a denial is no error.
            Err(error @ Error::Denied { .. }) => {
                tracing::warn!(role = name, %error, "cannot remove the other policies of the role");
            }
            other => other?,
        }
    }
    delete_empty(aws, name).await
}

async fn delete_policy(aws: &Aws, name: &str, policy_name: &str) -> Result<()> {
    let client = &aws.clients().iam;
    let deleted = aws
        .call(Api::Iam, "iam:DeleteRolePolicy", describe(name))
        .send(|| {
            client
                .delete_role_policy()
                .role_name(name)
                .policy_name(policy_name)
                .send()
        })
        .await;
    ignore_not_found(deleted).map(drop)
}

/// Deletes the inline policies of a role, except for one.
async fn delete_other_policies(aws: &Aws, name: &str, kept: &str) -> Result<()> {
    let client = &aws.clients().iam;
    // One page is enough: it has 100 policies, and all policies of a role together have at most
    // 10,240 characters.
    let call = aws.call(Api::Iam, "iam:ListRolePolicies", describe(name));
    let response = ignore_not_found(
        call.send(|| client.list_role_policies().role_name(name).send())
            .await,
    )?;
    for policy_name in response.map_or_default(|response| response.policy_names) {
        if policy_name != kept {
            delete_policy(aws, name, &policy_name).await?;
        }
    }
    Ok(())
}

/// Detaches the managed policies of a role.
async fn detach_policies(aws: &Aws, name: &str) -> Result<()> {
    let client = &aws.clients().iam;
    // A role has at most 25, which is less than a page.
    let call = aws.call(Api::Iam, "iam:ListAttachedRolePolicies", describe(name));
    let response = ignore_not_found(
        call.send(|| client.list_attached_role_policies().role_name(name).send())
            .await,
    )?;
    let policies = response
        .and_then(|response| response.attached_policies)
        .unwrap_or_default();
    for arn in policies.into_iter().filter_map(|policy| policy.policy_arn) {
        let call = aws.call(Api::Iam, "iam:DetachRolePolicy", describe(name));
        ignore_not_found(
            call.send(|| {
                client
                    .detach_role_policy()
                    .role_name(name)
                    .policy_arn(&arn)
                    .send()
            })
            .await,
        )?;
    }
    Ok(())
}

/// Deletes a role whose policies were removed.
async fn delete_empty(aws: &Aws, name: &str) -> Result<()> {
    let client = &aws.clients().iam;
    let deleted = aws
        .call(Api::Iam, "iam:DeleteRole", describe(name))
        // IAM takes a while to notice that the policy is deleted.
        .retry_codes(&["DeleteConflict"])
        .send(|| client.delete_role().role_name(name).send())
        .await;
    ignore_not_found(deleted).map(drop)
}
