//! Machine configs as a node reads them.
//!
//! This code is independent of the provider's `talos` crate: an error in one must not hide the same
//! error in the other.

mod arguments;
mod cas;
mod config_files;
mod firewall;
mod install;
mod machinery;
mod manifests;
mod reboot;
mod schema;
mod settings;
mod validation;
mod volumes;

use std::fmt::Write as _;
use std::sync::{Arc, OnceLock};

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde_json::{Map, Value};

pub(crate) use cas::Cas;
pub(crate) use machinery::Libraries;
pub(crate) use manifests::Manifest;
pub(crate) use volumes::{Place, Volume};

/// Error of loading a machine config, with Talos' message.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum ConfigError {
    /// The config cannot be parsed.
    #[error("{0}")]
    Parse(String),
    /// Validation found these errors.
    #[error("{}", multierror(.0))]
    Invalid(Vec<String>),
}

/// Formats several errors like Talos.
fn multierror(errors: &[String]) -> String {
    let count = if errors.len() == 1 {
        "1 error".to_owned()
    } else {
        format!("{} errors", errors.len())
    };
    format!("{count} occurred:\n\t* {}\n\n", errors.join("\n\t* "))
}

/// A CA certificate and, if the config contains it, its key. Both are PEM.
#[derive(Clone, PartialEq, Eq)]
pub(crate) struct Authority {
    pub(crate) certificate: String,
    pub(crate) key: Option<String>,
}

/// A machine config. It contains keys, so it does not implement `Debug`.
#[derive(Clone)]
pub(crate) struct MachineConfig {
    bytes: Arc<[u8]>,
    documents: Vec<Map<String, Value>>,
    /// Read on first use.
    manifests: Arc<OnceLock<Vec<Manifest>>>,
    /// Derived on first use and cached, because every change of a node compares it across all
    /// nodes.
    cluster_key: Arc<OnceLock<String>>,
    /// Decoded on first use.
    kubernetes_cas: Arc<OnceLock<Cas>>,
}

impl MachineConfig {
    /// Parses and validates a config like a cloud instance.
    fn load(bytes: &[u8]) -> Result<Self, ConfigError> {
        let config = Self::parse(bytes)?;
        let errors = config.validate();
        if errors.is_empty() {
            Ok(config)
        } else {
            Err(ConfigError::Invalid(errors))
        }
    }

    /// Parses a config without validating its values.
    fn parse(bytes: &[u8]) -> Result<Self, ConfigError> {
        let error = |text: String| ConfigError::Parse(text);
        let text = std::str::from_utf8(bytes)
            .map_err(|_| error("decode error: yaml: invalid UTF-8".to_owned()))?;
        let values: Vec<Value> = serde_saphyr::from_multiple(text).map_err(|cause| {
            error(format!(
                "decode error: yaml: {}",
                first_line(&cause.to_string())
            ))
        })?;
        let mut documents: Vec<Map<String, Value>> = Vec::new();
        for value in values {
            match value {
                Value::Null => {}
                Value::Object(document) => documents.push(document),
                _ => return Err(error("recovered: expected a mapping node".to_owned())),
            }
        }
        if documents.is_empty() {
            return Err(error("config not found".to_owned()));
        }
        let mut identities = Vec::new();
        for document in &documents {
            let text = |key: &str| {
                document
                    .get(key)
                    .and_then(Value::as_str)
                    .unwrap_or_default()
            };
            let kind = text("kind");
            if kind.is_empty() {
                if let Some(unknown) = schema::unknown_keys(document) {
                    let mut yaml = String::new();
                    write_yaml(&mut yaml, &unknown, 0);
                    return Err(error(format!(
                        "unknown keys found during decoding:\n{yaml}"
                    )));
                }
            } else if !schema::is_kind(kind) {
                return Err(error(format!(
                    "{kind:?} {:?}: not registered",
                    text("apiVersion")
                )));
            }
            let identity = format!("{}/v1alpha1/{}", kind, text("name"));
            if identities.contains(&identity) {
                return Err(error(format!(
                    "duplicate document {identity} is not allowed"
                )));
            }
            identities.push(identity);
        }
        Ok(Self {
            bytes: bytes.into(),
            documents,
            manifests: Arc::default(),
            cluster_key: Arc::default(),
            kubernetes_cas: Arc::default(),
        })
    }

    /// Returns the config as the node received it.
    pub(crate) fn bytes(&self) -> &[u8] {
        &self.bytes
    }

    /// Whether both configs have the same content, regardless of layout and comments.
    pub(crate) fn has_same_content(&self, other: &Self) -> bool {
        self.documents == other.documents
    }

    fn main_document(&self) -> Option<&Map<String, Value>> {
        self.documents
            .iter()
            .find(|document| !document.contains_key("kind"))
    }

    fn documents_of<'a>(&'a self, kind: &'a str) -> impl Iterator<Item = &'a Map<String, Value>> {
        self.documents
            .iter()
            .filter(move |document| document.get("kind").and_then(Value::as_str) == Some(kind))
    }

    fn document(&self, kind: &str) -> Option<&Map<String, Value>> {
        self.documents
            .iter()
            .find(|document| document.get("kind").and_then(Value::as_str) == Some(kind))
    }

    /// Returns a value of the main document.
    fn at(&self, path: &[&str]) -> Option<&Value> {
        let (first, rest) = path.split_first()?;
        let mut value = self.main_document()?.get(*first)?;
        for key in rest {
            value = value.get(*key)?;
        }
        (!value.is_null()).then_some(value)
    }

    fn text_at(&self, path: &[&str]) -> String {
        self.at(path)
            .and_then(Value::as_str)
            .unwrap_or_default()
            .to_owned()
    }

    fn authority_at(&self, path: &[&str]) -> Option<Authority> {
        let value = self.at(path)?;
        let decoded = |key: &str| {
            let text = value
                .get(key)
                .and_then(Value::as_str)
                .filter(|text| !text.is_empty())?;
            String::from_utf8(STANDARD.decode(text).ok()?).ok()
        };
        Some(Authority {
            certificate: decoded("crt")?,
            key: decoded("key"),
        })
    }
}

fn first_line(text: &str) -> &str {
    text.lines().next().unwrap_or_default()
}

/// Writes YAML like Talos' messages: four spaces per level, long strings on one line.
fn write_yaml(out: &mut String, map: &Map<String, Value>, depth: usize) {
    for (key, value) in map {
        out.push_str(&"    ".repeat(depth));
        out.push_str(key);
        match value {
            Value::Object(inner) if !inner.is_empty() => {
                out.push_str(":\n");
                write_yaml(out, inner, depth + 1);
            }
            Value::String(text)
                if !text.is_empty() && !text.contains([':', '#', '\n', '"', '\'']) =>
            {
                let _ = writeln!(out, ": {text}");
            }
            // JSON is valid YAML.
            other => {
                let _ = writeln!(out, ": {other}");
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn error(text: &str) -> String {
        MachineConfig::load(text.as_bytes())
            .map(drop)
            .expect_err("an error")
            .to_string()
    }

    #[test]
    fn the_api_server_exits_if_services_are_ipv6_first() {
        let exit = |subnets: &str| {
            let text =
                format!("version: v1alpha1\ncluster:\n  network:\n    serviceSubnets: {subnets}\n");
            MachineConfig::parse(text.as_bytes())
                .expect("a config")
                .argument_error("kube-apiserver")
        };
        assert_eq!(exit("[10.96.0.0/12, 'fd00:20::/112']"), None);
        assert!(
            exit("['fd00:20::/112', 10.96.0.0/12]")
                .is_some_and(|log| log.contains("must match public address family"))
        );
    }

    #[test]
    fn errors_have_talos_messages() {
        assert_eq!(error(""), "config not found");
        assert_eq!(error("\n"), "config not found");
        assert_eq!(error("hello"), "recovered: expected a mapping node");
        assert_eq!(
            error("machine:\n  type: worker\n  nonsense: true\n"),
            "unknown keys found during decoding:\nmachine:\n    nonsense: true\n"
        );
        assert_eq!(
            error("version: v1alpha1\nnonsense: 1\n"),
            "unknown keys found during decoding:\nnonsense: 1\n"
        );
        let kind = "apiVersion: v1alpha1\nkind: NonsenseConfig\n";
        assert_eq!(
            error(kind),
            "\"NonsenseConfig\" \"v1alpha1\": not registered"
        );
        assert_eq!(
            error("version: v1alpha1\n---\nversion: v1alpha1\n"),
            "duplicate document /v1alpha1/ is not allowed"
        );
        assert_eq!(
            error("version: v1alpha1\n"),
            "1 error occurred:\n\t* machine instructions are required\n\n"
        );
        assert!(error("{{{ not: [").starts_with("decode error: yaml: "));
    }
}
