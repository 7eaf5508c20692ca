//! What the removal of a Canary leaves behind. Flagger has scaled its target to 0, and the copy that
//! serves is deleted with the Canary.

use super::side::Side;

/// Describes each workload that would have no pods.
pub(super) fn workloads_without_pods(before: &Side<'_>, after: &Side<'_>) -> Vec<String> {
    let remaining = || after.objects.values().map(|applied| applied.object);
    let objects = before.objects.values().map(|applied| applied.object);
    let canaries = objects
        .filter(|it| it.is("flagger.app", "Canary") && it.0["spec"]["revertOnDeletion"] != true);
    let descriptions = canaries.filter_map(|canary| {
        let target = &canary.0["spec"]["targetRef"];
        let neighbors = || remaining().filter(|it| it.namespace() == canary.namespace());
        let has_canary = neighbors()
            .any(|it| it.kind() == "Canary" && it.0["spec"]["targetRef"]["name"] == target["name"]);
        let workload =
            neighbors().find(|it| it.is("apps", "Deployment") && target["name"] == it.name())?;
        (!has_canary && workload.0["spec"]["replicas"].is_null()).then(|| {
            format!(
                "{} would have no pods: Flagger has scaled it to 0, and its Canary goes. Set \
                 `spec.replicas` in the same change. Beside an autoscaler, also waive the rule \
                 `replicas`, and remove both once the pods run",
                workload.id()
            )
        })
    });
    descriptions.collect()
}
