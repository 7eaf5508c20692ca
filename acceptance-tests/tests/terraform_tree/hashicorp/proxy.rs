//! Passes Terraform's calls on to a provider, and hides the types that this repository does not use.
//!
//! Each Terraform command fetches and decodes the provider's schema. With more than a thousand
//! types, that takes most of its CPU time, and of the provider's.

use std::collections::{BTreeMap, BTreeSet};
use std::convert::Infallible;
use std::error::Error;
use std::future::ready;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::{Arc, LazyLock};

use http::{HeaderMap, HeaderValue, Request, Response};
use http_body_util::{BodyExt as _, Either, Full};
use hyper::body::{Body, Bytes, Incoming};
use hyper::client::conn::http2::{self as client, SendRequest};
use hyper::server::conn::http2 as server;
use hyper::service::service_fn;
use hyper_util::rt::{TokioExecutor, TokioIo};
use prost::Message;
use test_support::repository;
use tokio::net::{UnixListener, UnixStream};
use tokio::sync::OnceCell;
use tokio_util::task::AbortOnDropHandle;

type Result<T> = std::result::Result<T, Box<dyn Error + Send + Sync>>;

/// A gRPC message starts with a flag for compression, and its length in four bytes.
const PREFIX: usize = 5;

/// The words in the repository that can be the name of a type.
static USED_TYPES: LazyLock<BTreeSet<String>> = LazyLock::new(|| {
    let output = Command::new("git")
        .args(["grep", "--untracked", "-hoE", "(aws|google)_[a-z0-9_]+"])
        .args(["--", "*.hcl", "*.md", "*.rs", "*.tf"])
        .current_dir(repository())
        .output()
        .unwrap();
    assert!(output.status.success(), "{output:?}");
    let words = String::from_utf8(output.stdout).unwrap();
    words.lines().map(str::to_owned).collect()
});

/// `GetProviderSchema.Response` of tfplugin5.proto, with the messages in it left encoded. It
/// leaves out list resources and actions.
#[derive(Message)]
struct Schemas {
    #[prost(bytes = "vec", optional, tag = "1")]
    provider: Option<Vec<u8>>,
    #[prost(btree_map = "string, bytes", tag = "2")]
    resources: BTreeMap<String, Vec<u8>>,
    #[prost(btree_map = "string, bytes", tag = "3")]
    data_sources: BTreeMap<String, Vec<u8>>,
    #[prost(bytes = "vec", repeated, tag = "4")]
    diagnostics: Vec<Vec<u8>>,
    #[prost(bytes = "vec", optional, tag = "5")]
    provider_meta: Option<Vec<u8>>,
    #[prost(bytes = "vec", optional, tag = "6")]
    server_capabilities: Option<Vec<u8>>,
    #[prost(btree_map = "string, bytes", tag = "7")]
    functions: BTreeMap<String, Vec<u8>>,
    #[prost(btree_map = "string, bytes", tag = "8")]
    ephemeral_resources: BTreeMap<String, Vec<u8>>,
}

/// Listens on the socket `address`, until the result is dropped.
pub(super) fn start(address: &Path, provider: PathBuf) -> AbortOnDropHandle<()> {
    let listener = UnixListener::bind(address).unwrap();
    let schemas = Arc::new(OnceCell::new());
    AbortOnDropHandle::new(tokio::spawn(async move {
        loop {
            let (terraform, _) = listener.accept().await.unwrap();
            // If a connection fails, Terraform says so, unless a test has killed it.
            tokio::spawn(serve(terraform, provider.clone(), Arc::clone(&schemas)));
        }
    }))
}

async fn serve(
    terraform: UnixStream,
    provider: PathBuf,
    schemas: Arc<OnceCell<Bytes>>,
) -> Result<()> {
    let provider = TokioIo::new(UnixStream::connect(provider).await?);
    let (sender, connection) = client::handshake(TokioExecutor::new(), provider).await?;
    // The provider cancels the calls of a Terraform that is gone.
    let _connection = AbortOnDropHandle::new(tokio::spawn(connection));
    let service = service_fn(|request| answer(request, sender.clone(), Arc::clone(&schemas)));
    let server = server::Builder::new(TokioExecutor::new());
    let connection = server.serve_connection(TokioIo::new(terraform), service);
    Ok(connection.await?)
}

async fn answer(
    request: Request<Incoming>,
    mut provider: SendRequest<Incoming>,
    schemas: Arc<OnceCell<Bytes>>,
) -> Result<Response<Either<Incoming, impl Body<Data = Bytes, Error = Infallible>>>> {
    if request.uri().path() != "/tfplugin5.Provider/GetSchema" {
        return Ok(provider.send_request(request).await?.map(Either::Left));
    }
    let fetch = || async move {
        let response = provider.send_request(request).await?;
        without_unused_types(&response.into_body().collect().await?.to_bytes())
    };
    let message = schemas.get_or_try_init(fetch).await?.clone();
    let mut trailers = HeaderMap::new();
    trailers.insert("grpc-status", HeaderValue::from_static("0"));
    let body = Full::new(message).with_trailers(ready(Some(Ok(trailers))));
    let response = Response::builder().header("content-type", "application/grpc");
    Ok(response.body(Either::Right(body))?)
}

fn without_unused_types(message: &[u8]) -> Result<Bytes> {
    let mut schemas = Schemas::decode(message.get(PREFIX..).ok_or("the provider has no schema")?)?;
    for types in [&mut schemas.resources, &mut schemas.data_sources] {
        types.retain(|name, _| USED_TYPES.contains(name));
    }
    let mut message = vec![0];
    message.extend(u32::try_from(schemas.encoded_len())?.to_be_bytes());
    schemas.encode(&mut message)?;
    Ok(message.into())
}
