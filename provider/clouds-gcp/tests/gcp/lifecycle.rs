//! Updates, out-of-band changes and deletions.

use clouds::{AnchorTag, Error, MachineStatus, ResourceKind, Topology, tags};
use ipnet::Ipv4Net;
use serde_json::{Value as Json, json};

use crate::fixture::{BUCKET, Run, counts, destroy, get, start};

#[tokio::test]
#[ignore = "needs gcp"]
async fn changes_cidr_blocks_and_labels() {
    let sandbox = start().await;
    let mut run = Run::new(&sandbox);
    run.apply().await.unwrap();
    run.proxy_protocol = true;
    run.tags = [("cost".to_owned(), "b".to_owned())].into();
    let many: Vec<Ipv4Net> = "198.51.100.0/24"
        .parse::<Ipv4Net>()
        .unwrap()
        .subnets(29)
        .unwrap()
        .collect();
    for (cidrs, policies) in [
        (&many[..25], Some(&4)),
        (&many[5..], Some(&4)),
        (&[], Some(&4)),
        (&[Ipv4Net::default()], None),
    ] {
        run.cidrs = cidrs.to_vec();
        let (region, cluster, machine) = run.apply().await.unwrap();
        let ingress = region.ingress.unwrap();
        assert_eq!(
            [
                ingress.allowed_cidrs,
                cluster.kubernetes_api_allowed_cidrs,
                cluster.talos_api_allowed_cidrs
            ],
            [cidrs; 3]
        );
        assert_eq!(
            (
                counts(&sandbox).get("security-policy"),
                ingress.proxy_protocol
            ),
            (policies, true)
        );
        assert_eq!(run.drift().await, [""; 0]);
        let zonal = |kind| format!("zones/us-east4-a/{kind}/{}", machine.id);
        let rule = "global/forwardingRules/test-nyc1-demo-api-6443".to_owned();
        for path in [
            zonal("instances"),
            zonal("disks"),
            rule,
            format!("/storage/v1/b/{BUCKET}"),
        ] {
            assert_eq!(
                get(&sandbox, &path)["labels"],
                json!({ "cost": "b" }),
                "{path}"
            );
        }
    }
    destroy(&sandbox).await;
}

#[tokio::test]
#[ignore = "needs gcp"]
async fn reports_and_reverts_out_of_band_changes() {
    let sandbox = start().await;
    let (_, cluster, machine) = Run::new(&sandbox).apply().await.unwrap();
    let instance = format!("zones/us-east4-a/instances/{}", machine.id);
    let service = "global/backendServices/test-nyc1-demo-api-6443";
    for (method, path, body) in [
        (
            "PATCH",
            "global/firewalls/test-nyc1-demo-from-nodes",
            json!({ "sourceRanges": ["0.0.0.0/0"] }),
        ),
        (
            "PATCH",
            "global/healthChecks/test-nyc1-demo-api-6443",
            json!({ "tcpHealthCheck": { "port": 1 } }),
        ),
        (
            "PATCH",
            service,
            json!({ "timeoutSec": 30, "fingerprint": get(&sandbox, service)["fingerprint"] }),
        ),
        (
            "POST",
            "global/backendServices/test-nyc1-demo-api-50000/setSecurityPolicy",
            json!({}),
        ),
        (
            "POST",
            &format!("{instance}/setTags"),
            json!({ "fingerprint": get(&sandbox, &instance)["tags"]["fingerprint"] }),
        ),
        (
            "DELETE",
            "global/forwardingRules/test-nyc1-us-east4-ingress-443",
            Json::Null,
        ),
        (
            "DELETE",
            "/v1/projects/inferadb-sandbox/locations/global/workloadIdentityPools/test-nyc1-demo",
            Json::Null,
        ),
    ] {
        sandbox.call(method, path, &body).unwrap();
    }
    let drift = Run::new(&sandbox).drift().await;
    assert_eq!(drift.len(), 7, "{drift:#?}");

    sandbox
        .call("POST", &format!("{instance}/stop"), &Json::Null)
        .unwrap();
    let role = sandbox
        .inventory()
        .into_iter()
        .find(|object| object.kind == "role")
        .unwrap()
        .name;
    sandbox
        .call(
            "DELETE",
            &format!("/v1/projects/inferadb-sandbox/roles/{role}"),
            &Json::Null,
        )
        .unwrap();
    let run = Run::new(&sandbox);
    assert_eq!(
        run.cloud.machines(&cluster.anchor_id).await.unwrap()[0].status,
        MachineStatus::Stopped
    );
    assert_eq!(run.apply().await.unwrap().2.id, machine.id);
    assert_eq!(
        (run.drift().await, counts(&sandbox)["role"]),
        (Vec::new(), 1)
    );
    destroy(&sandbox).await;
}

#[tokio::test]
#[ignore = "needs gcp"]
async fn disables_only_the_foreign_rules_that_target_the_nodes() {
    let sandbox = start().await;
    let (_, cluster, _) = Run::new(&sandbox).apply().await.unwrap();
    let own = get(&sandbox, "global/firewalls/test-nyc1-demo-from-nodes");
    for (name, targets) in [("nodes", &own["targetTags"]), ("all", &json!([]))] {
        let allowed = json!([{ "IPProtocol": "tcp", "ports": ["22"] }]);
        let rule = json!({ "name": name, "network": own["network"], "targetTags": targets, "allowed": allowed });
        sandbox.call("POST", "global/firewalls", &rule).unwrap();
    }
    let run = Run::new(&sandbox);
    run.apply().await.unwrap();
    let rule = |name| get(&sandbox, &format!("global/firewalls/{name}"));
    assert_eq!(
        ["nodes", "all"].map(|name| rule(name)["disabled"] == true),
        [true, false]
    );
    let state = run.cloud.read_cluster(&cluster.anchor_id).await.unwrap();
    assert_eq!(state.unwrap().shared_rules, ["all"]);
}

#[tokio::test]
#[ignore = "needs gcp"]
async fn groups_and_the_dns_record_follow_a_replaced_ingress() {
    let sandbox = start().await;
    let mut run = Run::new(&sandbox);
    run.topology = Topology::Private;
    let (_, cluster, _) = run.apply().await.unwrap();
    for (public, proxy_protocol) in [(false, false), (false, true), (true, true)] {
        run.public_ingress = public;
        run.proxy_protocol = proxy_protocol;
        let region = run.region().await.unwrap();
        let ingress = region.ingress.unwrap();
        assert_eq!(
            (
                !ingress.address.starts_with("10.116."),
                ingress.proxy_protocol
            ),
            (public, proxy_protocol)
        );
        assert_eq!(
            run.cloud
                .groups()
                .unwrap()
                .list_groups(&cluster.anchor_id)
                .await
                .unwrap()
                .groups[0]
                .target_group_ids,
            ingress.target_group_ids
        );
        assert_eq!(
            (
                region.dns.len(),
                region.drift,
                counts(&sandbox)["forwarding-rule"]
            ),
            (1, Vec::new(), 4)
        );
    }
    destroy(&sandbox).await;
}

#[tokio::test]
#[ignore = "needs gcp"]
async fn a_new_cluster_gets_the_deleted_pool_with_its_own_keys() {
    let sandbox = start().await;
    for key_id in ["first", "second"] {
        let mut run = Run::new(&sandbox);
        run.key_id = key_id;
        let id = run.apply().await.unwrap().1.anchor_id;
        let provider = run
            .cloud
            .read_cluster(&id)
            .await
            .unwrap()
            .unwrap()
            .token_issuer
            .unwrap()
            .provider_id
            .unwrap();
        assert!(
            get(&sandbox, &format!("/v1/{provider}"))["oidc"]["jwksJson"]
                .as_str()
                .unwrap()
                .contains(key_id)
        );
        assert_eq!(
            (run.drift().await, sandbox.instances_with_user_data()),
            (Vec::new(), Vec::new())
        );

        let claim = json!({ "kubernetes.io/created-for/pvc/namespace": "db", "kubernetes.io/created-for/pvc/name": "data" });
        let disk = json!({ "name": "pvc-1", "sizeGb": "10", "labels": { "kubernetes-cluster": id }, "description": claim.to_string() });
        sandbox
            .call("POST", "zones/us-east4-b/disks", &disk)
            .unwrap();
        let mut regional = disk.clone();
        regional["name"] = "pvc-2".into();
        regional["sizeGb"] = "200".into();
        regional["replicaZones"] = ["a", "b"]
            .map(|zone| format!("projects/inferadb-sandbox/zones/us-east4-{zone}"))
            .into();
        sandbox
            .call("POST", "regions/us-east4/disks", &regional)
            .unwrap();
        let volumes = run.cloud.integration().unwrap().volumes(&id).await.unwrap();
        let claims: Vec<_> = volumes.iter().map(|it| it.claim.as_deref()).collect();
        assert_eq!(claims, [Some("db/data"); 2]);
        destroy(&sandbox).await;
    }
}

#[tokio::test]
#[ignore = "needs gcp"]
async fn stores_objects_in_parts_and_keeps_old_versions() {
    let sandbox = start().await;
    let run = Run::new(&sandbox);
    let state = run.backup().await.unwrap();
    assert_eq!(
        [
            state.noncurrent_days,
            state.archive_after_days,
            state.retention_days
        ],
        [7, 30, 90].map(Some)
    );
    assert_eq!(state.lock.map(|lock| lock.days), Some(7));
    let bucket = run.cloud.bucket(BUCKET, None).await.unwrap();
    let key = "a b/c+d%2F?";
    for content in [Vec::new(), b"abc".repeat(3 << 20)] {
        bucket.put(key, &content, None).await.unwrap();
        let mut download = bucket.download(key).await.unwrap();
        let mut read = Vec::new();
        while let Some(part) = download.next().await.unwrap() {
            read.extend_from_slice(&part);
        }
        assert!(read == content && download.size() == bucket.list("a b/").await.unwrap()[0].size);
    }
    bucket
        .upload("aborted", None)
        .await
        .unwrap()
        .abort()
        .await
        .unwrap();
    bucket.delete(&[key.to_owned()]).await.unwrap();
    assert_eq!(bucket.list("").await.unwrap(), []);
    assert!(matches!(
        run.cloud.delete_backup(BUCKET, &run.owner, false).await,
        Err(Error::NotEmpty { .. })
    ));
    destroy(&sandbox).await;
}

#[tokio::test]
#[ignore = "needs gcp"]
async fn a_bucket_keeps_its_two_regions() {
    let sandbox = start().await;
    let mut run = Run::new(&sandbox);
    run.second_region = Some("us-west1");
    for _ in 0..2 {
        let state = run.backup().await.unwrap();
        assert_eq!(state.second_region.as_deref(), run.second_region);
    }
    let bucket = get(&sandbox, &format!("/storage/v1/b/{BUCKET}"));
    assert_eq!(
        json!([
            bucket["location"],
            bucket["customPlacementConfig"]["dataLocations"],
            bucket["metageneration"]
        ]),
        json!(["US", ["US-EAST4", "US-WEST1"], "1"])
    );
    run.second_region = None;
    let error = run.backup().await.unwrap_err().to_string();
    assert!(error.contains(r#"`second_region = "us-west1"`"#), "{error}");
    destroy(&sandbox).await;
}

#[tokio::test]
#[ignore = "needs gcp"]
async fn only_a_kept_backup_store_outlives_its_region() {
    let sandbox = start().await;
    let run = Run::new(&sandbox);
    let region = run.region().await.unwrap().anchor_id;
    run.backup().await.unwrap();
    let refused = run.cloud.delete_region(&region, &run.owner).await;
    assert!(matches!(refused, Err(Error::NotEmpty { .. })));

    let store = run.cloud.anchor(ResourceKind::Backup, BUCKET).await;
    let kept = AnchorTag::Note {
        key: tags::KEPT,
        value: Some("true".to_owned()),
    };
    let store = store.unwrap().unwrap();
    run.cloud.tag_anchor(&store, &kept).await.unwrap();
    run.cloud.delete_region(&region, &run.owner).await.unwrap();
    assert_eq!(
        counts(&sandbox).into_keys().collect::<Vec<_>>(),
        ["bucket", "secret"]
    );
    destroy(&sandbox).await;
}
