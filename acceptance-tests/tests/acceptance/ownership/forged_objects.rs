//! Objects with the tags or the name of the provider's are not trusted, adopted or deleted.
//!
//! The policies of nodes deny the provider's tags. These tests forge them anyway, as a node with
//! another policy could.

use acceptance_macros::acceptance;
use terraform_driver::{Kind, Outcome, Workspace};

use crate::harness::assertions::{cluster, credentials};
use crate::harness::configuration::Configuration;
use crate::harness::world::World;

/// Defines `forge`, which creates a security group in another network. It has the tags of `real`,
/// and sorts before it.
const FORGE: &str = r#"
ec2 = boto3.client("ec2")
tags = lambda it: {tag["Key"]: tag["Value"] for tag in it.get("Tags", [])}
[vpc] = [it for it in ec2.describe_vpcs()["Vpcs"] if "inferadb.com/kind" in tags(it)]
[other] = [it["VpcId"] for it in ec2.describe_vpcs()["Vpcs"] if it["IsDefault"]]
groups = {it["GroupName"]: it for it in ec2.describe_security_groups()["SecurityGroups"] if it["VpcId"] == vpc["VpcId"]}
def forge(name, real, changes={}):
    forged = [{"Key": key, "Value": value} for key, value in {**tags(real), "inferadb.com/created": "0", **changes}.items()]
    specifications = [{"ResourceType": "security-group", "Tags": forged}]
    print(ec2.create_security_group(GroupName=name, Description="x", VpcId=other, TagSpecifications=specifications)["GroupId"])
    time.sleep(0.3)
"#;
const CLUSTER: &str =
    "data \"inferadb_cluster\" \"demo\" {\n  id = \"test/aws/us-east-1/nyc1/demo\"\n}\n";
const REGION: &str = "data \"inferadb_region\" \"nyc1\" {\n  id = \"test/aws/us-east-1/nyc1\"\n}\n";

fn one_node(world: &World) -> Configuration {
    world.cluster().with_cluster(|it| {
        it.control_plane = 1;
        it.workers = 0;
    })
}

/// Applies a configuration that has only a data source.
async fn read(world: &World, kind: Kind, data_source: &str) -> (Workspace, Outcome) {
    let reader = world.workspace(kind, &world.region());
    let hcl = world.region().hcl();
    reader
        .write(
            "main.tf",
            &format!("{}{data_source}", &hcl[..hcl.find("resource ").unwrap()]),
        )
        .unwrap();
    let outcome = reader.apply().await.unwrap();
    (reader, outcome)
}

async fn delete_groups(world: &World, ids: &str) {
    let script =
        format!("for id in {ids:?}.split(): boto3.client('ec2').delete_security_group(GroupId=id)");
    world.run_boto3(&script).await;
}

#[acceptance(aws)]
async fn anchors_of_clusters_in_other_networks_are_ignored(kind: Kind) {
    const SCRIPT: &str = r#"
real = groups["inferadb test-nyc1-demo nodes"]
forge(real["GroupName"], real, {"inferadb.com/token-issuer": "https://attacker.example"})
forge("inferadb test-nyc1-next nodes", real, {"inferadb.com/name": "next", "inferadb.com/state": "unfinished"})
"#;
    let world = World::start().await;
    let workspace = world.workspace(kind, &one_node(&world));
    workspace.apply().await.unwrap().succeeds();
    let created = cluster(&workspace).await;
    let forged = world.run_boto3(&[FORGE, SCRIPT].concat()).await;

    workspace.plan().await.unwrap().is_empty_plan();
    let (reader, outcome) = read(&world, kind, CLUSTER).await;
    outcome.succeeds();
    let found = reader
        .attributes("data.inferadb_cluster.demo")
        .await
        .unwrap();
    for attribute in ["anchor_id", "oidc_provider_id", "endpoint"] {
        assert_eq!(found[attribute], created[attribute], "{attribute}");
    }
    assert!(
        credentials(&workspace, "kubeconfig")
            .await
            .contains(created["endpoint"].as_str().unwrap())
    );

    let renamed = one_node(&world)
        .hcl()
        .replace("name               = \"demo\"", "name = \"next\"");
    workspace.write("main.tf", &renamed).unwrap();
    let plan = workspace.plan().await.unwrap().has_changes();
    assert!(
        !plan.report().contains("resumes the creation"),
        "{}",
        plan.report()
    );

    workspace.destroy().await.unwrap().succeeds();
    // Fails if the destroy has deleted them.
    delete_groups(&world, &forged).await;
    world.assert_empty().await;
}

/// In an existing network, the anchor of a region is a security group too.
#[acceptance(aws)]
async fn a_second_anchor_of_a_region_is_never_used(kind: Kind) {
    let world = World::start().await;
    let workspace = world.workspace(kind, &world.region());
    workspace.apply().await.unwrap().succeeds();
    let forged = world
        .run_boto3(&format!("{FORGE}forge('inferadb test-nyc1 ingress', vpc)"))
        .await;

    workspace.plan().await.unwrap().is_empty_plan();
    for data_source in [REGION, CLUSTER] {
        read(&world, kind, data_source)
            .await
            .1
            .fails()
            .says(&["`inferadb_region` `nyc1` exists more than once", &forged]);
    }
    let before = world.ledger().newest();
    workspace.write("main.tf", &one_node(&world).hcl()).unwrap();
    workspace
        .apply()
        .await
        .unwrap()
        .fails()
        .says(&["exists more than once"]);
    world.assert_unchanged_since(before);

    workspace.write("main.tf", &world.region().hcl()).unwrap();
    workspace.destroy().await.unwrap().succeeds();
    delete_groups(&world, &forged).await;
    world.assert_empty().await;
}

/// The policy of control-plane nodes allows these calls, except for the deletions.
#[acceptance(aws)]
async fn load_balancers_and_target_groups_with_the_same_name_are_not_adopted(kind: Kind) {
    const SQUAT: &str = r#"
elb = boto3.client("elbv2")
own = [{"Key": "kubernetes.io/cluster/staging-nyc1-demo", "Value": "owned"}]
[balancer] = elb.describe_load_balancers()["LoadBalancers"]
group = elb.describe_target_groups()["TargetGroups"][0]
elb.delete_load_balancer(LoadBalancerArn=balancer["LoadBalancerArn"])
elb.delete_target_group(TargetGroupArn=group["TargetGroupArn"])
subnets = [zone["SubnetId"] for zone in balancer["AvailabilityZones"]]
[balancer] = elb.create_load_balancer(Name=balancer["LoadBalancerName"], Type="network", Subnets=subnets, Tags=own)["LoadBalancers"]
[group] = elb.create_target_group(Name=group["TargetGroupName"], Protocol="TCP", Port=1, VpcId=group["VpcId"], Tags=own)["TargetGroups"]
time.sleep(0.3)
print(balancer["LoadBalancerArn"], group["TargetGroupArn"])
"#;
    let world = World::start().await;
    let workspace = world.workspace(kind, &world.region());
    workspace.apply().await.unwrap().succeeds();
    let arns = world.run_boto3(SQUAT).await;
    let (balancer, group) = arns.split_once(' ').unwrap();

    workspace
        .apply()
        .await
        .unwrap()
        .fails()
        .says(&[group, "does not belong to this resource"]);
    assert!(
        workspace.attributes("inferadb_region.nyc1").await.unwrap()["ingress_address"].is_null()
    );
    world
        .run_boto3(&format!(
            "boto3.client('elbv2').delete_target_group(TargetGroupArn='{group}')"
        ))
        .await;
    workspace
        .apply()
        .await
        .unwrap()
        .fails()
        .says(&[balancer, "does not belong to this resource"]);
    world
        .run_boto3(&format!(
            "boto3.client('elbv2').delete_load_balancer(LoadBalancerArn='{balancer}')"
        ))
        .await;
    workspace.apply().await.unwrap().succeeds();
    workspace.plan().await.unwrap().is_empty_plan();
}
