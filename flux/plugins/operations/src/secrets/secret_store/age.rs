//! Keys in the format of age: X25519 keys in Bech32 (c2sp.org/age).

use aws_lc_rs::agreement::{PrivateKey, X25519};
use bech32::{Bech32, Hrp};
use inferadb_terminal::error::{Error, Result};
use zeroize::Zeroizing;

use crate::output::secret::Secret;

const PRIVATE: Hrp = Hrp::parse_unchecked("age-secret-key-");
const PUBLIC: Hrp = Hrp::parse_unchecked("age");

/// Returns the public key and the private key.
pub(crate) fn new_key() -> Result<(String, Secret)> {
    let generate = || {
        let mut bytes = Zeroizing::new([0; 32]);
        aws_lc_rs::rand::fill(bytes.as_mut()).ok()?;
        let private = Secret::from(bech32::encode_upper::<Bech32>(PRIVATE, bytes.as_ref()).ok()?);
        Some((public_key(private.expose())?, private.conceal()))
    };
    generate().ok_or_else(|| Error::new("cannot generate an age key"))
}

/// Returns `None` if the text is no private key.
pub(crate) fn public_key(private: &str) -> Option<String> {
    let (_, bytes) = bech32::decode(private)
        .ok()
        .filter(|(it, _)| *it == PRIVATE)?;
    let key = PrivateKey::from_private_key(&X25519, &Zeroizing::new(bytes)).ok()?;
    bech32::encode::<Bech32>(PUBLIC, key.compute_public_key().ok()?.as_ref()).ok()
}
