//! Formats changes as a comment for a pull request. Each change is printed once, below the names of
//! all clusters that have it.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use inferadb_terminal::output::escape_lines;

use super::markup::{code, code_fence, escape_html, escape_markdown, escape_message};
use super::{describe_repetition, shorten};
use crate::checks::Finding;
use crate::commands::diff::changes::{Change, ChangeKind, ClusterChanges, NotCompared, Report};

/// GitHub allows 65,536 characters in a comment.
const MAX_LENGTH: usize = 60_000;

/// The part of it for findings and rejections, which must leave room for deletions.
const MAX_FAILURES_LENGTH: usize = 20_000;

/// The order of entries. If the comment is too long, the last ones are left out.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Rank {
    DataLoss,
    Deletion,
    Warning,
    Summary,
    Diff,
}

/// A line or a collapsed diff, with the clusters that it applies to.
struct Entry<'r> {
    rank: Rank,
    text: String,
    clusters: Vec<&'r str>,
}

#[derive(Default)]
struct Entries<'r> {
    all: Vec<Entry<'r>>,
    /// Positions in `all`, by what makes two entries the same.
    positions: BTreeMap<String, usize>,
}

impl<'r> Entries<'r> {
    fn add(
        &mut self,
        cluster: &'r str,
        rank: Rank,
        identity: String,
        text: impl FnOnce() -> String,
    ) {
        let position = *self.positions.entry(identity).or_insert(self.all.len());
        match self.all.get_mut(position) {
            Some(entry) if entry.clusters.last() == Some(&cluster) => {}
            Some(entry) => entry.clusters.push(cluster),
            None => self.all.push(Entry {
                rank,
                text: text(),
                clusters: vec![cluster],
            }),
        }
    }

    fn add_cluster(&mut self, cluster: &'r ClusterChanges) {
        let mut add_line =
            |rank: Rank, line: String| self.add(&cluster.name, rank, line.clone(), || line);
        for one in &cluster.not_compared {
            add_line(Rank::Warning, not_compared_line(one));
        }
        for note in &cluster.notes {
            add_line(Rank::Warning, format!("- {}\n", escape_markdown(note)));
        }
        let accepted = cluster
            .objects
            .iter()
            .filter(|change| change.kind != ChangeKind::Rejected);
        for (rank, line) in accepted.filter_map(change_line) {
            add_line(rank, line);
        }
        for repetition in &cluster.repetitions {
            add_line(
                Rank::Summary,
                format!("- {}\n", describe_repetition(repetition, code)),
            );
        }
        for change in &cluster.network.changes {
            let from = code(&change.from);
            let to = code(&change.to);
            let ports = escape_markdown(&change.ports);
            add_line(
                Rank::Summary,
                format!("- **{}** {from} → {to}: {ports}\n", change.effect.label()),
            );
        }
        for note in &cluster.network.notes {
            add_line(
                Rank::Summary,
                format!("- network: {}\n", escape_markdown(note)),
            );
        }
        for image in &cluster.images {
            add_line(
                Rank::Summary,
                format!(
                    "- image {}: {} → {}\n",
                    code(&image.name),
                    code(&image.old),
                    code(&image.new)
                ),
            );
        }
        for change in &cluster.objects {
            let Some(diff) = change.shown_diff().filter(|diff| !diff.is_empty()) else {
                continue;
            };
            let identity = format!(
                "{:?} {:?} {} {} {}",
                change.kind,
                change.key,
                change.applier,
                change.fields,
                change.collapsed.is_some()
            );
            self.add(&cluster.name, Rank::Diff, identity, || {
                collapsible_diff(change, diff)
            });
        }
    }
}

pub(super) fn format(report: &Report) -> String {
    let mut out = String::from("### Changes to the clusters\n");
    out.push_str(&failures(report));
    out.push_str(
        &report
            .all_clear()
            .map_or_else(|| summary(report), |verdict| format!("\n{verdict}\n")),
    );
    let mut entries = Entries::default();
    report
        .changed_clusters()
        .for_each(|cluster| entries.add_cluster(cluster));
    let mut entries = entries.all;
    let outside = |one: &NotCompared| Entry {
        rank: Rank::Warning,
        text: not_compared_line(one),
        clusters: Vec::new(),
    };
    entries.extend(report.not_compared.iter().map(outside));
    entries.sort_by_key(|entry| entry.rank);
    let notes = report
        .notes
        .iter()
        .map(|note| format!("\nNote: {}: {}\n", note.text, shorten(&note.items, code)));
    let notes: String = notes.collect();
    // In the order of their first entries, so that data loss comes first.
    let mut sections: Vec<(&[&str], String)> = Vec::new();
    let mut length = out.len() + notes.len();
    let mut omitted = 0;
    for entry in &entries {
        let section = sections
            .iter_mut()
            .find(|(clusters, _)| *clusters == entry.clusters);
        let text = if section.is_some() {
            entry.text.clone()
        } else {
            heading(&entry.clusters) + &entry.text
        };
        if length + text.len() > MAX_LENGTH {
            omitted += 1;
            continue;
        }
        length += text.len();
        match section {
            Some((_, section)) => section.push_str(&text),
            None => sections.push((&entry.clusters, text)),
        }
    }
    out.extend(
        sections
            .iter()
            .map(|(_, section)| section.replace("\n\n\n<details>", "\n\n<details>")),
    );
    if omitted > 0 {
        let _ = writeln!(
            out,
            "\n{omitted} more changes are too long for this comment. To see them, run `flux \
             inferadb diff`."
        );
    }
    out + &notes
}

/// Lists the rejections, and the new findings and warnings.
fn failures(report: &Report) -> String {
    let mut rejections = Entries::default();
    for cluster in &report.clusters {
        for (rank, line) in cluster.rejections().filter_map(change_line) {
            rejections.add(&cluster.name, rank, line.clone(), || line);
        }
    }
    let rejections = rejections.all.into_iter();
    let mut lines = rejections
        .map(|entry| {
            format!(
                "{}{}\n",
                entry.text.trim_end(),
                in_clusters(&entry.clusters)
            )
        })
        .chain(report.findings.iter().map(finding_line))
        .peekable();
    let mut out = match report.failure() {
        Some(failure) => format!("\n**The check fails: {failure}.**\n\n"),
        None if lines.peek().is_some() => "\n".to_owned(),
        None => String::new(),
    };
    while let Some(line) = lines.next_if(|line| out.len() + line.len() <= MAX_FAILURES_LENGTH) {
        out.push_str(&line);
    }
    match lines.count() {
        0 => out,
        more => format!("{out}- {more} more. To see them, run `flux inferadb diff`.\n"),
    }
}

fn finding_line(finding: &Finding) -> String {
    let symbol = if finding.is_warning {
        ":warning:"
    } else {
        ":x:"
    };
    let clusters: Vec<&str> = finding.clusters.iter().map(String::as_str).collect();
    let message = escape_message(&finding.message);
    format!(
        "- {symbol} {}: {}: {}: {message}{}\n",
        code(&format!(
            "{}:{}",
            finding.location.file, finding.location.line
        )),
        finding.rule,
        code(&finding.object),
        in_clusters(&clusters)
    )
}

fn in_clusters(clusters: &[&str]) -> String {
    if clusters.is_empty() {
        return String::new();
    }
    escape_markdown(&format!(" [{}]", clusters.join(", ")))
}

fn heading(clusters: &[&str]) -> String {
    let names = if clusters.is_empty() {
        "Outside of the clusters".to_owned()
    } else {
        escape_markdown(&clusters.join(", "))
    };
    format!("\n#### {names}\n\n")
}

/// Returns a table of the clusters that change. Those with the same numbers share a row.
fn summary(report: &Report) -> String {
    let mut rows: Vec<([usize; 6], Vec<&str>)> = Vec::new();
    for cluster in report.changed_clusters() {
        let counts = count(cluster);
        match rows.iter_mut().find(|(other, _)| *other == counts) {
            Some((_, names)) => names.push(&cluster.name),
            None if counts == [0; 6] => {}
            None => rows.push((counts, vec![&cluster.name])),
        }
    }
    let mut out = String::new();
    if !rows.is_empty() {
        out.push_str(
            "\n| cluster | created | changed | moved | deleted | orphaned | not compared |\n\
             | --- | --- | --- | --- | --- | --- | --- |\n",
        );
    }
    for (counts, names) in rows {
        let _ = writeln!(
            out,
            "| {} | {} |",
            escape_markdown(&names.join(", ")),
            counts.map(|count| count.to_string()).join(" | ")
        );
    }
    out
}

fn count(cluster: &ClusterChanges) -> [usize; 6] {
    let mut created = 0;
    let mut changed = 0;
    let mut moved = 0;
    let mut deleted = 0;
    let mut orphaned = 0;
    for change in &cluster.objects {
        match change.kind {
            ChangeKind::Created => created += 1,
            ChangeKind::Updated | ChangeKind::Rejected | ChangeKind::ScaledDownWithDataLoss => {
                changed += 1;
            }
            ChangeKind::Moved(_)
            | ChangeKind::MovedWithDataLoss(_)
            | ChangeKind::MovedAfterDeletion(_)
            | ChangeKind::MovedAtRisk(_)
            | ChangeKind::TakenOver
            | ChangeKind::Conflicting(_) => moved += 1,
            ChangeKind::Deleted
            | ChangeKind::DeletedWithData
            | ChangeKind::DeletedAtRisk
            | ChangeKind::Reinstalled
            | ChangeKind::Recreated => deleted += 1,
            ChangeKind::Orphaned | ChangeKind::OrphanedWithApplier => orphaned += 1,
        }
    }
    [
        created,
        changed,
        moved,
        deleted,
        orphaned,
        cluster
            .not_compared
            .iter()
            .map(|one| one.objects.max(1))
            .sum(),
    ]
}

fn not_compared_line(one: &NotCompared) -> String {
    let mut line = format!(
        "- :x: {} {}: {}\n",
        code(&one.subject),
        escape_markdown(&one.describe()),
        escape_markdown(&one.reason)
    );
    if !one.inputs.is_empty() {
        let _ = writeln!(line, "  - changed: {}", shorten(&one.inputs, code));
    }
    line
}

/// Returns a line for a change that has no diff, or that must not be hidden in one.
fn change_line(change: &Change) -> Option<(Rank, String)> {
    let label = change.kind.label();
    let (rank, label) = match &change.kind {
        kind if kind.may_lose_data() => (Rank::DataLoss, format!(":warning: **{label}**")),
        kind if kind.deletes() => (Rank::Deletion, label.to_owned()),
        ChangeKind::Rejected => (Rank::Warning, format!(":x: {label}")),
        _ if change.diff.is_empty() => (Rank::Summary, label.to_owned()),
        _ => return None,
    };
    Some((
        rank,
        format!(
            "- {label}: {} ({})\n",
            code(&change.key.id.to_string()),
            change.details(code, escape_markdown)
        ),
    ))
}

fn collapsible_diff(change: &Change, diff: &str) -> String {
    let id = escape_html(&change.key.id.to_string());
    let summary = match change_line(change) {
        Some(_) => id,
        None => format!(
            "{}: {id} ({})",
            change.kind.label(),
            change.details(escape_html, escape_html)
        ),
    };
    let diff = escape_lines(diff);
    let fence = code_fence(&diff);
    format!("\n<details><summary>{summary}</summary>\n\n{fence}diff\n{diff}{fence}\n\n</details>\n")
}
