//! Asks Git servers and container registries what a cluster will ask them, without the user's own
//! credentials. All calls block.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use inferadb_fleet::error::Error;
use inferadb_fleet::schemas::{Client, api_url};
use serde_json::Value as Json;

const IMAGE_TYPES: &str = "application/vnd.oci.image.index.v1+json, \
                           application/vnd.oci.image.manifest.v1+json, \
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
            Error::Unreachable { url, why } => {
                Self::Unreachable(format!("cannot reach {url}: {why}"))
            }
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

/// An image that anybody can pull.
#[derive(Debug)]
pub struct PublicImage {
    /// Its processors, such as `amd64`. Empty if the registry does not say.
    pub architectures: Vec<String>,
}

/// Returns `None` unless anybody can pull the image. As with Docker, only a registry on loopback
/// has no TLS.
pub fn public_image(name: &str, tag: &str) -> Result<Option<PublicImage>, RemoteError> {
    let scheme = if name.starts_with("127.0.0.1:") {
        "http"
    } else {
        "https"
    };
    let repository = api_url(&format!("{scheme}://{name}")).unwrap_or_default();
    let client = Client::for_server(&repository);
    let url = format!("{repository}/manifests/{tag}");
    let response = match client.send_anonymously(&url, IMAGE_TYPES) {
        // Registries refuse a token for a private repository.
        Err(Error::Download { why, .. }) if why.starts_with("HTTP 40") => return Ok(None),
        response => response?,
    };
    if !is_granted(&url, response.status)? {
        return Ok(None);
    }
    let parse = |body: &[u8]| serde_json::from_slice::<Json>(body).unwrap_or_default();
    let manifest = parse(&response.body);
    // An index lists its platforms. A single image has its own in its configuration.
    let config = manifest["config"]["digest"]
        .as_str()
        .and_then(|digest| client.get(&format!("{repository}/blobs/{digest}")).ok());
    let config = config.map(|body| parse(&body));
    let platforms = manifest["manifests"]
        .as_array()
        .into_iter()
        .flatten()
        .map(|image| &image["platform"])
        .chain(&config);
    // Attestations have the architecture `unknown`.
    let architectures = platforms
        .filter_map(|platform| platform["architecture"].as_str())
        .filter(|name| *name != "unknown");
    Ok(Some(PublicImage {
        architectures: architectures.map(str::to_owned).collect(),
    }))
}

/// What credentials can do in a Git repository.
#[derive(Debug)]
pub struct GitAccess {
    /// The commit of the requested reference, if that exists.
    pub commit: Option<String>,
    /// Whether the server would accept a push.
    pub can_push: bool,
}

/// Returns `None` if the credentials cannot read the repository:
/// <https://git-scm.com/docs/http-protocol#_smart_clients>
pub fn git_access(
    url: &str,
    reference: &str,
    username: &str,
    password: &str,
) -> Result<Option<GitAccess>, RemoteError> {
    let url = url.trim_end_matches('/');
    let client = Client::for_server(url);
    let authorization = format!(
        "Basic {}",
        STANDARD.encode(format!("{username}:{password}"))
    );
    let advertisement = |service: &str| {
        let response = client.send(
            &format!("{url}/info/refs?service={service}"),
            "*/*",
            Some(&authorization),
        )?;
        let text = String::from_utf8_lossy(&response.body).into_owned();
        // A login page has the status 200 too.
        Ok::<_, RemoteError>(
            (is_granted(url, response.status)? && text.contains(&format!("# service={service}")))
                .then_some(text),
        )
    };
    let Some(references) = advertisement("git-upload-pack")? else {
        return Ok(None);
    };
    let commit = references.lines().find_map(|line| {
        let start = line
            .split('\0')
            .next()?
            .strip_suffix(reference)?
            .strip_suffix(' ')?;
        start
            .get(start.len().checked_sub(40)?..)
            .filter(|commit| commit.bytes().all(|byte| byte.is_ascii_hexdigit()))
    });
    Ok(Some(GitAccess {
        commit: commit.map(str::to_owned),
        can_push: advertisement("git-receive-pack")?.is_some(),
    }))
}

/// Returns the IPv4 address from which AWS sees this machine's requests.
pub fn public_address() -> Option<std::net::Ipv4Addr> {
    String::from_utf8(
        Client::new(&[])
            .ok()?
            .get("https://checkip.amazonaws.com")
            .ok()?,
    )
    .ok()?
    .trim()
    .parse()
    .ok()
}

#[cfg(test)]
mod tests {
    use std::io::{BufRead as _, BufReader, Write as _};
    use std::net::TcpListener;

    use super::*;

    /// Answers each of these paths with its status line, headers and body, and returns the address.
    fn serve(answers: Vec<(&'static str, String)>) -> String {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = listener.local_addr().unwrap().to_string();
        std::thread::spawn(move || {
            for mut stream in listener.incoming().flatten() {
                let head: Vec<String> = BufReader::new(&stream)
                    .lines()
                    .map_while(Result::ok)
                    .take_while(|it| !it.is_empty())
                    .collect();
                let answer = answers
                    .iter()
                    .find(|(path, _)| head[0].split(' ').nth(1) == Some(path));
                let _ = write!(
                    stream,
                    "HTTP/1.0 {}",
                    answer.map_or("404 Not Found\r\n\r\n", |(_, answer)| answer)
                );
            }
        });
        address
    }

    fn ok(body: &str) -> String {
        format!("200 OK\r\n\r\n{body}")
    }

    #[test]
    fn reads_the_architectures_of_indexes_and_single_images() {
        let index = r#"{"manifests": [{"platform": {"architecture": "amd64"}}, {"platform": {"architecture": "unknown"}}]}"#;
        let registry = serve(vec![
            ("/v2/a/manifests/index", ok(index)),
            (
                "/v2/a/manifests/single",
                ok(r#"{"config": {"digest": "sha256:1"}}"#),
            ),
            ("/v2/a/blobs/sha256:1", ok(r#"{"architecture": "arm64"}"#)),
        ]);
        let read = |tag| {
            public_image(&format!("{registry}/a"), tag)
                .unwrap()
                .map(|image| image.architectures.join(" "))
        };
        assert_eq!(
            ["index", "single", "missing"].map(read),
            [Some("amd64".to_owned()), Some("arm64".to_owned()), None]
        );
    }

    #[test]
    fn only_the_server_that_the_user_names_may_be_local() {
        let commit = "a".repeat(40);
        let path = "/a.git/info/refs?service=git-upload-pack";
        let server = serve(vec![(
            path,
            ok(&format!(
                "001e# service=git-upload-pack\n0000003d{commit} refs/heads/main\n"
            )),
        )]);
        let access = |server: &str| {
            git_access(
                &format!("http://{server}/a.git/"),
                "refs/heads/main",
                "git",
                "token",
            )
        };
        assert_eq!(access(&server).unwrap().unwrap().commit, Some(commit));
        let redirects = serve(vec![(
            path,
            format!("302 Found\r\nlocation: http://{server}{path}\r\n\r\n"),
        )]);
        assert!(
            access(&redirects)
                .unwrap_err()
                .to_string()
                .contains("is a local address")
        );
    }
}
