//! `flux inferadb secrets import`.

use std::io::IsTerminal as _;

use clap::Args;
use inferadb_terminal::PAGES;
use inferadb_terminal::Status;
use inferadb_terminal::error::{Error, Result};
use serde::Serialize;

use super::export::open_store;
use crate::clients::inventory::RepositoryArgs;
use crate::clients::process::blocking;
use crate::output::secret::Secret;
use crate::output::{OutputArgs, Report};
use crate::secrets::secret_store::Properties;
use crate::secrets::secret_store::export::{Export, not_an_export};

/// Create the secrets that the store does not have, from a decrypted export on standard input.
///
/// In a new account, run `import` before `bootstrap`, which would generate another master key.
/// `import` never changes an existing secret, and so cannot bring back a key that was rotated
/// since.
///
/// Exit codes: 0 for success, 2 if the command fails or the store has another master key, 3 if the
/// store is unreachable.
#[derive(Args, Debug)]
#[command(after_long_help = "Examples:
  age -d -i key.txt production.age |
    flux inferadb secrets import production")]
pub(super) struct ImportArgs {
    /// Environment to change
    #[arg(value_name = "ENV")]
    environment: String,
    #[command(flatten)]
    output: OutputArgs,
    #[command(flatten)]
    repository: RepositoryArgs,
}

#[derive(Serialize)]
struct Imported<'a> {
    created: Vec<&'a str>,
    existing: Vec<&'a str>,
}

pub(super) async fn run(args: &ImportArgs) -> Result<Status> {
    let export = blocking(read_export).await?;
    if export.environment != args.environment {
        return Err(Error::new(format!(
            "these are the secrets of {}, not of {}",
            export.environment, args.environment
        ))
        .next("Nothing was changed. Use the export of this environment."));
    }
    let store = open_store(&args.repository, &args.environment).await?;
    let master_key = export
        .secrets
        .get("control")
        .and_then(|control| control.get("master_key"));
    let check_master_key = async || match store.get("control").await? {
        Some(stored) if stored.get("master_key") != master_key => Err(Error::new(format!(
            "`{}` has another master key",
            store.name("control")
        ))
        .next(format!(
            "Follow {PAGES}/docs/runbooks/fdb-restore.md#use-the-right-master-key."
        ))),
        _ => Ok(()),
    };
    check_master_key().await?;

    let entries: Vec<(&str, Properties)> = export
        .secrets
        .iter()
        .map(|(key, properties)| (key.as_str(), properties.clone()))
        .collect();
    let created = store.create(&entries).await?;
    let mut existing: Vec<&str> = entries.iter().map(|(key, _)| *key).collect();
    store.distribute(&existing).await?;
    existing.retain(|key| !created.contains(key));
    let imported = Imported { created, existing };
    // A `bootstrap` at the same time may have been faster.
    check_master_key().await?;
    args.output.print(&imported)?;
    Ok(Status::Success)
}

fn read_export() -> Result<Export> {
    let input = std::io::stdin();
    if input.is_terminal() {
        return Err(not_an_export());
    }
    let text = user_files::read_from(input).map_err(|_| not_an_export())?;
    Export::parse(&Secret::from(text))
}

impl Report for Imported<'_> {
    fn text(&self) -> String {
        let line = |verb: &str, keys: &[&str]| match keys {
            [] => String::new(),
            _ => format!("{verb} {}.\n", keys.join(", ")),
        };
        line("Created", &self.created) + &line("Kept the existing", &self.existing)
    }
}
