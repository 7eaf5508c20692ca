//! `terraform init`, with the provider that belongs to this plugin.

use std::path::Path;

use inferadb_terminal::error::{Error, Result};

use super::Terraform;
use crate::provider::Provider;

/// Terraform and OpenTofu look for providers in this folder of a root module, without any CLI
/// configuration.
const MIRROR: &str = "terraform.d/plugins";
const SOURCE: &str = "inferadb/inferadb";

impl Terraform {
    /// Installs modules and providers, and writes the lock file. Without `has_backend`, it needs no
    /// credentials.
    pub(crate) async fn init(&self, provider: &Provider, has_backend: bool) -> Result<()> {
        let mirror = self.folder.join(MIRROR);
        link(provider.path(), &mirror)
            .await
            .map_err(|error| Error::file("write", &mirror, error))?;
        let init = || {
            self.command("init")
                .args([
                    "-input=false",
                    "-no-color",
                    &format!("-backend={has_backend}"),
                ])
                .output()
        };
        match init().await {
            // Each build of the provider has its own checksum. The other providers stay locked.
            Err(error)
                if error.answer().is_some_and(|answer| {
                    answer.contains(SOURCE) && answer.contains("checksum")
                }) =>
            {
                self.command("providers")
                    .args(["lock", "-no-color", &format!("-fs-mirror={MIRROR}"), SOURCE])
                    .output()
                    .await?;
                init().await.map(drop)
            }
            result => result.map(drop),
        }
    }
}

async fn link(provider: &Path, mirror: &Path) -> std::io::Result<()> {
    let version = env!("CARGO_PKG_VERSION");
    let system = std::env::consts::OS.replace("macos", "darwin");
    let processor = std::env::consts::ARCH
        .replace("x86_64", "amd64")
        .replace("aarch64", "arm64");
    for registry in ["registry.terraform.io", "registry.opentofu.org"] {
        let package = mirror.join(format!(
            "{registry}/{SOURCE}/{version}/{system}_{processor}"
        ));
        let link = package.join(format!("terraform-provider-inferadb_v{version}"));
        if tokio::fs::read_link(&link)
            .await
            .is_ok_and(|target| target == provider)
        {
            continue;
        }
        tokio::fs::create_dir_all(&package).await?;
        let _ = tokio::fs::remove_file(&link).await;
        tokio::fs::symlink(provider, &link).await?;
    }
    Ok(())
}
