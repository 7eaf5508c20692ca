//! Creates pods from templates, like a controller. Pod Security is only enforced for pods.

use serde_json::{Value, json};

/// Returns a pod for an object with a pod template.
pub(crate) fn pod(object: &Value) -> Option<Value> {
    let group = object["apiVersion"]
        .as_str()?
        .split_once('/')
        .map_or("", |(group, _)| group);
    let template = match (group, object["kind"].as_str()?) {
        ("apps", "Deployment" | "StatefulSet" | "DaemonSet" | "ReplicaSet")
        | ("batch", "Job")
        | ("", "ReplicationController") => &object["spec"]["template"],
        ("batch", "CronJob") => &object["spec"]["jobTemplate"]["spec"]["template"],
        ("", "Pod") => object,
        _ => return None,
    };
    let owner = &object["metadata"];
    let mut metadata = json!({"generateName": format!("{}-", owner["name"].as_str()?)});
    metadata["namespace"] = owner["namespace"].as_str().unwrap_or("default").into();
    for field in ["labels", "annotations"] {
        if !template["metadata"][field].is_null() {
            metadata[field] = template["metadata"][field].clone();
        }
    }
    let mut spec = template["spec"].clone();
    // Pods of a StatefulSet have a volume for each claim template.
    for claim in object["spec"]["volumeClaimTemplates"]
        .as_array()
        .into_iter()
        .flatten()
    {
        let name = claim["metadata"]["name"].as_str()?;
        let volume = json!({"name": name, "persistentVolumeClaim": {"claimName": format!("{name}-{}-0", owner["name"].as_str()?)}});
        if spec["volumes"].is_null() {
            spec["volumes"] = json!([]);
        }
        spec["volumes"].as_array_mut()?.push(volume);
    }
    Some(json!({"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec}))
}
