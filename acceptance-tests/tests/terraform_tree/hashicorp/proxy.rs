//! Passes Terraform's calls on to a provider, and hides the types that this repository does not use.
//!
//! Each Terraform command fetches and decodes the provider's schema. With more than a thousand
//! types, that takes most of its CPU time, and of the provider's.

use std::collections::{BTreeMap, BTreeSet};
use std::convert::Infallible;
use std::error::Error;
use std::fs;
use std::future::ready;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::LazyLock;
use std::time::Duration;

use http::{HeaderMap, HeaderValue, Request, Response};
use http_body_util::{BodyExt as _, Either, Full};
use hyper::body::{Body, Bytes, Incoming};
use hyper::client::conn::http2::{self as client, SendRequest};
use hyper::server::conn::http2 as server;
use hyper::service::service_fn;
use hyper_util::rt::{TokioExecutor, TokioIo};
use prost::Message;
use test_support::{cached, repository};
use tokio::net::{UnixListener, UnixStream};
use tokio::runtime::Handle;
use tokio::task::spawn_blocking;
use tokio::time::timeout;
use tokio_util::task::AbortOnDropHandle;

type Result<T> = std::result::Result<T, Box<dyn Error + Send + Sync>>;

const GET_SCHEMA: &str = "/tfplugin5.Provider/GetSchema";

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

/// Listens on the socket `address`, until the result is dropped. `provider` is the socket of the
/// running `program`.
pub(super) async fn start(
    address: &Path,
    provider: PathBuf,
    program: PathBuf,
) -> AbortOnDropHandle<()> {
    let schemas = without_unused_types(all_schemas(provider.clone(), program).await).unwrap();
    let listener = UnixListener::bind(address).unwrap();
    AbortOnDropHandle::new(tokio::spawn(async move {
        loop {
            let (terraform, _) = listener.accept().await.unwrap();
            // If a connection fails, Terraform says so, unless a test has killed it.
            tokio::spawn(serve(terraform, provider.clone(), schemas.clone()));
        }
    }))
}

/// Returns the provider's schemas, which are cached on disk until `program` changes. So most of its
/// processes never get [`GET_SCHEMA`], which `get_provider_schema_optional` allows.
async fn all_schemas(provider: PathBuf, program: PathBuf) -> Schemas {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join(program.file_name().unwrap());
    let read = move || {
        let file = folder.join("schemas");
        cached(&folder, &[program], |_| {
            let fetch = timeout(Duration::from_mins(5), fetch_schemas(&provider));
            let schemas = Handle::current().block_on(fetch).unwrap().unwrap();
            fs::write(&file, schemas.encode_to_vec()).unwrap();
        });
        Schemas::decode(fs::read(file).unwrap().as_slice()).unwrap()
    };
    spawn_blocking(read).await.unwrap()
}

async fn fetch_schemas(provider: &Path) -> Result<Schemas> {
    let (mut sender, _connection) = connect(provider).await?;
    let request = Request::post(format!("http://localhost{GET_SCHEMA}"))
        .header("content-type", "application/grpc")
        .body(Full::new(Bytes::from_static(&[0; PREFIX])))?;
    let response = sender.send_request(request).await?;
    let message = response.into_body().collect().await?.to_bytes();
    let schemas = Schemas::decode(message.get(PREFIX..).ok_or("the provider has no schema")?)?;
    match schemas.diagnostics.first() {
        Some(diagnostic) => Err(String::from_utf8_lossy(diagnostic).into()),
        None => Ok(schemas),
    }
}

/// Dropping the second result closes the connection, and the provider cancels its calls.
async fn connect<B>(provider: &Path) -> Result<(SendRequest<B>, impl Send + use<B>)>
where
    B: Body<Data = Bytes, Error: Error + Send + Sync> + Send + Unpin + 'static,
{
    let provider = TokioIo::new(UnixStream::connect(provider).await?);
    let (sender, connection) = client::handshake(TokioExecutor::new(), provider).await?;
    Ok((sender, AbortOnDropHandle::new(tokio::spawn(connection))))
}

async fn serve(terraform: UnixStream, provider: PathBuf, schemas: Bytes) -> Result<()> {
    let (sender, _connection) = connect(&provider).await?;
    let service = service_fn(|request| answer(request, sender.clone(), schemas.clone()));
    let server = server::Builder::new(TokioExecutor::new());
    let connection = server.serve_connection(TokioIo::new(terraform), service);
    Ok(connection.await?)
}

async fn answer(
    request: Request<Incoming>,
    mut provider: SendRequest<Incoming>,
    schemas: Bytes,
) -> Result<Response<Either<Incoming, impl Body<Data = Bytes, Error = Infallible>>>> {
    if request.uri().path() != GET_SCHEMA {
        return Ok(provider.send_request(request).await?.map(Either::Left));
    }
    let mut trailers = HeaderMap::new();
    trailers.insert("grpc-status", HeaderValue::from_static("0"));
    let body = Full::new(schemas).with_trailers(ready(Some(Ok(trailers))));
    let response = Response::builder().header("content-type", "application/grpc");
    Ok(response.body(Either::Right(body))?)
}

/// Returns the answer to [`GET_SCHEMA`].
fn without_unused_types(mut schemas: Schemas) -> Result<Bytes> {
    for types in [&mut schemas.resources, &mut schemas.data_sources] {
        types.retain(|name, _| USED_TYPES.contains(name));
    }
    let mut message = vec![0];
    message.extend(u32::try_from(schemas.encoded_len())?.to_be_bytes());
    schemas.encode(&mut message)?;
    Ok(message.into())
}
