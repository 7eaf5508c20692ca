//! The API versions and kinds that charts see in `.Capabilities.APIVersions`: those of Kubernetes,
//! of Flux, and those that the objects of a cluster add.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;

use serde_json::Value;

use super::chart_templates::templates;
use super::names::is_api_version;
use crate::kubernetes::object::Object;
use crate::repository::tree::Tree;

const LATEST: u32 = u32::MAX;

/// What an API server serves by default: the version, the minor versions of Kubernetes 1, and the
/// kinds, including those of subresources. It starts at Kubernetes 1.22. A test compares the
/// newest with a real server.
const BUILT_IN: &[(&str, RangeInclusive<u32>, &str)] = &[
    (
        "v1",
        0..=LATEST,
        "Binding ComponentStatus ConfigMap Endpoints Event Eviction LimitRange Namespace Node \
         NodeProxyOptions PersistentVolume PersistentVolumeClaim Pod PodAttachOptions \
         PodExecOptions PodPortForwardOptions PodProxyOptions PodTemplate ReplicationController \
         ResourceQuota Scale Secret Service ServiceAccount ServiceProxyOptions TokenRequest",
    ),
    (
        "admissionregistration.k8s.io/v1",
        0..=LATEST,
        "MutatingWebhookConfiguration ValidatingWebhookConfiguration",
    ),
    (
        "admissionregistration.k8s.io/v1",
        30..=LATEST,
        "ValidatingAdmissionPolicy ValidatingAdmissionPolicyBinding",
    ),
    (
        "admissionregistration.k8s.io/v1",
        36..=LATEST,
        "MutatingAdmissionPolicy MutatingAdmissionPolicyBinding",
    ),
    (
        "apiextensions.k8s.io/v1",
        0..=LATEST,
        "CustomResourceDefinition",
    ),
    ("apiregistration.k8s.io/v1", 0..=LATEST, "APIService"),
    (
        "apps/v1",
        0..=LATEST,
        "ControllerRevision DaemonSet Deployment ReplicaSet Scale StatefulSet",
    ),
    ("authentication.k8s.io/v1", 0..=LATEST, "TokenReview"),
    ("authentication.k8s.io/v1", 28..=LATEST, "SelfSubjectReview"),
    (
        "authorization.k8s.io/v1",
        0..=LATEST,
        "LocalSubjectAccessReview SelfSubjectAccessReview SelfSubjectRulesReview \
         SubjectAccessReview",
    ),
    ("autoscaling/v1", 0..=LATEST, "HorizontalPodAutoscaler"),
    ("autoscaling/v2", 23..=LATEST, "HorizontalPodAutoscaler"),
    ("autoscaling/v2beta1", 0..=24, "HorizontalPodAutoscaler"),
    ("autoscaling/v2beta2", 0..=25, "HorizontalPodAutoscaler"),
    ("batch/v1", 0..=LATEST, "CronJob Job"),
    ("batch/v1beta1", 0..=24, "CronJob"),
    (
        "certificates.k8s.io/v1",
        0..=LATEST,
        "CertificateSigningRequest",
    ),
    ("coordination.k8s.io/v1", 0..=LATEST, "Lease"),
    ("discovery.k8s.io/v1", 0..=LATEST, "EndpointSlice"),
    ("discovery.k8s.io/v1beta1", 0..=24, "EndpointSlice"),
    ("events.k8s.io/v1", 0..=LATEST, "Event"),
    ("events.k8s.io/v1beta1", 0..=24, "Event"),
    ("flowcontrol.apiserver.k8s.io/v1", 29..=LATEST, FLOW_CONTROL),
    ("flowcontrol.apiserver.k8s.io/v1beta1", 0..=25, FLOW_CONTROL),
    (
        "flowcontrol.apiserver.k8s.io/v1beta2",
        23..=28,
        FLOW_CONTROL,
    ),
    (
        "flowcontrol.apiserver.k8s.io/v1beta3",
        26..=31,
        FLOW_CONTROL,
    ),
    (
        "networking.k8s.io/v1",
        0..=LATEST,
        "Ingress IngressClass NetworkPolicy",
    ),
    ("networking.k8s.io/v1", 33..=LATEST, "IPAddress ServiceCIDR"),
    ("node.k8s.io/v1", 0..=LATEST, "RuntimeClass"),
    ("node.k8s.io/v1beta1", 0..=24, "RuntimeClass"),
    ("policy/v1", 0..=LATEST, "PodDisruptionBudget"),
    (
        "policy/v1beta1",
        0..=24,
        "PodDisruptionBudget PodSecurityPolicy",
    ),
    (
        "rbac.authorization.k8s.io/v1",
        0..=LATEST,
        "ClusterRole ClusterRoleBinding Role RoleBinding",
    ),
    (
        "resource.k8s.io/v1",
        34..=LATEST,
        "DeviceClass ResourceClaim ResourceClaimTemplate ResourceSlice",
    ),
    ("scheduling.k8s.io/v1", 0..=LATEST, "PriorityClass"),
    (
        "storage.k8s.io/v1",
        0..=LATEST,
        "CSIDriver CSINode StorageClass VolumeAttachment",
    ),
    ("storage.k8s.io/v1", 24..=LATEST, "CSIStorageCapacity"),
    ("storage.k8s.io/v1", 34..=LATEST, "VolumeAttributesClass"),
    ("storage.k8s.io/v1beta1", 0..=26, "CSIStorageCapacity"),
];

const FLOW_CONTROL: &str = "FlowSchema PriorityLevelConfiguration";

/// What each cluster that installs charts with Flux serves, even if Git lacks the definitions.
const FLUX: [(&str, &str); 3] = [
    ("helm.toolkit.fluxcd.io/v2", "HelmRelease"),
    ("kustomize.toolkit.fluxcd.io/v1", "Kustomization"),
    (
        "source.toolkit.fluxcd.io/v1",
        "Bucket GitRepository HelmChart HelmRepository OCIRepository",
    ),
];

/// Returns what a cluster with Kubernetes 1.`minor` and Flux serves.
pub(crate) fn of_new_cluster(minor: u32) -> BTreeSet<String> {
    let served = BUILT_IN
        .iter()
        .filter(|(_, minors, _)| minors.contains(&minor));
    let mut apis = BTreeSet::new();
    for (version, kinds) in served
        .map(|(version, _, kinds)| (*version, *kinds))
        .chain(FLUX)
    {
        apis.insert(version.to_owned());
        apis.extend(kinds.split(' ').map(|kind| format!("{version}/{kind}")));
    }
    apis
}

/// Whether only Kubernetes itself can serve a group. That of a custom kind must contain a dot.
pub(crate) fn is_built_in_group(group: &str) -> bool {
    let mut groups = BUILT_IN
        .iter()
        .filter_map(|(version, ..)| version.split_once('/'));
    !group.contains('.') || groups.any(|(known, _)| known == group)
}

/// Returns what the CustomResourceDefinitions and APIServices among some objects add.
pub(crate) fn added_by<'o>(objects: impl IntoIterator<Item = &'o Object>) -> BTreeSet<String> {
    let text = |value: &'o Value| value.as_str().unwrap_or_default();
    let mut apis = BTreeSet::new();
    for object in objects {
        let spec = &object.0["spec"];
        let group = text(&spec["group"]);
        if object.is("apiregistration.k8s.io", "APIService") {
            apis.insert(format!("{group}/{}", text(&spec["version"])));
        } else if object.is("apiextensions.k8s.io", "CustomResourceDefinition") {
            let versions = spec["versions"].as_array().into_iter().flatten();
            for version in versions.filter(|version| version["served"] == true) {
                let version = format!("{group}/{}", text(&version["name"]));
                apis.insert(format!("{version}/{}", text(&spec["names"]["kind"])));
                apis.insert(version);
            }
        }
    }
    apis.retain(|api| is_api_version(api));
    apis
}

/// Replaces `.Capabilities` in a chart and its subcharts. `slice` keeps the type of the list, with
/// its method `Has`.
const PRELUDE: &str = r#"
{{- define "flux-inferadb.capabilities" }}
  {{- $_ := set .chart "Capabilities" .capabilities }}
  {{- range .chart.Subcharts }}
    {{- include "flux-inferadb.capabilities" (dict "chart" . "capabilities" $.capabilities) }}
  {{- end }}
{{- end }}
{{- with .Capabilities }}
  {{- $apis := slice .APIVersions (sub (len .APIVersions) COUNT) }}
  {{- $kube := dict "Version" .KubeVersion.Version "GitVersion" .KubeVersion.Version }}
  {{- $_ := set $kube "Major" .KubeVersion.Major }}
  {{- $_ := set $kube "Minor" .KubeVersion.Minor }}
  {{- $_ := set $kube "String" .KubeVersion.String }}
  {{- $all := dict "APIVersions" $apis "KubeVersion" $kube "HelmVersion" .HelmVersion }}
  {{- include "flux-inferadb.capabilities" (dict "chart" $ "capabilities" $all) }}
{{- end }}
"#;

/// Returns a chart that sees only the `count` APIs of `--api-versions`. Helm puts them after every
/// version that Kubernetes ever had, and has no option to remove those
/// (docs/architecture-decisions/plugin.md).
pub(super) fn hide_defaults(chart: &Tree, count: usize) -> Tree {
    // The replacement for `KubeVersion` has its fields, but prints differently.
    let prints_version = |text: &str| {
        let mut rests = text.split(".Capabilities.KubeVersion").skip(1);
        rests.any(|rest| rest.trim_start_matches([' ', '-']).starts_with("}}"))
    };
    let mut with_prelude = chart.clone();
    if !templates(chart).any(|text| prints_version(&text)) {
        // Helm runs the template with the most folders in its path first.
        let path = format!("templates/{}capabilities.yaml", "z/".repeat(24));
        let prelude = PRELUDE.replace("COUNT", &count.to_string());
        with_prelude.insert_tree("", &Tree::from_memory([(path, prelude.into_bytes())]));
    }
    with_prelude
}
