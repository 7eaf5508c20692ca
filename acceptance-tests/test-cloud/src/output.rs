//! Keeps all output in a file, and the test running after its terminal is closed.

use std::fs::File;
use std::io::{self, Write as _};
use std::path::Path;
use std::process::Stdio;

use rustix::process::{Pid, Signal, kill_process};
use tokio::io::{AsyncBufReadExt as _, AsyncRead, BufReader};
use tokio::process::Command;
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::watch;

use crate::Result;

pub(crate) struct Output {
    log: File,
    /// Becomes true at Ctrl-C, at `kill`, and when the terminal is closed.
    stop: watch::Receiver<bool>,
}

impl Output {
    pub(crate) fn new(log: &Path) -> Result<Self> {
        let (sender, stop) = watch::channel(false);
        for kind in [
            SignalKind::interrupt(),
            SignalKind::terminate(),
            SignalKind::hangup(),
        ] {
            let (mut signals, sender) = (signal(kind)?, sender.clone());
            tokio::spawn(async move {
                while signals.recv().await.is_some() {
                    sender.send_replace(true);
                }
            });
        }
        let log = File::options().create(true).append(true).open(log)?;
        Ok(Self { log, stop })
    }

    pub(crate) fn is_stopped(&self) -> bool {
        *self.stop.borrow()
    }

    pub(crate) fn line(&self, text: &str) {
        // Neither a closed terminal nor a full disk may prevent the clean-up.
        let _ = writeln!(io::stdout(), "{text}");
        let _ = writeln!(&self.log, "{text}");
    }

    /// Runs a program outside of the terminal's process group, because Terraform would lose its
    /// state at a hangup. If `is_stoppable`, a signal lets it end as at Ctrl-C. The provider's
    /// timeouts limit the time.
    pub(crate) async fn run(&self, command: &mut Command, is_stoppable: bool) -> Result {
        let pipes = command
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped());
        let mut child = pipes.process_group(0).spawn()?;
        let pid = child.id().and_then(|id| Pid::from_raw(id.try_into().ok()?));
        let (stdout, stderr) = (child.stdout.take(), child.stderr.take());
        let forward_stop = async {
            let _ = self.stop.clone().wait_for(|is_stopped| *is_stopped).await;
            if let Some(pid) = pid.filter(|_| is_stoppable) {
                let _ = kill_process(pid, Signal::INT);
            }
            std::future::pending::<()>().await;
        };
        tokio::select! {
            _ = async { tokio::join!(self.copy(stdout), self.copy(stderr)) } => {}
            () = forward_stop => {}
        }
        let status = child.wait().await?;
        if status.success() {
            return Ok(());
        }
        let arguments: Vec<_> = command.as_std().get_args().collect();
        let arguments = arguments.join(" ".as_ref());
        Err(format!(
            "`{}` ended with {status}. Its output is above.",
            arguments.display()
        )
        .into())
    }

    async fn copy(&self, pipe: Option<impl AsyncRead + Unpin>) {
        let Some(pipe) = pipe else { return };
        let mut lines = BufReader::new(pipe).split(b'\n');
        while let Ok(Some(line)) = lines.next_segment().await {
            self.line(&String::from_utf8_lossy(&line));
        }
    }
}
