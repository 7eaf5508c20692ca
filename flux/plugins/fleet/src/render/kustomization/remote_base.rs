//! Downloads the remote files and bases of a `kustomization.yaml`. Kustomize then finds them in a
//! folder of the source, and stays offline.

use std::collections::{BTreeMap, BTreeSet};

use inferadb_go_compat::yaml;
use sha2::{Digest as _, Sha256};

use super::kustomization_file::kustomization_files;
use super::remote::file_name;
use crate::downloads::{Downloads, GitReference, https_url};
use crate::error::{Error, Result};
use crate::http::failed;
use crate::repository::tree::{Tree, is_within, join};

/// A hostile server can answer with one new base after another.
const MAX_FOLDERS: usize = 100;

/// The downloads of one build.
pub(super) struct Downloaded<'d> {
    /// Only with `--download`.
    downloads: Option<&'d Downloads>,
    folders: BTreeSet<String>,
    /// By reference.
    failures: BTreeMap<String, Error>,
}

impl<'d> Downloaded<'d> {
    pub(super) fn new(downloads: Option<&'d Downloads>) -> Self {
        Downloaded {
            downloads,
            folders: BTreeSet::new(),
            failures: BTreeMap::new(),
        }
    }

    /// Adds what a reference names to the source, and returns its path there.
    pub(super) fn add(
        &mut self,
        source: &mut Tree,
        reference: &str,
        can_be_base: bool,
    ) -> Option<String> {
        let download = if can_be_base { resource } else { file };
        let added = download(self.downloads?, reference).and_then(|one| self.insert(source, &one));
        let record = |error: Error| self.failures.insert(reference.to_owned(), error);
        added.map_err(record).ok()
    }

    fn insert(&mut self, source: &mut Tree, download: &Download) -> Result<String> {
        let Download { folder, tree, path } = download;
        if !self.folders.contains(folder) {
            if self.folders.len() == MAX_FOLDERS {
                let why = format!("the build has more than {MAX_FOLDERS} remote files and bases");
                return Err(Error::Usage(why));
            }
            // The repository's files in this folder would be mistaken for downloaded ones.
            if source.has_folder(folder) {
                return Err(Error::Usage(format!("`{folder}` is reserved. Rename it.")));
            }
            source.insert_tree(folder, tree);
            self.folders.insert(folder.clone());
        }
        Ok(format!("{folder}/{path}").trim_end_matches('/').to_owned())
    }

    /// Returns why the download of a reference has failed.
    pub(super) fn failure(&self, reference: &str) -> Option<&Error> {
        self.failures.get(reference)
    }

    pub(super) fn contains(&self, path: &str) -> bool {
        self.folders.iter().any(|folder| is_within(path, folder))
    }
}

/// What a reference names.
struct Download {
    /// Where to put the files in the source.
    folder: String,
    tree: Tree,
    /// The file or folder in `tree`.
    path: String,
}

/// A folder of a Git repository.
#[derive(Debug, PartialEq, Eq)]
struct Base {
    url: String,
    path: String,
    reference: String,
}

/// Downloads a file.
fn file(downloads: &Downloads, url: &str) -> Result<Download> {
    if !is_http(url) {
        return Err(failed(url, "a remote file needs an HTTP or HTTPS URL"));
    }
    let path = file_name(url);
    Ok(Download {
        folder: folder("file", url),
        tree: Tree::from_memory([(path.clone(), downloads.file(url)?.to_vec())]),
        path,
    })
}

/// Downloads a manifest or a base. As in kustomize, a URL is a file if it answers with objects.
fn resource(downloads: &Downloads, reference: &str) -> Result<Download> {
    let path = reference.split('?').next().unwrap_or_default();
    let is_manifest = matches!(path.rsplit_once('.'), Some((_, "yaml" | "yml" | "json")));
    if is_http(reference) && is_manifest {
        return file(downloads, reference);
    }
    let is_repository = path.matches("//").count() > 1 || path.contains(".git/");
    if is_http(reference)
        && !is_repository
        && let Ok(download) = file(downloads, reference)
        && has_objects(&download)
    {
        return Ok(download);
    }
    let base = Base::parse(reference).ok_or_else(|| {
        Error::Usage("only HTTP, HTTPS and SSH URLs with a repository are downloaded".to_owned())
    })?;
    let snapshot = downloads.commit(&base.url, &GitReference::Name(base.reference))?;
    if kustomization_files(&snapshot.tree, &base.path)
        .next()
        .is_none()
    {
        let why = format!("it has no `kustomization.yaml` in `/{}`", base.path);
        return Err(failed(&base.url, &why));
    }
    Ok(Download {
        folder: folder(&file_name(&base.url), &snapshot.name),
        tree: snapshot.tree,
        path: base.path,
    })
}

fn is_http(url: &str) -> bool {
    url.starts_with("https://") || url.starts_with("http://")
}

fn has_objects(Download { tree, path, .. }: &Download) -> bool {
    let documents = tree
        .text(path)
        .ok()
        .and_then(|text| yaml::parse(&text).ok());
    documents.is_some_and(|all| all.iter().any(|one| one.at(&["kind"]).is_some()))
}

/// Returns the folder of a download. It includes `name`, because errors show the path.
fn folder(name: &str, identity: &str) -> String {
    let hash = hex::encode(&Sha256::digest(identity)[..8]);
    format!(".remote/{name}-{hash}")
}

impl Base {
    /// <https://github.com/kubernetes-sigs/kustomize/blob/master/examples/remoteBuild.md>
    fn parse(reference: &str) -> Option<Self> {
        let (location, query) = reference.split_once('?').unwrap_or((reference, ""));
        let location = location.trim_prefix("git::");
        let url = if location.contains("://") {
            https_url(location)?
        } else {
            // `USER@HOST:PATH`, or a path on GitHub.
            let (server, path) = location.split_once([':', '/'])?;
            if !server.contains('@') && server != "github.com" {
                return None;
            }
            https_url(&format!("ssh://{server}/{path}"))?
        };
        let (scheme, rest) = url.split_once("://")?;
        let (host, path) = rest.split_once('/')?;
        let (repository, path) = path.split_at(end_of_repository(path));
        let query = reqwest::Url::parse(&format!("{scheme}://{host}/?{query}")).ok()?;
        let parameter = |name: &str| {
            let mut pairs = query.query_pairs();
            let (_, value) = pairs.find(|(key, value)| key == name && !value.is_empty())?;
            Some(value.into_owned())
        };
        let reference = parameter("ref").or_else(|| parameter("version"));
        Some(Base {
            url: format!("{scheme}://{host}/{repository}"),
            path: join("", path)?,
            reference: reference.unwrap_or_else(|| "HEAD".to_owned()),
        })
    }
}

/// Without a marker, the repository is the first two parts of the path.
fn end_of_repository(path: &str) -> usize {
    let end_of_part = |start: usize| {
        path[start..]
            .find('/')
            .map_or(path.len(), |end| start + end)
    };
    let after = |marker: &str| path.find(marker).map(|start| start + marker.len());
    after("_git/")
        .map(end_of_part)
        .or_else(|| path.find("//"))
        .or_else(|| Some(format!("{path}/").find(".git/")? + ".git".len()))
        .unwrap_or_else(|| end_of_part(after("/").unwrap_or_default()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reads_the_urls_of_kustomize() {
        for (reference, expected) in [
            ("github.com/a/b/c/d?ref=v1", "github.com/a/b c/d v1"),
            ("https://github.com/a/b", "github.com/a/b  HEAD"),
            (
                "git@github.com:a/b.git/c?version=v1",
                "github.com/a/b.git c v1",
            ),
            (
                "ssh://git@x.example:22/a/b/c.git//d/",
                "x.example/a/b/c.git d HEAD",
            ),
            (
                "git::https://x.example/a/b/c//d?timeout=9&ref=a%2Fb",
                "x.example/a/b/c d a/b",
            ),
            (
                "https://x.example/a/b/_git/c/d",
                "x.example/a/b/_git/c d HEAD",
            ),
            (
                "https://x.example/a/b.github.io/c",
                "x.example/a/b.github.io c HEAD",
            ),
        ] {
            let base = Base::parse(reference).unwrap();
            let parts = [base.url, base.path, base.reference].join(" ");
            assert_eq!(parts, format!("https://{expected}"));
        }
        for reference in [
            "file:///a/b?ref=v1",
            "ext::sh?ref=v1",
            "github.com/a/b//../c",
        ] {
            assert_eq!(Base::parse(reference), None, "{reference}");
        }
    }
}
