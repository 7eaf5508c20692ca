//! flux-oracle builds a single Flux Kustomization as kustomize-controller would.

use std::fs;
use std::path::Path;

use serde_json::{Value as Json, json};
use tempfile::TempDir;
use test_support::folders::names;

const CONFIG_MAP: &str = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: shop}\n\
                          data: {region: '${REGION}', path: '$PATH', kept: '$${KEPT}'}\n";
const IGNORED: &str = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: draft}\n";
const SETTINGS: &str = "apiVersion: v1\nkind: ConfigMap\n\
                        metadata: {name: settings, namespace: flux-system}\n\
                        data: {REGION: nyc1}\n";

fn kustomization() -> Json {
    json!({
        "apiVersion": "kustomize.toolkit.fluxcd.io/v1",
        "kind": "Kustomization",
        "metadata": {"name": "shop", "namespace": "flux-system"},
        "spec": {
            "interval": "1h",
            "path": "./shop",
            "prune": true,
            "sourceRef": {"kind": "GitRepository", "name": "flux-system"},
            "targetNamespace": "shop",
            "commonMetadata": {"labels": {"team": "sales"}},
            "postBuild": {"substituteFrom": [{"kind": "ConfigMap", "name": "settings"}]},
        },
    })
}

/// Returns the answers to jobs on a small source.
fn answers(jobs: &[Json]) -> Vec<Json> {
    let source = TempDir::new().unwrap();
    fs::create_dir(source.path().join("shop")).unwrap();
    fs::write(source.path().join("shop/config-map.yaml"), CONFIG_MAP).unwrap();
    fs::write(source.path().join("shop/draft.yaml"), IGNORED).unwrap();
    let answers = answers_for(source.path(), jobs);
    assert_eq!(
        names(&source.path().join("shop")),
        ["config-map.yaml", "draft.yaml"],
        "the source was modified"
    );
    answers
}

/// Returns the answers to jobs on one source.
pub(crate) fn answers_for(source: &Path, jobs: &[Json]) -> Vec<Json> {
    let mut jobs = jobs.to_vec();
    for job in &mut jobs {
        job["source"] = json!(source);
    }
    test_support::oracle::ask("flux-oracle", &jobs)
}

/// Returns the job for a layer, with its ConfigMaps `cluster-settings` and `cluster-state`. The
/// oracle has no key to decrypt with.
pub(crate) fn layer_job(mut layer: Json, config_maps: [&Json; 2]) -> Json {
    layer["spec"].as_object_mut().unwrap().remove("decryption");
    json!({"kustomization": layer, "objects": config_maps})
}

/// Returns the objects of a job that must succeed.
pub(crate) fn objects_of(source: &Path, job: Json) -> Vec<Json> {
    let answer = answers_for(source, &[job]).remove(0);
    let objects = answer["objects"].as_array();
    objects.unwrap_or_else(|| panic!("{answer}")).clone()
}

#[test]
#[ignore = "needs flux-oracle"]
fn answers_with_the_objects_that_the_controller_applies() {
    let jobs = [
        json!({"id": 1, "kustomization": kustomization(), "objects": SETTINGS, "ignore": "draft.yaml"}),
        json!({"id": 2, "kustomization": kustomization(), "objects": SETTINGS}),
    ];
    let answers = answers(&jobs);
    let shop = json!({
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "metadata": {"name": "shop", "namespace": "shop", "labels": {"team": "sales"}},
        "data": {"region": "nyc1", "path": "$PATH", "kept": "${KEPT}"},
    });
    assert_eq!(answers[0], json!({"id": 1, "objects": [shop]}));
    assert_eq!(answers[1]["objects"].as_array().unwrap().len(), 2);
}

#[test]
#[ignore = "needs flux-oracle"]
fn answers_with_the_errors_of_the_controller() {
    let mut elsewhere = kustomization();
    elsewhere["spec"]["path"] = json!("./nowhere");
    let jobs = [
        json!({"kustomization": kustomization(), "objects": SETTINGS.replace("REGION", "ZONE")}),
        json!({"kustomization": kustomization()}),
        json!({"kustomization": elsewhere, "objects": SETTINGS}),
        json!({"kustomization": kustomization(), "objects": SETTINGS.replace("REGION", "ZONE"), "strict": false}),
    ];
    let answers = answers(&jobs);
    let errors: Vec<_> = answers
        .iter()
        .map(|answer| answer["error"].as_str().unwrap_or_default())
        .collect();
    assert!(
        errors[0].contains("variable not set (strict mode): \"REGION\""),
        "{errors:?}"
    );
    assert!(
        errors[1].contains("configmaps \"settings\" not found"),
        "{errors:?}"
    );
    assert!(
        errors[2].contains("kustomization path not found"),
        "{errors:?}"
    );
    assert!(errors[3].is_empty(), "{errors:?}");
}
