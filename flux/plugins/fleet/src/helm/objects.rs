//! Turns the output of `helm template` into the objects that helm-controller applies: it runs
//! post-renderers, adds labels and common metadata, and sets namespaces.

use std::collections::BTreeSet;

use inferadb_go_compat::yaml;
use serde_json::{Map, Value, json};

use crate::error::{Error, Result};
use crate::kubernetes::object::{Object, ObjectId};
use crate::kubernetes::scopes::Scopes;
use crate::render::kustomization::{Rendered, Renderer};
use crate::repository::tree::Tree;

const INPUT_FILE: &str = "helm-output.yaml";
const HOOK_ANNOTATION: &str = "helm.sh/hook";
const ORIGIN_LABEL_PREFIX: &str = "helm.toolkit.fluxcd.io";

/// The objects of a release.
pub(super) struct ReleaseObjects {
    pub(super) objects: Vec<Object>,
    /// Those in the chart's `crds` folder, which Helm never deletes.
    pub(super) kept: BTreeSet<ObjectId>,
}

/// A document in the output of `helm template`.
struct Document {
    text: String,
    value: Value,
    /// Whether it comes from the chart's `crds` folder.
    is_crd: bool,
}

/// Returns the objects in the order in which Helm installs them: CustomResourceDefinitions,
/// manifests, hooks.
pub(super) fn process(
    output: &str,
    release: &Object,
    namespace: &str,
    renderer: &Renderer,
    scopes: &Scopes,
) -> Result<ReleaseObjects> {
    let spec = &release.0["spec"];
    let documents = parse(output)?;
    let mut objects: Vec<Object> = Vec::new();
    if spec["install"]["crds"] != "Skip" && spec["install"]["skipCRDs"] != true {
        let crds = documents
            .iter()
            .filter(|one| one.is_crd)
            .map(|one| Object(one.value.clone()));
        objects.extend(
            crds.filter(|object| object.is("apiextensions.k8s.io", "CustomResourceDefinition")),
        );
    }
    let kept = objects.iter().map(Object::id).collect();
    let origin = json!({
        format!("{ORIGIN_LABEL_PREFIX}/name"): release.name(),
        format!("{ORIGIN_LABEL_PREFIX}/namespace"): release.namespace(),
    });
    for object in &mut objects {
        set_metadata(object, "labels", &origin);
    }
    let manifests = documents.into_iter().filter(|one| !one.is_crd).collect();
    let mut manifests = post_render_all(manifests, spec, &origin, renderer)?;
    manifests
        .retain(|object| hook_events(&object.0).is_none_or(|events| runs_on_install(events, spec)));
    objects.append(&mut manifests);
    let own_scopes = Scopes::from_definitions(&objects);
    for object in &mut objects {
        if object.namespace().is_empty() && scopes.is_namespaced(object, &own_scopes) {
            object.0["metadata"]["namespace"] = json!(namespace);
        }
    }
    Ok(ReleaseObjects { objects, kept })
}

fn hook_events(value: &Value) -> Option<&str> {
    value["metadata"]["annotations"][HOOK_ANNOTATION].as_str()
}

/// Returns whether helm-controller runs a hook when it installs the release.
fn runs_on_install(events: &str, spec: &Value) -> bool {
    events
        .split(',')
        .any(|event| match event.trim().to_lowercase().as_str() {
            "pre-install" | "post-install" => spec["install"]["disableHooks"] != true,
            "test" | "test-success" => spec["test"]["enable"] == true,
            _ => false,
        })
}

/// Adds labels or annotations. They replace existing ones.
fn set_metadata(object: &mut Object, field: &str, values: &Value) {
    let Some(values) = values.as_object().filter(|values| !values.is_empty()) else {
        return;
    };
    let metadata = &mut object.0["metadata"];
    if !metadata[field].is_object() {
        metadata[field] = Value::Object(Map::new());
    }
    for (key, value) in values {
        metadata[field][key] = value.clone();
    }
}

/// Runs the post-renderers as `postRenderStrategy` says, and adds common metadata and origin
/// labels.
fn post_render_all(
    documents: Vec<Document>,
    spec: &Value,
    origin: &Value,
    renderer: &Renderer,
) -> Result<Vec<Object>> {
    let (hooks, manifests): (Vec<Document>, Vec<Document>) = documents
        .into_iter()
        .partition(|one| hook_events(&one.value).is_some());
    let render = |documents: &[Document]| -> Result<Vec<Object>> {
        let mut objects = post_render(documents, &spec["postRenderers"], renderer)?;
        for object in &mut objects {
            for field in ["labels", "annotations"] {
                set_metadata(object, field, &spec["commonMetadata"][field]);
            }
            set_metadata(object, "labels", origin);
        }
        Ok(objects)
    };
    match spec["postRenderStrategy"].as_str().unwrap_or_default() {
        "nohooks" => {
            let mut objects = render(&manifests)?;
            objects.extend(hooks.into_iter().map(|one| Object(one.value)));
            Ok(objects)
        }
        "separate" => {
            let mut objects = render(&manifests)?;
            objects.extend(render(&hooks)?);
            Ok(objects)
        }
        _ => render(&manifests.into_iter().chain(hooks).collect::<Vec<_>>()),
    }
}

/// Runs the post-renderers one after the other. Without any, the objects still pass through
/// kustomize, since helm-controller uses it to add labels.
fn post_render(
    documents: &[Document],
    post_renderers: &Value,
    renderer: &Renderer,
) -> Result<Vec<Object>> {
    if documents.is_empty() {
        return Ok(Vec::new());
    }
    let empty = [json!({})];
    let post_renderers = post_renderers.as_array().into_iter().flatten();
    let mut steps: Vec<&Value> = post_renderers
        .map(|one| &one["kustomize"])
        .filter(|one| one.is_object())
        .collect();
    if steps.is_empty() {
        steps.extend(&empty);
    }
    let mut text = concat(documents.iter().map(|one| &one.text));
    let mut objects = Vec::new();
    for step in steps {
        let rendered = kustomize(&text, step, renderer)?;
        text = concat(rendered.documents.iter().map(|document| &document.text));
        objects = rendered
            .documents
            .iter()
            .map(|document| document.object.clone())
            .collect();
    }
    Ok(objects)
}

fn concat<'t>(documents: impl Iterator<Item = &'t String>) -> String {
    documents
        .flat_map(|text| ["---\n", text.as_str(), "\n"])
        .collect()
}

fn kustomize(text: &str, step: &Value, renderer: &Renderer) -> Result<Rendered> {
    let patches = step["patches"]
        .as_array()
        .into_iter()
        .flatten()
        .map(|patch| {
            let mut out = json!({"patch": patch["patch"]});
            if patch["target"].is_object() {
                out["target"] = patch["target"].clone();
            }
            out
        });
    let patches: Vec<Value> = patches.collect();
    let mut kustomization = json!({"resources": [INPUT_FILE]});
    if !patches.is_empty() {
        kustomization["patches"] = Value::Array(patches);
    }
    if step["images"].is_array() {
        kustomization["images"] = step["images"].clone();
    }
    let files = [
        (INPUT_FILE.to_owned(), text.to_owned().into_bytes()),
        (
            "kustomization.yaml".to_owned(),
            yaml::emit(&kustomization).into_bytes(),
        ),
    ];
    // The location in an error would be that of a temporary file.
    renderer
        .render(&Tree::from_memory(files), "the release", &json!({}))
        .map_err(|error| match error {
            Error::Kustomize(message) => Error::PostRender(message),
            other => Error::PostRender(other.to_string()),
        })
}

/// Splits the output of `helm template`. A comment before each document contains the file that it
/// comes from.
fn parse(output: &str) -> Result<Vec<Document>> {
    let mut documents = Vec::new();
    let mut text = String::new();
    let mut is_crd = false;
    let finish = |text: &mut String, is_crd: bool, documents: &mut Vec<Document>| -> Result<()> {
        let text = std::mem::take(text);
        let node = yaml::parse_one(&text)
            .map_err(|error| Error::Helm(format!("the output is not valid YAML: {error}")))?;
        let value = node.to_json();
        if value.is_object() {
            documents.push(Document {
                text,
                value,
                is_crd,
            });
        }
        Ok(())
    };
    for line in output.lines() {
        if line
            .strip_prefix("---")
            .is_some_and(|rest| rest.trim_start().is_empty() || rest.trim_start().starts_with('#'))
        {
            finish(&mut text, is_crd, &mut documents)?;
            continue;
        }
        if text.is_empty()
            && let Some(file) = line.strip_prefix("# Source: ")
        {
            is_crd = is_in_crds_folder(file);
        }
        text.push_str(line);
        text.push('\n');
    }
    finish(&mut text, is_crd, &mut documents)?;
    Ok(documents)
}

/// Returns whether a file is in the `crds` folder of the chart or of one of its dependencies.
fn is_in_crds_folder(file: &str) -> bool {
    let mut parts = file.split('/').skip(1);
    loop {
        match parts.next() {
            Some("charts") => {
                parts.next();
            }
            part => return part == Some("crds"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn recognizes_files_in_a_crds_folder() {
        for (file, is_crd) in [
            ("a/crds/x.yaml", true),
            ("a/charts/b/crds/x.yaml", true),
            ("a/templates/crds/x.yaml", false),
            ("a/charts/crds/templates/x.yaml", false),
        ] {
            assert_eq!(is_in_crds_folder(file), is_crd, "{file}");
        }
    }
}
