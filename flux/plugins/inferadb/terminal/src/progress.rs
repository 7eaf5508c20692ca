//! Shows progress on a terminal if rendering takes longer than a second.

use std::io::{IsTerminal as _, Write as _};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant};

const DELAY: Duration = Duration::from_secs(1);

pub struct Progress {
    /// What is rendered, such as `Kustomizations`.
    items: &'static str,
    started: Instant,
    is_terminal: bool,
    total: AtomicUsize,
    done: AtomicUsize,
}

impl Progress {
    pub fn new(items: &'static str) -> Self {
        let is_terminal = std::io::stderr().is_terminal();
        Progress {
            items,
            started: Instant::now(),
            is_terminal,
            total: AtomicUsize::new(0),
            done: AtomicUsize::new(0),
        }
    }

    /// Adds items to the total.
    pub fn add_total(&self, items: usize) {
        self.total.fetch_add(items, Ordering::Relaxed);
    }

    /// Counts one item as done.
    pub fn increment(&self) {
        let done = self.done.fetch_add(1, Ordering::Relaxed) + 1;
        if self.is_visible() {
            let total = self.total.load(Ordering::Relaxed);
            let _ = write!(
                std::io::stderr().lock(),
                "\rRendered {done} of {total} {}\x1b[K",
                self.items
            );
        }
    }

    fn is_visible(&self) -> bool {
        self.is_terminal && self.started.elapsed() > DELAY
    }
}

impl Drop for Progress {
    fn drop(&mut self) {
        if self.is_visible() {
            let _ = write!(std::io::stderr().lock(), "\r\x1b[K");
        }
    }
}
