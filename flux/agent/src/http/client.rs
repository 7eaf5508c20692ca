//! Requests.

use std::time::Duration;

use anyhow::{Result, ensure};
use reqwest::{Client, ClientBuilder, RequestBuilder, redirect};

/// More than a page of metrics.
const MAX_ANSWER_BYTES: usize = 64 << 10;

pub(crate) fn builder() -> ClientBuilder {
    // It only fails if a provider is installed already.
    let _ = rustls::crypto::aws_lc_rs::default_provider().install_default();
    Client::builder()
        .no_proxy()
        .redirect(redirect::Policy::none())
}

/// Each request has a new lookup and connection, or it would stay with a region that DNS has left.
fn probing() -> ClientBuilder {
    builder()
        .timeout(Duration::from_secs(4))
        .pool_max_idle_per_host(0)
}

/// Returns a client for short requests to pods. A headless Service can still have the address of
/// a lost pod, so it leaves time for the next one.
pub(crate) fn cluster_client() -> Result<Client> {
    Ok(probing().connect_timeout(Duration::from_secs(2)).build()?)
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
