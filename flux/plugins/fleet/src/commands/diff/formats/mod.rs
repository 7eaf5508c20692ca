//! Prints a report.

mod json;
mod markdown;
mod markup;
mod terminal;

use inferadb_terminal::output::{count, has_colors};

use super::changes::{Repetition, Report};
use crate::cli::DiffOutput;

/// The number of files or objects that a list names. JSON has all.
const MAX_ITEMS: usize = 10;

pub(super) fn format(report: &Report, output: DiffOutput) -> String {
    match output {
        DiffOutput::Terminal => terminal::format(report, has_colors()),
        DiffOutput::Markdown => markdown::format(report),
        DiffOutput::Json => format!("{:#}\n", json::value(report)),
    }
}

/// Returns the JSON report, with the report for people in it.
pub(super) fn for_plan(report: &Report, output: DiffOutput) -> String {
    let mut value = json::value(report);
    if output != DiffOutput::Json {
        value["rendered"] = format(report, output).into();
    }
    format!("{value}\n")
}

/// `format` formats each text from the repository.
fn describe_repetition(repetition: &Repetition, format: impl Fn(&str) -> String) -> String {
    let Repetition {
        field,
        old,
        new,
        lines,
        objects,
    } = repetition;
    let text = |text: &str| format(if text.is_empty() { "\"\"" } else { text });
    format!(
        "changed in {}: {}: {} → {} ({})",
        count(*lines, "line"),
        text(field),
        text(old),
        text(new),
        shorten(objects, &format)
    )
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
