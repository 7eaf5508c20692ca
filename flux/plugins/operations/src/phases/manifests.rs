//! Reads manifests of the working tree and of its release.

use std::path::Path;

use inferadb_environment::{CLUSTER_SETTINGS, IMAGE_TAGS, role_settings_file};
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

/// Returns the ConfigMaps with the variables, as Flux will build them from the working tree.
pub(super) async fn settings(cluster: &Cluster) -> Result<Vec<Object>> {
    let folder = cluster.folder()?;
    let files = [
        folder.join(CLUSTER_SETTINGS),
        role_settings_file(folder),
        folder.join(IMAGE_TAGS),
    ];
    let mut config_maps: Vec<Object> = Vec::new();
    for file in files {
        if file.ends_with(IMAGE_TAGS) && !tokio::fs::try_exists(&file).await.unwrap_or(true) {
            continue;
        }
        let object = read_object(&file).await?;
        let same = config_maps.iter_mut().find(|it| it.name() == object.name());
        let data = same.and_then(|same| same.0.get_mut("data")?.as_object_mut());
        match data.zip(object.0["data"].as_object()) {
            Some((data, further)) => data.extend(further.clone()),
            None => config_maps.push(object),
        }
    }
    Ok(config_maps)
}
