//! Elastic IP addresses: their quota, and NAT gateways that use them.

use sandbox_core::xml::Element;

use crate::cloud::{Cloud, caller};
use crate::wire::request::Request;
use crate::wire::response::{AwsError, Response};

/// Default quota per region (EC2 user guide, "Elastic IP address quota").
const QUOTA: usize = 5;

/// `AllocateAddress`: rejects more addresses than the quota allows.
pub(crate) async fn check_quota(
    cloud: &Cloud,
    request: &Request,
    account: &str,
) -> Result<(), AwsError> {
    let addresses = cloud
        .moto
        .ec2(caller(request, account), "DescribeAddresses", &[])
        .await?;
    if addresses
        .child("addressesSet")
        .map_or(0, |set| set.elements().count())
        < QUOTA
    {
        return Ok(());
    }
    Err(AwsError::new(
        "AddressLimitExceeded",
        "The maximum number of addresses has been reached.",
    ))
}

/// `ReleaseAddress`: fails while a NAT gateway has the address, and for a while after its deletion
/// (terraform-aws-modules/terraform-aws-vpc#64).
pub(crate) fn check_release(cloud: &Cloud, request: &Request) -> Result<(), AwsError> {
    let id = request.parameters.get("AllocationId").unwrap_or_default();
    if !is_used(cloud, id) {
        return Ok(());
    }
    Err(AwsError::new(
        "AuthFailure",
        "You do not have permission to access the specified resource.",
    ))
}

/// Returns whether a NAT gateway has the address.
pub(crate) fn is_used(cloud: &Cloud, allocation: &str) -> bool {
    let remains = cloud.config.timing.address_remains;
    cloud
        .state()
        .nat_gateways
        .values()
        .any(|gateway| gateway.allocation == allocation && gateway.has_address(remains))
}

/// `DescribeAddresses` also lists the addresses that services manage, which have no tags. They do
/// not count towards the quota (jantman/awslimitchecker#594).
pub(crate) fn add_managed(cloud: &Cloud, request: &Request, response: Response) -> Response {
    let count = cloud.state().managed_addresses;
    let mut parameters = request.parameters.iter();
    if count == 0 || parameters.any(|(key, _)| key != "Action" && key != "Version") {
        return response;
    }
    let mut tree = response.tree();
    if let Some(addresses) = tree.child_mut("addressesSet") {
        for number in 1..=count {
            addresses.push(
                Element::new("item")
                    .leaf("publicIp", &format!("198.51.100.{number}"))
                    .leaf("allocationId", &format!("eipalloc-{number:017x}"))
                    .leaf("domain", "vpc")
                    .leaf("serviceManaged", "alb"),
            );
        }
    }
    response.replaced(&tree)
}
