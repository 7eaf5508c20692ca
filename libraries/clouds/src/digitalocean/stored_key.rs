//! The Spaces key that `flux inferadb bootstrap` has created for the user of this machine.

use std::path::PathBuf;

use zeroize::Zeroizing;

use crate::{Error, Result};

/// The environment variables with a key's ID and secret. They take precedence.
pub const SPACES_VARIABLES: [&str; 2] = ["SPACES_ACCESS_KEY_ID", "SPACES_SECRET_ACCESS_KEY"];

/// A key with full access. Its file is also a shell script that sets [`SPACES_VARIABLES`].
#[derive(Clone)]
pub struct StoredKey {
    /// The ID of the key.
    pub id: String,
    /// The secret of the key.
    pub secret: Zeroizing<String>,
}

impl StoredKey {
    /// Returns the folder with a file for each team.
    pub fn folder() -> Option<PathBuf> {
        Some(std::env::home_dir()?.join(".config/inferadb/spaces-keys"))
    }

    /// Returns the file for a team's UUID.
    pub fn file(team: &str) -> Option<PathBuf> {
        Some(Self::folder()?.join(team.replace(['/', '.'], "_")))
    }

    /// Returns the key of a team, if its file exists. It blocks.
    ///
    /// # Errors
    ///
    /// If the file cannot be read, or has no key.
    pub fn read(team: &str) -> Result<Option<Self>> {
        let Some(file) = Self::file(team).filter(|file| file.exists()) else {
            return Ok(None);
        };
        let invalid = |problem: &dyn std::fmt::Display| Error::MissingCredentials {
            cloud: "DigitalOcean",
            message: format!(
                "Cannot read `{}`: {problem}. Delete the file, and create another key.",
                file.display()
            ),
        };
        let text = Zeroizing::new(std::fs::read_to_string(&file).map_err(|error| invalid(&error))?);
        let [id, secret] = SPACES_VARIABLES.map(|name| {
            let start = format!("export {name}='");
            let mut lines = text.lines();
            let value = lines.find_map(|line| line.strip_circumfix(&start, '\''));
            value.ok_or_else(|| invalid(&format!("it has no `{name}`")))
        });
        Ok(Some(Self {
            id: id?.to_owned(),
            secret: Zeroizing::new(secret?.to_owned()),
        }))
    }

    /// Returns the content of the file.
    pub fn text(&self) -> Zeroizing<String> {
        let [id, secret] = SPACES_VARIABLES;
        Zeroizing::new(format!(
            "export {id}='{}'\nexport {secret}='{}'",
            self.id, *self.secret
        ))
    }
}
