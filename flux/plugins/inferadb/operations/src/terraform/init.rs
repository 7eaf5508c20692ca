//! `terraform init`, with the provider that belongs to this plugin.

use std::io::ErrorKind;
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;

use inferadb_terminal::error::{Error, Result};
use tokio::fs;

use super::Terraform;
use super::lock_file::{self, ADDRESS, VERSION};

/// Terraform and OpenTofu look for providers in this folder of a root module, without any CLI
/// configuration.
const MIRROR: &str = "terraform.d/plugins";
/// What `make install` gives Terraform too, so that both have the same checksum (ADR 0120).
const LAUNCHER: &str = include_str!("../../../../../../provider/package/launcher.sh");

impl Terraform {
    /// Installs modules and providers, and writes the lock file. Without `has_backend`, it needs no
    /// credentials.
    pub(crate) async fn init(&self, has_backend: bool) -> Result<()> {
        self.unlock_earlier_version().await?;
        let mirror = self.folder.join(MIRROR);
        write_package(&mirror)
            .await
            .map_err(|error| Error::file("write", &mirror, error))?;
        self.command("init")
            .args([
                "-input=false",
                "-no-color",
                &format!("-backend={has_backend}"),
            ])
            .output()
            .await
            .map(drop)
    }

    async fn unlock_earlier_version(&self) -> Result<()> {
        let path = self.folder.join(lock_file::NAME);
        let text = match fs::read_to_string(&path).await {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(()),
            result => result.map_err(|error| Error::file("read", &path, error))?,
        };
        if let Some(text) = lock_file::without_earlier_version(&text)? {
            fs::write(&path, text)
                .await
                .map_err(|error| Error::file("write", &path, error))?;
        }
        Ok(())
    }
}

async fn write_package(mirror: &Path) -> std::io::Result<()> {
    let system = std::env::consts::OS.replace("macos", "darwin");
    let processor = std::env::consts::ARCH
        .replace("x86_64", "amd64")
        .replace("aarch64", "arm64");
    let package = mirror.join(format!("{ADDRESS}/{VERSION}/{system}_{processor}"));
    fs::create_dir_all(&package).await?;
    // Replaced at once: Terraform may be running it for another environment, through the cache.
    let draft = mirror.with_file_name("launcher");
    fs::write(&draft, LAUNCHER).await?;
    fs::set_permissions(&draft, std::fs::Permissions::from_mode(0o755)).await?;
    fs::rename(
        draft,
        package.join(format!("terraform-provider-inferadb_v{VERSION}")),
    )
    .await
}
