//! Runs the selected suites, and reports each test that it could not run.

use std::collections::{BTreeMap, BTreeSet};
use std::thread::JoinHandle;

use anyhow::{Result, anyhow};
use toolbox::Toolbox;
use xshell::Shell;

use super::journal::Journal;
use super::needs::{self, BASIC_TOOLS};
use super::nextest::{self, Test};
use super::selection::Selection;
use super::services::Services;
use super::suites::{Content, Suite, suite_of};
use crate::cargo::Build;
use crate::report::Report;

const TARGETS: &[&str] = &["--bins", "--tests", "--examples"];

pub(super) struct Runner<'a> {
    sh: &'a Shell,
    selection: &'a Selection,
    report: &'a mut Report,
    journal: &'a mut Journal,
    /// Whether this machine has each need that was asked for so far.
    available: BTreeMap<String, bool>,
}

/// The tests of the largest build that a run has compiled.
pub(super) struct Inventory {
    pub(super) build: Build,
    pub(super) tests: Vec<Test>,
}

impl Inventory {
    fn of(sh: &Shell, build: Build) -> Result<Self> {
        Ok(Self {
            build,
            tests: nextest::list(sh, build)?,
        })
    }
}

impl<'a> Runner<'a> {
    pub(super) fn new(
        sh: &'a Shell,
        selection: &'a Selection,
        report: &'a mut Report,
        journal: &'a mut Journal,
    ) -> Self {
        Self {
            sh,
            selection,
            report,
            journal,
            available: BTreeMap::new(),
        }
    }

    /// Returns nothing if a build failed. The report has all results.
    pub(super) fn run(mut self) -> Option<Inventory> {
        let Self { sh, selection, .. } = self;
        let mut inventory = self.report.step("build and tools", || {
            let tools = provide_in_background(sh, BASIC_TOOLS);
            Build::WithoutSdks.compile(sh, TARGETS)?;
            tools
                .join()
                .map_err(|_| anyhow!("getting the tools panicked"))??;
            Inventory::of(sh, Build::WithoutSdks)
        })?;

        let needs = selection
            .suites()
            .flat_map(|suite| needs_of(suite, &selection.tests(suite, &inventory.tests)));
        // Each suite asks for its tools again, and reports the errors.
        provide_in_background(sh, &needs.flat_map(needs::tools_of).collect::<Vec<_>>());

        // Neighboring suites of Rust tests share one run. The tests that mostly wait then leave the
        // cores to others, and no core is idle at the end of each suite.
        let suites: Vec<&Suite> = selection.suites().collect();
        for group in suites.chunk_by(|one, next| one.has_rust_tests() && next.has_rust_tests()) {
            let build = group
                .iter()
                .map(|suite| suite.build(&selection.tests(suite, &inventory.tests)))
                .fold(Build::WithoutSdks, Build::max);
            if build > inventory.build {
                inventory = self.report.step("build with all clouds", || {
                    build.compile(sh, TARGETS)?;
                    Inventory::of(sh, build)
                })?;
            }
            let mut pool = Vec::new();
            for suite in group {
                match suite.content {
                    Content::RustTests => {
                        let tests = selection.tests(suite, &inventory.tests);
                        pool.extend(self.runnable(suite, tests));
                    }
                    Content::Check { needs, run } => self.check(suite.name, needs, run),
                }
            }
            self.rust_tests(build, &pool);
        }
        Some(inventory)
    }

    /// Gets what is needed, and returns whether that worked.
    fn obtain(&mut self, need: &str) -> bool {
        let obtain = || {
            // After Ctrl-C, the report runs no step, and gives that as the reason.
            if self.report.is_interrupted() {
                return true;
            }
            let note = |error| self.report.note(format!("Missing {need}: {error:#}"));
            needs::obtain(self.sh, need).map_err(note).is_ok()
        };
        *self.available.entry(need.to_owned()).or_insert_with(obtain)
    }

    fn check(&mut self, name: &str, needs: &[&str], run: fn(&Shell) -> Result<()>) {
        if self.journal.has_passed(name) {
            self.report.passed_earlier(name);
        } else if let Some(need) = needs.iter().find(|need| !self.obtain(need)) {
            self.report.not_run(name, &format!("needs {need}"));
        } else {
            self.report.step(name, || {
                run(self.sh)?;
                self.journal.record(name)
            });
        }
    }

    /// Gets what a suite's tests need. Reports and leaves out those that have passed or cannot run.
    fn runnable<'t>(&mut self, suite: &Suite, mut tests: Vec<&'t Test>) -> Vec<&'t Test> {
        let title = |count| title(suite.name, count);
        if tests.is_empty() && self.selection.patterns.is_empty() {
            self.report.not_run(suite.name, "no test belongs to it");
        }
        let passed = tests.extract_if(.., |test| self.journal.has_passed(&test.id()));
        if let count @ 1.. = passed.count() {
            self.report.passed_earlier(&title(count));
        }
        for need in needs_of(suite, &tests) {
            if !self.obtain(need)
                && let count @ 1.. = tests.extract_if(.., |test| test.needs(need)).count()
            {
                self.report.not_run(&title(count), &format!("needs {need}"));
            }
        }
        tests
    }

    fn rust_tests(&mut self, build: Build, tests: &[&Test]) {
        if tests.is_empty() {
            return;
        }
        let mut suites: Vec<&str> = tests.iter().filter_map(|test| suite_of(test)).collect();
        suites.dedup();
        self.report
            .step(&title(&suites.join(", "), tests.len()), || {
                // Compile again, because the other build may have replaced the provider at the same
                // path.
                build.compile(self.sh, &["--bins", "--quiet"])?;
                let services = Services::start(self.sh, &needs_of_tests(tests))?;
                nextest::run(self.sh, build, tests, &services.env, |id| {
                    self.journal.record(id)
                })
            });
    }
}

fn title(suites: &str, count: usize) -> String {
    match count {
        1 => format!("{suites}, 1 test"),
        _ => format!("{suites}, {count} tests"),
    }
}

fn needs_of<'t>(suite: &Suite, tests: &[&'t Test]) -> BTreeSet<&'t str> {
    match suite.content {
        Content::Check { needs, .. } => needs.iter().copied().collect(),
        Content::RustTests => needs_of_tests(tests),
    }
}

fn needs_of_tests<'t>(tests: &[&'t Test]) -> BTreeSet<&'t str> {
    let needs = tests.iter().flat_map(|test| &test.declaration.needs);
    needs.map(String::as_str).collect()
}

/// Neither Cargo nor the tests keep all cores busy, so Go compiles beside them, at a low priority.
fn provide_in_background(sh: &Shell, tools: &[&str]) -> JoinHandle<Result<()>> {
    let sh = sh.clone();
    let tools: Vec<String> = tools.iter().map(|name| (*name).to_owned()).collect();
    std::thread::spawn(move || Toolbox::new(&sh)?.provide_all(&tools))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::test::suites::SUITES;

    #[test]
    fn a_suite_that_cannot_run_fails_the_run() {
        let sh = Shell::new().unwrap();
        sh.set_var("PATH", "/nonexistent");
        let selection = Selection::default();
        let mut report = Report::default();
        let mut journal = Journal::default();
        let mut test = Test::default();
        test.declaration.needs.insert("docker".to_owned());

        let mut runner = Runner::new(&sh, &selection, &mut report, &mut journal);
        runner.check("images", &["docker"], |_| panic!("it cannot run"));
        assert!(runner.runnable(&SUITES[0], vec![&test]).is_empty());
        runner.runnable(&SUITES[0], Vec::new());

        let expected = "── summary\n\
                        NOT RUN  images: needs docker\n\
                        NOT RUN  main, 1 test: needs docker\n\
                        NOT RUN  main: no test belongs to it\n\n\
                        Missing docker: PATH has no ";
        assert!(report.to_string().starts_with(expected), "{report}");
        assert!(report.finish().is_err());
    }
}
