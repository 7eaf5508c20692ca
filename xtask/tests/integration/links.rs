//! Relative links in Markdown files lead to files of the repository, and to their headings.

use std::collections::{BTreeMap, BTreeSet};

use pulldown_cmark::{Event, Options, Parser, Tag, TagEnd};

use crate::checkout::{files, read};

#[derive(Default)]
struct Page {
    anchors: BTreeSet<String>,
    links: Vec<String>,
}

fn parse(text: &str) -> Page {
    let mut page = Page::default();
    let mut heading = String::new();
    for event in Parser::new_ext(
        text,
        Options::ENABLE_TABLES | Options::ENABLE_YAML_STYLE_METADATA_BLOCKS,
    ) {
        match event {
            Event::Start(Tag::Link { dest_url, .. } | Tag::Image { dest_url, .. }) => {
                // The provider's pages also appear in registries, so they link to other files by
                // URL.
                page.links
                    .push(dest_url.replace("https://github.com/inferadb/deploy/blob/main/", "/"));
            }
            Event::Start(Tag::Heading { .. }) => heading.clear(),
            Event::Text(text) | Event::Code(text) => heading.push_str(&text),
            Event::End(TagEnd::Heading(_)) => {
                // As on GitHub: lower case, no punctuation, and a number for a repeated heading.
                let slug = heading
                    .to_lowercase()
                    .replace(' ', "-")
                    .replace(|c: char| !c.is_alphanumeric() && c != '-' && c != '_', "");
                let numbered = (1..=page.anchors.len()).map(|number| format!("{slug}-{number}"));
                let anchor = [slug.clone()]
                    .into_iter()
                    .chain(numbered)
                    .find(|anchor| !page.anchors.contains(anchor));
                page.anchors.extend(anchor);
            }
            Event::Html(html) | Event::InlineHtml(html) => {
                let ids = html
                    .split("<a id=\"")
                    .skip(1)
                    .filter_map(|rest| rest.split('"').next());
                page.anchors.extend(ids.map(str::to_owned));
            }
            _ => {}
        }
    }
    page
}

/// Returns the path that a link in `file` leads to, unless it leaves the repository.
fn resolve(file: &str, path: &str) -> Option<String> {
    let mut segments: Vec<&str> = if path.starts_with('/') {
        Vec::new()
    } else {
        file.split('/').collect()
    };
    if !path.is_empty() {
        segments.pop();
    }
    for segment in path.split('/') {
        match segment {
            "" | "." => {}
            ".." => drop(segments.pop()?),
            name => segments.push(name),
        }
    }
    Some(segments.join("/"))
}

fn broken_links(files: &[String], read: impl Fn(&str) -> String) -> Vec<String> {
    let markdown = files
        .iter()
        .filter(|file| file.rsplit('.').next() == Some("md"));
    let pages: BTreeMap<&str, Page> = markdown
        .map(|file| (file.as_str(), parse(&read(file))))
        .collect();
    let folders = files
        .iter()
        .flat_map(|file| file.match_indices('/').map(|(at, _)| &file[..at]));
    let paths: BTreeSet<&str> = folders
        .chain(files.iter().map(String::as_str))
        .chain([""])
        .collect();
    let resolves = |file: &str, link: &str| {
        let (path, anchor) = link.split_once('#').unwrap_or((link, ""));
        resolve(file, path)
            .filter(|target| paths.contains(target.as_str()))
            .is_some_and(|target| {
                // GitHub shows the README of a folder.
                let readme = format!("{target}/README.md");
                let page = pages
                    .get(target.as_str())
                    .or_else(|| pages.get(readme.trim_start_matches('/')));
                anchor.is_empty() || page.is_some_and(|page| page.anchors.contains(anchor))
            })
    };
    let links = pages
        .iter()
        .flat_map(|(file, page)| page.links.iter().map(move |link| (file, link)));
    let broken = links.filter(|(file, link)| !link.contains([':', '@']) && !resolves(file, link));
    broken
        .map(|(file, link)| format!("{file}: {link}"))
        .collect()
}

#[test]
fn all_relative_links_resolve() {
    let broken = broken_links(&files(), read);
    assert!(broken.is_empty(), "{broken:#?}");
}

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
            || folder.ends_with("data-sources");
        let leads_to_page = |target: String| target == page || (folder_counts && target == folder);
        index_of(page).is_some_and(|index| {
            parse(&read(&index))
                .links
                .iter()
                .any(|link| resolve(&index, link).is_some_and(leads_to_page))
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

#[test]
fn reports_missing_files_and_anchors() {
    let files = ["README.md", "docs/a.md"].map(str::to_owned);
    let read = |file: &str| match file {
        "README.md" => "# Flux' `diff`\n## Run\n## Run\n<a id=\"own\"></a>\n\n```\n# Comment\n\
             [no link](nowhere)\n```\n"
            .to_owned(),
        _ => [
            "..",
            "../#run-1",
            "../README.md#flux-diff",
            "/README.md#own",
            "https://example.com/#a",
            "../docs",
            "a.md",
        ]
        .iter()
        .chain(&[
            "b.md",
            "#run",
            "../README.md#comment",
            "../README.md#run-2",
            "../../README.md",
        ])
        .map(|link| format!("[text]({link})\n"))
        .collect(),
    };
    let expected = [
        "b.md",
        "#run",
        "../README.md#comment",
        "../README.md#run-2",
        "../../README.md",
    ];
    assert_eq!(
        broken_links(&files, read),
        expected.map(|link| format!("docs/a.md: {link}"))
    );
}
