//! Reads manifests of the working tree and of its release.

use std::path::Path;

use inferadb_environment::{CLUSTER_SETTINGS, role_settings_file};
use inferadb_terminal::error::{Error, Result};

use crate::clients::inventory::Cluster;
use crate::clients::kubernetes::Object;
use crate::deployment::Deployment;

async fn read_object(path: &Path) -> Result<Object> {
    let text = tokio::fs::read_to_string(path)
        .await
        .map_err(|error| Error::file("read", path, error))?;
    serde_saphyr::from_str(&text).map_err(|error| Error::file("read", path, error))
}

/// Returns an object of the release that a cluster follows.
pub(super) async fn of_release(
    deployment: &Deployment,
    cluster: &Cluster,
    path: &'static str,
) -> Result<Object> {
    let release = deployment
        .environment
        .applied_release(deployment.region(cluster)?);
    let text = deployment
        .read(move |environment| Ok(environment.release_tree(&release)?.text(path)?))
        .await?;
    serde_saphyr::from_str(&text).map_err(|error| Error::file("read", Path::new(path), error))
}

/// Returns the `FluxInstance` in the working tree.
pub(super) async fn instance(cluster: &Cluster) -> Result<Object> {
    read_object(&cluster.folder()?.join("flux-system/flux-instance.yaml")).await
}

/// Returns the ConfigMap `cluster-settings` as Flux will build it from the working tree.
pub(super) async fn settings(cluster: &Cluster) -> Result<Object> {
    let mut settings = read_object(&cluster.folder()?.join(CLUSTER_SETTINGS)).await?;
    let role = read_object(&role_settings_file(cluster.folder()?)).await?;
    let data = settings.0.get_mut("data").and_then(|it| it.as_object_mut());
    if let (Some(data), Some(of_role)) = (data, role.0["data"].as_object()) {
        data.extend(of_role.clone());
    }
    Ok(settings)
}
