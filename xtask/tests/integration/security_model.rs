//! The table of footholds in the security model names tests that exist.

use regex_lite::Regex;

use crate::checkout::{files, read};

#[test]
fn each_foothold_names_existing_tests() {
    let page = read("docs/guides/security-model.md");
    let table = page
        .split_once("\n| foothold |")
        .unwrap()
        .1
        .split("\n\n")
        .next()
        .unwrap();
    let test = Regex::new(
        r"#\[(?:test|tokio::test|acceptance)\b[^\]]*\].*\n(?:\s*#\[.*\n)*\s*(?:async )?fn (\w+)\(",
    )
    .unwrap();
    let mut tests = Vec::new();
    for file in files()
        .iter()
        .filter(|file| file.rsplit('.').next() == Some("rs"))
    {
        tests.extend(
            test.captures_iter(&read(file))
                .map(|found| found[1].to_owned()),
        );
    }
    let rows: Vec<&str> = table.lines().skip(2).collect();
    assert!(rows.len() >= 7, "{table}");
    for row in rows {
        for name in row
            .trim_end_matches(" |")
            .rsplit("| ")
            .next()
            .unwrap()
            .split(", ")
        {
            assert!(
                tests.iter().any(|test| format!("`{test}`") == name),
                "docs/guides/security-model.md: {name} is not a test"
            );
        }
    }
}
