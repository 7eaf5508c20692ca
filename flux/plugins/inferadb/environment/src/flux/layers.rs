//! The Flux Kustomizations of a cluster. The release defines them in a Kustomize component, and the
//! cluster's `kustomization.yaml` adapts them to the environment.

use std::collections::BTreeMap;

use inferadb_fleet::repository::tree::Tree;
use inferadb_go_compat::yaml::{self, Kind, Node};
use serde_json::{Value as Json, json};

use super::parts::Parts;
use super::sources::kind_of;
use super::{apps, mirrors, public_names};
use crate::environment::Environment;
use crate::error::{EnvironmentError, Result};
use crate::settings::{Component, Profile, Region, Settings};
use crate::yaml_edit;

const COMPONENT: &str = "flux/components/cluster";
const PLATFORM: [&str; 4] = ["sources", "controllers", "configs", "operations"];
const OF_COMPONENTS: [(&str, Component); 2] = [
    ("database", Component::FoundationDb),
    ("apps", Component::InferaDb),
];

/// Returns `kustomization.yaml`, and the files that it needs besides `resources`.
pub(super) fn files(
    environment: &Environment,
    region: &Region,
    release: &Tree,
    resources: &[&str],
) -> Result<Vec<(String, String)>> {
    let settings = environment.settings();
    let parts = Parts::new(environment, region);
    let mut own = Vec::new();
    let mut templates = layers_of(settings).split_off(PLATFORM.len());
    templates.extend(environment.secrets_folder().map(|_| "secrets"));
    for layer in templates {
        let template = release.text(&format!("{COMPONENT}/{layer}.yaml.tmpl"))?;
        let text = template.replace("ENVIRONMENT", environment.name());
        own.push((format!("{layer}.yaml"), text));
    }
    for (name, app) in &settings.apps {
        let text = apps::layers(environment, (name, app), &parts, (release, COMPONENT))?;
        own.push((format!("app-{name}.yaml"), text));
    }
    let mut resources: Vec<String> = resources.iter().map(|it| (*it).to_owned()).collect();
    resources.extend(own.iter().map(|(name, _)| name.clone()));

    let mut files = own;
    let mut patches = Vec::new();
    let component = if let Some(pinned) = environment.release(region).pinned() {
        files.extend(copy_component(release)?.map(|(name, text)| (name.to_owned(), text)));
        let source = json!({"kind": kind_of(pinned), "name": "release"});
        let all = format!("{}|platform-.+", layers_of(settings).join("|"));
        patches.push(patch(&all, &json!([add("/spec/sourceRef", &source)])));
        "layers"
    } else {
        "../../components/cluster"
    };
    let mut object_patches = object_patches(environment, region)?;
    for layer in layers_of(settings) {
        let mut folders = parts.folders(release, layer);
        if PLATFORM.contains(&layer) {
            for patch in mirrors::patches(settings, region, release, layer, &folders)? {
                object_patches.entry(layer).or_default().insert(0, patch);
            }
        }
        if layer == "apps" && settings.runs_stand_in() {
            folders.push("components/stand-in".to_owned());
        }
        if !folders.is_empty() {
            patches.push(patch(layer, &add_components(layer, &folders)));
        } else if layer == "operations" {
            // It stays, so that Flux deletes the objects of the last component that has left.
            let path = "/metadata/annotations/waive.inferadb.com~1kustomization";
            let waiver = add(path, &json!("No component adds to this layer"));
            patches.push(patch(layer, &json!([waiver])));
        }
    }
    for (layer, own) in object_patches {
        patches.push(patch(layer, &json!([add("/spec/patches", &json!(own))])));
    }
    let mut text = "apiVersion: kustomize.config.k8s.io/v1beta1\nkind: Kustomization\n".to_owned();
    text += &yaml::emit(&json!({"resources": resources}));
    text += &yaml::emit(&json!({"components": [component]}));
    if !patches.is_empty() {
        text += &yaml::emit(&json!({"patches": patches}));
    }
    files.push(("kustomization.yaml".to_owned(), text));
    Ok(files)
}

/// Returns the layers that the release defines. Those of the platform come first.
fn layers_of(settings: &Settings) -> Vec<&'static str> {
    let optional = OF_COMPONENTS.into_iter();
    let optional =
        optional.filter_map(|(layer, component)| settings.has(component).then_some(layer));
    PLATFORM.into_iter().chain(optional).collect()
}

/// Returns the operations that add folders of `flux` to the components of a layer. In the platform's
/// layers they come before the cloud's component, which patches their workloads. The database's
/// optional parts come before the role, which removes some of their objects. All others come last,
/// because they patch what the role adds.
fn add_components(layer: &str, folders: &[String]) -> Json {
    let is_platform = PLATFORM.contains(&layer);
    let root = if is_platform { "../../.." } else { "../.." };
    let mut first_positions = 0..;
    let operation = |folder: &String| {
        let is_early = is_platform || layer == "database" && folder.starts_with("optional/");
        let position = is_early.then(|| first_positions.next()).flatten();
        let position = position.map_or("-".to_owned(), |index| index.to_string());
        let path = json!(format!("{root}/{folder}"));
        add(&format!("/spec/components/{position}"), &path)
    };
    folders.iter().map(operation).collect()
}

/// Copies the release's component, because a cluster's root Kustomization can only include files of
/// the user's repository.
fn copy_component(release: &Tree) -> Result<[(&'static str, String); 2]> {
    let path = format!("{COMPONENT}/kustomization.yaml");
    let text = release.text(&path)?;
    let component = yaml_edit::parse(&path, &text)?;
    let mut documents = Vec::new();
    for file in component
        .at(&["resources"])
        .into_iter()
        .flat_map(Node::items)
        .filter_map(Node::text)
    {
        documents.push(release.text(&format!("{COMPONENT}/{file}"))?);
    }
    Ok([
        (
            "layers/kustomization.yaml",
            yaml_edit::set(&path, &text, &["resources"], &json!(["layers.yaml"]))?,
        ),
        ("layers/layers.yaml", documents.join("---\n")),
    ])
}

fn add(path: &str, value: &Json) -> Json {
    json!({"op": "add", "path": path, "value": value})
}

/// Returns a patch of the layers whose names match a regular expression.
fn patch(layers: &str, content: &Json) -> Json {
    json!({"target": {"kind": "Kustomization", "name": layers}, "patch": yaml::emit(content)})
}

/// Returns `spec.patches` of each layer. Those of the user come last.
fn object_patches(
    environment: &Environment,
    region: &Region,
) -> Result<BTreeMap<&'static str, Vec<Json>>> {
    let settings = environment.settings();
    let mut patches: BTreeMap<_, Vec<Json>> = BTreeMap::new();
    let links_regions = settings.has(Component::Dashboards) && settings.has(Component::Tailscale);
    if settings.profile == Profile::Production && links_regions {
        patches
            .entry("operations")
            .or_default()
            .push(thanos_endpoints(environment));
    }
    if let Some(port) = region
        .options
        .ports
        .as_ref()
        .and_then(|ports| ports.get("443"))
    {
        patches.entry("configs").or_default().push(redirect(*port));
    }
    if let Some(listeners) = apps::listeners(settings) {
        patches.entry("configs").or_default().push(listeners);
    }
    let layers = layers_of(settings);
    for (layer, patch) in public_names::patches(&environment.overlap(&region.name).dns_record) {
        patches.entry(layer).or_default().push(patch);
    }
    let folder = format!("patches/{}", environment.name());
    for file in environment.tree.files_below(&folder) {
        let name = &file[folder.len() + 1..];
        let invalid = |message| EnvironmentError::Invalid {
            file: file.to_owned(),
            line: 1,
            message,
        };
        let stem = name.strip_suffix(".yaml");
        if let Some(layer) = layers.iter().find(|layer| stem == Some(layer)) {
            let list = yaml_edit::parse(file, &environment.tree.text(file)?)?;
            let is_patch = |item: &Node| item.at(&["patch"]).and_then(Node::text).is_some();
            if !matches!(list.kind, Kind::List(_)) || !list.items().iter().all(is_patch) {
                let message = "expected a list of patches. Give each a `target` and a `patch`.";
                return Err(invalid(message.to_owned()));
            }
            patches
                .entry(layer)
                .or_default()
                .extend(list.items().iter().map(Node::to_json));
        } else if !stem.is_some_and(is_for_talos) && (stem.is_some() || name.contains(".yml")) {
            return Err(invalid(format!(
                "nothing reads this file. Name it `talos/NAME.yaml`, \
                 `talos/control-plane/NAME.yaml`, or `LAYER.yaml` with one of: {}.",
                layers.join(", ")
            )));
        }
    }
    Ok(patches)
}

/// Returns whether the Terraform roots read a file in the folder of patches.
fn is_for_talos(path: &str) -> bool {
    matches!(
        path.rsplit_once('/'),
        Some(("talos" | "talos/control-plane", _))
    )
}

/// Points Thanos to the Services of the ResourceSet `regions`. A variable cannot
/// expand to several arguments.
fn thanos_endpoints(environment: &Environment) -> Json {
    let endpoints = environment.permanent_clusters().into_iter().map(|cluster| {
        let argument = format!("--endpoint=thanos-{cluster}.monitoring.svc.cluster.local:10901");
        add("/spec/template/spec/containers/0/args/-", &json!(argument))
    });
    let target = json!({"kind": "Deployment", "name": "thanos-fleet"});
    json!({"target": target, "patch": yaml::emit(&endpoints.collect())})
}

/// Sends HTTP clients to the port on which Docker publishes HTTPS.
fn redirect(port: u16) -> Json {
    let change = add("/spec/rules/0/filters/0/requestRedirect/port", &json!(port));
    let target = json!({"kind": "HTTPRoute", "name": "redirect-to-https"});
    json!({"target": target, "patch": yaml::emit(&json!([change]))})
}
