//! DNS failover between regions.

use std::time::Duration;

use acceptance_macros::acceptance;
use terraform_driver::Kind;

use crate::harness::world::World;

const NAME: &str = "api.inferadb.com";
/// Address of the secondary region.
const SECONDARY: &str = "192.0.2.1";

/// Creates or deletes the record of the secondary region.
async fn change_secondary(world: &World, action: &str) {
    let script = format!(
        r#"
route53 = boto3.client("route53")
zone = route53.list_hosted_zones_by_name(DNSName="inferadb.com")["HostedZones"][0]["Id"]
record = {{"Name": "{NAME}", "Type": "A", "TTL": 60, "SetIdentifier": "other", "Weight": 0}}
record["ResourceRecords"] = [{{"Value": "{SECONDARY}"}}]
changes = [{{"Action": "{action}", "ResourceRecordSet": record}}]
route53.change_resource_record_sets(HostedZoneId=zone, ChangeBatch={{"Changes": changes}})
"#
    );
    world.run_boto3(&script).await;
}

async fn resolve(world: &World) -> String {
    let addresses = world.aws().aws().resolve(NAME).await.unwrap();
    addresses.first().map_or_default(ToString::to_string)
}

#[acceptance(aws, slow)]
async fn a_region_that_serves_https_only_is_healthy(kind: Kind) {
    /// Closes the node port for HTTP, as if nothing listened on it.
    const CLOSE_HTTP: &str = r#"
ec2 = boto3.client("ec2")
for group in ec2.describe_security_groups()["SecurityGroups"]:
    rules = [rule for rule in group["IpPermissions"] if rule.get("FromPort") == 30080]
    if rules:
        ec2.revoke_security_group_ingress(GroupId=group["GroupId"], IpPermissions=rules)
"#;
    let world = World::start().await;
    let configuration = world.cluster()
        .with_cluster(|cluster| {
            cluster.control_plane = 1;
            cluster.workers = 1;
            cluster.extra = "ingress = true".to_owned();
        })
        .with(|it| {
            let dns = "dns {\n    zone     = \"inferadb.com\"\n    record   = \"api\"\n    failover = \"PRIMARY\"\n  }";
            it.region_extra = dns.to_owned();
        });
    let workspace = world.workspace(kind, &configuration);
    workspace.apply().await.unwrap().succeeds();
    change_secondary(&world, "CREATE").await;
    let primary = workspace.attributes("inferadb_region.nyc1").await.unwrap()["ingress_address"]
        .as_str()
        .unwrap()
        .to_owned();
    let healthy = async {
        while resolve(&world).await != primary {
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    };
    tokio::time::timeout(Duration::from_secs(30), healthy)
        .await
        .expect("the region becomes healthy");

    world.run_boto3(CLOSE_HTTP).await;
    // Enough for many health checks.
    tokio::time::sleep(Duration::from_secs(5)).await;
    assert_eq!(resolve(&world).await, primary);

    change_secondary(&world, "DELETE").await;
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}
