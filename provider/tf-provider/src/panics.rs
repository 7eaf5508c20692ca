//! Turns panics into diagnostics.

use std::any::Any;
use std::cell::RefCell;
use std::future::Future;
use std::panic::{self, AssertUnwindSafe};

use futures_util::FutureExt;

use crate::diagnostics::Diagnostic;

thread_local! {
    /// Source location of the last panic on this thread. A future's panic is caught on the thread
    /// where it happens.
    static LAST_LOCATION: RefCell<Option<String>> = const { RefCell::new(None) };
}

/// Logs panics instead of printing them, and keeps their location for the diagnostic.
pub(crate) fn install_hook() {
    panic::set_hook(Box::new(|info| {
        let location = info.location().map(ToString::to_string);
        tracing::error!(
            location = location.as_deref().unwrap_or("unknown"),
            "the provider panicked: {}",
            message(info.payload())
        );
        LAST_LOCATION.with(|last| *last.borrow_mut() = location);
    }));
}

/// Runs `future` and returns an error if it panics. `description` starts the error's first
/// sentence: "Creating `example_disk`".
pub(crate) async fn catch_panic<T>(
    description: &str,
    future: impl Future<Output = T>,
) -> Result<T, Diagnostic> {
    AssertUnwindSafe(future)
        .catch_unwind()
        .await
        .map_err(|payload| diagnostic(description, &*payload))
}

/// Runs `f` and returns an error if it panics.
pub(crate) fn catch_panic_sync<T>(
    description: &str,
    f: impl FnOnce() -> T,
) -> Result<T, Diagnostic> {
    panic::catch_unwind(AssertUnwindSafe(f)).map_err(|payload| diagnostic(description, &*payload))
}

fn diagnostic(description: &str, payload: &(dyn Any + Send)) -> Diagnostic {
    let location = LAST_LOCATION.with(|last| last.borrow_mut().take());
    let location = location.map_or_default(|location| format!(" at {location}"));
    Diagnostic::error("The provider crashed")
        .detail(format!(
            "{description} panicked{location}: {}.",
            message(payload)
        ))
        .bug()
}

fn message(payload: &(dyn Any + Send)) -> &str {
    payload
        .downcast_ref::<&str>()
        .copied()
        .or_else(|| payload.downcast_ref::<String>().map(String::as_str))
        .unwrap_or("no message")
}
