//! A running shell command whose output a test follows.

use std::process::Stdio;
use std::time::Duration;

use rustix::process::{Pid, Signal, kill_process, kill_process_group};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::process::{Child, Command};

/// How long a command may print nothing. The machine may be busy.
const LIMIT: Duration = Duration::from_mins(20);

/// Dropping it kills the command with its children.
pub(super) struct Session {
    child: Child,
    group: Pid,
    /// Standard output and standard error.
    output: Vec<u8>,
    /// How much of it `wait_for` has passed.
    position: usize,
}

/// A command that has ended.
pub(super) struct Ended {
    pub(super) code: Option<i32>,
    pub(super) output: String,
}

impl Session {
    pub(super) fn start(mut command: Command) -> Self {
        let child = command
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .process_group(0)
            .spawn()
            .unwrap();
        let group = Pid::from_raw(child.id().unwrap().try_into().unwrap()).unwrap();
        Self {
            child,
            group,
            output: Vec::new(),
            position: 0,
        }
    }

    pub(super) fn output(&self) -> String {
        String::from_utf8_lossy(&self.output).into_owned()
    }

    /// Returns `false` at the end of the output.
    async fn read(&mut self) -> bool {
        let start = self.output.len();
        let read = tokio::time::timeout(
            LIMIT,
            self.child
                .stdout
                .as_mut()
                .unwrap()
                .read_buf(&mut self.output),
        )
        .await;
        // Shown if the test fails.
        let _ = std::io::Write::write_all(&mut std::io::stderr(), &self.output[start..]);
        read.expect("the command hangs").unwrap() > 0
    }

    /// Waits until the command prints a text.
    pub(super) async fn wait_for(&mut self, text: &str) {
        loop {
            if let Some(index) = self.output[self.position..]
                .windows(text.len())
                .position(|window| window == text.as_bytes())
            {
                self.position += index + text.len();
                return;
            }
            assert!(
                self.read().await,
                "the command has ended without printing {text:?}:\n{}",
                self.output()
            );
        }
    }

    /// Types an answer once a question is printed.
    pub(super) async fn answer(&mut self, question: &str, answer: &str) {
        self.wait_for(question).await;
        self.child
            .stdin
            .as_mut()
            .unwrap()
            .write_all(format!("{answer}\n").as_bytes())
            .await
            .unwrap();
    }

    /// Returns a function that kills the command and all programs that it has started, as a power
    /// failure does.
    pub(super) fn killer(&self) -> impl Fn() + Send + use<> {
        let group = self.group;
        move || kill_process_group(group, Signal::KILL).unwrap()
    }

    /// Kills only the command, and lets Terraform run on until the session is dropped.
    pub(super) fn kill_parent(&self) {
        kill_process(self.group, Signal::KILL).unwrap();
    }

    pub(super) async fn finish(&mut self) -> Ended {
        while self.read().await {}
        Ended {
            code: self.child.wait().await.unwrap().code(),
            output: self.output(),
        }
    }
}

impl Drop for Session {
    fn drop(&mut self) {
        let _ = kill_process_group(self.group, Signal::KILL);
    }
}

impl Ended {
    #[track_caller]
    pub(super) fn succeeds(self) -> String {
        assert_eq!(self.code, Some(0), "{}", self.output);
        self.output
    }
}
