//! The tests' Docker engine shares nothing with one that runs as a service.

use std::process::Command;

/// Imitates such a host in new namespaces: containerd listens on its usual socket, `docker0` exists,
/// and `daemon.json` has settings that conflict with ours.
const BESIDE_A_SERVICE: &str = r#"
work=$(mktemp -d)
for folder in /run "$work"; do mount -t tmpfs none "$folder"; done
mkdir -p /etc/docker
mount -t tmpfs none /etc/docker
echo '{ "data-root": "/nowhere" }' >/etc/docker/daemon.json
ip link set lo up
ip link add docker0 type bridge
containerd --root "$work/service" >"$work/service.log" 2>&1 &
for _ in $(seq 1200); do [ -S /run/containerd/containerd.sock ] || sleep 0.1; done

network() { ip -brief link; ip route; iptables-save | grep -v '^#' || true; cat /proc/sys/net/ipv4/ip_forward; }
before=$(network)
"$0/start.sh" "$work/engine"
export DOCKER_HOST=unix://$work/engine/docker.sock
mkdir -p "$work/root/talos-world"
for file in /bin/ls $(ldd /bin/ls | grep -oE '/[^ ]+'); do cp --parents -L "$file" "$work/root"; done
tar -C "$work/root" -c . | docker import - probe >/dev/null
touch "$work/engine/world/nodes.sock"
docker network create region >/dev/null
docker run --rm --network region --env PLATFORM=container probe /bin/ls /talos-world
diff <(echo "$before") <(network)
"$0/stop.sh" "$work/engine"
diff <(echo "$before") <(network)
"#;

#[test]
#[ignore = "needs docker"]
fn works_beside_a_running_docker_and_leaves_its_network_alone() {
    let output = Command::new("unshare")
        .args(["--net", "--mount", "--pid", "--fork", "--mount-proc"])
        .args(["bash", "-euc", BESIDE_A_SERVICE])
        .arg(test_support::repository().join("acceptance-tests/tools/docker-engine"))
        .output()
        .unwrap();
    assert!(output.status.success(), "{output:?}");
    assert_eq!(String::from_utf8_lossy(&output.stdout), "nodes.sock\n");
}
