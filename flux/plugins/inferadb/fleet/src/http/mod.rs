//! Anonymous downloads, with mirrors, retries and limits. Proxies and certificate authorities come
//! from the environment.

use std::sync::Arc;
use std::time::Duration;

use regex::Regex;
use serde_json::Value;
use ureq::config::RedirectAuthHeaders;
use ureq::http::Uri;
use ureq::tls::{Certificate, RootCerts, TlsConfig};
use ureq::unversioned::transport::DefaultConnector;
use ureq::{Agent, ResponseExt as _, Timeout};

use super::resolver::{RemoteOnly, is_same_server};
use crate::error::{Error, Result};

/// The largest Helm repositories have an index of about 30 MiB.
const MAX_BYTES: u64 = 100 << 20;
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(30);
const TOTAL_TIMEOUT: Duration = Duration::from_mins(5);
/// The pause before each retry.
const RETRIES: [Duration; 2] = [Duration::from_millis(250), Duration::from_secs(1)];

pub(crate) struct Client {
    agent: Agent,
    /// Prefixes of URLs with their replacements, the longest first.
    mirrors: Vec<(String, String)>,
}

pub(crate) struct Response {
    /// After redirects.
    url: String,
    pub(crate) status: u16,
    /// The header `WWW-Authenticate`.
    challenge: String,
    pub(crate) body: Vec<u8>,
}

impl Client {
    /// Creates a client. Each mirror has the format `PREFIX=REPLACEMENT`.
    pub(crate) fn new(mirrors: &[String]) -> Result<Self> {
        let is_url = |text: &str| text.starts_with("https://") || text.starts_with("http://");
        let parse = |mirror: &String| match mirror.split_once('=') {
            Some((from, to)) if is_url(from) && is_url(to) => Ok((from.to_owned(), to.to_owned())),
            _ => Err(Error::Usage(
                "invalid mirror: use the format https://HOST/=https://MIRROR/PATH/".to_owned(),
            )),
        };
        let mut mirrors = mirrors.iter().map(parse).collect::<Result<Vec<_>>>()?;
        mirrors.sort_by_key(|(from, _)| std::cmp::Reverse(from.len()));
        let servers = mirrors
            .iter()
            .filter_map(|(_, to)| to.parse().ok())
            .collect();
        Ok(Client {
            agent: Self::agent(servers),
            mirrors,
        })
    }

    /// Creates a client for a server that the user has chosen, which may be on this machine. Where
    /// it redirects to may not.
    pub(crate) fn for_server(url: &str) -> Self {
        Client {
            agent: Self::agent(url.parse().into_iter().collect()),
            mirrors: Vec::new(),
        }
    }

    /// Only the `chosen` servers can have local addresses.
    fn agent(chosen: Vec<Uri>) -> Agent {
        let roots = rustls_native_certs::load_native_certs().certs;
        let roots: Vec<_> = roots
            .iter()
            .map(|root| Certificate::from_der(root).to_owned())
            .collect();
        let tls = TlsConfig::builder()
            .root_certs(RootCerts::new_with_certs(&roots))
            .unversioned_rustls_crypto_provider(Arc::new(
                rustls::crypto::aws_lc_rs::default_provider(),
            ));
        let config = Agent::config_builder()
            .tls_config(tls.build())
            .user_agent(concat!("flux-inferadb/", env!("CARGO_PKG_VERSION")))
            .http_status_as_error(false)
            .redirect_auth_headers(RedirectAuthHeaders::SameHost)
            .timeout_resolve(Some(CONNECT_TIMEOUT))
            .timeout_connect(Some(CONNECT_TIMEOUT))
            .timeout_per_read(Some(RESPONSE_TIMEOUT))
            .timeout_global(Some(TOTAL_TIMEOUT));
        Agent::with_parts(
            config.build(),
            DefaultConnector::new(),
            RemoteOnly { mirrors: chosen },
        )
    }

    pub(crate) fn get(&self, url: &str) -> Result<Vec<u8>> {
        self.get_as(url, "*/*")
    }

    /// Downloads one of the media types in `accept`. If a registry asks for a token, requests an
    /// anonymous one.
    pub(super) fn get_as(&self, url: &str, accept: &str) -> Result<Vec<u8>> {
        let url = self.mirrored(url);
        body(&url, self.send_anonymously(&url, accept)?)
    }

    /// Returns the response with any status, after it has requested an anonymous token if
    /// necessary.
    pub(crate) fn send_anonymously(&self, url: &str, accept: &str) -> Result<Response> {
        let mut response = self.send(url, accept, None)?;
        if response.status == 401
            && let Some(token_url) = token_url(&response.challenge)
        {
            // The server gets the token, so it must not choose an internal one that hands out
            // credentials.
            let servers = [&token_url, &response.url].map(|url| url.parse::<Uri>().ok());
            if !token_url.starts_with("https://")
                && !matches!(&servers, [Some(one), Some(other)] if is_same_server(one, other))
            {
                return Err(failed(
                    url,
                    "the server asks for a token from another server without HTTPS",
                ));
            }
            let token_url = self.mirrored(&token_url);
            let answer = body(&token_url, self.send(&token_url, "application/json", None)?)?;
            let answer: Value = serde_json::from_slice(&answer).unwrap_or_default();
            let token = answer["token"].as_str().or(answer["access_token"].as_str());
            let token = token.ok_or_else(|| failed(&token_url, "the answer contains no token"))?;
            response = self.send(&response.url, accept, Some(&format!("Bearer {token}")))?;
        }
        Ok(response)
    }

    fn mirrored(&self, url: &str) -> String {
        let mut mirrors = self.mirrors.iter().filter(|(_, to)| !url.starts_with(to));
        mirrors
            .find_map(|(from, to)| Some(format!("{to}{}", url.strip_prefix(from)?)))
            .unwrap_or_else(|| url.to_owned())
    }

    pub(crate) fn send(
        &self,
        url: &str,
        accept: &str,
        authorization: Option<&str>,
    ) -> Result<Response> {
        let mut result = self.send_once(url, accept, authorization);
        for pause in RETRIES {
            match &result {
                Ok(Response {
                    status: 429 | 500..,
                    ..
                })
                | Err(ureq::Error::Io(_)) => std::thread::sleep(pause),
                _ => break,
            }
            result = self.send_once(url, accept, authorization);
        }
        result.map_err(|error| match error {
            ureq::Error::RequireHttpsOnly(_) => {
                failed(url, "the server redirects from HTTPS to HTTP")
            }
            ureq::Error::Other(why) => failed(url, &why.to_string()),
            // rustls reports certificates that it rejects in this way.
            ureq::Error::Io(error) if error.kind() == std::io::ErrorKind::InvalidData => failed(
                url,
                &format!("{error}. To trust another certificate authority, set SSL_CERT_FILE."),
            ),
            ureq::Error::Io(_)
            | ureq::Error::HostNotFound
            | ureq::Error::ConnectionFailed
            | ureq::Error::ConnectProxyFailed(_)
            | ureq::Error::Timeout(Timeout::Resolve | Timeout::Connect) => Error::Unreachable {
                url: without_credentials(url),
                why: error.to_string(),
            },
            other => failed(url, &other.to_string()),
        })
    }

    fn send_once(
        &self,
        url: &str,
        accept: &str,
        authorization: Option<&str>,
    ) -> std::result::Result<Response, ureq::Error> {
        let mut request = self.agent.get(url).header("accept", accept);
        if let Some(authorization) = authorization {
            request = request.header("authorization", authorization);
        }
        let mut response = request
            .config()
            .https_only(url.starts_with("https://"))
            .build()
            .call()?;
        let challenge = response
            .headers()
            .get("www-authenticate")
            .and_then(|value| value.to_str().ok());
        Ok(Response {
            url: response.get_uri().to_string(),
            status: response.status().as_u16(),
            challenge: challenge.unwrap_or_default().to_owned(),
            body: response
                .body_mut()
                .with_config()
                .limit(MAX_BYTES)
                .read_to_vec()?,
        })
    }
}

fn body(url: &str, response: Response) -> Result<Vec<u8>> {
    match response.status {
        200 => Ok(response.body),
        401 | 403 | 404 => Err(failed(
            url,
            &format!(
                "HTTP {}. Check that this version exists and is public.",
                response.status
            ),
        )),
        status => Err(failed(url, &format!("HTTP {status}. Try again later."))),
    }
}

pub(super) fn failed(url: &str, why: &str) -> Error {
    Error::Download {
        url: without_credentials(url),
        why: why.to_owned(),
    }
}

/// The URL of a mirror may contain a password.
fn without_credentials(url: &str) -> String {
    let Some((scheme, rest)) = url.split_once("://") else {
        return url.to_owned();
    };
    let authority = rest.split('/').next().unwrap_or_default();
    format!(
        "{scheme}://{}",
        authority
            .rfind('@')
            .and_then(|at| rest.get(at + 1..))
            .unwrap_or(rest)
    )
}

/// Returns where to get a token for a challenge:
/// <https://distribution.github.io/distribution/spec/auth/token/>
fn token_url(challenge: &str) -> Option<String> {
    let parameters = challenge
        .split_once(' ')
        .filter(|(scheme, _)| scheme.eq_ignore_ascii_case("bearer"))?
        .1;
    let pattern = Regex::new(r#"(\w+)="([^"]*)""#).ok()?;
    let parameters: Vec<[&str; 2]> = pattern
        .captures_iter(parameters)
        .map(|parameter| parameter.extract().1)
        .collect();
    let [_, realm] = parameters.iter().find(|[name, _]| *name == "realm")?;
    let query = parameters
        .iter()
        .filter(|[name, _]| matches!(*name, "service" | "scope"));
    let query: Vec<String> = query
        .map(|[name, value]| format!("{name}={}", value.replace(' ', "%20")))
        .collect();
    Some(format!(
        "{realm}{}{}",
        if realm.contains('?') { '&' } else { '?' },
        query.join("&")
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reads_the_challenges_of_registries() {
        let docker = r#"Bearer realm="https://auth.docker.io/token",service="registry.docker.io",scope="repository:a/b:pull,push""#;
        assert_eq!(
            token_url(docker).unwrap(),
            "https://auth.docker.io/token?service=registry.docker.io&scope=repository:a/b:pull,push"
        );
        assert_eq!(token_url(r#"Basic realm="https://example.com""#), None);
    }

    #[test]
    fn hides_passwords_in_urls() {
        assert_eq!(
            without_credentials("https://me:secret@example.com/a@b"),
            "https://example.com/a@b"
        );
        assert_eq!(
            without_credentials("https://example.com/a@b"),
            "https://example.com/a@b"
        );
    }
}
