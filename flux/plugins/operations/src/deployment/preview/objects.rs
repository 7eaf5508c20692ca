//! Flux' part of a report. `diff` runs as a program of its own, because it blocks and handles
//! signals.

use std::collections::BTreeSet;
use std::path::Path;
use std::time::Duration;

use inferadb_terminal::error::{Error, Result};
use inferadb_terminal::output::print_message;

use super::report::{Format, ObjectChanges};
use crate::clients::process::{Line, Program};
use crate::output::progress::Step;

const TIMEOUT: Duration = Duration::from_mins(15);

pub(super) async fn compare(
    root: &Path,
    revisions: [&str; 2],
    clusters: &BTreeSet<&String>,
    format: Format,
    downloads: bool,
) -> Result<ObjectChanges> {
    let _step = Step::start("Comparing Flux' objects");
    let plugin = std::env::current_exe()
        .map_err(|error| Error::new(format!("cannot find this program: {error}")))?;
    let diff = |output: &str| {
        Program::new(&plugin)
            .args(["diff", "--output", output, "--repo"])
            .arg(root)
            .args(clusters.iter().map(|name| format!("--cluster={name}")))
            .args(downloads.then_some("--download"))
            .args(revisions)
            .timeout(TIMEOUT)
    };
    let (json, failure) = read(diff("json")).await?;
    let mut changes: ObjectChanges = serde_json::from_str(&json)
        .map_err(|error| Error::new(format!("`diff` printed an invalid report: {error}")))?;
    // The report says why a change fails.
    if let Some(failure) = failure.filter(|_| !changes.fails) {
        print_message(&format!("! {failure}"));
    }
    if changes.changed || changes.fails {
        changes.rendered = match format {
            Format::Text => read(diff("terminal")).await?.0,
            Format::Markdown => read(diff("markdown")).await?.0,
            Format::Json => String::new(),
        };
    }
    Ok(changes)
}

/// Returns the output. `diff` also fails after it has printed an incomplete comparison.
async fn read(diff: Program) -> Result<(String, Option<Error>)> {
    let mut output = String::new();
    let ended = diff.stream(|line| {
        if let Line::Output(line) = line {
            output.extend([line, "\n"]);
        }
    });
    match ended.await {
        Err(error) if output.is_empty() => Err(error),
        ended => Ok((output, ended.err())),
    }
}
