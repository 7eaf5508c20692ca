//! Remote files and folders that are not downloaded. Kustomize gets a stand-in for each, so that
//! it can build the rest.

use crate::error::Error;

/// A reference in a `kustomization.yaml` to a remote file or folder.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct RemoteReference {
    /// The `kustomization.yaml`.
    pub(crate) path: String,
    pub(crate) line: usize,
    pub(crate) reference: String,
    /// Why the download has failed, if there was one.
    pub(crate) failure: Option<String>,
    /// Whether the server lacks the revision, so that Flux fails too.
    pub(crate) is_absent: bool,
}

impl RemoteReference {
    pub(crate) fn to_error(&self) -> Error {
        let RemoteReference {
            path,
            line,
            reference,
            failure,
            is_absent,
        } = self.clone();
        match failure {
            Some(message) if is_absent => Error::KustomizeAt {
                path,
                line,
                message,
            },
            failure => Error::Remote {
                path,
                line,
                reference,
                failure,
            },
        }
    }
}

/// Returns the path of a stand-in, relative to the `kustomization.yaml`.
pub(super) fn stand_in(position: usize, reference: &str) -> String {
    format!("remote-{position}/{}", file_name(reference))
}

/// Returns the name of the file, which generators use as the key, as far as that is valid.
pub(super) fn file_name(reference: &str) -> String {
    let path = reference
        .split('?')
        .next()
        .unwrap_or_default()
        .trim_end_matches('/');
    let name = path.rsplit('/').next().unwrap_or_default();
    let name = name.replace(
        |c: char| !c.is_ascii_alphanumeric() && !matches!(c, '.' | '-' | '_'),
        "_",
    );
    if name.trim_matches('.').is_empty() {
        "_".to_owned()
    } else {
        name
    }
}
