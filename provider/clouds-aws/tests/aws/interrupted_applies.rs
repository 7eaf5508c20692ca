//! Drops calls after increasingly long times, each with a new client. In the end, exactly one of
//! each object must exist, and after the deletion none.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use clouds::{
    ApplyContext, BackupSpec, Cloud, ClusterRef, ClusterSpec, MachineRole, MachineSpec,
    NetworkSpec, OwnershipId, RegionSpec, ReplicaSpec, ResourceKind, Result, RootDisk, Scope,
    Topology,
};
use test_support::versions::TALOS;
use zeroize::Zeroizing;

use crate::account::Account;

/// How much longer each attempt may take, and the maximum number of attempts.
const STEP: Duration = Duration::from_millis(25);
const MAX_ATTEMPTS: u32 = 400;

fn scope() -> Scope {
    Scope {
        environment: "abandoned".to_owned(),
        region: "nyc1".to_owned(),
    }
}

/// Repeats an attempt until it completes. Each one is dropped after a while and has a new client
/// and ownership ID.
async fn until_completed<T, F>(
    account: &Account,
    what: &str,
    attempt: impl Fn(Arc<dyn Cloud>, OwnershipId) -> F,
) -> (T, OwnershipId)
where
    F: Future<Output = Result<T>> + Send,
{
    for number in 1..=MAX_ATTEMPTS {
        let cloud = account.connect().await;
        let ownership_id = OwnershipId::random();
        if let Ok(done) =
            tokio::time::timeout(STEP * number, attempt(cloud, ownership_id.clone())).await
        {
            eprintln!("{what}: completed at attempt {number}");
            return (done.expect("completed attempt"), ownership_id);
        }
    }
    panic!("{what}: not completed");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs aws"]
async fn resumes_interrupted_regions_and_clusters() {
    let account = Account::start().await;
    let spec = RegionSpec {
        scope: scope(),
        network: NetworkSpec::New(account.cidr()),
        topology: Topology::Public,
        single_nat_gateway: false,
        public_ingress: true,
        ingress_proxy_protocol: false,
        ingress_sizing: clouds::BalancerSizing::default(),
        zones: Vec::new(),
        ingress_allowed_cidrs: vec!["0.0.0.0/0".parse().unwrap()],
        dns: Vec::new(),
        ports: BTreeMap::new(),
        tags: BTreeMap::new(),
    };
    let (region, region_owner) = until_completed(&account, "region", |cloud, ownership_id| {
        let spec = spec.clone();
        async move {
            cloud
                .apply_region(&spec, &ApplyContext::new(&ownership_id, None))
                .await
        }
    })
    .await;
    assert_eq!(region.drift, Vec::<String>::new());
    let client = account.connect().await;
    let anchors = client.anchors(ResourceKind::Region).await.unwrap();
    assert_eq!(
        anchors
            .iter()
            .filter(|anchor| anchor.scope == scope())
            .count(),
        1
    );

    let spec = ClusterSpec {
        scope: scope(),
        name: "prod".to_owned(),
        region: region.clone(),
        public_api: true,
        integration: None,
        firewall_rules: clouds::FirewallRules::new(),
        kubernetes_api_allowed_cidrs: vec!["0.0.0.0/0".parse().unwrap()],
        talos_api_allowed_cidrs: vec!["0.0.0.0/0".parse().unwrap()],
        tags: BTreeMap::new(),
    };
    let (cluster, ownership_id) = until_completed(&account, "cluster", |cloud, ownership_id| {
        let spec = spec.clone();
        let region = region.clone();
        async move {
            let cluster = cloud
                .apply_cluster(&spec, &ApplyContext::new(&ownership_id, None))
                .await?;
            cloud.allow_ingress(&cluster, &region, true).await?;
            let image = cloud.image(TALOS, "amd64", None).await?;
            let cluster_ref = ClusterRef {
                scope: scope(),
                name: "prod".to_owned(),
                anchor_id: cluster.anchor_id.clone(),
            };
            for index in 0..3u32 {
                // Each attempt has another config, as with new certificates. EC2 then rejects the
                // client token, and the existing machine is used.
                let spec = MachineSpec {
                    role: MachineRole::Worker,
                    pool: "general".to_owned(),
                    index,
                    replaces: None,
                    machine_type: "t3.medium".to_owned(),
                    zone: region.subnets[index as usize].zone.clone(),
                    subnet_id: region.subnets[index as usize].id.clone(),
                    public_address: true,
                    image_id: image.id.clone(),
                    root_disk: RootDisk {
                        size_gib: 20,
                        volume_type: "gp3".to_owned(),
                        encryption_key: None,
                    },
                    user_data: Zeroizing::new(format!("# {ownership_id}\n").into_bytes()),
                    temporary_config: None,
                    bundle_fingerprint: "0123456789abcdef".to_owned(),
                    identity: None,
                    tags: BTreeMap::new(),
                };
                cloud.create_machine(&cluster_ref, &spec).await?;
            }
            Ok(cluster)
        }
    })
    .await;
    let client = account.connect().await;
    let machines = client.machines(&cluster.anchor_id).await.unwrap();
    let indexes: Vec<u32> = machines.iter().map(|machine| machine.index).collect();
    assert_eq!(indexes, [0, 1, 2], "one of each");

    let id = cluster.anchor_id;
    until_completed(&account, "deletion of the cluster", |cloud, _| {
        let id = id.clone();
        let ownership_id = ownership_id.clone();
        async move {
            cloud
                .delete_cluster(&id, &ownership_id, clouds::VolumePolicy::Retain)
                .await
        }
    })
    .await;
    let id = region.network_id;
    let ownership_id = region_owner;
    until_completed(&account, "deletion of the region", |cloud, _| {
        let id = id.clone();
        let ownership_id = ownership_id.clone();
        async move { cloud.delete_region(&id, &ownership_id).await }
    })
    .await;
    let client = account.connect().await;
    assert!(
        !client
            .anchors(ResourceKind::Region)
            .await
            .unwrap()
            .iter()
            .any(|anchor| anchor.scope == scope())
    );
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs aws"]
async fn resumes_interrupted_backup_stores() {
    let account = Account::start().await;
    let spec = BackupSpec {
        scope: scope(),
        name: "inferadb-test-abandoned".to_owned(),
        noncurrent_days: 7,
        lock_mode: clouds::LockMode::Governance,
        abort_incomplete_days: 1,
        second_region: None,
        archive_after_days: None,
        retention_days: None,
        replica: Some(ReplicaSpec {
            provider_region: "us-west-1".to_owned(),
            name: "inferadb-test-abandoned-copy".to_owned(),
            account_id: None,
            permissions_boundary: None,
        }),
        tags: BTreeMap::new(),
    };
    let (state, ownership_id) = until_completed(&account, "backup", |cloud, ownership_id| {
        let spec = spec.clone();
        async move {
            cloud
                .apply_backup(&spec, &ApplyContext::new(&ownership_id, None))
                .await
        }
    })
    .await;
    assert!(
        state.versioning && state.encrypted && state.public_access_blocked && state.tls_only,
        "{state:?}"
    );
    assert!(state.replica.is_some());
    until_completed(&account, "deletion of the backup store", |cloud, _| {
        let name = spec.name.clone();
        let ownership_id = ownership_id.clone();
        async move { cloud.delete_backup(&name, &ownership_id, true).await }
    })
    .await;
    assert_eq!(
        account
            .connect()
            .await
            .anchor(ResourceKind::Backup, &spec.name)
            .await
            .unwrap(),
        None
    );
}
