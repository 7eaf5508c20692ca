//! The `spec.patches` of the release's layers: what no variable can express, and the user's own.

use inferadb_go_compat::yaml;
use serde_json::{Value as Json, json};

use super::kustomization::Patches;
use super::public_names;
use crate::environment::{Environment, file_of};
use crate::error::{EnvironmentError, Result};
use crate::names::GATEWAY_NAMESPACE;
use crate::settings::{Component, Profile, Region, listener_of, secret_of};
use crate::user_patches;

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
        for (name, app) in settings
            .apps_in(region)
            .filter(|(_, it)| !it.hosts.is_empty())
        {
            let comment = format!("The listeners of the app {name}");
            let hosts = environment.served_hosts(region, name, app);
            patches.push(Patches::new(comment, [listeners(name, &hosts)]));
        }
    }
    let overlap = environment.overlap(&region.name);
    let names = public_names::patches(&overlap.dns_record);
    let names = names.into_iter().filter(|(own, _)| *own == layer);
    let comment = "Further names, while `dns_record` changes";
    patches.push(Patches::new(comment, names.map(|(_, patch)| patch)));
    patches
}

/// Returns the deployed patches of `patches/ENVIRONMENT/LAYER.yaml`. Fails if that file is invalid.
pub(super) fn of_user(environment: &Environment, layer: &str) -> Result<Option<Patches>> {
    let file = user_patches::file_of(environment.name(), layer);
    if environment.tree.has_file(&file) {
        user_patches::read(&environment.tree, &file)?;
    }
    let deployed = environment.values[user_patches::KEY][layer].as_array();
    Ok(deployed.map(|items| Patches::new(file, items.clone())))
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
fn listeners(name: &str, hosts: &[String]) -> Json {
    let namespaces = json!({
        "key": "kubernetes.io/metadata.name",
        "operator": "In",
        "values": [name, GATEWAY_NAMESPACE],
    });
    let listeners = hosts.iter().map(|host| {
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
