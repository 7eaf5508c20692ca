//! Names, labels, annotations and label selectors.

use super::field::Field;
use super::formats::Format;
use crate::labels::selects;

const MAX_ANNOTATION_BYTES: usize = 256 * 1024;

/// Checks the metadata of an object of any kind.
pub(super) fn object(object: &Field<'_>) {
    let metadata = object.get("metadata");
    let api_version = object.get("apiVersion").text();
    let group = api_version.split_once('/').map_or("", |(group, _)| group);
    let name = metadata.get("name");
    let is_built_in = !group.contains('.') || group.ends_with(".k8s.io");
    let format = match (group, object.get("kind").text()) {
        ("", "Namespace" | "Service") | ("apps", "StatefulSet") => Format::DnsLabel,
        ("rbac.authorization.k8s.io" | "policy", _) => Format::PathSegment,
        // OpenShift has its own API server, with names such as `Cluster Admins` and `web:latest`.
        _ if group.ends_with(".openshift.io") => Format::PathSegment,
        // Some other built-in kinds allow more, such as IPv6 addresses.
        _ if is_built_in && !super::is_covered(object.value) => Format::PathSegment,
        _ => Format::DnsSubdomain,
    };
    name.format(format);
    let prefix = metadata.get("generateName");
    if !prefix.text().ends_with('-') {
        prefix.format(format);
    }
    metadata.get("namespace").format(Format::DnsLabel);
    labels_and_annotations(&metadata);
    // The server only warns about the finalizers of custom resources.
    for finalizer in metadata.each("finalizers") {
        finalizer.format_even_if_empty(Format::QualifiedName);
        if super::is_covered(object.value) && group != "policy" {
            own_finalizer(&finalizer);
        }
    }
}

/// Checks that a finalizer without a prefix is one of Kubernetes.
pub(super) fn own_finalizer(finalizer: &Field<'_>) {
    let name = finalizer.text();
    finalizer.refuse_if(
        !name.contains('/') && !matches!(name, "kubernetes" | "orphan" | "foregroundDeletion"),
        "must have a prefix, such as `example.com/`",
    );
}

pub(super) fn labels_and_annotations(metadata: &Field<'_>) {
    labels(&metadata.get("labels"));
    let annotations = metadata.get("annotations");
    annotations.keys(Format::AnnotationKey);
    let entries = annotations.entries();
    let bytes: usize = entries
        .iter()
        .map(|(key, value)| key.len() + value.text().len())
        .sum();
    annotations.refuse_if(bytes > MAX_ANNOTATION_BYTES, "must have at most 256 KiB");
}

pub(super) fn labels(labels: &Field<'_>) {
    labels.keys(Format::QualifiedName);
    for (_, value) in labels.entries() {
        value.format(Format::LabelValue);
    }
}

pub(super) fn selector(selector: &Field<'_>) {
    labels(&selector.get("matchLabels"));
    for requirement in selector.each("matchExpressions") {
        requirement
            .get("operator")
            .one_of(&["In", "NotIn", "Exists", "DoesNotExist"]);
        key_and_operator(&requirement);
        for value in requirement.each("values") {
            value.format(Format::LabelValue);
        }
    }
}

/// Checks the key of a requirement for labels, and that it has as many values as its operator takes.
pub(super) fn key_and_operator(requirement: &Field<'_>) {
    requirement.get("key").format(Format::QualifiedName);
    let operator = requirement.get("operator");
    let values = requirement.get("values");
    match operator.text() {
        "In" | "NotIn" => values.require_with(&operator, "with `In` and `NotIn`"),
        "Exists" | "DoesNotExist" => {
            values.forbid_with(&operator, "with `Exists` and `DoesNotExist`");
        }
        "Gt" | "Lt" => values.refuse_if(
            values.items().len() != 1,
            "must have one item with `Gt` and `Lt`",
        ),
        _ => {}
    }
}

/// Checks that the selector in the `spec` of a workload selects its own pods.
pub(super) fn selects_template(spec: &Field<'_>) {
    let selector = spec.get("selector");
    let labels = spec.get("template.metadata.labels");
    // The server does not match an invalid selector, which has a refusal of its own.
    if selects(selector.value, labels.value) == Some(false) {
        selector.refuse_with(
            &labels,
            "must select the labels in `template.metadata.labels`",
        );
    }
}
