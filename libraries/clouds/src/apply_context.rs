//! What every `apply_*` method gets besides the desired state.

use std::sync::{Mutex, PoisonError};

use crate::{AnchorResource, OwnershipId};

/// Receives the state after each object that is created, so that an interrupted apply leaves a
/// correct record.
pub trait StateObserver<T>: Send + Sync {
    /// `state` includes everything that exists by now.
    fn observe(&self, state: &T);
}

impl<T, F: Fn(&T) + Send + Sync> StateObserver<T> for F {
    fn observe(&self, state: &T) {
        self(state);
    }
}

/// The owner, the existing anchor and the observer of an apply.
pub struct ApplyContext<'a, T> {
    /// Owner of the resource.
    pub ownership_id: &'a OwnershipId,
    /// Anchor of the existing resource to update or resume. If it is `None`, the apply finds or
    /// creates the anchor.
    pub anchor: Option<&'a AnchorResource>,
    /// Receives the state as it grows.
    pub observer: &'a dyn StateObserver<T>,
}

impl<'a, T: 'a> ApplyContext<'a, T> {
    /// Returns a context without an observer.
    pub fn new(ownership_id: &'a OwnershipId, anchor: Option<&'a AnchorResource>) -> Self {
        Self {
            ownership_id,
            anchor,
            observer: &|_: &T| (),
        }
    }

    /// Sets the observer.
    #[must_use]
    pub fn observed_by(self, observer: &'a dyn StateObserver<T>) -> Self {
        Self { observer, ..self }
    }
}

/// The state as it grows, which the observer receives after each change.
pub struct Progress<'a, T> {
    state: Mutex<T>,
    observer: &'a dyn StateObserver<T>,
}

impl<'a, T: Clone> Progress<'a, T> {
    /// Starts with a state that the observer does not receive.
    pub fn new(state: T, observer: &'a dyn StateObserver<T>) -> Self {
        Self {
            state: Mutex::new(state),
            observer,
        }
    }

    /// Changes the state, and passes it to the observer.
    pub fn update(&self, change: impl FnOnce(&mut T)) {
        let mut state = self.state.lock().unwrap_or_else(PoisonError::into_inner);
        change(&mut state);
        let now = state.clone();
        drop(state);
        self.observer.observe(&now);
    }
}
