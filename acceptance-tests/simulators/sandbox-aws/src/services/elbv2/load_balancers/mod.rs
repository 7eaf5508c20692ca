//! Load balancers: creates, describes, changes and deletes them.

mod placement;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Instant;

use sandbox_core::ledger::Ticket;
use sandbox_core::xml::Element;

use self::placement::Placement;
use super::messages::{attributes, check_name, flag, no_load_balancer, not_permitted, validation};
use crate::cloud::{Cloud, caller};
use crate::moto::ELBV2_VERSION;
use crate::moto::arns::to_aws_arn;
use crate::state::load_balancers::{LoadBalancer, RemainingInterfaces};
use crate::wire::parameters::Parameters;
use crate::wire::request::Request;
use crate::wire::response::{AwsError, Response};

const ATTRIBUTES: &[&str] = &[
    "access_logs.s3.bucket",
    "access_logs.s3.enabled",
    "access_logs.s3.prefix",
    "deletion_protection.enabled",
    "dns_record.client_routing_policy",
    "ipv6.deny_all_igw_traffic",
    "load_balancing.cross_zone.enabled",
    "secondary_ips.auto_assigned.per_subnet",
    "zonal_shift.config.enabled",
];

/// Returns the hosted zone ID of a region's network load balancers, for alias records.
pub(crate) fn canonical_zone(region: &str) -> &'static str {
    match region {
        "us-east-2" => "ZLMOA37VPKANP",
        "us-west-1" => "Z24FKFUX50B4VW",
        "us-west-2" => "Z18D5FSROUN65G",
        "eu-west-2" => "ZD4D7Y8KGAS4G",
        "eu-west-1" => "Z2IFOLAFXWLO4F",
        _ => "Z26RNL4JYFTOTI",
    }
}

pub(crate) async fn create(
    cloud: &Arc<Cloud>,
    request: &Request,
    account: &str,
    ticket: &Ticket,
) -> Result<Response, AwsError> {
    let parameters = &request.parameters;
    let name = parameters.get("Name").unwrap_or_default().to_owned();
    check_name("Load balancer", &name)?;
    if name.starts_with("internal-") {
        return Err(validation(format!(
            "Load balancer name '{name}' cannot begin with 'internal-'"
        )));
    }
    if parameters.get("Type") != Some("network") {
        return Err(AwsError::new(
            "UnsupportedInSandbox",
            "The sandbox has network load balancers only",
        ));
    }
    let fingerprint = request.fingerprint(&[]);
    if let Some(response) = existing(cloud, request, account, &name, &fingerprint).await? {
        return Ok(response);
    }
    let placement = Placement::check(cloud, request, account).await?;
    let mut forwarded = request.clone();
    if forwarded.parameters.get("Scheme").is_none() {
        forwarded.parameters.set("Scheme", "internet-facing");
    }
    let response = cloud.moto.forward(&forwarded, account).await?;
    if !response.is_ok() {
        return Ok(response);
    }
    let mut tree = response.tree();
    let arn = tree
        .all("LoadBalancerArn")
        .first()
        .map_or_default(|arn| arn.text().to_owned());
    let groups: Vec<String> = parameters
        .list("SecurityGroups")
        .into_iter()
        .map(str::to_owned)
        .collect();
    {
        let mut state = cloud.state();
        let address = state.next_load_balancer_address();
        let now = Instant::now();
        state.load_balancers.insert(
            arn.clone(),
            LoadBalancer {
                name,
                account: account.to_owned(),
                region: request.region.clone(),
                fingerprint,
                address,
                vpc: placement.vpc,
                subnets: placement.subnets,
                zones: placement.zones,
                cidr_blocks: placement.cidr_blocks,
                created_with_groups: !groups.is_empty(),
                groups,
                public: parameters.get("Scheme") != Some("internal"),
                cross_zone: false,
                deletion_protection: false,
                active_from: now + cloud.config.timing.load_balancer_provisioning,
                listeners: BTreeMap::new(),
            },
        );
        state.record_created(
            "CreateLoadBalancer",
            &arn,
            now + cloud.config.timing.visible_after,
        );
    }
    ticket.note("ResourceId", to_aws_arn(&arn));
    update_item(cloud, &mut tree);
    Ok(response.replaced(&tree))
}

/// Returns the existing load balancer with this name, or an error if its settings differ.
async fn existing(
    cloud: &Cloud,
    request: &Request,
    account: &str,
    name: &str,
    fingerprint: &str,
) -> Result<Option<Response>, AwsError> {
    let existing_arn = {
        let state = cloud.state();
        state
            .load_balancers
            .iter()
            .find(|(_, other)| {
                other.name == name && other.account == account && other.region == request.region
            })
            .map(|(arn, other)| (arn.clone(), other.fingerprint == fingerprint))
    };
    let Some((arn, is_same)) = existing_arn else {
        return Ok(None);
    };
    if !is_same {
        return Err(AwsError::new(
            "DuplicateLoadBalancerName",
            format!(
                "A load balancer with the same name '{name}' exists, but with different settings"
            ),
        ));
    }
    let query = Parameters::of(
        "DescribeLoadBalancers",
        ELBV2_VERSION,
        &[("LoadBalancerArns.member.1", &arn)],
    );
    let mut tree = cloud
        .moto
        .query("elasticloadbalancing", caller(request, account), &query)
        .await?;
    "CreateLoadBalancerResponse".clone_into(&mut tree.name);
    if let Some(result) = tree.child_mut("DescribeLoadBalancersResult") {
        "CreateLoadBalancerResult".clone_into(&mut result.name);
    }
    update_item(cloud, &mut tree);
    Ok(Some(Response::xml(&tree)))
}

/// A network interface has at most five security groups (VPC user guide, "Amazon VPC quotas"). The
/// error code is not documented.
fn check_group_count(groups: usize) -> Result<(), AwsError> {
    if groups <= 5 {
        return Ok(());
    }
    Err(AwsError::new(
        "InvalidConfigurationRequest",
        "A load balancer can have at most 5 security groups",
    ))
}

async fn check_group(
    cloud: &Cloud,
    request: &Request,
    account: &str,
    group: &str,
    vpc: &str,
) -> Result<(), AwsError> {
    let response = cloud
        .moto
        .ec2(
            caller(request, account),
            "DescribeSecurityGroups",
            &[("GroupId.1", group)],
        )
        .await;
    let own = response.ok().and_then(|response| {
        response
            .at(&["securityGroupInfo", "item", "vpcId"])
            .map(|own| own.text().to_owned())
    });
    if own.as_deref() == Some(vpc) {
        return Ok(());
    }
    Err(AwsError::new(
        "InvalidSecurityGroup",
        format!("One or more security groups are invalid: '{group}' is not in '{vpc}'"),
    ))
}

/// Updates the address, state and hosted zone of the load balancers in a response.
fn update_item(cloud: &Cloud, tree: &mut Element) {
    let state = cloud.state();
    let name = tree
        .elements()
        .next()
        .map_or_default(|result| result.name.clone());
    let Some(list) = tree.at_mut(&[&name, "LoadBalancers"]) else {
        return;
    };
    for member in list.elements_mut() {
        let arn = member.text_of("LoadBalancerArn").to_owned();
        let Some(load_balancer) = state.load_balancers.get(&arn) else {
            continue;
        };
        member.set("DNSName", &load_balancer.address.to_string());
        member.set(
            "CanonicalHostedZoneId",
            canonical_zone(&load_balancer.region),
        );
        member.remove("State");
        let code = if load_balancer.is_active() {
            "active"
        } else {
            "provisioning"
        };
        member.push(Element::new("State").leaf("Code", code));
        member.remove("SecurityGroups");
        if load_balancer.created_with_groups {
            let mut groups = Element::new("SecurityGroups");
            for group in &load_balancer.groups {
                groups.push(Element::with_text("member", group));
            }
            member.push(groups);
        }
    }
}

pub(crate) async fn describe(
    cloud: &Cloud,
    request: &Request,
    account: &str,
) -> Result<Response, AwsError> {
    let response = cloud.moto.forward(request, account).await?;
    if !response.is_ok() {
        return Ok(response);
    }
    let mut tree = response.tree();
    if let Some(list) = tree.at_mut(&["DescribeLoadBalancersResult", "LoadBalancers"]) {
        let state = cloud.state();
        list.retain(|member| !state.is_hidden(member.text_of("LoadBalancerArn")));
        let names = request.parameters.list("Names");
        if !names.is_empty() && list.elements().count() < names.len() {
            return Err(AwsError::new(
                "LoadBalancerNotFound",
                "One or more load balancers not found",
            ));
        }
    }
    update_item(cloud, &mut tree);
    Ok(response.replaced(&tree))
}

/// Deletes a load balancer if it exists. Its network interfaces exist for a while longer.
pub(crate) async fn delete(
    cloud: &Cloud,
    request: &Request,
    account: &str,
) -> Result<Response, AwsError> {
    let arn = request
        .parameters
        .get("LoadBalancerArn")
        .unwrap_or_default();
    if cloud
        .state()
        .load_balancers
        .get(arn)
        .is_some_and(|load_balancer| load_balancer.deletion_protection)
    {
        return Err(not_permitted(format!(
            "Load balancer '{arn}' cannot be deleted because deletion protection is enabled"
        )));
    }
    let response = cloud.moto.forward(request, account).await?;
    let mut state = cloud.state();
    if let Some(load_balancer) = state.load_balancers.remove(arn) {
        state.remaining_interfaces.push(RemainingInterfaces {
            account: load_balancer.account.clone(),
            region: load_balancer.region.clone(),
            until: Instant::now() + cloud.config.timing.load_balancer_interfaces_remain,
            interfaces: load_balancer.interfaces(arn),
        });
    }
    Ok(response)
}

pub(crate) async fn modify_attributes(
    cloud: &Cloud,
    request: &Request,
    account: &str,
) -> Result<Response, AwsError> {
    let pairs = attributes(request, ATTRIBUTES, "Load balancer")?;
    let arn = request
        .parameters
        .get("LoadBalancerArn")
        .unwrap_or_default();
    {
        let mut state = cloud.state();
        let load_balancer = state
            .load_balancers
            .get_mut(arn)
            .ok_or_else(|| no_load_balancer(arn))?;
        for (key, value) in &pairs {
            match key.as_str() {
                "deletion_protection.enabled" => {
                    load_balancer.deletion_protection = flag(key, value)?;
                }
                "load_balancing.cross_zone.enabled" => load_balancer.cross_zone = flag(key, value)?,
                _ => {}
            }
        }
    }
    cloud.moto.forward(request, account).await
}

/// Replaces the security groups of a load balancer that was created with some.
pub(crate) async fn set_security_groups(
    cloud: &Cloud,
    request: &Request,
    account: &str,
) -> Result<Response, AwsError> {
    let arn = request
        .parameters
        .get("LoadBalancerArn")
        .unwrap_or_default();
    let groups: Vec<String> = request
        .parameters
        .list("SecurityGroups")
        .into_iter()
        .map(str::to_owned)
        .collect();
    let (vpc, created_with_groups) = {
        let state = cloud.state();
        let load_balancer = state
            .load_balancers
            .get(arn)
            .ok_or_else(|| no_load_balancer(arn))?;
        (load_balancer.vpc.clone(), load_balancer.created_with_groups)
    };
    if !created_with_groups {
        return Err(AwsError::new(
            "InvalidConfigurationRequest",
            "You cannot set security groups on a Network Load Balancer which was created without \
             any security groups.",
        ));
    }
    if groups.is_empty() {
        return Err(AwsError::new(
            "InvalidConfigurationRequest",
            "All security groups cannot be removed from this load balancer",
        ));
    }
    check_group_count(groups.len())?;
    for group in &groups {
        check_group(cloud, request, account, group, &vpc).await?;
    }
    let response = cloud.moto.forward(request, account).await?;
    if response.is_ok()
        && let Some(load_balancer) = cloud.state().load_balancers.get_mut(arn)
    {
        load_balancer.groups = groups;
    }
    Ok(response)
}

pub(crate) async fn set_subnets(
    cloud: &Cloud,
    request: &Request,
    account: &str,
) -> Result<Response, AwsError> {
    let arn = request
        .parameters
        .get("LoadBalancerArn")
        .unwrap_or_default();
    if !cloud.state().load_balancers.contains_key(arn) {
        return Err(no_load_balancer(arn));
    }
    let mut record_check = request.clone();
    // Skips the check for an internet gateway, which AWS only requires at creation.
    record_check.parameters.set("Scheme", "internal");
    let placement = Placement::check(cloud, &record_check, account).await?;
    let response = cloud.moto.forward(request, account).await?;
    if response.is_ok()
        && let Some(load_balancer) = cloud.state().load_balancers.get_mut(arn)
    {
        load_balancer.subnets = placement.subnets;
        load_balancer.zones = placement.zones;
        load_balancer.cidr_blocks = placement.cidr_blocks;
    }
    Ok(response)
}
