//! The key `etcd_snapshots`, and the CronJob that it controls.

use serde_json::json;

use super::user::User;

#[test]
#[ignore = "needs kustomize, charts, schemas"]
fn without_a_bucket_nothing_waits_for_one() {
    let objects = User::with("staging").objects("qa-fra1");
    for secret in objects.of_kind("ExternalSecret") {
        assert_ne!(secret["metadata"]["namespace"], "etcd-snapshots");
    }
    let job = objects.get("CronJob", "etcd-snapshots");
    assert_eq!(job["spec"]["suspend"], true);
}

#[test]
#[ignore = "needs kustomize, charts, schemas"]
fn the_hourly_snapshots_go_to_the_region_of_the_bucket() {
    let user = User::with("staging");
    user.init(
        "qa --set bucket_prefix=acme --force \
         --set etcd_snapshots.bucket=acme-qa-etcd --set etcd_snapshots.region=eu-north-1",
    );
    let objects = user.objects("qa-fra1");
    let job = &objects.get("CronJob", "etcd-snapshots")["spec"];
    assert_eq!(job["suspend"], false);
    let container = &job["jobTemplate"]["spec"]["template"]["spec"]["containers"][0];
    let variables = container["env"].as_array().unwrap();
    for (name, value) in [("BUCKET", "acme-qa-etcd"), ("AWS_REGION", "eu-north-1")] {
        let variable = json!({"name": name, "value": value});
        assert!(variables.contains(&variable), "{container}");
    }
}

#[test]
#[ignore = "needs kustomize, charts, schemas"]
fn on_digitalocean_they_go_encrypted_to_another_city_and_can_be_restored_from_there() {
    let user = User::new();
    user.init_for_apps("production", "digitalocean", "--components monitoring");
    let objects = user.objects("qa-fra1");
    let job = &objects.get("CronJob", "etcd-snapshots")["spec"];
    assert_eq!(job["suspend"], false);
    let container = &job["jobTemplate"]["spec"]["template"]["spec"]["containers"][0];
    let variable = |name: &str| {
        let mut variables = container["env"].as_array().unwrap().iter();
        variables.find(|it| it["name"] == name)?["value"].as_str()
    };
    assert_eq!(
        variable("CUSTOM_S3_ENDPOINT"),
        Some("https://ams3.digitaloceanspaces.com")
    );
    assert!(
        variable("AGE_X25519_PUBLIC_KEY")
            .unwrap()
            .starts_with("age1")
    );
    assert_eq!(variable("DISABLE_ENCRYPTION"), None);

    let (key, bucket) = ("regions.fra1.restore_from", variable("BUCKET").unwrap());
    user.init(&format!(
        "qa --set {key}.bucket={bucket} --set {key}.key=restore/etcd.snapshot"
    ));
    let root = user.read("terraform/environments/qa/fra1/main.tf");
    assert!(root.contains(r#""digitalocean/ams3""#), "{root}");
}
