//! Writes JSON for programs that read it with a YAML parser.

use std::fmt::Write as _;

use serde_json::Value;

/// Returns JSON that is also valid YAML, which requires escapes for more characters.
pub fn emit_json(value: &Value) -> String {
    let mut out = String::new();
    for c in value.to_string().chars() {
        match c {
            '\u{7f}'..='\u{9f}'
            | '\u{2028}'
            | '\u{2029}'
            | '\u{feff}'
            | '\u{fffe}'
            | '\u{ffff}' => {
                let _ = write!(out, "\\u{:04x}", u32::from(c));
            }
            c => out.push(c),
        }
    }
    out
}
