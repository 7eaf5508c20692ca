//! Wraps the paragraphs of Markdown that have a line that is too long. Tables, headings, code and
//! HTML stay as they are.

use std::ops::Range;

use pulldown_cmark::{Event, Options, Parser, Tag, TagEnd};

pub(super) fn wrap(text: &str, width: usize) -> String {
    let mut wrapped = text.to_owned();
    for paragraph in paragraphs(text).into_iter().rev() {
        let line_start = text[..paragraph.start]
            .rfind('\n')
            .map_or(0, |newline| newline + 1);
        let marker = &text[line_start..paragraph.start];
        let indent: String = marker
            .chars()
            .map(|character| if character == '>' { '>' } else { ' ' })
            .collect();
        let mut lines = text[paragraph.clone()].split('\n');
        let first = lines.next();
        let lines: Vec<&str> = first
            .into_iter()
            .chain(lines.map(|line| line.trim_start_matches([' ', '>'])))
            .collect();
        if let Some(lines) = refill(&lines, width.saturating_sub(indent.len())) {
            wrapped.replace_range(paragraph, &lines.join(&format!("\n{indent}")));
        }
    }
    wrapped
}

/// Returns where the text of each paragraph or list item is. A hard line break starts another
/// paragraph.
fn paragraphs(text: &str) -> Vec<Range<usize>> {
    let mut paragraphs = Vec::new();
    let mut current: Option<Range<usize>> = None;
    let mut is_verbatim = false;
    for (event, range) in Parser::new_ext(
        text,
        Options::ENABLE_TABLES | Options::ENABLE_YAML_STYLE_METADATA_BLOCKS,
    )
    .into_offset_iter()
    {
        let is_inline = match event {
            Event::Start(
                Tag::CodeBlock(_) | Tag::Table(_) | Tag::Heading { .. } | Tag::MetadataBlock(_),
            ) => {
                is_verbatim = true;
                false
            }
            Event::End(
                TagEnd::CodeBlock | TagEnd::Table | TagEnd::Heading(_) | TagEnd::MetadataBlock(_),
            ) => {
                is_verbatim = false;
                false
            }
            Event::Start(Tag::Emphasis | Tag::Strong | Tag::Link { .. } | Tag::Image { .. })
            | Event::End(TagEnd::Emphasis | TagEnd::Strong | TagEnd::Link | TagEnd::Image)
            | Event::Text(_)
            | Event::Code(_)
            | Event::InlineHtml(_)
            | Event::SoftBreak => !is_verbatim,
            _ => false,
        };
        if is_inline {
            // The range of an escaped character lacks its backslash.
            let start = range.start - usize::from(text[..range.start].ends_with('\\'));
            current = Some(current.map_or(start..range.end, |known| {
                known.start..known.end.max(range.end)
            }));
        } else {
            paragraphs.extend(current.take());
        }
    }
    paragraphs
}

/// Fills the lines again from the first one that is too long. Returns `None` if there is none that
/// can be broken.
fn refill(lines: &[&str], width: usize) -> Option<Vec<String>> {
    let is_too_long = |line: &str| line.chars().count() > width;
    let first = lines
        .iter()
        .position(|line| is_too_long(line) && words(line).len() > 1)?;
    let mut filled: Vec<String> = lines[..first]
        .iter()
        .map(|line| (*line).to_owned())
        .collect();
    let mut line = String::new();
    for word in words(&lines[first..].join(" ")) {
        if line.is_empty() {
            line = word;
        } else if is_too_long(&format!("{line} {word}")) {
            filled.push(std::mem::replace(&mut line, word));
        } else {
            line = format!("{line} {word}");
        }
    }
    filled.push(line);
    Some(filled)
}

/// Splits text where a line may end: not in code or a link, which readers search for, and not
/// before what would start a block.
fn words(text: &str) -> Vec<String> {
    let mut words: Vec<String> = Vec::new();
    for piece in text.split(' ') {
        match words.last_mut() {
            Some(word) if piece.is_empty() || is_open(word) || starts_a_block(piece) => {
                *word = format!("{word} {piece}")
            }
            _ => words.push(piece.to_owned()),
        }
    }
    words
}

fn is_open(word: &str) -> bool {
    let parts: Vec<&str> = word.split('`').collect();
    let outside_code: String = parts.iter().step_by(2).copied().collect();
    parts.len().is_multiple_of(2)
        || outside_code.matches('[').count() > outside_code.matches(']').count()
}

fn starts_a_block(word: &str) -> bool {
    let is_number = word
        .strip_suffix(['.', ')'])
        .is_some_and(|digits| digits.parse::<u32>().is_ok());
    is_number
        || word.starts_with(['>', '<', '|'])
        || word.starts_with("```")
        || word.chars().all(|one| "-+*#=_~".contains(one))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fills_a_paragraph_from_its_first_long_line() {
        assert_eq!(
            wrap("short\none two three four\nfive\n\nnext\nlines\n", 14),
            "short\none two three\nfour five\n\nnext\nlines\n"
        );
    }

    #[test]
    fn keeps_the_indentation_of_lists_and_quotes() {
        assert_eq!(
            wrap("- one two three\n  1. four five\n", 11),
            "- one two\n  three\n  1. four\n     five\n"
        );
        assert_eq!(
            wrap("> one two three\n> four\n", 12),
            "> one two\n> three four\n"
        );
    }

    #[test]
    fn leaves_everything_but_prose_alone() {
        let text = "---\ntitle: one two three\n---\n\n# one two three\n\n| one two | three |\n\
                    | --- | --- |\n| a b c d | e f g |\n\n```\none two three\n```\n\n\
                    <!-- one two three -->\n\nhttps://example.com/long\n";
        assert_eq!(wrap(text, 8), text);
    }

    #[test]
    fn breaks_no_line_in_code_or_links_or_before_a_list_marker() {
        assert_eq!(
            wrap("run `a b c d` or [e f g](h) now\n", 8),
            "run\n`a b c d`\nor\n[e f g](h)\nnow\n"
        );
        assert_eq!(
            wrap("see step 1. one - two\n", 8),
            "see\nstep 1.\none -\ntwo\n"
        );
    }

    #[test]
    fn never_changes_what_a_page_says() {
        fn said(text: &str) -> Vec<Event<'_>> {
            let events = Parser::new(text).map(|event| {
                if event == Event::SoftBreak {
                    Event::Text(" ".into())
                } else {
                    event
                }
            });
            pulldown_cmark::TextMergeStream::new(events).collect()
        }
        let text = "\\* a *b c* + d 1) e # f  \ng > h <b>i</b> `j` = k\n\n1. l **m n** --- o\n   p\n\n   q r s\n";
        for width in 1..40 {
            let wrapped = wrap(text, width);
            assert_eq!(said(&wrapped), said(text), "{wrapped}");
            assert_eq!(wrap(&wrapped, width), wrapped);
        }
    }
}
