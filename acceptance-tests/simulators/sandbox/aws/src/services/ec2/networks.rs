//! CIDR blocks of VPCs.

use ipnet::Ipv4Net;

use crate::cloud::Cloud;
use crate::wire::request::Request;
use crate::wire::response::AwsError;

/// `CreateVpc`: nodes listen on their own addresses, so VPCs must be inside the sandbox's network.
pub(crate) fn check(cloud: &Cloud, request: &Request) -> Result<(), AwsError> {
    let (Some(range), Some(requested)) = (
        cloud.config.vpc_network,
        request.parameters.get("CidrBlock"),
    ) else {
        return Ok(());
    };
    // moto rejects invalid CIDR blocks.
    let Ok(network) = requested.parse::<Ipv4Net>() else {
        return Ok(());
    };
    if range.contains(&network) {
        return Ok(());
    }
    Err(AwsError::new(
        "InvalidVpc.Range",
        format!(
            "The CIDR '{requested}' is invalid in this sandbox: its nodes listen on addresses of \
             this machine, so a network must lie in {range} (SANDBOX_NETWORK)."
        ),
    ))
}
