//! Versions and ranges, with the rules of `github.com/Masterminds/semver`, which Flux and Helm use.
//! The ranges of the crate `semver` are Cargo's, and differ.

use std::cmp::Ordering;
use std::sync::LazyLock;

use regex::Regex;
use semver::{Prerelease, Version};

use crate::error::{Error, Result};

/// Whether a text is one version. For Flux, `1.2` is a range.
pub(crate) fn is_exact(text: &str) -> bool {
    split(text).is_some_and(|(numbers, _)| numbers.len() == 3)
}

/// Returns whether Flux reads a text as a range of versions.
pub fn is_version_range(text: &str) -> bool {
    highest(text, []).is_ok()
}

/// Returns the highest of the versions that a range contains.
pub(super) fn highest<'v>(
    range: &str,
    versions: impl IntoIterator<Item = &'v str>,
) -> Result<Option<&'v str>> {
    let alternatives: Option<Vec<Vec<Bound>>> = range.split("||").map(bounds).collect();
    let alternatives = alternatives.ok_or_else(|| {
        Error::Absent(format!(
            "`{range}` is neither a version nor a range. Correct it."
        ))
    })?;
    let contains = |version: &Version| {
        alternatives.iter().any(|bounds| {
            let has_prereleases = bounds.iter().any(|bound| !bound.version.pre.is_empty());
            (version.pre.is_empty() || has_prereleases)
                && bounds.iter().all(|bound| bound.admits(version))
        })
    };
    let parsed = versions.into_iter().filter_map(|text| {
        let (version, precision) = parse(text)?;
        (precision == 3 && contains(&version)).then_some((version, text))
    });
    Ok(parsed.max().map(|(_, text)| text))
}

/// Returns the numbers before the first wildcard, and the prerelease. Tags have `_` for `+`.
fn split(text: &str) -> Option<(Vec<u64>, &str)> {
    let is_valid = |c: char| c.is_ascii_alphanumeric() || ".-+_*".contains(c);
    let version = text.trim_prefix('v');
    let version = version.split(['+', '_']).next()?;
    let (core, prerelease) = version.split_once('-').unwrap_or((version, ""));
    let is_wildcard = |part: &&str| matches!(*part, "x" | "X" | "*");
    let is_part = |part: &str| is_wildcard(&part) || part.parse::<u64>().is_ok();
    let parts: Vec<&str> = core.split('.').collect();
    if parts.len() > 3 || !parts.iter().all(|part| is_part(part)) || !text.chars().all(is_valid) {
        return None;
    }
    let numbers = parts.iter().map_while(|part| part.parse().ok()).collect();
    Some((numbers, prerelease))
}

/// Returns a version with zeros for what is missing, and how many of its numbers are given.
fn parse(text: &str) -> Option<(Version, usize)> {
    let (numbers, prerelease) = split(text)?;
    let number = |index: usize| numbers.get(index).copied().unwrap_or_default();
    let version = Version {
        pre: Prerelease::new(prerelease).ok()?,
        ..Version::new(number(0), number(1), number(2))
    };
    Some((version, numbers.len()))
}

/// One comparison, such as `>=1.2`.
struct Bound {
    operator: String,
    version: Version,
    precision: usize,
}

/// Parses comparisons that must all hold.
fn bounds(text: &str) -> Option<Vec<Bound>> {
    static PATTERNS: LazyLock<Option<[Regex; 2]>> = LazyLock::new(|| {
        let hyphen = Regex::new(r"([^\s,]+)\s+-\s+([^\s,]+)").ok()?;
        let bound = Regex::new(r"[\s,]*([<>=!~^]*)\s*([^\s,]+)").ok()?;
        Some([hyphen, bound])
    });
    const OPERATORS: [&str; 12] = [
        "", "=", "!=", ">", "<", ">=", "=>", "<=", "=<", "~", "~>", "^",
    ];
    let [hyphen, bound] = PATTERNS.as_ref()?;
    let text = hyphen.replace_all(text, ">=$1 <=$2");
    let bounds = bound.captures_iter(&text).map(|captures| {
        let (_, [operator, version]) = captures.extract();
        let (version, precision) = parse(version)?;
        OPERATORS.contains(&operator).then(|| Bound {
            operator: operator.to_owned(),
            version,
            precision,
        })
    });
    let bounds: Vec<Bound> = bounds.collect::<Option<_>>()?;
    (!bounds.is_empty()).then_some(bounds)
}

impl Bound {
    fn admits(&self, version: &Version) -> bool {
        let numbers = |version: &Version| [version.major, version.minor, version.patch];
        let own = numbers(&self.version);
        let compare_first = |count: usize| numbers(version)[..count].cmp(&own[..count]);
        let exact = version.cmp(&self.version);
        // What is not given matches anything.
        let loose = match self.precision {
            3 => exact,
            count => compare_first(count),
        };
        let keeps = |count: usize| {
            exact.is_ge() && compare_first(count.min(self.precision)) == Ordering::Equal
        };
        match (self.operator.as_str(), own) {
            ("!=", _) => loose.is_ne(),
            (">", _) => loose.is_gt(),
            ("<", _) => exact.is_lt(),
            (">=" | "=>", _) => exact.is_ge(),
            ("<=" | "=<", _) => loose.is_le(),
            ("~" | "~>", [0, 0, 0]) if self.precision == 3 => keeps(0),
            ("^", [0, 0, _]) => keeps(3),
            ("~" | "~>", _) | ("^", [0, ..]) => keeps(2),
            ("^", _) => keeps(1),
            _ => exact.is_ge() && loose.is_eq(),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::process::Command;

    use super::*;

    #[test]
    fn chooses_the_highest_version_and_ignores_other_tags() {
        let tags = [
            "latest",
            "v1.9.0",
            "1.10.0_a",
            "1.11",
            "1.12.0-rc.1",
            "2.0.0",
        ];
        assert_eq!(highest("1.x", tags).unwrap(), Some("1.10.0_a"));
        assert_eq!(highest("3.x", tags).unwrap(), None);
        for invalid in ["", "latest", ">=", "1.2.3.4", "><1", "1 ||"] {
            assert!(highest(invalid, tags).is_err(), "{invalid}");
        }
    }

    /// Helm's `semverCompare` calls the original.
    #[test]
    #[ignore = "needs helm"]
    fn ranges_contain_what_they_contain_for_helm() {
        let operators = ["", "=", "!=", ">", "<", ">= ", "<=", "~", "^"];
        let operands = "0 0.0 0.0.3 0.2 0.2.3 1 1.x 1.2 1.2.* v1.2.3 1.2.3-rc.1".split(' ');
        let simple = operands.flat_map(|one| operators.map(|operator| format!("{operator}{one}")));
        let others = [
            "*",
            "x",
            ">=1.0 <2",
            ">1, <3",
            "1.2 - 2",
            "^0.2 || 2.x",
            ">=1-0 <2",
        ];
        let ranges: Vec<String> = simple.chain(others.map(str::to_owned)).collect();
        let versions =
            "0.0.3 0.0.4 0.2.3 0.3.0 1.0.0 1.2.0 1.2.3 v1.2.4 1.2.3-rc.2 1.3.0 2.0.0 2.1.0";
        let cases: Vec<(&str, &str)> = ranges
            .iter()
            .flat_map(|range| versions.split(' ').map(move |one| (range.as_str(), one)))
            .collect();
        let line = |(range, version): &(&str, &str)| {
            format!("- {{{{ semverCompare {range:?} {version:?} }}}}\n")
        };
        let chart = tempfile::tempdir().unwrap();
        let write = |path: &str, text: &str| std::fs::write(chart.path().join(path), text).unwrap();
        std::fs::create_dir(chart.path().join("templates")).unwrap();
        write("Chart.yaml", "{apiVersion: v2, name: a, version: 1.0.0}");
        let lines: String = cases.iter().map(line).collect();
        write("templates/a.yaml", &format!("results:\n{lines}"));
        let mut helm = Command::new(test_support::program("helm"));
        let output = helm.arg("template").arg(chart.path()).output().unwrap();
        let text = String::from_utf8(output.stdout).unwrap();
        let answers: Vec<&str> = text
            .lines()
            .filter_map(|one| one.strip_prefix("- "))
            .collect();
        assert_eq!(answers.len(), cases.len(), "{:?}", output.stderr);
        let differs = |((range, version), answer): &(&(&str, &str), &str)| {
            highest(range, [*version]).unwrap().is_some() != (*answer == "true")
        };
        let different: Vec<_> = cases.iter().zip(answers).filter(differs).collect();
        assert!(different.is_empty(), "{different:?}");
    }
}
