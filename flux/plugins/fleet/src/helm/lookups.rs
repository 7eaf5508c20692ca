//! Recognizes charts that call `lookup`, which finds nothing without a cluster.

use std::sync::LazyLock;

use regex::Regex;

use crate::error::Error;
use crate::repository::tree::Tree;

/// Returns whether the text of a template calls `lookup`. The word alone can also be in a comment.
pub(crate) fn is_called_in(template: &str) -> bool {
    static CALL: LazyLock<Option<Regex>> = LazyLock::new(|| {
        Regex::new(r#"(\{\{-?|[(=|]|\b(if|with|range)\s)\s*lookup\s+["`$.(]"#).ok()
    });
    CALL.as_ref().is_some_and(|call| call.is_match(template))
}

/// Returns the error for a message of helm. If a template that calls `lookup` uses a value that is
/// nil, the release may work in the cluster.
pub(super) fn explain(message: String, chart: &Tree) -> Error {
    static PATTERNS: LazyLock<Option<[Regex; 2]>> = LazyLock::new(|| {
        Some([
            Regex::new(r"nil pointer evaluating|of untyped nil|of nil pointer").ok()?,
            Regex::new(r"[^\s/]+/(\S+?):\d+").ok()?,
        ])
    });
    let template = PATTERNS.as_ref().and_then(|[nil, location]| {
        nil.find(&message)?;
        // The last template in the message is the innermost one, which has failed.
        let paths = location.captures_iter(&message).map(|one| one.extract().1);
        let [path] = paths.filter(|[path]| chart.has_file(path)).last()?;
        is_called_in(&chart.text(path).ok()?).then_some(path)
    });
    match template {
        Some(path) => Error::NotRendered(format!(
            "`{path}` in its chart fails without the objects that `lookup` reads from the cluster. \
             Review the release by hand."
        )),
        None => Error::Helm(message),
    }
}

#[cfg(test)]
mod tests {
    use super::is_called_in;

    #[test]
    fn tells_calls_from_comments() {
        for (template, is_call) in [
            (r#"{{- lookup "v1" "Secret" "a" "b" }}"#, true),
            ("{{ $old := lookup `v1` `Secret` `a` `b` }}", true),
            (r#"{{ (lookup $version "Secret" "a" "b").data }}"#, true),
            (r#"{{ .name | lookup "v1" "Secret" "a" }}"#, true),
            ("{{ else if\n  lookup .api .kind .namespace .name }}", true),
            ("# The DNS lookup (see above) can fail.", false),
            ("- lookup table", false),
        ] {
            assert_eq!(is_called_in(template), is_call, "{template}");
        }
    }
}
