//! Remote files and folders, which are not downloaded. Kustomize gets a stand-in for each, so that it can build the rest.

use std::collections::BTreeMap;

use crate::error::Error;

/// A reference in a `kustomization.yaml` to a remote file or folder.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct RemoteReference {
    /// The `kustomization.yaml`.
    pub(crate) path: String,
    pub(crate) line: usize,
    pub(crate) reference: String,
}

impl RemoteReference {
    pub(crate) fn to_error(&self) -> Error {
        let RemoteReference { path, line, reference } = self.clone();
        Error::Remote { path, line, reference }
    }
}

/// Returns the path of a stand-in, relative to the `kustomization.yaml`. It keeps the name of the file, which generators use as
/// the key.
fn stand_in(position: usize, reference: &str) -> String {
    let path = reference.split('?').next().unwrap_or_default().trim_end_matches('/');
    format!("remote-{position}/{}", path.rsplit('/').next().unwrap_or_default())
}

/// Replaces remote references by stand-ins, and returns the paths of these. As a manifest, a stand-in contains no objects. In a
/// generated object, it shows what is missing.
pub(super) fn replace(files: &mut BTreeMap<String, Vec<u8>>, references: &[RemoteReference]) -> Vec<String> {
    // One reference can be the start of another.
    let mut sorted: Vec<(usize, &RemoteReference)> = references.iter().enumerate().collect();
    sorted.sort_by_key(|(_, remote)| std::cmp::Reverse(remote.reference.len()));
    let mut added = Vec::new();
    for (position, RemoteReference { path, reference, .. }) in sorted {
        let relative = stand_in(position, reference);
        if let Some(content) = files.get_mut(path) {
            *content = String::from_utf8_lossy(content).replace(reference, &relative).into_bytes();
        }
        let file = path.rsplit_once('/').map_or_else(|| relative.clone(), |(folder, _)| format!("{folder}/{relative}"));
        files.insert(file.clone(), format!("# {reference}\n").into_bytes());
        added.push(file);
    }
    added
}
