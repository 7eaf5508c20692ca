//! `validate` is never silent about an app that cannot run.

use super::{SHOP, shop};
use crate::environments::user::User;

const DEPLOYMENT: &str = "apps/qa/shop/deployment.yaml";

/// Adds an app without `create app`.
fn add_app(user: &User, name: &str, keys: &str, manifests: &str) {
    user.init(&format!("qa --set apps.{name}={keys}"));
    let list = format!("namespace: {name}\nresources:\n");
    user.repo
        .write(&format!("apps/qa/{name}/kustomization.yaml"), &list);
    user.add_manifests(name, "objects.yaml", manifests);
}

#[test]
#[ignore = "needs kustomize, charts, schemas"]
fn an_app_is_checked_before_its_first_apply() {
    let user = User::new();
    user.init_for_apps("production", "digitalocean", "--components");
    user.repo.commit();
    user.succeeds(SHOP);
    assert!(
        !user
            .read("environments/qa.applied/fra1.yaml")
            .contains("shop")
    );
    user.validates();

    user.edit(DEPLOYMENT, "runAsUser: 1000", "runAsUser: 0");
    user.finds("Set `securityContext.runAsUser` to another ID than 0");
    user.add_manifests("shop", "missing.yaml", "");
    user.repo.remove("apps/qa/shop/missing.yaml");
    user.finds("missing.yaml");
}

#[test]
#[ignore = "needs kustomize, charts, schemas"]
fn several_pods_cannot_share_a_volume() {
    let user = shop("--canary");
    user.add_manifests("shop", "claim.yaml", include_str!("testdata/claim.yaml"));
    let volumes = "      volumes: [{ name: data, persistentVolumeClaim: { claimName: data } }]\n";
    user.repo.write(
        DEPLOYMENT,
        &user.read(DEPLOYMENT).replacen(
            "      containers:",
            &format!("{volumes}      containers:"),
            1,
        ),
    );
    user.finds(
        "Run one pod, without an autoscaler. Set `strategy.type` to `Recreate`. Remove the Canary. \
         Set `securityContext.fsGroup`",
    );
}

#[test]
#[ignore = "needs kustomize, charts, schemas"]
fn a_budget_must_not_count_the_pods_of_a_job() {
    let user = shop("");
    user.add_manifests("shop", "job.yaml", include_str!("testdata/migrate.yaml"));
    user.validates();
    user.edit(
        DEPLOYMENT,
        "{ key: app.kubernetes.io/name,",
        "{ key: app.kubernetes.io/part-of,",
    );
    user.finds("selects the pods of the Job `migrate`, so it would block every drain");
}

#[test]
#[ignore = "needs kustomize, charts, schemas"]
fn an_operator_needs_both_connections_with_the_api_server() {
    let user = shop("");
    let operator = include_str!("testdata/operator.yaml");
    add_app(&user, "ledgers", r#"{"cluster_admin":true}"#, operator);
    user.finds("no network policy lets these pods reach the API server");
    user.finds("no network policy lets the API server call port 9443 of `operator`");

    let guide = test_support::repository().join("docs/operate/own-apps.md");
    let guide = std::fs::read_to_string(guide).unwrap();
    let mut blocks = guide.split("```yaml\n");
    let policy = blocks.find(|it| it.starts_with("apiVersion: cilium.io"));
    let (policy, _) = policy.unwrap().split_once("```").unwrap();
    user.add_manifests("ledgers", "policy.yaml", policy);
    user.validates();
}

#[test]
#[ignore = "needs kustomize, helm, charts, schemas"]
fn the_objects_of_a_chart_get_the_findings_of_manifests() {
    let user = shop("");
    let chart = "apiVersion: v2\nname: wiki\nversion: 1.0.0\n";
    user.repo.write("charts/wiki/Chart.yaml", chart);
    user.repo.write(
        "charts/wiki/templates/all.yaml",
        include_str!("testdata/chart.yaml"),
    );
    let release = include_str!("testdata/release.yaml");
    add_app(&user, "wiki", r#"{"hosts":["wiki.example.com"]}"#, release);

    let unrendered = user.validate_with("--releases never --not-checked").out;
    for message in [
        "Set `spec.serviceAccountName` to `helm`",
        "its chart is not rendered",
    ] {
        assert!(unrendered.contains(message), "{message}: {unrendered}");
    }
    let found = user.validate_with("--releases auto").out;
    for message in [
        "`restricted`, so no pod would start",
        "nothing serves an Ingress",
        "the app has `hosts`, but no route",
        "the Service `wiki`, which does not exist",
    ] {
        assert!(found.contains(message), "{message}: {found}");
    }
}

#[test]
#[ignore = "needs kustomize, charts, schemas"]
fn a_private_image_needs_its_secret() {
    let user = shop("");
    user.init("qa --image-repository ghcr.io/acme --private-registry");
    user.deploy();
    user.finds("`ghcr.io/acme/shop:1.0.0` is private. Set `imagePullSecrets`");
}

#[test]
#[ignore = "needs kustomize, charts, schemas"]
fn the_entry_of_an_app_raises_its_quota() {
    let user = shop("--volume /data");
    user.edit(DEPLOYMENT, "storage: 10Gi", "storage: 16Ti");
    user.finds("set `apps.shop.quota.storage_gib` to at least 16384");
    user.init("qa --set apps.shop.quota.storage_gib=16384");
    user.validates();
}

#[test]
#[ignore = "needs kustomize, charts, schemas"]
fn prometheus_must_reach_the_port_of_each_monitor() {
    let user = shop("");
    user.add_manifests(
        "shop",
        "monitors.yaml",
        include_str!("testdata/monitors.yaml"),
    );
    let findings = user.validate().out;
    let findings = findings.lines().filter(|line| line.contains(" monitor: "));
    let findings: Vec<&str> = findings.collect();
    assert_eq!(findings.len(), 3, "{findings:#?}");
    for name in ["blocked-pod", "blocked-port", "blocked-target"] {
        let is_about = |line: &&str| line.contains(name) && line.contains("Deployment `exporter`");
        assert!(findings.iter().any(is_about), "{findings:#?}");
    }
}
