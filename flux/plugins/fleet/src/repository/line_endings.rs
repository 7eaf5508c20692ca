//! Gives the files of a checkout the line endings that they have in a commit, which Flux reads.
//!
//! With `core.autocrlf`, a clean checkout has CRLF where the commit has LF, so a generated ConfigMap
//! would get another hash. `git hash-object` would convert the file, but it also runs the filters
//! that the repository configures.

use std::collections::{HashMap, HashSet};
use std::path::Path;
use std::process::Stdio;
use std::sync::{Mutex, OnceLock, PoisonError};

use super::git::{git, records};

#[derive(Debug, Default)]
pub(super) struct LineEndings {
    has_autocrlf: OnceLock<bool>,
    /// By folder: the names of the files that Git converts.
    converted: Mutex<HashMap<String, HashSet<String>>>,
}

impl LineEndings {
    pub(super) fn convert(&self, root: &Path, path: &str, content: Vec<u8>) -> Vec<u8> {
        if !content.contains(&b'\r') || !self.is_converted(root, path) {
            return content;
        }
        let mut converted = Vec::with_capacity(content.len());
        for line in content.split_inclusive(|byte| *byte == b'\n') {
            match line.strip_suffix(b"\r\n") {
                Some(text) => converted.extend(text.iter().chain(b"\n")),
                None => converted.extend(line),
            }
        }
        converted
    }

    fn is_converted(&self, root: &Path, path: &str) -> bool {
        let (folder, name) = path.rsplit_once('/').unwrap_or(("", path));
        let mut converted = self
            .converted
            .lock()
            .unwrap_or_else(PoisonError::into_inner);
        converted
            .entry(folder.to_owned())
            .or_insert_with(|| self.list(&root.join(folder)))
            .contains(name)
    }

    /// Git reads each file that it lists here, so it is asked about one folder at a time.
    fn list(&self, folder: &Path) -> HashSet<String> {
        let has_autocrlf = *self.has_autocrlf.get_or_init(|| {
            let arguments = ["config", "--type=bool-or-str", "core.autocrlf"];
            git(folder, &arguments, Stdio::null()).is_ok_and(|value| value != b"false\n")
        });
        let arguments = ["ls-files", "-z", "--eol", "-co", "--", ":(glob)*"];
        let listed = git(folder, &arguments, Stdio::null()).unwrap_or_default();
        let converted = records(&listed).filter_map(|record| {
            let (details, name) = record.split_once('\t')?;
            let mut details = details.split_whitespace();
            let [index, checkout, attribute] = [details.next()?, details.next()?, details.next()?];
            let is_text = match attribute {
                "attr/" => has_autocrlf,
                other => other != "attr/-text",
            };
            // Git leaves a file alone that was committed with CRLF.
            let is_converted = is_text
                && matches!(checkout, "w/crlf" | "w/mixed")
                && !matches!(index, "i/crlf" | "i/mixed");
            is_converted.then(|| name.to_owned())
        });
        converted.collect()
    }
}
