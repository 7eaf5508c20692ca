//! The gRPC services that HashiCorp's go-plugin requires of every plugin: health, controller, stdio
//! and broker.

use std::pin::Pin;

use futures_util::{Stream, StreamExt, future, stream};
use tf_provider_protocol::health::health_check_response::ServingStatus;
use tf_provider_protocol::health::health_server::Health;
use tf_provider_protocol::health::{HealthCheckRequest, HealthCheckResponse};
use tf_provider_protocol::plugin::grpc_broker_server::GrpcBroker;
use tf_provider_protocol::plugin::grpc_controller_server::GrpcController;
use tf_provider_protocol::plugin::grpc_stdio_server::GrpcStdio;
use tf_provider_protocol::plugin::{ConnInfo, Empty, StdioData};
use tokio_util::sync::CancellationToken;
use tonic::{Request, Response, Status, Streaming};

/// Implements all four services.
#[derive(Clone)]
pub(super) struct GoPluginServices {
    shutdown: CancellationToken,
}

type MessageStream<T> = Pin<Box<dyn Stream<Item = Result<T, Status>> + Send>>;

/// The service name in go-plugin's health checks.
const SERVICE_NAME: &str = "plugin";

impl GoPluginServices {
    /// `shutdown` is cancelled by the client's shutdown request, and closes all streams.
    pub(super) fn new(shutdown: CancellationToken) -> Self {
        Self { shutdown }
    }

    /// Returns a stream that stays open without messages until the shutdown.
    fn idle_stream<T: Send + 'static>(
        &self,
    ) -> impl Stream<Item = Result<T, Status>> + Send + use<T> {
        stream::pending().take_until(self.shutdown.clone().cancelled_owned())
    }
}

#[tonic::async_trait]
impl Health for GoPluginServices {
    async fn check(
        &self,
        request: Request<HealthCheckRequest>,
    ) -> Result<Response<HealthCheckResponse>, Status> {
        let service = request.into_inner().service;
        if is_served(&service) {
            return Ok(Response::new(HealthCheckResponse {
                status: ServingStatus::Serving.into(),
            }));
        }
        Err(Status::not_found(format!("unknown service `{service}`")))
    }

    type WatchStream = MessageStream<HealthCheckResponse>;

    async fn watch(
        &self,
        request: Request<HealthCheckRequest>,
    ) -> Result<Response<Self::WatchStream>, Status> {
        let service = request.into_inner().service;
        let status = if is_served(&service) {
            ServingStatus::Serving
        } else {
            ServingStatus::ServiceUnknown
        };
        let first = stream::once(future::ready(Ok(HealthCheckResponse {
            status: status.into(),
        })));
        Ok(Response::new(Box::pin(first.chain(self.idle_stream()))))
    }
}

fn is_served(service: &str) -> bool {
    service.is_empty() || service == SERVICE_NAME
}

#[tonic::async_trait]
impl GrpcController for GoPluginServices {
    async fn shutdown(&self, _: Request<Empty>) -> Result<Response<Empty>, Status> {
        self.shutdown.cancel();
        Ok(Response::new(Empty {}))
    }
}

#[tonic::async_trait]
impl GrpcStdio for GoPluginServices {
    type StreamStdioStream = MessageStream<StdioData>;

    async fn stream_stdio(
        &self,
        _: Request<()>,
    ) -> Result<Response<Self::StreamStdioStream>, Status> {
        // The client reads the logs from the process's stderr. There is no other output.
        Ok(Response::new(Box::pin(self.idle_stream())))
    }
}

#[tonic::async_trait]
impl GrpcBroker for GoPluginServices {
    type StartStreamStream = MessageStream<ConnInfo>;

    async fn start_stream(
        &self,
        request: Request<Streaming<ConnInfo>>,
    ) -> Result<Response<Self::StartStreamStream>, Status> {
        // Terraform brokers no connections with providers, but expects the stream to stay open.
        let mut messages = request.into_inner();
        let shutdown = self.shutdown.clone();
        let until_closed = async move {
            let client_closed = async { while let Ok(Some(_)) = messages.message().await {} };
            tokio::select! {
                () = client_closed => {}
                () = shutdown.cancelled() => {}
            }
        };
        Ok(Response::new(Box::pin(
            stream::pending().take_until(until_closed),
        )))
    }
}
