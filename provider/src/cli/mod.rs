//! Commands for people. Without arguments, the program is a Terraform provider.

mod account;
mod credentials;
mod health;
mod home;
mod kept_backups;
mod project;
mod secrets;

use std::io::{self, Write};
use std::process::ExitCode;
use std::time::Duration;

use clap::{Parser, Subcommand};
use clouds::CloudRegion;
use tf_provider::{Diagnostic, Diagnostics, Value};

use crate::cloud_settings::{CloudSettings, Connectors};
use crate::diagnostics::read_error;
use crate::ids::MemberId;
use crate::provider_data::ProviderData;

/// Timeout of a command.
const TIMEOUT: Duration = Duration::from_mins(2);
/// A month of backups has over 100,000 objects.
const DELETE_TIMEOUT: Duration = Duration::from_hours(1);

/// The Terraform provider `inferadb`, and commands that give you access to its clusters.
///
/// Terraform starts the program without arguments.
///
/// With `INFERADB_ERROR_FORMAT=json`, each error is a line of JSON with `kind`, `summary` and
/// `detail`.
///
/// Exit codes: 0 for success, 1 if the command fails, 2 if its arguments are invalid.
#[derive(Debug, Parser)]
#[command(name = "terraform-provider-inferadb", version, max_term_width = 120)]
struct Cli {
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    Kubeconfig(credentials::KubeconfigArgs),
    Talosconfig(credentials::TalosconfigArgs),
    Credential(credentials::CredentialArgs),
    Health(health::HealthArgs),
    Account(account::AccountArgs),
    Home(home::HomeArgs),
    Project(project::ProjectArgs),
    Secrets(secrets::SecretsArgs),
    DeleteKeptBackups(kept_backups::DeleteArgs),
}

fn cluster_id(text: &str) -> Result<String, String> {
    MemberId::parse(text)
        .map(|id| id.to_string())
        .map_err(|error| error.to_string())
}

fn cloud_region(text: &str) -> Result<CloudRegion, String> {
    let (cloud, region) = text
        .split_once('/')
        .ok_or("expected a cloud and a region, such as `aws/us-east-1`")?;
    CloudRegion::named(cloud.parse()?, region)
}

/// Returns whether the program was started with a command. Terraform uses no arguments, and
/// developers use `--debug`.
pub(crate) fn is_requested() -> bool {
    let argument = std::env::args_os().nth(1);
    argument.is_some_and(|argument| {
        !argument
            .to_string_lossy()
            .trim_start_matches('-')
            .starts_with("debug")
    })
}

/// Runs the command in the program's arguments.
pub(crate) async fn run(connectors: Connectors) -> ExitCode {
    let cli = match Cli::try_parse() {
        Ok(cli) => cli,
        Err(error) => {
            let _ = error.print();
            return if error.use_stderr() {
                ExitCode::from(2)
            } else {
                ExitCode::SUCCESS
            };
        }
    };
    let limit = match &cli.command {
        Command::DeleteKeptBackups(_) => DELETE_TIMEOUT,
        Command::Home(args) if args.deletes_bucket() => DELETE_TIMEOUT,
        _ => TIMEOUT,
    };
    match tokio::time::timeout(limit, Box::pin(execute(connectors, &cli.command)))
        .await
        .unwrap_or_else(|_| Err(timeout(limit)))
    {
        Ok(()) => ExitCode::SUCCESS,
        Err(errors) => {
            let is_json =
                std::env::var_os("INFERADB_ERROR_FORMAT").is_some_and(|format| format == "json");
            for error in errors {
                print(&if is_json {
                    as_json(&error)
                } else {
                    as_text(&error)
                });
            }
            ExitCode::FAILURE
        }
    }
}

async fn execute(connectors: Connectors, command: &Command) -> Result<(), Diagnostics> {
    let clouds = CloudSettings::new(
        connectors,
        &Value::Null,
        &Value::Null,
        &Value::Null,
        &Value::Null,
    )?;
    let provider = ProviderData::new(Value::Null, Value::Null, Value::Null, Value::Null, clouds);
    let text = match command {
        Command::Kubeconfig(args) => Box::pin(credentials::kubeconfig(&provider, args)).await?,
        Command::Talosconfig(args) => Box::pin(credentials::talosconfig(&provider, args)).await?,
        Command::Credential(args) => Box::pin(credentials::credential(&provider, args)).await?,
        Command::Health(args) => Box::pin(health::run(&provider, args)).await?.into(),
        Command::Account(args) => {
            let cloud = provider.connection(&args.cloud_region).await?.cloud;
            let account = account::describe(&*cloud, args)
                .await
                .map_err(|error| read_error("Cannot read the account", &error))?;
            format!("{account:#}\n").into()
        }
        Command::DeleteKeptBackups(args) => {
            let cloud = provider.connection(&args.cloud_region).await?.cloud;
            kept_backups::delete(&*cloud, args).await?;
            String::new().into()
        }
        Command::Home(args) => {
            let cloud = provider.connection(&args.cloud_region).await?.cloud;
            let answer = home::run(&*cloud, args)
                .await
                .map_err(|error| read_error("Cannot manage the environment's home", &error))?;
            format!("{answer}\n").into()
        }
        Command::Project(args) => {
            let cloud = provider.connection(&args.cloud_region).await?.cloud;
            let answer = project::run(&*cloud, args)
                .await
                .map_err(|error| read_error("Cannot use the project", &error))?;
            format!("{answer}\n").into()
        }
        Command::Secrets(args) => {
            secrets::run(&*provider.connection(&args.cloud_region).await?.cloud, args).await?
        }
    };
    let mut stdout = io::stdout().lock();
    let written = stdout
        .write_all(text.as_bytes())
        .and_then(|()| stdout.flush());
    written.map_err(|error| {
        Diagnostic::error("Cannot write the output")
            .detail(format!("{error}."))
            .into()
    })
}

fn timeout(limit: Duration) -> Diagnostics {
    let detail = format!(
        "The cloud or the nodes did not respond within {} minutes. Try again.",
        limit.as_secs() / 60
    );
    Diagnostic::error("Timeout")
        .code("unreachable")
        .detail(detail)
        .into()
}

fn as_text(error: &Diagnostic) -> String {
    format!("error: {}\n\n{}", error.summary(), error.detail_text())
}

fn as_json(error: &Diagnostic) -> String {
    serde_json::json!({
        "kind": error.code_text().unwrap_or("other"),
        "summary": error.summary(),
        "detail": error.detail_text(),
    })
    .to_string()
}

fn print(message: &str) {
    let _ = writeln!(io::stderr().lock(), "{message}");
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn errors_have_the_kinds_that_the_plugin_reads() {
        let kind = |errors: Diagnostics| {
            let line = as_json(errors.iter().next().unwrap());
            serde_json::from_str::<serde_json::Value>(&line).unwrap()["kind"].take()
        };
        assert_eq!(kind(timeout(Duration::ZERO)), "unreachable");
        assert_eq!(
            kind(Diagnostic::error("Cluster `a` does not exist").into()),
            "other"
        );
    }

    #[test]
    fn commands_take_the_same_regions_as_a_configuration() {
        for name in ["aws/us-east-1", "aws/nyc1"] {
            assert_eq!(cloud_region(name).unwrap().to_string(), "aws/us-east-1");
        }
        let error = cloud_region("aws/us-east1").unwrap_err();
        assert!(error.contains("not a known region of `aws`"), "{error}");
    }

    #[test]
    fn arguments_are_valid() {
        use clap::CommandFactory;
        Cli::command().debug_assert();
    }
}
