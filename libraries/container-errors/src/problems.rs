//! What the kubelet's status of a container says is wrong.

use k8s_openapi::api::core::v1::{ContainerStateTerminated, ContainerStatus};

use crate::{PullError, exit_reason};

/// Why a container does not run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Problem {
    /// The node cannot pull the image.
    Pull(PullError),
    /// The kubelet cannot create the container, as without its Secret. The text is the kubelet's.
    Config(String),
    /// The container has exited with an error, or keeps exiting.
    Exit(Exit),
}

/// The last exit of a container.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Exit {
    /// The exit code. It is 0 if the kubelet keeps restarting a program that ends without an error.
    pub code: i32,
    /// A word such as `Error` or `OOMKilled`.
    pub reason: String,
    /// The line of the termination message that says why.
    pub line: Option<String>,
}

impl Problem {
    /// Returns `None` for a container that runs, is starting, or has completed.
    pub fn of(container: &ContainerStatus) -> Option<Self> {
        let state = container.state.as_ref()?;
        let Some(waiting) = &state.waiting else {
            let exit = state.terminated.as_ref().filter(|it| it.exit_code != 0);
            return exit.map(Exit::new).map(Self::Exit);
        };
        let reason = waiting.reason.as_deref()?;
        let message = waiting.message.as_deref().unwrap_or(reason);
        let last = (container.last_state.as_ref()).and_then(|it| it.terminated.as_ref());
        match (reason, last) {
            ("ContainerCreating" | "PodInitializing", _) => None,
            ("ErrImagePull" | "ImagePullBackOff" | "InvalidImageName", _) => {
                let unparsed = || PullError::new(&container.image, message);
                Some(Self::Pull(
                    PullError::parse(message).unwrap_or_else(unparsed),
                ))
            }
            ("CrashLoopBackOff" | "RunContainerError", Some(exit)) => {
                Some(Self::Exit(Exit::new(exit)))
            }
            _ => Some(Self::Config(message.to_owned())),
        }
    }
}

impl Exit {
    fn new(exit: &ContainerStateTerminated) -> Self {
        let mut parsed = Self {
            code: exit.exit_code,
            reason: exit.reason.as_deref().unwrap_or("Error").to_owned(),
            line: None,
        };
        // The log of a program that the kernel has killed does not say why.
        if !parsed.is_out_of_memory() {
            let line = exit.message.as_deref().and_then(exit_reason);
            parsed.line = line.map(str::to_owned);
        }
        parsed
    }

    /// Whether the kernel has killed the container for its use of memory.
    pub fn is_out_of_memory(&self) -> bool {
        self.reason == "OOMKilled"
    }

    /// Whether a reboot of the node has ended the container.
    pub fn is_reboot(&self) -> bool {
        ["Unknown", "ContainerStatusUnknown"].contains(&self.reason.as_str())
    }

    /// Whether the code fits a program that the kubelet has stopped, as after a failed probe. The
    /// program then exits by itself, or by `SIGTERM` or `SIGKILL`.
    pub fn may_be_stopped(&self) -> bool {
        [0, 128 + 15, 128 + 9].contains(&self.code) && !self.is_out_of_memory()
    }
}
