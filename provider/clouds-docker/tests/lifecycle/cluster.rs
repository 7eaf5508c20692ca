//! Creates, updates and deletes clusters.

use std::collections::BTreeMap;
use std::sync::Arc;

use clouds::{
    ApplyContext, ClusterRef, Error, MachineRole, MachineSpec, MachineStatus, OwnershipId,
    TargetHealth,
};

use crate::fixture::{cloud, cluster_spec, docker, machine_spec, objects, region_spec, scope};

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
