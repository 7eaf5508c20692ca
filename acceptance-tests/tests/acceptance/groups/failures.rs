//! Groups whose nodes cannot be launched, or whose apply is killed.

use acceptance_macros::acceptance;
use sandbox::ledger::Matcher;
use serde_json::json;
use terraform_driver::Kind;
use tokio::sync::oneshot;

use super::pools::{
    ONE_ZONE, PATCH, apply, assert_configured_once, assert_healthy, autoscaling, cluster, groups,
    instances, policy_with_groups, pool, scaling, wait_for_more_calls,
};
use crate::harness::aws;
use crate::harness::kubernetes;
use crate::harness::signals::Signal;
use crate::harness::world::World;

#[acceptance(aws, slow)]
async fn resumes_a_group_after_kills(kind: Kind) {
    let world = World::start().await;
    let without = cluster(&world, &[]);
    let with = cluster(
        &world,
        &[&pool("spot", &["count = 1", ONE_ZONE, "spot {}"])],
    );
    let workspace = world.workspace(kind, &with);
    let assert_one_group = async |place: &str, created: usize| {
        workspace.plan().await.unwrap().is_empty_plan();
        let counts = world.inventory().await.counts();
        assert_eq!(
            [
                counts["auto-scaling-group"],
                counts["launch-template"],
                counts["instance"]
            ],
            [1, 1, 3],
            "{place}"
        );
        let all = world.aws().created();
        assert_eq!(
            [all["CreateAutoScalingGroup"], all["CreateLaunchTemplate"]],
            [created, created],
            "{place}"
        );
        assert_eq!(all.get("CreateLaunchTemplateVersion"), None, "{place}");
        assert_configured_once(&world, "spot", place).await;
    };
    world
        .kill_provider_at(
            &workspace,
            Matcher::cloud("autoscaling", "CreateAutoScalingGroup"),
        )
        .await;
    workspace.apply().await.unwrap().succeeds();
    assert_one_group("in a new cluster", 1).await;

    let ec2 = |action| Matcher::cloud("ec2", action);
    let scaling = |action| Matcher::cloud("autoscaling", action);
    let points = [
        ec2("DescribeLaunchTemplates"),
        ec2("CreateTags").with("Tag.1.Key", "inferadb.com/groups"),
        ec2("DescribeLaunchTemplateVersions"),
        ec2("CreateLaunchTemplate"),
        scaling("CreateAutoScalingGroup"),
        scaling("DescribeAutoScalingGroups").after(1),
        scaling("SuspendProcesses"),
        scaling("DescribeLifecycleHooks"),
        scaling("DescribeAutoScalingGroups").after(3),
    ];
    for (index, at) in points.into_iter().enumerate() {
        workspace.write("main.tf", &without.hcl()).unwrap();
        workspace.apply().await.unwrap().succeeds();
        assert_eq!(
            world.inventory().await.of("launch-template"),
            [] as [&sandbox::Object; 0]
        );
        workspace.write("main.tf", &with.hcl()).unwrap();
        let place = format!("{at:?}");
        let signal = if index % 2 == 0 {
            Signal::KillProvider
        } else {
            Signal::KillTerraform
        };
        world
            .signal_at(&workspace, &["apply", "-json", "-auto-approve"], signal, at)
            .await;
        workspace.apply().await.unwrap().succeeds();
        assert_one_group(&place, index + 2).await;
    }

    // The next apply finds a detached instance, and so does a destroy.
    let replaced = cluster(
        &world,
        &[&pool("spot", &["count = 1", ONE_ZONE, PATCH, "spot {}"])],
    );
    workspace.write("main.tf", &replaced.hcl()).unwrap();
    world
        .kill_provider_at(&workspace, scaling("DetachInstances"))
        .await;
    apply(&workspace, &replaced).await;
    assert_healthy(&world, &workspace, 3).await;
    workspace.write("main.tf", &with.hcl()).unwrap();
    world
        .kill_provider_at(&workspace, scaling("DetachInstances"))
        .await;
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

#[acceptance(aws, slow)]
async fn explains_why_nodes_cannot_be_launched(kind: Kind) {
    let world = World::start().await;
    let without = |sid: &str| {
        let mut policy = policy_with_groups();
        policy["Statement"]
            .as_array_mut()
            .unwrap()
            .retain(|statement| statement["Sid"] != sid);
        Some(policy)
    };
    let spot = pool("spot", &["count = 1", ONE_ZONE, "spot {}"]);
    let workspace = world.workspace(kind, &cluster(&world, &[&spot]));
    world.aws().set_policy(without("FirstGroupOfTheAccount"));
    let words = [
        "create-service-linked-role --aws-service-name autoscaling.amazonaws.com",
        "autoscaling_role_arn",
    ];
    workspace.apply().await.unwrap().fails().says(&words);

    world.aws().set_policy(None);
    let name = "AWSServiceRoleForAutoScaling_own";
    let create = format!(
        "RoleName='{name}', Path='/aws-service-role/autoscaling.amazonaws.com/', \
         AssumeRolePolicyDocument='{{}}'"
    );
    let role = world
        .run_boto3(&format!(
            "print(boto3.client('iam').create_role({create})['Role']['Arn'])"
        ))
        .await;
    let configuration = cluster(
        &world,
        &[
            &format!("aws {{\nautoscaling_role_arn = \"{role}\"\n}}"),
            &spot,
        ],
    );
    workspace.write("main.tf", &configuration.hcl()).unwrap();
    world.aws().set_policy(without("OwnServiceLinkedRole"));
    workspace
        .apply()
        .await
        .unwrap()
        .fails()
        .says(&["iam:PassRole"]);

    world.aws().set_policy(without("FirstGroupOfTheAccount"));
    let refusal = "AuthFailure.ServiceLinkedRoleCreationNotPermitted - The provided credentials \
                   do not have permission to create the service-linked role for EC2 Spot \
                   Instances.";
    world.aws().aws().refuse_spot_instances(Some(refusal));
    workspace.apply().await.unwrap().fails().says(&[
        "pool `spot` in `us-east-1a`",
        "--aws-service-name spot.amazonaws.com",
    ]);

    // The apply waits until EC2 knows a new instance profile.
    let refusal = "Value (nodes) for parameter iamInstanceProfile.name is invalid. Invalid IAM \
                   Instance Profile name";
    world.aws().aws().refuse_spot_instances(Some(refusal));
    let profile_appears = async {
        // The sandbox tries a launch every second, and the provider checks at most three times a
        // second.
        wait_for_more_calls(&world, &workspace, "DescribeScalingActivities", 15).await;
        world.aws().aws().refuse_spot_instances(None);
    };
    tokio::join!(apply(&workspace, &configuration), profile_appears);
    assert_eq!(
        groups(&world, "spot").await[0]["ServiceLinkedRoleARN"],
        role
    );

    // A shortage blocks only the changes that need new nodes.
    world.aws().aws().refuse_spot_instances(Some(
        "InsufficientInstanceCapacity - There is no Spot capacity available.",
    ));
    let lost = instances(&world, "spot").await;
    aws::ec2(
        &world,
        &format!("terminate_instances(InstanceIds={})", json!(lost)),
    )
    .await;
    let tagged = configuration.with_cluster(|it| it.extra += "\ntags = { a = \"b\" }");
    apply(&workspace, &tagged).await;
    workspace
        .write(
            "main.tf",
            &tagged.hcl().replace("count = 1\nzones", "count = 2\nzones"),
        )
        .unwrap();
    for _attempt in 0..2 {
        workspace
            .apply()
            .await
            .unwrap()
            .fails()
            .says(&["There is no Spot capacity", "`instance_types`"]);
    }

    workspace.destroy().await.unwrap().succeeds();
    world.aws().set_policy(None);
    world
        .run_boto3(&format!(
            "boto3.client('iam').delete_role(RoleName='{name}')"
        ))
        .await;
    world.assert_empty().await;
}

#[acceptance(aws, slow)]
async fn keeps_an_old_node_if_the_autoscaler_gives_up_on_its_replacement(kind: Kind) {
    let world = World::start().await;
    let elastic = |lines: &str| {
        pool(
            "elastic",
            &["count = 1", ONE_ZONE, lines, &autoscaling(0, 3)],
        )
    };
    let workspace = world.workspace(kind, &cluster(&world, &[&elastic("spot {}")]));
    workspace.apply().await.unwrap().succeeds();
    let old = instances(&world, "elastic").await;

    let own_profile = cluster(
        &world,
        &[
            "aws {\nworker_instance_profile = \"nodes\"\n}",
            &elastic("spot {}"),
        ],
    );
    workspace.write("main.tf", &own_profile.hcl()).unwrap();
    workspace.plan().await.unwrap().fails().says(&[
        "Cannot set `aws.worker_instance_profile`",
        "`count` instead of",
    ]);
    workspace
        .write(
            "main.tf",
            &cluster(&world, &[&elastic("spot {\non_demand_base = 1\n}")]).hcl(),
        )
        .unwrap();
    workspace
        .plan()
        .await
        .unwrap()
        .has_changes()
        .warns(&["Change the share of Spot Instances in pool elastic"]);

    world.aws().aws().refuse_spot_instances(Some(
        "InsufficientInstanceCapacity - There is no Spot capacity available.",
    ));
    let (detached, was_detached) = oneshot::channel();
    let (shrunk, was_shrunk) = oneshot::channel();
    world.ledger().on_answer(
        Matcher::action("DetachInstances"),
        false,
        move |_| async move {
            detached.send(()).unwrap();
            was_shrunk.await.unwrap();
        },
    );
    let autoscaler = async {
        tokio::time::timeout(workspace.limit(), was_detached)
            .await
            .unwrap()
            .unwrap();
        let name = "AutoScalingGroupName=groups('elastic')[0]['AutoScalingGroupName']";
        scaling(
            &world,
            &format!("scaling.update_auto_scaling_group({name}, DesiredCapacity=0)"),
        )
        .await;
        shrunk.send(()).unwrap();
    };
    let patched = cluster(&world, &[&elastic(&format!("{PATCH}\nspot {{}}"))]);
    workspace.write("main.tf", &patched.hcl()).unwrap();
    let (outcome, ()) = tokio::join!(workspace.apply(), autoscaler);
    outcome
        .unwrap()
        .fails()
        .says(&["Pool `elastic` shrank before its new nodes were ready"]);
    assert_eq!(instances(&world, "elastic").await, old);
    let taints = kubernetes::taints(&workspace).await;
    assert_eq!(
        taints
            .iter()
            .filter(|taint| *taint == "inferadb.com/outdated:PreferNoSchedule")
            .count(),
        1,
        "{taints:?}"
    );

    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

#[acceptance(aws)]
async fn plans_refuse_pools_that_cannot_work(kind: Kind) {
    let world = World::start().await;
    let workspace = world.workspace(kind, &cluster(&world, &[]));
    let refuses = async |hcl: String, errors: &[&str]| {
        workspace.write("main.tf", &hcl).unwrap();
        let outcome = workspace.plan().await.unwrap().fails();
        for error in errors {
            outcome.clone().says(&[error]);
        }
    };
    let pools = [
        pool("a", &[]),
        pool("b", &[&autoscaling(2, 1)]),
        pool("c", &["count = 1", "spot {\nmax_price = \"$1\"\n}"]),
    ];
    refuses(
        cluster(&world, &[&pools.concat()]).hcl(),
        &[
            "Missing `count`",
            "`max` is less than `min`",
            "not a valid price",
        ],
    )
    .await;

    let long = format!(
        "labels = {{ \"{}.example.com/{}\" = \"x\" }}",
        "a".repeat(40),
        "b".repeat(40)
    );
    let lines = [
        "kubernetes_api_allowed_cidrs = [\"198.51.100.0/24\"]",
        &pool("a", &[&long, &autoscaling(0, 1)]),
        &pool(
            "old",
            &[
                "count = 1\nzones = [\"us-east-1e\"]",
                "spot {\ninstance_types = [\"t3.xlarge\"]\n}",
            ],
        )
        .replace("\"large\"", "\"m4.xlarge\""),
        &pool(
            "b",
            &[
                "count = 1\nlabels = { \"node-role.kubernetes.io/web\" = \"\" }",
                "spot {\ninstance_types = [\"m6g.2xlarge\", \"m99.huge\"]\n}",
            ],
        ),
    ];
    let errors = [
        "cannot reach a restricted Kubernetes API",
        "do not fit into tags",
        "cannot have the label `node-role.kubernetes.io/web`",
        "`m6g.2xlarge` is for `arm64`",
        "`m99.huge` does not exist",
        "Instance type `t3.xlarge` is not available in `us-east-1e`",
        "`autoscaling` requires `cloud_integration`",
    ];
    refuses(
        cluster(&world, &lines)
            .hcl()
            .replace("cloud_integration = true", "cloud_integration = false"),
        &errors,
    )
    .await;

    let on_docker = cluster(&world, &[&pool("a", &["spot {}", &autoscaling(0, 1)])]).hcl();
    let on_docker = on_docker.replace("inferadb_region.nyc1.id", "\"test/docker/local/nyc1\"");
    refuses(
        on_docker,
        &[
            "spot` is not supported on `docker`",
            "autoscaling` is not supported on `docker`",
        ],
    )
    .await;
    world.assert_unchanged_since(0);
}
