//! The documents that `kustomize build` prints, and how the cache stores them.

use inferadb_go_compat::yaml;
use serde_json::{Value, json};

use crate::error::{Error, Result};
use crate::kubernetes::object::Object;

/// An object and its YAML text, in which variables are substituted.
#[derive(Debug)]
pub(crate) struct Document {
    pub(crate) text: String,
    pub(crate) object: Object,
}

/// Parses the output of `kustomize build`.
pub(super) fn parse(output: &str) -> Result<Vec<Document>> {
    let mut documents = Vec::new();
    for text in output.split_inclusive("\n---\n") {
        // Keeps the line breaks before the separator, which may belong to a block scalar.
        let text = text.trim_suffix("---\n").to_owned();
        let node = yaml::parse_one(&text).map_err(|source| Error::Yaml {
            path: "kustomize's output".to_owned(),
            source,
        })?;
        if !text.trim().is_empty() {
            documents.push(Document {
                object: Object(node.to_json()),
                text,
            });
        }
    }
    Ok(documents)
}

/// Returns the text to cache. It includes the parsed objects, since JSON is faster to parse than
/// YAML. Floats are an exception: JSON might round them.
pub(super) fn to_cache(documents: &[Document], output: String) -> String {
    if documents
        .iter()
        .any(|document| has_float(&document.object.0))
    {
        return output;
    }
    Value::Array(
        documents
            .iter()
            .map(|document| json!([document.text, document.object.0]))
            .collect(),
    )
    .to_string()
}

/// Parses a cached text. Returns `None` if it is damaged.
pub(super) fn from_cache(cached: &str) -> Option<Vec<Document>> {
    if !cached.starts_with('[') {
        return parse(cached).ok();
    }
    let pairs: Vec<(String, Value)> = serde_json::from_str(cached).ok()?;
    Some(
        pairs
            .into_iter()
            .map(|(text, value)| Document {
                text,
                object: Object(value),
            })
            .collect(),
    )
}

fn has_float(value: &Value) -> bool {
    match value {
        Value::Number(number) => number.is_f64(),
        Value::Array(items) => items.iter().any(has_float),
        Value::Object(map) => map.values().any(has_float),
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "tests")]

    use super::*;

    #[test]
    fn cached_documents_equal_the_rendered_ones() {
        for output in [
            "",
            "a: 1\nb: [x, 'y: z', null, true]\nc: 18446744073709551615\n---\nd: |\n  two\n  lines\n",
            "a: 0.1\nb: 1e100\n",
        ] {
            let rendered = parse(output).unwrap();
            let cached = from_cache(&to_cache(&rendered, output.to_owned())).unwrap();
            let pairs = |all: &[Document]| {
                all.iter()
                    .map(|one| (one.text.clone(), one.object.0.to_string()))
                    .collect::<Vec<_>>()
            };
            assert_eq!(pairs(&cached), pairs(&rendered), "{output}");
        }
        assert!(from_cache("[[\"a: 1\\n\", {\"a\": 1}").is_none(), "damaged");
    }
}
