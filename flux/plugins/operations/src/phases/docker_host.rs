//! Checks that the host of a Docker engine can run a new cluster. The nodes share its kernel, its
//! memory and its ports.

use std::io::ErrorKind;
use std::net::Ipv4Addr;

use inferadb_environment::Region;
use inferadb_terminal::PAGES;
use inferadb_terminal::error::{Error, Result};
use inferadb_terminal::output::print_warning;
use tokio::net::TcpListener;

use crate::clients::inventory::Cluster;
use crate::clients::process::Program;
use crate::deployment::{Deployment, dev_registry};
use crate::output::joined;

/// What the smallest platform uses at idle, with a little room.
const CONTROL_PLANE_MIB: u64 = 2560;
const WORKER_MIB: u64 = 1280;

/// Runs in a container, because Docker Desktop has a kernel of its own. Adding a link also loads
/// its module, which nodes may not do. A link of the type `vxlan` fails later, for lack of an ID.
const PROBE: &str = r#"cat /proc/meminfo
for type in vxlan wireguard; do echo "$type: $(ip link add "$type" type "$type" 2>&1)"; done
echo "bpf: $(grep -w bpf /proc/filesystems || echo not supported)""#;

/// Fails with everything that the host lacks.
pub(super) async fn check(deployment: &Deployment, cluster: &Cluster) -> Result<()> {
    let region = deployment.region(cluster)?;
    let report = probe(deployment).await?;
    let mut errors = missing_features(&report, deployment, region);
    errors.extend(check_memory(&report, region).err());
    errors.extend(check_ports(deployment, cluster, region).await.err());
    joined("prerequisites", errors).map_or(Ok(()), Err)
}

async fn probe(deployment: &Deployment) -> Result<String> {
    let options = [
        "--rm",
        "--network=none",
        "--cap-add=NET_ADMIN",
        "--entrypoint=sh",
    ];
    let run = Program::new("docker").arg("run").args(options);
    let run = run.args([&dev_registry::image(deployment), "-c", PROBE]);
    let report = run.output().await.map_err(|error| {
        error.next(format!(
            "Nothing was changed. If Docker cannot pull the image, check the host's DNS, or follow \
             {PAGES}/docs/operate/mirrors.md."
        ))
    })?;
    Ok(report.expose().to_owned())
}

fn value<'r>(report: &'r str, key: &str) -> Option<&'r str> {
    let mut lines = report.lines();
    lines.find_map(|line| Some(line.strip_prefix(key)?.strip_prefix(':')?.trim()))
}

fn missing_features(report: &str, deployment: &Deployment, region: &Region) -> Vec<Error> {
    let update = "Cilium needs Linux 5.10 or later with that feature. Update the host's kernel.";
    let without_encryption = format!(
        "Load the module with `sudo modprobe wireguard`. If the kernel has none, run \
         `flux inferadb init {} --set regions.{}.pod_encryption=false`.",
        deployment.name(),
        region.name
    );
    let features = [
        ("bpf", "eBPF", true, update),
        ("vxlan", "VXLAN", true, update),
        (
            "wireguard",
            "WireGuard",
            region.pod_encryption,
            &without_encryption,
        ),
    ];
    let is_missing = |key| {
        let answer = value(report, key).unwrap_or_default().to_lowercase();
        answer.contains("not supported") || answer.contains("unknown device type")
    };
    let missing = features
        .into_iter()
        .filter(|(key, _, is_needed, _)| *is_needed && is_missing(key));
    missing
        .map(|(_, name, _, next)| {
            Error::new(format!(
                "the kernel of the Docker host does not support {name}"
            ))
            .next(next)
        })
        .collect()
}

fn check_memory(report: &str, region: &Region) -> Result<()> {
    let mib = |key| {
        let kib = value(report, key).and_then(|it| it.strip_suffix(" kB")?.parse::<u64>().ok());
        kib.map(|kib| kib >> 10)
    };
    let workers: u32 = region.worker_pools.values().filter_map(|it| it.count).sum();
    let needed =
        u64::from(region.control_plane.count) * CONTROL_PLANE_MIB + u64::from(workers) * WORKER_MIB;
    match (mib("MemTotal"), mib("MemAvailable")) {
        (Some(total), _) if total < needed => {
            let problem = format!(
                "the nodes need at least {needed} MiB of memory, but the Docker host has {total} MiB"
            );
            return Err(Error::new(problem).next(
                "Give Docker more memory, in Docker Desktop under Settings, Resources. Or use fewer \
                 nodes.",
            ));
        }
        (Some(_), Some(free)) if free < needed => print_warning(&format!(
            "the nodes need at least {needed} MiB of memory, but only {free} MiB are free on the \
             Docker host. Stop other containers and programs."
        )),
        (Some(_), Some(_)) => {}
        _ => print_warning("cannot read the memory of the Docker host"),
    }
    Ok(())
}

/// Fails for a port of the ingress that something else listens on, and proposes free ones.
async fn check_ports(deployment: &Deployment, cluster: &Cluster, region: &Region) -> Result<()> {
    let docker = |arguments: [&str; 3]| Program::new("docker").args(arguments).output();
    let engine = docker(["context", "inspect", "--format={{.Endpoints.docker.Host}}"]).await?;
    let is_local = ["unix://", "tcp://127.", "tcp://localhost"];
    // The provider reports the ports of another machine when it publishes them.
    if !is_local.iter().any(|it| engine.expose().starts_with(it)) {
        return Ok(());
    }
    let containers = docker(["container", "ls", "--format={{.Names}} {{.Ports}}"]).await?;
    let own = format!("{}_", cluster.network_name());
    let (mut problems, mut settings) = (Vec::new(), Vec::new());
    for (listener, default) in region.cloud.descriptor().ingress_ports {
        let ports = region.options.ports.as_ref();
        let configured = ports.and_then(|ports| ports.get(&listener.to_string()));
        let mut port = *configured.unwrap_or(default);
        let mut lines = containers.expose().lines();
        let holder = lines.find(|line| line.contains(&format!(":{port}->")));
        match holder.and_then(|line| line.split(' ').next()) {
            Some(name) if name.starts_with(&own) => {}
            None if !is_in_use(port).await => {}
            holder => {
                let by = holder.map(|name| format!(" by the container `{name}`"));
                problems.push(format!("port {port} is in use{}", by.unwrap_or_default()));
                port = free_port_above(*default).await;
            }
        }
        settings.push(format!("\"{listener}\": {port}"));
    }
    if problems.is_empty() {
        return Ok(());
    }
    Err(Error::new(problems.join(", and ")).next(format!(
        "Stop what listens there, or run `flux inferadb init {} --set 'regions.{}.ports={{{}}}'`.",
        deployment.name(),
        region.name,
        settings.join(", ")
    )))
}

async fn is_in_use(port: u16) -> bool {
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, port)).await;
    listener.is_err_and(|error| error.kind() == ErrorKind::AddrInUse)
}

/// Keeps the last digits, which tell HTTP from HTTPS.
async fn free_port_above(port: u16) -> u16 {
    for other in (port..=u16::MAX).step_by(1000).skip(1) {
        if !is_in_use(other).await {
            return other;
        }
    }
    port
}
