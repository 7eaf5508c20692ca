//! HorizontalPodAutoscalers.

use super::field::Field;
use super::formats::Format;
use super::pods;

/// The types of metrics, with the fields that describe them.
const SOURCES: [(&str, &str); 5] = [
    ("ContainerResource", "containerResource"),
    ("External", "external"),
    ("Object", "object"),
    ("Pods", "pods"),
    ("Resource", "resource"),
];

pub(super) fn autoscaler(autoscaler: &Field<'_>) {
    let spec = autoscaler.get("spec");
    spec.require();
    let (minimum, maximum) = (spec.get("minReplicas"), spec.get("maxReplicas"));
    // A feature gate allows 0, but only with metrics that exist without pods.
    let needs_no_pods =
        |metric: &Field<'_>| matches!(metric.get("type").text(), "Object" | "External");
    minimum.at_least(i64::from(!spec.each("metrics").iter().any(needs_no_pods)));
    maximum.at_least(1);
    maximum.refuse_if(
        maximum
            .integer()
            .zip(minimum.integer())
            .is_some_and(|(maximum, minimum)| maximum < minimum),
        "must be at least `minReplicas`",
    );
    if let Some(target) = spec.find("scaleTargetRef") {
        reference(&target);
        let version = target.get("apiVersion");
        let has_group = version
            .text()
            .split_once('/')
            .is_some_and(|(group, _)| !group.is_empty());
        version.refuse_if(
            spec.is_since(34) && !has_group && !target.get("kind").is("ReplicationController"),
            "must have a group since Kubernetes 1.34, such as `apps/v1`",
        );
    }
    spec.each("metrics").iter().for_each(metric);
    for rules in ["behavior.scaleUp", "behavior.scaleDown"].map(|path| spec.get(path)) {
        rules.get("stabilizationWindowSeconds").within(0..=3600);
        rules
            .get("selectPolicy")
            .one_of(&["Max", "Min", "Disabled"]);
        let tolerance = rules.get("tolerance");
        tolerance.refuse_if(
            tolerance.quantity().is_some_and(|value| value < 0.0),
            "must be at least 0",
        );
        for policy in rules.each("policies") {
            policy.get("type").one_of(&["Pods", "Percent"]);
            policy.get("value").at_least(1);
            policy.get("periodSeconds").within(1..=1800);
        }
    }
}

fn reference(reference: &Field<'_>) {
    reference.get("kind").format(Format::PathSegment);
    reference.get("name").format(Format::PathSegment);
    let version = reference.get("apiVersion");
    version.refuse_if(
        reference.is_since(34) && version.text().matches('/').count() > 1,
        "must have the format GROUP/VERSION",
    );
}

fn metric(metric: &Field<'_>) {
    let metric_type = metric.get("type");
    metric_type.one_of(&SOURCES.map(|(name, _)| name));
    let Some((name, key)) = SOURCES.into_iter().find(|(name, _)| metric_type.is(name)) else {
        return;
    };
    let reason = format!("if `type` is `{name}`");
    for (_, other) in SOURCES.into_iter().filter(|(_, other)| *other != key) {
        metric.get(other).forbid_with(&metric_type, &reason);
    }
    let source = metric.get(key);
    source.require_with(&metric_type, &reason);
    source.get("metric.name").format(Format::PathSegment);
    source.get("container").format(Format::DnsLabel);
    reference(&source.get("describedObject"));
    if name == "ContainerResource" {
        pods::resource_name(&source.get("name"), source.get("name").text());
    }
    let Some(target) = source.find("target") else {
        return;
    };
    target
        .get("type")
        .one_of(&["Utilization", "Value", "AverageValue"]);
    target.get("averageUtilization").at_least(1);
    for value in ["value", "averageValue"].map(|key| target.get(key)) {
        value.refuse_if(
            value.quantity().is_some_and(|value| value <= 0.0),
            "must be greater than 0",
        );
    }
    match name {
        "Object" => target.at_least_one_of(&["value", "averageValue"]),
        "External" => target.exactly_one_of(&["value", "averageValue"]),
        "Pods" => target.at_least_one_of(&["averageValue"]),
        _ => target.exactly_one_of(&["averageUtilization", "averageValue"]),
    }
}
