//! Formats findings.

use std::fmt::Write as _;

use inferadb_terminal::output::{escape_line, escape_lines};
use serde_json::json;

use crate::checks::{Finding, NotChecked, Report, Rule};

/// Formats one finding per line, as compilers do.
pub(super) fn text(report: &Report, with_waived: bool, has_colors: bool) -> String {
    let (bold, reset) = if has_colors {
        ("\x1b[1m", "\x1b[0m")
    } else {
        ("", "")
    };
    let mut out = String::new();
    for finding in &report.findings {
        let location = escape_line(&format!(
            "{}:{}",
            finding.location.file, finding.location.line
        ));
        let message = escape_line(&format!(
            "{}: {}{}",
            finding.object,
            finding.message,
            clusters(finding)
        ));
        let _ = writeln!(out, "{bold}{location}{reset}: {}: {message}", finding.rule);
    }
    if with_waived {
        format_waived(&mut out, &report.waived);
    }
    out
}

/// Formats each warning as one line.
pub(super) fn warnings(report: &Report) -> impl Iterator<Item = String> {
    report.warnings.iter().map(|warning| {
        let Finding {
            location,
            rule,
            object,
            message,
            ..
        } = warning;
        escape_line(&format!(
            "{}:{}: {rule}: {object}: {message}{}",
            location.file,
            location.line,
            clusters(warning)
        ))
    })
}

/// Formats one line for each object and rule that could not check it.
pub(super) fn not_checked(report: &Report) -> String {
    let mut out = String::new();
    for NotChecked {
        object,
        rule,
        reason,
        clusters,
    } in &report.not_checked
    {
        let _ = writeln!(
            out,
            "{}",
            escape_line(&format!(
                "not checked: {rule}: {object}: {reason} [{}]",
                clusters.join(", ")
            ))
        );
    }
    out
}

/// Formats one line per waiver.
fn format_waived(out: &mut String, findings: &[Finding]) {
    let has_same_waiver = |one: &Finding, other: &Finding| {
        (&one.location.file, one.rule, &one.object, &one.clusters)
            == (
                &other.location.file,
                other.rule,
                &other.object,
                &other.clusters,
            )
    };
    for group in findings.chunk_by(has_same_waiver) {
        let Some(first) = group.first() else { continue };
        let count = if group.len() == 1 {
            String::new()
        } else {
            format!(" {} findings", group.len())
        };
        let reason = first.waiver.as_deref().unwrap_or_default();
        let location = &first.location;
        let rule = first.rule;
        let object = &first.object;
        let line = format!(
            "{}:{}: {rule}: {object}: waived{count}: {reason}{}",
            location.file,
            location.line,
            clusters(first)
        );
        let _ = writeln!(out, "{}", escape_line(&line));
    }
}

fn clusters(finding: &Finding) -> String {
    if finding.clusters.is_empty() {
        String::new()
    } else {
        format!(" [{}]", finding.clusters.join(", "))
    }
}

pub(super) fn json(report: &Report) -> String {
    let findings = |findings: &[Finding]| findings.iter().map(Finding::to_json).collect::<Vec<_>>();
    let not_checked = report.not_checked.iter().map(
        |NotChecked {
             object,
             rule,
             reason,
             clusters,
         }| {
            json!({"rule": rule, "object": object, "reason": reason, "clusters": clusters})
        },
    );
    let report = json!({
        "findings": findings(&report.findings),
        "waived": findings(&report.waived),
        "warnings": findings(&report.warnings),
        "notChecked": not_checked.collect::<Vec<_>>(),
        "objects": report.objects,
        "withoutSchema": report.kinds_without_schema,
        "notEvaluated": report.unsupported_crd_rules,
        "withoutChart": report.unavailable_charts,
    });
    format!("{report:#}\n")
}

/// Formats SARIF 2.1.0, for code scanning. Waived findings are suppressed results.
pub(super) fn sarif(report: &Report, rules: &[&Rule]) -> String {
    let results = report.findings.iter().chain(&report.warnings).chain(&report.waived).map(|finding| {
        let mut result = json!({
            "ruleId": finding.rule,
            "level": level(finding),
            "message": {"text": format!("{}: {}{}", finding.object, finding.message, clusters(finding))},
            "locations": [{"physicalLocation": {
                "artifactLocation": {"uri": uri(&finding.location.file)},
                "region": {"startLine": finding.location.line},
            }}],
        });
        if let Some(reason) = &finding.waiver {
            result["suppressions"] = json!([{"kind": "inSource", "justification": reason}]);
        }
        result
    });
    let rules = rules
        .iter()
        .map(|rule| json!({"id": rule.id, "shortDescription": {"text": rule.requirement}}));
    let report = json!({
        "$schema": "https://json.schemastore.org/sarif-2.1.0.json",
        "version": "2.1.0",
        "runs": [{
            "tool": {"driver": {
                "name": "flux-inferadb",
                "version": env!("CARGO_PKG_VERSION"),
                "rules": rules.collect::<Vec<_>>(),
            }},
            "results": results.collect::<Vec<_>>(),
        }],
    });
    format!("{report:#}\n")
}

fn level(finding: &Finding) -> &'static str {
    if finding.is_warning {
        "warning"
    } else {
        "error"
    }
}

/// Encodes a path as a URI reference.
fn uri(path: &str) -> String {
    path.bytes()
        .fold(String::with_capacity(path.len()), |mut out, byte| {
            if byte.is_ascii_alphanumeric() || b"-._~/".contains(&byte) {
                out.push(char::from(byte));
            } else {
                let _ = write!(out, "%{byte:02X}");
            }
            out
        })
}

/// Formats workflow commands, which GitHub Actions shows as annotations.
pub(super) fn github(report: &Report) -> String {
    let data = |text: &str| escape_lines(text).replace('%', "%25").replace('\n', "%0A");
    let property = |text: &str| data(text).replace(':', "%3A").replace(',', "%2C");
    let mut out = String::new();
    for finding in report.findings.iter().chain(&report.warnings) {
        let message = format!(
            "{}: {}{}",
            finding.object,
            finding.message,
            clusters(finding)
        );
        let _ = writeln!(
            out,
            "::{} file={},line={},title={}::{}",
            level(finding),
            property(&finding.location.file),
            finding.location.line,
            property(finding.rule),
            data(&message)
        );
    }
    out
}
