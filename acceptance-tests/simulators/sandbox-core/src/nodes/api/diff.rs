//! Unified diffs, as Talos prints them for config changes.

use similar::TextDiff;

/// Returns the diff, or an empty string if the texts are equal.
pub(super) fn unified(old: &str, new: &str) -> String {
    TextDiff::from_lines(old, new)
        .unified_diff()
        .missing_newline_hint(false)
        .header("a", "b")
        .to_string()
}

#[cfg(test)]
mod tests {
    use super::unified;

    #[test]
    fn shows_changes_with_context() {
        let old = "1\n2\n3\n4\n5\n6\n7\n8\n9\n";
        assert_eq!(
            unified(old, &old.replace('5', "five")),
            "--- a\n+++ b\n@@ -2,7 +2,7 @@\n 2\n 3\n 4\n-5\n+five\n 6\n 7\n 8\n"
        );
        assert_eq!(unified(old, old), "");
        assert_eq!(
            unified("a\nb\n", "a\nx\ny\nb\n"),
            "--- a\n+++ b\n@@ -1,2 +1,4 @@\n a\n+x\n+y\n b\n"
        );
    }
}
