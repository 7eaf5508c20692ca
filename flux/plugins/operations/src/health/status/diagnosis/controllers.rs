//! Objects whose controllers report the condition `Ready`.

use super::pods::pod_problems;
use super::subject;
use crate::clients::inventory::Cluster;
use crate::clients::kubernetes::{Kind, Object, kinds};
use crate::health::external_hosts::awaited_by;
use crate::health::status::model::{ClusterStatus, ProblemKind};
use crate::health::status::snapshot::Snapshot;

/// The kinds that provide the manifests and secrets of workloads.
const INPUTS: &[Kind] = &[
    kinds::FLUX_INSTANCE,
    kinds::GIT_REPOSITORY,
    kinds::OCI_REPOSITORY,
    kinds::HELM_REPOSITORY,
    kinds::RESOURCE_SET_INPUT,
    kinds::RESOURCE_SET,
    kinds::CLUSTER_SECRET_STORE,
    kinds::EXTERNAL_SECRET,
    kinds::CLUSTER_ISSUER,
    kinds::CERTIFICATE,
];

pub(super) fn diagnose_inputs(cluster: &Cluster, snapshot: &Snapshot, status: &mut ClusterStatus) {
    for kind in INPUTS {
        // Flux does not reconcile a HelmRepository of the type `oci`, so it has no status.
        for object in snapshot
            .objects(*kind)
            .iter()
            .filter(|object| object.text("/spec/type") != Some("oci"))
        {
            diagnose(*kind, object, status);
        }
    }
    if snapshot
        .list(kinds::KUSTOMIZATION)
        .is_some_and(<[Object]>::is_empty)
    {
        let problems = pod_problems(cluster, &snapshot.pods);
        // `bootstrap` would only wait for the same pods.
        let next_step = if problems.iter().any(|it| it.cause.failure.is_some()) {
            "First repair the pods that fail".to_owned()
        } else if cluster.is_in_git() {
            format!("Run `flux inferadb bootstrap {}`", status.environment)
        } else {
            "Run `terraform apply`".to_owned()
        };
        let cause = format!("it applies nothing. {next_step}");
        status.error(ProblemKind::Missing, "Flux", cause);
    }
}

/// Diagnoses the objects that fail when one of their workloads fails.
pub(super) fn diagnose_appliers(snapshot: &Snapshot, status: &mut ClusterStatus) {
    for canary in snapshot
        .objects(kinds::CANARY)
        .iter()
        .filter(|canary| awaits_revert(canary))
    {
        let message = canary
            .condition("Promoted")
            .map_or_default(|promoted| promoted.message);
        status.error(
            ProblemKind::Failing,
            subject(kinds::CANARY, canary),
            format!("rolled back: {message}"),
        );
    }
    for canary in snapshot.objects(kinds::CANARY) {
        if canary.is("/spec/skipAnalysis") {
            status.warning(
                subject(kinds::CANARY, canary),
                "it promotes every release without checks. Remove `skipAnalysis`",
            );
        }
    }
    for host in snapshot
        .objects(kinds::KUSTOMIZATION)
        .iter()
        .filter_map(awaited_by)
    {
        let advice = format!(
            "its certificate waits for its DNS record. Run `flux inferadb bootstrap {}`",
            status.environment
        );
        status.warning(format!("Host {host}"), advice);
    }
    for kind in [kinds::HELM_RELEASE, kinds::KUSTOMIZATION] {
        let waits = |object: &&Object| {
            object
                .condition("Ready")
                .is_some_and(|ready| ready.reason == "DependencyNotReady")
        };
        let objects = snapshot.objects(kind).iter();
        let objects = objects.filter(|it| awaited_by(it).is_none());
        let (waiting, others): (Vec<&Object>, Vec<&Object>) = objects.partition(waits);
        for object in others {
            diagnose(kind, object, status);
        }
        if !waiting.is_empty() {
            let names: Vec<&str> = waiting.iter().map(|object| object.name()).collect();
            status.warning(
                format!("{} {}", kind.name, names.join(", ")),
                "waiting for dependencies",
            );
        }
    }
}

fn diagnose(kind: Kind, object: &Object, status: &mut ClusterStatus) {
    let subject = subject(kind, object);
    match object.condition("Ready") {
        _ if object.is("/spec/suspend") => status.warning(subject, "suspended"),
        Some(ready) if ready.status == Some(false) => {
            let kind = ProblemKind::Condition(ready.reason.to_owned());
            status.error(kind, subject, ready.message);
        }
        Some(ready) if ready.status.is_none() => status.warning(subject, ready.message),
        Some(_) if object.is_observed() => {}
        _ => status.warning(subject, "its controller has not processed it yet"),
    }
}

/// A Canary stays `Failed` after the change is reverted. It then has the promoted template again.
fn awaits_revert(canary: &Object) -> bool {
    let applied = canary.text("/status/lastAppliedSpec");
    let is_reverted = applied.is_some() && applied == canary.text("/status/lastPromotedSpec");
    canary.text("/status/phase") == Some("Failed") && !is_reverted
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_revert_clears_a_failed_canary() {
        for (phase, applied, promoted, expected) in [
            ("Failed", Some("new"), Some("old"), true),
            ("Failed", None, None, true),
            ("Failed", Some("old"), Some("old"), false),
            ("Progressing", Some("new"), Some("old"), false),
        ] {
            let status =
                json!({ "phase": phase, "lastAppliedSpec": applied, "lastPromotedSpec": promoted });
            assert_eq!(
                awaits_revert(&Object(json!({ "status": status }))),
                expected,
                "{status}"
            );
        }
    }
}
