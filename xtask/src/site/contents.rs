//! The table of contents: `docs/SUMMARY.md`, and the pages that its indexes list.

use std::fmt::Write as _;

use anyhow::{Context as _, Result, ensure};

use crate::links::{self, Target};

pub(super) const SUMMARY: &str = "docs/SUMMARY.md";

#[derive(Debug)]
pub(super) struct Contents {
    /// mdBook's `SUMMARY.md`, with paths from the root of the repository.
    pub(super) summary: String,
    pub(super) pages: Vec<String>,
}

impl Contents {
    /// Fails unless the contents have every page in `docs`.
    ///
    /// A README is the index of its folder. The pages and folders there that it links to follow it
    /// in the contents, so that runbooks, decision records and modules are listed only once.
    pub(super) fn new(docs: &[String], read: impl Fn(&str) -> Result<String>) -> Result<Self> {
        let written = read(SUMMARY)?;
        let mut pages = links::paths(SUMMARY, &written);
        let mut summary = String::new();
        for line in written.split_inclusive('\n') {
            summary += &links::rewrite(line, |link| Some(Target::of(SUMMARY, link)?.path));
            let mut listed = links::paths(SUMMARY, line).into_iter();
            let Some(index) = listed.find(|page| page.ends_with("/README.md")) else {
                continue;
            };
            let indent = " ".repeat(line.len() - line.trim_start().len() + 2);
            for page in links::paths(&index, &read(&index)?) {
                let folder = page.trim_suffix("/README.md");
                let is_beside = links::folders(folder) == links::folders(&index);
                if is_beside && docs.contains(&page) && page != SUMMARY && !pages.contains(&page) {
                    let text = read(&page)?;
                    let title = text.lines().find_map(|line| line.strip_prefix("# "));
                    let title = title.with_context(|| format!("{page} has no title"))?;
                    writeln!(summary, "{indent}- [{title}]({page})")?;
                    pages.push(page);
                }
            }
        }
        let missing: Vec<_> = docs
            .iter()
            .filter(|page| *page != SUMMARY && !pages.contains(page))
            .collect();
        ensure!(
            missing.is_empty(),
            "the contents lack {missing:?}. Add each page to {SUMMARY}, or to the README of its \
             folder."
        );
        Ok(Self { summary, pages })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn contents(docs: &[&str]) -> Result<Contents> {
        let docs: Vec<_> = docs.iter().map(|page| format!("docs/{page}")).collect();
        Contents::new(&docs, |page| {
            Ok(match page {
                SUMMARY => "- [Home](../README.md)\n  - [All](all/README.md)\n- [A](a.md)\n".into(),
                "docs/all/README.md" => {
                    "[c](c.md#x) [b](b.md) [c](c.md) [e](../e.md) [f](f/README.md)".into()
                }
                _ => format!("# Title of {page}\n"),
            })
        })
    }

    #[test]
    fn the_pages_of_an_index_follow_it() {
        let docs = [
            "SUMMARY.md",
            "a.md",
            "all/README.md",
            "all/b.md",
            "all/c.md",
            "all/f/README.md",
        ];
        let expected = [
            "- [Home](README.md)",
            "  - [All](docs/all/README.md)",
            "    - [Title of docs/all/c.md](docs/all/c.md)",
            "    - [Title of docs/all/b.md](docs/all/b.md)",
            "    - [Title of docs/all/f/README.md](docs/all/f/README.md)",
            "- [A](docs/a.md)",
        ];
        let summary = contents(&docs).unwrap().summary;
        assert_eq!(summary.lines().collect::<Vec<_>>(), expected);
    }

    #[test]
    fn reports_pages_that_the_contents_lack() {
        let error = contents(&["a.md", "all/b.md", "all/d.md", "e.md"]).unwrap_err();
        let error = error.to_string();
        assert!(
            error.contains(r#"lack ["docs/all/d.md", "docs/e.md"]."#),
            "{error}"
        );
    }
}
