//! The tests that need a Docker engine.

use std::collections::BTreeMap;
use std::net::TcpListener;
use std::process::Command;
use std::sync::Arc;

use clouds::docker::DockerSettings;
use clouds::{
    AnchorTag, ApplyContext, BackupSpec, Cloud, ClusterRef, ClusterSpec, Error, MachineRole,
    MachineSpec, MachineStatus, NetworkSpec, OwnershipId, RegionSpec, RegionState, ResourceKind,
    RootDisk, Scope, TargetHealth, Topology,
};
use zeroize::Zeroizing;

fn variable(name: &str) -> String {
    std::env::var(name).unwrap_or_else(|_| {
        panic!("{name} is not set. Run this test with `cargo xtask test docker`.")
    })
}

async fn cloud() -> Arc<dyn Cloud> {
    let filter = tracing_subscriber::EnvFilter::from_default_env();
    let _ = tracing_subscriber::fmt()
        .with_env_filter(filter)
        .with_writer(std::io::stderr)
        .try_init();
    clouds_docker::connect(DockerSettings {
        host: Some(variable("INFERADB_TEST_DOCKER_HOST")),
        load_balancer_image: Some(variable("INFERADB_TEST_PROXY_IMAGE")),
        backup_image: Some(variable("INFERADB_TEST_STORE_IMAGE")),
        ..DockerSettings::default()
    })
    .await
    .expect("settings")
}

/// Returns the output lines of `docker ARGUMENTS`.
fn docker(arguments: &[&str]) -> Vec<String> {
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
fn objects(environment: &str) -> Vec<String> {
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

fn scope(environment: &str) -> Scope {
    Scope {
        environment: environment.to_owned(),
        region: "local".to_owned(),
    }
}

fn team(value: &str) -> BTreeMap<String, String> {
    BTreeMap::from([("team".to_owned(), value.to_owned())])
}

fn region_spec(environment: &str, cidr: &str, ports: &[(u16, u16)]) -> RegionSpec {
    RegionSpec {
        scope: scope(environment),
        network: NetworkSpec::New(cidr.parse().unwrap()),
        topology: Topology::Public,
        single_nat_gateway: false,
        public_ingress: true,
        ingress_proxy_protocol: false,
        zones: Vec::new(),
        ingress_allowed_cidrs: Vec::new(),
        dns: None,
        ports: ports.iter().copied().collect(),
        tags: team("platform"),
    }
}

fn cluster_spec(environment: &str, name: &str, region: &RegionState) -> ClusterSpec {
    ClusterSpec {
        scope: scope(environment),
        name: name.to_owned(),
        region: region.clone(),
        public_api: true,
        integration: None,
        kubernetes_api_allowed_cidrs: Vec::new(),
        talos_api_allowed_cidrs: Vec::new(),
        tags: team("platform"),
    }
}

fn machine_spec(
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
        bundle_fingerprint: "0123456789abcdef".to_owned(),
        identity: None,
        tags: team("platform"),
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs docker"]
async fn region_lifecycle() {
    let cloud = cloud().await;
    eprintln!("account {}", cloud.account().await.expect("account"));
    assert_eq!(objects("test-region"), Vec::<String>::new());
    let spec = region_spec("test-region", "10.201.0.0/16", &[(80, 18080), (443, 18443)]);
    let ownership_id = OwnershipId::random();
    let first = cloud
        .apply_region(&spec, &ApplyContext::new(&ownership_id, None))
        .await
        .expect("apply");
    assert_eq!(
        (first.drift.clone(), first.tags.clone()),
        (Vec::new(), team("platform"))
    );
    assert_eq!(first.ingress.as_ref().unwrap().ports, spec.ports);
    let again = self::cloud()
        .await
        .apply_region(&spec, &ApplyContext::new(&ownership_id, None))
        .await
        .expect("again");
    assert_eq!(again, first);

    let anchor = cloud
        .anchor(ResourceKind::Region, &first.network_id)
        .await
        .unwrap()
        .expect("anchor");
    assert!(!anchor.finished && anchor.ownership_id.as_ref() == Some(&ownership_id));
    // Another owner can adopt the region.
    let second = OwnershipId::random();
    cloud
        .tag_anchor(&anchor, &AnchorTag::Finished)
        .await
        .unwrap();
    cloud
        .tag_anchor(&anchor, &AnchorTag::Owner(second.clone()))
        .await
        .unwrap();
    let anchor = cloud
        .anchor(ResourceKind::Region, &first.network_id)
        .await
        .unwrap()
        .unwrap();
    assert!(
        anchor.ownership_id.as_ref() == Some(&second) && anchor.finished,
        "what was finished once stays finished"
    );
    let result = cloud.delete_region(&first.network_id, &ownership_id).await;
    assert!(
        matches!(result, Err(Error::OwnershipMismatch { .. })),
        "{result:?}"
    );
    cloud
        .tag_anchor(&anchor, &AnchorTag::Protected(true))
        .await
        .unwrap();
    let anchor = cloud
        .anchor(ResourceKind::Region, &first.network_id)
        .await
        .unwrap()
        .unwrap();
    assert!(anchor.finished && anchor.is_protected());
    cloud
        .tag_anchor(&anchor, &AnchorTag::Protected(false))
        .await
        .unwrap();
    let anchor = cloud
        .anchor(ResourceKind::Region, &first.network_id)
        .await
        .unwrap()
        .unwrap();
    assert!(!anchor.is_protected());
    let result = cloud
        .apply_region(
            &spec,
            &ApplyContext::new(&OwnershipId::random(), Some(&anchor)),
        )
        .await;
    assert!(
        matches!(result, Err(Error::OwnershipMismatch { .. })),
        "{result:?}"
    );

    // Tags and ports are updated in place.
    let mut changed = region_spec("test-region", "10.201.0.0/16", &[(80, 18081)]);
    changed.tags = team("other");
    let state = cloud
        .apply_region(&changed, &ApplyContext::new(&second, Some(&anchor)))
        .await
        .expect("change");
    assert_eq!(
        (state.tags.clone(), state.drift.clone()),
        (team("other"), Vec::new())
    );
    assert_eq!(state.ingress.as_ref().unwrap().ports, changed.ports);
    assert_eq!(
        cloud.read_region(&first.network_id).await.unwrap(),
        Some(state)
    );

    // Host ports and CIDR blocks that are already in use.
    let other = TcpListener::bind("127.0.0.1:0").unwrap();
    let used_port = other.local_addr().unwrap().port();
    let message = |error: Error| error.to_string();
    let spec = region_spec("test-region", "10.201.0.0/16", &[(80, used_port)]);
    let result = message(
        cloud
            .apply_region(&spec, &ApplyContext::new(&second, Some(&anchor)))
            .await
            .unwrap_err(),
    );
    assert!(
        result.contains(&format!("port {used_port}")) && result.contains("another program"),
        "{result}"
    );
    let spec = region_spec("test-region", "10.201.0.0/16", &[(80, 18082)]);
    cloud
        .apply_region(&spec, &ApplyContext::new(&second, Some(&anchor)))
        .await
        .expect("another port");
    let spec = region_spec("test-region-2", "10.202.0.0/16", &[(80, 18082)]);
    let next = OwnershipId::random();
    let result = message(
        cloud
            .apply_region(&spec, &ApplyContext::new(&next, None))
            .await
            .unwrap_err(),
    );
    assert!(
        result.contains("container `inferadb.test-region.local_ingress` publishes it"),
        "{result}"
    );
    let partial = cloud
        .anchors(ResourceKind::Region)
        .await
        .unwrap()
        .into_iter()
        .find(|anchor| anchor.scope == scope("test-region-2"))
        .unwrap();
    cloud
        .delete_region(&partial.id, &next)
        .await
        .expect("partially created region");
    let spec = region_spec("test-region-2", "10.201.0.0/20", &[]);
    let result = message(
        cloud
            .apply_region(&spec, &ApplyContext::new(&next, None))
            .await
            .unwrap_err(),
    );
    assert!(
        result.contains("it overlaps with network `inferadb.test-region.local`"),
        "{result}"
    );
    assert_eq!(objects("test-region-2"), Vec::<String>::new());

    cloud
        .delete_region(&first.network_id, &second)
        .await
        .expect("delete");
    cloud
        .delete_region(&first.network_id, &second)
        .await
        .expect("deleting it again");
    assert_eq!(cloud.read_region(&first.network_id).await.unwrap(), None);
    assert_eq!(objects("test-region"), Vec::<String>::new());
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs docker"]
async fn cluster_lifecycle() {
    let cloud = cloud().await;
    let scope = scope("test-cluster");
    let region_owner = OwnershipId::random();
    let spec = region_spec("test-cluster", "10.203.0.0/20", &[]);
    let region = cloud
        .apply_region(&spec, &ApplyContext::new(&region_owner, None))
        .await
        .expect("region");
    let spec = cluster_spec("test-cluster", "prod", &region);
    let ownership_id = OwnershipId::random();
    let cluster = cloud
        .apply_cluster(&spec, &ApplyContext::new(&ownership_id, None))
        .await
        .expect("cluster");
    let again = cloud
        .apply_cluster(&spec, &ApplyContext::new(&ownership_id, None))
        .await
        .expect("again");
    assert_eq!(
        (again, cluster.drift.clone()),
        (cluster.clone(), Vec::new())
    );
    assert!(
        cluster.api_address.starts_with("127.0.0.1:") && cluster.talos_api_address.is_some(),
        "{cluster:?}"
    );

    let node = cloud.machine_type("2cpu-4gib").await.unwrap().unwrap();
    assert_eq!((node.vcpus, node.memory_mib), (2, 4096));
    assert_eq!(cloud.machine_type("t3.medium").await.unwrap(), None);
    assert!(matches!(
        cloud.machine_type("1cpu-4000gib").await,
        Err(Error::Unsupported { .. })
    ));

    let specs = [
        machine_spec(MachineRole::ControlPlane, "", 0, None),
        machine_spec(MachineRole::ControlPlane, "", 1, None),
        machine_spec(MachineRole::Worker, "general", 0, None),
    ];
    let cluster_ref = ClusterRef {
        scope,
        name: "prod".to_owned(),
        anchor_id: cluster.anchor_id.clone(),
    };
    let create = |spec: MachineSpec| {
        let cloud = Arc::clone(&cloud);
        let cluster_ref = cluster_ref.clone();
        async move { cloud.create_machine(&cluster_ref, &spec).await }
    };
    let machines = futures_util::future::try_join_all(specs.iter().cloned().map(create))
        .await
        .expect("machines");
    let same = futures_util::future::try_join_all(specs.iter().cloned().map(create))
        .await
        .expect("the same machines");
    assert_eq!(machines, same);
    assert!(
        machines
            .iter()
            .all(|machine| machine.status == MachineStatus::Running
                && machine.talos_address.is_some())
    );
    let addresses: std::collections::BTreeSet<_> = machines
        .iter()
        .filter_map(|machine| machine.private_ip)
        .collect();
    assert_eq!(addresses.len(), 3);
    assert_eq!(cloud.machines(&cluster.anchor_id).await.unwrap(), machines);
    let ids: Vec<String> = machines.iter().map(|machine| machine.id.clone()).collect();
    let data = cloud.user_data(&ids[0]).await.unwrap().expect("user data");
    assert_eq!(*data, *specs[0].user_data);
    cloud
        .tag_machine(&ids[0], "inferadb.com/bootstrap", "true")
        .await
        .unwrap();
    cloud
        .tag_machine(&ids[0], "inferadb.com/bootstrap", "true")
        .await
        .unwrap();
    assert_eq!(
        cloud.machines(&cluster.anchor_id).await.unwrap()[0].tags["inferadb.com/bootstrap"],
        "true"
    );
    cloud
        .set_targets(&cluster.api_target_group_ids, &ids[..2])
        .await
        .expect("targets");
    let targets = docker(&[
        "exec",
        "inferadb.test-cluster.local.prod_api",
        "haproxy",
        "-c",
        "-f",
        "/usr/local/etc/haproxy/haproxy.cfg",
    ]);
    assert!(
        targets.iter().any(|line| line.contains("valid")),
        "{targets:?}"
    );

    // The same settings as in Talos' own provisioner.
    let inspect = |format: &str| docker(&["inspect", &ids[0], "--format", format]).join("\n");
    assert_eq!(
        inspect("{{.HostConfig.Privileged}} {{.HostConfig.ReadonlyRootfs}}"),
        "true true"
    );
    assert!(inspect("{{.HostConfig.SecurityOpt}}").contains("seccomp=unconfined"));
    assert_eq!(inspect("{{.Config.Hostname}}"), "prod-control-plane-0");

    // One machine was stopped, one was deleted out of band, and one is replaced.
    docker(&["stop", "-t", "0", &ids[2]]);
    assert_eq!(
        create(specs[2].clone()).await.expect("started again").id,
        ids[2]
    );
    docker(&["rm", "-f", &ids[1]]);
    let new = create(specs[1].clone()).await.expect("created again");
    assert_ne!(new.id, ids[1]);
    let replacement = create(machine_spec(
        MachineRole::ControlPlane,
        "",
        1,
        Some(new.id.clone()),
    ))
    .await
    .expect("replacement");
    assert_ne!(replacement.id, new.id);
    cloud
        .terminate_machines(&ids[2..])
        .await
        .expect("terminate");
    assert_eq!(cloud.machines(&cluster.anchor_id).await.unwrap().len(), 2);

    let result = cloud.delete_region(&region.network_id, &region_owner).await;
    assert!(matches!(result, Err(Error::NotEmpty { .. })), "{result:?}");
    cloud
        .delete_cluster(
            &cluster.anchor_id,
            &ownership_id,
            clouds::VolumePolicy::Retain,
        )
        .await
        .expect("delete cluster");
    assert_eq!(cloud.read_cluster(&cluster.anchor_id).await.unwrap(), None);
    cloud
        .delete_region(&region.network_id, &region_owner)
        .await
        .expect("delete region");
    assert_eq!(objects("test-cluster"), Vec::<String>::new());
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs docker, aws-cli"]
async fn backup_store_lifecycle() {
    let cloud = cloud().await;
    let region_owner = OwnershipId::random();
    let spec = region_spec("test-backup", "10.204.0.0/20", &[]);
    let region = cloud
        .apply_region(&spec, &ApplyContext::new(&region_owner, None))
        .await
        .expect("region");
    let spec = BackupSpec {
        scope: scope("test-backup"),
        name: "inferadb-test-docker-life".to_owned(),
        noncurrent_days: 7,
        abort_incomplete_days: 1,
        archive_after_days: None,
        retention_days: None,
        replica: None,
        tags: team("platform"),
    };
    let ownership_id = OwnershipId::random();
    let state = cloud
        .apply_backup(&spec, &ApplyContext::new(&ownership_id, None))
        .await
        .expect("apply");
    let again = cloud
        .apply_backup(&spec, &ApplyContext::new(&ownership_id, None))
        .await
        .expect("again");
    assert_eq!(again, state);
    assert_eq!(
        (state.bucket.as_str(), state.versioning),
        (spec.name.as_str(), false)
    );

    // With an object in it, uploaded by an S3 client.
    let container = format!("inferadb_backup.{}", spec.name);
    let environment = docker(&[
        "inspect",
        &container,
        "--format",
        "{{range .Config.Env}}{{println .}}{{end}}",
    ]);
    let value = |name: &str| {
        environment
            .iter()
            .find_map(|line| line.strip_prefix(&format!("{name}=")))
            .unwrap()
            .to_owned()
    };
    let upload = std::process::Command::new("aws")
        .args([
            "--region=local",
            &format!("--endpoint-url=http://{}", state.host),
            "s3api",
            "put-object",
        ])
        .args([
            "--bucket",
            &spec.name,
            "--key=backup/properties/log_begin",
            "--body",
            concat!(env!("CARGO_MANIFEST_DIR"), "/Cargo.toml"),
        ])
        .env("AWS_ACCESS_KEY_ID", value("ROOT_ACCESS_KEY_ID"))
        .env("AWS_SECRET_ACCESS_KEY", value("ROOT_SECRET_ACCESS_KEY"))
        .env_remove("AWS_SESSION_TOKEN")
        .output()
        .expect("the AWS CLI");
    assert!(
        upload.status.success(),
        "{}",
        String::from_utf8_lossy(&upload.stderr)
    );
    let result = cloud.delete_backup(&spec.name, &ownership_id, false).await;
    let message = format!("{result:?}");
    assert!(
        matches!(result, Err(Error::NotEmpty { .. })) && message.contains("log_begin"),
        "{message}"
    );
    let result = cloud
        .delete_backup(&spec.name, &OwnershipId::random(), true)
        .await;
    assert!(
        matches!(result, Err(Error::OwnershipMismatch { .. })),
        "{result:?}"
    );
    // The objects outlive the container.
    docker(&["rm", "-f", &container]);
    assert_eq!(
        cloud
            .apply_backup(&spec, &ApplyContext::new(&ownership_id, None))
            .await
            .expect("created again")
            .bucket,
        spec.name
    );
    let result = cloud.delete_backup(&spec.name, &ownership_id, false).await;
    assert!(matches!(result, Err(Error::NotEmpty { .. })), "{result:?}");
    let result = cloud.delete_region(&region.network_id, &region_owner).await;
    assert!(matches!(result, Err(Error::NotEmpty { .. })), "{result:?}");
    cloud
        .delete_backup(&spec.name, &ownership_id, true)
        .await
        .expect("delete");
    cloud
        .delete_backup(&spec.name, &ownership_id, true)
        .await
        .expect("deleting it again");
    cloud
        .delete_region(&region.network_id, &region_owner)
        .await
        .expect("delete region");
    assert_eq!(objects("test-backup"), Vec::<String>::new());
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs docker"]
async fn clusters_share_the_ingress() {
    // Two clients, like two Terraform runs.
    let one = cloud().await;
    let other = cloud().await;
    let owner = OwnershipId::random();
    let spec = region_spec("test-ingress", "10.206.0.0/20", &[]);
    let region = one
        .apply_region(&spec, &ApplyContext::new(&owner, None))
        .await
        .expect("region");
    let groups = &region.ingress.as_ref().unwrap().target_group_ids;
    let create = async |name: &str| {
        let spec = cluster_spec("test-ingress", name, &region);
        let anchor_id = one
            .apply_cluster(&spec, &ApplyContext::new(&owner, None))
            .await
            .expect("cluster")
            .anchor_id;
        let cluster = ClusterRef {
            scope: spec.scope,
            name: spec.name,
            anchor_id,
        };
        let worker = one
            .create_machine(
                &cluster,
                &machine_spec(MachineRole::Worker, "general", 0, None),
            )
            .await
            .expect("worker");
        (cluster.anchor_id, [worker.id])
    };
    let (blue_anchor, blue) = create("blue").await;
    let (green_anchor, green) = create("green").await;
    let healthy = |ids: &[String]| {
        ids.iter()
            .map(|id| (id.clone(), TargetHealth::Healthy))
            .collect::<BTreeMap<_, _>>()
    };
    let changes: [[&[String]; 2]; 4] = [
        [&blue, &green],
        [&[], &green],
        [&blue, &[]],
        [&blue, &green],
    ];
    for targets in changes {
        tokio::try_join!(
            one.set_own_targets(groups, &blue, targets[0]),
            other.set_own_targets(groups, &green, targets[1])
        )
        .unwrap();
        assert_eq!(
            one.targets(groups).await.unwrap(),
            healthy(&targets.concat())
        );
    }
    // Fails if two servers have one name.
    docker(&[
        "exec",
        &groups[0],
        "haproxy",
        "-c",
        "-f",
        "/usr/local/etc/haproxy/haproxy.cfg",
    ]);

    // The lock of an apply that was killed.
    docker(&["volume", "create", &format!("{}_lock", groups[0])]);
    one.delete_cluster(&blue_anchor, &owner, clouds::VolumePolicy::Retain)
        .await
        .expect("delete");
    // A new machine with the same name and address is no target.
    create("blue").await;
    assert_eq!(other.targets(groups).await.unwrap(), healthy(&green));
    docker(&["stop", "-t", "0", &green[0]]);
    assert_eq!(
        other.targets(groups).await.unwrap()[&green[0]],
        TargetHealth::Unhealthy
    );

    for anchor in [blue_anchor, green_anchor] {
        one.delete_cluster(&anchor, &owner, clouds::VolumePolicy::Retain)
            .await
            .expect("delete cluster");
    }
    one.delete_region(&region.network_id, &owner)
        .await
        .expect("delete region");
    assert_eq!(objects("test-ingress"), Vec::<String>::new());
}
