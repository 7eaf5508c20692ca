//! Security groups and their inbound rules.

use std::collections::BTreeSet;
use std::time::Duration;

use aws_sdk_ec2::types::{IpPermission, ResourceType, SecurityGroup};
use clouds::{Error, Result};
use ipnet::Ipv4Net;

use super::call::{Api, CONSISTENCY_TIMEOUT, Poll};
use super::client::Aws;
use super::failure::{Failure, is_gone};
use super::inventory::FRESH;
pub(crate) use super::security_rule::{ExistingRule, Rule, Source, drift, rules};
use super::tags::{self, Tags};

/// Prefix of the descriptions of managed rules.
const PREFIX: &str = "inferadb: ";

/// Returns the CIDR blocks that may reach a port, sorted.
pub(crate) fn allowed_cidrs(group: &SecurityGroup, port: u16) -> Vec<Ipv4Net> {
    let cidrs: BTreeSet<Ipv4Net> = rules(group)
        .into_iter()
        .filter_map(|existing| match existing.rule.source {
            Source::Cidr(range) if existing.rule.port() == Some(port) => Some(range),
            _ => None,
        })
        .collect();
    cidrs.into_iter().collect()
}

/// Returns the group with this name in the VPC.
pub(crate) async fn by_name(
    aws: &Aws,
    vpc: &str,
    name: &str,
    max_age: Duration,
) -> Result<Option<SecurityGroup>> {
    let groups = aws.security_groups(max_age).await?;
    Ok(groups
        .iter()
        .find(|group| group.vpc_id() == Some(vpc) && group.group_name() == Some(name))
        .cloned())
}

/// Returns the group with this ID.
pub(crate) async fn by_id(aws: &Aws, id: &str, max_age: Duration) -> Result<Option<SecurityGroup>> {
    Ok(aws
        .security_groups(max_age)
        .await?
        .iter()
        .find(|group| group.group_id() == Some(id))
        .cloned())
}

/// Creates the group, or finds it. Its name is unique in the VPC.
pub(crate) async fn ensure(
    aws: &Aws,
    vpc: &str,
    name: &str,
    description: &str,
    tags: &Tags,
) -> Result<SecurityGroup> {
    if let Some(group) = by_name(aws, vpc, name, FRESH).await? {
        return Ok(group);
    }
    let client = &aws.clients().ec2;
    let created = aws
        .call(
            Api::Ec2,
            "ec2:CreateSecurityGroup",
            format!("security group `{name}`"),
        )
        .retry_not_found()
        .send(|| {
            let request = client
                .create_security_group()
                .group_name(name)
                .vpc_id(vpc)
                .description(description);
            request
                .tag_specifications(tags::ec2_specification(ResourceType::SecurityGroup, tags))
                .send()
        })
        .await;
    let duplicate = match created {
        Ok(_) => None,
        Err(failure) if failure.is(&["InvalidGroup.Duplicate"]) => Some(failure.message),
        Err(failure) => return Err(failure.into()),
    };
    let mut poll = Poll::new(CONSISTENCY_TIMEOUT, Duration::from_secs(2));
    loop {
        if let Some(group) = by_name(aws, vpc, name, FRESH).await? {
            return Ok(group);
        }
        if !poll.pause().await {
            let object = format!("security group `{name}` in network `{vpc}`");
            return Err(match duplicate {
                Some(message) => Error::NotOwned {
                    object,
                    message: format!("{message}: delete it"),
                },
                None => Error::Timeout {
                    object,
                    awaited: "available",
                    seconds: CONSISTENCY_TIMEOUT.as_secs(),
                },
            });
        }
    }
}

/// Lets [`sync`] only add rules.
pub(crate) const fn revoke_none(_: &ExistingRule) -> bool {
    false
}

/// Adds missing rules, and revokes those that are not desired and for which `is_revocable` returns
/// `true`.
///
/// `description` may use letters, digits, spaces and `._-:/()` only, because EC2 rejects other
/// characters.
pub(crate) async fn sync(
    aws: &Aws,
    group: &SecurityGroup,
    desired: &BTreeSet<Rule>,
    description: impl Fn(&Rule) -> &'static str,
    is_revocable: impl Fn(&ExistingRule) -> bool,
) -> Result<()> {
    let id = group.group_id().unwrap_or_default();
    let existing = rules(group);
    let missing: Vec<&Rule> = desired
        .iter()
        .filter(|rule| !existing.iter().any(|actual| actual.rule == **rule))
        .collect();
    let unwanted: Vec<&ExistingRule> = existing
        .iter()
        .filter(|actual| !desired.contains(&actual.rule) && is_revocable(actual))
        .collect();
    if !missing.is_empty() {
        let permissions: Vec<IpPermission> = missing
            .iter()
            .map(|rule| rule.permission(Some(&format!("{PREFIX}{}", description(rule)))))
            .collect();
        match authorize(aws, id, &permissions).await {
            // The quota includes the old rules. If there is room, they are revoked last, so that
            // clients stay connected.
            Err(failure)
                if failure.is(&["RulesPerSecurityGroupLimitExceeded"]) && !unwanted.is_empty() =>
            {
                revoke(aws, id, &unwanted).await?;
                return authorize(aws, id, &permissions).await.map_err(Into::into);
            }
            other => other?,
        }
    }
    revoke(aws, id, &unwanted).await
}

/// Adds rules. Those that already exist are ignored.
async fn authorize(
    aws: &Aws,
    id: &str,
    permissions: &[IpPermission],
) -> std::result::Result<(), Failure> {
    let client = &aws.clients().ec2;
    let object = format!("security group `{id}`");
    let authorized = aws
        .call(
            Api::Ec2,
            "ec2:AuthorizeSecurityGroupIngress",
            object.as_str(),
        )
        .retry_not_found()
        .send(|| {
            let request = client.authorize_security_group_ingress().group_id(id);
            request
                .set_ip_permissions(Some(permissions.to_vec()))
                .send()
        })
        .await;
    match authorized {
        Ok(_) => Ok(()),
        // One of them exists, but reads did not show it yet. EC2 then rejects the whole list.
        Err(failure) if failure.is(&["InvalidPermission.Duplicate"]) => {
            for permission in permissions {
                let authorized = aws
                    .call(
                        Api::Ec2,
                        "ec2:AuthorizeSecurityGroupIngress",
                        object.as_str(),
                    )
                    .send(|| {
                        client
                            .authorize_security_group_ingress()
                            .group_id(id)
                            .ip_permissions(permission.clone())
                            .send()
                    })
                    .await;
                match authorized {
                    Err(failure) if !failure.is(&["InvalidPermission.Duplicate"]) => {
                        return Err(failure);
                    }
                    _ => {}
                }
            }
            Ok(())
        }
        Err(failure) => Err(failure),
    }
}

/// Revokes rules. Those that no longer exist are ignored.
pub(crate) async fn revoke(aws: &Aws, id: &str, rules: &[&ExistingRule]) -> Result<()> {
    let client = &aws.clients().ec2;
    for ExistingRule { rule, description } in rules {
        let permission = rule.permission(description.as_deref());
        let revoked = aws
            .call(
                Api::Ec2,
                "ec2:RevokeSecurityGroupIngress",
                format!("security group `{id}`"),
            )
            .send(|| {
                client
                    .revoke_security_group_ingress()
                    .group_id(id)
                    .ip_permissions(permission.clone())
                    .send()
            })
            .await;
        match revoked {
            Err(failure) if !failure.is_not_found() => return Err(failure.into()),
            _ => {}
        }
    }
    Ok(())
}

/// Deletes a group. Returns `false` while something still uses it.
pub(crate) async fn delete(aws: &Aws, id: &str) -> Result<bool> {
    let client = &aws.clients().ec2;
    let deleted = aws
        .call(
            Api::Ec2,
            "ec2:DeleteSecurityGroup",
            format!("security group `{id}`"),
        )
        .send(|| client.delete_security_group().group_id(id).send())
        .await;
    is_gone(deleted)
}
