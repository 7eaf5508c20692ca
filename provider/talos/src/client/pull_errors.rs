//! Images that a node cannot pull. While Talos and the kubelet retry, only their logs say so.

use container_errors::PullError;
use serde_json::Value;

use super::{Client, ETCD, Error, ImageUser, logs::LINES};

/// Asks for a whole log, of at most about 1 MB.
const ALL_LINES: i32 = -1;

impl Client {
    /// Returns why the node cannot pull the images of these services, which can be `etcd` and
    /// `kubelet`.
    pub(crate) async fn service_pull_errors(&self, ids: &[&str]) -> Result<Vec<PullError>, Error> {
        // Each call of the Talos API adds lines to this log.
        let log = self.service_log("machined", ALL_LINES).await?;
        let errors = ids.iter().filter_map(|id| last_service_error(&log, id));
        Ok(self.still_missing(errors.collect(), ImageUser::Talos).await)
    }

    /// Returns why the node cannot pull the pause image, without which no pod starts.
    pub(crate) async fn sandbox_pull_errors(&self) -> Result<Vec<PullError>, Error> {
        let log = self.service_log("cri", LINES).await?;
        let errors = Vec::from_iter(last_sandbox_error(&log));
        Ok(self.still_missing(errors, ImageUser::Kubernetes).await)
    }

    /// The logs have no line for a later attempt that has succeeded.
    async fn still_missing(&self, mut errors: Vec<PullError>, user: ImageUser) -> Vec<PullError> {
        if !errors.is_empty() {
            let images = self.images(user).await.unwrap_or_default();
            errors.retain(|error| !images.contains(&error.image));
        }
        errors
    }
}

/// Reads the lines of `PullWithRetriesAndTimeout` (`internal/pkg/containers/image` of Talos) since
/// the last start of a service.
fn last_service_error(log: &str, id: &str) -> Option<PullError> {
    let start = format!("service[{id}](Preparing): Running pre state");
    let lines = || {
        let lines = log.lines().rev();
        lines.take_while(|line| !line.contains(&start))
    };
    // Both services pull at the same time.
    let is_own = |error: &PullError| error.image.contains(ETCD) == (id == ETCD);
    let error = lines()
        .filter(|line| line.contains("retrying error: failed to pull image"))
        .filter_map(PullError::parse)
        .find(is_own)?;
    // If a mirror responds and the registry behind it does not, containerd returns the response of
    // the mirror. It only logs the error of the registry, which is the last host.
    let image = format!(" image={}", error.image);
    let last_host = lines()
        .find(|line| line.contains("msg=fetch failed") && line.contains(&image))
        .and_then(|line| line.split_once(" error=")?.1.rsplit_once(" host="));
    Some(match last_host {
        Some((cause, _)) => PullError::new(&error.image, cause),
        None => error,
    })
}

/// Reads the log of containerd, which has a JSON object in each line.
fn last_sandbox_error(log: &str) -> Option<PullError> {
    let line = (log.lines()).rfind(|line| line.contains("failed to get sandbox image"))?;
    let entry: Value = serde_json::from_str(line).ok()?;
    PullError::parse(entry["error"].as_str()?)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn retry(image: &str) -> String {
        format!(
            "[talos] retrying error: failed to pull image {image:?}: failed to resolve reference \
             {image:?}: {image}: not found\n"
        )
    }

    #[test]
    fn ignores_other_services_and_earlier_starts() {
        let log = retry("r.io/kubelet:1") + &retry("r.io/etcd:3");
        let text = |log: &str, id| last_service_error(log, id).map(|error| error.to_string());
        assert_eq!(
            text(&log, "kubelet").unwrap(),
            "cannot pull `r.io/kubelet:1`: not found"
        );
        let log = log + "[talos] service[kubelet](Preparing): Running pre state\n";
        assert_eq!(text(&log, "kubelet"), None);
        assert_eq!(
            text(&log, "etcd").unwrap(),
            "cannot pull `r.io/etcd:3`: not found"
        );
    }

    #[test]
    fn prefers_the_error_of_the_registry_to_the_response_of_its_mirror() {
        let log = "level=info msg=trying next host after status: 404 Not Found \
                   host=172.18.0.2:5000 image=r.io/etcd:3\n\
                   level=info msg=fetch failed error=failed to do request: tls: unknown authority \
                   host=r.io image=r.io/etcd:3\n";
        let error = last_service_error(&(log.to_owned() + &retry("r.io/etcd:3")), "etcd");
        assert_eq!(error.unwrap().error, "tls: unknown authority");
    }

    #[test]
    fn finds_the_pause_image() {
        let error = "failed to get sandbox image \"r.io/pause:3\": failed to pull image \
                     \"r.io/pause:3\": 429 Too Many Requests";
        let log = format!("{}\n{{}}\n", serde_json::json!({ "error": error }));
        assert_eq!(
            last_sandbox_error(&log).unwrap().to_string(),
            "cannot pull `r.io/pause:3`: 429 Too Many Requests"
        );
    }
}
