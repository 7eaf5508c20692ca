//! Creating and deleting volumes.

use std::collections::HashMap;
use std::time::Duration;

use bollard::models::VolumeCreateRequest;
use bollard::query_parameters::RemoveVolumeOptions;
use clouds::poll::Poll;
use clouds::tags::Tags;
use clouds::{Error, Result};

use super::client::Docker;
use super::inventory::{FRESH, Volume};

/// Timeout for Docker to release the volume of a removed container.
const RELEASE_TIMEOUT: Duration = Duration::from_secs(30);

/// Creates a volume, or finds it. Returns its labels.
pub(crate) async fn create(docker: &Docker, name: &str, labels: &Tags) -> Result<Tags> {
    let labels: HashMap<String, String> = labels.clone().into_iter().collect();
    let request = || VolumeCreateRequest {
        name: Some(name.to_owned()),
        labels: Some(labels.clone()),
        ..VolumeCreateRequest::default()
    };
    let created = docker
        .write(
            "docker:VolumeCreate",
            &format!("volume `{name}`"),
            |client| {
                let request = request();
                async move { client.create_volume(request).await }
            },
        )
        .await?;
    Ok(created.labels.into_iter().collect())
}

/// Deletes volumes. Those that no longer exist are ignored.
pub(crate) async fn delete_all(
    docker: &Docker,
    volumes: impl Iterator<Item = &Volume>,
) -> Result<()> {
    let names: Vec<String> = volumes.map(|volume| volume.name.clone()).collect();
    for name in names {
        delete(docker, &name).await?;
    }
    Ok(())
}

/// Deletes a volume.
pub(crate) async fn delete(docker: &Docker, name: &str) -> Result<()> {
    let removed = docker
        .write(
            "docker:VolumeDelete",
            &format!("volume `{name}`"),
            |client| {
                let name = name.to_owned();
                async move {
                    client
                        .remove_volume(&name, None::<RemoveVolumeOptions>)
                        .await
                }
            },
        )
        .await;
    match removed {
        Err(failure) if !failure.is_not_found() => Err(failure.into()),
        _ => Ok(()),
    }
}

/// Deletes a volume once its container has released it.
pub(crate) async fn delete_released(docker: &Docker, name: &str) -> Result<()> {
    let mut poll = Poll::new(RELEASE_TIMEOUT, Duration::from_secs(2));
    loop {
        if !docker
            .volumes(FRESH)
            .await?
            .iter()
            .any(|volume| volume.name == name)
        {
            return Ok(());
        }
        match delete(docker, name).await {
            Err(Error::Api { code, .. }) if code == "409" && poll.pause().await => {}
            answer => return answer,
        }
    }
}
