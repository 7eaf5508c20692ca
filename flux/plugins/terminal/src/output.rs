//! Writes results to standard output, and messages to standard error.

use std::io::{ErrorKind, IsTerminal as _, Write as _};
use std::sync::LazyLock;
use std::sync::atomic::{AtomicBool, Ordering};

use indicatif::MultiProgress;

pub use crate::escape::{escape_line, escape_lines};

/// The `tracing` target of what the user sees anyway.
pub const SCREEN: &str = "inferadb_screen";

static IS_INCOMPLETE: AtomicBool = AtomicBool::new(false);

/// The lines that show progress. They stay below all messages.
pub(crate) static LIVE_LINES: LazyLock<MultiProgress> = LazyLock::new(MultiProgress::new);

/// Prints a result. If the reader has closed the pipe, it does not need the rest.
pub fn print(text: &str) {
    tracing::info!(target: SCREEN, "{text}");
    let mut out = std::io::stdout().lock();
    let written = out.write_all(text.as_bytes()).and_then(|()| out.flush());
    if let Err(error) = written
        && error.kind() != ErrorKind::BrokenPipe
    {
        print_error(&format!("cannot write the output: {error}"));
        IS_INCOMPLETE.store(true, Ordering::Relaxed);
    }
}

/// Whether a result could not be written.
pub fn is_incomplete() -> bool {
    IS_INCOMPLETE.load(Ordering::Relaxed)
}

/// Prints why a command fails.
pub fn print_error(message: &str) {
    print_message(&format!("error: {message}"));
}

/// Prints a problem that does not stop the command.
pub fn print_warning(message: &str) {
    print_message(&format!("warning: {message}"));
}

/// Prints a fact that is not part of the result.
pub fn print_note(message: &str) {
    print_message(&format!("note: {message}"));
}

/// Prints to standard error, with control characters escaped.
pub fn print_message(message: &str) {
    tracing::info!(target: SCREEN, "{message}");
    print_escaped(&escape_lines(message));
}

/// Prints a message that can have colors, and does not log it. The caller escapes its text.
pub fn print_escaped(message: &str) {
    let _ = LIVE_LINES.suspend(|| writeln!(std::io::stderr().lock(), "{message}"));
}

/// Returns a number with its noun, such as `1 node` or `3 nodes`.
pub fn count(number: usize, noun: &str) -> String {
    format!("{number} {noun}{}", if number == 1 { "" } else { "s" })
}

/// Whether results may contain colors.
pub fn has_colors() -> bool {
    let is_dumb = std::env::var_os("TERM").is_some_and(|term| term == "dumb");
    std::io::stdout().is_terminal()
        && !is_dumb
        && std::env::var_os("NO_COLOR").is_none_or(|value| value.is_empty())
}
