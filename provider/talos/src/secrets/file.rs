//! Secrets as a file, in the format of `talosctl gen secrets`.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use zeroize::Zeroizing;

use super::{SecretsBundle, SecretsError, text_at};
use crate::pki::{self, CertificateAndKey};
use crate::version::TalosVersion;
use crate::yaml::{self, Node};

/// The buffer's size. It is larger than any file, because a buffer that grows would leave a copy of
/// the secrets in memory.
const CAPACITY: usize = 32 * 1024;

/// Our addition to the format, which `talosctl` ignores.
const SECTION: &str = "inferadb";
/// The key of the file's version. A file without it has version 1.
const VERSION: &str = "version";
const CURRENT_VERSION: &str = "1";
const CONTRACT: &str = "configContract";
const POD_CIDR: &str = "podCidr";
const SERVICE_CIDR: &str = "serviceCidr";
const CA_GENERATION: &str = "caGeneration";

/// What a secrets file says about its cluster. Files of `talosctl` say nothing.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ClusterDetails {
    /// The Talos version whose defaults the machine configs have.
    pub config_contract: Option<TalosVersion>,
    /// CIDR block for pods.
    pub pod_cidr: Option<String>,
    /// CIDR block for services.
    pub service_cidr: Option<String>,
    /// How often the CAs were rotated.
    pub ca_generation: Option<u32>,
}

impl SecretsBundle {
    /// Returns the content of a secrets file.
    pub fn to_file(&self, cluster: &ClusterDetails) -> Zeroizing<String> {
        let encode = |text: &str| Zeroizing::new(STANDARD.encode(text));
        let mut file = Zeroizing::new(String::with_capacity(CAPACITY));
        let mut add = |parts: &[&str]| parts.iter().for_each(|part| file.push_str(part));
        add(&[
            "cluster:\n    id: \"",
            &self.cluster_id,
            "\"\n    secret: \"",
            &self.cluster_secret,
            "\"\n",
        ]);
        add(&[
            "secrets:\n    bootstraptoken: \"",
            &self.bootstrap_token,
            "\"\n",
        ]);
        add(&[
            "    secretboxencryptionsecret: \"",
            &self.secretbox_key,
            "\"\n",
        ]);
        add(&[
            "trustdinfo:\n    token: \"",
            &self.trustd_token,
            "\"\ncerts:\n",
        ]);
        for (name, pair) in [
            ("etcd", &self.etcd),
            ("k8s", &self.kubernetes),
            ("k8saggregator", &self.aggregator),
            ("os", &self.os),
        ] {
            add(&[
                "    ",
                name,
                ":\n        crt: ",
                &encode(&pair.crt),
                "\n        key: ",
                &encode(&pair.key),
                "\n",
            ]);
        }
        add(&[
            "    k8sserviceaccount:\n        key: ",
            &encode(&self.service_account_key),
            "\n",
        ]);
        add(&[SECTION, ":\n"]);
        let contract = cluster.config_contract.as_ref().map(ToString::to_string);
        for (name, value) in [
            (VERSION, &Some(CURRENT_VERSION.to_owned())),
            (CONTRACT, &contract),
            (POD_CIDR, &cluster.pod_cidr),
            (SERVICE_CIDR, &cluster.service_cidr),
            (
                CA_GENERATION,
                &cluster.ca_generation.map(|it| it.to_string()),
            ),
        ] {
            if let Some(value) = value {
                add(&["    ", name, ": \"", value, "\"\n"]);
            }
        }
        file
    }

    /// Reads a secrets file.
    pub fn from_file(file: &[u8]) -> Result<(Self, ClusterDetails), SecretsError> {
        let unreadable = |error: &dyn ToString| SecretsError::UnreadableFile(error.to_string());
        let text = Zeroizing::new(user_files::decode(file).map_err(|error| unreadable(&error))?);
        let documents = yaml::parse(&text).map_err(|error| unreadable(&error))?;
        let file = match documents.as_slice() {
            [] => return Err(SecretsError::Incomplete("content")),
            [file, ..] if file.get("sops").is_some() => return Err(SecretsError::Encrypted),
            [file] => file,
            [_, second, ..] => return Err(SecretsError::SecondDocument(second.line)),
        };
        let detail = |name| text_at(file, &[SECTION, name]).map(|text| text.to_string());
        if let Some(version) = detail(VERSION).filter(|version| version != CURRENT_VERSION) {
            return Err(SecretsError::NewerVersion(version));
        }
        let text = |path: &[&str], what| text_at(file, path).ok_or(SecretsError::Incomplete(what));
        let secrets = Self {
            cluster_id: text(&["cluster", "id"], "cluster ID")?.to_string(),
            cluster_secret: text(&["cluster", "secret"], "cluster secret")?,
            bootstrap_token: text(&["secrets", "bootstraptoken"], "bootstrap token")?,
            secretbox_key: text(
                &["secrets", "secretboxencryptionsecret"],
                "secretbox encryption key",
            )?,
            trustd_token: text(&["trustdinfo", "token"], "machine token")?,
            etcd: pair(file, "etcd", "certificate authority of etcd")?,
            kubernetes: pair(file, "k8s", "certificate authority of Kubernetes")?,
            aggregator: pair(
                file,
                "k8saggregator",
                "certificate authority of the API aggregator",
            )?,
            service_account_key: pem(file, &["certs", "k8sserviceaccount", "key"])
                .ok_or(SecretsError::Incomplete("service account key"))?,
            os: pair(file, "os", "certificate authority of Talos")?,
        };
        let config_contract = match detail(CONTRACT) {
            Some(text) => Some(
                TalosVersion::parse(&text).map_err(|_| SecretsError::UnsupportedContract(text))?,
            ),
            None => None,
        };
        Ok((
            secrets,
            ClusterDetails {
                config_contract,
                pod_cidr: detail(POD_CIDR),
                service_cidr: detail(SERVICE_CIDR),
                ca_generation: detail(CA_GENERATION).and_then(|text| text.parse().ok()),
            },
        ))
    }
}

fn pair(file: &Node, name: &str, what: &'static str) -> Result<CertificateAndKey, SecretsError> {
    let part = |part| pem(file, &["certs", name, part]).ok_or(SecretsError::Incomplete(what));
    let pair = CertificateAndKey {
        crt: part("crt")?.to_string(),
        key: part("key")?,
    };
    pki::check_pair(&pair, what)?;
    Ok(pair)
}

fn pem(file: &Node, path: &[&str]) -> Option<Zeroizing<String>> {
    let decoded = STANDARD.decode(text_at(file, path)?.as_bytes()).ok()?;
    String::from_utf8(decoded).ok().map(Zeroizing::new)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reads_what_it_writes() {
        let secrets = SecretsBundle::generate().expect("secrets");
        let cluster = ClusterDetails {
            config_contract: Some(TalosVersion::parse("v1.12.3").expect("a version")),
            pod_cidr: Some("10.244.0.0/16".to_owned()),
            service_cidr: Some("10.96.0.0/12".to_owned()),
            ca_generation: Some(2),
        };
        let file = secrets.to_file(&cluster);
        assert!(file.len() < CAPACITY);
        let (read, read_cluster) =
            SecretsBundle::from_file(file.as_bytes()).expect("the same secrets");
        assert!(read == secrets);
        assert_eq!(read_cluster, cluster);
        let of_talosctl = file
            .split("inferadb:")
            .next()
            .expect("a file without our addition");
        assert!(
            SecretsBundle::from_file(of_talosctl.as_bytes())
                .is_ok_and(|(_, cluster)| cluster == ClusterDetails::default())
        );
    }

    #[test]
    fn refuses_a_newer_version() {
        let secrets = SecretsBundle::generate().expect("secrets");
        let file = secrets.to_file(&ClusterDetails::default());
        for version in ["version: \"2\"", "version: 2"] {
            let newer = file.replace("version: \"1\"", version);
            let result = SecretsBundle::from_file(newer.as_bytes());
            assert!(matches!(result, Err(SecretsError::NewerVersion(_))));
        }
    }

    #[test]
    fn errors_name_what_is_missing() {
        let message = |file: &str| {
            SecretsBundle::from_file(file.as_bytes())
                .err()
                .map(|error| error.to_string())
        };
        assert_eq!(
            message("cluster:\n  id: a\n").as_deref(),
            Some("the secrets have no cluster secret")
        );
    }
}
