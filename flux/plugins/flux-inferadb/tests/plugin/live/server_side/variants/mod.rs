//! Compares `diff` with a real API server, on minimal objects that are applied over each other.
//! Their manifests leave fields to defaults, which the live object then has.

use serde_json::{Value, json};

use super::api::Api;
use super::definitions::Definitions;
use super::dry_run::DryRun;
use super::server::ApiServer;
use crate::repo::Repo;

/// The number of updates in a cluster. Kustomize is slow for many objects.
const BATCH_SIZE: usize = 60;

/// What becomes of an update with `force`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Outcome {
    Accepted,
    /// The answer is `Invalid`.
    Deleted,
    Refused,
}

struct Update {
    old: Value,
    new: Value,
    answer: Result<(), String>,
}

#[test]
#[ignore = "needs etcd, kube-apiserver, kubectl, kustomize"]
fn predicts_each_update_between_variants() {
    let updates = record();
    let mut wrong = Vec::new();
    for (update, predicted) in updates.iter().zip(predict(&updates)) {
        let outcome = match &update.answer {
            Ok(()) => Outcome::Accepted,
            Err(message) if message.contains(" is invalid: ") => Outcome::Deleted,
            Err(_) => Outcome::Refused,
        };
        if outcome != predicted {
            let Update { old, new, answer } = update;
            wrong.push(format!("predicted {predicted:?}\n{old}\n{new}\n{answer:?}"));
        }
    }
    let refused = updates.iter().filter(|one| one.answer.is_err()).count();
    println!(
        "{} updates, {refused} refused, {} wrong",
        updates.len(),
        wrong.len()
    );
    assert!(refused > 100 && wrong.is_empty(), "{}", wrong.join("\n\n"));
}

fn items(list: &Value) -> &[Value] {
    list.as_array().map_or(&[], Vec::as_slice)
}

fn classes() -> [Value; 2] {
    [("fixed", false), ("growing", true)].map(|(name, grows)| {
        json!({"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": {"name": name},
            "provisioner": "example.com/disk", "allowVolumeExpansion": grows})
    })
}

/// Creates each valid variant, and applies each other one over it in a dry run.
fn record() -> Vec<Update> {
    let admission =
        json!({"apiVersion": "apiserver.config.k8s.io/v1", "kind": "AdmissionConfiguration"});
    let server = ApiServer::start(&admission, &Definitions::none());
    let api = &server.api;
    DryRun::prepare(api, &[]);
    for class in classes() {
        api.apply(&class, "").unwrap();
    }
    let kinds: Vec<Value> = serde_saphyr::from_multiple(include_str!("variants.yaml")).unwrap();
    let mut updates = Vec::new();
    for kind in kinds {
        let variants = |list: &str| -> Vec<Value> {
            let patches = items(&kind[list]).iter();
            patches
                .map(|patch| patched(&kind["object"], patch))
                .collect()
        };
        let valid = variants("valid");
        let all = [valid.clone(), variants("invalid")].concat();
        for old in &valid {
            let index = updates.len();
            create(api, &named(old, index));
            for new in all.iter().filter(|new| *new != old) {
                updates.push(Update {
                    old: old.clone(),
                    new: new.clone(),
                    answer: api.apply(&named(new, index), "&dryRun=All"),
                });
            }
        }
    }
    updates
}

fn create(api: &Api, object: &Value) {
    api.apply(object, "").unwrap();
    // A controller would bind it.
    if object["kind"] == "PersistentVolumeClaim" {
        let name = object["metadata"]["name"].as_str().unwrap();
        let path = format!("/api/v1/namespaces/default/persistentvolumeclaims/{name}/status");
        let capacity = &object["spec"]["resources"]["requests"];
        api.patch(
            &path,
            &json!({"status": {"phase": "Bound", "capacity": capacity}}),
        )
        .unwrap();
    }
}

/// Merges mappings, and the items of lists by their position. A null removes a field.
fn patched(value: &Value, patch: &Value) -> Value {
    match (value, patch) {
        (Value::Object(fields), Value::Object(changes)) => {
            let mut fields = fields.clone();
            for (key, change) in changes {
                fields.insert(key.clone(), patched(&value[key], change));
            }
            fields.retain(|_, value| !value.is_null());
            Value::Object(fields)
        }
        (Value::Array(_), Value::Array(changes)) => {
            let changes = changes.iter().enumerate();
            changes
                .map(|(index, change)| patched(&value[index], change))
                .collect()
        }
        _ => patch.clone(),
    }
}

fn named(object: &Value, index: usize) -> Value {
    let mut object = object.clone();
    let mut name = format!("u{index}");
    if object["kind"] == "CustomResourceDefinition" {
        object["spec"]["group"] = format!("{name}.example.com").into();
        name = format!("widgets.{name}.example.com");
    } else if object["kind"] != "PersistentVolume" {
        object["metadata"]["namespace"] = "default".into();
    }
    object["metadata"]["name"] = name.into();
    object["metadata"]["annotations"] = json!({"kustomize.toolkit.fluxcd.io/force": "enabled"});
    object
}

fn predict(updates: &[Update]) -> Vec<Outcome> {
    let repo = Repo::new(&[]);
    let write = |side: fn(&Update) -> &Value| {
        let objects: Vec<Value> = updates
            .iter()
            .enumerate()
            .map(|(index, one)| named(side(one), index))
            .collect();
        for (cluster, batch) in objects.chunks(BATCH_SIZE).enumerate() {
            let classes = classes();
            let documents = batch.iter().chain(&classes).map(Value::to_string);
            let text = format!("---\n{}", documents.collect::<Vec<_>>().join("\n---\n"));
            repo.write(&format!("clusters/c{cluster}/all.yaml"), &text);
        }
    };
    write(|update| &update.old);
    repo.commit();
    write(|update| &update.new);
    let ran = repo.run(&["diff", "HEAD", "--output=json"]);
    let report: Value = serde_json::from_str(&ran.out).unwrap();
    assert_eq!(report["complete"], true, "{}", ran.err);
    let index = |name: &Value| -> usize {
        let digits = name
            .as_str()
            .unwrap()
            .trim_matches(|c: char| !c.is_ascii_digit());
        digits.parse().unwrap()
    };
    let mut outcomes = vec![Outcome::Accepted; updates.len()];
    for finding in items(&report["findings"]) {
        outcomes[index(&finding["object"])] = Outcome::Refused;
    }
    for change in items(&report["clusters"])
        .iter()
        .flat_map(|cluster| items(&cluster["objects"]))
    {
        if change["deletes"] == true {
            outcomes[index(&change["name"])] = Outcome::Deleted;
        } else if change["change"] == "rejected by the API server" {
            outcomes[index(&change["name"])] = Outcome::Refused;
        }
    }
    outcomes
}
