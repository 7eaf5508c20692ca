//! The line on standard error that shows progress. It only appears on a terminal.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use indicatif::{ProgressBar, ProgressDrawTarget, ProgressStyle};

use crate::output::{LIVE_LINES, escape_line};

const DELAY: Duration = Duration::from_secs(1);

/// A line that is redrawn in place, and cleared when dropped.
pub struct LiveLine(ProgressBar);

impl Default for LiveLine {
    fn default() -> Self {
        let bar = LIVE_LINES.add(ProgressBar::no_length());
        if let Ok(style) = ProgressStyle::with_template("{msg}") {
            bar.set_style(style);
        }
        Self(bar)
    }
}

impl LiveLine {
    /// Whether standard error is a terminal that can show one.
    pub fn is_supported() -> bool {
        !ProgressDrawTarget::stderr().is_hidden()
    }

    /// Replaces the text. It wraps, because the reason for a wait is at its end.
    pub fn show(&self, text: &str) {
        self.0.set_message(escape_line(text));
    }

    /// Removes the line for good.
    pub fn clear(&self) {
        if !self.0.is_finished() {
            self.0.finish_and_clear();
        }
    }
}

/// Counts what is rendered, and shows that after a second.
pub struct Progress {
    items: &'static str,
    started: Instant,
    line: LiveLine,
    total: AtomicUsize,
    done: AtomicUsize,
}

impl Progress {
    /// Starts to count `items`, such as `Kustomizations`.
    pub fn new(items: &'static str) -> Self {
        Progress {
            items,
            started: Instant::now(),
            line: LiveLine::default(),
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
        if self.started.elapsed() > DELAY {
            let total = self.total.load(Ordering::Relaxed);
            self.line
                .show(&format!("Rendered {done} of {total} {}", self.items));
        }
    }
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use test_support::on_terminal;

    use super::*;
    use crate::output::print_message;

    const ERASE_LINE: &str = "\x1b[2K";

    /// Runs itself again, on a terminal.
    #[test]
    fn a_long_live_line_is_complete_and_a_message_leaves_no_live_line_behind() {
        if std::env::var_os("ON_TERMINAL").is_some() {
            let line = LiveLine::default();
            line.show(&format!("{} working", "x".repeat(200)));
            print_message("a result");
            return;
        }
        let program = std::env::current_exe().unwrap();
        let output = on_terminal([program.as_os_str(), "leaves_no_live_line".as_ref()])
            .envs([("ON_TERMINAL", "1"), ("TERM", "xterm")])
            .output()
            .unwrap();
        let screen = String::from_utf8(output.stdout).unwrap();
        let (before, after) = screen.split_once("a result").unwrap();
        for part in [before, after] {
            let (_, rest) = part.rsplit_once("working").unwrap();
            assert!(rest.contains(ERASE_LINE), "{screen:?}");
        }
    }
}
