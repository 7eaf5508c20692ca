//! Tests the clients of the Talos and Kubernetes APIs, and the lifecycle procedures, with scripted
//! servers on localhost.
//!
//! The acceptance tests run the same code in the sandbox, which always behaves like real nodes. The
//! servers here can do what the sandbox must not do: return any response, close connections at any
//! time, and freeze them, as if the node had lost power.

#![allow(clippy::unwrap_used, clippy::panic, reason = "tests panic")]

mod admin_identity;
mod bootstrap;
mod certificate_authority;
mod client;
mod config;
mod drain;
mod etcd;
mod images;
mod kubelet;
mod kubernetes_api;
mod logs;
mod networks;
mod node;
mod progress;
mod removed_apis;
mod send;
mod snapshots;
mod static_pods;
mod upgrade;

use std::time::Duration;

use talos::{
    client::{Clients, Identity},
    kubernetes::KubernetesClient,
    lifecycle::{Operation, Progress},
};
use tokio::time::Instant;

use crate::{certificate_authority::CertificateAuthority, kubernetes_api::FakeKubernetesApi};

/// Returns an operation on nodes with certificates of this CA. There is no Kubernetes API.
fn node_operation<'a>(ca: &CertificateAuthority, progress: &'a Progress<'a>) -> Operation<'a> {
    let identity = ca.identity();
    let kubernetes = KubernetesClient::new("https://127.0.0.1:1", &identity).unwrap();
    operation(&identity, kubernetes, progress)
}

/// Returns an operation on a Kubernetes API. There are no Talos nodes.
fn kubernetes_operation<'a>(api: &FakeKubernetesApi, progress: &'a Progress<'a>) -> Operation<'a> {
    operation(
        &CertificateAuthority::new().identity(),
        api.client.clone(),
        progress,
    )
}

fn operation<'a>(
    identity: &Identity,
    kubernetes: KubernetesClient,
    progress: &'a Progress<'a>,
) -> Operation<'a> {
    let talos = Clients::new(identity).unwrap();
    // Longer than any test takes.
    let deadline = Instant::now() + Duration::from_secs(20);
    Operation {
        talos,
        kubernetes,
        deadline,
        drain_timeout: Duration::from_mins(1),
        progress,
        blocked: &|_| {},
    }
}

fn ignore_progress(_: &str) {}
