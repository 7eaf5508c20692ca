//! A simulated AWS: a proxy in front of moto's server.
//!
//! Each layer only uses those below it:
//!
//! | layer | content |
//! | --- | --- |
//! | [`Aws`] | starts the cloud, and lets tests inspect and change it |
//! | [`proxy`], [`router`] | receive a request, record it in the ledger and pass it to its service |
//! | [`services`] | the behavior of EC2, S3 and the others |
//! | [`cloud`] | what the services share |
//! | [`state`] | the state that moto does not have |
//! | [`moto`], [`python`] | the client of moto's server, and the environment that it runs in |
//! | [`wire`], [`config`], [`error`] | requests, responses and plain types |

mod cloud;
mod config;
mod error;
mod moto;
mod proxy;
pub mod python;
mod router;
mod services;
mod state;
mod wire;

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::time::SystemTime;

use sandbox_core::Object;
use sandbox_core::instance_host::InstanceHost;
use sandbox_core::ledger::Ledger;
use tokio_util::sync::DropGuard;

pub use self::config::{Config, Credentials, REGIONS, Timing};
pub use self::error::Error;
pub use self::services::permissions::denial;

use self::cloud::Cloud;
use self::moto::Moto;
use self::services::ec2::tags;
use self::services::{autoscaling, elbv2, inventory, route53};

/// The running cloud. Dropping it stops the proxy, the load balancers and moto.
pub struct Aws {
    cloud: Arc<Cloud>,
    address: SocketAddr,
    baseline: BTreeSet<(String, String)>,
    /// Stops the proxy.
    _stop: DropGuard,
}

impl Drop for Aws {
    fn drop(&mut self) {
        self.cloud.stop.cancel();
        // This closes listeners and their connections.
        self.cloud.state().load_balancers.clear();
        self.cloud.moto.end();
    }
}

impl Aws {
    /// Starts moto and the proxy, and creates the hosted zones.
    pub async fn start(
        config: Config,
        ledger: Ledger,
        host: Arc<dyn InstanceHost>,
    ) -> Result<Self, Error> {
        let cloud = Arc::new(Cloud::new(config, ledger, Moto::start().await?, host));
        for zone in &cloud.config.dns_zones {
            route53::create_hosted_zone(&cloud, zone).await?;
        }
        let baseline = inventory::list(&cloud)
            .await?
            .into_iter()
            .map(|object| (object.kind, object.id))
            .collect();
        let (address, stop) = proxy::start(Arc::clone(&cloud)).await?;
        tokio::spawn(autoscaling::scaling::run(Arc::clone(&cloud)));
        tokio::spawn(elbv2::health_checks::run(Arc::clone(&cloud)));
        Ok(Self {
            cloud,
            address,
            baseline,
            _stop: stop,
        })
    }

    /// Returns the URL of the API.
    pub fn endpoint(&self) -> String {
        format!("http://{}", self.address)
    }

    /// Returns the access keys that the API accepts, with their accounts.
    pub fn credentials(&self) -> &[Credentials] {
        &self.cloud.config.credentials
    }

    /// Returns all resources, in all accounts and regions. Excludes those from the start and those
    /// that AWS creates by itself, such as main route tables and default security groups. Applies
    /// pending tag changes first.
    pub async fn inventory(&self) -> Result<Vec<Object>, Error> {
        tags::settle(&self.cloud).await;
        let mut now = inventory::list(&self.cloud).await?;
        now.retain(|object| {
            !self
                .baseline
                .contains(&(object.kind.clone(), object.id.clone()))
        });
        Ok(now)
    }

    /// Applies pending tag changes.
    pub async fn settle(&self) {
        tags::settle(&self.cloud).await;
    }

    /// Returns the addresses in the A records of a name, as Route 53 would answer. Runs the health
    /// checks that failover depends on.
    pub async fn resolve(&self, name: &str) -> Result<Vec<Ipv4Addr>, Error> {
        route53::resolver::resolve(&self.cloud, name).await
    }

    /// Sets the rules per security group that Service Quotas reports. EC2 still enforces the
    /// default.
    pub fn report_rule_quota(&self, quota: usize) {
        self.cloud.state().rule_quota = Some(quota);
    }

    /// Fails EC2's API for the instances of a zone, which keep running. `None` ends the outage.
    pub fn set_unavailable_zone(&self, zone: Option<&str>) {
        self.cloud.state().unavailable_zone = zone.map(str::to_owned);
    }

    /// Lists this many addresses of load balancers among the Elastic IP addresses.
    pub fn set_managed_addresses(&self, count: usize) {
        self.cloud.state().managed_addresses = count;
    }

    /// Makes the second read of a bucket's tags after each write return the tags before it.
    pub fn return_older_bucket_tags(&self) {
        self.cloud.state().older_tags = Some(HashMap::new());
    }

    /// Lets the account report the free plan. EC2 does not enforce it.
    pub fn report_free_plan(&self) {
        self.cloud.state().has_free_plan = true;
    }

    /// Limits the pending and running instances of an account in a region. `None` removes the
    /// limit.
    pub fn set_instance_quota(&self, quota: Option<usize>) {
        self.cloud.state().instance_quota = quota;
    }

    /// Makes Auto Scaling fail to launch Spot Instances for this reason. `None` lets it launch them
    /// again.
    pub fn refuse_spot_instances(&self, reason: Option<&str>) {
        self.cloud.state().spot_refusal = reason.map(str::to_owned);
    }

    /// Keeps new targets of load balancers `initial`, as AWS can for minutes. `false` starts their
    /// health checks.
    pub fn hold_new_targets(&self, hold: bool) {
        self.cloud.state().holds_new_targets = hold;
    }

    /// Makes the status check of an instance fail since this time. `None` makes it pass again.
    pub fn set_impaired(&self, instance_id: &str, since: Option<SystemTime>) {
        let mut state = self.cloud.state();
        state.impaired.remove(instance_id);
        state
            .impaired
            .extend(since.map(|since| (instance_id.to_owned(), since.into())));
    }

    /// Allows only what this IAM policy allows. `None` allows everything. boto3 is exempt: with it,
    /// tests act as an administrator.
    pub fn set_policy(&self, policy: Option<serde_json::Value>) {
        self.cloud.state().policy = policy.map(Arc::new);
    }

    /// Sets whether the accounts block public buckets.
    pub fn set_public_buckets_blocked(&self, blocked: bool) {
        self.cloud.state().account_blocks_public_buckets = blocked;
    }

    /// Publishes a page on a web server outside AWS, which AWS can read.
    pub fn publish_page(&self, url: &str, content: &str) {
        self.cloud
            .state()
            .web_pages
            .insert(url.to_owned(), content.to_owned());
    }

    /// Returns the called actions (`ec2:DescribeAddresses`) for which moto was never compared with
    /// AWS.
    pub fn unreviewed(&self) -> Vec<String> {
        self.cloud.state().unreviewed.iter().cloned().collect()
    }

    /// Returns how many resources were created, by action (`CreateVpc`, `RunInstances`).
    pub fn created(&self) -> BTreeMap<String, usize> {
        self.cloud
            .state()
            .created
            .iter()
            .map(|(action, ids)| (action.clone(), ids.len()))
            .collect()
    }
}
