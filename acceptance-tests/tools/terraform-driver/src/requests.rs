//! Asks the provider's binary as the Flux plugin does.

use std::io;
use std::process::Stdio;

use provider_requests::{ARGUMENTS, Request};
use tokio::io::AsyncWriteExt as _;
use tokio::process::Command;

/// Returns the answer to a request. `provider` has the program and its environment.
pub async fn ask_provider<R: Request>(
    mut provider: Command,
    target: R::Target,
    request: R,
) -> io::Result<R::Answer> {
    let input = request.to(target).encode()?;
    let mut child = provider
        .args(ARGUMENTS)
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .kill_on_drop(true)
        .spawn()?;
    if let Some(mut pipe) = child.stdin.take() {
        pipe.write_all(input.as_bytes()).await?;
    }
    let output = child.wait_with_output().await?;
    let failure = match R::read_reply(&String::from_utf8_lossy(&output.stdout)) {
        Some(Ok(answer)) => return Ok(answer),
        Some(Err(problems)) => problems
            .iter()
            .map(|problem| format!("{}\n{}\n", problem.summary, problem.detail))
            .collect(),
        None => format!("the provider ended with {} and no reply", output.status),
    };
    Err(io::Error::other(failure))
}
