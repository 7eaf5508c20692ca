//! A subset of Go's `text/template` with the functions of slim-sprig, for the templates in
//! ResourceSets.
//!
//! `parse` turns a text into nodes, and `evaluate` executes them with `functions`. What Go
//! evaluates but this module does not is an error of its own, so that a result is never a guess. A
//! test compares results with Go's own library.

mod evaluate;
mod functions;
mod lex;
#[cfg(test)]
mod oracle;
mod parse;
mod value;

pub use functions::adler32;
pub use value::Value;

/// Why a template has no result.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum TemplateError {
    /// Go rejects the template too.
    #[error("{0}")]
    Invalid(String),
    /// Go may evaluate the template, but this module does not, or it needs a value that only the
    /// cluster has.
    #[error("{0}")]
    Unsupported(String),
}

type Result<T> = std::result::Result<T, TemplateError>;

fn invalid<T>(message: impl Into<String>) -> Result<T> {
    Err(TemplateError::Invalid(message.into()))
}

fn unsupported<T>(message: impl Into<String>) -> Result<T> {
    Err(TemplateError::Unsupported(message.into()))
}

/// A parsed template with the delimiters `<<` and `>>`.
pub struct Template(Vec<parse::Node>);

impl Template {
    /// Parses a template.
    pub fn parse(text: &str) -> Result<Self> {
        parse::parse(text).map(Template)
    }

    /// Executes the template. The function `inputs` returns the inputs. A missing key is an error.
    pub fn render(&self, inputs: &Value) -> Result<String> {
        evaluate::execute(&self.0, inputs)
    }
}
