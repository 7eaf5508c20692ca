//! Ends the process within a second after its client is gone, whatever it is doing. Otherwise it
//! could still change resources while the next Terraform run does the same.

use std::io;
use std::os::unix::process::parent_id;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use tokio::runtime::Handle;
use tokio::signal::unix::{SignalKind, signal};
use tokio_util::sync::CancellationToken;

use crate::lifetime::Lifetime;

/// How long to wait for a client to reconnect. Go's gRPC client reconnects immediately.
const RECONNECT_TIMEOUT: Duration = Duration::from_millis(200);
/// How long to wait for the first connection. go-plugin gives up after a minute, too.
const FIRST_CONNECTION_TIMEOUT: Duration = Duration::from_mins(1);
/// How often the watchdog checks the parent process.
const WATCHDOG_INTERVAL: Duration = Duration::from_millis(100);
/// How long the server has to shut down gracefully.
pub(super) const GRACE_PERIOD: Duration = Duration::from_millis(300);

/// Counts open connections, and shuts the process down after the last one is closed.
#[derive(Debug)]
pub(super) struct Connections {
    open: AtomicUsize,
    has_connected: AtomicBool,
    shutdown: CancellationToken,
    lifetime: Lifetime,
    runtime: Handle,
}

impl Connections {
    /// Must be called in a Tokio runtime.
    pub(super) fn new(shutdown: CancellationToken, lifetime: Lifetime) -> Arc<Self> {
        Arc::new(Self {
            open: AtomicUsize::new(0),
            has_connected: AtomicBool::new(false),
            shutdown,
            lifetime,
            runtime: Handle::current(),
        })
    }

    /// Counts a connection as open until the returned guard is dropped.
    pub(super) fn opened(self: &Arc<Self>) -> ConnectionGuard {
        self.has_connected.store(true, Ordering::SeqCst);
        self.open.fetch_add(1, Ordering::SeqCst);
        ConnectionGuard(Arc::clone(self))
    }

    fn closed(self: &Arc<Self>) {
        if self.open.fetch_sub(1, Ordering::SeqCst) > 1 || self.lifetime == Lifetime::ManyCommands {
            return;
        }
        let connections = Arc::clone(self);
        self.runtime.spawn(async move {
            tokio::time::sleep(RECONNECT_TIMEOUT).await;
            if connections.open.load(Ordering::SeqCst) == 0 {
                tracing::info!("the client disconnected");
                connections.shutdown.cancel();
            }
        });
    }

    /// Shuts the process down if no client connects in time.
    pub(super) fn require_client(self: &Arc<Self>) {
        let connections = Arc::clone(self);
        self.runtime.spawn(async move {
            tokio::time::sleep(FIRST_CONNECTION_TIMEOUT).await;
            if !connections.has_connected.load(Ordering::SeqCst) {
                tracing::error!("no client connected within a minute");
                connections.shutdown.cancel();
            }
        });
    }
}

/// An open connection.
#[derive(Debug)]
pub(super) struct ConnectionGuard(Arc<Connections>);

impl Drop for ConnectionGuard {
    fn drop(&mut self) {
        self.0.closed();
    }
}

/// Shuts down on SIGTERM, and in debug mode also on SIGINT.
pub(super) fn handle_signals(shutdown: &CancellationToken, lifetime: Lifetime) -> io::Result<()> {
    let mut interrupt = signal(SignalKind::interrupt())?;
    let mut terminate = signal(SignalKind::terminate())?;
    let shutdown = shutdown.clone();
    tokio::spawn(async move {
        loop {
            tokio::select! {
                _ = interrupt.recv() => match lifetime {
                    // Ctrl-C sends SIGINT to Terraform and its providers. Terraform then sends a
                    // Stop request.
                    Lifetime::OneCommand => tracing::debug!("ignored SIGINT"),
                    Lifetime::ManyCommands => shutdown.cancel(),
                },
                _ = terminate.recv() => shutdown.cancel(),
            }
        }
    });
    Ok(())
}

/// Starts a thread that cancels `shutdown` when the parent process is gone (except in debug mode),
/// and exits the process if a shutdown takes too long. A thread works even if the Tokio runtime is
/// blocked.
pub(super) fn start_watchdog(
    shutdown: CancellationToken,
    socket: PathBuf,
    lifetime: Lifetime,
) -> io::Result<()> {
    let parent = parent_id();
    thread::Builder::new()
        .name("watchdog".to_owned())
        .spawn(move || {
            let mut shutdown_started: Option<Instant> = None;
            loop {
                thread::sleep(WATCHDOG_INTERVAL);
                if lifetime == Lifetime::OneCommand && parent_id() != parent {
                    shutdown.cancel();
                }
                if shutdown.is_cancelled()
                    && shutdown_started.get_or_insert_with(Instant::now).elapsed()
                        > GRACE_PERIOD * 2
                {
                    exit(&socket);
                }
            }
        })?;
    Ok(())
}

/// Exits immediately. Returning from `main` would wait for blocking tasks.
#[allow(clippy::exit)]
fn exit(socket: &Path) -> ! {
    let _ = std::fs::remove_file(socket);
    std::process::exit(0)
}
