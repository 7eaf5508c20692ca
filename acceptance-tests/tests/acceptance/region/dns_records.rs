//! Regions with several DNS records, in each DNS service.

use std::collections::{BTreeMap, BTreeSet};

use acceptance_macros::acceptance;
use sandbox::ledger::{Call, Injection, Matcher};
use serde_json::Value as Json;
use terraform_driver::{Kind, Workspace};

use crate::harness::configuration::dns_blocks;
use crate::harness::imports::import;
use crate::harness::world::{World, is_change};

const REGION: &str = "inferadb_region.nyc1";
/// The cloud of a region, and that of its records.
const PLACES: [(&str, &str); 4] = [
    ("digitalocean", "digitalocean"),
    ("gcp", "gcp"),
    ("aws", "aws"),
    ("digitalocean", "aws"),
];
const ROUTE_53: &str = r#"
route53 = boto3.client("route53")
zone = route53.list_hosted_zones_by_name(DNSName="inferadb.com")["HostedZones"][0]["Id"]

def change(action, records):
    changes = [{"Action": action, "ResourceRecordSet": record} for record in records]
    route53.change_resource_record_sets(HostedZoneId=zone, ChangeBatch={"Changes": changes})

pages = route53.get_paginator("list_resource_record_sets").paginate(HostedZoneId=zone)
records = [it for page in pages for it in page["ResourceRecordSets"] if it["Type"] == "A"]
"#;
const PRINT_ROUTE_53: &str = r#"
checks = route53.list_health_checks()["HealthChecks"]
print(json.dumps([
    [[it["Name"], it.get("HealthCheckId")] for it in records],
    {it["Id"]: it["HealthCheckConfig"]["ResourcePath"] for it in checks},
]))
"#;

/// Records, each with the app whose health it follows.
type Records<'a> = &'a [(&'a str, &'a str)];

/// What a DNS service has.
#[derive(Default)]
struct Zone {
    /// The name of each A record, and the ID of its health check.
    records: Vec<(String, Option<String>)>,
    /// The paths of the health checks by their IDs.
    checks: BTreeMap<String, String>,
}

impl Zone {
    async fn read(world: &World, service: &str) -> Self {
        let text = |value: &Json| value.as_str().unwrap().to_owned();
        let mut zone = Self::default();
        match service {
            "aws" => {
                let output = world.run_boto3(&[ROUTE_53, PRINT_ROUTE_53].concat()).await;
                (zone.records, zone.checks) = serde_json::from_str(&output).unwrap();
            }
            "gcp" => {
                for (key, it) in world.gcp().documents() {
                    let check = it["routingPolicy"]["healthCheck"].as_str();
                    let check = check.and_then(|url| url.rsplit('/').next());
                    if key.starts_with("rrsets/") && it["type"] == "A" {
                        zone.records
                            .push((text(&it["name"]), check.map(Into::into)));
                    } else if it["sourceRegions"].is_array() {
                        let path = text(&it["httpsHealthCheck"]["requestPath"]);
                        zone.checks.insert(text(&it["name"]), path);
                    }
                }
            }
            _ => {
                let path = "/v2/domains/inferadb.com/records";
                let all = world.digitalocean().call("GET", path, &Json::Null).unwrap();
                let all = all["domain_records"].as_array().unwrap().iter();
                let records = all.filter(|it| it["type"] == "A");
                zone.records = records.map(|it| (text(&it["name"]), None)).collect();
            }
        }
        for (name, _) in &mut zone.records {
            *name = name
                .replace("\\052", "*")
                .replace(".inferadb.com.", "")
                .replace("inferadb.com.", "@");
        }
        zone.records.sort();
        zone
    }

    fn record(&self, name: &str) -> Option<&(String, Option<String>)> {
        self.records.iter().find(|(other, _)| other == name)
    }
}

struct Region<'a> {
    world: &'a World,
    workspace: Workspace,
    cloud: &'static str,
    service: &'static str,
}

impl<'a> Region<'a> {
    fn new(world: &'a World, kind: Kind, (cloud, service): (&'static str, &'static str)) -> Self {
        let workspace = world.workspace(kind, &world.region());
        Self {
            world,
            workspace,
            cloud,
            service,
        }
    }

    fn has_checks(&self) -> bool {
        self.service != "digitalocean"
    }

    fn write(&self, records: Records<'_>) {
        let block = |(record, app): &(&str, &str)| {
            let failover = format!(
                "failover = \"PRIMARY\"\n\
                 health_check {{\n path = \"/healthz/{app}\"\n request_interval = 30\n }}"
            );
            let failover = if self.has_checks() { &failover } else { "" };
            let settings = format!("provider_type = \"{}\"\n{failover}", self.service);
            dns_blocks(&[record], &settings)
        };
        let configuration = self.world.region().with(|it| {
            it.provider_type = self.cloud.into();
            it.region_extra = records.iter().map(block).collect();
        });
        let hcl = configuration.hcl();
        self.workspace.write("main.tf", &hcl).unwrap();
    }

    async fn zone(&self) -> Zone {
        Zone::read(self.world, self.service).await
    }

    /// Applies the records. Asserts that each exists once, with one health check for each app.
    async fn apply(&self, records: Records<'_>) -> Zone {
        self.write(records);
        self.workspace.apply().await.unwrap().succeeds();
        let zone = self.zone().await;
        let path = |app| self.has_checks().then(|| format!("/healthz/{app}"));
        let expected = records.iter().map(|(name, app)| (*name, path(app)));
        let expected = Vec::from_iter(expected.collect::<BTreeSet<_>>());
        let actual = zone.records.iter().map(|(name, check)| {
            (
                name.as_str(),
                check.as_ref().map(|id| zone.checks[id].clone()),
            )
        });
        let place = (self.cloud, self.service);
        assert_eq!(actual.collect::<Vec<_>>(), expected, "{place:?}");
        let paths: BTreeSet<_> = expected.into_iter().filter_map(|(_, path)| path).collect();
        assert_eq!(zone.checks.len(), paths.len(), "{place:?}");
        zone
    }

    /// Returns the changes that an apply makes.
    async fn changes(&self, records: Records<'_>) -> Vec<Matcher> {
        let before = self.world.ledger().newest();
        self.apply(records).await;
        let mut calls: Vec<Call> = self.world.ledger().calls_after(before);
        calls.retain(is_change);
        let matcher = |(index, call): (usize, &Call)| {
            let earlier = calls[..index].iter().filter(|it| it.action == call.action);
            Matcher::action(&call.action).after(earlier.count().try_into().unwrap())
        };
        calls.iter().enumerate().map(matcher).collect()
    }

    async fn destroy(&self) {
        self.workspace.destroy().await.unwrap().succeeds();
        let zone = self.zone().await;
        assert_eq!((zone.records, zone.checks), Default::default());
    }
}

#[acceptance(aws, slow, needs = "gcp")]
async fn each_record_changes_on_its_own(kind: Kind) {
    const SORTED: Records<'_> = &[
        ("*", "shop"),
        ("*.shop", "shop"),
        ("@", "shop"),
        ("api", "api"),
    ];
    let world = World::start_on_all_clouds().await;
    for place in PLACES {
        let region = Region::new(&world, kind, place);
        let workspace = &region.workspace;
        let first = region.apply(SORTED).await;
        let state = workspace.attributes(REGION).await.unwrap();
        let id = state["id"].as_str().unwrap();
        let answers = async |name| match region.service {
            "aws" => Some(world.aws().aws().resolve(name).await.unwrap().len()),
            "gcp" => Some(world.gcp().resolve(name).await.len()),
            _ => None,
        };
        assert_ne!(answers("a.b.shop.inferadb.com").await, Some(0));
        assert_ne!(answers("shop.inferadb.com").await, Some(1));

        let imported = workspace.copy().unwrap();
        import(&imported, REGION, id).await;
        imported.plan().await.unwrap().is_empty_plan();
        let reader = format!(
            "data \"inferadb_region\" \"it\" {{\n id = \"{id}\"\n }}\n\
             output \"names\" {{\n value = join(\" \", data.inferadb_region.it.dns[*].record)\n }}"
        );
        imported.write("data.tf", &reader).unwrap();
        imported.apply().await.unwrap().succeeds();
        let names = imported.run(&["output", "-raw", "names"]).await.unwrap();
        assert_eq!(names.stdout.trim(), "* *.shop @ api");

        let reversed: Vec<_> = SORTED.iter().rev().copied().collect();
        let before = world.ledger().newest();
        region.apply(&reversed).await;
        let mut calls = world.ledger().calls_after(before);
        // Each update on AWS repeats idempotent calls for the load balancer.
        calls.retain(|call| is_change(call) && call.service != "elasticloadbalancing");
        assert!(calls.is_empty(), "{calls:#?}");
        let state = workspace.attributes(REGION).await.unwrap();
        assert_eq!(state["fqdn"], "api.inferadb.com");
        workspace.plan().await.unwrap().is_empty_plan();

        // One record leaves the health check that it shares.
        let second = [("www.shop", "shop"), ("*", "blog"), SORTED[2], SORTED[3]];
        let second = region.apply(&second).await;
        for name in ["@", "api"] {
            assert_eq!(second.record(name), first.record(name));
        }
        // A path changes, and later another record gets the old one.
        region.apply(&[("api", "v2")]).await;
        region.apply(&[("api", "v2"), ("old", "api")]).await;
        region.destroy().await;
    }
    world.assert_empty().await;
}

#[acceptance(aws, slow, needs = "gcp")]
async fn a_killed_change_is_resumed_or_reverted(kind: Kind) {
    const OLD: Records<'_> = &[("@", "shop"), ("old", "old")];
    const NEW: Records<'_> = &[("*.new", "new"), ("@", "shop")];
    let world = World::start_on_all_clouds().await;
    for place in PLACES {
        let region = Region::new(&world, kind, place);
        let first = region.apply(OLD).await;
        let changes = region.changes(NEW).await;
        assert!(changes.len() >= 4, "{changes:?}");
        for change in changes {
            region.apply(OLD).await;
            for next in [OLD, NEW] {
                region.write(NEW);
                world
                    .kill_provider_at(&region.workspace, change.clone())
                    .await;
                let zone = region.zone().await;
                assert_eq!(zone.record("@"), first.record("@"), "{change:?}");
                assert!(zone.record("old").or(zone.record("*.new")).is_some());
                region.apply(next).await;
            }
        }
        region.workspace.plan().await.unwrap().is_empty_plan();
        region.destroy().await;
    }
    world.assert_empty().await;
}

#[acceptance(aws, slow)]
async fn a_record_moves_to_another_cloud_without_a_gap(kind: Kind) {
    const RECORDS: Records<'_> = &[("api", "api")];
    let world = World::start_on_all_clouds().await;
    let mut region = Region::new(&world, kind, PLACES[0]);
    region.apply(RECORDS).await;
    region.service = "aws";
    region.write(RECORDS);
    let first_call = Matcher::action("CreateHealthCheck");
    world.kill_provider_at(&region.workspace, first_call).await;
    assert_eq!(Zone::read(&world, "digitalocean").await.records.len(), 1);
    region.apply(RECORDS).await;
    assert_eq!(Zone::read(&world, "digitalocean").await.records, []);
    region.destroy().await;
    world.assert_empty().await;
}

#[acceptance(aws, slow)]
async fn repairs_records_beyond_the_first_page_of_route_53(kind: Kind) {
    const RECORDS: Records<'_> = &[("@", "shop"), ("www", "shop"), ("*.www", "shop")];
    const OTHERS: &str = r#"
others = [{"Name": f"a{n}.inferadb.com", "Type": "CNAME", "TTL": 60, "ResourceRecords": [{"Value": "example.com"}]} for n in range(300)]
"#;
    let world = World::start_on_all_clouds().await;
    let run = async |line: &str| world.run_boto3(&[ROUTE_53, OTHERS, line].concat()).await;
    run("change('CREATE', others)").await;
    let region = Region::new(&world, kind, PLACES[3]);
    region.apply(RECORDS).await;
    region.workspace.plan().await.unwrap().is_empty_plan();
    run("change('DELETE', records[-1:])").await;
    region.apply(RECORDS).await;

    region.write(&[("a1", "shop")]);
    let refused = region.workspace.apply().await.unwrap();
    refused.fails().says(&["already has a CNAME record"]);
    assert_eq!(region.zone().await.records.len(), RECORDS.len());
    let deletion = Matcher::action("ChangeResourceRecordSets");
    world
        .ledger()
        .inject(deletion, Injection::LoseAnswer, Some(1));
    region.destroy().await;
    run("change('DELETE', others)").await;
    world.assert_empty().await;
}
