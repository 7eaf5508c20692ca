//! The folder with the files that a running sandbox provides for shells and Terraform.

use std::fs;
use std::io;
use std::path::PathBuf;

use sandbox::cli_config::{self, Error};
use tempfile::TempDir;

/// Deletes its files when dropped.
pub(crate) struct StateFolder {
    path: PathBuf,
    /// Deletes the folder too, unless the user chose it.
    _temporary: Option<TempDir>,
}

impl Drop for StateFolder {
    fn drop(&mut self) {
        let _ = fs::remove_file(self.script());
        let _ = fs::remove_file(self.path.join("cli.tfrc"));
        let _ = fs::remove_dir_all(self.path.join("mirror"));
    }
}

impl StateFolder {
    /// Opens the chosen folder, or a temporary one. Deletes the script of an earlier sandbox that
    /// was killed.
    pub(crate) fn open(path: Option<PathBuf>) -> io::Result<Self> {
        let (path, temporary) = if let Some(path) = path {
            if !path.is_dir() {
                fs::create_dir(&path)?;
            }
            (std::path::absolute(path)?, None)
        } else {
            let temporary = tempfile::Builder::new()
                .prefix("inferadb-sandbox-")
                .tempdir()?;
            (temporary.path().to_owned(), Some(temporary))
        };
        let folder = Self {
            path,
            _temporary: temporary,
        };
        match fs::remove_file(folder.script()) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
            _ => Ok(folder),
        }
    }

    /// Path of the script that sets the variables.
    pub(crate) fn script(&self) -> PathBuf {
        self.path.join("env.sh")
    }

    /// Writes a Terraform CLI configuration that uses the provider next to this program. Returns
    /// the variables that select both, or none if the provider is not built.
    pub(crate) fn configure_terraform(&self) -> Result<Vec<(String, String)>, Error> {
        let provider = match cli_config::provider() {
            Err(Error::NoProvider(_)) => return Ok(Vec::new()),
            provider => provider?,
        };
        let config = cli_config::with_other_providers(&self.path)?;
        let variables = [
            ("INFERADB_PROVIDER", provider),
            ("TF_CLI_CONFIG_FILE", config),
        ];
        Ok(variables
            .map(|(name, path)| (name.to_owned(), path.display().to_string()))
            .into())
    }

    /// Writes the script in one step, because other programs wait for it.
    pub(crate) fn write_script(&self, env: &[(String, String)]) -> io::Result<()> {
        let draft = self.path.join("env.sh.new");
        fs::write(&draft, script(env))?;
        fs::rename(&draft, self.script())
    }
}

fn script(env: &[(String, String)]) -> String {
    let exports = env.iter().map(|(name, value)| export(name, value));
    format!(
        "# Source this file to use the sandbox in a shell.\n{}",
        exports.collect::<String>()
    )
}

fn export(name: &str, value: &str) -> String {
    let plain = |letter: char| letter.is_ascii_alphanumeric() || "_./:=,+@%-".contains(letter);
    if !value.is_empty() && value.chars().all(plain) {
        format!("export {name}={value}\n")
    } else {
        format!("export {name}='{}'\n", value.replace('\'', r"'\''"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn quotes_values_for_the_shell() {
        assert_eq!(
            export("A", "http://127.0.0.1:1"),
            "export A=http://127.0.0.1:1\n"
        );
        assert_eq!(export("A", "it's here"), "export A='it'\\''s here'\n");
        assert_eq!(export("A", ""), "export A=''\n");
    }
}
