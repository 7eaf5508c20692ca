//! The Flux Kustomizations of a cluster. The release defines them in a Kustomize component, and the
//! cluster's `kustomization.yaml` adapts them to the environment.

use std::collections::BTreeMap;

use inferadb_fleet::repository::tree::Tree;
use inferadb_go_compat::yaml::{self, Kind, Node};
use serde_json::{Value as Json, json};

use super::public_names;
use super::sources::kind_of;
use crate::environment::Environment;
use crate::error::{EnvironmentError, Result};
use crate::settings::{Profile, Region};
use crate::yaml_edit;

const COMPONENT: &str = "flux/components/cluster";
const PLATFORM: [&str; 4] = ["sources", "controllers", "configs", "operations"];
const INFERADB: [&str; 2] = ["database", "apps"];

/// Returns `kustomization.yaml`, and the files that it needs besides `resources`.
pub(super) fn files(
    environment: &Environment,
    region: &Region,
    release: &Tree,
    resources: &[&str],
) -> Result<Vec<(&'static str, String)>> {
    let mut files = Vec::new();
    let mut resources = resources.to_vec();
    let mut patches = Vec::new();
    let component = if let Some(pinned) = environment.release(region).pinned() {
        files.extend(copy_component(release)?);
        let source = json!({"kind": kind_of(pinned), "name": "release"});
        let all = format!("{}|{}", PLATFORM.join("|"), INFERADB.join("|"));
        patches.push(patch(&all, &json!([add("/spec/sourceRef", &source)])));
        "layers"
    } else {
        "../../components/cluster"
    };
    patches.extend(home_components(environment));
    if environment.secrets_folder().is_some() {
        let template = release.text(&format!("{COMPONENT}/secrets.yaml.tmpl"))?;
        files.push((
            "secrets.yaml",
            template.replace("ENVIRONMENT", environment.name()),
        ));
        resources.push("secrets.yaml");
    }
    let mut add_component = |layer: &str, name: &str| {
        let path = json!(format!("../../../components/{name}"));
        patches.push(patch(layer, &json!([add("/spec/components/-", &path)])));
    };
    let settings = environment.settings();
    if settings.apps.is_some() {
        let template = release.text(&format!("{COMPONENT}/own-apps.yaml.tmpl"))?;
        files.push((
            "own-apps.yaml",
            template.replace("ENVIRONMENT", environment.name()),
        ));
        resources.push("own-apps.yaml");
        add_component("configs", "own-apps");
    }
    if !settings.inferadb {
        add_component("configs", "without-inferadb/configs");
        add_component("operations", "without-inferadb/operations");
        patches.push(patch(&INFERADB.join("|"), &deletion()));
    }
    if settings.runs_stand_in() {
        let path = json!("../../components/stand-in");
        patches.push(patch("apps", &json!([add("/spec/components/-", &path)])));
    }
    for (layer, own) in object_patches(environment, region)? {
        patches.push(patch(layer, &json!([add("/spec/patches", &json!(own))])));
    }
    let mut text = "apiVersion: kustomize.config.k8s.io/v1beta1\nkind: Kustomization\n".to_owned();
    text += &yaml::emit(&json!({"resources": resources}));
    text += &yaml::emit(&json!({"components": [component]}));
    if !patches.is_empty() {
        text += &yaml::emit(&json!({"patches": patches}));
    }
    files.push(("kustomization.yaml", text));
    Ok(files)
}

/// Returns the patches that add the components in `flux/homes`.
fn home_components(environment: &Environment) -> Vec<Json> {
    let Some(home) = environment.home() else {
        return Vec::new();
    };
    let is_full = environment.profile().is_full();
    let (folder, layers) = if is_full {
        ("full", &["controllers", "configs", "operations"][..])
    } else {
        ("base", &["controllers", "configs"][..])
    };
    // The home's component comes first, because the cloud's component patches its workloads.
    let first = |layer: &&str| {
        let path = json!(format!("../../../homes/{home}/{folder}/{layer}"));
        patch(layer, &json!([add("/spec/components/0", &path)]))
    };
    let mut patches: Vec<Json> = layers.iter().map(first).collect();
    if is_full {
        let path = json!(format!("../../homes/{home}/full/database"));
        patches.push(patch(
            "database",
            &json!([add("/spec/components/-", &path)]),
        ));
    }
    patches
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

fn deletion() -> Json {
    json!({"$patch": "delete", "apiVersion": "v1", "kind": "Any", "metadata": {"name": "any"}})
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
    if settings.profile == Profile::Production {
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
    // Remove the signature policies if there is no signer to compare with, or no image to check.
    if !settings.inferadb && (settings.image_signer.is_none() || settings.apps.is_none()) {
        let target = json!({"kind": "ImageValidatingPolicy"});
        patches
            .entry("configs")
            .or_default()
            .push(json!({"target": target, "patch": yaml::emit(&deletion())}));
    }
    let mut layers = PLATFORM.to_vec();
    if settings.inferadb {
        layers.extend(INFERADB);
    }
    for (layer, patch) in public_names::patches(
        &environment.overlap(&region.name).dns_record,
        settings.inferadb,
    ) {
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

/// Points Thanos to the Services of flux/infrastructure/production/configs/regions.yaml. A variable
/// cannot expand to several arguments.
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
