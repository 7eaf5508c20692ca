//! The links of Markdown pages. A page is named by its path in the repository.

use anyhow::{Context as _, Result};
use xshell::{Shell, cmd};

/// The registries only have the provider's pages, so those link to other files below this URL.
pub(crate) const REPOSITORY_URL: &str = "https://github.com/inferadb/deploy";

/// The file or folder of the repository that a link leads to.
#[derive(Debug, PartialEq)]
pub(crate) struct Target<'a> {
    pub(crate) path: String,
    /// Empty, or `#` and the ID of a heading.
    pub(crate) fragment: &'a str,
}

impl<'a> Target<'a> {
    /// Returns `None` for links to other sites, and for links within the page.
    pub(crate) fn of(page: &str, link: &'a str) -> Option<Self> {
        let (address, fragment) = link.split_at(link.find('#').unwrap_or(link.len()));
        let on_main = address.strip_prefix(REPOSITORY_URL).and_then(|rest| {
            rest.strip_prefix("/blob/main/")
                .or(rest.strip_prefix("/tree/main/"))
        });
        let (mut parts, relative) = match on_main {
            Some(path) => (Vec::new(), path),
            None if address.is_empty() || address.contains(':') => return None,
            None => (folders(page), address),
        };
        for part in relative.split('/') {
            match part {
                "" | "." => {}
                ".." => drop(parts.pop()?),
                _ => parts.push(part),
            }
        }
        Some(Self {
            path: parts.join("/"),
            fragment,
        })
    }

    /// Returns the relative link from a page.
    pub(crate) fn link_from(&self, page: &str) -> String {
        let root = "../".repeat(folders(page).len());
        format!("{root}{}{}", self.path, self.fragment)
    }

    /// Returns the URL on GitHub, which redirects `blob` to `tree` for a folder.
    pub(crate) fn url(&self, revision: &str) -> String {
        format!(
            "{REPOSITORY_URL}/blob/{revision}/{}{}",
            self.path, self.fragment
        )
    }
}

/// Returns the names of the folders that contain a file, from the root down.
pub(crate) fn folders(file: &str) -> Vec<&str> {
    let mut parts: Vec<_> = file.split('/').collect();
    parts.pop();
    parts
}

/// Changes the destination of each link and picture outside of code blocks, unless `change` returns
/// `None`.
pub(crate) fn rewrite(text: &str, mut change: impl FnMut(&str) -> Option<String>) -> String {
    let mut result = String::new();
    let mut is_code = false;
    for line in text.split_inclusive('\n') {
        is_code ^= line.trim_start().starts_with("```");
        let mut rest = line;
        while !is_code
            && let Some((before, after)) = rest.split_once("](")
            && let Some(end) = after.find(')')
        {
            let link = &after[..end];
            result.extend([before, "](", change(link).as_deref().unwrap_or(link)]);
            rest = &after[end..];
        }
        result.push_str(rest);
    }
    result
}

/// Returns the paths in the repository that a page links to, in the order of the links.
pub(crate) fn paths(page: &str, text: &str) -> Vec<String> {
    let mut paths = Vec::new();
    rewrite(text, |link| {
        paths.extend(Target::of(page, link).map(|target| target.path));
        None
    });
    paths
}

/// Checks the links from Markdown or HTML files to files of the repository, and to their headings.
pub(crate) fn check(sh: &Shell, inputs: &[String]) -> Result<()> {
    let root = sh.current_dir();
    let own_urls = format!(
        "^{REPOSITORY_URL}/(?:blob|tree)/main/(.*) file://{}/$1",
        root.to_string_lossy().replace(' ', "%20")
    );
    let lychee = cmd!(sh, "lychee --root-dir {root} --remap {own_urls}")
        .args(["--offline", "--no-progress", "--include-fragments"])
        .arg("--index-files=README.md,.")
        .args(inputs);
    lychee.quiet().run().ok().context("links are broken")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn resolves_links_to_the_repository() {
        let resolve = |link: &str| Target::of("docs/a/b.md", link).map(|it| it.link_from("x/y.md"));
        for (link, expected) in [
            ("c.md#d", "../docs/a/c.md#d"),
            ("../../flux/", "../flux"),
            (&format!("{REPOSITORY_URL}/tree/main/flux#d"), "../flux#d"),
        ] {
            assert_eq!(resolve(link).as_deref(), Some(expected));
        }
        let issues = format!("{REPOSITORY_URL}/issues");
        for link in ["#d", "https://example.com/c.md", "../../../c.md", &issues] {
            assert_eq!(resolve(link), None, "{link}");
        }
    }

    #[test]
    fn rewrites_links_but_not_code_blocks() {
        let text = "[a](b) ![c](d) [e](f)\n  ```go\nx[0](b)\n  ```\n[`g`](b)";
        assert_eq!(
            rewrite(text, |link| (link != "f").then(|| link.to_uppercase())),
            "[a](B) ![c](D) [e](f)\n  ```go\nx[0](b)\n  ```\n[`g`](B)"
        );
    }
}
