//! Prints the quickstart's output.

#![allow(clippy::print_stdout, reason = "the only place that prints")]

use std::fmt::Display;
use std::io::{IsTerminal, Write as _};
use std::time::Instant;

/// Prints steps with the seconds since the start, and in colour on a terminal.
pub(crate) struct Console {
    started: Instant,
    colour: bool,
}

impl Console {
    pub(crate) fn new() -> Self {
        let colour = std::io::stdout().is_terminal() && std::env::var_os("NO_COLOR").is_none();
        Self {
            started: Instant::now(),
            colour,
        }
    }

    /// Prints a heading after an empty line.
    pub(crate) fn heading(&self, text: impl Display) {
        self.print(&format!("\n{}\n", self.paint("1", text)));
    }

    /// Prints a shell command.
    pub(crate) fn command(&self, text: impl Display) {
        self.print(&format!("{}\n", self.paint("36", format!("$ {text}"))));
    }

    /// Prints a step that started.
    pub(crate) fn step(&self, text: impl Display) {
        self.print(&format!("{}  {text}\n", self.clock()));
    }

    /// Prints a step that completed.
    pub(crate) fn complete(&self, text: impl Display) {
        self.step(self.paint("32", text));
    }

    /// Prints what happens during a step.
    pub(crate) fn detail(&self, text: impl Display) {
        self.print(&format!("{}    {text}\n", self.clock()));
    }

    /// Prints plain text.
    pub(crate) fn text(&self, text: impl Display) {
        self.print(&format!("{text}\n"));
    }

    /// Prints the error that ends the program.
    pub(crate) fn error(&self, text: impl Display) {
        self.print(&format!("\n{} {text}\n", self.paint("31", "Error:")));
    }

    fn clock(&self) -> String {
        self.paint(
            "2",
            format!("{:>6.1}s", self.started.elapsed().as_secs_f64()),
        )
    }

    fn paint(&self, code: &str, text: impl Display) -> String {
        if self.colour {
            format!("\u{1b}[{code}m{text}\u{1b}[0m")
        } else {
            text.to_string()
        }
    }

    #[allow(clippy::unused_self, reason = "all output goes through the console")]
    fn print(&self, text: &str) {
        let mut out = std::io::stdout().lock();
        // A closed pipe does not stop the quickstart.
        let _ = out.write_all(text.as_bytes()).and_then(|()| out.flush());
    }
}
