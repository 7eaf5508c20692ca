//! Runs the Droplets of the simulated DigitalOcean as QEMU VMs, which boot a disk image of Talos.
//!
//! Talos does not accept loopback addresses, so this needs root and a network namespace of its own:
//! see [`Namespace`]. [`network`] connects the VMs, [`metadata`] gives them their configs, and
//! [`qemu`] runs them.

mod metadata;
mod namespace;
mod network;
mod qemu;

use std::collections::BTreeMap;
use std::io;
use std::net::Ipv4Addr;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use futures_util::future::BoxFuture;
use sandbox_core::instance_host::{Instance, InstanceHost};
use tokio::sync::mpsc;
use tokio::task::JoinHandle;

use self::metadata::Metadata;
pub use self::namespace::Namespace;
use self::network::Network;
pub use self::network::VPC;
use self::qemu::{Machine, Power};
use crate::digitalocean;

/// What the VMs boot, and where their files are.
#[derive(Clone, Debug)]
pub struct Config {
    /// A raw disk image of Talos for the platform `digital-ocean` on amd64. It is not changed.
    pub disk_image: PathBuf,
    /// The version of Talos in the image. A Droplet that asks for another one is a failure.
    pub talos_version: String,
    /// The folder for the output of each VM's console, which outlasts the VM.
    pub logs: PathBuf,
}

/// Receives the reasons why VMs do not run. The cloud does not notice them.
pub type Failures = mpsc::UnboundedReceiver<String>;

/// Starts a DigitalOcean whose Droplets are VMs. Its VPCs must be inside [`VPC`].
pub async fn start(
    namespace: &Namespace,
    config: Config,
) -> io::Result<(digitalocean::Sandbox, Failures)> {
    tokio::fs::create_dir_all(&config.logs).await?;
    let (failures, receiver) = mpsc::unbounded_channel();
    let host = Host {
        config: Arc::new(config),
        network: Arc::new(Network::create(namespace).await?),
        metadata: Metadata::start().await?,
        machines: Mutex::default(),
        failures,
    };
    let cloud = digitalocean::Sandbox::start_with(Arc::new(host), network::LOAD_BALANCERS.addr());
    Ok((cloud.await.map_err(io::Error::other)?, receiver))
}

struct Host {
    config: Arc<Config>,
    network: Arc<Network>,
    metadata: Metadata,
    machines: Mutex<BTreeMap<String, Handle>>,
    failures: mpsc::UnboundedSender<String>,
}

/// The task of a VM. It deletes the VM when `power` is dropped.
struct Handle {
    power: mpsc::UnboundedSender<Power>,
    task: JoinHandle<()>,
}

impl Host {
    fn machines(&self) -> MutexGuard<'_, BTreeMap<String, Handle>> {
        self.machines.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn switch(&self, instance_id: &str, power: Power) {
        if let Some(machine) = self.machines().get(instance_id) {
            // A task that has ended has reported why.
            let _ = machine.power.send(power);
        }
    }
}

impl InstanceHost for Host {
    fn started(&self, instance: Instance) {
        self.metadata.add(&instance);
        let id = instance.instance_id.clone();
        let (power, switches) = mpsc::unbounded_channel();
        let config = Arc::clone(&self.config);
        let network = Arc::clone(&self.network);
        let failures = self.failures.clone();
        let task = tokio::spawn(async move {
            let run = async {
                let machine = Machine::create(&config, &network, &instance).await?;
                machine.run(switches).await
            };
            if let Err(error) = run.await {
                let _ = failures.send(format!("VM `{}`: {error}", instance.private_dns_name));
            }
        });
        self.machines().insert(id, Handle { power, task });
    }

    fn stopped(&self, instance_id: &str) {
        self.switch(instance_id, Power::Off);
    }

    /// A Droplet keeps its addresses.
    fn restarted(&self, instance_id: &str, _public_ip: Option<Ipv4Addr>) {
        self.switch(instance_id, Power::On);
    }

    fn terminated(&self, instance_id: &str) -> BoxFuture<'static, ()> {
        let task = self.machines().remove(instance_id).map(|it| it.task);
        Box::pin(async move {
            if let Some(task) = task {
                let _ = task.await;
            }
        })
    }
}

/// Runs a program to its end. The error has what it has printed.
async fn run(command: &mut tokio::process::Command) -> io::Result<()> {
    let output = command.output().await;
    let reason = match output {
        Ok(output) if output.status.success() => return Ok(()),
        Ok(output) => String::from_utf8_lossy(&output.stderr).into_owned(),
        Err(error) => error.to_string(),
    };
    let command = command.as_std();
    Err(io::Error::other(format!("{command:?} failed: {reason}")))
}
