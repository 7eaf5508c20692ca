//! NAT gateways and their Elastic IP addresses.
//!
//! `AllocateAddress` has no client token, so addresses are found by their tags, and
//! [`delete_except`] releases duplicates.

use std::collections::BTreeSet;
use std::net::Ipv4Addr;
use std::time::Duration;

use aws_sdk_ec2::types::{Address, DomainType, Filter, NatGateway, NatGatewayState, ResourceType};
use clouds::{AnchorResource, Error, Need, Quota, RegionSpec, Result, Subnet};
use futures_util::future::try_join_all;

use crate::call::{Api, Poll, random_token};
use crate::client::Aws;
use crate::inventory::pages;
use crate::{naming, tags};

/// Timeout for a NAT gateway to become available, which usually takes one to two minutes.
const AVAILABLE_TIMEOUT: Duration = Duration::from_mins(15);
/// Maximum number of gateways to create in a zone, because the previous ones failed.
const MAX_FAILURES: usize = 3;
/// AWS' name of the call.
const CREATE: &str = "ec2:CreateNatGateway";
/// Errors of `ReleaseAddress` while a deleted NAT gateway still has the address
/// (terraform-aws-modules/terraform-aws-vpc#64).
const STILL_IN_USE: &[&str] = &["AuthFailure", "InvalidIPAddress.InUse"];

/// Lists the region's NAT gateways, except deleted ones.
pub(crate) async fn list(aws: &Aws, anchor: &AnchorResource) -> Result<Vec<NatGateway>> {
    let mut gateways = in_vpc(aws, &anchor.id).await?;
    // Users can have their own NAT gateways in the network.
    gateways.retain(|gateway| {
        gateway
            .tags()
            .iter()
            .any(|tag| tag.key() == Some(tags::ENVIRONMENT))
    });
    Ok(gateways)
}

/// Lists all NAT gateways in a VPC, except deleted ones.
pub(crate) async fn in_vpc(aws: &Aws, vpc: &str) -> Result<Vec<NatGateway>> {
    let client = &aws.clients().ec2;
    let filter = Filter::builder().name("vpc-id").values(vpc).build();
    let mut gateways = pages(
        aws,
        Api::Ec2,
        "ec2:DescribeNatGateways",
        "the NAT gateways",
        |token| {
            client
                .describe_nat_gateways()
                .filter(filter.clone())
                .max_results(1000)
                .set_next_token(token)
                .send()
        },
        |mut page| {
            (
                page.nat_gateways.take().unwrap_or_default(),
                page.next_token.take(),
            )
        },
    )
    .await?;
    gateways.retain(|gateway| gateway.state() != Some(&NatGatewayState::Deleted));
    Ok(gateways)
}

/// Returns whether a gateway works or will do so.
pub(crate) fn is_usable(gateway: &NatGateway) -> bool {
    matches!(
        gateway.state(),
        Some(NatGatewayState::Pending | NatGatewayState::Available)
    )
}

/// Returns the public addresses of the usable gateways, sorted.
pub(crate) fn public_addresses(gateways: &[NatGateway]) -> Vec<Ipv4Addr> {
    let addresses = gateways
        .iter()
        .filter(|gateway| is_usable(gateway))
        .flat_map(NatGateway::nat_gateway_addresses);
    let mut addresses: Vec<Ipv4Addr> = addresses
        .filter_map(|address| address.public_ip()?.parse().ok())
        .collect();
    addresses.sort_unstable();
    addresses
}

/// Lists the region's Elastic IP addresses.
async fn addresses(aws: &Aws, anchor: &AnchorResource) -> Result<Vec<Address>> {
    let client = &aws.clients().ec2;
    let filter = Filter::builder()
        .name(format!("tag:{}", tags::NETWORK))
        .values(&anchor.id)
        .build();
    let answer = aws
        .call(
            Api::Ec2,
            "ec2:DescribeAddresses",
            "the Elastic IP addresses",
        )
        .send(|| client.describe_addresses().filters(filter.clone()).send())
        .await?;
    Ok(answer.addresses.unwrap_or_default())
}

/// Returns the quota of Elastic IP addresses.
pub(crate) async fn address_quota(aws: &Aws, needed: u64) -> Result<Option<Quota>> {
    let client = &aws.clients().ec2;
    let quota = aws
        .call(
            Api::Ec2,
            "ec2:DescribeAccountAttributes",
            "the quota of Elastic IP addresses",
        )
        .send(|| client.describe_account_attributes().send());
    let used = aws
        .call(
            Api::Ec2,
            "ec2:DescribeAddresses",
            "the Elastic IP addresses",
        )
        .send(|| client.describe_addresses().send());
    let (quota, used) = tokio::try_join!(quota, used)?;
    let quota = quota
        .account_attributes()
        .iter()
        .find(|attribute| attribute.attribute_name() == Some("vpc-max-elastic-ips"));
    let quota = quota.and_then(|quota| {
        quota
            .attribute_values()
            .first()?
            .attribute_value()?
            .parse::<u64>()
            .ok()
    });
    // The addresses that services manage, such as those of load balancers, do not count.
    let own = used.addresses().iter();
    let own = own.filter(|address| address.service_managed.is_none());
    Ok(quota.map(|limit| Quota {
        name: "EC2-VPC Elastic IPs".to_owned(),
        is_global: false,
        limit,
        used: own.count() as u64,
        need: Need::of(needed),
    }))
}

/// Returns whether an address belongs to one of the gateways.
fn is_used(address: &Address, gateways: &[NatGateway]) -> bool {
    let mut used = gateways.iter().flat_map(NatGateway::nat_gateway_addresses);
    used.any(|used| {
        used.allocation_id().is_some() && used.allocation_id() == address.allocation_id()
    })
}

/// Creates the NAT gateway in the public subnet of a zone, or finds it, and waits until it is
/// available.
pub(crate) async fn ensure(
    aws: &Aws,
    spec: &RegionSpec,
    anchor: &AnchorResource,
    subnet: &Subnet,
) -> Result<NatGateway> {
    let object = format!("the NAT gateway in zone `{}`", subnet.zone);
    let mut poll = Poll::new(AVAILABLE_TIMEOUT, Duration::from_secs(5));
    let mut created: Vec<String> = Vec::new();
    loop {
        let gateways = list(aws, anchor).await?;
        let in_subnet = |gateway: &&NatGateway| gateway.subnet_id() == Some(subnet.id.as_str());
        if let Some(gateway) = gateways
            .iter()
            .filter(in_subnet)
            .find(|gateway| is_usable(gateway))
        {
            if gateway.state() == Some(&NatGatewayState::Available) {
                return Ok(gateway.clone());
            }
        } else {
            let newest = created.last().and_then(|id| {
                gateways
                    .iter()
                    .find(|gateway| gateway.nat_gateway_id() == Some(id))
            });
            match newest {
                // Reads do not show the new gateway yet.
                None if !created.is_empty() => {}
                // EC2 checks address, subnet and internet gateway after the response, and may not
                // know them yet (EC2 API reference, `NatGateway$FailureCode`).
                Some(failed) if created.len() >= MAX_FAILURES => {
                    return Err(failure(failed, object));
                }
                _ => created.push(create(aws, spec, anchor, subnet, &gateways, &object).await?),
            }
        }
        poll.pause_or_timeout(&object, "available").await?;
    }
}

fn failure(gateway: &NatGateway, object: String) -> Error {
    let code = gateway.failure_code().unwrap_or_default();
    let message = gateway.failure_message().unwrap_or("EC2 gives no reason");
    Error::Failed {
        operation: CREATE,
        object,
        message: format!("{code}: {message}"),
    }
}

/// Creates a NAT gateway with an Elastic IP address that no other one has. Returns its ID.
async fn create(
    aws: &Aws,
    spec: &RegionSpec,
    anchor: &AnchorResource,
    subnet: &Subnet,
    gateways: &[NatGateway],
    object: &str,
) -> Result<String> {
    let client = &aws.clients().ec2;
    let display = format!("{}-{}", naming::region_name(&spec.scope), subnet.zone);
    let mut tags = tags::common(&spec.scope, &display, &spec.tags);
    tags.insert(tags::ZONE.to_owned(), subnet.zone.clone());
    let is_for_zone =
        |address: &Address| tags::from_ec2(address.tags()).get(tags::ZONE) == Some(&subnet.zone);
    let existing = addresses(aws, anchor).await?;
    let free = existing
        .iter()
        .find(|address| is_for_zone(address) && !is_used(address, gateways));
    let allocation = if let Some(id) = free.and_then(|address| address.allocation_id()) {
        id.to_owned()
    } else {
        let mut tags = tags.clone();
        tags.insert(tags::NETWORK.to_owned(), anchor.id.clone());
        let specification = tags::ec2_specification(ResourceType::ElasticIp, &tags);
        let allocated = aws
            .call(
                Api::Ec2,
                "ec2:AllocateAddress",
                format!(
                    "the Elastic IP address of {}",
                    object.trim_start_matches("the ")
                ),
            )
            .send(|| {
                client
                    .allocate_address()
                    .domain(DomainType::Vpc)
                    .tag_specifications(specification.clone())
                    .send()
            })
            .await?;
        allocated.allocation_id.unwrap_or_default()
    };
    let specification = tags::ec2_specification(ResourceType::Natgateway, &tags);
    let token = random_token();
    let created = aws
        .call(Api::Ec2, CREATE, object)
        .retry_not_found()
        .send(|| {
            let request = client
                .create_nat_gateway()
                .subnet_id(&subnet.id)
                .allocation_id(&allocation)
                .client_token(&token);
            request.tag_specifications(specification.clone()).send()
        })
        .await?;
    Ok(created
        .nat_gateway
        .and_then(|gateway| gateway.nat_gateway_id)
        .unwrap_or_default())
}

/// Deletes all gateways but these, then releases the addresses that no gateway uses. Returns `true`
/// once all of them are gone.
///
/// `DeleteNatGateway` does not release the address, which stays in use for about a minute.
pub(crate) async fn delete_except(
    aws: &Aws,
    anchor: &AnchorResource,
    keep: &BTreeSet<String>,
) -> Result<bool> {
    let client = &aws.clients().ec2;
    let gateways = list(aws, anchor).await?;
    let surplus: Vec<&NatGateway> = gateways
        .iter()
        .filter(|gateway| {
            gateway
                .nat_gateway_id()
                .is_some_and(|id| !keep.contains(id))
        })
        .collect();
    let to_delete = surplus
        .iter()
        .filter(|gateway| gateway.state() != Some(&NatGatewayState::Deleting));
    try_join_all(
        to_delete
            .filter_map(|gateway| gateway.nat_gateway_id())
            .map(|id| async move {
                let deleted = aws
                    .call(
                        Api::Ec2,
                        "ec2:DeleteNatGateway",
                        format!("NAT gateway `{id}`"),
                    )
                    .send(|| client.delete_nat_gateway().nat_gateway_id(id).send())
                    .await;
                match deleted {
                    Err(failure) if !failure.is_not_found() => Err(Error::from(failure)),
                    _ => Ok(()),
                }
            }),
    )
    .await?;
    let unused: Vec<Address> = addresses(aws, anchor)
        .await?
        .into_iter()
        .filter(|address| !is_used(address, &gateways))
        .collect();
    let released = try_join_all(
        unused
            .iter()
            .filter_map(|address| address.allocation_id())
            .map(|id| async move {
                let released = aws
                    .call(
                        Api::Ec2,
                        "ec2:ReleaseAddress",
                        format!("Elastic IP address `{id}`"),
                    )
                    .send(|| client.release_address().allocation_id(id).send())
                    .await;
                match released {
                    Ok(_) => Ok(true),
                    Err(failure) if failure.is_not_found() => Ok(true),
                    Err(failure) if failure.is(STILL_IN_USE) => Ok(false),
                    Err(failure) => Err(Error::from(failure)),
                }
            }),
    )
    .await?;
    Ok(surplus.is_empty() && released.into_iter().all(|released| released))
}
