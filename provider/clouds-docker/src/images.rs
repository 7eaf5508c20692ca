//! Images: finding and pulling them.

use std::time::{Duration, Instant};

use backon::{ExponentialBuilder, Retryable};
use bollard::query_parameters::{CreateImageOptions, InspectImageOptions};
use clouds::docker::images::TALOS;
use clouds::{Error, Image, Result};
use futures_util::StreamExt;

use super::client::Docker;
use super::failure::{Class, Failure};

const PULL: &str = "docker:ImageCreate";
/// Interval of progress messages during a pull.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(5);
/// Pauses between the four attempts to pull an image.
const PAUSES: ExponentialBuilder = ExponentialBuilder::new()
    .with_min_delay(Duration::from_secs(2))
    .with_max_times(3);
/// In the messages of failures that another attempt would repeat.
const PERMANENT: &[&str] = &["manifest unknown", "not found", "denied"];

/// Returns the official image for a version, or the image with the given reference.
pub(crate) async fn talos_image(
    docker: &Docker,
    version: &str,
    architecture: &str,
    image: Option<&str>,
) -> Result<Image> {
    let engine_architecture = &docker.engine().facts().await?.architecture;
    let id = image.map_or_else(|| format!("{TALOS}:{version}"), str::to_owned);
    if architecture != engine_architecture {
        return Err(Error::NotFound {
            object: format!("image `{id}` for `{architecture}`"),
            message: format!("the engine runs `{engine_architecture}` only"),
        });
    }
    let id = with_tag(&id);
    if !exists(docker, &id).await? {
        check_registry(docker, &id).await?;
    }
    Ok(Image {
        name: id.clone(),
        id,
        architecture: engine_architecture.clone(),
        needs_uefi: false,
    })
}

/// Adds the default tag. Docker would otherwise pull all tags.
fn with_tag(reference: &str) -> String {
    let last = reference.rsplit('/').next().unwrap_or(reference);
    if last.contains(':') || last.contains('@') {
        reference.to_owned()
    } else {
        format!("{reference}:latest")
    }
}

async fn exists(docker: &Docker, image: &str) -> Result<bool> {
    let inspected = docker
        .engine()
        .call(
            "docker:ImageInspect",
            &format!("image `{image}`"),
            |client| {
                let image = image.to_owned();
                async move {
                    client
                        .inspect_image(&image, None::<InspectImageOptions>)
                        .await
                }
            },
        )
        .await;
    match inspected {
        Ok(_) => Ok(true),
        Err(failure) if failure.is_not_found() => Ok(false),
        Err(failure) => Err(failure.into()),
    }
}

/// Checks that the registry has the image. Passes if the registry cannot be reached, so that plans
/// work offline.
async fn check_registry(docker: &Docker, image: &str) -> Result<()> {
    let inspected = docker
        .engine()
        .call(
            "docker:DistributionInspect",
            &format!("image `{image}`"),
            |client| {
                let image = image.to_owned();
                async move { client.inspect_registry_image(&image, None).await }
            },
        )
        .await;
    match inspected {
        Err(failure)
            if failure.message_contains(&["manifest unknown", "not found", "name unknown"]) =>
        {
            Err(Error::NotFound {
                object: format!("image `{image}`"),
                message: format!(
                    "neither the engine nor the registry has it: {}",
                    failure.message
                ),
            })
        }
        Err(failure) if matches!(failure.class, Class::NotRunning | Class::Forbidden) => {
            Err(failure.into())
        }
        Err(failure) => {
            tracing::debug!(
                image,
                message = failure.message,
                "cannot check the image in its registry; the apply will pull it"
            );
            Ok(())
        }
        Ok(_) => Ok(()),
    }
}

/// Pulls an image unless the engine has it. Concurrent callers share one pull.
pub(crate) async fn pull_once(docker: &Docker, image: &str) -> Result<()> {
    let image = with_tag(image);
    let shared_pull = docker.shared_pull(&image).await;
    shared_pull
        .get_or_try_init(|| async {
            if exists(docker, &image).await? {
                return Ok(());
            }
            let attempt = || pull(docker, &image);
            let pulled = attempt
                .retry(PAUSES)
                .when(|failure| !failure.message_contains(PERMANENT))
                .notify(|failure, _| {
                    let message = &failure.message;
                    tracing::info!(image, message, "retrying the interrupted pull");
                })
                .await;
            pulled.map_err(|failure| Error::Failed {
                operation: PULL,
                object: format!("image `{image}`"),
                message: format!(
                    "{}. Try `docker pull {image}`. Images that exist on the engine are not pulled \
                     again",
                    failure.message
                ),
            })
        })
        .await
        .copied()
}

async fn pull(docker: &Docker, image: &str) -> std::result::Result<(), Failure> {
    tracing::info!(image, "pulling an image");
    let object = format!("image `{image}`");
    docker
        .engine()
        .call(PULL, &object, |client| {
            let image = image.to_owned();
            async move {
                let options = CreateImageOptions {
                    from_image: Some(image.clone()),
                    ..CreateImageOptions::default()
                };
                let mut lines = Box::pin(client.create_image(Some(options), None, None));
                let mut layers = std::collections::BTreeMap::new();
                let mut last_report = Instant::now();
                while let Some(line) = lines.next().await {
                    let line = line?;
                    if let (Some(layer), Some(progress)) = (line.id, line.progress_detail) {
                        layers.insert(
                            layer,
                            (
                                progress.current.unwrap_or_default(),
                                progress.total.unwrap_or_default(),
                            ),
                        );
                    }
                    if last_report.elapsed() >= PROGRESS_INTERVAL {
                        last_report = Instant::now();
                        let (done, all) = layers
                            .values()
                            .fold((0, 0), |(a, b), (current, total)| (a + current, b + total));
                        tracing::info!(image, "pulled {} of {} MiB", done >> 20, all >> 20);
                    }
                }
                Ok(())
            }
        })
        .await
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn adds_the_tag_latest() {
        assert_eq!(
            with_tag("localhost:5000/talos"),
            "localhost:5000/talos:latest"
        );
        assert_eq!(
            with_tag("localhost:5000/talos:v1"),
            "localhost:5000/talos:v1"
        );
        assert_eq!(with_tag("talos@sha256:00"), "talos@sha256:00");
    }
}
