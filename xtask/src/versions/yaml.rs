//! Finds where a value is in the text of a YAML file, so that an edit keeps comments and
//! formatting.

use std::ops::Range;

use anyhow::{Context as _, Result};
use granit_parser::{Event, Parser, ScalarStyle};

/// A collection that the parser is in.
enum Parent {
    /// `key` is set between a key and the end of its value.
    Mapping {
        key: Option<String>,
    },
    Sequence,
}

/// Returns the byte ranges of the scalars at `path` in all documents, without their quotes. `path`
/// has keys separated by `/`, and `*` is any key or item.
pub(super) fn find(text: &str, path: &str) -> Result<Vec<Range<usize>>> {
    let mut parents = Vec::new();
    let mut ranges = Vec::new();
    for event in Parser::new_from_str(text) {
        let (event, span) = event?;
        match event {
            Event::MappingStart { .. } => parents.push(Parent::Mapping { key: None }),
            Event::SequenceStart { .. } => parents.push(Parent::Sequence),
            Event::MappingEnd { .. } | Event::SequenceEnd { .. } => {
                parents.pop();
                end_value(&mut parents);
            }
            Event::Alias { .. } => end_value(&mut parents),
            Event::Scalar { value, style, .. } => {
                if let Some(Parent::Mapping { key: key @ None }) = parents.last_mut() {
                    *key = Some(value.into_owned());
                    continue;
                }
                if is_at(&parents, path) {
                    let range = span
                        .byte_range()
                        .context("the parser reported no position")?;
                    let start = range.start
                        + usize::from(matches!(
                            style,
                            ScalarStyle::SingleQuoted { .. } | ScalarStyle::DoubleQuoted { .. }
                        ));
                    let range = start..start + value.len();
                    let is_literal = text.get(range.clone()) == Some(&*value);
                    ranges.push(
                        is_literal.then_some(range).with_context(|| {
                            format!("`{path}` is not a plain value on one line")
                        })?,
                    );
                }
                end_value(&mut parents);
            }
            _ => {}
        }
    }
    Ok(ranges)
}

fn end_value(parents: &mut [Parent]) {
    if let Some(Parent::Mapping { key }) = parents.last_mut() {
        *key = None;
    }
}

fn is_at(parents: &[Parent], path: &str) -> bool {
    let matches = |(segment, parent): (&str, &Parent)| {
        segment == "*" || matches!(parent, Parent::Mapping { key: Some(key) } if key == segment)
    };
    path.split('/').count() == parents.len() && path.split('/').zip(parents).all(matches)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn values<'t>(text: &'t str, path: &str) -> Vec<&'t str> {
        find(text, path)
            .unwrap()
            .into_iter()
            .map(|range| &text[range])
            .collect()
    }

    #[test]
    fn does_not_run_into_the_next_section() {
        let text = "a:\n  other: { preferred: 1 }\n  list: [preferred, 2]\n  # preferred: 3\nb:\n  preferred: 4\n";
        assert_eq!(values(text, "a/preferred"), [""; 0]);
        assert_eq!(values(text, "b/preferred"), ["4"]);
    }

    #[test]
    fn finds_values_in_every_style_and_document() {
        let text = "# größer\na: &x { tag: \"1\" }\nb: *x\nc:\n  tag: '2' # why\n---\n- tag: 3\n---\nd: |\n  tag: 4\n";
        assert_eq!(values(text, "*/tag"), ["1", "2", "3"]);
    }

    #[test]
    fn refuses_a_value_that_differs_from_its_text() {
        assert!(
            find("tag: \"1\\x2e2\"\n", "tag")
                .unwrap_err()
                .to_string()
                .contains("not a plain value")
        );
    }
}
