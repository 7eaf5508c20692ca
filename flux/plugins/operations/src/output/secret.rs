//! Text that must not be shown.

use std::path::Path;
use std::sync::{Mutex, PoisonError};

use inferadb_terminal::error::Error;
use rand::distr::{Alphanumeric, SampleString as _};
use serde::{Deserialize, Deserializer};
use tokio::io::AsyncWriteExt as _;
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

    /// Writes the text as the line of a new file that only the user can read.
    pub(crate) async fn write_new(&self, file: &Path) -> Result<(), Error> {
        let write = async {
            let mut folders = tokio::fs::DirBuilder::new();
            let folders = folders.recursive(true).mode(0o700);
            folders.create(file.parent().unwrap_or(file)).await?;
            let mut options = tokio::fs::File::options();
            let options = options.write(true).create_new(true).mode(0o600);
            let mut output = options.open(file).await?;
            output.write_all(self.expose().as_bytes()).await?;
            output.write_all(b"\n").await?;
            output.sync_all().await
        };
        let written = write.await;
        written.map_err(|error| Error::file("write", file, error))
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
