//! Security groups and their inbound rules.

use std::collections::BTreeSet;
use std::time::Duration;

use aws_sdk_ec2::types::{IpPermission, IpRange, ResourceType, SecurityGroup, UserIdGroupPair};
use clouds::{Error, Result};
use ipnet::Ipv4Net;

use super::call::{Api, CONSISTENCY_TIMEOUT, Poll};
use super::client::Aws;
use super::failure::{Failure, is_gone};
use super::inventory::FRESH;
use super::tags::{self, Tags};

/// Prefix of the descriptions of managed rules.
const PREFIX: &str = "inferadb: ";

/// Allowed source of a rule.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Source {
    Cidr(Ipv4Net),
    Group(String),
}

/// An inbound rule.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Rule {
    /// TCP port. `None` allows all protocols and ports.
    pub(crate) port: Option<u16>,
    pub(crate) source: Source,
}

impl Rule {
    /// Returns a rule per CIDR block for a TCP port.
    pub(crate) fn from_cidrs(port: u16, cidrs: &[Ipv4Net]) -> impl Iterator<Item = Self> + '_ {
        cidrs.iter().map(move |range| Self {
            port: Some(port),
            source: Source::Cidr(range.trunc()),
        })
    }

    /// Returns a rule for a TCP port and the members of a group.
    pub(crate) fn group(port: u16, group: &str) -> Self {
        Self {
            port: Some(port),
            source: Source::Group(group.to_owned()),
        }
    }

    /// Returns a rule that allows all traffic from the members of a group.
    pub(crate) fn all_from_group(group: &str) -> Self {
        Self {
            port: None,
            source: Source::Group(group.to_owned()),
        }
    }

    fn permission(&self, description: Option<&str>) -> IpPermission {
        let mut permission = IpPermission::builder();
        permission = match self.port {
            Some(port) => permission
                .ip_protocol("tcp")
                .from_port(port.into())
                .to_port(port.into()),
            None => permission.ip_protocol("-1"),
        };
        let description = description.map(str::to_owned);
        match &self.source {
            Source::Cidr(range) => {
                let range = IpRange::builder()
                    .cidr_ip(range.to_string())
                    .set_description(description)
                    .build();
                permission.ip_ranges(range).build()
            }
            Source::Group(group) => {
                let pair = UserIdGroupPair::builder()
                    .group_id(group)
                    .set_description(description)
                    .build();
                permission.user_id_group_pairs(pair).build()
            }
        }
    }
}

/// A rule that a group has.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ExistingRule {
    pub(crate) rule: Rule,
    description: Option<String>,
}

impl ExistingRule {
    fn is_managed(&self) -> bool {
        self.description
            .as_deref()
            .is_some_and(|text| text.starts_with(PREFIX))
    }

    /// Returns whether an apply revokes the rule if it is not desired.
    ///
    /// The user configures the CIDR blocks for `ports`. The state contains all of them, so rules
    /// that somebody added out of band are revoked too. Any other rule without [`PREFIX`] belongs
    /// to others, such as Kubernetes' cloud controller manager, and is kept.
    pub(crate) fn is_revocable(&self, ports: &[u16]) -> bool {
        let is_configured = matches!(self.rule.source, Source::Cidr(_))
            && self.rule.port.is_some_and(|port| ports.contains(&port));
        self.is_managed() || is_configured
    }
}

/// Returns the rules of a group for one TCP port or for all traffic. Managed rules have no other
/// form.
pub(crate) fn rules(group: &SecurityGroup) -> Vec<ExistingRule> {
    let mut all = Vec::new();
    for permission in group.ip_permissions() {
        let port = match (
            permission.ip_protocol(),
            permission.from_port(),
            permission.to_port(),
        ) {
            (Some("-1"), _, _) => None,
            (Some("tcp"), Some(from), Some(to)) if from == to => match u16::try_from(from) {
                Ok(port) => Some(port),
                Err(_) => continue,
            },
            _ => continue,
        };
        let existing = |source: Source, description: Option<&str>| ExistingRule {
            rule: Rule { port, source },
            description: description.map(str::to_owned),
        };
        for range in permission.ip_ranges() {
            if let Some(cidr) = range
                .cidr_ip()
                .and_then(|cidr| cidr.parse::<Ipv4Net>().ok())
            {
                all.push(existing(Source::Cidr(cidr.trunc()), range.description()));
            }
        }
        for pair in permission.user_id_group_pairs() {
            if let Some(id) = pair.group_id() {
                all.push(existing(Source::Group(id.to_owned()), pair.description()));
            }
        }
    }
    all
}

/// Returns the CIDR blocks that may reach a port, sorted.
pub(crate) fn allowed_cidrs(group: &SecurityGroup, port: u16) -> Vec<Ipv4Net> {
    let cidrs: BTreeSet<Ipv4Net> = rules(group)
        .into_iter()
        .filter_map(|existing| match existing.rule.source {
            Source::Cidr(range) if existing.rule.port == Some(port) => Some(range),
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rules_survive_a_round_trip() {
        let range: Ipv4Net = "10.0.0.0/8".parse().unwrap();
        let all = [
            Rule {
                port: Some(6443),
                source: Source::Cidr(range),
            },
            Rule::group(50000, "sg-1"),
            Rule::all_from_group("sg-2"),
        ];
        let mut group = SecurityGroup::builder();
        for rule in &all {
            group = group.ip_permissions(rule.permission(Some("inferadb: test")));
        }
        let read = rules(&group.build());
        assert!(read.iter().all(ExistingRule::is_managed));
        assert_eq!(
            read.into_iter()
                .map(|existing| existing.rule)
                .collect::<Vec<_>>(),
            all
        );
    }

    #[test]
    fn other_rules_are_only_revocable_if_the_state_contains_them() {
        let range: Ipv4Net = "203.0.113.0/24".parse().unwrap();
        let is_revocable = |rule: &Rule, description: Option<&str>| {
            let group = SecurityGroup::builder()
                .ip_permissions(rule.permission(description))
                .build();
            let read = rules(&group);
            assert_eq!(read[0].rule, *rule);
            read[0].is_revocable(&[6443])
        };
        for description in [None, Some("kubernetes.io/rule/nlb/health=a")] {
            assert!(!is_revocable(&Rule::group(30080, "sg-1"), description));
            assert!(!is_revocable(&Rule::group(6443, "sg-1"), description));
            assert!(!is_revocable(
                &Rule {
                    port: Some(22),
                    source: Source::Cidr(range)
                },
                description
            ));
            assert!(is_revocable(
                &Rule {
                    port: Some(6443),
                    source: Source::Cidr(range)
                },
                description
            ));
        }
        assert!(is_revocable(
            &Rule::group(30080, "sg-1"),
            Some("inferadb: ingress")
        ));
    }
}
