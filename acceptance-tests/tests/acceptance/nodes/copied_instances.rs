//! Instances with the tags of a node that are not the node, such as restored backups.

use std::collections::BTreeSet;

use acceptance_macros::acceptance;
use terraform_driver::Kind;

use crate::harness::aws;
use crate::harness::world::World;

/// Copies an instance as "Launch more like this" in the EC2 console does: with its tags, but
/// another client token. Prints the IDs of the copies. One of them has a lower ID than the
/// original, so that the provider cannot choose by ID.
const COPY: &str = r#"
ec2 = boto3.client("ec2")
original = ec2.describe_instances(InstanceIds=["ORIGINAL"])["Reservations"][0]["Instances"][0]
copies = []
while len(copies) < 12 and not any(copy < "ORIGINAL" for copy in copies):
    answer = ec2.run_instances(
        ImageId=original["ImageId"], InstanceType=original["InstanceType"], SubnetId=original["SubnetId"],
        SecurityGroupIds=[group["GroupId"] for group in original["SecurityGroups"]], MinCount=1, MaxCount=1,
        TagSpecifications=[{"ResourceType": "instance", "Tags": original["Tags"]}])
    copies.append(answer["Instances"][0]["InstanceId"])
ec2.get_waiter("instance_running").wait(InstanceIds=copies, WaiterConfig={"Delay": 1})
print(",".join(copies))
"#;

async fn copy(world: &World, instance: &str) -> BTreeSet<String> {
    let copies = world.run_boto3(&COPY.replace("ORIGINAL", instance)).await;
    copies.split(',').map(str::to_owned).collect()
}

#[acceptance(aws, slow)]
async fn copies_are_reported_and_left_alone(kind: Kind) {
    let world = World::start().await;
    let configuration = world.cluster().with_cluster(|it| {
        it.control_plane = 1;
        it.workers = 1;
    });
    let workspace = world.workspace(kind, &configuration);
    workspace.apply().await.unwrap().succeeds();
    let cluster = workspace.attributes("inferadb_cluster.demo").await.unwrap();
    let instance = |name: &str| {
        cluster["nodes"][name]["instance_id"]
            .as_str()
            .unwrap()
            .to_owned()
    };
    let mut copies = copy(&world, &instance("control-plane-0")).await;
    copies.extend(copy(&world, &instance("general-0")).await);
    let existing = world.inventory().await.machines();
    assert_eq!(existing.len(), 2 + copies.len());

    let plan = workspace.plan().await.unwrap().is_empty_plan();
    for copy in &copies {
        plan.clone().warns(&["Copies of nodes", copy]);
    }

    workspace
        .write(
            "main.tf",
            &configuration
                .clone()
                .with_cluster(|it| it.workers = 2)
                .hcl(),
        )
        .unwrap();
    workspace.apply().await.unwrap().succeeds();
    assert!(
        world.inventory().await.machines().is_superset(&existing),
        "the nodes and their copies stay"
    );

    // A copy does not take the place of a lost node.
    aws::ec2(
        &world,
        &format!(
            "terminate_instances(InstanceIds=['{}'])",
            instance("general-0")
        ),
    )
    .await;
    workspace.apply().await.unwrap().succeeds();
    let cluster = workspace.attributes("inferadb_cluster.demo").await.unwrap();
    let nodes = cluster["nodes"].as_object().unwrap();
    assert!(
        nodes
            .values()
            .all(|node| !copies.contains(node["instance_id"].as_str().unwrap())),
        "{nodes:?}"
    );
    assert_eq!(
        cluster["drift"].as_array().unwrap().len(),
        copies.len(),
        "{}",
        cluster["drift"]
    );
    assert!(world.inventory().await.machines().is_superset(&copies));

    let copy = copies.first().unwrap();
    workspace
        .destroy()
        .await
        .unwrap()
        .fails()
        .says(&["is a copy of node", "Terminate it"]);
    assert!(
        world
            .inventory()
            .await
            .machines()
            .contains(&instance("control-plane-0")),
        "nothing was deleted"
    );
    let ids: Vec<String> = copies.iter().map(|copy| format!("'{copy}'")).collect();
    aws::ec2(
        &world,
        &format!("terminate_instances(InstanceIds=[{}])", ids.join(", ")),
    )
    .await;
    workspace.destroy().await.unwrap().succeeds();
    assert!(!world.inventory().await.machines().contains(copy));
    assert_eq!(world.inventory().await.0, [] as [sandbox::Object; 0]);
}
