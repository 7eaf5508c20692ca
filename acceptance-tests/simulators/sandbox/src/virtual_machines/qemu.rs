//! One VM: its disk, its firmware and its process.

use std::io;
use std::path::PathBuf;

use sandbox_core::instance_host::Instance;
use tempfile::TempDir;
use tokio::process::{Child, Command};
use tokio::sync::mpsc;

use super::network::{Interface, Network};
use super::{Config, run};

/// The UEFI firmware in the package `ovmf` of Debian and Ubuntu, and its variables.
const FIRMWARE: &str = "/usr/share/OVMF/OVMF_CODE_4M.fd";
const VARIABLES: &str = "/usr/share/OVMF/OVMF_VARS_4M.fd";

pub(super) enum Power {
    On,
    Off,
}

pub(super) struct Machine {
    name: String,
    /// The key of `disk_encryption` comes from it.
    uuid: String,
    interfaces: Vec<Interface>,
    /// The disk, and the firmware's variables, in which Talos selects the boot entry.
    folder: TempDir,
    console: PathBuf,
}

impl Machine {
    pub(super) async fn create(
        config: &Config,
        network: &Network,
        instance: &Instance,
    ) -> io::Result<Self> {
        if instance.talos_version.as_ref() != Some(&config.talos_version) {
            return Err(io::Error::other(format!(
                "the disk image has Talos {}, but the instance needs {:?}",
                config.talos_version, instance.talos_version
            )));
        }
        let folder = tempfile::tempdir()?;
        tokio::fs::copy(VARIABLES, folder.path().join("variables")).await?;
        run(Command::new("qemu-img")
            .args(["create", "-f", "qcow2", "-F", "raw", "-b"])
            .arg(tokio::fs::canonicalize(&config.disk_image).await?)
            .arg(folder.path().join("disk"))
            .arg("20G"))
        .await?;
        let mut interfaces = Vec::new();
        for address in instance.public_ip.into_iter().chain([instance.private_ip]) {
            interfaces.push(network.connect(address).await?);
        }
        let name = instance.private_dns_name.clone();
        Ok(Self {
            console: std::path::absolute(config.logs.join(format!("{name}.log")))?,
            name,
            uuid: sandbox_core::random::uuid(),
            interfaces,
            folder,
        })
    }

    /// Runs the VM until `switches` is closed, and then deletes it. A reboot keeps the process.
    pub(super) async fn run(self, mut switches: mpsc::UnboundedReceiver<Power>) -> io::Result<()> {
        let mut process = self.power_on().await?;
        loop {
            let is_running = process.id().is_some();
            tokio::select! {
                // QEMU ends without an error if Talos shuts down.
                status = process.wait(), if is_running => {
                    let status = status?;
                    if !status.success() {
                        return Err(io::Error::other(format!("QEMU has ended with {status}")));
                    }
                }
                switch = switches.recv() => {
                    if is_running {
                        process.kill().await?;
                    }
                    match switch {
                        Some(Power::On) => process = self.power_on().await?,
                        Some(Power::Off) => {}
                        None => break,
                    }
                }
            }
        }
        for interface in self.interfaces {
            interface.delete().await?;
        }
        Ok(())
    }

    async fn power_on(&self) -> io::Result<Child> {
        let mut options = tokio::fs::OpenOptions::new();
        let has_kvm = options.write(true).open("/dev/kvm").await.is_ok();
        let (accelerator, cpus) = if has_kvm { ("kvm", "2") } else { ("tcg", "1") };
        let console = self.console.display();
        let mut qemu = Command::new("qemu-system-x86_64");
        qemu.current_dir(self.folder.path())
            .args(["-name", &self.name, "-uuid", &self.uuid])
            .args(["-nodefaults", "-display", "none", "-machine", "q35"])
            .args(["-accel", accelerator, "-cpu", "max", "-smp", cpus])
            .args(["-m", "4G", "-device", "virtio-rng-pci"])
            .arg("-drive")
            .arg(format!("if=pflash,format=raw,readonly=on,file={FIRMWARE}"))
            .args(["-drive", "if=pflash,format=raw,file=variables"])
            .args(["-drive", "if=virtio,format=qcow2,cache=unsafe,file=disk"])
            .args(["-serial", "chardev:console", "-chardev"])
            .arg(format!("file,id=console,append=on,path={console}"));
        for Interface { tap, mac } in &self.interfaces {
            qemu.arg("-netdev")
                .arg(format!("tap,id={tap},ifname={tap},script=no,downscript=no"))
                .arg("-device")
                .arg(format!("virtio-net-pci,netdev={tap},mac={mac},romfile="));
        }
        qemu.kill_on_drop(true).spawn()
    }
}
