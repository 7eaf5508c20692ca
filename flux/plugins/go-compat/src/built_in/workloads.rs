//! Deployments, StatefulSets, DaemonSets and their disruption budgets.

use super::field::Field;
use super::formats::Format;
use super::{metadata, pods, storage};

pub(super) fn deployment(deployment: &Field<'_>) {
    let Some(spec) = workload(deployment, &pods::Owner::default()) else {
        return;
    };
    spec.not_negative(&[
        "replicas",
        "revisionHistoryLimit",
        "progressDeadlineSeconds",
    ]);
    let deadline = spec.get("progressDeadlineSeconds");
    let ready = spec.get("minReadySeconds");
    if deadline.integer().unwrap_or(600) <= ready.integer().unwrap_or(0) {
        let message = "must be greater than `minReadySeconds`, and defaults to 600";
        deadline.refuse_with(&ready, message);
    }
    let strategy = spec.get("strategy");
    let update = strategy.get("rollingUpdate");
    if strategy.get("type").is("Recreate") {
        update.forbid_with(&strategy.get("type"), "if `type` is `Recreate`");
    }
    let unavailable = update.get("maxUnavailable");
    let surge = amount(&update.get("maxSurge"));
    unavailable.refuse_if(
        share(&unavailable) == Some(0) && surge == Some(0),
        "must not be 0 if `maxSurge` is 0",
    );
}

pub(super) fn stateful_set(set: &Field<'_>) {
    let claims = set.each("spec.volumeClaimTemplates");
    let owner = pods::Owner {
        volumes: claims
            .iter()
            .map(|claim| claim.get("metadata.name"))
            .collect(),
        sets_host_name: true,
    };
    let Some(spec) = workload(set, &owner) else {
        return;
    };
    spec.not_negative(&[
        "replicas",
        "ordinals.start",
        "updateStrategy.rollingUpdate.partition",
    ]);
    if spec.is_since(33) {
        spec.get("serviceName").format(Format::DnsLabel);
        for claim in &claims {
            claim
                .get("metadata.name")
                .require()
                .format(Format::DnsLabel);
            storage::claim(claim);
        }
    }
    let strategy = spec.get("updateStrategy");
    if strategy.get("type").is("OnDelete") {
        strategy
            .get("rollingUpdate")
            .forbid_with(&strategy.get("type"), "if `type` is `OnDelete`");
    }
    for key in ["whenDeleted", "whenScaled"] {
        spec.get("persistentVolumeClaimRetentionPolicy")
            .get(key)
            .one_of(&["Retain", "Delete"]);
    }
}

pub(super) fn daemon_set(set: &Field<'_>) {
    let Some(spec) = workload(set, &pods::Owner::default()) else {
        return;
    };
    spec.not_negative(&["revisionHistoryLimit"]);
    if spec.get("updateStrategy.type").text_or("RollingUpdate") != "RollingUpdate" {
        return;
    }
    let update = spec.get("updateStrategy.rollingUpdate");
    let is_zero = |key: &str, default: bool| {
        let field = update.get(key);
        share(&field)
            .map(|share| share == 0)
            .or((!field.is_set()).then_some(default))
    };
    let zeros = is_zero("maxUnavailable", false).zip(is_zero("maxSurge", true));
    update.refuse_if(
        zeros.is_some_and(|(unavailable, surge)| unavailable == surge),
        "exactly one of `maxUnavailable` and `maxSurge` must be 0. They default to 1 and 0",
    );
}

pub(super) fn disruption_budget(budget: &Field<'_>) {
    let spec = budget.get("spec");
    let limits = ["minAvailable", "maxUnavailable"];
    spec.at_most_one_of(&limits);
    for key in limits {
        share(&spec.get(key));
    }
    metadata::selector(&spec.get("selector"));
}

/// Checks what all workloads share, and returns the `spec`.
fn workload<'f>(workload: &Field<'f>, owner: &pods::Owner<'f>) -> Option<Field<'f>> {
    workload.get("spec").require();
    let spec = workload.find("spec")?;
    spec.not_negative(&["minReadySeconds"]);
    let selector = spec.get("selector");
    metadata::selector(&selector);
    selector.refuse_if(
        selector.get("matchLabels").entries().is_empty()
            && !selector.get("matchExpressions").is_set(),
        "must not be empty",
    );
    metadata::selects_template(&spec);
    pods::template(&spec.get("template"), owner);
    spec.get("template.spec.restartPolicy").one_of(&["Always"]);
    let kind = workload.get("kind");
    spec.get("template.spec.activeDeadlineSeconds")
        .forbid_with(&kind, &format!("in a {}", kind.text()));
    Some(spec)
}

/// Checks a number or percentage of pods, and returns its value.
fn amount(field: &Field<'_>) -> Option<i64> {
    field.at_least(0);
    field.format_even_if_empty(Format::Percentage);
    field
        .integer()
        .or_else(|| field.text().strip_suffix('%')?.parse().ok())
}

/// Like `amount`, for a part of the existing pods.
fn share(field: &Field<'_>) -> Option<i64> {
    let amount = amount(field)?;
    field.refuse_if(
        field.value.is_string() && amount > 100,
        "must be at most 100%",
    );
    Some(amount)
}
