//! What `create app` writes runs common images, and Flux applies it as it is written.

use serde_json::json;

use super::{SHOP, shop};
use crate::environments::user::User;

/// Only the charts of CloudNativePG have the schemas of its kinds.
#[track_caller]
fn assert_valid(user: &User) {
    let ran = user.validate_with("--releases never --skip-rule=schema-missing");
    assert_eq!(ran.code, 0, "{}{}", ran.out, ran.err);
}

#[test]
#[ignore = "needs kustomize, charts, schemas"]
fn an_image_keeps_its_own_user() {
    let user = shop("");
    user.succeeds("create app site --image nginx:1.29 --port 80 --host www.example.com");
    user.validates();
    let objects = user.objects("qa-fra1");
    let level = |app| &objects.get("Namespace", app)["metadata"]["labels"]["pod-security.kubernetes.io/enforce"];
    assert_eq!([level("shop"), level("site")], ["restricted", "baseline"]);
    let pod = &objects.get("Deployment", "site")["spec"]["template"]["spec"];
    assert!(pod["securityContext"]["runAsUser"].is_null());
    assert_eq!(pod["enableServiceLinks"], false);
    assert_eq!(
        pod["containers"][0]["readinessProbe"]["httpGet"]["httpHeaders"],
        json!([{ "name": "Host", "value": "www.example.com" }])
    );
    assert_eq!(objects.of_kind("Canary"), [] as [&serde_json::Value; 0]);

    user.init("qa --set apps.site.pod_security=restricted");
    user.finds("If the image needs root, set `apps.site.pod_security` to `baseline`");
}

#[test]
#[ignore = "needs kustomize"]
fn the_pods_of_an_app_reach_each_other() {
    let user = User::new();
    user.init_for_apps("trial", "digitalocean", "--components monitoring");
    user.repo.commit();
    user.succeeds(SHOP);
    user.deploy();
    let diff = user.run("diff HEAD --releases never").out;
    let is_connection = |line: &str| line.matches("all pods in shop").count() == 2;
    assert!(diff.lines().any(is_connection), "{diff}");
}

#[test]
#[ignore = "needs kustomize"]
fn a_script_keeps_its_variables_unless_the_app_asks_for_settings() {
    let user = shop("");
    user.add_manifests("shop", "dump.yaml", include_str!("testdata/dump.yaml"));
    let job = || user.objects("qa-fra1").get("CronJob", "dump").to_string();
    assert!(job().contains("--region=${AWS_REGION} dumps/${STAMP:-latest}.sql"));
    user.init("qa --set apps.shop.substitute=true");
    user.deploy();
    assert!(job().contains("dumps/latest.sql"));
}

#[test]
#[ignore = "needs kustomize, charts, schemas"]
fn a_second_region_gets_no_copy_of_an_app() {
    let user = User::new();
    user.init_for_apps("production", "aws", "--components monitoring");
    user.succeeds(&format!("{SHOP} --postgres"));
    user.init("qa --region eu-west-1");
    user.deploy();
    assert_valid(&user);
    let second = user.environment().regions()[1].name.clone();
    let root = format!("terraform/environments/qa/{second}/main.tf");
    let has_app = || {
        let objects = user.objects(&format!("qa-{second}"));
        let mut namespaces = objects.of_kind("Namespace").into_iter();
        namespaces.any(|it| it["metadata"]["name"] == "shop")
    };
    assert!(!has_app() && !user.read(&root).contains("shop"));
    user.fail_over(&second);
    assert!(!has_app());
    user.objects("qa-fra1").get("Cluster", "postgres");

    user.refuses("qa --set apps.blog.port=80", "apps.blog.regions");
    let both = format!("qa --set apps.shop.regions=[fra1,{second}]");
    user.refuses(&both, "its own PostgreSQL");
    user.init(&format!("{both} --set apps.shop.postgres=false"));
    user.deploy();
    assert!(has_app() && user.read(&root).contains("/healthz/shop"));
}

#[test]
#[ignore = "needs kustomize, charts, schemas"]
fn an_app_without_a_health_check_is_not_probed() {
    let user = shop("--health none");
    user.validates();
    let objects = user.objects("qa-fra1");
    for object in [objects.of_kind("Probe"), objects.of_kind("PrometheusRule")].concat() {
        let text = object.to_string();
        assert!(!text.contains("healthz/shop") && !text.contains("AppNotProbed"));
    }
}

#[test]
#[ignore = "exhaustive, needs kustomize, charts, schemas"]
fn each_app_has_its_own_bucket_for_backups() {
    for home in ["aws", "digitalocean", "gcp"] {
        let user = User::new();
        user.init_for_apps("production", home, "--components monitoring");
        user.succeeds(&format!("{SHOP} --postgres"));
        let blog = SHOP.replace("shop", "blog").replace("example", "b.example");
        user.succeeds(&format!("{blog} --postgres"));
        assert_valid(&user);
        let objects = user.objects("qa-fra1");
        let root = user.read("terraform/environments/qa/fra1/main.tf");
        let buckets = objects.of_kind("ObjectStore").into_iter().map(|store| {
            let path = store["spec"]["configuration"]["destinationPath"].as_str();
            path.unwrap().split('/').nth(2).unwrap().to_owned()
        });
        let [one, other] = &buckets.collect::<Vec<_>>()[..] else {
            panic!("{home} does not have two stores");
        };
        assert!(one != other && root.contains(one) && root.contains(other));
    }
}

#[test]
#[ignore = "needs kustomize, schemas"]
fn a_worker_needs_no_host() {
    let user = shop("");
    let create = "create app mailer --image ghcr.io/acme/mailer:1.0.0";
    for option in [
        "--port 80",
        "--host a.example.com",
        "--canary",
        "--health /up",
    ] {
        assert_eq!(user.run(&format!("{create} {option}")).code, 2, "{option}");
    }
    user.succeeds(&format!("{create} --secret SMTP_PASSWORD"));
    user.validates();
    // The offline commands also take the name of an environment.
    let objects = user.objects("qa");
    let has = |kind| {
        objects
            .of_kind(kind)
            .iter()
            .any(|object| object["metadata"]["namespace"] == "mailer")
    };
    assert_eq!(
        ["Deployment", "Service", "HTTPRoute"].map(has),
        [true, false, false]
    );
}
