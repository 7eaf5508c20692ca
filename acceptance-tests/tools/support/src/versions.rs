//! The default versions of tests and simulators, from versions.yaml. A test spells out a version
//! only if it is about that version.
//!
//! They are constants, so that format strings and tables can use them.

/// The preferred version of Talos, with `v`.
pub const TALOS: &str = value("\ntalos:", "\n  preferred: ");
/// A release of the minor version before [`TALOS`].
pub const PREVIOUS_TALOS: &str = value("\ntalos:", "\n  previous: ");
/// The preferred version of Kubernetes, without `v`.
pub const KUBERNETES: &str = value("\nkubernetes:", "\n  preferred: ");
/// A release of the minor version before [`KUBERNETES`].
pub const PREVIOUS_KUBERNETES: &str = value("\nkubernetes:", "\n  previous: ");
/// The version of the registry's image.
pub const REGISTRY: &str = value("\nregistry:", "\n  preferred: ");

/// Returns `v1.2` for `v1.2.3`.
pub fn without_patch(version: &str) -> &str {
    version.rsplit_once('.').unwrap().0
}

/// Returns `v1.2.4` for `v1.2.3`.
pub fn next_patch(version: &str) -> String {
    let (minor, patch) = version.rsplit_once('.').unwrap();
    format!("{minor}.{}", patch.parse::<u32>().unwrap() + 1)
}

/// No YAML library runs at compile time. A test compares the results with those of one.
const fn value(component: &str, key: &str) -> &'static str {
    let (_, rest) = split_once(include_str!("../../../../versions.yaml"), component);
    let (_, rest) = split_once(rest, key);
    split_once(rest, "\n").0
}

const fn split_once<'a>(text: &'a str, separator: &str) -> (&'a str, &'a str) {
    let mut start = 0;
    let mut matched = 0;
    while matched < separator.len() {
        assert!(start + matched < text.len(), "versions.yaml lacks the key");
        if text.as_bytes()[start + matched] == separator.as_bytes()[matched] {
            matched += 1;
        } else {
            start += 1;
            matched = 0;
        }
    }
    (text.split_at(start).0, text.split_at(start + matched).1)
}
