//! Collects the references of an object.

use inferadb_go_compat::field_path::{PathSegment, parse_path, value_at, visit_values};
use serde_json::Value;

use super::ReferenceType;
use crate::kubernetes::object::{FLUX_GENERATOR_GROUP, FLUX_SOURCE_GROUP, Object, ObjectId};

pub(in crate::checks) struct Reference {
    pub(in crate::checks) reference_type: ReferenceType,
    pub(in crate::checks) group: String,
    pub(in crate::checks) kind: String,
    /// Empty for cluster-scoped objects.
    pub(in crate::checks) namespace: String,
    pub(in crate::checks) name: String,
    /// The field with the name.
    pub(in crate::checks) path: Vec<PathSegment>,
}

impl Reference {
    pub(super) fn id(&self) -> ObjectId {
        ObjectId {
            group: self.group.clone(),
            kind: self.kind.clone(),
            namespace: self.namespace.clone(),
            name: self.name.clone(),
        }
    }

    pub(in crate::checks) fn is_for_variables(&self) -> bool {
        self.path
            .starts_with(&parse_path("spec.postBuild.substituteFrom"))
    }
}

/// Returns the references that must name an existing object.
pub(in crate::checks) fn collect(object: &Object) -> Vec<Reference> {
    let mut collector = Collector {
        object,
        references: Vec::new(),
    };
    match (object.group(), object.kind()) {
        (group, _) if group.ends_with("toolkit.fluxcd.io") => collector.add_flux_references(),
        (FLUX_GENERATOR_GROUP, "ArtifactGenerator") => collector.add_generator_sources(),
        ("cert-manager.io", "Certificate") => collector.add_issuer(),
        ("gateway.networking.k8s.io", kind) if kind.ends_with("Route") => collector.add_gateways(),
        ("", "PersistentVolumeClaim") => collector.add_storage_class("spec.storageClassName"),
        ("apps", "StatefulSet") => {
            let claims = object.0["spec"]["volumeClaimTemplates"]
                .as_array()
                .map_or(0, Vec::len);
            for index in 0..claims {
                collector.add_storage_class(&format!(
                    "spec.volumeClaimTemplates.{index}.spec.storageClassName"
                ));
            }
        }
        _ => {}
    }
    if let Some(path) = pod_spec_path(object) {
        collector.add_pod_references(path);
    }
    collector.references
}

/// Returns further references. Controllers and charts often create their objects, so a missing
/// one only counts if a change deletes it.
pub(super) fn collect_further(object: &Object) -> Vec<Reference> {
    const SERVICE: (&str, &str) = ("", "Service");
    const SECRET: (&str, &str) = ("", "Secret");
    const NETWORKING: &str = "networking.k8s.io";
    const GATEWAY: &str = "gateway.networking.k8s.io";
    const RBAC: &str = "rbac.authorization.k8s.io";
    const STORE: (&str, &str) = ("external-secrets.io", "SecretStore");
    // The end of the path of a name, with the group and the kind unless the reference has its own.
    let fields: &[(&str, (&str, &str))] = match (object.group(), object.kind()) {
        _ if pod_spec_path(object).is_some() => &[
            (
                "persistentVolumeClaim.claimName",
                ("", "PersistentVolumeClaim"),
            ),
            ("spec.runtimeClassName", ("node.k8s.io", "RuntimeClass")),
        ],
        (NETWORKING, "Ingress") => &[
            ("service.name", SERVICE),
            ("tls.secretName", SECRET),
            ("spec.ingressClassName", (NETWORKING, "IngressClass")),
        ],
        (GATEWAY, _) => &[
            ("backendRefs.name", SERVICE),
            ("certificateRefs.name", SECRET),
            ("spec.gatewayClassName", (GATEWAY, "GatewayClass")),
        ],
        (RBAC, _) => &[("roleRef.name", (RBAC, "Role"))],
        ("autoscaling" | "keda.sh", _) => &[("scaleTargetRef.name", ("apps", "Deployment"))],
        ("flagger.app", "Canary") => &[("targetRef.name", ("apps", "Deployment"))],
        ("external-secrets.io", "ExternalSecret") => &[("secretStoreRef.name", STORE)],
        ("notification.toolkit.fluxcd.io", "Alert") => &[(
            "providerRef.name",
            ("notification.toolkit.fluxcd.io", "Provider"),
        )],
        _ => return Vec::new(),
    };
    let mut references = Vec::new();
    visit_values(&object.0, &mut Vec::new(), &mut |path, value| {
        let (Some(name), Some((PathSegment::Key(key), parent))) =
            (value.as_str(), path.split_last())
        else {
            return;
        };
        let outer = parent.iter().rev().find_map(|segment| match segment {
            PathSegment::Key(key) => Some(key.as_str()),
            PathSegment::Index(_) => None,
        });
        let is_field = |field: &str| {
            field
                .strip_suffix(key.as_str())
                .and_then(|rest| rest.strip_suffix('.'))
                == outer
        };
        let Some((_, (group, kind))) = fields
            .iter()
            .find(|(field, _)| outer.is_some() && is_field(field))
        else {
            return;
        };
        let own = |key: &str| value_at(&object.0, parent)[key].as_str();
        let kind = own("kind").unwrap_or(kind);
        let is_cluster_scoped = kind.starts_with("Cluster") || kind.ends_with("Class");
        let namespace = own("namespace").unwrap_or(object.namespace());
        references.push(Reference {
            reference_type: ReferenceType::Further,
            group: own("group").unwrap_or(group).to_owned(),
            kind: kind.to_owned(),
            namespace: if is_cluster_scoped { "" } else { namespace }.to_owned(),
            name: name.to_owned(),
            path: path.to_vec(),
        });
    });
    references
}

/// Returns the other namespaces that a Flux object refers to, with their fields. `sourceRef` and
/// `chartRef` are in [`collect`].
pub(super) fn other_namespaces(object: &Object) -> Vec<(&str, Vec<PathSegment>)> {
    let field = match (object.group(), object.kind()) {
        ("notification.toolkit.fluxcd.io", "Alert") => "spec.eventSources",
        ("notification.toolkit.fluxcd.io", "Receiver") => "spec.resources",
        ("image.toolkit.fluxcd.io", "ImagePolicy") => "spec.imageRepositoryRef",
        _ => return Vec::new(),
    };
    let paths = match value_at(&object.0, &parse_path(field)).as_array() {
        Some(items) => (0..items.len())
            .map(|index| parse_path(&format!("{field}.{index}.namespace")))
            .collect(),
        None => vec![parse_path(&format!("{field}.namespace"))],
    };
    let namespaces = paths
        .into_iter()
        .filter_map(|path| Some((value_at(&object.0, &path).as_str()?, path)));
    namespaces
        .filter(|(namespace, _)| !["", object.namespace()].contains(namespace))
        .collect()
}

fn pod_spec_path(object: &Object) -> Option<&'static str> {
    match (object.group(), object.kind()) {
        ("", "Pod") => Some("spec"),
        ("apps", "Deployment" | "StatefulSet" | "DaemonSet" | "ReplicaSet") | ("batch", "Job") => {
            Some("spec.template.spec")
        }
        ("batch", "CronJob") => Some("spec.jobTemplate.spec.template.spec"),
        _ => None,
    }
}

struct Collector<'o> {
    object: &'o Object,
    references: Vec<Reference>,
}

impl<'o> Collector<'o> {
    fn at(&self, path: &str) -> &'o Value {
        value_at(&self.object.0, &parse_path(path))
    }

    fn add(
        &mut self,
        reference_type: ReferenceType,
        (group, kind): (&str, &str),
        namespace: &str,
        name: &Value,
        path: Vec<PathSegment>,
    ) {
        self.references.push(Reference {
            reference_type,
            group: group.to_owned(),
            kind: kind.to_owned(),
            namespace: namespace.to_owned(),
            name: name.as_str().unwrap_or_default().to_owned(),
            path,
        });
    }

    fn add_storage_class(&mut self, path: &str) {
        let kind = ("storage.k8s.io", "StorageClass");
        self.add(
            ReferenceType::StorageClass,
            kind,
            "",
            self.at(path),
            parse_path(path),
        );
    }

    fn add_service_account(&mut self, path: &str) {
        let kind = ("", "ServiceAccount");
        self.add(
            ReferenceType::ServiceAccount,
            kind,
            self.object.namespace(),
            self.at(path),
            parse_path(path),
        );
    }

    fn add_issuer(&mut self) {
        let reference = self.at("spec.issuerRef");
        let kind = reference["kind"].as_str().unwrap_or("Issuer");
        let group = reference["group"].as_str().unwrap_or("cert-manager.io");
        let namespace = if kind == "ClusterIssuer" {
            ""
        } else {
            self.object.namespace()
        };
        // External issuers belong to other controllers.
        if group == "cert-manager.io" {
            let path = parse_path("spec.issuerRef.name");
            self.add(
                ReferenceType::Issuer,
                (group, kind),
                namespace,
                &reference["name"],
                path,
            );
        }
    }

    fn add_gateways(&mut self) {
        for (index, parent) in self
            .at("spec.parentRefs")
            .as_array()
            .into_iter()
            .flatten()
            .enumerate()
        {
            let group = parent["group"]
                .as_str()
                .unwrap_or("gateway.networking.k8s.io");
            let kind = parent["kind"].as_str().unwrap_or("Gateway");
            let namespace = parent["namespace"]
                .as_str()
                .unwrap_or(self.object.namespace());
            let path = parse_path(&format!("spec.parentRefs.{index}.name"));
            self.add(
                ReferenceType::Gateway,
                (group, kind),
                namespace,
                &parent["name"],
                path,
            );
        }
    }

    fn add_flux_references(&mut self) {
        let own_namespace = self.object.namespace();
        self.add_flux_sources();
        for path in ["spec.postBuild.substituteFrom", "spec.valuesFrom"] {
            let items = self.at(path).as_array().into_iter().flatten().enumerate();
            for (index, item) in items.filter(|(_, item)| item["optional"] != true) {
                let kind = item["kind"].as_str().unwrap_or_default();
                let reference_type = if kind == "Secret" {
                    ReferenceType::Secret
                } else {
                    ReferenceType::ConfigMap
                };
                self.add(
                    reference_type,
                    ("", kind),
                    own_namespace,
                    &item["name"],
                    parse_path(&format!("{path}.{index}.name")),
                );
            }
        }
        for (index, check) in self
            .at("spec.healthChecks")
            .as_array()
            .into_iter()
            .flatten()
            .enumerate()
        {
            let text = |key: &str| check[key].as_str().unwrap_or_default();
            let group = text("apiVersion")
                .split_once('/')
                .map_or("", |(group, _)| group);
            let path = parse_path(&format!("spec.healthChecks.{index}.name"));
            self.add(
                ReferenceType::HealthCheck,
                (group, text("kind")),
                text("namespace"),
                &check["name"],
                path,
            );
        }
        // With `kubeConfig`, the account is in the other cluster.
        if !self.at("spec.kubeConfig").is_object() {
            self.add_service_account("spec.serviceAccountName");
        }
        // These fields are at different depths, depending on the kind.
        let mut secrets: Vec<(Vec<PathSegment>, &Value)> = Vec::new();
        visit_values(
            self.at("spec"),
            &mut parse_path("spec"),
            &mut |path, value| {
                let is_chart_value = path.get(1) == Some(&PathSegment::Key("values".to_owned()));
                if let Some(PathSegment::Key(key)) = path.last()
                    && !is_chart_value
                    && matches!(
                        key.as_str(),
                        "secretRef" | "certSecretRef" | "proxySecretRef"
                    )
                {
                    secrets.push((
                        [path, &[PathSegment::Key("name".to_owned())]].concat(),
                        &value["name"],
                    ));
                }
            },
        );
        for (path, name) in secrets {
            self.add(
                ReferenceType::Secret,
                ("", "Secret"),
                own_namespace,
                name,
                path,
            );
        }
    }

    fn add_generator_sources(&mut self) {
        for (index, source) in self
            .at("spec.sources")
            .as_array()
            .into_iter()
            .flatten()
            .enumerate()
        {
            let kind = (
                FLUX_SOURCE_GROUP,
                source["kind"].as_str().unwrap_or_default(),
            );
            let namespace = source["namespace"]
                .as_str()
                .unwrap_or(self.object.namespace());
            self.add(
                ReferenceType::Source,
                kind,
                namespace,
                &source["name"],
                parse_path(&format!("spec.sources.{index}.name")),
            );
        }
    }

    fn add_flux_sources(&mut self) {
        for (index, include) in self
            .at("spec.include")
            .as_array()
            .into_iter()
            .flatten()
            .enumerate()
        {
            let kind = (FLUX_SOURCE_GROUP, "GitRepository");
            let path = parse_path(&format!("spec.include.{index}.repository.name"));
            self.add(
                ReferenceType::Source,
                kind,
                self.object.namespace(),
                &include["repository"]["name"],
                path,
            );
        }
        let is_automation = self
            .object
            .is("image.toolkit.fluxcd.io", "ImageUpdateAutomation");
        for path in [
            "spec.sourceRef",
            "spec.chart.spec.sourceRef",
            "spec.chartRef",
        ] {
            let reference = self.at(path);
            if reference.is_object() && !is_automation || reference["kind"] == "GitRepository" {
                let namespace = reference["namespace"]
                    .as_str()
                    .unwrap_or(self.object.namespace());
                let kind = reference["kind"].as_str().unwrap_or_default();
                let path = parse_path(&format!("{path}.name"));
                self.add(
                    ReferenceType::Source,
                    (FLUX_SOURCE_GROUP, kind),
                    namespace,
                    &reference["name"],
                    path,
                );
            }
        }
    }

    fn add_pod_references(&mut self, path: &str) {
        let namespace = self.object.namespace();
        let pod = self.at(path);
        self.add_service_account(&format!("{path}.serviceAccountName"));
        let priority_class = parse_path(&format!("{path}.priorityClassName"));
        let kind = ("scheduling.k8s.io", "PriorityClass");
        self.add(
            ReferenceType::PriorityClass,
            kind,
            "",
            &pod["priorityClassName"],
            priority_class,
        );
        let mut references: Vec<(ReferenceType, &str, Vec<PathSegment>, &Value)> = Vec::new();
        visit_values(pod, &mut parse_path(path), &mut |path, value| {
            let Some(PathSegment::Key(key)) = path.last() else {
                return;
            };
            let (reference_type, kind, field) = match key.as_str() {
                "secret" if value["secretName"].is_string() => {
                    (ReferenceType::Secret, "Secret", "secretName")
                }
                // In a projected volume, `secret` has a `name`.
                "secretRef" | "secretKeyRef" | "secret" => {
                    (ReferenceType::Secret, "Secret", "name")
                }
                "configMapRef" | "configMapKeyRef" | "configMap" => {
                    (ReferenceType::ConfigMap, "ConfigMap", "name")
                }
                _ => return,
            };
            if value["optional"] != true {
                let path = [path, &[PathSegment::Key(field.to_owned())]].concat();
                references.push((reference_type, kind, path, &value[field]));
            }
        });
        for (index, item) in pod["imagePullSecrets"]
            .as_array()
            .into_iter()
            .flatten()
            .enumerate()
        {
            let path = parse_path(&format!("{path}.imagePullSecrets.{index}.name"));
            references.push((ReferenceType::Secret, "Secret", path, &item["name"]));
        }
        for (reference_type, kind, path, name) in references {
            self.add(reference_type, ("", kind), namespace, name, path);
        }
    }
}
