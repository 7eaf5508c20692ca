//! The environment variables without which Terraform cannot manage a cloud's regions.

use clouds::ProviderType;
use clouds::digitalocean::StoredKey;
use clouds::encryption::{self, EncryptionKey};
use inferadb_terminal::error::{Error, Result};

/// The names of a variable, the usual one first, and what it contains.
type Variable = (&'static [&'static str], &'static str);

const OF_DIGITALOCEAN: &[Variable] = &[
    (
        &["DIGITALOCEAN_TOKEN", "DIGITALOCEAN_ACCESS_TOKEN"],
        "your API token",
    ),
    (
        &["TF_VAR_digitalocean_controller_token"],
        "another API token, for the clusters' controllers",
    ),
];

const OF_SPACES: &[Variable] = &[
    (
        &["SPACES_ACCESS_KEY_ID"],
        "a Spaces key with full access. On a terminal and without `--yes`, `bootstrap` offers to create one",
    ),
    (&["SPACES_SECRET_ACCESS_KEY"], "the secret of that key"),
];

/// A key that somebody creates later decrypts nothing.
pub(crate) const KEY_ADVICE: &str =
    "Get the environment's key from a colleague, or from your password manager.";

/// Returns whether the user has an API token for DigitalOcean, and neither variable of Spaces.
pub(crate) fn has_only_token() -> bool {
    unset(&OF_DIGITALOCEAN[..1]).count() == 0 && uses_stored_key()
}

/// Returns whether a [`StoredKey`] takes effect.
pub(crate) fn uses_stored_key() -> bool {
    unset(OF_SPACES).count() == OF_SPACES.len()
}

/// Fails with all that are missing. Terraform and the provider would report one in each run, and
/// some only after they have created something.
pub(crate) fn check(clouds: &[ProviderType], team: Option<&str>) -> Result<()> {
    let mut missing = Vec::new();
    for cloud in ProviderType::ALL.iter().filter(|it| clouds.contains(it)) {
        match cloud {
            // Their credentials have many sources, so only a request can check them.
            ProviderType::Aws | ProviderType::Docker | ProviderType::Gcp | ProviderType::Metal => {}
            ProviderType::DigitalOcean => {
                missing.extend(unset(OF_DIGITALOCEAN));
                let file = team.and_then(StoredKey::file);
                if !(uses_stored_key() && file.is_some_and(|file| file.exists())) {
                    missing.extend(unset(OF_SPACES));
                }
                // The cloud has no secret store for the clusters' keys.
                match EncryptionKey::from_environment() {
                    Ok(Some(_)) => {}
                    Ok(None) => missing.push(format!(
                        "`{}`: the key that encrypts the clusters' secrets. {KEY_ADVICE} Only for a \
                         new environment, create one with `openssl rand -hex 32`",
                        encryption::VARIABLE
                    )),
                    Err(error) => missing.push(error.to_string()),
                }
            }
        }
    }
    if missing.is_empty() {
        return Ok(());
    }
    let list = missing.join("\n  ");
    Err(Error::new(format!("credentials are missing:\n  {list}\n"))
        .next("Set these environment variables, and run the command again."))
}

fn unset(variables: &[Variable]) -> impl Iterator<Item = String> {
    let is_set = |name: &&str| std::env::var_os(name).is_some_and(|value| !value.is_empty());
    variables
        .iter()
        .filter(move |(names, _)| !names.iter().any(is_set))
        .filter_map(|(names, content)| Some(format!("`{}`: {content}", names.first()?)))
}
