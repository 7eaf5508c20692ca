//! The stand-in as pods. One pod is the store, and has all data in memory. Those of engine and
//! control forward to it, so that replicas and versions share their data, as with a database.

use std::io::{self, Read as _, Write as _};
use std::net::{TcpListener, TcpStream};
use std::str::FromStr;
use std::sync::Mutex;
use std::time::Duration;
use std::{env, fs, thread};

use test_server::{Request, Response};

use crate::control::Control;
use crate::engine::Engine;
use crate::{error, grpc};

const STORE: &str = "stand-in-store:8080";
const SWITCH_FILE: &str = "/tmp/stand-in-behavior";
const PAGE: &str = "This is a stand-in for InferaDB's dashboard. Do not give it real data.\n";
/// The interval of the engine's comments in an idle stream (axum's `KeepAlive`).
const KEEP_ALIVE: Duration = Duration::from_secs(15);

/// What a pod does with requests. Only `Unready` fails a probe.
#[derive(Clone, Copy, PartialEq)]
enum Behavior {
    Serve,
    Fail,
    Hang,
    Slow,
    Refuse,
    Throttle,
    Unverified,
    Unready,
}

impl FromStr for Behavior {
    type Err = io::Error;

    fn from_str(name: &str) -> io::Result<Self> {
        match name {
            "serve" => Ok(Self::Serve),
            "fail" => Ok(Self::Fail),
            "hang" => Ok(Self::Hang),
            "slow" => Ok(Self::Slow),
            "refuse" => Ok(Self::Refuse),
            "throttle" => Ok(Self::Throttle),
            "unverified" => Ok(Self::Unverified),
            "unready" => Ok(Self::Unready),
            _ => Err(io::Error::other(format!(
                "`{name}` is not a behavior. Use serve, fail, hang, slow, refuse, throttle, \
                 unverified or unready."
            ))),
        }
    }
}

/// Changes the behavior of the service that runs in this container.
pub fn switch(behavior: &str) -> io::Result<()> {
    behavior.parse::<Behavior>()?;
    let new = format!("{SWITCH_FILE}.new");
    fs::write(&new, behavior)?;
    fs::rename(new, SWITCH_FILE)
}

/// Runs the store.
pub fn store() -> io::Result<()> {
    let data = Mutex::new((Control::default(), Engine::default()));
    test_server::run(&TcpListener::bind("0.0.0.0:8080")?, |request| {
        let (control, engine) = &mut *data.lock().unwrap();
        if let Some(path) = request.path.strip_prefix("/control/v1/") {
            control.answer(path, request)
        } else if let Some(path) = request.path.strip_prefix("/access/v1/") {
            engine.answer(path, request, control, None)
        } else {
            error(404, "Not found")
        }
    });
    Ok(())
}

/// Runs the service whose variables the container has.
pub fn service() -> io::Result<()> {
    switch(env::var("STAND_IN_BEHAVIOR").as_deref().unwrap_or("serve"))?;
    let dashboard = env::var("PORT").ok().map(|port| format!("0.0.0.0:{port}"));
    let is_dashboard = dashboard.is_some();
    let listeners = env::vars()
        .filter(|(name, _)| name.ends_with("__LISTEN__HTTP") || name.ends_with("__LISTEN__MESH"))
        .map(|(_, address)| address)
        .chain(dashboard)
        .map(TcpListener::bind)
        .collect::<io::Result<Vec<_>>>()?;
    if listeners.is_empty() {
        return Err(io::Error::other(
            "no port is set. Set the variables in docs/deploy/images.md.",
        ));
    }
    if let Ok(address) = env::var("INFERADB__ENGINE__LISTEN__GRPC") {
        grpc::start(&address, listeners[0].local_addr()?.port())?;
    }
    // The gateway reports a connection that closes without an answer.
    let respond = |request: &Request| {
        answer(request, is_dashboard).unwrap_or_else(|_| Response::disconnect())
    };
    thread::scope(|scope| {
        for listener in &listeners {
            scope.spawn(move || test_server::run(listener, respond));
        }
    });
    Ok(())
}

fn answer(request: &Request, is_dashboard: bool) -> io::Result<Response> {
    let behavior: Behavior = fs::read_to_string(SWITCH_FILE)?.parse()?;
    if behavior == Behavior::Unready && request.path == "/readyz" {
        return Ok(Response::empty(503));
    }
    let is_kubelet = request
        .header("user-agent")
        .is_some_and(|agent| agent.starts_with("kube-probe/"));
    if is_kubelet || ["/readyz", "/metrics"].contains(&request.path.as_str()) {
        return Ok(Response::empty(200).with_header("content-type", "text/plain"));
    }
    match behavior {
        Behavior::Serve => {}
        Behavior::Slow => thread::sleep(Duration::from_millis(1200)),
        Behavior::Fail => return Ok(error(500, "The stand-in fails")),
        Behavior::Refuse => return Ok(Response::new(401, "Missing or invalid token")),
        Behavior::Throttle => return Ok(Response::new(429, "Too Many Requests!")),
        Behavior::Unverified => return Ok(Response::new(503, "Unable to verify vault")),
        Behavior::Unready => return Ok(error(503, "Not ready")),
        Behavior::Hang => return Ok(Response::take_over(hang)),
    }
    if is_dashboard {
        return Ok(Response::new(200, PAGE));
    }
    let response = ask_store(request)?;
    if request.path == "/access/v1/watch" && response.starts_with(b"HTTP/1.1 200") {
        Ok(Response::take_over(stream_events))
    } else {
        Ok(Response::raw(response))
    }
}

fn ask_store(request: &Request) -> io::Result<Vec<u8>> {
    let mut store = TcpStream::connect(STORE)?;
    store.set_read_timeout(Some(Duration::from_secs(10)))?;
    let mut head = Vec::new();
    write!(head, "{} {} HTTP/1.1\r\n", request.method, request.path)?;
    for name in ["authorization", "cookie"] {
        if let Some(value) = request.header(name) {
            write!(head, "{name}: {value}\r\n")?;
        }
    }
    write!(head, "content-length: {}\r\n\r\n", request.body.len())?;
    store.write_all(&[head.as_slice(), &request.body].concat())?;
    let mut response = Vec::new();
    store.read_to_end(&mut response)?;
    Ok(response)
}

/// Ends when the client has gone.
fn hang(mut client: TcpStream) -> io::Result<()> {
    io::copy(&mut client, &mut io::sink()).map(drop)
}

/// Ends when the client has gone.
fn stream_events(mut client: TcpStream) -> io::Result<()> {
    client.write_all(
        b"HTTP/1.1 200 \r\ncontent-type: text/event-stream\r\nconnection: close\r\n\r\n",
    )?;
    loop {
        client.write_all(b":\n\n")?;
        thread::sleep(KEEP_ALIVE);
    }
}
