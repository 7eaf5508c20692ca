//! A Kustomization that is ready to be rendered.

use std::sync::Arc;

use crate::error::{Error, Result};
use crate::render::kustomization::{PreparedBuild, Rendered, Renderer};
use crate::render::sources::Artifact;

pub(super) struct PendingRender {
    pub(super) artifact: Arc<Artifact>,
    /// The key under which the artifact stores the result for other clusters.
    pub(super) key: String,
    pub(super) build: PreparedBuild,
    /// What Flux would find in the folder, and this build cannot.
    pub(super) gaps: Vec<Error>,
}

impl PendingRender {
    /// Whether kustomize must run, as the result is not cached.
    pub(super) fn needs_kustomize(&self) -> bool {
        !self.build.is_cached()
    }

    /// Returns the result, with the paths of files in this repository.
    pub(super) fn finish(self, renderer: &Renderer) -> Result<Rendered> {
        let rendered = renderer
            .finish(&self.artifact.tree, self.build)
            .map_err(|error| self.artifact.locate(error))?;
        self.artifact.add_rendered(self.key, &rendered);
        Ok(self.artifact.with_repository_paths(rendered))
    }
}
