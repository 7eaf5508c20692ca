//! Generates Grafana's dashboards from `flux/observability/dashboards`, and the error budgets and
//! k6's thresholds from `slos`. `make docs` writes them.

use std::fmt::Write as _;
use std::fs;

use regex::Regex;
use serde_json::{Value as Json, json};
use test_support::repository;

use crate::apps::list;
use crate::tree::{files, read};

#[track_caller]
fn assert_up_to_date(path: &str, content: &str) {
    if std::env::var_os("UPDATE_DOCS").is_some_and(|value| value == "1") {
        fs::write(repository().join(path), content).unwrap();
    }
    assert!(
        read(path) == content,
        "{path} is out of date. Run `make docs`."
    );
}

/// Returns the files of a folder, by their names without `.yaml`.
fn sources(folder: &str) -> Vec<(String, Json)> {
    files(folder)
        .into_iter()
        .map(|(name, text)| {
            (
                name.replace(".yaml", ""),
                serde_saphyr::from_str(&text).unwrap(),
            )
        })
        .collect()
}

fn metrics() -> Json {
    json!({ "type": "prometheus", "uid": "metrics" })
}

/// Two panels are in each row, below the question.
fn panel((index, source): (usize, &Json)) -> Json {
    let mut panel = json!({
        "id": index + 2, "type": "timeseries", "title": source["title"], "datasource": metrics(),
        "gridPos": { "x": index % 2 * 12, "y": 2 + index / 2 * 8, "w": 12, "h": 8 },
    });
    if source["type"] == "table" {
        panel["type"] = json!("table");
        panel["targets"] =
            json!([{ "refId": "A", "expr": source["query"], "format": "table", "instant": true }]);
        panel["transformations"] = json!([{ "id": "organize", "options": { "excludeByName": { "Time": true, "Value": true } } }]);
    } else {
        panel["targets"] =
            json!([{ "refId": "A", "expr": source["query"], "legendFormat": source["legend"] }]);
        panel["fieldConfig"] = json!({ "defaults": { "unit": source["unit"], "custom": { "axisSoftMin": 0 } }, "overrides": [] });
    }
    panel
}

fn dashboard(name: &str, source: &Json) -> Json {
    let question = source["question"]
        .as_str()
        .filter(|text| text.ends_with('?'))
        .expect("a dashboard answers a question");
    let heading = json!({
        "id": 1, "type": "text", "transparent": true, "gridPos": { "x": 0, "y": 0, "w": 24, "h": 2 },
        "options": { "mode": "markdown", "content": format!("### {question}") },
    });
    let cluster = json!({ "name": "cluster", "type": "query", "datasource": metrics(), "query": "label_values(up, cluster)", "refresh": 2 });
    let variables = if source.to_string().contains("$cluster") {
        vec![cluster]
    } else {
        Vec::new()
    };
    json!({
        "uid": name, "title": source["title"], "description": format!("Generated from flux/observability/dashboards/{name}.yaml."),
        "schemaVersion": 41, "editable": false, "graphTooltip": 1, "refresh": "1m", "timezone": "utc", "tags": ["inferadb"],
        "time": { "from": "now-3h", "to": "now" },
        "links": [{ "type": "dashboards", "tags": ["inferadb"], "includeVars": true, "keepTime": true }],
        "templating": { "list": variables },
        "panels": std::iter::once(heading).chain(list(&source["panels"]).enumerate().map(panel)).collect::<Json>(),
    })
}

#[test]
fn each_dashboard_is_up_to_date() {
    let folder = "flux/infrastructure/base/observability/grafana";
    let sources = sources("flux/observability/dashboards");
    for (name, source) in &sources {
        let mut dashboard = dashboard(name, source);
        let file = format!("dashboards/{name}.json");
        dashboard.sort_all_objects();
        // A line for each panel keeps diffs short.
        assert_up_to_date(
            &format!("{folder}/{file}"),
            &format!("{dashboard}\n").replace("{\"datasource\"", "\n{\"datasource\""),
        );
        assert!(
            read(&format!("{folder}/kustomization.yaml")).contains(&file),
            "add {file} to {folder}/kustomization.yaml"
        );
    }
    assert_eq!(files(&format!("{folder}/dashboards")).len(), sources.len());
}

/// Returns the share of events that may fail.
fn budget(slo: &Json) -> f64 {
    ((100.0 - slo["objective"].as_f64().unwrap()) * 1e6).round() / 1e8
}

#[test]
fn page_of_slos_is_up_to_date() {
    let mut table = format!(
        "| SLO | good events | objective | budget of 30 days | alert | pages |\n|{}\n",
        " --- |".repeat(6)
    );
    for (service, source) in sources("flux/observability/slos") {
        for slo in list(&source["spec"]["slos"]) {
            let [name, events, alert] =
                [&slo["name"], &slo["description"], &slo["alerting"]["name"]]
                    .map(|it| it.as_str().unwrap());
            let objective = &slo["objective"];
            let minutes = (budget(slo) * 30.0 * 24.0 * 60.0 * 100.0).round() / 100.0;
            let pages = if slo["alerting"]["pageAlert"]["labels"]["severity"] == "critical" {
                "yes"
            } else {
                "no"
            };
            let _ = writeln!(
                table,
                "| `{service}-{name}` | {events} | {objective}% | {minutes} minutes | `{alert}` \
                 | {pages} |"
            );
        }
    }
    let page = read("docs/slos.md");
    let begin = "<!-- BEGIN slos -->\n";
    let end = "<!-- END slos -->\n";
    let before = page.split_once(begin).unwrap().0;
    let after = page.split_once(end).unwrap().1;
    assert_up_to_date(
        "docs/slos.md",
        &format!("{before}{begin}{table}{end}{after}"),
    );
}

#[test]
fn file_of_thresholds_is_up_to_date() {
    let bucket = Regex::new(r#"le="(\d+)"#).unwrap();
    let mut text = "// Generated from flux/observability/slos/ by `make docs`. Do not edit.\n\
                    export const thresholds = {\n"
        .to_owned();
    // Clients do not reach the database.
    for (service, source) in sources("flux/observability/slos")
        .into_iter()
        .filter(|(service, _)| service != "foundationdb")
    {
        let threshold = |slo: &Json| match bucket
            .captures(slo["sli"]["events"]["errorQuery"].as_str().unwrap())
        {
            Some(limit) => format!(
                "{service}_duration: [\"p({})<={}\"]",
                slo["objective"], &limit[1]
            ),
            None => format!("{service}_errors: [\"rate<={}\"]", budget(slo)),
        };
        let thresholds: Vec<String> = list(&source["spec"]["slos"]).map(threshold).collect();
        let _ = writeln!(text, "  {service}: {{ {} }},", thresholds.join(", "));
    }
    assert_up_to_date(
        "acceptance-tests/load/k6/lib/thresholds.js",
        &format!("{text}}};\n"),
    );
}
