//! Regions in an existing VPC. The security group of the ingress load balancer is the anchor,
//! because its name is unique in the VPC. Nothing that existed before is changed.

use std::collections::BTreeMap;
use std::time::Duration;

use aws_sdk_ec2::types::{RouteState, RouteTable, Subnet as Ec2Subnet};
use clouds::{
    AnchorResource, ApplyContext, Error, ExistingNetwork, NetworkCheck, NetworkProblem, RegionSpec,
    RegionState, ResourceKind, Result, Topology,
};

use super::parts::{self, Subnets};
use super::vpc;
use crate::client::Aws;
use crate::inventory::FRESH;
use crate::tags::{self, Tags};
use crate::{anchors, naming, security_group};

/// Number of free addresses that a load balancer needs in each subnet (Network Load Balancer user
/// guide, "Update the Availability Zones").
const FREE_ADDRESSES: i32 = 8;
/// Separates the subnets in the anchor's tag. Eight of them have 199 of the 256 characters that a
/// tag can have.
const SEPARATOR: char = ' ';

/// Finds or creates the security group of the ingress load balancer. Fails before that if the
/// region cannot use the network.
pub(crate) async fn ensure_anchor(
    aws: &Aws,
    spec: &RegionSpec,
    network: &ExistingNetwork,
    cx: &ApplyContext<'_, RegionState>,
) -> Result<AnchorResource> {
    if let Some(given) = cx.anchor {
        let anchor = anchors::find(aws, ResourceKind::Region, &given.id, FRESH)
            .await?
            .ok_or_else(|| Error::NotFound {
                object: format!(
                    "security group `{}` of region `{}`",
                    given.id, spec.scope.region
                ),
                message: "it was deleted during this run. Plan again".to_owned(),
            })?;
        return anchors::adopt(aws, anchor, cx.ownership_id).await;
    }
    if let Some(problem) = check(aws, network, spec.topology, FRESH)
        .await?
        .problems
        .into_iter()
        .next()
    {
        return Err(Error::Failed {
            operation: "ec2:CreateSecurityGroup",
            object: format!("region `{}`", spec.scope.region),
            message: format!("{}. {}", problem.summary, problem.detail),
        });
    }
    let display = format!("{}-ingress", naming::region_name(&spec.scope));
    let mut tags = tags::of_anchor(
        tags::with_topology(tags::common(&spec.scope, &display, &spec.tags), spec),
        ResourceKind::Region,
        &spec.scope.region,
        cx.ownership_id,
    );
    for (key, subnets) in [
        (tags::SUBNETS, &network.subnet_ids),
        (tags::PUBLIC_SUBNETS, &network.public_subnet_ids),
    ] {
        let subnets: Vec<&str> = subnets.values().map(String::as_str).collect();
        if !subnets.is_empty() {
            tags.insert(key.to_owned(), subnets.join(&SEPARATOR.to_string()));
        }
    }
    let name = naming::ingress_security_group(&spec.scope);
    let group =
        security_group::ensure(aws, &network.id, &name, "Ingress load balancer", &tags).await?;
    let id = group.group_id().unwrap_or_default();
    let anchor = anchors::find(aws, ResourceKind::Region, id, FRESH)
        .await?
        .ok_or_else(|| Error::NotOwned {
            object: format!("security group `{id}`"),
            message: format!(
                "it has the name that region `{}` needs, but not its tags: delete it",
                spec.scope.region
            ),
        })?;
    anchors::adopt(aws, anchor, cx.ownership_id).await
}

/// Returns the IDs of subnets in a tag of the anchor.
fn subnet_ids<'t>(tags: &'t Tags, key: &str) -> Vec<&'t str> {
    tags.get(key)
        .map_or_default(|ids| ids.split(SEPARATOR).collect())
}

/// Returns the subnets that a region uses, sorted by zone. Fails if one no longer exists.
pub(crate) async fn require_subnets(aws: &Aws, anchor: &AnchorResource) -> Result<Subnets> {
    let subnets = subnets(aws, anchor, FRESH).await?;
    if let Some(missing) = missing_subnets(anchor, &subnets).next() {
        return Err(Error::NotFound {
            object: format!(
                "subnet `{missing}` of the existing network `{}`",
                anchors::vpc_id(anchor)
            ),
            message: "it was deleted. A region cannot change its subnets: replace the region"
                .to_owned(),
        });
    }
    Ok(subnets)
}

/// Returns the existing ones of the subnets that a region uses, sorted by zone.
pub(crate) async fn subnets(
    aws: &Aws,
    anchor: &AnchorResource,
    max_age: Duration,
) -> Result<Subnets> {
    let all = aws.all_subnets(max_age).await?;
    let used = |key: &str| {
        let ids = subnet_ids(&anchor.tags, key);
        parts::states(
            all.iter()
                .filter(|subnet| subnet.subnet_id().is_some_and(|id| ids.contains(&id))),
        )
    };
    Ok(Subnets {
        nodes: used(tags::SUBNETS),
        public: used(tags::PUBLIC_SUBNETS),
    })
}

/// Returns the IDs of subnets that a region uses, but that no longer exist.
pub(crate) fn missing_subnets<'a>(
    anchor: &'a AnchorResource,
    existing: &'a Subnets,
) -> impl Iterator<Item = &'a str> {
    let used = [tags::SUBNETS, tags::PUBLIC_SUBNETS]
        .into_iter()
        .flat_map(|key| subnet_ids(&anchor.tags, key));
    used.filter(|id| {
        !existing
            .nodes
            .iter()
            .chain(&existing.public)
            .any(|subnet| subnet.id == **id)
    })
}

/// Checks whether a new region can use the network.
pub(crate) async fn check(
    aws: &Aws,
    network: &ExistingNetwork,
    topology: Topology,
    max_age: Duration,
) -> Result<NetworkCheck> {
    let vpcs = aws.vpcs(max_age).await?;
    let Some(existing) = vpcs
        .iter()
        .find(|vpc| vpc.vpc_id() == Some(network.id.as_str()))
    else {
        let problem = NetworkProblem {
            zone: None,
            in_public_subnet: false,
            summary: format!("Network `{}` does not exist", network.id),
            detail: format!(
                "The account has no VPC with this ID in `{}`. Use the ID of an existing VPC.",
                aws.region()
            ),
        };
        return Ok(NetworkCheck {
            cidr: None,
            free_addresses: BTreeMap::new(),
            problems: vec![problem],
        });
    };
    let (subnets, tables, dns) = tokio::try_join!(
        aws.all_subnets(max_age),
        aws.all_route_tables(max_age),
        vpc::dns_attributes(aws, &network.id, false)
    )?;
    let mut problems = Vec::new();
    if !dns.support || !dns.host_names {
        problems.push(NetworkProblem {
            zone: None,
            in_public_subnet: false,
            summary: format!("DNS names are disabled in network `{}`", network.id),
            detail: "Nodes need them to find the load balancers. Enable `enable_dns_support` and \
                 `enable_dns_hostnames` of the VPC."
                .to_owned(),
        });
    }
    for (in_public_subnet, ids, topology) in [
        (false, &network.subnet_ids, topology),
        (true, &network.public_subnet_ids, Topology::Public),
    ] {
        for (zone, id) in ids {
            let subnet = subnets
                .iter()
                .find(|subnet| subnet.subnet_id() == Some(id.as_str()));
            if let Some((summary, detail)) =
                check_subnet(network, topology, zone, id, subnet, &tables)
            {
                problems.push(NetworkProblem {
                    zone: Some(zone.clone()),
                    in_public_subnet,
                    summary,
                    detail,
                });
            }
        }
    }
    let ids: Vec<&str> = network.subnet_ids.values().map(String::as_str).collect();
    let cidr = existing.cidr_block().and_then(|cidr| cidr.parse().ok());
    Ok(NetworkCheck {
        cidr,
        free_addresses: free_by_zone(&subnets, &ids),
        problems,
    })
}

/// Returns the free addresses of a region's subnets for nodes by zone. Empty unless it is in an
/// existing VPC.
pub(crate) async fn free_subnet_addresses(
    aws: &Aws,
    anchor: &AnchorResource,
    max_age: Duration,
) -> Result<BTreeMap<String, usize>> {
    if !anchors::is_in_existing_vpc(anchor) {
        return Ok(BTreeMap::new());
    }
    let subnets = aws.all_subnets(max_age).await?;
    Ok(free_by_zone(
        &subnets,
        &subnet_ids(&anchor.tags, tags::SUBNETS),
    ))
}

fn free_by_zone(subnets: &[Ec2Subnet], ids: &[&str]) -> BTreeMap<String, usize> {
    subnets
        .iter()
        .filter(|subnet| subnet.subnet_id().is_some_and(|id| ids.contains(&id)))
        .filter_map(|subnet| {
            let free = usize::try_from(subnet.available_ip_address_count()?).ok()?;
            Some((subnet.availability_zone()?.to_owned(), free))
        })
        .collect()
}

/// Returns summary and detail of the first problem of a subnet. `topology` says whether its
/// machines and load balancers have public addresses.
fn check_subnet(
    network: &ExistingNetwork,
    topology: Topology,
    zone: &str,
    id: &str,
    subnet: Option<&Ec2Subnet>,
    tables: &[RouteTable],
) -> Option<(String, String)> {
    let vpc = network.id.as_str();
    let Some(subnet) = subnet.filter(|subnet| subnet.vpc_id() == Some(vpc)) else {
        return Some((
            format!("Network `{vpc}` has no subnet `{id}`"),
            "Use the ID of a subnet in this network.".to_owned(),
        ));
    };
    let actual = subnet.availability_zone().unwrap_or_default();
    if actual != zone {
        return Some((
            format!("Subnet `{id}` is in zone `{actual}`"),
            format!("Use the key `{actual}` for it instead of `{zone}`."),
        ));
    }
    let free = subnet.available_ip_address_count().unwrap_or(0);
    if free < FREE_ADDRESSES {
        return Some((
            format!("Subnet `{id}` has {free} free addresses"),
            format!(
                "A load balancer needs {FREE_ADDRESSES}, and each node needs one. Use a larger \
                 subnet."
            ),
        ));
    }
    let target = route_table(tables, vpc, id).and_then(default_route);
    let uses_internet_gateway = target.map(|target| target.starts_with("igw-"));
    let (summary, detail) = match (topology, uses_internet_gateway) {
        (Topology::Public, Some(true)) | (Topology::Private, Some(false)) => return None,
        (Topology::Public, _) => (
            format!("Subnet `{id}` has no route to the internet"),
            "Nodes and load balancers have public addresses. Add a route for `0.0.0.0/0` to an \
             internet gateway, or use a public subnet.",
        ),
        (Topology::Private, None) => (
            format!("Subnet `{id}` has no route to the internet"),
            "Nodes need it to pull images. Add a route for `0.0.0.0/0`, for example to a NAT \
             gateway.",
        ),
        (Topology::Private, Some(true)) => (
            format!("Subnet `{id}` is public"),
            "Without public addresses, nodes cannot use its internet gateway. Use a subnet whose \
             route for `0.0.0.0/0` has another target, such as a NAT gateway.",
        ),
    };
    Some((summary, detail.to_owned()))
}

/// Returns the route table of a subnet: its own, or the main one of the VPC.
fn route_table<'t>(tables: &'t [RouteTable], vpc: &str, subnet: &str) -> Option<&'t RouteTable> {
    let own = tables.iter().find(|table| {
        table
            .associations()
            .iter()
            .any(|a| a.subnet_id() == Some(subnet))
    });
    let is_main = |table: &&RouteTable| {
        table.vpc_id() == Some(vpc) && table.associations().iter().any(|a| a.main() == Some(true))
    };
    own.or_else(|| tables.iter().find(is_main))
}

/// Returns the target of a route table's default route, unless that target no longer exists.
fn default_route(table: &RouteTable) -> Option<&str> {
    let route = table
        .routes()
        .iter()
        .find(|route| route.destination_cidr_block() == Some("0.0.0.0/0"))?;
    let targets = [
        route.gateway_id(),
        route.nat_gateway_id(),
        route.transit_gateway_id(),
        route.network_interface_id(),
        route.core_network_arn(),
    ];
    targets
        .into_iter()
        .flatten()
        .next()
        .filter(|_| route.state() != Some(&RouteState::Blackhole))
}

#[cfg(test)]
mod tests {
    use aws_sdk_ec2::types::{Route, RouteTableAssociation};

    use super::*;

    fn table(association: RouteTableAssociation, target: &str, state: RouteState) -> RouteTable {
        let route = Route::builder()
            .destination_cidr_block("0.0.0.0/0")
            .gateway_id(target)
            .state(state)
            .build();
        RouteTable::builder()
            .vpc_id("vpc-1")
            .associations(association)
            .routes(route)
            .build()
    }

    fn problem_of(topology: Topology, zone: &str, free: i32, tables: &[RouteTable]) -> String {
        let network = ExistingNetwork {
            id: "vpc-1".to_owned(),
            subnet_ids: BTreeMap::new(),
            public_subnet_ids: BTreeMap::new(),
        };
        let subnet = Ec2Subnet::builder()
            .vpc_id("vpc-1")
            .availability_zone("a")
            .available_ip_address_count(free)
            .build();
        let problem = check_subnet(&network, topology, zone, "subnet-1", Some(&subnet), tables);
        problem.map_or_default(|(summary, _)| summary)
    }

    fn problem(zone: &str, free: i32, tables: &[RouteTable]) -> String {
        problem_of(Topology::Public, zone, free, tables)
    }

    #[test]
    fn private_subnets_need_another_route_than_to_an_internet_gateway() {
        let with_route = |route: Route| {
            let main = RouteTableAssociation::builder().main(true).build();
            problem_of(
                Topology::Private,
                "a",
                8,
                &[RouteTable::builder()
                    .vpc_id("vpc-1")
                    .associations(main)
                    .routes(route)
                    .build()],
            )
        };
        let route = || Route::builder().destination_cidr_block("0.0.0.0/0");
        assert_eq!(with_route(route().nat_gateway_id("nat-1").build()), "");
        assert_eq!(with_route(route().transit_gateway_id("tgw-1").build()), "");
        assert_eq!(
            with_route(route().gateway_id("igw-1").build()),
            "Subnet `subnet-1` is public"
        );
        for route in [
            route()
                .nat_gateway_id("nat-1")
                .state(RouteState::Blackhole)
                .build(),
            Route::builder()
                .destination_cidr_block("10.0.0.0/8")
                .nat_gateway_id("nat-1")
                .build(),
        ] {
            assert_eq!(
                with_route(route),
                "Subnet `subnet-1` has no route to the internet"
            );
        }
    }

    #[test]
    fn subnets_use_the_main_route_table_unless_they_have_their_own() {
        let main = |target| {
            table(
                RouteTableAssociation::builder().main(true).build(),
                target,
                RouteState::Active,
            )
        };
        let own = |target, state| {
            table(
                RouteTableAssociation::builder()
                    .subnet_id("subnet-1")
                    .build(),
                target,
                state,
            )
        };
        assert_eq!(problem("a", 8, &[main("igw-1")]), "");
        assert_eq!(
            problem("a", 8, &[main("local"), own("igw-1", RouteState::Active)]),
            ""
        );
        for tables in [
            vec![],
            vec![main("vgw-1")],
            vec![main("igw-1"), own("local", RouteState::Active)],
            vec![own("igw-1", RouteState::Blackhole)],
        ] {
            assert_eq!(
                problem("a", 8, &tables),
                "Subnet `subnet-1` has no route to the internet"
            );
        }
    }

    #[test]
    fn subnets_need_the_right_zone_and_free_addresses() {
        assert_eq!(problem("b", 8, &[]), "Subnet `subnet-1` is in zone `a`");
        assert_eq!(
            problem("a", 7, &[]),
            "Subnet `subnet-1` has 7 free addresses"
        );
    }
}
