//! Placeholders for values that only the cluster knows.

/// Replaces variables whose values only the cluster knows.
pub(crate) const PLACEHOLDER: &str = "placeholder";
