//! The lines of an interface.

use std::collections::BTreeSet;
use std::sync::LazyLock;

use regex::Regex;

/// The default of an optional input that documents none, or only describes it in words.
pub(crate) const NULL: &str = "null";

#[derive(Default)]
pub(crate) struct Lines(BTreeSet<String>);

impl Lines {
    pub(crate) fn add(&mut self, name: &str, default: Option<&str>) {
        let line = match default {
            Some(default) => format!("{name} = {default}"),
            None => name.to_owned(),
        };
        self.0
            .insert(Vec::from_iter(line.split_whitespace()).join(" "));
    }

    /// Whether what a frozen line has promised still holds. A required input may become optional.
    pub(crate) fn keep(&self, frozen: &str) -> bool {
        let with_default = format!("{frozen} = ");
        let next = self.0.range(with_default.clone()..).next();
        self.0.contains(frozen) || next.is_some_and(|line| line.starts_with(&with_default))
    }

    pub(crate) fn text(&self) -> String {
        self.0.iter().flat_map(|line| [line, "\n"]).collect()
    }
}

/// Returns the value in a description's "Defaults to `VALUE`" or "Defaults to NUMBER".
pub(crate) fn described_default(description: &str) -> &str {
    static DEFAULT: LazyLock<Regex> =
        LazyLock::new(|| Regex::new("Defaults to (?:`([^`]+)`|([0-9]+))").unwrap());
    let found = DEFAULT.captures(description);
    found.map_or(NULL, |found| found.extract::<1>().1[0])
}

#[test]
fn only_a_required_input_may_get_another_default() {
    let mut lines = Lines::default();
    lines.add("key a", Some("1"));
    lines.add("key a.b", None);
    let kept = ["key a", "key a = 1", "key a.b"];
    assert!(kept.iter().all(|line| lines.keep(line)));
    let broken = ["key", "key a = 2", "key a = null", "key a.b = null"];
    assert!(!broken.iter().any(|line| lines.keep(line)));
}
