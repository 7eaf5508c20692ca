//! The tiers `make check`, `make test` and `make test-all`. [`suites`] says which tests each has.

mod database;
mod linters;
mod optional;
mod report;
mod runner;
mod services;
mod suites;

use std::time::{Duration, Instant};

use anyhow::{Result, anyhow, ensure};
use clap::builder::PossibleValuesParser;
use xshell::{Shell, cmd};

use self::optional::Optional;
use self::report::Report;
use self::runner::Run;
use self::suites::{IN_MAKE_TEST, SUITES, Suite};
use crate::tools::{self, Toolbox, run_quietly};
use crate::{docs, flux, format, preflight};

#[derive(clap::Args)]
pub(crate) struct Args {
    /// Run only the Rust tests whose names contain one of these, and no linters
    patterns: Vec<String>,
    /// Also run what `make test` leaves out
    #[arg(long)]
    all: bool,
    /// Run only the tests on real FoundationDB servers. A pattern is the start of a name, such as
    /// `restore`
    #[arg(long, conflicts_with_all = ["all", "rest", "suite"])]
    database: bool,
    /// Run only this suite, and no linters. Can be repeated
    #[arg(long, conflicts_with_all = ["all", "rest"], value_parser = PossibleValuesParser::new(SUITES.iter().map(|suite| suite.name)))]
    suite: Vec<String>,
    /// Run only what `make test` leaves out, and start no suite that would end later than this many
    /// minutes from now
    #[arg(long, value_name = "MINUTES", conflicts_with = "all")]
    rest: Option<u64>,
}

impl Args {
    fn suites(&self) -> Vec<&'static Suite> {
        let (main, rest) = SUITES.split_at(IN_MAKE_TEST);
        match (self.all, self.rest, self.suite.is_empty()) {
            (true, ..) => SUITES.iter().collect(),
            (_, Some(_), _) => rest.iter().collect(),
            (.., true) => main.iter().collect(),
            (.., false) => SUITES
                .iter()
                .filter(|suite| self.suite.iter().any(|name| name == suite.name))
                .collect(),
        }
    }

    fn is_selection(&self) -> bool {
        !self.patterns.is_empty() || !self.suite.is_empty()
    }

    fn has_linters(&self) -> bool {
        !self.is_selection() && self.rest.is_none()
    }
}

/// Runs the checks that need only Rust.
pub(crate) fn check(sh: &Shell) -> Result<()> {
    tools::require(sh, &["cc", "git"])?;
    preflight::memory(sh)?;
    let mut report = Report::default();
    report.step("formatting", || format::check(sh));
    report.step("clippy", || linters::clippy(sh));
    report.step("unit tests", || {
        Ok(cmd!(sh, "cargo test --locked --workspace --no-fail-fast --quiet").run()?)
    });
    report.not_run(
        "ignored tests",
        "they need more than Rust. `make test` runs them.",
    );
    report.finish()
}

pub(crate) fn run(sh: &Shell, args: &Args) -> Result<()> {
    if args.database {
        return database::run(sh, &args.patterns);
    }
    let deadline = args
        .rest
        .map(|minutes| Instant::now() + Duration::from_mins(minutes));
    let suites = args.suites();
    let is_for_flux = suites.iter().all(|suite| suite.is_for_flux());
    let packages = if is_for_flux {
        "--package=flux-inferadb"
    } else {
        "--workspace"
    };
    let mut run = Run::new(sh, packages, &args.patterns, deadline);
    let mut tools = suites::FLUX_TOOLS.to_vec();
    if is_for_flux {
        tools::require(sh, &["cc", "git", "go"])?;
    } else {
        tools::require(
            sh,
            &tools::REQUIRED
                .iter()
                .map(|(name, _)| *name)
                .collect::<Vec<_>>(),
        )?;
        run.obtain(&Optional::OF_THE_MACHINE)?;
        preflight::memory(sh)?;
        tools.extend(suites::TOOLS);
        tools.extend(run.has(Optional::Docker).then_some("versitygw"));
    }
    sh.set_var("PATH", Toolbox::new(sh).path()?);

    let mut report = Report::default();
    report.catch_signals()?;
    if args.has_linters() {
        report.step("formatting", || format::check(sh));
        tools.extend(linters::TOOLS.iter().chain(&["tfplugindocs"]));
        tools.extend(
            SUITES
                .iter()
                .take(IN_MAKE_TEST)
                .flat_map(|suite| suite.tools),
        );
    }
    // Cargo does not keep all cores busy, so Go compiles beside it.
    let beside = sh.clone();
    let tools = std::thread::spawn(move || Toolbox::new(&beside).provide_all(&tools));
    let is_built = report.step("build", || {
        Ok(cmd!(
            sh,
            "cargo build --locked {packages} --bins --tests --examples"
        )
        .run()?)
    });
    if is_built && args.has_linters() {
        report.step("clippy", || linters::clippy(sh));
    }
    let has_tools = report.step("tools", || {
        tools
            .join()
            .map_err(|_| anyhow!("providing the tools panicked"))?
    });
    if !is_built || !has_tools {
        return report.finish();
    }

    run.obtain(&[Optional::Schemas])?;
    if args.has_linters() {
        report.step("terraform fmt and tflint", || linters::terraform(sh));
        report.step("actionlint", || linters::workflows(sh));
        report.step("Vale", || linters::words(sh));
        run.step_with(Optional::Shellcheck, &mut report, "shellcheck", || {
            linters::shell(sh)
        });
        run.step_with(Optional::CargoDeny, &mut report, "cargo-deny", || {
            linters::dependencies(sh)
        });
        report.step("provider documentation", || docs::check(sh));
        report.step("documentation tests", || {
            run_quietly(cmd!(sh, "cargo test --locked --workspace --doc")).map(drop)
        });
        if run.has(Optional::Schemas) {
            report.step("validation of flux/", || {
                flux::validate(
                    sh,
                    &crate::workspace::built(sh, "flux-inferadb"),
                    Some(&flux::schemas(
                        sh,
                        &crate::workspace::built(sh, "flux-inferadb"),
                    )?),
                )
            });
        } else {
            report.step("validation of flux/ without schemas", || {
                flux::validate(sh, &crate::workspace::built(sh, "flux-inferadb"), None)
            });
            report.not_run("validation of flux/ against schemas", "needs schemas");
        }
    }
    run.suites(&suites, &mut report);
    report.finish()?;
    ensure!(
        !args.is_selection() || report.is_complete(),
        "some of the selected tests did not run"
    );
    Ok(())
}
