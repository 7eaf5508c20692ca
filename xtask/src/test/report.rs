//! Runs steps, and lists at the end which passed, failed or did not run. The test runners count
//! their own tests.

use std::fmt;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use anyhow::{Result, bail, ensure};
use signal_hook::consts::{SIGINT, SIGTERM};

enum Outcome {
    Passed(Duration),
    Failed(Duration),
    /// With the reason.
    NotRun(String),
}

#[derive(Default)]
pub(super) struct Report {
    steps: Vec<(String, Outcome)>,
    /// Lines below the steps.
    notes: Vec<String>,
    interrupted: Arc<AtomicBool>,
}

impl Report {
    /// From now on, Ctrl-C ends the running step but not this process, which still has to stop its
    /// services.
    pub(super) fn catch_signals(&self) -> Result<()> {
        for signal in [SIGINT, SIGTERM] {
            signal_hook::flag::register_conditional_shutdown(
                signal,
                130,
                Arc::clone(&self.interrupted),
            )?;
            signal_hook::flag::register(signal, Arc::clone(&self.interrupted))?;
        }
        Ok(())
    }

    /// Runs a step, and returns whether it passed.
    pub(super) fn step(&mut self, name: &str, run: impl FnOnce() -> Result<()>) -> bool {
        if self.interrupted.load(Ordering::Relaxed) {
            self.not_run(name, "interrupted");
            return false;
        }
        println!("\n── {name}");
        let started = Instant::now();
        let result = run().inspect_err(|error| eprintln!("error: {error:#}"));
        let outcome = if result.is_ok() {
            Outcome::Passed
        } else {
            Outcome::Failed
        };
        self.steps
            .push((name.to_owned(), outcome(started.elapsed())));
        result.is_ok()
    }

    pub(super) fn not_run(&mut self, name: &str, reason: &str) {
        self.steps
            .push((name.to_owned(), Outcome::NotRun(reason.to_owned())));
    }

    pub(super) fn note(&mut self, note: String) {
        self.notes.push(note);
    }

    /// Whether every step ran.
    pub(super) fn is_complete(&self) -> bool {
        !self
            .steps
            .iter()
            .any(|step| matches!(step.1, Outcome::NotRun(_)))
    }

    /// Prints the summary. Fails if a step failed.
    pub(super) fn finish(&self) -> Result<()> {
        print!("\n{self}");
        ensure!(!self.interrupted.load(Ordering::Relaxed), "interrupted");
        let failed: Vec<&str> = self
            .steps
            .iter()
            .filter(|step| matches!(step.1, Outcome::Failed(_)))
            .map(|step| &*step.0)
            .collect();
        if !failed.is_empty() {
            bail!("failed: {}", failed.join(", "));
        }
        Ok(())
    }
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "── summary")?;
        for (name, outcome) in &self.steps {
            match outcome {
                Outcome::Passed(time) => writeln!(f, "passed   {name} ({} s)", time.as_secs())?,
                Outcome::Failed(time) => writeln!(f, "FAILED   {name} ({} s)", time.as_secs())?,
                Outcome::NotRun(reason) => writeln!(f, "not run  {name}: {reason}")?,
            }
        }
        self.notes
            .iter()
            .try_for_each(|note| writeln!(f, "\n{note}"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_failed_step_fails_the_run_but_stops_no_other() {
        let mut report = Report::default();
        assert!(!report.step("clippy", || bail!("a warning")));
        assert!(report.step("Vale", || Ok(())));
        report.not_run("flux-live", "no schemas");
        assert_eq!(
            report.to_string(),
            "── summary\nFAILED   clippy (0 s)\npassed   Vale (0 s)\n\
             not run  flux-live: no schemas\n"
        );
        assert_eq!(report.finish().unwrap_err().to_string(), "failed: clippy");
        assert!(!report.is_complete());
    }

    #[test]
    fn an_interrupted_run_fails() {
        let mut report = Report::default();
        report.interrupted.store(true, Ordering::Relaxed);
        assert!(!report.step("tests", || Ok(())));
        assert!(report.finish().is_err());
    }
}
