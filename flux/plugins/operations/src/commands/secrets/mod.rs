//! `flux inferadb secrets`.

mod change;
mod env_file;
mod export;
mod import;
mod issued;
mod list;
mod rotate;
mod set;

use clap::{Args, Subcommand};
use inferadb_terminal::Status;
use inferadb_terminal::error::Result;

/// Set an app's secrets, and list, rotate, export and import those of an environment.
#[derive(Args, Debug)]
#[command(after_long_help = "Examples:
  flux inferadb secrets set production shop SECRET_KEY
  flux inferadb secrets list
  flux inferadb secrets rotate staging engine")]
pub struct SecretsArgs {
    #[command(subcommand)]
    action: Action,
}

impl SecretsArgs {
    pub(crate) fn is_list(&self) -> bool {
        matches!(self.action, Action::List(_))
    }
}

#[derive(Debug, Subcommand)]
enum Action {
    Set(set::SetArgs),
    List(list::ListArgs),
    Rotate(Box<rotate::RotateArgs>),
    Export(export::ExportArgs),
    Import(import::ImportArgs),
}

pub(crate) async fn run(args: &SecretsArgs) -> Result<Status> {
    match &args.action {
        Action::Set(args) => Box::pin(set::run(args)).await,
        Action::List(args) => Box::pin(list::run(args)).await,
        Action::Rotate(args) if issued::is_issued(&args.key) => {
            Box::pin(issued::rotate(args)).await
        }
        Action::Rotate(args) => Box::pin(rotate::run(args)).await,
        Action::Export(args) => Box::pin(export::run(args)).await,
        Action::Import(args) => Box::pin(import::run(args)).await,
    }
}
