//! Expands the short descriptions of dashboards to Grafana's JSON.

use anyhow::{Result, ensure};
use serde::Deserialize;
use serde_json::{Value, json};
use xshell::Shell;

use super::sources;

const SOURCES: &str = "observability/dashboards";
const OPTIONAL: &str = "flux/optional";

#[derive(Deserialize)]
struct Dashboard {
    title: String,
    question: String,
    /// The folder below `OPTIONAL` whose `kustomization.yaml` lists it.
    folder: String,
    panels: Vec<Panel>,
}

#[derive(Deserialize)]
struct Panel {
    title: String,
    query: String,
    #[serde(default, rename = "type")]
    kind: Kind,
    legend: Option<String>,
    unit: Option<String>,
}

#[derive(Default, Deserialize)]
#[serde(rename_all = "lowercase")]
enum Kind {
    #[default]
    TimeSeries,
    Table,
}

/// Returns the path and the content of each dashboard.
pub(super) fn files(sh: &Shell) -> Result<Vec<(String, String)>> {
    let mut files = Vec::new();
    for (name, source) in sources::read::<Dashboard>(sh, SOURCES)? {
        ensure!(
            source.question.ends_with('?'),
            "`question` in {SOURCES}/{name}.yaml must end with `?`"
        );
        let mut dashboard = dashboard(&name, &source);
        dashboard.sort_all_objects();
        // A line for each panel keeps diffs short.
        let content = format!("{dashboard}\n").replace("{\"datasource\"", "\n{\"datasource\"");
        files.push((format!("{OPTIONAL}/{}/{name}.json", source.folder), content));
    }
    Ok(files)
}

fn dashboard(name: &str, source: &Dashboard) -> Value {
    let mut panels = vec![json!({
        "id": 1,
        "type": "text",
        "transparent": true,
        "gridPos": { "x": 0, "y": 0, "w": 24, "h": 2 },
        "options": { "mode": "markdown", "content": format!("### {}", source.question) },
    })];
    panels.extend(source.panels.iter().enumerate().map(panel));
    let mut variables = Vec::new();
    if source
        .panels
        .iter()
        .any(|panel| panel.query.contains("$cluster"))
    {
        variables.push(json!({
            "name": "cluster",
            "type": "query",
            "datasource": data_source(),
            "query": "label_values(up, cluster)",
            "refresh": 2,
        }));
    }
    json!({
        "uid": name,
        "title": source.title,
        "description": format!("Generated from {SOURCES}/{name}.yaml."),
        "schemaVersion": 41,
        "editable": false,
        "graphTooltip": 1,
        "refresh": "1m",
        "timezone": "utc",
        "tags": ["inferadb"],
        "time": { "from": "now-3h", "to": "now" },
        "links": [
            { "type": "dashboards", "tags": ["inferadb"], "includeVars": true, "keepTime": true },
        ],
        "templating": { "list": variables },
        "panels": panels,
    })
}

/// Two panels are in each row, below the question.
fn panel((index, source): (usize, &Panel)) -> Value {
    let mut panel = match source.kind {
        Kind::Table => json!({
            "type": "table",
            "targets": [{ "refId": "A", "expr": source.query, "format": "table", "instant": true }],
            "transformations": [{
                "id": "organize",
                "options": { "excludeByName": { "Time": true, "Value": true } },
            }],
        }),
        Kind::TimeSeries => json!({
            "type": "timeseries",
            "targets": [{ "refId": "A", "expr": source.query, "legendFormat": source.legend }],
            "fieldConfig": {
                "defaults": { "unit": source.unit, "custom": { "axisSoftMin": 0 } },
                "overrides": [],
            },
        }),
    };
    panel["id"] = json!(index + 2);
    panel["title"] = json!(source.title);
    panel["datasource"] = data_source();
    panel["gridPos"] = json!({ "x": index % 2 * 12, "y": 2 + index / 2 * 8, "w": 12, "h": 8 });
    panel
}

fn data_source() -> Value {
    json!({ "type": "prometheus", "uid": "metrics" })
}
