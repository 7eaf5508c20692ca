//! The CAs of the Talos and Kubernetes APIs. A node has one issuing CA for each, and accepts others
//! while they are rotated.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;

use crate::secrets::{CaCertificates, SecretsBundle};
use crate::value::{ConfigValue, Map, value};

use super::main_document::{base64, certificate_and_key};
use super::{MachineConfig, Role};

/// The document with the CAs of Kubernetes since contract v1.14. On workers, the first accepted CA
/// is the issuing one.
const DOCUMENT: &str = "KubeAPIServerCAConfig";
const ACCEPTED: &str = "acceptedCAs";

/// Distinguishes the accepted CAs of a rotation from those of patches. PEM allows text before a
/// certificate (RFC 7468).
const MARKER: &str = "Accepted during a CA rotation\n";

impl MachineConfig {
    /// Returns the issuing CAs.
    pub fn issuing_cas(&self) -> Option<CaCertificates> {
        let documents = self.documents();
        let kubernetes = match documents.get(DOCUMENT) {
            Some(document) => document
                .at(&["issuingCA", "cert"])
                .or_else(|| document.at(&[ACCEPTED])?.as_list()?.first()),
            None => documents.cluster(&["ca"]),
        };
        Some(CaCertificates {
            talos: certificate(documents.machine(&["ca"])?)?,
            kubernetes: certificate(kubernetes?)?,
        })
    }

    /// Returns the additional CAs that [`MachineConfig::with_cas`] has set, without those of
    /// patches.
    pub fn accepted_cas(&self) -> Vec<CaCertificates> {
        let documents = self.documents();
        let accepted = |section: Option<&ConfigValue>| -> Vec<String> {
            let list = section.and_then(|section| section.at(&[ACCEPTED])?.as_list());
            list.unwrap_or_default()
                .iter()
                .filter_map(marked_certificate)
                .collect()
        };
        let kubernetes = accepted(documents.get(DOCUMENT).or_else(|| documents.cluster(&[])));
        let pairs = accepted(documents.machine(&[])).into_iter().zip(kubernetes);
        pairs
            .map(|(talos, kubernetes)| CaCertificates { talos, kubernetes })
            .collect()
    }

    /// Returns the config with other issuing and additional CAs. Workers get no keys. Accepted CAs
    /// of patches stay.
    #[must_use]
    pub fn with_cas(&self, issuing: &SecretsBundle, accepted: &[CaCertificates]) -> Self {
        let mut documents = self.documents().clone();
        let has_keys = documents.machine_text(&["type"]) == Some(Role::ControlPlane.as_str());
        let has_document = documents.get(DOCUMENT).is_some();
        let talos: Vec<String> = accepted
            .iter()
            .map(|cas| format!("{MARKER}{}", cas.talos))
            .collect();
        let kubernetes: Vec<String> = accepted
            .iter()
            .map(|cas| format!("{MARKER}{}", cas.kubernetes))
            .collect();
        for document in documents
            .all_mut()
            .iter_mut()
            .filter_map(ConfigValue::as_map_mut)
        {
            match document.get("kind").and_then(ConfigValue::as_text) {
                Some(DOCUMENT) => {
                    let ca = &issuing.kubernetes;
                    if has_keys {
                        document.insert(
                            "issuingCA",
                            value!({ "cert": ca.crt.as_str(), "key": ca.key.as_str() }),
                        );
                    } else if let Some(ConfigValue::List(list)) = document.get_mut(ACCEPTED)
                        && let Some(first) = list.first_mut()
                    {
                        *first = ca.crt.as_str().into();
                    }
                    set_accepted(document, kubernetes.iter().map(ConfigValue::text));
                }
                Some(_) => {}
                None => {
                    let cluster =
                        (!has_document).then_some(("cluster", &issuing.kubernetes, &kubernetes));
                    for (name, ca, accepted) in
                        std::iter::once(("machine", &issuing.os, &talos)).chain(cluster)
                    {
                        let Some(section) =
                            document.get_mut(name).and_then(ConfigValue::as_map_mut)
                        else {
                            continue;
                        };
                        section.insert("ca", certificate_and_key(ca, has_keys));
                        set_accepted(
                            section,
                            accepted.iter().map(|pem| value!({ "crt": base64(pem) })),
                        );
                    }
                }
            }
        }
        Self::new(documents)
    }
}

/// Replaces the marked CAs of a section.
fn set_accepted(section: &mut Map, marked: impl Iterator<Item = ConfigValue>) {
    let previous = section
        .get(ACCEPTED)
        .and_then(ConfigValue::as_list)
        .unwrap_or_default();
    let list: Vec<_> = previous
        .iter()
        .filter(|ca| marked_certificate(ca).is_none())
        .cloned()
        .chain(marked)
        .collect();
    if !list.is_empty() {
        section.insert(ACCEPTED, list.into());
    } else if !previous.is_empty() {
        section.remove(ACCEPTED);
    }
}

fn marked_certificate(ca: &ConfigValue) -> Option<String> {
    certificate(ca)?.strip_prefix(MARKER).map(str::to_owned)
}

/// Returns a certificate as PEM. The main document has it as base64 in the field `crt`.
fn certificate(ca: &ConfigValue) -> Option<String> {
    match ca.as_text() {
        Some(pem) => Some(pem.to_owned()),
        None => String::from_utf8(STANDARD.decode(ca.text_at(&["crt"])?).ok()?).ok(),
    }
}
