//! The fields in which a `kustomization.yaml`, or the configuration of a built-in plugin, names
//! other files (kustomize's `api/types` and `api/internal/builtins`).

use serde_json::{Map, Value};

/// What kustomize does with a reference.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Role {
    /// A manifest, or a folder with a `kustomization.yaml`.
    Resource,
    Component,
    /// The configuration of generators, transformers or validators: a resource, or inline.
    Plugins,
    /// A patch that Flux decrypts.
    Patch,
    /// A file, or the patch itself.
    PatchOrInline,
    /// `[KEY=]FILE` in a generator.
    Data {
        is_secret: bool,
    },
    Env {
        is_secret: bool,
    },
    File,
}

/// Where a reference is, as fields. A list stands for each of its items.
type Place = (&'static [&'static str], Role);

const KUSTOMIZATION: &[Place] = &[
    (&["resources"], Role::Resource),
    (&["components"], Role::Component),
    (&["bases"], Role::Resource),
    (&["generators"], Role::Plugins),
    (&["transformers"], Role::Plugins),
    (&["validators"], Role::Plugins),
    (&["crds"], Role::File),
    (&["configurations"], Role::File),
    (&["patchesstrategicmerge"], Role::PatchOrInline),
    (&["patches", "path"], Role::Patch),
    (&["patchesjson6902", "path"], Role::File),
    (&["replacements", "path"], Role::File),
    (&["openapi", "path"], Role::File),
    (
        &["configmapgenerator", "files"],
        Role::Data { is_secret: false },
    ),
    (
        &["configmapgenerator", "envs"],
        Role::Env { is_secret: false },
    ),
    (
        &["configmapgenerator", "env"],
        Role::Env { is_secret: false },
    ),
    (
        &["secretgenerator", "files"],
        Role::Data { is_secret: true },
    ),
    (&["secretgenerator", "envs"], Role::Env { is_secret: true }),
    (&["secretgenerator", "env"], Role::Env { is_secret: true }),
];

/// Flux decrypts none of these files.
const PLUGIN: &[Place] = &[
    (&["path"], Role::File),
    (&["paths"], Role::PatchOrInline),
    (&["replacements", "path"], Role::File),
    (&["files"], Role::Data { is_secret: false }),
    (&["envs"], Role::Env { is_secret: false }),
    (&["env"], Role::Env { is_secret: false }),
];

/// The built-in plugins that have no other references than those in `PLUGIN`.
const KNOWN_PLUGINS: [&str; 15] = [
    "AnnotationsTransformer",
    "ConfigMapGenerator",
    "HashTransformer",
    "ImageTagTransformer",
    "LabelTransformer",
    "NamespaceTransformer",
    "PatchJson6902Transformer",
    "PatchStrategicMergeTransformer",
    "PatchTransformer",
    "PrefixSuffixTransformer",
    "PrefixTransformer",
    "ReplacementTransformer",
    "ReplicaCountTransformer",
    "SecretGenerator",
    "SuffixTransformer",
];

/// Returns the references of a `kustomization.yaml`, so that the caller can replace them.
pub(super) fn of_kustomization(content: &mut Map<String, Value>) -> Vec<(Role, &mut String)> {
    find(content, KUSTOMIZATION)
}

/// Returns the references in the configuration of a plugin, or `None` if it can have others.
pub(super) fn of_plugin(config: &mut Value) -> Option<Vec<(Role, &mut String)>> {
    let is_known = config["apiVersion"] == "builtin"
        && KNOWN_PLUGINS.iter().any(|kind| config["kind"] == *kind);
    // Kustomize writes the configuration as YAML and reads it again, which turns this key into a
    // merge.
    if !is_known || config.to_string().contains("\"<<\":") {
        return None;
    }
    Some(find(config.as_object_mut()?, PLUGIN))
}

/// Returns the name of a field as Go's JSON decoder compares it. For that, `ſ` is an `s`.
pub(crate) fn fold_case(key: &str) -> String {
    key.to_uppercase().to_lowercase()
}

fn find<'v>(content: &'v mut Map<String, Value>, places: &[Place]) -> Vec<(Role, &'v mut String)> {
    let mut references = Vec::new();
    for (key, value) in content {
        let key = fold_case(key);
        let inner: Vec<Place> = places
            .iter()
            .filter(|(fields, _)| fields.first() == Some(&key.as_str()))
            .map(|(fields, role)| (&fields[1..], *role))
            .collect();
        if inner.is_empty() {
            continue;
        }
        let items = match value {
            Value::Array(items) => items.as_mut_slice(),
            value => std::slice::from_mut(value),
        };
        for item in items {
            match (item, inner.as_slice()) {
                (Value::Object(map), _) => references.extend(find(map, &inner)),
                (Value::String(text), [([], role)]) if !text.is_empty() => {
                    references.push((*role, text));
                }
                _ => {}
            }
        }
    }
    references
}
