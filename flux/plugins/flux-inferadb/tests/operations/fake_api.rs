//! The fake Kubernetes API server: lists, objects, logs, and `exec` over a WebSocket. A test
//! implements [`FakeApi`] for what its cluster has. `live` uses a real server instead.

use std::io;
use std::net::TcpStream;
use std::sync::Arc;
use std::time::Duration;

use serde_json::{Value, json};
use test_server::{Request, Response};
use tungstenite::handshake::derive_accept_key;
use tungstenite::protocol::{Message, Role, WebSocket};

/// Why a request does not reach the cluster's objects.
pub(crate) enum Refusal {
    /// The connection closes without a response.
    Unreachable,
    Status(u16, &'static str),
}

/// The content and the behavior of a cluster. For `None`, the server answers 404.
pub(crate) trait FakeApi: Send + Sync + 'static {
    /// Is called first for each request, with its bearer token.
    fn admit(&self, token: &str) -> Result<(), Refusal>;

    /// Reads, changes or deletes one object.
    fn request(&self, method: &str, path: &str, body: &Value) -> Option<Value>;

    /// Returns the objects that match a label selector.
    fn items(&self, _path: &str, _selector: Option<&str>) -> Option<Vec<Value>> {
        None
    }

    /// Returns the log of any pod.
    fn log(&self) -> Option<String> {
        None
    }

    /// Returns the text of `/readyz?verbose` while a check fails.
    fn failing_checks(&self) -> Option<String> {
        None
    }

    /// Runs a program, and returns its `code`, `stdout` and `stderr`.
    fn exec(&self, pod: &str, _container: &str, command: &[String]) -> Value {
        panic!("{pod} cannot run {command:?}");
    }

    /// With a timeout, a program waits for a message of the client, and loses its connection if
    /// none arrives in time.
    fn idle_timeout(&self) -> Option<Duration> {
        None
    }
}

/// Serves a cluster until the test ends, and returns its URL.
pub(crate) fn serve(api: Arc<dyn FakeApi>) -> String {
    let address = test_server::serve(move |request| {
        let authorization = request.header("authorization").unwrap_or_default();
        match api.admit(authorization.strip_prefix("Bearer ").unwrap_or_default()) {
            Ok(()) => answer(&api, request).unwrap_or_else(|| failure(404, "Not Found")),
            Err(Refusal::Unreachable) => Response::disconnect(),
            Err(Refusal::Status(code, message)) => failure(code, message),
        }
    });
    format!("http://{address}")
}

fn failure(code: u16, message: &str) -> Response {
    let status = json!({ "status": "Failure", "message": message, "code": code });
    Response::json(code, &status)
}

fn answer(api: &Arc<dyn FakeApi>, request: &Request) -> Option<Response> {
    let (path, query) = request.path.split_once('?').unwrap_or((&request.path, ""));
    let values = |name: &str| -> Vec<String> {
        form_urlencoded::parse(query.as_bytes())
            .filter(|(key, _)| key == name)
            .map(|(_, value)| value.into_owned())
            .collect()
    };
    if let Some(pod) = path.strip_suffix("/exec") {
        let key = derive_accept_key(request.header("sec-websocket-key")?.as_bytes());
        let exec = Exec {
            api: Arc::clone(api),
            pod: pod.rsplit('/').next()?.to_owned(),
            container: values("container").pop()?,
            command: values("command"),
        };
        let run = move |stream| exec.run(&stream).map_err(io::Error::other);
        let response = Response::upgrade("websocket", run)
            .with_header("sec-websocket-protocol", "v5.channel.k8s.io")
            .with_header("sec-websocket-accept", &key);
        return Some(response);
    }
    if path.ends_with("/log") {
        return Some(Response::new(200, api.log()?));
    }
    if path == "/readyz"
        && let Some(checks) = api.failing_checks()
    {
        return Some(Response::new(500, checks));
    }
    // The plugin reads every list in pages.
    let body = if values("limit").is_empty() {
        api.request(&request.method, path, &request.json())?
    } else {
        let items = api.items(path, values("labelSelector").pop().as_deref())?;
        json!({ "metadata": {}, "items": items })
    };
    Some(Response::json(200, &body))
}

struct Exec {
    api: Arc<dyn FakeApi>,
    pod: String,
    container: String,
    command: Vec<String>,
}

impl Exec {
    fn run(&self, stream: &TcpStream) -> tungstenite::Result<()> {
        let mut socket = WebSocket::from_raw_socket(stream, Role::Server, None);
        if let Some(timeout) = self.api.idle_timeout() {
            stream.set_read_timeout(Some(timeout))?;
            socket.read()?;
        }
        let result = self.api.exec(&self.pod, &self.container, &self.command);
        let status = if result["code"] == 0 {
            json!({ "status": "Success" })
        } else {
            let cause = json!({ "reason": "ExitCode", "message": result["code"].to_string() });
            json!({ "status": "Failure", "details": { "causes": [cause] } })
        };
        let [stdout, stderr] = ["stdout", "stderr"].map(|name| result[name].as_str().unwrap());
        for (channel, text) in (1..).zip([stdout, stderr, &status.to_string()]) {
            socket.send(Message::binary([&[channel], text.as_bytes()].concat()))?;
        }
        while socket.read().is_ok() {}
        Ok(())
    }
}
