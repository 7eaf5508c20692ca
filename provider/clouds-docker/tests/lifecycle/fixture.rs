//! The engine, and the specs that the tests apply.

use std::collections::BTreeMap;
use std::process::Command;
use std::sync::Arc;

use clouds::docker::DockerSettings;
use clouds::{
    Cloud, ClusterSpec, MachineRole, MachineSpec, NetworkSpec, RegionSpec, RegionState, RootDisk,
    Scope, Topology,
};
use zeroize::Zeroizing;

fn variable(name: &str) -> String {
    std::env::var(name).unwrap_or_else(|_| {
        panic!("{name} is not set. Run this test with `cargo xtask test --suite=docker`.")
    })
}

pub(crate) async fn cloud() -> Arc<dyn Cloud> {
    cloud_with(DockerSettings::default()).await
}

pub(crate) async fn cloud_with(settings: DockerSettings) -> Arc<dyn Cloud> {
    let filter = tracing_subscriber::EnvFilter::from_default_env();
    let _ = tracing_subscriber::fmt()
        .with_env_filter(filter)
        .with_writer(std::io::stderr)
        .try_init();
    clouds_docker::connect(DockerSettings {
        host: Some(variable("INFERADB_TEST_DOCKER_HOST")),
        load_balancer_image: Some(variable("INFERADB_TEST_PROXY_IMAGE")),
        backup_image: Some(variable("INFERADB_TEST_STORE_IMAGE")),
        ..settings
    })
    .await
    .expect("settings")
}

/// Returns the output lines of `docker ARGUMENTS`.
pub(crate) fn docker(arguments: &[&str]) -> Vec<String> {
    let output = Command::new("docker")
        .env("DOCKER_HOST", variable("INFERADB_TEST_DOCKER_HOST"))
        .args(arguments)
        .output()
        .unwrap();
    assert!(
        output.status.success(),
        "docker {arguments:?}: {}",
        String::from_utf8_lossy(&output.stderr)
    );
    String::from_utf8_lossy(&output.stdout)
        .lines()
        .map(str::to_owned)
        .collect()
}

/// Lists all objects with the label of this environment.
pub(crate) fn objects(environment: &str) -> Vec<String> {
    let label = format!("label=inferadb.com/environment={environment}");
    let mut all = docker(&[
        "ps",
        "-a",
        "--filter",
        &label,
        "--format",
        "container {{.Names}}",
    ]);
    all.extend(docker(&[
        "volume",
        "ls",
        "--filter",
        &label,
        "--format",
        "volume {{.Name}}",
    ]));
    all.extend(docker(&[
        "network",
        "ls",
        "--filter",
        &label,
        "--format",
        "network {{.Name}}",
    ]));
    all
}

pub(crate) fn scope(environment: &str) -> Scope {
    Scope {
        environment: environment.to_owned(),
        region: "local".to_owned(),
    }
}

pub(crate) fn team(value: &str) -> BTreeMap<String, String> {
    BTreeMap::from([("team".to_owned(), value.to_owned())])
}

pub(crate) fn region_spec(environment: &str, cidr: &str, ports: &[(u16, u16)]) -> RegionSpec {
    RegionSpec {
        scope: scope(environment),
        network: NetworkSpec::New(cidr.parse().unwrap()),
        topology: Topology::Public,
        single_nat_gateway: false,
        public_ingress: true,
        ingress_proxy_protocol: false,
        zones: Vec::new(),
        ingress_sizing: clouds::BalancerSizing::default(),
        ingress_allowed_cidrs: Vec::new(),
        dns: Vec::new(),
        ports: ports.iter().copied().collect(),
        tags: team("platform"),
    }
}

pub(crate) fn cluster_spec(environment: &str, name: &str, region: &RegionState) -> ClusterSpec {
    ClusterSpec {
        scope: scope(environment),
        name: name.to_owned(),
        region: region.clone(),
        public_api: true,
        integration: None,
        kubernetes_api_allowed_cidrs: Vec::new(),
        firewall_rules: clouds::FirewallRules::new(),
        talos_api_allowed_cidrs: Vec::new(),
        tags: team("platform"),
    }
}

pub(crate) fn machine_spec(
    role: MachineRole,
    pool: &str,
    index: u32,
    replaces: Option<String>,
) -> MachineSpec {
    MachineSpec {
        role,
        pool: pool.to_owned(),
        index,
        replaces,
        machine_type: "1cpu-1gib".to_owned(),
        zone: String::new(),
        subnet_id: String::new(),
        public_address: false,
        image_id: variable("INFERADB_TEST_TALOS_IMAGE"),
        root_disk: RootDisk {
            size_gib: 20,
            volume_type: "gp3".to_owned(),
            encryption_key: None,
        },
        user_data: Zeroizing::new(b"version: v1alpha1\n# not a config\n".to_vec()),
        temporary_config: None,
        bundle_fingerprint: "0123456789abcdef".to_owned(),
        identity: None,
        tags: team("platform"),
    }
}
