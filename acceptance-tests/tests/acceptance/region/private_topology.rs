//! Regions whose nodes have no public addresses.

use acceptance_macros::acceptance;
use sandbox::ledger::Matcher;
use terraform_driver::Kind;

use crate::harness::assertions;
use crate::harness::aws;
use crate::harness::configuration::Configuration;
use crate::harness::imports::import;
use crate::harness::world::{Inventory, World};

const PRIVATE: &str = "topology = \"private\"\n";

/// Returns a configuration with a private region.
fn region(world: &World, extra: &str) -> Configuration {
    world
        .region()
        .with(|it| it.region_extra = format!("{PRIVATE}  {extra}"))
}

/// Returns a configuration with a private region and a small cluster.
fn cluster(world: &World, extra: &str) -> Configuration {
    region(world, "single_nat_gateway = true").with_cluster(|it| {
        it.control_plane = 1;
        it.workers = 1;
        it.extra = extra.to_owned();
    })
}

fn count(inventory: &Inventory, kind: &str) -> usize {
    inventory.of(kind).len()
}

#[acceptance(aws)]
async fn creates_changes_and_destroys(kind: Kind) {
    let world = World::start().await;
    let configuration = cluster(&world, "ingress = true");
    let workspace = world.workspace(kind, &configuration);
    workspace.apply().await.unwrap().succeeds();
    workspace.plan().await.unwrap().is_empty_plan();
    let cluster = assertions::cluster(&workspace).await;
    assert_eq!(cluster["public_endpoint"], false);
    for node in ["control-plane-0", "general-0"] {
        assert!(cluster["nodes"][node]["public_ip"].is_null(), "{cluster:#}");
    }
    let inventory = world.inventory().await;
    assert_eq!(
        (
            count(&inventory, "nat-gateway"),
            count(&inventory, "elastic-ip"),
            count(&inventory, "vpc-endpoint")
        ),
        (1, 1, 1)
    );
    let schemes = "print({it['Scheme'] for it in \
                   boto3.client('elbv2').describe_load_balancers()['LoadBalancers']})";
    assert_eq!(world.run_boto3(schemes).await, "{'internal'}");
    assertions::one_etcd_cluster(&world).await;

    // Controllers put internal load balancers into the subnets of the nodes, and public ones into
    // the others.
    let [public, internal] =
        ["elb", "internal-elb"].map(|role| aws::subnets_with_role(&inventory, role));
    assert_eq!((public.len(), internal.len()), (3, 3));
    assert!(public.is_disjoint(&internal));
    let region = workspace.attributes("inferadb_region.nyc1").await.unwrap();
    assert!(
        region["subnet_ids"]
            .as_object()
            .unwrap()
            .values()
            .all(|id| internal.contains(id.as_str().unwrap())),
        "{region:#}"
    );

    let second = workspace.copy().unwrap();
    for (address, id) in [
        ("inferadb_region.nyc1", "test/aws/us-east-1/nyc1"),
        ("inferadb_cluster.demo", "test/aws/us-east-1/nyc1/demo"),
    ] {
        import(&second, address, id).await;
    }
    second.plan().await.unwrap().is_empty_plan();

    // Each zone gets its own NAT gateway, and the nodes stay.
    second
        .write(
            "main.tf",
            &configuration
                .with(|it| it.region_extra = PRIVATE.to_owned())
                .hcl(),
        )
        .unwrap();
    second.apply().await.unwrap().succeeds();
    second.plan().await.unwrap().is_empty_plan();
    let changed = world.inventory().await;
    assert_eq!(
        (
            count(&changed, "nat-gateway"),
            count(&changed, "elastic-ip"),
            count(&changed, "vpc-endpoint")
        ),
        (3, 3, 1)
    );
    assert_eq!(changed.machines(), inventory.machines());

    second.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

/// The load balancer leads to a control-plane node, which forwards calls to the others.
#[acceptance(aws, slow)]
async fn terraform_outside_the_network_uses_a_public_endpoint(kind: Kind) {
    const ALLOWED: &str = r#"public_endpoint = true
  kubernetes_api_allowed_cidrs = ["127.0.0.1/32"]
  talos_api_allowed_cidrs      = ["127.0.0.1/32"]"#;
    let world = World::start().await;
    world.nodes().unwrap().set_isolated(true);
    let without_lists = cluster(&world, "public_endpoint = true")
        .with_cluster(|cluster| cluster.has_defaults = true);
    let workspace = world.workspace(kind, &without_lists);
    workspace
        .plan()
        .await
        .unwrap()
        .fails()
        .says(&["`kubernetes_api_allowed_cidrs` is missing"]);
    workspace
        .write("main.tf", &cluster(&world, ALLOWED).hcl())
        .unwrap();
    workspace.apply().await.unwrap().succeeds();
    workspace.plan().await.unwrap().is_empty_plan();

    let region = workspace.attributes("inferadb_region.nyc1").await.unwrap();
    let nat_address = region["nat_addresses"][0].as_str().unwrap();
    let sources = r#"
groups = boto3.client("ec2").describe_security_groups(Filters=[{"Name": "group-name", "Values": ["*api*"]}])["SecurityGroups"]
print([range["CidrIp"] for group in groups for rule in group["IpPermissions"] for range in rule["IpRanges"]])
"#;
    assert!(
        world
            .run_boto3(sources)
            .await
            .contains(&format!("{nat_address}/32")),
        "nodes reach the API through the NAT gateway"
    );
    workspace
        .write("main.tf", &cluster(&world, "").hcl())
        .unwrap();
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

#[acceptance(private_topology, slow)]
async fn an_apply_fails_early_without_a_route_to_the_nodes(kind: Kind) {
    let world = World::start().await;
    world.nodes().unwrap().set_isolated(true);
    let workspace = world.workspace(kind, &cluster(&world, ""));
    let outcome = workspace.apply().await.unwrap().fails();
    outcome.says(&[
        "Terraform cannot reach the nodes",
        "control-plane-0",
        &format!("needs a route to `{}`", world.cidr()),
    ]);
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

#[acceptance(aws, slow)]
async fn a_killed_apply_resumes_in_a_private_region(kind: Kind) {
    let world = World::start().await;
    let workspace = world.workspace(
        kind,
        &region(&world, "zones = [\"us-east-1a\", \"us-east-1b\"]"),
    );
    for action in ["AllocateAddress", "CreateNatGateway"] {
        world
            .kill_provider_at(&workspace, Matcher::action(action))
            .await;
    }
    workspace.apply().await.unwrap().succeeds();
    let inventory = world.inventory().await;
    assert_eq!(
        (
            count(&inventory, "nat-gateway"),
            count(&inventory, "elastic-ip"),
            count(&inventory, "vpc-endpoint")
        ),
        (2, 2, 1)
    );
    assert_eq!(
        (
            count(&inventory, "subnet"),
            count(&inventory, "route-table")
        ),
        (4, 3)
    );
    workspace.plan().await.unwrap().is_empty_plan();
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

#[acceptance(aws, slow)]
async fn a_private_region_changes_its_gateways_but_not_its_topology(kind: Kind) {
    let world = World::start().await;
    let zones = "zones = [\"us-east-1a\", \"us-east-1b\"]";
    let workspace = world.workspace(kind, &region(&world, zones));
    // The quota is five addresses. EC2 lists new ones only after a delay.
    let allocate = "ec2 = boto3.client('ec2')\n\
                    for _ in range(4): ec2.allocate_address(Domain='vpc')\n\
                    while len(ec2.describe_addresses()['Addresses']) < 4: time.sleep(0.1)";
    world.run_boto3(allocate).await;
    workspace.plan().await.unwrap().has_changes().warns(&[
        "is 5, but must be 6: 4 in use, 2 new",
        "EC2-VPC Elastic IPs",
    ]);
    let release = "ec2 = boto3.client('ec2')\nfor it in ec2.describe_addresses()['Addresses']: \
                   ec2.release_address(AllocationId=it['AllocationId'])";
    world.run_boto3(release).await;
    workspace.apply().await.unwrap().succeeds();
    let public = world.region().with(|it| it.region_extra = zones.to_owned());
    workspace.write("main.tf", &public.hcl()).unwrap();
    workspace.plan().await.unwrap().is_empty_plan();
    workspace
        .write(
            "main.tf",
            &public
                .with(|it| it.region_extra = format!("{zones}\n  topology = \"public\""))
                .hcl(),
        )
        .unwrap();
    workspace.plan().await.unwrap().fails().says(&[
        "The topology of an existing region cannot change",
        "Create a cluster in it",
    ]);

    // A deleted gateway is drift. In the same apply, the region gets a single one and a public
    // ingress load balancer.
    let delete = r#"
ec2 = boto3.client("ec2")
gateway = ec2.describe_nat_gateways()["NatGateways"][0]["NatGatewayId"]
ec2.delete_nat_gateway(NatGatewayId=gateway)
while ec2.describe_nat_gateways(NatGatewayIds=[gateway])["NatGateways"][0]["State"] != "deleted":
    time.sleep(0.1)
"#;
    world.run_boto3(delete).await;
    let changed = region(
        &world,
        &format!("{zones}\n  single_nat_gateway = true\n  public_ingress = true"),
    );
    workspace.write("main.tf", &changed.hcl()).unwrap();
    workspace
        .plan()
        .await
        .unwrap()
        .has_changes()
        .warns(&["The ingress load balancer will be replaced"]);
    workspace.apply_plan().await.unwrap().succeeds();
    let inventory = world.inventory().await;
    assert_eq!(
        (
            count(&inventory, "nat-gateway"),
            count(&inventory, "elastic-ip")
        ),
        (1, 1)
    );
    workspace.plan().await.unwrap().is_empty_plan();
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}
