//! Creates, updates and deletes a region, a cluster with machines and a backup store.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use clouds::{
    AnchorTag, ApplyContext, BackupSpec, ClusterRef, ClusterSpec, DnsSpec, Error, Failover,
    HealthCheckSpec, MachineRole, MachineSpec, MachineStatus, NetworkSpec, OwnershipId, RegionSpec,
    RegionState, ReplicaSpec, ResourceKind, RootDisk, Scope, Subnet, Topology,
};
use zeroize::Zeroizing;

use crate::account::Account;

/// A DNS zone of the sandbox.
const ZONE: &str = "inferadb.com";

fn scope(region: &str) -> Scope {
    Scope {
        environment: "test".to_owned(),
        region: region.to_owned(),
    }
}

fn team(value: &str) -> BTreeMap<String, String> {
    BTreeMap::from([("team".to_owned(), value.to_owned())])
}

fn region_spec(name: &str, cidr: ipnet::Ipv4Net) -> RegionSpec {
    RegionSpec {
        scope: scope(name),
        network: NetworkSpec::New(cidr),
        topology: Topology::Public,
        single_nat_gateway: false,
        public_ingress: true,
        ingress_proxy_protocol: false,
        zones: Vec::new(),
        ingress_allowed_cidrs: vec!["0.0.0.0/0".parse().unwrap()],
        dns: Some(DnsSpec {
            zone: ZONE.to_owned(),
            record: format!("api-{name}"),
            failover: Some(Failover::Primary),
            health_check: Some(HealthCheckSpec {
                path: "/healthz".to_owned(),
                failure_threshold: 3,
                request_interval: 10,
            }),
        }),
        ports: BTreeMap::new(),
        tags: team("platform"),
    }
}

fn cluster_spec(region: &RegionState, scope: Scope) -> ClusterSpec {
    ClusterSpec {
        scope,
        name: "prod".to_owned(),
        region: region.clone(),
        public_api: true,
        integration: None,
        kubernetes_api_allowed_cidrs: vec!["0.0.0.0/0".parse().unwrap()],
        talos_api_allowed_cidrs: vec![
            "10.0.0.0/8".parse().unwrap(),
            "192.168.0.0/16".parse().unwrap(),
        ],
        tags: team("platform"),
    }
}

fn machine_spec(subnet: &Subnet, image: &str, index: u32, replaces: Option<String>) -> MachineSpec {
    MachineSpec {
        role: MachineRole::ControlPlane,
        pool: String::new(),
        index,
        replaces,
        machine_type: "t3.medium".to_owned(),
        zone: subnet.zone.clone(),
        subnet_id: subnet.id.clone(),
        public_address: true,
        image_id: image.to_owned(),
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
#[ignore = "needs aws"]
async fn region_lifecycle() {
    let account = Account::start().await;
    let cloud = account.connect().await;
    eprintln!("account {}", cloud.account().await.expect("account"));
    let spec = region_spec("nyc1", account.cidr());
    let ownership_id = OwnershipId::random();
    let updates = AtomicUsize::new(0);
    let observer = |_: &RegionState| {
        updates.fetch_add(1, Ordering::SeqCst);
    };
    let first = cloud
        .apply_region(
            &spec,
            &ApplyContext::new(&ownership_id, None).observed_by(&observer),
        )
        .await
        .expect("apply");
    assert!(
        updates.load(Ordering::SeqCst) >= 4,
        "the observer sees each object"
    );
    assert_eq!(first.subnets.len(), 3);
    assert_eq!(first.drift, Vec::<String>::new());
    assert_eq!(first.tags, team("platform"));
    let ingress = first.ingress.as_ref().expect("ingress");
    assert_eq!(ingress.target_group_ids.len(), 2);
    assert_eq!(ingress.allowed_cidrs, spec.ingress_allowed_cidrs);
    let dns = first.dns.as_ref().expect("dns");
    assert_eq!(
        (dns.failover, dns.health_check.clone()),
        (
            Some(Failover::Primary),
            spec.dns.clone().unwrap().health_check
        )
    );

    // A second apply with a new client finds the same objects.
    let anchor = cloud
        .anchor(ResourceKind::Region, &first.network_id)
        .await
        .unwrap()
        .expect("anchor");
    assert!(!anchor.finished);
    let other = account.connect().await;
    let again = other
        .apply_region(&spec, &ApplyContext::new(&ownership_id, None))
        .await
        .expect("second apply");
    assert_eq!(again, first);

    cloud
        .tag_anchor(&anchor, &AnchorTag::Finished)
        .await
        .unwrap();
    let anchor = cloud
        .anchor(ResourceKind::Region, &first.network_id)
        .await
        .unwrap()
        .expect("anchor");
    assert!(anchor.finished);
    let other_owner = OwnershipId::random();
    let result = cloud
        .apply_region(&spec, &ApplyContext::new(&other_owner, Some(&anchor)))
        .await;
    assert!(
        matches!(result, Err(Error::OwnershipMismatch { .. })),
        "{result:?}"
    );
    let result = cloud.delete_region(&first.network_id, &other_owner).await;
    assert!(
        matches!(result, Err(Error::OwnershipMismatch { .. })),
        "{result:?}"
    );

    // An update in place.
    let mut changed = spec.clone();
    changed.tags = team("other");
    changed.ingress_allowed_cidrs = vec!["10.0.0.0/8".parse().unwrap()];
    changed.dns.as_mut().unwrap().failover = None;
    let state = cloud
        .apply_region(&changed, &ApplyContext::new(&ownership_id, Some(&anchor)))
        .await
        .expect("change");
    assert_eq!(state.tags, team("other"));
    assert_eq!(
        state.ingress.as_ref().unwrap().allowed_cidrs,
        changed.ingress_allowed_cidrs
    );
    assert_eq!(state.dns.as_ref().unwrap().failover, None);
    assert_eq!(state.drift, Vec::<String>::new());
    assert_eq!(
        cloud.read_region(&first.network_id).await.unwrap(),
        Some(state)
    );

    cloud
        .delete_region(&first.network_id, &ownership_id)
        .await
        .expect("delete");
    cloud
        .delete_region(&first.network_id, &ownership_id)
        .await
        .expect("deleting it again");
    assert_eq!(cloud.read_region(&first.network_id).await.unwrap(), None);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs aws"]
async fn cluster_lifecycle() {
    let account = Account::start().await;
    let cloud = account.connect().await;
    let spec = RegionSpec {
        dns: None,
        ..region_spec("sfo1", account.cidr())
    };
    let region_owner = OwnershipId::random();
    let region = cloud
        .apply_region(&spec, &ApplyContext::new(&region_owner, None))
        .await
        .expect("region");

    let spec = cluster_spec(&region, scope("sfo1"));
    let ownership_id = OwnershipId::random();
    let cluster = cloud
        .apply_cluster(&spec, &ApplyContext::new(&ownership_id, None))
        .await
        .expect("cluster");
    assert_eq!(cluster.drift, Vec::<String>::new());
    assert_eq!(cluster.api_target_group_ids.len(), 2);
    assert_eq!(
        cluster.talos_api_allowed_cidrs,
        spec.talos_api_allowed_cidrs
    );
    let again = cloud
        .apply_cluster(&spec, &ApplyContext::new(&ownership_id, None))
        .await
        .expect("again");
    assert_eq!(again, cluster);
    cloud
        .allow_ingress(&cluster, &region, true)
        .await
        .expect("allow");
    cloud
        .allow_ingress(&cluster, &region, true)
        .await
        .expect("allow again");
    let with_ingress = clouds::ClusterState {
        allows_ingress: true,
        ..cluster.clone()
    };
    assert_eq!(
        cloud.read_cluster(&cluster.anchor_id).await.unwrap(),
        Some(with_ingress)
    );

    let image = cloud.image("v1.13.9", "amd64", None).await.expect("image");
    assert_eq!(
        cloud
            .machine_type("t3.medium")
            .await
            .unwrap()
            .unwrap()
            .vcpus,
        2
    );
    assert_eq!(cloud.machine_type("t3.enormous").await.unwrap(), None);
    let scope = scope("sfo1");
    let specs: Vec<MachineSpec> = (0..3)
        .map(|index| machine_spec(&region.subnets[index as usize], &image.id, index, None))
        .collect();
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
    let ids: Vec<String> = machines.iter().map(|machine| machine.id.clone()).collect();
    assert!(machines.iter().all(|machine| machine.status == MachineStatus::Running && machine.private_ip.is_some()));
    let data = cloud.user_data(&ids[0]).await.unwrap().expect("user data");
    assert_eq!(*data, *specs[0].user_data);
    cloud
        .tag_machine(&ids[0], "inferadb.com/bootstrap", "true")
        .await
        .unwrap();
    assert_eq!(
        cloud.machines(&cluster.anchor_id).await.unwrap()[0].tags["inferadb.com/bootstrap"],
        "true"
    );
    cloud
        .set_targets(&cluster.api_target_group_ids, &ids)
        .await
        .expect("targets");
    cloud
        .set_targets(&cluster.api_target_group_ids, &ids[1..])
        .await
        .expect("fewer targets");
    shares_target_groups(
        &*cloud,
        &region.ingress.as_ref().unwrap().target_group_ids,
        &ids,
    )
    .await;

    // A machine that was terminated out of band is created again, and another one is replaced.
    cloud
        .terminate_machines(&ids[..1])
        .await
        .expect("terminate");
    assert_eq!(cloud.machines(&cluster.anchor_id).await.unwrap().len(), 2);
    let new = create(specs[0].clone()).await.expect("created again");
    assert_ne!(new.id, ids[0]);
    let replacement = create(machine_spec(
        &region.subnets[0],
        &image.id,
        0,
        Some(new.id.clone()),
    ))
    .await
    .expect("replacement");
    assert_ne!(replacement.id, new.id);
    cloud
        .terminate_machines(&[new.id])
        .await
        .expect("terminate the replaced machine");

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
}

/// A security group has room for 60 rules.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs aws"]
async fn many_nodes_can_reach_a_restricted_api() {
    let account = Account::start().await;
    let cloud = account.connect().await;
    let spec = RegionSpec {
        dns: None,
        ..region_spec("lon1", account.cidr())
    };
    let region_owner = OwnershipId::random();
    let region = cloud
        .apply_region(&spec, &ApplyContext::new(&region_owner, None))
        .await
        .expect("region");
    let mut spec = cluster_spec(&region, scope("lon1"));
    spec.kubernetes_api_allowed_cidrs = vec!["192.0.2.0/24".parse().unwrap()];
    let ownership_id = OwnershipId::random();
    let cluster = cloud
        .apply_cluster(&spec, &ApplyContext::new(&ownership_id, None))
        .await
        .expect("cluster");

    let nodes: Vec<std::net::Ipv4Addr> = (0..130)
        .map(|number| [198, 51, 100, number].into())
        .collect();
    cloud
        .allow_nodes(&cluster, &nodes)
        .await
        .expect("130 nodes");
    cloud
        .allow_nodes(&cluster, &nodes)
        .await
        .expect("the same nodes");
    cloud
        .allow_nodes(&cluster, &nodes[20..])
        .await
        .expect("110 nodes");
    let config = account.sdk_config().await;
    let balancers = aws_sdk_elasticloadbalancingv2::Client::new(&config)
        .describe_load_balancers()
        .send()
        .await
        .expect("balancers");
    let balancer = balancers
        .load_balancers()
        .iter()
        .find(|b| b.load_balancer_arn() == Some(&cluster.api_load_balancer_id));
    let groups = balancer
        .expect("the API load balancer")
        .security_groups()
        .to_vec();
    assert_eq!(groups.len(), 4, "one for CIDR blocks, three for nodes");
    let groups = aws_sdk_ec2::Client::new(&config)
        .describe_security_groups()
        .set_group_ids(Some(groups))
        .send()
        .await
        .expect("groups");
    let rules = groups
        .security_groups()
        .iter()
        .flat_map(aws_sdk_ec2::types::SecurityGroup::ip_permissions);
    let ranges = rules.flat_map(aws_sdk_ec2::types::IpPermission::ip_ranges);
    let allowed = ranges
        .filter(|range| {
            range
                .cidr_ip()
                .is_some_and(|cidr| cidr.starts_with("198.51.100."))
        })
        .count();
    assert_eq!(allowed, 110);
    // An apply keeps the rules.
    let again = cloud
        .apply_cluster(&spec, &ApplyContext::new(&ownership_id, None))
        .await
        .expect("again");
    assert_eq!(again, cluster);

    cloud
        .delete_cluster(
            &cluster.anchor_id,
            &ownership_id,
            clouds::VolumePolicy::Retain,
        )
        .await
        .expect("delete cluster");
    cloud
        .delete_region(&region.network_id, &region_owner)
        .await
        .expect("delete region");
}

/// S3 only accepts the whole set of tags.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs aws"]
async fn concurrent_changes_of_a_buckets_tags_are_kept() {
    let account = Account::start().await;
    let one = account.connect().await;
    let other = account.connect().await;
    let spec = BackupSpec {
        scope: scope("lon1"),
        name: "inferadb-test-tags".to_owned(),
        noncurrent_days: 7,
        abort_incomplete_days: 1,
        archive_after_days: None,
        retention_days: None,
        replica: None,
        tags: team("platform"),
    };
    let ownership_id = OwnershipId::random();
    one.apply_backup(&spec, &ApplyContext::new(&ownership_id, None))
        .await
        .expect("apply");
    let anchor = one
        .anchor(ResourceKind::Backup, &spec.name)
        .await
        .unwrap()
        .expect("anchor");
    let (finished, protected) = tokio::join!(
        one.tag_anchor(&anchor, &AnchorTag::Finished),
        other.tag_anchor(&anchor, &AnchorTag::Protected(true))
    );
    finished.expect("finished");
    protected.expect("protected");
    let anchor = one
        .anchor(ResourceKind::Backup, &spec.name)
        .await
        .unwrap()
        .expect("anchor");
    assert!(anchor.finished && anchor.is_protected(), "{anchor:?}");
    one.delete_backup(&spec.name, &ownership_id, false)
        .await
        .expect("delete");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs aws"]
async fn backup_store_lifecycle() {
    let account = Account::start().await;
    let cloud = account.connect().await;
    let spec = BackupSpec {
        scope: scope("lon1"),
        name: "inferadb-test-whole-life".to_owned(),
        noncurrent_days: 7,
        abort_incomplete_days: 1,
        archive_after_days: Some(30),
        retention_days: None,
        replica: Some(ReplicaSpec {
            provider_region: "us-west-1".to_owned(),
            name: "inferadb-test-whole-life-copy".to_owned(),
            permissions_boundary: None,
        }),
        tags: team("platform"),
    };
    let ownership_id = OwnershipId::random();
    let state = cloud
        .apply_backup(&spec, &ApplyContext::new(&ownership_id, None))
        .await
        .expect("apply");
    assert!(
        state.versioning && state.encrypted && state.public_access_blocked && state.tls_only,
        "{state:?}"
    );
    assert_eq!(
        (state.noncurrent_days, state.abort_incomplete_days),
        (Some(7), Some(1))
    );
    assert_eq!(
        (state.archive_after_days, state.retention_days),
        (Some(30), None)
    );
    assert_eq!(state.tags, team("platform"));
    assert_eq!(
        state
            .replica
            .as_ref()
            .map(|replica| replica.bucket.as_str()),
        Some("inferadb-test-whole-life-copy")
    );
    let again = cloud
        .apply_backup(&spec, &ApplyContext::new(&ownership_id, None))
        .await
        .expect("again");
    assert_eq!(again, state);
    assert!(
        cloud
            .anchors(ResourceKind::Backup)
            .await
            .unwrap()
            .iter()
            .any(|anchor| anchor.id == spec.name)
    );

    let mut changed = spec.clone();
    changed.retention_days = Some(365);
    changed.tags = team("other");
    let anchor = cloud
        .anchor(ResourceKind::Backup, &spec.name)
        .await
        .unwrap()
        .expect("anchor");
    let state = cloud
        .apply_backup(&changed, &ApplyContext::new(&ownership_id, Some(&anchor)))
        .await
        .expect("change");
    assert_eq!(
        (state.retention_days, state.tags.clone()),
        (Some(365), team("other"))
    );

    // With objects in it.
    let config = account.sdk_config().await;
    let s3 = aws_sdk_s3::Client::new(&config);
    // The policy denies calls without TLS, and moto has none.
    s3.delete_bucket_policy()
        .bucket(&spec.name)
        .send()
        .await
        .expect("policy");
    for key in ["a", "b"] {
        s3.put_object()
            .bucket(&spec.name)
            .key(key)
            .body(b"x".to_vec().into())
            .send()
            .await
            .expect("put");
    }
    s3.delete_object()
        .bucket(&spec.name)
        .key("a")
        .send()
        .await
        .expect("delete marker");
    let result = cloud.delete_backup(&spec.name, &ownership_id, false).await;
    assert!(matches!(result, Err(Error::NotEmpty { .. })), "{result:?}");
    assert!(
        cloud
            .read_backup(&spec.name)
            .await
            .unwrap()
            .is_some_and(|state| state.replica.is_some()),
        "nothing was deleted"
    );
    let result = cloud
        .delete_backup(&spec.name, &OwnershipId::random(), true)
        .await;
    assert!(
        matches!(result, Err(Error::OwnershipMismatch { .. })),
        "{result:?}"
    );
    cloud
        .delete_backup(&spec.name, &ownership_id, true)
        .await
        .expect("delete");
    cloud
        .delete_backup(&spec.name, &ownership_id, true)
        .await
        .expect("deleting it again");
    assert_eq!(cloud.read_backup(&spec.name).await.unwrap(), None);
}

/// The first machine stands for one cluster, and the other two for another.
async fn shares_target_groups(cloud: &dyn clouds::Cloud, groups: &[String], ids: &[String]) {
    let (blue, green) = ids.split_at(1);
    let assert_targets = async |expected: &[String]| {
        let mut expected = expected.to_vec();
        expected.sort();
        assert_eq!(
            cloud
                .targets(groups)
                .await
                .unwrap()
                .into_keys()
                .collect::<Vec<_>>(),
            expected
        );
    };
    tokio::try_join!(
        cloud.set_own_targets(groups, blue, blue),
        cloud.set_own_targets(groups, green, green)
    )
    .unwrap();
    assert_targets(ids).await;
    assert_eq!(
        cloud.targets(groups).await.unwrap()[&ids[0]],
        clouds::TargetHealth::Unhealthy,
        "nothing listens on the node ports"
    );
    cloud.set_own_targets(groups, blue, &[]).await.unwrap();
    assert_targets(green).await;
    // In only one of the groups.
    cloud
        .set_own_targets(&groups[1..], green, &green[..1])
        .await
        .unwrap();
    assert_targets(&green[..1]).await;
}
