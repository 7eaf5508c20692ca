//! A network namespace for each region. The test's own namespace is the internet, and routes
//! between them as the tailnet does.

use std::net::{Shutdown, TcpListener, TcpStream};
use std::process::Command;

use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, DnType, IsCa, KeyPair};

use crate::workspace::Workspace;

pub(super) const GATEWAY: &str = "10.0.0.1";
const ISOLATED: &str = "INFERADB_TEST_IS_ISOLATED";

/// Runs the calling test again in new namespaces, so that no route, mount or process outlives it.
/// Returns true in there.
pub(super) fn isolate() -> bool {
    if std::env::var_os(ISOLATED).is_some() {
        return true;
    }
    let mut unshare = Command::new("unshare");
    unshare.args([
        "--map-root-user",
        "--net",
        "--mount",
        "--pid",
        "--mount-proc",
        "--kill-child",
    ]);
    unshare.arg(std::env::current_exe().unwrap()).args([
        "--exact",
        "--include-ignored",
        "--nocapture",
    ]);
    let folder = tempfile::tempdir().unwrap();
    unshare
        .arg(std::thread::current().name().unwrap())
        .env(ISOLATED, "1")
        .env("TMPDIR", folder.path());
    assert!(unshare.status().unwrap().success());
    false
}

/// Creates the internet, on which the public name leads to `port`.
pub(super) fn start(workspace: &Workspace, port: u16) {
    workspace.shell("mount -t tmpfs none /run && ip route add local 10.0.0.0/24 dev lo");
    set_link(true);
    let listener = TcpListener::bind((GATEWAY, 443)).unwrap();
    std::thread::spawn(move || {
        for client in listener.incoming().flatten() {
            let server = TcpStream::connect(("127.0.0.1", port)).unwrap();
            for (mut from, mut to) in [
                (client.try_clone().unwrap(), server.try_clone().unwrap()),
                (server, client),
            ] {
                std::thread::spawn(move || {
                    std::io::copy(&mut from, &mut to).and_then(|_| to.shutdown(Shutdown::Write))
                });
            }
        }
    });
}

/// `pods` is the start of the pods' addresses, such as `10.110.0`.
pub(super) fn add_region(workspace: &Workspace, name: &str, pods: &str, dns: &str) {
    workspace.shell(&format!(
        "ip netns add {name} && ip link add {name} type veth peer eth0 netns {name}
         ip address add {pods}.254/24 dev {name} && ip link set {name} up && ip route add {dns} dev {name}
         ip -n {name} link set lo up && ip -n {name} link set eth0 up && ip -n {name} address add {pods}.1/24 dev eth0
         ip -n {name} address add {dns} dev lo && ip -n {name} route add local {pods}.64/26 dev lo
         ip -n {name} route add default via {pods}.254"
    ));
}

/// Connects or separates the regions. Packets are dropped, not refused.
pub(super) fn set_link(is_up: bool) {
    std::fs::write(
        "/proc/sys/net/ipv4/ip_forward",
        if is_up { "1" } else { "0" },
    )
    .unwrap();
}

/// Writes a folder like cert-manager's Secret for each common name, all from one new CA.
pub(super) fn issue_certificates(workspace: &Workspace, authority: &str, names: &[&str]) {
    let mut ca = CertificateParams::default();
    ca.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    ca.distinguished_name.push(DnType::CommonName, authority);
    let ca = CertifiedIssuer::self_signed(ca, KeyPair::generate().unwrap()).unwrap();
    for name in names {
        let key = KeyPair::generate().unwrap();
        let mut certificate = CertificateParams::new([(*name).to_owned()]).unwrap();
        certificate
            .distinguished_name
            .push(DnType::CommonName, *name);
        workspace.write(
            &format!("secrets/{name}-tls/tls.crt"),
            &certificate.signed_by(&key, &ca).unwrap().pem(),
        );
        workspace.write(&format!("secrets/{name}-tls/tls.key"), &key.serialize_pem());
        workspace.write(&format!("secrets/{name}-tls/ca.crt"), &ca.pem());
    }
}
