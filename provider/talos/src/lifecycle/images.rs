//! Pulling images before they are needed, so that a missing one stops an upgrade before it has
//! changed anything.

use std::collections::BTreeMap;
use std::time::Duration;

use tokio::sync::Mutex;
use tokio::time::Instant;

use super::{
    Error, Operation,
    wait::{Check, RetryPolicy, first_few},
};
use crate::client::{Client, ErrorKind, ImageUser};

const STEP: &str = "Pulling the images";

/// Timeout of a single image. Up to v1.13, Talos retries for 20 minutes, unless the image does not
/// exist. Since v1.14, it returns every error at once.
const PULL_TIMEOUT: Duration = Duration::from_mins(10);

/// How long pulling all images may take, including retries when a registry does not respond.
const TIMEOUT: Duration = Duration::from_mins(15);

/// The images that a node needs, and whether Kubernetes or Talos runs each of them.
pub type Images = Vec<(String, ImageUser)>;

impl Operation<'_> {
    /// Pulls images on all nodes in parallel. Fails if an image does not exist.
    pub async fn pull_images(&self, images: &BTreeMap<String, Images>) -> Result<(), Error> {
        let operation = &self.with_deadline(self.deadline.min(Instant::now() + TIMEOUT));
        let state = Mutex::new((images.clone(), RetryPolicy::default()));
        let pull = |node: Client| {
            let images = images.get(node.address()).cloned().unwrap_or_default();
            // The node is silent until it has pulled an image.
            let node = node.for_silent_calls(PULL_TIMEOUT);
            async move {
                for (image, user) in images {
                    node.pull_image(&image, user).await?;
                }
                Ok(())
            }
        };
        operation
            .wait_until(STEP, || async {
                let (remaining, retry) = &mut *state.lock().await;
                let mut pending = Vec::new();
                for (address, result) in self
                    .talos
                    .each(remaining.clone().into_keys(), PULL_TIMEOUT, &pull)
                    .await
                {
                    match result {
                        Ok(()) => drop(remaining.remove(&address)),
                        Err(source)
                            if matches!(source.kind, ErrorKind::NotFound(_))
                                || !retry.should_retry(&source) =>
                        {
                            return Err(Error::Node { step: STEP, source });
                        }
                        Err(error) => pending.push(error.to_string()),
                    }
                }
                Ok(if pending.is_empty() {
                    Check::Ready(())
                } else {
                    Check::Pending(first_few(&pending))
                })
            })
            .await
    }
}
