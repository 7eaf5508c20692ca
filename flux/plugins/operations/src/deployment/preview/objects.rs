//! Flux' part of a report. `diff` runs as a program of its own, because it blocks and handles
//! signals.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use inferadb_terminal::error::{Error, Result};
use inferadb_terminal::output::print_message;
use serde_json::json;

use super::report::{Format, ObjectChanges};
use super::request::Request;
use crate::clients::process::{Line, Program};
use crate::output::progress::Step;

const TIMEOUT: Duration = Duration::from_mins(15);

/// Compares `base` with the working tree, each after its `edits`, which have the new text of each path.
pub(super) async fn compare(
    request: &Request<'_>,
    base: &str,
    edits: [&BTreeMap<String, Option<String>>; 2],
    clusters: &BTreeSet<&String>,
) -> Result<ObjectChanges> {
    let _step = Step::start("Comparing Flux' objects");
    let plugin = std::env::current_exe()
        .map_err(|error| Error::new(format!("cannot find this program: {error}")))?;
    let output = match request.format {
        Format::Text => "terminal",
        Format::Markdown => "markdown",
        Format::Json => "json",
    };
    let diff = Program::new(&plugin)
        .args(["diff", "--for-plan", "--output", output, "--repo"])
        .arg(request.root)
        .args(clusters.iter().map(|name| format!("--cluster={name}")))
        .args(request.downloads.then_some("--download"))
        .args(["--", base])
        .unconcealed_input(json!(edits).to_string().into())
        .timeout(TIMEOUT);
    let (json, failure) = read(diff).await?;
    let mut changes: ObjectChanges = serde_json::from_str(&json)
        .map_err(|error| Error::new(format!("`diff` printed an invalid report: {error}")))?;
    // The report says why a change fails.
    if let Some(failure) = failure.filter(|_| !changes.fails) {
        print_message(&format!("! {failure}"));
    }
    if !changes.changed && !changes.fails {
        changes.rendered.clear();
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
