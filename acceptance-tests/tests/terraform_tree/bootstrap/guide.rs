//! The commands of the documentation.

use crate::tree::read;

/// Returns the commands on a page, also those in lists.
pub(super) fn commands(page: &str) -> Vec<String> {
    let lines = page
        .lines()
        .filter_map(|line| line.trim().strip_prefix("$ "));
    lines.map(str::to_owned).collect()
}

/// Returns the commands between a heading and the next one.
pub(super) fn section(file: &str, heading: &str) -> Vec<String> {
    let page = read(&format!("docs/{file}"));
    let Some((_, rest)) = page.split_once(&format!("# {heading}\n")) else {
        panic!("{file} has no heading `{heading}`");
    };
    let commands = commands(rest.split("\n#").next().unwrap());
    assert!(!commands.is_empty(), "{file}: {heading}");
    commands
}
