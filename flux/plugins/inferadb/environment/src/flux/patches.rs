//! The `spec.patches` of the release's layers: what no variable can express, and the user's own.

use inferadb_go_compat::yaml;
use serde_json::{Value as Json, json};

use super::kustomization::Patches;
use super::public_names;
use crate::environment::{Environment, file_of};
use crate::error::{EnvironmentError, Result};
use crate::names::GATEWAY_NAMESPACE;
use crate::settings::{App, Component, Profile, Region, listener_of, secret_of};
use crate::yaml_edit;

/// Returns the patches of a layer that follow from the environment's file.
pub(super) fn generated(environment: &Environment, region: &Region, layer: &str) -> Vec<Patches> {
    let settings = environment.settings();
    let links_regions = settings.profile == Profile::Production
        && settings.has(Component::Dashboards)
        && settings.has(Component::Tailscale);
    let mut patches = Vec::new();
    if layer == "operations" && links_regions {
        let endpoints = thanos_endpoints(environment);
        patches.push(Patches::new("The metrics of all regions", [endpoints]));
    }
    if layer == "configs" {
        let ports = region.options.ports.as_ref();
        let port = ports.and_then(|ports| ports.get("443")).copied();
        patches.push(Patches::new("The key `ports`", port.map(redirect)));
        for (name, app) in settings.apps_with_hosts() {
            let comment = format!("The listeners of the app {name}");
            patches.push(Patches::new(comment, [listeners(name, app)]));
        }
    }
    let names = public_names::patches(&environment.overlap(&region.name).dns_record);
    let names = names.into_iter().filter(|(own, _)| *own == layer);
    let comment = "Further names, while `dns_record` changes";
    patches.push(Patches::new(comment, names.map(|(_, patch)| patch)));
    patches
}

/// Returns the patches in `patches/ENVIRONMENT/LAYER.yaml`.
pub(super) fn of_user(environment: &Environment, layer: &str) -> Result<Option<Patches>> {
    let file = format!("patches/{}/{layer}.yaml", environment.name());
    if !environment.tree.has_file(&file) {
        return Ok(None);
    }
    let list = yaml_edit::parse(&file, &environment.tree.text(&file)?)?;
    let is_patch = |item: &Json| {
        let mut keys = item.as_object().into_iter().flat_map(|it| it.keys());
        item["patch"].is_string() && keys.all(|key| key == "patch" || key == "target")
    };
    match list.to_json() {
        Json::Array(items) if items.iter().all(is_patch) => Ok(Some(Patches::new(file, items))),
        _ => {
            let message = "expected a list of patches. Give each only a `target` and a `patch`.";
            Err(invalid(&file, message.to_owned()))
        }
    }
}

/// Fails for a file of patches that neither one of these layers nor a Terraform root reads.
pub(super) fn check_files(environment: &Environment, layers: &[&str]) -> Result<()> {
    let own = environment.name();
    for file in environment.tree.files_below("patches") {
        let Some((folder, name)) = file["patches/".len()..].split_once('/') else {
            continue;
        };
        let stem = name.strip_suffix(".yaml");
        let is_patch = stem.is_some_and(|stem| layers.contains(&stem) || is_for_talos(stem));
        let lower_case = name.to_lowercase();
        let is_yaml = [".yaml", ".yml"].iter().any(|it| lower_case.contains(it));
        let advice = if folder == own && is_yaml && !is_patch {
            format!(
                "Name it `talos/NAME.yaml`, `talos/control-plane/NAME.yaml`, or `LAYER.yaml` with \
                 one of: {}.",
                layers.join(", ")
            )
        } else if folder != own && is_patch && !environment.tree.has_file(&file_of(folder)) {
            format!(
                "No environment is named `{folder}`. Move the file to `patches/{own}`, or delete it."
            )
        } else {
            continue;
        };
        return Err(invalid(file, format!("nothing reads this file. {advice}")));
    }
    Ok(())
}

fn invalid(file: &str, message: String) -> EnvironmentError {
    EnvironmentError::Invalid {
        file: file.to_owned(),
        line: 1,
        message,
    }
}

fn is_for_talos(path: &str) -> bool {
    matches!(
        path.rsplit_once('/'),
        Some(("talos" | "talos/control-plane", _))
    )
}

/// Returns a patch that adds values to an object, all at the same path.
fn add(kind: &str, name: &str, path: &str, values: impl IntoIterator<Item = Json>) -> Json {
    let operation = |value| json!({"op": "add", "path": path, "value": value});
    let operations = values.into_iter().map(operation).collect();
    json!({"target": {"kind": kind, "name": name}, "patch": yaml::emit(&operations)})
}

/// Gives the Gateway a listener for each host of an app. A listener only admits the routes of its
/// app, and the routes of the health checks.
fn listeners(name: &str, app: &App) -> Json {
    let namespaces = json!({
        "key": "kubernetes.io/metadata.name",
        "operator": "In",
        "values": [name, GATEWAY_NAMESPACE],
    });
    let listeners = app.hosts.iter().map(|host| {
        json!({
            "name": listener_of(host),
            "protocol": "HTTPS",
            "port": 443,
            "hostname": host,
            "tls": { "mode": "Terminate", "certificateRefs": [{ "name": secret_of(host) }] },
            "allowedRoutes": {
                "namespaces": { "from": "Selector", "selector": { "matchExpressions": [namespaces] } },
            },
        })
    });
    add("Gateway", "public", "/spec/listeners/-", listeners)
}

/// Points Thanos to the Services of the ResourceSet `regions`. A variable cannot
/// expand to several arguments.
fn thanos_endpoints(environment: &Environment) -> Json {
    let endpoints = environment.permanent_clusters().into_iter().map(|cluster| {
        format!("--endpoint=thanos-{cluster}.monitoring.svc.cluster.local:10901").into()
    });
    let arguments = "/spec/template/spec/containers/0/args/-";
    add("Deployment", "thanos-fleet", arguments, endpoints)
}

/// Sends HTTP clients to the port on which Docker publishes HTTPS.
fn redirect(port: u16) -> Json {
    let path = "/spec/rules/0/filters/0/requestRedirect/port";
    add("HTTPRoute", "redirect-to-https", path, [port.into()])
}
