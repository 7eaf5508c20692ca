//! The state of one Kustomization or ResourceSet during a build.

use serde_json::Value;

use super::Built;
use crate::error::{Error, Result};
use crate::kubernetes::object::Object;
use crate::render::kustomization::Rendered;

/// A Kustomization or ResourceSet that is being built.
pub(super) struct Part {
    pub(super) object: Object,
    /// The object with other values for secrets, if it contains any.
    pub(super) decoy: Option<Value>,
    pub(super) parent: Option<String>,
    pub(super) stage: Stage,
    pub(super) files: Vec<String>,
    /// What its artifact lacks here.
    pub(super) gaps: Vec<Error>,
}

pub(super) enum Stage {
    /// Found, but not rendered.
    New,
    /// Rendered by kustomize. Its variables are not substituted yet.
    Rendered(Result<Rendered>),
    Done(Result<Built>),
}

/// What a part waits for. If no other part can add it, the part with the smallest value is built
/// without it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum WaitsFor {
    Nothing,
    /// It waits for optional objects. It goes first, because it may add what other parts need.
    Optional,
    /// It waits for any further object that its label selector could match.
    Selected,
    Required,
}

impl Part {
    /// Whether this is a Kustomization that kustomize has not rendered yet.
    pub(super) fn needs_rendering(&self) -> bool {
        matches!(self.stage, Stage::New) && self.object.is_flux_kustomization()
    }
}
