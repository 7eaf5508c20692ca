//! The credentials with which Flux reads the repository.

use inferadb_terminal::error::{Error, Result};
use time::OffsetDateTime;

use super::deploy_key::DeployKey;
use super::expiry;
use crate::clients::process::blocking;
use crate::clients::remote;
use crate::output::prompt;
use crate::output::secret::Secret;

/// The scheme of the URL decides which kind Flux needs.
pub(crate) enum Credentials {
    Token { username: String, token: Secret },
    DeployKey(DeployKey),
}

/// Treats an empty variable as missing, because that is how CI systems pass a missing secret.
fn variable(name: &str) -> Option<String> {
    std::env::var(name).ok().filter(|value| !value.is_empty())
}

fn is_ssh(url: &str) -> bool {
    url.starts_with("ssh://")
}

fn noun(url: &str) -> &'static str {
    if is_ssh(url) { "key" } else { "token" }
}

/// Says how to pass the credentials for a URL.
pub(super) fn advice(url: &str) -> &'static str {
    if is_ssh(url) {
        "Set `GIT_PRIVATE_KEY` to a read-only deploy key, and `GIT_KNOWN_HOSTS` to the server's keys."
    } else {
        "Set `GIT_PASSWORD` to a read-only token."
    }
}

pub(super) fn unset_variables(url: &str) -> Vec<String> {
    let names: &[&str] = if is_ssh(url) {
        &["GIT_PRIVATE_KEY", "GIT_KNOWN_HOSTS"]
    } else {
        &["GIT_PASSWORD"]
    };
    let unset = names.iter().filter(|name| variable(name).is_none());
    unset.map(|name| (*name).to_owned()).collect()
}

pub(super) fn missing(url: &str) -> Error {
    Error::new(format!("Flux needs a {} to read {url}", noun(url))).next(advice(url))
}

impl Credentials {
    pub(super) fn from_variables(url: &str) -> Result<Option<Self>> {
        let secret = |name| variable(name).map(|value| Secret::from(value).conceal());
        if !is_ssh(url) {
            return Ok(secret("GIT_PASSWORD").map(Self::token));
        }
        match (secret("GIT_PRIVATE_KEY"), variable("GIT_KNOWN_HOSTS")) {
            (Some(key), Some(hosts)) => Ok(Some(Self::DeployKey(DeployKey::new(&key, hosts)))),
            (None, None) => Ok(None),
            _ => Err(Error::new("the credentials for SSH are incomplete").next(advice(url))),
        }
    }

    pub(super) async fn ask(url: &str) -> Result<Self> {
        if is_ssh(url) {
            return Err(missing(url));
        }
        let token = prompt::ask_secret(&format!("Token that can only read {url}")).await?;
        token.map(Self::token).ok_or_else(|| missing(url))
    }

    fn token(token: Secret) -> Self {
        let username = variable("GIT_USERNAME").unwrap_or_else(|| "git".to_owned());
        Self::Token { username, token }
    }

    /// Returns the data of the Secret of a `GitRepository`.
    pub(crate) fn secret_data(&self) -> [(&str, &str); 2] {
        match self {
            Self::Token { username, token } => {
                [("username", username), ("password", token.expose())]
            }
            Self::DeployKey(key) => key.files(),
        }
    }

    /// Returns when they expire, if the host says so.
    pub(crate) async fn expiry(&self, url: &str) -> Result<Option<OffsetDateTime>> {
        let Self::Token { token, .. } = self else {
            return Ok(None);
        };
        let (url, token) = (url.to_owned(), token.clone());
        blocking(move || Ok(expiry::of_token(&url, &token))).await
    }

    /// Returns the commit of a reference, if that exists. Fails if the credentials can push.
    pub(super) async fn read_commit(&self, url: &str, reference: &str) -> Result<Option<String>> {
        let (access, remedy) = match self {
            Self::Token { username, token } => (
                token_access(url, reference, username, token.clone()).await?,
                "Use a token that can only read, such as a fine-grained one with \"Contents: \
                 read-only\" on GitHub.",
            ),
            Self::DeployKey(key) => (
                key.access(url, reference).await?,
                "Use a deploy key without write access.",
            ),
        };
        if access.can_push {
            let noun = noun(url);
            return Err(Error::new(format!(
                "the {noun} can push to {url}, so one cluster could change all others"
            ))
            .next(remedy));
        }
        Ok(access.commit)
    }
}

async fn token_access(
    url: &str,
    reference: &str,
    username: &str,
    token: Secret,
) -> Result<remote::GitAccess> {
    let url = url.to_owned();
    let reference = reference.to_owned();
    let username = username.to_owned();
    blocking(move || {
        remote::git_access(&url, &reference, &username, token.expose())?.ok_or_else(|| {
            Error::new(format!("the token cannot read {url}")).next(
                "Set `GIT_PASSWORD` to a token that can, or correct `git_url` in the environment's \
                 file. For a deploy token of GitLab, also set `GIT_USERNAME`.",
            )
        })
    })
    .await
}
