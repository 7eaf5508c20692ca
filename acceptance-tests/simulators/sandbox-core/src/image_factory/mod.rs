//! A simulated Image Factory: schematics, lists of extensions, and disk images. Its API is in
//! `internal/frontend/http` of siderolabs/image-factory.

pub mod archive;
pub mod disk;
pub mod schematics;

use std::net::SocketAddr;

use bytes::Bytes;
use http::{Method, Request, Response, StatusCode, header};
use http_body_util::{BodyExt, Full};
use hyper::body::Incoming;
use hyper::service::service_fn;
use serde_json::json;
use tokio_util::sync::DropGuard;

use self::disk::{Disk, DiskImageSize};
use self::schematics::{EXTENSIONS, Schematics};
use crate::http_server;
use crate::ledger::{Answer, Ledger, Plane};
use crate::nodes::is_released;

/// Name of the service in the ledger.
const SERVICE: &str = "image-factory";

/// A running server. Stops when dropped.
pub struct ImageFactory {
    address: SocketAddr,
    _stop: DropGuard,
}

type Reply = Response<Full<Bytes>>;

/// Status and message of an error.
type Failure = (StatusCode, String);

impl ImageFactory {
    /// Starts the server on a free loopback port.
    pub async fn start(
        schematics: Schematics,
        size: DiskImageSize,
        ledger: Ledger,
    ) -> std::io::Result<Self> {
        let service =
            service_fn(move |request| handle(schematics.clone(), size, ledger.clone(), request));
        let (address, stop) = http_server::start(0, service).await?;
        Ok(Self {
            address,
            _stop: stop,
        })
    }

    /// Returns `127.0.0.1:PORT`.
    pub fn host(&self) -> String {
        self.address.to_string()
    }
}

/// Closes the connection without a response.
#[derive(Debug, thiserror::Error)]
#[error("the response is lost")]
struct Lost;

async fn handle(
    schematics: Schematics,
    size: DiskImageSize,
    ledger: Ledger,
    request: Request<Incoming>,
) -> Result<Reply, Lost> {
    let (parts, body) = request.into_parts();
    let body = body.collect().await.map_err(|_| Lost)?.to_bytes();
    let path = parts.uri.path().to_owned();
    let resource = path.split('/').nth(1).unwrap_or_default();
    let ticket = ledger.begin(
        Plane::Cloud,
        SERVICE,
        format!("{} /{resource}", parts.method),
        json!({ "Path": path }),
    );
    let response = match ticket.fault().await {
        Some(fault) => Err((StatusCode::SERVICE_UNAVAILABLE, fault.code().to_owned())),
        None => respond(&schematics, size, &parts.method, &path, &body),
    };
    match &response {
        Ok(_) => ticket.ok(),
        Err((status, _)) => ticket.failed(status.as_str()),
    }
    if ticket.answer().await == Answer::Lose {
        return Err(Lost);
    }
    Ok(response.unwrap_or_else(|(status, message)| {
        reply(status, "text/plain; charset=utf-8", format!("{message}\n"))
    }))
}

fn reply(status: StatusCode, content_type: &'static str, body: impl Into<Bytes>) -> Reply {
    let mut response = Response::new(Full::new(body.into()));
    *response.status_mut() = status;
    response.headers_mut().insert(
        header::CONTENT_TYPE,
        header::HeaderValue::from_static(content_type),
    );
    response
}

fn respond(
    schematics: &Schematics,
    size: DiskImageSize,
    method: &Method,
    path: &str,
    body: &[u8],
) -> Result<Reply, Failure> {
    let parts: Vec<&str> = path.trim_start_matches('/').split('/').collect();
    match (method.as_str(), parts.as_slice()) {
        ("POST", ["schematics"]) => {
            let (id, schematic) = schematics
                .create(body)
                .map_err(|message| (StatusCode::BAD_REQUEST, message))?;
            Ok(reply(
                StatusCode::CREATED,
                "application/json",
                json!({ "id": id, "schematic": schematic }).to_string(),
            ))
        }
        ("GET", ["schematics", id]) => match schematics.yaml(id) {
            Some(yaml) => Ok(reply(StatusCode::OK, "application/yaml", yaml)),
            None => Err((StatusCode::NOT_FOUND, "schematic not found".to_owned())),
        },
        ("GET", ["version", version, "extensions", "official"]) if is_released(version) => {
            let list: Vec<_> = EXTENSIONS
                .iter()
                .map(|name| json!({ "name": name, "ref": format!("ghcr.io/{name}:v1.0.0") }))
                .collect();
            Ok(reply(
                StatusCode::OK,
                "application/json",
                json!(list).to_string(),
            ))
        }
        ("GET", ["image", schematic, version, file]) => {
            image(schematics, size, schematic, version, file)?;
            // The real one redirects to its object storage, too.
            let mut response = reply(StatusCode::FOUND, "text/html", "");
            if let Ok(location) = format!("/storage/{schematic}/{version}/{file}").parse() {
                response.headers_mut().insert(header::LOCATION, location);
            }
            Ok(response)
        }
        ("GET", ["storage", schematic, version, file]) => {
            let disk = image(schematics, size, schematic, version, file)?;
            let compressed = if file.starts_with("gcp-") {
                archive::write(&disk, size)
            } else {
                disk.compressed()
            };
            let compressed = compressed
                .map_err(|error| (StatusCode::INTERNAL_SERVER_ERROR, error.to_string()))?;
            Ok(reply(
                StatusCode::OK,
                "application/octet-stream",
                compressed,
            ))
        }
        _ => Err((StatusCode::NOT_FOUND, "404 page not found".to_owned())),
    }
}

/// Checks that images with this schematic and version can be built.
pub fn check_image(schematics: &Schematics, schematic: &str, version: &str) -> Result<(), Failure> {
    let names = schematics.extensions(schematic).ok_or_else(|| {
        (
            StatusCode::NOT_FOUND,
            format!("schematic \"{schematic}\" not found"),
        )
    })?;
    if !is_released(version) {
        return Err((
            StatusCode::NOT_FOUND,
            format!("version {version} is not available"),
        ));
    }
    if let Some(unknown) = names
        .iter()
        .find(|name| !EXTENSIONS.contains(&name.as_str()))
    {
        let message = format!(
            "error enhancing profile from schematic: official extension {unknown:?} is not \
             available for Talos version {version}"
        );
        return Err((StatusCode::BAD_REQUEST, message));
    }
    Ok(())
}

fn image(
    schematics: &Schematics,
    size: DiskImageSize,
    schematic: &str,
    version: &str,
    file: &str,
) -> Result<Disk, Failure> {
    check_image(schematics, schematic, version)?;
    let formats = [("aws-", ".raw.xz"), ("gcp-", ".raw.tar.gz")];
    let architecture = formats
        .iter()
        .find_map(|(platform, format)| file.strip_circumfix(platform, format));
    match architecture.filter(|architecture| ["amd64", "arm64"].contains(architecture)) {
        Some(architecture) => Ok(Disk::new(version, schematic, architecture, size)),
        None => Err((
            StatusCode::BAD_REQUEST,
            format!("error parsing profile from path: invalid profile path: {file:?}"),
        )),
    }
}
