//! Secrets and ConfigMaps that controllers in the cluster create from other objects.

use std::collections::{HashMap, HashSet};

use inferadb_go_compat::labels::selects;
use inferadb_go_compat::re2;
use serde_json::{Value, json};

use crate::kubernetes::object::Object;

const NAME_LABEL: &str = "kubernetes.io/metadata.name";
const REFLECTOR: &str = "reflector.v1.k8s.emberstack.com/reflection-";

/// What controllers create in a cluster.
#[derive(Clone, Debug, Default)]
pub(crate) struct CreatedObjects {
    /// The namespace and name of Secrets.
    secrets: HashSet<(String, String)>,
    /// Objects for several namespaces, with their kind and name.
    distributed: Vec<(&'static str, String, Namespaces)>,
    /// By namespace.
    labels: HashMap<String, Value>,
}

/// The namespaces that get an object.
#[derive(Clone, Debug)]
enum Namespaces {
    /// A label selector.
    Selected(Value),
    /// Those whose name matches a pattern in each of these lists. The lists are separated by
    /// commas, and an empty one matches all.
    Matching([String; 2]),
}

impl CreatedObjects {
    /// Adds what a controller creates from an object.
    pub(crate) fn add(&mut self, object: &Object) {
        let spec = &object.0["spec"];
        for name in created_secrets(object) {
            self.secrets.insert((object.namespace().to_owned(), name));
        }
        match (object.group(), object.kind()) {
            ("", "Namespace") => {
                _ = self.labels.insert(
                    object.name().to_owned(),
                    object.0["metadata"]["labels"].clone(),
                );
            }
            ("", "Secret") => self.add_reflections("Secret", object.name(), &object.0["metadata"]),
            ("", "ConfigMap") => {
                self.add_reflections("ConfigMap", object.name(), &object.0["metadata"]);
            }
            ("cert-manager.io", "Certificate") => {
                self.add_reflections(
                    "Secret",
                    spec["secretName"].as_str().unwrap_or_default(),
                    &spec["secretTemplate"],
                );
            }
            ("external-secrets.io", "ClusterExternalSecret") => {
                let name = text(&spec["externalSecretName"]).unwrap_or(object.name());
                let Some(secret) = external_secret_target(&spec["externalSecretSpec"], name) else {
                    return;
                };
                let named = items(&spec["namespaces"])
                    .map(|name| json!({"matchLabels": {NAME_LABEL: name}}));
                let selectors =
                    items(&spec["namespaceSelectors"]).chain([&spec["namespaceSelector"]]);
                let selectors: Vec<Value> = selectors.cloned().chain(named).collect();
                // One invalid selector stops the controller before it creates anything.
                if selectors
                    .iter()
                    .any(|selector| selects(selector, &Value::Null).is_none())
                {
                    return;
                }
                self.distributed.extend(
                    selectors.into_iter().map(|selector| {
                        ("Secret", secret.to_owned(), Namespaces::Selected(selector))
                    }),
                );
            }
            ("trust.cert-manager.io", "Bundle") => {
                let target = &spec["target"];
                // Unlike Kubernetes, trust-manager takes an absent selector for an empty one.
                let selector = target["namespaceSelector"]
                    .as_object()
                    .cloned()
                    .unwrap_or_default();
                for (kind, _) in [("Secret", "secret"), ("ConfigMap", "configMap")]
                    .into_iter()
                    .filter(|(_, key)| target[key].is_object())
                {
                    self.distributed.push((
                        kind,
                        object.name().to_owned(),
                        Namespaces::Selected(selector.clone().into()),
                    ));
                }
            }
            _ => {}
        }
    }

    fn add_reflections(&mut self, kind: &'static str, name: &str, metadata: &Value) {
        if !metadata["annotations"].is_object() {
            return;
        }
        let setting = |key: &str| {
            metadata["annotations"][format!("{REFLECTOR}{key}")]
                .as_str()
                .unwrap_or_default()
        };
        if ["allowed", "auto-enabled"]
            .iter()
            .all(|key| setting(key).eq_ignore_ascii_case("true"))
        {
            let lists =
                ["allowed-namespaces", "auto-namespaces"].map(|key| setting(key).to_owned());
            self.distributed
                .push((kind, name.to_owned(), Namespaces::Matching(lists)));
        }
    }

    pub(crate) fn contains(&self, kind: &str, namespace: &str, name: &str) -> bool {
        let is_distributed = |(one_kind, one_name, namespaces): &(&str, String, Namespaces)| {
            (*one_kind, one_name.as_str()) == (kind, name) && self.is_among(namespace, namespaces)
        };
        (kind == "Secret"
            && self
                .secrets
                .contains(&(namespace.to_owned(), name.to_owned())))
            || self.distributed.iter().any(is_distributed)
    }

    fn is_among(&self, namespace: &str, namespaces: &Namespaces) -> bool {
        match namespaces {
            Namespaces::Selected(selector) => {
                let labels = self.labels.get(namespace).and_then(Value::as_object);
                let mut labels = labels.cloned().unwrap_or_default();
                labels.insert(NAME_LABEL.to_owned(), namespace.into());
                selects(selector, &labels.into()) == Some(true)
            }
            Namespaces::Matching(lists) => {
                let matches = |pattern: &str| {
                    re2::matches(&format!("^(?:{})$", pattern.trim()), namespace) == Some(true)
                };
                lists
                    .iter()
                    .all(|list| list.is_empty() || list.split(',').any(matches))
            }
        }
    }
}

/// Returns the names of the Secrets that a controller creates from an object, in the same
/// namespace.
fn created_secrets(object: &Object) -> Vec<String> {
    let spec = &object.0["spec"];
    let names = |list, key: &'static str| {
        items(list)
            .filter_map(move |item| text(&item[key]))
            .map(str::to_owned)
            .collect()
    };
    let has_issuer = || {
        ["issuer", "cluster-issuer"].iter().any(|key| {
            object
                .annotation(&format!("cert-manager.io/{key}"))
                .is_some()
        })
    };
    let name = match (object.group(), object.kind()) {
        ("external-secrets.io", "ExternalSecret") => external_secret_target(spec, object.name()),
        ("cert-manager.io", "Certificate") => text(&spec["secretName"]),
        ("secrets.hashicorp.com", _) => text(&spec["destination"]["name"]),
        ("talos.dev", "ServiceAccount")
        | ("bitnami.com", "SealedSecret")
        | ("onepassword.com", "OnePasswordItem")
        | ("objectbucket.io", "ObjectBucketClaim") => Some(object.name()),
        ("networking.k8s.io", "Ingress") if has_issuer() => {
            return names(&spec["tls"], "secretName");
        }
        ("secrets-store.csi.x-k8s.io", "SecretProviderClass") => {
            return names(&spec["secretObjects"], "secretName");
        }
        ("isindir.github.com", "SopsSecret") => return names(&spec["secretTemplates"], "name"),
        ("postgresql.cnpg.io", "Cluster") => {
            return ["app", "ca", "replication", "server", "superuser"]
                .map(|suffix| format!("{}-{suffix}", object.name()))
                .into();
        }
        _ => None,
    };
    name.map(str::to_owned).into_iter().collect()
}

/// Returns the name of the Secret of an ExternalSecret, unless it only writes to an existing one,
/// or to none.
pub(crate) fn external_secret_target<'s>(spec: &'s Value, name: &'s str) -> Option<&'s str> {
    let target = &spec["target"];
    let creates = !matches!(target["creationPolicy"].as_str(), Some("Merge" | "None"));
    creates.then(|| text(&target["name"]).unwrap_or(name))
}

fn text(value: &Value) -> Option<&str> {
    value.as_str().filter(|text| !text.is_empty())
}

fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}
