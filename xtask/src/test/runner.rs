//! Runs the selected suites, and reports each test that it could not run.

use std::collections::{BTreeMap, BTreeSet};
use std::thread::JoinHandle;

use anyhow::{Result, anyhow};
use toolbox::Toolbox;
use xshell::Shell;

use super::costs::Costs;
use super::journal::Journal;
use super::needs::{self, BASIC_TOOLS, ORACLES};
use super::nextest::{self, Test};
use super::programs::{Program, Programs};
use super::promises::Promises;
use super::selection::Selection;
use super::services::Services;
use super::suites::{Content, Suite, Tier, suite_of};
use crate::cargo::Build;
use crate::report::Report;

/// Has the CPU time of each test of the last run.
const COSTS_FILE: &str = ".build/test-costs.txt";

pub(super) struct Runner<'a> {
    sh: &'a Shell,
    selection: &'a Selection,
    promises: &'a Promises,
    report: &'a mut Report,
    journal: &'a mut Journal,
    /// Whether this machine has each need that was asked for so far.
    available: BTreeMap<String, bool>,
    costs: Costs,
}

/// The tests of the largest build that a run has compiled.
pub(super) struct Inventory {
    pub(super) build: Build,
    pub(super) tests: Vec<Test>,
}

impl Inventory {
    fn of(sh: &Shell, programs: Programs<'_>) -> Result<Self> {
        Ok(Self {
            build: programs.build,
            tests: nextest::list(sh, programs)?,
        })
    }
}

impl<'a> Runner<'a> {
    pub(super) fn new(
        sh: &'a Shell,
        selection: &'a Selection,
        promises: &'a Promises,
        report: &'a mut Report,
        journal: &'a mut Journal,
    ) -> Self {
        Self {
            sh,
            selection,
            promises,
            report,
            journal,
            available: BTreeMap::new(),
            costs: Costs::default(),
        }
    }

    /// Returns nothing if a build failed. The report has all results.
    pub(super) fn run(mut self, only: Option<&Program>) -> Option<Inventory> {
        let Self { sh, selection, .. } = self;
        let programs = |build| Programs { build, only };
        let mut inventory = self.build_without_sdks(programs(Build::WithoutSdks))?;

        let needs = selection
            .suites()
            .flat_map(|suite| needs_of(suite, &self.tests(suite, &inventory)));
        // Each suite asks for its tools again, and reports the errors.
        provide_in_background(sh, &needs.flat_map(needs::tools_of).collect::<Vec<_>>());

        // Neighboring suites of Rust tests share one run. The tests that mostly wait then leave the
        // cores to others, and no core is idle at the end of each suite.
        let suites: Vec<&Suite> = selection.suites().collect();
        for group in suites.chunk_by(|one, next| one.has_rust_tests() && next.has_rust_tests()) {
            let build = group
                .iter()
                .map(|suite| suite.build(&self.tests(suite, &inventory), only.is_some()))
                .fold(Build::WithoutSdks, Build::max);
            if build > inventory.build {
                inventory = self.report.step("build with all clouds", || {
                    programs(build).compile(sh)?;
                    Inventory::of(sh, programs(build))
                })?;
            }
            let mut pool = Vec::new();
            for suite in group {
                match suite.content {
                    Content::RustTests => {
                        pool.extend(self.runnable(suite, self.tests(suite, &inventory)));
                    }
                    Content::Check { needs, run } => self.check(suite.name, needs, run),
                }
            }
            self.rust_tests(programs(build), &pool);
        }
        if selection.tier() > Some(Tier::Test) {
            let check = || self.promises.check(&inventory.tests);
            self.report.step("names of the promises' tests", check);
        }
        if !self.costs.is_empty() {
            println!("\n{}{COSTS_FILE} has all tests.", self.costs);
        }
        Some(inventory)
    }

    fn build_without_sdks(&mut self, programs: Programs<'_>) -> Option<Inventory> {
        let sh = self.sh;
        let selection = self.selection;
        let oracles = if self.has_oracles() { ORACLES } else { &[] };
        // A single program can do without them, which only its list of tests shows.
        let early = if programs.only.is_none() {
            oracles
        } else {
            &[]
        };
        self.report.step("build and tools", || {
            let tools = provide_in_background(sh, &[BASIC_TOOLS, early].concat());
            programs.compile(sh)?;
            tools
                .join()
                .map_err(|_| anyhow!("getting the tools panicked"))??;
            let inventory = Inventory::of(sh, programs)?;
            let selected = selection.all_tests(&inventory.tests, self.promises);
            if selected
                .iter()
                .any(|test| !test.declaration.needs.is_empty())
            {
                Toolbox::new(sh)?.provide_all(oracles)?;
            }
            Ok(inventory)
        })
    }

    fn has_oracles(&self) -> bool {
        self.selection.suites().any(|suite| suite.tier > Tier::Test)
    }

    /// Returns the tools that these suites must not use, even if they exist. So `make test` does
    /// not depend on earlier runs, and CI finds its tests that use Flux' oracle undeclared.
    fn withheld_tools(&self, suites: &[&str]) -> &'static [&'static str] {
        match suites {
            // Simulated nodes then check their configs with Talos' library.
            ["main"] if self.has_oracles() => &["flux-oracle"],
            ["main"] => ORACLES,
            _ => &[],
        }
    }

    fn tests<'t>(&self, suite: &Suite, inventory: &'t Inventory) -> Vec<&'t Test> {
        self.selection.tests(suite, &inventory.tests, self.promises)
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
        if tests.is_empty() && self.selection.patterns.is_empty() && self.selection.has_whole(suite)
        {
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

    fn rust_tests(&mut self, programs: Programs<'_>, tests: &[&Test]) {
        if tests.is_empty() {
            return;
        }
        let mut suites: Vec<&str> = tests.iter().filter_map(|test| suite_of(test)).collect();
        suites.dedup();
        let sh = self.sh;
        let withheld = self.withheld_tools(&suites).join(",");
        let _withheld = sh.push_env("INFERADB_TEST_WITHOUT", withheld);
        self.report
            .step(&title(&suites.join(", "), tests.len()), || {
                programs.compile_subjects(sh)?;
                let services = Services::start(sh, tests)?;
                let times = tempfile::NamedTempFile::new()?;
                let result = nextest::run(sh, programs, tests, &services.env, times.path(), |id| {
                    self.journal.record(id)
                });
                self.costs.add(tests, &sh.read_file(&times)?);
                sh.write_file(COSTS_FILE, self.costs.lines().collect::<String>())?;
                result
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

        let promises = Promises::default();
        let mut runner = Runner::new(&sh, &selection, &promises, &mut report, &mut journal);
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
