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
