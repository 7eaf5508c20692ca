//! Downloads a small file, with the redirects, proxies and retries of the Image Factory's client.

use std::time::Duration;

use bytes::Bytes;

use crate::image_factory::{Error, http};

const TIMEOUT: Duration = Duration::from_mins(1);

/// A URL with TLS, or on this computer.
#[derive(Clone, Copy, Debug)]
pub struct Download<'a> {
    host: &'a str,
    path: &'a str,
}

impl<'a> Download<'a> {
    /// Returns `None` for other URLs.
    pub fn of(url: &'a str) -> Option<Self> {
        let (_, rest) = url.split_once("://")?;
        let (host, path) = rest.split_at(rest.find('/')?);
        (http::url(host, path) == url).then_some(Self { host, path })
    }

    /// Returns the file, or the cause of the failure.
    pub async fn get(self) -> Result<Bytes, String> {
        let file = http::get(self.host, self.path, TIMEOUT).await;
        file.map_err(|error| match error {
            Error::Unreachable { message, .. } | Error::Malformed { message, .. } => message,
            Error::Refused { status, .. } => format!("the server responded with status {status}"),
        })
    }
}
