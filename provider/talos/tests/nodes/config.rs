//! Applying machine configs to running nodes. Whether a node needs a config or a reboot is decided
//! and tested in `provider/resources/src/cluster/observe`.

use std::sync::{Arc, Mutex};

use prost::Message;
use proto::{
    cosi::resource::{GetRequest, GetResponse, Resource, Spec},
    talos::{
        common::Data,
        machine::{self as wire, apply_configuration_request::Mode},
    },
};
use talos::lifecycle::{Error, Operation};
use tokio::sync::Notify;
use tonic::Code;

use crate::{
    certificate_authority::CertificateAuthority,
    ignore_progress,
    node::{FakeNode, GrpcResponse},
    node_operation,
};

const OLD: &str = "machine:\n    sysctls: {}\n";
const NEW: &str = "machine:\n    sysctls:\n        vm.max_map_count: \"262144\"\n";

/// The state of a node.
#[derive(Default)]
struct Machine {
    running: String,
    staged: Option<String>,
    boots: usize,
    /// The configs that it was sent other than for a dry run, valid or not.
    applied: usize,
    /// Notifies the test at this call, so that it interrupts the procedure.
    interrupt: Option<(usize, Arc<Notify>)>,
}

impl Machine {
    fn respond(&mut self, method: &str, request: &[u8]) -> GrpcResponse {
        if let Some((left, _)) = &mut self.interrupt {
            *left -= 1;
        }
        if let Some((0, notify)) = &self.interrupt {
            notify.notify_one();
            self.interrupt = None;
        }
        match method {
            "Get" => self.get(&GetRequest::decode(request).unwrap().id),
            "Read" => GrpcResponse::message(&Data {
                bytes: format!("boot-{}\n", self.boots).into_bytes(),
                ..Default::default()
            }),
            "ApplyConfiguration" => {
                self.apply(&wire::ApplyConfigurationRequest::decode(request).unwrap())
            }
            "Reboot" => {
                self.boots += 1;
                self.running = self.staged.take().unwrap_or_else(|| self.running.clone());
                GrpcResponse::message(&wire::RebootResponse {
                    messages: vec![wire::Reboot::default()],
                })
            }
            _ => GrpcResponse::error(Code::Unimplemented, method),
        }
    }

    fn get(&self, id: &str) -> GrpcResponse {
        let yaml = match id {
            "v1alpha1" => self.running.clone(),
            "machine" => {
                "stage: running\nstatus:\n    ready: true\n    unmetConditions: []\n".to_owned()
            }
            _ => return GrpcResponse::error(Code::NotFound, id),
        };
        let spec = Some(Spec {
            yaml_spec: yaml,
            ..Default::default()
        });
        GrpcResponse::message(&GetResponse {
            resource: Some(Resource {
                spec,
                ..Default::default()
            }),
        })
    }

    fn apply(&mut self, request: &wire::ApplyConfigurationRequest) -> GrpcResponse {
        let config = String::from_utf8(request.data.clone()).unwrap();
        self.applied += usize::from(!request.dry_run);
        if config.contains("nonsense") {
            return GrpcResponse::error(
                Code::InvalidArgument,
                "unknown keys found during decoding:\nmachine:\n    nonsense: true\n",
            );
        }
        if !request.dry_run {
            match request.mode() {
                Mode::NoReboot => self.running = config,
                Mode::Staged => self.staged = Some(config),
                mode => panic!("not every Talos version has the mode {mode:?}"),
            }
        }
        GrpcResponse::message(&wire::ApplyConfigurationResponse {
            messages: vec![wire::ApplyConfiguration::default()],
        })
    }
}

async fn start_node(ca: &CertificateAuthority) -> (FakeNode, Arc<Mutex<Machine>>) {
    let machine = Arc::new(Mutex::new(Machine {
        running: OLD.to_owned(),
        ..Default::default()
    }));
    let state = Arc::clone(&machine);
    let node = FakeNode::start(ca, move |method, request| {
        state.lock().unwrap().respond(method, request)
    })
    .await;
    (node, machine)
}

/// The calls of the provider's step `configure`.
async fn apply_with_reboot(operation: &Operation<'_>, node: &str) {
    operation.stage_config(node, NEW).await.unwrap();
    operation.reboot_node(node).await.unwrap();
    operation.wait_for_config(node, NEW).await.unwrap();
}

#[tokio::test]
async fn applies_a_config_without_a_reboot() {
    let ca = CertificateAuthority::new();
    let (node, machine) = start_node(&ca).await;
    let operation = node_operation(&ca, &ignore_progress);
    operation.replace_config(&node.address, NEW).await.unwrap();
    let machine = machine.lock().unwrap();
    assert_eq!((machine.running.as_str(), machine.boots), (NEW, 0));
}

#[tokio::test]
async fn an_invalid_config_changes_nothing() {
    let ca = CertificateAuthority::new();
    let (node, machine) = start_node(&ca).await;
    let operation = node_operation(&ca, &ignore_progress);
    let error = operation
        .stage_config(&node.address, "machine:\n    nonsense: true\n")
        .await
        .unwrap_err();
    assert!(
        matches!(error, Error::Node { .. }) && error.to_string().contains("unknown keys"),
        "{error}"
    );
    let machine = machine.lock().unwrap();
    assert_eq!(
        (machine.running.as_str(), machine.applied, machine.boots),
        (OLD, 0, 0)
    );
}

/// The next apply relies on this: it reboots the nodes that run the old config, and no others.
#[tokio::test]
async fn an_interrupted_node_runs_the_new_config_only_after_its_one_reboot() {
    let ca = CertificateAuthority::new();
    let mut interrupted = 0;
    for call in 1.. {
        let (node, machine) = start_node(&ca).await;
        let operation = node_operation(&ca, &ignore_progress);
        let interrupt = Arc::new(Notify::new());
        machine.lock().unwrap().interrupt = Some((call, Arc::clone(&interrupt)));
        let finished = tokio::select! {
            biased;
            () = interrupt.notified() => false,
            () = apply_with_reboot(&operation, &node.address) => true,
        };
        interrupted += usize::from(!finished);
        if machine.lock().unwrap().running == OLD {
            apply_with_reboot(&operation, &node.address).await;
        }
        let machine = machine.lock().unwrap();
        assert_eq!(
            (machine.running.as_str(), machine.boots),
            (NEW, 1),
            "interrupted at call {call}"
        );
        if finished {
            break;
        }
    }
    assert!(interrupted >= 7, "{interrupted}");
}
