//! `flux inferadb create`.

use clap::{Args, Subcommand};
use inferadb_environment::{Draft, Environment, NewApp};
use inferadb_terminal::Status;
use inferadb_terminal::error::{Error, Result};
use serde::Serialize;

use super::init::start_over;
use crate::clients::inventory::RepositoryArgs;
use crate::clients::process::blocking;
use crate::output::{OutputArgs, Report};

/// Add something of your own to an environment.
#[derive(Args, Debug)]
#[command(after_long_help = "Examples:
  flux inferadb create app shop --image ghcr.io/example/shop:1.0.0 --port 8080 --host example.com")]
pub struct CreateArgs {
    #[command(subcommand)]
    kind: Kind,
}

#[derive(Debug, Subcommand)]
enum Kind {
    App(AppArgs),
}

/// Add an app to an environment's file, and write the app's manifests.
///
/// The manifests go into `apps/ENVIRONMENT/NAME`. The manifests are yours, and no command changes
/// these files again. The manifests pass the cluster's policies. The app gets a namespace, host
/// names and a certificate with `bootstrap` or `apply`.
///
/// Exit codes: 0 for success, 2 if a value is invalid, or if the app exists.
#[derive(Args, Debug)]
#[command(after_long_help = "Examples:
  # Run a public image on Docker
  flux inferadb create app hello --image ghcr.io/stefanprodan/podinfo:6.9.0 --port 9898 \\
    --host hello.localhost --health /readyz

  # Serve the bare domain and www in production
  flux inferadb create app shop --env production --image ghcr.io/example/shop:1.0.0 --port 8080 \\
    --host example.com --host www.example.com

  # Define an app once, and give each environment its own version
  flux inferadb create app shop --env staging --base --image ghcr.io/example/shop:1.1.0
  flux inferadb create app shop --env production --image ghcr.io/example/shop:1.0.0

  # Add a worker, which gets no requests
  flux inferadb create app mailer --image ghcr.io/example/mailer:1.0.0 --secret SMTP_PASSWORD

  # Give an app a database and a secret
  flux inferadb create app shop --image ghcr.io/example/shop:1.0.0 --port 8000 --host example.com \\
    --postgres --secret SECRET_KEY")]
struct AppArgs {
    #[command(flatten)]
    app: NewApp,
    /// Environment of the app [default: the only one]
    #[arg(long = "env", value_name = "ENVIRONMENT")]
    environment: Option<String>,
    #[command(flatten)]
    output: OutputArgs,
    #[command(flatten)]
    repository: RepositoryArgs,
}

#[derive(Serialize)]
struct Outcome {
    environment: String,
    /// The files that were written.
    changed: Vec<String>,
    #[serde(skip)]
    next_step: String,
}

impl CreateArgs {
    /// Returns the repository, and the name of the environment.
    fn environment(&self) -> Result<(&RepositoryArgs, String)> {
        let Kind::App(args) = &self.kind;
        let names = Environment::names(&args.repository.root()?)?;
        match (&args.environment, names.as_slice()) {
            (Some(name), names) if names.contains(name) => Ok((&args.repository, name.clone())),
            (None, [only]) => Ok((&args.repository, only.clone())),
            (_, []) => Err(Error::new("this repository has no environments")
                .next("Run `flux inferadb init` to create one.")),
            (_, names) => Err(Error::new("the app needs an environment")
                .next(format!("Pass `--env` with one of: {}.", names.join(", ")))),
        }
    }
}

pub(crate) async fn run(args: &CreateArgs) -> Result<Status> {
    let (repository, name) = args.environment()?;
    let Kind::App(args) = &args.kind;
    let root = repository.root()?;
    let _lock = crate::deployment::lock_files(&root).await?;
    let (folder, app) = (root.clone(), args.app.clone());
    let (mut draft, manifests) = blocking(move || {
        let gone = || Error::new(format!("the file of {name} is gone"));
        let mut draft = Draft::open(&folder, &name)?.ok_or_else(gone)?;
        let manifests = draft.add_app(&app)?;
        Ok((draft, manifests))
    })
    .await?;
    let may_run = start_over(&root, &mut draft, false).await?;
    let outcome = blocking(move || {
        let environment = draft.environment()?;
        environment.check_changes()?;
        Ok(Outcome {
            environment: environment.name().to_owned(),
            changed: draft.save_with(&root, manifests)?,
            next_step: next_step(&environment, may_run),
        })
    });
    args.output.print(&outcome.await?)?;
    Ok(Status::Success)
}

fn next_step(environment: &Environment, may_run: bool) -> String {
    let name = environment.name();
    if !environment.profile().is_on_cloud() {
        format!("Next, run `flux inferadb bootstrap {name}`.")
    } else if may_run {
        format!("Next, merge these files, and run `flux inferadb apply {name}`.")
    } else {
        format!("Next, run `flux inferadb bootstrap {name} --push`.")
    }
}

impl Report for Outcome {
    fn text(&self) -> String {
        let files = self
            .changed
            .iter()
            .flat_map(|file| ["  wrote ", file, "\n"]);
        format!("{}\n{}\n", files.collect::<String>(), self.next_step)
    }
}
