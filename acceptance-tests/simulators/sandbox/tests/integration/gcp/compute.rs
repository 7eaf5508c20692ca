//! Compute Engine.

use std::time::Duration;

use serde_json::{Value as Json, json};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};

use super::Project;

const INSTANCE: &str = "zones/us-east4-a/instances/a";

fn instance() -> Json {
    json!({
        "name": "a", "machineType": "zones/us-east4-a/machineTypes/e2-medium",
        "networkInterfaces": [{ "subnetwork": "regions/us-east4/subnetworks/s" }],
        "disks": [{ "boot": true, "initializeParams": { "sourceImage": "global/images/talos" } }],
        "metadata": { "items": [{ "key": "user-data", "value": "keys" }] },
    })
}

async fn eventually(what: &str, holds: impl AsyncFn() -> bool) {
    let wait = async {
        while !holds().await {
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    };
    tokio::time::timeout(Duration::from_mins(1), wait)
        .await
        .expect(what);
}

#[tokio::test]
async fn instances_follow_the_rules() {
    let project = Project::with_network().await;
    let insert = "POST zones/us-east4-a/instances";
    for (field, value, words) in [
        ("name", json!("a".repeat(64)), "RFC 1035"),
        ("labels", json!({ "talos": "v1.14" }), "format constraints"),
        (
            "labels",
            json!({ "inferadb.com/pool": "a" }),
            "format constraints",
        ),
        (
            "metadata",
            json!({ "items": [{ "key": "user-data", "value": "a".repeat(262_145) }] }),
            "413",
        ),
        (
            "machineType",
            json!("zones/us-east4-a/machineTypes/n4-standard-2"),
            "disk type",
        ),
        (
            "machineType",
            json!("zones/us-east4-a/machineTypes/t2a-standard-2"),
            "architecture",
        ),
        (
            "serviceAccounts",
            json!([{ "email": "nobody@example.com" }]),
            "operation: ",
        ),
    ] {
        let mut wrong = instance();
        wrong[field] = value;
        project.refuses(insert, &wrong, words);
    }
    let once = format!("{insert}?requestId=01234567-0123-4123-8123-0123456789ab");
    assert_eq!(
        project.accepts(&once, &instance())["name"],
        project.accepts(&once, &instance())["name"]
    );
    project.refuses(insert, &instance(), "409");

    let metadata = &project.get("zones/us-east4-a/instances")["items"][0]["metadata"];
    assert_eq!(
        (
            &metadata["items"][0]["value"],
            project.0.instances_with_user_data().len()
        ),
        (&json!("keys"), 1)
    );
    project.accepts(&format!("POST {INSTANCE}/setMetadata"), metadata);
    project.refuses(&format!("POST {INSTANCE}/setMetadata"), metadata, "412");
    project.accepts(&format!("POST {INSTANCE}/stop"), &Json::Null);
    assert_eq!(project.get(INSTANCE)["status"], "TERMINATED");

    project.refuses(
        "DELETE regions/us-east4/subnetworks/s",
        &Json::Null,
        "400 resourceInUse",
    );
    project.refuses("DELETE global/networks/n", &Json::Null, "operation: ");
    project.refuses(
        "PATCH global/networks/n",
        &json!({ "description": "new" }),
        "cannot change",
    );
    project.accepts(&format!("DELETE {INSTANCE}"), &Json::Null);
    assert_eq!(
        project.get("zones/us-east4-a/disks/a")["sizeGb"],
        "11",
        "without `autoDelete`, the disk stays"
    );
}

#[tokio::test]
async fn new_objects_are_neither_ready_nor_listed_and_calls_are_limited() {
    let project = Project::start().await;
    let hour = Duration::from_hours(1);
    project.0.configure(|it| {
        it.change_time = hour;
        it.listing_delay = hour;
        it.rate_limit = (1, hour);
    });
    let insert = "POST /compute/v1/projects/inferadb-sandbox/global/networks";
    assert!(
        project
            .http(insert, r#"{"name":"n","autoCreateSubnetworks":false}"#)
            .await
            .contains("RUNNING")
    );
    assert_eq!(project.get("global/networks"), json!({}));
    project.refuses(
        "POST global/firewalls",
        &json!({ "name": "f", "network": "global/networks/n" }),
        "resourceNotReady",
    );
    let throttled = project.http(insert, "{}").await;
    assert!(
        throttled.starts_with("HTTP/1.0 403") && throttled.contains("rateLimitExceeded"),
        "{throttled}"
    );
}

#[tokio::test]
#[ignore = "needs gcp"]
async fn reports_fields_that_google_does_not_have() {
    let project = Project::with_network().await;
    let network = json!({ "name": "m", "labels": { "a": "b" } });
    project
        .http(
            "POST /compute/v1/projects/inferadb-sandbox/global/networks",
            network.to_string(),
        )
        .await;
    assert_eq!(
        project.0.violations(),
        ["compute `networks.insert` of `m`: request: `labels` is unknown"]
    );
}

#[tokio::test]
async fn proxies_need_a_firewall_rule_for_google_and_only_cloud_armor_sees_clients() {
    let project = Project::with_network().await;
    project.accepts("POST zones/us-east4-a/instances", &instance());
    let node = TcpListener::bind((
        project.get(INSTANCE)["networkInterfaces"][0]["networkIP"]
            .as_str()
            .unwrap(),
        30_443,
    ))
    .await
    .unwrap();
    tokio::spawn(async move {
        while let Ok((mut stream, _)) = node.accept().await {
            let _ = stream.write_all(b"x").await;
        }
    });
    let check = json!({ "name": "c", "type": "TCP", "tcpHealthCheck": { "portSpecification": "USE_SERVING_PORT" } });
    project.accepts("POST global/healthChecks", &check);
    let service = |name: &str| {
        let group = format!("zones/us-east4-a/instanceGroups/{name}");
        let ports = json!([{ "name": "http", "port": 30_443 }]);
        project.accepts(
            "POST zones/us-east4-a/instanceGroups",
            &json!({ "name": name, "namedPorts": ports }),
        );
        project.accepts(
            &format!("POST {group}/addInstances"),
            &json!({ "instances": [{ "instance": INSTANCE }] }),
        );
        json!({ "name": name, "protocol": "TCP", "healthChecks": ["global/healthChecks/c"], "backends": [{ "group": group }] })
    };
    project.accepts("POST global/backendServices", &service("one"));
    project.refuses(
        "POST global/backendServices",
        &service("two"),
        "at most one load-balanced instance group",
    );
    project.accepts(
        "POST global/targetTcpProxies",
        &json!({ "name": "p", "service": "global/backendServices/one" }),
    );
    project.refuses(
        "POST global/targetTcpProxies/p/setProxyHeader",
        &json!({ "proxyHeader": "PROXY_V2" }),
        "proxyHeader",
    );
    project.accepts(
        "POST global/forwardingRules",
        &json!({ "name": "r", "target": "global/targetTcpProxies/p", "portRange": "8443" }),
    );

    let address = format!(
        "{}:8443",
        project.get("global/forwardingRules/r")["IPAddress"]
            .as_str()
            .unwrap()
    );
    let is_served = async || match TcpStream::connect(&address).await {
        Ok(mut stream) => stream.read_u8().await.is_ok(),
        Err(_) => false,
    };
    let rule = json!({
        "name": "f", "network": "global/networks/n", "allowed": [{ "IPProtocol": "tcp", "ports": ["30443"] }],
        "sourceRanges": ["35.191.0.0/16", "130.211.0.0/22"],
    });
    project.accepts("POST global/firewalls", &rule);
    eventually("the proxy reaches the instance", &is_served).await;
    project.accepts(
        "PATCH global/firewalls/f",
        &json!({ "sourceRanges": ["127.0.0.0/8"] }),
    );
    eventually("a rule for the client does not help", async || {
        !is_served().await
    })
    .await;
    project.accepts("PUT global/firewalls/f", &rule);
    eventually("the proxy reaches the instance again", &is_served).await;

    let deny = |count: usize| {
        let ranges = json!({ "versionedExpr": "SRC_IPS_V1", "config": { "srcIpRanges": vec!["127.0.0.0/8"; count] } });
        json!({ "priority": 1, "action": "deny", "match": ranges })
    };
    project.accepts("POST global/securityPolicies", &json!({ "name": "a" }));
    project.refuses(
        "POST global/securityPolicies/a/addRule",
        &deny(11),
        "1 to 10",
    );
    project.accepts("POST global/securityPolicies/a/addRule", &deny(10));
    project.accepts(
        "POST global/backendServices/one/setSecurityPolicy",
        &json!({ "securityPolicy": "global/securityPolicies/a" }),
    );
    eventually("Cloud Armor refuses the client", async || {
        !is_served().await
    })
    .await;
}

#[tokio::test]
async fn groups_recreate_deleted_instances_and_shrink_by_abandoned_ones() {
    let project = Project::with_network().await;
    let mut properties = instance();
    let manager = "zones/us-east4-a/instanceGroupManagers/m";
    project.refuses(
        "POST global/instanceTemplates",
        &json!({ "name": "t", "properties": properties }),
        "must be names",
    );
    (
        properties["machineType"],
        properties["disks"][0]["autoDelete"],
    ) = ("e2-medium".into(), true.into());
    project.accepts(
        "POST global/instanceTemplates",
        &json!({ "name": "t", "properties": properties }),
    );
    let group = json!({ "name": "m", "baseInstanceName": "m", "targetSize": 1, "instanceTemplate": "global/instanceTemplates/t" });
    project.accepts("POST zones/us-east4-a/instanceGroupManagers", &group);
    project.refuses(
        "DELETE global/instanceTemplates/t",
        &Json::Null,
        "resourceInUse",
    );
    let member = async || {
        eventually("the group is stable", async || {
            project.get(manager)["status"]["isStable"] == true
        })
        .await;
        project.accepts(&format!("POST {manager}/listManagedInstances"), &Json::Null)["managedInstances"][0].clone()
    };
    let first = member().await;
    let path = format!(
        "zones/us-east4-a/instances/{}",
        first["name"].as_str().unwrap()
    );
    project.accepts(&format!("DELETE {path}"), &Json::Null);
    let second = member().await;
    assert!(
        first["name"] == second["name"] && first["id"] != second["id"],
        "{first} {second}"
    );
    project.accepts(
        &format!("POST {manager}/abandonInstances"),
        &json!({ "instances": [path] }),
    );
    assert_eq!(
        (member().await, project.get(&path)["status"].take()),
        (Json::Null, json!("RUNNING"))
    );
}
