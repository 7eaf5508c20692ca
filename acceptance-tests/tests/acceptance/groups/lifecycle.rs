//! Pools that are created, changed, imported and removed.

use std::collections::{BTreeMap, BTreeSet};

use acceptance_macros::acceptance;
use sandbox::ledger::Matcher;
use serde_json::{Value as Json, json};
use terraform_driver::Kind;
use test_support::versions::{KUBERNETES, PREVIOUS_KUBERNETES, PREVIOUS_TALOS, TALOS};

use super::pools::{
    ONE_ZONE, PATCH, TWO_ZONES, add_pods, apply, assert_drained_first, assert_healthy,
    assert_metadata_is_for_the_host_network, autoscaling, cluster, groups, ingress_targets,
    instances, nodes, policy_with_groups, pool, scaling, sizes, wait_for_more_calls,
};
use crate::harness::aws;
use crate::harness::imports::import_region_and_cluster;
use crate::harness::policies::{POOLS, assert_calls_equal, documented_policy};
use crate::harness::world::{World, is_change};

#[acceptance(aws)]
async fn creates_changes_and_destroys_pools(kind: Kind) {
    let world = World::start().await;
    world.aws().set_policy(Some(policy_with_groups()));
    let spot =
        "spot {\non_demand_base = 1\ninstance_types = [\"t3a.2xlarge\"]\nmax_price = \"0.10\"\n}";
    let labels = "labels = { team = \"a\" }\ntaints = [\"batch:NoSchedule\"]";
    let elastic = pool("elastic", &[ONE_ZONE, labels, &autoscaling(0, 3)]);
    let first = cluster(
        &world,
        &[
            "tags = { old = \"1\" }",
            &elastic,
            &pool("spot", &["count = 3", TWO_ZONES, spot]),
        ],
    );
    let workspace = world.workspace(kind, &first);
    apply(&workspace, &first).await;
    assert_healthy(&world, &workspace, 5).await;
    let state = workspace.attributes("inferadb_cluster.demo").await.unwrap();
    assert_eq!(
        state["nodes"]
            .as_object()
            .unwrap()
            .keys()
            .collect::<Vec<_>>(),
        ["control-plane-0", "general-0"]
    );
    assert_eq!(
        (sizes(&world, "spot").await, sizes(&world, "elastic").await),
        (vec![[2, 2, 2], [1, 1, 1]], vec![[0, 0, 3]])
    );
    let spot_groups = groups(&world, "spot").await;
    for (group, base) in spot_groups.iter().zip([1, 0]) {
        let policy = &group["MixedInstancesPolicy"];
        assert_eq!(
            policy["LaunchTemplate"]["Overrides"],
            json!([{"InstanceType": "t3.2xlarge"}, {"InstanceType": "t3a.2xlarge"}])
        );
        assert_eq!(
            policy["InstancesDistribution"]["OnDemandBaseCapacity"],
            base
        );
        assert_eq!(policy["InstancesDistribution"]["SpotMaxPrice"], "0.10");
        assert_eq!(
            (
                &group["CapacityRebalance"],
                &group["SuspendedProcesses"][0]["ProcessName"]
            ),
            (&json!(true), &json!("AZRebalance"))
        );
    }
    let inventory = world.inventory().await;
    let autoscaler_tags: BTreeMap<&str, &str> = inventory
        .of("auto-scaling-group")
        .into_iter()
        .flat_map(|group| &group.tags)
        .filter_map(|(key, value)| {
            Some((
                key.strip_prefix("k8s.io/cluster-autoscaler/")?,
                value.as_str(),
            ))
        })
        .collect();
    let expected = [
        ("enabled", "true"),
        ("node-template/label/inferadb.com/group", "elastic"),
        ("node-template/label/team", "a"),
        ("node-template/resources/ephemeral-storage", "42Gi"),
        ("node-template/taint/batch", ":NoSchedule"),
        (state["cloud_cluster_id"].as_str().unwrap(), "owned"),
    ];
    assert_eq!(autoscaler_tags, expected.into());
    let managed = inventory
        .of("instance")
        .into_iter()
        .filter(|it| it.tags.contains_key("aws-node-termination-handler/managed"));
    assert_eq!(managed.count(), 3);
    let is_spot = |node: &&Json| {
        let taint = json!({"key": "spot-instance", "value": "true", "effect": "NoSchedule"});
        node["metadata"]["labels"]["node.kubernetes.io/lifecycle"] == "spot"
            && node["spec"]["taints"].as_array().unwrap().contains(&taint)
    };
    assert_eq!(nodes(&workspace).await.iter().filter(is_spot).count(), 3);

    // Neither the autoscaler nor `count` causes a diff.
    let name = "AutoScalingGroupName=groups('elastic')[0]['AutoScalingGroupName']";
    world.aws().set_policy(None);
    scaling(
        &world,
        &format!("scaling.set_desired_capacity({name}, DesiredCapacity=2)"),
    )
    .await;
    workspace
        .write(
            "main.tf",
            &first.hcl().replace(labels, &format!("{labels}\ncount = 3")),
        )
        .unwrap();
    workspace.plan().await.unwrap().is_empty_plan();

    // Out-of-band changes do.
    let script = format!(
        "scaling.resume_processes({name}, ScalingProcesses=['AZRebalance'])\n\
         scaling.delete_lifecycle_hook({name}, LifecycleHookName='drain')\n\
         scaling.update_auto_scaling_group({name}, MaxSize=9)"
    );
    scaling(&world, &script).await;
    workspace.plan().await.unwrap().has_changes();

    // Nodes stay if only the settings of groups change.
    world.aws().set_policy(Some(policy_with_groups()));
    let kept = instances(&world, "spot").await;
    let spot = "spot {\non_demand_base = 1\n\
                instance_types = [\"t3.2xlarge\", \"m5.2xlarge\", \"t3a.2xlarge\"]\n}";
    let second = cluster(
        &world,
        &[
            "ingress = true\ntags = { new = \"1\" }",
            &elastic,
            &pool("spot", &["count = 4", TWO_ZONES, spot]),
        ],
    );
    apply(&workspace, &second).await;
    assert_eq!(
        (sizes(&world, "spot").await, sizes(&world, "elastic").await),
        (vec![[2, 2, 2], [2, 2, 2]], vec![[0, 2, 3]])
    );
    assert!(instances(&world, "spot").await.is_superset(&kept));
    assert_eq!(
        groups(&world, "spot").await[0]["MixedInstancesPolicy"]["InstancesDistribution"]
            .get("SpotMaxPrice"),
        None
    );
    assert_healthy(&world, &workspace, 8).await;
    aws::one_tagged_security_group_per_node(&world).await;
    assert_eq!(ingress_targets(&world).await.len(), 7);
    let inventory = world.inventory().await;
    for object in ["instance", "auto-scaling-group", "launch-template"]
        .iter()
        .flat_map(|kind| inventory.of(kind))
    {
        assert!(
            object.tags.contains_key("new") && !object.tags.contains_key("old"),
            "{object:?}"
        );
    }
    let hooks =
        scaling(&world, &format!("print(scaling.describe_lifecycle_hooks({name})['LifecycleHooks'][0]['HeartbeatTimeout'])"))
            .await;
    assert_eq!(hooks, "300");

    // A patch replaces the nodes of a pool that also loses a zone. A lower `max` deletes a node.
    let old = instances(&world, "spot").await;
    let scaled = instances(&world, "elastic").await;
    add_pods(&world, &old.union(&scaled).cloned().collect());
    let elastic = pool("elastic", &[ONE_ZONE, labels, &autoscaling(0, 1)]);
    let third = cluster(
        &world,
        &[
            "tags = { new = \"1\" }",
            &elastic,
            &pool("spot", &["count = 2", ONE_ZONE, PATCH, spot]),
        ],
    );
    workspace.write("main.tf", &third.hcl()).unwrap();
    workspace
        .plan()
        .await
        .unwrap()
        .has_changes()
        .warns(&["Replace all nodes of pool spot"])
        .warns(&["Resize pool elastic to 0 to 1 nodes"]);
    apply(&workspace, &third).await;
    assert_eq!(
        (sizes(&world, "spot").await, sizes(&world, "elastic").await),
        (vec![[2, 2, 2]], vec![[0, 1, 1]])
    );
    assert_drained_first(&world, &old);
    assert_drained_first(
        &world,
        &scaled
            .difference(&instances(&world, "elastic").await)
            .cloned()
            .collect(),
    );
    for id in instances(&world, "spot").await {
        assert!(
            world
                .nodes()
                .unwrap()
                .config(&id)
                .unwrap()
                .contains("vm.max_map_count")
        );
    }
    assert_healthy(&world, &workspace, 5).await;
    assert_eq!(ingress_targets(&world).await, BTreeSet::new());
    assert_metadata_is_for_the_host_network(&world);

    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
    assert_calls_equal(&world, POOLS);
}

/// The sandbox reports a kubelet that is newer than an API server as a violation.
#[acceptance(aws, slow)]
async fn a_spot_pool_loses_half_of_its_nodes_during_an_upgrade(kind: Kind) {
    let world = World::start().await;
    let versions = |talos: &str, kubernetes: &str| {
        let lines = [
            "extensions = [\"siderolabs/iscsi-tools\"]",
            &pool("spot", &["count = 4\nmax_surge = 2", TWO_ZONES, "spot {}"]),
        ];
        let configuration = cluster(&world, &lines).with(|it| {
            it.provider_extra = format!("image_factory = \"{}\"", world.aws().image_factory());
        });
        configuration.with_cluster(|it| {
            it.talos_version = talos.into();
            it.kubernetes_version = kubernetes.into();
        })
    };
    let old = versions(PREVIOUS_TALOS, PREVIOUS_KUBERNETES);
    let workspace = world.workspace(kind, &old);
    apply(&workspace, &old).await;

    // Once before the API server is upgraded, and once while the pool's nodes are replaced.
    for at in [
        Matcher::talos("Pull"),
        Matcher::cloud("autoscaling", "DetachInstances").after(1),
    ] {
        let script = "import boto3\ngroup = \
                      boto3.client('autoscaling').describe_auto_scaling_groups()['AutoScalingGroups'][1]\n\
                      boto3.client('ec2').terminate_instances(InstanceIds=[it['InstanceId'] for \
                      it in group['Instances']])";
        let env = world.aws().env();
        world.ledger().on_answer(at, false, move |_| async move {
            drop(aws::python(script, env).await);
        });
    }
    let before = world.ledger().newest();
    apply(&workspace, &versions(TALOS, KUBERNETES)).await;
    let interruptions = world
        .ledger()
        .calls_after(before)
        .into_iter()
        .filter(|call| call.detail.get("InstanceId.2").is_some());
    assert_eq!(
        interruptions
            .filter(|call| call.action == "TerminateInstances")
            .count(),
        2
    );
    assert_healthy(&world, &workspace, 6).await;
    assert!(
        nodes(&workspace)
            .await
            .iter()
            .all(|node| node["status"]["nodeInfo"]["kubeletVersion"] == format!("v{KUBERNETES}"))
    );
    let state = workspace.attributes("inferadb_cluster.demo").await.unwrap();
    for id in instances(&world, "spot").await {
        let nodes = world.nodes().unwrap();
        assert_eq!(
            (
                nodes.talos_version(&id).unwrap(),
                json!(nodes.schematic(&id))
            ),
            (TALOS.to_owned(), state["schematic_id"].clone())
        );
    }
    // Only the groups use the new image.
    assert_eq!(world.inventory().await.of("image").len(), 2);
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

#[acceptance(aws, slow)]
async fn converts_imports_and_removes_pools(kind: Kind) {
    let world = World::start().await;
    let plain = cluster(&world, &[&pool("web", &["count = 2"])]);
    let workspace = world.workspace(kind, &plain);
    apply(&workspace, &plain).await;
    assert_eq!(
        world
            .ledger()
            .calls()
            .iter()
            .filter(|call| call.service == "autoscaling")
            .count(),
        0
    );

    let fixed = instances(&world, "web").await;
    add_pods(&world, &fixed);
    let spot = "spot {\ninstance_types = [\"large\", \"m5.2xlarge\"]\nmax_price = \"0.2\"\n\
                on_demand_base = 1\n}";
    let lines = [
        "count = 2\ndisk_size = 30\nlabels = { a = \"b\" }\ntaints = [\"c:NoExecute\"]",
        PATCH,
        spot,
        &autoscaling(2, 5),
    ];
    let grouped = cluster(
        &world,
        &[
            &pool("idle", &[ONE_ZONE, &autoscaling(0, 1)]),
            &pool("web", &lines),
        ],
    );
    apply(&workspace, &grouped).await;
    assert_drained_first(&world, &fixed);
    assert_healthy(&world, &workspace, 4).await;

    let second = workspace.copy().unwrap();
    import_region_and_cluster(&second).await;
    let before = world.ledger().newest();
    second.plan().await.unwrap().is_empty_plan();
    assert!(!world.ledger().calls_after(before).iter().any(is_change));
    let data = "data \"inferadb_cluster\" \"demo\" {\nid = inferadb_cluster.demo.id\n}\n\
                output \"ready\" {\n\
                value = data.inferadb_cluster.demo.conditions.NodesReady.message\n}";
    second.write("data.tf", data).unwrap();
    second.apply().await.unwrap().succeeds();
    assert_eq!(
        second.output("ready").await.unwrap(),
        "4 of 4 nodes are ready."
    );
    second.write("data.tf", "").unwrap();

    // A deleted group comes back.
    scaling(
        &world,
        "scaling.delete_auto_scaling_group(AutoScalingGroupName=groups('web')[0]['AutoScalingGroupName'], \
         ForceDelete=True)",
    )
    .await;
    second.plan().await.unwrap().has_changes();
    apply(&second, &grouped).await;
    assert_healthy(&world, &second, 4).await;

    // A PodDisruptionBudget stops the way back, and the next apply resumes it.
    let launched = instances(&world, "web").await;
    add_pods(&world, &launched);
    let host = world.nodes().unwrap();
    let any = launched.first().unwrap();
    host.with_kubernetes(any, |kubernetes, _| {
        kubernetes.add_disruption_budget(
            "default",
            [("app".to_owned(), "web".to_owned())].into(),
            0,
        );
    });
    second
        .write(
            "main.tf",
            &cluster(
                &world,
                &["drain_timeout = \"2s\"", &pool("web", &["count = 2"])],
            )
            .hcl(),
        )
        .unwrap();
    second
        .apply()
        .await
        .unwrap()
        .fails()
        .says(&["PodDisruptionBudget"]);
    assert!(instances(&world, "web").await.is_superset(&launched));
    host.with_kubernetes(any, |kubernetes, _| {
        kubernetes.remove_disruption_budgets("default");
    });
    apply(&second, &plain).await;
    assert_drained_first(&world, &launched);
    assert_healthy(&world, &second, 4).await;
    assert_eq!(
        world.inventory().await.of("auto-scaling-group"),
        [] as [&sandbox::Object; 0]
    );

    // Without groups, it needs no permissions for them. Nor does it need those for policies that
    // others add to the roles of nodes.
    let mut policy = documented_policy();
    let optional = [
        "iam:DetachRolePolicy",
        "iam:ListAttachedRolePolicies",
        "iam:ListRolePolicies",
    ];
    for statement in policy["Statement"].as_array_mut().unwrap() {
        statement["Action"]
            .as_array_mut()
            .unwrap()
            .retain(|action| !optional.contains(&action.as_str().unwrap()));
    }
    world.aws().set_policy(Some(policy));
    second.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

#[acceptance(aws, slow)]
async fn a_private_cluster_gets_the_integration_for_its_spot_pool(kind: Kind) {
    let world = World::start().await;
    let with = |integration: &str, zones: &str| {
        let restricted = "public_endpoint = true\nkubernetes_api_allowed_cidrs = \
                          [\"127.0.0.1/32\"]\ntalos_api_allowed_cidrs = [\"127.0.0.1/32\"]";
        let configuration = cluster(&world, &[]).with(|it| {
            it.region_extra = "topology = \"private\"\nsingle_nat_gateway = true".to_owned();
        });
        configuration.with_cluster(|it| {
            it.workers = 0;
            let spot = pool("spot", &["count = 2", zones, "spot {}"]);
            it.extra =
                format!("cloud_integration = {integration}\ningress = true\n{restricted}\n{spot}");
        })
    };
    let workspace = world.workspace(kind, &with("false", ""));
    workspace
        .apply()
        .await
        .unwrap()
        .succeeds()
        .warns(&["Interrupted nodes of pool `spot` stay in Kubernetes"]);
    let old = instances(&world, "spot").await;

    // The second node stays in the ingress load balancer until the replacement of the first one is
    // healthy.
    super::pools::wait_for_healthy_ingress(&world).await;
    world.aws().aws().hold_new_targets(true);
    let load_balancer = async {
        wait_for_more_calls(&world, &workspace, "TerminateInstances", 1).await;
        // Three checks of both target groups.
        wait_for_more_calls(&world, &workspace, "DescribeTargetHealth", 6).await;
        assert_eq!(world.ledger().count(&Matcher::action("DetachInstances")), 1);
        world.aws().aws().hold_new_targets(false);
    };
    let integrated = with("true", "");
    tokio::join!(apply(&workspace, &integrated), load_balancer);
    assert_healthy(&world, &workspace, 3).await;
    let new = instances(&world, "spot").await;
    assert!(new.is_disjoint(&old));
    for node in nodes(&workspace)
        .await
        .iter()
        .filter(|node| node["metadata"]["labels"]["inferadb.com/group"] == "spot")
    {
        let name = node["metadata"]["name"].as_str().unwrap();
        assert!(
            new.contains(name) && node["spec"]["providerID"].as_str().unwrap().ends_with(name),
            "{node:#}"
        );
    }
    let public = "print([it['PublicIpAddress'] for each in \
                  boto3.client('ec2').describe_instances()['Reservations'] for it in \
                  each['Instances'] if 'PublicIpAddress' in it])";
    assert_eq!(world.run_boto3(public).await, "[]");

    world
        .nodes()
        .unwrap()
        .with_kubernetes(new.first().unwrap(), |kubernetes, _| {
            kubernetes.add_volume("pv", "data", "us-east-1b");
        });
    workspace
        .write("main.tf", &with("true", ONE_ZONE).hcl())
        .unwrap();
    workspace
        .plan()
        .await
        .unwrap()
        .fails()
        .says(&["would lose their last node", "`default/data`"]);
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}
