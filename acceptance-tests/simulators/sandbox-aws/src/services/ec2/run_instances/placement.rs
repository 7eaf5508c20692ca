//! Where in a network a new instance runs.

use sandbox_core::xml::Element;

use crate::cloud::{Cloud, caller};
use crate::services::ec2::visibility;
use crate::wire::request::Request;
use crate::wire::response::AwsError;

/// Where the instances run.
pub(super) struct Placement {
    pub(super) subnet: String,
    pub(super) zone: String,
    pub(super) vpc: String,
    pub(super) groups: Vec<String>,
}

impl Placement {
    pub(super) async fn check(
        cloud: &Cloud,
        request: &Request,
        account: &str,
        count: usize,
    ) -> Result<Self, AwsError> {
        let interfaces = request.parameters.structures("NetworkInterface");
        let mut groups: Vec<String> = request
            .parameters
            .list("SecurityGroupId")
            .into_iter()
            .map(str::to_owned)
            .collect();
        if !interfaces.is_empty() {
            let both = |what: &str| {
                AwsError::new(
                    "InvalidParameterCombination",
                    format!(
                        "Network interfaces and an instance-level {what} may not be specified on \
                         the same request"
                    ),
                )
            };
            if request.parameters.get("SubnetId").is_some() {
                return Err(both("subnet ID"));
            }
            if !groups.is_empty() {
                return Err(both("security groups"));
            }
        }
        let primary = interfaces
            .iter()
            .find(|interface| interface.get("DeviceIndex") == Some("0"));
        let subnet = request
            .parameters
            .get("SubnetId")
            .or_else(|| primary.and_then(|primary| primary.get("SubnetId")));
        let Some(subnet) = subnet else {
            return Err(AwsError::new(
                "MissingInput",
                "No subnets found for the default VPC. Please specify a subnet.",
            ));
        };
        if let Some(primary) = primary {
            groups = primary
                .list("SecurityGroupId")
                .into_iter()
                .map(str::to_owned)
                .collect();
        }
        let caller = caller(request, account);
        let response = cloud
            .moto
            .ec2(caller, "DescribeSubnets", &[("SubnetId.1", subnet)])
            .await;
        let response = response.map_err(|_| visibility::not_found(subnet))?;
        let response = response
            .at(&["subnetSet", "item"])
            .cloned()
            .unwrap_or_default();
        let vpc = response.text_of("vpcId").to_owned();
        if response
            .text_of("availableIpAddressCount")
            .parse::<usize>()
            .is_ok_and(|free| free < count)
        {
            return Err(AwsError::new(
                "InsufficientFreeAddressesInSubnet",
                format!(
                    "There are not enough free addresses in subnet '{subnet}' to satisfy the \
                     requested number of instances."
                ),
            ));
        }
        for group in &groups {
            let response = cloud
                .moto
                .ec2(caller, "DescribeSecurityGroups", &[("GroupId.1", group)])
                .await;
            let response = response.map_err(|_| visibility::not_found(group))?;
            if response
                .at(&["securityGroupInfo", "item", "vpcId"])
                .map(Element::text)
                != Some(vpc.as_str())
            {
                return Err(AwsError::new(
                    "InvalidParameter",
                    format!(
                        "Security group {group} and subnet {subnet} belong to different networks."
                    ),
                ));
            }
        }
        let zone = response.text_of("availabilityZone").to_owned();
        Ok(Self {
            subnet: subnet.to_owned(),
            zone,
            vpc,
            groups,
        })
    }
}
