//! `flux inferadb secrets set`.

use std::io::IsTerminal as _;
use std::path::PathBuf;
use std::time::Duration;

use clap::Args;
use inferadb_environment::Environment;
use inferadb_terminal::Status;
use inferadb_terminal::error::{Error, Result};
use serde::Serialize;

use super::env_file::{self, is_name};
use super::export::open_store;
use crate::clients::inventory::{Fleet, RepositoryArgs};
use crate::clients::process::blocking;
use crate::output::duration;
use crate::output::prompt;
use crate::output::secret::Secret;
use crate::output::{OutputArgs, Report};
use crate::secrets::rotation::{Site, app_secret};
use crate::secrets::secret_store::{Properties, key_of_app};

/// Set secret variables of an app, and restart the pods that read the variables.
///
/// Asks for each value with hidden input. Without a terminal, the command reads one value from
/// standard input. A single line loses its line ending, and several lines are stored as they are.
/// The values go into the environment's store, and from there into the Secret `env` in the app's
/// namespace. In a cloud, the command also works before the app or the cluster exists.
///
/// After an interruption, run the command again.
///
/// Exit codes: 0 for success, 2 if the command fails, 3 if the store or a cluster is unreachable.
#[derive(Args, Debug)]
#[command(after_long_help = "Examples:
  # Type two values
  flux inferadb secrets set production shop SECRET_KEY SMTP_PASSWORD

  # Read a value from another program
  openssl rand -hex 32 | flux inferadb secrets set production shop SECRET_KEY

  # Set all variables of a file
  flux inferadb secrets set production shop --env-file .env

  # Remove a variable
  flux inferadb secrets set production shop SMTP_PASSWORD --remove")]
pub(super) struct SetArgs {
    /// Environment to change
    #[arg(value_name = "ENV")]
    environment: String,
    /// App that gets the variables
    #[arg(value_name = "APP")]
    app: String,
    /// Names of the variables, such as `SECRET_KEY`
    #[arg(value_name = "VARIABLE", required_unless_present = "env_file")]
    variables: Vec<String>,
    /// Set the variables of a file with lines such as `NAME=VALUE`
    #[arg(long, value_name = "FILE", conflicts_with_all = ["variables", "remove"])]
    env_file: Option<PathBuf>,
    /// Remove the variables instead
    #[arg(long)]
    remove: bool,
    /// How long each step can take
    #[arg(long, value_name = "DURATION", default_value = "10m", value_parser = duration::parse)]
    timeout: Duration,
    #[command(flatten)]
    output: OutputArgs,
    #[command(flatten)]
    repository: RepositoryArgs,
}

#[derive(Serialize)]
struct Outcome<'a> {
    app: &'a str,
    /// All that the app has now.
    variables: Vec<&'a String>,
    /// The clusters that have the new values.
    clusters: Vec<&'a str>,
    /// The workloads that read them.
    workloads: Vec<String>,
}

pub(super) async fn run(args: &SetArgs) -> Result<Status> {
    let SetArgs {
        environment, app, ..
    } = args;
    check_names(args).await?;
    let fleet = Fleet::open(&args.repository)?;
    let mut clusters = fleet.environment(environment)?;
    let is_on_docker = clusters.iter().any(|it| it.is_on_docker());
    clusters.retain(|cluster| cluster.apps.contains_key(app));
    clusters.sort_by_key(|cluster| !cluster.is_standby());
    let store = if is_on_docker {
        None
    } else {
        Some(open_store(&args.repository, environment).await?)
    };
    let sites: Vec<Site<'_>> = Site::read_all(&clusters)
        .await
        .into_iter()
        .collect::<Result<_>>()?;
    if store.is_none() && sites.is_empty() {
        return Err(Error::new(format!(
            "{environment} keeps its secrets in its cluster, which does not exist"
        ))
        .next(format!(
            "List the variables in `apps.{app}.secrets`, and `bootstrap` asks for them."
        )));
    }

    let new = if args.remove {
        Properties::new()
    } else {
        read_values(args).await?
    };
    let edit = |values: &mut Properties| {
        values.retain(|name, _| !args.variables.contains(name));
        values.extend(new.clone());
    };
    let values = match (&store, sites.first()) {
        (Some(store), _) => Box::pin(store.edit(&key_of_app(app), edit)).await?,
        (None, Some(site)) => app_secret::edit(&site.api, app, edit).await?,
        (None, None) => Properties::new(),
    };
    let mut outcome = Outcome {
        app,
        variables: values.keys().collect(),
        clusters: Vec::new(),
        workloads: Vec::new(),
    };
    for site in &sites {
        if site.has_app(app).await? {
            let next = format!(
                "The values are stored. Run `flux inferadb status {environment}` to see why."
            );
            let updated = Box::pin(site.update_app(app, &values, args.timeout)).await;
            outcome
                .workloads
                .extend(updated.map_err(|error| error.next(next))?);
            outcome.clusters.push(&site.cluster.name);
        }
    }
    args.output.print(&outcome)?;
    Ok(Status::Success)
}

/// No message has a variable, because it could be a value in the wrong place.
async fn check_names(args: &SetArgs) -> Result<()> {
    if !args.variables.iter().all(|name| is_name(name)) {
        return Err(Error::new("a variable's name can only have letters, digits and `_`")
            .next("Pass only the names. The command asks for the values, so that no history has them."));
    }
    let (root, name) = (args.repository.root()?, args.environment.clone());
    let environment = blocking(move || Ok(Environment::open(&root, &name)?)).await?;
    let apps = &environment.settings().apps;
    let Some(app) = apps.get(&args.app) else {
        let names: Vec<&str> = apps.keys().map(String::as_str).collect();
        let next = match names[..] {
            [] => "Add it with `flux inferadb create app`.".to_owned(),
            _ => format!("Use one of: {}.", names.join(", ")),
        };
        return Err(
            Error::new(format!("{} has no app `{}`", args.environment, args.app)).next(next),
        );
    };
    if let Some(vault) = environment.settings().vault.as_ref().filter(|_| app.vault) {
        let next = format!(
            "Run `vault kv patch -mount={} {}/{}/env VARIABLE=-`.",
            vault.mount, args.environment, args.app
        );
        return Err(Error::new(format!("the secrets of {} are in Vault", args.app)).next(next));
    }
    match app
        .secrets
        .iter()
        .find(|it| args.remove && args.variables.contains(it))
    {
        Some(name) => Err(Error::new(format!("{} needs `{name}`", args.app))
            .next(format!("Remove it from `apps.{}.secrets` first.", args.app))),
        None => Ok(()),
    }
}

async fn read_values(args: &SetArgs) -> Result<Properties> {
    if let Some(file) = args.env_file.clone() {
        return blocking(move || {
            let text = user_files::read(&file).map_err(|error| Error::file("read", &file, error));
            env_file::parse(&text?.into())
        })
        .await;
    }
    let mut values = Properties::new();
    for name in &args.variables {
        let value = if std::io::stdin().is_terminal() {
            prompt::ask_secret(&format!("`{name}` of the app {}", args.app)).await?
        } else if args.variables.len() == 1 {
            blocking(read_input).await?
        } else {
            return Err(Error::new("standard input can only have one value")
                .next("Run the command once for each variable."));
        };
        let empty = || {
            Error::new(format!("the value of `{name}` is empty"))
                .next("Nothing was changed. To remove a variable, add `--remove`.")
        };
        values.insert(name.clone(), value.ok_or_else(empty)?);
    }
    Ok(values)
}

fn read_input() -> Result<Option<Secret>> {
    let text = user_files::read_from(std::io::stdin()).map_err(|error| {
        Error::new(format!("cannot read standard input: {error}"))
            .next("A variable must be text. Encode other data with `base64`.")
    });
    Secret::from_input(Secret::from(text?).expose())
}

impl Report for Outcome<'_> {
    fn text(&self) -> String {
        let names: Vec<&str> = self.variables.iter().map(|it| it.as_str()).collect();
        let has = match names[..] {
            [] => "no secret variables".to_owned(),
            _ => names.join(", "),
        };
        let effect = match (self.clusters.is_empty(), self.workloads.is_empty()) {
            (true, _) => " It gets them with its first deployment.",
            (false, true) => {
                " No pod reads them: add `envFrom: [{ secretRef: { name: env } }]` to a container."
            }
            (false, false) => "",
        };
        format!("{} has {has}.{effect}\n", self.app)
    }
}
