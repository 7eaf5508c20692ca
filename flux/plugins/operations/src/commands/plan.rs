//! `flux inferadb plan`.

use std::path::{Path, PathBuf};

use clap::Args;
use inferadb_environment::Environment;
use inferadb_fleet::Comment;
use inferadb_terminal::Status;
use inferadb_terminal::error::{Error, Result};
use inferadb_terminal::output::{print, print_error};

use crate::clients::git::{BRANCH, Branch, Checkout};
use crate::clients::inventory::RepositoryArgs;
use crate::clients::process::blocking;
use crate::deployment::preview::{self, Format, Request};
use crate::deployment::{Deployment, Plans, Purpose, check_values, open_generated};

/// Show what the working tree would change in an environment.
///
/// Compares with what is deployed, so the plan also shows what is merged but not applied. The plan
/// reports the changed keys, Terraform's changes with the steps for nodes, Flux' objects, and the
/// monthly cost. The command works on any branch, changes nothing, and takes no lock on a state.
/// Terraform runs the branch's code with your credentials, so only plan branches that you trust, or
/// use `--offline`.
///
/// With `--base`, as in the check of a pull request, `plan` fails for a change that may lose data.
/// A line `Accept-Data-Loss: NAMESPACE/NAME` in the message of a commit accepts that for one
/// object. `plan` also fails for a branch of `apply` with a value that the environment's file no
/// longer has.
///
/// Exit codes: 0 for success, 1 if a changed object is predicted to fail or to lose data, or if
/// there are changes and `--exit-code` is set, 2 if the command fails, or if objects were not compared without
/// `--offline`, 3 if a server is unreachable.
#[derive(Args, Debug)]
#[command(after_long_help = "Examples:
  # Preview a change
  flux inferadb plan staging

  # Write a comment for a pull request, and keep the plan for `apply`
  flux inferadb plan production --output markdown --out plan.json

  # Review a branch without credentials
  flux inferadb plan production --offline --download

  # Check for drift
  flux inferadb plan production --exit-code")]
pub struct PlanArgs {
    /// Environment to plan, such as `staging`
    #[arg(value_name = "ENV")]
    pub(crate) environment: String,
    /// Region to plan [default: all, and the account]
    #[arg(value_name = "REGION")]
    region: Option<String>,
    /// Leave out Terraform, so that no credentials are needed. The provider still checks the values
    #[arg(long)]
    offline: bool,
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
    /// Download the charts and schemas that the comparison of objects lacks
    #[arg(long)]
    download: bool,
    /// Output format
    #[arg(long, short, value_enum, default_value_t)]
    #[arg(default_value_if("comment", "true", "markdown"))]
    output: Format,
    /// Also keep the report in one comment on the job's pull request, as `diff --comment` does
    #[arg(long)]
    comment: bool,
    /// Also write the report as JSON, for `apply --plan`. The report contains no secrets
    #[arg(long, value_name = "FILE")]
    out: Option<PathBuf>,
    /// Exit with code 1 if there are changes, and fail if a node cannot be checked
    #[arg(long)]
    exit_code: bool,
}

impl ReportArgs {
    /// Whether a program or a pull request reads the report.
    pub(super) fn needs_plan(&self) -> bool {
        self.exit_code || self.comment || self.out.is_some() || self.output != Format::Text
    }
}

pub(crate) async fn run(args: &PlanArgs) -> Result<Status> {
    let result = Box::pin(plan(args)).await;
    // The report of an earlier commit no longer holds.
    if result.is_err() && args.report.comment {
        let name = &args.environment;
        let text = format!("## No plan for {name}\n\n:x: The log of the job says why.\n");
        if let Err(error) = comment(name, text, true).await {
            print_error(&error.to_string());
        }
    }
    result
}

/// A text that is not `is_news` only replaces an existing comment.
async fn comment(environment: &str, text: String, is_news: bool) -> Result<()> {
    let name = format!("plan-{environment}");
    blocking(move || {
        let updated = Comment::of_job(&name).and_then(|it| it.update(&text, is_news));
        updated.map_err(|error| Error::new(error.to_string()))
    })
    .await
}

async fn plan(args: &PlanArgs) -> Result<Status> {
    let root = args.repository.root()?;
    let region = args.region.as_deref();
    if !args.offline {
        let deployment = Deployment::open(root, &args.environment).await?;
        return show(&deployment, region, &args.report).await;
    }
    let (folder, name) = (root.clone(), args.environment.clone());
    let environment = blocking(move || open_generated(&folder, &name)).await?;
    environment.check_changes()?;
    if let Some(region) = region {
        environment.region(region)?;
    }
    let base = base(&root, &environment, &args.report).await?;
    report(&root, &environment, region, None, &base, &args.report).await
}

pub(super) async fn show(
    deployment: &Deployment,
    region: Option<&str>,
    args: &ReportArgs,
) -> Result<Status> {
    let Deployment {
        fleet, environment, ..
    } = deployment;
    environment.check_changes()?;
    let clusters = deployment.standbys_first(region)?;
    let base = base(&fleet.root, environment, args).await?;
    deployment.check_credentials(&clusters).await?;
    let purpose = if args.exit_code {
        Purpose::CheckDrift
    } else {
        Purpose::Show
    };
    let plans = Box::pin(Plans::new(deployment, region.is_none(), &clusters, purpose)).await?;
    report(&fleet.root, environment, region, Some(&plans), &base, args).await
}

/// A link or a device, such as `/dev/stdout`, must not be replaced.
fn save(file: &Path, json: &str) -> std::io::Result<()> {
    match file.symlink_metadata() {
        Ok(existing) if !existing.is_file() => std::fs::write(file, json),
        _ => user_files::replace(file, json.as_bytes(), user_files::Content::Ordinary),
    }
}

async fn base(root: &Path, environment: &Environment, args: &ReportArgs) -> Result<String> {
    match &args.base {
        Some(base) => Ok(base.clone()),
        None if !environment.profile().is_on_cloud() => Checkout::head_or_empty(root).await,
        None => {
            Branch::fetch_head(root, BRANCH)
                .await
                .map_err(|error| error.next("To compare with a local revision, pass `--base`."))?;
            Ok(format!("origin/{BRANCH}"))
        }
    }
}

async fn report(
    root: &Path,
    environment: &Environment,
    region: Option<&str>,
    plans: Option<&Plans<'_>>,
    base: &str,
    args: &ReportArgs,
) -> Result<Status> {
    let request = Request {
        root,
        environment,
        region,
        plans,
        base: Some(base),
        format: args.output,
        downloads: args.download,
    };
    // Otherwise, Terraform has already asked the provider.
    let unchecked = match plans {
        None => Box::pin(check_values(environment, region)).await?,
        Some(_) => None,
    };
    let mut preview = Box::pin(preview::gather(&request)).await?;
    preview.notes.extend(unchecked);
    let checkout = Checkout {
        root,
        branch: BRANCH,
    };
    let is_own_head = args.base.is_none() && !environment.profile().is_on_cloud();
    if !is_own_head && !checkout.includes(base).await {
        preview.notes.push(format!(
            "{base} has commits that this checkout does not have, so the plan undoes those \
             commits. Merge {base} first."
        ));
    }
    // Without `--base`, a person or an approval decides before the apply.
    let mut refusals = Vec::new();
    if args.base.is_some() {
        refusals.extend(preview::unaccepted_loss(root, &preview).await?);
        refusals.extend(preview::outdated_branch(&preview));
    }
    preview.notes.extend(refusals.clone());
    if let Some(file) = &args.out {
        let (file, json) = (file.clone(), preview::render(&preview, Format::Json)?);
        blocking(move || save(&file, &json).map_err(|error| Error::file("write", &file, error)))
            .await?;
    }
    print(&preview::render(&preview, args.output)?);
    if args.comment {
        let is_news = preview.has_changes() || preview.fails() || !preview.is_complete();
        let text = preview::render(&preview, Format::Markdown)?;
        comment(environment.name(), text, is_news).await?;
    }
    // An offline report always lists what it has not compared.
    Ok(if preview.fails() || !refusals.is_empty() {
        Status::Findings
    } else if !preview.is_complete() && !preview.is_offline {
        Status::Failure
    } else if args.exit_code && preview.has_changes() {
        Status::Findings
    } else {
        Status::Success
    })
}
