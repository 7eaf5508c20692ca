//! A cluster with one node, and changes by its users.

use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use serde_json::{Value as Json, json};
use talos::client::{Clients, Identity};
use talos::kubernetes::{KubernetesClient, Node};
use talos::lifecycle::{Drained, Error, Operation, Progress};
use tokio::sync::mpsc;
use tokio::task::JoinHandle;
use tokio::time::Instant;

use crate::api::Api;
use crate::controllers;
use crate::server::Server;

const LIMIT: Duration = Duration::from_mins(1);

/// Its node and the namespace of its pods have the same name.
pub(crate) struct Cluster {
    name: &'static str,
    identity: Identity,
    kubernetes: KubernetesClient,
    api: Api,
    processes_budgets: Arc<AtomicBool>,
    controllers: JoinHandle<()>,
    _server: Server,
}

impl Drop for Cluster {
    fn drop(&mut self) {
        self.controllers.abort();
    }
}

impl Cluster {
    pub(crate) async fn start(server: Server, name: &'static str) -> Self {
        let administrator = Server::administrator();
        let identity = Identity::new(
            server.authority.clone(),
            administrator.crt.clone(),
            administrator.key.clone(),
        );
        let kubernetes = KubernetesClient::new(&server.url, &identity).unwrap();
        let mut config = kube::Config::new(server.url.parse().unwrap());
        config.accept_invalid_certs = true;
        config.auth_info.client_certificate_data = Some(BASE64_STANDARD.encode(&administrator.crt));
        config.auth_info.client_key_data =
            Some(BASE64_STANDARD.encode(administrator.key.as_bytes()).into());
        let api = Api {
            client: kube::Client::try_from(config).unwrap(),
            namespace: name,
        };
        let processes_budgets = Arc::new(AtomicBool::new(true));
        let controllers = tokio::spawn(controllers::run(
            api.clone(),
            Arc::clone(&processes_budgets),
        ));
        let cluster = Self {
            name,
            identity,
            kubernetes,
            api,
            processes_budgets,
            controllers,
            _server: server,
        };
        cluster
            .operation(LIMIT, &|_| {})
            .wait_for_kubernetes_api()
            .await
            .unwrap();
        // The sandbox needs no namespaces.
        let namespace =
            json!({ "apiVersion": "v1", "kind": "Namespace", "metadata": { "name": name } });
        let _ = cluster
            .api
            .apply(&format!("/api/v1/namespaces/{name}"), &namespace)
            .await;
        // Kubernetes records no managers for the fields of an object that is created without any.
        let labels = json!({ "kubernetes.io/hostname": name });
        let node = json!({ "apiVersion": "v1", "kind": "Node", "metadata": { "name": name, "labels": labels } });
        cluster
            .api
            .apply(&cluster.node_path(), &node)
            .await
            .unwrap();
        let status = json!({ "status": { "conditions": [{ "type": "Ready", "status": "True" }] } });
        cluster
            .api
            .patch(
                &format!("{}/status", cluster.node_path()),
                "merge-patch",
                &status,
            )
            .await
            .unwrap();
        cluster
    }

    fn node_path(&self) -> String {
        format!("/api/v1/nodes/{}", self.name)
    }

    fn operation<'a>(&self, drain_timeout: Duration, progress: &'a Progress<'a>) -> Operation<'a> {
        let talos = Clients::new(&self.identity).unwrap();
        Operation {
            talos,
            kubernetes: self.kubernetes.clone(),
            deadline: Instant::now() + LIMIT,
            drain_timeout,
            progress,
            blocked: &|_| {},
        }
    }

    pub(crate) async fn drain(&self, timeout: Duration) -> Result<Drained, Error> {
        self.operation(timeout, &|_| {}).drain(self.name).await
    }

    /// Starts a drain, and completes it after a change. The change is made when the drain waits
    /// because of `reason`.
    pub(crate) async fn drain_with(
        &self,
        reason: &str,
        change: impl Future<Output = ()>,
    ) -> Result<Drained, Error> {
        let (sender, mut lines) = mpsc::unbounded_channel::<String>();
        let progress = move |line: &str| drop(sender.send(line.to_owned()));
        let operation = self.operation(LIMIT, &progress);
        let mut drain = pin!(operation.drain(self.name));
        let is_waiting = async { while !lines.recv().await.unwrap().contains(reason) {} };
        tokio::select! {
            result = &mut drain => panic!("the drain did not wait because of {reason:?}: {result:?}"),
            () = is_waiting => change.await,
        }
        drain.await
    }

    pub(crate) async fn uncordon(&self) {
        self.operation(LIMIT, &|_| {})
            .uncordon(self.name)
            .await
            .unwrap();
    }

    /// Sends the same request as `kubectl cordon` or `kubectl uncordon`.
    pub(crate) async fn cordon_with_kubectl(&self, cordoned: bool) {
        let patch = json!({ "spec": { "unschedulable": cordoned.then_some(true) } });
        let path = format!("{}?fieldManager=kubectl", self.node_path());
        self.api
            .patch(&path, "strategic-merge-patch", &patch)
            .await
            .unwrap();
    }

    pub(crate) async fn node(&self) -> Node {
        self.kubernetes.node(self.name).await.unwrap().unwrap()
    }

    /// Returns the names of all pods.
    pub(crate) async fn pods(&self) -> Vec<String> {
        let pods = self.api.list("pods").await.unwrap();
        pods.iter()
            .map(|pod| pod["metadata"]["name"].as_str().unwrap().to_owned())
            .collect()
    }

    /// Starts a pod on the node. `changes` replaces some of its fields.
    pub(crate) async fn add_pod(&self, name: &str, changes: &Json) {
        let mut pod = json!({
            "apiVersion": "v1",
            "kind": "Pod",
            "metadata": { "name": name, "namespace": self.name, "labels": { "app": name } },
            "spec": { "nodeName": self.name, "containers": [{ "name": "main", "image": "example.com/image" }] },
            "status": { "phase": "Running", "conditions": [{ "type": "Ready", "status": "True" }] },
        });
        for (part, fields) in changes.as_object().unwrap() {
            for (field, value) in fields.as_object().unwrap() {
                pod[part][field] = value.clone();
            }
        }
        let status = json!({ "status": pod["status"].take() });
        self.api
            .apply(&self.api.path(&format!("pods/{name}")), &pod)
            .await
            .unwrap();
        self.patch(&format!("pods/{name}/status"), &status).await;
    }

    /// Creates a disruption budget that requires one healthy pod of an app.
    pub(crate) async fn add_budget(&self, name: &str, app: &str) {
        let budget = json!({
            "apiVersion": "policy/v1",
            "kind": "PodDisruptionBudget",
            "metadata": { "name": name, "namespace": self.name },
            "spec": { "minAvailable": 1, "selector": { "matchLabels": { "app": app } } },
        });
        self.api
            .apply(
                &self.api.path(&format!("poddisruptionbudgets/{name}")),
                &budget,
            )
            .await
            .unwrap();
    }

    /// Sets whether the disruption controller processes budgets.
    pub(crate) fn process_budgets(&self, enabled: bool) {
        self.processes_budgets.store(enabled, Ordering::SeqCst);
    }

    /// Changes an object in the namespace.
    pub(crate) async fn patch(&self, path: &str, patch: &Json) {
        self.api
            .patch(&self.api.path(path), "merge-patch", patch)
            .await
            .unwrap();
    }
}
