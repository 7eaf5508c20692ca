//! A proxy for a Docker engine, which records calls and injects faults.
//!
//! The API has no action names, so the ledger contains the method and path without version and
//! names, such as `POST /containers/start`.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU8, Ordering};

use bytes::Bytes;
use http::{Method, Request, Response, StatusCode};
use http_body_util::combinators::BoxBody;
use http_body_util::{BodyExt, Empty, Full};
use hyper::body::{Body, Incoming};
use hyper::service::service_fn;
use hyper_util::rt::TokioIo;
use sandbox_core::Object;
use sandbox_core::ledger::{Answer, Audit, Fault, Ledger, Plane};
use serde_json::{Value as Json, json};
use tempfile::TempDir;
use tokio::net::{UnixListener, UnixStream};
use tokio_util::sync::{CancellationToken, DropGuard};

/// Service in the ledger.
pub const SERVICE: &str = "docker";
/// Label of all objects that the provider creates.
const ENVIRONMENT: &str = "inferadb.com/environment";
/// Label of volumes that store notes about other objects.
const MARK: &str = "inferadb.com/mark";
/// Label of containers that are nodes.
const ROLE: &str = "inferadb.com/role";
/// Last path segments that name an operation.
const VERBS: [&str; 10] = [
    "create", "json", "start", "stop", "kill", "archive", "logs", "rename", "unpause", "prune",
];

type Reply = Response<BoxBody<Bytes, hyper::Error>>;

/// Closes the connection without a response.
#[derive(Debug, thiserror::Error)]
#[error("the response is lost")]
struct Lost;

/// A proxy for an engine. Closes when dropped.
pub struct DockerEngine {
    engine: PathBuf,
    folder: TempDir,
    ledger: Ledger,
    /// Version of control groups in responses. 0 for the engine's own.
    cgroups: Arc<AtomicU8>,
    _stop: DropGuard,
    _audit: Audit,
}

impl DockerEngine {
    /// Starts a proxy for the engine at this socket.
    ///
    /// # Errors
    ///
    /// If the proxy cannot listen.
    pub fn open(engine: &Path, ledger: Ledger) -> io::Result<Self> {
        // The path of a Unix socket has at most 108 bytes.
        let folder = tempfile::Builder::new()
            .prefix("engine-")
            .tempdir_in("/tmp")?;
        let listener = UnixListener::bind(folder.path().join("docker.sock"))?;
        let stop = CancellationToken::new();
        let cgroups = Arc::<AtomicU8>::default();
        let target = Target {
            engine: Arc::from(engine),
            ledger: ledger.clone(),
            cgroups: Arc::clone(&cgroups),
        };
        tokio::spawn(serve(listener, target, stop.clone()));
        Ok(Self {
            engine: engine.to_owned(),
            folder,
            _audit: ledger.audit(),
            ledger,
            cgroups,
            _stop: stop.drop_guard(),
        })
    }

    /// Makes the engine report this version of control groups: 1 or 2. Simulated nodes run with
    /// both, real ones only with 2.
    pub fn report_cgroups(&self, version: u8) {
        self.cgroups.store(version, Ordering::Relaxed);
    }

    /// Returns the URL for `DOCKER_HOST`.
    pub fn host(&self) -> String {
        format!(
            "unix://{}",
            self.folder.path().join("docker.sock").display()
        )
    }

    /// Returns the ledger with the calls to this proxy.
    pub fn ledger(&self) -> &Ledger {
        &self.ledger
    }

    /// Returns all objects with the label of an environment, sorted by kind and ID. The kinds are
    /// `machine`, `container`, `volume`, `mark` and `network`.
    ///
    /// # Errors
    ///
    /// If the engine does not respond.
    pub async fn inventory(&self, environment: &str) -> io::Result<Vec<Object>> {
        let filter = json!({ "label": [format!("{ENVIRONMENT}={environment}")] }).to_string();
        let filter = filter.bytes().fold(String::new(), |mut encoded, byte| {
            let _ = write!(encoded, "%{byte:02X}");
            encoded
        });
        let containers = self
            .get(&format!("/containers/json?all=1&filters={filter}"))
            .await?;
        let volumes = self.get(&format!("/volumes?filters={filter}")).await?;
        let networks = self.get(&format!("/networks?filters={filter}")).await?;
        let mut objects: Vec<Object> = Vec::new();
        for container in list(&containers) {
            let kind = if container["Labels"].get(ROLE).is_some() {
                "machine"
            } else {
                "container"
            };
            let name = container["Names"][0]
                .as_str()
                .unwrap_or_default()
                .trim_start_matches('/');
            objects.push(object(kind, &container["Id"], name, container));
        }
        for volume in list(&volumes["Volumes"]) {
            let kind = if volume["Labels"].get(MARK).is_some() {
                "mark"
            } else {
                "volume"
            };
            objects.push(object(
                kind,
                &volume["Name"],
                volume["Name"].as_str().unwrap_or_default(),
                volume,
            ));
        }
        for network in list(&networks) {
            objects.push(object(
                "network",
                &network["Id"],
                network["Name"].as_str().unwrap_or_default(),
                network,
            ));
        }
        objects.sort();
        Ok(objects)
    }

    async fn get(&self, path: &str) -> io::Result<Json> {
        let request = Request::builder()
            .uri(path)
            .header("host", SERVICE)
            .body(Empty::<Bytes>::new());
        let response = forward(&self.engine, request.map_err(io::Error::other)?).await?;
        let status = response.status();
        let body = response
            .into_body()
            .collect()
            .await
            .map_err(io::Error::other)?
            .to_bytes();
        if status != StatusCode::OK {
            return Err(io::Error::other(format!(
                "{path}: {status}: {}",
                String::from_utf8_lossy(&body)
            )));
        }
        serde_json::from_slice(&body).map_err(io::Error::other)
    }
}

fn list(value: &Json) -> &[Json] {
    value.as_array().map_or(&[], Vec::as_slice)
}

fn object(kind: &str, id: &Json, name: &str, value: &Json) -> Object {
    let labels = value["Labels"].as_object();
    let tags: BTreeMap<String, String> = labels
        .into_iter()
        .flatten()
        .map(|(key, value)| (key.clone(), value.as_str().unwrap_or_default().to_owned()))
        .collect();
    Object {
        kind: kind.to_owned(),
        id: id.as_str().unwrap_or_default().to_owned(),
        name: name.to_owned(),
        tags,
        region: String::new(),
        account: String::new(),
    }
}

/// What a connection needs.
#[derive(Clone)]
struct Target {
    engine: Arc<Path>,
    ledger: Ledger,
    cgroups: Arc<AtomicU8>,
}

async fn serve(listener: UnixListener, target: Target, stop: CancellationToken) {
    loop {
        let accepted = tokio::select! {
            () = stop.cancelled() => return,
            accepted = listener.accept() => accepted,
        };
        let Ok((stream, _)) = accepted else { continue };
        let target = target.clone();
        let stop = stop.clone();
        tokio::spawn(async move {
            let service = service_fn(move |request| handle(target.clone(), request));
            let connection = hyper::server::conn::http1::Builder::new()
                .serve_connection(TokioIo::new(stream), service);
            tokio::select! {
                () = stop.cancelled() => {}
                // Also ends if the response is lost or the client disconnects, which the engine
                // notices.
                _ = connection => {}
            }
        });
    }
}

async fn handle(target: Target, request: Request<Incoming>) -> Result<Reply, Lost> {
    let action = action(request.method(), request.uri().path());
    let cgroups = target.cgroups.load(Ordering::Relaxed);
    let replaces_cgroups = action == "GET /info" && cgroups != 0;
    let ticket = target
        .ledger
        .begin(Plane::Cloud, SERVICE, action, detail(request.uri()));
    let response = match ticket.fault().await {
        Some(fault) => {
            ticket.failed(fault.code());
            fault_response(&fault)
        }
        None => match forward(&target.engine, request).await {
            Ok(response) => {
                let status = response.status();
                if status.is_client_error() || status.is_server_error() {
                    ticket.failed(status.as_str());
                } else {
                    ticket.ok();
                }
                if replaces_cgroups {
                    with_cgroups(response, cgroups).await?
                } else {
                    response.map(BodyExt::boxed)
                }
            }
            Err(error) => {
                ticket.failed("the engine does not respond");
                error_response(StatusCode::BAD_GATEWAY, &error.to_string())
            }
        },
    };
    match ticket.answer().await {
        Answer::Send => Ok(response),
        Answer::Lose => Err(Lost),
    }
}

async fn forward<B>(engine: &Path, request: Request<B>) -> io::Result<Response<Incoming>>
where
    B: Body + Send + 'static,
    B::Data: Send,
    B::Error: Into<Box<dyn std::error::Error + Send + Sync>>,
{
    let stream = UnixStream::connect(engine).await?;
    let (mut sender, connection) = hyper::client::conn::http1::handshake(TokioIo::new(stream))
        .await
        .map_err(io::Error::other)?;
    tokio::spawn(connection);
    sender.send_request(request).await.map_err(io::Error::other)
}

/// Replaces the version of control groups in the response to `GET /info`.
async fn with_cgroups(response: Response<Incoming>, version: u8) -> Result<Reply, Lost> {
    let (mut parts, body) = response.into_parts();
    let body = body.collect().await.map_err(|_| Lost)?.to_bytes();
    let mut info: Json = serde_json::from_slice(&body).map_err(|_| Lost)?;
    info["CgroupVersion"] = version.to_string().into();
    parts.headers.remove(http::header::CONTENT_LENGTH);
    parts.headers.remove(http::header::TRANSFER_ENCODING);
    let body = Full::new(Bytes::from(info.to_string())).map_err(|never| match never {});
    Ok(Response::from_parts(parts, body.boxed()))
}

fn fault_response(fault: &Fault) -> Reply {
    match fault {
        Fault::Throttle => error_response(StatusCode::TOO_MANY_REQUESTS, "too many requests"),
        Fault::ServerError => {
            error_response(StatusCode::INTERNAL_SERVER_ERROR, "the engine failed")
        }
        Fault::Refuse { code, message } => {
            let status = code
                .parse()
                .ok()
                .and_then(|code| StatusCode::from_u16(code).ok());
            error_response(status.unwrap_or(StatusCode::INTERNAL_SERVER_ERROR), message)
        }
    }
}

/// Returns an error response like the engine's.
fn error_response(status: StatusCode, message: &str) -> Reply {
    let body = Full::new(Bytes::from(json!({ "message": message }).to_string()))
        .map_err(|never| match never {});
    let mut response = Response::new(body.boxed());
    *response.status_mut() = status;
    response.headers_mut().insert(
        http::header::CONTENT_TYPE,
        http::HeaderValue::from_static("application/json"),
    );
    response
}

/// Returns the method, the kind of object and the operation.
fn action(method: &Method, path: &str) -> String {
    let words: Vec<&str> = path.split('/').filter(|word| !word.is_empty()).collect();
    let words = match words.split_first() {
        Some((version, rest)) if version.starts_with('v') && version.contains('.') => rest,
        _ => &words,
    };
    let kind = words.first().copied().unwrap_or_default();
    match words
        .last()
        .filter(|last| words.len() > 1 && VERBS.contains(last))
    {
        Some(verb) => format!("{method} /{kind}/{verb}"),
        None => format!("{method} /{kind}"),
    }
}

/// Returns the path, and the name of a new object. Omits bodies, which contain secrets.
fn detail(uri: &http::Uri) -> Json {
    let named = uri
        .query()
        .and_then(|query| query.split('&').find_map(|pair| pair.strip_prefix("name=")));
    match named {
        Some(name) => json!({ "path": uri.path(), "name": name }),
        None => json!({ "path": uri.path() }),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn actions_contain_neither_version_nor_names() {
        let of = |method: Method, path: &str| action(&method, path);
        assert_eq!(of(Method::GET, "/v1.47/info"), "GET /info");
        assert_eq!(
            of(Method::POST, "/v1.47/containers/create"),
            "POST /containers/create"
        );
        assert_eq!(
            of(Method::POST, "/containers/0f5e/start"),
            "POST /containers/start"
        );
        assert_eq!(
            of(Method::DELETE, "/v1.47/containers/0f5e"),
            "DELETE /containers"
        );
        assert_eq!(
            of(Method::GET, "/v1.47/images/tests/talos:v1.13.9/json"),
            "GET /images/json"
        );
        assert_eq!(of(Method::GET, "/v1.47/volumes"), "GET /volumes");
    }
}
