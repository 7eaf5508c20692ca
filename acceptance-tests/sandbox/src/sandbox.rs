//! The sandbox: a cloud with nodes and a ledger.

use std::collections::BTreeMap;
use std::net::{Ipv4Addr, TcpListener};
use std::sync::Arc;
use std::time::SystemTime;

use ipnet::Ipv4Net;

use crate::aws::Object;
use crate::aws::{self, Aws};
use crate::image_factory::ImageFactory;
use crate::image_factory::disk::DiskImageSize;
use crate::instance_host::{InstanceHost, NoHost};
use crate::ledger::{Fault, Injection, InjectionId, Ledger, Matcher};
use crate::nodes::{NodeHost, Timing};

/// Maximum number of sandboxes on a computer.
pub const NUMBERS: u8 = 50;
/// A sandbox reserves its number by listening on this port.
const NUMBER_PORT: u16 = 40_017;

/// Configuration of a sandbox.
#[derive(Clone, Debug, Default)]
pub struct SandboxConfig {
    /// Number of the sandbox, from 0 to 49. It determines the loopback addresses. Defaults to the first free number.
    pub number: Option<u8>,
    /// Configuration of the cloud.
    pub aws: aws::Config,
    /// Durations on nodes.
    pub nodes: Timing,
    /// Size of the disk images of the Image Factory.
    pub disk_images: DiskImageSize,
}

/// Error of starting a sandbox or listing its resources.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// Error of the cloud.
    #[error(transparent)]
    Aws(#[from] aws::Error),
    /// The simulated DigitalOcean cannot be started.
    #[error("cannot start the simulated DigitalOcean: {0}")]
    DigitalOcean(#[source] std::io::Error),
    /// The Image Factory cannot be started.
    #[error("cannot start the Image Factory: {0}")]
    ImageFactory(#[source] std::io::Error),
    /// The number is too high.
    #[error("sandbox number {0} does not exist: numbers are 0 to {last}", last = NUMBERS - 1)]
    UnknownNumber(u8),
    /// The number is in use.
    #[error(
        "sandbox number {0} is taken by another sandbox, or its addresses are not available ({1}). Omit the number to use the first free one"
    )]
    NumberTaken(u8, std::io::Error),
    /// All numbers are in use.
    #[error("no sandbox number is free: {NUMBERS} sandboxes are running, or their addresses are not available ({0})")]
    NoNumber(std::io::Error),
}

/// A reserved number. Dropping it releases the number.
pub(crate) struct Number {
    value: u8,
    _held: TcpListener,
}

impl Number {
    pub(crate) fn reserve(number: Option<u8>) -> Result<Self, Error> {
        let reserve_number = |value| {
            let listener = TcpListener::bind((Ipv4Addr::new(127, 255, value, 1), NUMBER_PORT));
            listener.map(|listener| Self { value, _held: listener })
        };
        match number {
            Some(value) if value >= NUMBERS => Err(Error::UnknownNumber(value)),
            Some(value) => reserve_number(value).map_err(|error| Error::NumberTaken(value, error)),
            None => {
                // If no number is free, the error of the last one explains why.
                let last = || reserve_number(NUMBERS - 1).map_err(Error::NoNumber);
                (0..NUMBERS - 1).find_map(|value| reserve_number(value).ok()).map_or_else(last, Ok)
            }
        }
    }

    /// Returns the network of the VPCs: `127.10.0.0/16` for the first sandbox. Public addresses start with `127.110`.
    pub(crate) fn network(&self) -> Ipv4Net {
        Ipv4Net::new_assert(Ipv4Addr::new(127, 10 + self.value, 0, 0), 16)
    }

    /// Returns the base address of the load balancers: `127.200.0.0` for the first sandbox.
    pub(crate) fn load_balancers(&self) -> Ipv4Addr {
        Ipv4Addr::new(127, 200 + self.value, 0, 0)
    }
}

/// A running sandbox. Stops when dropped.
pub struct Sandbox {
    ledger: Ledger,
    aws: Aws,
    nodes: Option<NodeHost>,
    image_factory: Option<ImageFactory>,
    number: Number,
}

impl Sandbox {
    /// Starts a cloud whose instances are Talos nodes.
    pub async fn start(config: SandboxConfig) -> Result<Self, Error> {
        let ledger = Ledger::new();
        let nodes = NodeHost::new(ledger.clone(), config.nodes);
        let image_factory =
            ImageFactory::start(nodes.schematics(), config.disk_images, ledger.clone()).await.map_err(Error::ImageFactory)?;
        let mut sandbox = Self::start_with(config, ledger, Arc::new(nodes.clone())).await?;
        sandbox.image_factory = Some(image_factory);
        sandbox.nodes = Some(nodes);
        Ok(sandbox)
    }

    /// Starts a cloud whose instances run nothing.
    pub async fn start_cloud(config: SandboxConfig) -> Result<Self, Error> {
        Self::start_with(config, Ledger::new(), Arc::new(NoHost)).await
    }

    /// Starts a cloud with another instance host, which can use the same ledger.
    pub async fn start_with(mut config: SandboxConfig, ledger: Ledger, host: Arc<dyn InstanceHost>) -> Result<Self, Error> {
        let number = Number::reserve(config.number)?;
        config.aws.load_balancer_base = number.load_balancers();
        config.aws.vpc_network = Some(number.network());
        let aws = Aws::start(config.aws, ledger.clone(), host).await?;
        Ok(Self { ledger, aws, nodes: None, image_factory: None, number })
    }

    /// Stops the sandbox.
    pub async fn stop(self) {
        drop(self);
        // Lets tasks end that hold a part of it.
        tokio::task::yield_now().await;
    }

    /// Returns the ledger with all calls.
    pub fn ledger(&self) -> &Ledger {
        &self.ledger
    }

    /// Returns the cloud.
    pub fn aws(&self) -> &Aws {
        &self.aws
    }

    /// Returns the nodes, if the instances run any.
    pub fn nodes(&self) -> Option<&NodeHost> {
        self.nodes.as_ref()
    }

    /// Returns the host of the Image Factory for the provider's `image_factory`: `127.0.0.1:PORT`. Nodes can also use the
    /// schematics that it knows with `factory.talos.dev`. Empty if the instances run no nodes.
    pub fn image_factory(&self) -> String {
        self.image_factory.as_ref().map(ImageFactory::host).unwrap_or_default()
    }

    /// Returns the network that must contain all VPCs. This computer answers its addresses.
    pub fn vpc_cidr(&self) -> Ipv4Net {
        self.number.network()
    }

    /// Returns environment variables that make Terraform, providers and AWS clients use this sandbox.
    pub fn env(&self) -> Vec<(String, String)> {
        self.env_of(0)
    }

    /// Returns the variables for another account of [`aws::Config::credentials`].
    pub fn env_of(&self, account: usize) -> Vec<(String, String)> {
        let key = self.aws.credentials().get(account).map(|known| known.access_key_id.clone()).unwrap_or_default();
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

    /// Returns all resources in the cloud, sorted by kind and ID. Excludes those that AWS creates by itself.
    pub async fn inventory(&self) -> Result<Vec<Object>, Error> {
        Ok(self.aws.inventory().await?)
    }

    /// Returns how many resources were created, by action.
    pub fn created(&self) -> BTreeMap<String, usize> {
        self.aws.created()
    }

    /// Makes the status check of an instance fail since this time. `None` makes it pass again.
    pub fn set_impaired(&self, instance_id: &str, since: Option<SystemTime>) {
        self.aws.set_impaired(instance_id, since);
    }

    /// Sets the rules per security group that Service Quotas reports. EC2 still enforces the default.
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

    /// Denies an action until [`Ledger::withdraw`]. Services are `ec2`, `elasticloadbalancing`, `iam`, `route53`, `s3` and
    /// `sts`.
    pub fn deny(&self, service: &str, action: &str) -> InjectionId {
        let account = self.aws.credentials().first().map(|known| known.account.clone()).unwrap_or_default();
        let (code, message) = aws::denial(service, &format!("{service}:{action}"), &account);
        let fault = Fault::Refuse { code: code.to_owned(), message };
        self.ledger.inject(Matcher::cloud(service, action), Injection::Fault(fault), None)
    }
}
