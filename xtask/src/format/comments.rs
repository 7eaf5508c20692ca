//! Wraps comments that have lines of their own. Their text is read as Markdown, so lists, tables
//! and examples keep their shape.

use super::markdown;

/// `markers` start a comment, the longest first.
pub(super) fn wrap(source: &str, markers: &[&str], width: usize) -> String {
    let lines: Vec<&str> = source.split('\n').collect();
    let mut wrapped = Vec::new();
    for block in lines.chunk_by(|one, next| prefix(one, markers) == prefix(next, markers)) {
        match prefix(block[0], markers) {
            Some(prefix) if block.iter().any(|line| line.chars().count() > width) => {
                let text: Vec<&str> = block
                    .iter()
                    .map(|line| line.get(prefix.len() + 1..).unwrap_or_default())
                    .collect();
                let text = markdown::wrap(&text.join("\n"), width.saturating_sub(prefix.len() + 1));
                wrapped.extend(
                    text.split('\n')
                        .map(|line| format!("{prefix} {line}").trim_end().to_owned()),
                );
            }
            _ => wrapped.extend(block.iter().map(|line| (*line).to_owned())),
        }
    }
    wrapped.join("\n")
}

/// Returns the indentation and the marker of a comment. Instructions for programs are no comments.
fn prefix<'l>(line: &'l str, markers: &[&str]) -> Option<&'l str> {
    let text = markers
        .iter()
        .find_map(|marker| line.trim_start().strip_prefix(marker))?;
    let is_instruction = [
        " shellcheck ",
        " tflint-ignore",
        " renovate:",
        " yaml-language-server:",
    ]
    .iter()
    .any(|it| text.starts_with(it));
    ((text.is_empty() || text.starts_with(' ')) && !is_instruction)
        .then(|| &line[..line.len() - text.len()])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn wraps_each_kind_of_comment_with_its_own_marker() {
        let source = "//! one two three\n//!\n//! four\n  /// one two three\n  // five\nlet code = \"one two three\";\n";
        let wrapped = "//! one two\n//! three\n//!\n//! four\n  /// one two\n  /// three\n  // five\nlet code = \"one two three\";\n";
        assert_eq!(wrap(source, &["///", "//!", "//"], 14), wrapped);
    }

    #[test]
    fn joins_no_instruction_to_a_comment() {
        let source = "#!/bin/sh -e -u -x\n# one two three\n# shellcheck disable=SC1\n";
        assert_eq!(
            wrap(source, &["#"], 10),
            "#!/bin/sh -e -u -x\n# one two\n# three\n# shellcheck disable=SC1\n"
        );
    }
}
