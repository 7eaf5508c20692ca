//! The sandbox: all clouds, with nodes and a ledger.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::SystemTime;

use ipnet::Ipv4Net;
use sandbox_core::Object;
use sandbox_core::image_factory::disk::DiskImageSize;
use sandbox_core::instance_host::{InstanceHost, NoHost, Platform};
use sandbox_core::ledger::{Fault, Injection, InjectionId, Ledger, Matcher};
use sandbox_core::nodes::{NodeHost, Timing};
use sandbox_core::site::{self, Site};

use crate::aws::{self, Aws};
use crate::{digitalocean, gcp};

/// Error of starting a sandbox or listing its resources.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// Error of AWS.
    #[error(transparent)]
    Aws(#[from] aws::Error),
    /// Error of another cloud, or of what the clouds share.
    #[error(transparent)]
    Site(#[from] site::Error),
}

/// Configuration of a sandbox.
#[derive(Clone, Debug, Default)]
pub struct SandboxConfig {
    /// Number of the sandbox, from 0 to 49. It determines the loopback addresses. Defaults to the
    /// first free number.
    pub number: Option<u8>,
    /// Configuration of the cloud.
    pub aws: aws::Config,
    /// Durations on nodes.
    pub nodes: Timing,
    /// Size of the disk images of the Image Factory.
    pub disk_images: DiskImageSize,
}

/// A running sandbox. Stops when dropped. Methods that name no cloud are about AWS.
pub struct Sandbox {
    aws: Aws,
    digitalocean: digitalocean::Sandbox,
    gcp: gcp::Sandbox,
    runs_nodes: bool,
    site: Arc<Site>,
}

impl Sandbox {
    /// Starts a cloud whose instances are Talos nodes.
    pub async fn start(config: SandboxConfig) -> Result<Self, Error> {
        Self::start_clouds(config, Ledger::new(), None).await
    }

    /// Starts a cloud whose instances run nothing.
    pub async fn start_cloud(config: SandboxConfig) -> Result<Self, Error> {
        Self::start_with(config, Ledger::new(), Arc::new(NoHost)).await
    }

    /// Starts a cloud with another instance host, which can use the same ledger.
    pub async fn start_with(
        config: SandboxConfig,
        ledger: Ledger,
        host: Arc<dyn InstanceHost>,
    ) -> Result<Self, Error> {
        Self::start_clouds(config, ledger, Some(host)).await
    }

    async fn start_clouds(
        mut config: SandboxConfig,
        ledger: Ledger,
        host: Option<Arc<dyn InstanceHost>>,
    ) -> Result<Self, Error> {
        let site = Site::start(
            config.number,
            ledger.clone(),
            &config.nodes,
            config.disk_images,
        )
        .await?;
        let runs_nodes = host.is_none();
        config.aws.load_balancer_base = site.load_balancers(Platform::Aws);
        let network = Some(site.network());
        config.aws.vpc_network = network;
        let aws = Aws::start(config.aws, ledger, host.unwrap_or_else(|| site.host(true))).await?;
        let config = digitalocean::Config {
            runs_nodes,
            ..Default::default()
        };
        let digitalocean =
            digitalocean::Sandbox::start_at(Arc::clone(&site), config, network).await?;
        let gcp = gcp::Sandbox::start_at(
            Arc::clone(&site),
            gcp::Config {
                runs_nodes,
                ..Default::default()
            },
            network,
        )
        .await?;
        Ok(Self {
            aws,
            digitalocean,
            gcp,
            runs_nodes,
            site,
        })
    }

    /// Applies pending tag changes, so that reads show them.
    pub async fn settle(&self) {
        self.aws.settle().await;
    }

    /// Returns the ledger with all calls.
    pub fn ledger(&self) -> &Ledger {
        &self.site.ledger
    }

    /// Returns DigitalOcean.
    pub fn digitalocean(&self) -> &digitalocean::Sandbox {
        &self.digitalocean
    }

    /// Returns Google Cloud.
    pub fn gcp(&self) -> &gcp::Sandbox {
        &self.gcp
    }

    /// Returns AWS.
    pub fn aws(&self) -> &Aws {
        &self.aws
    }

    /// Returns the nodes, if the instances run any.
    pub fn nodes(&self) -> Option<&NodeHost> {
        self.runs_nodes.then_some(&self.site.nodes)
    }

    /// Returns the host of the Image Factory for the provider's `image_factory`: `127.0.0.1:PORT`.
    /// Nodes can also use the schematics that it knows with `factory.talos.dev`.
    pub fn image_factory(&self) -> String {
        self.site.image_factory.host()
    }

    /// Returns the network that must contain all VPCs. This computer answers its addresses.
    pub fn vpc_cidr(&self) -> Ipv4Net {
        self.site.network()
    }

    /// Returns environment variables that make Terraform, providers and AWS clients use this
    /// sandbox.
    pub fn env(&self) -> Vec<(String, String)> {
        self.env_of(0)
    }

    /// Returns the variables for AWS, DigitalOcean and Google Cloud.
    pub fn env_of_all_clouds(&self) -> Vec<(String, String)> {
        [self.env(), self.digitalocean.env(), self.gcp.env()].concat()
    }

    /// Returns the variables for another account of [`aws::Config::credentials`].
    pub fn env_of(&self, account: usize) -> Vec<(String, String)> {
        let key = self
            .aws
            .credentials()
            .get(account)
            .map_or_default(|known| known.access_key_id.clone());
        [
            ("AWS_ENDPOINT_URL", self.aws.endpoint()),
            ("AWS_ACCESS_KEY_ID", key),
            ("AWS_SECRET_ACCESS_KEY", "sandbox".to_owned()),
            ("AWS_REGION", "us-east-1".to_owned()),
            ("AWS_DEFAULT_REGION", "us-east-1".to_owned()),
            ("AWS_EC2_METADATA_DISABLED", "true".to_owned()),
            // Ignore the profiles of the user.
            ("AWS_CONFIG_FILE", "/dev/null".to_owned()),
            ("AWS_SHARED_CREDENTIALS_FILE", "/dev/null".to_owned()),
        ]
        .into_iter()
        .map(|(key, value)| (key.to_owned(), value))
        .collect()
    }

    /// Returns the resources in all clouds. Excludes those that a cloud creates by itself.
    pub async fn inventory(&self) -> Result<Vec<Object>, Error> {
        Ok([
            self.aws.inventory().await?,
            self.digitalocean.inventory(),
            self.gcp.inventory(),
        ]
        .concat())
    }

    /// Returns how many resources were created, by action.
    pub fn created(&self) -> BTreeMap<String, usize> {
        self.aws.created()
    }

    /// Makes the status check of an instance fail since this time. `None` makes it pass again.
    pub fn set_impaired(&self, instance_id: &str, since: Option<SystemTime>) {
        self.aws.set_impaired(instance_id, since);
    }

    /// Sets the rules per security group that Service Quotas reports. EC2 still enforces the
    /// default.
    pub fn report_rule_quota(&self, quota: usize) {
        self.aws.report_rule_quota(quota);
    }

    /// Limits the pending and running instances per region. `None` removes the limit.
    pub fn set_instance_quota(&self, quota: Option<usize>) {
        self.aws.set_instance_quota(quota);
    }

    /// Sets whether the cloud's accounts block public buckets.
    pub fn set_public_buckets_blocked(&self, blocked: bool) {
        self.aws.set_public_buckets_blocked(blocked);
    }

    /// Publishes a page on a web server outside the cloud, which the cloud can read.
    pub fn publish_page(&self, url: &str, content: &str) {
        self.aws.publish_page(url, content);
    }

    /// Allows only what this IAM policy allows. `None` allows everything.
    pub fn set_policy(&self, policy: Option<serde_json::Value>) {
        self.aws.set_policy(policy);
    }

    /// Fails every call to an AWS region until [`Ledger::clear`]. Its instances keep running.
    ///
    /// us-east-1 also has the only APIs of the global services, and S3 needs it to create, delete
    /// and configure buckets in any region ("Global services" in AWS' whitepaper "AWS Fault
    /// Isolation Boundaries").
    pub fn take_down_aws_region(&self, region: &str) {
        let mut matchers = vec![Matcher::any().with("Region", region)];
        if region == "us-east-1" {
            let services = ["budgets", "ce", "iam", "route53"];
            matchers.extend(services.map(|service| Matcher::any().on(service)));
            let bucket_actions = [
                "CreateBucket",
                "DeleteBucket",
                "PutBucketAcl",
                "PutBucketEncryption",
                "PutBucketLifecycleConfiguration",
                "PutBucketPolicy",
                "PutBucketReplication",
                "PutBucketTagging",
                "PutBucketVersioning",
                "PutPublicAccessBlock",
            ];
            matchers.extend(bucket_actions.map(|action| Matcher::cloud("s3", action)));
        }
        for matcher in matchers {
            let failure = Injection::Fault(Fault::ServerError);
            let id = self.ledger().inject(matcher, failure, None);
            // Tests show that a repair does not need these APIs.
            self.ledger().make_optional(id);
        }
    }

    /// Denies an action until [`Ledger::withdraw`]. Services are `ec2`, `elasticloadbalancing`,
    /// `iam`, `route53`, `s3` and `sts`.
    #[track_caller]
    pub fn deny(&self, service: &str, action: &str) -> InjectionId {
        let account = self
            .aws
            .credentials()
            .first()
            .map_or_default(|known| known.account.clone());
        let (code, message) = aws::denial(service, &format!("{service}:{action}"), &account);
        let fault = Fault::Refuse {
            code: code.to_owned(),
            message,
        };
        self.site.ledger.inject(
            Matcher::cloud(service, action),
            Injection::Fault(fault),
            None,
        )
    }
}
