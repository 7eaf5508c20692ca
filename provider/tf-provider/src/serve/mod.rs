//! Runs a provider's process, from the handshake to the shutdown.

mod connection;
mod go_plugin;
mod handshake;
mod logs;
mod shutdown;
mod tls;

use std::io::{self, Write};
use std::process::ExitCode;
use std::sync::Arc;

use futures_util::future::BoxFuture;
use tf_provider_protocol::health::health_server::HealthServer;
use tf_provider_protocol::plugin::grpc_broker_server::GrpcBrokerServer;
use tf_provider_protocol::plugin::grpc_controller_server::GrpcControllerServer;
use tf_provider_protocol::plugin::grpc_stdio_server::GrpcStdioServer;
use tf_provider_protocol::tfplugin5::provider_server::ProviderServer;
use tokio_rustls::TlsAcceptor;
use tokio_util::sync::CancellationToken;
use tonic::service::Routes;
use tonic::transport::Server;

use crate::lifetime::Lifetime;
use crate::panics;
use crate::provider::Provider;
use crate::service::Service;
use connection::Socket;
use go_plugin::GoPluginServices;
use handshake::LaunchMode;
use shutdown::Connections;
use tls::AutoMtls;

/// HTTP/2 flow control window. Large enough to send a large state without waiting.
const WINDOW_SIZE: u32 = 4 << 20;

/// Creates the provider's gRPC service. The token is cancelled when the process shuts down.
type NewService = Box<dyn FnOnce(Lifetime, CancellationToken) -> Routes + Send>;

/// Runs the provider until Terraform no longer needs it. Call this from `main`, on a multi-threaded
/// Tokio runtime.
///
/// Terraform starts the process. If a user starts it, it prints instructions and fails. With
/// `--debug=ADDRESS`, it prints the value of `TF_REATTACH_PROVIDERS`, which connects Terraform to
/// this process, and runs until it is interrupted. `ADDRESS` is the provider's full source address.
/// `--debug` alone stands for [`Provider::ADDRESS`].
pub async fn serve<P: Provider>(provider: P) -> ExitCode {
    logs::install(P::NAME, P::LOG_TARGETS, P::MUTED_LOG_TARGETS);
    panics::install_hook();
    let in_registry = format!("registry.terraform.io/{0}/{0}", P::NAME);
    let Some(mode) = LaunchMode::detect(P::ADDRESS.unwrap_or(&in_registry)) else {
        let _ = io::stderr()
            .lock()
            .write_all(handshake::usage(P::NAME, P::USAGE).as_bytes());
        return ExitCode::FAILURE;
    };
    let new_service = Box::new(|lifetime, shutdown| {
        let service = ProviderServer::new(Service::new(provider, lifetime, shutdown))
            // Terraform does not limit the size of messages, and a state can be large.
            .max_decoding_message_size(usize::MAX)
            .max_encoding_message_size(usize::MAX);
        Routes::new(service)
    });
    match boxed_run(new_service, mode).await {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            tracing::error!("cannot start the provider: {error}");
            let _ = writeln!(
                io::stderr().lock(),
                "Cannot start the provider `{}`: {error}",
                P::NAME
            );
            ExitCode::FAILURE
        }
    }
}

/// Makes rustc compile the server in this crate. An unboxed future is compiled where it is awaited,
/// so the server's code would be scattered over a provider's crate, and need more pages of memory.
#[inline(never)]
fn boxed_run(new_service: NewService, mode: LaunchMode) -> BoxFuture<'static, io::Result<()>> {
    Box::pin(run(new_service, mode))
}

async fn run(new_service: NewService, mode: LaunchMode) -> io::Result<()> {
    let shutdown = CancellationToken::new();
    let lifetime = match mode {
        LaunchMode::Plugin { .. } => Lifetime::OneCommand,
        LaunchMode::Debug { .. } => Lifetime::ManyCommands,
    };
    // Another thread builds the schemas while this thread creates the certificate.
    let service = tokio::spawn({
        let shutdown = shutdown.clone();
        async move { new_service(lifetime, shutdown) }
    });
    // Before the handshake: after it, a signal can arrive at any time.
    shutdown::handle_signals(&shutdown, lifetime)?;
    let connections = Connections::new(shutdown.clone(), lifetime);

    let (socket, tls) = match &mode {
        LaunchMode::Plugin {
            client_certificate,
            socket_directory,
        } => {
            let tls = client_certificate
                .as_deref()
                .map(AutoMtls::new)
                .transpose()
                .map_err(io::Error::other)?;
            connections.require_client();
            (Socket::bind(socket_directory)?, tls)
        }
        LaunchMode::Debug { .. } => (Socket::bind(&std::env::temp_dir())?, None),
    };
    shutdown::start_watchdog(shutdown.clone(), socket.path().to_owned(), lifetime)?;
    let handshake = match &mode {
        LaunchMode::Debug { address } => {
            handshake::reattach_config(address, socket.path(), std::process::id())
        }
        LaunchMode::Plugin { .. } => handshake::handshake_line(
            socket.path(),
            tls.as_ref().map(|tls| tls.certificate.as_str()),
        ),
    };

    let acceptor = tls.map(|tls| TlsAcceptor::from(tls.config));
    let incoming = socket.incoming(acceptor, Arc::clone(&connections));
    {
        let mut stdout = io::stdout().lock();
        stdout.write_all(handshake.as_bytes())?;
        stdout.flush()?;
    }

    let go_plugin = GoPluginServices::new(shutdown.clone());
    let server = Server::builder()
        .initial_stream_window_size(WINDOW_SIZE)
        .initial_connection_window_size(WINDOW_SIZE)
        .add_routes(service.await?)
        .add_service(HealthServer::new(go_plugin.clone()))
        .add_service(GrpcControllerServer::new(go_plugin.clone()))
        .add_service(GrpcStdioServer::new(go_plugin.clone()))
        .add_service(GrpcBrokerServer::new(go_plugin))
        .serve_with_incoming_shutdown(incoming, shutdown.clone().cancelled_owned());
    let mut server = std::pin::pin!(server);
    tokio::select! {
        result = &mut server => result.map_err(io::Error::other),
        () = async { shutdown.cancelled().await; tokio::time::sleep(shutdown::GRACE_PERIOD).await } => Ok(()),
    }
}
