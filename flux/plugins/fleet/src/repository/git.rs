//! Reads the files of a git repository.

use std::path::Path;
use std::process::{Command, Stdio};

use inferadb_terminal::process::{self, ProcessError, find_on_path, search_path};

use crate::error::{Error, Result};

/// The beginnings of the variables that git gets. They say where its configuration and the
/// repository are.
const VARIABLES: [&str; 11] = [
    "DEVELOPER_DIR",
    "GIT_CEILING_DIRECTORIES",
    "GIT_CONFIG",
    "GIT_DIR",
    "GIT_INDEX_FILE",
    "GIT_WORK_TREE",
    "HOME",
    "SUDO_UID",
    "SYSTEMROOT",
    "USERPROFILE",
    "XDG_CONFIG_HOME",
];

/// Runs a command of git that only reads, and returns its standard output.
pub fn git(repository: &Path, arguments: &[&str], input: Stdio) -> Result<Vec<u8>> {
    let mut git = command(repository, arguments)?;
    process::large_output(&mut git, input).map_err(|error| match error {
        ProcessError::Failed { message, .. } => Error::Process(ProcessError::Failed {
            command: format!("git {}", arguments.join(" ")),
            message,
        }),
        other => other.into(),
    })
}

/// Prepares such a command. A repository can bring its own configuration, as an archive or as a
/// bare repository in one of its folders, so everything by which that starts a program is off.
pub(super) fn command(repository: &Path, arguments: &[&str]) -> Result<Command> {
    let failed = |source| {
        Error::Process(ProcessError::Start {
            program: "git".to_owned(),
            source,
            advice: "Install it, or add its folder to PATH.",
        })
    };
    let mut git = Command::new(
        find_on_path("git").ok_or_else(|| failed(std::io::ErrorKind::NotFound.into()))?,
    );
    let is_passed = |name: &str| {
        VARIABLES
            .iter()
            .any(|start| name.to_ascii_uppercase().starts_with(start))
    };
    // A version manager's shim reads settings from the current folder.
    git.current_dir(std::path::MAIN_SEPARATOR_STR)
        .env_clear()
        .envs(std::env::vars_os().filter(|(name, _)| name.to_str().is_some_and(is_passed)))
        .env(
            "PATH",
            std::env::join_paths(search_path()).unwrap_or_default(),
        )
        // Some callers parse messages, which must not be translated.
        .env("LC_ALL", "C")
        // A partial clone would fetch, with the repository's `core.sshCommand` or `ext::` remote.
        .env("GIT_ALLOW_PROTOCOL", "")
        .env("GIT_NO_LAZY_FETCH", "1")
        // Flux does not know `git replace`.
        .env("GIT_NO_REPLACE_OBJECTS", "1")
        .args([
            "-c",
            "core.fsmonitor=",
            "-c",
            "safe.bareRepository=explicit",
            "-C",
        ])
        .arg(
            std::path::absolute(repository).map_err(|source| Error::Read {
                path: repository.to_owned(),
                source,
            })?,
        )
        .args(arguments);
    Ok(git)
}

/// Returns whether git would check out this path. A commit or index that was built by hand can have
/// any.
pub(crate) fn is_valid_path(path: &str) -> bool {
    path.split('/').all(is_valid_name)
}

pub(super) fn is_valid_name(name: &str) -> bool {
    name.len() > ".git".len()
        || !(matches!(name, "" | "." | "..") || name.eq_ignore_ascii_case(".git"))
}

/// Returns the root of the repository that contains a folder.
pub fn enclosing_repository(folder: &Path) -> Option<&Path> {
    // `.git` is a file in a submodule and in a linked worktree.
    folder
        .ancestors()
        .find(|folder| folder.join(".git").exists())
}

/// The header of an untracked file in [`list_files`]. The other headers have the same length.
pub(super) const UNTRACKED: &str = "? ";

/// Lists the files of a checkout that git tracks or would track: those below `paths`, or all if
/// there are none. The untracked files come first. Returns `None` outside of a repository.
pub(crate) fn list_files(root: &Path, paths: &[&str]) -> Result<Option<String>> {
    let arguments = ["ls-files", "-z", "-t", "-co", "--exclude-standard", "--"];
    match git(root, &[&arguments, paths].concat(), Stdio::null()) {
        Ok(listed) => Ok(Some(text_of(listed))),
        Err(Error::Process(ProcessError::Failed { message, .. }))
            if message.contains("not a git repository") =>
        {
            Ok(None)
        }
        // Git is not installed. That matters in a repository, where ignored files must be left out.
        Err(Error::Process(ProcessError::Start { .. })) if enclosing_repository(root).is_none() => {
            Ok(None)
        }
        Err(error) => Err(error),
    }
}

/// Splits the output of `-z`. Leaves out names that are not UTF-8: no manifest can refer to them,
/// and with replacement characters they would stand in for another file.
pub(super) fn records(listed: &[u8]) -> impl Iterator<Item = &str> {
    listed
        .split(|byte| *byte == 0)
        .filter_map(|record| str::from_utf8(record).ok())
        .filter(|record| !record.is_empty())
}

/// Returns the [`records`] as one text.
fn text_of(listed: Vec<u8>) -> String {
    String::from_utf8(listed).unwrap_or_else(|error| {
        let records = records(error.as_bytes());
        records.flat_map(|record| [record, "\0"]).collect()
    })
}

/// Fails if a revision starts with the name of several references. Git prefers a tag, which anybody
/// who can push may create.
pub(crate) fn check_unambiguous(repository: &Path, revision: &str) -> Result<()> {
    let name = revision.split(['~', '^', ':']).next().unwrap_or_default();
    let name = name.split("@{").next().unwrap_or_default();
    let candidates = ["refs", "refs/tags", "refs/heads", "refs/remotes"]
        .map(|folder| format!("{folder}/{name}"));
    let arguments = ["for-each-ref", "--format=%(refname)"]
        .into_iter()
        .chain(candidates.iter().map(String::as_str));
    let listed = git(repository, &arguments.collect::<Vec<_>>(), Stdio::null())?;
    let listed = String::from_utf8_lossy(&listed);
    let found: Vec<&str> = listed
        .lines()
        .filter(|line| candidates.iter().any(|candidate| candidate == line))
        .collect();
    if found.len() > 1 {
        return Err(Error::Usage(format!(
            "revision `{name}` is ambiguous. Use `{}`.",
            found.join("` or `")
        )));
    }
    Ok(())
}

/// Returns the URLs of the remotes. A folder that is no repository has none.
pub(crate) fn remote_urls(repository: &Path) -> Vec<String> {
    let arguments = ["config", "--get-regexp", r"^remote\..*\.url$"];
    let listed = git(repository, &arguments, Stdio::null()).unwrap_or_default();
    let url = |line: &str| {
        let (_, url) = line.split_once(' ')?;
        // Flux does not accept the short form `HOST:PATH`.
        Some(if url.contains("://") {
            url.to_owned()
        } else {
            format!("ssh://{}", url.replacen(':', "/", 1))
        })
    };
    String::from_utf8_lossy(&listed)
        .lines()
        .filter_map(url)
        .collect()
}

/// Whether a file of the checkout has the same content in `HEAD`.
pub(crate) fn is_committed(repository: &Path, file: &Path) -> bool {
    let path = file.strip_prefix(repository).ok().and_then(Path::to_str);
    let committed = path.and_then(|path| {
        git(
            repository,
            &["cat-file", "blob", &format!("HEAD:./{path}")],
            Stdio::null(),
        )
        .ok()
    });
    committed.is_some_and(|committed| std::fs::read(file).is_ok_and(|content| content == committed))
}

/// Lists the files of a commit below `paths`, or all if there are none, as
/// `MODE SP TYPE SP ID TAB PATH NUL`.
pub(super) fn list_commit(repository: &Path, commit: &str, paths: &[&str]) -> Result<String> {
    let arguments = [
        "--literal-pathspecs",
        "ls-tree",
        "-r",
        "-z",
        "--full-tree",
        "--end-of-options",
        commit,
    ];
    git(repository, &[&arguments, paths].concat(), Stdio::null()).map(text_of)
}
