//! moto's responses to reads, until the next write. Most requests are polls and refreshes, and moto
//! needs milliseconds for each.
//!
//! moto's state does not depend on time. Delays and eventual consistency are added to its responses
//! later, so the cache does not hide them.

use std::collections::HashMap;
use std::sync::{Mutex, MutexGuard, PoisonError};

use bytes::Bytes;
use http::{Method, header};

use crate::wire::response::{AwsError, Response};

#[derive(Default)]
pub(super) struct Cache(Mutex<State>);

#[derive(Default)]
struct State {
    responses: HashMap<Key, Response>,
    /// Number of writes that have started.
    started: u64,
    /// Number of writes that moto has answered. If a client cancels a write, moto can still apply
    /// it later: nothing is cached after that.
    answered: u64,
}

/// Everything that decides the response to a read.
#[derive(PartialEq, Eq, Hash)]
struct Key {
    account: Bytes,
    /// Region and service, from the signature.
    scope: String,
    target: String,
    body: Bytes,
}

impl Cache {
    /// Returns the cached response, or that of `send`.
    pub(super) async fn respond<F>(
        &self,
        request: http::Request<Bytes>,
        send: impl FnOnce(http::Request<Bytes>) -> F,
    ) -> Result<Response, AwsError>
    where
        F: Future<Output = Result<Response, AwsError>>,
    {
        if !is_read(&request) {
            self.start_write();
            let response = send(request).await?;
            self.state().answered += 1;
            return Ok(response);
        }
        let Some(key) = key(&request) else {
            return send(request).await;
        };
        let answered = {
            let state = self.state();
            if let Some(response) = state.responses.get(&key) {
                return Ok(response.clone());
            }
            state.answered
        };
        let response = send(request).await?;
        let mut state = self.state();
        // No write ran at any time during the read.
        if state.started == answered {
            state.responses.insert(key, response.clone());
        }
        Ok(response)
    }

    fn start_write(&self) {
        let mut state = self.state();
        state.started += 1;
        state.responses.clear();
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn is_read(request: &http::Request<Bytes>) -> bool {
    if request.method() == Method::POST && request.uri() == "/" {
        let action = request
            .body()
            .split(|&byte| byte == b'&')
            .find_map(|pair| pair.strip_prefix(b"Action="));
        return action.is_some_and(|action| {
            ["Describe", "Get", "List"]
                .iter()
                .any(|verb| action.starts_with(verb.as_bytes()))
        });
    }
    [Method::GET, Method::HEAD].contains(request.method())
}

/// Returns `None` for reads that depend on other headers: those of STS and of S3's objects, and
/// those without a signature.
fn key(request: &http::Request<Bytes>) -> Option<Key> {
    let headers = request.headers();
    // `Credential=KEY/DATE/REGION/SERVICE/aws4_request`
    let mut parts = headers
        .get(header::AUTHORIZATION)?
        .to_str()
        .ok()?
        .split('/')
        .skip(2);
    let (region, service) = parts.next().zip(parts.next())?;
    if service == "sts" || (service == "s3" && request.uri().path().trim_matches('/').contains('/'))
    {
        return None;
    }
    Some(Key {
        account: Bytes::copy_from_slice(headers.get("x-moto-account-id")?.as_bytes()),
        scope: format!("{region}/{service}"),
        target: format!("{} {}", request.method(), request.uri()),
        body: request.body().clone(),
    })
}
