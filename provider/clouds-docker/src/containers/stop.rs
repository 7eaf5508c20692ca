//! Stopping, renaming and deleting containers.

use std::time::Duration;

use bollard::query_parameters::{
    RemoveContainerOptions, RenameContainerOptions, StopContainerOptions,
};
use clouds::Result;
use clouds::poll::Poll;

use super::find;
use crate::client::Docker;

/// Timeout for deleting a container.
pub(crate) const DELETE_TIMEOUT: Duration = Duration::from_mins(2);
/// Time to shut down, as in Talos' own provisioner.
const STOP_SECONDS: i32 = 30;

/// Renames a container.
pub(crate) async fn rename(docker: &Docker, object: &str, id: &str, name: &str) -> Result<()> {
    let renamed = docker
        .write("docker:ContainerRename", object, |client| {
            let id = id.to_owned();
            let options = RenameContainerOptions {
                name: name.to_owned(),
            };
            async move { client.rename_container(&id, options).await }
        })
        .await;
    match renamed {
        // Docker rejects the current name, which the container has if the response to an earlier
        // attempt was lost.
        Err(failure)
            if find(docker, name)
                .await?
                .is_none_or(|container| container.id != id) =>
        {
            Err(failure.into())
        }
        _ => Ok(()),
    }
}

/// Stops a container and deletes it with its anonymous volumes.
pub(crate) async fn stop_and_remove(docker: &Docker, id: &str) -> Result<()> {
    if let Err(error) = stop(docker, id).await {
        // Docker kills it before the deletion.
        tracing::info!(container = id, %error, "the container does not stop");
    }
    remove(docker, id).await
}

/// Stops a container. Succeeds if it does not exist.
pub(crate) async fn stop(docker: &Docker, id: &str) -> Result<()> {
    let _lock = docker.stop_lock().lock().await;
    let object = format!("container `{id}`");
    let stopped = docker
        .write("docker:ContainerStop", &object, |client| {
            let options = StopContainerOptions {
                t: Some(STOP_SECONDS),
                ..StopContainerOptions::default()
            };
            let id = id.to_owned();
            async move { client.stop_container(&id, Some(options)).await }
        })
        .await;
    match stopped {
        Err(failure) if !failure.is_not_found() => Err(failure.into()),
        _ => Ok(()),
    }
}

/// Deletes a container, running or not, and waits until it is gone.
pub(crate) async fn remove(docker: &Docker, id: &str) -> Result<()> {
    let mut poll = Poll::new(DELETE_TIMEOUT, Duration::from_secs(2));
    loop {
        let lock = docker.stop_lock().lock().await;
        let removed = docker
            .write(
                "docker:ContainerDelete",
                &format!("container `{id}`"),
                |client| {
                    let options = RemoveContainerOptions {
                        v: true,
                        force: true,
                        ..RemoveContainerOptions::default()
                    };
                    let id = id.to_owned();
                    async move { client.remove_container(&id, Some(options)).await }
                },
            )
            .await;
        drop(lock);
        match removed {
            Err(failure) if failure.is_not_found() => return Ok(()),
            // It is already being deleted.
            Err(failure) if failure.is_conflict() => {}
            Err(failure) => return Err(failure.into()),
            Ok(()) => return Ok(()),
        }
        poll.pause_or_timeout(&format!("container `{id}`"), "deleted")
            .await?;
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicBool, Ordering};

    use test_server::Response;

    use super::*;
    use clouds::docker::DockerSettings;

    /// Starts an engine that renames container `a` to `b`, but closes the connection instead of
    /// responding. Returns its address.
    fn engine() -> String {
        let is_renamed = AtomicBool::new(false);
        let address = test_server::serve(move |request| {
            if request.path.contains("/rename?") {
                if !is_renamed.swap(true, Ordering::SeqCst) {
                    return Response::disconnect();
                }
                Response::new(
                    400,
                    r#"{"message":"Renaming a container with the same name as its current name"}"#,
                )
            } else if request.path.contains("/containers/json") {
                Response::new(200, r#"[{"Id":"a","Names":["/b"],"State":"running"}]"#)
            } else {
                Response::new(200, r#"{"ApiVersion":"1.47"}"#)
            }
        });
        format!("tcp://{address}")
    }

    #[tokio::test]
    async fn a_rename_succeeds_if_its_first_response_is_lost() {
        let settings = DockerSettings {
            host: Some(engine()),
            ..DockerSettings::default()
        };
        let docker = Docker::connect(settings).await.unwrap();
        rename(&docker, "machine `general-0`", "a", "b")
            .await
            .unwrap();
        assert!(
            rename(&docker, "machine `general-0`", "a", "c")
                .await
                .is_err(),
            "another name is not ignored"
        );
    }
}
