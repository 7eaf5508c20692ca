//! Runs work on several threads.

use std::sync::{Condvar, Mutex, OnceLock, PoisonError, mpsc};
use std::thread::{Builder, JoinHandle, Scope};

/// Cached, as reading the limits of control groups takes time.
fn cores() -> usize {
    static CORES: OnceLock<usize> = OnceLock::new();
    *CORES.get_or_init(|| std::thread::available_parallelism().map_or(2, usize::from))
}

/// Limits how many programs run at the same time to the number of cores.
#[derive(Debug)]
pub(crate) struct Semaphore {
    free: Mutex<usize>,
    released: Condvar,
}

impl Semaphore {
    pub(crate) fn new() -> Self {
        Semaphore {
            free: Mutex::new(cores()),
            released: Condvar::new(),
        }
    }

    /// Waits for a free permit, then runs `work`.
    pub(crate) fn run<R>(&self, work: impl FnOnce() -> R) -> R {
        let free = self.free.lock().unwrap_or_else(PoisonError::into_inner);
        let mut free = self
            .released
            .wait_while(free, |free| *free == 0)
            .unwrap_or_else(PoisonError::into_inner);
        *free -= 1;
        drop(free);
        let permit = Permit(self);
        let result = work();
        drop(permit);
        result
    }
}

/// Released when dropped, so also after a panic.
struct Permit<'s>(&'s Semaphore);

impl Drop for Permit<'_> {
    fn drop(&mut self) {
        *self.0.free.lock().unwrap_or_else(PoisonError::into_inner) += 1;
        self.0.released.notify_one();
    }
}

type Job = Box<dyn FnOnce() + Send>;

/// Runs jobs in the background, one after the other. Dropping it waits for all of them.
#[derive(Default)]
pub(crate) struct BackgroundQueue(OnceLock<(mpsc::Sender<Job>, Option<JoinHandle<()>>)>);

impl BackgroundQueue {
    pub(crate) fn run(&self, job: impl FnOnce() + Send + 'static) {
        let (sender, _) = self.0.get_or_init(|| {
            let (sender, jobs) = mpsc::channel::<Job>();
            (
                sender,
                Builder::new()
                    .spawn(move || jobs.into_iter().for_each(|job| job()))
                    .ok(),
            )
        });
        // If the thread did not start or has panicked, runs the job here.
        if let Err(mpsc::SendError(job)) = sender.send(Box::new(job)) {
            job();
        }
    }
}

impl Drop for BackgroundQueue {
    fn drop(&mut self) {
        if let Some((sender, Some(thread))) = self.0.take() {
            drop(sender);
            let _ = thread.join();
        }
    }
}

/// Calls `work` with each item, on one thread per core. Returns the results in the order of the
/// items.
pub(crate) fn parallel_map<T: Sync, R: Send>(items: &[T], work: impl Fn(&T) -> R + Sync) -> Vec<R> {
    map_on_threads(cores().min(items.len()), items.iter(), work)
}

/// Like [`parallel_map`], for short work: starts a thread only for every `items_per_thread` items.
pub(crate) fn parallel_map_short<T: Sync, R: Send>(
    items: &[T],
    items_per_thread: usize,
    work: impl Fn(&T) -> R + Sync,
) -> Vec<R> {
    map_on_threads(
        cores().min(items.len() / items_per_thread.max(1)),
        items.iter(),
        work,
    )
}

/// Like [`parallel_map`], for work that waits for programs and so can use more than one thread per
/// core.
pub(crate) fn parallel_map_waiting<T: Send, R: Send>(
    items: Vec<T>,
    threads_per_core: usize,
    work: impl Fn(T) -> R + Sync,
) -> Vec<R> {
    let threads = (threads_per_core * cores()).min(items.len());
    map_on_threads(threads, items.into_iter(), work)
}

fn map_on_threads<T, R: Send>(
    threads: usize,
    items: impl Iterator<Item = T> + Send,
    work: impl Fn(T) -> R + Sync,
) -> Vec<R> {
    if threads < 2 {
        return items.map(work).collect();
    }
    let pending = Mutex::new(items.enumerate());
    let results: Mutex<Vec<(usize, R)>> = Mutex::default();
    let run = || {
        loop {
            let next = pending
                .lock()
                .unwrap_or_else(PoisonError::into_inner)
                .next();
            let Some((index, item)) = next else { break };
            let result = work(item);
            results
                .lock()
                .unwrap_or_else(PoisonError::into_inner)
                .push((index, result));
        }
    };
    std::thread::scope(|scope| start_threads(scope, threads, &run));
    let mut results = results.into_inner().unwrap_or_else(PoisonError::into_inner);
    results.sort_by_key(|(index, _)| *index);
    results.into_iter().map(|(_, result)| result).collect()
}

/// Runs `run` on several threads, including this one. Each thread starts the next, as starting one
/// takes time.
fn start_threads<'scope>(
    scope: &'scope Scope<'scope, '_>,
    threads: usize,
    run: &'scope (impl Fn() + Sync),
) {
    if threads > 1 {
        // If it fails, the threads that run already do the work.
        let _ = Builder::new().spawn_scoped(scope, move || start_threads(scope, threads - 1, run));
    }
    run();
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;

    #[test]
    fn returns_results_in_the_order_of_the_items() {
        let items: Vec<usize> = (0..1000).collect();
        let expected: Vec<usize> = items.iter().map(|item| item * 2).collect();
        assert_eq!(parallel_map(&items, |item| item * 2), expected);
        assert_eq!(parallel_map_short(&items, 8, |item| item * 2), expected);
        assert_eq!(parallel_map_short(&items, 2000, |item| item * 2), expected);
        assert_eq!(parallel_map_waiting(items, 4, |item| item * 2), expected);
        assert_eq!(
            parallel_map_waiting(Vec::new(), 1, |item: usize| item),
            [] as [usize; 0]
        );
    }

    #[test]
    fn finishes_background_jobs_in_order_when_dropped() {
        let done = Arc::new(Mutex::new(Vec::new()));
        let queue = BackgroundQueue::default();
        for number in 0..100 {
            let done = Arc::clone(&done);
            queue.run(move || {
                done.lock()
                    .unwrap_or_else(PoisonError::into_inner)
                    .push(number);
            });
        }
        drop(queue);
        assert_eq!(
            *done.lock().unwrap_or_else(PoisonError::into_inner),
            (0..100).collect::<Vec<_>>()
        );
    }
}
