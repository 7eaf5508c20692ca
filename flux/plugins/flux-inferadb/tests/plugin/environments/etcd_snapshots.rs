//! The hourly snapshots of etcd, and the key `etcd_snapshots`.

use serde_json::Value;

use super::homes::PEOPLE;
use super::user::User;

const ROOT: &str = "terraform/environments/qa/fra1/main.tf";

/// Returns the pod of the CronJob, which must not be suspended.
fn pod(user: &User) -> Value {
    let objects = user.objects("qa-fra1");
    let job = &objects.get("CronJob", "etcd-snapshots")["spec"];
    assert_eq!(job["suspend"], false);
    job["jobTemplate"]["spec"]["template"]["spec"].clone()
}

fn variable<'a>(container: &'a Value, name: &str) -> &'a str {
    let mut variables = container["env"].as_array().unwrap().iter();
    let found = variables.find(|variable| variable["name"] == name);
    found.unwrap()["value"].as_str().unwrap()
}

#[test]
#[ignore = "needs kustomize, charts, schemas"]
fn terraform_creates_their_bucket_and_lets_the_job_write_to_it() {
    for (home, backend) in [("aws", "s3"), ("gcp", "gcs")] {
        let user = User::new();
        user.init_for_apps("production", home, "--components monitoring");
        let (pod, root) = (pod(&user), user.read(ROOT));
        let upload = &pod["containers"][0];
        assert_eq!(variable(upload, "RCLONE_CONFIG_HOME_TYPE"), backend);
        let bucket = format!("\"{}\"", variable(upload, "BUCKET"));
        for text in [&bucket, "= module.etcd_snapshots.bucket"] {
            assert!(root.contains(text), "{text}: {root}");
        }
    }
}

#[test]
#[ignore = "needs kustomize, charts, schemas"]
fn the_hourly_snapshots_go_to_the_region_of_the_bucket() {
    let user = User::with("staging");
    user.init(
        "qa --set bucket_prefix=acme --force \
         --set etcd_snapshots.bucket=acme-qa-etcd --set etcd_snapshots.region=eu-north-1",
    );
    let upload = &pod(&user)["containers"][0];
    assert_eq!(variable(upload, "BUCKET"), "acme-qa-etcd");
    assert_eq!(variable(upload, "RCLONE_CONFIG_HOME_REGION"), "eu-north-1");
    assert!(!user.read(ROOT).contains("module.etcd_snapshots"));
}

#[test]
#[ignore = "needs kustomize, charts, schemas"]
fn on_digitalocean_they_go_encrypted_to_another_city_and_can_be_restored_from_there() {
    let user = User::new();
    user.init_for_apps("production", "digitalocean", "--components monitoring");
    let pod = pod(&user);
    let upload = &pod["containers"][0];
    let endpoint = variable(upload, "RCLONE_CONFIG_HOME_ENDPOINT");
    assert_eq!(endpoint, "ams3.digitaloceanspaces.com");
    let recipients = variable(&pod["initContainers"][1], "SOPS_AGE_RECIPIENTS");
    assert_eq!(recipients, PEOPLE.join(","));

    let (key, bucket) = ("regions.fra1.restore_from", variable(upload, "BUCKET"));
    user.init(&format!(
        "qa --set {key}.bucket={bucket} --set {key}.key=restore/etcd.snapshot"
    ));
    let root = user.read(ROOT);
    let (_, restore) = root.split_once("restore_from").unwrap();
    let (restore, _) = restore.split_once('}').unwrap();
    assert!(restore.contains(r#""digitalocean/ams3""#), "{root}");
}
