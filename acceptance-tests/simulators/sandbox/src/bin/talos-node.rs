//! Runs in containers instead of Talos.
//!
//! The container provides a node's address, ports, volumes and environment, as the provider created
//! them. The simulated node itself runs in `container-nodes`, because nodes depend on each other.
//! They communicate through a socket in [`WORLD`], a folder that the tests mount: `A.B.sock` for
//! containers with addresses in `A.B.0.0/16` if it exists, else `nodes.sock`.
//!
//! A connection starts with one of these lines:
//!
//! - `boot ID ADDRESS HOST VERSION USERDATA`: the node runs until the connection ends.
//! - `connect ID PORT`: the connection of a client to this port follows.
//!
//! `images.sh` compiles this file with `rustc`, so it only uses the standard library.

#![allow(
    clippy::print_stderr,
    reason = "a container's log is its standard error"
)]

use std::io::{self, Read, Write};
use std::net::{IpAddr, Shutdown, TcpListener, TcpStream, UdpSocket};
use std::os::unix::net::UnixStream;
use std::process::ExitCode;
use std::{env, fs, thread};

const WORLD: &str = "/talos-world";
/// On a volume, so that the node keeps its ID as long as its volumes.
const IDENTITY: &str = "/system/state/simulated-id";
/// Talos API, Kubernetes API, and the node ports of the ingress gateway.
const PORTS: [u16; 4] = [50_000, 6443, 30_080, 30_443];

fn main() -> ExitCode {
    match run() {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("node stopped: {error}");
            ExitCode::FAILURE
        }
    }
}

fn run() -> io::Result<()> {
    let set = |name: &str| env::var(name).unwrap_or_default();
    if set("PLATFORM") != "container" {
        return Err(io::Error::other(format!(
            "PLATFORM is `{}`, not `container`",
            set("PLATFORM")
        )));
    }
    // Like Talos, whose root is read-only: these paths must be volumes or in memory.
    for path in [
        "/var",
        "/system",
        "/system/state",
        "/run",
        "/tmp",
        "/etc/cni",
        "/etc/kubernetes",
        "/opt",
    ] {
        fs::write(format!("{path}/.writable"), b"")
            .map_err(|error| io::Error::other(format!("cannot write to `{path}`: {error}")))?;
    }
    if fs::write("/.writable", b"").is_ok() {
        return Err(io::Error::other("the root filesystem is not read-only"));
    }
    let id = identity()?;
    let version = set("TALOS_VERSION");
    let host = match version.as_str() {
        // These versions ignore the hostname of the container
        // (https://github.com/siderolabs/talos/pull/14417).
        "v1.14.0" | "v1.14.1" => format!("talos-{}-{}", &id[..3], &id[3..6]),
        _ => fs::read_to_string("/etc/hostname")?.trim().to_owned(),
    };
    for port in PORTS {
        let listener = TcpListener::bind(("0.0.0.0", port))?;
        let id = id.clone();
        thread::spawn(move || accept(&listener, &id, port));
    }
    let mut world = connect()?;
    writeln!(
        world,
        "boot {id} {} {host} {version} {}",
        address()?,
        set("USERDATA")
    )?;
    eprintln!("node {host} is {id}");
    // The connection stays open until the tests end.
    io::copy(&mut world, &mut io::sink())?;
    Ok(())
}

/// Returns the ID of the node. Creates it on the first boot.
fn identity() -> io::Result<String> {
    if let Ok(id) = fs::read_to_string(IDENTITY) {
        return Ok(id);
    }
    let mut random = [0; 12];
    fs::File::open("/dev/urandom")?.read_exact(&mut random)?;
    let id: String = random
        .iter()
        .flat_map(|byte| [byte >> 4, byte & 15])
        .filter_map(|half| char::from_digit(half.into(), 16))
        .collect();
    fs::write(IDENTITY, &id)?;
    Ok(id)
}

/// Connects to `container-nodes`.
fn connect() -> io::Result<UnixStream> {
    let address = address()?.to_string();
    let network: Vec<&str> = address.split('.').take(2).collect();
    let own = format!("{WORLD}/{}.sock", network.join("."));
    UnixStream::connect(if fs::exists(&own)? {
        own
    } else {
        format!("{WORLD}/nodes.sock")
    })
}

/// Returns the address of the container. Sends no packets.
fn address() -> io::Result<IpAddr> {
    let socket = UdpSocket::bind("0.0.0.0:0")?;
    socket.connect("192.0.2.1:9")?;
    Ok(socket.local_addr()?.ip())
}

fn accept(listener: &TcpListener, id: &str, port: u16) {
    for stream in listener.incoming().flatten() {
        let id = id.to_owned();
        thread::spawn(move || {
            if let Err(error) = relay(&stream, &id, port) {
                eprintln!("a connection to port {port} ended: {error}");
            }
            let _ = stream.shutdown(Shutdown::Both);
        });
    }
}

fn relay(outside: &TcpStream, id: &str, port: u16) -> io::Result<()> {
    let mut world = connect()?;
    writeln!(world, "connect {id} {port}")?;
    let mut from_outside = outside.try_clone()?;
    let mut to_world = world.try_clone()?;
    thread::spawn(move || {
        let _ = io::copy(&mut from_outside, &mut to_world);
        let _ = to_world.shutdown(Shutdown::Write);
    });
    let mut to_outside = outside;
    io::copy(&mut world, &mut to_outside)?;
    Ok(())
}
