//! Connections that end when they are idle.

use std::io;
use std::time::Duration;

use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, split};
use tokio::sync::Notify;
use tokio::time::timeout;

/// Copies in both directions, until both have ended or neither has had data for `limit`.
pub(super) async fn copy<S: AsyncRead + AsyncWrite>(client: S, server: S, limit: Duration) {
    let (from_client, to_client) = split(client);
    let (from_server, to_server) = split(server);
    let activity = Notify::new();
    let both = async {
        let upstream = pump(from_client, to_server, &activity);
        let downstream = pump(from_server, to_client, &activity);
        tokio::try_join!(upstream, downstream)
    };
    let idle = async { while timeout(limit, activity.notified()).await.is_ok() {} };
    tokio::select! {
        _ = both => {}
        () = idle => {}
    }
}

async fn pump(
    mut from: impl AsyncRead + Unpin,
    mut to: impl AsyncWrite + Unpin,
    activity: &Notify,
) -> io::Result<()> {
    let mut buffer = vec![0; 16 << 10];
    loop {
        let length = from.read(&mut buffer).await?;
        if length == 0 {
            return to.shutdown().await;
        }
        activity.notify_one();
        to.write_all(&buffer[..length]).await?;
    }
}

#[cfg(test)]
mod tests {
    use tokio::io::duplex;

    use super::*;

    #[tokio::test]
    async fn closes_a_connection_that_both_sides_keep_open() {
        let (mut client, front) = duplex(64);
        let (back, mut server) = duplex(64);
        client.write_all(b"ping").await.unwrap();
        let copied = copy(front, back, Duration::from_millis(50));
        timeout(Duration::from_mins(1), copied).await.unwrap();
        assert_eq!(server.read_to_end(&mut Vec::new()).await.unwrap(), 4);
    }
}
