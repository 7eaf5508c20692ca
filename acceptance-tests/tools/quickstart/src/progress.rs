//! Shows what Terraform, the simulated cloud and its nodes do while a command runs.

use std::collections::BTreeSet;
use std::time::Duration;

use sandbox_core::ledger::{Ledger, Outcome};
use serde_json::Value as Json;
use terraform_driver::Run;

use crate::console::Console;
use crate::events::Events;
use crate::provider_log;

/// Interval between reads of the ledger.
const INTERVAL: Duration = Duration::from_millis(100);

/// Prints each event once.
pub(crate) struct Progress<'a> {
    console: &'a Console,
    ledger: &'a Ledger,
    events: Events,
    /// Calls that are already handled.
    handled: BTreeSet<u64>,
    printed: BTreeSet<String>,
}

impl<'a> Progress<'a> {
    pub(crate) fn new(console: &'a Console, ledger: &'a Ledger) -> Self {
        Self {
            console,
            ledger,
            events: Events::default(),
            handled: BTreeSet::new(),
            printed: BTreeSet::new(),
        }
    }

    /// Follows a command until its output ends: Terraform's messages, calls in the sandbox's
    /// ledger, and waits in the provider's log.
    pub(crate) async fn follow(&mut self, run: &mut Run) {
        let (Some(mut messages), Some(mut log)) = (run.messages(), run.log()) else {
            return;
        };
        let before = self.ledger.newest();
        let mut interval = tokio::time::interval(INTERVAL);
        let mut log_is_open = true;
        loop {
            tokio::select! {
                message = messages.recv() => match message {
                    Some(message) => {
                        self.show_calls(before);
                        self.show_message(&message);
                    }
                    None => break,
                },
                line = log.recv(), if log_is_open => match line {
                    Some(line) => {
                        self.show_calls(before);
                        self.show_wait(&line);
                    }
                    None => log_is_open = false,
                },
                _ = interval.tick() => self.show_calls(before),
            }
        }
    }

    /// Shows successful calls that were started after call `before`.
    fn show_calls(&mut self, before: u64) {
        for call in self.ledger.calls_after(before) {
            // Calls stay open if the client disconnects.
            if call.outcome == Outcome::Open
                || !self.handled.insert(call.number)
                || call.outcome != Outcome::Ok
            {
                continue;
            }
            for event in self.events.describe(&call) {
                self.detail_once(event);
            }
        }
    }

    fn show_wait(&mut self, line: &str) {
        if let Some(progress) = provider_log::parse_progress(line) {
            self.detail_once(progress);
        }
    }

    /// Polls and repeated log lines have the same text.
    fn detail_once(&mut self, text: String) {
        if !self.printed.contains(&text) {
            self.console.detail(&text);
            self.printed.insert(text);
        }
    }

    fn show_message(&mut self, message: &Json) {
        let text = message["@message"].as_str().unwrap_or_default();
        match message["type"].as_str() {
            Some("planned_change" | "apply_start") => self.console.step(text),
            Some("apply_complete" | "change_summary") => self.console.complete(text),
            Some("diagnostic") => {
                let detail = message["diagnostic"]["detail"].as_str().unwrap_or_default();
                // Terraform plans each resource again during the apply, and repeats the warnings of
                // the plan.
                if !self.printed.insert(format!("{text}\n{detail}")) {
                    return;
                }
                self.console.step(text);
                for line in detail.lines() {
                    self.console.detail(line);
                }
            }
            _ => {}
        }
    }
}
