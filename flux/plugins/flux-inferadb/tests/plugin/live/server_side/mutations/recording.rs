//! Asks an API server about the mutations. Tests share its answers.

use std::fs;
use std::path::{Path, PathBuf};

use serde_json::{Value, json};
use test_support::{cached, program, repository};

use super::generate::mutations;
use super::openapi::Types;
use crate::live::server_side::api::Api;
use crate::live::server_side::definitions::Definitions;
use crate::live::server_side::dry_run::DryRun;
use crate::live::server_side::server::ApiServer;

pub(super) fn plugin_folder() -> PathBuf {
    repository().join("flux/plugins/flux-inferadb")
}

pub(super) fn seeds() -> Vec<Value> {
    serde_saphyr::from_multiple(include_str!("seeds.yaml")).unwrap()
}

pub(super) fn seed_of<'s>(seeds: &'s [Value], mutation: &Value) -> &'s Value {
    &seeds[usize::try_from(mutation["seed"].as_u64().unwrap()).unwrap()]
}

/// Returns valid objects that differ from the usual ones in more than one field.
pub(super) fn unusual() -> Vec<Value> {
    serde_saphyr::from_multiple(include_str!("unusual.yaml")).unwrap()
}

/// Returns what the server says, as JSON:
///
/// - `fields`: its description of the kinds of the seeds
/// - `kinds`: all that it serves, as `GROUP/VERSION/KIND`
/// - `mutations`: every `step`th one, with the errors of its `creation` and of its `update`
/// - `unusual`: its errors for the unusual objects
pub(super) fn recording(step: usize) -> Value {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("mutations-{step}"));
    let sources = plugin_folder().join("tests/plugin/live/server_side/mutations");
    let sources = [
        "generate.rs",
        "openapi.rs",
        "recording.rs",
        "seeds.yaml",
        "unusual.yaml",
    ]
    .map(|name| sources.join(name));
    cached(
        &folder,
        &[&sources[..], &[program("kube-apiserver")]].concat(),
        |folder| {
            fs::write(folder.join("answers.json"), record(step).to_string()).unwrap();
        },
    );
    serde_json::from_slice(&fs::read(folder.join("answers.json")).unwrap()).unwrap()
}

fn record(step: usize) -> Value {
    let admission =
        json!({"apiVersion": "apiserver.config.k8s.io/v1", "kind": "AdmissionConfiguration"});
    let server = ApiServer::start(&admission, &Definitions::none());
    let api = &server.api;
    DryRun::prepare(api, &[]);
    let seeds = seeds();
    let types = Types::read(api, &seeds);
    let mut mutations: Vec<Value> = mutations(&seeds, &types)
        .into_iter()
        .step_by(step)
        .collect();
    for mutation in &mut mutations {
        mutation["creation"] = refusal(api, &mutation["object"], None).into();
    }
    for seed in &seeds {
        api.apply(seed, "").unwrap();
    }
    for mutation in &mut mutations {
        let seed = seed_of(&seeds, mutation);
        mutation["update"] = refusal(api, &mutation["object"], Some(seed)).into();
    }
    let refused = unusual().into_iter();
    let refused: Vec<String> = refused
        .filter_map(|object| api.apply(&object, "&dryRun=All").err())
        .collect();
    json!({"unusual": refused, "fields": types.table(&seeds), "kinds": served_kinds(api), "mutations": mutations})
}

/// Returns why the server refuses an object, and leaves only what was `existing`.
fn refusal(api: &Api, object: &Value, existing: Option<&Value>) -> Option<String> {
    let refusal = api.apply(object, "&dryRun=All").err();
    // A dry run does not allocate ports, and so does not check their range.
    if refusal.is_some() || !object.to_string().contains("odePort\":") {
        return refusal;
    }
    let refusal = api.apply(object, "").err();
    if refusal.is_none() {
        api.delete(object).unwrap();
        if let Some(existing) = existing {
            api.apply(existing, "").unwrap();
        }
    }
    refusal
}

/// Lists the kinds as Helm does, which includes those of subresources.
fn served_kinds(api: &Api) -> Vec<String> {
    let items = |list: &Value| list.as_array().unwrap().clone();
    let groups = items(&api.get("/apis").body["groups"]);
    let versions = groups.iter().flat_map(|group| items(&group["versions"]));
    let paths =
        versions.map(|version| format!("/apis/{}", version["groupVersion"].as_str().unwrap()));
    let mut kinds = Vec::new();
    for path in paths.chain(["/api/v1".to_owned()]) {
        let list = api.get(&path).body;
        let version = list["groupVersion"].as_str().unwrap();
        for resource in items(&list["resources"]) {
            kinds.push(format!("{version}/{}", resource["kind"].as_str().unwrap()));
        }
    }
    kinds.sort();
    kinds.dedup();
    kinds
}
