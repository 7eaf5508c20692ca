//! `secrets`: the cloud's secret store. Values are on standard input and output, because other
//! users can read arguments.

use std::io;

use clap::{Args, Subcommand};
use clouds::{Cloud, CloudRegion, Error};
use serde_json::json;
use tf_provider::Diagnostic;
use time::OffsetDateTime;
use zeroize::Zeroizing;

use crate::diagnostics::read_error;

/// Read and write the secret store of a cloud region, for `flux inferadb`.
#[derive(Args, Debug)]
#[command(after_long_help = "Examples:
  terraform-provider-inferadb secrets aws/us-east-1 list inferadb/staging/
  terraform-provider-inferadb secrets aws/us-east-1 create inferadb/staging/slack < slack.json")]
pub(super) struct SecretsArgs {
    /// Cloud and region, such as `aws/us-east-1`
    #[arg(value_name = "CLOUD/REGION", value_parser = super::cloud_region)]
    pub(super) cloud_region: CloudRegion,
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// Print the names of secrets and their last changes in Unix time, as JSON
    List { prefix: String },
    /// Print the value of a secret, or nothing if it does not exist
    Get { name: String },
    /// Create a secret from standard input, unless it exists. Prints `true` if it was created
    Create { name: String },
    /// Print the ID of a secret's current version, or nothing if it does not exist
    Version { name: String },
    /// Replace a version with standard input, and print the new ID. Prints and changes nothing if
    /// that version is no longer the current one
    Put { name: String, version: String },
    /// Keep copies of a secret in other regions of the cloud
    Replicate {
        name: String,
        #[arg(required = true)]
        regions: Vec<String>,
    },
}

pub(super) async fn run(
    cloud: &dyn Cloud,
    args: &SecretsArgs,
) -> Result<Zeroizing<String>, Diagnostic> {
    let failed = |error| read_error("Cannot use the secret store", &error);
    let store = cloud.secrets().ok_or_else(|| {
        failed(Error::Unsupported {
            feature: "storing secrets".to_owned(),
            message: "this cloud has no secret store".to_owned(),
        })
    })?;
    let id_or_nothing = |id: Option<String>| Zeroizing::new(id.unwrap_or_default());
    let output = match &args.action {
        Action::List { prefix } => store.list_secrets(prefix).await.map(|secrets| {
            let seconds = |time| OffsetDateTime::from(time).unix_timestamp();
            let entries = secrets.into_iter().map(
                |secret| json!({ "name": secret.name, "changed": secret.changed.map(seconds) }),
            );
            Zeroizing::new(format!("{}\n", entries.collect::<serde_json::Value>()))
        }),
        Action::Get { name } => store.read_secret(name).await.map(Option::unwrap_or_default),
        Action::Create { name } => store
            .create_secret(name, &read_value().await?)
            .await
            .map(|is_new| Zeroizing::new(format!("{is_new}\n"))),
        Action::Version { name } => store.secret_version(name).await.map(id_or_nothing),
        Action::Put { name, version } => store
            .update_secret(name, &read_value().await?, version)
            .await
            .map(id_or_nothing),
        Action::Replicate { name, regions } => store
            .replicate_secret(name, regions)
            .await
            .map(|()| Zeroizing::default()),
    };
    output.map_err(failed)
}

async fn read_value() -> Result<Zeroizing<String>, Diagnostic> {
    let failed = |reason: String| {
        Diagnostic::error("Cannot read the value").detail(format!("{reason}. Nothing was changed."))
    };
    let value =
        tokio::task::spawn_blocking(|| io::read_to_string(io::stdin()).map(Zeroizing::new)).await;
    let value = value
        .map_err(|error| failed(error.to_string()))?
        .map_err(|error| failed(error.to_string()))?;
    if value.is_empty() {
        Err(failed("Standard input is empty".to_owned()))
    } else {
        Ok(value)
    }
}
