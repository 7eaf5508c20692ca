//! Browsers show the pictures of the documentation as they are written.

use regex_lite::Regex;

use crate::checkout::{files, read};

/// Chromium ignores `xml:space` on a group, so the tables of a terminal would lose their columns.
#[test]
fn each_text_with_columns_preserves_its_spaces() {
    let text = Regex::new(r"(?s)<text\b([^>]*)>(.*?)</text>").unwrap();
    let tag = Regex::new("<[^>]*>").unwrap();
    let mut checked = 0;
    for file in files().iter().filter(|it| it.starts_with("docs/pictures/")) {
        for element in text.captures_iter(&read(file)) {
            let content = tag.replace_all(&element[2], "");
            if content.starts_with(' ') || content.contains("  ") {
                assert!(
                    element[1].contains(r#"xml:space="preserve""#),
                    "{file}: add xml:space=\"preserve\" to the <text> of `{content}`"
                );
                checked += 1;
            }
        }
    }
    assert!(checked > 0, "no picture has text with columns");
}
