//! Failed Docker calls, classified by their cause.

use std::io;

use bollard::errors::Error as Bollard;
use clouds::Error;

/// A failed call.
#[derive(Clone, Debug)]
pub(crate) struct Failure {
    /// Docker's name of the call, for example `docker:ContainerCreate`.
    pub(crate) operation: &'static str,
    /// What the call was for.
    pub(crate) object: String,
    /// Address of the engine.
    pub(crate) endpoint: String,
    pub(crate) class: Class,
    pub(crate) message: String,
}

/// Cause of a failure.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Class {
    /// The engine responded with this status.
    Status(u16),
    /// Nothing listens at the address.
    NotRunning,
    /// The user has no access to the socket.
    Forbidden,
    /// The connection broke or timed out. The engine may have done it.
    Interrupted,
    /// The engine reported an error in a stream.
    Stream,
    /// The TLS files are invalid.
    Certificates,
}

impl Failure {
    pub(crate) fn new(
        operation: &'static str,
        object: &str,
        endpoint: &str,
        error: &Bollard,
    ) -> Self {
        let (class, message) = match error {
            Bollard::DockerResponseServerError {
                status_code,
                message,
            } => (Class::Status(*status_code), message.trim().to_owned()),
            Bollard::DockerStreamError { error } => (Class::Stream, error.clone()),
            Bollard::DockerContainerWaitError { error, code } => {
                (Class::Stream, format!("{error} (exit code {code})"))
            }
            Bollard::CertPathError { path } => (
                Class::Certificates,
                format!(
                    "cannot read `{}`. Set it to a directory that contains `ca.pem`, `cert.pem` \
                     and `key.pem`",
                    path.display()
                ),
            ),
            Bollard::CertParseError { path } | Bollard::CertMultipleKeys { path, .. } => (
                Class::Certificates,
                format!("`{}` is invalid: {error}", path.display()),
            ),
            Bollard::SocketNotFoundError(path) => {
                (Class::NotRunning, format!("socket `{path}` does not exist"))
            }
            other => match io_cause(other) {
                Some((class, cause)) if class != Class::Interrupted => (class, cause),
                _ => (Class::Interrupted, error_causes::with_causes(other)),
            },
        };
        Self {
            operation,
            object: object.to_owned(),
            endpoint: endpoint.to_owned(),
            class,
            message,
        }
    }

    pub(crate) fn is_not_found(&self) -> bool {
        self.class == Class::Status(404)
    }

    /// Returns whether a name is already in use, or an object cannot be deleted because it is in
    /// use.
    pub(crate) fn is_conflict(&self) -> bool {
        self.class == Class::Status(409)
    }

    /// Returns whether the message contains one of these texts, ignoring case. Docker's errors have
    /// no codes.
    pub(crate) fn message_contains(&self, words: &[&str]) -> bool {
        let message = self.message.to_lowercase();
        words.iter().any(|word| message.contains(word))
    }
}

/// Returns the I/O error that caused the failure, if there is one.
fn io_cause(error: &Bollard) -> Option<(Class, String)> {
    let io: &io::Error = match error {
        // This variant does not return its cause as source.
        Bollard::IOError { err } => err,
        other => error_causes::chain(other).find_map(|cause| cause.downcast_ref())?,
    };
    let class = match io.kind() {
        io::ErrorKind::NotFound
        | io::ErrorKind::ConnectionRefused
        | io::ErrorKind::AddrNotAvailable => Class::NotRunning,
        io::ErrorKind::PermissionDenied => Class::Forbidden,
        _ => Class::Interrupted,
    };
    Some((class, io.to_string()))
}

impl From<Failure> for Error {
    fn from(failure: Failure) -> Self {
        let Failure {
            operation,
            object,
            endpoint,
            class,
            message,
        } = failure;
        let engine = format!("the Docker engine at `{endpoint}`");
        match class {
            Class::NotRunning => Self::Unreachable {
                endpoint: engine,
                message: format!(
                    "{message}. Start Docker (`docker info` shows whether it runs), or set its \
                     address with `host`, `context` or DOCKER_HOST"
                ),
            },
            Class::Forbidden => Self::Unreachable {
                endpoint: engine,
                message: format!(
                    "{message}. This user has no access to the socket: join the group `docker` \
                     with `sudo usermod -aG docker \"$USER\"` and log in again. Members of this \
                     group can become root"
                ),
            },
            Class::Certificates => Self::Settings {
                setting: "cert_path",
                message,
            },
            Class::Interrupted => Self::Api {
                operation,
                object,
                code: String::new(),
                message,
            },
            Class::Stream => Self::Failed {
                operation,
                object,
                message,
            },
            Class::Status(401 | 403) => Self::Denied {
                operation,
                object,
                message,
            },
            Class::Status(status) => Self::Api {
                operation,
                object,
                code: status.to_string(),
                message,
            },
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn failure(error: &Bollard) -> Failure {
        Failure::new(
            "docker:SystemInfo",
            "the engine",
            "unix:///var/run/docker.sock",
            error,
        )
    }

    fn io(kind: io::ErrorKind) -> Bollard {
        Bollard::IOError {
            err: io::Error::new(kind, "os says no"),
        }
    }

    #[test]
    fn connection_errors_name_the_next_step() {
        insta::assert_snapshot!(
            Error::from(failure(&Bollard::SocketNotFoundError("/var/run/docker.sock".to_owned()))),
            @"the Docker engine at `unix:///var/run/docker.sock` does not respond: socket `/var/run/docker.sock` does not exist. Start Docker (`docker info` shows whether it runs), or set its address with `host`, `context` or DOCKER_HOST"
        );
        insta::assert_snapshot!(
            Error::from(failure(&io(io::ErrorKind::PermissionDenied))),
            @r#"the Docker engine at `unix:///var/run/docker.sock` does not respond: os says no. This user has no access to the socket: join the group `docker` with `sudo usermod -aG docker "$USER"` and log in again. Members of this group can become root"#
        );
        assert_eq!(
            failure(&io(io::ErrorKind::ConnectionRefused)).class,
            Class::NotRunning
        );
        assert_eq!(
            failure(&io(io::ErrorKind::ConnectionReset)).class,
            Class::Interrupted
        );
    }

    #[test]
    fn unreadable_certificates_are_a_setting_error() {
        let path = std::path::PathBuf::from("/certs/ca.pem");
        insta::assert_snapshot!(
            Error::from(failure(&Bollard::CertPathError { path })),
            @"`cert_path`: cannot read `/certs/ca.pem`. Set it to a directory that contains `ca.pem`, `cert.pem` and `key.pem`"
        );
    }

    #[test]
    fn keeps_the_message_of_the_engine() {
        let conflict = failure(&Bollard::DockerResponseServerError {
            status_code: 409,
            message: "Conflict. The container name \"/a\" is already in use\n".to_owned(),
        });
        assert!(conflict.is_conflict() && conflict.message_contains(&["already in use"]));
        assert_eq!(
            Error::from(conflict).to_string(),
            "docker:SystemInfo for the engine failed: 409: Conflict. The container name \"/a\" \
             is already in use"
        );
    }
}
