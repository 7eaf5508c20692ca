//! Reads the files of a git repository.

use std::io::{Seek as _, Write as _};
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

/// Runs a command of git that only reads, and returns its standard output. A repository can bring
/// its own configuration, as an archive or as a bare repository in one of its folders, so
/// everything by which that starts a program is off.
pub fn git(repository: &Path, arguments: &[&str], input: Stdio) -> Result<Vec<u8>> {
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
    process::large_output(&mut git, input).map_err(|error| match error {
        ProcessError::Failed { message, .. } => Error::Process(ProcessError::Failed {
            command: format!("git {}", arguments.join(" ")),
            message,
        }),
        other => other.into(),
    })
}

/// Returns whether git would check out this path. A commit or index that was built by hand can have
/// any.
pub(crate) fn is_valid_path(path: &str) -> bool {
    path.split('/')
        .all(|part| !matches!(part, "" | "." | "..") && !part.eq_ignore_ascii_case(".git"))
}

/// Returns the root of the repository that contains a folder.
pub fn enclosing_repository(folder: &Path) -> Option<&Path> {
    // `.git` is a file in a submodule and in a linked worktree.
    folder
        .ancestors()
        .find(|folder| folder.join(".git").exists())
}

/// Lists the files of a checkout that git tracks or would track, each terminated by NUL. Returns
/// `None` outside of a repository.
pub(crate) fn list_files(root: &Path) -> Result<Option<String>> {
    let listed = git(
        root,
        &[
            "ls-files",
            "-z",
            "--cached",
            "--others",
            "--exclude-standard",
            "--",
            ".",
        ],
        Stdio::null(),
    );
    match listed {
        Ok(listed) => Ok(Some(
            records(&listed).flat_map(|path| [path, "\0"]).collect(),
        )),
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

/// What a commit has below a folder, by path in that folder.
#[derive(Default)]
pub(crate) struct Commit {
    pub(crate) files: Vec<(String, Vec<u8>)>,
    /// Symbolic links with their targets.
    pub(crate) links: Vec<(String, Vec<u8>)>,
}

/// Reads a commit below a folder (empty for all).
pub(crate) fn read_commit(repository: &Path, commit: &str, folder: &str) -> Result<Commit> {
    read_files(repository, commit, folder, |_| true)
}

/// Reads the files of a commit that `is_wanted` accepts, by their path in the repository.
pub(super) fn read_files(
    repository: &Path,
    commit: &str,
    folder: &str,
    is_wanted: impl Fn(&str) -> bool,
) -> Result<Commit> {
    let pathspec = if folder.is_empty() { "." } else { folder };
    let listed = git(
        repository,
        &["ls-tree", "-r", "-z", "--full-tree", commit, "--", pathspec],
        Stdio::null(),
    )?;
    // MODE SP TYPE SP HASH TAB PATH. The mode of a regular file starts with 100, and that of a link
    // with 120.
    let entries: Vec<(&str, &str, bool)> = records(&listed)
        .filter(|line| line.starts_with("100") || line.starts_with("120"))
        .filter_map(|line| line.split_once('\t'))
        .filter(|(_, path)| is_wanted(path))
        .filter_map(|(meta, path)| Some((meta.rsplit(' ').next()?, path, meta.starts_with("120"))))
        .collect();
    if let Some((_, path, _)) = entries.iter().find(|(_, path, _)| !is_valid_path(path)) {
        return Err(Error::Usage(format!(
            "commit {commit} has the invalid path `{path}`, so Flux cannot check it out. Do not \
             merge it: git does not create such commits."
        )));
    }
    let contents = blobs(repository, entries.iter().map(|(hash, ..)| *hash))?;
    let relative = |path: &str| match folder {
        "" => Some(path.to_owned()),
        folder => path
            .strip_prefix(folder)
            .and_then(|path| path.strip_prefix('/'))
            .map(str::to_owned),
    };
    let mut read = Commit::default();
    for ((_, path, is_link), content) in entries.into_iter().zip(contents) {
        if is_link {
            &mut read.links
        } else {
            &mut read.files
        }
        .extend(relative(path).map(|path| (path, content)));
    }
    Ok(read)
}

/// Returns the contents of blobs, in order.
fn blobs<'h>(repository: &Path, hashes: impl Iterator<Item = &'h str>) -> Result<Vec<Vec<u8>>> {
    let input = tempfile::tempfile().and_then(|mut file| {
        for hash in hashes {
            writeln!(file, "{hash}")?;
        }
        file.rewind()?;
        Ok(file)
    });
    let input = input.map_err(|source| Error::Write {
        path: std::env::temp_dir(),
        source,
    })?;
    let missing = |why: &str| {
        Error::Process(ProcessError::Failed {
            command: "git cat-file --batch".to_owned(),
            message: format!(
                "{why}. If this is a partial clone, run `git fetch --refetch --no-filter`."
            ),
        })
    };
    // Depending on its version, git fails or reports the object as missing.
    let output = match git(repository, &["cat-file", "--batch"], input.into()) {
        Err(Error::Process(ProcessError::Failed { message, .. })) => {
            return Err(missing(message.trim_end()));
        }
        output => output?,
    };
    let mut rest = output.as_slice();
    let mut contents = Vec::new();
    // HASH SP TYPE SP SIZE LF CONTENT LF
    while let Some(end) = rest.iter().position(|byte| *byte == b'\n') {
        let header = String::from_utf8_lossy(&rest[..end]).into_owned();
        let size = header
            .rsplit(' ')
            .next()
            .and_then(|size| size.parse::<usize>().ok());
        let Some(content) = size.and_then(|size| rest.get(end + 1..end + 1 + size)) else {
            return Err(missing(&header));
        };
        contents.push(content.to_vec());
        rest = rest.get(end + 2 + content.len()..).unwrap_or_default();
    }
    Ok(contents)
}
