//! Updates, drift and ownership.

use std::collections::BTreeMap;

use clouds::{Error, OwnershipId, ResourceKind, VolumePolicy};
use sandbox_core::ledger::Matcher;
use serde_json::{Value as Json, json};

use crate::fixture::{BUCKET, Run, assert_complete, destroy, list, start};

const RECORDS: &str = "/v2/domains/inferadb.com/records";

#[tokio::test]
async fn a_second_apply_only_reads_even_with_small_pages() {
    let sandbox = start().await;
    sandbox.configure(|config| config.page_size = 1);
    let run = Run::new(&sandbox);
    run.apply().await.unwrap();
    let before = sandbox.ledger().newest();
    let (region, cluster, _) = run.apply().await.unwrap();
    for call in sandbox.ledger().calls_after(before) {
        assert!(
            ["GET ", "Get", "List"]
                .iter()
                .any(|verb| call.action.starts_with(verb)),
            "{call:?}"
        );
    }
    assert_eq!([region.drift, cluster.drift].concat(), Vec::<String>::new());
    assert_eq!(
        cluster.kubernetes_api_allowed_cidrs, run.cidrs,
        "without the addresses of nodes"
    );
    destroy(&sandbox).await;
}

#[tokio::test]
async fn an_empty_list_of_cidr_blocks_allows_nobody() {
    let sandbox = start().await;
    let region = Run {
        cidrs: Vec::new(),
        ..Run::new(&sandbox)
    }
    .region()
    .await
    .unwrap();
    assert_eq!(region.ingress.unwrap().allowed_cidrs, []);
    assert_eq!(
        list(&sandbox, "load_balancers")[0]["firewall"]["deny"],
        json!(["cidr:0.0.0.0/0"])
    );
}

#[tokio::test]
async fn tags_of_the_user_are_on_droplets_but_select_none_for_the_firewall() {
    let sandbox = start().await;
    sandbox
        .call("POST", "/v2/tags", &json!({ "name": "Team:A_b" }))
        .unwrap();
    for (value, tag) in [("a/b", "Team:A_b"), ("c", "team:c"), ("a/b", "Team:A_b")] {
        let tags = BTreeMap::from([("team".to_owned(), value.to_owned())]);
        let (region, cluster, _) = Run {
            tags: tags.clone(),
            ..Run::new(&sandbox)
        }
        .apply()
        .await
        .unwrap();
        assert_eq!((&region.tags, &cluster.tags), (&tags, &tags));
        let mut names: Vec<String> =
            serde_json::from_value(list(&sandbox, "droplets")[0]["tags"].take()).unwrap();
        names.retain(|name| !name.starts_with("inferadb:"));
        assert_eq!(names, [tag]);
        assert_eq!(
            list(&sandbox, "firewalls")[0]["tags"],
            json!([format!("inferadb:{}", cluster.anchor_id)])
        );
    }
}

#[tokio::test]
async fn reports_and_reverts_out_of_band_changes() {
    let sandbox = start().await;
    let (region, cluster, _) = Run::new(&sandbox).apply().await.unwrap();
    let mut firewall = list(&sandbox, "firewalls")[0].take();
    firewall["inbound_rules"] =
        json!([{ "protocol": "tcp", "ports": "all", "sources": { "addresses": ["0.0.0.0/0"] } }]);
    firewall["outbound_rules"] = json!([]);
    sandbox
        .call(
            "PUT",
            &format!("/v2/firewalls/{}", firewall["id"].as_str().unwrap()),
            &firewall,
        )
        .unwrap();
    for mut balancer in list(&sandbox, "load_balancers").as_array().unwrap().clone() {
        balancer["firewall"]["allow"]
            .as_array_mut()
            .unwrap()
            .push("ip:203.0.113.7".into());
        (balancer["region"], balancer["size_unit"]) = ("nyc1".into(), 3.into());
        sandbox
            .call(
                "PUT",
                &format!("/v2/load_balancers/{}", balancer["id"].as_str().unwrap()),
                &balancer,
            )
            .unwrap();
    }
    let drift = async || {
        let cloud = Run::new(&sandbox).cloud;
        let of_region = cloud
            .read_region(&region.anchor_id)
            .await
            .unwrap()
            .unwrap()
            .drift;
        [
            of_region,
            cloud
                .read_cluster(&cluster.anchor_id)
                .await
                .unwrap()
                .unwrap()
                .drift,
        ]
        .concat()
    };
    assert_eq!(
        drift().await,
        [
            "the ingress load balancer has other settings",
            "the firewall of the nodes has other rules",
            "the API load balancer has other settings"
        ]
    );
    Run::new(&sandbox).apply().await.unwrap();
    assert_eq!(drift().await, Vec::<String>::new());
    for balancer in list(&sandbox, "load_balancers").as_array().unwrap() {
        // Only the size of the ingress is a setting. The user's size of the other one stays.
        let is_ingress = balancer["name"].as_str().unwrap().ends_with("ingress");
        assert_eq!(balancer["size_unit"], if is_ingress { 1 } else { 3 });
        assert_eq!(balancer["http_idle_timeout_seconds"], 600);
    }

    sandbox
        .call(
            "DELETE",
            &format!("/v2/tags/inferadb:{}", cluster.anchor_id),
            &Json::Null,
        )
        .unwrap();
    assert!(
        drift()
            .await
            .concat()
            .contains("has lost the tag of its firewall")
    );
    Run::new(&sandbox).apply().await.unwrap();
    assert_eq!(drift().await, Vec::<String>::new());
    assert_complete(&sandbox);
    destroy(&sandbox).await;
}

#[tokio::test]
async fn the_dns_record_follows_the_load_balancer_and_spares_others() {
    let sandbox = start().await;
    let addresses = || {
        let records = sandbox.call("GET", RECORDS, &Json::Null).unwrap();
        let records = records["domain_records"]
            .as_array()
            .unwrap()
            .iter()
            .filter(|record| record["type"] == "A");
        records
            .map(|record| json!([record["name"], record["data"]]))
            .collect::<Json>()
    };
    sandbox
        .call(
            "POST",
            RECORDS,
            &json!({ "type": "A", "name": "www", "data": "192.0.2.1" }),
        )
        .unwrap();
    let ingress = Run::new(&sandbox).region().await.unwrap().ingress.unwrap();
    assert!(matches!(
        Run {
            record: "www",
            ..Run::new(&sandbox)
        }
        .region()
        .await,
        Err(Error::NotOwned { .. })
    ));
    sandbox
        .call(
            "DELETE",
            &format!("/v2/load_balancers/{}", ingress.id),
            &Json::Null,
        )
        .unwrap();
    for (record, name) in [("api", "api"), ("", "@")] {
        let ingress = Run {
            record,
            ..Run::new(&sandbox)
        }
        .region()
        .await
        .unwrap()
        .ingress
        .unwrap();
        assert_eq!(
            addresses(),
            json!([["www", "192.0.2.1"], [name, ingress.address]])
        );
    }
    Run::new(&sandbox).destroy().await.unwrap();
    assert_eq!(addresses(), json!([["www", "192.0.2.1"]]));
}

#[tokio::test]
async fn a_home_sets_the_apex_and_wildcards_and_spares_other_types() {
    const NAMES: [&str; 3] = ["@", "*", "*.shop"];
    const ZONE: &str = "inferadb.com";
    let sandbox = start().await;
    for (kind, name) in [("MX", "@"), ("TXT", "@"), ("TXT", "*"), ("A", "shop")] {
        let record = json!({ "type": kind, "name": name, "data": "192.0.2.9" });
        sandbox.call("POST", RECORDS, &record).unwrap();
    }
    let all = || sandbox.call("GET", RECORDS, &Json::Null).unwrap();
    let before = all();
    let cloud = Run::new(&sandbox).cloud;
    let home = cloud.home().unwrap();
    for network in ["192.0.2", "198.51.100"] {
        let address = |index: usize| format!("{network}.{index}");
        for (index, name) in NAMES.into_iter().enumerate() {
            let address = address(index).parse().ok();
            home.set_record(ZONE, name, address).await.unwrap();
        }
        for (index, name) in NAMES.into_iter().enumerate() {
            let values = home.record_values(ZONE, name).await.unwrap();
            assert_eq!(values, [address(index)], "{name}");
        }
    }
    for name in NAMES {
        home.set_record(ZONE, name, None).await.unwrap();
    }
    assert_eq!(all(), before);
}

#[tokio::test]
async fn only_the_owner_deletes() {
    let sandbox = start().await;
    let run = Run::new(&sandbox);
    let stranger = OwnershipId::random();
    let (region, cluster, _) = run.apply().await.unwrap();
    for result in [
        run.cloud
            .delete_cluster(&cluster.anchor_id, &stranger, VolumePolicy::Retain)
            .await,
        run.cloud.delete_backup(BUCKET, &stranger, true).await,
        run.cloud.delete_region(&region.anchor_id, &stranger).await,
    ] {
        assert!(
            matches!(result, Err(Error::OwnershipMismatch { .. })),
            "{result:?}"
        );
    }
    assert!(matches!(
        run.cloud.delete_region(&region.anchor_id, &run.owner).await,
        Err(Error::NotEmpty { .. })
    ));
    assert_complete(&sandbox);

    sandbox
        .call(
            "PATCH",
            &format!("/v2/vpcs/{}", region.anchor_id),
            &json!({ "description": "ours" }),
        )
        .unwrap();
    let anchor = Run::new(&sandbox)
        .cloud
        .anchors(ResourceKind::Region)
        .await
        .unwrap()
        .remove(0);
    assert!(
        anchor.finished && anchor.ownership_id.is_none(),
        "it needs an import: {anchor:?}"
    );
}

#[tokio::test]
async fn tagging_a_droplet_does_not_list_the_others() {
    let sandbox = start().await;
    let run = Run::new(&sandbox);
    let key = "inferadb.com/installs";
    let (_, cluster, machine) = run.apply().await.unwrap();
    let list = Matcher::action("GET /v2/droplets");
    for value in ["first", "second"] {
        let before = sandbox.ledger().newest();
        run.cloud
            .tag_machine(&machine.id, key, value)
            .await
            .unwrap();
        for call in sandbox.ledger().calls_after(before) {
            assert!(!list.matches(&call) || call.detail["NameFilter"].is_string());
        }
        let machines = run.cloud.machines(&cluster.anchor_id).await.unwrap();
        assert_eq!(machines[0].tags[key], value);
    }
}
