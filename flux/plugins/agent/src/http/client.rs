//! Requests.

use std::time::Duration;

use anyhow::{Result, ensure};
use reqwest::{Client, ClientBuilder, RequestBuilder, redirect};

/// More than a page of metrics.
const MAX_ANSWER_BYTES: usize = 64 << 10;
const PROBE_TIMEOUT: Duration = Duration::from_secs(4);

pub(crate) fn install_cryptography() {
    // It only fails if a provider is installed already.
    let _ = rustls::crypto::aws_lc_rs::default_provider().install_default();
}

pub(crate) fn builder() -> ClientBuilder {
    install_cryptography();
    Client::builder()
        .no_proxy()
        .redirect(redirect::Policy::none())
}

/// Each request has a new lookup and connection, or it would stay with a region that DNS has left.
fn probing() -> ClientBuilder {
    builder().timeout(PROBE_TIMEOUT).pool_max_idle_per_host(0)
}

/// A headless Service can still have the address of a lost pod. This leaves time for the next pod.
fn probing_pods() -> ClientBuilder {
    probing().connect_timeout(PROBE_TIMEOUT / 2)
}

/// Returns a client for short requests to pods.
pub(crate) fn cluster_client() -> Result<Client> {
    Ok(probing_pods().build()?)
}

/// Returns a client for short requests to the internet.
pub(crate) fn internet_client(verifies_certificates: bool) -> Result<Client> {
    let builder = probing().tls_danger_accept_invalid_certs(!verifies_certificates);
    Ok(builder.build()?)
}

/// Returns the text of a successful answer, without the space around it.
pub(crate) async fn fetch(request: RequestBuilder) -> Result<String> {
    let mut response = request.send().await?;
    let (status, url) = (response.status(), response.url().clone());
    ensure!(status.is_success(), "{url} answers with {status}");
    let mut body = Vec::new();
    while let Some(chunk) = response.chunk().await? {
        body.extend_from_slice(&chunk);
        ensure!(body.len() <= MAX_ANSWER_BYTES, "{url} answers too much");
    }
    Ok(String::from_utf8(body)?.trim().to_owned())
}

#[cfg(test)]
mod tests {
    use test_server::Response;

    use super::*;

    #[tokio::test]
    async fn a_lost_pod_does_not_hide_the_next_pod() {
        // A listener with a full backlog drops packets, as the address of a lost pod does.
        let socket = tokio::net::TcpSocket::new_v4().unwrap();
        socket.bind(([127, 0, 0, 1], 0).into()).unwrap();
        let listener = socket.listen(1).unwrap();
        let lost = listener.local_addr().unwrap();
        while std::net::TcpStream::connect_timeout(&lost, Duration::from_millis(500)).is_ok() {}

        let running = test_server::serve(|_| Response::new(200, "available"));
        let client = probing_pods().resolve_to_addrs("fdb-status", &[lost, running]);
        let request = client.build().unwrap().get("http://fdb-status");
        // Long enough for a busy machine, and shorter than the kernel's own timeout.
        let answer = fetch(request.timeout(Duration::from_secs(30))).await;
        assert_eq!(answer.unwrap(), "available");
    }
}
