//! A server on loopback that plays Helm repositories, OCI registries and Git servers. The first part
//! of a path is the real host.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::{Arc, Mutex};

use flate2::Compression;
use flate2::write::GzEncoder;
use serde_json::json;
use sha2::{Digest as _, Sha256};
use tempfile::NamedTempFile;
use test_server::{Request, Response, TlsServer, git};

const TOKEN: &str = "anonymous-token";

/// What the server answers for a path.
#[derive(Clone)]
pub enum Answer {
    /// HTTP 200.
    Content(Vec<u8>),
    /// HTTP 307, with a URL.
    Redirect(String),
    /// HTTP 401, with the URL for a token.
    Challenge(String),
    /// HTTP 503 once, and then the content.
    Unavailable(Vec<u8>),
    /// HTTP 200, with the URL of the next page.
    Page(Vec<u8>, String),
}

#[derive(Default)]
struct State {
    answers: BTreeMap<String, Answer>,
    /// Git repositories by path.
    repositories: BTreeMap<String, PathBuf>,
    /// The header `Authorization` that the paths with a prefix need.
    logins: BTreeMap<String, String>,
    requests: Vec<String>,
    /// The paths of the requests that had a password.
    with_password: Vec<String>,
}

/// Serves HTTPS until it is dropped.
pub struct Registry {
    /// Ends with `/`.
    pub url: String,
    /// Of the CA, in PEM format.
    pub certificate: NamedTempFile,
    state: Arc<Mutex<State>>,
    _server: TlsServer,
}

impl Registry {
    /// Starts an empty server on a free port.
    pub fn start() -> Self {
        let state = Arc::new(Mutex::new(State::default()));
        let shared = Arc::clone(&state);
        let server = TlsServer::start("127.0.0.1", move |request| {
            shared.lock().unwrap().answer(request)
        });
        let certificate = NamedTempFile::new().unwrap();
        std::fs::write(certificate.path(), &server.ca_certificate).unwrap();
        Registry {
            url: format!("https://{}/", server.address),
            certificate,
            state,
            _server: server,
        }
    }

    /// Makes the plugin download everything from this server.
    pub fn mirror_all_hosts(&self, command: &mut Command) {
        command.env("FLUX_INFERADB_MIRRORS", format!("https://={}", self.url));
        command
            .env("SSL_CERT_FILE", self.certificate.path())
            .env_remove("SSL_CERT_DIR");
        for name in ["ALL_PROXY", "HTTPS_PROXY", "HTTP_PROXY"] {
            command.env_remove(name).env_remove(name.to_lowercase());
        }
    }

    /// Sets the answer for a path.
    pub fn answer(&self, path: &str, answer: Answer) {
        self.state
            .lock()
            .unwrap()
            .answers
            .insert(path.to_owned(), answer);
    }

    /// Publishes a file.
    pub fn put(&self, path: &str, content: impl Into<Vec<u8>>) {
        self.answer(path, Answer::Content(content.into()));
    }

    /// Publishes a Git repository, with the commits that it has at the time of each request.
    pub fn put_repository(&self, path: &str, repository: &Path) {
        let repositories = &mut self.state.lock().unwrap().repositories;
        repositories.insert(path.to_owned(), repository.to_owned());
    }

    /// Refuses requests for the paths with a prefix unless they have this header `Authorization`.
    pub fn require_login(&self, prefix: &str, authorization: &str) {
        let logins = &mut self.state.lock().unwrap().logins;
        logins.insert(prefix.to_owned(), authorization.to_owned());
    }

    /// Publishes a chart as `helm push` does. Like real registries, this one redirects to another
    /// place for the content.
    pub fn push(&self, host: &str, repository: &str, tag: &str, chart: &[u8]) -> String {
        let layers = [
            (
                "application/vnd.cncf.helm.chart.provenance.v1.prov",
                &b""[..],
            ),
            ("application/vnd.cncf.helm.chart.content.v1.tar+gzip", chart),
        ];
        self.push_layers(host, repository, tag, &layers)
    }

    /// Publishes an artifact whose layers have these media types. Returns its digest.
    pub fn push_layers(
        &self,
        host: &str,
        repository: &str,
        tag: &str,
        layers: &[(&str, &[u8])],
    ) -> String {
        let publish = |(media_type, content): &(&str, &[u8])| {
            let digest = format!("sha256:{}", sha256(content));
            self.answer(
                &format!("{host}/v2/{repository}/blobs/{digest}"),
                Answer::Redirect(format!("{}storage/{digest}", self.url)),
            );
            self.put(&format!("storage/{digest}"), *content);
            json!({"mediaType": media_type, "digest": digest, "size": content.len()})
        };
        let layers: Vec<_> = layers.iter().map(publish).collect();
        let config = json!({"mediaType": "application/vnd.cncf.helm.config.v1+json", "digest": "sha256:0", "size": 0});
        let manifest = json!({"schemaVersion": 2, "config": config, "layers": layers}).to_string();
        let digest = format!("sha256:{}", sha256(manifest.as_bytes()));
        for reference in [tag, &digest] {
            self.put(
                &format!("{host}/v2/{repository}/manifests/{reference}"),
                manifest.clone(),
            );
        }
        digest
    }

    /// Returns the paths that were requested since the last call.
    pub fn take_requests(&self) -> Vec<String> {
        std::mem::take(&mut self.state.lock().unwrap().requests)
    }

    /// Returns the paths of the requests that had a password since the last call.
    pub fn take_requests_with_password(&self) -> Vec<String> {
        std::mem::take(&mut self.state.lock().unwrap().with_password)
    }
}

impl State {
    fn answer(&mut self, request: &Request) -> Response {
        let path = request.path.trim_start_matches('/');
        let authorization = request.header("authorization").unwrap_or_default();
        let accept = request.header("accept").unwrap_or_default();
        self.requests.push(path.to_owned());
        if authorization.starts_with("Basic ") {
            self.with_password.push(path.to_owned());
        }
        let challenge =
            |challenge: &str| Response::empty(401).with_header("www-authenticate", challenge);
        let mut logins = self.logins.iter();
        if logins.any(|(prefix, login)| path.starts_with(prefix) && login != authorization) {
            return challenge(r#"Basic realm="private""#);
        }
        for (url, repository) in &self.repositories {
            if let Some("/info/refs?service=git-upload-pack" | "/git-upload-pack") =
                path.strip_prefix(url)
            {
                return git::answer(repository, request);
            }
        }
        match self.answers.get(path).cloned() {
            _ if path == "auth.example.com/token?service=registry&scope=repository:any:pull" => {
                Response::json(200, &json!({"token": TOKEN}))
            }
            _ if path.contains(".io/v2/") && authorization != format!("Bearer {TOKEN}") => {
                challenge(
                    r#"Bearer realm="https://auth.example.com/token",service="registry",scope="repository:any:pull""#,
                )
            }
            // Registries only serve a manifest of a type that the client accepts.
            _ if path.contains("/manifests/") && !accept.contains("vnd.oci.image.manifest") => {
                Response::empty(404)
            }
            Some(Answer::Content(body)) => Response::new(200, body),
            Some(Answer::Page(body, next)) => {
                Response::new(200, body).with_header("link", &format!("<{next}>; rel=\"next\""))
            }
            Some(Answer::Redirect(url)) => Response::empty(307).with_header("location", &url),
            Some(Answer::Challenge(url)) => challenge(&format!("Bearer realm=\"{url}\"")),
            Some(Answer::Unavailable(body)) => {
                self.answers.insert(path.to_owned(), Answer::Content(body));
                Response::empty(503)
            }
            None => Response::empty(404),
        }
    }
}

/// Returns a digest in hexadecimal.
pub fn sha256(content: &[u8]) -> String {
    Sha256::digest(content)
        .iter()
        .fold(String::new(), |mut hex, byte| {
            write!(hex, "{byte:02x}").unwrap();
            hex
        })
}

/// Packages a chart. The paths of `files` are not checked, as `tar` would.
pub fn chart(name: &str, version: &str, files: &[(&str, &str)]) -> Vec<u8> {
    let metadata = format!("apiVersion: v2\nname: {name}\nversion: {version}\n");
    let defaults = [
        ("Chart.yaml", metadata.as_str()),
        ("values.yaml", "install: false\n"),
    ];
    archive(name, &[&defaults, files].concat())
}

/// Packs and compresses files below a folder, which can be `.`.
pub fn archive(folder: &str, files: &[(&str, &str)]) -> Vec<u8> {
    let mut archive = tar::Builder::new(GzEncoder::new(Vec::new(), Compression::fast()));
    for (path, content) in files {
        let path = format!("{folder}/{path}");
        let mut header = tar::Header::new_gnu();
        header.as_old_mut().name[..path.len()].copy_from_slice(path.as_bytes());
        header.set_size(content.len() as u64);
        header.set_mode(0o644);
        header.set_cksum();
        archive.append(&header, content.as_bytes()).unwrap();
    }
    archive.into_inner().unwrap().finish().unwrap()
}
