//! A node: its disk, the services that run, and the status that it reports.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, Ipv4Addr};
use std::sync::Arc;
use std::time::SystemTime;

use proto::talos::common::ContainerDriver;
use rustls::ServerConfig;
use rustls_pki_types::CertificateDer;
use tokio::sync::watch;

use super::Hardware;
use super::resources::Resources;
use super::status::{Health, Service, Stage};
use super::volumes::{Partitions, VolumeStatuses};
use crate::image_factory::schematics::Schematics;
use crate::instance_host::Instance;
use crate::kube_api::StaticPod;
use crate::nodes::config::{Cas, MachineConfig};
use crate::nodes::pki;
use crate::random::uuid;

/// What survives a reboot.
#[derive(Clone, Default)]
pub(crate) struct Disk {
    /// Config for the next boot.
    pub(crate) config: Option<MachineConfig>,
    pub(crate) etcd: Option<EtcdData>,
    pub(crate) partitions: Partitions,
    /// The CA that has signed the client certificate of the kubelet.
    pub(crate) kubelet_ca: Option<CertificateDer<'static>>,
    /// What the next boot starts.
    pub(crate) system: System,
    /// The other boot entry, which `talosctl rollback` selects.
    pub(crate) fallback: Option<System>,
    /// Container images that were pulled.
    pub(crate) images: BTreeSet<String>,
    /// The snapshot that was uploaded for a recovery of etcd (`/var/lib/etcd.snapshot`).
    pub(crate) snapshot: Option<bytes::Bytes>,
}

impl Disk {
    /// Adds a boot entry and makes it the default. The previous default replaces the other entry,
    /// even if that one runs (`Upgrade` in `bootloader/sdboot` and `bootloader/grub` of Talos).
    pub(crate) fn install(&mut self, system: System) {
        self.fallback = Some(std::mem::replace(&mut self.system, system));
    }
}

/// An installed Talos.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct System {
    /// Version, such as `v1.13.9`.
    pub(crate) talos: String,
    /// ID of the Image Factory's schematic, which includes the extensions. `None` if another
    /// program built the image.
    pub(crate) schematic: Option<String>,
    /// Names of the extensions, such as `iscsi-tools`.
    pub(crate) extensions: Vec<String>,
    /// The schematic itself.
    pub(crate) description: String,
}

impl System {
    pub(crate) fn new(talos: &str, schematic: Option<String>, schematics: &Schematics) -> Self {
        let extensions = schematic
            .as_deref()
            .and_then(|id| schematics.extensions(id))
            .unwrap_or_default();
        let extensions = extensions
            .iter()
            .map(|name| name.rsplit('/').next().unwrap_or_default().to_owned())
            .collect();
        Self {
            talos: talos.to_owned(),
            description: schematic
                .as_deref()
                .and_then(|id| schematics.yaml(id))
                .unwrap_or_default(),
            schematic,
            extensions,
        }
    }
}

/// etcd's data directory.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct EtcdData {
    /// Index of the etcd cluster.
    pub(crate) cluster: usize,
    /// Member ID.
    pub(crate) member: u64,
}

/// A bootstrap from the uploaded snapshot.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Recovery {
    pub(crate) skip_hash_check: bool,
}

/// The Talos API of a node.
#[derive(Clone)]
pub(crate) struct Api {
    pub(crate) tls: Arc<ServerConfig>,
    pub(crate) cas: Cas,
    /// Whether the node is in maintenance mode, where the API needs no client certificate.
    pub(crate) maintenance: bool,
}

/// What an API server was started with.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct TokenSettings {
    /// The API server issues tokens with the first issuer.
    pub(crate) issuers: Vec<String>,
    pub(crate) audiences: Vec<String>,
}

/// A simulated node.
pub(crate) struct Node {
    pub(crate) instance: Instance,
    pub(crate) disk: Disk,
    /// `None` for the instance of a cloud.
    pub(crate) hardware: Option<Hardware>,
    /// The address that DHCP gives it, while its config gives it another one.
    pub(crate) lease: Option<Ipv4Addr>,
    /// Of its latest certificate in maintenance mode, as its console shows it.
    pub(crate) fingerprint: String,
    /// What runs since the boot.
    pub(crate) system: System,
    /// Whether an installer runs that a client has started through the lifecycle service.
    pub(crate) installing: bool,
    /// References of the images in the containerd that keeps them in memory.
    pub(crate) images_in_memory: BTreeSet<String>,
    /// Whether the reboot that has begun skips the firmware and the boot loader.
    pub(crate) uses_kexec: bool,
    /// Number of the current boot, from 1. Tasks of earlier boots must not change the node.
    pub(crate) boot: u64,
    /// Boot ID of the kernel.
    pub(crate) boot_id: String,
    /// Identity that Talos generates.
    pub(crate) node_id: String,
    pub(crate) stage: Stage,
    pub(crate) powered_off: bool,
    /// Powered off for a reboot.
    pub(crate) rebooting: bool,
    /// The active config.
    pub(crate) config: Option<MachineConfig>,
    /// Version of the COSI resource.
    pub(crate) config_version: u64,
    /// The config that has taken effect. Talos' controllers take a moment to process a new one.
    pub(crate) effective_config: Option<MachineConfig>,
    pub(crate) volumes: VolumeStatuses,
    /// The static pods that the kubelet runs, by component.
    pub(crate) static_pods: BTreeMap<&'static str, StaticPod>,
    /// Whether a config was written to the disk since the boot.
    pub(crate) has_written_config: bool,
    /// Config to restore after `try` mode, with the number of the trial.
    pub(crate) config_before_trial: Option<(u64, MachineConfig)>,
    pub(crate) trials: u64,
    pub(crate) services: Vec<Service>,
    pub(crate) api: Option<Api>,
    /// Whether etcd was told to bootstrap and has not done it yet.
    pub(crate) bootstrapping: bool,
    /// How it bootstraps from a snapshot, if it does.
    pub(crate) recovery: Option<Recovery>,
    /// Whether etcd's data belongs to a removed member.
    pub(crate) etcd_removed: bool,
    /// Whether kube-apiserver runs.
    pub(crate) api_server: bool,
    /// The config from which the pod of kube-apiserver was created.
    pub(crate) api_server_config: Option<MachineConfig>,
    /// Whether an API server has answered the kubelet since it started.
    pub(crate) kubelet_has_synced: bool,
    /// A container that the kubelet is deleting.
    pub(crate) deleted_container: Option<String>,
    pub(crate) token_settings: TokenSettings,
    /// Version of the kubelet that runs, such as `v1.35.4`.
    pub(crate) kubelet_version: String,
    /// Whether the Node object is ready, as far as the node knows.
    pub(crate) ready: Option<bool>,
    /// Whether the node was ready in any boot.
    pub(crate) has_joined: bool,
    pub(crate) resources: Resources,
    /// Past events, as encoded messages.
    pub(crate) events: Vec<bytes::Bytes>,
    pub(super) changes: watch::Sender<()>,
}

impl Node {
    pub(crate) fn new(instance: Instance, system: System) -> Self {
        Self {
            instance,
            disk: Disk {
                system: system.clone(),
                ..Disk::default()
            },
            hardware: None,
            lease: None,
            fingerprint: String::new(),
            system,
            installing: false,
            images_in_memory: BTreeSet::new(),
            uses_kexec: false,
            boot: 0,
            boot_id: String::new(),
            node_id: node_id(),
            stage: Stage::Booting,
            powered_off: true,
            rebooting: false,
            config: None,
            config_version: 0,
            has_written_config: false,
            effective_config: None,
            volumes: VolumeStatuses::new(),
            static_pods: BTreeMap::new(),
            config_before_trial: None,
            trials: 0,
            services: Vec::new(),
            api: None,
            bootstrapping: false,
            recovery: None,
            etcd_removed: false,
            api_server: false,
            api_server_config: None,
            kubelet_has_synced: false,
            deleted_container: None,
            token_settings: TokenSettings::default(),
            kubelet_version: String::new(),
            ready: None,
            has_joined: false,
            resources: Resources::default(),
            events: Vec::new(),
            changes: watch::Sender::default(),
        }
    }

    /// Starts a boot, and returns its number. Only the disk keeps its content.
    pub(crate) fn power_on(&mut self) -> u64 {
        self.boot += 1;
        self.boot_id = uuid();
        self.take_address();
        self.system = self.disk.system.clone();
        self.installing = false;
        self.images_in_memory.clear();
        self.stage = Stage::Booting;
        self.powered_off = false;
        self.rebooting = false;
        self.config = None;
        self.config_version = 0;
        self.has_written_config = false;
        self.effective_config = None;
        self.volumes.clear();
        self.static_pods.clear();
        self.config_before_trial = None;
        self.services.clear();
        self.api = None;
        self.bootstrapping = false;
        self.etcd_removed = false;
        self.api_server = false;
        self.ready = None;
        self.resources = Resources::default();
        self.events.clear();
        self.boot
    }

    /// Gives a machine the static address in the config on its disk, or else that from DHCP.
    fn take_address(&mut self) {
        let address = &mut self.instance.private_ip;
        *address = self.lease.take().unwrap_or(*address);
        let config = self
            .disk
            .config
            .as_ref()
            .filter(|_| self.hardware.is_some());
        if let Some(own) = config.and_then(MachineConfig::static_address) {
            self.lease = Some(std::mem::replace(address, own));
        }
    }

    /// Returns the images of one of the two instances of containerd.
    pub(crate) fn images_mut(&mut self, driver: ContainerDriver) -> &mut BTreeSet<String> {
        match driver {
            ContainerDriver::Containerd => &mut self.images_in_memory,
            ContainerDriver::Cri => &mut self.disk.images,
        }
    }

    /// Lets Talos' controllers process a config.
    pub(crate) fn put_into_effect(&mut self, config: MachineConfig) {
        self.volumes = self
            .disk
            .partitions
            .open(&config, self.hardware.as_ref(), &self.volumes);
        self.effective_config = Some(config);
    }

    /// Writes the config for the next boot.
    pub(crate) fn write_config(&mut self, config: MachineConfig) {
        self.disk.config = Some(config);
        self.has_written_config = true;
    }

    /// Stops all services immediately.
    pub(crate) fn power_off(&mut self) {
        self.powered_off = true;
        self.rebooting = false;
        self.api = None;
        self.api_server = false;
        self.bootstrapping = false;
        for service in &mut self.services {
            service.state = "Finished";
            service.health = Health::Unknown;
        }
    }

    /// Stops everything that an upgrade stops before its installer runs. The Talos API stays.
    pub(crate) fn stop_workloads(&mut self) {
        self.static_pods.clear();
        for id in ["cri", "etcd", "kubelet", "trustd"] {
            if self.service(id).is_some() {
                self.set_service(id, "Finished", "Service finished successfully");
                self.set_health(id, Health::Unknown);
            }
        }
    }

    /// Address that the node itself knows.
    pub(crate) fn address(&self) -> IpAddr {
        IpAddr::V4(self.instance.private_ip)
    }

    /// Private address and, if it has one, public address.
    pub(crate) fn addresses(&self) -> impl Iterator<Item = Ipv4Addr> {
        std::iter::once(self.instance.private_ip).chain(self.instance.public_ip)
    }

    /// Returns the hostname without its domain: from the config, or from the cloud.
    pub(crate) fn hostname(&self) -> String {
        self.full_hostname()
            .split('.')
            .next()
            .unwrap_or_default()
            .to_owned()
    }

    pub(crate) fn etcd_address(&self) -> Ipv4Addr {
        self.instance.address_in(
            &self
                .config
                .as_ref()
                .map_or_default(MachineConfig::etcd_subnets),
        )
    }

    /// Returns the domain of the hostname.
    pub(crate) fn domain(&self) -> String {
        self.full_hostname()
            .split_once('.')
            .map_or_default(|(_, domain)| domain.to_owned())
    }

    fn full_hostname(&self) -> String {
        let configured = self.config.as_ref().and_then(MachineConfig::hostname);
        configured.unwrap_or_else(|| self.instance.private_dns_name.clone())
    }

    /// Returns the name of the Node object.
    pub(crate) fn node_name(&self) -> String {
        self.hostname().to_ascii_lowercase()
    }

    pub(crate) fn is_control_plane(&self) -> bool {
        self.config
            .as_ref()
            .is_some_and(MachineConfig::is_control_plane)
    }

    /// Returns what identifies the node's cluster, if the node has a config.
    pub(crate) fn cluster_key(&self) -> Option<String> {
        self.config
            .as_ref()
            .map(|config| config.cluster_key().to_owned())
    }

    pub(super) fn runs_in(&self, cluster_key: &str) -> bool {
        !self.powered_off
            && self.config.as_ref().map(MachineConfig::cluster_key) == Some(cluster_key)
    }

    /// Returns the names and addresses in the certificate of the Talos API.
    pub(crate) fn api_sans(&self, config: &MachineConfig) -> (Vec<String>, Vec<IpAddr>) {
        let mut sans = config.cert_sans();
        sans.push(self.hostname());
        // Talos finds the public address in the instance metadata.
        sans.extend(self.addresses().map(|address| address.to_string()));
        let (mut names, addresses) = pki::split_sans(&sans);
        let domain = self.domain();
        if !domain.is_empty() {
            names.push(format!("{}.{domain}", self.hostname()));
            names.sort();
        }
        (names, addresses)
    }

    pub(crate) fn service(&self, id: &str) -> Option<&Service> {
        self.services.iter().find(|service| service.id == id)
    }

    /// Changes the state of a service. Adds the service if it is new.
    pub(crate) fn set_service(
        &mut self,
        id: &'static str,
        state: &'static str,
        message: impl Into<String>,
    ) {
        let now = SystemTime::now();
        if self.service(id).is_none() {
            let new = Service {
                id,
                state,
                health: Health::Unknown,
                health_since: SystemTime::UNIX_EPOCH,
                events: Vec::new(),
                log: String::new(),
            };
            let position = self.services.partition_point(|service| service.id < id);
            self.services.insert(position, new);
        }
        if let Some(service) = self.services.iter_mut().find(|service| service.id == id) {
            service.state = state;
            service.events.push((state, message.into(), now));
            service
                .events
                .drain(..service.events.len().saturating_sub(Service::MAX_EVENTS));
        }
        if (id, state) == ("kubelet", "Preparing") {
            self.forget_static_pods();
        }
        self.record_service_event(id);
    }

    /// Runs a service through its states until it is healthy.
    pub(crate) fn start_service(&mut self, id: &'static str, started: &str) {
        self.set_service(id, "Starting", "Starting service");
        self.set_service(id, "Preparing", "Running pre state");
        self.set_service(id, "Preparing", "Creating service runner");
        self.set_service(id, "Running", started);
        self.set_health(id, Health::Healthy);
    }

    /// Changes the health of a service.
    pub(crate) fn set_health(&mut self, id: &'static str, health: Health) {
        let Some(service) = self.services.iter_mut().find(|service| service.id == id) else {
            return;
        };
        if service.health == health {
            return;
        }
        service.health_since = SystemTime::now();
        let message = match &health {
            Health::Healthy => Some("Health check successful".to_owned()),
            Health::Unhealthy(message) if service.state == "Running" => {
                Some(format!("Health check failed: {message}"))
            }
            Health::Unknown | Health::Unhealthy(_) => None,
        };
        service.health = health;
        if let Some(message) = message {
            let state = service.state;
            service.events.push((state, message, SystemTime::now()));
            self.record_service_event(id);
        }
    }

    /// Returns the conditions that keep the node from being ready, with their reasons.
    pub(crate) fn unmet_conditions(&self) -> Vec<(&'static str, String)> {
        if self.stage == Stage::Maintenance {
            return Vec::new();
        }
        let mut reasons: Vec<String> = self
            .services
            .iter()
            .filter(|service| {
                service.state == "Running" && matches!(service.health, Health::Unhealthy(_))
            })
            .map(|service| format!("{} not healthy", service.id))
            .collect();
        let mut required = vec!["machined", "containerd", "cri", "apid", "kubelet"];
        if self.is_control_plane() {
            required.extend(["etcd", "trustd"]);
        }
        let missing = required.iter().filter(|id| {
            self.service(id)
                .is_none_or(|service| service.state != "Running")
        });
        reasons.extend(missing.map(|id| format!("{id} not running")));
        let mut unmet = Vec::new();
        if !reasons.is_empty() {
            unmet.push(("services", reasons.join(", ")));
        }
        let down = self.static_pods.iter().filter(|(_, pod)| !pod.runs());
        let down: Vec<String> = down
            .map(|(component, _)| format!("kube-system/{component}-{} not ready", self.node_name()))
            .collect();
        if !down.is_empty() {
            unmet.push(("staticPods", down.join(", ")));
        }
        match self.ready {
            None => unmet.push((
                "nodeReady",
                format!("node {:?} status is not available yet", self.node_name()),
            )),
            Some(false) => unmet.push((
                "nodeReady",
                format!("node {:?} is not ready", self.node_name()),
            )),
            Some(true) => {}
        }
        unmet
    }
}

fn node_id() -> String {
    const DIGITS: &[u8; 62] = b"0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";
    (0..43)
        .map(|_| char::from(DIGITS[usize::from(rand::random::<u8>()) % DIGITS.len()]))
        .collect()
}
