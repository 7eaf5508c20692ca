//! What `flux inferadb doctor` also checks in a repository with environments.

use std::path::Path;

use inferadb_environment::Environment;
use inferadb_terminal::error::{Error, Result};

use crate::provider::Provider;
use crate::releases;
use crate::terraform::Tool;

/// Describes Terraform and the provider, or says why they or a pinned release cannot be used.
pub fn check_programs(repository: &Path) -> Vec<Result<String>> {
    let names = Environment::names(repository);
    if names.as_ref().is_ok_and(Vec::is_empty) {
        return Vec::new();
    }
    let mut results = match tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
    {
        Ok(runtime) => vec![runtime.block_on(terraform()), runtime.block_on(provider())],
        Err(error) => vec![Err(Error::new(format!("cannot check Terraform: {error}")))],
    };
    for name in names.unwrap_or_default() {
        let missing = releases::check_installed(repository, &name).err();
        results.extend(missing.map(|error| Err(error.context(&name))));
    }
    results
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
