//! A server on loopback that plays Helm repositories, OCI registries and GitHub. The first part of
//! a path is the real host.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::io::{BufRead as _, BufReader, Read, Write};
use std::net::TcpListener;
use std::process::Command;
use std::sync::{Arc, Mutex};

use flate2::Compression;
use flate2::write::GzEncoder;
use rustls::pki_types::PrivateKeyDer;
use rustls::{ServerConfig, ServerConnection, StreamOwned};
use serde_json::json;
use sha2::{Digest as _, Sha256};
use tempfile::NamedTempFile;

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
}

#[derive(Default)]
struct State {
    answers: BTreeMap<String, Answer>,
    requests: Vec<String>,
}

/// Serves HTTPS until the test ends.
pub struct Registry {
    /// Ends with `/`.
    pub url: String,
    /// Self-signed, in PEM format.
    pub certificate: NamedTempFile,
    state: Arc<Mutex<State>>,
}

impl Registry {
    /// Starts an empty server on a free port.
    pub fn start() -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let identity = rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()]).unwrap();
        let key = PrivateKeyDer::Pkcs8(identity.signing_key.serialize_der().into());
        let config = Arc::new(
            ServerConfig::builder()
                .with_no_client_auth()
                .with_single_cert(vec![identity.cert.der().clone()], key)
                .unwrap(),
        );
        let url = format!("https://{}/", listener.local_addr().unwrap());
        let registry = Registry {
            url,
            certificate: NamedTempFile::new().unwrap(),
            state: Arc::default(),
        };
        std::fs::write(registry.certificate.path(), identity.cert.pem()).unwrap();
        let state = Arc::clone(&registry.state);
        std::thread::spawn(move || {
            for connection in listener.incoming() {
                let stream = StreamOwned::new(
                    ServerConnection::new(Arc::clone(&config)).unwrap(),
                    connection.unwrap(),
                );
                // A client that does not trust the certificate ends the connection.
                let _ = serve(stream, &state);
            }
        });
        registry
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

    /// Publishes a chart as `helm push` does. Like real registries, this one redirects to another
    /// place for the content.
    pub fn push(&self, host: &str, repository: &str, tag: &str, chart: &[u8]) -> String {
        let layer = format!("sha256:{}", sha256(chart));
        let config = json!({"mediaType": "application/vnd.cncf.helm.config.v1+json", "digest": "sha256:0", "size": 0});
        let manifest = json!({"schemaVersion": 2, "config": config, "layers": [
            {"mediaType": "application/vnd.cncf.helm.chart.provenance.v1.prov", "digest": "sha256:0", "size": 0},
            {"mediaType": "application/vnd.cncf.helm.chart.content.v1.tar+gzip", "digest": layer, "size": chart.len()},
        ]})
        .to_string();
        let digest = format!("sha256:{}", sha256(manifest.as_bytes()));
        for reference in [tag, &digest] {
            self.put(
                &format!("{host}/v2/{repository}/manifests/{reference}"),
                manifest.clone(),
            );
        }
        self.answer(
            &format!("{host}/v2/{repository}/blobs/{layer}"),
            Answer::Redirect(format!("{}storage/{layer}", self.url)),
        );
        self.put(&format!("storage/{layer}"), chart);
        digest
    }

    /// Returns the paths that were requested since the last call.
    pub fn take_requests(&self) -> Vec<String> {
        std::mem::take(&mut self.state.lock().unwrap().requests)
    }
}

fn serve(mut stream: impl Read + Write, state: &Mutex<State>) -> std::io::Result<()> {
    let lines = BufReader::new(&mut stream).lines().map_while(Result::ok);
    let head: Vec<String> = lines.take_while(|line| !line.is_empty()).collect();
    let path = head
        .first()
        .and_then(|line| line.split(' ').nth(1))
        .ok_or(std::io::ErrorKind::UnexpectedEof)?;
    let path = path.trim_start_matches('/');
    let header = |name: &str| {
        head.iter()
            .find_map(|line| line.strip_prefix(name))
            .unwrap_or_default()
    };
    let mut state = state.lock().unwrap();
    state.requests.push(path.to_owned());
    let (status, headers, body) = match state.answers.get(path).cloned() {
        _ if path == "auth.example.com/token?service=registry&scope=repository:any:pull" => (
            200,
            String::new(),
            json!({"token": TOKEN}).to_string().into_bytes(),
        ),
        _ if path.contains(".io/v2/") && header("authorization: Bearer ") != TOKEN => {
            let challenge = r#"Bearer realm="https://auth.example.com/token",service="registry",scope="repository:any:pull""#;
            (
                401,
                format!("WWW-Authenticate: {challenge}\r\n"),
                Vec::new(),
            )
        }
        // Registries only serve a manifest of a type that the client accepts.
        _ if path.contains("/manifests/")
            && !header("accept: ").contains("vnd.oci.image.manifest") =>
        {
            (404, String::new(), Vec::new())
        }
        Some(Answer::Content(content)) => (200, String::new(), content),
        Some(Answer::Redirect(url)) => (307, format!("Location: {url}\r\n"), Vec::new()),
        Some(Answer::Challenge(url)) => (
            401,
            format!("WWW-Authenticate: Bearer realm=\"{url}\"\r\n"),
            Vec::new(),
        ),
        Some(Answer::Unavailable(content)) => {
            state
                .answers
                .insert(path.to_owned(), Answer::Content(content));
            (503, String::new(), Vec::new())
        }
        None => (404, String::new(), Vec::new()),
    };
    write!(
        stream,
        "HTTP/1.1 {status} -\r\n{headers}Connection: close\r\nContent-Length: {}\r\n\r\n",
        body.len()
    )?;
    stream.write_all(&body)?;
    stream.flush()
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
    let mut archive = tar::Builder::new(GzEncoder::new(Vec::new(), Compression::fast()));
    for (path, content) in [
        ("Chart.yaml", metadata.as_str()),
        ("values.yaml", "install: false\n"),
    ]
    .iter()
    .chain(files)
    {
        let path = format!("{name}/{path}");
        let mut header = tar::Header::new_gnu();
        header.as_old_mut().name[..path.len()].copy_from_slice(path.as_bytes());
        header.set_size(content.len() as u64);
        header.set_mode(0o644);
        header.set_cksum();
        archive.append(&header, content.as_bytes()).unwrap();
    }
    archive.into_inner().unwrap().finish().unwrap()
}
