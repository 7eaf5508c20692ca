//! Unmanaged network interfaces, which block the deletion of a network. GuardDuty's runtime
//! monitoring, for example, creates a VPC endpoint in every network with instances and leaves it
//! behind.

use aws_sdk_ec2::types::{Filter, NetworkInterface};
use clouds::{Error, Result};

use crate::call::Api;
use crate::client::Aws;
use crate::inventory::pages;

/// Maximum number of interfaces that the message lists.
const MAX_LISTED: usize = 10;

/// Describes the unmanaged network interfaces in a VPC. Returns `None` if there are none, or if the
/// credentials may not list them.
pub(crate) async fn unmanaged(aws: &Aws, vpc: &str) -> Result<Option<String>> {
    let client = &aws.clients().ec2;
    let filter = Filter::builder().name("vpc-id").values(vpc).build();
    let interfaces = pages(
        aws,
        Api::Ec2,
        "ec2:DescribeNetworkInterfaces",
        "the remaining network interfaces",
        |token| {
            client
                .describe_network_interfaces()
                .filters(filter.clone())
                .max_results(1000)
                .set_next_token(token)
                .send()
        },
        |mut page| {
            (
                page.network_interfaces.take().unwrap_or_default(),
                page.next_token.take(),
            )
        },
    )
    .await;
    match interfaces.map_err(Error::from) {
        Ok(interfaces) => Ok(describe(&interfaces)),
        Err(Error::Denied { message, .. }) => {
            tracing::info!(message, "cannot list the remaining network interfaces");
            Ok(None)
        }
        Err(error) => Err(error),
    }
}

/// Returns whether the interface belongs to a deleted load balancer or NAT gateway. These disappear
/// after some minutes.
fn is_temporary(interface: &NetworkInterface) -> bool {
    interface.description().is_some_and(|text| {
        text.starts_with("ELB ") || text.starts_with("Interface for NAT Gateway ")
    })
}

fn describe(interfaces: &[NetworkInterface]) -> Option<String> {
    let mut unmanaged: Vec<String> = interfaces
        .iter()
        .filter(|interface| !is_temporary(interface))
        .map(|interface| {
            let id = interface.network_interface_id().unwrap_or_default();
            let description = interface
                .description()
                .filter(|text| !text.is_empty())
                .unwrap_or("without description");
            let owner = interface
                .requester_id()
                .or_else(|| interface.owner_id())
                .unwrap_or("unknown");
            let instance = interface
                .attachment()
                .and_then(|attachment| attachment.instance_id());
            let instance =
                instance.map_or_default(|instance| format!(", on instance `{instance}`"));
            format!("`{id}` ({description}, of `{owner}`{instance})")
        })
        .collect();
    if unmanaged.is_empty() {
        return None;
    }
    unmanaged.sort();
    let more = unmanaged.len().saturating_sub(MAX_LISTED);
    unmanaged.truncate(MAX_LISTED);
    let more = if more > 0 {
        format!(" and {more} more")
    } else {
        String::new()
    };
    Some(format!(
        "it contains unmanaged network interfaces: {}{more}. Delete the resources that they \
         belong to, for example a VPC endpoint of GuardDuty with its security group, then try \
         again",
        unmanaged.join(", ")
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn interface(id: &str, about: &str, requester: &str) -> NetworkInterface {
        NetworkInterface::builder()
            .network_interface_id(id)
            .description(about)
            .requester_id(requester)
            .build()
    }

    #[test]
    fn lists_unmanaged_interfaces_with_their_owner() {
        assert_eq!(describe(&[]), None);
        let balancer = interface(
            "eni-1",
            "ELB net/production-nyc1-ingress/5b0c",
            "amazon-elb",
        );
        assert_eq!(
            describe(std::slice::from_ref(&balancer)),
            None,
            "it is temporary"
        );
        let endpoint = interface("eni-2", "VPC Endpoint Interface vpce-0a1", "727180483921");
        let message = describe(&[balancer, endpoint]).unwrap_or_default();
        assert!(
            message.contains("`eni-2` (VPC Endpoint Interface vpce-0a1, of `727180483921`)"),
            "{message}"
        );
        assert!(!message.contains("eni-1"), "{message}");
    }
}
