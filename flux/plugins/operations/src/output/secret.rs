//! Text that must not be shown.

use std::sync::{Mutex, PoisonError};

use inferadb_terminal::error::Error;
use rand::distr::{Alphanumeric, SampleString as _};
use serde::{Deserialize, Deserializer};
use zeroize::Zeroizing;

static CONCEALED: Mutex<Vec<Secret>> = Mutex::new(Vec::new());

/// A password, key or token. It cannot be printed or serialized by accident, and its memory is
/// wiped.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct Secret(Zeroizing<String>);

impl Secret {
    /// Returns random letters and digits.
    pub fn random(length: usize) -> Self {
        Alphanumeric.sample_string(&mut rand::rng(), length).into()
    }

    /// Returns the value that a user has passed, or `None` if it is empty. A single line loses its
    /// line ending. Several lines are a file, and stay as they are: SSH needs a key's last line break.
    pub(crate) fn from_input(text: &str) -> Result<Option<Self>, Error> {
        if text.contains('\0') {
            return Err(
                Error::new("the value has a NUL byte, which no variable can hold")
                    .next("Save text as UTF-8. Encode other data with `base64`."),
            );
        }
        let is_file = text.trim_end_matches(['\r', '\n']).contains('\n');
        let value = if is_file {
            text
        } else {
            text.trim_suffix('\n').trim_suffix('\r')
        };
        Ok((!value.is_empty()).then(|| Self::from(value.to_owned()).conceal()))
    }

    /// Keeps the text out of the log, even if a server or a program quotes it.
    #[must_use]
    pub(crate) fn conceal(self) -> Self {
        let mut concealed = CONCEALED.lock().unwrap_or_else(PoisonError::into_inner);
        if !concealed.contains(&self) {
            concealed.push(self.clone());
        }
        self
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

impl<'de> Deserialize<'de> for Secret {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        String::deserialize(deserializer).map(|text| Self::from(text).conceal())
    }
}

/// Returns the secrets that this process has parsed, asked for or passed to a program.
pub(crate) fn concealed() -> Vec<Secret> {
    CONCEALED
        .lock()
        .unwrap_or_else(PoisonError::into_inner)
        .clone()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_single_line_loses_its_ending() {
        for (input, value) in [
            (" a \n", " a "),
            ("a\r\n", "a"),
            ("a\r", "a"),
            ("a\r\nb\r\n", "a\r\nb\r\n"),
        ] {
            assert_eq!(Secret::from_input(input).unwrap().unwrap().expose(), value);
        }
        assert!(Secret::from_input("\r\n").unwrap().is_none());
        assert!(Secret::from_input("a\0\n\0").is_err());
    }
}
