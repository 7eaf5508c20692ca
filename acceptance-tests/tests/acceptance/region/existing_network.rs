//! Regions in a network that the provider has not created.

use acceptance_macros::acceptance;
use sandbox::ledger::Matcher;
use serde_json::{Value as Json, json};
use terraform_driver::Kind;

use crate::harness::assertions;
use crate::harness::configuration::Configuration;
use crate::harness::imports::assert_state_is_a_configuration;
use crate::harness::imports::import;
use crate::harness::world::{Inventory, World};

/// Creates a network with a public subnet in two zones, and prints its ID and those of the subnets.
const NETWORK: &str = r#"
ec2 = boto3.client("ec2")
vpc = ec2.create_vpc(CidrBlock="CIDR")["Vpc"]["VpcId"]
ec2.get_waiter("vpc_exists").wait(VpcIds=[vpc], WaiterConfig={"Delay": 1})
ec2.modify_vpc_attribute(VpcId=vpc, EnableDnsHostnames={"Value": True})
gateway = ec2.create_internet_gateway()["InternetGateway"]["InternetGatewayId"]
ec2.attach_internet_gateway(InternetGatewayId=gateway, VpcId=vpc)
time.sleep(0.5)
table = ec2.describe_route_tables(Filters=[{"Name": "vpc-id", "Values": [vpc]}])["RouteTables"][0]["RouteTableId"]
ec2.create_route(RouteTableId=table, DestinationCidrBlock="0.0.0.0/0", GatewayId=gateway)
subnets = [
    ec2.create_subnet(VpcId=vpc, CidrBlock="CIDR".replace(".0.0/16", f".{third}.0/24"), AvailabilityZone="us-east-1" + zone)
    for third, zone in [(16, "a"), (17, "b")]
]
print(vpc, *[subnet["Subnet"]["SubnetId"] for subnet in subnets])
"#;

/// Adds a private subnet in both zones, with a NAT gateway in the subnet `PUBLIC`, and prints their
/// IDs.
const PRIVATE_SUBNETS: &str = r#"
ec2 = boto3.client("ec2")
table = ec2.create_route_table(VpcId="VPC")["RouteTable"]["RouteTableId"]
for third, zone in [(18, "a"), (19, "b")]:
    subnet = ec2.create_subnet(VpcId="VPC", CidrBlock="CIDR".replace(".0.0/16", f".{third}.0/24"), AvailabilityZone="us-east-1" + zone)
    ec2.associate_route_table(RouteTableId=table, SubnetId=subnet["Subnet"]["SubnetId"])
    print(subnet["Subnet"]["SubnetId"])
address = ec2.allocate_address(Domain="vpc")["AllocationId"]
gateway = ec2.create_nat_gateway(SubnetId="PUBLIC", AllocationId=address)["NatGateway"]["NatGatewayId"]
ec2.get_waiter("nat_gateway_available").wait(NatGatewayIds=[gateway], WaiterConfig={"Delay": 1})
ec2.create_route(RouteTableId=table, DestinationCidrBlock="0.0.0.0/0", NatGatewayId=gateway)
"#;

/// An existing network: the IDs of the VPC and of its subnets in `us-east-1a` and `us-east-1b`.
struct Network {
    id: String,
    subnets: [String; 2],
}

impl Network {
    async fn create(world: &World) -> Self {
        let ids = world
            .run_boto3(&NETWORK.replace("CIDR", &world.cidr()))
            .await;
        let ids: Vec<String> = ids.split(' ').map(str::to_owned).collect();
        let [id, a, b] = ids.try_into().unwrap();
        Self {
            id,
            subnets: [a, b],
        }
    }

    /// Returns the IDs of new private subnets in the same zones.
    async fn add_private_subnets(&self, world: &World) -> [String; 2] {
        let script = PRIVATE_SUBNETS
            .replace("CIDR", &world.cidr())
            .replace("VPC", &self.id)
            .replace("PUBLIC", &self.subnets[0]);
        let ids: Vec<String> = world
            .run_boto3(&script)
            .await
            .lines()
            .map(str::to_owned)
            .collect();
        ids.try_into().unwrap()
    }

    /// Returns the `network` block.
    fn block(&self) -> String {
        format!(
            "network {{\n    id         = \"{}\"\n    subnet_ids = {}\n  }}\n",
            self.id,
            by_zone(&self.subnets)
        )
    }
}

/// Returns the IDs of subnets as a map in HCL.
fn by_zone([a, b]: &[String; 2]) -> String {
    format!("{{ \"us-east-1a\" = \"{a}\", \"us-east-1b\" = \"{b}\" }}")
}

/// Asserts that the objects of the network still exist, with the same tags.
#[track_caller]
fn assert_kept(before: &Inventory, now: &Inventory) {
    for object in &before.0 {
        assert!(now.0.contains(object), "{object:?} has changed: {now:#?}");
    }
}

/// Returns a configuration with a region in the network, and a small cluster.
fn cluster(network: &Network) -> Configuration {
    Configuration::region("")
        .with(|it| it.region_extra = network.block())
        .with_cluster(|it| {
            it.control_plane = 1;
            it.workers = 1;
            it.extra = "ingress = true".to_owned();
        })
}

#[acceptance(aws)]
async fn creates_changes_and_destroys(kind: Kind) {
    let world = World::start().await;
    let network = Network::create(&world).await;
    crate::harness::policies::allow_only(&world, &[crate::harness::policies::INTEGRATION]);
    let before = world.inventory().await;
    let workspace = world.workspace(kind, &cluster(&network));
    workspace.apply().await.unwrap().succeeds();
    workspace.plan().await.unwrap().is_empty_plan();
    let region = workspace.attributes("inferadb_region.nyc1").await.unwrap();
    assert_eq!(
        (&region["network_id"], &region["cidr_block"]),
        (&network.id.clone().into(), &world.cidr().into())
    );
    assert_eq!(region["zones"], json!(["us-east-1a", "us-east-1b"]));
    assertions::one_etcd_cluster(&world).await;

    // A second state imports the region with its `network` block.
    let second = workspace.copy().unwrap();
    for (address, id) in [
        ("inferadb_region.nyc1", "test/aws/us-east-1/nyc1"),
        ("inferadb_cluster.demo", "test/aws/us-east-1/nyc1/demo"),
    ] {
        import(&second, address, id).await;
    }
    second.plan().await.unwrap().is_empty_plan();

    // Changes in place reach the objects of the provider, but not those of the network.
    let machines = world.inventory().await.machines();
    let tags = "\ntags = { team = \"a\" }";
    let changed = cluster(&network)
        .with(|it| {
            it.region_extra = format!(
                "{}ingress_allowed_cidrs = [\"203.0.113.0/24\"]{tags}",
                network.block()
            );
        })
        .with_cluster(|it| it.extra += tags);
    second.write("main.tf", &changed.hcl()).unwrap();
    second.apply().await.unwrap().succeeds();
    second.plan().await.unwrap().is_empty_plan();
    let inventory = world.inventory().await;
    assert_eq!(inventory.machines(), machines);
    assert_kept(&before, &inventory);
    for object in ["instance", "load-balancer", "security-group"]
        .into_iter()
        .flat_map(|kind| inventory.of(kind))
    {
        assert!(object.tags.contains_key("team"), "{object:?}");
    }
    let sources = r#"
rules = [rule for group in boto3.client("ec2").describe_security_groups()["SecurityGroups"] for rule in group["IpPermissions"]]
print([range["CidrIp"] for rule in rules if rule.get("FromPort") == 443 for range in rule["IpRanges"]])
"#;
    assert_eq!(world.run_boto3(sources).await, "['203.0.113.0/24']");

    second.destroy().await.unwrap().succeeds();
    assert_eq!(world.inventory().await.0, before.0);
}

#[acceptance(aws, slow)]
async fn the_state_is_a_configuration(kind: Kind) {
    let world = World::start().await;
    let network = Network::create(&world).await;
    let workspace = world.workspace(kind, &cluster(&network).with(|it| it.cluster = None));
    workspace.apply().await.unwrap().succeeds();
    let generated = assert_state_is_a_configuration(&workspace).await;
    // It can also create the region.
    generated.destroy().await.unwrap().succeeds();
    generated.apply().await.unwrap().succeeds();
}

#[acceptance(aws, slow)]
async fn a_private_region_uses_the_gateways_of_an_existing_network(kind: Kind) {
    let world = World::start().await;
    let network = Network::create(&world).await;
    let private = network.add_private_subnets(&world).await;
    let before = world.inventory().await;
    let region = format!(
        "topology = \"private\"\npublic_ingress = true\nnetwork {{\nid = \"{}\"\n\
         subnet_ids = {}\npublic_subnet_ids = {}\n}}",
        network.id,
        by_zone(&private),
        by_zone(&network.subnets)
    );
    let workspace = world.workspace(kind, &cluster(&network).with(|it| it.region_extra = region));
    workspace.apply().await.unwrap().succeeds();
    workspace.plan().await.unwrap().is_empty_plan();
    let created = assertions::cluster(&workspace).await;
    for node in ["control-plane-0", "general-0"] {
        assert!(created["nodes"][node]["public_ip"].is_null(), "{created:#}");
    }
    let inventory = world.inventory().await;
    assert_kept(&before, &inventory);
    for kind in [
        "subnet",
        "route-table",
        "nat-gateway",
        "elastic-ip",
        "vpc-endpoint",
    ] {
        assert_eq!(inventory.of(kind), before.of(kind), "{kind}");
    }
    let subnets = r#"
balancers = boto3.client("elbv2").describe_load_balancers()["LoadBalancers"]
zones = lambda balancer: sorted(balancer["AvailabilityZones"], key=lambda zone: zone["ZoneName"])
print(json.dumps({balancer["Scheme"]: [zone["SubnetId"] for zone in zones(balancer)] for balancer in balancers}))
"#;
    let subnets: Json = serde_json::from_str(&world.run_boto3(subnets).await).unwrap();
    assert_eq!(
        subnets,
        json!({ "internal": private, "internet-facing": network.subnets })
    );

    workspace.destroy().await.unwrap().succeeds();
    assert_eq!(world.inventory().await.0, before.0);
}

#[acceptance(aws, slow)]
async fn a_killed_apply_resumes_in_an_existing_network(kind: Kind) {
    let world = World::start().await;
    let network = Network::create(&world).await;
    let before = world.inventory().await;
    let region = Configuration::region("").with(|it| it.region_extra = network.block());
    let mut complete = None;
    for action in ["CreateSecurityGroup", "CreateTargetGroup", "CreateListener"] {
        let workspace = world.workspace(kind, &region);
        world
            .kill_provider_at(&workspace, Matcher::action(action))
            .await;
        workspace.apply().await.unwrap().succeeds();
        let counts = world.inventory().await.counts();
        assert_eq!(
            complete.get_or_insert_with(|| counts.clone()),
            &counts,
            "each resource exists once after a kill at {action}"
        );
        workspace.plan().await.unwrap().is_empty_plan();
        workspace.destroy().await.unwrap().succeeds();
        assert_eq!(world.inventory().await.0, before.0);
    }
}

#[acceptance(aws)]
async fn the_plan_checks_an_existing_network(kind: Kind) {
    let world = World::start().await;
    let network = Network::create(&world).await;
    let [a, b] = &network.subnets;
    let region = |block: String| {
        Configuration::region("")
            .with(|it| it.region_extra = block)
            .hcl()
    };
    let workspace = world.workspace(kind, &Configuration::region(""));
    let before = world.ledger().newest();
    workspace
        .plan()
        .await
        .unwrap()
        .fails()
        .says(&["The region has no network"]);
    workspace
        .write(
            "main.tf",
            &region(format!("{}  zones = [\"us-east-1a\"]", network.block())),
        )
        .unwrap();
    workspace
        .plan()
        .await
        .unwrap()
        .fails()
        .says(&["`zones` and `network` cannot be combined"]);
    workspace
        .write(
            "main.tf",
            &region(network.block().replace(&network.id, "vpc-0123")),
        )
        .unwrap();
    workspace
        .plan()
        .await
        .unwrap()
        .fails()
        .says(&["Network `vpc-0123` does not exist"]);
    workspace
        .write("main.tf", &region(network.block().replace(b, a)))
        .unwrap();
    workspace
        .plan()
        .await
        .unwrap()
        .fails()
        .says(&[&format!("Subnet `{a}` is in zone `us-east-1a`")]);
    world.assert_unchanged_since(before);

    // The subnet has 11 free addresses, and gets every second worker.
    let small_subnet = format!(
        r#"print(boto3.client("ec2").create_subnet(VpcId="{}", CidrBlock="{}", AvailabilityZone="us-east-1b")["Subnet"]["SubnetId"])"#,
        network.id,
        world.cidr().replace(".0.0/16", ".18.0/28")
    );
    let small = Network {
        id: network.id.clone(),
        subnets: [a.clone(), world.run_boto3(&small_subnet).await],
    };
    workspace
        .write(
            "main.tf",
            &cluster(&small).with_cluster(|it| it.workers = 24).hcl(),
        )
        .unwrap();
    let plan = workspace.plan().await.unwrap().has_changes();
    assert_eq!(plan.warnings().len(), 1, "{}", plan.report());
    plan.warns(&[
        "exceed the free addresses in `us-east-1b`",
        "need up to 12, and the subnet has 11",
    ]);

    let without_route = format!(
        r#"
ec2 = boto3.client("ec2")
ec2.modify_vpc_attribute(VpcId="{id}", EnableDnsHostnames={{"Value": False}})
table = ec2.create_route_table(VpcId="{id}")["RouteTable"]["RouteTableId"]
ec2.associate_route_table(RouteTableId=table, SubnetId="{b}")
"#,
        id = network.id
    );
    world.run_boto3(&without_route).await;
    workspace
        .write("main.tf", &region(network.block()))
        .unwrap();
    workspace
        .plan()
        .await
        .unwrap()
        .fails()
        .says(&["DNS names are disabled"])
        .says(&[&format!("Subnet `{b}` has no route to the internet")]);
}
