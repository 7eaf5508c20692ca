//! Formats changes for a terminal.

use std::fmt::Write as _;

use inferadb_terminal::output::escape_line;

use super::{describe_repetition, shorten};
use crate::analysis::network::Effect;
use crate::checks::Finding;
use crate::commands::diff::changes::{Change, ChangeKind, ClusterChanges, NotCompared, Report};

const RED: &str = "\x1b[31m";
const GREEN: &str = "\x1b[32m";
const YELLOW: &str = "\x1b[33m";
const BOLD: &str = "\x1b[1m";
const RESET: &str = "\x1b[0m";

pub(super) fn format(report: &Report, has_colors: bool) -> String {
    let paint = |color: &str, text: &str| {
        if has_colors && !color.is_empty() {
            format!("{color}{text}{RESET}")
        } else {
            text.to_owned()
        }
    };
    let write_change = |out: &mut String, change: &Change| {
        let Some(diff) = change.shown_diff() else {
            return;
        };
        let (color, heading) = heading(change);
        let _ = writeln!(out, "  {}", paint(color, &escape_line(&heading)));
        for line in diff.split_terminator('\n') {
            let color = match line.as_bytes().first() {
                Some(b'+') => GREEN,
                Some(b'-') => RED,
                _ => "",
            };
            let _ = writeln!(out, "      {}", paint(color, &escape_diff_line(line)));
        }
    };
    let write_not_compared = |out: &mut String, one: &NotCompared| {
        let _ = writeln!(
            out,
            "  {}",
            paint(
                RED,
                &escape_line(&format!("! {} {}", one.subject, one.describe()))
            )
        );
        if !one.inputs.is_empty() {
            let _ = writeln!(out, "      changed: {}", shorten(&one.inputs, escape_line));
        }
    };
    let mut out = String::new();
    if !report.findings.is_empty() {
        let _ = writeln!(out, "{}", paint(BOLD, "new findings"));
    }
    for finding in &report.findings {
        let color = if finding.is_warning { YELLOW } else { RED };
        let _ = writeln!(
            out,
            "  {}",
            paint(color, &escape_line(&finding_line(finding)))
        );
    }
    out.extend(report.all_clear().map(|verdict| verdict + "\n"));
    let mut clusters: Vec<&ClusterChanges> = report.changed_clusters().collect();
    clusters.sort_by_key(|cluster| cluster.rejections().next().is_none());
    for cluster in clusters {
        let _ = writeln!(
            out,
            "{}",
            paint(BOLD, &escape_line(&format!("cluster {}", cluster.name)))
        );
        let (deletions, others): (Vec<&Change>, Vec<&Change>) = cluster
            .objects
            .iter()
            .filter(|change| change.kind != ChangeKind::Rejected)
            .partition(|change| change.kind.deletes());
        for change in cluster.rejections().chain(deletions) {
            write_change(&mut out, change);
        }
        for one in &cluster.not_compared {
            write_not_compared(&mut out, one);
        }
        for note in &cluster.notes {
            let _ = writeln!(out, "  note: {}", escape_line(note));
        }
        for change in others {
            write_change(&mut out, change);
        }
        for repetition in &cluster.repetitions {
            let line = format!("~ {}", describe_repetition(repetition, escape_line));
            let _ = writeln!(out, "  {}", paint(YELLOW, &line));
        }
        for change in &cluster.network.changes {
            let color = if change.effect == Effect::Opens {
                YELLOW
            } else {
                RED
            };
            let text = format!(
                "{:6}  {} → {}  {}",
                change.effect.label(),
                change.from,
                change.to,
                change.ports
            );
            let _ = writeln!(out, "  {}", paint(color, &escape_line(&text)));
        }
        for note in &cluster.network.notes {
            let _ = writeln!(out, "  network: {}", escape_line(note));
        }
        for image in &cluster.images {
            let _ = writeln!(
                out,
                "  {}",
                escape_line(&format!(
                    "image {}: {} → {}",
                    image.name, image.old, image.new
                ))
            );
        }
    }
    if !report.not_compared.is_empty() {
        let _ = writeln!(out, "{}", paint(BOLD, "outside of the clusters"));
    }
    for one in &report.not_compared {
        write_not_compared(&mut out, one);
    }
    for note in &report.notes {
        let _ = writeln!(
            out,
            "note: {}: {}",
            note.text,
            shorten(&note.items, escape_line)
        );
    }
    out
}

fn finding_line(finding: &Finding) -> String {
    let Finding {
        location,
        rule,
        object,
        message,
        ..
    } = finding;
    let level = if finding.is_warning { "warning:" } else { "!" };
    let clusters = match finding.clusters.join(", ") {
        names if names.is_empty() => names,
        names => format!(" [{names}]"),
    };
    format!(
        "{level} {}:{}: {rule}: {object}: {message}{clusters}",
        location.file, location.line
    )
}

/// Also escapes `::` at the start of a line, which GitHub Actions would read as a command.
fn escape_diff_line(line: &str) -> String {
    let text = line.trim_start();
    let escape = if text.starts_with("::") { "\\" } else { "" };
    format!(
        "{}{escape}{}",
        &line[..line.len() - text.len()],
        escape_line(text)
    )
}

fn heading(change: &Change) -> (&'static str, String) {
    let (symbol, color) = match &change.kind {
        ChangeKind::DeletedWithData
        | ChangeKind::DeletedAtRisk
        | ChangeKind::Deleted
        | ChangeKind::ScaledDownWithDataLoss
        | ChangeKind::Reinstalled
        | ChangeKind::TakenOver
        | ChangeKind::Recreated => ('-', RED),
        ChangeKind::MovedWithDataLoss(_)
        | ChangeKind::MovedAfterDeletion(_)
        | ChangeKind::MovedAtRisk(_) => ('>', RED),
        ChangeKind::Rejected | ChangeKind::Conflicting(_) => ('!', RED),
        ChangeKind::Orphaned | ChangeKind::OrphanedWithApplier => ('-', YELLOW),
        ChangeKind::Moved(_) => ('>', YELLOW),
        ChangeKind::Created => ('+', GREEN),
        ChangeKind::Updated => ('~', YELLOW),
    };
    let label = change.kind.label();
    let label = if change.kind.may_lose_data() {
        label.to_uppercase()
    } else {
        label.to_owned()
    };
    (
        color,
        format!(
            "{symbol} {label}: {} ({})",
            change.key.id,
            change.details(str::to_owned, str::to_owned)
        ),
    )
}
