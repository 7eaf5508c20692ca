//! Asks the plugin about the mutations. Each is an object with its own name, `mINDEX`, in a file
//! `INDEX.yaml`. A cluster has a batch of them.

use std::collections::BTreeMap;

use serde_json::Value;
use test_support::schemas;

use super::recording::seed_of;
use crate::repo::Repo;

/// If kustomize fails for a batch, its objects are tried again in smaller ones.
const BATCH_SIZES: [usize; 3] = [40, 6, 1];

/// What the plugin says about a mutation.
#[derive(Clone, Default)]
pub(super) struct Prediction {
    /// Whether kustomize fails, so that Flux never sends the object.
    pub(super) is_unbuildable: bool,
    /// The first finding of `validate`.
    pub(super) finding: Option<String>,
    /// Why `diff` expects that the update is rejected. It only gets objects without a finding.
    pub(super) rejection: Option<String>,
}

pub(super) fn predict(seeds: &[Value], mutations: &[Value]) -> Vec<Prediction> {
    let seed = |index: usize| seed_of(seeds, &mutations[index]);
    let mutated = |index: usize| {
        let mutation = &mutations[index];
        if is_renamed(seeds, mutation) {
            mutation["object"].clone()
        } else {
            named(&mutation["object"], index)
        }
    };
    let mut predictions = vec![Prediction::default(); mutations.len()];
    let mut pending: Vec<usize> = (0..mutations.len()).collect();
    for size in BATCH_SIZES {
        if pending.is_empty() {
            break;
        }
        let repo = Repo::new(&[]);
        write(&repo, &pending, size, mutated);
        let mut unbuilt = Vec::new();
        for finding in validate(&repo) {
            if finding["rule"] == "build" {
                for cluster in finding["clusters"].as_array().unwrap() {
                    unbuilt.extend(pending.chunks(size).nth(number(cluster)).unwrap());
                }
            } else {
                let message = format!("{}: {}", finding["rule"], finding["message"]);
                predictions[number(&finding["file"])]
                    .finding
                    .get_or_insert(message);
            }
        }
        pending = unbuilt;
    }
    for index in pending {
        predictions[index].is_unbuildable = true;
    }
    let is_open = |index: &usize| {
        let prediction = &predictions[*index];
        !prediction.is_unbuildable
            && prediction.finding.is_none()
            && !is_renamed(seeds, &mutations[*index])
    };
    let open: Vec<usize> = (0..mutations.len()).filter(is_open).collect();
    let repo = Repo::new(&[]);
    write(&repo, &open, BATCH_SIZES[0], |index| {
        named(seed(index), index)
    });
    repo.commit();
    write(&repo, &open, BATCH_SIZES[0], mutated);
    for (index, rejection) in rejections(&repo) {
        predictions[index].rejection = Some(rejection);
    }
    predictions
}

/// Returns the findings for some objects.
pub(super) fn findings(objects: &[Value]) -> Vec<Value> {
    let repo = Repo::new(&[]);
    let indices: Vec<usize> = (0..objects.len()).collect();
    write(&repo, &indices, objects.len(), |index| {
        objects[index].clone()
    });
    validate(&repo)
}

/// Whether a mutation is another object, and so no update.
pub(super) fn is_renamed(seeds: &[Value], mutation: &Value) -> bool {
    seed_of(seeds, mutation)["metadata"]["name"] != mutation["object"]["metadata"]["name"]
}

fn named(object: &Value, index: usize) -> Value {
    let mut object = object.clone();
    object["metadata"]["name"] = format!("m{index}").into();
    object
}

/// Returns the number in the name of a cluster, a file or an object.
fn number(name: &Value) -> usize {
    let name = name.as_str().unwrap().rsplit('/').next().unwrap();
    name.trim_matches(|c: char| !c.is_ascii_digit())
        .parse()
        .unwrap()
}

fn write(repo: &Repo, indices: &[usize], size: usize, object: impl Fn(usize) -> Value) {
    for (cluster, batch) in indices.chunks(size).enumerate() {
        for index in batch {
            repo.write(
                &format!("clusters/c{cluster}/{index}.yaml"),
                &object(*index).to_string(),
            );
        }
    }
}

fn validate(repo: &Repo) -> Vec<Value> {
    let location = schemas().join("k8s/{{.Group}}/{{.ResourceKind}}_{{.ResourceAPIVersion}}.json");
    let ran = repo.run(&[
        "validate",
        "--output=json",
        "--schema-location",
        location.to_str().unwrap(),
    ]);
    let report: Value = serde_json::from_str(&ran.out).unwrap_or_else(|_| panic!("{}", ran.err));
    report["findings"].as_array().unwrap().clone()
}

fn rejections(repo: &Repo) -> BTreeMap<usize, String> {
    let ran = repo.run(&["diff", "HEAD", "--output=json"]);
    assert_eq!(ran.code, 1, "{}", ran.err);
    let report: Value = serde_json::from_str(&ran.out).unwrap();
    let clusters = report["clusters"].as_array().unwrap();
    let changes = clusters
        .iter()
        .flat_map(|cluster| cluster["objects"].as_array().unwrap());
    changes
        .filter(|change| change["change"] == "rejected by the API server")
        .map(|change| (number(&change["name"]), change["details"].to_string()))
        .collect()
}
