//! What the controllers of a node publish as COSI resources.

mod cluster;
mod config;
mod hardware;
mod kubernetes;
mod volumes;

use std::fmt::Write;

pub(crate) use cluster::MEMBERS;

use super::State;
use super::node::Node;
use super::resources::{Output, Spec};
use super::status::Health;
use crate::instance_host::LinkAddress;
use crate::instance_host::Platform;

/// Returns all resources of a node.
pub(super) fn resources(state: &State, node: &Node) -> Vec<Output> {
    let mut outputs = Outputs::default();
    outputs.runtime(node);
    outputs.hardware(node);
    if let Some(config) = &node.config {
        outputs.config(node, config);
        outputs.volumes(node);
        outputs.kubernetes(node, config);
        outputs.cluster(state, node);
    }
    outputs.0
}

#[derive(Default)]
struct Outputs(Vec<Output>);

/// Namespace, type and controller of a resource.
type Kind = (&'static str, &'static str, &'static str);

impl Outputs {
    fn add(
        &mut self,
        (namespace, kind, owner): Kind,
        id: impl Into<String>,
        yaml: impl Into<String>,
        spec: Spec,
    ) {
        self.0.push(Output {
            namespace,
            kind,
            id: id.into(),
            owner,
            yaml: yaml.into(),
            proto: spec.into_bytes(),
            version: None,
        });
    }

    /// Resources that exist without a machine config.
    fn runtime(&mut self, node: &Node) {
        self.machine_status(node);
        let hostname = node.hostname();
        let (number, kind) = match &node.config {
            None => (0, "unknown"),
            Some(config) if config.is_control_plane() => (2, "controlplane"),
            Some(_) => (3, "worker"),
        };
        self.add(
            (
                "config",
                "MachineTypes.config.talos.dev",
                "config.MachineTypeController",
            ),
            "machine-type",
            format!("{kind}\n"),
            Spec::default().number(1, number),
        );
        self.add(
            (
                "network",
                "HostnameStatuses.net.talos.dev",
                "network.HostnameSpecController",
            ),
            "hostname",
            format!("hostname: {hostname}\ndomainname: {:?}\n", node.domain()),
            Spec::default().text(1, &hostname).text(2, &node.domain()),
        );
        let address = node.instance.private_ip;
        for id in ["accumulative", "current", "default"] {
            self.add(
                (
                    "network",
                    "NodeAddresses.net.talos.dev",
                    "network.NodeAddressController",
                ),
                id,
                format!("addresses:\n    - {address}/24\n"),
                Spec::default(),
            );
        }
        let instance = &node.instance;
        for LinkAddress {
            link,
            address,
            scope,
        } in instance.addresses()
        {
            self.add(
                (
                    "network",
                    "AddressStatuses.net.talos.dev",
                    "network.AddressStatusController",
                ),
                format!("{link}/{address}/24"),
                format!("address: {address}/24\nlinkName: {link}\nscope: {scope}\n"),
                Spec::default(),
            );
        }
        self.add(
            (
                "runtime",
                "PlatformMetadatas.talos.dev",
                "network.PlatformConfigController",
            ),
            "platformmetadata",
            format!(
                "platform: {}\nhostname: {}\nregion: {}\nzone: {}\ninstanceType: {}\n\
                 instanceId: {}\nproviderId: {}\nspot: {}\n",
                instance.platform.name(),
                instance.private_dns_name,
                instance.region,
                instance.zone,
                instance.instance_type,
                instance.instance_id,
                provider_id(node),
                instance.spot,
            ),
            Spec::default()
                .text(1, instance.platform.name())
                .text(2, &instance.private_dns_name)
                .text(3, &instance.region)
                .text(4, &instance.zone)
                .text(5, &instance.instance_type)
                .text(6, &instance.instance_id)
                .text(7, &provider_id(node))
                .flag(8, instance.spot),
        );
        self.add(
            (
                "runtime",
                "SecurityStates.talos.dev",
                "runtime.SecurityStateController",
            ),
            "securitystate",
            "secureBoot: false\n",
            Spec::default(),
        );
        self.add(
            (
                "runtime",
                "BootIDs.runtime.talos.dev",
                "runtime.BootIDController",
            ),
            "boot-id",
            format!("bootID: {}\n", node.boot_id),
            Spec::default().text(1, &node.boot_id),
        );
        self.extensions(node);
        for service in &node.services {
            let running = service.state == "Running";
            let healthy = service.health == Health::Healthy;
            let unknown = service.health == Health::Unknown;
            self.add(
                (
                    "runtime",
                    "Services.v1alpha1.talos.dev",
                    "v1alpha1.ServiceController",
                ),
                service.id,
                format!("running: {running}\nhealthy: {healthy}\nunknown: {unknown}\n"),
                Spec::default()
                    .flag(1, running)
                    .flag(2, healthy)
                    .flag(3, unknown),
            );
        }
    }

    /// The extensions in the image, with one that names the schematic
    /// (`internal/app/machined/pkg/controllers/runtime/extension_status.go` of Talos,
    /// `EnhanceFromSchematic` in `internal/profile/profile.go` of the Image Factory).
    fn extensions(&mut self, node: &Node) {
        let Some(schematic) = &node.system.schematic else {
            return;
        };
        let names = node
            .system
            .extensions
            .iter()
            .map(|name| (name.as_str(), "v1.0.0"));
        for (index, (name, version)) in names.chain([("schematic", schematic.as_str())]).enumerate()
        {
            let info = if name == "schematic" {
                node.system.description.as_str()
            } else {
                ""
            };
            self.add(
                ("runtime", "ExtensionStatuses.runtime.talos.dev", "runtime.ExtensionStatusController"),
                index.to_string(),
                format!("image: {index}.sqsh\nmetadata:\n    name: {name}\n    version: {version}\n    author: Image Factory\n    extraInfo: {info:?}\n"),
                Spec::default().text(1, &format!("{index}.sqsh")).nested(2, &Spec::default().text(1, name).text(2, version)),
            );
        }
    }

    fn machine_status(&mut self, node: &Node) {
        let unmet = node.unmet_conditions();
        let ready = unmet.is_empty();
        let mut yaml = format!(
            "stage: {}\nstatus:\n    ready: {ready}\n",
            node.stage.name()
        );
        let mut status = Spec::default().flag(1, ready);
        if unmet.is_empty() {
            yaml.push_str("    unmetConditions: []\n");
        } else {
            yaml.push_str("    unmetConditions:\n");
        }
        for (name, reason) in &unmet {
            let _ = writeln!(yaml, "        - name: {name}\n          reason: {reason}");
            status = status.nested(2, &Spec::default().text(1, name).text(2, reason));
        }
        self.add(
            (
                "runtime",
                "MachineStatuses.runtime.talos.dev",
                "runtime.MachineStatusController",
            ),
            "machine",
            yaml,
            Spec::default()
                .number(1, i64::from(node.stage.number()))
                .nested(2, &status),
        );
    }
}

/// Returns the ID that cloud controller managers give the node.
pub(crate) fn provider_id(node: &Node) -> String {
    match node.instance.platform {
        Platform::Aws => format!(
            "aws:///{}/{}",
            node.instance.zone, node.instance.instance_id
        ),
        Platform::Gcp => {
            // `NAME.ZONE.c.PROJECT.internal`
            let project = node
                .instance
                .private_dns_name
                .rsplit('.')
                .nth(1)
                .unwrap_or_default();
            format!(
                "gce://{project}/{}/{}",
                node.instance.zone, node.instance.instance_id
            )
        }
        Platform::Metal => String::new(),
        Platform::DigitalOcean => format!("digitalocean://{}", node.instance.instance_id),
    }
}
