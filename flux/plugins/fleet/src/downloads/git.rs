//! Fetches one commit over Git's HTTP protocol (docs/architecture-decisions/plugin.md):
//! <https://git-scm.com/docs/http-protocol#_smart_clients>
//!
//! The plugin sends both requests itself. The program git only unpacks the answer, without a
//! network or a configuration.

use std::collections::BTreeMap;
use std::process::{Command, Stdio};
use std::sync::Arc;

use inferadb_terminal::process::{self, Scratch, find_on_path};

use super::versions::highest;
use super::{Downloads, MAX_SOURCE_BYTES, Snapshot};
use crate::error::{Error, Result};
use crate::http::{failed, without_credentials};

const LIST: &str = "/info/refs?service=git-upload-pack";
const CAPABILITIES: [&str; 4] = ["multi_ack", "no-progress", "ofs-delta", "shallow"];
/// Overrides the commit's own attributes, which Flux ignores.
const ATTRIBUTES: &str =
    "* -export-ignore -export-subst -filter -ident -text -working-tree-encoding\n";

/// Selects a commit of a repository.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum GitReference {
    /// A full commit ID, or a name as `git fetch` takes it, such as `HEAD`, `v1` or `refs/tags/v1`.
    Name(String),
    /// The tag with the highest version in a range.
    Range(String),
}

/// What a server says about a repository.
pub(super) struct Advertisement {
    /// The URL of the repository, after redirects.
    url: String,
    /// Object IDs by the full name of their reference.
    references: BTreeMap<String, String>,
    /// Those of `CAPABILITIES` that it has.
    capabilities: Vec<&'static str>,
}

/// Returns the HTTP URL of a repository. For SSH, that is the same host and path with HTTPS.
pub(crate) fn https_url(url: &str) -> Option<String> {
    let url = url.trim_end_matches('/');
    if url.starts_with("https://") || url.starts_with("http://") {
        return Some(url.to_owned());
    }
    let (server, path) = url.strip_prefix("ssh://")?.split_once('/')?;
    let host = server.rsplit('@').next()?.split(':').next()?;
    Some(format!("https://{host}/{path}"))
}

impl Downloads {
    /// Returns the regular files of a commit, without those of its submodules.
    pub(crate) fn commit(&self, url: &str, reference: &GitReference) -> Result<Snapshot> {
        let id = match reference {
            GitReference::Name(id) if is_object_id(id) => id.to_ascii_lowercase(),
            _ => self.advertisement(url)?.find(reference)?.ok_or_else(|| {
                let (GitReference::Name(name) | GitReference::Range(name)) = reference;
                Error::Absent(format!(
                    "{} has no `{name}`. Use a branch, a tag or a full commit ID.",
                    without_credentials(url)
                ))
            })?,
        };
        self.snapshot(url, &id, || {
            let cached = self.store.get_pack(&id);
            if let Some(tar) = cached.and_then(|pack| to_tar(&pack, &id).ok()) {
                return Ok(tar);
            }
            let pack = self.fetch(url, &id)?;
            let tar = to_tar(&pack, &id).map_err(|error| failed(url, &error.to_string()))?;
            self.store.put_pack(&id, &pack);
            Ok(tar)
        })
    }

    /// Returns the files of a commit that `attributes` select, as a compressed tar archive.
    pub(crate) fn commit_archive(&self, url: &str, id: &str, attributes: &str) -> Result<Vec<u8>> {
        to_archive(&self.fetch(url, id)?, id, attributes, "--format=tar.gz")
    }

    fn advertisement(&self, url: &str) -> Result<Arc<Advertisement>> {
        self.git_references.get(url, || {
            let response = self.client.git(&format!("{url}{LIST}"), None)?;
            let base = response.url.as_str().strip_suffix(LIST);
            base.and_then(|base| Advertisement::parse(base, &response.body))
                .map(Arc::new)
                .ok_or_else(|| {
                    failed(
                        url,
                        "the answer is not that of a Git server. Check the URL.",
                    )
                })
        })
    }

    /// Returns a pack with an object and all that it needs, without history.
    fn fetch(&self, url: &str, id: &str) -> Result<Vec<u8>> {
        let server = self.advertisement(url)?;
        let mut request = packet(&format!("want {id} {}\n", server.capabilities.join(" ")));
        if server.capabilities.contains(&"shallow") {
            request += &packet("deepen 1\n");
        }
        request += "0000";
        request += &packet("done\n");
        let service = format!("{}/git-upload-pack", server.url);
        let answer = self.client.git(&service, Some(request.into_bytes()))?.body;
        let mut rest = answer.as_slice();
        while let Some(line) = next_packet(&mut rest) {
            if let Some(message) = line.strip_prefix(b"ERR ") {
                let message = String::from_utf8_lossy(&message[..message.len().min(200)]);
                return Err(failed(url, &format!("the server says: {}", message.trim())));
            }
        }
        if !rest.starts_with(b"PACK") {
            return Err(failed(url, &format!("the server does not send {id}")));
        }
        Ok(rest.to_vec())
    }
}

impl Advertisement {
    fn parse(url: &str, mut answer: &[u8]) -> Option<Self> {
        // A login page has the status 200 too.
        next_packet(&mut answer)?.strip_prefix(b"# service=git-upload-pack")?;
        let mut references = BTreeMap::new();
        let mut capabilities = Vec::new();
        // ID SP NAME, and in the first line NUL and the capabilities.
        while !answer.is_empty() {
            let line = String::from_utf8_lossy(next_packet(&mut answer)?);
            let line = line.trim_end();
            let (reference, offered) = line.split_once('\0').unwrap_or((line, ""));
            let is_offered = |own: &&str| offered.split(' ').any(|one| one == *own);
            capabilities.extend(CAPABILITIES.into_iter().filter(is_offered));
            if let Some((id, name)) = reference.split_once(' ').filter(|(id, _)| is_object_id(id)) {
                references.insert(name.to_owned(), id.to_ascii_lowercase());
            }
        }
        Some(Advertisement {
            url: url.to_owned(),
            references,
            capabilities,
        })
    }

    fn find(&self, reference: &GitReference) -> Result<Option<String>> {
        let id =
            |prefix: &str, name: &str| self.references.get(&format!("{prefix}{name}")).cloned();
        Ok(match reference {
            GitReference::Name(name) => ["", "refs/", "refs/tags/", "refs/heads/"]
                .iter()
                .find_map(|prefix| id(prefix, name)),
            GitReference::Range(range) => {
                let names = self.references.keys();
                let tags = names.filter_map(|name| name.strip_prefix("refs/tags/"));
                highest(range, tags)?.and_then(|tag| id("refs/tags/", tag))
            }
        })
    }
}

/// Whether a text is an object ID. IDs must be checked, because they become arguments of git and
/// file names.
pub(super) fn is_object_id(text: &str) -> bool {
    text.len() == 40 && text.bytes().all(|byte| byte.is_ascii_hexdigit())
}

/// Puts the length before a line.
fn packet(line: &str) -> String {
    format!("{:04x}{line}", line.len() + 4)
}

/// Takes one packet from the start. One that only separates others is empty.
fn next_packet<'a>(input: &mut &'a [u8]) -> Option<&'a [u8]> {
    let length = usize::from_str_radix(str::from_utf8(input.get(..4)?).ok()?, 16).ok()?;
    let (packet, rest) = input.split_at_checked(length.max(4))?;
    *input = rest;
    packet.get(4..)
}

fn to_tar(pack: &[u8], id: &str) -> Result<Vec<u8>> {
    to_archive(pack, id, ATTRIBUTES, "--format=tar")
}

/// Returns the files of a commit or tag in a pack. Git computes the ID of each object, so a pack
/// with other content fails.
fn to_archive(pack: &[u8], id: &str, attributes: &str, format: &str) -> Result<Vec<u8>> {
    let program =
        find_on_path("git").ok_or_else(|| Error::Usage("git is not on PATH".to_owned()))?;
    let scratch = Scratch::new()?;
    let run = |arguments: &[&str], input: Stdio| {
        let mut command = Command::new(&program);
        process::use_shell_environment(command.env_clear())
            .env("GIT_DIR", scratch.path())
            .env("GIT_CONFIG_NOSYSTEM", "1")
            .env("GIT_CONFIG_GLOBAL", scratch.path().join("none"))
            .env("GIT_ALLOW_PROTOCOL", "")
            .args(arguments);
        process::output_up_to(&mut command, input, MAX_SOURCE_BYTES)
    };
    run(&["init", "--quiet", "--bare", "--template="], Stdio::null())?;
    scratch.write("info/attributes", attributes.as_bytes())?;
    scratch.write("download", pack)?;
    let path = scratch.path().join("download");
    let file = std::fs::File::open(&path).map_err(|source| Error::Read { path, source })?;
    run(&["index-pack", "--stdin"], file.into())?;
    Ok(run(&["archive", format, id], Stdio::null())?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reaches_repositories_only_over_http() {
        let ssh = https_url("ssh://git@git.example.com:2222/team/a.git/");
        assert_eq!(ssh.as_deref(), Some("https://git.example.com/team/a.git"));
        for url in [
            "file:///etc",
            "ext::sh",
            "git://a/b",
            "/etc",
            "--upload-pack=a",
        ] {
            assert_eq!(https_url(url), None, "{url}");
        }
    }
}
