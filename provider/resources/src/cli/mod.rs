//! Commands for people, and one for the `requests` of the Flux plugin. Without arguments, the
//! program is a Terraform provider.

mod adopt;
mod credentials;
mod export;
mod requests;

use std::io::{self, Write};
use std::process::ExitCode;
use std::time::Duration;

use clap::{Parser, Subcommand};
use provider_requests::{COMMAND, MISMATCH_EXIT_CODE, ProblemKind, VERSION};
use tf_provider::{Diagnostic, Diagnostics, Value};
use zeroize::Zeroizing;

use crate::cloud_settings::{CloudSettings, Connectors};
use crate::ids::MemberId;
use crate::provider_data::ProviderData;

/// Timeout of a command.
const TIMEOUT: Duration = Duration::from_mins(2);

/// The Terraform provider `inferadb`, and commands that give you access to its clusters.
///
/// Terraform starts the program without arguments.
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
    #[command(flatten)]
    Credentials(CredentialsCommand),
    Adopt(adopt::AdoptArgs),
    #[command(name = COMMAND, hide = true)]
    Request {
        plugin_version: String,
    },
}

#[derive(Debug, Subcommand)]
enum CredentialsCommand {
    Kubeconfig(credentials::KubeconfigArgs),
    Talosconfig(credentials::TalosconfigArgs),
    Credential(credentials::CredentialArgs),
    Export(export::ExportArgs),
}

fn cluster_id(text: &str) -> Result<String, String> {
    MemberId::parse(text)
        .map(|id| id.to_string())
        .map_err(|error| error.to_string())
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
    let output = match &cli.command {
        Command::Credentials(command) => {
            tokio::time::timeout(TIMEOUT, Box::pin(execute(connectors, command)))
                .await
                .unwrap_or_else(|_| Err(timeout(TIMEOUT)))
        }
        Command::Adopt(args) => tokio::time::timeout(TIMEOUT, adopt::run(args))
            .await
            .unwrap_or_else(|_| Err(timeout(TIMEOUT))),
        Command::Request { plugin_version } => {
            let Some(message) = requests::read(plugin_version).await else {
                print(&format!(
                    "error: expected a request of flux-inferadb {VERSION}"
                ));
                return MISMATCH_EXIT_CODE.into();
            };
            requests::run(connectors, &message).await
        }
    };
    match output.and_then(|text| write_output(&text)) {
        Ok(()) => ExitCode::SUCCESS,
        Err(errors) => {
            for error in errors {
                print(&as_text(&error));
            }
            ExitCode::FAILURE
        }
    }
}

/// Returns what to print.
async fn execute(
    connectors: Connectors,
    command: &CredentialsCommand,
) -> Result<Zeroizing<String>, Diagnostics> {
    let provider = &provider_data(connectors)?;
    match command {
        CredentialsCommand::Kubeconfig(args) => {
            Box::pin(credentials::kubeconfig(provider, args)).await
        }
        CredentialsCommand::Talosconfig(args) => {
            Box::pin(credentials::talosconfig(provider, args)).await
        }
        CredentialsCommand::Credential(args) => {
            Box::pin(credentials::credential(provider, args)).await
        }
        CredentialsCommand::Export(args) => Box::pin(export::run(provider, args)).await,
    }
}

/// Without a provider block, all settings come from the environment.
fn provider_data(connectors: Connectors) -> Result<ProviderData, Diagnostics> {
    let clouds = CloudSettings::new(
        connectors,
        &Value::Null,
        &Value::Null,
        &Value::Null,
        &Value::Null,
        &Value::Null,
    )?;
    Ok(ProviderData::new(
        Value::Null,
        Value::Null,
        Value::Null,
        Value::Null,
        clouds,
    ))
}

fn write_output(text: &str) -> Result<(), Diagnostics> {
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
        .code(ProblemKind::Unreachable.code())
        .detail(detail)
        .into()
}

fn as_text(error: &Diagnostic) -> String {
    format!("error: {}\n\n{}", error.summary(), error.detail_text())
}

fn print(message: &str) {
    let _ = writeln!(io::stderr().lock(), "{message}");
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn arguments_are_valid() {
        use clap::CommandFactory;
        Cli::command().debug_assert();
    }
}
