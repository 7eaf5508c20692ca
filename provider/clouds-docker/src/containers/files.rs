//! Files and environment of a container, running or not.

use bollard::query_parameters::{
    ContainerArchiveInfoOptions, DownloadFromContainerOptions, InspectContainerOptions,
    UploadToContainerOptions,
};
use clouds::Result;
use futures_util::StreamExt;
use zeroize::Zeroizing;

use super::spec::ContainerSpec;
use crate::client::Docker;

/// Uploads the files unless they exist.
pub(crate) async fn ensure_files(docker: &Docker, spec: &ContainerSpec, id: &str) -> Result<()> {
    match &spec.files {
        Some(files) if !exists(docker, &spec.object, id, &files.marker).await? => {
            upload(docker, &spec.object, id, &files.folder, &files.archive).await
        }
        _ => Ok(()),
    }
}

/// Returns whether a path exists.
async fn exists(docker: &Docker, object: &str, id: &str, path: &str) -> Result<bool> {
    let info = docker
        .engine()
        .call("docker:ContainerArchiveInfo", object, |client| {
            let id = id.to_owned();
            let options = ContainerArchiveInfoOptions {
                path: path.to_owned(),
            };
            async move { client.get_container_archive_info(&id, Some(options)).await }
        })
        .await;
    match info {
        Ok(_) => Ok(true),
        Err(failure) if failure.is_not_found() => Ok(false),
        Err(failure) => Err(failure.into()),
    }
}

/// Unpacks an archive in a folder of a container.
pub(crate) async fn upload(
    docker: &Docker,
    object: &str,
    id: &str,
    folder: &str,
    archive: &[u8],
) -> Result<()> {
    docker
        .engine()
        .call("docker:PutContainerArchive", object, |client| {
            let options = UploadToContainerOptions {
                path: folder.to_owned(),
                ..UploadToContainerOptions::default()
            };
            let id = id.to_owned();
            let archive = archive.to_vec();
            async move {
                client
                    .upload_to_container(&id, Some(options), bollard::body_full(archive.into()))
                    .await
            }
        })
        .await?;
    Ok(())
}

/// Returns a path of a container as an archive, which is empty if the path does not exist.
pub(crate) async fn download(
    docker: &Docker,
    object: &str,
    id: &str,
    path: &str,
) -> Result<Vec<u8>> {
    let archive = docker
        .engine()
        .call("docker:ContainerArchive", object, |client| {
            let id = id.to_owned();
            let options = DownloadFromContainerOptions {
                path: path.to_owned(),
            };
            async move {
                let mut chunks = Box::pin(client.download_from_container(&id, Some(options)));
                let mut archive = Vec::new();
                while let Some(chunk) = chunks.next().await {
                    archive.extend_from_slice(&chunk?);
                }
                Ok(archive)
            }
        })
        .await;
    match archive {
        Err(failure) if failure.is_not_found() => Ok(Vec::new()),
        answer => Ok(answer?),
    }
}

/// Returns the value of an environment variable of a container.
pub(crate) async fn environment(
    docker: &Docker,
    id: &str,
    name: &str,
) -> Result<Option<Zeroizing<String>>> {
    let inspected = docker
        .engine()
        .call(
            "docker:ContainerInspect",
            &format!("container `{id}`"),
            |client| {
                let id = id.to_owned();
                async move {
                    client
                        .inspect_container(&id, None::<InspectContainerOptions>)
                        .await
                }
            },
        )
        .await;
    let container = match inspected {
        Err(failure) if failure.is_not_found() => return Ok(None),
        answer => answer?,
    };
    let mut values = container
        .config
        .and_then(|config| config.env)
        .unwrap_or_default()
        .into_iter()
        .map(Zeroizing::new);
    let prefix = format!("{name}=");
    Ok(values.find_map(|value| {
        value
            .strip_prefix(&prefix)
            .map(|value| Zeroizing::new(value.to_owned()))
    }))
}
