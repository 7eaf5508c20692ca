//! `flux inferadb upgrade`.

use std::path::Path;

use clap::Args;
use inferadb_environment::{Environment, Release, WriteLock};
use inferadb_terminal::Status;
use inferadb_terminal::error::Result;
use inferadb_terminal::output::{print_message, print_warning};

use super::plan::{self, ReportArgs};
use crate::clients::inventory::RepositoryArgs;
use crate::clients::process::blocking;
use crate::clients::releases;
use crate::deployment::{Deployment, write_changed};
use crate::output::progress::Step;

/// Move an environment's files to another release, and show the plan.
///
/// Sets `release` in the environment's file, and regenerates the environment's files with the
/// plugin of that release, which must be installed. If the release has changed a default, `upgrade`
/// writes the old value into the file, or names the step that you must take. `upgrade` changes no
/// size and no other environment. After the merge, clusters keep the old release until you run
/// `apply`.
///
/// Exit codes: 0 for success, 1 if there are changes and `--exit-code` is set, 2 if something was
/// not compared or the command fails, 3 if a server is unreachable.
#[derive(Args, Debug)]
#[command(after_long_help = "Examples:
  # Move staging to a published release
  flux inferadb upgrade staging --to 0.2.0

  # Try a commit that you have built in one standby
  flux inferadb upgrade production sfo1 --to 1aba257")]
pub struct UpgradeArgs {
    /// Environment to upgrade, such as `staging`
    #[arg(value_name = "ENV")]
    pub(crate) environment: String,
    /// Region that gets the release [default: all]
    #[arg(value_name = "REGION")]
    region: Option<String>,
    /// Version or commit of an installed release. An earlier release is allowed
    #[arg(long, value_name = "RELEASE")]
    to: String,
    #[command(flatten)]
    report: ReportArgs,
    #[command(flatten)]
    pub(crate) repository: RepositoryArgs,
}

pub(crate) async fn run(args: &UpgradeArgs) -> Result<Status> {
    let root = args.repository.root()?;
    let name = args.environment.clone();
    let to = args.to.clone();
    let region = args.region.clone();
    blocking(move || write_files(&root, &name, &to, region.as_deref())).await?;

    let name = &args.environment;
    let deployment = Deployment::open(args.repository.root()?, name).await?;
    deployment.lock_providers().await?;
    Step::done(&format!(
        "Wrote the files of {name} for release {}",
        args.to
    ));
    let status = plan::show(&deployment, args.region.as_deref(), &args.report).await?;
    print_message(&if deployment.is_on_docker() {
        format!("\nNext, run `flux inferadb bootstrap {name}`.")
    } else {
        format!("\nCommit and merge the files. Then run `flux inferadb apply {name}`.")
    });
    Ok(status)
}

fn write_files(root: &Path, name: &str, to: &str, region: Option<&str>) -> Result<()> {
    let release = releases::find(to)?;
    let _lock = WriteLock::take(root)?;
    let environment = Environment::open(root, name).inspect_err(|_| {
        // A later release can have written the file. If that release is not installed, the file's
        // error says more.
        let pinned = Release::of_environment(root, name).unwrap_or_default();
        drop(releases::hand_over(pinned));
    })?;
    let region = region
        .map(|region| environment.region(region))
        .transpose()?;
    let files = environment.with_release(&release, region)?;
    let newest = environment.release_with(&files)?;
    if releases::is_other(newest.as_ref())? {
        write_changed(root, files.clone())?;
        // The other plugin runs this command again, and finds the key already set.
        releases::hand_over(newest)?;
    }
    for step in environment.upgrade(root, files.into())? {
        print_warning(&step);
    }
    Ok(())
}
