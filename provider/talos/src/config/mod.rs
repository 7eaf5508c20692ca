//! Talos machine configs: [`generate`] creates them, [`MachineConfig`] holds them.

mod cas;
mod changes;
mod cni;
mod components;
mod context;
mod contract;
mod detect;
mod disk_claims;
mod disk_encryption;
mod disk_selector;
mod document_id;
mod documents;
mod firewall;
mod generate;
mod immutable_fields;
mod input;
mod install;
mod issuers;
mod kubelet;
mod kubernetes_documents;
mod load_balancers;
mod main_document;
mod network;
mod pod_security;
mod secret_settings;
mod taints;
mod talos_documents;
mod volumes;

pub use changes::{Change, Edit};
pub use components::Component;
pub use detect::DetectedInputs;
pub use disk_claims::{DiskClaim, DiskUse};
pub use disk_encryption::disk_encryption_patches;
pub use firewall::PortAccess;
pub(crate) use generate::parse_taint;
pub use generate::{GenerateError, generate};
pub use immutable_fields::ImmutableFieldError;
pub use input::{ClusterInput, NodeInput, Role};
pub(crate) use load_balancers::CONTROL_PLANE_LABEL;
pub use load_balancers::EXCLUDE_FROM_LOAD_BALANCERS;
pub(crate) use volumes::user_volumes;

use sha2::{Digest, Sha256};
use zeroize::Zeroizing;

use crate::fingerprint::fingerprint;
use crate::schema::{self, Problem};
use crate::value::ConfigValue;
use crate::version::TalosVersion;
use crate::yaml::{self, YamlError};

pub(crate) use document_id::DocumentId;
pub(crate) use documents::Documents;

/// A machine config: one or more documents. Has no `Debug` because it contains secrets.
#[derive(Clone)]
pub struct MachineConfig {
    documents: Documents,
    text: Zeroizing<String>,
}

impl MachineConfig {
    pub(crate) fn new(documents: Documents) -> Self {
        let text = yaml::emit(documents.iter());
        Self { documents, text }
    }

    /// Parses the config of a node. Returns an error if this Talos version does not have one of its
    /// fields.
    pub fn parse(text: &str, version: &TalosVersion) -> Result<Self, ParseError> {
        let mut problems = Vec::new();
        let mut documents: Vec<ConfigValue> = Vec::new();
        let mut ids: Vec<DocumentId> = Vec::new();
        for node in yaml::parse(text)? {
            let document = schema::decode_document(&node, version, &mut problems);
            let id = DocumentId::new(&document, version);
            if ids.contains(&id) {
                let message = format!("the config contains the {id} twice");
                problems.push(Problem {
                    line: node.line,
                    path: "kind".to_owned(),
                    message,
                });
            }
            ids.push(id);
            documents.push(document);
        }
        match problems.into_iter().next() {
            Some(problem) => Err(problem.into()),
            None => Ok(Self::new(Documents::new(documents))),
        }
    }

    /// Returns whether both configs mean the same to this Talos version.
    pub fn is_equivalent(&self, other: &Self, version: &TalosVersion) -> bool {
        self.documents.is_equivalent(&other.documents)
            || self.meaning(version).is_equivalent(&other.meaning(version))
    }

    /// Returns the documents as a node reads them, whatever their spelling. Only for comparisons.
    pub(crate) fn meaning(&self, version: &TalosVersion) -> Documents {
        let documents = self.documents.iter();
        Documents::new(
            documents
                .map(|it| schema::by_meaning(it, version))
                .collect(),
        )
    }

    /// Returns the config as YAML.
    pub fn to_yaml(&self) -> &str {
        &self.text
    }

    pub(crate) fn documents(&self) -> &Documents {
        &self.documents
    }

    /// Returns 16 hexadecimal digits that identify the config, regardless of the order of keys.
    ///
    /// The fingerprint is not secret: the hash is keyed with secrets of the cluster, so values
    /// cannot be found by trial.
    pub fn fingerprint(&self) -> String {
        let documents = &self.documents;
        let key = [
            documents.machine_text(&["token"]).unwrap_or_default(),
            documents
                .cluster_text(&["secret"])
                .or_else(|| {
                    documents
                        .get("DiscoveryIdentityConfig")?
                        .text_at(&["clusterSecret"])
                })
                .unwrap_or_default(),
        ];
        let key = Zeroizing::new(key.join("\n"));
        let key = aws_lc_rs::hmac::Key::new(aws_lc_rs::hmac::HMAC_SHA256, key.as_bytes());
        let mut hash = Sha256::new();
        let mut ordered: Vec<_> = documents.iter().map(canonical).collect();
        ordered.sort_by(|a, b| a.as_str().cmp(b.as_str()));
        for document in &ordered {
            hash.update(document.as_bytes());
            hash.update([0xff]);
        }
        let digest = aws_lc_rs::hmac::sign(&key, &hash.finalize());
        fingerprint(digest.as_ref())
    }

    /// Returns the hostname that the config sets. By default, a node gets its own from the cloud or
    /// from its hardware.
    pub fn hostname(&self) -> Option<&str> {
        let documents = &self.documents;
        let hostname = documents
            .get("HostnameConfig")
            .and_then(|document| document.text_at(&["hostname"]));
        hostname
            .or_else(|| documents.machine_text(&["network", "hostname"]))
            .filter(|name| !name.is_empty())
    }

    /// Returns whether a cloud controller manager initializes the node.
    pub fn has_external_cloud_provider(&self) -> bool {
        self.documents
            .cluster(&["externalCloudProvider", "enabled"])
            .and_then(ConfigValue::as_bool)
            == Some(true)
    }

    /// Returns the kubelet's `CredentialProviderConfig`.
    fn credential_providers(&self) -> Option<&ConfigValue> {
        let separate = || {
            self.documents
                .get("KubeCredentialProviderConfig")?
                .at(&["configuration"])
        };
        self.documents
            .machine(&["kubelet", "credentialProviderConfig"])
            .or_else(separate)
    }

    /// Returns whether both configs give the kubelet the same credential providers.
    pub fn has_credential_providers_of(&self, other: &Self) -> bool {
        matches!((self.credential_providers(), other.credential_providers()), (Some(one), Some(other)) if one.is_equivalent(other))
    }

    fn named_manifests(&self) -> impl Iterator<Item = &ConfigValue> {
        let in_main_document = self
            .documents
            .cluster(&["inlineManifests"])
            .and_then(ConfigValue::as_list)
            .unwrap_or_default();
        in_main_document
            .iter()
            .chain(self.documents.get_all("KubeInlineManifestConfig"))
    }

    /// Returns the content of the inline manifest with this name.
    pub fn inline_manifest(&self, name: &str) -> Option<&str> {
        let mut all = self.named_manifests();
        let manifest = all.find(|manifest| manifest.text_at(&["name"]) == Some(name))?;
        manifest
            .text_at(&["contents"])
            .or_else(|| manifest.text_at(&["manifest"]))
    }

    /// Returns the config without its inline manifests, which can be too large for user data.
    #[must_use]
    pub fn without_inline_manifests(&self) -> Self {
        let mut documents = self.documents.clone();
        documents.remove_inline_manifests();
        Self::new(documents)
    }
}

/// An invalid config.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ParseError {
    /// Invalid YAML.
    #[error(transparent)]
    Yaml(#[from] YamlError),
    /// A field that Talos rejects.
    #[error("line {line}, `{path}`: {message}")]
    Field {
        /// The line, from 1.
        line: usize,
        /// The location in the document.
        path: String,
        /// What is wrong.
        message: String,
    },
}

impl From<Problem> for ParseError {
    fn from(problem: Problem) -> Self {
        Self::Field {
            line: problem.line,
            path: problem.path,
            message: problem.message,
        }
    }
}

/// Encodes a value so that equivalent values have the same encoding.
fn canonical(value: &ConfigValue) -> Zeroizing<String> {
    let mut out = Zeroizing::new(String::with_capacity(16 * 1024));
    write_canonical(&mut out, value);
    out
}

fn write_canonical(out: &mut String, value: &ConfigValue) {
    match value {
        ConfigValue::Null => out.push('~'),
        ConfigValue::Bool(value) => out.push_str(if *value { "t" } else { "f" }),
        ConfigValue::Number(number) => {
            out.push('#');
            out.push_str(number);
            out.push(';');
        }
        ConfigValue::Text(text) => {
            // The length shows where the string ends.
            out.push_str(&text.len().to_string());
            out.push(':');
            out.push_str(text);
        }
        ConfigValue::List(list) => {
            out.push('[');
            for item in list {
                write_canonical(out, item);
            }
            out.push(']');
        }
        ConfigValue::Map(map) => {
            let mut entries: Vec<_> = map.iter().collect();
            entries.sort_by_key(|(key, _)| *key);
            out.push('{');
            for (key, value) in entries {
                out.push_str(&key.len().to_string());
                out.push(':');
                out.push_str(key);
                write_canonical(out, value);
            }
            out.push('}');
        }
    }
}
