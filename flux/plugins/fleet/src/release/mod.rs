//! Downloads a release of the product, which a user's clusters have as their second source.
//!
//! A commit or a digest identifies the content, so it is downloaded once and cached for good. The
//! repository names the URL, so `downloads` has the rules for it, unless the user has named it too
//! (`trusted`, docs/architecture-decisions/plugin.md).

mod trusted;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, PoisonError};

use reqwest::Url;

use crate::downloads::{Downloads, archive, oci};
use crate::error::{Error, Result};
use crate::http::{Access, failed};
use crate::kubernetes::object::Object;
use crate::repository::git::{enclosing_repository, git};
use crate::repository::tree::Tree;
use crate::runtime::cache::{Cache, write_atomically};
use trusted::UsersGit;
pub use trusted::{built_from, description_file, installed_folders, set_built_from};

/// The GitRepository that Terraform keeps at the commit from which a cluster syncs its folder.
pub const REVISION: &str = "revision";

/// Marks a Flux source as a release.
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

/// Which servers may be asked for a release.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Servers {
    /// Only the servers that the user has named.
    Named,
    PublicToo,
}

/// Whether this process runs an offline command without `--download`.
static IS_OFFLINE: AtomicBool = AtomicBool::new(false);

/// Keeps [`ReleaseSource::files`] from servers that the user has not named. The rules of other crates
/// call it deep inside their generators.
pub(crate) fn stay_offline() {
    IS_OFFLINE.store(true, Ordering::Relaxed);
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

    /// Returns the files of a release that an environment's file names. It blocks.
    pub fn files(&self) -> Result<Tree> {
        let servers = if IS_OFFLINE.load(Ordering::Relaxed) {
            Servers::Named
        } else {
            Servers::PublicToo
        };
        self.load_once(Access::new(&[], &[]), servers)
    }

    /// Returns the files of a release that a Flux source names. The URL can contain anything that
    /// the build has read, so only `--download` lets it reach a server that the user has not named.
    pub(crate) fn files_of_source(&self, downloads: Option<&Downloads>) -> Result<Tree> {
        match downloads {
            Some(downloads) => self.load_once(downloads.access.clone(), Servers::PublicToo),
            None => self.load_once(Access::new(&[], &[]), Servers::Named),
        }
    }

    fn load_once(&self, access: Access, servers: Servers) -> Result<Tree> {
        // Failures are kept too, or each layer of each cluster would wait for the same timeout.
        static LOADED: Mutex<BTreeMap<ReleaseSource, std::result::Result<Tree, String>>> =
            Mutex::new(BTreeMap::new());
        let load = || {
            self.load(access, servers).map_err(|error| {
                let why = error.to_string();
                let why = why.trim_end_matches(['.', '\n']);
                let next = match error {
                    Error::NotRendered(_) => "",
                    _ => " Check that it is pushed, and that you can read it.",
                };
                format!("cannot download the release {}: {why}.{next}", self.name())
            })
        };
        let mut loaded = LOADED.lock().unwrap_or_else(PoisonError::into_inner);
        let result = loaded.entry(self.clone()).or_insert_with(load);
        result.clone().map_err(Error::Usage)
    }

    fn load(&self, access: Access, servers: Servers) -> Result<Tree> {
        let file = cache_folder().map(|folder| folder.join(format!("{}.tar.gz", self.hash)));
        if let Some(tree) = file
            .as_ref()
            .and_then(|file| unpack(&std::fs::read(file).ok()?).ok())
        {
            return Ok(tree);
        }
        // The client has its own runtime, which cannot run on a thread of the caller's.
        let download = || self.download(access, servers);
        let archive = std::thread::scope(|scope| scope.spawn(download).join())
            .unwrap_or_else(|panic| std::panic::resume_unwind(panic))?;
        let tree =
            unpack(&archive).map_err(|error| Error::Usage(format!("invalid archive: {error}")))?;
        if let Some(file) = file {
            // Without the cache, the next command only takes longer.
            let _ = write_atomically(&file, &archive);
        }
        Ok(tree)
    }

    /// Returns a compressed tar archive.
    fn download(&self, mut access: Access, servers: Servers) -> Result<Vec<u8>> {
        let is_installed = trusted::is_installed_from(&self.url);
        let is_git = !self.url.starts_with("oci://");
        if is_git {
            let git = UsersGit::new(is_on_loopback(&self.url))?;
            if is_installed || git.rewrites(&self.url) {
                return git.archive(&self.url, &self.hash, ATTRIBUTES);
            }
        }
        let url = oci::repository_url(&self.url, is_on_loopback(&self.url));
        let server = Url::parse(&url).map_err(|error| failed(&url, &error.to_string()))?;
        if is_installed {
            access.allow(&server);
        }
        if servers == Servers::Named && !access.allows(&server) {
            return Err(Error::NotRendered(format!(
                "you have installed no release from there. Pass `--download`. If you trust the \
                 server, you can also set FLUX_INFERADB_ALLOWED_HOSTS={}",
                server.host_str().unwrap_or_default()
            )));
        }
        let downloads = Downloads::new(access, &Cache::disabled())?;
        if is_git {
            downloads.commit_archive(&url, &self.hash, ATTRIBUTES)
        } else {
            downloads.first_layer(&url, &format!("sha256:{}", self.hash))
        }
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
