//! Asks Git about the checkout that is being compiled.

use std::path::{Path, PathBuf};
use std::process::Command;

/// Cargo's checkout is a clone of its database, which has fetched a clone, and so on.
const MAX_CLONES: usize = 8;

/// Returns the HTTPS URL of the repository, and the commit.
pub(crate) fn origin(folder: &Path) -> Option<(String, String)> {
    // Unpacked sources can lie in another repository.
    git(folder, &["ls-files", "--error-unmatch", "Cargo.toml"])?;
    let commit = git(folder, &["rev-parse", "--verify", "HEAD"])?;
    let mut repository = folder.to_owned();
    for _ in 0..MAX_CLONES {
        let url = git(&repository, &["config", "--get", "remote.origin.url"])
            .or_else(|| last_fetched(&repository))?;
        let path = Path::new(url.trim_start_matches("file://"));
        if !path.is_absolute() {
            return Some((over_https(&url)?, commit));
        }
        path.clone_into(&mut repository);
    }
    None
}

/// Returns the existing files of Git that change with [`origin`].
pub(crate) fn watched_files(folder: &Path) -> Vec<PathBuf> {
    let names = ["HEAD", "logs/HEAD"].map(str::to_owned).into_iter();
    let names = names.chain(git(folder, &["symbolic-ref", "HEAD"]));
    let files = names.filter_map(|name| git_file(folder, &name));
    files.filter(|file| file.is_file()).collect()
}

/// Cargo's database has no remote. The URL ends each line of its `FETCH_HEAD`.
fn last_fetched(repository: &Path) -> Option<String> {
    let fetched = std::fs::read_to_string(git_file(repository, "FETCH_HEAD")?).ok()?;
    let url = fetched.lines().next()?.rsplit('\t').next()?;
    Some(
        url.split_once(" of ")
            .map_or(url, |(_, url)| url)
            .to_owned(),
    )
}

/// Terraform and Flux read a release without credentials, and the URL is committed.
fn over_https(url: &str) -> Option<String> {
    let (scheme, (server, path)) = match url.split_once("://") {
        Some((scheme, rest)) => (scheme, rest.split_once('/')?),
        None => ("ssh", url.split_once(':')?),
    };
    let server = server.rsplit('@').next()?;
    let host = server.split(':').next()?;
    let path = path.trim_start_matches('/');
    match scheme {
        "ssh" => Some(format!("https://{host}/{path}")),
        "https" => Some(format!("https://{server}/{path}")),
        "http" if host == "127.0.0.1" => Some(format!("http://{server}/{path}")),
        _ => None,
    }
}

fn git_file(folder: &Path, name: &str) -> Option<PathBuf> {
    Some(folder.join(git(folder, &["rev-parse", "--git-path", name])?))
}

fn git(folder: &Path, arguments: &[&str]) -> Option<String> {
    let mut git = Command::new("git");
    let output = git.args(arguments).current_dir(folder).output().ok()?;
    let text = String::from_utf8(output.stdout).ok()?;
    output.status.success().then(|| text.trim_end().to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// `cargo install --git file://…` compiles a clone of a bare repository that has no remote.
    #[test]
    fn follows_cargos_clones_to_the_server() {
        let root = std::env::temp_dir().join(format!("built-from-{}", std::process::id()));
        let script = r#"mkdir -p "$0/own" && cd "$0/own" && git init -q && touch Cargo.toml &&
            git add . && git -c user.name=a -c user.email=a@example.com commit -qm a --no-gpg-sign &&
            git init -q --bare ../db && git -C ../db fetch -q "file://$PWD" HEAD:refs/heads/built &&
            git clone -q --branch built "file://$0/db" ../checkout"#;
        let mut shell = Command::new("sh");
        assert!(
            shell
                .args(["-c", script])
                .arg(&root)
                .status()
                .unwrap()
                .success()
        );
        let (own, checkout) = (root.join("own"), root.join("checkout"));
        assert_eq!(origin(&checkout), None);
        git(&own, &["remote", "add", "origin", "git@git.example:a.git"]).unwrap();
        let commit = git(&own, &["rev-parse", "HEAD"]).unwrap();
        let url = "https://git.example/a.git".to_owned();
        assert_eq!(origin(&checkout), Some((url, commit)));
        std::fs::remove_dir_all(root).unwrap();
    }

    #[test]
    fn a_url_loses_its_credentials() {
        for url in [
            "https://user:token@git.example/a/b.git",
            "ssh://git@git.example:2222/a/b.git",
            "git@git.example:a/b.git",
        ] {
            assert_eq!(over_https(url).unwrap(), "https://git.example/a/b.git");
        }
        assert_eq!(over_https("http://git.example/a"), None);
        assert_eq!(over_https("../deploy"), None);
    }
}
