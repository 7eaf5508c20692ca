//! Prints a report.

mod json;
mod markdown;
mod terminal;

use inferadb_terminal::output::has_colors;

use super::changes::Report;
use crate::cli::DiffOutput;

/// The number of files or objects that a list names. JSON has all.
const MAX_ITEMS: usize = 10;

pub(super) fn format(report: &Report, output: DiffOutput) -> String {
    match output {
        DiffOutput::Terminal => terminal::format(report, has_colors()),
        DiffOutput::Markdown => markdown::format(report),
        DiffOutput::Json => json::format(report),
    }
}

fn shorten<T: AsRef<str>>(items: &[String], format: impl Fn(&str) -> T) -> String {
    let shown: Vec<String> = items
        .iter()
        .take(MAX_ITEMS)
        .map(|item| format(item).as_ref().to_owned())
        .collect();
    match items.len() - shown.len() {
        0 => shown.join(", "),
        more => format!("{} and {more} more", shown.join(", ")),
    }
}
