//! Recognizes charts that fail only because `lookup` finds nothing without a cluster.

use std::sync::LazyLock;

use regex::Regex;

use crate::error::Error;
use crate::repository::tree::Tree;

/// Returns the error for a message of helm. If a template that calls `lookup` uses a value that is
/// nil, the release may work in the cluster.
pub(super) fn explain(message: String, chart: &Tree) -> Error {
    static PATTERNS: LazyLock<Option<[Regex; 3]>> = LazyLock::new(|| {
        Some([
            Regex::new(r"nil pointer evaluating|of untyped nil|of nil pointer").ok()?,
            Regex::new(r"[^\s/]+/(\S+?):\d+").ok()?,
            Regex::new(r#"\blookup\s+["$.(]"#).ok()?,
        ])
    });
    let template = PATTERNS.as_ref().and_then(|[nil, location, lookup]| {
        nil.find(&message)?;
        // The last template in the message is the innermost one, which has failed.
        let paths = location.captures_iter(&message).map(|one| one.extract().1);
        let [path] = paths.filter(|[path]| chart.has_file(path)).last()?;
        lookup.is_match(&chart.text(path).ok()?).then_some(path)
    });
    match template {
        Some(path) => Error::NotRendered(format!(
            "`{path}` in its chart fails without the objects that `lookup` reads from the cluster. \
             Review the release by hand."
        )),
        None => Error::Helm(message),
    }
}
