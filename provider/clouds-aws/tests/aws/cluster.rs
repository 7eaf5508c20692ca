//! Creates, updates and deletes clusters.

use std::sync::Arc;

use clouds::{
    ApplyContext, ClusterRef, Error, MachineSpec, MachineStatus, OwnershipId, RegionSpec,
};
use test_support::versions::TALOS;

use crate::account::Account;
use crate::fixture::{cluster_spec, machine_spec, region_spec, scope};

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs aws"]
async fn cluster_lifecycle() {
    let account = Account::start().await;
    let cloud = account.connect().await;
    let spec = RegionSpec {
        dns: Vec::new(),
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

    let image = cloud.image(TALOS, "amd64", None).await.expect("image");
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
        dns: Vec::new(),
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
