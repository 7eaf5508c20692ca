//! Why admission would refuse an app's pods.

use serde_json::Value as Json;

use super::{App, Obstacle, items, pod_template};

/// The volume types of the Pod Security Standard `restricted`.
const VOLUMES: [&str; 9] = [
    "configMap",
    "csi",
    "downwardAPI",
    "emptyDir",
    "ephemeral",
    "image",
    "persistentVolumeClaim",
    "projected",
    "secret",
];

pub(super) fn obstacles<'c>(app: &App<'c, '_>) -> Vec<Obstacle<'c>> {
    let enforced = |name| {
        let policy = app.platform("ValidatingPolicy", name);
        policy.filter(|policy| items(&policy["spec"]["validationActions"]).any(|it| it == "Deny"))
    };
    let prefixes = enforced("allowed-registries").map(allowed_prefixes);
    let mut obstacles = Vec::new();
    for subject in app.objects().filter(|it| it.object.namespace() == app.name) {
        let Some((template, start)) = pod_template(&subject.object.0) else {
            continue;
        };
        let mut report =
            |path: &str, message| obstacles.push((subject, format!("{start}{path}"), message));
        let steps = steps_to_restricted(&template["spec"]);
        if !steps.is_empty() {
            let message = format!(
                "the namespace enforces the Pod Security Standard `restricted`, so no pod would \
                 start. {}.",
                steps.join(". ")
            );
            report("spec", message);
        }
        let images = containers(&template["spec"]).filter_map(|it| it["image"].as_str());
        for image in images {
            if prefixes
                .as_ref()
                .is_some_and(|all| !all.iter().any(|it| image.starts_with(it)))
            {
                let message = format!(
                    "the policy `allowed-registries` refuses `{image}`. Write its full name, such \
                     as `docker.io/library/nginx:1.29`, and add its publisher to \
                     `apps.{}.registries`.",
                    app.name
                );
                report("spec.containers", message);
            }
        }
        let mut mounts = containers(&template["spec"]).flat_map(|it| items(&it["volumeMounts"]));
        let has_volume = |mount: &Json| {
            items(&template["spec"]["volumes"]).any(|volume| volume["name"] == mount["name"])
        };
        let is_of_database = |mount: &Json| {
            mount["name"]
                .as_str()
                .is_some_and(|it| it.starts_with("fdb-"))
        };
        if mounts.any(|mount| is_of_database(mount) && !has_volume(mount)) {
            let message = format!(
                "the pods lack the volumes of the database. Set `apps.{}.database`, and give this \
                 object the label `inferadb.com/storage: required`.",
                app.name
            );
            report("spec.volumes", message);
        }
        let name = template["metadata"]["labels"]["app.kubernetes.io/name"].as_str();
        if enforced("required-labels").is_some() && name.is_none_or(str::is_empty) {
            let message = "the policy `required-labels` refuses these pods. Add the label \
                           `app.kubernetes.io/name`.";
            report("metadata.labels", message.to_owned());
        }
    }
    obstacles
}

/// Returns the strings in the policy's variable `allowed`, which is a list in CEL.
fn allowed_prefixes(policy: &Json) -> Vec<&str> {
    let allowed = items(&policy["spec"]["variables"]).filter(|it| it["name"] == "allowed");
    let expressions = allowed.filter_map(|variable| variable["expression"].as_str());
    expressions
        .flat_map(|list| list.split(['\'', '"']).skip(1).step_by(2))
        .collect()
}

fn containers(pod: &Json) -> impl Iterator<Item = &Json> {
    items(&pod["initContainers"]).chain(items(&pod["containers"]))
}

/// Returns what a pod must change. It has the common checks of `k8s.io/pod-security-admission`.
fn steps_to_restricted(pod: &Json) -> Vec<&'static str> {
    let any =
        |fails: &dyn Fn(&Json) -> bool| containers(pod).any(|it| fails(&it["securityContext"]));
    // A container's own value takes precedence over the pod's.
    let any_value = |pointer: &str, fails: &dyn Fn(&Json) -> bool| {
        let shared = pod["securityContext"].pointer(pointer);
        any(&|own| fails(own.pointer(pointer).or(shared).unwrap_or(&Json::Null)))
    };
    let has_type = |volume: &Json| {
        let mut keys = volume
            .as_object()
            .into_iter()
            .flatten()
            .map(|(key, _)| key.as_str());
        keys.all(|key| key == "name" || VOLUMES.contains(&key))
    };
    let has_host_port =
        |it: &Json| items(&it["ports"]).any(|port| port["hostPort"].as_u64() > Some(0));
    let checks = [
        (
            any_value("/runAsNonRoot", &|it| it != true),
            "Set `securityContext.runAsNonRoot` to `true`",
        ),
        (
            any_value("/runAsUser", &|it| it == 0),
            "Set `securityContext.runAsUser` to another ID than 0",
        ),
        (
            any_value("/seccompProfile/type", &|it| {
                it != "RuntimeDefault" && it != "Localhost"
            }),
            "Set `securityContext.seccompProfile.type` to `RuntimeDefault`",
        ),
        (
            any(&|it| it["allowPrivilegeEscalation"] != false),
            "In each container, set `securityContext.allowPrivilegeEscalation` to `false`",
        ),
        (
            any(&|it| !items(&it["capabilities"]["drop"]).any(|name| name == "ALL")),
            "In each container, set `securityContext.capabilities.drop` to `[ALL]`",
        ),
        (
            any(&|it| items(&it["capabilities"]["add"]).any(|name| name != "NET_BIND_SERVICE")),
            "Add no capability but `NET_BIND_SERVICE`",
        ),
        (any(&|it| it["privileged"] == true), "Remove `privileged`"),
        (
            ["hostNetwork", "hostPID", "hostIPC"]
                .iter()
                .any(|key| pod[key] == true),
            "Remove `hostNetwork`, `hostPID` and `hostIPC`",
        ),
        (containers(pod).any(has_host_port), "Remove `hostPort`"),
        (
            !items(&pod["volumes"]).all(has_type),
            "Replace volumes such as `hostPath` and `nfs` with claims",
        ),
    ];
    checks
        .into_iter()
        .filter_map(|(fails, step)| fails.then_some(step))
        .collect()
}
