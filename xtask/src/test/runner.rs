//! Runs suites with what this machine has, in the time that is left.

use std::collections::BTreeMap;
use std::num::NonZero;
use std::time::Instant;

use anyhow::{Context as _, Result, ensure};
use serde_json::Value;
use xshell::{Shell, cmd};

use super::optional::Optional;
use super::report::Report;
use super::services::Services;
use super::suites::{GoTests, Runner, Suite, with_part};
use crate::flux;
use crate::tools::{Toolbox, Unavailable, run_quietly};
use crate::workspace::built;

/// Names of tests, by their test program.
type Tests = BTreeMap<String, Vec<String>>;

/// The tests of a suite on this machine.
struct Plan {
    /// nextest's filter for `runnable`.
    filter: String,
    runnable: Tests,
    /// The others, by what they need.
    left_out: Vec<(Optional, Tests)>,
}

impl Plan {
    fn has_tests(&self) -> bool {
        !self.runnable.is_empty() || self.left_out.iter().any(|(_, tests)| !tests.is_empty())
    }
}

pub(super) struct Run<'a> {
    sh: &'a Shell,
    /// Cargo's selection of packages.
    packages: &'a str,
    patterns: &'a [String],
    deadline: Option<Instant>,
    /// What this machine lacks, and why.
    missing: BTreeMap<Optional, String>,
}

impl<'a> Run<'a> {
    pub(super) fn new(
        sh: &'a Shell,
        packages: &'a str,
        patterns: &'a [String],
        deadline: Option<Instant>,
    ) -> Self {
        Self {
            sh,
            packages,
            patterns,
            deadline,
            missing: BTreeMap::new(),
        }
    }

    /// Notes what is missing. In CI, that is an error.
    pub(super) fn obtain(&mut self, optionals: &[Optional]) -> Result<()> {
        let is_ci = self
            .sh
            .var("CI")
            .is_ok_and(|value| !matches!(value.as_str(), "" | "0" | "false"));
        for &optional in optionals {
            match optional.obtain(self.sh) {
                Ok(()) => {}
                Err(error) if is_ci => {
                    return Err(error.context(format!("CI needs {}", optional.name())));
                }
                Err(error) => drop(
                    self.missing
                        .insert(optional, error.downcast::<Unavailable>()?.0),
                ),
            }
        }
        Ok(())
    }

    pub(super) fn has(&self, optional: Optional) -> bool {
        !self.missing.contains_key(&optional)
    }

    pub(super) fn step_with(
        &self,
        optional: Optional,
        report: &mut Report,
        name: &str,
        run: impl FnOnce() -> Result<()>,
    ) {
        if self.has(optional) {
            report.step(name, run);
        } else {
            report.not_run(name, &format!("needs {}", optional.name()));
        }
    }

    pub(super) fn suites(&self, suites: &[&Suite], report: &mut Report) {
        let mut has_matches = false;
        for suite in suites {
            let name = format!("suite {}", suite.name);
            let fits = || {
                self.deadline
                    .is_none_or(|deadline| Instant::now() + suite.duration <= deadline)
            };
            let provide = || Toolbox::new(self.sh).provide_all(suite.tools);
            // Compiling the tools can use up the time.
            if self.deadline.is_some()
                && fits()
                && !suite.tools.is_empty()
                && !report.step(&format!("tools of {name}"), provide)
            {
                continue;
            }
            if !fits() {
                report.not_run(&name, "no time left");
                continue;
            }
            match suite.runner {
                Runner::Nextest(_) => has_matches |= self.rust_tests(suite, &name, report),
                _ if !self.patterns.is_empty() => {}
                Runner::FluxLive => {
                    self.step_with(Optional::Schemas, report, &name, || {
                        provide().and_then(|()| self.flux_live())
                    });
                }
                Runner::Go(tests) => {
                    drop(report.step(&name, || provide().and_then(|()| self.go_tests(tests))))
                }
            }
        }
        if !self.patterns.is_empty() && !has_matches {
            report.step("selection", || {
                anyhow::bail!("no test matches. Add `--all` to look in every suite.")
            });
        }
        for (optional, reason) in &self.missing {
            report.note(format!("Missing {}: {reason}", optional.name()));
        }
    }

    /// Runs the tests that can run here, and lists the others. Returns whether the suite has tests
    /// that match the patterns.
    fn rust_tests(&self, suite: &Suite, name: &str, report: &mut Report) -> bool {
        let plan = match self.plan(suite) {
            Ok(plan) => plan,
            Err(error) => return !report.step(name, || Err(error)),
        };
        if !plan.runnable.is_empty() {
            report.step(name, || self.nextest(suite, &plan.filter, &plan.runnable));
        }
        for (optional, tests) in &plan.left_out {
            for (program, tests) in tests {
                report.not_run(
                    &describe(program, tests),
                    &format!("needs {}", optional.name()),
                );
            }
        }
        plan.has_tests()
    }

    fn plan(&self, suite: &Suite) -> Result<Plan> {
        let mut filter = suite.filter().context("the suite has no Rust tests")?;
        let mut left_out = Vec::new();
        for (optional, part) in self
            .missing
            .keys()
            .filter_map(|optional| Some((*optional, with_part(optional.part()?))))
        {
            left_out.push((optional, self.list(&format!("({filter}) & {part}"))?));
            filter = format!("{filter} - {part}");
        }
        let runnable = self.list(&filter)?;
        let plan = Plan {
            filter,
            runnable,
            left_out,
        };
        ensure!(
            plan.has_tests() || !self.patterns.is_empty(),
            "the filter of the suite matches no test"
        );
        Ok(plan)
    }

    fn list(&self, filter: &str) -> Result<Tests> {
        let Self {
            packages, patterns, ..
        } = *self;
        let list = cmd!(
            self.sh,
            "cargo nextest list --locked {packages} --run-ignored=all -T json -E {filter} {patterns...}"
        );
        Ok(matching_tests(&serde_json::from_str(&run_quietly(list)?)?))
    }

    fn nextest(&self, suite: &Suite, filter: &str, tests: &Tests) -> Result<()> {
        Toolbox::new(self.sh).provide_all(suite.tools)?;
        let needs_docker = tests.values().flatten().any(|test| {
            test.split("::")
                .any(|part| Some(part) == Optional::Docker.part())
        });
        let services = if suite.is_for_flux() {
            None
        } else {
            Some(Services::start(self.sh, needs_docker)?)
        };
        // Most tests wait for other processes half of the time.
        let threads = (4 * std::thread::available_parallelism().map_or(2, NonZero::get))
            .min(16)
            .to_string();
        let Self {
            packages, patterns, ..
        } = *self;
        let run = cmd!(
            self.sh,
            "cargo nextest run --locked {packages} --run-ignored=all -j {threads} -E {filter} {patterns...}"
        );
        run.envs(services.iter().flat_map(|services| services.env.clone()))
            .quiet()
            .run()
            .ok()
            .context("tests failed")
    }

    fn flux_live(&self) -> Result<()> {
        let sh = self.sh;
        let root = self.sh.current_dir();
        let definitions =
            flux::schemas(sh, &crate::workspace::built(sh, "flux-inferadb"))?.join("crd-manifests");
        let run = |repository: &std::path::Path, clusters: &str| {
            let root = &root;
            let flags = ["-test.v", "-test.timeout=30m", "-clusters", clusters];
            let test = cmd!(
                sh,
                ".build/bin/flux-live {flags...} -repository {repository} -build {root}/.build"
            );
            test.arg("-definitions").arg(&definitions).quiet().run()
        };
        if let Ok(clusters) = sh.var("CLUSTERS") {
            return Ok(run(&root, &clusters)?);
        }
        run(&root, "dev-local trial-nyc1 prod-nyc1")?;
        Ok(run(
            test_support::clouds::copy().path(),
            "prod-sfo1 staging-nyc1",
        )?)
    }

    fn go_tests(
        &self,
        GoTests {
            folder,
            program,
            skip,
        }: GoTests,
    ) -> Result<()> {
        let program = Toolbox::new(self.sh).program(program);
        let plugin = built(self.sh, "flux-inferadb");
        let _folder = self.sh.push_dir(format!("acceptance-tests/tools/{folder}"));
        Ok(
            cmd!(self.sh, "{program} -test.timeout=30m -test.skip={skip}")
                .env("FLUX_INFERADB_CLI", plugin)
                .quiet()
                .run()?,
        )
    }
}

/// Reads the output of `cargo nextest list`.
fn matching_tests(list: &Value) -> Tests {
    let entries = |value: &Value| value.as_object().cloned().unwrap_or_default();
    let programs = entries(&list["rust-suites"])
        .into_iter()
        .map(|(program, suite)| {
            let tests = entries(&suite["testcases"])
                .into_iter()
                .filter(|(_, test)| test["filter-match"]["status"] == "matches");
            (program, tests.map(|(name, _)| name).collect::<Vec<_>>())
        });
    programs.filter(|(_, tests)| !tests.is_empty()).collect()
}

/// Returns the number of tests, and where they are.
fn describe(program: &str, tests: &[String]) -> String {
    let mut modules: Vec<&str> = tests
        .iter()
        .filter_map(|test| test.split("::").next())
        .collect();
    modules.dedup();
    let noun = if tests.len() == 1 { "test" } else { "tests" };
    format!(
        "{} {noun} of {program} ({})",
        tests.len(),
        modules.join(", ")
    )
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::test::suites::SUITES;

    fn without_programs(ci: &str) -> Shell {
        let sh = Shell::new().unwrap();
        sh.set_var("PATH", "/nonexistent");
        sh.set_var("CI", ci);
        sh
    }

    #[test]
    fn a_missing_tool_is_a_failure_in_ci() {
        let error = Run::new(&without_programs("true"), "--workspace", &[], None)
            .obtain(&[Optional::Shellcheck])
            .unwrap_err();
        assert!(
            format!("{error:#}").starts_with("CI needs shellcheck: `shellcheck` is not on PATH"),
            "{error:#}"
        );
    }

    #[test]
    fn a_missing_tool_is_listed_elsewhere() {
        let sh = without_programs("");
        let mut run = Run::new(&sh, "--workspace", &[], None);
        let mut report = Report::default();
        run.obtain(&[Optional::Shellcheck]).unwrap();
        run.step_with(Optional::Shellcheck, &mut report, "scripts", || {
            panic!("it cannot run")
        });
        assert_eq!(
            report.to_string(),
            "── summary\nnot run  scripts: needs shellcheck\n"
        );
    }

    #[test]
    fn a_wrong_setting_is_not_a_missing_tool() {
        let sh = without_programs("");
        sh.set_var("INFERADB_SCHEMA_DIR", "/nonexistent");
        assert!(
            Run::new(&sh, "--workspace", &[], None)
                .obtain(&[Optional::Schemas])
                .is_err()
        );
    }

    #[test]
    fn starts_no_suite_that_would_end_after_the_deadline() {
        let sh = without_programs("");
        let mut report = Report::default();
        Run::new(&sh, "--workspace", &[], Some(Instant::now())).suites(&[&SUITES[2]], &mut report);
        assert_eq!(
            report.to_string(),
            "── summary\nnot run  suite flux-full: no time left\n"
        );
    }

    #[test]
    fn describes_the_tests_that_match() {
        let test = |status: &str| json!({ "filter-match": { "status": status } });
        let cases = json!({ "a::one": test("matches"), "a::two": test("matches"), "b::one": test("matches"), "c::one": test("mismatch") });
        let tests = matching_tests(
            &json!({ "rust-suites": { "plugin::cli": { "testcases": cases }, "talos": { "testcases": {} } } }),
        );
        let described: Vec<String> = tests
            .iter()
            .map(|(program, tests)| describe(program, tests))
            .collect();
        assert_eq!(described, ["3 tests of plugin::cli (a, b)"]);
    }
}
