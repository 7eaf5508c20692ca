//! The immutable fields of Kubernetes' own kinds, from the functions `Validate…Update` in
//! `pkg/apis/*/validation` of Kubernetes 1.36. The tests `immutable_fields` and `variants`
//! compare them with a real API server.

use inferadb_go_compat::built_in::parse_quantity;
use inferadb_go_compat::field_path::{parse_path, value_at};
use serde_json::Value;

use super::normalization::{normalize, parse_default, secret_data, without};
use crate::kubernetes::object::Object;

/// The kinds, and their immutable fields as `PATH` or `PATH=DEFAULT`.
const IMMUTABLE: [(&str, &[&str], &[&str]); 19] = [
    ("", &["Secret"], &["type=Opaque"]),
    (
        "",
        &["PersistentVolumeClaim"],
        &[
            "spec.accessModes",
            "spec.selector",
            "spec.volumeMode=Filesystem",
            "spec.dataSource",
            "spec.dataSourceRef",
        ],
    ),
    (
        "",
        &["PersistentVolume"],
        &[
            "spec.volumeMode=Filesystem",
            "spec.nfs",
            "spec.hostPath",
            "spec.local",
            "spec.iscsi",
            "spec.fc",
        ],
    ),
    ("", &["ResourceQuota"], &["spec.scopes"]),
    (
        "apps",
        &["Deployment", "DaemonSet", "ReplicaSet", "StatefulSet"],
        &["spec.selector"],
    ),
    (
        "apps",
        &["StatefulSet"],
        &["spec.serviceName", "spec.podManagementPolicy=OrderedReady"],
    ),
    (
        "batch",
        &["Job"],
        &[
            "spec.selector",
            "spec.completionMode=NonIndexed",
            "spec.podFailurePolicy",
            "spec.successPolicy",
        ],
    ),
    (
        "batch",
        &["Job"],
        &["spec.backoffLimitPerIndex", "spec.managedBy"],
    ),
    (
        "rbac.authorization.k8s.io",
        &["RoleBinding", "ClusterRoleBinding"],
        &["roleRef.kind", "roleRef.name"],
    ),
    (
        "storage.k8s.io",
        &["StorageClass"],
        &[
            "provisioner",
            "parameters",
            "reclaimPolicy=Delete",
            "volumeBindingMode=Immediate",
        ],
    ),
    (
        "storage.k8s.io",
        &["CSIDriver"],
        &[
            "spec.attachRequired=true",
            "spec.volumeLifecycleModes=[\"Persistent\"]",
        ],
    ),
    (
        "storage.k8s.io",
        &["VolumeAttributesClass"],
        &["driverName", "parameters"],
    ),
    (
        "scheduling.k8s.io",
        &["PriorityClass"],
        &["value=0", "preemptionPolicy=PreemptLowerPriority"],
    ),
    ("networking.k8s.io", &["IngressClass"], &["spec.controller"]),
    ("networking.k8s.io", &["IPAddress"], &["spec.parentRef"]),
    ("node.k8s.io", &["RuntimeClass"], &["handler"]),
    ("discovery.k8s.io", &["EndpointSlice"], &["addressType"]),
    (
        "resource.k8s.io",
        &["ResourceClaim", "ResourceClaimTemplate"],
        &["spec"],
    ),
    (
        "apiextensions.k8s.io",
        &["CustomResourceDefinition"],
        &["spec.scope", "spec.names.kind"],
    ),
];

/// Says which fields of an update are rejected.
pub(super) fn find(old: &Object, new: &Object) -> Vec<String> {
    let update = Update { old, new };
    let rows = IMMUTABLE
        .iter()
        .filter(|(group, kinds, _)| *group == new.group() && kinds.contains(&new.kind()));
    let fields = rows
        .flat_map(|(.., fields)| fields.iter().copied())
        .chain(update.conditional_fields());
    let fields = fields.map(|field| field.split_once('=').unwrap_or((field, "null")));
    let changed = fields.filter(|(path, default)| update.changes(path, default));
    let mut reasons: Vec<String> = changed
        .map(|(path, _)| format!("{path} is immutable"))
        .collect();
    reasons.extend(update.special_case().map(str::to_owned));
    reasons
}

struct Update<'o> {
    old: &'o Object,
    new: &'o Object,
}

impl Update<'_> {
    fn values(&self, path: &str) -> [&Value; 2] {
        let path = parse_path(path);
        [self.old, self.new].map(|object| value_at(&object.0, &path))
    }

    fn changes(&self, path: &str, default: &str) -> bool {
        let default = parse_default(default);
        let [old, new] = self
            .values(path)
            .map(|value| normalize(value).unwrap_or_else(|| default.clone()));
        old != new
    }

    /// Returns the fields that are immutable in the state that the object is in.
    fn conditional_fields(&self) -> Vec<&'static str> {
        let old = &self.old.0["spec"];
        let new = &self.new.0["spec"];
        let is_set = |value: &Value| normalize(value).is_some();
        let conditions: &[(&'static str, bool)] = match (self.new.group(), self.new.kind()) {
            ("", "Secret") if self.old.0["immutable"] == true => &[("immutable", true)],
            ("", "ConfigMap") if self.old.0["immutable"] == true => {
                &[("immutable", true), ("data", true), ("binaryData", true)]
            }
            // The cluster assigns these if the manifest does not, and the new value may be the
            // assigned one.
            ("", "PersistentVolumeClaim") => &[
                ("spec.storageClassName", old["storageClassName"].is_string()),
                ("spec.volumeName", is_set(&old["volumeName"])),
            ],
            ("", "PersistentVolume") => &[("spec.nodeAffinity", is_set(&old["nodeAffinity"]))],
            ("", "Service") if old["type"] != "ExternalName" && new["type"] != "ExternalName" => &[
                (
                    "spec.clusterIP",
                    new["clusterIP"] == "None"
                        || (is_set(&old["clusterIP"]) && is_set(&new["clusterIP"])),
                ),
                (
                    "spec.ipFamilies.0",
                    is_set(&old["ipFamilies"]) && is_set(&new["ipFamilies"]),
                ),
                (
                    "spec.loadBalancerClass",
                    old["type"] == "LoadBalancer" && new["type"] == "LoadBalancer",
                ),
            ],
            ("batch", "Job") => &[("spec.template", old["suspend"] != true)],
            _ => &[],
        };
        conditions
            .iter()
            .filter(|(_, is_immutable)| *is_immutable)
            .map(|(field, _)| *field)
            .collect()
    }

    fn special_case(&self) -> Option<&'static str> {
        match (self.new.group(), self.new.kind()) {
            ("", "Secret") if self.old.0["immutable"] == true => {
                (secret_data(self.old) != secret_data(self.new)).then_some("data is immutable")
            }
            ("", "PersistentVolume") => {
                // It can be set once.
                let late = ["controllerExpandSecretRef"];
                let is_unset = self.old.0["spec"]["csi"][late[0]].is_null();
                self.changes_besides("spec.csi", if is_unset { &late } else { &[] })
                    .then_some("spec.csi is immutable")
            }
            ("", "PersistentVolumeClaim")
                if self.changes_besides("spec.resources", &["requests"]) =>
            {
                Some("spec.resources.limits is immutable")
            }
            ("", "PersistentVolumeClaim") => {
                let [old, new] = self
                    .values("spec.resources.requests.storage")
                    .map(parse_quantity);
                (new? < old?).then_some("spec.resources.requests.storage cannot shrink")
            }
            ("apps", "StatefulSet") => self
                .changes_besides("spec.volumeClaimTemplates", &["apiVersion", "kind"])
                .then_some("spec.volumeClaimTemplates is immutable"),
            ("", "Pod") => {
                let mutable = [
                    "image",
                    "activeDeadlineSeconds",
                    "terminationGracePeriodSeconds",
                    "tolerations",
                    "schedulingGates",
                ];
                self.changes_besides("spec", &mutable)
                    .then_some("spec is immutable, except for images and tolerations")
            }
            ("batch", "Job") if self.old.0["spec"]["suspend"] == true => {
                let mutable = [
                    "metadata",
                    "nodeAffinity",
                    "nodeSelector",
                    "tolerations",
                    "schedulingGates",
                    "resources",
                ];
                self.changes_besides("spec.template", &mutable)
                    .then_some("spec.template is immutable")
            }
            _ => None,
        }
    }

    /// Whether a value changes in other fields than those with the names in `mutable`.
    fn changes_besides(&self, path: &str, mutable: &[&str]) -> bool {
        let [old, new] = self.values(path).map(|value| without(value, mutable));
        old != new
    }
}
