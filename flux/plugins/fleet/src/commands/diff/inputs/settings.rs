//! The inputs of a reader that are objects instead of files: its own `spec`, its source, and its
//! variables or values.

use serde_json::Value;

use crate::builder::{namespaced_name, source_of};
use crate::commands::diff::side::Side;
use crate::kubernetes::object::{FLUX_OPERATOR_GROUP, Object};
use crate::render::sources::source_name;

/// Fields that do not change which objects are applied.
const WITHOUT_EFFECT: [&str; 12] = [
    "interval",
    "retryInterval",
    "timeout",
    "dependsOn",
    "wait",
    "healthChecks",
    "healthCheckExprs",
    "prune",
    "deletionPolicy",
    "suspend",
    "secretRef",
    "certSecretRef",
];

/// Names the objects that differ, among those that determine the result of a reader.
pub(super) fn changed(
    (before, old): (&Side<'_>, &Object),
    (after, new): (&Side<'_>, &Object),
) -> Vec<String> {
    let (Some(old_cluster), Some(new_cluster)) = (before.cluster, after.cluster) else {
        return Vec::new();
    };
    let spec = &new.0["spec"];
    let mut changed = Vec::new();
    if differs(Some(&old.0["spec"]), Some(spec)) {
        changed.push("its spec".to_owned());
    }
    let references = [&spec["chartRef"], &spec["chart"]["spec"]["sourceRef"]]
        .into_iter()
        .filter(|one| one.is_object());
    let sources = references.map(|reference| source_name(reference, new.namespace()));
    let sources = sources.chain(new.is_flux_kustomization().then(|| source_of(new)));
    for source in sources.flat_map(|source| {
        new_cluster
            .sources
            .included(&source)
            .into_iter()
            .chain([source])
    }) {
        if differs(
            old_cluster.sources.spec(&source),
            new_cluster.sources.spec(&source),
        ) {
            changed.push(source.replacen('/', " ", 1));
        }
    }
    for reference in [&spec["postBuild"]["substituteFrom"], &spec["valuesFrom"]]
        .into_iter()
        .filter_map(Value::as_array)
        .flatten()
    {
        let kind = reference["kind"].as_str().unwrap_or_default();
        let name = reference["name"].as_str().unwrap_or_default();
        if old_cluster.config.data(kind, new.namespace(), name)
            != new_cluster.config.data(kind, new.namespace(), name)
        {
            changed.push(format!("{kind} {}/{name}", new.namespace()));
        }
    }
    for (key, provider) in after
        .objects
        .iter()
        .filter(|_| spec["inputsFrom"].is_array())
    {
        let provider = provider.object;
        let is_provider = provider.is(FLUX_OPERATOR_GROUP, "ResourceSetInputProvider")
            && provider.namespace() == new.namespace();
        let may_use = |one: &Value| {
            one["name"]
                .as_str()
                .is_none_or(|name| name == provider.name())
        };
        if is_provider
            && spec["inputsFrom"]
                .as_array()
                .into_iter()
                .flatten()
                .any(may_use)
            && differs(
                before.objects.get(key).map(|old| &old.object.0["spec"]),
                Some(&provider.0["spec"]),
            )
        {
            changed.push(format!("{} {}", provider.kind(), namespaced_name(provider)));
        }
    }
    changed
}

fn differs(old: Option<&Value>, new: Option<&Value>) -> bool {
    let [old, new] = [old, new].map(|spec| {
        let mut fields = spec.and_then(Value::as_object).cloned().unwrap_or_default();
        fields.retain(|field, _| !WITHOUT_EFFECT.contains(&field.as_str()));
        fields
    });
    old != new
}
