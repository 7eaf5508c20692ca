//! Errors and warnings that Terraform shows to users.

use std::error::Error;
use std::{fmt, io};

use crate::path::Path;

/// An error or a warning.
///
/// ```
/// use tf_provider::{Diagnostic, path};
///
/// let error = Diagnostic::error("CIDR blocks overlap")
///     .detail("`10.0.0.0/16` is already in use. Choose a different `cidr_block`.")
///     .at(path!("cidr_block"));
/// assert_eq!(error.path().to_string(), "cidr_block");
/// ```
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Diagnostic {
    pub(crate) severity: Severity,
    pub(crate) summary: String,
    pub(crate) detail: String,
    pub(crate) path: Path,
    pub(crate) is_bug: bool,
    pub(crate) code: Option<&'static str>,
}

/// The severity of a [`Diagnostic`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Severity {
    /// The operation failed.
    Error,
    /// The operation continued.
    Warning,
}

impl Diagnostic {
    /// Creates an error. `summary` is a short phrase without a period that says what failed.
    pub fn error(summary: impl Into<String>) -> Self {
        Self::new(Severity::Error, summary)
    }

    /// Creates a warning. `summary` is a short phrase without a period.
    pub fn warning(summary: impl Into<String>) -> Self {
        Self::new(Severity::Warning, summary)
    }

    fn caused_by(summary: impl Into<String>, error: &dyn Error) -> Self {
        let causes = std::iter::successors(Some(error), |&error| error.source());
        let causes: Vec<String> = causes.map(ToString::to_string).collect();
        Self::error(summary).detail(format!("{}.", causes.join(": ").trim_end_matches('.')))
    }

    fn new(severity: Severity, summary: impl Into<String>) -> Self {
        Self {
            severity,
            summary: summary.into(),
            detail: String::new(),
            path: Path::root(),
            is_bug: false,
            code: None,
        }
    }

    /// Sets the detail: the cause, what exists now, and the next step, in sentences.
    #[must_use]
    pub fn detail(mut self, detail: impl Into<String>) -> Self {
        self.detail = detail.into();
        self
    }

    /// Sets the attribute or block that Terraform highlights in the configuration.
    #[must_use]
    pub fn at(mut self, path: Path) -> Self {
        self.path = path;
        self
    }

    /// Marks the cause as a bug in the provider. The detail that users see then ends with a request
    /// to report it, at [`Provider::ISSUES_URL`](crate::Provider::ISSUES_URL) if the provider has
    /// one.
    #[must_use]
    pub fn bug(mut self) -> Self {
        self.is_bug = true;
        self
    }

    /// Names the kind of the problem for programs, which must not depend on the wording.
    /// Terraform's protocol has no field for it.
    #[must_use]
    pub fn code(mut self, code: &'static str) -> Self {
        self.code = Some(code);
        self
    }

    /// Returns the code.
    pub fn code_text(&self) -> Option<&'static str> {
        self.code
    }

    /// Returns the severity.
    pub fn severity(&self) -> Severity {
        self.severity
    }

    /// Returns the summary.
    pub fn summary(&self) -> &str {
        &self.summary
    }

    /// Returns the detail, or an empty string.
    pub fn detail_text(&self) -> &str {
        &self.detail
    }

    /// Returns the path of the attribute or block, or the root.
    pub fn path(&self) -> &Path {
        &self.path
    }
}

impl fmt::Display for Diagnostic {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if !self.path.is_root() {
            write!(f, "{}: ", self.path)?;
        }
        f.write_str(&self.summary)?;
        if !self.detail.is_empty() {
            write!(f, ": {}", self.detail)?;
        }
        Ok(())
    }
}

/// A list of errors and warnings.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Diagnostics(Vec<Diagnostic>);

impl Diagnostics {
    /// Creates an empty list.
    pub fn new() -> Self {
        Self::default()
    }

    /// Appends a diagnostic.
    pub fn push(&mut self, diagnostic: Diagnostic) {
        self.0.push(diagnostic);
    }

    /// Appends all of `other`.
    pub fn extend(&mut self, other: impl IntoIterator<Item = Diagnostic>) {
        self.0.extend(other);
    }

    /// Returns whether the list contains an error.
    pub fn has_errors(&self) -> bool {
        self.0
            .iter()
            .any(|diagnostic| diagnostic.severity == Severity::Error)
    }

    /// Returns whether the list is empty.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns the number of diagnostics.
    pub fn len(&self) -> usize {
        self.0.len()
    }

    /// Turns all errors into warnings.
    pub(crate) fn into_warnings(self) -> Self {
        self.0
            .into_iter()
            .map(|diagnostic| Diagnostic {
                severity: Severity::Warning,
                ..diagnostic
            })
            .collect()
    }

    /// Returns an iterator over the diagnostics.
    pub fn iter(&self) -> std::slice::Iter<'_, Diagnostic> {
        self.0.iter()
    }

    /// Returns `Err` with the whole list if it contains an error. Otherwise, warnings are dropped:
    /// pass them to the context's `warn` to show them.
    pub fn into_result(self) -> Result<(), Self> {
        if self.has_errors() { Err(self) } else { Ok(()) }
    }
}

impl From<Diagnostic> for Diagnostics {
    fn from(diagnostic: Diagnostic) -> Self {
        Self(vec![diagnostic])
    }
}

impl From<Vec<Diagnostic>> for Diagnostics {
    fn from(diagnostics: Vec<Diagnostic>) -> Self {
        Self(diagnostics)
    }
}

impl FromIterator<Diagnostic> for Diagnostics {
    fn from_iter<I: IntoIterator<Item = Diagnostic>>(diagnostics: I) -> Self {
        Self(diagnostics.into_iter().collect())
    }
}

impl IntoIterator for Diagnostics {
    type Item = Diagnostic;
    type IntoIter = std::vec::IntoIter<Diagnostic>;

    fn into_iter(self) -> Self::IntoIter {
        self.0.into_iter()
    }
}

impl<'a> IntoIterator for &'a Diagnostics {
    type Item = &'a Diagnostic;
    type IntoIter = std::slice::Iter<'a, Diagnostic>;

    fn into_iter(self) -> Self::IntoIter {
        self.0.iter()
    }
}

impl fmt::Display for Diagnostics {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (index, diagnostic) in self.0.iter().enumerate() {
            if index > 0 {
                f.write_str("\n")?;
            }
            write!(f, "{diagnostic}")?;
        }
        Ok(())
    }
}

impl From<io::Error> for Diagnostic {
    fn from(error: io::Error) -> Self {
        Self::caused_by("An I/O operation failed", &error)
    }
}

impl From<io::Error> for Diagnostics {
    fn from(error: io::Error) -> Self {
        Diagnostic::from(error).into()
    }
}

/// Turns the errors of other libraries into diagnostics.
///
/// ```
/// use tf_provider::OrDiagnostic;
///
/// let error = "eighty".parse::<u16>().or_diagnostic("Invalid port").unwrap_err();
/// assert_eq!(error.to_string(), "Invalid port: invalid digit found in string.");
/// ```
pub trait OrDiagnostic<T> {
    /// Returns an error with this summary. Its detail has the original error and its causes.
    fn or_diagnostic(self, summary: impl Into<String>) -> Result<T, Diagnostic>;
}

impl<T, E: Error> OrDiagnostic<T> for Result<T, E> {
    fn or_diagnostic(self, summary: impl Into<String>) -> Result<T, Diagnostic> {
        self.map_err(|error| Diagnostic::caused_by(summary, &error))
    }
}
