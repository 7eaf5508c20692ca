//! A GnuPG key in a home directory of its own.

use std::fs;
use std::path::PathBuf;
use std::process::Command;

use tempfile::TempDir;
use test_support::repository;

use super::fixture::Fixture;
use crate::task::succeeds;

pub(super) struct SigningKey(TempDir);

impl SigningKey {
    pub(super) fn generate(algorithm: &str) -> Self {
        let key = Self(tempfile::tempdir().unwrap());
        let options = ["--quick-generate-key", "a@example.com", algorithm, "sign"];
        succeeds(key.gpg().args(["--passphrase", ""]).args(options));
        let public = succeeds(key.gpg().args(["--armor", "--export"]));
        fs::write(key.public(), public).unwrap();
        key
    }

    pub(super) fn gpg(&self) -> Command {
        let mut gpg = Command::new("gpg");
        gpg.arg("--batch").env("GNUPGHOME", self.0.path());
        gpg
    }

    /// Returns the file with the public key.
    pub(super) fn public(&self) -> PathBuf {
        self.0.path().join("public.asc")
    }

    /// Returns the command that signs the fixture's release.
    pub(super) fn sign(&self, fixture: &Fixture) -> Command {
        let mut script = Command::new(repository().join("scripts/sign-release.sh"));
        script.args([fixture.path("release"), self.public()]);
        script.env("GNUPGHOME", self.0.path());
        script
    }
}

/// Stops the agent that gpg starts.
impl Drop for SigningKey {
    fn drop(&mut self) {
        let _ = Command::new("gpgconf")
            .args(["--kill", "gpg-agent"])
            .env("GNUPGHOME", self.0.path())
            .status();
    }
}
