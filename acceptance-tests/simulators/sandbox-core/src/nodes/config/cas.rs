//! The CAs that a node accepts: the issuing one and those in `acceptedCAs`
//! (`controllers/secrets/root.go` of Talos).

use std::hash::{DefaultHasher, Hash, Hasher};

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use rustls_pki_types::CertificateDer;
use rustls_pki_types::pem::PemObject;
use serde_json::Value;

use super::{Authority, MachineConfig};

/// The CAs of one API.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Cas {
    pub(crate) issuing: Option<CertificateDer<'static>>,
    /// Includes the issuing CA.
    pub(crate) accepted: Vec<CertificateDer<'static>>,
}

impl Cas {
    fn new(issuing: Option<Authority>, accepted: Option<&Value>) -> Self {
        let issuing = issuing.and_then(|authority| {
            CertificateDer::from_pem_slice(authority.certificate.as_bytes()).ok()
        });
        let accepted = accepted
            .and_then(Value::as_array)
            .into_iter()
            .flatten()
            .filter_map(|ca| match ca.as_str() {
                Some(pem) => CertificateDer::from_pem_slice(pem.as_bytes()).ok(),
                None => {
                    CertificateDer::from_pem_slice(&STANDARD.decode(ca["crt"].as_str()?).ok()?).ok()
                }
            });
        Self {
            accepted: issuing.iter().cloned().chain(accepted).collect(),
            issuing,
        }
    }

    /// Whether the certificates that another node issues are accepted.
    pub(crate) fn trusts(&self, other: &Self) -> bool {
        other
            .issuing
            .as_ref()
            .is_some_and(|ca| self.accepted.contains(ca))
    }

    /// Returns a number that changes with the CAs.
    pub(crate) fn version(&self) -> u64 {
        let mut hasher = DefaultHasher::new();
        self.hash(&mut hasher);
        hasher.finish()
    }
}

impl MachineConfig {
    pub(crate) fn talos_cas(&self) -> Cas {
        Cas::new(self.talos_authority(), self.at(&["machine", "acceptedCAs"]))
    }

    pub(crate) fn kubernetes_cas(&self) -> &Cas {
        self.kubernetes_cas.get_or_init(|| {
            let separate = self
                .document("KubeAPIServerCAConfig")
                .and_then(|document| document.get("acceptedCAs"));
            Cas::new(
                self.kubernetes_authority(),
                separate.or_else(|| self.at(&["cluster", "acceptedCAs"])),
            )
        })
    }
}
