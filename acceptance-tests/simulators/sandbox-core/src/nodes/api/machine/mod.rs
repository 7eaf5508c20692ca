//! The machine service of a node that has a config, and the smaller services.

mod lifecycle;
mod services;

use prost::Message;
use proto::talos::common::{ContainerdNamespace, Data};
use proto::talos::inspect::{ControllerRuntimeDependenciesResponse, ControllerRuntimeDependency};
use proto::talos::machine as wire;
use proto::talos::storage::{Disk, Disks, DisksResponse};
use proto::talos::time::{Time, TimeRequest, TimeResponse};
use tonic::{Code, Status};

use super::grpc::Reply;
use super::{Call, apply_config, credentials, etcd, events, upgrade};
use crate::kube_api::StaticPod;
use crate::nodes::state::Node;
use crate::nodes::{registry, versions};

/// Methods of v1.8. Nothing calls the few that later versions add.
pub(super) const METHODS: &[&str] = &[
    "ApplyConfiguration",
    "Bootstrap",
    "Containers",
    "Copy",
    "CPUInfo",
    "DiskStats",
    "DiskUsage",
    "Dmesg",
    "EtcdAlarmDisarm",
    "EtcdAlarmList",
    "EtcdDefragment",
    "EtcdForfeitLeadership",
    "EtcdLeaveCluster",
    "EtcdMemberList",
    "EtcdRecover",
    "EtcdRemoveMemberByID",
    "EtcdSnapshot",
    "EtcdStatus",
    "Events",
    "GenerateClientConfiguration",
    "GenerateConfiguration",
    "Hostname",
    "ImageList",
    "ImagePull",
    "Kubeconfig",
    "List",
    "LoadAvg",
    "Logs",
    "LogsContainers",
    "Memory",
    "MetaDelete",
    "MetaWrite",
    "Mounts",
    "Netstat",
    "NetworkDeviceStats",
    "PacketCapture",
    "Processes",
    "Read",
    "Reboot",
    "Reset",
    "Restart",
    "Rollback",
    "ServiceList",
    "ServiceRestart",
    "ServiceStart",
    "ServiceStop",
    "Shutdown",
    "Stats",
    "SystemStat",
    "Upgrade",
    "Version",
];

/// Answers a call to the machine service.
pub(super) async fn answer(call: &Call, method: &str) -> Result<Reply, Status> {
    if !call.read(Node::is_control_plane)?
        && let Some(feature) = control_plane_feature(method, &call.talos())
    {
        return Err(Status::unimplemented(format!(
            "{feature} is only available on control plane nodes"
        )));
    }
    match method {
        "ApplyConfiguration" => apply_config::answer(call).await,
        _ if method.starts_with("Etcd") || method == "Bootstrap" => {
            etcd::answer(call, method).await
        }
        "Events" => events::stream(call),
        "GenerateClientConfiguration" => credentials::talosconfig(call),
        "GenerateConfiguration" => Err(Status::unknown("invalid generate request")),
        "Hostname" => {
            let hostname = call.read(Node::hostname)?;
            Ok(Reply::message(&wire::HostnameResponse {
                messages: vec![wire::Hostname {
                    metadata: None,
                    hostname,
                }],
            }))
        }
        "Kubeconfig" => credentials::kubeconfig(call),
        "Read" => read(call),
        "Reboot" => lifecycle::reboot(call),
        "Shutdown" => lifecycle::shutdown(call),
        "Reset" => lifecycle::reset(call),
        "ServiceList" => services::list(call),
        "ServiceRestart" => services::restart(call),
        "ServiceStart" => services::start(call),
        "ServiceStop" => services::stop(call),
        "Upgrade" => upgrade::upgrade(call).await,
        "Version" => version(call),
        "Containers" => containers(call),
        "Logs" => logs(call),
        "ImagePull" => image_pull(call).await,
        "ImageList" => image_list(call),
        "PacketCapture" => {
            // The interface is field 1, like the service in this message.
            let request: wire::ServiceRestartRequest = call.decode()?;
            Err(Status::not_found(format!(
                "interface {:?} not found",
                request.id
            )))
        }
        "Netstat" => Err(Status::internal(
            "runtime error: invalid memory address or nil pointer dereference",
        )),
        "MetaWrite" => Ok(Reply::message(&wire::MetaWriteResponse {
            messages: vec![wire::MetaWrite::default()],
        })),
        "MetaDelete" => Ok(Reply::message(&wire::MetaDeleteResponse {
            messages: vec![wire::MetaDelete::default()],
        })),
        "Copy" | "DiskUsage" | "Dmesg" | "List" => Ok(Reply::all::<Data>(&[], None)),
        "CPUInfo" | "DiskStats" | "LoadAvg" | "LogsContainers" | "Memory" | "Mounts"
        | "NetworkDeviceStats" | "Processes" | "Stats" | "SystemStat" => {
            // Clients get one empty message, which is encoded the same for all of these.
            Ok(Reply::message(&wire::MountsResponse {
                messages: vec![wire::Mounts::default()],
            }))
        }
        other => Err(Status::unimplemented(format!(
            "the sandbox does not simulate {other}"
        ))),
    }
}

/// Returns how Talos names a feature that workers do not have.
fn control_plane_feature(method: &str, talos: &str) -> Option<&'static str> {
    let since_v1_13 = versions::minor(talos) >= 13;
    Some(match method {
        "Bootstrap" if since_v1_13 => "bootstrap",
        "EtcdAlarmDisarm" if since_v1_13 => "etcd alarm disarm",
        "EtcdMemberList" => "member list",
        "EtcdRemoveMemberByID" => "etcd remove member",
        "EtcdLeaveCluster" => "etcd leave",
        "EtcdForfeitLeadership" => "etcd forfeit leadership",
        "EtcdRecover" => "etcd recover",
        "EtcdSnapshot" => "etcd snapshot",
        "EtcdAlarmList" | "EtcdAlarmDisarm" => "etcd alarm list",
        "EtcdDefragment" => "etcd defragment",
        "EtcdStatus" => "etcd status",
        "Kubeconfig" => "kubeconfig",
        _ => return None,
    })
}

/// Answers a call to the storage, time or inspect service.
pub(super) fn answer_other(call: &Call, service: &str, method: &str) -> Reply {
    match service {
        "storage.StorageService" => {
            let disk = Disk {
                size: 20 << 30,
                device_name: "/dev/nvme0n1".to_owned(),
                name: "nvme0n1".to_owned(),
                system_disk: true,
                ..Disk::default()
            };
            Reply::message(&DisksResponse {
                messages: vec![Disks {
                    metadata: None,
                    disks: vec![disk],
                }],
            })
        }
        "time.TimeService" => {
            let request = TimeRequest::decode(call.message.clone()).unwrap_or_default();
            let server = if method == "Time" || request.server.is_empty() {
                "169.254.169.123".to_owned()
            } else {
                request.server
            };
            let now: prost_types::Timestamp = std::time::SystemTime::now().into();
            let time = Time {
                metadata: None,
                server,
                localtime: Some(now),
                remotetime: Some(now),
            };
            Reply::message(&TimeResponse {
                messages: vec![time],
            })
        }
        _ => {
            let messages = vec![ControllerRuntimeDependency::default()];
            Reply::message(&ControllerRuntimeDependenciesResponse { messages })
        }
    }
}

fn version(call: &Call) -> Result<Reply, Status> {
    let version = wire::VersionInfo {
        tag: call.read(|node| node.system.talos.clone())?,
        sha: "undefined".to_owned(),
        built: String::new(),
        go_version: "go1.23.12".to_owned(),
        os: "linux".to_owned(),
        arch: "amd64".to_owned(),
    };
    let message = wire::Version {
        metadata: None,
        version: Some(version),
        platform: Some(wire::PlatformInfo {
            name: call.read(|node| node.instance.platform.name())?.to_owned(),
            mode: "cloud".to_owned(),
        }),
        features: Some(wire::FeaturesInfo { rbac: true }),
    };
    Ok(Reply::message(&wire::VersionResponse {
        messages: vec![message],
    }))
}

/// Returns the content of the files that clients read.
fn read(call: &Call) -> Result<Reply, Status> {
    let request: wire::ReadRequest = call.decode()?;
    let path = request.path;
    let content = call.read(|node| match path.as_str() {
        "/proc/sys/kernel/random/boot_id" => Some(format!("{}\n", node.boot_id)),
        "/proc/sys/kernel/ostype" => Some("Linux\n".to_owned()),
        "/proc/net/tcp6" => Some(sockets(node)),
        "/etc/hostname" => Some(format!("{}\n", node.hostname())),
        "/etc/kubernetes/kubeconfig-kubelet" => node.config.as_ref().map(|config| {
            let name = config.cluster_name();
            let server = config.endpoint().unwrap_or_default();
            format!("apiVersion: v1\nkind: Config\nclusters:\n- name: {name}\n  cluster:\n    server: {server}\n")
        }),
        "/etc/os-release" => Some(format!(
            "NAME=\"Talos\"\nID=talos\nVERSION_ID={0}\nPRETTY_NAME=\"Talos ({0})\"\n\
             HOME_URL=\"https://www.talos.dev/\"\n\
             BUG_REPORT_URL=\"https://github.com/siderolabs/talos/issues\"\n\
             VENDOR_NAME=\"Sidero Labs\"\nVENDOR_URL=\"https://www.siderolabs.com/\"\n",
            node.system.talos
        )),
        _ => None,
    })?;
    let error = |status: Status| Ok(Reply::all::<Data>(&[], Some(status)));
    match content {
        Some(content) => Ok(Reply::all(
            &[Data {
                metadata: None,
                bytes: content.into_bytes(),
            }],
            None,
        )),
        None if ["/", "/etc", "/proc", "/sys", "/var"].contains(&path.as_str()) => {
            error(Status::unknown("path must be a regular file"))
        }
        None => error(Status::not_found(format!(
            "stat {path}: no such file or directory"
        ))),
    }
}

/// Returns the listening sockets, as far as the sandbox simulates them.
fn sockets(node: &Node) -> String {
    let any = "0".repeat(32);
    let ports = [Some(50_000), node.api_server.then_some(6443)];
    let sockets = ports
        .into_iter()
        .flatten()
        .enumerate()
        .map(|(number, port)| {
            format!(
                "{number:4}: {any}:{port:04X} {any}:0000 0A 00000000:00000000 00:00000000 \
                 00000000     0        0 {port} 1\n"
            )
        });
    std::iter::once(
        "  sl  local_address remote_address st tx_queue rx_queue tr tm->when retrnsmt uid \
         timeout inode\n"
            .to_owned(),
    )
    .chain(sockets)
    .collect()
}

/// Returns the containers of static pods. Talos lists them and then asks for each, which fails if
/// the kubelet has deleted one in between (`Pods` in `internal/pkg/containers/cri/cri.go`). Here,
/// the first call after a pod was replaced always fails.
fn containers(call: &Call) -> Result<Reply, Status> {
    let request: wire::ContainersRequest = call.decode()?;
    if let Some(id) = call.read(|node| node.deleted_container.clone())? {
        call.update(|node| node.deleted_container = None);
        return Err(Status::not_found(format!(
            "ContainerStatus {id:?} from runtime service failed: rpc error: code = NotFound"
        )));
    }
    let containers = call.read(|node| {
        let name = node.node_name();
        let container = |(component, pod): (&&'static str, &StaticPod)| wire::ContainerInfo {
            namespace: request.namespace.clone(),
            id: pod.container_id(component, &name),
            status: if pod.exited {
                "CONTAINER_EXITED"
            } else {
                "CONTAINER_RUNNING"
            }
            .to_owned(),
            pod_id: format!("kube-system/{component}-{name}"),
            name: (*component).to_owned(),
        };
        let pods = node
            .static_pods
            .iter()
            .filter(|(_, pod)| request.namespace == "k8s.io" && pod.missing_image.is_none());
        pods.map(container).collect::<Vec<_>>()
    })?;
    Ok(Reply::message(&wire::ContainersResponse {
        messages: vec![wire::Container {
            metadata: None,
            containers,
        }],
    }))
}

/// Returns the log of a container or, for a service that has not crashed, its events.
fn logs(call: &Call) -> Result<Reply, Status> {
    let request: wire::LogsRequest = call.decode()?;
    let error = |status: Status| Ok(Reply::all::<Data>(&[], Some(status)));
    if request.namespace == "k8s.io" {
        let log = call.read(|node| {
            let mut pods = node.static_pods.iter();
            let (_, pod) = pods.find(|(component, pod)| {
                pod.container_id(component, &node.node_name()) == request.id
            })?;
            let lines = pod.crash.iter().flat_map(|log| log.lines());
            Some(
                lines
                    .map(|line| format!("2026-01-01T00:00:00.000000000Z stderr F {line}\n"))
                    .collect::<String>(),
            )
        })?;
        return match log {
            Some(log) => Ok(Reply::all(
                &[Data {
                    metadata: None,
                    bytes: log.into_bytes(),
                }],
                None,
            )),
            None => error(Status::unknown(format!(
                "container {:?} not found",
                request.id
            ))),
        };
    }
    let lines = call.read(|node| {
        let service = node.service(&request.id)?;
        if !service.log.is_empty() {
            return Some(service.log.clone());
        }
        Some(
            service
                .events
                .iter()
                .map(|(_, message, _)| format!("{message}\n"))
                .collect::<String>(),
        )
    })?;
    match lines {
        Some(lines) => Ok(Reply::all(
            &[Data {
                metadata: None,
                bytes: lines.into_bytes(),
            }],
            None,
        )),
        None => error(Status::unknown(format!(
            "log {:?} was not registered",
            request.id
        ))),
    }
}

async fn image_pull(call: &Call) -> Result<Reply, Status> {
    let request: wire::ImagePullRequest = call.decode()?;
    let name = &request.reference;
    if name.contains(' ') {
        return Err(Status::unknown(format!(
            "failed to parse image reference {name:?}: invalid reference format"
        )));
    }
    if !registry::pull(&call.runtime, &call.id, name).await {
        let attempts = if versions::minor(&call.talos()) < 14 {
            "1 error(s) occurred:\n\t"
        } else {
            ""
        };
        return Err(Status::not_found(format!(
            "error pulling image: {attempts}failed to pull image {name:?}: failed to resolve \
             reference {name:?}: {name}: not found"
        )));
    }
    Ok(Reply::message(&wire::ImagePullResponse {
        messages: vec![wire::ImagePull::default()],
    }))
}

fn image_list(call: &Call) -> Result<Reply, Status> {
    let namespace = call.decode::<wire::ImageListRequest>()?.namespace();
    if namespace == ContainerdNamespace::NsUnknown {
        let error = Status::new(Code::InvalidArgument, "invalid namespace NS_UNKNOWN");
        return Ok(Reply::all::<wire::ImageListResponse>(&[], Some(error)));
    }
    let is_listed = |name: &String| {
        let is_of_service = name == registry::ETCD || name.starts_with(registry::KUBELET);
        is_of_service == (namespace == ContainerdNamespace::NsSystem)
    };
    let names = call.read(|node| node.disk.images.clone())?;
    let image = |name| wire::ImageListResponse {
        metadata: None,
        name,
        digest: format!("sha256:{}", "0".repeat(64)),
        size: 1,
        created_at: Some(std::time::SystemTime::now().into()),
    };
    let images: Vec<_> = names.into_iter().filter(is_listed).map(image).collect();
    Ok(Reply::all(&images, None))
}
