//! Downloads, with retries and limits. Proxies and certificate authorities come from the
//! environment. `RepositoryClient` adds what the URLs of a hostile repository need.

mod access;
mod credentials;
mod repository_client;
mod resolver;
mod transport;

use std::time::Duration;

use backon::{BlockingRetryable as _, ExponentialBuilder};
use error_causes::root_cause;
use oci_client::token_cache::RegistryToken;
use regex::Regex;
use reqwest::header::{ACCEPT, AUTHORIZATION, HeaderMap, HeaderValue};
use reqwest::{Method, Url};

use crate::error::{Error, Result};
pub(crate) use access::Access;
pub(crate) use credentials::Credentials;
pub(crate) use repository_client::RepositoryClient;
use resolver::{Reach, RefusedAddress};
use transport::{Cause, Request, Servers, Transport};
pub use transport::{Response, USER_AGENT, tls_config};

const RETRIES: ExponentialBuilder = ExponentialBuilder::new()
    .with_min_delay(Duration::from_millis(250))
    .with_factor(4.0)
    .with_max_times(2);

/// An HTTP client. All calls block.
pub struct Client {
    transport: Transport,
}

/// How an attempt failed.
enum Failure {
    /// The server answered that it has a temporary problem.
    Busy(Box<Response>),
    /// The connection was refused or lost.
    Connection(String),
    ConnectTimeout(String),
    /// Trying again does not help.
    Permanent(String),
}

impl From<Cause> for Failure {
    fn from(error: Cause) -> Self {
        let why = root_cause(&*error);
        if error_causes::chain(&*error).any(<dyn std::error::Error>::is::<RefusedAddress>) {
            return Self::Permanent(why);
        }
        if error_causes::chain(&*error).any(<dyn std::error::Error>::is::<rustls::Error>) {
            return Self::Permanent(format!(
                "{why}. To trust another certificate authority, set SSL_CERT_FILE."
            ));
        }
        match error_causes::chain(&*error).find_map(|cause| cause.downcast_ref::<reqwest::Error>())
        {
            Some(error) if error.is_timeout() && error.is_connect() => Self::ConnectTimeout(why),
            Some(error) if !error.is_timeout() && !error.is_builder() => Self::Connection(why),
            _ => Self::Permanent(why),
        }
    }
}

impl Client {
    /// Creates a client for any server that is not on this machine.
    pub fn new() -> Result<Self> {
        Self::for_server("")
    }

    /// Creates a client for a server that the user has chosen, which may be on this machine. Where
    /// it redirects to may not.
    pub fn for_server(url: &str) -> Result<Self> {
        Self::with(Servers {
            chosen: url.parse().into_iter().collect(),
            allowed: Vec::new(),
            others: Reach::PrivateNetworksToo,
        })
    }

    fn with(servers: Servers) -> Result<Self> {
        let transport = Transport::new(servers).map_err(|error| {
            Error::Usage(format!(
                "cannot start an HTTP client: {}",
                root_cause(&*error)
            ))
        })?;
        Ok(Client { transport })
    }

    /// Downloads a file. If a registry asks for a token, requests an anonymous one.
    pub fn get(&self, url: &str) -> Result<Vec<u8>> {
        Ok(successful(url, self.send_to_registry(url, "*/*", None)?)?.body)
    }

    /// Returns the response with any status, after it has answered the registry's challenge.
    /// Without `authorization`, it requests an anonymous token.
    pub fn send_to_registry(
        &self,
        url: &str,
        accept: &str,
        authorization: Option<&str>,
    ) -> Result<Response> {
        self.answer_challenge(url, accept, authorization, |_, realm| {
            Ok((realm.to_owned(), authorization))
        })
    }

    /// `token_request` gets the URL that has answered, and the one that it names for tokens. It
    /// returns the URL to ask, and the authorization for it.
    fn answer_challenge<'a>(
        &self,
        url: &str,
        accept: &str,
        authorization: Option<&str>,
        token_request: impl FnOnce(&Url, &str) -> Result<(String, Option<&'a str>)>,
    ) -> Result<Response> {
        let response = self.send(url, accept, None)?;
        if response.status != 401 {
            return Ok(response);
        }
        let is_challenger =
            |url: &str| Url::parse(url).is_ok_and(|url| url.origin() == response.url.origin());
        let Some(realm) = token_url(response.header("www-authenticate")) else {
            return match authorization {
                Some(_) if is_challenger(url) => self.send(url, accept, authorization),
                _ => Ok(response),
            };
        };
        // The token goes to the challenging server. That must not be able to name an internal
        // endpoint that hands out credentials, such as a metadata service.
        if !realm.starts_with("https://") && !is_challenger(&realm) {
            return Err(failed(
                url,
                "the server asks for a token from another server without HTTPS",
            ));
        }
        let (token_url, login) = token_request(&response.url, &realm)?;
        // A server that the registry redirects to must not say where the password goes.
        let login = login.filter(|_| is_challenger(url));
        let answer = self.send(&token_url, "application/json", login)?;
        let (RegistryToken::Token { token }
        | RegistryToken::AccessToken {
            access_token: token,
        }) = serde_json::from_slice(&successful(&token_url, answer)?.body)
            .map_err(|_| failed(&token_url, "the answer contains no token"))?;
        let bearer = format!("Bearer {token}");
        self.send(response.url.as_str(), accept, Some(&bearer))
    }

    /// Returns the response with any status. Only the server in `url` gets `authorization`.
    pub fn send(&self, url: &str, accept: &str, authorization: Option<&str>) -> Result<Response> {
        self.execute(&request(url, accept, authorization)?)
    }

    /// Returns the response with any status.
    pub(crate) fn execute(&self, request: &Request<'_>) -> Result<Response> {
        let url = request.url;
        let attempt = || {
            tracing::debug!("{} {}", request.method, without_credentials(url));
            let response = self.transport.send(request)?;
            match response.status {
                429 | 500.. => Err(Failure::Busy(Box::new(response))),
                _ => Ok(response),
            }
        };
        attempt
            .retry(RETRIES)
            .when(|failure| matches!(failure, Failure::Busy(_) | Failure::Connection(_)))
            .call()
            .or_else(|failure| match failure {
                Failure::Busy(response) => Ok(*response),
                Failure::Connection(why) | Failure::ConnectTimeout(why) => {
                    Err(Error::Unreachable {
                        url: without_credentials(url),
                        why,
                    })
                }
                Failure::Permanent(why) => Err(failed(url, &why)),
            })
    }
}

/// Returns a request with the method GET.
pub(crate) fn request<'r>(
    url: &'r str,
    accept: &str,
    authorization: Option<&str>,
) -> Result<Request<'r>> {
    let header =
        |value: &str| HeaderValue::from_str(value).map_err(|error| failed(url, &error.to_string()));
    let mut headers = HeaderMap::from_iter([(ACCEPT, header(accept)?)]);
    if let Some(authorization) = authorization {
        headers.insert(AUTHORIZATION, header(authorization)?);
    }
    Ok(Request {
        method: Method::GET,
        url,
        headers,
        body: None,
    })
}

/// Returns the URL of an OCI repository in the API of its registry.
pub fn api_url(repository: &str) -> Option<String> {
    let (scheme, rest) = repository.split_once("://")?;
    let (host, path) = rest.split_once('/')?;
    let host = if host == "docker.io" {
        "registry-1.docker.io"
    } else {
        host
    };
    Some(format!("{scheme}://{host}/v2/{path}"))
}

fn successful(url: &str, response: Response) -> Result<Response> {
    match response.status {
        200 => Ok(response),
        status => Err(Error::HttpStatus {
            url: without_credentials(url),
            status,
        }),
    }
}

pub(crate) fn failed(url: &str, why: &str) -> Error {
    Error::Download {
        url: without_credentials(url),
        why: why.to_owned(),
    }
}

/// The URL of a mirror may contain a password.
pub(crate) fn without_credentials(url: &str) -> String {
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
