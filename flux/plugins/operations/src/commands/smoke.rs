//! `flux inferadb smoke`.

use clap::Args;
use inferadb_environment::Environment;
use inferadb_terminal::Status;
use inferadb_terminal::error::Result;

use crate::clients::discovery;
use crate::clients::inventory::{AccessArgs, ClusterArgs, RepositoryArgs};
use crate::clients::process::blocking;
use crate::health::smoke::{self, Target, TargetArgs};
use crate::output::OutputArgs;
use crate::output::progress::Step;

/// Check that a cluster serves your apps and InferaDB, through the public names.
///
/// Requests the health path of each app. For InferaDB, verifies the certificate and the region that
/// answers. Then gets a token from control, writes a
/// relationship, and checks that the engine allows that access and denies another access. The test
/// registers a temporary user, and deletes the user again.
///
/// Exit codes: 0 if all checks pass, 1 if one fails, 2 if the test cannot start, 3 if the test
/// needs the cluster's CA and cannot reach the Kubernetes API.
#[derive(Args, Debug)]
#[command(after_long_help = "Examples:
  # Test a cluster
  flux inferadb smoke production nyc1

  # Test a region before DNS points to it
  flux inferadb smoke production sfo1 --connect-to LOAD_BALANCER

  # Test dev on another port
  flux inferadb smoke dev --url https://api.localhost:9443")]
pub struct SmokeArgs {
    #[command(flatten)]
    cluster: ClusterArgs,
    /// Also try the inputs to which InferaDB's images are known to give wrong answers. The test
    /// fails for each bug that is not among the environment's `accepted_bugs`
    #[arg(long)]
    known_bugs: bool,
    #[command(flatten)]
    output: OutputArgs,
    #[command(flatten)]
    repository: RepositoryArgs,
    #[command(flatten)]
    access: AccessArgs,
    #[command(flatten)]
    target: TargetArgs,
}

pub(crate) async fn run(args: &SmokeArgs) -> Result<Status> {
    let fleet = discovery::fleet(
        &args.repository,
        &args.access,
        Some(&args.cluster.environment),
    )
    .await?;
    let cluster = args.cluster.find(&fleet)?;
    let step = Step::start(format!("Testing {}", cluster.name));
    let target = Target::with_apps(cluster, &args.target).await?;
    let outcome = if args.known_bugs {
        let (root, name) = (fleet.root.clone(), cluster.environment.clone());
        let environment = blocking(move || Ok(Environment::open(&root, &name)?)).await?;
        let accepted = &environment.settings().accepted_bugs;
        smoke::run_with_known_bugs(&target, &step, accepted).await?
    } else {
        smoke::run(&target, &step).await?
    };
    drop(step);
    args.output.print(&outcome)?;
    Ok(outcome.status())
}
