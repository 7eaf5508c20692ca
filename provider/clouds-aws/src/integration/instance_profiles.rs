//! Instance profiles for the nodes of a cluster. Each has a role of the same name.

use std::sync::Arc;
use std::time::Duration;

use aws_sdk_iam::types::InstanceProfile;
use clouds::{ClusterSpec, IntegrationState, MachineRole, Result};

use crate::call::Api;
use crate::client::Aws;
use crate::failure::ignore_not_found;
use crate::iam_role::{self, RoleSpec};
use crate::inventory::pages;
use crate::tags::{self, Tags};

/// Name of a role's only policy.
const POLICY: &str = "kubernetes";
const SERVICE: &str = "ec2.amazonaws.com";
/// Maximum page size of IAM.
const PAGE: i32 = 1000;

/// Returns what nodes may do. All can pull images from ECR. Control-plane nodes can also make the
/// calls in `pkg/providers/v1` of kubernetes/cloud-provider-aws (v1.36.1 and its branch for v1.37),
/// except those for routes and Fargate, and those that Elastic Load Balancing makes for them. They
/// can change only objects with the cluster's tag.
///
/// No node can write the tags by which the provider recognizes its objects, even if somebody adds a
/// policy to its role.
fn policy(role: MachineRole, partition: &str, vpc: &str, cluster_tag: &str) -> String {
    let policy = match role {
        MachineRole::ControlPlane => include_str!("control-plane-policy.json"),
        MachineRole::Worker => include_str!("worker-policy.json"),
    };
    policy
        .replace("${PARTITION}", partition)
        .replace("${NETWORK}", vpc)
        .replace("${CLUSTER_TAG}", cluster_tag)
}

fn describe(name: &str) -> String {
    format!("instance profile `{name}`")
}

/// Creates or updates the profile for the machines with a role.
pub(super) async fn ensure(
    aws: &Aws,
    state: &IntegrationState,
    vpc: &str,
    role: MachineRole,
    permissions_boundary: Option<&str>,
    all: &Tags,
    user: &Tags,
) -> Result<()> {
    let client = &aws.clients().iam;
    let name = state.identity(role).name.as_str();
    let ensure_role = async {
        if let Some(existing) = iam_role::find(aws, name).await? {
            iam_role::update(aws, &existing, permissions_boundary, user).await?;
            iam_role::revoke_foreign_access(aws, &existing, SERVICE, POLICY).await?;
        } else {
            let description = format!(
                "Role of the {} nodes of cluster {}",
                role.as_str(),
                state.cluster_id
            );
            let spec = RoleSpec {
                name,
                service: SERVICE,
                description,
                permissions_boundary,
                tags: all,
            };
            iam_role::ensure(aws, &spec).await?;
        }
        iam_role::put_policy(
            aws,
            name,
            POLICY,
            &policy(
                role,
                &aws.identity().await?.partition,
                vpc,
                &state.cluster_tag,
            ),
        )
        .await
    };
    let ((), has_role) = tokio::try_join!(ensure_role, ensure_profile(aws, name, all, user))?;
    if has_role {
        return Ok(());
    }
    let added = aws
        .call(Api::Iam, "iam:AddRoleToInstanceProfile", describe(name))
        .retry_not_found()
        .send(|| {
            client
                .add_role_to_instance_profile()
                .instance_profile_name(name)
                .role_name(name)
                .send()
        })
        .await;
    match added {
        // A profile has at most one role. An earlier attempt has added it.
        Err(failure) if !failure.is(&["LimitExceeded"]) => Err(failure.into()),
        _ => Ok(()),
    }
}

/// Returns the out-of-band changes to a role that [`ensure`] reverts.
pub(super) async fn drift(
    aws: &Aws,
    spec: &ClusterSpec,
    state: &IntegrationState,
    role: MachineRole,
) -> Result<Vec<String>> {
    let name = &state.identity(role).name;
    let Some(actual) = iam_role::details(aws, name).await? else {
        return Ok(vec![format!("role `{name}` is missing")]);
    };
    let policy = policy(
        role,
        &aws.identity().await?.partition,
        &spec.region.network_id,
        &state.cluster_tag,
    );
    let mut drift = iam_role::access_drift(&actual, SERVICE, POLICY, &policy);
    let boundary = actual
        .permissions_boundary()
        .and_then(|it| it.permissions_boundary_arn());
    if boundary
        != spec
            .integration
            .as_ref()
            .and_then(|it| it.permissions_boundary.as_deref())
    {
        drift.push(format!("role `{name}` has another permissions boundary"));
    }
    if actual
        .instance_profile_list()
        .iter()
        .all(|profile| profile.instance_profile_name != *name)
    {
        drift.push(format!("{} does not have its role", describe(name)));
    }
    let (lost, _) = tags::difference(&tags::from_iam(actual.tags()), &spec.tags);
    if !lost.is_empty() {
        drift.push(format!("role `{name}` has other tags"));
    }
    Ok(drift)
}

async fn find(aws: &Aws, name: &str) -> Result<Option<InstanceProfile>> {
    let client = &aws.clients().iam;
    let call = aws.call(Api::Iam, "iam:GetInstanceProfile", describe(name));
    let response = call
        .send(|| {
            client
                .get_instance_profile()
                .instance_profile_name(name)
                .send()
        })
        .await;
    Ok(ignore_not_found(response)?.and_then(|response| response.instance_profile))
}

/// Creates a profile, or updates its tags. Returns whether it has its role.
async fn ensure_profile(aws: &Aws, name: &str, all: &Tags, user: &Tags) -> Result<bool> {
    let client = &aws.clients().iam;
    let Some(existing) = find(aws, name).await? else {
        let created = aws
            .call(Api::Iam, "iam:CreateInstanceProfile", describe(name))
            .send(|| {
                client
                    .create_instance_profile()
                    .instance_profile_name(name)
                    .set_tags(Some(tags::iam(all)))
                    .send()
            })
            .await;
        return match created {
            Err(failure) if !failure.is(&["EntityAlreadyExists"]) => Err(failure.into()),
            _ => Ok(false),
        };
    };
    let (set, removed) = tags::difference(&tags::from_iam(existing.tags()), user);
    if !removed.is_empty() {
        aws.call(Api::Iam, "iam:UntagInstanceProfile", describe(name))
            .send(|| {
                client
                    .untag_instance_profile()
                    .instance_profile_name(name)
                    .set_tag_keys(Some(removed.clone()))
                    .send()
            })
            .await?;
    }
    if !set.is_empty() {
        aws.call(Api::Iam, "iam:TagInstanceProfile", describe(name))
            .send(|| {
                client
                    .tag_instance_profile()
                    .instance_profile_name(name)
                    .set_tags(Some(tags::iam(&set)))
                    .send()
            })
            .await?;
    }
    match existing.roles().first() {
        Some(role) if role.role_name != name => remove_role(aws, name, &role.role_name)
            .await
            .map(|()| false),
        role => Ok(role.is_some()),
    }
}

async fn remove_role(aws: &Aws, name: &str, role: &str) -> Result<()> {
    let client = &aws.clients().iam;
    let removed = aws
        .call(
            Api::Iam,
            "iam:RemoveRoleFromInstanceProfile",
            describe(name),
        )
        .send(|| {
            client
                .remove_role_from_instance_profile()
                .instance_profile_name(name)
                .role_name(role)
                .send()
        })
        .await;
    ignore_not_found(removed).map(drop)
}

/// Deletes a profile and its role.
pub(super) async fn delete(aws: &Aws, name: &str) -> Result<()> {
    let client = &aws.clients().iam;
    remove_role(aws, name, name).await?;
    let delete_profile = async {
        let call = aws
            .call(Api::Iam, "iam:DeleteInstanceProfile", describe(name))
            .retry_codes(&["DeleteConflict"]);
        ignore_not_found(
            call.send(|| {
                client
                    .delete_instance_profile()
                    .instance_profile_name(name)
                    .send()
            })
            .await,
        )
    };
    tokio::try_join!(
        delete_profile,
        iam_role::delete_with_all_policies(aws, name, POLICY)
    )
    .map(drop)
}

/// Lists the names of the account's profiles that have a role.
pub(super) async fn usable(aws: &Aws, max_age: Duration) -> Result<Arc<Vec<String>>> {
    let shared = aws.clone();
    let list = || async move {
        let client = &shared.clients().iam;
        let profiles = pages(
            &shared,
            Api::Iam,
            "iam:ListInstanceProfiles",
            "the instance profiles",
            |marker| {
                client
                    .list_instance_profiles()
                    .max_items(PAGE)
                    .set_marker(marker)
                    .send()
            },
            |page| (page.instance_profiles, page.marker),
        );
        let usable = profiles
            .await?
            .into_iter()
            .filter(|profile| !profile.roles().is_empty());
        Ok(usable
            .map(|profile| profile.instance_profile_name)
            .collect())
    };
    aws.caches().instance_profiles.get(max_age, list).await
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    /// Pods with host networking have the role of their node, and user data contains the cluster's
    /// secrets.
    #[test]
    fn nodes_can_neither_read_user_data_nor_change_objects_of_others() {
        for role in [MachineRole::ControlPlane, MachineRole::Worker] {
            let text = policy(role, "aws", "vpc-1", "kubernetes.io/cluster/demo");
            assert!(!text.contains("${"), "{text}");
            let policy: Value = serde_json::from_str(&text).unwrap();
            for statement in policy["Statement"]
                .as_array()
                .unwrap()
                .iter()
                .filter(|statement| statement["Effect"] == "Allow")
            {
                let is_limited = statement["Condition"].is_object() || statement["Resource"] != "*";
                for action in statement["Action"]
                    .as_array()
                    .unwrap()
                    .iter()
                    .filter_map(Value::as_str)
                {
                    let name = action.split_once(':').unwrap().1;
                    assert!(
                        !["*", "InstanceAttribute", "LaunchTemplate"]
                            .iter()
                            .any(|part| name.contains(part)),
                        "{action}"
                    );
                    assert!(
                        is_limited
                            || ["Describe", "Get", "Batch"]
                                .iter()
                                .any(|verb| name.starts_with(verb)),
                        "{action}"
                    );
                }
            }
        }
    }

    fn statements(role: MachineRole) -> Vec<Value> {
        let policy: Value =
            serde_json::from_str(&policy(role, "aws", "vpc-1", "kubernetes.io/cluster/demo"))
                .unwrap();
        policy["Statement"].as_array().unwrap().clone()
    }

    #[test]
    fn nodes_cannot_write_the_tags_of_the_provider() {
        let condition =
            json!({ "ForAnyValue:StringLike": { "aws:TagKeys": format!("{}*", tags::PREFIX) } });
        for role in [MachineRole::ControlPlane, MachineRole::Worker] {
            let denies = |it: &Value| {
                it["Effect"] == "Deny"
                    && it["Action"][0] == "*"
                    && it["Resource"] == "*"
                    && it["Condition"] == condition
            };
            assert!(statements(role).iter().any(denies), "{role:?}");
        }
    }

    /// A condition on the tags of the request says nothing about the object in which the new one is
    /// created.
    #[test]
    fn nodes_add_nothing_to_networks_and_load_balancers_of_others() {
        for statement in statements(MachineRole::ControlPlane) {
            let allows = |action: &str| {
                statement["Action"]
                    .as_array()
                    .unwrap()
                    .iter()
                    .any(|allowed| allowed == action)
            };
            if allows("elasticloadbalancing:CreateListener") {
                assert_eq!(
                    statement["Condition"]["StringEquals"]["aws:ResourceTag/kubernetes.io/cluster/demo"],
                    "owned"
                );
            }
            if allows("ec2:CreateSecurityGroup") {
                let resources = statement["Resource"].to_string();
                assert!(
                    !resources.contains("\"*\"") && !resources.contains("vpc/*"),
                    "{resources}"
                );
            }
        }
    }
}
