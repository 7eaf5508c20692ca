//! Paths to fields of an object, such as `spec.containers.0.image`.

use serde_json::Value;

/// A key of a mapping, or an index of a list.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PathSegment {
    /// A key of a mapping.
    Key(String),
    /// An index of a list, counted from 0.
    Index(usize),
}

/// Parses a path whose segments are separated by dots. Numbers are indices.
pub fn parse_path(path: &str) -> Vec<PathSegment> {
    path.split('.')
        .filter(|part| !part.is_empty())
        .map(|part| {
            part.parse()
                .map_or_else(|_| PathSegment::Key(part.to_owned()), PathSegment::Index)
        })
        .collect()
}

/// Formats a path with dots between its segments.
pub fn format_path(path: &[PathSegment]) -> String {
    let format = |segment: &PathSegment| match segment {
        PathSegment::Key(key) => key.clone(),
        PathSegment::Index(index) => index.to_string(),
    };
    path.iter().map(format).collect::<Vec<_>>().join(".")
}

/// Returns the value at a path, or null if there is none.
pub fn value_at<'v>(value: &'v Value, path: &[PathSegment]) -> &'v Value {
    path.iter().fold(value, |value, segment| match segment {
        PathSegment::Key(key) => &value[key.as_str()],
        PathSegment::Index(index) => &value[*index],
    })
}

/// Calls `visit` for a value and everything in it, with the path of each.
pub fn visit_values<'v>(
    value: &'v Value,
    path: &mut Vec<PathSegment>,
    visit: &mut impl FnMut(&[PathSegment], &'v Value),
) {
    visit(path, value);
    match value {
        Value::Object(map) => {
            for (key, item) in map {
                path.push(PathSegment::Key(key.clone()));
                visit_values(item, path, visit);
                path.pop();
            }
        }
        Value::Array(items) => {
            for (index, item) in items.iter().enumerate() {
                path.push(PathSegment::Index(index));
                visit_values(item, path, visit);
                path.pop();
            }
        }
        _ => {}
    }
}
