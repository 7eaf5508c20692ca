//! The firewall of a cluster has the configured rules, and no others.

use acceptance_macros::acceptance;
use serde_json::json;
use terraform_driver::Kind;

use super::deployment::{create, planned_drift, refreshed, small};
use super::objects::{self, Object};
use crate::harness::cloud::Cloud;
use crate::harness::configuration::Configuration;
use crate::harness::world::World;

const RESTRICTED: &str = r#"
  cloud_integration            = false
  kubernetes_api_allowed_cidrs = ["127.0.0.0/8"]
  talos_api_allowed_cidrs      = ["127.0.0.0/8"]
"#;

/// Adds the rule of a Service, and one that only has its description.
const SERVICE_RULES: &str = r#"
ec2 = boto3.client("ec2")
[nodes] = [it["GroupId"] for it in ec2.describe_security_groups()["SecurityGroups"] if it["GroupName"].endswith(" nodes")]
clients = [{"CidrIp": "0.0.0.0/0", "Description": "kubernetes.io/rule/nlb/client=a"}]
for first, last in [(31000, 31000), (1, 65535)]:
    ec2.authorize_security_group_ingress(GroupId=nodes, IpPermissions=[dict(IpProtocol="tcp", FromPort=first, ToPort=last, IpRanges=clients)])
"#;

fn with_rules(world: &World, rules: &[(&str, u32, u32, &str)]) -> Configuration {
    let rules: Vec<_> = rules.iter().map(|(protocol, first, last, cidr)| {
        json!({ "protocol": protocol, "from_port": first, "to_port": last, "cidr_blocks": [cidr] })
    }).collect();
    small(
        world,
        &format!("{RESTRICTED}firewall_rules = {}", json!(rules)),
    )
    .with_cluster(|it| it.workers = 0)
}

async fn objects_with(world: &World, text: &str) -> Vec<Object> {
    objects::read(world)
        .await
        .into_values()
        .filter(|it| it.fields.to_string().contains(text))
        .collect()
}

#[acceptance(every_cloud)]
async fn an_apply_closes_what_the_configuration_does_not_open(kind: Kind) {
    let world = World::start().await;
    let kept = ("udp", 1, 65535, "192.0.2.0/24");
    let removed = ("tcp", 8080, 8080, "203.0.113.0/24");
    let workspace = create(&world, kind, &with_rules(&world, &[kept, removed])).await;
    assert_eq!(objects_with(&world, removed.3).await.len(), 1);
    workspace
        .write("main.tf", &with_rules(&world, &[removed, kept]).hcl())
        .unwrap();
    workspace.plan().await.unwrap().is_empty_plan();

    // The load balancer and the nodes still agree with each other.
    let mut opened = objects_with(&world, "127.0.0.0/8").await;
    for Object { fields, .. } in &mut opened {
        *fields = fields
            .to_string()
            .replace("127.0.0.0/8", "0.0.0.0/0")
            .parse()
            .unwrap();
    }
    objects::write(&world, &objects::read(&world).await, &opened).await;
    workspace.plan().await.unwrap().has_changes();
    let cluster = refreshed(&workspace).await.remove(0);
    assert_eq!(
        cluster["kubernetes_api_allowed_cidrs"],
        json!(["0.0.0.0/0"])
    );
    assert_eq!(cluster["talos_api_allowed_cidrs"], json!(["0.0.0.0/0"]));

    let foreign = if world.cloud() == Cloud::Aws {
        world.run_boto3(SERVICE_RULES).await;
        "also allows tcp 1-65535"
    } else {
        objects::add_foreign_firewall(&world);
        "`open`"
    };
    workspace
        .write("main.tf", &with_rules(&world, &[kept]).hcl())
        .unwrap();
    workspace.plan().await.unwrap().has_changes();
    let drift = planned_drift(&workspace).await;
    assert!(drift.contains(foreign), "{drift}");
    workspace.apply_plan().await.unwrap().succeeds();
    workspace.plan().await.unwrap().is_empty_plan();
    let remaining = format!("{:?}", objects::read(&world).await);
    assert!(remaining.contains(kept.3) && !remaining.contains(removed.3));
    assert!(
        remaining.contains("nlb/client") || remaining.contains("\"open\""),
        "what belongs to others stays"
    );

    if world.cloud() == Cloud::Gcp {
        let everyone = json!({ "targetTags": [], "disabled": false });
        let cloud = world.gcp();
        cloud
            .call("PATCH", "global/firewalls/open", &everyone)
            .unwrap();
        let plan = workspace.plan().await.unwrap().is_empty_plan();
        plan.warns(&["Foreign firewall rules", "`open`"]);
    }
}

#[acceptance]
async fn the_plan_refuses_invalid_rules(kind: Kind) {
    let world = World::start().await;
    for (rule, words) in [
        (
            ("tcp", 40000, 60000, "0.0.0.0/0"),
            "`talos_api_allowed_cidrs`",
        ),
        (("icmp", 1, 1, "0.0.0.0/0"), "`tcp` or `udp`"),
        (("udp", 2, 1, "0.0.0.0/0"), "Swap"),
        (("udp", 0, 1, "0.0.0.0/0"), "not a port"),
        (("udp", 1, 1, "::/0"), "not an IPv4 CIDR block"),
    ] {
        let workspace = world.workspace(kind, &with_rules(&world, &[rule]));
        workspace
            .plan()
            .await
            .unwrap()
            .fails()
            .says(&["firewall_rules", words]);
    }
}
