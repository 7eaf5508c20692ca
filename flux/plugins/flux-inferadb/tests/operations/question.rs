//! Questions that the plugin only asks on a terminal.

use std::io::{Read as _, Write as _};
use std::process::{Child, Command, Stdio};

use test_support::on_terminal;

use crate::workspace::Run;

/// A command that waits for its approval.
pub(crate) struct Question(Child);

impl Question {
    /// Runs a command on a terminal, until it asks.
    pub(crate) fn of(plugin: &Command) -> Self {
        let words = [plugin.get_program()].into_iter().chain(plugin.get_args());
        let mut child = on_terminal(words)
            .current_dir(plugin.get_current_dir().unwrap())
            .env_clear()
            .envs(
                plugin
                    .get_envs()
                    .filter_map(|(name, value)| Some((name, value?))),
            )
            .env("TERM", "dumb")
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        let mut shown = String::new();
        while !shown.contains("[y/N]") {
            let mut bytes = [0; 4096];
            let length = child.stdout.as_mut().unwrap().read(&mut bytes).unwrap();
            assert!(length > 0, "it has not asked: {shown}");
            shown += &String::from_utf8_lossy(&bytes[..length]);
        }
        println!("{shown}");
        Self(child)
    }

    pub(crate) fn answer(mut self) -> Run {
        let mut input = self.0.stdin.take().unwrap();
        writeln!(input, "y").unwrap();
        let output = self.0.wait_with_output().unwrap();
        let stdout = String::from_utf8_lossy(&output.stdout).into_owned();
        println!("{stdout}");
        Run {
            code: output.status.code().unwrap(),
            stdout,
            stderr: String::new(),
        }
    }
}
