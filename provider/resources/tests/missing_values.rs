//! Null and unknown values never become empty strings. An empty ownership ID, for example, matches
//! no object, so a refresh would report that the resource is gone.

use std::fs;
use std::path::Path;

use test_support::folders::files_below;

/// Calls that return `None` for a null or an unknown value.
const SOURCES: [&str; 6] = [
    ".as_str()",
    ".as_str().map(str::to_owned)",
    ".into_known()",
    "strings(",
    "string_map(",
    "allowed_cidrs(",
];

const EMPTY_DEFAULTS: [&str; 4] = [
    ".unwrap_or_default()",
    ".unwrap_or(\"\")",
    ".unwrap_or_else(String::new)",
    ".map_or(\"\",",
];

fn has_empty_default(code: &str) -> bool {
    let code: String = code.split_whitespace().collect();
    SOURCES.iter().any(|source| {
        code.split(source).skip(1).any(|rest| {
            let after_call = match rest.split_once(')') {
                Some((_, after)) if source.ends_with('(') => after,
                _ => rest,
            };
            EMPTY_DEFAULTS
                .iter()
                .any(|default| after_call.starts_with(default))
        })
    })
}

#[test]
fn no_missing_value_becomes_empty() {
    assert!(has_empty_default("id\n.as_str()\n.unwrap_or_default()"));
    assert!(has_empty_default(
        "strings(&plan.zones).unwrap_or_default()"
    ));
    let mut offenders = files_below(&Path::new(env!("CARGO_MANIFEST_DIR")).join("src"));
    offenders.retain(|file| has_empty_default(&fs::read_to_string(file).unwrap()));
    assert!(
        offenders.is_empty(),
        "use `Value::require`, or `Value::display` in a message: {offenders:#?}"
    );
}
