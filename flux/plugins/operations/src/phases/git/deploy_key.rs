//! Asks a Git server over SSH what a key can do: <https://git-scm.com/docs/pack-protocol>

use std::path::Path;

use inferadb_terminal::error::{Error, ErrorKind, Result};
use tokio::io::AsyncWriteExt as _;

use crate::clients::process::Program;
use crate::clients::remote::{GitAccess, advertised_commit};
use crate::output::secret::Secret;

/// Makes `ssh` ignore the user's configuration, agent and known hosts, because Flux has none of
/// them.
const OPTIONS: [&str; 11] = [
    "-Fnone",
    "-oBatchMode=yes",
    "-oConnectTimeout=20",
    "-oPreferredAuthentications=publickey",
    "-oIdentityAgent=none",
    "-oIdentitiesOnly=yes",
    "-oIdentityFile=identity",
    "-oStrictHostKeyChecking=yes",
    "-oUserKnownHostsFile=known_hosts",
    "-oGlobalKnownHostsFile=/dev/null",
    "-T",
];
/// Ends the conversation after the server has listed its references.
const FLUSH_PACKET: &str = "0000";

pub(crate) struct DeployKey {
    identity: Secret,
    known_hosts: String,
}

impl DeployKey {
    pub(super) fn new(private_key: &Secret, known_hosts: String) -> Self {
        // `$(cat FILE)` drops the last newline, without which OpenSSH refuses a key.
        let identity = [private_key.expose().trim(), "\n"].concat().into();
        Self {
            identity,
            known_hosts,
        }
    }

    /// Returns the content of both files, by their names in Flux' Secret.
    pub(super) fn files(&self) -> [(&str, &str); 2] {
        [
            ("identity", self.identity.expose()),
            ("known_hosts", &self.known_hosts),
        ]
    }

    pub(super) async fn access(&self, url: &str, reference: &str) -> Result<GitAccess> {
        let (authority, path) = url
            .trim_start_matches("ssh://")
            .split_once('/')
            .ok_or_else(|| Error::new(format!("{url} has no path")))?;
        let unwritable = |error| Error::file("write", &std::env::temp_dir(), error);
        let folder = tempfile::tempdir().map_err(unwritable)?;
        self.write(folder.path()).await.map_err(unwritable)?;
        let request = |service: &str| {
            Program::new("ssh")
                .args(OPTIONS)
                .args([format!("ssh://{authority}"), format!("{service} '/{path}'")])
                .current_dir(folder.path())
                .input(FLUSH_PACKET.to_owned().into())
                .output()
        };
        let references = request("git-upload-pack").await.map_err(|error| {
            error.context(format!("the key cannot read {url}")).next(
                "Check that `GIT_PRIVATE_KEY` is a deploy key of the repository without a \
                 passphrase, and that `GIT_KNOWN_HOSTS` has the server's keys.",
            )
        })?;
        let can_push = match request("git-receive-pack").await {
            Ok(_) => true,
            // 255 is a failure of SSH itself, which says nothing about the key's permissions.
            Err(error) if matches!(error.kind(), ErrorKind::Exit(1..255)) => false,
            Err(error) => {
                return Err(error
                    .context("cannot tell whether the key can push")
                    .next("Run the command again."));
            }
        };
        Ok(GitAccess {
            commit: advertised_commit(references.expose(), reference),
            can_push,
        })
    }

    async fn write(&self, folder: &Path) -> std::io::Result<()> {
        let mut options = tokio::fs::File::options();
        options.write(true).create_new(true).mode(0o600);
        for (name, content) in self.files() {
            let mut file = options.open(folder.join(name)).await?;
            file.write_all(content.as_bytes()).await?;
            file.flush().await?;
        }
        Ok(())
    }
}
