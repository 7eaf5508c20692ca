//! Lists of the account's objects, shared by all callers. A list costs one call per page, not one
//! per object.

use std::future::Future;
use std::sync::Arc;
use std::time::Duration;

use aws_sdk_ec2::types::{
    Filter, Instance, InternetGateway, RouteTable, SecurityGroup, Subnet, Vpc,
};
use aws_sdk_elasticloadbalancingv2::types::{LoadBalancer, TargetGroup};
use aws_smithy_runtime_api::client::orchestrator::HttpResponse;
use aws_smithy_runtime_api::client::result::SdkError;
use aws_smithy_types::error::metadata::ProvideErrorMetadata;
use clouds::Result;

use super::call::Api;
use super::client::Aws;
use super::failure::Failure;
use super::tags;

/// Maximum age for reads that may use the cache. Enough for one refresh of a large state.
pub(crate) const CACHED: Duration = Duration::from_secs(15);
/// Maximum age for reads before a change or while waiting for one. Concurrent callers still share
/// one read.
pub(crate) const FRESH: Duration = Duration::from_millis(300);

/// Maximum page size of most lists of EC2.
const EC2_PAGE: i32 = 1000;
/// Maximum page size of `DescribeRouteTables`.
const ROUTE_TABLE_PAGE: i32 = 100;
/// Maximum page size of Elastic Load Balancing.
const ELB_PAGE: i32 = 400;
/// Maximum number of pages in one read.
const MAX_PAGES: usize = 500;

/// Returns the filter for objects of this provider: they all have this tag.
fn managed() -> Filter {
    Filter::builder()
        .name("tag-key")
        .values(tags::ENVIRONMENT)
        .build()
}

/// Reads all pages of a list.
pub(crate) async fn pages<T, O, E, F, Fut>(
    aws: &Aws,
    api: Api,
    operation: &'static str,
    object: &str,
    send: F,
    take: impl Fn(O) -> (Vec<T>, Option<String>),
) -> std::result::Result<Vec<T>, Failure>
where
    F: Fn(Option<String>) -> Fut + Send + Sync,
    Fut: Future<Output = std::result::Result<O, SdkError<E, HttpResponse>>> + Send,
    E: std::error::Error + ProvideErrorMetadata + Send + Sync + 'static,
{
    let mut all = Vec::new();
    let mut next = None;
    for _ in 0..MAX_PAGES {
        let page = aws
            .call(api, operation, object)
            .send(|| send(next.clone()))
            .await?;
        let (items, token) = take(page);
        all.extend(items);
        match token {
            Some(token) if !token.is_empty() => next = Some(token),
            _ => break,
        }
    }
    Ok(all)
}

macro_rules! ec2_read {
    ($(#[$doc:meta])* $name:ident, $item:ty, $operation:literal, $object:literal, $describe:ident, $get:ident, $page:expr, $filter:expr) => {
        $(#[$doc])*
        pub(crate) async fn $name(&self, max_age: Duration) -> Result<Arc<Vec<$item>>> {
            let aws = self.clone();
            self.caches()
                .$name
                .get(max_age, || async move {
                    let client = &aws.clients().ec2;
                    let filter: Option<Vec<Filter>> = $filter;
                    let items = pages(&aws, Api::Ec2, $operation, $object, |token| {
                        client.$describe().set_filters(filter.clone()).max_results($page).set_next_token(token).send()
                    }, |mut page| (page.$get.take().unwrap_or_default(), page.next_token.take())).await?;
                    Ok(items)
                })
                .await
        }
    };
}

impl Aws {
    ec2_read!(
        /// Lists all VPCs of the region, including unmanaged ones, to check for overlaps.
        vpcs,
        Vpc,
        "ec2:DescribeVpcs",
        "the networks",
        describe_vpcs,
        vpcs,
        EC2_PAGE,
        None
    );
    ec2_read!(
        /// Lists managed security groups.
        security_groups,
        SecurityGroup,
        "ec2:DescribeSecurityGroups",
        "the security groups",
        describe_security_groups,
        security_groups,
        EC2_PAGE,
        Some(vec![managed()])
    );
    ec2_read!(
        /// Lists all security groups of the region, to find those of Services.
        all_security_groups,
        SecurityGroup,
        "ec2:DescribeSecurityGroups",
        "the security groups",
        describe_security_groups,
        security_groups,
        EC2_PAGE,
        None
    );
    ec2_read!(
        /// Lists managed subnets.
        subnets,
        Subnet,
        "ec2:DescribeSubnets",
        "the subnets",
        describe_subnets,
        subnets,
        EC2_PAGE,
        Some(vec![managed()])
    );
    ec2_read!(
        /// Lists all subnets of the region. Only regions in existing networks need them.
        all_subnets,
        Subnet,
        "ec2:DescribeSubnets",
        "the subnets",
        describe_subnets,
        subnets,
        EC2_PAGE,
        None
    );
    ec2_read!(
        /// Lists managed internet gateways.
        internet_gateways,
        InternetGateway,
        "ec2:DescribeInternetGateways",
        "the internet gateways",
        describe_internet_gateways,
        internet_gateways,
        EC2_PAGE,
        Some(vec![managed()])
    );
    ec2_read!(
        /// Lists managed route tables.
        route_tables,
        RouteTable,
        "ec2:DescribeRouteTables",
        "the route tables",
        describe_route_tables,
        route_tables,
        ROUTE_TABLE_PAGE,
        Some(vec![managed()])
    );
    ec2_read!(
        /// Lists all route tables of the region. Only regions in existing networks need them.
        all_route_tables,
        RouteTable,
        "ec2:DescribeRouteTables",
        "the route tables",
        describe_route_tables,
        route_tables,
        ROUTE_TABLE_PAGE,
        None
    );

    /// Lists the instances of all clusters. Terminated ones are included for an hour.
    pub(crate) async fn instances(&self, max_age: Duration) -> Result<Arc<Vec<Instance>>> {
        let aws = self.clone();
        self.caches()
            .instances
            .get(max_age, || async move {
                let client = &aws.clients().ec2;
                let filter = Filter::builder()
                    .name("tag-key")
                    .values(tags::CLUSTER)
                    .build();
                let items = pages(
                    &aws,
                    Api::Ec2,
                    "ec2:DescribeInstances",
                    "the machines",
                    |token| {
                        let request = client.describe_instances().filters(filter.clone());
                        request.max_results(EC2_PAGE).set_next_token(token).send()
                    },
                    |mut page| {
                        let reservations = page.reservations.take().unwrap_or_default();
                        let instances = reservations
                            .into_iter()
                            .flat_map(|r| r.instances.unwrap_or_default());
                        (instances.collect(), page.next_token.take())
                    },
                )
                .await?;
                Ok(items)
            })
            .await
    }

    /// Lists all load balancers of the region. Managed ones are recognized by their names.
    pub(crate) async fn load_balancers(&self, max_age: Duration) -> Result<Arc<Vec<LoadBalancer>>> {
        let aws = self.clone();
        self.caches()
            .load_balancers
            .get(max_age, || async move {
                let client = &aws.clients().elb;
                let items = pages(
                    &aws,
                    Api::Elb,
                    "elasticloadbalancing:DescribeLoadBalancers",
                    "the load balancers",
                    |token| {
                        client
                            .describe_load_balancers()
                            .page_size(ELB_PAGE)
                            .set_marker(token)
                            .send()
                    },
                    |mut page| {
                        (
                            page.load_balancers.take().unwrap_or_default(),
                            page.next_marker.take(),
                        )
                    },
                )
                .await?;
                Ok(items)
            })
            .await
    }

    /// Lists all target groups of the region. Managed ones are recognized by their names.
    pub(crate) async fn target_groups(&self, max_age: Duration) -> Result<Arc<Vec<TargetGroup>>> {
        let aws = self.clone();
        self.caches()
            .target_groups
            .get(max_age, || async move {
                let client = &aws.clients().elb;
                let items = pages(
                    &aws,
                    Api::Elb,
                    "elasticloadbalancing:DescribeTargetGroups",
                    "the target groups",
                    |token| {
                        client
                            .describe_target_groups()
                            .page_size(ELB_PAGE)
                            .set_marker(token)
                            .send()
                    },
                    |mut page| {
                        (
                            page.target_groups.take().unwrap_or_default(),
                            page.next_marker.take(),
                        )
                    },
                )
                .await?;
                Ok(items)
            })
            .await
    }
}
