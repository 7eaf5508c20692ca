//! The options of `cargo xtask test`, and the tests that they select.

use std::path::PathBuf;

use anyhow::{Result, ensure};
use clap::builder::PossibleValuesParser;

use super::nextest::Test;
use super::promises::Promises;
use super::suites::{SUITES, Suite, Tier, suite_of};

#[derive(clap::Args, Default)]
pub(crate) struct Selection {
    /// Run only the Rust tests whose names contain one of these. `PROGRAM/TEXT` compiles only one
    /// test program, such as `resources/` or `acceptance/upgrades::`
    pub(super) patterns: Vec<String>,
    /// Run all suites, and resume an unfinished run of the same files
    #[arg(long, group = "suites")]
    all: bool,
    /// Run `make test`, CI's suites, and the tests of the promises
    #[arg(long, group = "suites")]
    ci: bool,
    /// Run the tests on real FoundationDB servers. A pattern is the start of a name, such as
    /// `restore`
    #[arg(long, group = "suites")]
    pub(super) database: bool,
    /// Run the scenarios with FoundationDB's operator, whose programs are in this folder
    #[arg(long, group = "suites", value_name = "FOLDER")]
    pub(super) operator: Option<PathBuf>,
    /// Run the Django guide with CloudNativePG. This folder has its charts and PostgreSQL
    #[arg(
        long,
        group = "suites",
        value_name = "FOLDER",
        conflicts_with = "patterns"
    )]
    pub(super) postgres: Option<PathBuf>,
    /// Run the test of releases and secrets of apps, with the programs in this folder
    #[arg(
        long,
        value_name = "FOLDER",
        group = "suites",
        conflicts_with = "patterns"
    )]
    pub(super) apps: Option<PathBuf>,
    /// Run the test of the hosts that an app may reach, with the programs in this folder
    #[arg(
        long,
        value_name = "FOLDER",
        group = "suites",
        conflicts_with = "patterns"
    )]
    pub(super) egress: Option<PathBuf>,
    /// Run the test of the backups of volumes, with the programs in this folder
    #[arg(
        long,
        value_name = "FOLDER",
        group = "suites",
        conflicts_with = "patterns"
    )]
    pub(super) volumes: Option<PathBuf>,
    /// Run the test on real Talos in QEMU
    #[arg(long, group = "suites", conflicts_with = "patterns")]
    pub(super) vms: bool,
    /// Run these suites
    #[arg(long, group = "suites", value_delimiter = ',', value_parser = suite_names())]
    suite: Vec<String>,
    /// Run one part of each suite's Rust tests, such as `1/4`
    #[arg(long, requires = "suite", value_parser = Shard::parse)]
    shard: Option<Shard>,
}

fn suite_names() -> PossibleValuesParser {
    PossibleValuesParser::new(SUITES.iter().map(|suite| suite.name))
}

#[derive(Clone, Copy)]
struct Shard {
    /// Starts at 0.
    index: usize,
    count: usize,
}

impl Shard {
    const WHOLE: Self = Self { index: 0, count: 1 };

    fn parse(text: &str) -> Result<Self, &'static str> {
        let numbers: Result<Vec<usize>, _> = text.split('/').map(str::parse).collect();
        match numbers.as_deref() {
            Ok(&[number, count]) if (1..=count).contains(&number) => Ok(Self {
                index: number - 1,
                count,
            }),
            _ => Err("expected a part and the number of parts, such as `1/4`"),
        }
    }
}

impl Selection {
    pub(crate) fn of(suites: &[&str], pattern: &str) -> Self {
        Self {
            suite: suites.iter().map(|name| (*name).to_owned()).collect(),
            patterns: vec![pattern.to_owned()],
            ..Self::default()
        }
    }

    /// Returns the tier that this run completes, unless it has only some suites or tests.
    pub(super) fn tier(&self) -> Option<Tier> {
        (self.patterns.is_empty() && self.suite.is_empty()).then(|| self.widest_tier())
    }

    fn widest_tier(&self) -> Tier {
        if self.all {
            Tier::All
        } else if self.ci {
            Tier::Ci
        } else {
            Tier::Test
        }
    }

    /// Returns the test program that the patterns name.
    pub(super) fn program(&self) -> Result<Option<&str>> {
        let mut programs = self.patterns.iter().map(|pattern| split(pattern).0);
        let first = programs.next().flatten();
        ensure!(
            programs.all(|program| program == first),
            "the patterns name different test programs. Name the same in each, or none."
        );
        Ok(first)
    }

    /// Whether it has the whole suite, and not only the tests of promises.
    pub(super) fn has_whole(&self, suite: &Suite) -> bool {
        if self.suite.is_empty() {
            suite.tier <= self.widest_tier()
        } else {
            self.suite.iter().any(|name| name == suite.name)
        }
    }

    pub(super) fn suites(&self) -> impl Iterator<Item = &'static Suite> {
        SUITES.iter().filter(|suite| {
            if suite.has_rust_tests() {
                self.has_whole(suite) || self.ci
            } else {
                self.has_whole(suite) && self.patterns.is_empty()
            }
        })
    }

    /// Returns the selected tests of all suites.
    pub(super) fn all_tests<'t>(&self, all: &'t [Test], promises: &Promises) -> Vec<&'t Test> {
        self.suites()
            .flat_map(|suite| self.tests(suite, all, promises))
            .collect()
    }

    pub(super) fn tests<'t>(
        &self,
        suite: &Suite,
        all: &'t [Test],
        promises: &Promises,
    ) -> Vec<&'t Test> {
        let Shard { index, count } = self.shard.unwrap_or(Shard::WHOLE);
        let matches = |test: &Test| {
            self.patterns
                .iter()
                .any(|pattern| test.name.contains(split(pattern).1))
        };
        all.iter()
            .filter(|test| suite_of(test) == Some(suite.name))
            .filter(|test| self.has_whole(suite) || promises.include(test))
            .filter(|test| self.patterns.is_empty() || matches(test))
            .skip(index)
            .step_by(count)
            .collect()
    }
}

/// Returns the test program of a pattern, and its text.
fn split(pattern: &str) -> (Option<&str>, &str) {
    match pattern.rsplit_once('/') {
        Some((program, text)) => (Some(program), text),
        None => (None, pattern),
    }
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;
    use crate::test::needs::Declaration;

    #[derive(Parser)]
    struct Command {
        #[command(flatten)]
        selection: Selection,
    }

    #[test]
    fn ci_takes_only_the_tests_of_promises_from_later_suites() {
        let sh = xshell::Shell::new().unwrap();
        sh.change_dir(test_support::repository());
        let promises = Promises::read(&sh).unwrap();
        let all = ["pods_assume_roles", "variant"].map(|name| Test {
            name: name.to_owned(),
            declaration: Declaration::parse("needs aws", |_| true).unwrap(),
            ..Test::default()
        });
        let count = |arguments: &[&str]| {
            let Command { selection } = Command::parse_from(arguments);
            selection.all_tests(&all, &promises).len()
        };
        assert_eq!(count(&["test"]), 0);
        assert_eq!(count(&["test", "--ci"]), 1);
        assert_eq!(count(&["test", "--all"]), 2);
        assert_eq!(count(&["test", "--all", "acceptance/vari"]), 1);
    }

    #[test]
    fn the_shards_have_each_test_once() {
        let all = ["a", "b", "c"].map(|name| Test {
            name: name.to_owned(),
            ..Test::default()
        });
        let names = |shard: &str| -> Option<String> {
            let command =
                Command::try_parse_from(["test", "--suite=main", "--shard", shard]).ok()?;
            let tests = command
                .selection
                .tests(&SUITES[0], &all, &Promises::default());
            Some(tests.iter().map(|test| test.name.as_str()).collect())
        };
        assert_eq!(names("1/2").unwrap(), "ac");
        assert_eq!(names("2/2").unwrap(), "b");
        assert_eq!(["0/2", "3/2", "1"].map(names), [None, None, None]);
    }
}
