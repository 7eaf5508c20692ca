//! The links in the messages of the programs, modules and policies. Their users have no clone of
//! this repository, so a message names a page by its URL.

use std::fmt::Write as _;

use anyhow::{Result, ensure};
use regex_lite::Regex;
use xshell::Shell;

use crate::links::REPOSITORY_URL;
use crate::workspace::files;

/// The files with messages for users.
const SOURCES: &[&str] = &[
    "flux/*.rs",
    "flux/*.yaml",
    "libraries/*.rs",
    "provider/*.rs",
    "terraform/modules/*.tf",
    ":!*/tests/*",
    ":!flux/plugins/flux-inferadb/src/reference.rs",
];

/// Writes all links into a page for the link checker, and returns its path. Fails if a message
/// names a page without a URL.
pub(crate) fn collect_links(sh: &Shell) -> Result<String> {
    const PAGE: &str = ".build/links-of-messages.md";
    let finder = Finder::new()?;
    let mut page = String::new();
    for file in files(sh, SOURCES)? {
        let text = sh.read_file(&file)?;
        let bare = finder.without_url(&text);
        ensure!(
            bare.is_empty(),
            "{file} names {bare:?}, which a user cannot open. Write the URL."
        );
        for path in finder.linked(&text) {
            writeln!(page, "[{file}]({REPOSITORY_URL}/blob/main/{path})")?;
        }
    }
    sh.write_file(PAGE, page)?;
    Ok(PAGE.to_owned())
}

struct Finder {
    /// A page after the URL, after the plugin's constant, or as a whole string for `Release::page`.
    link: Regex,
    /// A page's path or a guide's title within a sentence.
    bare: Regex,
}

impl Finder {
    fn new() -> Result<Self> {
        let page = r"(?:docs|flux|terraform)/[\w/-]+\.md";
        let start = r#"(?:inferadb/deploy/blob/main/|\{PAGES\}/|")"#;
        Ok(Self {
            link: Regex::new(&format!(r"{start}(?<path>{page}(?:#[\w-]+)?)"))?,
            bare: Regex::new(&format!(r#"[ (]{page}|guide \\""#))?,
        })
    }

    fn linked<'t>(&self, text: &'t str) -> Vec<&'t str> {
        let links = messages(text).flat_map(|line| self.link.captures_iter(line));
        links
            .filter_map(|link| Some(link.name("path")?.as_str()))
            .collect()
    }

    fn without_url<'t>(&self, text: &'t str) -> Vec<&'t str> {
        let names = messages(text).flat_map(|line| self.bare.find_iter(line));
        names.map(|name| name.as_str().trim()).collect()
    }
}

/// Returns the lines without their comments, up to the unit tests.
fn messages(text: &str) -> impl Iterator<Item = &str> {
    text.lines()
        .take_while(|line| *line != "mod tests {")
        .filter_map(|line| line.split("# ").next()?.split("// ").next())
        .filter(|line| !line.trim_start().starts_with("//!"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_message_names_a_page_by_its_url() {
        let text = r#"
            //! See docs/comment.md.
            // See docs/comment.md.
            key: value # docs/comment.md
            "Follow {PAGES}/docs/a.md#b, or https://github.com/inferadb/deploy/blob/main/flux/c.md."
            release.page("docs/d.md")
            "Follow docs/e.md, or the guide \"F\"."
        "#;
        let finder = Finder::new().unwrap();
        assert_eq!(
            finder.linked(text),
            ["docs/a.md#b", "flux/c.md", "docs/d.md"]
        );
        assert_eq!(finder.without_url(text), ["docs/e.md", r#"guide \""#]);
    }
}
