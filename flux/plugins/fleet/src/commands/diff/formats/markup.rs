//! Escapes text from the repository for Markdown.

use inferadb_terminal::output::escape_line;

/// Returns a fence that is longer than any sequence of backticks in the text.
pub(super) fn code_fence(text: &str) -> String {
    "`".repeat(longest_backticks(text).max(2) + 1)
}

fn longest_backticks(text: &str) -> usize {
    text.split(|c| c != '`').map(str::len).max().unwrap_or(0)
}

/// Formats text as inline code.
pub(super) fn code(text: &str) -> String {
    let text = escape_line(text);
    match longest_backticks(&text) {
        0 => format!("`{text}`"),
        longest => {
            let fence = "`".repeat(longest + 1);
            format!("{fence} {text} {fence}")
        }
    }
}

/// Escapes text for HTML inside of Markdown.
pub(super) fn escape_html(text: &str) -> String {
    let is_special = |c: char| matches!(c, '&' | '<' | '>' | '"' | '*' | '`');
    escape_line(text)
        .chars()
        .map(|c| {
            if is_special(c) {
                format!("&#{};", u32::from(c))
            } else {
                c.to_string()
            }
        })
        .collect()
}

pub(super) fn escape_markdown(text: &str) -> String {
    let is_special = |c: char| "\\`*_[]<>|~&#".contains(c);
    escape_line(text)
        .chars()
        .map(|c| {
            if is_special(c) {
                format!("\\{c}")
            } else {
                c.to_string()
            }
        })
        .collect()
}

/// Escapes a message, but keeps what it has between backticks as code.
pub(super) fn escape_message(message: &str) -> String {
    let parts: Vec<&str> = message.split('`').collect();
    // Without text between them, the backticks of two spans would pair up in another way.
    let inner = parts.get(1..parts.len() - 1).unwrap_or_default();
    if parts.len().is_multiple_of(2) || inner.contains(&"") {
        return escape_markdown(message);
    }
    let format = |(index, part): (usize, &&str)| {
        if index.is_multiple_of(2) {
            escape_markdown(part)
        } else {
            code(part)
        }
    };
    parts.iter().enumerate().map(format).collect()
}
