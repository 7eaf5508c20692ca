//! `flux inferadb upgrade`.

use std::path::Path;

use clap::Args;
use inferadb_environment::{Environment, Release, WriteLock};
use inferadb_terminal::Status;
use inferadb_terminal::error::{Error, Result};
use inferadb_terminal::output::{print_message, print_warning};
use inferadb_terminal::process;

use super::plan::{self, ReportArgs};
use crate::clients::inventory::{Fleet, RepositoryArgs};
use crate::clients::process::blocking;
use crate::clients::provider::Provider;
use crate::clients::releases;
use crate::deployment::{Deployment, account, write_changed};
use crate::output::joined;
use crate::output::progress::Step;
use crate::phases::prerequisites;

/// Move an environment's files to another release, and show the plan.
///
/// Sets `release` in the environment's file, and regenerates the environment's files with the
/// plugin of that release, which must be installed. If the release has changed a default, `upgrade`
/// writes the old value into the file, or names the step that you must take. `upgrade` changes no
/// size and no other environment. After the merge, clusters keep the old release until you run
/// `apply`. To upgrade Talos or Kubernetes, change `talos_version` or `kubernetes_version` instead.
///
/// Without Terraform or the provider, `upgrade` writes nothing. Without kustomize or credentials,
/// it says so first, and writes the files without a plan, unless an option needs the plan.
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
    /// Version or commit of an installed release. An earlier release must read the format of your files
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
    let release = blocking(move || find_release(&to)).await?;
    let programs = [
        prerequisites::provider().await,
        prerequisites::terraform().await,
    ];
    let missing = programs.into_iter().filter_map(Result::err);
    joined("prerequisites", missing.collect()).map_or(Ok(()), Err)?;
    let obstacle = obstacle_to_plan(&root, &name).await;
    match &obstacle {
        Some(error) if args.report.needs_plan() => return Err(error.clone()),
        Some(error) => print_warning(&format!("`upgrade` cannot show the plan: {error}")),
        None => {}
    }
    blocking(move || write_files(&root, &name, &release, region.as_deref())).await?;

    let name = &args.environment;
    let deployment = Deployment::open(args.repository.root()?, name).await?;
    deployment.lock_providers().await?;
    Step::done(&format!(
        "Wrote the files of {name} for release {}",
        args.to
    ));
    if obstacle.is_some() {
        print_message(&format!(
            "\nNothing was compared. Before you merge the files, run `flux inferadb plan {name}`."
        ));
        return Ok(Status::Success);
    }
    let status = plan::show(&deployment, args.region.as_deref(), &args.report).await?;
    print_message(&if deployment.is_on_docker() {
        format!("\nNext, run `flux inferadb bootstrap {name}`.")
    } else {
        format!("\nCommit and merge the files. Then run `flux inferadb apply {name}`.")
    });
    Ok(status)
}

fn find_release(name: &str) -> Result<Release> {
    releases::find(name).map_err(|error| {
        let next = format!(
            "{} To upgrade Talos or Kubernetes, change `talos_version` or `kubernetes_version` in \
             the environment's file instead.",
            error.next_step().unwrap_or_default()
        );
        error.next(next)
    })
}

/// Returns what the plan needs and this machine lacks.
async fn obstacle_to_plan(root: &Path, name: &str) -> Option<Error> {
    let credentials = async {
        let root = root.to_owned();
        let fleet = blocking(move || Fleet::read(root)).await?;
        account::check_environment(&Provider::locate()?, &fleet.environment(name)?).await
    };
    let mut errors = Vec::from_iter(credentials.await.err());
    let advice = "Install kustomize, or set its path in `KUSTOMIZE`.";
    if !matches!(
        process::find("kustomize", None, "KUSTOMIZE", advice),
        Ok(Some(_))
    ) {
        errors.push(Error::new("cannot find `kustomize`").next(advice));
    }
    joined("prerequisites", errors)
}

fn write_files(root: &Path, name: &str, release: &Release, region: Option<&str>) -> Result<()> {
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
    let files = environment.with_release(release, region)?;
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
