//! Rule `deprecated-api`. Whether a version is removed depends on the Kubernetes and the Flux of
//! the cluster.

use Removal::{Flux, Kubernetes, Past, Planned};
use inferadb_go_compat::field_path::parse_path;

use super::{Checker, Subject, Violation, subjects};
use crate::builder::Cluster;
use crate::kubernetes::object::Object;

/// The release that no longer serves an API version.
#[derive(Clone, Copy)]
enum Removal {
    /// A minor version of Kubernetes 1, from `APILifecycleRemoved` in `k8s.io/api`.
    Kubernetes(u32),
    /// A minor version of Flux 2, from the CustomResourceDefinitions of its releases.
    Flux(u32),
    /// One that is older than all supported releases.
    Past,
    /// Some clusters still serve the version.
    Planned,
}

/// An API version, its kinds (none for all), its removal and its replacement. The first match
/// counts.
const OLD_VERSIONS: &[(&str, &[&str], Removal, &str)] = &[
    (
        "admissionregistration.k8s.io/v1alpha1",
        &["MutatingAdmissionPolicy", "MutatingAdmissionPolicyBinding"],
        Kubernetes(38),
        "v1",
    ),
    (
        "admissionregistration.k8s.io/v1alpha1",
        &[],
        Kubernetes(32),
        "v1",
    ),
    (
        "admissionregistration.k8s.io/v1beta1",
        &[
            "MutatingWebhookConfiguration",
            "ValidatingWebhookConfiguration",
        ],
        Kubernetes(22),
        "v1",
    ),
    (
        "admissionregistration.k8s.io/v1beta1",
        &[
            "ValidatingAdmissionPolicy",
            "ValidatingAdmissionPolicyBinding",
        ],
        Kubernetes(34),
        "v1",
    ),
    ("apiextensions.k8s.io/v1beta1", &[], Kubernetes(22), "v1"),
    ("apiregistration.k8s.io/v1beta1", &[], Kubernetes(22), "v1"),
    ("apps/v1beta1", &[], Kubernetes(16), "v1"),
    ("apps/v1beta2", &[], Kubernetes(16), "v1"),
    ("autoscaling/v2beta1", &[], Kubernetes(25), "v2"),
    ("autoscaling/v2beta2", &[], Kubernetes(26), "v2"),
    ("batch/v1beta1", &[], Kubernetes(25), "v1"),
    ("batch/v2alpha1", &[], Past, "v1"),
    ("cert-manager.io/v1alpha2", &[], Past, "v1"),
    ("cert-manager.io/v1alpha3", &[], Past, "v1"),
    ("cert-manager.io/v1beta1", &[], Past, "v1"),
    (
        "certificates.k8s.io/v1beta1",
        &["CertificateSigningRequest"],
        Kubernetes(22),
        "v1",
    ),
    (
        "coordination.k8s.io/v1beta1",
        &["Lease"],
        Kubernetes(22),
        "v1",
    ),
    ("discovery.k8s.io/v1beta1", &[], Kubernetes(25), "v1"),
    ("events.k8s.io/v1beta1", &[], Kubernetes(25), "v1"),
    (
        "extensions/v1beta1",
        &["Ingress"],
        Kubernetes(22),
        "networking.k8s.io/v1",
    ),
    (
        "extensions/v1beta1",
        &["NetworkPolicy"],
        Kubernetes(16),
        "networking.k8s.io/v1",
    ),
    (
        "extensions/v1beta1",
        &["PodSecurityPolicy"],
        Kubernetes(16),
        POD_SECURITY,
    ),
    ("extensions/v1beta1", &[], Kubernetes(16), "apps/v1"),
    ("external-secrets.io/v1beta1", &[], Planned, "v1"),
    (
        "flowcontrol.apiserver.k8s.io/v1beta1",
        &[],
        Kubernetes(26),
        "v1",
    ),
    (
        "flowcontrol.apiserver.k8s.io/v1beta2",
        &[],
        Kubernetes(29),
        "v1",
    ),
    (
        "flowcontrol.apiserver.k8s.io/v1beta3",
        &[],
        Kubernetes(32),
        "v1",
    ),
    ("helm.fluxcd.io/v1", &[], Past, "helm.toolkit.fluxcd.io/v2"),
    ("helm.toolkit.fluxcd.io/v2beta1", &[], Flux(7), "v2"),
    ("helm.toolkit.fluxcd.io/v2beta2", &[], Flux(8), "v2"),
    ("image.toolkit.fluxcd.io/v1alpha1", &[], Past, "v1"),
    ("image.toolkit.fluxcd.io/v1alpha2", &[], Past, "v1"),
    ("image.toolkit.fluxcd.io/v1beta1", &[], Flux(7), "v1"),
    ("image.toolkit.fluxcd.io/v1beta2", &[], Flux(9), "v1"),
    ("kustomize.toolkit.fluxcd.io/v1beta1", &[], Flux(7), "v1"),
    ("kustomize.toolkit.fluxcd.io/v1beta2", &[], Flux(8), "v1"),
    (
        "networking.k8s.io/v1beta1",
        &["IPAddress", "ServiceCIDR"],
        Kubernetes(37),
        "v1",
    ),
    ("networking.k8s.io/v1beta1", &[], Kubernetes(22), "v1"),
    ("node.k8s.io/v1beta1", &[], Kubernetes(25), "v1"),
    (
        "notification.toolkit.fluxcd.io/v1beta1",
        &["Receiver"],
        Flux(7),
        "v1",
    ),
    (
        "notification.toolkit.fluxcd.io/v1beta1",
        &[],
        Flux(7),
        "v1beta3",
    ),
    (
        "notification.toolkit.fluxcd.io/v1beta2",
        &["Receiver"],
        Flux(9),
        "v1",
    ),
    (
        "notification.toolkit.fluxcd.io/v1beta2",
        &[],
        Flux(9),
        "v1beta3",
    ),
    (
        "policy/v1beta1",
        &["PodSecurityPolicy"],
        Kubernetes(25),
        POD_SECURITY,
    ),
    ("policy/v1beta1", &[], Kubernetes(25), "v1"),
    ("rbac.authorization.k8s.io/v1alpha1", &[], Past, "v1"),
    (
        "rbac.authorization.k8s.io/v1beta1",
        &[],
        Kubernetes(22),
        "v1",
    ),
    ("resource.k8s.io/v1beta1", &[], Kubernetes(38), "v1"),
    ("scheduling.k8s.io/v1alpha1", &["PriorityClass"], Past, "v1"),
    (
        "scheduling.k8s.io/v1beta1",
        &["PriorityClass"],
        Kubernetes(22),
        "v1",
    ),
    ("source.toolkit.fluxcd.io/v1beta1", &[], Flux(7), "v1"),
    ("source.toolkit.fluxcd.io/v1beta2", &[], Flux(8), "v1"),
    (
        "storage.k8s.io/v1alpha1",
        &["VolumeAttributesClass"],
        Kubernetes(35),
        "v1",
    ),
    ("storage.k8s.io/v1alpha1", &[], Kubernetes(24), "v1"),
    (
        "storage.k8s.io/v1beta1",
        &["CSIStorageCapacity"],
        Kubernetes(27),
        "v1",
    ),
    (
        "storage.k8s.io/v1beta1",
        &["VolumeAttributesClass"],
        Kubernetes(37),
        "v1",
    ),
    ("storage.k8s.io/v1beta1", &[], Kubernetes(22), "v1"),
];

/// The namespace label that replaces PodSecurityPolicies.
const POD_SECURITY: &str = "pod-security.kubernetes.io/enforce";

pub(super) fn find_old<'c>(checker: &Checker<'c>) -> Vec<Violation<'c>> {
    let report = |subject: Subject<'c>| {
        let object = subject.object;
        let cluster = subject.cluster;
        let (removal, replacement) = old_version(object)?;
        let is_removed = is_removed(checker, cluster, object);
        let state = match removal {
            Kubernetes(minor) if is_removed => format!("was removed in Kubernetes 1.{minor}"),
            Flux(minor) if is_removed => format!("was removed in Flux 2.{minor}"),
            _ if is_removed => "is removed".to_owned(),
            _ => "is deprecated".to_owned(),
        };
        let replacement = match replacement {
            POD_SECURITY => format!("the namespace label `{POD_SECURITY}`"),
            _ if replacement.contains('/') => format!("`{replacement}`"),
            _ => format!("`{}/{replacement}`", object.group()),
        };
        let assumption = match removal {
            Flux(_) if is_removed && !cluster.flux.is_known() => {
                " If the cluster has an older Flux, set `flux` in `.flux-inferadb.yaml`."
            }
            _ => "",
        };
        let message = format!(
            "`{}` {state}. Use {replacement}.{assumption}",
            object.api_version()
        );
        let violation = checker.violation(subject, &parse_path("apiVersion"), message);
        Some(if is_removed {
            violation
        } else {
            violation.strict()
        })
    };
    checker.subjects().filter_map(report).collect()
}

/// Whether an object's API version is deprecated or removed.
pub(super) fn is_old(object: &Object) -> bool {
    old_version(object).is_some()
}

/// Whether a cluster no longer serves an object's API version.
pub(super) fn is_removed(checker: &Checker<'_>, cluster: &Cluster, object: &Object) -> bool {
    let is_removed = old_version(object).is_some_and(|(removal, _)| match removal {
        Kubernetes(minor) => checker.context.settings.kubernetes_minor(&cluster.name) >= minor,
        Flux(minor) => cluster.flux.minor() >= minor,
        Past => true,
        Planned => false,
    });
    is_removed && !subjects(cluster).any(|subject| serves(subject.object, object))
}

/// Whether a CustomResourceDefinition serves an object's API version.
fn serves(definition: &Object, object: &Object) -> bool {
    let spec = &definition.0["spec"];
    let version = object.api_version().rsplit('/').next().unwrap_or_default();
    definition.kind() == "CustomResourceDefinition"
        && spec["group"] == object.group()
        && spec["names"]["kind"] == object.kind()
        && spec["versions"]
            .as_array()
            .into_iter()
            .flatten()
            .any(|one| one["name"] == version && one["served"] != false)
}

fn old_version(object: &Object) -> Option<(Removal, &'static str)> {
    let api_version = object.api_version();
    let mut rows = OLD_VERSIONS
        .iter()
        .filter(|(version, ..)| *version == api_version);
    let row = rows.find(|(_, kinds, ..)| kinds.is_empty() || kinds.contains(&object.kind()));
    row.map(|(_, _, removal, replacement)| (*removal, *replacement))
}
