//! Escapes control characters, so that text from a repository cannot control the terminal or CI
//! system that shows a report.

/// Escapes control characters, line breaks included.
pub fn escape_line(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    for c in text.chars() {
        if is_control(c) {
            out.extend(c.escape_default());
        } else {
            out.push(c);
        }
    }
    out
}

/// Escapes control characters, except for tabs and line feeds.
pub fn escape_lines(text: &str) -> String {
    let escape = |line: &str| {
        line.split('\t')
            .map(escape_line)
            .collect::<Vec<_>>()
            .join("\t")
    };
    text.split('\n').map(escape).collect::<Vec<_>>().join("\n")
}

/// Includes characters that change the text direction or break the line.
fn is_control(c: char) -> bool {
    c.is_control()
        || matches!(c, '\u{200e}' | '\u{200f}' | '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn escapes_control_characters() {
        assert_eq!(
            escape_line("a\n::error::b\u{1b}[31m\u{202e}\u{85}é→"),
            "a\\n::error::b\\u{1b}[31m\\u{202e}\\u{85}é→"
        );
        assert_eq!(escape_lines("a\n\tb\r\n"), "a\n\tb\\r\n");
    }
}
