//! Loads moto and boto3 once for all tests of a run, which would otherwise spend seconds on that
//! each.
//!
//! Prints one line with the environment variables that tests need, as `NAME=VALUE NAME=VALUE`, and
//! runs until its standard input closes.

#![allow(
    clippy::print_stdout,
    clippy::print_stderr,
    reason = "the output of the program"
)]

use std::io;
use std::process::ExitCode;

#[tokio::main]
async fn main() -> ExitCode {
    match sandbox::python::share_servers().await {
        Ok(ports) => println!(
            "{}",
            ports
                .iter()
                .map(|(name, port)| format!("{name}={port} "))
                .collect::<String>()
        ),
        Err(error) => {
            eprintln!("error: {error}");
            return ExitCode::FAILURE;
        }
    }
    let _ = tokio::task::spawn_blocking(|| io::copy(&mut io::stdin(), &mut io::sink())).await;
    ExitCode::SUCCESS
}
