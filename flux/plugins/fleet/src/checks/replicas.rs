//! Rule `replicas`. Flux sets each field of its manifests again at each reconciliation, and so
//! undoes what an autoscaler or Flagger has done.

use std::collections::HashMap;

use inferadb_go_compat::field_path::parse_path;

use super::{Checker, Subject, Violation, local_subjects};
use crate::builder::is_reconciled;
use crate::kubernetes::object::Object;

pub(super) fn find_contested<'c>(checker: &Checker<'c>) -> Vec<Violation<'c>> {
    let mut violations = Vec::new();
    for cluster in checker.context.clusters {
        let scalers: HashMap<[&str; 3], &Object> = local_subjects(cluster)
            .filter_map(|subject| Some((target_of(subject.object)?, subject.object)))
            .collect();
        for subject in local_subjects(cluster).filter(|subject| is_reset(*subject)) {
            let object = subject.object;
            let Some(scaler) = scalers.get(&[object.kind(), object.namespace(), object.name()])
            else {
                continue;
            };
            let (limits, replicas) = (&scaler.0["spec"], &object.0["spec"]["replicas"]);
            let minimum = limits["minReplicas"].as_u64().unwrap_or(1);
            if limits["maxReplicas"] == *replicas && *replicas == minimum {
                continue;
            }
            let message = format!(
                "the {} `{}` scales this workload, but Flux would reset it to `replicas` at each \
                 reconciliation. Remove `spec.replicas`.",
                scaler.kind(),
                scaler.name()
            );
            violations.push(checker.violation(subject, &parse_path("spec.replicas"), message));
        }
    }
    violations
}

/// Returns the kind, the namespace and the name of the workload that an object scales.
fn target_of(object: &Object) -> Option<[&str; 3]> {
    let field = match object.kind() {
        "HorizontalPodAutoscaler" | "ScaledObject" => "scaleTargetRef",
        "Canary" if object.group() == "flagger.app" => "targetRef",
        _ => return None,
    };
    let target = &object.0["spec"][field];
    let kind = target["kind"].as_str().unwrap_or("Deployment");
    Some([kind, object.namespace(), target["name"].as_str()?])
}

/// Helm only sets the field in an upgrade, and 0 is how a workload is stopped despite its scaler.
fn is_reset(
    Subject {
        applier, object, ..
    }: Subject<'_>,
) -> bool {
    let is_ignored = || {
        let rules = applier.spec()["ignore"].as_array().into_iter().flatten();
        let mut paths = rules.filter_map(|rule| rule["paths"].as_array()).flatten();
        paths.any(|path| path == "/spec/replicas")
    };
    object.0["spec"]["replicas"].as_u64() > Some(0)
        && !applier.is_release()
        && is_reconciled(object)
        && !is_ignored()
}
