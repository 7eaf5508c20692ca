//! What a standby has besides its database.

use inferadb_operations::clients::kubernetes::{Kind, kinds};
use serde_json::{Value, json};

/// Returns the objects that make a standby ready, except Flux' source and Kustomizations. The
/// source needs `status.artifact`.
pub(crate) fn objects() -> Vec<(Kind, Value)> {
    let workload = |namespace: &str, name: &str, status: Value| {
        let labels = json!({ "app": name });
        let pod = json!({ "containers": [{ "name": "a", "image": "a" }] });
        json!({
            "metadata": { "namespace": namespace, "name": name },
            "spec": {
                "selector": { "matchLabels": labels },
                "template": { "metadata": { "labels": labels }, "spec": pod },
            },
            "status": status,
        })
    };
    let nodes =
        json!({ "desiredNumberScheduled": 2, "updatedNumberScheduled": 2, "numberReady": 2 });
    let mut objects = vec![(
        kinds::DAEMON_SET,
        workload("inferadb", "standby-images", nodes),
    )];
    for name in ["source-controller", "kustomize-controller"] {
        let status = json!({ "replicas": 1, "readyReplicas": 1 });
        objects.push((kinds::DEPLOYMENT, workload("flux-system", name, status)));
    }
    for service in ["engine", "control"] {
        let metadata = json!({
            "namespace": "inferadb", "name": format!("{service}-identity"),
            "labels": { "app.kubernetes.io/component": service },
        });
        let spec = json!({ "data": [{ "secretKey": "tls.key", "remoteRef": { "key": service } }] });
        objects.push((
            kinds::EXTERNAL_SECRET,
            json!({ "metadata": metadata, "spec": spec }),
        ));
        objects.push((
            kinds::SECRET,
            json!({ "metadata": metadata, "data": { "tls.key": "YQ==" } }),
        ));
    }
    objects
}
