//! The WebSocket of a program in a pod.
//!
//! kube's own reader first pings after 60 seconds. That is when DigitalOcean's load balancers close
//! an idle connection, and programs such as `fdbbackup describe` are silent for longer.

use std::time::Duration;

use futures_util::{Sink, SinkExt as _, Stream, StreamExt as _};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Status;
use tokio::time::timeout;
use tungstenite::{Bytes, Message};

const MAX_SILENCE: Duration = Duration::from_secs(10);
const MAX_BYTES: usize = 64 << 20;

// The first byte of a message: k8s.io/apimachinery/pkg/util/remotecommand/constants.go
const OUTPUT: u8 = 1;
const MESSAGES: u8 = 2;
const STATUS: u8 = 3;

/// A program that has ended.
pub(super) struct Finished {
    pub(super) code: i32,
    pub(super) output: String,
    pub(super) messages: String,
}

/// Why the result of a program is unknown.
pub(super) enum Interruption {
    Lost,
    TooMuchOutput,
}

pub(super) async fn read(
    mut socket: impl Stream<Item = tungstenite::Result<Message>> + Sink<Message> + Unpin,
) -> Result<Finished, Interruption> {
    let mut output = Vec::new();
    let mut messages = Vec::new();
    while output.len() + messages.len() <= MAX_BYTES {
        let bytes = match timeout(MAX_SILENCE, socket.next()).await {
            Ok(Some(Ok(Message::Binary(bytes)))) => bytes,
            Ok(Some(Ok(_))) => continue,
            Ok(None | Some(Err(_))) => return Err(Interruption::Lost),
            Err(_) => {
                // If this fails, the status may still be on its way.
                let _ = socket.send(Message::Ping(Bytes::new())).await;
                continue;
            }
        };
        match bytes.split_first() {
            Some((&OUTPUT, data)) => output.extend_from_slice(data),
            Some((&MESSAGES, data)) => messages.extend_from_slice(data),
            Some((&STATUS, data)) if !data.is_empty() => {
                return Ok(Finished {
                    code: exit_code(data).ok_or(Interruption::Lost)?,
                    output: String::from_utf8_lossy(&output).into_owned(),
                    messages: String::from_utf8_lossy(&messages).into_owned(),
                });
            }
            _ => {}
        }
    }
    Err(Interruption::TooMuchOutput)
}

fn exit_code(status: &[u8]) -> Option<i32> {
    let status: Status = serde_json::from_slice(status).ok()?;
    if status.status? == "Success" {
        return Some(0);
    }
    let cause = status.details?.causes?.into_iter().next()?;
    cause.message?.parse().ok().filter(|code| *code != 0)
}
