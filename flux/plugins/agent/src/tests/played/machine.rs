//! A container whose time only passes when a test says so, or when the agent sleeps.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use anyhow::{Result, bail};
use async_trait::async_trait;
use tokio::sync::{mpsc, oneshot};

use crate::context::host::Host;

/// What a program does.
pub(crate) enum Program {
    Prints(String),
    Exits(u8),
    Runs,
}

type Programs = Arc<dyn Fn(&str) -> Program + Send + Sync>;

pub(crate) struct State {
    pub(crate) now: Duration,
    uptime: Duration,
    variables: BTreeMap<String, String>,
    log: Vec<String>,
    /// All commands so far.
    pub(crate) commands: Vec<String>,
    /// The number of programs that run now.
    pub(crate) running: usize,
    programs: Programs,
    sleeps: Option<mpsc::UnboundedSender<oneshot::Sender<()>>>,
}

pub(crate) struct Machine(Mutex<State>);

impl Default for Machine {
    fn default() -> Self {
        Self(Mutex::new(State {
            // 2027-01-31T00:00:00Z
            now: Duration::from_hours(500_376),
            uptime: Duration::ZERO,
            variables: BTreeMap::new(),
            log: Vec::new(),
            commands: Vec::new(),
            running: 0,
            programs: Arc::new(|command| panic!("unexpected: {command}")),
            sleeps: None,
        }))
    }
}

impl Machine {
    pub(crate) fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap()
    }

    pub(crate) fn set(&self, variable: &str, value: impl Into<String>) {
        self.state()
            .variables
            .insert(variable.to_owned(), value.into());
    }

    pub(crate) fn play(&self, programs: impl Fn(&str) -> Program + Send + Sync + 'static) {
        self.state().programs = Arc::new(programs);
    }

    pub(crate) fn pass(&self, seconds: u64) {
        let mut state = self.state();
        state.now += Duration::from_secs(seconds);
        state.uptime += Duration::from_secs(seconds);
    }

    /// From now on, each sleep lasts until the test drops what it has received for it.
    pub(crate) fn hold_sleeps(&self) -> mpsc::UnboundedReceiver<oneshot::Sender<()>> {
        let (sender, receiver) = mpsc::unbounded_channel();
        self.state().sleeps = Some(sender);
        receiver
    }

    pub(crate) fn take_log(&self) -> String {
        std::mem::take(&mut self.state().log).join("\n")
    }

    async fn start(&self, command: &[&str]) -> (u8, String) {
        struct Running<'a>(&'a Machine);
        impl Drop for Running<'_> {
            fn drop(&mut self) {
                self.0.state().running -= 1;
            }
        }
        let command = command.join(" ");
        let programs = Arc::clone(&self.state().programs);
        self.state().commands.push(command.clone());
        match programs(&command) {
            Program::Prints(text) => (0, text),
            Program::Exits(code) => (code, String::new()),
            Program::Runs => {
                self.state().running += 1;
                let _running = Running(self);
                std::future::pending().await
            }
        }
    }
}

#[async_trait(?Send)]
impl Host for Machine {
    fn now(&self) -> Duration {
        self.state().now
    }

    fn uptime(&self) -> Duration {
        self.state().uptime
    }

    fn variable(&self, name: &str) -> Option<String> {
        let value = self.state().variables.get(name).cloned();
        value.filter(|value| !value.is_empty())
    }

    fn print(&self, line: &str) {
        assert!(!line.contains("secret-of-the-data"), "the secret is shown");
        self.state().log.push(line.to_owned());
    }

    async fn sleep(&self, duration: Duration) {
        let sleeps = self.state().sleeps.clone();
        if let Some(sleeps) = sleeps {
            let (sender, end) = oneshot::channel();
            sleeps.send(sender).unwrap();
            let _ = end.await;
        } else {
            self.pass(duration.as_secs());
            tokio::task::yield_now().await;
        }
    }

    async fn output(&self, command: &[&str], _: Duration) -> Result<String> {
        match self.start(command).await {
            (0, output) => Ok(output),
            _ => bail!("`{}` has failed", command[0]),
        }
    }

    async fn run(&self, command: &[&str]) -> Result<u8> {
        Ok(self.start(command).await.0)
    }
}
