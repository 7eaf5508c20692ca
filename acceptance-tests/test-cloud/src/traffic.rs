//! A request through the ingress and between the pods of `pods.yaml`. Ready nodes prove neither.

use std::io;
use std::time::Duration;

use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;
use tokio::time::{Instant, sleep, timeout};

use crate::Result;
use crate::output::Output;

const TEXT: &str = "there and back";
const REQUEST_TIMEOUT: Duration = Duration::from_secs(20);
const PAUSE: Duration = Duration::from_secs(2);

/// Repeats the request until both pods have passed it on.
pub(crate) async fn check(ingress: &str, limit: Duration, output: &Output) -> Result {
    let started = Instant::now();
    let mut reported = String::new();
    loop {
        let response = timeout(REQUEST_TIMEOUT, request(ingress)).await;
        let problem = match response.unwrap_or_else(|elapsed| Err(elapsed.into())) {
            Ok(response) if response.contains(TEXT) => {
                output.line("A request has passed the ingress, and pods on two nodes.");
                return Ok(());
            }
            Ok(response) => match response.split_once("\r\n\r\n") {
                Some((_, body)) => format!(
                    "the ingress works, but its pod does not reach the pod on another node: {}",
                    body.trim_matches(['[', ']', ' ', '\n'])
                ),
                None => format!("the ingress at {ingress} closes the connection"),
            },
            Err(error) => format!("the ingress at {ingress} does not answer: {error}"),
        };
        if started.elapsed() > limit || output.is_stopped() {
            return Err(format!("{problem}.").into());
        }
        if problem != reported {
            output.line(&format!("Waiting: {problem}."));
            reported = problem;
        }
        sleep(PAUSE).await;
    }
}

async fn request(ingress: &str) -> io::Result<String> {
    let mut stream = TcpStream::connect((ingress, 80)).await?;
    // With version 1.0, the response has no chunks, and ends with the connection.
    let request = format!(
        "POST /echo HTTP/1.0\r\ncontent-length: {}\r\n\r\n{TEXT}",
        TEXT.len()
    );
    stream.write_all(request.as_bytes()).await?;
    let mut response = String::new();
    stream.take(4096).read_to_string(&mut response).await?;
    Ok(response)
}
