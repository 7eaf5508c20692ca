//! The checkout's remote `origin`.

use std::path::Path;

use inferadb_terminal::error::{Error, Result};

use crate::clients::process::Program;

/// Returns the URL of `origin` as Flux would use it.
pub(crate) async fn origin_url(root: &Path) -> Option<String> {
    let url = Program::git(root, "config")
        .args(["--get", "remote.origin.url"])
        .output()
        .await
        .ok()?;
    https_url(url.expose().trim())
}

/// Fails unless `origin` is the repository that the clusters sync. In a fork of that, a push would
/// reach no cluster, and a change could seem to be merged.
pub(crate) async fn check_origin(root: &Path, synced: &str) -> Result<()> {
    let name = |url: String| {
        url.trim_end_matches('/')
            .trim_end_matches(".git")
            .to_lowercase()
    };
    if origin_url(root).await.map(name) == https_url(synced).map(name) {
        return Ok(());
    }
    Err(Error::new(format!(
        "the remote `origin` is not {synced}, the `git_url` of the environment"
    ))
    .next("Run the command in a clone of that repository, or correct `git_url`."))
}

/// Converts the URL of a remote to one for Flux, without credentials.
fn https_url(remote: &str) -> Option<String> {
    let host = |authority: &'_ str| authority.rsplit('@').next().map(str::to_owned);
    match remote.split_once("://") {
        Some((scheme @ ("https" | "http"), rest)) => {
            let (authority, path) = rest.split_once('/')?;
            Some(format!("{scheme}://{}/{path}", host(authority)?))
        }
        Some(("ssh", rest)) => {
            let (authority, path) = rest.split_once('/')?;
            Some(format!(
                "https://{}/{path}",
                host(authority)?.split(':').next()?
            ))
        }
        Some(_) => None,
        None => remote
            .split_once(':')
            .and_then(|(authority, path)| Some(format!("https://{}/{path}", host(authority)?))),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn converts_remotes_and_drops_their_credentials() {
        for remote in [
            "git@github.com:example/deploy.git",
            "ssh://git@github.com:22/example/deploy.git",
            "https://me:p@ss@github.com/example/deploy.git",
        ] {
            assert_eq!(
                https_url(remote).as_deref(),
                Some("https://github.com/example/deploy.git"),
                "{remote}"
            );
        }
        assert_eq!(https_url("../deploy"), None);
    }
}
