//! Commands for people. Without arguments, the program is a Terraform provider.

mod account;
mod secrets;

use std::fs::Permissions;
use std::io::{self, Write};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Duration;

use clap::{Args, Parser, Subcommand};
use clouds::CloudRegion;
use talos::credentials::{ADMIN_GROUP, ADMIN_ROLE, expiry};
use tf_provider::{Diagnostic, Diagnostics, Value};
use time::format_description::well_known::Rfc3339;
use zeroize::Zeroizing;

use crate::cloud_settings::{CloudSettings, Connectors};
use crate::credentials::{Issuer, check_role, parse_ttl};
use crate::diagnostics::read_error;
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
    Kubeconfig(KubeconfigArgs),
    Talosconfig(TalosconfigArgs),
    Account(account::AccountArgs),
    Secrets(secrets::SecretsArgs),
}

/// Print a short-lived kubeconfig for a cluster.
///
/// The command reads the cluster's secrets with your own credentials for its cloud, from the same places as the AWS CLI and the
/// Docker CLI. On AWS, you need the permission `ec2:DescribeInstanceAttribute`. Without it, set `TALOSCONFIG` to a talosconfig of
/// the cluster with the role `os:admin`.
#[derive(Args, Debug)]
#[command(after_long_help = "Examples:
  # Use the cluster for an hour
  terraform-provider-inferadb kubeconfig production/aws/us-east-1/nyc1/prod-nyc1 --output kubeconfig
  export KUBECONFIG=$PWD/kubeconfig

  # Get only the permissions of the group `viewers`
  terraform-provider-inferadb kubeconfig production/aws/us-east-1/nyc1/prod-nyc1 --group viewers")]
struct KubeconfigArgs {
    #[command(flatten)]
    common: CommonArgs,
    /// Kubernetes group of the user; can be repeated
    #[arg(long = "group", value_name = "GROUP", default_value = ADMIN_GROUP, value_parser = clap::builder::NonEmptyStringValueParser::new())]
    groups: Vec<String>,
}

/// Print a short-lived talosconfig for a cluster.
///
/// The command reads the cluster's secrets with your own credentials for its cloud, from the same places as the AWS CLI and the
/// Docker CLI. On AWS, you need the permission `ec2:DescribeInstanceAttribute`. Without it, set `TALOSCONFIG` to a talosconfig of
/// the cluster with the role `os:admin`.
#[derive(Args, Debug)]
#[command(after_long_help = "Examples:
  # Show the services of all control-plane nodes
  terraform-provider-inferadb talosconfig production/aws/us-east-1/nyc1/prod-nyc1 --role os:reader --output talosconfig
  talosctl --talosconfig talosconfig services")]
struct TalosconfigArgs {
    #[command(flatten)]
    common: CommonArgs,
    /// Talos role of the user, such as `os:reader`; can be repeated
    #[arg(long = "role", value_name = "ROLE", default_value = ADMIN_ROLE, value_parser = role)]
    roles: Vec<String>,
}

#[derive(Args, Debug)]
struct CommonArgs {
    /// `id` of the `inferadb_cluster`, such as `production/aws/us-east-1/nyc1/prod-nyc1`
    #[arg(value_name = "CLUSTER_ID", value_parser = cluster_id)]
    cluster_id: String,
    /// How long the credentials are valid, such as `90m` or `8h`
    #[arg(long, value_name = "DURATION", default_value = "1h", value_parser = parse_ttl)]
    ttl: time::Duration,
    /// File to write, which only you can read [default: standard output]
    #[arg(long, short, value_name = "FILE")]
    output: Option<PathBuf>,
}

fn cluster_id(text: &str) -> Result<String, String> {
    MemberId::from_import(text).map(|id| id.to_string()).map_err(|error| error.to_string())
}

fn cloud_region(text: &str) -> Result<CloudRegion, String> {
    let (cloud, region) = text.split_once('/').ok_or("expected a cloud and a region, such as `aws/us-east-1`")?;
    Ok(CloudRegion { provider_type: cloud.parse()?, provider_region: region.to_owned() })
}

fn role(text: &str) -> Result<String, String> {
    check_role(text).map(|()| text.to_owned())
}

/// Returns whether the program was started with a command. Terraform uses no arguments, and developers use `--debug`.
pub(crate) fn is_requested() -> bool {
    let argument = std::env::args_os().nth(1);
    argument.is_some_and(|argument| !argument.to_string_lossy().trim_start_matches('-').starts_with("debug"))
}

/// Runs the command in the program's arguments.
pub(crate) async fn run(connectors: Connectors) -> ExitCode {
    let cli = match Cli::try_parse() {
        Ok(cli) => cli,
        Err(error) => {
            let _ = error.print();
            return if error.use_stderr() { ExitCode::from(2) } else { ExitCode::SUCCESS };
        }
    };
    match tokio::time::timeout(TIMEOUT, Box::pin(execute(connectors, &cli.command))).await.unwrap_or_else(|_| Err(timeout())) {
        Ok(()) => ExitCode::SUCCESS,
        Err(errors) => {
            for error in errors {
                print(&format!("error: {}\n\n{}", error.summary(), error.detail_text()));
            }
            ExitCode::FAILURE
        }
    }
}

async fn execute(connectors: Connectors, command: &Command) -> Result<(), Diagnostics> {
    let clouds = CloudSettings::new(connectors, &Value::Null, &Value::Null)?;
    let provider = ProviderData::new(Value::Null, Value::Null, Value::Null, Value::Null, clouds);
    let (text, file) = match command {
        Command::Kubeconfig(KubeconfigArgs { common, groups }) => {
            let issuer = Issuer::open(&provider, &common.cluster_id, "`CLUSTER_ID`").await?;
            (issuer.kubernetes(groups, common.ttl)?.kubeconfig, common.output.as_deref())
        }
        Command::Talosconfig(TalosconfigArgs { common, roles }) => {
            let issuer = Issuer::open(&provider, &common.cluster_id, "`CLUSTER_ID`").await?;
            (issuer.talosconfig(roles, common.ttl)?, common.output.as_deref())
        }
        Command::Account(args) => {
            let cloud = provider.connection(&args.cloud_region).await?.cloud;
            let account = account::describe(&*cloud, args).await.map_err(|error| read_error("Cannot read the account", &error))?;
            (Zeroizing::new(format!("{account:#}\n")), None)
        }
        Command::Secrets(args) => (secrets::run(&*provider.connection(&args.cloud_region).await?.cloud, args).await?, None),
    };
    Ok(write(&text, file)?)
}

fn timeout() -> Diagnostics {
    let detail = format!("The cloud or the nodes did not respond within {} minutes. Try again.", TIMEOUT.as_secs() / 60);
    Diagnostic::error("Timeout").detail(detail).into()
}

/// Writes to standard output, or replaces a file with credentials.
fn write(config: &str, output: Option<&Path>) -> Result<(), Diagnostic> {
    let Some(path) = output else {
        let mut stdout = io::stdout().lock();
        let result = stdout.write_all(config.as_bytes()).and_then(|()| stdout.flush());
        return result.map_err(|error| Diagnostic::error("Cannot write the output").detail(format!("{error}.")));
    };
    let failed = |error: &io::Error| Diagnostic::error(format!("Cannot write `{}`", path.display())).detail(format!("{error}."));
    let folder = path.parent().filter(|folder| !folder.as_os_str().is_empty()).unwrap_or(Path::new("."));
    let mut file = tempfile::Builder::new()
        .permissions(Permissions::from_mode(0o600))
        .tempfile_in(folder)
        .map_err(|error| failed(&error))?;
    file.write_all(config.as_bytes()).map_err(|error| failed(&error))?;
    file.persist(path).map_err(|error| failed(&error.error))?;
    let expiry = expiry(config).and_then(|expiry| expiry.format(&Rfc3339).ok()).unwrap_or_default();
    print(&format!("Wrote `{}`. The credentials expire at {expiry}.", path.display()));
    Ok(())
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

    #[test]
    fn replaces_files_that_others_can_read() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("kubeconfig");
        std::fs::write(&path, "old").unwrap();
        std::fs::set_permissions(&path, Permissions::from_mode(0o644)).unwrap();
        write("new", Some(&path)).unwrap();
        assert_eq!(std::fs::read_to_string(&path).unwrap(), "new");
        assert_eq!(path.metadata().unwrap().permissions().mode() & 0o777, 0o600);
        let missing = folder.path().join("missing/kubeconfig");
        assert!(write("new", Some(&missing)).unwrap_err().summary().starts_with("Cannot write `"));
    }
}
