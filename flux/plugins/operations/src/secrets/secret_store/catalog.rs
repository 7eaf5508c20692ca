//! The keys of the store, and where their values come from. The table in `flux/README.md` lists who
//! reads them.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use inferadb_terminal::error::{Error, Result};
use rcgen::{
    BasicConstraints, CertificateParams, DistinguishedName, DnType, IsCa, KeyPair, KeyUsagePurpose,
};
use time::{Duration, OffsetDateTime};
use zeroize::Zeroizing;

use super::values::Properties;
use crate::output::secret::Secret;

/// A key of the store.
#[derive(Debug)]
pub struct Entry {
    /// The name that an `ExternalSecret` uses.
    pub key: &'static str,
    /// What it is, as a noun phrase.
    pub description: &'static str,
    /// The properties that [`generate`] returns.
    pub generated: &'static [&'static str],
    /// The properties that come from the user.
    pub asked: &'static [&'static str],
}

const fn asked(
    key: &'static str,
    asked: &'static [&'static str],
    description: &'static str,
) -> Entry {
    Entry {
        key,
        description,
        generated: &[],
        asked,
    }
}

/// All keys.
pub static SECRETS: &[Entry] = &[
    Entry {
        key: "foundationdb-ca",
        description: "CA of FoundationDB",
        generated: &["certificate", "key"],
        asked: &[],
    },
    Entry {
        key: "engine",
        description: "signing key of the engine",
        generated: &["private_key"],
        asked: &[],
    },
    Entry {
        key: "control",
        description: "keys and SMTP account of control",
        generated: &["private_key", "master_key"],
        asked: &["smtp_host", "smtp_username", "smtp_password"],
    },
    asked(
        "tailscale-router",
        &["client_secret"],
        "Tailscale OAuth client of the subnet routers",
    ),
    asked(
        "tailscale",
        &["client_id", "client_secret"],
        "OAuth client of the Tailscale operator",
    ),
    asked(
        "fdb-dr",
        &["tailscale_client_secret"],
        "Tailscale OAuth client of the DR agents",
    ),
    asked(
        "dns",
        &["token"],
        "DigitalOcean token with which cert-manager changes DNS records",
    ),
    asked(
        "registry",
        &["username", "password"],
        "account that pulls the images",
    ),
    asked("slack", &["token"], "token of the Slack bot"),
    asked("pagerduty", &["routing_key"], "routing key of PagerDuty"),
    asked("email", &["password"], "SMTP account that sends pages"),
    asked("webhook", &["url"], "URL that gets pages"),
    asked("heartbeat", &["url"], "URL that expects heartbeats"),
    asked("tailnet", &["dns_name"], "DNS name of the tailnet"),
];

/// Returns new values for the generated properties of a key.
pub fn generate(key: &str) -> Result<Properties> {
    let properties = match key {
        "foundationdb-ca" => {
            let (certificate, key) =
                authority().map_err(|error| Error::new(format!("cannot create a CA: {error}")))?;
            vec![("certificate", certificate), ("key", key)]
        }
        "engine" => vec![("private_key", signing_key())],
        "control" => vec![
            ("private_key", signing_key()),
            (
                "master_key",
                STANDARD.encode(random_key().as_slice()).into(),
            ),
        ],
        _ => Vec::new(),
    };
    Ok(properties
        .into_iter()
        .map(|(name, value)| (name.to_owned(), value))
        .collect())
}

fn random_key() -> Zeroizing<[u8; 32]> {
    Zeroizing::new(rand::random())
}

/// Returns an Ed25519 key as OpenSSL writes it (RFC 8410, section 10.3). rcgen writes version 2 of
/// PKCS #8, which not every parser reads.
fn signing_key() -> Secret {
    const HEADER: [u8; 16] = [
        0x30, 0x2e, 0x02, 0x01, 0x00, 0x30, 0x05, 0x06, 0x03, 0x2b, 0x65, 0x70, 0x04, 0x22, 0x04,
        0x20,
    ];
    let der = Zeroizing::new([HEADER.as_slice(), random_key().as_slice()].concat());
    let text = Zeroizing::new(STANDARD.encode(der.as_slice()));
    format!(
        "-----BEGIN PRIVATE KEY-----\n{}\n-----END PRIVATE KEY-----\n",
        text.as_str()
    )
    .into()
}

/// Returns a certificate for ten years, and its key. Each has its own name, so that two can be
/// trusted during a rotation.
fn authority() -> std::result::Result<(Secret, Secret), rcgen::Error> {
    let key = KeyPair::generate()?;
    let now = OffsetDateTime::now_utc();
    let mut params = CertificateParams::default();
    params.distinguished_name = DistinguishedName::new();
    params.distinguished_name.push(
        DnType::CommonName,
        format!("foundationdb-ca-{:08x}", rand::random::<u32>()),
    );
    params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    params.key_usages = vec![KeyUsagePurpose::KeyCertSign];
    params.not_before = now - Duration::hours(1);
    params.not_after = now + Duration::days(3650);
    Ok((
        params.self_signed(&key)?.pem().into(),
        key.serialize_pem().into(),
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn generates_new_values_for_the_listed_properties() {
        for entry in SECRETS {
            let first = generate(entry.key).unwrap();
            let second = generate(entry.key).unwrap();
            assert_eq!(first.len(), entry.generated.len(), "{}", entry.key);
            assert!(
                entry
                    .generated
                    .iter()
                    .all(|name| first[*name] != second[*name]),
                "{}",
                entry.key
            );
        }
    }

    #[test]
    fn signing_keys_are_ed25519() {
        assert_eq!(
            KeyPair::from_pem(signing_key().expose())
                .unwrap()
                .algorithm(),
            &rcgen::PKCS_ED25519
        );
    }

    #[test]
    fn has_every_property_that_the_tree_reads() {
        let page = include_str!("../../../../../README.md");
        let cells = regex::Regex::new(r"key `([a-z-]+)` of the store:([^|]*)").unwrap();
        let documented: Vec<[&str; 2]> = cells
            .captures_iter(page)
            .map(|cell| cell.extract().1)
            .collect();
        assert!(documented.len() > 5);
        for [key, properties] in documented {
            let entry = SECRETS.iter().find(|entry| entry.key == key).unwrap();
            for property in properties.split('`').skip(1).step_by(2) {
                assert!(
                    entry.generated.contains(&property) || entry.asked.contains(&property),
                    "{key}: {property}"
                );
            }
        }
    }
}
