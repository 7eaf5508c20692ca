//! What must exist in a cluster, and the objects that provide it.

use serde_json::Value;

use crate::kubernetes::object::{FLUX_OPERATOR_GROUP, Object, ObjectId};

/// Something that must exist.
#[derive(Clone, PartialEq, Eq, Hash)]
pub(super) enum Need {
    Definition {
        group: String,
        kind: String,
    },
    Object(ObjectId),
    /// A role binding for a user or group. Flux impersonates a ServiceAccount, which works whether
    /// that exists or not.
    Binding(String),
}

impl Need {
    pub(super) fn namespace(name: &str) -> Self {
        Need::Object(ObjectId {
            group: String::new(),
            kind: "Namespace".to_owned(),
            namespace: String::new(),
            name: name.to_owned(),
        })
    }

    pub(super) fn binding(namespace: &str, account: &str) -> Self {
        Need::Binding(format!("system:serviceaccount:{namespace}:{account}"))
    }

    /// Returns what exists once an object is applied.
    pub(super) fn met_by(object: &Object) -> Vec<Self> {
        let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
        let mut needs = vec![Need::Object(object.id())];
        match (object.group(), object.kind()) {
            ("apiextensions.k8s.io", "CustomResourceDefinition") => needs.push(Need::Definition {
                group: text(&object.0["spec"]["group"]),
                kind: text(&object.0["spec"]["names"]["kind"]),
            }),
            ("", "Namespace") => needs.push(Need::namespace(object.name())),
            ("rbac.authorization.k8s.io", "RoleBinding" | "ClusterRoleBinding") => {
                for subject in object.0["subjects"].as_array().into_iter().flatten() {
                    let namespace = subject["namespace"].as_str().unwrap_or(object.namespace());
                    let name = text(&subject["name"]);
                    needs.push(if subject["kind"] == "ServiceAccount" {
                        Need::binding(namespace, &name)
                    } else {
                        Need::Binding(name)
                    });
                }
            }
            _ => {}
        }
        needs
    }

    /// Returns this need, and the needs that can replace it.
    pub(super) fn alternatives(&self) -> Vec<Self> {
        let mut all = vec![self.clone()];
        if let Need::Binding(user) = self
            && let Some(namespace) = user.split(':').nth(2)
        {
            all.push(Need::Binding("system:serviceaccounts".to_owned()));
            all.push(Need::Binding(format!("system:serviceaccounts:{namespace}")));
        }
        all
    }

    /// Whether it is there without any manifest, even if the repository has one to change it.
    pub(super) fn is_built_in(&self) -> bool {
        match self {
            // Flux installs its own definitions.
            Need::Definition { group, .. } => {
                group.ends_with(".fluxcd.io") || group == FLUX_OPERATOR_GROUP
            }
            Need::Object(id) => id.kind == "ServiceAccount" && id.name == "default",
            Need::Binding(_) => false,
        }
    }
}
