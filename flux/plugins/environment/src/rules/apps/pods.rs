//! Why admission would refuse an app's pods.

use serde_json::Value as Json;

use super::{App, Obstacle, containers, items};

/// The volume types that name nothing outside of the namespace. The Pod Security Standard
/// `restricted` also allows `csi`.
pub(super) const VOLUMES: [&str; 8] = [
    "configMap",
    "downwardAPI",
    "emptyDir",
    "ephemeral",
    "image",
    "persistentVolumeClaim",
    "projected",
    "secret",
];

/// The capabilities that the Pod Security Standard `baseline` lets a container add.
const CAPABILITIES: [&str; 13] = [
    "AUDIT_WRITE",
    "CHOWN",
    "DAC_OVERRIDE",
    "FOWNER",
    "FSETID",
    "KILL",
    "MKNOD",
    "NET_BIND_SERVICE",
    "SETFCAP",
    "SETGID",
    "SETPCAP",
    "SETUID",
    "SYS_CHROOT",
];

pub(super) fn obstacles<'c>(app: &App<'c, '_>) -> Vec<Obstacle<'c>> {
    let enforced = |name| {
        let policy = app.platform("ValidatingPolicy", name);
        policy.filter(|policy| items(&policy["spec"]["validationActions"]).any(|it| it == "Deny"))
    };
    let prefixes = enforced("allowed-registries").map(allowed_prefixes);
    let mut obstacles = Vec::new();
    for (subject, template, start) in app.workloads() {
        let mut report =
            |path: &str, message| obstacles.push((subject, format!("{start}{path}"), message));
        if let Some(message) = pod_security(app, &template["spec"]) {
            report("spec", message);
        }
        if let Some(message) = missing_pull_secret(app, &template["spec"]) {
            report("spec.containers", message);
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

fn pod_security(app: &App<'_, '_>, pod: &Json) -> Option<String> {
    let labels = &app.platform("Namespace", app.name)?["metadata"]["labels"];
    let level = labels["pod-security.kubernetes.io/enforce"].as_str()?;
    let (baseline, mut steps) = (steps_to_baseline(pod), Vec::new());
    let mut alternative = String::new();
    if level == "restricted" {
        steps = steps_to_restricted(pod);
        if baseline.is_empty() {
            alternative = format!(
                " If the image needs root, set `apps.{}.pod_security` to `baseline` instead.",
                app.name
            );
        }
    }
    steps.extend(baseline);
    (!steps.is_empty()).then(|| {
        format!(
            "the namespace enforces the Pod Security Standard `{level}`, so no pod would start. {}.{alternative}",
            steps.join(". ")
        )
    })
}

fn missing_pull_secret(app: &App<'_, '_>, pod: &Json) -> Option<String> {
    let settings = &app.platform("ConfigMap", "cluster-settings")?["data"];
    let prefix = format!("{}/", settings["IMAGE_REPOSITORY"].as_str()?);
    let mut images = containers(pod).filter_map(|it| it["image"].as_str());
    let image = images.find(|image| image.starts_with(&prefix))?;
    let mut accounts = app.in_namespace("ServiceAccount").map(|it| &it.object.0);
    let account = accounts.find(|it| {
        it["metadata"]["name"] == pod["serviceAccountName"].as_str().unwrap_or("default")
    });
    let has_secret = [pod]
        .into_iter()
        .chain(account)
        .any(|it| it["imagePullSecrets"][0].is_object());
    (settings["REGISTRY_ACCESS"] == "private" && !has_secret).then(|| {
        format!("`{image}` is private. Set `imagePullSecrets` to `[{{ name: registry }}]`.")
    })
}

/// Returns the strings in the policy's variable `allowed`, which is a list in CEL.
fn allowed_prefixes(policy: &Json) -> Vec<&str> {
    let allowed = items(&policy["spec"]["variables"]).filter(|it| it["name"] == "allowed");
    let expressions = allowed.filter_map(|variable| variable["expression"].as_str());
    expressions
        .flat_map(|list| list.split(['\'', '"']).skip(1).step_by(2))
        .collect()
}

/// Returns what a pod must change. It has the common checks of `k8s.io/pod-security-admission`.
fn steps_to_baseline(pod: &Json) -> Vec<&'static str> {
    let contexts = || containers(pod).map(|it| &it["securityContext"]);
    let mut added = contexts().flat_map(|it| items(&it["capabilities"]["add"]));
    let mut ports = containers(pod).flat_map(|it| items(&it["ports"]));
    let mut profiles = contexts().chain([&pod["securityContext"]]);
    failed([
        (
            added.any(|name| !CAPABILITIES.iter().any(|it| name == it)),
            "Add no capability that a container lacks by default",
        ),
        (
            profiles.any(|it| it["seccompProfile"]["type"] == "Unconfined"),
            "Remove the seccomp profile `Unconfined`",
        ),
        (
            contexts().any(|it| it["privileged"] == true),
            "Remove `privileged`",
        ),
        (
            ["hostNetwork", "hostPID", "hostIPC"]
                .iter()
                .any(|key| pod[key] == true),
            "Remove `hostNetwork`, `hostPID` and `hostIPC`",
        ),
        (
            ports.any(|port| port["hostPort"].as_u64() > Some(0)),
            "Remove `hostPort`",
        ),
        (
            items(&pod["volumes"]).any(|it| !it["hostPath"].is_null()),
            "Replace `hostPath` with a claim",
        ),
    ])
}

pub(super) fn failed(checks: impl IntoIterator<Item = (bool, &'static str)>) -> Vec<&'static str> {
    let checks = checks.into_iter();
    checks
        .filter_map(|(fails, step)| fails.then_some(step))
        .collect()
}

/// Returns what `restricted` asks for besides that.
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
        keys.all(|key| ["name", "csi", "hostPath"].contains(&key) || VOLUMES.contains(&key))
    };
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
        (
            !items(&pod["volumes"]).all(has_type),
            "Replace volumes such as `nfs` with claims",
        ),
    ];
    failed(checks)
}
