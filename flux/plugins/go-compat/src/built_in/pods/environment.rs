//! Environment variables, and the downward API.

use crate::built_in::field::{Field, alternatives};
use crate::built_in::formats::Format;
use crate::built_in::quantity::parse_quantity;

/// The fields of a pod that variables can refer to.
const POD_FIELDS: [&str; 9] = [
    "metadata.name",
    "metadata.namespace",
    "metadata.uid",
    "spec.nodeName",
    "spec.serviceAccountName",
    "status.hostIP",
    "status.hostIPs",
    "status.podIP",
    "status.podIPs",
];

const RESOURCES: [&str; 6] = [
    "limits.cpu",
    "limits.memory",
    "limits.ephemeral-storage",
    "requests.cpu",
    "requests.memory",
    "requests.ephemeral-storage",
];

pub(super) fn variables(container: &Field<'_>) {
    for variable in container.each("env") {
        variable.get("name").format(Format::VariableName);
        let Some(source) = variable.find("valueFrom") else {
            continue;
        };
        variable.at_most_one_of(&["value", "valueFrom"]);
        source.exactly_one_of(&[
            "fieldRef",
            "resourceFieldRef",
            "configMapKeyRef",
            "secretKeyRef",
            "fileKeyRef",
        ]);
        // An old name of `spec.nodeName`.
        if !source.get("fieldRef.fieldPath").is("spec.host") {
            pod_field(&source.get("fieldRef"), &POD_FIELDS);
        }
        resource_field(&source.get("resourceFieldRef"));
        for key in ["configMapKeyRef", "secretKeyRef"]
            .iter()
            .filter_map(|key| source.find(key))
        {
            key.get("name").require().format(Format::DnsSubdomain);
            key.get("key").format(Format::ConfigKey);
        }
    }
    for source in container.each("envFrom") {
        let kinds = ["configMapRef", "secretRef"];
        source.get("prefix").format(Format::VariableName);
        source.exactly_one_of(&kinds);
        for name in kinds
            .iter()
            .filter_map(|key| source.find(key))
            .map(|object| object.get("name"))
        {
            // The server takes the name for a prefix, which may end with `-`.
            if !name.require().text().ends_with('-') {
                name.format(Format::DnsSubdomain);
            }
        }
    }
}

/// Checks a `fieldRef`. Besides `allowed`, it can name one label or annotation.
pub(super) fn pod_field(reference: &Field<'_>, allowed: &[&str]) {
    reference.get("apiVersion").one_of(&["v1"]);
    let path = reference.get("fieldPath");
    let subscript = path
        .text()
        .strip_suffix("']")
        .and_then(|text| text.split_once("['"));
    let is_valid = match subscript {
        Some(("metadata.labels", key)) => Format::QualifiedName.matches(key),
        Some(("metadata.annotations", key)) => Format::AnnotationKey.matches(key),
        _ => false,
    };
    if !is_valid {
        path.one_of(
            &[
                allowed,
                &["metadata.labels['KEY']", "metadata.annotations['KEY']"],
            ]
            .concat(),
        );
    }
}

/// Checks a `resourceFieldRef`.
pub(super) fn resource_field(reference: &Field<'_>) {
    let resource = reference.get("resource");
    let name = resource.text();
    if !name.starts_with("limits.hugepages-") && !name.starts_with("requests.hugepages-") {
        resource.one_of(&RESOURCES);
    }
    let units: &[&str] = if matches!(name, "limits.cpu" | "requests.cpu") {
        &["1m", "1"]
    } else {
        &[
            "1", "1k", "1M", "1G", "1T", "1P", "1E", "1Ki", "1Mi", "1Gi", "1Ti", "1Pi", "1Ei",
        ]
    };
    let divisor = reference.get("divisor");
    let is_divisor = |unit: &&str| parse_quantity(&(*unit).into()) == divisor.quantity();
    if divisor.quantity().is_some() && !units.iter().chain(&["0"]).any(is_divisor) {
        divisor.refuse_with(&resource, &format!("must be {}", alternatives(units)));
    }
}
