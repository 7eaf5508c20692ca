//! Follows a key of the store through a running cluster: to Secrets, to the certificates that they
//! sign, and to workloads.

use std::collections::BTreeSet;

use futures_util::future::try_join_all;
use inferadb_terminal::error::Result;
use serde_json::Value;

use crate::clients::kubernetes::{Kind, Kubernetes, Object, kinds};

const WORKLOADS: [Kind; 5] = [
    kinds::FOUNDATIONDB_CLUSTER,
    kinds::STATEFUL_SET,
    kinds::DEPLOYMENT,
    kinds::DAEMON_SET,
    kinds::CRON_JOB,
];
/// What Flagger appends to the names of its copies.
pub(super) const PRIMARY: &str = "-primary";

/// The objects of a cluster that can depend on a secret.
pub(crate) struct Inventory(Vec<(Kind, Object)>);

/// What depends on a key.
#[derive(Default)]
pub(crate) struct Consumers<'a> {
    pub(super) copies: Vec<SecretCopy<'a>>,
    pub(super) certificates: Vec<&'a Object>,
    /// In the order in which they restart.
    pub(super) workloads: Vec<Workload<'a>>,
}

/// A Secret that external-secrets fills from the key.
pub(super) struct SecretCopy<'a> {
    pub(super) external_secret: &'a Object,
    pub(super) secret: &'a str,
    /// Keys of the Secret, with their properties in the store.
    pub(super) fields: Vec<(&'a str, &'a str)>,
}

pub(super) struct Workload<'a> {
    pub(super) kind: Kind,
    pub(super) object: &'a Object,
    /// For a Canary, the Secrets of which its pods have a copy.
    pub(super) secrets: Vec<&'a str>,
}

impl Inventory {
    pub(crate) async fn read(api: &Kubernetes) -> Result<Self> {
        let kinds = [
            kinds::EXTERNAL_SECRET,
            kinds::CLUSTER_ISSUER,
            kinds::CERTIFICATE,
            kinds::CANARY,
        ]
        .into_iter()
        .chain(WORKLOADS);
        let lists = try_join_all(
            kinds.map(async |kind| api.list(kind, None).await.map(|objects| (kind, objects))),
        )
        .await?;
        Ok(Self(
            lists
                .into_iter()
                .flat_map(|(kind, objects)| objects.into_iter().map(move |object| (kind, object)))
                .collect(),
        ))
    }

    fn objects(&self, kind: Kind) -> impl Iterator<Item = &Object> {
        self.0
            .iter()
            .filter(move |(other, _)| *other == kind)
            .map(|(_, object)| object)
    }

    /// Returns the keys that the cluster reads.
    pub(crate) fn keys(&self) -> BTreeSet<&str> {
        let entries = self
            .objects(kinds::EXTERNAL_SECRET)
            .flat_map(|external_secret| external_secret.items("/spec/data"));
        entries
            .filter_map(|entry| entry["remoteRef"]["key"].as_str())
            .collect()
    }

    /// Returns what depends on the properties of a key for which `is_affected` is true.
    pub(crate) fn consumers(&self, key: &str, is_affected: impl Fn(&str) -> bool) -> Consumers<'_> {
        let mut consumers = Consumers::default();
        for external_secret in self.objects(kinds::EXTERNAL_SECRET) {
            let entries = external_secret
                .items("/spec/data")
                .iter()
                .filter(|entry| entry["remoteRef"]["key"] == key);
            let fields = entries.filter_map(|entry| {
                entry["secretKey"]
                    .as_str()
                    .zip(entry["remoteRef"]["property"].as_str())
            });
            let fields: Vec<(&str, &str)> = fields
                .filter(|(_, property)| is_affected(property))
                .collect();
            if !fields.is_empty() {
                let secret = external_secret
                    .text("/spec/target/name")
                    .unwrap_or(external_secret.name());
                consumers.copies.push(SecretCopy {
                    external_secret,
                    secret,
                    fields,
                });
            }
        }
        let mut secrets: Vec<_> = consumers
            .copies
            .iter()
            .map(|copy| (copy.external_secret.namespace(), copy.secret))
            .collect();
        let signs = |issuer: &&Object| {
            issuer
                .text("/spec/ca/secretName")
                .is_some_and(|name| secrets.contains(&(Some("cert-manager"), name)))
        };
        let issuers: Vec<&str> = self
            .objects(kinds::CLUSTER_ISSUER)
            .filter(signs)
            .map(Object::name)
            .collect();
        consumers
            .certificates
            .extend(self.objects(kinds::CERTIFICATE).filter(|certificate| {
                certificate.text("/spec/issuerRef/kind") == Some(kinds::CLUSTER_ISSUER.name)
                    && certificate
                        .text("/spec/issuerRef/name")
                        .is_some_and(|name| issuers.contains(&name))
            }));
        let signed = consumers.certificates.iter();
        secrets.extend(signed.filter_map(|certificate| {
            Some((
                certificate.namespace(),
                certificate.text("/spec/secretName")?,
            ))
        }));
        for kind in WORKLOADS {
            consumers.workloads.extend(
                self.objects(kind)
                    .filter_map(|object| self.workload(kind, object, &secrets)),
            );
        }
        consumers.workloads.sort_by_key(Workload::rank);
        consumers
    }

    /// Returns the workloads that read a Secret.
    pub(super) fn readers(&self, namespace: &str, secret: &str) -> Consumers<'_> {
        let secrets = [(Some(namespace), secret)];
        let of_kind = |kind| {
            self.objects(kind)
                .filter_map(move |it| self.workload(kind, it, &secrets))
        };
        Consumers {
            workloads: WORKLOADS.into_iter().flat_map(of_kind).collect(),
            ..Consumers::default()
        }
    }

    fn workload<'a>(
        &'a self,
        kind: Kind,
        object: &'a Object,
        secrets: &[(Option<&str>, &str)],
    ) -> Option<Workload<'a>> {
        let canary = |target: &str| {
            let mut canaries = self
                .objects(kinds::CANARY)
                .filter(|canary| canary.namespace() == object.namespace());
            canaries.find(|canary| {
                canary.text("/spec/targetRef/kind") == Some(kind.name)
                    && canary.text("/spec/targetRef/name") == Some(target)
            })
        };
        // The target of a Canary has no pods of its own, and restarting it would start a release.
        // The pods belong to its primary.
        if canary(object.name()).is_some() {
            return None;
        }
        let mut names = Vec::new();
        referenced_secrets(&object.0["spec"], &mut names);
        let is_changed = |name: &&str| secrets.contains(&(object.namespace(), *name));
        let copied: Vec<&str> = names
            .iter()
            .filter_map(|name| name.strip_suffix(PRIMARY))
            .filter(is_changed)
            .collect();
        match object.name().strip_suffix(PRIMARY).and_then(canary) {
            Some(canary) if !copied.is_empty() => Some(Workload {
                kind: kinds::CANARY,
                object: canary,
                secrets: copied,
            }),
            _ => names.iter().any(is_changed).then_some(Workload {
                kind,
                object,
                secrets: Vec::new(),
            }),
        }
    }
}

/// Finds the Secrets in the variables and volumes of pod templates, at any depth.
fn referenced_secrets<'a>(value: &'a Value, names: &mut Vec<&'a str>) {
    match value {
        Value::Array(items) => items
            .iter()
            .for_each(|item| referenced_secrets(item, names)),
        Value::Object(fields) => {
            for (key, field) in fields {
                if matches!(key.as_str(), "secretKeyRef" | "secretRef" | "secret") {
                    names.extend(field["name"].as_str().or(field["secretName"].as_str()));
                }
                referenced_secrets(field, names);
            }
        }
        _ => {}
    }
}

impl Workload<'_> {
    pub(super) fn title(&self) -> String {
        format!("{} {}", self.kind.name, self.object.qualified_name())
    }

    /// Servers restart before their clients: the database, its tools, control, and then the engine,
    /// which calls control.
    fn rank(&self) -> usize {
        let position = ["inferadb-control", "inferadb-engine"]
            .iter()
            .position(|name| self.object.name().starts_with(name));
        if self.kind == kinds::FOUNDATIONDB_CLUSTER {
            0
        } else {
            position.map_or(1, |position| position + 2)
        }
    }
}

impl Consumers<'_> {
    /// Returns the Secrets that have a copy of the key, as `NAMESPACE/NAME`.
    pub(crate) fn secrets(&self) -> Vec<String> {
        self.copies
            .iter()
            .map(|copy| {
                format!(
                    "{}/{}",
                    copy.external_secret.namespace().unwrap_or_default(),
                    copy.secret
                )
            })
            .collect()
    }

    /// Returns the workloads, as `KIND NAMESPACE/NAME`.
    pub(crate) fn workloads(&self) -> Vec<String> {
        self.workloads.iter().map(Workload::title).collect()
    }
}
