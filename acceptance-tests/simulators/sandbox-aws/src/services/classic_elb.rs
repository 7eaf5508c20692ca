//! Classic Load Balancers, which the cloud controller manager creates by default. They forward
//! nothing here. Their network interfaces keep subnets and security groups from being deleted, also
//! for a while after their own deletion: the controller retries `DependencyViolation` for that
//! reason (`pkg/providers/v1/aws.go` of kubernetes/cloud-provider-aws).

use std::collections::BTreeSet;
use std::time::Instant;

use http::StatusCode;

use crate::cloud::{Cloud, caller};
use crate::state::load_balancers::{Interfaces, RemainingInterfaces};
use crate::wire::request::Request;
use crate::wire::response::{AwsError, Response};

/// The version of the API, which has the same name and address as that of other load balancers.
pub(crate) const VERSION: &str = "2012-06-01";

pub(crate) async fn execute(
    cloud: &Cloud,
    request: &Request,
    account: &str,
) -> Result<Response, AwsError> {
    let created = if request.action == "CreateLoadBalancer" {
        Some(check(cloud, request, account).await?)
    } else {
        None
    };
    let response = cloud.moto.forward(request, account).await?;
    if !response.is_ok() {
        return Ok(response);
    }
    let name = request
        .parameters
        .get("LoadBalancerName")
        .unwrap_or_default();
    let key = (account.to_owned(), request.region.clone(), name.to_owned());
    let mut state = cloud.state();
    if let Some(interfaces) = created {
        state.classic_load_balancers.insert(key, interfaces);
    } else if request.action == "DeleteLoadBalancer"
        && let Some(interfaces) = state.classic_load_balancers.remove(&key)
    {
        let until = Instant::now() + cloud.config.timing.load_balancer_interfaces_remain;
        state.remaining_interfaces.push(RemainingInterfaces {
            account: key.0,
            region: key.1,
            until,
            interfaces,
        });
    }
    Ok(response)
}

/// Validates a new load balancer, and returns its interfaces. The rules and the codes are from the
/// Elastic Load Balancing API reference (version 2012-06-01), `CreateLoadBalancer`. moto has other
/// codes, or accepts these requests.
async fn check(cloud: &Cloud, request: &Request, account: &str) -> Result<Interfaces, AwsError> {
    let caller = caller(request, account);
    let name = request
        .parameters
        .get("LoadBalancerName")
        .unwrap_or_default();
    let has_valid_characters = name.chars().all(|c| c.is_ascii_alphanumeric() || c == '-')
        && name.trim_matches('-') == name;
    if !(1..=32).contains(&name.len()) || !has_valid_characters {
        return Err(AwsError::new(
            "ValidationError",
            format!("The name '{name}' is not valid for a load balancer"),
        ));
    }
    let list = |key: &str| {
        request
            .parameters
            .list(key)
            .into_iter()
            .map(str::to_owned)
            .collect::<Vec<_>>()
    };
    let subnets = list("Subnets");
    let groups = list("SecurityGroups");
    let mut vpc = String::new();
    let mut zones = BTreeSet::new();
    for id in &subnets {
        let response = cloud
            .moto
            .ec2(caller, "DescribeSubnets", &[("SubnetId.1", id)])
            .await;
        let response = response.map_err(|_| {
            AwsError::new(
                "SubnetNotFound",
                format!("The subnet '{id}' does not exist"),
            )
        })?;
        let subnet = response
            .at(&["subnetSet", "item"])
            .cloned()
            .unwrap_or_default();
        subnet.text_of("vpcId").clone_into(&mut vpc);
        if !zones.insert(subnet.text_of("availabilityZone").to_owned()) {
            let message = "ELB cannot be attached to multiple subnets in the same AZ.";
            return Err(AwsError::new("InvalidConfigurationRequest", message)
                .with_status(StatusCode::CONFLICT));
        }
    }
    for id in &groups {
        let response = cloud
            .moto
            .ec2(caller, "DescribeSecurityGroups", &[("GroupId.1", id)])
            .await;
        response.map_err(|_| {
            AwsError::new(
                "InvalidSecurityGroup",
                format!("The security group '{id}' does not exist"),
            )
        })?;
    }
    let public = request.parameters.get("Scheme") != Some("internal");
    let attached = [
        ("Filter.1.Name", "attachment.vpc-id"),
        ("Filter.1.Value.1", vpc.as_str()),
    ];
    let gateways = cloud
        .moto
        .ec2(caller, "DescribeInternetGateways", &attached)
        .await?;
    if public && gateways.at(&["internetGatewaySet", "item"]).is_none() {
        return Err(AwsError::new(
            "InvalidSubnet",
            format!("VPC {vpc} has no internet gateway"),
        ));
    }
    Ok(Interfaces {
        vpc,
        subnets,
        groups,
        public,
        description: format!("ELB {name}"),
    })
}
