//! Rules `image` and `chart`. Images and charts are pinned so that a commit always gives the same
//! cluster.

use inferadb_go_compat::field_path::{PathSegment, parse_path, visit_values};
use serde_json::Value;

use super::{Checker, Violation};
use crate::kubernetes::object::Object;

pub(super) fn find_unpinned_images<'c>(checker: &Checker<'c>) -> Vec<Violation<'c>> {
    let mut violations = Vec::new();
    // The images in the values of a chart, or in the templates of a ResourceSet, are not final.
    let is_template = |object: &Object| matches!(object.kind(), "HelmRelease" | "ResourceSet");
    for subject in checker
        .subjects()
        .filter(|subject| !is_template(subject.object))
    {
        visit_values(&subject.object.0, &mut Vec::new(), &mut |path, value| {
            let Some(PathSegment::Key(key)) = path.last() else {
                return;
            };
            if !matches!(key.as_str(), "containers" | "initContainers") {
                return;
            }
            for (index, container) in value.as_array().into_iter().flatten().enumerate() {
                let Some(image) = container["image"]
                    .as_str()
                    .filter(|image| !is_pinned_image(image))
                else {
                    continue;
                };
                let path = [
                    path,
                    &[
                        PathSegment::Index(index),
                        PathSegment::Key("image".to_owned()),
                    ],
                ]
                .concat();
                let message = format!(
                    "image `{image}` is not pinned. Add a tag other than `latest`, or a digest."
                );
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
    name.split_once(':')
        .is_some_and(|(_, tag)| !tag.is_empty() && tag != "latest")
}

pub(super) fn find_unpinned_charts<'c>(checker: &Checker<'c>) -> Vec<Violation<'c>> {
    let unpinned = checker
        .subjects()
        .filter_map(|subject| Some((subject, unpinned_chart(subject.object)?)));
    unpinned
        .map(|(subject, (path, message))| checker.violation(subject, &parse_path(path), message))
        .collect()
}

/// Returns the field that should pin a chart's version, with a message, if an object refers to a
/// chart that is not pinned.
fn unpinned_chart(object: &Object) -> Option<(&'static str, String)> {
    let spec = &object.0["spec"];
    match (object.group(), object.kind()) {
        ("helm.toolkit.fluxcd.io", "HelmRelease") if spec["chart"]["kind"] == "OCIRepository" => {
            let message = unpinned_reference(&spec["chart"]["spec"]["ref"])?;
            Some(("spec.chart.spec.ref", message))
        }
        ("helm.toolkit.fluxcd.io", "HelmRelease") if spec["chart"].is_object() => {
            let version = spec["chart"]["spec"]["version"]
                .as_str()
                .unwrap_or_default();
            // The commit pins a chart from Git.
            let is_from_git = spec["chart"]["spec"]["sourceRef"]["kind"] != "HelmRepository";
            let path = if version.is_empty() {
                "spec.chart.spec"
            } else {
                "spec.chart.spec.version"
            };
            let message = || {
                format!(
                    "{}. Set one version, such as `1.2.3`.",
                    describe_version(version)
                )
            };
            (!is_from_git && !is_one_version(version)).then(|| (path, message()))
        }
        ("source.toolkit.fluxcd.io", "OCIRepository") if contains_chart(spec) => {
            Some(("spec.ref", unpinned_reference(&spec["ref"])?))
        }
        _ => None,
    }
}

fn unpinned_reference(reference: &Value) -> Option<String> {
    let tag = reference["tag"].as_str().unwrap_or_default();
    let is_pinned = reference["digest"].is_string()
        || (!tag.is_empty() && tag != "latest" && reference["semver"].is_null());
    let version = describe_version(reference["semver"].as_str().unwrap_or(tag));
    (!is_pinned).then(|| format!("{version}. Set `ref.tag` to one version, such as `1.2.3`."))
}

fn describe_version(version: &str) -> String {
    if version.is_empty() {
        "the chart has no version".to_owned()
    } else {
        format!("the chart version `{version}` is not pinned")
    }
}

fn contains_chart(spec: &Value) -> bool {
    spec["layerSelector"]["mediaType"]
        .as_str()
        .is_some_and(|media| media.starts_with("application/vnd.cncf.helm.chart."))
}

fn is_one_version(version: &str) -> bool {
    let plain = version
        .trim_start_matches('v')
        .split(['-', '+'])
        .next()
        .unwrap_or_default();
    let parts: Vec<&str> = plain.split('.').collect();
    parts.len() == 3
        && parts
            .iter()
            .all(|part| !part.is_empty() && part.bytes().all(|byte| byte.is_ascii_digit()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn distinguishes_versions_from_ranges() {
        for one in ["1.2.3", "v1.2.3", "1.2.3-rc.1", "1.2.3+build"] {
            assert!(is_one_version(one), "{one}");
        }
        for range in [
            "",
            "*",
            "1.x",
            "1.2",
            ">=1.2.3",
            "~1.2.3",
            "^1.2.3",
            "1.2.x",
            "1.2.3 - 1.3.0 || 2",
        ] {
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
