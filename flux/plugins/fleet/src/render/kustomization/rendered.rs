//! The result of a build.

use std::sync::Arc;

use super::document::Document;
use super::remote::RemoteReference;

/// The output of `kustomize build`.
#[derive(Clone, Debug)]
pub(crate) struct Rendered {
    pub(crate) documents: Arc<Vec<Document>>,
    /// The files that the build used.
    pub(crate) files: Vec<String>,
    /// The remote files that are missing.
    pub(crate) remote: Vec<RemoteReference>,
}
