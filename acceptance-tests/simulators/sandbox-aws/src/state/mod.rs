//! State that moto does not have. The modules have its types, and know no service.

pub(crate) mod auto_scaling_groups;
pub(crate) mod budgets;
pub(crate) mod firewall;
pub(crate) mod images;
pub(crate) mod instances;
pub(crate) mod launch_templates;
pub(crate) mod load_balancers;
pub(crate) mod nat_gateways;
pub(crate) mod snapshots;
pub(crate) mod target_groups;

use std::collections::{BTreeMap, BTreeSet, HashMap, VecDeque};
use std::net::Ipv4Addr;
use std::sync::Arc;
use std::time::Instant;

use bytes::Bytes;

use self::auto_scaling_groups::{Group, Key};
use self::budgets::Budget;
use self::firewall::Firewall;
use self::images::OwnImage;
use self::instances::Instance;
use self::launch_templates::LaunchTemplate;
use self::load_balancers::{Interfaces, LoadBalancer, RemainingInterfaces};
use self::nat_gateways::NatGateway;
use self::snapshots::Snapshot;
use self::target_groups::TargetGroup;
use crate::config::Config;
use crate::wire::request::Request;
use crate::wire::response::Response;

/// A client token.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Token {
    pub(crate) account: String,
    pub(crate) region: String,
    pub(crate) zone: String,
    pub(crate) text: String,
}

/// The request that used a client token.
#[derive(Clone, Debug)]
pub(crate) struct UsedToken {
    pub(crate) fingerprint: String,
    pub(crate) instance_ids: Vec<String>,
    pub(crate) at: Instant,
}

/// The health check that a caller reference created.
#[derive(Clone, Debug)]
pub(crate) struct UsedReference {
    pub(crate) fingerprint: String,
    pub(crate) id: String,
}

/// A bucket.
#[derive(Clone, Debug)]
pub(crate) struct Bucket {
    pub(crate) account: String,
    pub(crate) region: String,
}

/// The tags of a bucket before their last write, and the number of reads since.
type OlderTags = (BTreeMap<String, String>, usize);

/// State of the cloud.
#[derive(Default)]
pub(crate) struct State {
    /// When new resources become visible, by ID.
    pub(crate) visible_from: HashMap<String, Instant>,
    /// IDs of created resources by action.
    pub(crate) created: BTreeMap<String, Vec<String>>,
    pub(crate) unreviewed: BTreeSet<String>,
    /// Accounts and regions that received a request.
    pub(crate) regions: BTreeSet<(String, String)>,
    /// Client tokens of `RunInstances`.
    pub(crate) tokens: HashMap<Token, UsedToken>,
    /// Client tokens of other actions of EC2.
    pub(crate) answered: HashMap<Token, Answered>,
    /// By ID. Deleted ones remain.
    pub(crate) nat_gateways: BTreeMap<String, NatGateway>,
    /// IDs of the VPC endpoints that are being deleted.
    pub(crate) deleted_endpoints: BTreeSet<String>,
    /// When routes can use an internet gateway, by ID.
    pub(crate) gateways_usable_from: HashMap<String, Instant>,
    pub(crate) instances: BTreeMap<String, Instance>,
    /// By ID.
    pub(crate) snapshots: BTreeMap<String, Snapshot>,
    /// Registered images by ID.
    pub(crate) own_images: BTreeMap<String, OwnImage>,
    /// By ID.
    pub(crate) launch_templates: BTreeMap<String, LaunchTemplate>,
    /// Auto Scaling groups.
    pub(crate) groups: BTreeMap<Key, Group>,
    /// Accounts in which Auto Scaling has created its default service-linked role.
    pub(crate) autoscaling_roles: BTreeSet<String>,
    /// Why Auto Scaling gets no Spot Instances.
    pub(crate) spot_refusal: Option<String>,
    /// Whether new targets of load balancers stay `initial`.
    pub(crate) holds_new_targets: bool,
    pub(crate) instance_quota: Option<usize>,
    /// Rules per security group that Service Quotas reports. `None` for the default.
    pub(crate) rule_quota: Option<usize>,
    /// The zone whose part of EC2's API is down.
    pub(crate) unavailable_zone: Option<String>,
    /// Number of addresses that `DescribeAddresses` lists for load balancers.
    pub(crate) managed_addresses: usize,
    /// By bucket. `None` unless reads of tags go back in time.
    pub(crate) older_tags: Option<HashMap<String, OlderTags>>,
    /// Whether the account reports the free plan.
    pub(crate) has_free_plan: bool,
    /// Since when instances fail their status check, by ID.
    pub(crate) impaired: BTreeMap<String, time::OffsetDateTime>,
    /// Number of modifications by volume ID.
    pub(crate) volume_modifications: HashMap<String, usize>,
    /// IAM policy of all users. `None` allows everything.
    pub(crate) policy: Option<Arc<serde_json::Value>>,
    /// By ARN.
    pub(crate) load_balancers: BTreeMap<String, LoadBalancer>,
    /// By ARN.
    pub(crate) target_groups: BTreeMap<String, TargetGroup>,
    /// By account, region and name.
    pub(crate) classic_load_balancers: BTreeMap<(String, String, String), Interfaces>,
    pub(crate) remaining_interfaces: Vec<RemainingInterfaces>,
    pub(crate) firewall: Firewall,
    /// Pending tag changes in order, with their account.
    pub(crate) tag_changes: VecDeque<(Request, String)>,
    /// When other services accept a role, by account and name.
    pub(crate) roles_usable_from: HashMap<(String, String), Instant>,
    /// When a role can be deleted after its policies, by account and name.
    pub(crate) roles_deletable_from: HashMap<(String, String), Instant>,
    /// By account and caller reference. Deleted health checks remain.
    pub(crate) health_checks: HashMap<(String, String), UsedReference>,
    /// When DNS changes are in sync, by ID.
    pub(crate) changes_in_sync_from: HashMap<String, Instant>,
    /// When replication accepts a bucket after its versioning was enabled.
    pub(crate) replicable_from: HashMap<String, Instant>,
    /// By name.
    pub(crate) buckets: BTreeMap<String, Bucket>,
    /// Checksum algorithms of multipart uploads by upload ID, such as `crc32`. Empty if an upload
    /// has none.
    pub(crate) upload_checksums: HashMap<String, String>,
    /// Original bucket policies by bucket.
    pub(crate) bucket_policies: HashMap<String, Bytes>,
    /// Whether the settings of the accounts block public buckets.
    pub(crate) account_blocks_public_buckets: bool,
    /// Content of web servers outside AWS by URL.
    pub(crate) web_pages: HashMap<String, String>,
    /// By account and name.
    pub(crate) budgets: BTreeMap<(String, String), Budget>,
    /// `Active` or `Inactive`, by account and tag key.
    pub(crate) cost_allocation_tags: HashMap<String, BTreeMap<String, &'static str>>,
    last_load_balancer: u32,
}

impl State {
    pub(crate) fn new(config: &Config) -> Self {
        Self {
            last_load_balancer: config.load_balancer_base.into(),
            ..Self::default()
        }
    }

    /// Returns a loopback address for a new load balancer.
    pub(crate) fn next_load_balancer_address(&mut self) -> Ipv4Addr {
        self.last_load_balancer += 1;
        self.last_load_balancer.into()
    }

    /// Records a created resource.
    pub(crate) fn record_created(&mut self, action: &str, id: &str, visible_from: Instant) {
        self.visible_from.insert(id.to_owned(), visible_from);
        self.created
            .entry(action.to_owned())
            .or_default()
            .push(id.to_owned());
    }

    /// Whether a request with this client token created the instance.
    pub(crate) fn is_created_with(
        &self,
        account: &str,
        region: &str,
        text: &str,
        id: &str,
    ) -> bool {
        let is_token = |token: &Token| {
            (
                token.account.as_str(),
                token.region.as_str(),
                token.text.as_str(),
            ) == (account, region, text)
        };
        self.tokens.iter().any(|(token, used)| {
            is_token(token) && used.instance_ids.iter().any(|created| created == id)
        })
    }

    /// Whether a resource is not visible yet.
    pub(crate) fn is_hidden(&self, id: &str) -> bool {
        self.visible_from
            .get(id)
            .is_some_and(|from| *from > Instant::now())
    }
}

/// The request that used a client token, and its response.
pub(crate) struct Answered {
    pub(crate) fingerprint: String,
    pub(crate) response: Response,
}

impl State {
    /// Returns the network interfaces of all load balancers in an account and region.
    pub(crate) fn load_balancer_interfaces<'a>(
        &'a self,
        account: &'a str,
        region: &'a str,
    ) -> impl Iterator<Item = Interfaces> + 'a {
        let existing = self
            .load_balancers
            .iter()
            .filter(move |(_, load_balancer)| {
                load_balancer.account == account && load_balancer.region == region
            })
            .map(|(arn, load_balancer)| load_balancer.interfaces(arn));
        let now = Instant::now();
        let remaining = self
            .remaining_interfaces
            .iter()
            .filter(move |remaining| {
                remaining.account == account && remaining.region == region && remaining.until > now
            })
            .map(|remaining| remaining.interfaces.clone());
        let classic = self
            .classic_load_balancers
            .iter()
            .filter(move |(key, _)| key.0 == account && key.1 == region);
        existing
            .chain(classic.map(|(_, interfaces)| interfaces.clone()))
            .chain(remaining)
    }
}
