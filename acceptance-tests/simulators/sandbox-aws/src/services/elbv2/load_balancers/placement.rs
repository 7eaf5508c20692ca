//! Where in a network a new load balancer runs.

use std::collections::BTreeSet;

use ipnet::Ipv4Net;

use super::{check_group, check_group_count};
use crate::cloud::{Cloud, caller};
use crate::services::ec2::zones::supports_load_balancers;
use crate::services::elbv2::messages::validation;
use crate::wire::request::Request;
use crate::wire::response::AwsError;

/// Subnets of a load balancer.
pub(super) struct Placement {
    pub(super) vpc: String,
    pub(super) subnets: Vec<String>,
    pub(super) zones: Vec<String>,
    pub(super) cidr_blocks: Vec<Ipv4Net>,
}

impl Placement {
    pub(super) async fn check(
        cloud: &Cloud,
        request: &Request,
        account: &str,
    ) -> Result<Self, AwsError> {
        let caller = caller(request, account);
        let mut subnets: Vec<String> = request
            .parameters
            .list("Subnets")
            .into_iter()
            .map(str::to_owned)
            .collect();
        for mapping in request.parameters.structures("SubnetMappings") {
            subnets.push(mapping.get("SubnetId").unwrap_or_default().to_owned());
        }
        if subnets.is_empty() {
            return Err(validation("At least one subnet must be specified"));
        }
        let mut zones = BTreeSet::new();
        let mut vpcs = BTreeSet::new();
        let mut cidr_blocks = Vec::new();
        for subnet in &subnets {
            let response = cloud
                .moto
                .ec2(caller, "DescribeSubnets", &[("SubnetId.1", subnet)])
                .await;
            let response = response.map_err(|_| {
                AwsError::new(
                    "SubnetNotFound",
                    format!("The subnet ID '{subnet}' does not exist"),
                )
            })?;
            let item = response
                .at(&["subnetSet", "item"])
                .cloned()
                .unwrap_or_default();
            vpcs.insert(item.text_of("vpcId").to_owned());
            cidr_blocks.extend(item.text_of("cidrBlock").parse::<Ipv4Net>());
            let zone = item.text_of("availabilityZone");
            if !supports_load_balancers(cloud, zone) {
                return Err(AwsError::new(
                    "AvailabilityZoneNotSupported",
                    format!("Load balancers with type 'network' are not supported in {zone}"),
                ));
            }
            if !zones.insert(zone.to_owned()) {
                return Err(AwsError::new(
                    "InvalidConfigurationRequest",
                    "A load balancer cannot be attached to multiple subnets in the same \
                     Availability Zone",
                ));
            }
        }
        let mut vpcs = vpcs.into_iter();
        let vpc = vpcs.next().unwrap_or_default();
        if vpcs.next().is_some() {
            return Err(AwsError::new(
                "InvalidConfigurationRequest",
                "All subnets must belong to the same VPC",
            ));
        }
        check_group_count(request.parameters.list("SecurityGroups").len())?;
        for group in request.parameters.list("SecurityGroups") {
            check_group(cloud, request, account, group, &vpc).await?;
        }
        if request.parameters.get("Scheme") != Some("internal") {
            let pairs = [
                ("Filter.1.Name", "attachment.vpc-id"),
                ("Filter.1.Value.1", vpc.as_str()),
            ];
            let gateways = cloud
                .moto
                .ec2(caller, "DescribeInternetGateways", &pairs)
                .await?;
            if gateways.at(&["internetGatewaySet", "item"]).is_none() {
                return Err(AwsError::new(
                    "InvalidSubnet",
                    format!("VPC {vpc} has no internet gateway"),
                ));
            }
        }
        Ok(Self {
            vpc,
            subnets,
            zones: zones.into_iter().collect(),
            cidr_blocks,
        })
    }
}
