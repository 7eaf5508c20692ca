//! The user's own keys, which an environment on DigitalOcean needs. Only a run on a terminal
//! generates them, because somebody must keep a copy.

use std::path::{Path, PathBuf};

use clouds::encryption::{self, EncryptionKey};
use inferadb_terminal::error::{Error, Result};
use inferadb_terminal::output::print_message;
use inferadb_terminal::process::path_from_env;
use zeroize::Zeroizing;

use crate::clients::process::blocking;
use crate::output::prompt;
use crate::output::secret::Secret;
use crate::secrets::key_file;
use crate::secrets::secret_store::age;

/// Returns the public key of the user's first age key. Generates one if there is none.
pub(super) async fn own_recipient() -> Result<String> {
    let file = age_file().ok_or_else(no_home)?;
    match tokio::fs::read_to_string(&file).await.map(Secret::from) {
        Ok(text) => text
            .expose()
            .lines()
            .find_map(age::public_key)
            .ok_or_else(|| {
                Error::new(format!("`{}` has no X25519 key", file.display()))
                    .next("Pass `--secret-recipients`.")
            }),
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => {
            let (public, private) = age::new_key()?;
            store(&file, &private, "age key", "the secrets in Git").await?;
            Ok(public)
        }
        Err(error) => Err(Error::file("read", &file, error)),
    }
}

/// Generates the encryption key, unless the user has one.
pub(super) async fn ensure_encryption_key() -> Result<()> {
    // `bootstrap` explains an invalid key.
    if !blocking(|| Ok(matches!(EncryptionKey::from_environment(), Ok(None)))).await? {
        return Ok(());
    }
    let file = encryption::key_file().ok_or_else(no_home)?;
    let key = Secret::from(hex::encode(Zeroizing::new(rand::random::<[u8; 32]>())));
    store(
        &file,
        &key.conceal(),
        "encryption key",
        "the CAs of the clusters",
    )
    .await
}

/// Returns where SOPS looks for age keys.
fn age_file() -> Option<PathBuf> {
    let default = if cfg!(target_os = "macos") {
        "Library/Application Support"
    } else {
        ".config"
    };
    let folder =
        path_from_env("XDG_CONFIG_HOME").or_else(|| Some(std::env::home_dir()?.join(default)));
    path_from_env("SOPS_AGE_KEY_FILE").or_else(|| Some(folder?.join("sops/age/keys.txt")))
}

fn no_home() -> Error {
    Error::new("cannot find your home folder").next("Set `HOME`.")
}

/// Writes a new file that only the user can read, and waits until the user has a copy.
async fn store(file: &Path, key: &Secret, name: &str, protected: &str) -> Result<()> {
    key_file::create(file, key).await?;
    print_message(&format!(
        "Your new {name} is in `{}`. Without this key, nobody can read {protected}.",
        file.display()
    ));
    while !prompt::ask_yes_or_no("Have you copied the key to your password manager?").await? {}
    Ok(())
}
