//! The phases `account` and `infrastructure`: one Terraform root module each.
//!
//! `account` creates the bucket for both states. Until it exists, Terraform runs in a copy of the
//! configuration without backends.

use std::collections::BTreeSet;
use std::path::PathBuf;

use inferadb_terminal::error::{Error, Result};
use inferadb_terminal::output::print_warning;

use super::{Phase, Run, delegation};
use crate::deployment::Account;
use crate::output::count;
use crate::progress::Step;
use crate::terraform::{Adoption, Plan, Terraform};

pub(super) struct Plans {
    pub(super) account: Option<AccountPlan>,
    pub(super) infrastructure: InfrastructurePlan,
}

pub(super) struct AccountPlan {
    pub(super) plan: Plan,
    terraform: Terraform,
    /// The state that must be moved into the bucket.
    local_state: Option<PathBuf>,
}

pub(super) enum InfrastructurePlan {
    /// The phase does not run.
    Skipped,
    /// Terraform cannot plan before the DNS zone exists.
    NeedsZone,
    /// A plan without the backend, which only shows what will be created.
    Preview(Plan),
    Ready(Plan),
}

impl InfrastructurePlan {
    pub(super) fn plan(&self) -> Option<&Plan> {
        match self {
            Self::Preview(plan) | Self::Ready(plan) => Some(plan),
            Self::Skipped | Self::NeedsZone => None,
        }
    }
}

pub(super) async fn plan(run: &Run<'_>, account: &Account) -> Result<Plans> {
    let deployment = run.deployment;
    let workspace = &deployment.workspace;
    let environment = &deployment.environment;
    let step = Step::start("Planning");
    let folder = environment.account_folder();
    let state = folder
        .as_ref()
        .map(|folder| workspace.in_copy(folder).join("terraform.tfstate"));
    let is_new = match &state {
        Some(state) => !account.has_bucket || tokio::fs::try_exists(state).await.unwrap_or(true),
        None => false,
    };
    if is_new && !run.includes(Phase::Account) && run.includes(Phase::Infrastructure) {
        return Err(Error::new("the state bucket is not complete")
            .next("Run the command without `--only`."));
    }

    let mut plans = Plans {
        account: None,
        infrastructure: InfrastructurePlan::Skipped,
    };
    if let Some(folder) = folder.filter(|_| run.includes(Phase::Account)) {
        let terraform = if is_new {
            workspace.copy_without_backends().await?;
            deployment.terraform(workspace.in_copy(&folder), "new-account")
        } else {
            deployment.terraform(deployment.fleet.root.join(&folder), "account")
        };
        step.update(&folder);
        terraform.init(true).await?;
        let plan = terraform
            .recover_and_plan(account.adoption(), &step)
            .await?;
        plans.account = Some(AccountPlan {
            plan,
            terraform,
            local_state: state.filter(|_| is_new),
        });
    }
    if run.includes(Phase::Infrastructure) {
        let folder = environment.terraform_folder();
        step.update(&folder);
        plans.infrastructure = if deployment.values.text("domain").is_some()
            && account.zone.is_none()
        {
            InfrastructurePlan::NeedsZone
        } else if is_new {
            let copy = deployment.terraform(workspace.in_copy(&folder), "preview");
            InfrastructurePlan::Preview(plan_regions(run, &copy, &step).await?)
        } else {
            InfrastructurePlan::Ready(plan_regions(run, &deployment.infrastructure(), &step).await?)
        };
    }
    drop(step);
    let all = plans
        .account
        .iter()
        .map(|account| &account.plan)
        .chain(plans.infrastructure.plan());
    // The others are about options that this command sets.
    for (_, warning) in all
        .flat_map(|plan| &plan.warnings)
        .filter(|(address, _)| address.is_some())
    {
        print_warning(warning);
    }
    Ok(plans)
}

/// Plans the selected regions, and what belongs to no region.
async fn plan_regions(run: &Run<'_>, terraform: &Terraform, step: &Step) -> Result<Plan> {
    let deployment = run.deployment;
    terraform.init(true).await?;
    let adoption = Adoption {
        account: deployment.values.text("account").unwrap_or_default(),
        zone: None,
    };
    let plan = terraform.recover_and_plan(adoption, step).await?;
    let Some(region) = &run.args.region else {
        return Ok(plan);
    };
    // Each module of a region has its name as the key: `module.stack["nyc1"]`.
    let module = |address: &str| address.splitn(3, '.').take(2).collect::<Vec<_>>().join(".");
    let modules: BTreeSet<String> = plan
        .changes
        .iter()
        .map(|change| module(&change.address))
        .collect();
    let selected = modules
        .iter()
        .filter(|module| !module.contains('"') || module.ends_with(&format!("[\"{region}\"]")));
    let mut targets: Vec<String> = selected.map(|module| format!("-target={module}")).collect();
    if targets.len() == modules.len() {
        return Ok(plan);
    }
    drop(plan);
    targets.push(format!("-target=module.stack[\"{region}\"]"));
    terraform.plan(&targets).await
}

pub(super) async fn apply_account(
    run: &Run<'_>,
    AccountPlan {
        plan,
        terraform,
        local_state,
    }: AccountPlan,
) -> Result<()> {
    let deployment = run.deployment;
    let bucket = deployment
        .environment
        .state_bucket(&deployment.values)
        .unwrap_or_default();
    let step = Step::start("Preparing the account");
    if !plan.is_empty() {
        terraform.apply(&plan, &step).await?;
    }
    if let (Some(state), Some(folder)) = (local_state, deployment.environment.account_folder()) {
        step.update("moving the state into the bucket");
        let remote = deployment.terraform(deployment.fleet.root.join(folder), "account");
        remote.init(true).await?;
        remote.push_state(&state, &step).await?;
        deployment.workspace.delete_copy().await?;
    }
    step.finish(format!("Terraform's states are in s3://{bucket}"));
    Ok(())
}

pub(super) async fn apply(run: &Run<'_>, planned: InfrastructurePlan) -> Result<()> {
    let deployment = run.deployment;
    if let (InfrastructurePlan::NeedsZone, Some(domain)) =
        (&planned, deployment.values.text("domain"))
    {
        let zone = deployment.account(run.first_cluster()?).await?.zone;
        let zone = zone.ok_or_else(|| {
            Error::new(format!("the zone {domain} does not exist"))
                .next("Run the command without `--only`.")
        })?;
        delegation::wait(run, domain, &zone).await?;
    }
    let names = run
        .clusters
        .iter()
        .map(|cluster| cluster.name.as_str())
        .collect::<Vec<_>>()
        .join(" and ");
    let terraform = deployment.infrastructure();
    let step = Step::start(format!("Applying {names}"));
    let mut plan = if let InfrastructurePlan::Ready(plan) = planned {
        plan
    } else {
        let plan = plan_regions(run, &terraform, &step).await?;
        // The user has approved a new environment, and nothing else.
        if let Some(change) = plan
            .changes
            .iter()
            .find(|change| change.action() != "create")
        {
            return Err(Error::new(format!(
                "the plan would now {} `{}`",
                change.action(),
                change.address
            ))
            .next("Run the command again to see the new plan."));
        }
        plan
    };
    plan.max_disruption = run.args.max_disruption();
    if plan.is_empty() {
        step.finish(format!("The infrastructure of {names} is up to date"));
    } else {
        terraform.apply(&plan, &step).await?;
        step.finish(format!(
            "Applied {} of {names}",
            count(plan.changes.len(), "resource")
        ));
    }
    Ok(())
}
