//! The keys of the store, and where their values come from. The table in `flux/README.md` lists who
//! reads them.

use generated_keys::Kind;
use inferadb_terminal::error::{Error, Result};

use super::values::Properties;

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
    let kinds: &[(&str, Kind)] = match key {
        "foundationdb-ca" => &[("certificate", Kind::CaCertificate), ("key", Kind::CaKey)],
        "engine" => &[("private_key", Kind::Ed25519)],
        "control" => &[("private_key", Kind::Ed25519), ("master_key", Kind::Random)],
        _ => &[],
    };
    let values = generated_keys::generate(key, kinds.iter().copied())
        .map_err(|error| Error::new(format!("cannot generate `{key}`: {error}")))?;
    let values = values.into_iter();
    Ok(values
        .map(|(name, value)| (name, value.as_str().to_owned().into()))
        .collect())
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
