//! Updates that fail because of what the live object has besides its manifest. The server keeps the
//! defaults and assigned values that no manifest has owned. The test `variants` compares these rules
//! with a real API server.

use inferadb_go_compat::built_in::parse_quantity;
use serde_json::Value;

use crate::commands::diff::side::{AppliedObject, Side};
use crate::kubernetes::object::Object;

/// Says what the live object keeps that makes the updated one invalid.
pub(super) fn find_contradiction(old: &Object, new: AppliedObject<'_>) -> Option<&'static str> {
    // A release keeps the method of its install. Client-side apply removes a field that is null, and
    // the other fields of a Deployment's strategy.
    let may_be_client_side =
        new.applier.is_release() && new.applier.spec()["upgrade"]["serverSideApply"] != "enabled";
    let new = new.object;
    let (before, after) = (&old.0["spec"], &new.0["spec"]);
    let removes_default = after["updateStrategy"].get("rollingUpdate").is_some();
    match (new.group(), new.kind()) {
        ("apps", kind) if may_be_client_side && (kind == "Deployment" || removes_default) => None,
        ("apps", "Deployment") if keeps_rolling_update(&before["strategy"], &after["strategy"]) => {
            Some("the live object keeps the default spec.strategy.rollingUpdate")
        }
        ("apps", _) if keeps_empty_dir(before, after) => {
            Some("the live object keeps the default emptyDir of a volume")
        }
        ("apps", "StatefulSet")
            if before["updateStrategy"]["type"].is_null()
                && keeps_rolling_update(&before["updateStrategy"], &after["updateStrategy"]) =>
        {
            Some("the live object keeps the default spec.updateStrategy.rollingUpdate")
        }
        ("batch", "Job") => {
            changes_completions(before, after).then_some("spec.completions is immutable")
        }
        ("", "Service") => {
            let is_headless = before["clusterIP"] == "None" || before["clusterIPs"][0] == "None";
            (is_headless && (after["type"] == "LoadBalancer" || after["type"] == "NodePort"))
                .then_some("the live object keeps spec.clusterIPs of a headless Service")
        }
        ("apiextensions.k8s.io", "CustomResourceDefinition") => {
            let stored = items(&before["versions"]).find(|version| version["storage"] == true)?;
            (!items(&after["versions"]).any(|version| version["name"] == stored["name"]))
                .then_some("the version that it drops is still in status.storedVersions")
        }
        ("postgresql.cnpg.io", "Cluster") => {
            let size = |spec: &Value, volume: &str| parse_quantity(&spec[volume]["size"]);
            let shrinks = |volume| {
                let sizes = size(before, volume).zip(size(after, volume));
                sizes.is_some_and(|(old, new)| new < old)
            };
            (shrinks("storage") || shrinks("walStorage")).then_some("its volumes cannot shrink")
        }
        _ => None,
    }
}

fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

/// Whether a strategy gets a type that forbids the `rollingUpdate` that the server has added.
fn keeps_rolling_update(old: &Value, new: &Value) -> bool {
    let is_rolling = |strategy: &Value| {
        strategy["type"]
            .as_str()
            .is_none_or(|name| name == "RollingUpdate")
    };
    is_rolling(old) && old["rollingUpdate"].is_null() && !is_rolling(new)
}

/// Whether a volume of a pod template gets a source, after the server has given it the default one.
fn keeps_empty_dir(old: &Value, new: &Value) -> bool {
    let [old, new] = [old, new].map(|spec| &spec["template"]["spec"]["volumes"]);
    let has_source = |volume: &Value| volume.as_object().is_some_and(|fields| fields.len() > 1);
    items(new)
        .filter(|new| has_source(new) && new["emptyDir"].is_null())
        .any(|new| items(old).any(|old| old["name"] == new["name"] && !has_source(old)))
}

/// `completions` of a Job defaults to 1, but only without `parallelism`, which is then defaulted too.
fn changes_completions(old: &Value, new: &Value) -> bool {
    let effective = |spec: &Value| {
        spec["completions"]
            .as_i64()
            .or(spec["parallelism"].is_null().then_some(1))
    };
    let updated = match (new["completions"].as_i64(), old["completions"].as_i64()) {
        (Some(completions), _) => Some(completions),
        _ if old["parallelism"].is_number() => effective(new),
        (None, Some(_)) => None,
        (None, None) => Some(1),
    };
    let is_elastic = new["completionMode"] == "Indexed" && new["completions"] == new["parallelism"];
    updated != effective(old) && !is_elastic
}

/// Says why a bound claim cannot grow, as the admission plugin `PersistentVolumeClaimResize` does.
pub(super) fn find_forbidden_growth(
    after: &Side<'_>,
    old: &Object,
    new: &Object,
) -> Option<&'static str> {
    let size =
        |claim: &Object| parse_quantity(&claim.0["spec"]["resources"]["requests"]["storage"]);
    if !new.is("", "PersistentVolumeClaim") || size(new)? <= size(old)? {
        return None;
    }
    if let Some(class) = after.class_of(new) {
        return (class.0["allowVolumeExpansion"] != true)
            .then_some("its StorageClass does not set allowVolumeExpansion");
    }
    // The cluster may have a class that the repository lacks, but only for a volume with a driver.
    let is_static = new.0["spec"]["storageClassName"] == ""
        || after
            .volume_of(new)
            .is_some_and(|volume| volume.0["spec"]["csi"].is_null());
    is_static.then_some("a claim without a StorageClass cannot grow")
}
