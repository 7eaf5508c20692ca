//! Waiting for the control plane's pods: which crashes fail the wait.

use std::sync::OnceLock;
use std::time::Duration;

use prost::Message;
use proto::{
    cosi::resource::{GetRequest, GetResponse, Metadata, Resource, Spec},
    talos::{common::Data, machine as wire},
};
use serde_json::{Value, json};
use talos::lifecycle::{Error, Operation};
use tokio::time::Instant;
use tonic::Code;

use crate::{
    certificate_authority::CertificateAuthority,
    kubernetes_api::FakeKubernetesApi,
    node::{FakeNode, GrpcResponse},
    operation,
};

const API_SERVER: &str = "kube-apiserver";
const SCHEDULER: &str = "kube-scheduler";
/// The version of all components' configs.
const VERSION: &str = "3";

fn respond(method: &str, request: &[u8]) -> GrpcResponse {
    match method {
        "Get" => {
            let yaml_spec = match GetRequest::decode(request).unwrap().r#type.as_str() {
                "Nodenames.kubernetes.talos.dev" => "nodename: worker\n",
                "ConfigStatuses.kubernetes.talos.dev" => "version: \"1121\"\n",
                "SecretStatuses.kubernetes.talos.dev" => "version: \"2\"\n",
                _ => "localPort: 6443\n",
            };
            let spec = Some(Spec {
                yaml_spec: yaml_spec.to_owned(),
                ..Default::default()
            });
            let metadata = Some(Metadata {
                version: VERSION.to_owned(),
                ..Default::default()
            });
            GrpcResponse::message(&GetResponse {
                resource: Some(Resource { spec, metadata }),
            })
        }
        // The API server listens.
        "Read" => GrpcResponse::message(&Data {
            bytes: b"0: 00000000:192B 00000000:0000 0A\n".to_vec(),
            ..Default::default()
        }),
        "Containers" => {
            let container = |component: &str| wire::ContainerInfo {
                id: format!("kube-system/{component}-worker:{component}:1"),
                name: component.to_owned(),
                status: "CONTAINER_EXITED".to_owned(),
                ..Default::default()
            };
            let containers = vec![container(API_SERVER), container(SCHEDULER)];
            let messages = vec![wire::Container {
                containers,
                ..Default::default()
            }];
            GrpcResponse::message(&wire::ContainersResponse { messages })
        }
        "Logs" => GrpcResponse::message(&Data {
            bytes: b"unknown flag\n".to_vec(),
            ..Default::default()
        }),
        _ => GrpcResponse::error(Code::Unimplemented, method),
    }
}

/// Returns a pod. `crash` are its restarts, the time before the next one, and when it crashed last.
/// It became ready or not ready a minute after midnight.
fn pod(component: &str, crash: Option<(u32, &str, &str)>) -> Value {
    let (restarts, state, last_state) = match crash {
        None => (0, json!({ "running": {} }), json!({})),
        Some((restarts, back_off, crashed_at)) => {
            let message = format!(
                "back-off {back_off} restarting failed container={component} \
                 pod={component}-worker_kube-system(1)"
            );
            let exit = json!({ "terminated": { "exitCode": 1, "finishedAt": crashed_at } });
            (
                restarts,
                json!({ "waiting": { "reason": "CrashLoopBackOff", "message": message } }),
                exit,
            )
        }
    };
    let ready = if crash.is_none() { "True" } else { "False" };
    let mut annotations = json!({ "talos.dev/config-version": VERSION, "talos.dev/secrets-version": "2", "kubernetes.io/config.mirror": "hash" });
    if component == API_SERVER {
        annotations["talos.dev/config-file-version"] = json!("1121");
    }
    json!({
        "metadata": { "name": format!("{component}-worker"), "namespace": "kube-system", "annotations": annotations },
        "spec": { "containers": [] },
        "status": {
            "conditions": [{ "type": "Ready", "status": ready, "lastTransitionTime": "2026-01-02T00:01:00Z" }],
            "containerStatuses": [{
                "name": component, "image": "", "imageID": "", "ready": crash.is_none(), "restartCount": restarts,
                "state": state, "lastState": last_state,
            }],
        },
    })
}

fn all_ready() -> Vec<Value> {
    [API_SERVER, "kube-controller-manager", SCHEDULER]
        .map(|component| pod(component, None))
        .to_vec()
}

/// Waits for pods. All of them are ready as soon as the wait has reported a status.
async fn wait_for(pods: Vec<Value>) -> Result<(), Error> {
    let ca = CertificateAuthority::new();
    let node = FakeNode::start(&ca, respond).await;
    let api = FakeKubernetesApi::start(Vec::new()).await;
    api.state.lock().unwrap().system_pods = pods;
    let progress = |_: &str| api.state.lock().unwrap().system_pods = all_ready();
    let deadline = Instant::now() + Duration::from_secs(10);
    let operation: Operation<'_> =
        operation(&ca.identity(), api.client.clone(), &progress).with_deadline(deadline);
    operation.wait_for_static_pods(&node.address).await
}

/// Returns pods of which one crashes.
fn with_crash(component: &str, restarts: u32, back_off: &str, crashed_at: &str) -> Vec<Value> {
    let mut pods = all_ready();
    pods.retain(|pod| pod["metadata"]["name"] != format!("{component}-worker"));
    pods.push(pod(component, Some((restarts, back_off, crashed_at))));
    pods
}

/// For example, an invalid audit policy was just removed, and the kubelet has not replaced the pod
/// yet.
#[tokio::test]
async fn ignores_a_pod_with_previous_files() {
    for annotation in ["talos.dev/config-file-version", "talos.dev/secrets-version"] {
        let mut pods = with_crash(API_SERVER, 5, "2m40s", "2026-01-02T00:05:00Z");
        pods.last_mut().unwrap()["metadata"]["annotations"][annotation] = json!("1");
        wait_for(pods).await.unwrap();
    }
}

#[tokio::test]
async fn fails_if_a_pod_keeps_crashing() {
    for component in [API_SERVER, SCHEDULER] {
        let error = wait_for(with_crash(component, 3, "40s", "2026-01-02T00:05:00Z"))
            .await
            .unwrap_err()
            .to_string();
        assert!(
            error.contains(&format!("`kube-system/{component}-worker`"))
                && error.ends_with("unknown flag"),
            "{error}"
        );
    }
}

#[tokio::test]
async fn earlier_restarts_do_not_count() {
    wait_for(with_crash(API_SERVER, 5, "10s", "2026-01-02T00:05:00Z"))
        .await
        .unwrap();
}

#[tokio::test]
async fn crashes_without_an_api_server_do_not_count() {
    let mut pods = with_crash(SCHEDULER, 3, "1m20s", "2026-01-02T00:05:00Z");
    // It is still pulling its image.
    pods[0]["status"]["conditions"][0]["status"] = json!("False");
    pods[0]["status"]["containerStatuses"][0]["state"] =
        json!({ "waiting": { "reason": "ContainerCreating" } });
    wait_for(pods).await.unwrap();
}

#[tokio::test]
async fn waits_until_kubernetes_reports_the_api_server_as_ready() {
    let mut starting = all_ready();
    starting[0]["status"]["conditions"][0]["status"] = json!("False");
    let missing = all_ready().split_off(1);
    for (pods, reason) in [(starting, ": not ready"), (missing, " does not exist yet")] {
        let api = FakeKubernetesApi::start(Vec::new()).await;
        api.state.lock().unwrap().system_pods = pods;
        let reported = OnceLock::new();
        let progress = |text: &str| {
            reported.get_or_init(|| text.to_owned());
            api.state.lock().unwrap().system_pods = all_ready();
        };
        let identity = CertificateAuthority::new().identity();
        operation(&identity, api.client.clone(), &progress)
            .with_deadline(Instant::now() + Duration::from_secs(30))
            .wait_for_api_server_pod("worker")
            .await
            .unwrap();
        let reported = reported.get().cloned().unwrap_or_default();
        let expected = format!("pod `kube-apiserver-worker`{reason}");
        assert!(reported.contains(&expected), "{reported}");
    }
}
