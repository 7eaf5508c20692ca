//! File changes that are applied completely or not at all.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;
use std::path::{Path, PathBuf};

use inferadb_fleet::error::{Error, Result};
use inferadb_fleet::repository::tree::path_on_disk;
use inferadb_terminal::process;
use similar::TextDiff;

use super::error::RegionError;

/// New and edited files, by path in the repository.
pub(super) struct Changes<'r> {
    root: &'r Path,
    new: BTreeMap<String, Vec<u8>>,
    /// The old and new content.
    edited: BTreeMap<String, (String, String)>,
}

impl<'r> Changes<'r> {
    pub(super) fn new(root: &'r Path) -> Self {
        Changes {
            root,
            new: BTreeMap::new(),
            edited: BTreeMap::new(),
        }
    }

    pub(super) fn add(&mut self, path: String, content: Vec<u8>) {
        self.new.insert(path, content);
    }

    /// Does nothing if the content is the same.
    pub(super) fn edit(&mut self, path: &str, old: &str, new: String) {
        if old != new {
            self.edited.insert(path.to_owned(), (old.to_owned(), new));
        }
    }

    /// Returns a patch for `git apply`.
    pub(super) fn to_patch(&self) -> String {
        let mut patch = String::new();
        let mut add_file = |path: &str, old: Option<&str>, new: &str| {
            let from = old.map_or_else(|| "/dev/null".to_owned(), |_| format!("a/{path}"));
            let diff = TextDiff::from_lines(old.unwrap_or_default(), new);
            let mode = if old.is_none() {
                "new file mode 100644\n"
            } else {
                ""
            };
            let _ = write!(
                patch,
                "diff --git a/{path} b/{path}\n{mode}{}",
                diff.unified_diff()
                    .context_radius(3)
                    .header(&from, &format!("b/{path}"))
            );
        };
        for (path, content) in &self.new {
            add_file(path, None, &String::from_utf8_lossy(content));
        }
        for (path, (old, new)) in &self.edited {
            add_file(path, Some(old), new);
        }
        patch
    }

    /// Writes everything to a temporary folder in the repository, then moves it into place. If a
    /// step fails, undoes the others. Returns one line per change.
    pub(super) fn apply(&self) -> Result<Vec<String>> {
        let write_error = |path: &Path| {
            let path = path.to_owned();
            move |source| Error::Write { path, source }
        };
        let _guard = process::delay_signals();
        let temporary = tempfile::Builder::new()
            .prefix(".new-region-")
            .tempdir_in(self.root)
            .map_err(write_error(self.root))?;
        let new = self
            .new
            .iter()
            .map(|(path, content)| (path, content.as_slice()));
        let edited = self
            .edited
            .iter()
            .map(|(path, (_, content))| (path, content.as_bytes()));
        for (path, content) in new.chain(edited) {
            let file = path_on_disk(&temporary.path().join("new"), path)?;
            let folder = file.parent().unwrap_or(temporary.path());
            std::fs::create_dir_all(folder)
                .and_then(|()| std::fs::write(&file, content))
                .map_err(write_error(&file))?;
        }
        let mut moves = Moves { done: Vec::new() };
        let result = self.move_into_place(temporary.path(), &mut moves);
        if result.is_err() {
            moves.undo();
        }
        result
    }

    fn move_into_place(&self, temporary: &Path, moves: &mut Moves) -> Result<Vec<String>> {
        let mut summary = Vec::new();
        let new = temporary.join("new");
        for path in self.topmost_new_paths() {
            let target = path_on_disk(self.root, &path)?;
            if target.symlink_metadata().is_ok() {
                return Err(RegionError::Exists(format!("`{path}`")).into());
            }
            moves.rename(&new.join(&path), &target)?;
            let files = self
                .new
                .keys()
                .filter(|file| file.starts_with(&format!("{path}/")))
                .count();
            summary.push(if files == 0 {
                format!("  new      {path}")
            } else {
                format!("  new      {path}/ ({files} files)")
            });
        }
        for (index, (path, (old, _))) in self.edited.iter().enumerate() {
            let target = path_on_disk(self.root, path)?;
            let edited = new.join(path);
            let write_error = |source| Error::Write {
                path: target.clone(),
                source,
            };
            if std::fs::read(&target).map_err(write_error)? != old.as_bytes() {
                return Err(RegionError::Changed(target).into());
            }
            let permissions = target.metadata().map_err(write_error)?.permissions();
            std::fs::set_permissions(&edited, permissions).map_err(write_error)?;
            moves.rename(&target, &temporary.join(format!("old-{index}")))?;
            moves.rename(&edited, &target)?;
            summary.push(format!("  changed  {path}"));
        }
        Ok(summary)
    }

    /// Returns new folders, and new files in existing folders.
    fn topmost_new_paths(&self) -> BTreeSet<String> {
        let topmost = |path: &String| {
            let mut topmost = path.as_str();
            while let Some((folder, _)) = topmost.rsplit_once('/')
                && self.root.join(folder).symlink_metadata().is_err()
            {
                topmost = folder;
            }
            topmost.to_owned()
        };
        self.new.keys().map(topmost).collect()
    }
}

/// Renamed files, which can be renamed back.
struct Moves {
    done: Vec<(PathBuf, PathBuf)>,
}

impl Moves {
    fn rename(&mut self, from: &Path, to: &Path) -> Result<()> {
        std::fs::rename(from, to).map_err(|source| Error::Write {
            path: to.to_owned(),
            source,
        })?;
        self.done.push((from.to_owned(), to.to_owned()));
        Ok(())
    }

    fn undo(&mut self) {
        for (from, to) in self.done.drain(..).rev() {
            // The command reports the first error.
            let _ = std::fs::rename(to, from);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn undoes_all_changes_if_one_fails() {
        let root = tempfile::tempdir().unwrap();
        std::fs::write(root.path().join("a"), "old\n").unwrap();
        std::fs::write(root.path().join("b"), "changed by another program\n").unwrap();
        let mut changes = Changes::new(root.path());
        changes.add("folder/new".to_owned(), b"new\n".to_vec());
        changes.edit("a", "old\n", "new\n".to_owned());
        changes.edit("b", "old\n", "new\n".to_owned());
        let error = changes.apply().unwrap_err().to_string();
        assert!(error.contains("has changed in the meantime"), "{error}");
        let mut files: Vec<_> = std::fs::read_dir(root.path())
            .unwrap()
            .map(|entry| entry.unwrap().file_name())
            .collect();
        files.sort();
        assert_eq!(files, ["a", "b"]);
        assert_eq!(
            std::fs::read_to_string(root.path().join("a")).unwrap(),
            "old\n"
        );
    }
}
