//! Sends requests, with retries and within rate limits.

use std::net::IpAddr;
use std::time::{Duration, SystemTime};

use backon::Retryable;
use bytes::Bytes;
use clouds::Error;
use clouds::backoff::backoff;
use error_causes::with_causes;
use http::{HeaderMap, Request, Response, Uri};
use http_body_util::{BodyExt, Limited};
use reqwest::Client;
use reqwest::redirect::Policy;
use tokio::sync::{Mutex, OnceCell, Semaphore};
use tokio::time::{Instant, sleep_until};

use crate::failure::Cause;
use crate::limits::Limits;

const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);
/// Timeout of one attempt, with its body.
const TIMEOUT: Duration = Duration::from_mins(2);
/// How long a request waits for the rate limit.
const THROTTLE_TIMEOUT: Duration = Duration::from_mins(15);
const MAX_CONCURRENT: usize = 10;
const MAX_RESPONSE_SIZE: usize = 32 << 20;

/// Called for each attempt, because a signature expires.
type BuildRequest<'a> = dyn Fn() -> Result<Request<Bytes>, Cause> + Sync + 'a;

/// Whether a request may be sent again if it is unknown whether it had an effect.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Repeat {
    /// A second request changes nothing more.
    Safe,
    /// A second request could create a second object.
    Unsafe,
}

/// An attempt that did not get a final response.
enum FailedAttempt {
    InvalidRequest(Cause),
    NoResponse(Cause),
    Throttled(Box<Response<Bytes>>),
    ServerError(Box<Response<Bytes>>),
}

/// Parses the URL in a setting. Requests contain secrets, so only those to this computer may be
/// without TLS.
pub fn endpoint(setting: &'static str, url: &str) -> Result<Uri, Error> {
    let is_loopback = |host: &str| {
        host == "localhost"
            || host
                .parse::<IpAddr>()
                .is_ok_and(|address| address.is_loopback())
    };
    let is_safe = |uri: &Uri| match uri.scheme_str() {
        Some("https") => true,
        Some("http") => uri.host().is_some_and(is_loopback),
        _ => false,
    };
    url.parse()
        .ok()
        .filter(is_safe)
        .ok_or_else(|| Error::Settings {
            setting,
            message: format!("`{url}` is not an `https://` URL."),
        })
}

/// The connections that all requests to a service share.
pub struct Sender {
    secure: OnceCell<Client>,
    /// The client for an [`endpoint`] without TLS.
    loopback: OnceCell<Client>,
    slots: Semaphore,
    limits: Limits,
    next_turn: Mutex<Instant>,
}

impl Sender {
    /// Returns a sender. Its first request connects.
    pub fn new(limits: Limits) -> Self {
        Self {
            secure: OnceCell::new(),
            loopback: OnceCell::new(),
            slots: Semaphore::new(MAX_CONCURRENT),
            limits,
            next_turn: Mutex::new(Instant::now()),
        }
    }

    /// Sends a request until it gets a final response, whatever its status. The error is a message.
    pub async fn send(
        &self,
        repeat: Repeat,
        request: &BuildRequest<'_>,
    ) -> Result<Response<Bytes>, String> {
        let started = Instant::now();
        let mut pauses = self.limits.pauses();
        let pause = move |failed: &FailedAttempt, throttled: Option<Duration>| match failed {
            FailedAttempt::Throttled(response) if started.elapsed() < THROTTLE_TIMEOUT => {
                let pause = throttled? + time_until_reset(response.headers(), SystemTime::now());
                tracing::info!(seconds = pause.as_secs(), "waiting for the rate limit");
                Some(pause)
            }
            FailedAttempt::NoResponse(_) | FailedAttempt::ServerError(_)
                if repeat == Repeat::Safe =>
            {
                pauses.next()
            }
            _ => None,
        };
        let attempt = || Box::pin(self.attempt(request));
        let result = attempt
            .retry(backoff(Duration::from_millis(200)))
            .adjust(pause)
            .await;
        result.or_else(|failed| match failed {
            FailedAttempt::Throttled(response) | FailedAttempt::ServerError(response) => {
                Ok(*response)
            }
            FailedAttempt::NoResponse(error) | FailedAttempt::InvalidRequest(error) => {
                Err(with_causes(&*error))
            }
        })
    }

    async fn wait_for_turn(&self) {
        if !self.limits.interval.is_zero() {
            let mut next_turn = self.next_turn.lock().await;
            sleep_until(*next_turn).await;
            *next_turn = Instant::now() + self.limits.interval;
        }
    }

    async fn attempt(&self, request: &BuildRequest<'_>) -> Result<Response<Bytes>, FailedAttempt> {
        self.wait_for_turn().await;
        let request = request().map_err(FailedAttempt::InvalidRequest)?;
        let (method, uri) = (request.method().clone(), request.uri().clone());
        let _slot = self.slots.acquire().await;
        let response = self.send_once(request).await;
        let status = response.as_ref().ok().map(|it| it.status().as_u16());
        tracing::debug!(%method, %uri, status, "sent a request");
        let response = response.map_err(FailedAttempt::NoResponse)?;
        match response.status().as_u16() {
            429 => Err(FailedAttempt::Throttled(response.into())),
            500..600 => Err(FailedAttempt::ServerError(response.into())),
            _ => Ok(response),
        }
    }

    async fn send_once(&self, request: Request<Bytes>) -> Result<Response<Bytes>, Cause> {
        let has_tls = request.uri().scheme_str() != Some("http");
        let client = if has_tls {
            &self.secure
        } else {
            &self.loopback
        }
        .get_or_try_init(|| client(has_tls))
        .await?;
        let (parts, body) = Response::from(client.execute(request.try_into()?).await?).into_parts();
        Ok(Response::from_parts(
            parts,
            Limited::new(body, MAX_RESPONSE_SIZE)
                .collect()
                .await?
                .to_bytes(),
        ))
    }
}

async fn client(has_tls: bool) -> Result<Client, Cause> {
    // reqwest needs a default crypto provider. An error means that one is already installed.
    let _ = rustls::crypto::aws_lc_rs::default_provider().install_default();
    let builder = Client::builder()
        .user_agent("terraform-provider-inferadb")
        .connect_timeout(CONNECT_TIMEOUT)
        .timeout(TIMEOUT);
    // A redirect would send user data elsewhere. Signatures include the header `host`, which HTTP/2
    // does not have.
    let builder = builder.redirect(Policy::none()).http1_only();
    // Without TLS, a proxy would see the secrets.
    let builder = if has_tls {
        builder
    } else {
        builder.no_proxy().tls_certs_only([])
    };
    // Building the client blocks, because it reads the certificates of the operating system.
    Ok(tokio::task::spawn_blocking(|| builder.build()).await??)
}

/// Returns how long to wait for a rate limit: at most a minute, because clocks differ.
///
/// The limit per minute sends `retry-after`, and the limit per hour `ratelimit-reset`.
fn time_until_reset(headers: &HeaderMap, now: SystemTime) -> Duration {
    let seconds = |name: &str| {
        headers
            .get(name)?
            .to_str()
            .ok()?
            .parse()
            .ok()
            .map(Duration::from_secs)
    };
    let reset = || {
        seconds("ratelimit-reset")?.checked_sub(now.duration_since(SystemTime::UNIX_EPOCH).ok()?)
    };
    seconds("retry-after")
        .or_else(reset)
        .unwrap_or_default()
        .min(Duration::from_mins(1))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn secrets_leave_this_computer_only_with_tls() {
        for url in [
            "https://api.example.com",
            "http://127.0.0.1:80/spaces",
            "http://localhost",
        ] {
            assert!(endpoint("api_endpoint", url).is_ok(), "{url}");
        }
        for url in [
            "http://api.example.com",
            "http://127.0.0.1.example.com",
            "api.example.com",
            "",
        ] {
            assert!(endpoint("api_endpoint", url).is_err(), "{url}");
        }
    }

    #[tokio::test]
    async fn concurrent_requests_take_turns() {
        let started = Instant::now();
        let sender = Sender::new(Limits {
            interval: Duration::from_millis(16),
            ..Limits::default()
        });
        let turn = || sender.wait_for_turn();
        tokio::join!(turn(), turn(), turn());
        assert!(started.elapsed() >= Duration::from_millis(32));
    }

    #[test]
    fn waits_as_long_as_the_headers_say() {
        let wait = |headers: &[(&str, u64)]| {
            let headers: HeaderMap = headers
                .iter()
                .map(|(name, value)| (name.parse().unwrap(), http::HeaderValue::from(*value)))
                .collect();
            time_until_reset(&headers, SystemTime::UNIX_EPOCH + Duration::from_secs(1000)).as_secs()
        };
        assert_eq!(wait(&[("retry-after", 7), ("ratelimit-reset", 4000)]), 7);
        assert_eq!(wait(&[("ratelimit-reset", 1020)]), 20);
        assert_eq!(wait(&[("ratelimit-reset", 4000)]), 60);
        assert_eq!(wait(&[("ratelimit-reset", 900)]), 0);
    }
}
