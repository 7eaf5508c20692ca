//! The indexes of the documentation list every page.

use crate::checkout::{files, read};

/// Returns the pages in `docs` that no index lists. The index of a page is the nearest README above
/// it. It links the page, or the folder of a README or of generated pages.
fn unlisted_pages(files: &[String], read: impl Fn(&str) -> String) -> Vec<&str> {
    let index_of = |page: &str| {
        let mut readmes = page
            .rmatch_indices('/')
            .map(|(at, _)| format!("{}/README.md", &page[..at]));
        readmes.find(|readme| readme != page && files.contains(readme))
    };
    let is_listed = |page: &str| {
        let (folder, name) = page.rsplit_once('/').unwrap();
        let folder_counts = name == "README.md"
            || folder.ends_with("resources")
            || folder.ends_with("functions")
            || folder.ends_with("data-sources");
        index_of(page).is_some_and(|index| {
            let text = read(&index);
            let links = |path: &str| {
                let relative = path.strip_prefix(index.trim_end_matches("README.md"));
                relative.is_some_and(|relative| text.contains(&format!("]({relative})")))
            };
            links(page) || (folder_counts && links(folder))
        })
    };
    let pages = files
        .iter()
        .map(String::as_str)
        .filter(|file| file.starts_with("docs/") && file.rsplit('.').next() == Some("md"));
    pages
        .filter(|page| *page != "docs/README.md" && !is_listed(page))
        .collect()
}

#[test]
fn the_index_of_the_docs_lists_every_page() {
    let files = files();
    let unlisted = unlisted_pages(&files, read);
    assert!(
        unlisted.is_empty(),
        "add these pages to docs/README.md, or to the README of their folder: {unlisted:#?}"
    );
}

#[test]
fn reports_pages_that_their_index_lacks() {
    let files = [
        "README.md",
        "a.md",
        "guides/b.md",
        "guides/c.md",
        "records/README.md",
        "records/d.md",
        "records/e.md",
    ];
    let files = files.map(|file| format!("docs/{file}"));
    let read = |file: &str| match file {
        "docs/README.md" => {
            "[b](guides/b.md) [guides](guides) [records](records) [e](records/e.md) `a.md`"
                .to_owned()
        }
        _ => "[d](d.md)".to_owned(),
    };
    assert_eq!(
        unlisted_pages(&files, read),
        ["docs/a.md", "docs/guides/c.md", "docs/records/e.md"]
    );
}
