//! A place where a version is written, and how to replace it there.

use std::ops::Range;

use anyhow::{Context as _, Result, ensure};
use regex_lite::Regex;
use semver::Version;
use xshell::Shell;

use super::yaml;
use crate::workspace;

const VERSION: &str = r"v?\d+\.\d+\.\d+(?:-[0-9A-Za-z.-]+)?";

/// A place with a version. The first field of a variant selects files, as a glob of Git. The text
/// around the version identifies the place, never the version's number.
pub(super) enum Place<'a> {
    /// The value at a path of keys in YAML files, such as `spec/ref/tag`.
    Key(&'a str, &'a str),
    /// The tag of an image, wherever the manifests of the GitOps tree use it.
    Image(&'a str),
    /// Each `{version}` in a regular expression without other capturing groups. `{minor}` is the
    /// minor number of the new version.
    Text(&'a str, &'a str),
}

/// A version that was replaced.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Replacement {
    pub(super) line: usize,
    pub(super) old: String,
    pub(super) new: String,
}

impl Place<'_> {
    /// Returns the files to search. New files count even if they are not committed yet.
    pub(super) fn files(&self, shell: &Shell) -> Result<Vec<String>> {
        let pathspecs = match self {
            Self::Key(glob, _) | Self::Text(glob, _) => vec![format!(":(glob){glob}")],
            Self::Image(_) => vec![
                ":(glob)flux/**/*.yaml".to_owned(),
                ":(exclude)flux/plugins".to_owned(),
            ],
        };
        workspace::files(
            shell,
            &pathspecs.iter().map(String::as_str).collect::<Vec<_>>(),
        )
    }

    pub(super) fn describe(&self, version: &Version) -> String {
        match self {
            Self::Key(glob, path) => format!("the key `{path}` in {glob}"),
            Self::Image(image) => format!("the image `{image}` in flux/"),
            Self::Text(glob, pattern) => format!(
                "`{}` in {glob}",
                pattern.replace("{minor}", &version.minor.to_string())
            ),
        }
    }

    /// Writes `version` at this place in `text`, with a `v` where the old version has one.
    pub(super) fn replace(&self, text: &mut String, version: &Version) -> Result<Vec<Replacement>> {
        let mut replacements = Vec::new();
        // From the end, so that the other ranges stay valid.
        for range in self.find(text, version)?.into_iter().rev() {
            let old = text[range.clone()].to_owned();
            let new = if old.starts_with('v') {
                format!("v{version}")
            } else {
                version.to_string()
            };
            let line = text[..range.start].matches('\n').count() + 1;
            text.replace_range(range, &new);
            replacements.push(Replacement { line, old, new });
        }
        Ok(replacements)
    }

    fn find(&self, text: &str, version: &Version) -> Result<Vec<Range<usize>>> {
        match self {
            Self::Key(_, path) => {
                let ranges = yaml::find(text, path)?;
                let whole = Regex::new(&format!("^{VERSION}$"))?;
                for value in ranges.iter().map(|range| &text[range.clone()]) {
                    ensure!(
                        whole.is_match(value),
                        "`{path}` is `{value}`, which is not a version. Change it by hand."
                    );
                }
                Ok(ranges)
            }
            Self::Image(image) if !text.contains(image) => Ok(Vec::new()),
            Self::Image(image) => {
                let ranges = captures(
                    text,
                    &format!(r#"\bimage: ["']?{}:{{version}}"#, regex_lite::escape(image)),
                )?;
                let has_digest = ranges
                    .iter()
                    .any(|range| text[range.end..].starts_with('@'));
                ensure!(
                    !has_digest,
                    "`{image}` has a digest, which overrides its tag. Change both by hand."
                );
                Ok(ranges)
            }
            Self::Text(_, pattern) => captures(
                text,
                &pattern.replace("{minor}", &version.minor.to_string()),
            ),
        }
    }
}

fn captures(text: &str, pattern: &str) -> Result<Vec<Range<usize>>> {
    let regex = Regex::new(&format!(
        "(?m){}",
        pattern.replace("{version}", &format!("({VERSION})"))
    ))
    .with_context(|| {
        format!(
            "`{pattern}` is not a regular expression. Correct xtask/src/versions/components.rs."
        )
    })?;
    let groups = |found: regex_lite::Captures<'_>| {
        found
            .iter()
            .skip(1)
            .flatten()
            .map(|group| group.range())
            .collect::<Vec<_>>()
    };
    Ok(regex.captures_iter(text).flat_map(groups).collect())
}
