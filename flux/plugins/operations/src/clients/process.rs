//! Runs other programs. Secrets reach them through standard input or the environment, because every
//! user can see arguments.

use std::collections::VecDeque;
use std::ffi::OsStr;
use std::path::Path;
use std::process::{ExitStatus, Stdio};
use std::time::Duration;

use inferadb_terminal::error::{Error, ErrorKind, Result};
use inferadb_terminal::process::{command_line, find_on_path};
use tokio::io::{AsyncBufReadExt as _, AsyncRead, AsyncWriteExt as _, BufReader};
use tokio::process::{Child, ChildStdin, Command};

use crate::output::duration::short;
use crate::output::excerpt;
use crate::output::secret::Secret;

const DEFAULT_TIMEOUT: Duration = Duration::from_mins(3);
/// How many of the last lines of standard error an error includes.
const ERROR_LINES: usize = 30;

/// A program with its arguments. It is killed at its timeout, or when its future is dropped.
#[must_use]
pub struct Program {
    command: Command,
    /// False for a name that is not on `PATH`.
    is_found: bool,
    input: Option<Secret>,
    timeout: Duration,
}

/// A line that a program has printed.
pub enum Line<'a> {
    /// A line of standard output.
    Output(&'a str),
    /// A line of standard error.
    Message(&'a str),
}

impl Program {
    /// Prepares a program, by its path or its name on `PATH`. The system's own search would also
    /// follow a relative entry of `PATH` into the repository.
    pub fn new(program: impl AsRef<OsStr>) -> Self {
        let program = Path::new(&program);
        let path = if program.parent() == Some(Path::new("")) {
            find_on_path(program)
        } else {
            Some(program.to_owned())
        };
        Self {
            command: Command::new(path.as_deref().unwrap_or(program)),
            is_found: path.is_some(),
            input: None,
            timeout: DEFAULT_TIMEOUT,
        }
    }

    /// Prepares a command of Git that fails instead of asking for a password.
    pub fn git(repository: &Path, command: &str) -> Self {
        Self::new("git")
            .arg(command)
            .current_dir(repository)
            .env("GIT_TERMINAL_PROMPT", "0")
    }

    /// Adds an argument.
    pub fn arg(mut self, argument: impl AsRef<OsStr>) -> Self {
        self.command.arg(argument);
        self
    }

    /// Adds arguments.
    pub fn args(mut self, arguments: impl IntoIterator<Item = impl AsRef<OsStr>>) -> Self {
        self.command.args(arguments);
        self
    }

    /// Sets an environment variable.
    pub fn env(mut self, name: impl AsRef<OsStr>, value: impl AsRef<OsStr>) -> Self {
        self.command.env(name, value);
        self
    }

    /// Sets the working directory.
    pub fn current_dir(mut self, folder: impl AsRef<Path>) -> Self {
        self.command.current_dir(folder);
        self
    }

    /// Sets the standard input. Defaults to none.
    pub fn input(self, input: Secret) -> Self {
        self.unconcealed_input(input.conceal())
    }

    /// Sets a standard input with names that the log must still show. The caller conceals the
    /// secrets in it.
    pub(crate) fn unconcealed_input(self, input: Secret) -> Self {
        Self {
            input: Some(input),
            ..self
        }
    }

    /// Sets the timeout. Defaults to 3 minutes.
    pub fn timeout(self, timeout: Duration) -> Self {
        Self { timeout, ..self }
    }

    /// Runs the program, and returns its standard output. An error never includes that.
    pub async fn output(mut self) -> Result<Secret> {
        let mut child = self.spawn()?;
        let input = write_input(child.stdin.take(), self.input.take());
        let output = self
            .finish(async { tokio::join!(input, child.wait_with_output()).1 })
            .await?;
        let messages = String::from_utf8_lossy(&output.stderr);
        let text = String::from_utf8(output.stdout).map(Secret::from);
        self.check(output.status, &messages)?;
        text.map_err(|_| Error::new(format!("the output of `{}` is not UTF-8", self.name())))
    }

    /// Runs the program, and passes on each line that it prints.
    pub async fn stream(mut self, on_line: impl FnMut(Line<'_>)) -> Result<()> {
        let mut child = self.spawn()?;
        let on_line = std::cell::RefCell::new(on_line);
        let mut messages = VecDeque::new();
        let input = write_input(child.stdin.take(), self.input.take());
        let output = read_lines(child.stdout.take(), |line| {
            on_line.borrow_mut()(Line::Output(line));
        });
        let errors = read_lines(child.stderr.take(), |line| {
            on_line.borrow_mut()(Line::Message(line));
            messages.push_back(line.to_owned());
            if messages.len() > ERROR_LINES {
                messages.pop_front();
            }
        });
        let status = self
            .finish(async { tokio::join!(input, output, errors, child.wait()).3 })
            .await?;
        self.check(status, &Vec::from(messages).join("\n"))
    }

    fn spawn(&mut self) -> Result<Child> {
        tracing::debug!("run {}", command_line(self.command.as_std()));
        let input = if self.input.is_some() {
            Stdio::piped()
        } else {
            Stdio::null()
        };
        let command = self
            .command
            .stdin(input)
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .kill_on_drop(true);
        let child = if self.is_found {
            command.spawn()
        } else {
            Err(std::io::Error::other("it is not on `PATH`"))
        };
        child.map_err(|error| {
            Error::new(format!(
                "cannot run `{}`: {error}",
                self.command.as_std().get_program().display()
            ))
            .next("Check that it is installed.")
        })
    }

    async fn finish<T>(&self, exit: impl Future<Output = std::io::Result<T>>) -> Result<T> {
        match tokio::time::timeout(self.timeout, exit).await {
            Ok(result) => {
                result.map_err(|error| Error::new(format!("cannot run `{}`: {error}", self.name())))
            }
            Err(_) => Err(Error::unreachable(format!(
                "`{}` did not finish within {}",
                self.name(),
                short(self.timeout)
            ))),
        }
    }

    fn check(&self, status: ExitStatus, messages: &str) -> Result<()> {
        tracing::debug!(
            "`{}` ended with {status}\n{}",
            self.name(),
            excerpt(messages)
        );
        if status.success() {
            return Ok(());
        }
        let lines: Vec<&str> = messages
            .lines()
            .filter(|line| !line.trim().is_empty())
            .collect();
        let last = lines
            .get(lines.len().saturating_sub(ERROR_LINES)..)
            .unwrap_or_default()
            .join("\n");
        let cause = if last.is_empty() {
            status.to_string()
        } else {
            last.trim_start_matches("error: ").to_owned()
        };
        Err(Error::new(format!("`{}` failed: {cause}", self.name()))
            .with_kind(status.code().map_or(ErrorKind::Other, ErrorKind::Exit))
            .with_answer(messages))
    }

    /// Returns the file name, with the subcommand if the first argument is one.
    fn name(&self) -> String {
        let command = self.command.as_std();
        let program = Path::new(command.get_program())
            .file_name()
            .unwrap_or_default()
            .display();
        match command
            .get_args()
            .next()
            .and_then(OsStr::to_str)
            .filter(|argument| !argument.starts_with('-'))
        {
            Some(subcommand) => format!("{program} {subcommand}"),
            None => program.to_string(),
        }
    }
}

/// Runs a function that reads files or the network, without stopping the progress display.
pub(crate) async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> Result<T> + Send + 'static,
) -> Result<T> {
    tokio::task::spawn_blocking(work)
        .await
        .map_err(|error| Error::new(format!("a task has failed: {error}")))?
}

async fn write_input(pipe: Option<ChildStdin>, input: Option<Secret>) {
    if let (Some(mut pipe), Some(input)) = (pipe, input) {
        // If the program does not read it, its exit code says why.
        let _ = pipe.write_all(input.expose().as_bytes()).await;
    }
}

async fn read_lines(pipe: Option<impl AsyncRead + Unpin>, mut on_line: impl FnMut(&str)) {
    let Some(pipe) = pipe else { return };
    let mut lines = BufReader::new(pipe).split(b'\n');
    while let Ok(Some(line)) = lines.next_segment().await {
        on_line(&String::from_utf8_lossy(&line));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn shell(script: &str) -> Program {
        Program::new("sh").args(["-c", script])
    }

    #[tokio::test]
    async fn errors_include_messages_but_no_output() {
        let error = shell("cat; echo 'error: denied' >&2; exit 1")
            .input("hunter2".to_owned().into())
            .output()
            .await
            .err()
            .unwrap();
        assert_eq!(error.to_string(), "`sh` failed: denied");
    }

    #[tokio::test]
    async fn passes_more_input_than_a_pipe_holds() {
        let input = "x".repeat(1 << 20);
        assert_eq!(
            shell("cat")
                .input(input.clone().into())
                .output()
                .await
                .unwrap()
                .expose(),
            input
        );
    }

    #[tokio::test]
    async fn streams_lines_until_the_timeout() {
        let mut lines = Vec::new();
        let program = shell("echo one; exec sleep 600").timeout(Duration::from_secs(2));
        let error = program
            .stream(|(Line::Output(line) | Line::Message(line))| lines.push(line.to_owned()))
            .await
            .unwrap_err();
        assert_eq!(
            (lines, error.to_string()),
            (
                vec!["one".to_owned()],
                "`sh` did not finish within 2s".to_owned()
            )
        );
    }
}
