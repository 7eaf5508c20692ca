//! Asks Git servers and container registries what a cluster will ask them, without the user's own credentials. All calls block.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;

use crate::error::Error;
use crate::schemas::{Client, api_url};

const IMAGE_TYPES: &str = "application/vnd.oci.image.index.v1+json, application/vnd.oci.image.manifest.v1+json, \
                           application/vnd.docker.distribution.manifest.list.v2+json, \
                           application/vnd.docker.distribution.manifest.v2+json";

/// Why a server gave no answer.
#[derive(Debug, thiserror::Error)]
pub enum RemoteError {
    /// There is no connection, or the server has a temporary problem.
    #[error("{0}")]
    Unreachable(String),
    /// Trying again does not help.
    #[error("{0}")]
    Failed(String),
}

impl From<Error> for RemoteError {
    fn from(error: Error) -> Self {
        match error {
            Error::Unreachable { url, why } => Self::Unreachable(format!("cannot reach {url}: {why}")),
            other => Self::Failed(other.to_string()),
        }
    }
}

/// Returns whether a status grants access.
fn is_granted(url: &str, status: u16) -> Result<bool, RemoteError> {
    match status {
        200 => Ok(true),
        429 | 500.. => Err(RemoteError::Unreachable(format!("{url} answered {status}"))),
        _ => Ok(false),
    }
}

/// Returns whether anybody can pull an image. As with Docker, only a registry on loopback has no TLS.
pub fn is_public_image(name: &str, tag: &str) -> Result<bool, RemoteError> {
    let scheme = if name.starts_with("127.0.0.1:") { "http" } else { "https" };
    let url = format!("{}/manifests/{tag}", api_url(&format!("{scheme}://{name}")).unwrap_or_default());
    match Client::new(&[])?.send_anonymously(&url, IMAGE_TYPES) {
        // Registries refuse a token for a private repository.
        Err(Error::Download { why, .. }) if why.starts_with("HTTP 40") => Ok(false),
        response => is_granted(&url, response?.status),
    }
}

/// What credentials can do in a Git repository.
#[derive(Debug)]
pub struct GitAccess {
    /// The commit of the requested reference, if that exists.
    pub commit: Option<String>,
    /// Whether the server would accept a push.
    pub can_push: bool,
}

/// Returns `None` if the credentials cannot read the repository: <https://git-scm.com/docs/http-protocol#_smart_clients>
pub fn git_access(url: &str, reference: &str, username: &str, password: &str) -> Result<Option<GitAccess>, RemoteError> {
    let (client, authorization) = (Client::new(&[])?, format!("Basic {}", STANDARD.encode(format!("{username}:{password}"))));
    let advertisement = |service: &str| {
        let response = client.send(&format!("{url}/info/refs?service={service}"), "*/*", Some(&authorization))?;
        let text = String::from_utf8_lossy(&response.body).into_owned();
        // A login page has the status 200 too.
        Ok::<_, RemoteError>(
            (is_granted(url, response.status)? && text.contains(&format!("# service={service}"))).then_some(text),
        )
    };
    let Some(references) = advertisement("git-upload-pack")? else { return Ok(None) };
    let commit = references.lines().find_map(|line| {
        let start = line.split('\0').next()?.strip_suffix(reference)?.strip_suffix(' ')?;
        start.get(start.len().checked_sub(40)?..).filter(|commit| commit.bytes().all(|byte| byte.is_ascii_hexdigit()))
    });
    Ok(Some(GitAccess { commit: commit.map(str::to_owned), can_push: advertisement("git-receive-pack")?.is_some() }))
}

/// Returns the IPv4 address from which AWS sees this machine's requests.
pub fn public_address() -> Option<std::net::Ipv4Addr> {
    String::from_utf8(Client::new(&[]).ok()?.get("https://checkip.amazonaws.com").ok()?).ok()?.trim().parse().ok()
}
