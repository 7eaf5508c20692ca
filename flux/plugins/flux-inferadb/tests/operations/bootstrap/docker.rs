//! The guide "Run it on Docker", up to the installation of Flux. `make test-guide` runs all of it.

use std::fs;
use std::net::TcpListener;
use std::sync::Arc;

use super::FixedStatus;
use crate::fake_api;
use crate::workspace::{Run, TERRAFORM, Workspace};

/// The probe's report is the file `home/kernel`, and `home/containers` lists the containers.
const DOCKER: &str = r#"#!/bin/sh
case "$1 $2" in
  'run --rm') cat ~/kernel ;;
  'context inspect') echo unix:///var/run/docker.sock ;;
  'container ls') [ "$3" = --quiet ] || cat ~/containers ;;
  'port '*) echo 127.0.0.1:32768 ;;
esac
"#;

/// Lists the files of the artifact.
const FLUX: &str = r#"#!/bin/sh
for path; do :; done
cd "$path" && find . -type f >~/pushed
"#;

const HELM: &str = r#"#!/bin/sh
[ $1 = version ] || { echo "helm $*" >&2; exit 1; }
echo v4.2.4
"#;

/// As BusyBox reports a kernel that has everything.
const KERNEL: &str = "MemTotal:       16000000 kB\nMemAvailable:   12000000 kB\n\
                      vxlan: ip: RTNETLINK answers: Invalid argument\nwireguard: \nbpf: nodev\tbpf\n";

/// Returns a repository without a commit, after the guide's lines before `bootstrap`.
fn follow_the_guide() -> Workspace {
    let workspace = Workspace::with_remote();
    workspace.add_local_release();
    let source = test_support::repository();
    workspace.shell(&format!(
        "tar -C '{}' -c flux/infrastructure | tar -x",
        source.display()
    ));
    let programs = [
        ("docker", DOCKER),
        ("flux", FLUX),
        ("helm", HELM),
        ("terraform", TERRAFORM),
    ];
    for (name, script) in programs {
        workspace.install(name, script);
    }
    workspace.write("home/kernel", KERNEL);
    // The cluster's own load balancer, so that the ports of this machine do not matter.
    workspace.write(
        "home/containers",
        "inferadb.dev.local_ingress 127.0.0.1:8080->80/tcp, 127.0.0.1:8443->443/tcp\n",
    );
    let guide = fs::read_to_string(source.join("docs/deploy/your-app.md")).unwrap();
    let mut lines = guide
        .lines()
        .filter_map(|line| line.strip_prefix("$ flux inferadb "));
    for line in lines.by_ref().take(2) {
        workspace.run(line).exits(0);
    }
    assert_eq!(lines.next(), Some("bootstrap dev"));
    workspace
}

fn check(workspace: &Workspace) -> Run {
    workspace.run("bootstrap dev --dry-run")
}

/// Runs the last command in backticks of an error.
fn follow_the_advice(workspace: &Workspace, failed: &Run) {
    let text = failed.stderr.split_whitespace().collect::<Vec<_>>();
    let text = text.join(" ");
    let (_, command) = text.rsplit_once("`flux inferadb ").unwrap();
    let (arguments, _) = command.split_once('`').unwrap();
    let plugin = env!("CARGO_BIN_EXE_flux-inferadb");
    workspace.shell(&format!(
        "INFERADB_PROVIDER=$PWD/provider/run '{plugin}' {arguments}"
    ));
}

#[test]
fn pushes_a_working_tree_that_has_no_commit() {
    let workspace = follow_the_guide();
    let mirror = r#"--set registry_mirrors={"ghcr.io":"mirror.example.com/ghcr"}"#;
    workspace.run(&format!("init dev {mirror}")).exits(0);
    let url = fake_api::serve(Arc::new(FixedStatus(404)));
    workspace.add_credentials("dev-local", &url, "");
    workspace
        .run("bootstrap dev --only flux --yes")
        .says("oci://mirror.example.com/ghcr/controlplaneio-fluxcd/charts/flux-operator");
    let pushed = workspace.read("home/pushed");
    assert!(
        pushed.contains("apps/dev/hello/deployment.yaml"),
        "{pushed}"
    );
}

#[test]
fn names_all_that_the_host_lacks_before_it_creates_anything() {
    let workspace = follow_the_guide();
    check(&workspace).exits(0).hides(&["warning"]);
    workspace.write("home/kernel", &KERNEL.replace("12000000", "2000000"));
    check(&workspace).exits(0).says("only 1953 MiB are free");

    let kernel = KERNEL
        .replace("16000000", "2000000")
        .replace("Invalid argument", "Not supported")
        .replace("nodev\tbpf", "not supported");
    workspace.write("home/kernel", &kernel);
    workspace.write("home/containers", "web 0.0.0.0:8443->443/tcp\n");
    workspace
        .run("bootstrap dev --yes")
        .exits(2)
        .says("does not support eBPF")
        .says("does not support VXLAN")
        .says("the Docker host has 1953 MiB")
        .says("port 8443 is in use by the container `web`");
    assert_eq!(workspace.read("home/applied"), "");
}

#[test]
fn a_kernel_without_wireguard_can_run_without_encryption() {
    let workspace = follow_the_guide();
    let missing = "wireguard: ip: RTNETLINK answers: Operation not supported";
    workspace.write("home/kernel", &KERNEL.replace("wireguard: ", missing));
    let failed = check(&workspace).exits(2).says("sudo modprobe wireguard");
    follow_the_advice(&workspace, &failed);
    check(&workspace).exits(0);
}

#[test]
fn a_port_in_use_gets_a_free_one_instead() {
    let workspace = follow_the_guide();
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let port = listener.local_addr().unwrap().port();
    let ports = format!(r#"--set regions.local.ports={{"80":8080,"443":{port}}}"#);
    workspace.run(&format!("init dev {ports}")).exits(0);
    let failed = check(&workspace)
        .exits(2)
        .says(&format!("port {port} is in use"));
    follow_the_advice(&workspace, &failed);
    check(&workspace).exits(0);
}

#[test]
fn asks_for_the_secret_of_a_receiver_before_it_creates_anything() {
    let workspace = follow_the_guide();
    workspace
        .run("init dev --with monitoring --set alerts.webhook=true")
        .exits(0);
    check(&workspace)
        .exits(2)
        .says("Set `INFERADB_SECRET_WEBHOOK_URL`");
    // This run could not store it.
    workspace
        .run("bootstrap dev --until infrastructure --dry-run")
        .exits(0);
}
