//! Text that must not be shown.

use rand::distr::{Alphanumeric, SampleString as _};
use serde::Deserialize;
use zeroize::Zeroizing;

/// A password, key or token. It cannot be printed or serialized by accident, and its memory is
/// wiped.
#[derive(Clone, Default, Deserialize, PartialEq, Eq)]
#[serde(transparent)]
pub struct Secret(Zeroizing<String>);

impl Secret {
    /// Returns random letters and digits.
    pub fn random(length: usize) -> Self {
        Alphanumeric.sample_string(&mut rand::rng(), length).into()
    }

    /// Returns the text.
    pub fn expose(&self) -> &str {
        &self.0
    }
}

impl From<String> for Secret {
    fn from(text: String) -> Self {
        Self(Zeroizing::new(text))
    }
}
