//! Plans the root modules of an environment: the account's, and one for each region.
//!
//! The account creates the buckets for all states. Until a bucket exists, Terraform runs in a copy
//! of the configuration without backends.

use std::collections::BTreeSet;
use std::path::PathBuf;

use inferadb_terminal::error::{Error, Result};
use provider_requests::Disruption;

use super::{Deployment, HomePlan};
use crate::clients::inventory::Cluster;
use crate::clients::terraform::{Adoption, Plan, Terraform};
use crate::output::count;
use crate::output::progress::Step;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Purpose {
    /// Changes nothing, not even a state.
    Show,
    /// The same, but fails if the provider cannot look at something.
    CheckDrift,
    /// First repairs what a killed run has left behind.
    Apply,
    /// Covers only the cluster, without the services that AWS controls from us-east-1.
    Repair,
}

pub(crate) struct Plans<'a> {
    pub(crate) account: Option<AccountPlan>,
    /// Instead of `account`, if the home has no root module.
    pub(crate) home: Option<HomePlan>,
    pub(crate) regions: Vec<(&'a Cluster, RegionPlan)>,
}

/// A plan that can be applied.
pub(crate) struct Planned {
    terraform: Terraform,
    pub(crate) plan: Plan,
}

pub(crate) struct AccountPlan {
    pub(crate) planned: Planned,
    /// The state that must be moved into the bucket.
    pub(crate) local_state: Option<PathBuf>,
    /// The addresses of resources in `lost_regions`. If there are any, the plan is that of a copy
    /// of the state without them.
    lost: Vec<String>,
}

impl AccountPlan {
    /// Removes the lost resources from the real state, and returns a plan that can be applied.
    pub(crate) async fn forget_lost(self, deployment: &Deployment) -> Result<Self> {
        let Some(root) = deployment.account_root()?.filter(|_| !self.lost.is_empty()) else {
            return Ok(self);
        };
        let step = Step::start("Removing the lost resources from the account's state");
        root.forget(&self.lost, &step).await?;
        step.finish(format!(
            "Removed {} from the account's state",
            count(self.lost.len(), "lost resource")
        ));
        let addresses = |account: &Self| -> BTreeSet<String> {
            let changes = account.planned.plan.changes.iter();
            changes.map(|change| change.address.clone()).collect()
        };
        let plans = Box::pin(Plans::new(deployment, true, &[], Purpose::Apply)).await?;
        let approved = plans
            .account
            .filter(|it| addresses(it).is_subset(&addresses(&self)));
        approved.ok_or_else(|| {
            Error::new("the account has changed since the plan").next("Run the command again.")
        })
    }
}

pub(crate) enum RegionPlan {
    /// Terraform cannot plan before the DNS zone exists.
    NeedsZone,
    /// A plan without the backend, which only shows what will be created.
    NeedsBucket(Plan),
    Ready(Box<Planned>),
}

impl RegionPlan {
    pub(crate) fn plan(&self) -> Option<&Plan> {
        match self {
            Self::NeedsZone => None,
            Self::NeedsBucket(plan) => Some(plan),
            Self::Ready(planned) => Some(&planned.plan),
        }
    }
}

impl Planned {
    pub(crate) async fn new(
        terraform: Terraform,
        purpose: Purpose,
        adoption: Adoption<'_>,
        step: &Step,
    ) -> Result<Self> {
        let terraform = match purpose {
            Purpose::CheckDrift => terraform.with_variable("INFERADB_STRICT_REFRESH", "true"),
            Purpose::Repair => terraform.with_variable("INFERADB_SKIP_GLOBAL_SERVICES", "true"),
            Purpose::Show | Purpose::Apply => terraform,
        };
        terraform.init(true).await?;
        let plan = match purpose {
            Purpose::Show | Purpose::CheckDrift => terraform.plan(&[]).await?,
            Purpose::Apply => terraform.recover_and_plan(adoption, step).await?,
            Purpose::Repair => terraform.plan_repair(step).await?,
        };
        Ok(Self { terraform, plan })
    }

    /// `subject` is the name of the cluster, or `the account`.
    pub(crate) async fn apply(mut self, subject: &str, limit: Option<Disruption>) -> Result<()> {
        if self.plan.is_empty() {
            Step::done(&format!("The resources of {subject} are up to date"));
            return Ok(());
        }
        let step = Step::start(format!("Applying {subject}"));
        self.plan.max_disruption = limit;
        self.terraform.apply(&self.plan, &step).await?;
        let resources = count(self.plan.changes.len(), "resource");
        step.finish(format!("Applied {resources} of {subject}"));
        Ok(())
    }
}

impl<'a> Plans<'a> {
    /// Plans the root modules. Unless it includes the account, it only calls the regions of these
    /// clusters.
    pub(crate) async fn new(
        deployment: &Deployment,
        includes_account: bool,
        clusters: &[&'a Cluster],
        purpose: Purpose,
    ) -> Result<Self> {
        let step = Step::start("Planning");
        let mut plans = Self {
            account: None,
            home: None,
            regions: Vec::new(),
        };
        let mut needs_zone = false;
        let mut is_new = false;
        if includes_account && let Some(mut terraform) = deployment.account_root()? {
            step.update("the account");
            let account = deployment.shared_account().await?;
            let state = deployment
                .workspace
                .in_copy(terraform.folder())
                .join("terraform.tfstate");
            needs_zone = deployment.domain().is_some() && account.zone.is_none();
            is_new = !account.has_bucket || tokio::fs::try_exists(&state).await.unwrap_or(true);
            let lost = deployment.lost_resources(&terraform).await?;
            let mut purpose = purpose;
            if !lost.is_empty() {
                terraform = deployment.account_without(terraform, &lost, &step).await?;
                purpose = Purpose::Show;
            } else if is_new {
                terraform = without_backend(deployment, terraform).await?;
            }
            let adoption = Adoption {
                account: &account.id,
                zone: account.zone.as_ref().map(|zone| zone.id.as_str()),
                ..deployment.adoption()
            };
            plans.account = Some(AccountPlan {
                planned: Planned::new(terraform, purpose, adoption, &step).await?,
                local_state: is_new.then_some(state),
                lost,
            });
        } else if includes_account {
            step.update("the account");
            plans.home = deployment.plan_home().await?;
            needs_zone = plans.home.as_ref().is_some_and(HomePlan::creates_zone);
        }
        for &cluster in clusters {
            step.update(&cluster.name);
            let terraform = deployment.region_root(cluster)?;
            let adoption = Adoption {
                is_half_created: purpose == Purpose::Apply
                    && deployment.is_half_created(cluster).await?,
                ..deployment.adoption()
            };
            let plan = |terraform| Planned::new(terraform, purpose, adoption, &step);
            let plan = if needs_zone {
                RegionPlan::NeedsZone
            } else if is_new || !deployment.has_backend(cluster).await? {
                RegionPlan::NeedsBucket(
                    plan(without_backend(deployment, terraform).await?)
                        .await?
                        .plan,
                )
            } else {
                RegionPlan::Ready(Box::new(plan(terraform).await?))
            };
            plans.regions.push((cluster, plan));
        }
        Ok(plans)
    }
}

async fn without_backend(deployment: &Deployment, terraform: Terraform) -> Result<Terraform> {
    deployment
        .workspace
        .copy_without_backends(terraform.folder())
        .await?;
    let copy = deployment.workspace.in_copy(terraform.folder());
    Ok(terraform.in_copy(copy))
}
