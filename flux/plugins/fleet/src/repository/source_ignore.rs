//! The files that source-controller excludes from an artifact: by default, through `.sourceignore`
//! files, and through the source's `spec.ignore`.
//!
//! Patterns have the syntax of `.gitignore`, with the semantics of source-controller's library: a
//! pattern without a slash matches any part of a path, a pattern with a slash matches the start of
//! the path, and the last matching pattern wins.

use std::collections::HashMap;
use std::sync::{Mutex, PoisonError};

/// Always excluded, unless a later pattern includes these files again.
const VERSION_CONTROL: [&str; 4] = [".git/", ".gitignore", ".gitmodules", ".gitattributes"];

/// Excluded if a source has no patterns of its own.
const DEFAULTS: [&str; 20] = [
    "*.jpg",
    "*.jpeg",
    "*.gif",
    "*.png",
    "*.wmv",
    "*.flv",
    "*.tar.gz",
    "*.zip",
    ".github/",
    ".circleci/",
    ".travis.yml",
    ".gitlab-ci.yml",
    "appveyor.yml",
    ".drone.yml",
    "cloudbuild.yaml",
    "codeship-services.yml",
    "codeship-steps.yml",
    "**/.goreleaser.yml",
    "**/.sops.yaml",
    "**/.flux.yaml",
];

/// The patterns of a source. Later ones take precedence.
#[derive(Debug)]
pub(crate) struct SourceIgnore {
    patterns: Vec<Pattern>,
    has_defaults: bool,
    /// Whether each path is excluded. Builds ask about the same files many times.
    answers: Mutex<HashMap<String, bool>>,
}

impl Default for SourceIgnore {
    fn default() -> Self {
        let patterns = VERSION_CONTROL
            .iter()
            .chain(&DEFAULTS)
            .map(|pattern| Pattern::new(pattern, ""))
            .collect();
        SourceIgnore {
            patterns,
            has_defaults: true,
            answers: Mutex::default(),
        }
    }
}

impl SourceIgnore {
    pub(crate) fn without_defaults() -> Self {
        SourceIgnore {
            patterns: Vec::new(),
            has_defaults: false,
            answers: Mutex::default(),
        }
    }

    /// Adds the patterns of a file in `folder` (empty for the root). They replace the defaults.
    pub(crate) fn add(&mut self, lines: &str, folder: &str) {
        self.answers = Mutex::default();
        for line in lines.lines() {
            if !line.starts_with('#') && !line.trim().is_empty() {
                if std::mem::take(&mut self.has_defaults) {
                    self.patterns.truncate(VERSION_CONTROL.len());
                }
                self.patterns.push(Pattern::new(line, folder));
            }
        }
    }

    pub(crate) fn excludes(&self, path: &str) -> bool {
        let answers = || self.answers.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(is_excluded) = answers().get(path) {
            return *is_excluded;
        }
        let parts: Vec<&str> = path.split('/').collect();
        let is_excluded = self
            .patterns
            .iter()
            .rev()
            .find(|pattern| pattern.matches(&parts))
            .is_some_and(|pattern| !pattern.includes);
        answers().insert(path.to_owned(), is_excluded);
        is_excluded
    }

    /// Returns whether a folder itself is excluded, not only the files in it.
    pub(crate) fn excludes_folder(&self, path: &str) -> bool {
        // Patterns such as `docs/` match only if something follows the name.
        self.excludes(path) || self.excludes(&format!("{path}/"))
    }
}

#[derive(Clone, Debug)]
struct Pattern {
    /// The folder of the file that contains the pattern.
    folder: Vec<String>,
    parts: Vec<String>,
    includes: bool,
    folders_only: bool,
}

impl Pattern {
    fn new(line: &str, folder: &str) -> Self {
        let (includes, line) = line
            .strip_prefix('!')
            .map_or((false, line), |rest| (true, rest));
        let line = if line.ends_with("\\ ") {
            line
        } else {
            line.trim_end_matches(' ')
        };
        let (folders_only, line) = line
            .strip_suffix('/')
            .map_or((false, line), |rest| (true, rest));
        Pattern {
            folder: folder
                .split('/')
                .filter(|part| !part.is_empty())
                .map(str::to_owned)
                .collect(),
            parts: line.split('/').map(str::to_owned).collect(),
            includes,
            folders_only,
        }
    }

    fn matches(&self, path: &[&str]) -> bool {
        if path.len() <= self.folder.len()
            || !self
                .folder
                .iter()
                .zip(path)
                .all(|(folder, part)| folder == part)
        {
            return false;
        }
        let path = &path[self.folder.len()..];
        match self.parts.as_slice() {
            [name] => {
                let index = path.iter().position(|part| glob(name, part));
                index.is_some_and(|index| !self.folders_only || index + 1 < path.len())
            }
            parts => self.matches_start(parts, path),
        }
    }

    fn matches_start(&self, parts: &[String], mut path: &[&str]) -> bool {
        let mut matched = false;
        let mut skips = false;
        for (position, part) in parts.iter().enumerate() {
            if part.is_empty() {
                skips = false;
                continue;
            }
            if part == "**" {
                if position + 1 == parts.len() {
                    break;
                }
                skips = true;
                continue;
            }
            if part.contains("**") || path.is_empty() {
                return false;
            }
            if skips {
                skips = false;
                let index = path.iter().position(|name| glob(part, name));
                // Without a match, the library continues at the end of the path.
                path = index.map_or(&[], |index| &path[index + 1..]);
                matched = index.is_some();
            } else {
                if !glob(part, path[0]) {
                    return false;
                }
                matched = true;
                path = &path[1..];
            }
        }
        matched && !(self.folders_only && path.is_empty())
    }
}

/// Matches a name against one part of a pattern: `*`, `?`, `[a-z]`, and `\` to escape a character.
pub(crate) fn glob(pattern: &str, name: &str) -> bool {
    let is_plain = |text: &str| !text.contains(['*', '?', '[', '\\']);
    if is_plain(pattern) {
        return pattern == name;
    }
    if let Some(end) = pattern.strip_prefix('*').filter(|end| is_plain(end)) {
        return name.ends_with(end);
    }
    let pattern: Vec<char> = pattern.chars().collect();
    let name: Vec<char> = name.chars().collect();
    glob_chars(&pattern, &name)
}

fn glob_chars(pattern: &[char], name: &[char]) -> bool {
    match pattern {
        [] => name.is_empty(),
        ['*', rest @ ..] => (0..=name.len()).any(|at| glob_chars(rest, &name[at..])),
        ['?', rest @ ..] => name
            .split_first()
            .is_some_and(|(_, name)| glob_chars(rest, name)),
        ['[', rest @ ..] => {
            let Some((c, name)) = name.split_first() else {
                return false;
            };
            class(rest, *c).is_some_and(|(matches, rest)| matches && glob_chars(rest, name))
        }
        ['\\', c, rest @ ..] | [c, rest @ ..] => name
            .split_first()
            .is_some_and(|(first, name)| first == c && glob_chars(rest, name)),
    }
}

/// Returns whether a character class contains `c`, and what follows the class. Returns `None` if
/// the class is malformed.
fn class(pattern: &[char], c: char) -> Option<(bool, &[char])> {
    let (negated, mut rest) = match pattern {
        ['^', rest @ ..] => (true, rest),
        rest => (false, rest),
    };
    let mut contains = false;
    let mut members = 0;
    loop {
        if let [']', after @ ..] = rest
            && members > 0
        {
            return Some((contains != negated, after));
        }
        let (low, after) = member(rest)?;
        let (high, after) = match after {
            ['-', after @ ..] => member(after)?,
            after => (low, after),
        };
        contains |= (low..=high).contains(&c);
        members += 1;
        rest = after;
    }
}

fn member(pattern: &[char]) -> Option<(char, &[char])> {
    match pattern {
        ['-' | ']', ..] | [] => None,
        ['\\', c, rest @ ..] | [c, rest @ ..] => Some((*c, rest)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn is_excluded(lines: &str, path: &str) -> bool {
        let mut ignore = SourceIgnore::default();
        ignore.add(lines, "");
        ignore.excludes(path)
    }

    #[test]
    fn the_last_matching_pattern_wins() {
        for (lines, path, expected) in [
            ("", "a/b.yaml", false),
            ("", "docs/picture.png", true),
            ("", ".github/workflows/ci.yaml", true),
            ("", "a/.sops.yaml", true),
            ("# only a comment", "picture.png", true),
            ("/docs/", "picture.png", false),
            ("/docs/", ".github/workflows/ci.yaml", false),
            ("/docs/", "a/.gitignore", true),
            ("/*\n!/flux", "flux/clusters/a.yaml", false),
            ("/*\n!/flux", "docs/a.yaml", true),
            ("docs", "a/docs/b.yaml", true),
            ("docs/", "docs", false),
            ("docs/", "docs/a.yaml", true),
            ("a/docs", "b/a/docs/c.yaml", false),
            ("**/docs/x.yaml", "b/a/docs/x.yaml", true),
            ("a/**", "a/b/c.yaml", true),
            ("# all\n\n*.md", "a/README.md", true),
            ("[a-c]?.yaml", "b1.yaml", true),
            ("[^a-c]?.yaml", "b1.yaml", false),
        ] {
            assert_eq!(is_excluded(lines, path), expected, "{lines:?} on {path}");
        }
    }

    #[test]
    fn patterns_apply_only_below_their_folder() {
        let mut ignore = SourceIgnore::default();
        ignore.add("/x.yaml", "flux/apps");
        assert!(ignore.excludes("flux/apps/x.yaml"));
        assert!(!ignore.excludes("x.yaml"));
        assert!(!ignore.excludes("flux/apps/y/x.yaml"));
    }
}
