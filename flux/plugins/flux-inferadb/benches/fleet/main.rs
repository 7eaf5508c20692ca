//! Compares the CPU time to build all clusters of a repository with that of `kubectl kustomize` and
//! flate, and fails if a ratio exceeds its limit. Each round measures all programs, so that the
//! load of the machine affects them equally. `environment` measures the other offline commands.
//!
//! Run it with `make bench`, which builds the other programs.

#![allow(
    clippy::unwrap_used,
    clippy::panic,
    clippy::print_stdout,
    reason = "benchmark"
)]

mod environment;
mod home_lab;
mod repository;

use std::process::ExitCode;
use std::time::Duration;

use repository::Repository;

/// Each round changes another file.
const ROUNDS: usize = 11;

fn main() -> ExitCode {
    let this = Repository::of_this_project();
    let mut results = Results::default();
    compare_with_kubectl(&this, &mut results);
    compare_with_flate(
        "This repository, as flate supports it",
        &this.for_flate(),
        &mut results,
    );
    compare_with_flate(
        "A home lab with 80 apps",
        &home_lab::create(80),
        &mut results,
    );
    environment::measure(&mut results);
    ExitCode::from(u8::from(results.failed > 0))
}

fn compare_with_kubectl(repository: &Repository, results: &mut Results) {
    let roots = repository.roots();
    println!(
        "\nThis repository: {} clusters, {} folders that Flux builds",
        repository.clusters().len(),
        roots.len()
    );
    let mut kubectl = Vec::new();
    let mut uncached = Vec::new();
    let mut changed = Vec::new();
    for file in &repository.files_to_change(ROUNDS) {
        kubectl.push(roots.iter().map(|root| repository.kubectl(root)).sum());
        uncached.push(repository.build_without_cache());
        changed.push(repository.with_change(file, || repository.build()));
    }
    let kubectl = median(&mut kubectl);
    results.time("kubectl kustomize for each folder", kubectl);
    results.compare(
        "flux inferadb build without a cache",
        median(&mut uncached),
        "kubectl",
        kubectl,
        0.6,
    );
    results.compare(
        "flux inferadb build after a change to one file",
        median(&mut changed),
        "kubectl",
        kubectl,
        0.1,
    );
}

fn compare_with_flate(title: &str, repository: &Repository, results: &mut Results) {
    println!("\n{title}");
    let mut theirs = Vec::new();
    let mut ours = Vec::new();
    let mut theirs_changed = Vec::new();
    let mut ours_changed = Vec::new();
    let mut their_diffs = Vec::new();
    let mut our_diffs = Vec::new();
    // Fills the cache.
    repository.diff();
    for file in &repository.files_to_change(ROUNDS / 2) {
        let cache = tempfile::tempdir().unwrap();
        theirs.push(repository.flate_build(cache.path()));
        ours.push(repository.build_without_cache());
        theirs_changed.push(repository.with_change(file, || repository.flate_build(cache.path())));
        ours_changed.push(repository.with_change(file, || repository.build()));
        their_diffs.push(repository.with_change(file, || repository.flate_diff(cache.path())));
        our_diffs.push(repository.with_change(file, || repository.diff()));
    }
    let theirs = median(&mut theirs);
    let theirs_changed = median(&mut theirs_changed);
    results.time("flate without a cache", theirs);
    results.compare(
        "flux inferadb build without a cache",
        median(&mut ours),
        "flate",
        theirs,
        0.5,
    );
    results.time("flate after a change to one file", theirs_changed);
    results.compare(
        "flux inferadb build after a change to one file",
        median(&mut ours_changed),
        "flate",
        theirs_changed,
        0.5,
    );
    let [theirs, ours] = [their_diffs, our_diffs].map(|mut times| median(&mut times));
    results.time("flate diff of one file", theirs);
    results.compare("flux inferadb diff of one file", ours, "flate", theirs, 0.5);
}

fn median(times: &mut [Duration]) -> Duration {
    times.sort();
    times[times.len() / 2]
}

#[derive(Default)]
struct Results {
    failed: usize,
}

impl Results {
    #[allow(clippy::unused_self, reason = "consistent with the other method")]
    fn time(&self, what: &str, time: Duration) {
        println!("  {what:<46} {:>8} ms", time.as_millis());
    }

    /// Prints the ratio to the time of another program, which may be at most `limit`.
    fn compare(
        &mut self,
        what: &str,
        time: Duration,
        other: &str,
        other_time: Duration,
        limit: f64,
    ) {
        self.time(what, time);
        self.check(time.div_duration_f64(other_time), other, limit);
    }

    fn check(&mut self, ratio: f64, other: &str, limit: f64) {
        let is_met = ratio <= limit;
        self.failed += usize::from(!is_met);
        println!(
            "    {ratio:.2} × {other} (limit: {limit}): {}",
            if is_met { "ok" } else { "FAILED" }
        );
    }
}
