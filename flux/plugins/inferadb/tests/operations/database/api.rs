//! The protocol of the Kubernetes API, with `exec` over a WebSocket.

use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::{TcpListener, TcpStream};
use std::sync::Arc;

use serde_json::{Value, json};
use tungstenite::handshake::derive_accept_key;
use tungstenite::protocol::{Message, Role, WebSocket};

use super::cluster::Cluster;

/// Serves a cluster until the test ends, and returns its URL.
pub(super) fn serve(cluster: Arc<Cluster>) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    std::thread::spawn(move || {
        for stream in listener
            .incoming()
            .flatten()
            .filter(|_| cluster.is_reachable())
        {
            let cluster = Arc::clone(&cluster);
            std::thread::spawn(move || answer(&cluster, &stream));
        }
    });
    url
}

fn answer(cluster: &Cluster, mut stream: &TcpStream) -> Option<()> {
    let mut reader = BufReader::new(stream);
    let head: Vec<String> = reader
        .by_ref()
        .lines()
        .map_while(Result::ok)
        .take_while(|line| !line.is_empty())
        .collect();
    let header = |name: &str| {
        head.iter()
            .find_map(|line| line.strip_prefix(name)?.strip_prefix(": "))
    };
    let mut body = vec![0; header("content-length").map_or(0, |length| length.parse().unwrap())];
    reader.read_exact(&mut body).ok()?;
    let (method, target) = head
        .first()?
        .trim_end_matches(" HTTP/1.1")
        .split_once(' ')?;
    let (path, query) = target.split_once('?').unwrap_or((target, ""));
    let values = |name: &str| -> Vec<String> {
        form_urlencoded::parse(query.as_bytes())
            .filter(|(key, _)| key == name)
            .map(|(_, value)| value.into_owned())
            .collect()
    };
    let Some(pod) = path.strip_suffix("/exec") else {
        let body = serde_json::from_slice(&body).unwrap_or_default();
        let answer = if query.contains("limit=") {
            Some(
                json!({ "metadata": {}, "items": cluster.list(path, values("labelSelector").first().map(String::as_str)) }),
            )
        } else {
            cluster.request(method, path, &body)
        };
        let (status, body) =
            answer.map_or((404, String::new()), |answer| (200, answer.to_string()));
        return write!(
            stream,
            "HTTP/1.1 {status} \r\ncontent-length: {}\r\nconnection: close\r\n\r\n{body}",
            body.len()
        )
        .ok();
    };
    let key = derive_accept_key(header("sec-websocket-key")?.as_bytes());
    let upgrade =
        "connection: Upgrade\r\nupgrade: websocket\r\nsec-websocket-protocol: v5.channel.k8s.io";
    write!(
        stream,
        "HTTP/1.1 101 \r\n{upgrade}\r\nsec-websocket-accept: {key}\r\n\r\n"
    )
    .ok()?;
    let result = cluster.exec(
        pod.rsplit('/').next()?,
        &values("container")[0],
        &values("command"),
    );
    let status = match &result["code"] {
        code if code == 0 => json!({ "status": "Success" }),
        code => {
            json!({ "status": "Failure", "details": { "causes": [{ "reason": "ExitCode", "message": code.to_string() }] } })
        }
    };
    let mut socket = WebSocket::from_raw_socket(stream, Role::Server, None);
    for (channel, text) in (1..).zip([
        &result["stdout"],
        &result["stderr"],
        &Value::from(status.to_string()),
    ]) {
        socket
            .send(Message::binary(
                [&[channel], text.as_str()?.as_bytes()].concat(),
            ))
            .ok()?;
    }
    while socket.read().is_ok() {}
    Some(())
}
