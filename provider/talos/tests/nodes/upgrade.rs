//! Upgrading Talos with both APIs.

use std::sync::{Arc, Mutex};

use prost::Message;
use proto::{
    cosi::resource::{GetResponse, ListRequest, ListResponse, Resource, Spec},
    talos::{
        common::Data,
        machine::{
            self as wire, image_service_pull_response, lifecycle_service_install_progress::Response,
        },
    },
};
use talos::{
    lifecycle::{Error, Installation, InstallerRuns, Operation},
    version::TalosVersion,
};
use tokio::sync::Notify;
use tonic::Code;

use crate::{
    certificate_authority::CertificateAuthority,
    ignore_progress,
    node::{FakeNode, GrpcResponse},
    node_operation,
};

const IMAGE: &str = "factory.talos.dev/aws-installer/0123:v1.14.1";

/// The state of a node.
struct Machine {
    version: &'static str,
    /// The version that the next boot starts.
    next: &'static str,
    boots: usize,
    /// How many installers have run.
    installed: usize,
    /// How often a call finds that another installer still runs.
    busy: usize,
    /// The exit code of the installer.
    exit_code: i32,
    /// Notifies the test at this call, so that it interrupts the procedure.
    interrupt: Option<(usize, Arc<Notify>)>,
}

impl Machine {
    fn new(version: &'static str) -> Self {
        Self {
            version,
            next: version,
            boots: 1,
            installed: 0,
            busy: 0,
            exit_code: 0,
            interrupt: None,
        }
    }

    fn respond(&mut self, method: &str, request: &[u8]) -> GrpcResponse {
        if let Some((left, notify)) = &mut self.interrupt {
            *left -= 1;
            if *left == 0 {
                notify.notify_one();
                self.interrupt = None;
            }
        }
        let resource = |yaml: String| {
            Some(Resource {
                spec: Some(Spec {
                    yaml_spec: yaml,
                    ..Default::default()
                }),
                ..Default::default()
            })
        };
        match method {
            "Version" => {
                let version = Some(wire::VersionInfo {
                    tag: self.version.to_owned(),
                    ..Default::default()
                });
                GrpcResponse::message(&wire::VersionResponse {
                    messages: vec![wire::Version {
                        version,
                        ..Default::default()
                    }],
                })
            }
            "List" => {
                assert_eq!(
                    ListRequest::decode(request).unwrap().r#type,
                    "ExtensionStatuses.runtime.talos.dev"
                );
                let yaml = "image: 0.sqsh\nmetadata:\n    name: schematic\n    version: \"0123\"\n"
                    .to_owned();
                GrpcResponse::message(&ListResponse {
                    resource: resource(yaml),
                })
            }
            "Get" => {
                let yaml = "stage: running\nstatus:\n    ready: true\n    unmetConditions: []\n"
                    .to_owned();
                GrpcResponse::message(&GetResponse {
                    resource: resource(yaml),
                })
            }
            "Read" => GrpcResponse::message(&Data {
                bytes: format!("boot-{}\n", self.boots).into_bytes(),
                ..Default::default()
            }),
            "Pull" => {
                let response = Some(image_service_pull_response::Response::Name(
                    IMAGE.to_owned(),
                ));
                GrpcResponse::message(&wire::ImageServicePullResponse { response })
            }
            "Upgrade" if self.version.starts_with("v1.12") => {
                self.install();
                self.boot();
                GrpcResponse::message(&wire::UpgradeResponse {
                    messages: vec![wire::Upgrade::default()],
                })
            }
            "Upgrade" if self.busy > 0 => {
                self.busy -= 1;
                GrpcResponse::error(
                    Code::FailedPrecondition,
                    "another installation/upgrade is already in progress",
                )
            }
            "Upgrade" => {
                self.install();
                let message = |response| {
                    let progress = Some(wire::LifecycleServiceInstallProgress {
                        response: Some(response),
                    });
                    wire::LifecycleServiceUpgradeResponse { progress }.encode_to_vec()
                };
                let output = Response::Message("checking\nno space left on device\n".to_owned());
                GrpcResponse::Messages(vec![
                    message(output),
                    message(Response::ExitCode(self.exit_code)),
                ])
            }
            "Reboot" => {
                self.boot();
                GrpcResponse::message(&wire::RebootResponse {
                    messages: vec![wire::Reboot::default()],
                })
            }
            _ => GrpcResponse::error(Code::Unimplemented, method),
        }
    }

    fn install(&mut self) {
        self.installed += 1;
        if self.exit_code == 0 {
            self.next = "v1.14.1";
        }
    }

    fn boot(&mut self) {
        self.boots += 1;
        self.version = self.next;
    }
}

async fn start_node(
    ca: &CertificateAuthority,
    machine: Machine,
) -> (FakeNode, Arc<Mutex<Machine>>) {
    let machine = Arc::new(Mutex::new(machine));
    let state = Arc::clone(&machine);
    let node = FakeNode::start(ca, move |method, request| {
        state.lock().unwrap().respond(method, request)
    })
    .await;
    (node, machine)
}

fn wanted() -> Installation {
    Installation {
        version: TalosVersion::parse("v1.14.1").unwrap(),
        schematic: Some("0123".to_owned()),
    }
}

/// Does what an upgrade does with each node.
async fn upgrade(operation: &Operation<'_>, node: &str) -> Result<(), Error> {
    let running = operation.installation(node).await?;
    if running != wanted() && running.version.installs_for_next_boot() {
        operation.install_talos(node, IMAGE).await?;
    }
    operation.boot_talos(node, &wanted(), IMAGE).await
}

#[tokio::test]
async fn reboots_once_if_it_is_interrupted_at_any_call_and_resumed() {
    for version in ["v1.12.0", "v1.13.9"] {
        for call in 1.. {
            let ca = CertificateAuthority::new();
            let (node, machine) = start_node(&ca, Machine::new(version)).await;
            let operation = node_operation(&ca, &ignore_progress);
            let interrupt = Arc::new(Notify::new());
            machine.lock().unwrap().interrupt = Some((call, Arc::clone(&interrupt)));
            let finished = tokio::select! {
                biased;
                () = interrupt.notified() => false,
                result = upgrade(&operation, &node.address) => {
                    result.unwrap();
                    true
                }
            };
            if !finished {
                upgrade(&operation, &node.address).await.unwrap();
            }
            let machine = machine.lock().unwrap();
            assert_eq!(
                (machine.version, machine.boots),
                ("v1.14.1", 2),
                "{version}, interrupted at call {call}"
            );
            if finished {
                assert!(call > 8, "{version}: {call}");
                break;
            }
        }
    }
}

#[tokio::test]
async fn waits_for_an_installer_that_already_runs() {
    let ca = CertificateAuthority::new();
    let (node, machine) = start_node(
        &ca,
        Machine {
            busy: 2,
            ..Machine::new("v1.13.9")
        },
    )
    .await;
    let lines = Mutex::new(Vec::new());
    let progress = |line: &str| lines.lock().unwrap().push(line.to_owned());
    let runs = node_operation(&ca, &progress)
        .install_talos(&node.address, IMAGE)
        .await
        .unwrap();
    assert_eq!(runs, InstallerRuns::Several);
    let machine = machine.lock().unwrap();
    assert_eq!((machine.installed, machine.boots), (1, 1));
    assert!(
        lines
            .lock()
            .unwrap()
            .iter()
            .any(|line| line.contains("still runs another installer"))
    );
}

#[tokio::test]
async fn reports_why_an_installer_has_failed() {
    let ca = CertificateAuthority::new();
    let (node, _) = start_node(
        &ca,
        Machine {
            exit_code: 1,
            ..Machine::new("v1.13.9")
        },
    )
    .await;
    let error = node_operation(&ca, &ignore_progress)
        .install_talos(&node.address, IMAGE)
        .await
        .unwrap_err();
    assert!(matches!(error, Error::Installer { .. }));
    assert!(
        error
            .to_string()
            .ends_with("exit code 1\nchecking\nno space left on device"),
        "{error}"
    );

    let (node, _) = start_node(
        &ca,
        Machine {
            exit_code: 1,
            ..Machine::new("v1.12.0")
        },
    )
    .await;
    let error = upgrade(&node_operation(&ca, &ignore_progress), &node.address)
        .await
        .unwrap_err()
        .to_string();
    assert!(
        error.contains("runs Talos v1.12.0 instead of v1.14.1 after its reboot"),
        "{error}"
    );
}
