//! The schema of `inferadb_region`.

use std::collections::BTreeMap;

use tf_provider::{Model, Timeouts, Value};

use super::validators;

/// A region: a network with subnets in three availability zones by default, an ingress load
/// balancer and a DNS record for each `dns` block.
///
/// Clusters and backup stores (`inferadb_fdb_backup`) refer to their region by `region_id`. You can
/// replace a cluster without changing the region's ingress address or DNS names. The ingress load
/// balancer forwards ports 80 and 443 to node ports 30080 and 30443 on the workers of the cluster
/// that has `ingress = true`.
///
/// If creation is interrupted, the next apply resumes it. A region cannot be destroyed or replaced
/// while it contains clusters or backup stores.
///
/// For `topology` and `network`, see the guide "Private and existing networks".
#[derive(Model, Clone, Debug, Default, PartialEq)]
pub(crate) struct RegionModel {
    /// Name of the region: lower-case letters, digits and hyphens, at most 24 characters. On AWS,
    /// `nyc1`, `sfo1` and `lon1` stand for `us-east-1`, `us-west-1` and `eu-west-2`. On Google
    /// Cloud, they stand for `us-east4`, `us-west1` and `europe-west2`. On DigitalOcean, `sfo1`
    /// stands for `sfo3`. For other names, set `provider_region`.
    #[attr(required, requires_replace, validate = validators::name)]
    pub(crate) name: Value<String>,
    /// Cloud to create the region on: `aws`, `digitalocean`, `docker` or `gcp`, or `metal` for
    /// machines that already exist.
    #[attr(required, requires_replace, validate = validators::provider_type)]
    pub(crate) provider_type: Value<String>,
    /// Cloud region, such as `us-east-1`, or one of the provider's names, such as `nyc1`. Defaults
    /// to the one that `name` stands for. A change replaces the resource.
    #[attr(optional, computed, stable)]
    pub(crate) provider_region: Value<String>,
    /// IPv4 CIDR block of the network, from `/16` to `/23`, such as `10.10.0.0/16`. It must not
    /// overlap other networks of the account in the same cloud region, or the default CIDR blocks
    /// of pods (`10.244.0.0/16`) and services (`10.96.0.0/12`), even if your clusters use others.
    /// Required without a `network` block. With one, do not set it: the provider reads it from the
    /// existing network. On `metal`, it is the network of the machines, and can have any size.
    #[attr(optional, computed, requires_replace, validate = validators::cidr_block)]
    pub(crate) cidr_block: Value<String>,
    /// `public`, or `private` for nodes without public addresses. In a private region, nodes reach
    /// the internet through NAT gateways. To manage a cluster there, Terraform needs a route to the
    /// nodes' private addresses, or the cluster needs `public_endpoint = true`. Defaults to
    /// `public`. You cannot change it on an existing region. Only supported on AWS and Google
    /// Cloud.
    #[attr(optional, computed, stable, validate = validators::topology)]
    pub(crate) topology: Value<String>,
    /// Whether a private region has one NAT gateway instead of one in each availability zone. This
    /// costs less, but an outage of that zone disconnects all nodes from the internet. Defaults to
    /// `false`.
    #[attr(optional)]
    pub(crate) single_nat_gateway: Value<bool>,
    /// Whether the ingress load balancer has a public address. Defaults to `false` in a private
    /// region, otherwise to `true`. If you change it, the load balancer is replaced and gets a new
    /// address. Only supported on AWS and Google Cloud.
    #[attr(optional)]
    pub(crate) public_ingress: Value<bool>,
    /// Availability zones to create subnets in, at most 8. Defaults to the first three that offer
    /// the machine types `small`, `medium` and `large`. With a `network` block, do not set it: the
    /// zones are those of its subnets. A change replaces the resource.
    #[attr(optional, computed, stable, validate = validators::zones)]
    pub(crate) zones: Value<Vec<Value<String>>>,
    /// IPv4 CIDR blocks allowed to reach ports 80 and 443 of the ingress load balancer. Defaults to
    /// `0.0.0.0/0`. Not supported on Docker.
    #[attr(optional, computed, stable, validate = validators::allowed_cidrs)]
    pub(crate) ingress_allowed_cidrs: Value<Vec<Value<String>>>,
    /// Whether the ingress load balancer sends the address of each client to the nodes, with the
    /// PROXY protocol: version 2 on AWS, and version 1 on other clouds. Your ingress controller
    /// must accept the protocol on both node ports before you enable it. A change applies to new
    /// connections. Defaults to `false`. Not supported on Docker.
    #[attr(optional)]
    pub(crate) ingress_proxy_protocol: Value<bool>,
    /// Number of nodes of the ingress load balancer, from 1 to 100. Each is billed, and holds 10,000
    /// connections. You can change it once an hour. Defaults to 1. Only supported on DigitalOcean.
    #[attr(optional, validate = validators::size_unit)]
    pub(crate) ingress_size_unit: Value<i64>,
    /// Seconds after which the ingress load balancer closes an idle connection, from 30 to 600.
    /// DigitalOcean documents it only for HTTP, so clients should also send keepalives. Defaults
    /// to 600. Only supported on DigitalOcean.
    #[attr(optional, validate = validators::idle_timeout)]
    pub(crate) ingress_idle_timeout_seconds: Value<i64>,
    /// Host ports for ports `80` and `443` of the ingress load balancer. Defaults to
    /// `{ "80" = 8080, "443" = 8443 }`. Only supported on Docker.
    #[attr(optional, computed, stable, validate = validators::ports)]
    pub(crate) ports: Value<BTreeMap<String, Value<i64>>>,
    /// Tags for all cloud resources of the region. They override the provider's `default_tags`.
    #[attr(optional, validate = crate::tags::check)]
    pub(crate) tags: Value<BTreeMap<String, Value<String>>>,

    /// ID of the region: `ENVIRONMENT/PROVIDER_TYPE/PROVIDER_REGION/NAME`, such as
    /// `production/aws/us-east-1/nyc1`.
    #[attr(computed, identity)]
    pub(crate) id: Value<String>,
    /// Random ownership ID. The provider only changes the region if the network has a tag with this
    /// ID. With a `network` block, the tag is on the security group of the ingress load balancer
    /// instead.
    #[attr(computed, stable)]
    pub(crate) ownership_id: Value<String>,
    /// `ready`, or `unfinished` if creation was interrupted.
    #[attr(computed, stable)]
    pub(crate) status: Value<String>,
    /// Out-of-band changes, which the next apply reverts.
    #[attr(computed, stable)]
    pub(crate) drift: Value<Vec<Value<String>>>,
    /// Environment that the region belongs to.
    #[attr(computed, stable)]
    pub(crate) environment: Value<String>,
    /// ID of the cloud account.
    #[attr(computed, stable)]
    pub(crate) account_id: Value<String>,
    /// ID of the network (the VPC on AWS).
    #[attr(computed, stable)]
    pub(crate) network_id: Value<String>,
    /// IDs of the subnets by availability zone.
    #[attr(computed, stable)]
    pub(crate) subnet_ids: Value<BTreeMap<String, Value<String>>>,
    /// IDs of the subnets of a private region that can have public addresses, by availability zone.
    #[attr(computed, stable)]
    pub(crate) public_subnet_ids: Value<BTreeMap<String, Value<String>>>,
    /// Public addresses of the NAT gateways, from which the nodes of a private region connect to
    /// the internet.
    #[attr(computed, stable)]
    pub(crate) nat_addresses: Value<Vec<Value<String>>>,
    /// DNS name or IP address of the ingress load balancer.
    #[attr(computed, stable)]
    pub(crate) ingress_address: Value<String>,
    /// Fully qualified name of the record in the first `dns` block. Null without one.
    #[attr(computed, stable)]
    pub(crate) fqdn: Value<String>,
    /// All tags of the region's cloud resources, including the provider's `default_tags`.
    #[attr(computed, stable)]
    pub(crate) tags_all: Value<BTreeMap<String, Value<String>>>,

    /// Existing network to use instead of a new one. The provider creates load balancers, nodes and
    /// security groups in it, and deletes them with the region and its clusters. It does not change
    /// routes or gateways. Only supported on AWS.
    #[block(requires_replace)]
    pub(crate) network: Value<Network>,
    /// DNS records for the ingress load balancer, each with its own name. Their order only decides
    /// `fqdn`. An import sorts them by `zone` and `record`. Not supported on Docker.
    #[block]
    pub(crate) dns: Value<Vec<Dns>>,
    #[block]
    pub(crate) timeouts: Value<Timeouts>,
}

/// Existing network.
#[derive(Model, Clone, Debug, PartialEq)]
pub(crate) struct Network {
    /// ID of the network (the VPC on AWS). DNS support and DNS host names must be enabled.
    #[attr(required, requires_replace, validate = validators::network_id)]
    pub(crate) id: Value<String>,
    /// IDs of the subnets for nodes and load balancers by availability zone, at most 8. Each subnet
    /// needs 8 free addresses for load balancers, and one more for each node. In a public region,
    /// each subnet needs a route to an internet gateway. In a private region, it needs outbound
    /// internet access, for example through a NAT gateway.
    #[attr(required, requires_replace, validate = validators::subnet_ids)]
    pub(crate) subnet_ids: Value<BTreeMap<String, Value<String>>>,
    /// IDs of the subnets for the public load balancers of a private region, by availability zone.
    /// Use the zones of `subnet_ids`. Each subnet needs a route to an internet gateway and 8 free
    /// addresses. Required for `public_ingress = true`, and for clusters with
    /// `public_endpoint = true`.
    #[attr(optional, requires_replace, validate = validators::subnet_ids)]
    pub(crate) public_subnet_ids: Value<BTreeMap<String, Value<String>>>,
}

/// DNS record for the ingress load balancer.
#[derive(Model, Clone, Debug, PartialEq)]
pub(crate) struct Dns {
    /// Cloud whose DNS service has the zone. Set it to `aws` to use Route 53 for a region on
    /// another cloud. A `PRIMARY` record then requires `health_check`. Defaults to the region's
    /// cloud.
    #[attr(optional, computed, stable, validate = validators::provider_type)]
    pub(crate) provider_type: Value<String>,
    /// Domain of the hosted zone, such as `inferadb.com`. The zone must be public and exist in the
    /// account.
    #[attr(required, validate = validators::dns_zone)]
    pub(crate) zone: Value<String>,
    /// Name of the record in the zone, such as `api` or `www.shop`. `@` is the zone's apex, and `*`
    /// and `*.shop` are wildcards.
    #[attr(optional, default = validators::APEX.to_owned(), validate = validators::dns_record)]
    pub(crate) record: Value<String>,
    /// Failover role of the region, `PRIMARY` or `SECONDARY`, if regions share the record. One is
    /// the primary. While it is unhealthy, DNS returns a healthy secondary region. A region is
    /// unhealthy if no worker accepts connections on node port 30443, or if `health_check` fails.
    /// If all regions are `SECONDARY`, the healthy ones share the clients. Defaults to a record
    /// without failover. Only supported in Route 53 and Cloud DNS.
    #[attr(optional, validate = validators::failover)]
    pub(crate) failover: Value<String>,
    /// HTTPS health check of the ingress load balancer, for `failover`. Without `failover`, it has
    /// no effect. Records with the same settings share one health check. Only supported in Route 53
    /// and Cloud DNS. Cloud DNS needs both, and the same health check in all regions of a record.
    #[block]
    pub(crate) health_check: Value<HealthCheck>,
}

pub(crate) const DEFAULT_REQUEST_INTERVAL: i64 = 10;

/// HTTPS health check of the ingress load balancer.
#[derive(Model, Clone, Debug, PartialEq)]
pub(crate) struct HealthCheck {
    /// Path to request. The host name in the request is that of the load balancer, not of the DNS
    /// record.
    #[attr(optional, default = "/healthz", validate = validators::health_check_path)]
    pub(crate) path: Value<String>,
    /// Number of consecutive failures that make the region unhealthy, from 1 to 10.
    #[attr(optional, default = 3, validate = validators::failure_threshold)]
    pub(crate) failure_threshold: Value<i64>,
    /// Seconds between health checks: 10 or 30. Cloud DNS needs 30.
    #[attr(optional, default = DEFAULT_REQUEST_INTERVAL, validate = validators::request_interval)]
    pub(crate) request_interval: Value<i64>,
}

impl RegionModel {
    /// Returns `false` on a cloud where the provider creates none.
    pub(super) fn has_load_balancer(&self) -> bool {
        let cloud = self
            .provider_type
            .as_str()
            .and_then(|name| name.parse().ok());
        cloud.is_none_or(|cloud: clouds::ProviderType| {
            cloud
                .descriptor()
                .capabilities
                .load_balancers
                .is_supported()
        })
    }
}
