//! What a command prints and asks. Results go to standard output, as text or JSON, and `progress`
//! goes to standard error.

pub mod duration;
mod hidden_input;
pub mod progress;
pub mod prompt;
pub mod secret;

use clap::{Args, ValueEnum};
use inferadb_terminal::error::{Error, Result};
pub use inferadb_terminal::output::count;
use inferadb_terminal::output::{self, escape_line, escape_lines};
use serde::Serialize;

/// The result of a command.
pub trait Report: Serialize {
    /// Returns the result for people, with a line break at its end.
    fn text(&self) -> String;
}

/// The option `--output`.
#[derive(Args, Clone, Copy, Debug, Default)]
pub struct OutputArgs {
    /// Output format
    #[arg(long, short, value_enum, default_value_t = Format::Text)]
    output: Format,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
enum Format {
    #[default]
    Text,
    Json,
}

impl OutputArgs {
    /// Whether a program reads the result.
    pub fn is_json(self) -> bool {
        self.output == Format::Json
    }

    /// Prints a result. Control characters are escaped, because much of the text comes from
    /// clusters.
    pub fn print(self, report: &impl Report) -> Result<()> {
        output::print(&match self.output {
            Format::Text => escape_lines(&report.text()),
            Format::Json => to_json(report)?,
        });
        Ok(())
    }
}

/// Returns indented JSON, with a line break at its end.
pub(crate) fn to_json(value: &impl Serialize) -> Result<String> {
    serde_json::to_string_pretty(value)
        .map(|text| text + "\n")
        .map_err(|error| Error::new(format!("cannot write JSON: {error}")))
}

/// Text in aligned columns.
#[derive(Default)]
pub struct Table {
    rows: Vec<Vec<String>>,
}

impl Table {
    /// Creates a table with these headings.
    pub fn new(headings: &[&str]) -> Self {
        let mut table = Self::default();
        table.row(headings);
        table
    }

    /// Adds a row. The last cell of a row does not widen its column, so a short row can end with a
    /// message.
    pub fn row(&mut self, cells: &[impl AsRef<str>]) {
        self.rows.push(
            cells
                .iter()
                .map(|cell| escape_line(cell.as_ref()))
                .collect(),
        );
    }

    /// Returns the lines.
    pub fn text(&self) -> String {
        let width = |column: usize| {
            let cells = self
                .rows
                .iter()
                .filter(|row| column + 1 < row.len())
                .filter_map(|row| row.get(column));
            cells
                .map(|cell| cell.chars().count())
                .max()
                .unwrap_or_default()
        };
        let line = |row: &Vec<String>| {
            let cells: Vec<String> = row
                .iter()
                .enumerate()
                .map(|(column, cell)| format!("{cell:0$}", width(column)))
                .collect();
            format!("{}\n", cells.join("  ").trim_end())
        };
        self.rows.iter().map(line).collect()
    }
}

/// Formats a size with two to four digits.
pub fn bytes(size: u64) -> String {
    let (unit, name) = [(1 << 30, "GiB"), (1 << 20, "MiB"), (1 << 10, "KiB")]
        .into_iter()
        .find(|(unit, _)| size >= 10 * unit)
        .unwrap_or((1, "bytes"));
    format!("{} {name}", size / unit)
}

/// Returns text on one line of at most `limit` characters.
pub fn one_line(text: &str, limit: usize) -> String {
    let line = text.split_whitespace().collect::<Vec<_>>().join(" ");
    if line.chars().count() <= limit {
        line
    } else {
        line.chars()
            .take(limit.saturating_sub(1))
            .chain(['…'])
            .collect()
    }
}

/// Returns the start of an answer, for the log. It ends between words, because half a secret would
/// not be redacted.
pub(crate) fn excerpt(text: &str) -> String {
    const LIMIT: usize = 8192;
    if text.len() <= LIMIT {
        return text.to_owned();
    }
    let (start, _) = text.split_at(text.floor_char_boundary(LIMIT));
    let words = start.trim_end_matches(|c: char| !c.is_whitespace() && c != ',');
    format!("{words}… ({} bytes)", text.len())
}

/// Returns one error for all things that are missing, such as `values`.
pub(crate) fn joined(things: &str, mut errors: Vec<Error>) -> Option<Error> {
    if errors.len() < 2 {
        return errors.pop();
    }
    let item = |error: &Error| {
        let text = error.to_string().replace("\n\n", "\n");
        format!("\n- {}", text.replace('\n', "\n  "))
    };
    let items: String = errors.iter().map(item).collect();
    let problem = format!("{} {things} are missing:{items}\n", errors.len());
    Some(Error::new(problem).next("Nothing was changed."))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn aligns_columns_and_lets_short_rows_overflow() {
        let mut table = Table::new(&["NAME", "STATE", "NODES"]);
        table.row(&["prod-nyc1", "ok\n", "3"]);
        table.row(&["b", "cannot be reached"]);
        assert_eq!(
            table.text(),
            "NAME       STATE  NODES\nprod-nyc1  ok\\n   3\nb          cannot be reached\n"
        );
    }
}
