//! The data source `inferadb_region`.

use std::collections::BTreeMap;

use clouds::ResourceKind;
use tf_provider::{DataSource, Diagnostic, Diagnostics, Model, Object, ReadContext, Value};

use super::dns_blocks;
use super::import::{describe, missing};
use super::model::Dns;
use crate::diagnostics;
use crate::ids::RegionId;
use crate::ownership;
use crate::provider_data::ProviderData;

/// An existing region. Use it to create clusters and backup stores in a region that another
/// configuration manages.
#[derive(Model, Clone, PartialEq)]
pub(crate) struct RegionData {
    /// ID of the region: `ENVIRONMENT/PROVIDER_TYPE/PROVIDER_REGION/NAME`, such as
    /// `production/aws/us-east-1/nyc1`.
    #[attr(required, validate = region_id)]
    id: Value<String>,
    /// Name of the region.
    #[attr(computed)]
    name: Value<String>,
    /// Environment that the region belongs to.
    #[attr(computed)]
    environment: Value<String>,
    /// Cloud of the region, such as `aws`.
    #[attr(computed)]
    provider_type: Value<String>,
    /// Region of the cloud, such as `us-east-1`.
    #[attr(computed)]
    provider_region: Value<String>,
    /// ID of the cloud account.
    #[attr(computed)]
    account_id: Value<String>,
    /// `ready`, or `unfinished` if creation was interrupted.
    #[attr(computed)]
    status: Value<String>,
    /// Out-of-band changes.
    #[attr(computed)]
    drift: Value<Vec<Value<String>>>,
    /// CIDR block of the network.
    #[attr(computed)]
    cidr_block: Value<String>,
    /// Availability zones with a subnet.
    #[attr(computed)]
    zones: Value<Vec<Value<String>>>,
    /// ID of the network (the VPC on AWS).
    #[attr(computed)]
    network_id: Value<String>,
    /// IDs of the subnets by availability zone.
    #[attr(computed)]
    subnet_ids: Value<BTreeMap<String, Value<String>>>,
    /// `private` if nodes have no public addresses, otherwise `public`.
    #[attr(computed)]
    topology: Value<String>,
    /// Public addresses of the NAT gateways, from which the nodes of a private region connect to
    /// the internet.
    #[attr(computed)]
    nat_addresses: Value<Vec<Value<String>>>,
    /// DNS name or IP address of the ingress load balancer.
    #[attr(computed)]
    ingress_address: Value<String>,
    /// CIDR blocks allowed to reach the ingress load balancer.
    #[attr(computed)]
    ingress_allowed_cidrs: Value<Vec<Value<String>>>,
    /// Host ports of the ingress load balancer on Docker.
    #[attr(computed)]
    ports: Value<BTreeMap<String, Value<i64>>>,
    /// Fully qualified name of the first record in `dns`. Null if there is none.
    #[attr(computed)]
    fqdn: Value<String>,
    /// DNS records for the ingress load balancer, sorted by `zone` and `record`.
    #[attr(computed)]
    dns: Value<Vec<Value<DnsData>>>,
    /// Tags of the region's cloud resources.
    #[attr(computed)]
    tags_all: Value<BTreeMap<String, Value<String>>>,
}

/// A DNS record.
#[derive(Object, Clone, PartialEq)]
struct DnsData {
    zone: Value<String>,
    record: Value<String>,
    failover: Value<String>,
    fqdn: Value<String>,
}

fn dns_data(dns: Dns) -> Value<DnsData> {
    Value::Known(DnsData {
        fqdn: dns_blocks::name(&dns).into(),
        zone: dns.zone,
        record: dns.record,
        failover: dns.failover,
    })
}

fn region_id(id: &str) -> Result<(), String> {
    id.parse::<RegionId>()
        .map(|_| ())
        .map_err(|error| error.to_string())
}

/// The `inferadb_region` data source.
pub(crate) struct RegionDataSource;

impl DataSource for RegionDataSource {
    const NAME: &'static str = "region";
    type ProviderData = ProviderData;
    type Model = RegionData;

    async fn read(
        &self,
        cx: &ReadContext<ProviderData>,
        config: RegionData,
    ) -> Result<RegionData, Diagnostics> {
        let id = config.id.require("id")?.parse::<RegionId>();
        let id = id.map_err(|error| Diagnostic::error("Invalid ID").detail(error.to_string()))?;
        cx.provider_data
            .check_environment(&id.to_string(), &id.environment, "`id`")?;
        let connection = cx.provider_data.connection(&id.cloud_region).await?;
        let failed = |error: clouds::Error| {
            diagnostics::read_error(&format!("Cannot read region `{id}`"), &error)
        };
        let missing = || missing(&id, &connection);
        let anchor = ownership::find(
            &*connection.cloud,
            ResourceKind::Region,
            &id.scope(),
            &id.name,
        )
        .await
        .map_err(failed)?;
        let anchor = anchor.ok_or_else(missing)?;
        let region = describe(&cx.provider_data, &id, &connection, &anchor)
            .await?
            .ok_or_else(missing)?;
        Ok(RegionData {
            id: config.id,
            name: region.name,
            environment: region.environment,
            provider_type: region.provider_type,
            provider_region: region.provider_region,
            account_id: region.account_id,
            status: region.status,
            drift: region.drift,
            cidr_block: region.cidr_block,
            zones: region.zones,
            network_id: region.network_id,
            subnet_ids: region.subnet_ids,
            topology: region.topology,
            nat_addresses: region.nat_addresses,
            ingress_address: region.ingress_address,
            ingress_allowed_cidrs: region.ingress_allowed_cidrs,
            ports: region.ports,
            fqdn: region.fqdn,
            dns: region
                .dns
                .map(|blocks| blocks.into_iter().map(dns_data).collect()),
            tags_all: region.tags_all,
        })
    }
}
