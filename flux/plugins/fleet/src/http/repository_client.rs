//! The client for URLs that a repository chooses. It reaches only public addresses and the servers
//! that the user names.

use std::collections::HashMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};

use reqwest::header::{CONTENT_TYPE, HeaderValue, USER_AGENT};
use reqwest::{Method, Url};

use super::access::Access;
use super::credentials::Credentials;
use super::resolver::Reach;
use super::transport::{Response, Servers};
use super::{Client, failed, request, successful};
use crate::error::{Error, Result};

/// Some servers speak Git's protocol only to clients with this name.
const GIT_AGENT: &str = concat!("git/2.0 (flux-inferadb ", env!("CARGO_PKG_VERSION"), ")");

/// All calls block.
pub(crate) struct RepositoryClient {
    client: Client,
    /// Prefixes of URLs with their replacements, the longest first.
    mirrors: Vec<(String, String)>,
    credentials: Credentials,
    /// The first failure of each server that does not answer. It is not asked again.
    unreachable: Mutex<HashMap<String, Error>>,
    received: AtomicU64,
    max_bytes: u64,
}

impl RepositoryClient {
    /// `max_bytes` is for all answers together.
    pub(crate) fn new(access: &Access, max_bytes: u64) -> Result<Self> {
        let is_url = |text: &str| text.starts_with("https://") || text.starts_with("http://");
        let parse = |mirror: &String| match mirror.split_once('=') {
            Some((from, to)) if is_url(from) && is_url(to) => Ok((from.to_owned(), to.to_owned())),
            _ => Err(Error::Usage(
                "invalid mirror: use the format https://HOST/=https://MIRROR/PATH/".to_owned(),
            )),
        };
        let mirrors = access.mirrors.iter().map(parse);
        let mut mirrors = mirrors.collect::<Result<Vec<_>>>()?;
        mirrors.sort_by_key(|(from, _)| std::cmp::Reverse(from.len()));
        let chosen = mirrors.iter().filter_map(|(_, to)| to.parse().ok());
        Ok(RepositoryClient {
            client: Client::with(Servers {
                chosen: chosen.collect(),
                allowed: access.allowed_hosts.clone(),
                others: Reach::Internet,
            })?,
            mirrors,
            credentials: Credentials::from_env()?,
            unreachable: Mutex::default(),
            received: AtomicU64::new(0),
            max_bytes,
        })
    }

    /// Downloads one of the media types in `accept`, and logs in if the server asks for it.
    pub(crate) fn get(&self, url: &str, accept: &str) -> Result<Response> {
        self.exchange(url, |mirrored| {
            let login = self.credentials.find(mirrored);
            let token_request = |challenger: &Url, realm: &str| {
                let realm = Url::parse(realm).map_err(|error| failed(url, &error.to_string()))?;
                let token_url = self.mirrored(realm.as_str());
                // The token goes to the challenging server, so a stranger must not get one from the
                // user's servers. A mirror can issue it for the mirror's password, and a private
                // server's token opens its network.
                let servers = &self.client.transport.servers;
                let is_foreign = Url::parse(&token_url).is_ok_and(|token_url| {
                    (servers.is_chosen(&token_url) && !servers.is_chosen(challenger))
                        || (servers.is_named(&token_url) && !servers.is_named(challenger))
                });
                if is_foreign {
                    return Err(failed(
                        url,
                        "the server asks for a token from a server of yours",
                    ));
                }
                // Send the login only if it is meant for both the registry and the token server.
                let has_login = (is_same_server(url, realm.as_str())
                    && is_same_server(mirrored, &token_url))
                    || is_same_server(mirrored, realm.as_str())
                    || self.credentials.find(&token_url).is_some();
                Ok((token_url, login.filter(|_| has_login)))
            };
            self.client
                .answer_challenge(mirrored, accept, login, token_request)
        })
    }

    /// Sends a request of Git's HTTP protocol. With a body, it is one for a pack.
    pub(crate) fn git(&self, url: &str, body: Option<Vec<u8>>) -> Result<Response> {
        self.exchange(url, |mirrored| {
            let mut request = request(mirrored, "*/*", self.credentials.find(mirrored))?;
            let agent = HeaderValue::from_static(GIT_AGENT);
            request.headers.insert(USER_AGENT, agent);
            if body.is_some() {
                let media_type = HeaderValue::from_static("application/x-git-upload-pack-request");
                request.headers.insert(CONTENT_TYPE, media_type);
                request.method = Method::POST;
                request.body = body;
            }
            self.client.execute(&request)
        })
    }

    /// Calls `send` with the URL of the mirror. Fails unless the answer is a success.
    fn exchange(&self, url: &str, send: impl FnOnce(&str) -> Result<Response>) -> Result<Response> {
        // Without `..`, the URL stays below the path of its mirror.
        let parsed = Url::parse(url).map_err(|error| failed(url, &error.to_string()))?;
        let server = parsed.origin().ascii_serialization();
        if let Some(error) = self.unreachable().get(&server) {
            return Err(error.duplicate());
        }
        if self.received.load(Ordering::Relaxed) > self.max_bytes {
            return Err(Error::Usage(format!(
                "the downloads are larger than {} MiB. Raise FLUX_INFERADB_CACHE_SIZE.",
                self.max_bytes >> 20
            )));
        }
        let url = self.mirrored(parsed.as_str());
        let response = send(&url).map_err(|error| match error {
            Error::Unreachable { .. } => self
                .unreachable()
                .entry(server)
                .or_insert(error)
                .duplicate(),
            other => other,
        })?;
        let size = response.body.len() as u64;
        self.received.fetch_add(size, Ordering::Relaxed);
        successful(&url, response)
    }

    fn unreachable(&self) -> MutexGuard<'_, HashMap<String, Error>> {
        self.unreachable
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
    }

    fn mirrored(&self, url: &str) -> String {
        let replace = |(from, to): &(String, String)| {
            let replaced = format!("{to}{}", url.strip_prefix(from)?);
            // The rest of the URL must not extend the mirror's host name, or the mirror's password
            // would go to another server.
            (!url.starts_with(to) && is_same_server(&replaced, to)).then_some(replaced)
        };
        let mirrored = self.mirrors.iter().find_map(replace);
        mirrored.unwrap_or_else(|| url.to_owned())
    }
}

fn is_same_server(one: &str, other: &str) -> bool {
    let origin = |url: &str| Url::parse(url).ok().map(|url| url.origin());
    origin(one).is_some_and(|one| Some(one) == origin(other))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_password_of_a_mirror_stays_with_it() {
        let mirror = "https://charts.example=https://me:hunter2@mirror.example".to_owned();
        let client = RepositoryClient::new(&Access::new(&[mirror], &[]), 0).unwrap();
        assert_eq!(
            client.mirrored("https://charts.example/a"),
            "https://me:hunter2@mirror.example/a"
        );
        for url in [
            "https://charts.example.evil.example/a",
            "https://charts.example@evil.example/a",
        ] {
            assert_eq!(client.mirrored(url), url);
        }
    }
}
