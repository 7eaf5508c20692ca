//! What `flux inferadb doctor` also checks in a repository with environments.

use std::path::Path;

use inferadb_environment::Environment;
use inferadb_terminal::error::{Error, Result};

use crate::provider::Provider;
use crate::terraform::Tool;

/// Describes Terraform and the provider, or says why they cannot be used.
pub fn check_programs(repository: &Path) -> Vec<Result<String>> {
    if Environment::names(repository).is_ok_and(|names| names.is_empty()) {
        return Vec::new();
    }
    match tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
    {
        Ok(runtime) => vec![runtime.block_on(terraform()), runtime.block_on(provider())],
        Err(error) => vec![Err(Error::new(format!("cannot check Terraform: {error}")))],
    }
}

async fn terraform() -> Result<String> {
    let (path, name, version) = Tool::identify().await?;
    Ok(format!("{name} {version} ({})", path.display()))
}

async fn provider() -> Result<String> {
    let provider = Provider::locate()?;
    provider.check_version().await?;
    let version = env!("CARGO_PKG_VERSION");
    Ok(format!(
        "provider {version} ({})",
        provider.path().display()
    ))
}
