//! Downloads a release of the product, which a user's clusters have as their second source.
//!
//! A commit or a digest identifies the content, so it is downloaded once and cached for good.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::{Mutex, PoisonError};

use inferadb_terminal::process::{self, Scratch, find_on_path};
use reqwest::Url;

use crate::downloads::{archive, oci};
use crate::error::{Error, Result};
use crate::http::Client;
use crate::kubernetes::object::Object;
use crate::repository::git::{enclosing_repository, git};
use crate::repository::tree::Tree;
use crate::runtime::cache::{Cache, write_atomically};

/// Marks a Flux source as a release. Other sources are only downloaded on request.
pub const ANNOTATION: &str = "inferadb.com/release";

const MAX_UNPACKED_BYTES: u64 = 64 << 20;

/// Selects the files of a commit. It overrides the commit's own attributes, which Flux ignores.
const ATTRIBUTES: &str = "\
* -export-ignore -export-subst -filter -ident -text -working-tree-encoding
/* export-ignore
/.sourceignore -export-ignore
/flux -export-ignore
/flux/plugins export-ignore
/terraform -export-ignore
";

/// Where a release is, and the hash of its content.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ReleaseSource {
    url: String,
    hash: String,
}

/// Returns whether a URL names this machine, the only server that may be used without TLS.
pub fn is_on_loopback(url: &str) -> bool {
    Url::parse(url).is_ok_and(|url| url.host_str() == Some("127.0.0.1"))
}

impl ReleaseSource {
    /// Names a commit of a Git repository.
    pub fn git(url: &str, commit: &str) -> Result<Self> {
        let is_allowed =
            url.starts_with("https://") || (url.starts_with("http://") && is_on_loopback(url));
        Self::new(url, commit, is_allowed && commit.len() == 40)
    }

    /// Names an OCI artifact.
    pub fn oci(url: &str, digest: &str) -> Result<Self> {
        let hash = digest.strip_prefix("sha256:").unwrap_or_default();
        Self::new(url, hash, url.starts_with("oci://") && hash.len() == 64)
    }

    /// Both values can come from a pull request. They become arguments of git, and a file name.
    fn new(url: &str, hash: &str, is_well_formed: bool) -> Result<Self> {
        let is_plain = |c: char| c.is_ascii_alphanumeric() || "-._~:/%".contains(c);
        if is_well_formed
            && url.chars().all(is_plain)
            && hash.chars().all(|c| c.is_ascii_hexdigit())
        {
            return Ok(Self {
                url: url.to_owned(),
                hash: hash.to_owned(),
            });
        }
        Err(Error::Usage(
            "a release needs an HTTPS URL with a full commit ID, or an OCI URL with a digest. \
             Correct `release` in the environment's file."
                .to_owned(),
        ))
    }

    /// Returns the release that a Flux source is pinned to.
    pub(crate) fn of(source: &Object) -> Option<Self> {
        source.0["metadata"]["annotations"].get(ANNOTATION)?;
        let spec = &source.0["spec"];
        let url = spec["url"].as_str()?;
        match source.kind() {
            "GitRepository" => Self::git(url, spec["ref"]["commit"].as_str()?).ok(),
            "OCIRepository" => Self::oci(url, spec["ref"]["digest"].as_str()?).ok(),
            _ => None,
        }
    }

    /// Returns `URL@HASH`.
    pub(crate) fn name(&self) -> String {
        format!("{}@{}", self.url, self.hash)
    }

    /// Returns the files of the release. It blocks.
    pub fn files(&self) -> Result<Tree> {
        // Failures are kept too, or each layer of each cluster would wait for the same timeout.
        static LOADED: Mutex<BTreeMap<ReleaseSource, std::result::Result<Tree, String>>> =
            Mutex::new(BTreeMap::new());
        let mut loaded = LOADED.lock().unwrap_or_else(PoisonError::into_inner);
        let result = loaded
            .entry(self.clone())
            .or_insert_with(|| self.load().map_err(|error| error.to_string()));
        result.clone().map_err(|why| {
            Error::Usage(format!(
                "cannot download the release {}: {}. Check that it is pushed, and that you can \
                 read it.",
                self.name(),
                why.trim_end_matches(['.', '\n'])
            ))
        })
    }

    fn load(&self) -> Result<Tree> {
        let file = cache_folder().map(|folder| folder.join(format!("{}.tar.gz", self.hash)));
        if let Some(tree) = file
            .as_ref()
            .and_then(|file| unpack(&std::fs::read(file).ok()?).ok())
        {
            return Ok(tree);
        }
        let archive = match self.url.strip_prefix("oci://") {
            Some(repository) => self.pull(repository)?,
            None => self.fetch()?,
        };
        let tree =
            unpack(&archive).map_err(|error| Error::Usage(format!("invalid archive: {error}")))?;
        if let Some(file) = file {
            // Without the cache, the next command only takes longer.
            let _ = write_atomically(&file, &archive);
        }
        Ok(tree)
    }

    fn pull(&self, repository: &str) -> Result<Vec<u8>> {
        let digest = format!("sha256:{}", self.hash);
        let download = || {
            let (client, url) = if is_on_loopback(&self.url) {
                let url = format!("http://{repository}");
                (Client::for_server(&url)?, url)
            } else {
                (Client::new()?, format!("https://{repository}"))
            };
            oci::pull(&client, &url, &digest)
        };
        // The client has its own runtime, which cannot run on a thread of the caller's.
        std::thread::scope(|scope| scope.spawn(download).join())
            .unwrap_or_else(|panic| std::panic::resume_unwind(panic))
    }

    /// Uses an empty repository, so that only the user's own configuration of git applies.
    fn fetch(&self) -> Result<Vec<u8>> {
        let program =
            find_on_path("git").ok_or_else(|| Error::Usage("git is not on PATH".to_owned()))?;
        let scratch = Scratch::new()?;
        let protocols = if is_on_loopback(&self.url) {
            "http:https"
        } else {
            "https:ssh"
        };
        let run = |arguments: &[&str]| {
            let mut command = Command::new(&program);
            command
                .current_dir(scratch.path())
                .env("GIT_DIR", scratch.path())
                .env_remove("GIT_WORK_TREE")
                .env_remove("GIT_INDEX_FILE")
                .env("GIT_ALLOW_PROTOCOL", protocols)
                .env("GIT_TERMINAL_PROMPT", "0")
                .args(arguments);
            process::large_output(&mut command, Stdio::null())
        };
        run(&["init", "--quiet", "--bare", "--template="])?;
        scratch.write("info/attributes", ATTRIBUTES.as_bytes())?;
        run(&[
            "fetch",
            "--quiet",
            "--depth=1",
            "--no-tags",
            &self.url,
            &self.hash,
        ])?;
        Ok(run(&["archive", "--format=tar.gz", &self.hash])?)
    }
}

/// Returns the cache, unless a repository tracks files in it: a pull request could have added them.
fn cache_folder() -> Option<PathBuf> {
    let cache = std::path::absolute(Cache::of_user().folder()?).ok()?;
    let is_tracked = |repository: &Path| {
        let files = git(
            repository,
            &["ls-files", "--", &cache.to_string_lossy()],
            Stdio::null(),
        );
        !files.is_ok_and(|files| files.is_empty())
    };
    (!enclosing_repository(&cache).is_some_and(is_tracked)).then(|| cache.join("releases"))
}

fn unpack(compressed: &[u8]) -> std::io::Result<Tree> {
    archive::files(&archive::decompress(compressed, MAX_UNPACKED_BYTES)?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn accepts_only_pinned_content_on_a_plain_url() {
        let commit = "a".repeat(40);
        assert!(ReleaseSource::git("https://example.com/a.git", &commit).is_ok());
        for url in [
            "--upload-pack=x",
            "ext::sh",
            "file:///etc",
            "ssh://example.com/a",
            "http://example.com/a",
            "http://127.0.0.1.example.com/a",
            "http://127.0.0.1:1@example.com/a",
            "http://127.0.0.1/admin?x=",
        ] {
            assert!(ReleaseSource::git(url, &commit).is_err(), "{url}");
        }
        for revision in ["main", "aaaaaaa", &"../a".repeat(10)] {
            assert!(ReleaseSource::git("https://example.com/a.git", revision).is_err());
            assert!(ReleaseSource::oci("oci://example.com/a", revision).is_err());
        }
    }
}
