//! The commands. The manifests in `flux/database` set their variables.

use std::io::Write as _;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::process::ExitCode;
use std::sync::Arc;

use anyhow::{Result, bail};
use clap::{Parser, value_parser};
use inferadb_agent_protocol::{HAS_CHANGED, Request};
use tokio::signal::unix::{SignalKind, signal};

use crate::backup::check::Retention;
use crate::context::Context;
use crate::context::client::Client;
use crate::context::host::Container;
use crate::database::HasChanged;
use crate::fencing::epochs::Epochs;
use crate::replication::folder::Folder;
use crate::replication::supervisor::Direction;
use crate::{backup, fencing, holder, http, replication, requests, status};

/// Runs beside FoundationDB, in its image.
#[derive(Parser)]
#[command(name = "fdb-agent", version)]
pub(crate) enum Command {
    /// Commit the heartbeat, lock outdated data, and serve the status.
    Status {
        /// The folder that it shares with `epochs`.
        epochs: PathBuf,
        /// The address of its pages.
        #[arg(long, default_value = "0.0.0.0:8080")]
        listen: SocketAddr,
    },
    /// Exchange signed epochs with other regions.
    Epochs {
        /// The folder that it shares with `status`.
        epochs: PathBuf,
        /// The address of the exchange.
        #[arg(long, default_value = "0.0.0.0:8081")]
        listen: SocketAddr,
    },
    /// Tell the region's clients whether they may be ready.
    Gate {
        /// A file in which it keeps its state while its container restarts.
        memory: PathBuf,
        /// The address of its pages.
        #[arg(long, default_value = "0.0.0.0:8080")]
        listen: SocketAddr,
    },
    /// Succeed if a recent status says that a database node may go down.
    DrainGuard {
        /// The page `/drain` of `status`.
        url: String,
    },
    /// Resize the database with its pool, and hold the nodes and the region that it still needs.
    Hold {
        /// The page `/report` of `status`.
        url: String,
    },
    /// Find and compare the databases of a standby and of the active region.
    Link {
        /// The folder that it shares with `replicate`.
        folder: PathBuf,
    },
    /// Run a DR agent while `link` allows it.
    Replicate {
        /// The direction of the copy.
        direction: Direction,
        /// The folder that it shares with `link`.
        folder: PathBuf,
        /// Further options of the DR agent.
        #[arg(last = true)]
        options: Vec<String>,
    },
    /// Run a backup agent, and keep a continuous backup running.
    BackUp,
    /// Check the backups in this region's bucket and in its replica.
    CheckBackups {
        /// The retention.
        #[arg(long, value_parser = value_parser!(u16).range(1..))]
        days: u16,
        /// The time before which an earlier, shorter retention may have deleted data, in seconds
        /// since 1970.
        #[arg(long, default_value_t = 0)]
        kept_since: u64,
        /// The bucket with the replica, if there is one.
        #[arg(long, default_value = "")]
        replica: String,
    },
    /// Delete backup data that is older than the retention.
    ExpireBackups {
        /// The retention.
        #[arg(long, value_parser = value_parser!(u16).range(1..))]
        days: u16,
    },
    /// Restore the backup into a database of its own, and compare that with the live one.
    TestRestore {
        /// An empty folder for that database.
        scratch: PathBuf,
    },
    #[command(flatten)]
    Request(Request),
}

/// Runs the command of this process.
pub fn main(client: Box<dyn Client>) -> ExitCode {
    let command = Command::parse();
    let host = Arc::new(Container::new());
    let context = Context { host, client };
    ExitCode::from(
        run_until_stopped(&context, command).unwrap_or_else(|error| {
            let _ = writeln!(std::io::stderr(), "Error: {error:#}");
            exit_code(&error)
        }),
    )
}

pub(crate) fn exit_code(error: &anyhow::Error) -> u8 {
    if error.is::<HasChanged>() {
        HAS_CHANGED
    } else {
        1
    }
}

/// A signal drops the command, which kills its programs.
fn run_until_stopped(context: &Context, command: Command) -> Result<u8> {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()?;
    let result = runtime.block_on(async {
        let mut terminate = signal(SignalKind::terminate())?;
        let mut interrupt = signal(SignalKind::interrupt())?;
        tokio::select! {
            result = Box::pin(run(context, command)) => result,
            _ = terminate.recv() => bail!("stopped by a signal"),
            _ = interrupt.recv() => bail!("stopped by a signal"),
        }
    });
    // A lookup of a name cannot be cancelled.
    runtime.shutdown_background();
    result
}

/// Returns the exit code.
pub(crate) async fn run(context: &Context, command: Command) -> Result<u8> {
    match command {
        Command::Request(request) => return requests::answer(context, request).await,
        Command::Status { epochs, listen } => status::run(context, listen, Epochs(epochs)).await,
        Command::Epochs { epochs, listen } => {
            let epochs = Epochs(epochs);
            let server = http::serve(listen, move |_, headers| epochs.answer(headers))?;
            context
                .host
                .print(&format!("Listening on {}.", server.address));
            std::future::pending().await
        }
        Command::Gate { memory, listen } => fencing::gate::run(context, listen, memory).await,
        Command::DrainGuard { url } => status::drain_guard::check(&url).await,
        Command::Hold { url } => holder::run(context, &url).await,
        Command::Link { folder } => replication::run(context, &Folder(folder)).await,
        Command::Replicate {
            direction,
            folder,
            options,
        } => replication::supervisor::run(context, &Folder(folder), direction, &options).await,
        Command::BackUp => backup::keeper::run(context).await,
        Command::CheckBackups {
            days,
            kept_since,
            replica,
        } => backup::check::run(context, Retention::new(days, kept_since), &replica).await,
        Command::ExpireBackups { days } => backup::expiry::run(context, days).await,
        Command::TestRestore { scratch } => backup::restore_test::run(context, &scratch).await,
    }?;
    Ok(0)
}
