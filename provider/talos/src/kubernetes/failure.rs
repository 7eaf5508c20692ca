//! Why a container does not run, if time alone does not help.

use std::fmt;

use container_errors::{PULL_REASONS, PullError, REBOOT_REASONS, exit_reason, short_image};
use k8s_openapi::api::core::v1 as corev1;

/// The failure of a container.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Failure {
    /// The node cannot pull the image.
    Pull(PullError),
    /// The container has exited with an error, and not for the first time.
    Crash {
        /// The name of the image.
        image: String,
        /// The exit code.
        code: i32,
        /// The last line of the termination message, or else a word such as `OOMKilled`.
        reason: String,
    },
}

impl Failure {
    pub(super) fn of(container: &corev1::ContainerStatus) -> Option<Self> {
        let state = container.state.as_ref()?;
        let exit = match &state.waiting {
            None => state.terminated.as_ref()?,
            Some(waiting) => {
                let reason = waiting.reason.as_deref()?;
                if PULL_REASONS.contains(&reason) {
                    let message = waiting.message.as_deref().unwrap_or(reason);
                    let error = PullError::parse(message);
                    let error = error.unwrap_or_else(|| PullError::new(&container.image, message));
                    return Some(Self::Pull(error));
                }
                let last = container.last_state.as_ref()?.terminated.as_ref();
                last.filter(|_| ["CrashLoopBackOff", "RunContainerError"].contains(&reason))?
            }
        };
        let reason = exit.reason.as_deref().unwrap_or("Error");
        if exit.exit_code == 0 || container.restart_count == 0 || REBOOT_REASONS.contains(&reason) {
            return None;
        }
        let message = exit.message.as_deref().filter(|_| reason != "OOMKilled");
        Some(Self::Crash {
            image: container.image.clone(),
            code: exit.exit_code,
            reason: message.and_then(exit_reason).unwrap_or(reason).to_owned(),
        })
    }

    /// Returns a few words that stay the same between attempts.
    pub(super) fn summary(&self) -> String {
        match self {
            Self::Pull(error) => format!("cannot pull `{}`", short_image(&error.image)),
            Self::Crash { .. } => "keeps crashing".to_owned(),
        }
    }
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Pull(error) => write!(f, "{error}"),
            Self::Crash {
                image,
                code,
                reason,
            } => write!(
                f,
                "keeps crashing: `{}` exits with code {code}: {reason}",
                short_image(image)
            ),
        }
    }
}
