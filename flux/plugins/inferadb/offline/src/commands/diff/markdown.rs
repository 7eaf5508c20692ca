//! Formats changes as a comment for a pull request.

use std::fmt::Write as _;

use super::changes::{Change, ChangeKind, ClusterChanges};
use crate::escape::{escape_line, escape_lines};
use crate::network::Report;

/// GitHub allows 65,536 characters in a comment.
const MAX_LENGTH: usize = 60_000;

pub(super) fn format(clusters: &[ClusterChanges]) -> String {
    let mut out = String::from("### Changes to the clusters\n");
    if clusters.iter().all(ClusterChanges::is_empty) {
        out.push_str("\nNo changes in any cluster.\n");
        return out;
    }
    out.push_str("\n| cluster | created | changed | moved | deleted | orphaned | not compared |\n| --- | --- | --- | --- | --- | --- | --- |\n");
    for cluster in clusters {
        out.push_str(&summary_row(cluster));
    }
    let mut omitted = 0;
    for cluster in clusters.iter().filter(|cluster| !cluster.is_empty()) {
        let _ = write!(out, "\n#### {}\n\n", escape_markdown(&cluster.name));
        for note in &cluster.notes {
            let _ = writeln!(out, "- {}", escape_markdown(note));
        }
        for failure in &cluster.failures {
            let (applier, reason) = (code(&failure.applier), escape_markdown(failure.reason()));
            let _ = writeln!(out, "- :x: {applier} {}: {reason}", failure.describe());
        }
        for change in cluster.objects.iter().filter(|change| change.diff.is_empty()) {
            let label = change.kind.label();
            let label = if change.kind.may_lose_data() { format!(":warning: **{label}**") } else { label.to_owned() };
            let _ = writeln!(out, "- {label}: {} ({})", code(&change.id.to_string()), change.details(code));
        }
        for line in network_lines(&cluster.network) {
            if out.len() + line.len() > MAX_LENGTH {
                omitted += 1;
            } else {
                out.push_str(&line);
            }
        }
        for image in &cluster.images {
            let _ = writeln!(out, "- image {}: {} → {}", code(&image.name), code(&image.old), code(&image.new));
        }
        for change in cluster.objects.iter().filter(|change| !change.diff.is_empty()) {
            let details = collapsible_diff(change);
            if out.len() + details.len() > MAX_LENGTH {
                omitted += 1;
            } else {
                out.push_str(&details);
            }
        }
    }
    if omitted > 0 {
        let _ = writeln!(out, "\n{omitted} more changes are too long for this comment. To see them, run `flux inferadb diff`.");
    }
    out
}

fn summary_row(cluster: &ClusterChanges) -> String {
    let (mut created, mut changed, mut moved, mut deleted, mut orphaned) = (0, 0, 0, 0, 0);
    for change in &cluster.objects {
        match change.kind {
            ChangeKind::Created => created += 1,
            ChangeKind::Updated => changed += 1,
            ChangeKind::Moved(_)
            | ChangeKind::MovedWithDataLoss(_)
            | ChangeKind::MovedAfterDeletion(_)
            | ChangeKind::MovedAtRisk(_)
            | ChangeKind::Conflicting(_) => moved += 1,
            ChangeKind::Deleted | ChangeKind::DeletedWithData | ChangeKind::DeletedAtRisk => deleted += 1,
            ChangeKind::Orphaned | ChangeKind::OrphanedWithApplier => orphaned += 1,
        }
    }
    let not_compared: usize = cluster.failures.iter().map(|failure| failure.objects).sum();
    let name = escape_markdown(&cluster.name);
    format!("| {name} | {created} | {changed} | {moved} | {deleted} | {orphaned} | {not_compared} |\n")
}

fn network_lines(report: &Report) -> impl Iterator<Item = String> {
    let changes = report.changes.iter().map(|change| {
        let (from, to, ports) = (code(&change.from), code(&change.to), escape_markdown(&change.ports));
        format!("- **{}** {from} → {to}: {ports}\n", change.effect.label())
    });
    changes.chain(report.notes.iter().map(|note| format!("- network: {}\n", escape_markdown(note))))
}

fn collapsible_diff(change: &Change) -> String {
    let warning = if change.kind.may_lose_data() { ":warning: " } else { "" };
    let id = escape_html(&change.id.to_string());
    let summary = format!("{warning}{}: {id} ({})", change.kind.label(), change.details(escape_html));
    let diff = escape_lines(&change.diff);
    let fence = code_fence(&diff);
    format!("\n<details><summary>{summary}</summary>\n\n{fence}diff\n{diff}{fence}\n\n</details>\n")
}

/// Returns a fence that is longer than any sequence of backticks in the text.
fn code_fence(text: &str) -> String {
    "`".repeat(longest_backticks(text).max(2) + 1)
}

fn longest_backticks(text: &str) -> usize {
    text.split(|c| c != '`').map(str::len).max().unwrap_or(0)
}

/// Formats text as inline code.
fn code(text: &str) -> String {
    let text = escape_line(text);
    match longest_backticks(&text) {
        0 => format!("`{text}`"),
        longest => {
            let fence = "`".repeat(longest + 1);
            format!("{fence} {text} {fence}")
        }
    }
}

/// Escapes text for HTML inside of Markdown.
fn escape_html(text: &str) -> String {
    let is_special = |c: char| matches!(c, '&' | '<' | '>' | '"' | '*' | '`');
    escape_line(text).chars().map(|c| if is_special(c) { format!("&#{};", u32::from(c)) } else { c.to_string() }).collect()
}

fn escape_markdown(text: &str) -> String {
    let is_special = |c: char| "\\`*_[]<>|~&#".contains(c);
    escape_line(text).chars().map(|c| if is_special(c) { format!("\\{c}") } else { c.to_string() }).collect()
}
