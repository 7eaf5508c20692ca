//! `flux inferadb plan`.

use std::path::PathBuf;

use clap::Args;
use inferadb_terminal::Status;
use inferadb_terminal::error::{Error, Result};
use inferadb_terminal::output::print;

use crate::deployment::{Deployment, Plans, Purpose};
use crate::git::Branch;
use crate::inventory::RepositoryArgs;
use crate::preview::{self, Format};

/// Show what the working tree would change in an environment.
///
/// Reports Terraform's changes with the steps for nodes, Flux' objects, and the monthly cost. It
/// works on any branch, changes nothing, and takes no lock on a state. Terraform runs the branch's
/// code with your credentials, so only plan branches that you trust.
///
/// Exit codes: 0 for success, 1 if there are changes and `--exit-code` is set, 2 if something was
/// not compared or the command fails, 3 if it cannot reach a server.
#[derive(Args, Debug)]
#[command(after_long_help = "Examples:
  # Preview a change
  flux inferadb plan staging

  # Write a comment for a pull request, and keep the plan for `apply`
  flux inferadb plan production --output markdown --out plan.json

  # Check for drift
  flux inferadb plan production --exit-code")]
pub struct PlanArgs {
    /// Environment to plan, such as `staging`
    #[arg(value_name = "ENV")]
    pub(crate) environment: String,
    /// Region to plan [default: all, and the account]
    #[arg(value_name = "REGION")]
    region: Option<String>,
    #[command(flatten)]
    report: ReportArgs,
    #[command(flatten)]
    pub(crate) repository: RepositoryArgs,
}

/// The options of the commands that show a plan.
#[derive(Args, Debug)]
pub(super) struct ReportArgs {
    /// Revision to compare objects and costs with [default: the branch that the clusters sync]
    #[arg(long, value_name = "REVISION")]
    base: Option<String>,
    /// Output format
    #[arg(long, short, value_enum, default_value_t)]
    output: Format,
    /// Also write the report as JSON, for `apply --plan`. It contains no secrets
    #[arg(long, value_name = "FILE")]
    out: Option<PathBuf>,
    /// Exit with code 1 if there are changes, and fail if a node cannot be checked
    #[arg(long)]
    exit_code: bool,
}

pub(crate) async fn run(args: &PlanArgs) -> Result<Status> {
    let deployment = Deployment::open(args.repository.root()?, &args.environment).await?;
    show(&deployment, args.region.as_deref(), &args.report).await
}

pub(super) async fn show(
    deployment: &Deployment,
    region: Option<&str>,
    args: &ReportArgs,
) -> Result<Status> {
    let clusters = deployment.standbys_first(region)?;
    let checkout = deployment.checkout();
    let base = match &args.base {
        Some(base) => base.clone(),
        None if deployment.is_on_docker() => "HEAD".to_owned(),
        None => {
            Branch::fetch_head(checkout.root, checkout.branch)
                .await
                .map_err(|error| error.next("To compare with a local revision, pass `--base`."))?;
            format!("origin/{}", checkout.branch)
        }
    };
    deployment.check_credentials(&clusters).await?;
    let purpose = if args.exit_code {
        Purpose::CheckDrift
    } else {
        Purpose::Show
    };
    let plans = Box::pin(Plans::new(deployment, region.is_none(), &clusters, purpose)).await?;
    let mut preview = Box::pin(preview::gather(
        deployment,
        &plans,
        Some(&base),
        args.output,
    ))
    .await?;
    if !checkout.includes(&base).await {
        preview.notes.push(format!(
            "{base} has commits that this checkout lacks, so the plan undoes them. Merge it first."
        ));
    }
    if let Some(file) = &args.out {
        tokio::fs::write(file, preview::render(&preview, Format::Json)?)
            .await
            .map_err(|error| Error::file("write", file, error))?;
    }
    print(&preview::render(&preview, args.output)?);
    Ok(if !preview.is_complete() {
        Status::Failure
    } else if args.exit_code && preview.has_changes() {
        Status::Findings
    } else {
        Status::Success
    })
}
