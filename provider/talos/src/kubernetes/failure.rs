//! Why a container does not run, if time alone does not help.

use std::fmt;

use container_errors::{Problem, PullError, short_image};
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
        match Problem::of(container)? {
            Problem::Pull(error) => Some(Self::Pull(error)),
            Problem::Exit(exit)
                if exit.code != 0 && container.restart_count > 0 && !exit.is_reboot() =>
            {
                Some(Self::Crash {
                    image: container.image.clone(),
                    code: exit.code,
                    reason: exit.line.unwrap_or(exit.reason),
                })
            }
            Problem::Exit(_) | Problem::Config(_) => None,
        }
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
