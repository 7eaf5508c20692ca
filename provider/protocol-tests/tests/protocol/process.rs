//! Tests of the provider's process: handshake, connections, signals, logs and shutdown.

use std::process::Stdio;

use protocol_tests::{Handshake, Identity, MAGIC_COOKIE, TIMEOUT, command_of, connect};
use serde_json::{Value as Json, json};
use tempfile::TempDir;
use tf_provider_protocol::health::HealthCheckRequest;
use tf_provider_protocol::health::health_check_response::ServingStatus;
use tf_provider_protocol::health::health_client::HealthClient;
use tf_provider_protocol::plugin::grpc_broker_client::GrpcBrokerClient;
use tf_provider_protocol::plugin::grpc_controller_client::GrpcControllerClient;
use tf_provider_protocol::plugin::grpc_stdio_client::GrpcStdioClient;
use tf_provider_protocol::plugin::{ConnInfo, Empty};
use tf_provider_protocol::tfplugin5;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, BufReader};
use tokio::net::UnixStream;
use tokio::process::Command;

use crate::client::{
    Client, NOTES, UNKNOWN, apply_request, command, encode, format_diagnostics, note,
};

async fn is_healthy(client: &Client) -> bool {
    let request = HealthCheckRequest {
        service: "plugin".into(),
    };
    let response = HealthClient::new(client.channel.clone())
        .check(request)
        .await;
    response.is_ok_and(|response| response.into_inner().status() == ServingStatus::Serving)
}

fn configure_request(directory: &str) -> tfplugin5::configure::Request {
    tfplugin5::configure::Request {
        config: Some(encode(&json!({ "directory": directory }))),
        ..Default::default()
    }
}

async fn signal(name: &str, pid: u32) {
    assert!(
        Command::new("kill")
            .args([name, &pid.to_string()])
            .status()
            .await
            .unwrap()
            .success()
    );
}

/// Waits until a process that is not our child has exited.
async fn wait_for_exit(pid: &str) {
    let stat = format!("/proc/{pid}/stat");
    let exited = async {
        // State `Z` is a zombie: it has exited, but its parent has not waited for it.
        while std::fs::read_to_string(&stat).is_ok_and(|stat| !stat.contains(") Z ")) {
            tokio::task::yield_now().await;
        }
    };
    tokio::time::timeout(TIMEOUT, exited)
        .await
        .expect("the provider keeps running");
}

#[tokio::test]
async fn prints_the_handshake_line() {
    let client = Client::start().await;
    let parts: Vec<&str> = client.handshake.line.split('|').collect();
    assert_eq!(parts[..3], ["1", "5", "unix"]);
    assert_eq!(parts[4], "grpc");
    assert_eq!(
        client.handshake.socket.parent(),
        Some(client.socket_directory.path())
    );
    // go-plugin ignores certificates that are shorter.
    assert!(parts[5].len() > 50 && !parts[5].contains('='));
    assert!(is_healthy(&client).await);
}

#[tokio::test]
async fn prints_instructions_if_a_user_starts_it() {
    let output = Command::new(NOTES)
        .env_remove(MAGIC_COOKIE.0)
        .output()
        .await
        .unwrap();
    assert_eq!(output.status.code(), Some(1));
    assert_eq!(output.stdout, [] as [u8; 0]);
    let text = String::from_utf8(output.stderr).unwrap();
    assert!(
        text.starts_with("This program is the Terraform provider `notes`."),
        "{text}"
    );
}

#[tokio::test]
async fn rejects_clients_with_other_certificates() {
    let client = Client::start().await;
    let other = Identity::generate();
    let is_accepted = match connect(&client.handshake, Some(&other)).await {
        // With TLS 1.3, the first request fails, not the handshake.
        Ok(channel) => HealthClient::new(channel)
            .check(HealthCheckRequest::default())
            .await
            .is_ok(),
        Err(_) => false,
    };
    assert!(!is_accepted);
    assert!(is_healthy(&client).await);
}

#[tokio::test]
async fn survives_connections_without_tls_handshake() {
    let client = Client::start().await;
    for _ in 0..3 {
        drop(UnixStream::connect(&client.handshake.socket).await.unwrap());
    }
    assert!(is_healthy(&client).await);
}

#[tokio::test]
async fn survives_the_end_of_a_second_connection() {
    let client = Client::start().await;
    let second = connect(&client.handshake, Some(&client.identity))
        .await
        .unwrap();
    HealthClient::new(second)
        .check(HealthCheckRequest::default())
        .await
        .unwrap();
    assert!(is_healthy(&client).await);
}

#[tokio::test]
async fn closes_streams_and_exits_on_shutdown() {
    let mut client = Client::start().await;
    let mut stdio = GrpcStdioClient::new(client.channel.clone())
        .stream_stdio(())
        .await
        .unwrap()
        .into_inner();
    let messages = tokio_stream::pending::<ConnInfo>();
    let mut broker = GrpcBrokerClient::new(client.channel.clone())
        .start_stream(messages)
        .await
        .unwrap()
        .into_inner();
    assert!(is_healthy(&client).await);

    GrpcControllerClient::new(client.channel.clone())
        .shutdown(Empty {})
        .await
        .unwrap();
    assert!(!matches!(
        tokio::time::timeout(TIMEOUT, stdio.message())
            .await
            .unwrap(),
        Ok(Some(_))
    ));
    assert!(!matches!(
        tokio::time::timeout(TIMEOUT, broker.message())
            .await
            .unwrap(),
        Ok(Some(_))
    ));
    assert_eq!(client.wait_for_exit().await.code(), Some(0));
    assert!(!client.handshake.socket.exists());
}

#[tokio::test]
async fn exits_during_an_apply_if_the_client_disconnects() {
    let mut client = Client::start_configured().await;
    let planned = client
        .plan(&Json::Null, &note(&json!({ "text": "hang" })), &[])
        .await;
    let mut other = client.provider.clone();
    let apply = tokio::spawn(async move {
        other
            .apply_resource_change(apply_request(&Json::Null, &planned))
            .await
            .is_ok()
    });
    while !client.directory.path().join("alpha").exists() {
        tokio::task::yield_now().await;
    }
    apply.abort();
    assert!(apply.await.is_err());
    let Client {
        channel,
        provider,
        mut child,
        ..
    } = client;
    drop((channel, provider));
    let status = tokio::time::timeout(TIMEOUT, child.wait())
        .await
        .expect("the provider keeps running")
        .unwrap();
    assert_eq!(status.code(), Some(0));
}

#[tokio::test]
async fn exits_if_its_parent_exits_while_a_connection_is_open() {
    let identity = Identity::generate();
    let socket_directory = TempDir::new().unwrap();
    let mut plain = command(&identity, socket_directory.path());
    // The shell is the provider's parent, and prints its process ID.
    let mut parent = Command::new("sh");
    parent.args(["-c", "\"$0\" & echo $!; wait"]).arg(NOTES);
    for (name, value) in plain.as_std_mut().get_envs() {
        match value {
            Some(value) => parent.env(name, value),
            None => parent.env_remove(name),
        };
    }
    let mut parent = parent
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .kill_on_drop(true)
        .spawn()
        .unwrap();
    let mut lines = BufReader::new(parent.stdout.take().unwrap()).lines();
    let first = lines.next_line().await.unwrap().unwrap();
    let second = lines.next_line().await.unwrap().unwrap();
    let (pid, line) = if first.contains('|') {
        (second, first)
    } else {
        (first, second)
    };
    let parts: Vec<&str> = line.split('|').collect();
    let handshake = Handshake {
        socket: parts[3].into(),
        certificate: parts[5].to_owned(),
        line: line.clone(),
    };
    let channel = connect(&handshake, Some(&identity)).await.unwrap();
    HealthClient::new(channel.clone())
        .check(HealthCheckRequest::default())
        .await
        .unwrap();

    parent.kill().await.unwrap();
    wait_for_exit(&pid).await;
    drop(channel);
}

#[tokio::test]
async fn ignores_sigint() {
    let client = Client::start().await;
    for _ in 0..3 {
        signal("-INT", client.child.id().unwrap()).await;
    }
    assert!(is_healthy(&client).await);
}

#[tokio::test]
async fn exits_and_removes_the_socket_on_sigterm() {
    let mut client = Client::start().await;
    signal("-TERM", client.child.id().unwrap()).await;
    assert_eq!(client.wait_for_exit().await.code(), Some(0));
    assert!(!client.handshake.socket.exists());
}

#[tokio::test]
async fn debug_mode_works_without_tls_and_survives_interrupts_and_disconnects() {
    let mut child = Command::new(NOTES)
        .arg("--debug=example.com/test/notes")
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .kill_on_drop(true)
        .spawn()
        .unwrap();
    let mut lines = BufReader::new(child.stdout.take().unwrap()).lines();
    let line = lines.next_line().await.unwrap().unwrap();
    let config = line
        .strip_circumfix("TF_REATTACH_PROVIDERS='", '\'')
        .unwrap();
    let config: Json = serde_json::from_str(config).unwrap();
    let config = &config["example.com/test/notes"];
    assert_eq!(
        (
            &config["Protocol"],
            &config["ProtocolVersion"],
            &config["Test"]
        ),
        (&json!("grpc"), &json!(5), &json!(true))
    );
    assert_eq!(config["Pid"], child.id().unwrap());

    let handshake = Handshake {
        socket: config["Addr"]["String"].as_str().unwrap().into(),
        certificate: String::new(),
        line,
    };
    // Two Terraform commands, each of which is interrupted.
    for _ in 0..2 {
        let channel = connect(&handshake, None).await.unwrap();
        let mut provider = tfplugin5::provider_client::ProviderClient::new(channel);
        let response = provider
            .configure(configure_request("/tmp"))
            .await
            .unwrap()
            .into_inner();
        assert_eq!(format_diagnostics(&response.diagnostics), "");
        provider.stop(tfplugin5::stop::Request {}).await.unwrap();
    }
    signal("-INT", child.id().unwrap()).await;
    assert!(
        tokio::time::timeout(TIMEOUT, child.wait())
            .await
            .unwrap()
            .unwrap()
            .success()
    );
}

#[tokio::test]
async fn logs_in_the_format_of_hclog() {
    let mut client = Client::start_with(|command| {
        command
            .env("TF_LOG_PROVIDER", "INFO")
            .stderr(Stdio::piped());
    })
    .await;
    client.configure().await;
    let planned = client
        .plan(&Json::Null, &note(&json!({ "text": "panic" })), &[])
        .await;
    client.apply(&Json::Null, &planned).await;
    GrpcControllerClient::new(client.channel.clone())
        .shutdown(Empty {})
        .await
        .unwrap();
    let mut text = String::new();
    client
        .child
        .stderr
        .take()
        .unwrap()
        .read_to_string(&mut text)
        .await
        .unwrap();
    let lines: Vec<Json> = text
        .lines()
        .map(|line| serde_json::from_str(line).expect(line))
        .collect();
    let configured = lines
        .iter()
        .find(|line| line["@message"] == "configured")
        .unwrap();
    assert_eq!(
        (&configured["@level"], &configured["@module"]),
        (&json!("info"), &json!("notes"))
    );
    assert_eq!(configured["directory"], json!(client.directory.path()));
    assert!(lines.iter().any(|line| line["@level"] == "error"
        && line["@message"] == "the provider panicked: requested by the test"));
}

#[tokio::test]
async fn a_provider_can_refuse_an_unknown_setting() {
    let identity = Identity::generate();
    let socket_directory = TempDir::new().unwrap();
    let mut child = command_of(NOTES, &identity, socket_directory.path())
        .spawn()
        .unwrap();
    let handshake = Handshake::read(child.stdout.take().unwrap()).await;
    let mut provider = tfplugin5::provider_client::ProviderClient::new(
        connect(&handshake, Some(&identity)).await.unwrap(),
    );
    let response = provider
        .configure(configure_request(UNKNOWN))
        .await
        .unwrap()
        .into_inner();
    assert!(
        format_diagnostics(&response.diagnostics)
            .starts_with("error at directory: `directory` is not known until apply.")
    );
}
