//! Derives the table of error budgets and k6's thresholds from Sloth's service levels.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use anyhow::{Context as _, Result};
use regex_lite::Regex;
use serde::Deserialize;
use xshell::Shell;

use super::sources;

const SOURCES: &str = "observability/slos";
const PAGE: &str = "docs/reference/slos.md";
const THRESHOLDS: &str = "acceptance-tests/tests/load/k6/lib/thresholds.js";

#[derive(Deserialize)]
struct ServiceLevel {
    spec: Spec,
}

#[derive(Deserialize)]
struct Spec {
    slos: Vec<Slo>,
}

#[derive(Deserialize)]
struct Slo {
    name: String,
    description: String,
    /// In percent.
    objective: f64,
    sli: Sli,
    alerting: Alerting,
}

#[derive(Deserialize)]
struct Sli {
    events: Option<Events>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Events {
    error_query: String,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Alerting {
    name: String,
    page_alert: Alert,
}

#[derive(Deserialize)]
struct Alert {
    #[serde(default)]
    labels: BTreeMap<String, String>,
}

impl Slo {
    /// Returns the share of events that may fail.
    fn budget(&self) -> f64 {
        ((100.0 - self.objective) * 1e6).round() / 1e8
    }

    fn pages(&self) -> bool {
        let severity = self.alerting.page_alert.labels.get("severity");
        severity.is_some_and(|severity| severity == "critical")
    }
}

/// Returns the path and the content of both files.
pub(super) fn files(sh: &Shell) -> Result<Vec<(String, String)>> {
    let services = sources::read(sh, SOURCES)?;
    let page = replace_table(&sh.read_file(PAGE)?, &table(&services)?)
        .with_context(|| format!("{PAGE} has no comments `BEGIN slos` and `END slos`"))?;
    Ok(vec![
        (PAGE.to_owned(), page),
        (THRESHOLDS.to_owned(), thresholds(&services)?),
    ])
}

fn replace_table(page: &str, table: &str) -> Option<String> {
    const BEGIN: &str = "<!-- BEGIN slos -->\n";
    const END: &str = "<!-- END slos -->\n";
    let (before, rest) = page.split_once(BEGIN)?;
    let (_, after) = rest.split_once(END)?;
    Some([before, BEGIN, table, END, after].concat())
}

fn table(services: &[(String, ServiceLevel)]) -> Result<String> {
    let mut table = "| SLO | good events | objective | budget of 30 days | alert | pages |\n\
                     | --- | --- | --- | --- | --- | --- |\n"
        .to_owned();
    for (service, level) in services {
        for slo in &level.spec.slos {
            let minutes = (slo.budget() * 30.0 * 24.0 * 60.0 * 100.0).round() / 100.0;
            let pages = if slo.pages() { "yes" } else { "no" };
            writeln!(
                table,
                "| `{service}-{}` | {} | {}% | {minutes} minutes | `{}` | {pages} |",
                slo.name, slo.description, slo.objective, slo.alerting.name
            )?;
        }
    }
    Ok(table)
}

fn thresholds(services: &[(String, ServiceLevel)]) -> Result<String> {
    let bucket = Regex::new(r#"le="(\d+)"#)?;
    let mut text = format!("// Generated from {SOURCES}/ by `make docs`. Do not edit.\n");
    text.push_str("export const thresholds = {\n");
    // Clients do not reach the database.
    for (service, level) in services.iter().filter(|(name, _)| name != "foundationdb") {
        let mut thresholds = Vec::new();
        for slo in &level.spec.slos {
            let missing = || format!("SLO {service}-{} has no `sli.events`", slo.name);
            let events = slo.sli.events.as_ref().with_context(missing)?;
            thresholds.push(match bucket.captures(&events.error_query) {
                Some(limit) => format!(
                    "{service}_duration: [\"p({})<={}\"]",
                    slo.objective, &limit[1]
                ),
                None => format!("{service}_errors: [\"rate<={}\"]", slo.budget()),
            });
        }
        writeln!(text, "  {service}: {{ {} }},", thresholds.join(", "))?;
    }
    Ok(text + "};\n")
}
