//! Runs programs whose output matters only if they fail.

use anyhow::{Result, ensure};
use xshell::Cmd;

/// Returns the standard output. If the program fails, the error has all of its output.
pub fn run_quietly(command: Cmd<'_>) -> Result<String> {
    let name = command.to_string();
    let output = command.ignore_status().output()?;
    let [stdout, stderr] =
        [&output.stdout, &output.stderr].map(|bytes| String::from_utf8_lossy(bytes));
    ensure!(
        output.status.success(),
        "`{name}` failed:\n{}",
        format!("{stdout}{stderr}").trim_end()
    );
    Ok(stdout.into_owned())
}
