//! The secrets in requests and answers.

use serde::{Deserialize, Serialize};
use zeroize::Zeroizing;

/// Text whose memory is wiped. It has no `Debug`.
#[derive(Deserialize, Serialize)]
#[serde(transparent)]
pub struct SecretText(Zeroizing<String>);

impl SecretText {
    /// Returns the text.
    pub fn expose(&self) -> &str {
        &self.0
    }
}

impl From<Zeroizing<String>> for SecretText {
    fn from(text: Zeroizing<String>) -> Self {
        Self(text)
    }
}

impl From<String> for SecretText {
    fn from(text: String) -> Self {
        Self(text.into())
    }
}

/// A key for buckets. The cloud shows its secret only once.
#[derive(Deserialize, Serialize)]
pub struct NewKey {
    /// The ID that requests carry.
    pub id: String,
    /// What signs them.
    pub secret: SecretText,
}
