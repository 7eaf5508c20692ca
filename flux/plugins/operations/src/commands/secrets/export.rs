//! `flux inferadb secrets export`.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use clap::Args;
use inferadb_terminal::Status;
use inferadb_terminal::error::{Error, Result};
use serde::Serialize;
use user_files::Content;

use crate::clients::inventory::{Fleet, RepositoryArgs};
use crate::clients::process::Program;
use crate::clients::process::blocking;
use crate::clients::provider::Provider;
use crate::deployment::account;
use crate::output::secret::Secret;
use crate::output::{OutputArgs, Report};
use crate::secrets::rotation::authority;
use crate::secrets::secret_store::catalog::SECRETS;
use crate::secrets::secret_store::export::Export;
use crate::secrets::secret_store::{SecretStore, app_of_key, export_marker, key_of_app};

/// Write the secrets of an environment and of the apps to a file that only the recipients can
/// decrypt.
///
/// Backups are useless without control's master key, so keep this file outside the cloud account. The
/// command needs the program `age`, and never replaces that file. The command notes the time in
/// `environments/ENV.exported`, which has no secret.
///
/// Exit codes: 0 for success, 2 if the command fails, 3 if the store is unreachable.
#[derive(Args, Debug)]
#[command(after_long_help = "Examples:
  flux inferadb secrets export production --recipient age1… --file ~/production.age")]
pub(super) struct ExportArgs {
    /// Environment to read
    #[arg(value_name = "ENV")]
    environment: String,
    /// Public age or SSH key that can decrypt the file; can be repeated
    #[arg(long = "recipient", value_name = "KEY", required = true)]
    recipients: Vec<String>,
    /// File to create
    #[arg(long, value_name = "FILE")]
    file: PathBuf,
    #[command(flatten)]
    output: OutputArgs,
    #[command(flatten)]
    repository: RepositoryArgs,
}

#[derive(Serialize)]
struct Exported<'a> {
    file: &'a Path,
    keys: Vec<&'a str>,
    /// The file in the repository that says so.
    marker: String,
}

pub(super) async fn run(args: &ExportArgs) -> Result<Status> {
    let store = open_store(&args.repository, &args.environment).await?;
    let fleet = Fleet::open(&args.repository)?;
    let clusters = fleet.environment(&args.environment)?;
    let mut secrets = BTreeMap::new();
    for entry in SECRETS {
        let properties = store.get(entry.key).await?.unwrap_or_default();
        let is_needed = clusters.iter().any(|cluster| match entry.key {
            authority::KEY => cluster.has_database(),
            _ => cluster.has_inferadb(),
        });
        // Nobody would notice an incomplete export until the account is lost.
        if let Some(missing) = entry
            .generated
            .iter()
            .find(|name| is_needed && !properties.contains_key(**name))
        {
            return Err(Error::new(format!(
                "the store has no `{missing}` in `{}`",
                store.name(entry.key)
            ))
            .next(format!(
                "Nothing was written. Run `flux inferadb bootstrap {} --only secrets`.",
                args.environment
            )));
        }
        if !properties.is_empty() {
            secrets.insert(entry.key.to_owned(), properties);
        }
    }
    // A cloud's list can lack the newest keys.
    let apps = clusters.iter().flat_map(|cluster| cluster.apps.keys());
    let listed = store.list().await?.into_iter().map(|stored| stored.key);
    let of_apps: BTreeSet<String> = apps.map(|app| key_of_app(app)).chain(listed).collect();
    for key in of_apps.iter().filter(|key| app_of_key(key).is_some()) {
        secrets.extend(store.get(key).await?.map(|it| (key.clone(), it)));
    }
    if secrets.is_empty() {
        return Err(
            Error::new(format!("{} has no secrets", args.environment)).next("Nothing was written.")
        );
    }
    let export = Export::new(args.environment.clone(), secrets);
    let encrypted = encrypt(args, &export).await?;
    let file = args.file.clone();
    blocking(move || {
        // An existing file may have the only copy of an earlier key.
        user_files::create(&file, encrypted.expose().as_bytes(), Content::Secret)
            .map_err(|error| Error::file("create", &file, error))
    })
    .await?;
    export_marker::write(&args.repository.root()?, &args.environment).await?;
    args.output.print(&Exported {
        marker: export_marker::path(&args.environment),
        file: &args.file,
        keys: export.secrets.keys().map(String::as_str).collect(),
    })?;
    Ok(Status::Success)
}

/// Returns the store of an environment, if the credentials are for its account.
pub(super) async fn open_store(
    repository: &RepositoryArgs,
    environment: &str,
) -> Result<SecretStore> {
    let fleet = Fleet::open(repository)?;
    let provider = Provider::locate()?;
    let store = SecretStore::new(&provider, &fleet, environment)?;
    account::check_environment(&provider, &fleet.environment(environment)?).await?;
    Ok(store)
}

async fn encrypt(args: &ExportArgs, export: &Export) -> Result<Secret> {
    Program::new("age")
        .args(["--encrypt", "--armor"])
        .args(args.recipients.iter().flat_map(|key| ["--recipient", key]))
        .input(export.text())
        .output()
        .await
}

impl Report for Exported<'_> {
    fn text(&self) -> String {
        format!(
            "Wrote {} to `{}`.\nCheck that you can decrypt it, and keep it outside the cloud account.\n\
             Then commit `{}`, which tells `status` of the export.\n",
            self.keys.join(", "),
            self.file.display(),
            self.marker
        )
    }
}
