//! A client for the Kubernetes API of one cluster.

pub(crate) mod built_in;
mod exec;
pub mod kinds;
mod object;
mod session;
mod streams;

use std::sync::Arc;
use std::time::Duration;

use error_causes::root_cause;
use http::{Method, Request, StatusCode, header};
use http_body_util::BodyExt as _;
use inferadb_terminal::error::{Error, ErrorKind, Result};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ListMeta;
use kube::client::Body;
use serde::Deserialize;
use serde_json::{Value, json};
use time::OffsetDateTime;
use zeroize::Zeroizing;

use crate::clients::inventory::{Cluster, KubeconfigContext};
use crate::clients::provider::Provider;
use crate::output::duration::{format_time, short};
use crate::output::secret::Secret;
use crate::output::{excerpt, one_line};
use built_in::Pod;
pub(crate) use exec::Container;
pub use kinds::Kind;
pub use object::{Condition, Object};
use session::{Session, Source};

const REQUEST_TIMEOUT: Duration = Duration::from_secs(30);
const PAGE_SIZE: u32 = 500;
const FIELD_MANAGER: &str = "flux-inferadb";

/// The API of a cluster. Each request has a timeout, and credentials renew.
#[derive(Clone)]
pub struct Kubernetes {
    session: Arc<Session>,
    /// What the log calls the cluster.
    name: String,
    /// See [`Cluster::docker_network`].
    docker_network: Option<String>,
}

/// An answer with any status.
pub struct Response {
    /// The HTTP status.
    pub status: StatusCode,
    /// The body. Bytes that are not UTF-8 are replaced.
    pub body: Zeroizing<String>,
}

impl Kubernetes {
    /// Uses the cluster's context from `--kubeconfig`. Without one, it gets an admin's credentials
    /// with the user's credentials for the cloud.
    pub async fn connect(cluster: &Cluster) -> Result<Self> {
        let Some(context) = &cluster.kubeconfig else {
            let source = Source::Cloud(Provider::locate()?, Box::new(cluster.clone()));
            return Self::open(source, Some(cluster)).await;
        };
        let api = Self::open(Source::File(context.clone()), Some(cluster)).await?;
        // If the user has swapped two kubeconfigs, a command would empty the wrong database.
        let settings = api
            .get(kinds::CONFIG_MAP, Some("flux-system"), "cluster-settings")
            .await?;
        match settings
            .as_ref()
            .and_then(|settings| settings.text("/data/CLUSTER_NAME"))
        {
            Some(name) if name == cluster.name => Ok(api),
            name => Err(Error::new(format!(
                "the context `{}` of `{}` leads to {}, not to {}",
                context.name,
                context.file.display(),
                name.unwrap_or("a cluster without settings"),
                cluster.name
            ))
            .next("Correct `--kubeconfig`.")),
        }
    }

    /// Uses a context of the user, whichever cluster it leads to.
    pub(crate) async fn from_context(context: &KubeconfigContext) -> Result<Self> {
        Self::open(Source::File(context.clone()), None).await
    }

    /// Uses the context of a kubeconfig that the provider has issued.
    pub async fn from_kubeconfig(kubeconfig: &Secret) -> Result<Self> {
        Self::open(Source::Text(kubeconfig.clone()), None).await
    }

    async fn open(source: Source, cluster: Option<&Cluster>) -> Result<Self> {
        Ok(Self {
            session: Arc::new(Session::open(source).await?),
            name: cluster.map_or("cluster", |it| &it.name).to_owned(),
            docker_network: cluster.and_then(Cluster::docker_network),
        })
    }

    /// Returns the URL of the API.
    pub fn server(&self) -> &str {
        &self.session.server
    }

    /// Returns an object, or `None` if it or its kind does not exist.
    pub async fn get(
        &self,
        kind: Kind,
        namespace: Option<&str>,
        name: &str,
    ) -> Result<Option<Object>> {
        let path = format!("{}/{name}", kind.path(namespace));
        self.read(&path)
            .await?
            .map(|body| parse(&path, &body))
            .transpose()
    }

    /// Returns the objects in one or all namespaces. There are none of a kind that is not
    /// installed.
    pub async fn list(&self, kind: Kind, namespace: Option<&str>) -> Result<Vec<Object>> {
        self.list_where(kind, namespace, "").await
    }

    /// Like [`Kubernetes::list`], with a function of [`built_in`] that reads each object.
    pub(crate) async fn list_as<T>(
        &self,
        kind: Kind,
        namespace: Option<&str>,
        read: impl Fn(Object) -> Result<T>,
    ) -> Result<Vec<T>> {
        self.list(kind, namespace)
            .await?
            .into_iter()
            .map(read)
            .collect()
    }

    /// Returns the pods that have a label with this key and value.
    pub(crate) async fn pods_with(
        &self,
        namespace: Option<&str>,
        (key, value): (&str, &str),
    ) -> Result<Vec<Pod>> {
        let query = format!("labelSelector={key}%3D{value}");
        let pods = self.list_where(kinds::POD, namespace, &query).await?;
        pods.into_iter().map(Pod::read).collect()
    }

    /// Like [`Kubernetes::list`], with an encoded query such as `labelSelector=app%3Dweb`.
    pub async fn list_where(
        &self,
        kind: Kind,
        namespace: Option<&str>,
        query: &str,
    ) -> Result<Vec<Object>> {
        #[derive(Deserialize)]
        struct Page {
            metadata: ListMeta,
            // `items` can be null, but not missing. An answer without it must not pass for an empty
            // list.
            #[serde(deserialize_with = "Option::deserialize")]
            items: Option<Vec<Object>>,
        }
        let path = kind.path(namespace);
        let mut objects = Vec::new();
        let mut next = String::new();
        while let Some(body) = self
            .read(&format!("{path}?limit={PAGE_SIZE}&continue={next}&{query}"))
            .await?
        {
            let page: Page = parse(&path, &body)?;
            objects.extend(page.items.into_iter().flatten());
            match page.metadata.continue_.as_deref() {
                // The token is URL-safe Base64.
                Some(token) if !token.is_empty() => token.clone_into(&mut next),
                _ => break,
            }
        }
        Ok(objects)
    }

    /// Creates or updates an object with server-side apply, and takes over the fields that it sets.
    pub async fn apply(&self, kind: Kind, object: &Object) -> Result<Object> {
        let path = format!(
            "{}/{}?fieldManager={FIELD_MANAGER}&force=true",
            kind.path(object.namespace()),
            object.name()
        );
        self.write(
            Method::PATCH,
            &path,
            "application/apply-patch+yaml",
            &object.0,
        )
        .await
    }

    /// Changes an object with a JSON merge patch.
    pub async fn patch(
        &self,
        kind: Kind,
        namespace: Option<&str>,
        name: &str,
        patch: &Value,
    ) -> Result<Object> {
        let path = format!(
            "{}/{name}?fieldManager={FIELD_MANAGER}",
            kind.path(namespace)
        );
        self.write(Method::PATCH, &path, "application/merge-patch+json", patch)
            .await
    }

    /// Creates a namespace without labels, unless it exists.
    pub(crate) async fn create_namespace(&self, name: &str) -> Result<()> {
        let namespace =
            json!({ "apiVersion": "v1", "kind": "Namespace", "metadata": { "name": name } });
        self.apply(kinds::NAMESPACE, &Object(namespace))
            .await
            .map(drop)
    }

    /// Asks Flux to reconcile an object now. Returns what its `lastHandledReconcileAt` then
    /// becomes.
    pub(crate) async fn reconcile(
        &self,
        kind: Kind,
        namespace: &str,
        name: &str,
    ) -> Result<String> {
        let now = format_time(OffsetDateTime::now_utc());
        let patch =
            json!({ "metadata": { "annotations": { "reconcile.fluxcd.io/requestedAt": now } } });
        self.patch(kind, Some(namespace), name, &patch)
            .await
            .map(|_| now)
    }

    /// Returns the Git or OCI repository that a Kustomization reads, if it has one.
    pub(crate) async fn source_of(&self, kustomization: &Object) -> Result<Option<Object>> {
        let field = |name: &str| kustomization.text(&format!("/spec/sourceRef/{name}"));
        let kind = [kinds::GIT_REPOSITORY, kinds::OCI_REPOSITORY]
            .into_iter()
            .find(|kind| field("kind") == Some(kind.name));
        let Some((kind, name)) = kind.zip(field("name")) else {
            return Ok(None);
        };
        self.get(kind, field("namespace").or(kustomization.namespace()), name)
            .await
    }

    /// Deletes an object, if it exists.
    pub async fn delete(&self, kind: Kind, namespace: Option<&str>, name: &str) -> Result<()> {
        let path = format!("{}/{name}", kind.path(namespace));
        let response = self.send(Method::DELETE, &path, None).await?;
        if response.status == StatusCode::NOT_FOUND {
            Ok(())
        } else {
            check(&Method::DELETE, &path, response).map(drop)
        }
    }

    /// Returns the body at a path, or `None` for the status 404.
    pub async fn read(&self, path: &str) -> Result<Option<Zeroizing<String>>> {
        let response = self.send(Method::GET, path, None).await?;
        if response.status == StatusCode::NOT_FOUND {
            Ok(None)
        } else {
            check(&Method::GET, path, response).map(Some)
        }
    }

    /// Sends JSON, and returns the object in the answer.
    pub async fn write(
        &self,
        method: Method,
        path: &str,
        content_type: &str,
        body: &Value,
    ) -> Result<Object> {
        let response = self
            .send(method.clone(), path, Some((content_type, body)))
            .await?;
        parse(path, &check(&method, path, response)?)
    }

    /// Sends a request. It only fails if there is no answer.
    pub async fn send(
        &self,
        method: Method,
        path: &str,
        body: Option<(&str, &Value)>,
    ) -> Result<Response> {
        // Logged first, because a change can take effect without an answer.
        if method != Method::GET {
            let shown = body
                .filter(|_| !path.contains("/secrets"))
                .map(|(_, body)| excerpt(&body.to_string()));
            tracing::debug!(
                "{}: {method} {path} {}",
                self.name,
                shown.unwrap_or_default()
            );
        }
        let client = self.session.client().await;
        let mut response = self.exchange(&client, &method, path, body).await;
        // The API has not acted on a request that got the status 401, so any method can be
        // repeated.
        if response
            .as_ref()
            .is_ok_and(|response| response.status == StatusCode::UNAUTHORIZED)
        {
            let client = self.session.renew(&client).await?;
            response = self.exchange(&client, &method, path, body).await;
        }
        let outcome = response
            .as_ref()
            .map_or_else(Error::problem, |response| response.status.as_str());
        tracing::debug!("{}: {method} {path} -> {outcome}", self.name);
        response
    }

    async fn exchange(
        &self,
        client: &kube::Client,
        method: &Method,
        path: &str,
        body: Option<(&str, &Value)>,
    ) -> Result<Response> {
        let request = Request::builder().method(method).uri(path);
        let request = match body {
            Some((content_type, body)) => request
                .header(header::CONTENT_TYPE, content_type)
                .body(Body::from(body.to_string().into_bytes())),
            None => request.body(Body::empty()),
        };
        let request = request
            .map_err(|error| Error::new(format!("invalid request for `{path}`: {error}")))?;
        let exchange = async {
            let (head, body) = client.send(request).await?.into_parts();
            let body = body.collect().await?.to_bytes();
            Ok::<_, kube::Error>(Response {
                status: head.status,
                body: String::from_utf8_lossy(&body).into_owned().into(),
            })
        };
        let problem = match tokio::time::timeout(REQUEST_TIMEOUT, Box::pin(exchange)).await {
            Ok(Ok(response)) => return Ok(response),
            Ok(Err(error)) => format!("cannot reach {}: {}", self.server(), root_cause(&error)),
            Err(_) => format!(
                "{} did not answer within {}",
                self.server(),
                short(REQUEST_TIMEOUT)
            ),
        };
        let advice = unreachable_advice(self.docker_network.as_deref(), &problem);
        Err(Error::unreachable(problem).next(advice))
    }
}

/// Returns the next step if the API does not answer.
pub(crate) fn unreachable_advice(docker_network: Option<&str>, problem: &str) -> String {
    let Some(network) = docker_network else {
        return "Check that this machine is in the cluster's tailnet, or that its address may reach \
                the API."
            .to_owned();
    };
    let filter = format!("--all --filter network={network}");
    // Docker listens on the port while the container of the load balancer runs.
    if problem.contains("Connection refused") {
        format!(
            "The cluster's containers are stopped. Start them with `docker start $(docker ps \
             --quiet {filter})`."
        )
    } else {
        format!(
            "List the cluster's containers with `docker ps {filter}`. Start the stopped ones, or \
             read the log of a control-plane node with `docker logs`."
        )
    }
}

fn check(method: &Method, path: &str, response: Response) -> Result<Zeroizing<String>> {
    let Response { status, body } = response;
    if status.is_success() {
        return Ok(body);
    }
    let details: Value = serde_json::from_str(&body).unwrap_or_default();
    let message = one_line(details["message"].as_str().unwrap_or(&body), 400);
    let answer = format!("{}: {message}", status.as_u16());
    let kind = match status.as_u16() {
        401 | 403 => ErrorKind::Unauthorized,
        404 => ErrorKind::NotFound,
        409 => ErrorKind::Conflict,
        429 | 500.. => ErrorKind::Unreachable,
        _ => ErrorKind::Other,
    };
    let problem = format!("{method} {} answered {answer}", without_query(path));
    Err(Error::new(problem).with_kind(kind).with_answer(answer))
}

fn parse<T: serde::de::DeserializeOwned>(path: &str, body: &str) -> Result<T> {
    serde_json::from_str(body).map_err(|_| {
        Error::new(format!(
            "the answer for {} is not an object",
            without_query(path)
        ))
    })
}

fn without_query(path: &str) -> &str {
    path.split_once('?').map_or(path, |(path, _)| path)
}
