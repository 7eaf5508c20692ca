//! A Kubernetes API server with one node and its pods.

use std::{
    collections::BTreeMap,
    convert::Infallible,
    sync::{Arc, Mutex},
};

use bytes::Bytes;
use http::{Method, Request, Response, StatusCode};
use http_body_util::{BodyExt, Full};
use hyper::{body::Incoming, server::conn::http1, service::service_fn};
use hyper_util::rt::TokioIo;
use serde_json::{Value, json};
use talos::{client::Identity, kubernetes::KubernetesClient};
use tokio::{net::TcpListener, task::JoinHandle};
use tokio_rustls::TlsAcceptor;

use crate::certificate_authority::CertificateAuthority;

pub(crate) struct FakePod {
    pub(crate) name: &'static str,
    pub(crate) metadata: Value,
    /// How many of the next evictions a disruption budget blocks.
    pub(crate) blocked_evictions: usize,
}

impl FakePod {
    pub(crate) fn new(name: &'static str) -> Self {
        Self {
            name,
            metadata: json!({}),
            blocked_evictions: 0,
        }
    }
}

#[derive(Default)]
pub(crate) struct State {
    pub(crate) pods: Vec<FakePod>,
    /// The pods in `kube-system`.
    pub(crate) system_pods: Vec<Value>,
    pub(crate) cordoned: bool,
    /// Whether a user has cordoned it with `kubectl`.
    pub(crate) cordoned_by_user: bool,
    /// The annotations of the node.
    pub(crate) annotations: BTreeMap<String, String>,
    pub(crate) deleted: bool,
    /// The path and the query of each request, in order.
    pub(crate) requests: Vec<String>,
    /// The requests that change something, in order.
    pub(crate) changes: Vec<String>,
    /// The status codes of the next responses, the last one first.
    pub(crate) next_errors: Vec<u16>,
    /// The number of objects of an API that Kubernetes 1.32 has removed. `None` if the API is
    /// disabled.
    pub(crate) pod_scheduling_contexts: Option<usize>,
}

pub(crate) struct FakeKubernetesApi {
    pub(crate) url: String,
    pub(crate) client: KubernetesClient,
    pub(crate) state: Arc<Mutex<State>>,
    listener: JoinHandle<()>,
}

impl Drop for FakeKubernetesApi {
    fn drop(&mut self) {
        self.listener.abort();
    }
}

impl FakeKubernetesApi {
    pub(crate) async fn start(pods: Vec<FakePod>) -> Self {
        let ca = CertificateAuthority::new();
        Self::with_ca(&ca, &ca.identity(), pods).await
    }

    /// Starts a server with a certificate of this CA, and a client with this identity.
    pub(crate) async fn with_ca(
        ca: &CertificateAuthority,
        identity: &Identity,
        pods: Vec<FakePod>,
    ) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let server = format!("https://{}", listener.local_addr().unwrap());
        let state = Arc::new(Mutex::new(State {
            pods,
            ..Default::default()
        }));
        let tls = TlsAcceptor::from(ca.server_config());
        let listener = tokio::spawn({
            let state = Arc::clone(&state);
            async move {
                while let Ok((tcp, _)) = listener.accept().await {
                    let tls = tls.clone();
                    let state = Arc::clone(&state);
                    tokio::spawn(async move {
                        let Ok(stream) = tls.accept(tcp).await else {
                            return;
                        };
                        let service =
                            service_fn(move |request| respond(request, Arc::clone(&state)));
                        let _ = http1::Builder::new()
                            .serve_connection(TokioIo::new(stream), service)
                            .await;
                    });
                }
            }
        });
        let client = KubernetesClient::new(&server, identity).unwrap();
        Self {
            url: server,
            client,
            state,
            listener,
        }
    }
}

async fn respond(
    request: Request<Incoming>,
    state: Arc<Mutex<State>>,
) -> Result<Response<Full<Bytes>>, Infallible> {
    let method = request.method().clone();
    let path = request.uri().path().to_owned();
    let query = request.uri().query().unwrap_or_default().to_owned();
    let body = request
        .into_body()
        .collect()
        .await
        .map_or_default(http_body_util::Collected::to_bytes);
    let (code, object) = state.lock().unwrap().respond(&method, &path, &query, &body);
    let response = Response::builder()
        .status(StatusCode::from_u16(code).unwrap())
        .header("content-type", "application/json")
        .body(Full::from(object.to_string()))
        .unwrap();
    Ok(response)
}

fn error(code: u16, message: &str) -> (u16, Value) {
    (
        code,
        json!({ "kind": "Status", "apiVersion": "v1", "status": "Failure", "code": code, "message": message, "reason": "" }),
    )
}

impl State {
    fn respond(&mut self, method: &Method, path: &str, query: &str, body: &[u8]) -> (u16, Value) {
        self.requests.push(format!("{path}?{query}"));
        if let Some(code) = self.next_errors.pop() {
            return error(code, "error");
        }
        let segments: Vec<&str> = path.trim_matches('/').split('/').collect();
        match (method.as_str(), segments.as_slice()) {
            ("GET", ["readyz"]) => (200, json!("ok")),
            ("GET", ["version"]) => (200, version()),
            (_, ["api", "v1", "nodes", "worker"]) if self.deleted => {
                error(404, "nodes \"worker\" not found")
            }
            ("GET", ["api", "v1", "nodes", "worker"]) => (200, self.node()),
            ("GET", ["api", "v1", "nodes"]) => (
                200,
                json!({ "kind": "NodeList", "apiVersion": "v1", "metadata": {}, "items": [self.node()] }),
            ),
            ("PATCH", ["api", "v1", "nodes", "worker"]) => {
                let change: Value = serde_json::from_slice(body).unwrap();
                self.cordoned = change["spec"]["unschedulable"] == json!(true);
                for (name, value) in change["metadata"]["annotations"]
                    .as_object()
                    .into_iter()
                    .flatten()
                {
                    match value.as_str() {
                        Some(value) => self.annotations.insert(name.clone(), value.to_owned()),
                        None => self.annotations.remove(name),
                    };
                }
                self.changes.push(format!("cordoned {}", self.cordoned));
                (200, self.node())
            }
            ("DELETE", ["api", "v1", "nodes", "worker"]) => {
                let options: Value = serde_json::from_slice(body).unwrap();
                if options["preconditions"]["uid"]
                    .as_str()
                    .is_some_and(|uid| uid != "node-uid")
                {
                    return error(409, "the UID in the precondition does not match");
                }
                self.deleted = true;
                self.changes.push("deleted".to_owned());
                (200, self.node())
            }
            ("GET", ["api", "v1", "pods"]) if query.contains("spec.hostNetwork") => {
                (200, json!({ "metadata": {}, "items": self.system_pods }))
            }
            ("GET", ["api", "v1", "pods"]) => {
                assert!(query.contains("spec.nodeName%3Dworker"), "{query}");
                (200, self.list())
            }
            ("GET", ["api", "v1", "namespaces", "kube-system", "pods"]) => (
                200,
                json!({ "kind": "PodList", "apiVersion": "v1", "metadata": {}, "items": self.system_pods }),
            ),
            (
                "POST",
                [
                    "api",
                    "v1",
                    "namespaces",
                    "default",
                    "pods",
                    name,
                    "eviction",
                ],
            ) => self.evict(name),
            (
                "GET",
                [
                    "apis",
                    "resource.k8s.io",
                    "v1alpha3",
                    "podschedulingcontexts",
                ],
            ) => match self.pod_scheduling_contexts {
                Some(count) => (200, json!({ "items": vec![json!({}); count] })),
                None => error(404, "the server could not find the requested resource"),
            },
            _ => error(404, path),
        }
    }

    /// Cordons or uncordons the node as `kubectl` does, which leaves the annotations as they are.
    pub(crate) fn set_cordon_with_kubectl(&mut self, cordoned: bool) {
        self.cordoned = cordoned;
        self.cordoned_by_user = cordoned;
    }

    /// Returns which client has set which field.
    fn managed_fields(&self) -> Value {
        let annotations: Value = self
            .annotations
            .keys()
            .map(|name| (format!("f:{name}"), json!({})))
            .collect();
        let spec = |is_manager| {
            if self.cordoned && is_manager {
                json!({ "f:unschedulable": {} })
            } else {
                json!({})
            }
        };
        let entry = |manager: &str, fields: Value| json!({ "manager": manager, "operation": "Update", "apiVersion": "v1", "fieldsType": "FieldsV1", "fieldsV1": fields });
        json!([
            entry(
                "inferadb",
                json!({ "f:metadata": { "f:annotations": annotations }, "f:spec": spec(!self.cordoned_by_user) })
            ),
            entry("kubectl", json!({ "f:spec": spec(self.cordoned_by_user) })),
        ])
    }

    fn node(&self) -> Value {
        json!({
            "kind": "Node", "apiVersion": "v1",
            "metadata": {
                "name": "worker", "uid": "node-uid", "annotations": self.annotations, "managedFields": self.managed_fields(),
            },
            "spec": { "unschedulable": self.cordoned },
            "status": { "conditions": [{ "type": "Ready", "status": "True" }] },
        })
    }

    fn list(&self) -> Value {
        let items: Vec<Value> = self
            .pods
            .iter()
            .map(|pod| {
                let mut metadata = pod.metadata.clone();
                metadata["name"] = json!(pod.name);
                metadata["namespace"] = json!("default");
                metadata["uid"] = json!(format!("uid-of-{}", pod.name));
                json!({ "metadata": metadata, "spec": { "containers": [] }, "status": { "phase": "Running" } })
            })
            .collect();
        json!({ "kind": "PodList", "apiVersion": "v1", "metadata": {}, "items": items })
    }

    fn evict(&mut self, name: &str) -> (u16, Value) {
        self.changes.push(format!("evict {name}"));
        let Some(pod) = self.pods.iter_mut().find(|pod| pod.name == name) else {
            return error(404, "no such pod");
        };
        if pod.blocked_evictions > 0 {
            pod.blocked_evictions -= 1;
            return error(
                429,
                "Cannot evict pod as it would violate the pod's disruption budget.",
            );
        }
        self.pods.retain(|pod| pod.name != name);
        (
            201,
            json!({ "kind": "Status", "apiVersion": "v1", "status": "Success", "code": 201 }),
        )
    }
}

fn version() -> Value {
    json!({
        "major": "1", "minor": "35", "gitVersion": "v1.35.4", "gitCommit": "", "gitTreeState": "", "buildDate": "",
        "goVersion": "", "compiler": "", "platform": "",
    })
}
