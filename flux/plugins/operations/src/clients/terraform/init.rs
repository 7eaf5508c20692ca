//! `terraform init`, with the provider that the root module pins.

use std::io::ErrorKind;
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;

use inferadb_environment::terraform::configuration;
use inferadb_terminal::error::{Error, Result};
use tokio::fs;

use super::Terraform;
use super::lock_file;
use crate::clients::process::blocking;

/// Terraform and OpenTofu look for providers in this folder of a root module, without any CLI
/// configuration.
const MIRROR: &str = "terraform.d/plugins";
/// The script that Terraform runs as the provider. The installer uses the same one, so that both
/// have the same checksum (docs/architecture-decisions/releases.md).
const LAUNCHER: &str = include_str!("../../../../../../provider/package/launcher.sh");

const MODULES: &str = ".terraform/modules";

/// The only provider that the generated files of a root module can gain or lose.
const GOOGLE: &str = "hashicorp/google";

impl Terraform {
    /// Installs modules and providers, and writes the lock file. Without `has_backend`, it needs no
    /// credentials.
    pub(crate) async fn init(&self, has_backend: bool) -> Result<()> {
        self.unlock_other_version().await?;
        // A killed repair can have left its override file behind.
        self.delete_repair_override().await?;
        let mirror = self.folder.join(MIRROR);
        for address in lock_file::full_addresses() {
            write_package(&mirror, &address, &self.provider.version)
                .await
                .map_err(|error| Error::file("write", &mirror, error))?;
        }
        let options = if has_backend {
            self.backend_options()?
        } else {
            Vec::new()
        };
        self.command("init")
            .args([
                "-input=false",
                "-no-color",
                // The generated backend decides, not the one that this checkout has last used.
                "-reconfigure",
                &format!("-backend={has_backend}"),
            ])
            .args(options)
            .output()
            .await?;
        let modules = self.folder.join(MODULES);
        blocking(move || prune(&modules).map_err(|error| Error::file("delete", &modules, error)))
            .await
    }

    /// Whether the lock file exists, and `init` would leave it as it is.
    pub(crate) async fn is_locked(&self) -> Result<bool> {
        let Ok(lock) = fs::read_to_string(self.folder.join(lock_file::NAME)).await else {
            return Ok(false);
        };
        let folder = self.folder.clone();
        let root = blocking(move || Ok(configuration(&folder))).await?;
        Ok(
            lock_file::without_other_version(&lock, &self.provider.version)?.is_none()
                && root.contains(GOOGLE) == lock.contains(GOOGLE),
        )
    }

    async fn unlock_other_version(&self) -> Result<()> {
        let path = self.folder.join(lock_file::NAME);
        let text = match fs::read_to_string(&path).await {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(()),
            result => result.map_err(|error| Error::file("read", &path, error))?,
        };
        if let Some(text) = lock_file::without_other_version(&text, &self.provider.version)? {
            blocking(move || {
                user_files::replace(&path, text.as_bytes(), user_files::Content::Ordinary)
                    .map_err(|error| Error::file("write", &path, error))
            })
            .await?;
        }
        Ok(())
    }
}

/// For each call of a module, Terraform copies the release's whole repository with its history.
/// This keeps the folder that modules read.
fn prune(modules: &Path) -> std::io::Result<()> {
    let calls = match std::fs::read_dir(modules) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(()),
        calls => calls?,
    };
    for call in calls {
        let call = call?;
        // A link leads to files of the user.
        if !call.file_type()?.is_dir() || !call.path().join("terraform/talos/patches").is_dir() {
            continue;
        }
        for entry in std::fs::read_dir(call.path())? {
            let entry = entry?;
            if entry.file_type()?.is_dir() && entry.file_name() != "terraform" {
                std::fs::remove_dir_all(entry.path())?;
            }
        }
    }
    Ok(())
}

async fn write_package(mirror: &Path, address: &str, version: &str) -> std::io::Result<()> {
    let system = std::env::consts::OS.replace("macos", "darwin");
    let processor = std::env::consts::ARCH
        .replace("x86_64", "amd64")
        .replace("aarch64", "arm64");
    let package = mirror.join(format!("{address}/{version}/{system}_{processor}"));
    fs::create_dir_all(&package).await?;
    fs::write(mirror.with_file_name(".gitignore"), "*\n").await?;
    // The launcher is replaced atomically, because Terraform may be running it for another
    // environment, through the cache.
    let draft = mirror.with_file_name("launcher");
    fs::write(&draft, LAUNCHER).await?;
    fs::set_permissions(&draft, std::fs::Permissions::from_mode(0o755)).await?;
    fs::rename(
        draft,
        package.join(format!("terraform-provider-inferadb_v{version}")),
    )
    .await
}
