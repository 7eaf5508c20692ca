//! Prepares a chart for a helm that is not confined. A schema of values is the only part of a chart
//! that makes helm read a file or URL, so helm gets only schemas and archives that the plugin has
//! checked and written itself.

use flate2::Compression;
use flate2::write::GzEncoder;
use inferadb_terminal::process::confinement;
use serde_json::Value;

use super::charts::unpack;
use crate::error::{Error, Result};
use crate::repository::tree::Tree;

/// How many archives may be inside of each other.
const MAX_DEPTH: usize = 8;
/// The keywords that set the URL to which `#` refers. Helm would load that URL if it normalizes it
/// to another spelling, as it does for `file:/PATH`.
const IDS: [&str; 2] = ["$id", "id"];
const REFERENCES: [&str; 3] = ["$ref", "$dynamicRef", "$recursiveRef"];

/// Returns an equivalent chart. Fails if a schema refers to another file.
pub(super) fn rewrite(chart: &Tree) -> Result<Tree> {
    let rewrite = |path: &str| Ok((path.to_owned(), rewrite_file(path, chart.bytes(path)?, 0)?));
    Ok(Tree::from_memory(
        chart
            .files_below("")
            .into_iter()
            .map(rewrite)
            .collect::<Result<Vec<_>>>()?,
    ))
}

fn rewrite_file(path: &str, content: Vec<u8>, depth: usize) -> Result<Vec<u8>> {
    let refuse = |what: &str| {
        Error::NotRendered(format!(
            "`{path}` in its chart {what}. {}",
            confinement::ADVICE
        ))
    };
    // Some file systems ignore the case.
    let name = path.to_uppercase().to_lowercase();
    if name.contains("values.schema.json") {
        let text = content.trim_prefix("\u{feff}".as_bytes());
        let mut schema: Value =
            serde_json::from_slice(text).map_err(|_| refuse("is not valid JSON"))?;
        // References within the schema work without its ID.
        schema
            .as_object_mut()
            .into_iter()
            .for_each(|root| root.retain(|key, _| !IDS.contains(&key.as_str())));
        return match find_outside_reference(&schema) {
            // Without the other schema, the values cannot be checked.
            Some(url) if url.starts_with("https://") || url.starts_with("http://") => {
                Ok(b"{}".to_vec())
            }
            Some(reference) => Err(refuse(&format!("refers to `{reference}`"))),
            None => Ok(schema.to_string().into_bytes()),
        };
    }
    if name.rsplit('.').next() != Some("tgz") || !name.contains("charts") {
        return Ok(content);
    }
    if depth == MAX_DEPTH {
        return Err(refuse("is nested too deeply"));
    }
    let chart = unpack(&content, path)?;
    let failed = |error: std::io::Error| Error::Chart(format!("cannot pack `{path}`: {error}"));
    let mut archive = tar::Builder::new(GzEncoder::new(Vec::new(), Compression::none()));
    for file in chart.files_below("") {
        let content = rewrite_file(file, chart.bytes(file)?, depth + 1)?;
        let mut header = tar::Header::new_gnu();
        header.set_size(content.len() as u64);
        header.set_mode(0o644);
        archive
            .append_data(&mut header, format!("chart/{file}"), content.as_slice())
            .map_err(failed)?;
    }
    archive
        .into_inner()
        .and_then(GzEncoder::finish)
        .map_err(failed)
}

fn find_outside_reference(schema: &Value) -> Option<&str> {
    match schema {
        Value::Array(items) => items.iter().find_map(find_outside_reference),
        Value::Object(map) => {
            map.iter()
                .find_map(|(key, value)| match (key.as_str(), value.as_str()) {
                    (key, Some(url))
                        if REFERENCES.contains(&key)
                            || (IDS.contains(&key) && has_reference(schema)) =>
                    {
                        (!url.starts_with('#')).then_some(url)
                    }
                    ("$schema", Some(url)) => {
                        let is_built_in = ["http://json-schema.org/", "https://json-schema.org/"]
                            .iter()
                            .any(|site| url.starts_with(site));
                        (!is_built_in).then_some(url)
                    }
                    _ => find_outside_reference(value),
                })
        }
        _ => None,
    }
}

fn has_reference(schema: &Value) -> bool {
    match schema {
        Value::Array(items) => items.iter().any(has_reference),
        Value::Object(map) => map
            .iter()
            .any(|(key, value)| REFERENCES.contains(&key.as_str()) || has_reference(value)),
        _ => false,
    }
}
