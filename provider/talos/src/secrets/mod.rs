//! The secrets of a cluster, like `talosctl gen secrets` creates them.
//!
//! They can also be recovered from the machine config of a control-plane node.

mod file;
mod join_token;

pub use self::file::ClusterDetails;
pub use self::join_token::JoinToken;

use std::io::Read;

use base64::Engine;
use base64::engine::general_purpose::{STANDARD, URL_SAFE};
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use time::OffsetDateTime;
use zeroize::Zeroizing;

use crate::fingerprint::fingerprint;
use crate::pki::{self, CertificateAndKey, KeyKind, PkiError};
use crate::yaml::{self, Node, Value, YamlError};

/// Larger than any uncompressed machine config.
const MAX_CONFIG_BYTES: u64 = 8 * 1024 * 1024;

const TOKEN_CHARACTERS: &[u8; 36] = b"0123456789abcdefghijklmnopqrstuvwxyz";

/// An error while generating or recovering secrets. Never contains secrets.
#[derive(Debug, thiserror::Error)]
pub enum SecretsError {
    /// An error with a key or certificate.
    #[error(transparent)]
    Pki(#[from] PkiError),
    /// The config is not valid gzip, UTF-8 or YAML.
    #[error("the machine config cannot be read: {0}")]
    Unreadable(String),
    /// A file with secrets is not valid UTF-8 or YAML.
    #[error("it cannot be read: {0}")]
    UnreadableFile(String),
    /// A file with secrets is still encrypted.
    #[error("it is encrypted with SOPS")]
    Encrypted,
    /// A file with secrets has another document, which starts in this line.
    #[error("it has a second YAML document in line {0}")]
    SecondDocument(usize),
    /// A file with secrets is for a Talos version that this crate cannot configure.
    #[error("its config contract `{0}` is not supported")]
    UnsupportedContract(String),
    /// A file with secrets has a version that this crate does not know.
    #[error("it has version `{0}`, which needs a newer release of the provider")]
    NewerVersion(String),
    /// A file with secrets is incomplete.
    #[error("the secrets have no {0}")]
    Incomplete(&'static str),
    /// The config is incomplete, or the node is a worker.
    #[error(
        "the machine config has no {0}. Only the config of a control-plane node contains all \
         secrets of the cluster."
    )]
    Missing(&'static str),
}

impl From<YamlError> for SecretsError {
    fn from(error: YamlError) -> Self {
        Self::Unreadable(error.to_string())
    }
}

/// All secrets of a cluster. Has neither `Debug` nor `Display`.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct SecretsBundle {
    /// The cluster ID at the discovery service: 32 random bytes, URL-safe base64.
    pub(crate) cluster_id: String,
    /// The encryption key of discovery data: 32 random bytes, base64.
    pub(crate) cluster_secret: Zeroizing<String>,
    /// The token with which kubelets join Kubernetes (`cluster.token`), like
    /// `abcdef.0123456789abcdef`.
    pub(crate) bootstrap_token: Zeroizing<String>,
    /// The encryption key of Kubernetes secrets in etcd: 32 random bytes, base64.
    pub(crate) secretbox_key: Zeroizing<String>,
    /// The token with which workers get their Talos certificate from trustd (`machine.token`), in
    /// the same format as the bootstrap token.
    pub(crate) trustd_token: Zeroizing<String>,
    /// The CA of etcd (ECDSA).
    pub(crate) etcd: CertificateAndKey,
    /// The CA of Kubernetes (ECDSA).
    pub(crate) kubernetes: CertificateAndKey,
    /// The CA of the Kubernetes API aggregator (ECDSA).
    pub(crate) aggregator: CertificateAndKey,
    /// The signing key of service account tokens (RSA-4096), PEM.
    pub(crate) service_account_key: Zeroizing<String>,
    /// The CA of the Talos API (Ed25519).
    pub(crate) os: CertificateAndKey,
}

/// The certificates of the CAs that a rotation replaces, as PEM.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct CaCertificates {
    /// The CA of the Talos API.
    pub talos: String,
    /// The CA of the Kubernetes API.
    pub kubernetes: String,
}

impl SecretsBundle {
    /// Returns the certificates of the Talos and Kubernetes CAs.
    pub fn ca_certificates(&self) -> CaCertificates {
        CaCertificates {
            talos: self.os.crt.clone(),
            kubernetes: self.kubernetes.crt.clone(),
        }
    }

    /// Returns the same secrets with new Talos and Kubernetes CAs, like `talosctl rotate-ca`.
    pub fn with_new_cas(&self) -> Result<Self, SecretsError> {
        let Self { os, kubernetes, .. } = Self::with_service_account_key(Zeroizing::default())?;
        Ok(Self {
            kubernetes,
            os,
            ..self.clone()
        })
    }

    /// Returns the certificate of the Kubernetes CA as PEM.
    pub fn kubernetes_ca(&self) -> &str {
        &self.kubernetes.crt
    }

    /// Returns the name of each certificate authority, and when it expires.
    pub fn ca_expiries(&self) -> Vec<(&'static str, OffsetDateTime)> {
        let authorities = [
            ("the Kubernetes CA", &self.kubernetes),
            ("the Kubernetes API aggregator CA", &self.aggregator),
            ("the etcd CA", &self.etcd),
            ("the Talos CA", &self.os),
        ];
        authorities
            .into_iter()
            .filter_map(|(name, ca)| Some((name, pki::pem_certificate_expiry(&ca.crt)?)))
            .collect()
    }

    /// Generates new secrets. Their format is the same for all supported Talos versions.
    ///
    /// Blocks for up to several seconds to generate the RSA key.
    pub fn generate() -> Result<Self, SecretsError> {
        Self::with_service_account_key(pki::generate_service_account_key()?)
    }

    /// Generates secrets within milliseconds, to check configs and their size. No cluster can use
    /// them: instead of the RSA key, they have random bytes of the same length.
    pub fn placeholder() -> Result<Self, SecretsError> {
        Self::with_service_account_key(pki::placeholder_service_account_key()?)
    }

    /// Returns the secrets for the temporary config of a node, which anybody may read. They are
    /// random, except for the Talos CA: that is the same in each call for this cluster and node,
    /// so that a later run recognizes the node. It cannot sign a client certificate.
    pub fn temporary(&self, node: &str) -> Result<Self, SecretsError> {
        // No rotation changes this key, and no worker has it.
        let seed = Sha256::new()
            .chain_update(b"temporary Talos CA\n")
            .chain_update(self.secretbox_key.as_bytes())
            .chain_update(b"\n")
            .chain_update(node)
            .finalize();
        // Talos takes an ECDSA key too, which needs no seconds to generate.
        let signer = pki::generate_ca(KeyKind::EcdsaP256, None, OffsetDateTime::now_utc())?;
        Ok(Self {
            os: pki::server_ca(&seed.into())?,
            ..Self::with_service_account_key(signer.key)?
        })
    }

    fn with_service_account_key(
        service_account_key: Zeroizing<String>,
    ) -> Result<Self, SecretsError> {
        // A node whose clock is behind would refuse CAs that are valid only from now.
        let now = OffsetDateTime::now_utc() - pki::CLOCK_SKEW;
        Ok(Self {
            cluster_id: URL_SAFE.encode(pki::random::<32>()?),
            cluster_secret: Zeroizing::new(STANDARD.encode(Zeroizing::new(pki::random::<32>()?))),
            bootstrap_token: token()?,
            secretbox_key: Zeroizing::new(STANDARD.encode(Zeroizing::new(pki::random::<32>()?))),
            trustd_token: token()?,
            etcd: pki::generate_ca(KeyKind::EcdsaP256, Some("etcd"), now)?,
            kubernetes: pki::generate_ca(KeyKind::EcdsaP256, Some("kubernetes"), now)?,
            // Talos gives this CA an empty subject.
            aggregator: pki::generate_ca(KeyKind::EcdsaP256, None, now)?,
            service_account_key,
            os: pki::generate_ca(KeyKind::Ed25519, Some("talos"), now)?,
        })
    }

    /// Recovers the secrets from the machine config of a control-plane node: YAML, optionally
    /// gzipped.
    pub fn from_machine_config(config: &[u8]) -> Result<Self, SecretsError> {
        let text = decompress(config)?;
        let documents = yaml::parse(&text)?;
        let secrets = ConfigSecrets(&documents);
        let bundle = Self {
            cluster_id: secrets
                .main(&["cluster", "id"])
                .or_else(|| secrets.separate("DiscoveryIdentityConfig", &["clusterID"]))
                .ok_or(SecretsError::Missing("cluster ID"))?
                .to_string(),
            cluster_secret: secrets
                .main(&["cluster", "secret"])
                .or_else(|| secrets.separate("DiscoveryIdentityConfig", &["clusterSecret"]))
                .ok_or(SecretsError::Missing("cluster secret"))?,
            bootstrap_token: secrets
                .main(&["cluster", "token"])
                .ok_or(SecretsError::Missing("bootstrap token"))?,
            secretbox_key: secrets
                .main(&["cluster", "secretboxEncryptionSecret"])
                .or_else(|| secrets.secretbox())
                .ok_or(SecretsError::Missing("secretbox encryption key"))?,
            trustd_token: secrets
                .main(&["machine", "token"])
                .ok_or(SecretsError::Missing("machine token"))?,
            etcd: secrets
                .pair(&["cluster", "etcd", "ca"])
                .ok_or(SecretsError::Missing("certificate authority of etcd"))?,
            kubernetes: secrets
                .pair(&["cluster", "ca"])
                .or_else(|| secrets.separate_pair("KubeAPIServerCAConfig"))
                .ok_or(SecretsError::Missing("certificate authority of Kubernetes"))?,
            aggregator: secrets
                .pair(&["cluster", "aggregatorCA"])
                .or_else(|| secrets.separate_pair("KubeAggregatorCAConfig"))
                .ok_or(SecretsError::Missing(
                    "certificate authority of the API aggregator",
                ))?,
            service_account_key: secrets
                .base64(&["cluster", "serviceAccount", "key"])
                .or_else(|| secrets.separate("KubeServiceAccountConfig", &["issuer", "privateKey"]))
                .ok_or(SecretsError::Missing("service account key"))?,
            os: secrets
                .pair(&["machine", "ca"])
                .ok_or(SecretsError::Missing("certificate authority of Talos"))?,
        };
        for (pair, what) in [
            (&bundle.etcd, "certificate authority of etcd"),
            (&bundle.kubernetes, "certificate authority of Kubernetes"),
            (
                &bundle.aggregator,
                "certificate authority of the API aggregator",
            ),
            (&bundle.os, "certificate authority of Talos"),
        ] {
            pki::check_pair(pair, what)?;
        }
        Ok(bundle)
    }

    /// Returns 16 hexadecimal digits that identify the secrets. They are a digest that includes
    /// an RSA key, which nobody can guess, so they can be public. The key of each CA belongs to its
    /// certificate.
    pub fn fingerprint(&self) -> String {
        let mut hash = Sha256::new();
        for pair in [&self.os, &self.kubernetes, &self.etcd, &self.aggregator] {
            hash.update(pair.crt.as_bytes());
        }
        for text in [
            self.service_account_key.trim(),
            &self.cluster_id,
            &self.cluster_secret,
            &self.bootstrap_token,
            &self.secretbox_key,
            &self.trustd_token,
        ] {
            hash.update(text.as_bytes());
            hash.update(b"\n");
        }
        fingerprint(&hash.finalize())
    }

    /// Returns whether a text contains one of the secrets in any encoding.
    pub fn appears_in(&self, text: &str) -> bool {
        self.secret_strings()
            .iter()
            .any(|secret| text.contains(secret.as_str()))
    }

    /// Returns every secret in each encoding in which it could leak: plain, base64, and lines of
    /// PEM keys.
    #[doc(hidden)]
    pub fn secret_strings(&self) -> Vec<Zeroizing<String>> {
        let mut strings = Vec::new();
        for text in [
            &self.cluster_secret,
            &self.bootstrap_token,
            &self.secretbox_key,
            &self.trustd_token,
        ] {
            strings.push(text.clone());
            strings.push(Zeroizing::new(STANDARD.encode(text.as_bytes())));
        }
        let of_workers = self.worker_join_token();
        strings.push(Zeroizing::new(of_workers.secret().to_owned()));
        for pem in [
            &self.etcd.key,
            &self.kubernetes.key,
            &self.aggregator.key,
            &self.service_account_key,
            &self.os.key,
        ] {
            strings.push(pem.clone());
            strings.push(Zeroizing::new(STANDARD.encode(pem.as_bytes())));
            let body: Vec<_> = pem
                .lines()
                .filter(|line| !line.starts_with("-----"))
                .collect();
            strings.push(Zeroizing::new(body.concat()));
            // Leave out the last line if it is short enough to occur elsewhere.
            strings.extend(
                body.iter()
                    .filter(|line| line.len() >= 32)
                    .map(|line| Zeroizing::new((*line).to_owned())),
            );
        }
        strings
    }
}

/// Generates a token in the format of kubeadm: 6 and 16 characters of `0-9a-z`.
fn token() -> Result<Zeroizing<String>, PkiError> {
    let mut token = Zeroizing::new(String::with_capacity(23));
    while token.len() < 23 {
        if token.len() == 6 {
            token.push('.');
        }
        let [byte] = pki::random::<1>()?;
        // 252 is the largest multiple of 36 in a byte. Higher values would make the first
        // characters more likely.
        if byte < 252 {
            token.push(char::from(TOKEN_CHARACTERS[usize::from(byte % 36)]));
        }
    }
    Ok(token)
}

fn decompress(config: &[u8]) -> Result<Zeroizing<String>, SecretsError> {
    let unreadable = |reason: &dyn std::fmt::Display| SecretsError::Unreadable(reason.to_string());
    let mut bytes = Zeroizing::new(Vec::new());
    if config.starts_with(&[0x1f, 0x8b]) {
        flate2::read::GzDecoder::new(config)
            .take(MAX_CONFIG_BYTES)
            .read_to_end(&mut bytes)
            .map_err(|error| unreadable(&error))?;
    } else {
        bytes.extend_from_slice(config);
    }
    std::str::from_utf8(&bytes)
        .map(|text| Zeroizing::new(text.to_owned()))
        .map_err(|_| unreadable(&"it is not UTF-8"))
}

/// Finds secrets in the documents of a config, without a schema.
struct ConfigSecrets<'n>(&'n [Node]);

impl ConfigSecrets<'_> {
    /// Returns a string from the main document.
    fn main(&self, path: &[&str]) -> Option<Zeroizing<String>> {
        self.0
            .iter()
            .filter(|document| document.get("kind").is_none())
            .find_map(|document| text_at(document, path))
    }

    /// Returns a string from the document of a kind.
    fn separate(&self, kind: &str, path: &[&str]) -> Option<Zeroizing<String>> {
        text_at(self.document(kind)?, path)
    }

    fn document(&self, kind: &str) -> Option<&Node> {
        self.0
            .iter()
            .find(|document| document.get("kind").and_then(Node::scalar) == Some(kind))
    }

    /// Returns a base64-decoded string from the main document.
    fn base64(&self, path: &[&str]) -> Option<Zeroizing<String>> {
        let decoded = STANDARD.decode(self.main(path)?.as_bytes()).ok()?;
        String::from_utf8(decoded).ok().map(Zeroizing::new)
    }

    fn pair(&self, path: &[&str]) -> Option<CertificateAndKey> {
        let part = |name| self.base64(&[path, &[name]].concat());
        Some(CertificateAndKey {
            crt: part("crt")?.to_string(),
            key: part("key")?,
        })
    }

    fn separate_pair(&self, kind: &str) -> Option<CertificateAndKey> {
        Some(CertificateAndKey {
            crt: self.separate(kind, &["issuingCA", "cert"])?.to_string(),
            key: self.separate(kind, &["issuingCA", "key"])?,
        })
    }

    /// Returns the key with which Kubernetes encrypts secrets, from the document that contains it
    /// since v1.14.
    fn secretbox(&self) -> Option<Zeroizing<String>> {
        let resources = list(
            self.document("KubeEtcdEncryptionConfig")?
                .get("config")?
                .get("resources")?,
        )?;
        resources
            .iter()
            .filter(|resource| {
                resource
                    .get("resources")
                    .and_then(list)
                    .is_some_and(|names| names.iter().any(|name| name.scalar() == Some("secrets")))
            })
            .find_map(|resource| {
                let provider = list(resource.get("providers")?)?.first()?;
                let key = list(provider.get("secretbox")?.get("keys")?)?.first()?;
                text_at(key, &["secret"])
            })
    }
}

fn list(node: &Node) -> Option<&[Node]> {
    match &node.value {
        Value::List(items) => Some(items),
        _ => None,
    }
}

/// Returns a string that is set and not empty.
fn text_at(node: &Node, path: &[&str]) -> Option<Zeroizing<String>> {
    path.iter()
        .try_fold(node, |node, key| node.get(key))?
        .scalar()
        .filter(|text| !text.is_empty())
        .map(|text| Zeroizing::new(text.to_owned()))
}
