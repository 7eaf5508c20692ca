//! Runs a program on a pseudo-terminal, with `script`.

use std::ffi::OsStr;
use std::process::Command;

/// Returns a command that runs these words on a terminal. None of them may contain `'`.
pub fn on_terminal<'a>(words: impl IntoIterator<Item = &'a OsStr>) -> Command {
    let quoted = words.into_iter().map(|it| format!("'{}' ", it.display()));
    let line: String = quoted.collect();
    let mut script = Command::new("script");
    if cfg!(target_os = "linux") {
        script.args(["-qec", &line, "/dev/null"]);
    } else {
        script.args(["-q", "/dev/null", "sh", "-c", &line]);
    }
    script
}
