//! The Flux version of a cluster and the options of its kustomize-controller, as far as they change
//! what Flux applies.

use std::sync::LazyLock;

use inferadb_go_compat::yaml;
use regex::Regex;
use serde_json::Value;

use crate::clusters::FluxInstance;
use crate::kubernetes::object::Object;
use crate::render::kustomization::Document;
use crate::secrets::placeholder::PLACEHOLDER;

/// The newest minor version of Flux 2 that this plugin knows. Used if a cluster's version is
/// unknown or a range.
pub(crate) const NEWEST: u32 = 10;

/// Minor versions of Flux 2, each with the first minor version of Flux Operator 0 whose manifests
/// contain it.
const FIRST_OPERATORS: [(u32, u32); 2] = [(9, 53), (NEWEST, 62)];

/// Since kustomize-controller 1.9, which Flux 2.9 contains, variables without a value are errors.
const FIRST_STRICT: u32 = 9;

/// The feature gate that makes variables without a value errors, in any version.
const STRICT: &str = "StrictPostBuildSubstitutions=";

/// The feature gate of helm-controller that leaves the versions of charts as they are.
const NO_CHART_DIGESTS: &str = "DisableChartDigestTracking=";

/// The option that forbids references to other namespaces.
const NO_CROSS_NAMESPACE_REFS: &str = "--no-cross-namespace-refs";

/// What is known about the Flux of a cluster.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct FluxVersion {
    /// The minor version of Flux 2.
    minor: Option<u32>,
    /// The feature gate `StrictPostBuildSubstitutions`.
    strict: Option<bool>,
    pub(crate) forbids_other_namespaces: bool,
    pub(crate) ignores_chart_digests: bool,
}

/// What becomes of variables that have neither a value nor a default.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum UnsetVariables {
    Fail,
    BecomeEmpty,
    /// They may be in a Secret that exists only in the cluster.
    BecomePlaceholders,
}

impl UnsetVariables {
    /// Returns the value of such a variable.
    pub(crate) fn value(self) -> Option<&'static str> {
        match self {
            UnsetVariables::Fail => None,
            UnsetVariables::BecomeEmpty => Some(""),
            UnsetVariables::BecomePlaceholders => Some(PLACEHOLDER),
        }
    }
}

impl FluxVersion {
    pub(crate) fn of_minor(minor: u32) -> Self {
        FluxVersion {
            minor: Some(minor),
            ..FluxVersion::default()
        }
    }

    pub(crate) fn of_instance(instance: &FluxInstance) -> Self {
        let minor = instance.flux_version().map(newest_minor);
        let newest_in_artifact = instance.artifact().and_then(newest_in_artifact);
        FluxVersion {
            // Without a version, Flux Operator installs the newest one.
            minor: minor.into_iter().chain(newest_in_artifact).min(),
            strict: instance
                .patches()
                .filter_map(|patch| strict_in(patch["patch"].as_str()?))
                .next_back(),
            forbids_other_namespaces: instance.is_multitenant()
                || instance.patches().any(patch_forbids_other_namespaces),
            ignores_chart_digests: instance
                .patches()
                .filter_map(|patch| patch["patch"].as_str())
                .any(ignores_chart_digests),
        }
    }

    /// Reads what a cluster applies. That often includes Flux itself, such as the
    /// `gotk-components.yaml` of `flux bootstrap`.
    pub(crate) fn of_documents(documents: &[Document]) -> Self {
        let installed = |object: &Object| {
            if object.label("app.kubernetes.io/part-of") == Some("flux") {
                return object.label("app.kubernetes.io/version").map(newest_minor);
            }
            // Some repositories install Flux from an artifact.
            let url = object.0["spec"]["url"]
                .as_str()
                .map(|url| url.trim_end_matches(".git"));
            let url = url
                .filter(|url| url.ends_with("/flux-manifests") || url.ends_with("/fluxcd/flux2"));
            url.and_then(|_| object.0["spec"]["ref"]["tag"].as_str())
                .map(newest_minor)
        };
        let objects = || documents.iter().map(|document| &document.object);
        let version = FluxVersion {
            minor: objects().find_map(installed),
            strict: documents
                .iter()
                .filter_map(|document| strict_in(&document.text))
                .next_back(),
            forbids_other_namespaces: objects().any(forbids_other_namespaces),
            ignores_chart_digests: documents.iter().any(|one| ignores_chart_digests(&one.text)),
        };
        // Flux Operator takes over other installations.
        objects()
            .find_map(FluxInstance::installed_by)
            .map_or(version, |instance| {
                FluxVersion::of_instance(&instance).or(version)
            })
    }

    /// Reads a file that configures Flux. The objects of a cluster do not contain it until
    /// `flux bootstrap` runs.
    pub(crate) fn of_file(text: &str) -> Self {
        let version = text
            .lines()
            .take(5)
            .find_map(|line| line.strip_prefix("# Flux Version: "));
        let lines = text
            .lines()
            .filter(|line| !line.trim_start().starts_with('#'));
        let forbids = |node: yaml::Node| forbidden_by_patches(&node.to_json());
        FluxVersion {
            minor: version.map(newest_minor),
            ignores_chart_digests: lines.clone().any(ignores_chart_digests),
            strict: lines.filter_map(strict_in).next_back(),
            forbids_other_namespaces: text.contains(NO_CROSS_NAMESPACE_REFS)
                && yaml::parse_one(text).is_ok_and(forbids),
        }
    }

    /// Whether the version is known. The object that defines the version also sets the options, so
    /// the search can stop then.
    pub(crate) fn is_known(self) -> bool {
        self.minor.is_some()
    }

    /// Whether the treatment of variables without a value rests on an assumed version.
    pub(crate) fn is_strictness_assumed(self) -> bool {
        self.minor.is_none() && self.strict.is_none()
    }

    /// Returns the minor version of Flux 2, or the newest one if it is unknown.
    pub(crate) fn minor(self) -> u32 {
        self.minor.unwrap_or(NEWEST)
    }

    /// Adds what is known from elsewhere.
    pub(crate) fn or(self, other: Self) -> Self {
        FluxVersion {
            minor: self.minor.or(other.minor),
            strict: self.strict.or(other.strict),
            forbids_other_namespaces: self.forbids_other_namespaces
                || other.forbids_other_namespaces,
            ignores_chart_digests: self.ignores_chart_digests || other.ignores_chart_digests,
        }
    }

    /// Whether both build the same objects.
    pub(crate) fn behaves_like(self, other: Self) -> bool {
        self.unset_variables() == other.unset_variables()
            && self.forbids_other_namespaces == other.forbids_other_namespaces
    }

    pub(crate) fn unset_variables(self) -> UnsetVariables {
        let is_strict = self.strict.unwrap_or(self.minor() >= FIRST_STRICT);
        if is_strict {
            UnsetVariables::Fail
        } else {
            UnsetVariables::BecomeEmpty
        }
    }
}

fn strict_in(text: &str) -> Option<bool> {
    gate_in(text, STRICT)
}

fn ignores_chart_digests(text: &str) -> bool {
    gate_in(text, NO_CHART_DIGESTS) == Some(true)
}

/// Returns the value of a feature gate in a text. Only one controller has each of these gates, so any
/// text that mentions it counts.
fn gate_in(text: &str, gate: &str) -> Option<bool> {
    // `contains` is faster than `rsplit_once`, and nearly all texts end here.
    if !text.contains(gate) {
        return None;
    }
    let (_, value) = text.rsplit_once(gate)?;
    let value: String = value
        .chars()
        .take_while(char::is_ascii_alphanumeric)
        .collect();
    // As Go parses it.
    Some(!matches!(
        value.to_ascii_lowercase().as_str(),
        "false" | "f" | "0"
    ))
}

/// Whether an object is kustomize-controller with the option, or a Kustomization that adds the
/// option to it.
fn forbids_other_namespaces(object: &Object) -> bool {
    let spec = &object.0["spec"];
    if object.is("apps", "Deployment") && object.name() == "kustomize-controller" {
        return sets_no_cross_namespace_refs(&spec["template"]["spec"]["containers"].to_string());
    }
    object.is_flux_kustomization() && !spec["kubeConfig"].is_object() && forbidden_by_patches(spec)
}

fn forbidden_by_patches(kustomization: &Value) -> bool {
    kustomization["patches"]
        .as_array()
        .into_iter()
        .flatten()
        .any(patch_forbids_other_namespaces)
}

fn patch_forbids_other_namespaces(patch: &Value) -> bool {
    // Other controllers have the option too. A target can be a pattern, such as
    // `(helm|kustomize)-controller`.
    let text = patch.to_string();
    sets_no_cross_namespace_refs(&text)
        && (text.contains("kustomize") || !text.contains("-controller"))
}

fn sets_no_cross_namespace_refs(text: &str) -> bool {
    text.rsplit_once(NO_CROSS_NAMESPACE_REFS)
        .is_some_and(|(_, rest)| !rest.starts_with("=false"))
}

/// Returns the newest minor version of Flux in the manifests of a Flux Operator release, if the
/// release is older than `NEWEST`.
fn newest_in_artifact(artifact: &str) -> Option<u32> {
    let (repository, tag) = artifact.split('@').next()?.rsplit_once(':')?;
    let minor: u32 = tag
        .trim_start_matches('v')
        .strip_prefix("0.")?
        .split('.')
        .next()?
        .parse()
        .ok()?;
    let (missing, _) = FIRST_OPERATORS
        .into_iter()
        .find(|(_, first)| minor < *first)?;
    (repository.ends_with("/flux-operator-manifests")).then_some(missing - 1)
}

/// Returns the newest minor version in a range such as `2.x`, `~2.8` or `>=2.7.0 <2.9.0`.
fn newest_minor(range: &str) -> u32 {
    static COMPARATOR: LazyLock<Option<Regex>> =
        LazyLock::new(|| Regex::new(r"([<>=!~^]*)\s*v?\d+(?:\.(\d+))?(?:\.(\d+))?").ok());
    let newest = |alternative: &str| {
        // The range `2.7 - 2.8` includes both ends.
        let last = alternative.rsplit(" - ").next().unwrap_or_default();
        if last.trim().trim_start_matches('v').starts_with("0.") {
            return 0;
        }
        let comparators = COMPARATOR
            .as_ref()
            .into_iter()
            .flat_map(|regex| regex.captures_iter(last));
        let limits = comparators.filter_map(|comparator| {
            let minor = comparator.get(2)?.as_str().parse::<u32>().ok()?;
            match comparator.get(1).map_or("", |operator| operator.as_str()) {
                "<" if comparator.get(3).is_none_or(|patch| patch.as_str() == "0") => {
                    Some(minor.saturating_sub(1))
                }
                "" | "=" | "~" | "<" | "<=" | "=<" => Some(minor),
                _ => None,
            }
        });
        limits.min().unwrap_or(NEWEST)
    };
    range.split("||").map(newest).max().unwrap_or(NEWEST)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn finds_the_newest_version_of_a_range() {
        for (range, minor) in [
            ("2.x", NEWEST),
            ("*", NEWEST),
            ("2.8.x", 8),
            ("v2.8.3", 8),
            ("=2.7.5", 7),
            ("~2.8", 8),
            ("^2.7.0", NEWEST),
            (">=2.7.0 <2.9.0", 8),
            (">= 2.7, < 2.9.2", 9),
            ("2.7 - 2.8", 8),
            ("2.6.x || 2.8.x", 8),
            ("v0.41.2", 0),
        ] {
            assert_eq!(newest_minor(range), minor, "{range}");
        }
    }

    /// Reads a FluxInstance with this `spec`.
    fn unset_variables(spec: &Value) -> UnsetVariables {
        let instance = json!({"apiVersion": "fluxcd.controlplane.io/v1", "kind": "FluxInstance", "spec": spec});
        FluxVersion::of_instance(&FluxInstance::installed_by(&Object(instance)).unwrap())
            .unset_variables()
    }

    #[test]
    fn an_old_artifact_of_flux_operator_limits_the_version() {
        for (tag, version, unset) in [
            (":v0.52.0", "2.x", UnsetVariables::BecomeEmpty),
            (":v0.52.0", "2.7.x", UnsetVariables::BecomeEmpty),
            (":v0.53.0", "2.x", UnsetVariables::Fail),
            (":v0.46.0@sha256:0123", "*", UnsetVariables::BecomeEmpty),
            (":latest", "2.x", UnsetVariables::Fail),
        ] {
            let artifact =
                format!("oci://ghcr.io/controlplaneio-fluxcd/flux-operator-manifests{tag}");
            let mut spec = json!({"distribution": {"artifact": artifact, "version": version}});
            assert_eq!(unset_variables(&spec), unset, "{tag} {version}");
            if version == "2.x" {
                // The default of the chart `flux-instance`.
                spec["distribution"]["version"] = json!(null);
                assert_eq!(unset_variables(&spec), unset, "{tag}");
            }
        }
    }

    #[test]
    fn the_feature_gate_takes_precedence_over_the_version() {
        let unset = |version: &str, patch: &str| {
            unset_variables(
                &json!({"distribution": {"version": version}, "kustomize": {"patches": [{"patch": patch}]}}),
            )
        };
        assert_eq!(unset("2.9.x", ""), UnsetVariables::Fail);
        assert_eq!(unset("2.8.x", ""), UnsetVariables::BecomeEmpty);
        assert_eq!(
            unset(
                "2.9.x",
                "value: --feature-gates=A=true,StrictPostBuildSubstitutions=false"
            ),
            UnsetVariables::BecomeEmpty
        );
        assert_eq!(
            unset(
                "2.8.x",
                "value: --feature-gates=StrictPostBuildSubstitutions=true,A=false"
            ),
            UnsetVariables::Fail
        );
        assert_eq!(
            FluxVersion::default().unset_variables(),
            UnsetVariables::Fail
        );
    }

    #[test]
    fn reads_what_bootstrap_commits() {
        let labels =
            json!({"app.kubernetes.io/part-of": "flux", "app.kubernetes.io/version": "v2.8.3"});
        let object = Object(
            json!({"kind": "Deployment", "metadata": {"name": "kustomize-controller", "labels": labels}}),
        );
        let text = "args:\n- --feature-gates=StrictPostBuildSubstitutions=true\n".to_owned();
        let version = FluxVersion::of_documents(&[Document { text, object }]);
        assert_eq!(
            version,
            FluxVersion {
                minor: Some(8),
                strict: Some(true),
                ..FluxVersion::default()
            }
        );
        let version = FluxVersion::of_file(
            "---\n# This manifest was generated by flux. DO NOT EDIT.\n# Flux Version: v2.7.2\n",
        );
        assert_eq!(
            version,
            FluxVersion {
                minor: Some(7),
                ..FluxVersion::default()
            }
        );
        let patch = "value: --feature-gates=StrictPostBuildSubstitutions=false\n";
        assert_eq!(FluxVersion::of_file(patch).strict, Some(false));
        assert_eq!(FluxVersion::of_file(&format!("# {patch}")).strict, None);
    }
}
