//! A simulated AWS: a proxy in front of moto's server.
//!
//! [`proxy`] receives a request and records it in the ledger. [`Cloud::execute`] passes it to the module of its service
//! ([`autoscaling`], [`ebs`], [`ec2`], [`elbv2`], [`iam`], [`route53`], [`s3`]), which forwards it to [`moto`] and corrects the response. The modules add
//! what moto lacks: client tokens, limits, dependencies between resources, state changes that take time, and eventual
//! consistency.

mod autoscaling;
mod classic_elb;
mod config;
mod ebs;
mod ec2;
mod elbv2;
mod iam;
mod inventory;
mod moto;
mod paging;
mod parameters;
mod permissions;
mod proxy;
mod request;
mod response;
mod route53;
mod s3;
mod service_quotas;
mod state;
mod sts;
mod tags;
mod xml;

use std::collections::{BTreeMap, BTreeSet};
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, SystemTime};

use http::StatusCode;
use tokio_util::sync::{CancellationToken, DropGuard};

pub use self::config::{Config, Credentials, REGIONS, Timing};
pub use self::inventory::Object;
pub(crate) use self::permissions::denial;

use self::ec2::images::{self, Image};
use self::moto::{Caller, Moto};
use self::request::{Request, Service};
use self::response::{AwsError, Response};
use self::state::State;
use crate::instance_host::InstanceHost;
use crate::ledger::{Ledger, Ticket};

/// Error of starting the cloud or listing its resources.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The Python environment cannot be created.
    #[error(transparent)]
    Python(#[from] crate::python::Error),
    /// The proxy cannot be set up.
    #[error("cannot start the AWS API: {0}")]
    Setup(#[from] std::io::Error),
    /// moto rejected a call of the sandbox itself.
    #[error("moto rejected `{call}`: {code}: {message}")]
    Rejected {
        /// Service and action.
        call: String,
        /// Error code.
        code: String,
        /// Error message.
        message: String,
    },
}

/// What requests have access to.
pub(crate) struct Cloud {
    pub(crate) config: Config,
    pub(crate) images: Vec<Image>,
    pub(crate) ledger: Ledger,
    pub(crate) moto: Moto,
    pub(crate) host: Arc<dyn InstanceHost>,
    /// Held by every call that changes something, so that its checks stay valid until the change.
    pub(crate) writing: tokio::sync::Mutex<()>,
    pub(crate) stop: CancellationToken,
    state: Mutex<State>,
}

impl Cloud {
    /// Locks the state that moto does not have. Must not be held across an await.
    pub(crate) fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Executes a request in the account of its access key.
    pub(crate) async fn execute(self: &Arc<Self>, mut request: Request, ticket: &Ticket) -> Result<Response, AwsError> {
        if request.service == Service::Sts && request.action == sts::ACTION {
            return sts::assume_role(self, &request).await;
        }
        let account = self.account(&request)?;
        let account = account.as_str();
        let policy = self.state().policy.clone();
        let is_boto3 = request.headers.get(http::header::USER_AGENT).is_some_and(|agent| agent.as_bytes().starts_with(b"Boto3"));
        if let Some(policy) = policy.filter(|_| !is_boto3) {
            permissions::record(&policy, &request, account, ticket);
            permissions::check(&policy, &request, account)?;
        }
        // A new bucket gets its settings in several calls to moto. Reads of S3 wait until it is complete.
        let waits = !request.is_read() || request.service == Service::S3;
        let writing = if waits { Some(self.writing.lock().await) } else { None };
        let _writing = writing.filter(|_| !request.is_read());
        if request.service_name == service_quotas::SERVICE && request.action == "GetServiceQuota" {
            return Ok(service_quotas::get(self, &request));
        }
        if request.service == Service::Elbv2 && request.parameters.get("Version") == Some(classic_elb::VERSION) {
            return classic_elb::execute(self, &request, account).await;
        }
        let reviewed = match request.service {
            Service::AutoScaling | Service::Ebs => true,
            Service::Ec2 => [ec2::REVIEWED, ec2::launch_templates::ACTIONS].concat().contains(&request.action.as_str()),
            Service::Elbv2 => elbv2::REVIEWED.contains(&request.action.as_str()),
            Service::Iam => iam::REVIEWED.contains(&request.action.as_str()),
            Service::Sts => request.action == "GetCallerIdentity",
            Service::S3 => s3::REVIEWED.contains(&request.action.as_str()),
            Service::Route53 => route53::REVIEWED.contains(&request.action.as_str()),
            Service::Other => false,
        };
        if !reviewed {
            ticket.note("Unreviewed", true);
            self.state().unreviewed.insert(format!("{}:{}", request.service_name, request.action));
        }
        let page = paging::take(&mut request)?;
        let response = match request.service {
            Service::AutoScaling => autoscaling::execute(self, &request, account).await,
            Service::Ebs => ebs::execute(self, &request, account, ticket).await,
            Service::Ec2 => ec2::execute(self, &mut request, account, ticket).await,
            Service::Elbv2 => elbv2::execute(self, &mut request, account, ticket).await,
            Service::Iam => iam::execute(self, &request, account).await,
            Service::Route53 => route53::execute(self, &request, account, ticket).await,
            Service::S3 => s3::execute(self, &request, account).await,
            Service::Sts | Service::Other => self.moto.forward(&request, account).await,
        }?;
        Ok(match page {
            Some(page) if response.is_ok() => page.cut(request.service, response),
            _ => response,
        })
    }

    fn account(&self, request: &Request) -> Result<String, AwsError> {
        let known = self.config.credentials.iter().find(|known| known.access_key_id == request.access_key);
        known.map(|known| known.account.clone()).ok_or_else(|| {
            let error = match request.service {
                Service::Ec2 => AwsError::new("AuthFailure", "AWS was not able to validate the provided access credentials"),
                Service::S3 => {
                    AwsError::new("InvalidAccessKeyId", "The AWS Access Key Id you provided does not exist in our records.")
                }
                _ => AwsError::new("InvalidClientTokenId", "The security token included in the request is invalid."),
            };
            let status = if request.service == Service::Ec2 { StatusCode::UNAUTHORIZED } else { StatusCode::FORBIDDEN };
            error.with_status(status)
        })
    }

    /// Runs a step after a delay, unless the cloud stops before.
    pub(crate) fn later<F>(self: &Arc<Self>, delay: Duration, step: impl FnOnce(Arc<Self>) -> F + Send + 'static)
    where
        F: Future<Output = ()> + Send + 'static,
    {
        let cloud = Arc::clone(self);
        tokio::spawn(async move {
            let stopped = cloud.stop.clone();
            let run = async {
                tokio::time::sleep(delay).await;
                step(cloud).await;
            };
            tokio::select! {
                () = stopped.cancelled() => {}
                () = run => {}
            }
        });
    }
}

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
    pub async fn start(config: Config, ledger: Ledger, host: Arc<dyn InstanceHost>) -> Result<Self, Error> {
        let cloud = Arc::new(Cloud {
            images: images::all_images(&config.talos_versions, &config.regions),
            ledger,
            moto: Moto::start().await?,
            host,
            writing: tokio::sync::Mutex::new(()),
            stop: CancellationToken::new(),
            state: Mutex::new(State::new(&config)),
            config,
        });
        for zone in &cloud.config.dns_zones {
            route53::create_hosted_zone(&cloud, zone).await?;
        }
        let baseline = inventory::list(&cloud).await?.into_iter().map(|object| (object.kind, object.id)).collect();
        let (address, stop) = proxy::start(Arc::clone(&cloud)).await?;
        tokio::spawn(autoscaling::scaling::run(Arc::clone(&cloud)));
        tokio::spawn(elbv2::health_checks::run(Arc::clone(&cloud)));
        Ok(Self { cloud, address, baseline, _stop: stop })
    }

    /// Returns the URL of the API.
    pub fn endpoint(&self) -> String {
        format!("http://{}", self.address)
    }

    /// Returns the access keys that the API accepts, with their accounts.
    pub fn credentials(&self) -> &[Credentials] {
        &self.cloud.config.credentials
    }

    /// Returns all resources, in all accounts and regions. Excludes those from the start and those that AWS creates by itself,
    /// such as main route tables and default security groups. Applies pending tag changes first.
    pub async fn inventory(&self) -> Result<Vec<Object>, Error> {
        tags::settle(&self.cloud).await;
        let mut now = inventory::list(&self.cloud).await?;
        now.retain(|object| !self.baseline.contains(&(object.kind.clone(), object.id.clone())));
        Ok(now)
    }

    /// Returns the addresses in the A records of a name, as Route 53 would answer. Runs the health checks that failover depends
    /// on.
    pub async fn resolve(&self, name: &str) -> Result<Vec<Ipv4Addr>, Error> {
        route53::resolver::resolve(&self.cloud, name).await
    }

    /// Sets the rules per security group that Service Quotas reports. EC2 still enforces the default.
    pub fn report_rule_quota(&self, quota: usize) {
        self.cloud.state().rule_quota = Some(quota);
    }

    /// Limits the pending and running instances of an account in a region. `None` removes the limit.
    pub fn set_instance_quota(&self, quota: Option<usize>) {
        self.cloud.state().instance_quota = quota;
    }

    /// Makes Auto Scaling fail to launch Spot Instances for this reason. `None` lets it launch them again.
    pub fn refuse_spot_instances(&self, reason: Option<&str>) {
        self.cloud.state().spot_refusal = reason.map(str::to_owned);
    }

    /// Keeps new targets of load balancers `initial`, as AWS can for minutes. `false` starts their health checks.
    pub fn hold_new_targets(&self, hold: bool) {
        self.cloud.state().holds_new_targets = hold;
    }

    /// Makes the status check of an instance fail since this time. `None` makes it pass again.
    pub fn set_impaired(&self, instance_id: &str, since: Option<SystemTime>) {
        let mut state = self.cloud.state();
        state.impaired.remove(instance_id);
        state.impaired.extend(since.map(|since| (instance_id.to_owned(), since.into())));
    }

    /// Allows only what this IAM policy allows. `None` allows everything. boto3 is exempt: with it, tests act as an administrator.
    pub fn set_policy(&self, policy: Option<serde_json::Value>) {
        self.cloud.state().policy = policy.map(Arc::new);
    }

    /// Sets whether the accounts block public buckets.
    pub fn set_public_buckets_blocked(&self, blocked: bool) {
        self.cloud.state().account_blocks_public_buckets = blocked;
    }

    /// Publishes a page on a web server outside AWS, which AWS can read.
    pub fn publish_page(&self, url: &str, content: &str) {
        self.cloud.state().web_pages.insert(url.to_owned(), content.to_owned());
    }

    /// Returns the called actions (`ec2:DescribeAddresses`) for which moto was never compared with AWS.
    pub fn unreviewed(&self) -> Vec<String> {
        self.cloud.state().unreviewed.iter().cloned().collect()
    }

    /// Returns how many resources were created, by action (`CreateVpc`, `RunInstances`).
    pub fn created(&self) -> BTreeMap<String, usize> {
        self.cloud.state().created.iter().map(|(action, ids)| (action.clone(), ids.len())).collect()
    }
}

/// Returns the account and region of a request.
pub(crate) fn caller<'a>(request: &'a Request, account: &'a str) -> Caller<'a> {
    Caller { account, region: &request.region }
}
