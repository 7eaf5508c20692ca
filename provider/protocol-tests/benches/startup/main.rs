//! Compares how fast the provider starts with terraform-provider-time, a small official provider in
//! Go. Terraform starts each provider several times per command. Fails if the provider is not fast
//! enough, or uses too much memory.
//!
//! Run it with `make bench`, which builds both programs.

#![allow(
    clippy::unwrap_used,
    clippy::panic,
    clippy::print_stdout,
    reason = "benchmark"
)]

mod plugin;

use std::process::ExitCode;
use std::time::Duration;

use plugin::Start;
use protocol_tests::Identity;
use tempfile::TempDir;

const ROUNDS: usize = 31;
/// The provider's time may be at most this share of the other's.
const MAX_RATIO: f64 = 0.25;
/// Peak memory in kB.
const MAX_MEMORY: u64 = 15_000;

#[tokio::main(flavor = "current_thread")]
async fn main() -> ExitCode {
    // Linkers write files in a way that counts more of their pages as used memory than those of an
    // installed program.
    let folder = TempDir::new().unwrap();
    let install = |program: std::path::PathBuf| {
        let path = folder.path().join(program.file_name().unwrap());
        std::fs::copy(program, &path).unwrap();
        path
    };
    let ours = install(test_support::built("terraform-provider-inferadb"));
    let theirs = install(test_support::program("terraform-provider-time"));
    let identity = Identity::generate();
    let mut our_starts = Vec::new();
    let mut their_starts = Vec::new();
    // Each round measures both, so that the load of the machine affects them equally.
    for _ in 0..ROUNDS {
        our_starts.push(plugin::start(&ours, &identity).await);
        their_starts.push(plugin::start(&theirs, &identity).await);
    }
    let time = median_time(&mut our_starts);
    let their_time = median_time(&mut their_starts);
    let ratio = time.as_secs_f64() / their_time.as_secs_f64();
    println!("\nStart a provider and read its schema over mutual TLS");
    println!(
        "  {:<46} {:>8.1} ms",
        "terraform-provider-time",
        their_time.as_secs_f64() * 1000.0
    );
    println!(
        "  {:<46} {:>8.1} ms",
        "terraform-provider-inferadb",
        time.as_secs_f64() * 1000.0
    );
    let is_fast = check(
        &format!("{ratio:.2} × terraform-provider-time (limit: {MAX_RATIO})"),
        ratio <= MAX_RATIO,
    );
    let is_small = our_starts
        .iter()
        .filter_map(|start| start.peak_memory)
        .max()
        .is_none_or(|memory| {
            check(
                &format!("{memory} kB of memory (limit: {MAX_MEMORY} kB)"),
                memory <= MAX_MEMORY,
            )
        });
    ExitCode::from(u8::from(!(is_fast && is_small)))
}

fn median_time(starts: &mut [Start]) -> Duration {
    starts.sort_by_key(|start| start.time);
    starts[starts.len() / 2].time
}

fn check(result: &str, is_met: bool) -> bool {
    println!("    {result}: {}", if is_met { "ok" } else { "FAILED" });
    is_met
}
