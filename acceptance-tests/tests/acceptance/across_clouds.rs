//! Regions on other clouds with their DNS record in Route 53 and their backups in S3.

use acceptance_macros::acceptance;
use sandbox::ledger::Matcher;
use serde_json::{Value as Json, json};
use terraform_driver::{Kind, Workspace};
use test_support::versions::{KUBERNETES, PREVIOUS_KUBERNETES};

use crate::harness::configuration::Configuration;
use crate::harness::imports::import;
use crate::harness::world::World;

const REGION: &str = "inferadb_region.nyc1";
const PRIMARY: &str = "failover = \"PRIMARY\"\n health_check {}";
const OTHER_CHECK: &str = "health_check {\n request_interval = 30\n }";
const ZONE: &str =
    "route53 = boto3.client('route53')\nzone = route53.list_hosted_zones()['HostedZones'][0]['Id']";

fn region(world: &World, cloud: &'static str) -> Configuration {
    world.region().with(|it| it.provider_type = cloud.into())
}

fn with_dns(region: Configuration, record: &str, extra: &str) -> Configuration {
    region.with(|it| {
        it.region_extra =
            format!("dns {{\n provider_type = \"aws\"\n zone = \"inferadb.com\"\n record = \"{record}\"\n {extra}\n }}");
    })
}

/// Returns the name, weight and address of each A record, and the address of each health check.
async fn route53(world: &World) -> Json {
    let script = format!(
        "{ZONE}\n\
         sets = route53.list_resource_record_sets(HostedZoneId=zone)['ResourceRecordSets']\n\
         records = [[it['Name'], it.get('Weight'), it['ResourceRecords'][0]['Value']] for it in sets if it['Type'] == 'A']\n\
         print(json.dumps([records, [it['HealthCheckConfig']['IPAddress'] for it in route53.list_health_checks()['HealthChecks']]]))"
    );
    serde_json::from_str(&world.run_boto3(&script).await).unwrap()
}

async fn apply(workspace: &Workspace, configuration: &Configuration) {
    workspace.write("main.tf", &configuration.hcl()).unwrap();
    workspace.apply().await.unwrap().succeeds();
}

#[acceptance(aws, needs = "gcp")]
async fn killed_applies_leave_nothing_in_route_53(kind: Kind) {
    let world = World::start_on_all_clouds().await;
    for cloud in ["digitalocean", "gcp"] {
        let dns = |record, extra| with_dns(region(&world, cloud), record, extra);
        let workspace = world.workspace(kind, &dns("first", PRIMARY));
        world
            .kill_provider_at(&workspace, Matcher::action("ChangeResourceRecordSets"))
            .await;
        apply(&workspace, &dns("api", PRIMARY)).await;
        let state = workspace.attributes(REGION).await.unwrap();
        let address = &state["ingress_address"];
        assert_eq!(
            route53(&world).await,
            json!([[["api.inferadb.com.", 255, address]], [address]])
        );

        let imported = workspace.copy().unwrap();
        import(&imported, REGION, state["id"].as_str().unwrap()).await;
        imported.plan().await.unwrap().is_empty_plan();

        workspace
            .write("main.tf", &dns("second", OTHER_CHECK).hcl())
            .unwrap();
        world
            .kill_provider_at(&workspace, Matcher::action("CreateHealthCheck"))
            .await;
        apply(&workspace, &region(&world, cloud)).await;
        assert_eq!(route53(&world).await, json!([[], []]));

        apply(&workspace, &dns("api", "")).await;
        assert_eq!(
            route53(&world).await,
            json!([[["api.inferadb.com.", 1, address]], []])
        );
        apply(&workspace, &dns("api", PRIMARY)).await;
        workspace.destroy().await.unwrap().succeeds();
        assert_eq!(route53(&world).await, json!([[], []]));
    }
    world.assert_empty().await;
}

#[acceptance(aws)]
async fn a_record_of_somebody_else_is_neither_changed_nor_deleted(kind: Kind) {
    let world = World::start_on_all_clouds().await;
    let record = "{'Name': 'api.inferadb.com', 'Type': 'A', 'TTL': 60, 'ResourceRecords': \
                  [{'Value': '192.0.2.1'}]}";
    let batch = format!("{{'Changes': [{{'Action': 'CREATE', 'ResourceRecordSet': {record}}}]}}");
    world
        .run_boto3(&format!(
            "{ZONE}\nroute53.change_resource_record_sets(HostedZoneId=zone, ChangeBatch={batch})"
        ))
        .await;
    let workspace = world.workspace(kind, &with_dns(region(&world, "digitalocean"), "api", ""));
    for _ in 0..2 {
        workspace
            .apply()
            .await
            .unwrap()
            .fails()
            .says(&["already has an A record"]);
    }
    workspace.destroy().await.unwrap().succeeds();
    assert_eq!(
        route53(&world).await,
        json!([[["api.inferadb.com.", null, "192.0.2.1"]], []])
    );
}

#[acceptance(aws)]
async fn a_region_on_another_cloud_backs_up_to_s3_and_restores_from_it(kind: Kind) {
    const BACKUP: &str = "inferadb_fdb_backup.demo";
    const BUCKET: &str =
        "bucket = inferadb_fdb_backup.demo.bucket\n cloud_region = \"aws/us-west-2\"";
    const KEY: &str = "kms_key_arn = \"arn:aws:kms:us-west-2:123456789012:key/1\"";
    let world = World::start_on_all_clouds().await;
    let store = |extra: &str| {
        let settings = format!(
            "cloud_region = \"aws/us-west-2\"\n replica {{\n provider_region = \"nyc1\"\n }}\n{extra}"
        );
        region(&world, "digitalocean").with(|it| it.backup = Some(settings))
    };
    let cluster = |version: &str, extra: &str| {
        store("force_destroy = true").with_cluster(|it| {
            it.control_plane = 1;
            it.workers = 0;
            it.kubernetes_version = version.into();
            it.extra = format!("etcd_snapshots {{\n {BUCKET}\n aws {{\n {KEY}\n }}\n }}\n{extra}");
        })
    };
    let workspace = world.workspace(kind, &cluster(PREVIOUS_KUBERNETES, ""));
    workspace.apply().await.unwrap().succeeds();
    let backup = workspace.attributes(BACKUP).await.unwrap();
    assert!(
        backup["url"]
            .as_str()
            .unwrap()
            .ends_with("&region=us-west-2&secure_connection=1"),
        "{backup}"
    );

    let imported = world.workspace(kind, &store(""));
    import(&imported, REGION, "test/digitalocean/nyc1/nyc1").await;
    import(
        &imported,
        BACKUP,
        "test/aws/us-west-2/nyc1/inferadb-test-fdb-backup",
    )
    .await;
    imported.plan().await.unwrap().is_empty_plan();

    apply(&workspace, &cluster(KUBERNETES, "")).await;
    let objects = format!(
        "boto3.client('s3', 'us-west-2').list_objects_v2(Bucket={})['Contents']",
        backup["bucket"]
    );
    let key = world
        .run_boto3(&format!(
            "print(*[it['Key'] for it in {objects} if it['Key'].endswith('.snapshot')])"
        ))
        .await;
    workspace
        .run(&["taint", "inferadb_cluster.demo"])
        .await
        .unwrap()
        .succeeds();
    apply(
        &workspace,
        &cluster(
            PREVIOUS_KUBERNETES,
            &format!("restore_from {{\n {BUCKET}\n key = \"{key}\"\n }}"),
        ),
    )
    .await;
    assert_eq!(world.ledger().count(&Matcher::node("restore")), 1);
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

#[acceptance(aws)]
async fn one_primary_shares_its_name_with_several_secondaries(kind: Kind) {
    let world = World::start_on_all_clouds().await;
    let first = region(&world, "digitalocean").with(|it| it.cidr_block = world.half_cidr(0));
    let workspace = world.workspace(kind, &with_dns(first, "api", PRIMARY));
    let add = |name: &str, cloud: &str, settings: &str, role: &str| {
        let text = format!(
            r#"resource "inferadb_region" "{name}" {{
                 name          = "{name}"
                 provider_type = "{cloud}"
                 {settings}
                 dns {{
                   provider_type = "aws"
                   zone          = "inferadb.com"
                   record        = "api"
                   failover      = "{role}"
                 }}
               }}"#
        );
        workspace.write(&format!("{name}.tf"), &text).unwrap();
    };
    let private = &format!(
        "cidr_block = \"{}\"\ntopology = \"private\"\npublic_ingress = true\nzones = [\"eu-west-2a\"]",
        world.cidr()
    );
    add(
        "sfo1",
        "digitalocean",
        &format!("cidr_block = \"{}\"", world.half_cidr(1)),
        "SECONDARY",
    );
    add("lon1", "aws", private, "SECONDARY");
    workspace.apply().await.unwrap().succeeds();
    workspace.plan().await.unwrap().is_empty_plan();

    // The primary has no cluster, so it fails its health check.
    let answers = world.aws().aws().resolve("api.inferadb.com").await.unwrap();
    assert_eq!(answers.len(), 2, "{answers:?}");
    for (name, public_subnets) in [("sfo1", 0), ("lon1", 1)] {
        let state = workspace
            .attributes(&format!("inferadb_region.{name}"))
            .await
            .unwrap();
        assert!(answers.contains(&state["ingress_address"].as_str().unwrap().parse().unwrap()));
        assert_eq!(
            state["public_subnet_ids"].as_object().unwrap().len(),
            public_subnets
        );
    }

    add("lon1", "aws", private, "PRIMARY");
    workspace
        .apply()
        .await
        .unwrap()
        .fails()
        .says(&["is already the PRIMARY record"]);
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}
