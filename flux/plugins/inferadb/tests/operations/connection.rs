//! How commands reach a cluster: `--kubeconfig`, expiring credentials, and silent programs.

use std::io::{BufRead as _, BufReader, Write as _};
use std::net::{TcpListener, TcpStream};
use std::path::PathBuf;
use std::time::Duration;

use serde_json::{Value, json};
use tungstenite::handshake::derive_accept_key;
use tungstenite::protocol::{Message, Role, WebSocket};

use crate::workspace::{ADMIN_TOKEN, Workspace};

/// Any command that runs a program in a pod.
const COMMAND: &str = "backup now prod-nyc1 --dry-run";
/// What that program prints before it fails.
const REACHED: &str = "the program has run";

#[derive(Clone, Copy, PartialEq)]
enum Behavior {
    Normal,
    /// Each token is valid for one request.
    ExpiresTokens,
    RefusesTokens,
    /// The program is silent, behind a load balancer that closes idle connections.
    ClosesIdleConnections,
}

struct Api {
    name: &'static str,
    behavior: Behavior,
    token: String,
    /// What the provider issues.
    kubeconfig: PathBuf,
}

/// Adds a cluster, and returns its kubeconfig.
fn serve(workspace: &Workspace, name: &'static str, behavior: Behavior) -> Value {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    workspace.add_cluster(name, &[]);
    let kubeconfig = workspace.add_credentials(name, &url, "");
    let mut api = Api {
        name,
        behavior,
        token: ADMIN_TOKEN.to_owned(),
        kubeconfig: workspace.path(&format!("provider/{name}.kubeconfig")),
    };
    std::thread::spawn(move || {
        for stream in listener.incoming().flatten() {
            api.answer(&stream);
        }
    });
    serde_json::from_str(&kubeconfig).unwrap()
}

impl Api {
    fn answer(&mut self, mut stream: &TcpStream) -> Option<()> {
        let lines = BufReader::new(stream).lines().map_while(Result::ok);
        let head: Vec<String> = lines.take_while(|line| !line.is_empty()).collect();
        let header = |start: &str| head.iter().find_map(|line| line.strip_prefix(start));
        if self.behavior == Behavior::RefusesTokens
            || header("authorization: Bearer ")? != self.token
        {
            let status = json!({ "status": "Failure", "message": "Unauthorized", "code": 401 });
            return write!(stream, "HTTP/1.0 401 \r\n\r\n{status}").ok();
        }
        if self.behavior == Behavior::ExpiresTokens {
            let next = format!("{}x", self.token);
            let kubeconfig = std::fs::read_to_string(&self.kubeconfig).ok()?;
            std::fs::write(&self.kubeconfig, kubeconfig.replace(&self.token, &next)).ok()?;
            self.token = next;
        }
        if let Some(key) = header("sec-websocket-key: ") {
            return self.run_program(stream, key);
        }
        let body = if head[0].contains("/pods?") {
            let container = json!({ "name": "foundationdb", "state": { "running": {} } });
            let pod = json!({ "metadata": { "name": "a" }, "status": { "containerStatuses": [container] } });
            json!({ "metadata": {}, "items": [pod] })
        } else {
            json!({ "data": { "CLUSTER_NAME": self.name, "DATABASE_ROLE": "active" } })
        };
        write!(stream, "HTTP/1.0 200 \r\n\r\n{body}").ok()
    }

    fn run_program(&self, mut stream: &TcpStream, key: &str) -> Option<()> {
        write!(
            stream,
            "HTTP/1.1 101 \r\nconnection: Upgrade\r\nupgrade: websocket\r\n\
             sec-websocket-protocol: v5.channel.k8s.io\r\nsec-websocket-accept: {}\r\n\r\n",
            derive_accept_key(key.as_bytes())
        )
        .ok()?;
        let mut socket = WebSocket::from_raw_socket(stream, Role::Server, None);
        if self.behavior == Behavior::ClosesIdleConnections {
            // DigitalOcean's load balancers allow 60 seconds.
            stream
                .set_read_timeout(Some(Duration::from_secs(50)))
                .ok()?;
            socket.read().ok()?;
        }
        let cause = json!({ "reason": "ExitCode", "message": "1" });
        let status = json!({ "status": "Failure", "details": { "causes": [cause] } });
        for message in [
            format!("\x02{REACHED} in {}", self.name),
            format!("\x03{status}"),
        ] {
            socket.send(Message::binary(message)).ok()?;
        }
        while socket.read().is_ok() {}
        Some(())
    }
}

#[test]
fn renews_credentials_whenever_they_expire() {
    let workspace = Workspace::new();
    serve(&workspace, "prod-nyc1", Behavior::ExpiresTokens);
    workspace.run(COMMAND).says(REACHED);
    workspace
        .run(&format!(
            "{COMMAND} --kubeconfig prod-nyc1=provider/prod-nyc1.kubeconfig"
        ))
        .says(REACHED);
    let transcripts = workspace.transcripts();
    for text in [
        "prod-nyc1: GET /version -> 200",
        "a/foundationdb: run ",
        "ended with 1",
    ] {
        assert!(transcripts.contains(text), "{text}: {transcripts}");
    }
    assert!(!transcripts.contains(ADMIN_TOKEN));
}

#[test]
fn renews_refused_credentials_only_once() {
    let workspace = Workspace::new();
    serve(&workspace, "prod-nyc1", Behavior::RefusesTokens);
    workspace.run(COMMAND).exits(2).says("answered 401");
    assert_eq!(workspace.read("provider/calls").lines().count(), 2);
}

#[test]
fn keeps_the_connection_of_a_silent_program_busy() {
    let workspace = Workspace::new();
    serve(&workspace, "prod-nyc1", Behavior::ClosesIdleConnections);
    workspace.run(COMMAND).says(REACHED);
}

#[test]
fn kubeconfigs_replace_the_cloud_and_must_lead_to_their_clusters() {
    let workspace = Workspace::new();
    for name in ["prod-nyc1", "prod-sfo1"] {
        let mut kubeconfig = serve(&workspace, name, Behavior::Normal);
        workspace.write(&format!("{name}.unnamed"), &kubeconfig.to_string());
        // The current context would log in to the cloud.
        let exec = json!({ "apiVersion": "client.authentication.k8s.io/v1", "command": "false" });
        kubeconfig["users"]
            .as_array_mut()
            .unwrap()
            .push(json!({ "name": "cloud", "user": { "exec": exec } }));
        kubeconfig["contexts"] = json!([
            { "name": format!("admin@{name}"), "context": { "cluster": "a", "user": "cloud" } },
            { "name": format!("inferadb:break-glass@{name}"), "context": { "cluster": "a", "user": "a" } },
        ]);
        kubeconfig["current-context"] = json!(format!("admin@{name}"));
        workspace.write(name, &kubeconfig.to_string());
    }
    workspace.write("broken", &format!("users: {ADMIN_TOKEN}"));
    workspace.shell("rm provider/run");
    let reached = format!("{REACHED} in prod-nyc1");
    for (files, message) in [
        ("prod-sfo1 --kubeconfig prod-nyc1", reached.as_str()),
        ("prod-nyc1=prod-nyc1.unnamed", &reached),
        (
            "prod-nyc1=prod-sfo1.unnamed",
            "leads to prod-sfo1, not to prod-nyc1",
        ),
        ("prod-nyc1.unnamed", "pass `--kubeconfig CLUSTER=FILE`"),
        ("broken", "it is not a kubeconfig"),
        ("absent", "cannot read `absent`"),
    ] {
        workspace
            .run(&format!("{COMMAND} --kubeconfig {files}"))
            .says(message);
    }
}
