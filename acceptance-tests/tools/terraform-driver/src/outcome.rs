//! Results of commands, from Terraform's machine-readable output.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use serde_json::Value as Json;

/// An error or a warning.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Diagnostic {
    /// Whether it is an error.
    pub is_error: bool,
    /// Summary.
    pub summary: String,
    /// Detail.
    pub detail: String,
    /// Address of the resource, such as `inferadb_region.nyc1`.
    pub address: String,
    /// The line of configuration that Terraform shows, which contains the attribute.
    pub code: String,
}

impl Diagnostic {
    /// Returns everything that a user sees.
    pub fn text(&self) -> String {
        format!("{}\n{}\n{}", self.code, self.summary, self.detail)
    }
}

/// Result of a command.
#[derive(Clone, Debug, Default)]
pub struct Outcome {
    /// Arguments of the command.
    pub command: String,
    /// Exit code. `None` if a signal ended it.
    pub code: Option<i32>,
    /// Lines of machine-readable output.
    pub messages: Vec<Json>,
    /// Standard output.
    pub stdout: String,
    /// Standard error, which contains the log.
    pub stderr: String,
}

#[allow(
    clippy::return_self_not_must_use,
    reason = "each method is an assertion"
)]
impl Outcome {
    /// Returns errors and warnings in order.
    pub fn diagnostics(&self) -> Vec<Diagnostic> {
        self.of_type("diagnostic")
            .map(|message| {
                let diagnostic = &message["diagnostic"];
                let text = |value: &Json| value.as_str().unwrap_or_default().to_owned();
                Diagnostic {
                    is_error: diagnostic["severity"] == "error",
                    summary: text(&diagnostic["summary"]),
                    detail: text(&diagnostic["detail"]),
                    address: text(&diagnostic["address"]),
                    code: text(&diagnostic["snippet"]["code"]),
                }
            })
            .collect()
    }

    /// Returns errors in order.
    pub fn errors(&self) -> Vec<Diagnostic> {
        self.diagnostics()
            .into_iter()
            .filter(|diagnostic| diagnostic.is_error)
            .collect()
    }

    /// Returns warnings in order, except for the one about development overrides.
    pub fn warnings(&self) -> Vec<Diagnostic> {
        self.diagnostics()
            .into_iter()
            .filter(|diagnostic| {
                !diagnostic.is_error && !diagnostic.summary.contains("development overrides")
            })
            .collect()
    }

    /// Returns the planned action of each resource: `create`, `update`, `replace` or `delete`.
    pub fn planned(&self) -> BTreeMap<String, String> {
        self.of_type("planned_change")
            .filter_map(|message| {
                let change = &message["change"];
                Some((
                    change["resource"]["addr"].as_str()?.to_owned(),
                    change["action"].as_str()?.to_owned(),
                ))
            })
            .collect()
    }

    /// Asserts that the command succeeded.
    ///
    /// # Panics
    /// If it failed.
    #[track_caller]
    pub fn succeeds(self) -> Self {
        assert!(self.code == Some(0), "{}", self.report());
        self
    }

    /// Asserts that the command failed with an error message.
    ///
    /// # Panics
    /// If it did not.
    #[track_caller]
    pub fn fails(self) -> Self {
        assert!(
            self.code == Some(1) && !self.errors().is_empty(),
            "the command should fail with an error: {}",
            self.report()
        );
        self
    }

    /// Asserts that the plan has no changes.
    ///
    /// # Panics
    /// If it has changes.
    #[track_caller]
    pub fn is_empty_plan(self) -> Self {
        assert!(
            self.code == Some(0) && self.planned().is_empty(),
            "the plan should be empty: {}",
            self.report()
        );
        self
    }

    /// Asserts that the plan has changes.
    ///
    /// # Panics
    /// If it has no changes.
    #[track_caller]
    pub fn has_changes(self) -> Self {
        assert!(
            self.code == Some(2),
            "the plan should have changes: {}",
            self.report()
        );
        self
    }

    /// Asserts that an error contains all of these texts.
    ///
    /// # Panics
    /// If none does.
    #[track_caller]
    pub fn says(self, words: &[&str]) -> Self {
        let errors = self.errors();
        assert!(
            errors
                .iter()
                .any(|error| words.iter().all(|word| error.text().contains(word))),
            "no error says {words:?}: {}",
            self.report()
        );
        self
    }

    /// Asserts that a warning contains all of these texts.
    ///
    /// # Panics
    /// If none does.
    #[track_caller]
    pub fn warns(self, words: &[&str]) -> Self {
        let warnings = self.warnings();
        assert!(
            warnings
                .iter()
                .any(|warning| words.iter().all(|word| warning.text().contains(word))),
            "no warning says {words:?}: {}",
            self.report()
        );
        self
    }

    /// Returns the command, its exit code, and what a user sees.
    pub fn report(&self) -> String {
        let mut report = format!("`{}` exited with {:?}\n", self.command, self.code);
        for (address, action) in self.planned() {
            let _ = writeln!(report, "  plan: {action} {address}");
        }
        for diagnostic in self.diagnostics() {
            let kind = if diagnostic.is_error {
                "error"
            } else {
                "warning"
            };
            let _ = writeln!(
                report,
                "  {kind}: {} ({})\n    {}\n    {}",
                diagnostic.summary, diagnostic.address, diagnostic.detail, diagnostic.code
            );
        }
        // Without errors in JSON, standard error explains the failure.
        if self.errors().is_empty() {
            for line in self
                .stderr
                .lines()
                .rev()
                .take(20)
                .collect::<Vec<_>>()
                .into_iter()
                .rev()
            {
                let _ = writeln!(report, "  | {line}");
            }
        }
        report
    }

    fn of_type<'a>(&'a self, name: &'a str) -> impl Iterator<Item = &'a Json> {
        self.messages
            .iter()
            .filter(move |message| message["type"] == name)
    }
}
