//! Encrypts the secrets of clusters in buckets whose cloud would decrypt them for every reader.
//!
//! An encrypted file has [`HEADER`], a random salt, and the content in AES-256-GCM. Each file has
//! its own key, which HKDF-SHA256 derives from the user's key and the salt.

use std::path::PathBuf;

use aws_lc_rs::aead::{AES_256_GCM, Aad, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use aws_lc_rs::hkdf::{HKDF_SHA256, Salt};
use zeroize::Zeroizing;

use crate::{Error, Result};

/// The environment variable with the user's key.
pub const VARIABLE: &str = "INFERADB_ENCRYPTION_KEY";

/// The environment variable with keys that [`VARIABLE`] has had. They only decrypt.
pub const OLD_VARIABLE: &str = "INFERADB_OLD_ENCRYPTION_KEY";

/// The value of [`VARIABLE`] in a job that only plans. Another job has the key, and applies.
pub const WITHHELD: &str = "withheld";

/// The start of the header in every version. The number of the version follows.
const HEADER_START: &[u8] = b"inferadb-encrypted-v";
const HEADER: &[u8] = b"inferadb-encrypted-v1\n";
const SALT_LENGTH: usize = 32;
/// The key is not stretched, so it must not be a password.
const MIN_KEY_LENGTH: usize = 32;

/// Returns the file in which `flux inferadb init` puts a new key.
pub fn key_file() -> Option<PathBuf> {
    Some(std::env::home_dir()?.join(".config/inferadb/encryption-key"))
}

/// Returns whether [`VARIABLE`] says that this run lacks the key on purpose.
pub fn is_withheld() -> bool {
    std::env::var_os(VARIABLE).is_some_and(|value| value == WITHHELD)
}

/// The user's key. Has no `Debug`, because it is secret.
pub struct EncryptionKey(Zeroizing<String>);

impl EncryptionKey {
    /// Returns the key in [`VARIABLE`], or else that in [`key_file`], if there is one.
    ///
    /// # Errors
    ///
    /// If it is too short, not text, or not readable.
    pub fn from_environment() -> Result<Option<Self>> {
        if is_withheld() {
            return Ok(None);
        }
        if let Some(value) = std::env::var_os(VARIABLE).filter(|value| !value.is_empty()) {
            return Self::new(&Zeroizing::new(value.into_string().unwrap_or_default())).map(Some);
        }
        let Some(file) = key_file().filter(|file| file.exists()) else {
            return Ok(None);
        };
        let text = std::fs::read_to_string(&file).map_err(|error| {
            invalid(&format!(
                "It is not set, and `{}` cannot be read: {error}",
                file.display()
            ))
        })?;
        Self::new(&Zeroizing::new(text)).map(Some)
    }

    /// Like [`EncryptionKey::from_environment`], if a key is needed.
    ///
    /// # Errors
    ///
    /// If there is no valid one.
    pub fn required() -> Result<Self> {
        Self::from_environment()?.ok_or_else(|| invalid("It is not set"))
    }

    /// Returns the keys in the value of [`OLD_VARIABLE`]. Commas separate several, but one key can
    /// have commas too.
    fn old(list: &str) -> Vec<Self> {
        let texts = std::iter::once(list).chain(list.split(','));
        texts.filter_map(|text| Self::new(text).ok()).collect()
    }

    fn new(text: &str) -> Result<Self> {
        let text = text.trim();
        if text.len() < MIN_KEY_LENGTH {
            return Err(invalid("It has fewer than 32 characters"));
        }
        Ok(Self(Zeroizing::new(text.to_owned())))
    }

    fn derive(&self, salt: &[u8]) -> Option<LessSafeKey> {
        let extracted = Salt::new(HKDF_SHA256, salt).extract(self.0.as_bytes());
        let key = extracted.expand(&[HEADER], &AES_256_GCM).ok()?;
        Some(LessSafeKey::new(UnboundKey::from(key)))
    }

    /// Returns an encrypted file.
    ///
    /// # Errors
    ///
    /// If the cryptographic library fails.
    pub fn encrypt(&self, content: &[u8]) -> Result<Vec<u8>> {
        let encrypt = || {
            let mut salt = [0; SALT_LENGTH];
            aws_lc_rs::rand::fill(&mut salt).ok()?;
            let mut sealed = Zeroizing::new(content.to_vec());
            let tag = self
                .derive(&salt)?
                .seal_in_place_separate_tag(nonce(), Aad::empty(), &mut sealed)
                .ok()?;
            Some([HEADER, &salt, &sealed, tag.as_ref()].concat())
        };
        encrypt().ok_or_else(|| Error::Failed {
            operation: "encryption",
            object: "the secrets of a cluster".to_owned(),
            message: "the cryptographic library has failed. Try again".to_owned(),
        })
    }

    fn open(&self, body: &[u8]) -> Option<Zeroizing<Vec<u8>>> {
        let (salt, sealed) = body.split_at_checked(SALT_LENGTH)?;
        let mut content = Zeroizing::new(sealed.to_vec());
        let key = self.derive(salt)?;
        let length = key
            .open_in_place(nonce(), Aad::empty(), &mut content)
            .ok()?
            .len();
        content.truncate(length);
        Some(content)
    }
}

/// Returns the nonce. It can be constant, because each derived key encrypts only once.
fn nonce() -> Nonce {
    Nonce::assume_unique_for_key([0; NONCE_LEN])
}

fn invalid(problem: &str) -> Error {
    Error::Settings {
        setting: VARIABLE,
        message: format!(
            "{problem}. This environment variable has the key that encrypts the secrets of \
             clusters in buckets. If you have no key yet, create one with `openssl rand -hex 32`, \
             and keep it in your password manager."
        ),
    }
}

/// Returns whether a file has the format of [`EncryptionKey::encrypt`], in any version.
pub fn is_encrypted(file: &[u8]) -> bool {
    file.starts_with(HEADER_START)
}

/// Returns the content of a file, which need not be encrypted. `object` names it in errors.
///
/// # Errors
///
/// [`Error::Denied`] without a key, [`Error::Settings`] with the wrong one, and
/// [`Error::NewerVersion`] for another header.
pub fn decrypt(file: &[u8], object: &str) -> Result<Zeroizing<Vec<u8>>> {
    let mut keys = Vec::from_iter(EncryptionKey::from_environment()?);
    // Without the current key, a run could read, but would then write plain text.
    if !keys.is_empty() {
        let old = Zeroizing::new(std::env::var(OLD_VARIABLE).unwrap_or_default());
        keys.extend(EncryptionKey::old(&old));
    }
    decrypt_with(&keys, file, object)
}

fn decrypt_with(keys: &[EncryptionKey], file: &[u8], object: &str) -> Result<Zeroizing<Vec<u8>>> {
    let Some(versioned) = file.strip_prefix(HEADER_START) else {
        return Ok(Zeroizing::new(file.to_vec()));
    };
    let body = file.strip_prefix(HEADER).ok_or_else(|| {
        let digits = versioned.iter().copied().take_while(u8::is_ascii_digit);
        Error::NewerVersion {
            object: object.to_owned(),
            version: digits.map(char::from).collect(),
        }
    })?;
    if keys.is_empty() {
        return Err(Error::Denied {
            operation: "decryption",
            object: object.to_owned(),
            message: format!("the environment variable `{VARIABLE}` is not set"),
        });
    }
    let content = keys.iter().find_map(|key| key.open(body));
    content.ok_or_else(|| Error::Settings {
        setting: VARIABLE,
        message: format!(
            "It does not decrypt {object}. Set this environment variable to the key that the \
             cluster was created with. If you have changed the key, put the earlier one into \
             `{OLD_VARIABLE}`. If it is the right key, somebody has changed the object."
        ),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_same_key_decrypts_an_unchanged_file() {
        let key = |letter: &str| EncryptionKey::new(&letter.repeat(32)).unwrap();
        let file = key("a").encrypt(b"private key").unwrap();
        assert!(!String::from_utf8_lossy(&file).contains("private"));
        assert_ne!(file, key("a").encrypt(b"private key").unwrap());
        let content = decrypt_with(&[key("a")], &file, "it").unwrap();
        assert_eq!(*content, b"private key");

        let without_key = decrypt_with(&[], &file, "it");
        assert!(matches!(without_key, Err(Error::Denied { .. })));
        assert!(decrypt_with(&[key("b")], &file, "it").is_err());
        for position in HEADER.len()..file.len() {
            let mut changed = file.clone();
            changed[position] ^= 1;
            assert!(decrypt_with(&[key("a")], &changed, "it").is_err());
            assert!(decrypt_with(&[key("a")], &file[..position], "it").is_err());
        }
    }

    #[test]
    fn each_old_key_decrypts() {
        let [a, b] = ["a", "b"].map(|letter| letter.repeat(32));
        let list = format!("{a}, {b}\n");
        for text in [&a, &b, &list] {
            let file = EncryptionKey::new(text).unwrap().encrypt(b"old").unwrap();
            let content = decrypt_with(&EncryptionKey::old(&list), &file, "it");
            assert_eq!(*content.unwrap(), b"old");
        }
    }

    #[test]
    fn a_newer_version_is_no_plain_text() {
        let file = b"inferadb-encrypted-v2\nsealed";
        assert!(is_encrypted(file));
        let result = decrypt_with(&[], file, "it");
        assert!(matches!(result, Err(Error::NewerVersion { version, .. }) if version == "2"));
    }

    #[test]
    fn a_password_is_no_key() {
        assert!(EncryptionKey::new("correct horse battery staple").is_err());
    }
}
