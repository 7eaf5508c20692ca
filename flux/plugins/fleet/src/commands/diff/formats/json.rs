//! Formats changes for scripts.

use serde_json::{Value, json};

use crate::checks::Finding;
use crate::commands::diff::changes::{Change, ClusterChanges, NotCompared, Report};

pub(super) fn value(report: &Report) -> Value {
    let findings = |is_warning: bool| {
        let findings = report
            .findings
            .iter()
            .filter(|one| one.is_warning == is_warning);
        findings.map(Finding::to_json).collect::<Value>()
    };
    json!({
        "fails": report.failure().is_some(),
        "findings": findings(false),
        "warnings": findings(true),
        "changed": report.changed_clusters().next().is_some() || !report.is_complete(),
        "complete": report.is_complete(),
        "clusters": report.clusters.iter().map(cluster).collect::<Value>(),
        "notCompared": report.not_compared.iter().map(not_compared).collect::<Value>(),
        "notes": report.notes.iter().map(|note| json!({"message": note.text, "items": note.items})).collect::<Value>(),
    })
}

fn cluster(cluster: &ClusterChanges) -> Value {
    let images = cluster
        .images
        .iter()
        .map(|image| json!({"name": image.name, "old": image.old, "new": image.new}));
    let connections = cluster.network.changes.iter();
    let connections =
        connections.map(|one| json!({"effect": one.effect.label(), "from": one.from, "to": one.to, "ports": one.ports}));
    json!({
        "name": cluster.name,
        "objects": cluster.objects.iter().map(change).collect::<Value>(),
        "notCompared": cluster.not_compared.iter().map(not_compared).collect::<Value>(),
        "images": images.collect::<Value>(),
        "network": {"connections": connections.collect::<Value>(), "notes": cluster.network.notes},
        "notes": cluster.notes,
    })
}

fn change(change: &Change) -> Value {
    let id = &change.key.id;
    json!({
        "change": change.kind.label(),
        "group": id.group,
        "kind": id.kind,
        "namespace": id.namespace,
        "name": id.name,
        "appliedBy": change.applier,
        "deletes": change.kind.deletes(),
        "mayLoseData": change.kind.may_lose_data(),
        "hasKnownObjects": change.has_known_objects,
        "details": change.details(str::to_owned, str::to_owned),
        "diff": change.diff,
    })
}

fn not_compared(one: &NotCompared) -> Value {
    json!({"subject": one.subject, "message": one.describe(), "reason": one.reason, "changedInputs": one.inputs})
}
