//! The CPU time of each suite's Rust tests, and the most expensive tests.

use std::collections::BTreeMap;
use std::fmt;

use super::nextest::Test;
use super::suites::{SUITES, suite_of};

/// How many tests the summary lists.
const LISTED: usize = 20;

struct Cost {
    suite: Option<&'static str>,
    /// As `TEST=` takes it.
    test: String,
    cpu_seconds: f64,
}

/// The most expensive test is first. A test's time includes the processes that it has waited for,
/// but not shared services such as moto and the Docker engine.
#[derive(Default)]
pub(super) struct Costs(Vec<Cost>);

impl Costs {
    /// Adds the lines that `record-cpu-time.sh` has written for these tests.
    pub(super) fn add(&mut self, tests: &[&Test], lines: &str) {
        let times: BTreeMap<_, _> = lines.lines().filter_map(parse_line).collect();
        self.0.extend(tests.iter().filter_map(|test| {
            Some(Cost {
                suite: suite_of(test),
                test: format!("{}/{}", test.program, test.name),
                cpu_seconds: *times.get(&(test.file.as_str(), test.name.as_str()))?,
            })
        }));
        self.0
            .sort_by(|one, other| other.cpu_seconds.total_cmp(&one.cpu_seconds));
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns a line for each test.
    pub(super) fn lines(&self) -> impl Iterator<Item = String> {
        self.0.iter().map(|cost| {
            let suite = cost.suite.unwrap_or_default();
            format!("{:>8.1}  {suite:<15}{}\n", cost.cpu_seconds, cost.test)
        })
    }
}

fn parse_line(line: &str) -> Option<((&str, &str), f64)> {
    let mut words = line.split(' ');
    // Bash writes the decimal separator of the user's locale.
    let mut seconds = || words.next()?.replace(',', ".").parse::<f64>().ok();
    let total = seconds()? + seconds()?;
    Some(((words.next()?, words.next()?), total))
}

impl fmt::Display for Costs {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "── CPU seconds of each suite's Rust tests")?;
        for suite in SUITES {
            let costs = self.0.iter().filter(|cost| cost.suite == Some(suite.name));
            if let Some(total) = costs.map(|cost| cost.cpu_seconds).reduce(|a, b| a + b) {
                writeln!(f, "{total:>8.1}  {}", suite.name)?;
            }
        }
        writeln!(f, "\n── CPU seconds of the most expensive tests")?;
        self.lines()
            .take(LISTED)
            .try_for_each(|line| f.write_str(&line))
    }
}

#[cfg(test)]
mod tests {
    use xshell::{Shell, cmd};

    use super::*;
    use crate::test::nextest::TIMER;

    fn test(file: &str, name: &str) -> Test {
        Test {
            program: "p".to_owned(),
            file: file.to_owned(),
            name: name.to_owned(),
            ..Test::default()
        }
    }

    #[test]
    fn sums_all_tests_and_lists_the_most_expensive() {
        let tests: Vec<Test> = (1..=21).map(|n| test("f", &format!("t{n}"))).collect();
        let lines: String = (1..=21).map(|n| format!("{n}.0 0,5 f t{n}\n")).collect();
        let mut costs = Costs::default();
        costs.add(&Vec::from_iter(&tests), &(lines + "99.0 0.0 other t1\n"));

        let text = costs.to_string();
        let lines: Vec<&str> = text.lines().collect();
        assert_eq!(lines[1], "   241.5  main");
        assert_eq!(lines[4], "    21.5  main           p/t21");
        assert_eq!(lines[23..], ["     2.5  main           p/t2"]);
    }

    #[test]
    fn a_timed_test_keeps_its_failure_and_its_output() {
        let sh = Shell::new().unwrap();
        let times = tempfile::NamedTempFile::new().unwrap();
        let timer = test_support::repository().join(TIMER);
        let git = cmd!(sh, "{timer} git --exact name").env("INFERADB_TEST_TIMES", times.path());
        let output = git.ignore_status().output().unwrap();
        assert_eq!(output.status.code(), Some(129));
        assert!(String::from_utf8_lossy(&output.stderr).contains("--exact"));

        let mut costs = Costs::default();
        costs.add(&[&test("git", "name")], &sh.read_file(&times).unwrap());
        assert!(!costs.is_empty());
    }
}
