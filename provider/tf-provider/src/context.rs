//! Contexts: what an operation receives besides its values. [`crate::ApplyContext`] is next to
//! [`crate::Resource`], because each refers to the other.

use std::fmt;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Instant;

use tokio_util::sync::CancellationToken;

use crate::diagnostics::{Diagnostic, Diagnostics};
use crate::path::Path;

/// Collects the warnings of an operation.
#[derive(Debug, Default)]
pub(crate) struct Warnings {
    diagnostics: Mutex<Diagnostics>,
    label: Mutex<Option<String>>,
}

impl Warnings {
    pub(crate) fn push(&self, mut diagnostic: Diagnostic) {
        if let Some(label) = &*lock(&self.label) {
            diagnostic.summary = format!("{} ({label})", diagnostic.summary);
        }
        lock(&self.diagnostics).push(diagnostic);
    }

    pub(crate) fn take(&self) -> Diagnostics {
        std::mem::take(&mut *lock(&self.diagnostics))
    }
}

/// Locks the mutex and ignores poisoning. Each caller does one simple operation, such as a push or
/// an assignment, so a panic cannot leave the value half-written.
pub(crate) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// The context of [`Provider::configure`](crate::Provider::configure).
#[derive(Debug)]
pub struct ConfigureContext {
    /// Version of Terraform or OpenTofu.
    pub terraform_version: String,
    /// Cancelled when the user interrupts Terraform.
    pub stop: CancellationToken,
    pub(crate) warnings: Warnings,
}

impl ConfigureContext {
    /// Shows a warning.
    pub fn warn(&self, diagnostic: Diagnostic) {
        self.warnings.push(diagnostic);
    }
}

/// The context of plans.
pub struct PlanContext<P> {
    /// The result of [`Provider::configure`](crate::Provider::configure).
    pub provider_data: Arc<P>,
    /// Cancelled when the user interrupts Terraform. Use it to stop tasks that you spawn. The
    /// operation's own future is dropped.
    pub stop: CancellationToken,
    /// When the operation times out.
    pub deadline: Instant,
    /// Whether the configuration has no unknown value. Otherwise, the plan during the apply gets
    /// other input than this one.
    pub is_config_known: bool,
    pub(crate) warnings: Warnings,
    pub(crate) requires_replace: Mutex<Vec<Path>>,
}

impl<P> PlanContext<P> {
    /// Adds the ID of the resource to the summaries of later warnings. Terraform shows only one of
    /// several warnings with the same summary.
    pub fn label_warnings(&self, id: &str) {
        *lock(&self.warnings.label) = Some(id.to_owned());
    }

    /// Returns whether the command is `terraform destroy`. It first makes a normal plan, which it
    /// discards.
    pub fn is_destroy_command(&self) -> bool {
        crate::terraform_command::is_destroy()
    }

    /// Shows a warning. Terraform does not show it again when it applies a saved plan.
    pub fn warn(&self, diagnostic: Diagnostic) {
        self.warnings.push(diagnostic);
    }

    /// Plans to replace the resource because of the change at `path`. Terraform ignores paths whose
    /// value does not change.
    pub fn require_replace(&self, path: Path) {
        lock(&self.requires_replace).push(path);
    }
}

/// The context of reads, imports, data sources and ephemeral resources.
pub struct ReadContext<P> {
    /// The result of [`Provider::configure`](crate::Provider::configure).
    pub provider_data: Arc<P>,
    /// Cancelled when the user interrupts Terraform. Use it to stop tasks that you spawn. The
    /// operation's own future is dropped.
    pub stop: CancellationToken,
    /// When the operation times out.
    pub deadline: Instant,
    pub(crate) warnings: Warnings,
}

impl<P> ReadContext<P> {
    /// Adds the ID of the resource to the summaries of later warnings. Terraform shows only one of
    /// several warnings with the same summary.
    pub fn label_warnings(&self, id: &str) {
        *lock(&self.warnings.label) = Some(id.to_owned());
    }

    /// Shows a warning.
    pub fn warn(&self, diagnostic: Diagnostic) {
        self.warnings.push(diagnostic);
    }
}

impl<P> fmt::Debug for PlanContext<P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("PlanContext")
            .field("deadline", &self.deadline)
            .finish_non_exhaustive()
    }
}

impl<P> fmt::Debug for ReadContext<P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ReadContext")
            .field("deadline", &self.deadline)
            .finish_non_exhaustive()
    }
}
