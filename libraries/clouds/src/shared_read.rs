//! A cached read that concurrent callers share.

use std::collections::BTreeMap;
use std::future::Future;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use futures_util::FutureExt;
use futures_util::future::{BoxFuture, Shared, WeakShared};
use tokio::time::Instant;

use crate::Result;

type Request<T> = BoxFuture<'static, Result<Arc<T>>>;

/// Reads with a lower maximum age than this come before a change or wait for one, so they stay
/// fresh even during a refresh.
const SHORTEST_CACHED: Duration = Duration::from_secs(1);
const REFRESH_MAX_AGE: Duration = Duration::from_mins(10);

tokio::task_local! {
    static IN_REFRESH: ();
}

/// Runs the refresh of a resource, in which cached results stay valid for minutes. Otherwise, the
/// longer a plan takes, the more often it would repeat each list.
pub async fn refresh<T>(read: impl Future<Output = T>) -> T {
    IN_REFRESH.scope((), read).await
}

/// The last result of a read.
///
/// Callers that arrive while a read is in progress wait for its result. [`SharedRead::invalidate`]
/// discards the result and also any read in progress, so nobody who writes and then reads gets old
/// data.
pub struct SharedRead<T> {
    state: Arc<Mutex<State<T>>>,
}

struct State<T> {
    /// Number of invalidations.
    epoch: u64,
    cached: Option<(Instant, Arc<T>)>,
    /// Weak, so that a read ends when everyone who waits for it is dropped. The next caller then
    /// starts a new one.
    in_progress: Option<WeakShared<Request<T>>>,
}

impl<T> Default for SharedRead<T> {
    fn default() -> Self {
        Self {
            state: Arc::new(Mutex::new(State {
                epoch: 0,
                cached: None,
                in_progress: None,
            })),
        }
    }
}

impl<T: Send + Sync + 'static> SharedRead<T> {
    /// Returns the cached result if it is at most `max_age` old, and calls `read` otherwise.
    pub async fn get<F, Fut>(&self, max_age: Duration, read: F) -> Result<Arc<T>>
    where
        F: FnOnce() -> Fut,
        Fut: Future<Output = Result<T>> + Send + 'static,
    {
        let max_age = match IN_REFRESH.try_with(|()| ()) {
            Ok(()) if max_age >= SHORTEST_CACHED => max_age.max(REFRESH_MAX_AGE),
            _ => max_age,
        };
        let request: Shared<Request<T>> = {
            let mut state = lock(&self.state);
            if let Some((time, value)) = &state.cached
                && time.elapsed() <= max_age
            {
                return Ok(Arc::clone(value));
            }
            if let Some(request) = state.in_progress.as_ref().and_then(WeakShared::upgrade) {
                request
            } else {
                let request = self.start(state.epoch, read()).shared();
                state.in_progress = request.downgrade();
                request
            }
        };
        request.await
    }

    fn start(
        &self,
        epoch: u64,
        read: impl Future<Output = Result<T>> + Send + 'static,
    ) -> Request<T> {
        let state = Arc::clone(&self.state);
        let started = Instant::now();
        async move {
            let result = read.await.map(Arc::new);
            let mut state = lock(&state);
            if state.epoch == epoch {
                state.in_progress = None;
                if let Ok(value) = &result {
                    state.cached = Some((started, Arc::clone(value)));
                }
            }
            result
        }
        .boxed()
    }

    /// Discards the result after a write.
    pub fn invalidate(&self) {
        let mut state = lock(&self.state);
        state.epoch += 1;
        state.cached = None;
        state.in_progress = None;
    }
}

/// A [`SharedRead`] for each key.
pub struct SharedReads<T>(Mutex<BTreeMap<String, Arc<SharedRead<T>>>>);

impl<T> Default for SharedReads<T> {
    fn default() -> Self {
        Self(Mutex::default())
    }
}

impl<T> SharedReads<T> {
    /// Returns the read of a key.
    pub fn of(&self, key: &str) -> Arc<SharedRead<T>> {
        Arc::clone(lock(&self.0).entry(key.to_owned()).or_default())
    }

    /// Discards all results after a write.
    pub fn invalidate(&self) {
        lock(&self.0).clear();
    }
}

fn lock<T>(state: &Mutex<T>) -> std::sync::MutexGuard<'_, T> {
    // No code panics while it holds the lock, and the state would be consistent if it did.
    state.lock().unwrap_or_else(PoisonError::into_inner)
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicUsize, Ordering};

    use super::*;

    #[tokio::test]
    async fn a_refresh_keeps_old_results_unless_it_asks_for_a_current_one() {
        let cached = Duration::from_secs(2);
        let shared = SharedRead::default();
        lock(&shared.state).cached = Some((Instant::now() - cached * 2, Arc::new("old")));
        let get = |max_age| shared.get(max_age, || async { Ok("new") });
        assert_eq!(*refresh(get(cached)).await.unwrap(), "old");
        assert_eq!(*refresh(get(Duration::ZERO)).await.unwrap(), "new");
    }

    const AGE: Duration = Duration::from_mins(1);

    fn read(
        count: &Arc<AtomicUsize>,
    ) -> impl Future<Output = Result<usize>> + Send + 'static + use<> {
        let count = Arc::clone(count);
        async move {
            tokio::task::yield_now().await;
            Ok(count.fetch_add(1, Ordering::SeqCst) + 1)
        }
    }

    #[tokio::test]
    async fn concurrent_callers_share_one_read() {
        let shared = SharedRead::default();
        let count = Arc::new(AtomicUsize::new(0));
        let results =
            futures_util::future::join_all((0..50).map(|_| shared.get(AGE, || read(&count)))).await;
        assert!(results.into_iter().all(|result| *result.unwrap() == 1));
        assert_eq!(count.load(Ordering::SeqCst), 1);
    }

    #[tokio::test]
    async fn invalidation_discards_cached_and_running_reads() {
        let shared = SharedRead::default();
        let count = Arc::new(AtomicUsize::new(0));
        let before = shared.get(AGE, || read(&count));
        let after = async {
            shared.invalidate();
            shared.get(AGE, || read(&count)).await
        };
        let (before, after) = futures_util::future::join(before, after).await;
        assert_eq!((*before.unwrap(), *after.unwrap()), (1, 2));
        assert_eq!(
            *shared.get(AGE, || read(&count)).await.unwrap(),
            2,
            "the later result is cached"
        );
    }

    #[tokio::test]
    async fn a_dropped_read_is_started_again() {
        let shared = SharedRead::default();
        let count = Arc::new(AtomicUsize::new(0));
        assert!(
            shared
                .get(AGE, std::future::pending::<Result<usize>>)
                .now_or_never()
                .is_none()
        );
        assert_eq!(*shared.get(AGE, || read(&count)).await.unwrap(), 1);
    }
}
