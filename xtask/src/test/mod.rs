//! `make test`, CI's list and `make test-all`. [`suites`] says what each of them runs.

mod checks;
mod costs;
mod database;
mod journal;
mod needs;
mod nextest;
mod operator;
mod programs;
mod promises;
mod runner;
mod selection;
mod services;
mod suites;
mod termination;
mod virtual_machines;

use anyhow::{Result, ensure};
use toolbox::Toolbox;
use xshell::Shell;

pub(crate) use self::checks::go_tests;
use self::journal::Journal;
use self::programs::Program;
use self::promises::Promises;
use self::runner::{Inventory, Runner};
pub(crate) use self::selection::Selection;
use self::suites::{SUITES, Tier, suite_of};
use crate::cargo::Build;
use crate::report::Report;

pub(crate) fn run(sh: &Shell, selection: &Selection) -> Result<()> {
    sh.set_var("PATH", Toolbox::new(sh)?.path()?);
    if selection.database {
        return database::run(sh, &selection.patterns);
    }
    if let Some(programs) = &selection.operator {
        return operator::run(sh, programs, &selection.patterns);
    }
    if let Some(programs) = &selection.postgres {
        return operator::run_postgres(sh, programs);
    }
    if let Some(programs) = &selection.apps {
        return operator::run_apps(sh, programs);
    }
    if let Some(programs) = &selection.egress {
        return operator::run_egress(sh, programs);
    }
    if let Some(programs) = &selection.volumes {
        return operator::run_volumes(sh, programs);
    }
    if selection.vms {
        return virtual_machines::run(sh);
    }
    let program = selection
        .program()?
        .map(|name| Program::find(sh, name))
        .transpose()?;
    let promises = Promises::read(sh)?;
    let mut journal = match selection.tier() {
        Some(Tier::All) => Journal::resume(sh)?,
        _ => Journal::default(),
    };
    if !journal.is_empty() {
        println!(
            "Resuming an earlier run. To start again, delete {}.",
            journal::FILE
        );
    }
    let mut report = Report::default();
    report.catch_signals()?;
    let inventory =
        Runner::new(sh, selection, &promises, &mut report, &mut journal).run(program.as_ref());
    if let Some((tier, inventory)) = selection.tier().zip(inventory) {
        let included = selection.all_tests(&inventory.tests, &promises).len();
        report.note(coverage(tier, included, &inventory));
    }
    report.finish()?;
    ensure!(
        !journal.is_empty(),
        "no test matches. `make test-all TEST=…` looks in every suite."
    );
    journal.close()
}

/// Says how many tests a tier has, and what it leaves out.
fn coverage(tier: Tier, included: usize, Inventory { build, tests }: &Inventory) -> String {
    let subject = match tier {
        Tier::Test => "`make test` has",
        Tier::Ci => "CI has",
        Tier::All | Tier::OnRequest => "`make test-all` has",
    };
    let total = match build {
        Build::WithoutSdks => format!("more than {}", tests.len()),
        Build::Full => tests.len().to_string(),
    };
    let mut lines = vec![format!(
        "{subject} {included} of {total} Rust tests. {} run only in `make test-database`, \
         `make test-vms` or `cargo xtask freeze`.",
        tests
            .iter()
            .filter(|test| suite_of(test).is_none() || test.needs("freeze"))
            .count()
    )];
    match tier {
        Tier::Test => lines.push("`make test-all` adds these suites:".to_owned()),
        Tier::Ci => lines.push("`make test-all` adds the rest of these suites:".to_owned()),
        Tier::All | Tier::OnRequest => {}
    }
    for suite in SUITES
        .iter()
        .filter(|suite| suite.tier > tier && suite.tier <= Tier::All)
    {
        lines.push(format!("  {:<20}{}", suite.name, suite.description));
    }
    lines.join("\n")
}
