//! CIDR blocks of VPCs.

use sandbox_core::site::check_network;

use crate::cloud::Cloud;
use crate::wire::request::Request;
use crate::wire::response::AwsError;

/// `CreateVpc`: nodes listen on their own addresses, so VPCs must be inside the sandbox's network.
pub(crate) fn check(cloud: &Cloud, request: &Request) -> Result<(), AwsError> {
    // moto rejects invalid CIDR blocks.
    let Some(Ok(requested)) = request.parameters.get("CidrBlock").map(str::parse) else {
        return Ok(());
    };
    check_network(cloud.config.vpc_network, requested)
        .map_err(|message| AwsError::new("InvalidVpc.Range", message))
}
