//! Rules `image`, `chart` and `deprecated-api`. Images and charts are pinned so that a commit always gives the same cluster.

use serde_json::Value;

use super::{Checker, Subject, Violation};
use crate::field_path::{PathSegment, parse_path, visit_values};
use crate::object::Object;

/// API versions by group that no supported release serves, with their replacement.
const REMOVED_APIS: &[(&str, &str, &str)] = &[
    ("admissionregistration.k8s.io", "v1beta1", "v1"),
    ("apiextensions.k8s.io", "v1beta1", "v1"),
    ("autoscaling", "v2beta1", "v2"),
    ("autoscaling", "v2beta2", "v2"),
    ("batch", "v1beta1", "v1"),
    ("cert-manager.io", "v1alpha2", "v1"),
    ("cert-manager.io", "v1alpha3", "v1"),
    ("cert-manager.io", "v1beta1", "v1"),
    ("extensions", "v1beta1", "networking.k8s.io/v1` or, for a Deployment, DaemonSet or ReplicaSet, `apps/v1"),
    ("flowcontrol.apiserver.k8s.io", "v1beta1", "v1"),
    ("flowcontrol.apiserver.k8s.io", "v1beta2", "v1"),
    ("flowcontrol.apiserver.k8s.io", "v1beta3", "v1"),
    ("networking.k8s.io", "v1beta1", "v1"),
    ("policy", "v1beta1", "policy/v1` or, for a PodSecurityPolicy, the namespace label `pod-security.kubernetes.io/enforce"),
    ("rbac.authorization.k8s.io", "v1beta1", "v1"),
    ("scheduling.k8s.io", "v1beta1", "v1"),
    ("storage.k8s.io", "v1beta1", "v1"),
];

/// Kinds that were added to a group after the version above was removed for its other kinds.
const ADDED_LATER: &[&str] = &[
    "IPAddress",
    "MutatingAdmissionPolicy",
    "MutatingAdmissionPolicyBinding",
    "ServiceCIDR",
    "ValidatingAdmissionPolicy",
    "ValidatingAdmissionPolicyBinding",
    "VolumeAttributesClass",
];

/// API versions by group that some clusters still serve, with their replacement.
const DEPRECATED_APIS: &[(&str, &str, &str)] = &[
    ("external-secrets.io", "v1beta1", "v1"),
    ("helm.toolkit.fluxcd.io", "v2beta1", "v2"),
    ("helm.toolkit.fluxcd.io", "v2beta2", "v2"),
    ("image.toolkit.fluxcd.io", "v1beta1", "v1"),
    ("image.toolkit.fluxcd.io", "v1beta2", "v1"),
    ("kustomize.toolkit.fluxcd.io", "v1beta1", "v1"),
    ("kustomize.toolkit.fluxcd.io", "v1beta2", "v1"),
    ("notification.toolkit.fluxcd.io", "v1beta1", "v1beta3` or, for a Receiver, `v1"),
    ("notification.toolkit.fluxcd.io", "v1beta2", "v1beta3` or, for a Receiver, `v1"),
    ("source.toolkit.fluxcd.io", "v1beta1", "v1"),
    ("source.toolkit.fluxcd.io", "v1beta2", "v1"),
];

pub(super) fn find_deprecated_apis<'c>(checker: &Checker<'c>) -> Vec<Violation<'c>> {
    let report = |subject: Subject<'c>| {
        let removed = removed_api(subject.object);
        let replacement = removed.or_else(|| deprecated_api(subject.object))?;
        let state = if removed.is_some() { "removed" } else { "deprecated" };
        // Most replacements are in the same group.
        let group = if replacement.contains('/') { String::new() } else { format!("{}/", subject.object.group()) };
        let message = format!("`{}` is {state}. Use `{group}{replacement}`.", subject.object.api_version());
        let violation = checker.violation(subject, &parse_path("apiVersion"), message);
        Some(if removed.is_some() { violation } else { violation.strict() })
    };
    checker.subjects().filter_map(report).collect()
}

/// Whether an object's API version is deprecated or removed.
pub(super) fn is_outdated(object: &Object) -> bool {
    removed_api(object).is_some() || deprecated_api(object).is_some()
}

/// Returns the version to use if an object's API version is removed.
fn removed_api(object: &Object) -> Option<&'static str> {
    find_replacement(REMOVED_APIS, object).filter(|_| !ADDED_LATER.contains(&object.kind()))
}

/// Returns the version to use if an object's API version is deprecated.
fn deprecated_api(object: &Object) -> Option<&'static str> {
    find_replacement(DEPRECATED_APIS, object)
}

fn find_replacement(versions: &[(&str, &str, &'static str)], object: &Object) -> Option<&'static str> {
    let version = object.api_version().rsplit('/').next().unwrap_or_default();
    let is_same = |(group, old, _): &&(&str, &str, &str)| *group == object.group() && *old == version;
    versions.iter().find(is_same).map(|(_, _, replacement)| *replacement)
}

pub(super) fn find_unpinned_images<'c>(checker: &Checker<'c>) -> Vec<Violation<'c>> {
    let mut violations = Vec::new();
    // The images in the values of a chart, or in the templates of a ResourceSet, are not final.
    let is_template = |object: &Object| matches!(object.kind(), "HelmRelease" | "ResourceSet");
    for subject in checker.subjects().filter(|subject| !is_template(subject.object)) {
        visit_values(&subject.object.0, &mut Vec::new(), &mut |path, value| {
            let Some(PathSegment::Key(key)) = path.last() else { return };
            if !matches!(key.as_str(), "containers" | "initContainers") {
                return;
            }
            for (index, container) in value.as_array().into_iter().flatten().enumerate() {
                let Some(image) = container["image"].as_str().filter(|image| !is_pinned_image(image)) else { continue };
                let path = [path, &[PathSegment::Index(index), PathSegment::Key("image".to_owned())]].concat();
                let message = format!("image `{image}` is not pinned. Add a tag other than `latest`, or a digest.");
                violations.push(checker.violation(subject, &path, message));
            }
        });
    }
    violations
}

fn is_pinned_image(image: &str) -> bool {
    if image.contains('@') {
        return true;
    }
    let name = image.rsplit('/').next().unwrap_or(image);
    name.split_once(':').is_some_and(|(_, tag)| !tag.is_empty() && tag != "latest")
}

pub(super) fn find_unpinned_charts<'c>(checker: &Checker<'c>) -> Vec<Violation<'c>> {
    let unpinned = checker.subjects().filter_map(|subject| Some((subject, unpinned_chart(subject.object)?)));
    unpinned.map(|(subject, (path, message))| checker.violation(subject, &parse_path(path), message)).collect()
}

/// Returns the field that should pin a chart's version, with a message, if an object refers to a chart that is not pinned.
fn unpinned_chart(object: &Object) -> Option<(&'static str, String)> {
    let spec = &object.0["spec"];
    match (object.group(), object.kind()) {
        ("helm.toolkit.fluxcd.io", "HelmRelease") if spec["chart"].is_object() => {
            let version = spec["chart"]["spec"]["version"].as_str().unwrap_or_default();
            // The commit pins a chart from Git.
            let is_from_git = spec["chart"]["spec"]["sourceRef"]["kind"] != "HelmRepository";
            let path = if version.is_empty() { "spec.chart.spec" } else { "spec.chart.spec.version" };
            let message = || format!("{}. Set one version, such as `1.2.3`.", describe_version(version));
            (!is_from_git && !is_one_version(version)).then(|| (path, message()))
        }
        ("source.toolkit.fluxcd.io", "OCIRepository") if contains_chart(spec) => {
            let reference = &spec["ref"];
            let tag = reference["tag"].as_str().unwrap_or_default();
            let is_pinned =
                reference["digest"].is_string() || (!tag.is_empty() && tag != "latest" && reference["semver"].is_null());
            let version = reference["semver"].as_str().unwrap_or(tag);
            let message = || format!("{}. Set `ref.tag` to one version, such as `1.2.3`.", describe_version(version));
            (!is_pinned).then(|| ("spec.ref", message()))
        }
        _ => None,
    }
}

fn describe_version(version: &str) -> String {
    if version.is_empty() {
        "the chart has no version".to_owned()
    } else {
        format!("the chart version `{version}` is not pinned")
    }
}

fn contains_chart(spec: &Value) -> bool {
    spec["layerSelector"]["mediaType"].as_str().is_some_and(|media| media.starts_with("application/vnd.cncf.helm.chart."))
}

fn is_one_version(version: &str) -> bool {
    let plain = version.trim_start_matches('v').split(['-', '+']).next().unwrap_or_default();
    let parts: Vec<&str> = plain.split('.').collect();
    parts.len() == 3 && parts.iter().all(|part| !part.is_empty() && part.bytes().all(|byte| byte.is_ascii_digit()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn distinguishes_versions_from_ranges() {
        for one in ["1.2.3", "v1.2.3", "1.2.3-rc.1", "1.2.3+build"] {
            assert!(is_one_version(one), "{one}");
        }
        for range in ["", "*", "1.x", "1.2", ">=1.2.3", "~1.2.3", "^1.2.3", "1.2.x", "1.2.3 - 1.3.0 || 2"] {
            assert!(!is_one_version(range), "{range}");
        }
    }

    #[test]
    fn recognizes_pinned_images() {
        for (image, is_pinned) in [
            ("a", false),
            ("a:latest", false),
            ("registry:5000/a", false),
            ("registry:5000/a:1", true),
            ("a@sha256:00", true),
            ("a:latest@sha256:00", true),
        ] {
            assert_eq!(is_pinned_image(image), is_pinned, "{image}");
        }
    }
}
