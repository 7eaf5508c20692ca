//! Collects the CustomResourceDefinitions of manifests and charts.

use inferadb_go_compat::yaml;
use serde_json::Value;

use super::folder::{Files, relative_path};
use crate::error::{Error, Result};
use crate::repository::tree::Tree;

const KIND: &str = "CustomResourceDefinition";

/// Definitions as `GROUP/PLURAL.yaml`. A later one replaces an earlier one.
#[derive(Default)]
pub(crate) struct Crds(pub(crate) Files);

impl Crds {
    /// Adds the definitions in the folders `crds` of a chart and its subcharts.
    pub(crate) fn add_chart(&mut self, chart: &Tree) -> Result<()> {
        for path in chart
            .files_below("")
            .into_iter()
            .filter(|path| is_static(path))
        {
            self.add_manifests(path, &chart.bytes(path)?)?;
        }
        Ok(())
    }

    /// Adds the definitions among YAML documents, and returns their number. Errors name `path`.
    pub(crate) fn add_manifests(&mut self, path: &str, text: &[u8]) -> Result<usize> {
        let documents =
            yaml::parse(&String::from_utf8_lossy(text)).map_err(|source| Error::Yaml {
                path: path.to_owned(),
                source,
            })?;
        documents
            .iter()
            .map(|document| self.add(&document.to_json()).map(usize::from))
            .sum()
    }

    /// Adds an object if it is a definition, and returns whether it is one.
    pub(crate) fn add(&mut self, object: &Value) -> Result<bool> {
        if object["kind"] != KIND || object["apiVersion"] != "apiextensions.k8s.io/v1" {
            return Ok(false);
        }
        let mut spec = object["spec"].clone();
        let [group, plural] = [&spec["group"], &spec["names"]["plural"]]
            .map(|name| name.as_str().unwrap_or_default().to_owned());
        let path = relative_path(&group, &format!("{plural}.yaml")).ok_or_else(|| {
            Error::Chart(format!("a {KIND} has the invalid name `{plural}.{group}`"))
        })?;
        remove_descriptions(&mut spec);
        // Labels belong to a release. Annotations stay, since an API server requires one for the
        // groups of Kubernetes.
        let mut metadata = serde_json::json!({"name": object["metadata"]["name"]});
        if let Some(annotations) = object["metadata"]
            .get("annotations")
            .filter(|annotations| annotations.is_object())
        {
            metadata["annotations"] = annotations.clone();
        }
        let definition = serde_json::json!({"apiVersion": object["apiVersion"], "kind": KIND, "metadata": metadata, "spec": spec});
        self.0.insert(path, yaml::emit(&definition).into_bytes());
        Ok(true)
    }
}

/// Returns whether a chart may have definitions that only helm can extract: in templates, or in
/// archives of subcharts.
pub(crate) fn has_templated_crds(chart: &Tree) -> bool {
    let defines = |path: &str| {
        chart
            .text(path)
            .is_ok_and(|text| text.contains(&format!("kind: {KIND}")))
    };
    chart
        .files_below("")
        .into_iter()
        .any(|path| !is_static(path) && (extension(path) == "tgz" || defines(path)))
}

/// Whether Helm installs a file as it is.
fn is_static(mut path: &str) -> bool {
    while let Some((_, rest)) = path
        .strip_prefix("charts/")
        .and_then(|rest| rest.split_once('/'))
    {
        path = rest;
    }
    path.starts_with("crds/") && matches!(extension(path), "yaml" | "yml" | "json")
}

fn extension(path: &str) -> &str {
    path.rsplit('.').next().unwrap_or_default()
}

/// Descriptions are most of a definition, and every validation would parse them.
fn remove_descriptions(value: &mut Value) {
    match value {
        Value::Array(items) => items.iter_mut().for_each(remove_descriptions),
        Value::Object(map) => {
            map.retain(|key, value| key != "description" || !value.is_string());
            let schemas = map
                .iter_mut()
                .filter(|(key, _)| !matches!(key.as_str(), "default" | "enum"));
            schemas.for_each(|(_, value)| remove_descriptions(value));
        }
        _ => {}
    }
}
