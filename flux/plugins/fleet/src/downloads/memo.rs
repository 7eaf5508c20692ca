//! Does each piece of work once, whichever thread asks first.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, OnceLock, PoisonError};

use crate::error::{Error, Result};

/// Without a limit, a hostile server could answer with one new source after another.
const MAX_ENTRIES: usize = 2000;

/// Results by key. Failures are kept too, or each cluster would wait for the same timeout.
pub(super) struct Memo<T>(Mutex<HashMap<String, Arc<OnceLock<Result<T>>>>>);

impl<T> Default for Memo<T> {
    fn default() -> Self {
        Memo(Mutex::default())
    }
}

impl<T: Clone> Memo<T> {
    pub(super) fn get(&self, key: &str, work: impl FnOnce() -> Result<T>) -> Result<T> {
        let mut results = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if results.len() == MAX_ENTRIES && !results.contains_key(key) {
            return Err(Error::Usage(format!(
                "the clusters need more than {MAX_ENTRIES} downloads. Select fewer clusters."
            )));
        }
        let result = Arc::clone(results.entry(key.to_owned()).or_default());
        drop(results);
        let result = result.get_or_init(work).as_ref();
        result.cloned().map_err(Error::duplicate)
    }
}
