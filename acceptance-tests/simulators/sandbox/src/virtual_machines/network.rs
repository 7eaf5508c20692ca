//! The two bridges of the VMs, with DHCP and NAT. Like a Droplet, a VM has its public address on
//! its first interface, and its private one on the second.

use std::io;
use std::net::Ipv4Addr;

use ipnet::Ipv4Net;
use tempfile::TempDir;
use tokio::process::{Child, Command};

use super::namespace::{Namespace, UPLINK};
use super::run;

/// The network that must contain all VPCs.
pub const VPC: Ipv4Net = Ipv4Net::new_assert(Ipv4Addr::new(10, 20, 0, 0), 16);
/// The cloud derives a public address from the private one.
pub(super) const PUBLIC: Ipv4Net = Ipv4Net::new_assert(Ipv4Addr::new(10, 120, 0, 0), 16);
pub(super) const LOAD_BALANCERS: Ipv4Net = Ipv4Net::new_assert(Ipv4Addr::new(10, 220, 0, 0), 16);
/// The addresses of the sandbox on the two bridges.
pub(super) const GATEWAY: Ipv4Addr = Ipv4Addr::new(10, 120, 255, 254);
const VPC_GATEWAY: Ipv4Addr = Ipv4Addr::new(10, 20, 255, 254);
pub(super) const METADATA: Ipv4Addr = Ipv4Addr::new(169, 254, 169, 254);
/// That of slirp4netns.
pub(super) const NAME_SERVER: Ipv4Addr = Ipv4Addr::new(10, 0, 2, 3);

pub(super) struct Network {
    /// A file for each address that DHCP gives out.
    leases: TempDir,
    _dhcp: Child,
}

/// A network interface of a VM.
pub(super) struct Interface {
    pub(super) tap: String,
    pub(super) mac: String,
}

impl Network {
    pub(super) async fn create(_: &Namespace) -> io::Result<Self> {
        ip("link set lo up").await?;
        // All addresses of a block on this link are local.
        ip(&format!("address add {LOAD_BALANCERS} dev lo")).await?;
        ip(&format!("address add {METADATA} dev lo")).await?;
        for (bridge, address) in [("public", GATEWAY), ("private", VPC_GATEWAY)] {
            ip(&format!("link add name {bridge} up type bridge")).await?;
            ip(&format!("address add {address}/16 dev {bridge}")).await?;
        }
        tokio::fs::write("/proc/sys/net/ipv4/ip_forward", "1").await?;
        run(Command::new("nft").arg(format!(
            "add table ip nat; \
             add chain ip nat outbound {{ type nat hook postrouting priority srcnat; }}; \
             add rule ip nat outbound oifname {UPLINK} masquerade"
        )))
        .await?;

        // Talos needs an address before it can ask the metadata service for its addresses.
        let leases = tempfile::tempdir()?;
        let dhcp = Command::new("dnsmasq")
            .args(["--no-daemon", "--conf-file=/dev/null", "--leasefile-ro"])
            .args(["--port=0", "--interface=public", "--quiet-dhcp"])
            .arg(format!("--dhcp-range={},static", PUBLIC.addr()))
            .arg(format!("--dhcp-option=option:dns-server,{NAME_SERVER}"))
            .arg(format!("--dhcp-hostsdir={}", leases.path().display()))
            .kill_on_drop(true)
            .spawn()?;
        Ok(Self {
            leases,
            _dhcp: dhcp,
        })
    }

    /// Creates the interface for a public or private address.
    pub(super) async fn connect(&self, address: Ipv4Addr) -> io::Result<Interface> {
        let [a, b, c, d] = address.octets();
        let tap = format!("tap{:08x}", address.to_bits());
        let mac = format!("52:54:{a:02x}:{b:02x}:{c:02x}:{d:02x}");
        let bridge = if PUBLIC.contains(&address) {
            let lease = self.leases.path().join(&tap);
            tokio::fs::write(lease, format!("{mac},{address}\n")).await?;
            "public"
        } else if VPC.contains(&address) {
            "private"
        } else {
            return Err(io::Error::other(format!("{address} is outside {VPC}")));
        };
        ip(&format!("tuntap add {tap} mode tap")).await?;
        ip(&format!("link set {tap} up master {bridge}")).await?;
        Ok(Interface { tap, mac })
    }
}

impl Interface {
    pub(super) async fn delete(self) -> io::Result<()> {
        ip(&format!("link delete {}", self.tap)).await
    }
}

async fn ip(arguments: &str) -> io::Result<()> {
    run(Command::new("ip").args(arguments.split(' '))).await
}
