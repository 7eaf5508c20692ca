//! Load balancers that the cloud controller manager has created for Services, with their target
//! groups and security groups. They would keep the network from being deleted.

use std::collections::BTreeMap;

use aws_sdk_ec2::types::{Filter, IpPermission, SecurityGroup, UserIdGroupPair};
use clouds::{AnchorResource, Result};
use futures_util::future::try_join_all;

use crate::call::Api;
use crate::client::Aws;
use crate::failure::{ignore_not_found, is_gone};
use crate::inventory::{FRESH, pages};
use crate::{load_balancer, security_group, tags};

/// Maximum number of objects in `DescribeTags` of Elastic Load Balancing.
const TAG_BATCH: usize = 20;

/// Returns whether a controller of the cluster has created an object.
///
/// The cluster's tag alone is not enough: the provider's own objects have it too if it is among the
/// user's tags.
fn is_of_controller<'t>(
    tags: impl Iterator<Item = (Option<&'t str>, Option<&'t str>)>,
    cluster_tag: &str,
) -> bool {
    let tags: BTreeMap<_, _> = tags.collect();
    tags.get(&Some(cluster_tag)) == Some(&Some(tags::OWNED))
        && !tags.contains_key(&Some(tags::ENVIRONMENT))
}

/// Deletes the load balancers of Services as far as possible. Returns `true` once all are gone.
pub(super) async fn delete(aws: &Aws, anchor: &AnchorResource, cluster_tag: &str) -> Result<bool> {
    let Some(nodes) = security_group::by_id(aws, &anchor.id, FRESH).await? else {
        return Ok(true);
    };
    let vpc = nodes.vpc_id().unwrap_or_default();
    let ((), are_target_groups_gone) = tokio::try_join!(
        delete_classic(aws, vpc, cluster_tag),
        delete_network(aws, vpc, cluster_tag)
    )?;
    Ok(delete_security_groups(aws, &nodes, cluster_tag).await? && are_target_groups_gone)
}

/// Deletes Classic Load Balancers, which Services get without an annotation.
async fn delete_classic(aws: &Aws, vpc: &str, cluster_tag: &str) -> Result<()> {
    let client = &aws.clients().classic_elb;
    let all = pages(
        aws,
        Api::Elb,
        "elasticloadbalancing:DescribeLoadBalancers",
        "the Classic Load Balancers",
        |marker| client.describe_load_balancers().set_marker(marker).send(),
        |page| {
            (
                page.load_balancer_descriptions.unwrap_or_default(),
                page.next_marker,
            )
        },
    );
    let in_network = all
        .await?
        .into_iter()
        .filter(|balancer| balancer.vpc_id() == Some(vpc));
    for name in in_network.filter_map(|balancer| balancer.load_balancer_name) {
        let call = |operation| {
            aws.call(
                Api::Elb,
                operation,
                format!("Classic Load Balancer `{name}`"),
            )
        };
        let response = call("elasticloadbalancing:DescribeTags")
            .send(|| client.describe_tags().load_balancer_names(&name).send())
            .await;
        let Some(response) = ignore_not_found(response)? else {
            continue;
        };
        let tags = response
            .tag_descriptions()
            .iter()
            .flat_map(aws_sdk_elasticloadbalancing::types::TagDescription::tags);
        if is_of_controller(tags.map(|tag| (Some(tag.key()), tag.value())), cluster_tag) {
            tracing::info!(name, "deleting the load balancer of a Service");
            call("elasticloadbalancing:DeleteLoadBalancer")
                .send(|| {
                    client
                        .delete_load_balancer()
                        .load_balancer_name(&name)
                        .send()
                })
                .await?;
        }
    }
    Ok(())
}

/// Deletes Network Load Balancers and their target groups. Returns `false` while a target group is
/// in use.
async fn delete_network(aws: &Aws, vpc: &str, cluster_tag: &str) -> Result<bool> {
    let (balancers, groups) =
        tokio::try_join!(aws.load_balancers(FRESH), aws.target_groups(FRESH))?;
    let balancers = balancers
        .iter()
        .filter(|it| it.vpc_id() == Some(vpc))
        .filter_map(|it| it.load_balancer_arn.clone());
    let groups = groups
        .iter()
        .filter(|it| it.vpc_id() == Some(vpc))
        .filter_map(|it| it.target_group_arn.clone());
    let (balancers, groups) = tokio::try_join!(
        of_controller(aws, balancers.collect(), cluster_tag),
        of_controller(aws, groups.collect(), cluster_tag)
    )?;
    let (Some(balancers), Some(groups)) = (balancers, groups) else {
        return Ok(false);
    };
    for arn in &balancers {
        tracing::info!(arn, "deleting the load balancer of a Service");
        load_balancer::delete(aws, arn).await?;
    }
    let deleted = try_join_all(
        groups
            .iter()
            .map(|arn| load_balancer::delete_target_group(aws, arn)),
    )
    .await?;
    Ok(deleted.into_iter().all(|is_gone| is_gone))
}

/// Selects the load balancers or target groups that a controller has created. Returns `None` if one
/// of `arns` was deleted meanwhile, because AWS then rejects the whole request.
async fn of_controller(
    aws: &Aws,
    arns: Vec<String>,
    cluster_tag: &str,
) -> Result<Option<Vec<String>>> {
    let client = &aws.clients().elb;
    let mut selected = Vec::new();
    for batch in arns.chunks(TAG_BATCH) {
        let call = aws.call(
            Api::Elb,
            "elasticloadbalancing:DescribeTags",
            "the load balancers of the network",
        );
        let response = call
            .send(|| {
                client
                    .describe_tags()
                    .set_resource_arns(Some(batch.to_vec()))
                    .send()
            })
            .await;
        let Some(response) = ignore_not_found(response)? else {
            return Ok(None);
        };
        for object in response.tag_descriptions() {
            if is_of_controller(
                object.tags().iter().map(|tag| (tag.key(), tag.value())),
                cluster_tag,
            ) {
                selected.extend(object.resource_arn.clone());
            }
        }
    }
    Ok(Some(selected))
}

/// Deletes the security groups of the load balancers. Returns `false` while the network interfaces
/// of one remain.
async fn delete_security_groups(
    aws: &Aws,
    nodes: &SecurityGroup,
    cluster_tag: &str,
) -> Result<bool> {
    let client = &aws.clients().ec2;
    let filter = |name: &str, value: &str| Filter::builder().name(name).values(value).build();
    let filters = vec![
        filter("vpc-id", nodes.vpc_id().unwrap_or_default()),
        filter("tag-key", cluster_tag),
    ];
    let groups = pages(
        aws,
        Api::Ec2,
        "ec2:DescribeSecurityGroups",
        "the security groups of Services",
        |token| {
            client
                .describe_security_groups()
                .set_filters(Some(filters.clone()))
                .set_next_token(token)
                .send()
        },
        |page| (page.security_groups.unwrap_or_default(), page.next_token),
    );
    let mut groups = groups.await?;
    groups.retain(|group| {
        is_of_controller(
            group.tags().iter().map(|tag| (tag.key(), tag.value())),
            cluster_tag,
        )
    });
    let mut are_gone = true;
    for id in groups.iter().filter_map(SecurityGroup::group_id) {
        revoke_rules_for(aws, nodes, id).await?;
        are_gone &= security_group::delete(aws, id).await?;
    }
    Ok(are_gone)
}

/// Revokes the rules of the nodes that refer to a security group, for any protocol and ports.
async fn revoke_rules_for(aws: &Aws, nodes: &SecurityGroup, source: &str) -> Result<()> {
    let client = &aws.clients().ec2;
    let id = nodes.group_id().unwrap_or_default();
    let refers = |rule: &&IpPermission| {
        rule.user_id_group_pairs()
            .iter()
            .any(|pair| pair.group_id() == Some(source))
    };
    for rule in nodes.ip_permissions().iter().filter(refers) {
        let rule = IpPermission::builder()
            .set_ip_protocol(rule.ip_protocol.clone())
            .set_from_port(rule.from_port)
            .set_to_port(rule.to_port)
            .user_id_group_pairs(UserIdGroupPair::builder().group_id(source).build())
            .build();
        let call = aws.call(
            Api::Ec2,
            "ec2:RevokeSecurityGroupIngress",
            format!("security group `{id}`"),
        );
        is_gone(
            call.send(|| {
                client
                    .revoke_security_group_ingress()
                    .group_id(id)
                    .ip_permissions(rule.clone())
                    .send()
            })
            .await,
        )?;
    }
    Ok(())
}
