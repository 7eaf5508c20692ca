//! Child processes that never outlive the test.

use std::fs::File;
use std::path::Path;
use std::process::{Child, Command, Stdio};

/// A process that stops when this is dropped, or when the test process ends, which closes its
/// standard input.
pub struct Process(Child);

impl Process {
    /// Starts a program with only its own variables and `PATH`.
    pub fn spawn(program: &Command, log: &Path) -> Self {
        const STOP_AT_END_OF_INPUT: &str = r#"exec 3<&0; "$@" 3<&- & child=$!; { read -r _ <&3; kill -KILL "$child"; } & wait "$child""#;
        let log = File::create(log).unwrap();
        let mut shell = Command::new("sh");
        shell
            .args(["-c", STOP_AT_END_OF_INPUT, "sh"])
            .arg(program.get_program())
            .args(program.get_args());
        shell
            .env_clear()
            .envs(
                program
                    .get_envs()
                    .filter_map(|(name, value)| Some((name, value?))),
            )
            .env("PATH", std::env::var_os("PATH").unwrap());
        Process(
            shell
                .stdin(Stdio::piped())
                .stdout(log.try_clone().unwrap())
                .stderr(log)
                .spawn()
                .unwrap(),
        )
    }

    pub(crate) fn has_exited(&mut self) -> bool {
        self.0.try_wait().unwrap().is_some()
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        drop(self.0.stdin.take());
        let _ = self.0.wait();
    }
}
