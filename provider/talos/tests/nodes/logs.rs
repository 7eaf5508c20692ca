//! Logs contain no secrets, even at the level `TRACE`.

use std::{
    io,
    sync::{Arc, Mutex},
};

use proto::talos::machine as wire;
use talos::client::{ApplyMode, Client};
use tracing_subscriber::fmt::MakeWriter;

use crate::{
    certificate_authority::CertificateAuthority,
    node::{FakeNode, GrpcResponse},
};

#[derive(Clone, Default)]
struct Log(Arc<Mutex<Vec<u8>>>);

impl io::Write for Log {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0.lock().unwrap().extend_from_slice(bytes);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl<'a> MakeWriter<'a> for Log {
    type Writer = Self;

    fn make_writer(&'a self) -> Self {
        self.clone()
    }
}

#[tokio::test]
async fn logs_contain_no_machine_config() {
    let log = Log::default();
    let subscriber = tracing_subscriber::fmt()
        .with_max_level(tracing::Level::TRACE)
        .with_writer(log.clone())
        .finish();
    let _guard = tracing::subscriber::set_default(subscriber);
    let ca = CertificateAuthority::new();
    let node = FakeNode::start(&ca, |_, _| {
        // The response of a dry run contains a diff with private keys.
        let diff = "+ key: topsecretvalue".to_owned();
        let message = wire::ApplyConfiguration {
            mode_details: diff,
            ..Default::default()
        };
        GrpcResponse::message(&wire::ApplyConfigurationResponse {
            messages: vec![message],
        })
    })
    .await;
    let client = Client::new(&node.address, &ca.identity()).unwrap();
    let config = "machine:\n    ca:\n        key: topsecretvalue\n";
    client
        .dry_run_configuration(config, ApplyMode::Staged)
        .await
        .unwrap();
    let log = String::from_utf8_lossy(&log.0.lock().unwrap()).into_owned();
    assert!(log.contains("TRACE"), "the log is empty");
    assert!(!log.contains("topsecretvalue"), "{log}");
}
