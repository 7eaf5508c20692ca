//! The tiers `make check`, `make test` and `make test-all`. [`suites`] says which tests each has.

mod linters;
mod optional;
mod report;
mod runner;
mod services;
mod suites;

use std::time::{Duration, Instant};

use anyhow::{Result, anyhow};
use clap::builder::PossibleValuesParser;
use xshell::{Shell, cmd};

use self::optional::Optional;
use self::report::Report;
use self::runner::Run;
use self::suites::{SUITES, Suite};
use crate::tools::{self, Toolbox};
use crate::{docs, flux, format, preflight};

#[derive(clap::Args)]
pub(crate) struct Args {
    /// Run only the Rust tests whose names contain one of these, and no linters
    patterns: Vec<String>,
    /// Also run what `make test` leaves out
    #[arg(long)]
    all: bool,
    /// Run only this suite, and no linters. Can be repeated
    #[arg(long, conflicts_with_all = ["all", "rest"], value_parser = PossibleValuesParser::new(SUITES.iter().map(|suite| suite.name)))]
    suite: Vec<String>,
    /// Run only what `make test` leaves out, and start no suite that would end later than this many minutes from now
    #[arg(long, value_name = "MINUTES", conflicts_with = "all")]
    rest: Option<u64>,
}

impl Args {
    fn suites(&self) -> Vec<&'static Suite> {
        let (main, rest) = SUITES.split_at(1);
        match (self.all, self.rest, self.suite.is_empty()) {
            (true, ..) => SUITES.iter().collect(),
            (_, Some(_), _) => rest.iter().collect(),
            (.., true) => main.iter().collect(),
            (.., false) => SUITES.iter().filter(|suite| self.suite.iter().any(|name| name == suite.name)).collect(),
        }
    }

    fn has_linters(&self) -> bool {
        self.patterns.is_empty() && self.suite.is_empty() && self.rest.is_none()
    }
}

/// Runs the checks that need only Rust.
pub(crate) fn check(sh: &Shell) -> Result<()> {
    tools::require(sh, &["cc", "git"])?;
    preflight::memory(sh)?;
    let mut report = Report::default();
    report.step("formatting", || format::check(sh));
    report.step("clippy", || linters::clippy(sh));
    report.step("unit tests", || Ok(cmd!(sh, "cargo test --locked --workspace --no-fail-fast --quiet").run()?));
    report.not_run("ignored tests", "they need more than Rust. `make test` runs them.");
    report.finish()
}

pub(crate) fn run(sh: &Shell, args: &Args) -> Result<()> {
    let deadline = args.rest.map(|minutes| Instant::now() + Duration::from_mins(minutes));
    tools::require(sh, &tools::REQUIRED.iter().map(|(name, _)| *name).collect::<Vec<_>>())?;
    let mut run = Run::new(sh, &args.patterns, deadline);
    run.obtain(&Optional::OF_THE_MACHINE)?;
    preflight::memory(sh)?;
    sh.set_var("PATH", Toolbox::new(sh).path()?);

    let mut report = Report::default();
    report.catch_signals()?;
    if args.has_linters() {
        report.step("formatting", || format::check(sh));
    }
    let mut tools = [&["cargo-nextest"], suites::TOOLS].concat();
    if args.has_linters() {
        tools.extend(linters::TOOLS.iter().chain(&["tfplugindocs"]));
    }
    if run.has(Optional::Docker) {
        tools.push("versitygw");
    }
    // Cargo does not keep all cores busy, so Go compiles beside it.
    let beside = sh.clone();
    let tools = std::thread::spawn(move || Toolbox::new(&beside).provide_all(&tools));
    let is_built = report.step("build", || Ok(cmd!(sh, "cargo build --locked --workspace --bins --tests --examples").run()?));
    if is_built && args.has_linters() {
        report.step("clippy", || linters::clippy(sh));
    }
    let has_tools = report.step("tools", || tools.join().map_err(|_| anyhow!("providing the tools panicked"))?);
    if !is_built || !has_tools {
        return report.finish();
    }

    run.obtain(&[Optional::Schemas])?;
    if args.has_linters() {
        report.step("terraform fmt and tflint", || linters::terraform(sh));
        report.step("actionlint", || linters::workflows(sh));
        report.step("Vale", || linters::words(sh));
        run.step_with(Optional::Shellcheck, &mut report, "shellcheck", || linters::shell(sh));
        run.step_with(Optional::CargoDeny, &mut report, "cargo-deny", || linters::dependencies(sh));
        report.step("provider documentation", || docs::check(sh));
        report.step("documentation tests", || Ok(cmd!(sh, "cargo test --locked --workspace --doc --quiet").run()?));
        run.step_with(Optional::Schemas, &mut report, "validation of flux/", || flux::validate(sh));
    }
    run.suites(&args.suites(), &mut report);
    report.finish()
}
