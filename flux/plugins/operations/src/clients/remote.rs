//! Asks Git servers and container registries what a cluster will ask them, without the user's own
//! credentials. All calls block.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use inferadb_fleet::error::Error as FleetError;
use inferadb_fleet::http::{Client, api_url};
use inferadb_terminal::error::{Error, Result};
use oci_client::manifest::{self, OciImageIndex, OciManifest, Platform};
use sha2::{Digest as _, Sha256};

use crate::output::secret::Secret;

const IMAGE_TYPES: [&str; 4] = [
    manifest::OCI_IMAGE_INDEX_MEDIA_TYPE,
    manifest::OCI_IMAGE_MEDIA_TYPE,
    manifest::IMAGE_MANIFEST_LIST_MEDIA_TYPE,
    manifest::IMAGE_MANIFEST_MEDIA_TYPE,
];

fn unreachable(problem: String) -> Error {
    Error::unreachable(problem).next("Check the network and `HTTPS_PROXY`.")
}

fn request_error(error: FleetError) -> Error {
    match error {
        FleetError::Unreachable { url, why } => unreachable(format!("cannot reach {url}: {why}")),
        other => Error::new(other.to_string()),
    }
}

/// Returns whether a status grants access.
fn is_granted(url: &str, status: u16) -> Result<bool> {
    match status {
        200 => Ok(true),
        429 | 500.. => Err(unreachable(format!("{url} answered {status}"))),
        _ => Ok(false),
    }
}

/// Returns the value of the header `Authorization`.
pub(crate) fn basic_authorization(username: &str, password: &str) -> Secret {
    let credentials = Secret::from(format!("{username}:{password}"));
    let mut header = "Basic ".to_owned();
    STANDARD.encode_string(credentials.expose(), &mut header);
    header.into()
}

/// The repository of one image in a registry.
pub(crate) struct ImageRepository {
    url: String,
    client: Client,
    authorization: Option<Secret>,
}

impl ImageRepository {
    /// Returns the repository from which nodes pull a tag, and the manifest. Nodes ask the mirror
    /// first, without credentials. Returns `None` if the tag does not exist, or if the registry
    /// denies access.
    pub(crate) fn find(
        name: &str,
        tag: &str,
        mirror: Option<&str>,
        authorization: Option<Secret>,
    ) -> Result<Option<(Self, Vec<u8>)>> {
        if let Some(mirror) = mirror {
            let mirror = Self::new(mirror, None)?;
            if let Ok(Some(manifest)) = mirror.manifest(tag) {
                return Ok(Some((mirror, manifest)));
            }
        }
        let registry = Self::new(name, authorization)?;
        Ok(registry.manifest(tag)?.map(|manifest| (registry, manifest)))
    }

    /// As with Docker, only a registry on loopback has no TLS.
    fn new(name: &str, authorization: Option<Secret>) -> Result<Self> {
        let scheme = if name.starts_with("127.0.0.1:") {
            "http"
        } else {
            "https"
        };
        let url = api_url(&format!("{scheme}://{name}")).unwrap_or_default();
        let client = Client::for_server(&url).map_err(request_error)?;
        Ok(Self {
            url,
            client,
            authorization,
        })
    }

    fn get(&self, path: &str) -> Result<Option<Vec<u8>>> {
        let url = format!("{}/{path}", self.url);
        let authorization = self.authorization.as_ref().map(Secret::expose);
        let response =
            match self
                .client
                .send_to_registry(&url, &IMAGE_TYPES.join(", "), authorization)
            {
                // A registry can refuse to issue a token for a private repository. That means no
                // access.
                Err(FleetError::HttpStatus {
                    status: 400..=409, ..
                }) => return Ok(None),
                response => response.map_err(request_error)?,
            };
        Ok(is_granted(&url, response.status)?.then_some(response.body))
    }

    fn manifest(&self, tag: &str) -> Result<Option<Vec<u8>>> {
        self.get(&format!("manifests/{tag}"))
    }

    /// Returns an image's processors, such as `amd64`. Empty if the registry does not say.
    pub(crate) fn architectures(&self, manifest: &[u8]) -> Vec<String> {
        // An index lists its platforms. A single image has its own in its configuration.
        let platforms: Vec<Platform> = match serde_json::from_slice(manifest) {
            Ok(OciManifest::ImageIndex(index)) => index
                .manifests
                .into_iter()
                .filter_map(|image| image.platform)
                .collect(),
            Ok(OciManifest::Image(image)) => {
                let config = self.get(&format!("blobs/{}", image.config.digest));
                Vec::from_iter(
                    config
                        .ok()
                        .and_then(|body| serde_json::from_slice(&body?).ok()),
                )
            }
            Err(_) => Vec::new(),
        };
        // Attestations have the architecture `unknown`.
        platforms
            .iter()
            .map(|platform| platform.architecture.to_string())
            .filter(|name| name != "unknown")
            .collect()
    }

    /// Returns whether anything is attached to an image, as the signatures of cosign 3 are:
    /// <https://github.com/opencontainers/distribution-spec/blob/v1.1.0/spec.md#listing-referrers>
    pub(crate) fn has_referrers(&self, manifest: &[u8]) -> Result<bool> {
        let digest = hex::encode(Sha256::digest(manifest));
        let index = match self.get(&format!("referrers/sha256:{digest}"))? {
            None => self.manifest(&format!("sha256-{digest}"))?,
            index => index,
        };
        let index = index.and_then(|body| serde_json::from_slice::<OciImageIndex>(&body).ok());
        Ok(index.is_some_and(|index| !index.manifests.is_empty()))
    }
}

/// What credentials can do in a Git repository.
#[derive(Debug)]
pub(crate) struct GitAccess {
    /// The commit of the requested reference, if that exists.
    pub(crate) commit: Option<String>,
    /// Whether the server would accept a push.
    pub(crate) can_push: bool,
}

/// Returns `None` if the credentials cannot read the repository:
/// <https://git-scm.com/docs/http-protocol#_smart_clients>
pub(crate) fn git_access(
    url: &str,
    reference: &str,
    username: &str,
    password: &str,
) -> Result<Option<GitAccess>> {
    let url = url.trim_end_matches('/');
    let client = Client::for_server(url).map_err(request_error)?;
    let authorization = basic_authorization(username, password);
    let advertisement = |service: &str| {
        let response = client
            .send(
                &format!("{url}/info/refs?service={service}"),
                "*/*",
                Some(authorization.expose()),
            )
            .map_err(request_error)?;
        let text = String::from_utf8_lossy(&response.body).into_owned();
        // A login page has the status 200 too.
        Ok::<_, Error>(
            (is_granted(url, response.status)? && text.contains(&format!("# service={service}")))
                .then_some(text),
        )
    };
    let Some(references) = advertisement("git-upload-pack")? else {
        return Ok(None);
    };
    Ok(Some(GitAccess {
        commit: advertised_commit(&references, reference),
        can_push: advertisement("git-receive-pack")?.is_some(),
    }))
}

/// Returns the commit of a reference in what `git-upload-pack` sends first.
pub(crate) fn advertised_commit(references: &str, reference: &str) -> Option<String> {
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
    commit.map(str::to_owned)
}

/// Returns the IPv4 address from which AWS sees this machine's requests.
pub(crate) fn public_address() -> Option<std::net::Ipv4Addr> {
    String::from_utf8(
        Client::new()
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

    use serde_json::json;
    use test_server::Response;

    use super::*;

    /// Answers each of these paths with its body, and returns the address.
    fn serve(answers: Vec<(&'static str, String)>) -> String {
        let address = test_server::serve(move |request| {
            match answers.iter().find(|(path, _)| request.path == *path) {
                Some((_, body)) => Response::new(200, body.as_str()),
                None => Response::empty(404),
            }
        });
        address.to_string()
    }

    #[test]
    fn reads_the_architectures_of_indexes_and_single_images() {
        let platform = |name: &str| json!({"architecture": name, "os": "linux"});
        let blob = json!({"mediaType": "any", "digest": "sha256:1", "size": 1});
        let images = ["amd64", "unknown"].map(|name| {
            let mut image = blob.clone();
            image["platform"] = platform(name);
            image
        });
        let index = json!({"schemaVersion": 2, "manifests": images});
        let single = json!({"schemaVersion": 2, "config": blob, "layers": []});
        let registry = serve(vec![
            ("/v2/a/manifests/index", index.to_string()),
            ("/v2/a/manifests/single", single.to_string()),
            ("/v2/a/blobs/sha256:1", platform("arm64").to_string()),
        ]);
        let repository = ImageRepository::new(&format!("{registry}/a"), None).unwrap();
        let read = |tag| {
            Some(
                repository
                    .architectures(&repository.manifest(tag).unwrap()?)
                    .join(" "),
            )
        };
        assert_eq!(
            ["index", "single", "missing"].map(read),
            [Some("amd64".to_owned()), Some("arm64".to_owned()), None]
        );
    }

    #[test]
    fn images_are_checked_where_nodes_pull_them() {
        let tagged = |path, text: &str| serve(vec![(path, text.to_owned())]);
        let mirror = format!("{}/hub/a", tagged("/v2/hub/a/manifests/1", "mirror"));
        let registry = format!("{}/a", tagged("/v2/a/manifests/2", "registry"));
        for (name, tag, expected) in [
            ("127.0.0.1:1/a", "1", "mirror"),
            (&registry, "2", "registry"),
        ] {
            let found = ImageRepository::find(name, tag, Some(&mirror), None);
            let (_, manifest) = found.unwrap().unwrap();
            assert_eq!(manifest, expected.as_bytes());
        }
    }

    #[test]
    fn only_the_server_that_the_user_names_may_be_local() {
        let commit = "a".repeat(40);
        let path = "/a.git/info/refs?service=git-upload-pack";
        let server = serve(vec![(
            path,
            format!("001e# service=git-upload-pack\n0000003d{commit} refs/heads/main\n"),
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
        let redirects = test_server::serve(move |_| {
            Response::empty(302).with_header("location", &format!("http://{server}{path}"))
        });
        assert!(
            access(&redirects.to_string())
                .unwrap_err()
                .to_string()
                .contains("is a local address")
        );
    }
}
