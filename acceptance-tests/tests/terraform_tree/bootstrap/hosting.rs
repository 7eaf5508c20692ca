//! A Git server, a public container registry and the product's releases, on one loopback port.

use std::collections::BTreeMap;
use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::{TcpListener, TcpStream};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use sandbox::cli_config::VERSION;

pub(super) const READ_TOKEN: &str = "planted-read-token";
pub(super) const WRITE_TOKEN: &str = "planted-write-token";
/// The only tag of the images in `example`.
pub(super) const TAG: &str = "v1.0.0";

/// Serves `origin.git`, `product` and `published` of a folder until the test ends, and returns the
/// address.
pub(super) fn start(folder: PathBuf) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap().to_string();
    std::thread::spawn(move || {
        for stream in listener.incoming().flatten() {
            let folder = folder.clone();
            std::thread::spawn(move || serve(&stream, &folder));
        }
    });
    address
}

fn serve(mut stream: &TcpStream, folder: &Path) -> Option<()> {
    let mut reader = BufReader::new(stream);
    // Flux first tries TLS with an insecure registry.
    if !reader.fill_buf().ok()?.first()?.is_ascii_uppercase() {
        return write!(stream, "HTTP/1.0 400 Bad Request\r\n\r\n").ok();
    }
    let head: Vec<String> = reader
        .by_ref()
        .lines()
        .map_while(Result::ok)
        .take_while(|line| !line.is_empty())
        .collect();
    let path = head.first()?.split(' ').nth(1)?;
    let headers = head.iter().filter_map(|line| line.split_once(": "));
    let headers: BTreeMap<String, &str> = headers
        .map(|(name, value)| (name.to_lowercase(), value))
        .collect();
    let mut body = vec![
        0;
        headers
            .get("content-length")
            .map_or(0, |length| length.parse().unwrap())
    ];
    reader.read_exact(&mut body).ok()?;
    let authorization = headers.get("authorization").copied().unwrap_or_default();
    let (status, header, body) = match path.strip_prefix("/deploy.git/") {
        Some(path) => git(&folder.join("origin.git"), path, authorization, &body),
        None if path.contains("/product") || path == "/v2/" => {
            product(folder, path, &body).unwrap_or_else(|| refusal(404))
        }
        None => registry(
            path,
            headers["host"],
            authorization,
            headers.get("accept").copied().unwrap_or_default(),
        ),
    };
    write!(
        stream,
        "HTTP/1.1 {status} \r\n{header}\r\ncontent-length: {}\r\nconnection: close\r\n\r\n",
        body.len()
    )
    .ok()?;
    stream.write_all(&body).ok()
}

fn refusal(status: u16) -> (u16, String, Vec<u8>) {
    (status, "content-type: text/plain".to_owned(), Vec::new())
}

/// Answers as GitHub does: 401 for an unknown token, and 403 for a push with one that can only
/// read.
fn git(repository: &Path, path: &str, authorization: &str, body: &[u8]) -> (u16, String, Vec<u8>) {
    let has =
        |token: &str| authorization == format!("Basic {}", STANDARD.encode(format!("git:{token}")));
    let service = path.trim_start_matches("info/refs?service=");
    match service {
        _ if !has(READ_TOKEN) && !has(WRITE_TOKEN) => return refusal(401),
        "git-receive-pack" if !has(WRITE_TOKEN) => return refusal(403),
        "git-receive-pack" | "git-upload-pack" => {}
        _ => return refusal(404),
    }
    smart_protocol(repository, path, body)
}

/// Anybody can read the product's repository, its downloads and its artifact.
fn product(folder: &Path, path: &str, body: &[u8]) -> Option<(u16, String, Vec<u8>)> {
    if let Some(path) = path.strip_prefix("/product.git/") {
        return path
            .ends_with("git-upload-pack")
            .then(|| smart_protocol(&folder.join("product"), path, body));
    }
    let read = |file: String| std::fs::read(folder.join("published").join(file)).ok();
    let blob = |digest: &str| read(format!("artifact/blobs/{}", digest.replace(':', "/")));
    let (place, name) = path.rsplit_once('/')?;
    let (kind, content) = match place {
        "/v2" => ("json".to_owned(), b"{}".into()),
        "/v2/product/blobs" => ("octet-stream".to_owned(), blob(name)?),
        "/v2/product/manifests" => (
            format!("vnd.oci.image.manifest.v1+json\r\ndocker-content-digest: {name}"),
            blob(name)?,
        ),
        _ if place.strip_prefix("/product/releases/download/v") == Some(VERSION) => {
            let file = read(format!("plugin/{name}")).or_else(|| read(format!("provider/{name}")));
            ("octet-stream".to_owned(), file?)
        }
        _ => return None,
    };
    Some((200, format!("content-type: application/{kind}"), content))
}

fn smart_protocol(repository: &Path, path: &str, body: &[u8]) -> (u16, String, Vec<u8>) {
    let service = path.trim_start_matches("info/refs?service=");
    let mut command = Command::new("git");
    command
        .args([service.trim_start_matches("git-"), "--stateless-rpc"])
        .stdin(Stdio::piped())
        .stdout(Stdio::piped());
    let (kind, start) = if service == path {
        ("result", String::new())
    } else {
        command.arg("--advertise-refs");
        (
            "advertisement",
            format!("{:04x}# service={service}\n0000", service.len() + 15),
        )
    };
    let mut child = command.arg(repository).spawn().unwrap();
    let _ = child.stdin.take().unwrap().write_all(body);
    let output = child.wait_with_output().unwrap().stdout;
    (
        200,
        format!("content-type: application/x-{service}-{kind}"),
        [start.into_bytes(), output].concat(),
    )
}

/// Answers as ghcr.io does: even public images need an anonymous token, and an index must be
/// accepted explicitly.
fn registry(path: &str, host: &str, authorization: &str, accept: &str) -> (u16, String, Vec<u8>) {
    let json = |text: &str| {
        (
            200,
            "content-type: application/json".to_owned(),
            text.into(),
        )
    };
    if let Some(scope) = path.strip_prefix("/token?scope=repository:") {
        return if scope.starts_with("example/") {
            json(r#"{"token":"anonymous"}"#)
        } else {
            refusal(403)
        };
    }
    let Some((name, tag)) = path
        .strip_prefix("/v2/")
        .and_then(|rest| rest.split_once("/manifests/"))
    else {
        return refusal(404);
    };
    if authorization != "Bearer anonymous" {
        let challenge = format!(
            "www-authenticate: Bearer \
             realm=\"http://{host}/token\",scope=\"repository:{name}:pull\""
        );
        return (401, challenge, Vec::new());
    }
    if tag == TAG && accept.contains("application/vnd.oci.image.index.v1+json") {
        json("{}")
    } else {
        refusal(404)
    }
}
