//! Apps with `database: true`, in an environment without InferaDB.

use serde_json::{Value, json};

use super::user::{Objects, User};

const CREATE: &str = "create app shop --image ghcr.io/acme/shop:1.0.0 --port 8080 --host example.com --database --user 1000";
const REPORT: &str = "\
apiVersion: batch/v1
kind: CronJob
metadata: { name: report, labels: { inferadb.com/storage: required } }
spec:
  schedule: 0 0 * * *
  jobTemplate:
    spec:
      template:
        spec:
          containers: [{ name: report, image: ghcr.io/acme/shop:1.0.0 }]
---
apiVersion: v1
kind: ConfigMap
metadata: { name: stays }
";

/// Returns a production with the active region fra1, and the standby lon1.
fn production() -> User {
    let user = User::new();
    let components = "--components monitoring,canaries,rate-limits,tailscale,foundationdb";
    user.init_for_apps("production", "digitalocean", components);
    user.init("qa --region lon1 --backup-region ams3");
    user.succeeds(&format!("{CREATE} --canary"));
    user.deploy();
    user
}

fn names(list: &Value) -> Vec<&str> {
    let items = list.as_array().unwrap().iter();
    let mut names: Vec<_> = items.map(|it| it["name"].as_str().unwrap()).collect();
    names.sort_unstable();
    names
}

fn has(objects: &Objects, kind: &str, name: &str) -> bool {
    let is_match =
        |it: &&Value| it["metadata"]["namespace"] == "shop" && it["metadata"]["name"] == name;
    objects.of_kind(kind).iter().any(is_match)
}

#[test]
#[ignore = "needs kustomize, charts, schemas"]
fn an_app_gets_the_database_and_follows_the_active_region() {
    let user = production();
    user.validates();
    user.add_manifests("shop", "report.yaml", REPORT);

    let active = user.objects("qa-fra1");
    let job = &active.get("CronJob", "report")["spec"]["jobTemplate"];
    for workload in [active.get("Deployment", "shop"), job] {
        let pod = &workload["spec"]["template"];
        assert_eq!(pod["metadata"]["labels"]["inferadb.com/fdb-client"], "true");
        assert_eq!(
            names(&pod["spec"]["initContainers"]),
            ["fdb-library-7-3", "fdb-primary-library", "region-gate"]
        );
    }
    let pod = &job["spec"]["template"]["spec"];
    for container in pod["initContainers"].as_array().unwrap() {
        // Without the pod's own `securityContext`, they must still meet `restricted`.
        assert_eq!(container["securityContext"]["runAsNonRoot"], true);
    }
    let gate = active.get("Deployment", "region-gate").to_string();
    assert!(gate.contains("https://example.com/healthz/shop"), "{gate}");
    // The gate derives this path from that URL.
    let route = &active.get("HTTPRoute", "epoch-shop")["spec"];
    assert_eq!(
        route["rules"][0]["matches"][0]["path"]["value"],
        "/healthz/epoch"
    );
    assert_eq!(
        route["parentRefs"],
        json!([{ "name": "public", "sectionName": "example.com" }])
    );

    user.fail_over("lon1");
    for (cluster, is_active) in [("qa-fra1", false), ("qa-lon1", true)] {
        let objects = user.objects(cluster);
        for (kind, name) in [
            ("Deployment", "shop"),
            ("Canary", "shop"),
            ("CronJob", "report"),
        ] {
            assert_eq!(has(&objects, kind, name), is_active, "{cluster}: {kind}");
        }
        assert!(has(&objects, "ConfigMap", "stays") && has(&objects, "Certificate", "fdb-client"));
    }
}

#[test]
#[ignore = "needs kustomize, charts, schemas"]
fn only_an_app_with_the_key_reaches_the_database() {
    let user = User::new();
    user.init_for_apps(
        "trial",
        "digitalocean",
        "--components monitoring,foundationdb",
    );
    user.succeeds(
        &CREATE
            .replace("shop ", "blog ")
            .replace("--host ", "--host blog."),
    );
    user.init("qa --set apps.blog.database=false");
    user.deploy();
    let ran = user.validate();
    assert!(ran.out.contains("Set `apps.blog.database`"), "{ran:?}");

    user.repo.commit();
    user.succeeds(CREATE);
    let plan = user.succeeds("plan qa --offline --base HEAD");
    let reaches = |app: &str, target: &str| {
        let mut lines = plan.lines();
        lines.any(|line| line.contains(&format!("{app}/")) && line.contains(target))
    };
    assert!(reaches("shop", "inferadb/region-gate"), "{plan}");
    assert!(!reaches("blog", "inferadb/region-gate"), "{plan}");
}

#[test]
fn init_refuses_a_client_that_could_not_work() {
    let user = User::new();
    user.init_for_apps("production", "digitalocean", "--components");
    user.refuses("qa --set apps.shop.database=true", "has no database");
    let user = production();
    user.refuses("qa --set apps.shop.hosts=[]", "Give one of them `hosts`");
    user.refuses("qa --set apps.epoch.database=true", "/healthz/epoch");
}

#[test]
#[ignore = "needs kustomize"]
fn a_standby_does_not_wait_for_claims_that_no_pod_uses() {
    let user = production();
    let claim = "{ apiVersion: v1, kind: PersistentVolumeClaim, metadata: { name: data } }";
    user.add_manifests("shop", "claim.yaml", claim);
    let standby = user.objects("qa-lon1");
    assert!(has(&standby, "PersistentVolumeClaim", "data") && !has(&standby, "Deployment", "shop"));
    let checks = &standby.get("Kustomization", "app-shop")["spec"]["healthCheckExprs"];
    let always = json!({ "apiVersion": "v1", "kind": "PersistentVolumeClaim", "current": "true" });
    assert!(checks.as_array().unwrap().contains(&always), "{checks}");
}
