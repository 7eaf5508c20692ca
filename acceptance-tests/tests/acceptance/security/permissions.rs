//! The IAM policies in `docs/guides/aws-permissions.md` equal the calls of the provider.
//!
//! A test allows only the policies that it needs, and causes each of their calls. The policies for
//! images, snapshots, backup stores and pools are compared in the tests of those features.

use acceptance_macros::acceptance;
use sandbox::ledger::{Fault, Injection, Matcher};
use terraform_driver::{Kind, Workspace};

use crate::harness::assertions::cluster;
use crate::harness::configuration::Configuration;
use crate::harness::imports::import_region_and_cluster;
use crate::harness::policies::{
    BASE, BOUNDARY, DNS, INTEGRATION, NETWORKS, PRIVATE, allow_only, assert_calls_equal,
    documented_policy, policy_with_boundary,
};
use crate::harness::world::World;
use crate::integration::cloud_controller::create_objects_of_controllers;

/// Changes each setting of the ingress load balancer and of the instance `WORKER` that an apply
/// restores, and stops that instance.
const CHANGE_INGRESS: &str = r#"
ec2, elb = boto3.client("ec2"), boto3.client("elbv2")
groups = {group["Port"]: group for group in elb.describe_target_groups()["TargetGroups"]}
arn = groups[30443]["LoadBalancerArns"][0]
[balancer] = elb.describe_load_balancers(LoadBalancerArns=[arn])["LoadBalancers"]
elb.set_subnets(LoadBalancerArn=arn, Subnets=[zone["SubnetId"] for zone in balancer["AvailabilityZones"][:2]])
in_network = ec2.describe_security_groups(Filters=[{"Name": "vpc-id", "Values": [balancer["VpcId"]]}])["SecurityGroups"]
default = [group["GroupId"] for group in in_network if group["GroupName"] == "default"]
elb.set_security_groups(LoadBalancerArn=arn, SecurityGroups=balancer["SecurityGroups"] + default)
elb.modify_target_group(TargetGroupArn=groups[30080]["TargetGroupArn"], HealthCheckPort="1234")
elb.modify_target_group_attributes(TargetGroupArn=groups[30443]["TargetGroupArn"], Attributes=[{"Key": "proxy_protocol_v2.enabled", "Value": "false"}])
[http] = [listener for listener in elb.describe_listeners(LoadBalancerArn=arn)["Listeners"] if listener["Port"] == 80]
forward = {"Type": "forward", "TargetGroupArn": groups[30443]["TargetGroupArn"]}
elb.modify_listener(ListenerArn=http["ListenerArn"], DefaultActions=[forward])
elb.create_listener(LoadBalancerArn=arn, Protocol="TCP", Port=8081, DefaultActions=[forward])
[worker] = ec2.describe_instances(InstanceIds=["WORKER"])["Reservations"][0]["Instances"]
ec2.modify_network_interface_attribute(NetworkInterfaceId=worker["NetworkInterfaces"][0]["NetworkInterfaceId"], Groups=default)
ec2.modify_instance_metadata_options(InstanceId="WORKER", HttpPutResponseHopLimit=3)
ec2.stop_instances(InstanceIds=["WORKER"])
"#;

/// Prints the ports of the target groups that send the PROXY protocol.
const PRINT_PROXY_PORTS: &str = r#"
elb = boto3.client("elbv2")
attributes = lambda group: elb.describe_target_group_attributes(TargetGroupArn=group["TargetGroupArn"])["Attributes"]
enabled = {"Key": "proxy_protocol_v2.enabled", "Value": "true"}
print(sorted(group["Port"] for group in elb.describe_target_groups()["TargetGroups"] if enabled in attributes(group)))
"#;

/// Removes a route table from the endpoint for S3. moto does not delete its route.
const CHANGE_ENDPOINT: &str = r#"
ec2 = boto3.client("ec2")
[endpoint] = ec2.describe_vpc_endpoints()["VpcEndpoints"]
[table] = ec2.describe_route_tables(RouteTableIds=endpoint["RouteTableIds"][:1])["RouteTables"]
ec2.modify_vpc_endpoint(VpcEndpointId=endpoint["VpcEndpointId"], RemoveRouteTableIds=[table["RouteTableId"]])
for route in table["Routes"]:
    if route.get("DestinationPrefixListId"):
        ec2.delete_route(RouteTableId=table["RouteTableId"], DestinationPrefixListId=route["DestinationPrefixListId"])
"#;

/// Associates one subnet of each route table with the main route table.
const CHANGE_ASSOCIATIONS: &str = r#"
ec2 = boto3.client("ec2")
tables = ec2.describe_route_tables()["RouteTables"]
for table in [table for table in tables if table.get("Tags")]:
    [main] = [other for other in tables if other["VpcId"] == table["VpcId"] and not other.get("Tags")]
    association = table["Associations"][0]
    ec2.disassociate_route_table(AssociationId=association["RouteTableAssociationId"])
    ec2.associate_route_table(RouteTableId=main["RouteTableId"], SubnetId=association["SubnetId"])
"#;

/// Prints the number of subnets of each of the provider's route tables.
const COUNT_ASSOCIATIONS: &str = r#"
tables = boto3.client("ec2").describe_route_tables()["RouteTables"]
print(sorted(len(table["Associations"]) for table in tables if table.get("Tags")))
"#;

/// Gives the instance `WORKER` the profile of the control plane, and that profile's role a managed
/// policy, an inline policy and a permissions boundary. Removes the audience of the OIDC provider.
const CHANGE_ROLES: &str = r#"
ec2, iam = boto3.client("ec2"), boto3.client("iam")
found = ec2.describe_iam_instance_profile_associations(Filters=[{"Name": "instance-id", "Values": ["WORKER"]}])
association = found["IamInstanceProfileAssociations"][0]
own = association["IamInstanceProfile"]["Arn"].split("/")[-1]
[other] = {profile["InstanceProfileName"] for profile in iam.list_instance_profiles()["InstanceProfiles"]} - {own}
ec2.replace_iam_instance_profile_association(AssociationId=association["AssociationId"], IamInstanceProfile={"Name": other})
document = {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "ssm:*", "Resource": "*"}]}
policy = iam.create_policy(PolicyName="ssm", PolicyDocument=json.dumps(document))["Policy"]["Arn"]
iam.attach_role_policy(RoleName=other, PolicyArn=policy)
iam.put_role_policy(RoleName=other, PolicyName="ssm", PolicyDocument=json.dumps(document))
trust = {"Effect": "Allow", "Action": "sts:AssumeRole", "Principal": {"AWS": "999999999999"}}
iam.update_assume_role_policy(RoleName=other, PolicyDocument=json.dumps({**document, "Statement": [trust]}))
iam.put_role_permissions_boundary(RoleName=other, PermissionsBoundary=policy)
[provider] = iam.list_open_id_connect_providers()["OpenIDConnectProviderList"]
iam.remove_client_id_from_open_id_connect_provider(OpenIDConnectProviderArn=provider["Arn"], ClientID="sts.amazonaws.com")
"#;

const PRINT_AUDIENCES: &str = r#"
iam = boto3.client("iam")
[provider] = iam.list_open_id_connect_providers()["OpenIDConnectProviderList"]
print(*iam.get_open_id_connect_provider(OpenIDConnectProviderArn=provider["Arn"])["ClientIDList"])
"#;

const ZONES: &str = "zones = [\"us-east-1a\", \"us-east-1b\"]";

async fn apply(workspace: &Workspace, configuration: &Configuration) {
    workspace.write("main.tf", &configuration.hcl()).unwrap();
    workspace.apply().await.unwrap().succeeds();
}

/// Returns a cluster with two nodes.
fn small(world: &World, extra: &str) -> Configuration {
    world.cluster().with_cluster(|it| {
        it.control_plane = 1;
        it.workers = 1;
        extra.clone_into(&mut it.extra);
    })
}

/// Runs a script in which `WORKER` is the instance ID of the worker.
async fn change_worker(world: &World, workspace: &Workspace, script: &str) {
    let state = cluster(workspace).await;
    world
        .run_boto3(&script.replace(
            "WORKER",
            state["nodes"]["general-0"]["instance_id"].as_str().unwrap(),
        ))
        .await;
}

#[acceptance(aws)]
async fn the_policies_for_regions_and_clusters_equal_the_calls(kind: Kind) {
    let world = World::start().await;
    // It could be a backup store.
    world
        .run_boto3("boto3.client('s3').create_bucket(Bucket='unrelated')")
        .await;
    let public = |tag: &str, ingress: bool, disk_type: &str| {
        let tags = format!("tags = {{ {tag} = \"1\" }}");
        small(
            &world,
            &format!("cloud_integration = false\ningress = {ingress}\n{tags}"),
        )
        .with_cluster(|it| it.control_plane_extra = format!("disk_type = \"{disk_type}\""))
        .with(|it| it.region_extra = format!("{tags}\ningress_proxy_protocol = true"))
    };
    let workspace = world.workspace(kind, &public("old", true, "gp2"));
    allow_only(&world, &[NETWORKS]);
    workspace.apply().await.unwrap().succeeds();
    change_worker(&world, &workspace, CHANGE_INGRESS).await;
    apply(&workspace, &public("new", false, "gp3")).await;
    assert_eq!(world.run_boto3(PRINT_PROXY_PORTS).await, "[30080, 30443]");
    let imported = workspace.copy().unwrap();
    import_region_and_cluster(&imported).await;
    // The provider then looks for network interfaces that block the deletion.
    let fault = Fault::Refuse {
        code: "DependencyViolation".to_owned(),
        message: "The vpc has dependencies.".to_owned(),
    };
    world.ledger().inject(
        Matcher::cloud("ec2", "DeleteVpc"),
        Injection::Fault(fault),
        Some(1),
    );
    imported.destroy().await.unwrap().succeeds();
    assert_calls_equal(&world, BASE);

    let private = |single: bool, path: &str| {
        let network = format!(
            "topology = \"private\"\npublic_ingress = true\n{ZONES}\nsingle_nat_gateway = {single}"
        );
        let dns = format!(
            "dns {{\nzone = \"inferadb.com\"\nfailover = \"PRIMARY\"\nhealth_check {{\n\
             path = \"{path}\"\n}}\n}}"
        );
        world.region().with(|it| {
            it.region_extra = format!("{network}\ningress_proxy_protocol = {single}\n{dns}");
        })
    };
    let workspace = world.workspace(kind, &private(false, "/old"));
    allow_only(&world, &[NETWORKS, PRIVATE, DNS]);
    workspace.apply().await.unwrap().succeeds();
    world
        .run_boto3(&[CHANGE_ENDPOINT, CHANGE_ASSOCIATIONS].concat())
        .await;
    apply(&workspace, &private(true, "/new")).await;
    assert_eq!(world.run_boto3(COUNT_ASSOCIATIONS).await, "[1, 1, 2]");
    assert_eq!(world.run_boto3(PRINT_PROXY_PORTS).await, "[30080, 30443]");
    workspace.destroy().await.unwrap().succeeds();
    for policy in [NETWORKS, PRIVATE, DNS] {
        assert_calls_equal(&world, policy);
    }

    world
        .run_boto3("boto3.client('s3').delete_bucket(Bucket='unrelated')")
        .await;
    world.assert_empty().await;
}

#[acceptance(aws)]
async fn the_policy_for_the_cloud_integration_equals_the_calls(kind: Kind) {
    let world = World::start().await;
    let without = small(&world, "cloud_integration = false");
    let integration = format!(
        "cloud_integration = true\ndelete_volumes = true\naws {{\n\
         permissions_boundary = \"{BOUNDARY}\"\n}}"
    );
    let with = |extra: &str| small(&world, &format!("{integration}\n{extra}"));
    let workspace = world.workspace(kind, &without);
    world
        .aws()
        .set_policy(Some(policy_with_boundary(&[NETWORKS, INTEGRATION])));
    workspace.apply().await.unwrap().succeeds();

    // Instances only lose their profiles if a failed apply is reverted.
    let fault = Fault::Refuse {
        code: "NotToday".to_owned(),
        message: "No more OIDC providers.".to_owned(),
    };
    world.ledger().inject(
        Matcher::cloud("iam", "CreateOpenIDConnectProvider"),
        Injection::Fault(fault),
        Some(1),
    );
    workspace.write("main.tf", &with("").hcl()).unwrap();
    workspace.apply().await.unwrap().fails().says(&["NotToday"]);
    apply(&workspace, &without).await;

    apply(&workspace, &with("tags = { old = \"1\" }")).await;
    change_worker(&world, &workspace, CHANGE_ROLES).await;
    assert_eq!(world.run_boto3(PRINT_AUDIENCES).await, "");
    apply(&workspace, &with("tags = { new = \"1\" }")).await;
    assert_eq!(world.run_boto3(PRINT_AUDIENCES).await, "sts.amazonaws.com");
    super::oidc_issuer::tamper(&world).await;
    apply(&workspace, &with("")).await;

    world.aws().set_policy(None);
    create_objects_of_controllers(&world, &cluster(&workspace).await).await;
    allow_only(&world, &[NETWORKS, INTEGRATION]);
    workspace.destroy().await.unwrap().succeeds();
    assert_calls_equal(&world, INTEGRATION);
}

/// Elastic Load Balancing looks up the account's attributes and addresses as the user.
#[acceptance(aws)]
async fn creating_a_load_balancer_needs_permissions_of_ec2(kind: Kind) {
    let world = World::start().await;
    let mut policy = documented_policy();
    for statement in policy["Statement"].as_array_mut().unwrap() {
        statement["Action"]
            .as_array_mut()
            .unwrap()
            .retain(|action| action != "ec2:DescribeAddresses");
    }
    world.aws().set_policy(Some(policy));
    let workspace = world.workspace(kind, &world.region());
    workspace
        .apply()
        .await
        .unwrap()
        .fails()
        .says(&["AccessDenied", "ec2:DescribeAddresses"]);
    world.aws().set_policy(None);
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}
