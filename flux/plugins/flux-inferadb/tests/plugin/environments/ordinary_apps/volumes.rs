//! The volumes of each app have backups in a bucket of that app. `make test-volumes` runs them.

use serde_json::Value;

use super::SHOP;
use crate::environments::user::User;

const ROOT: &str = "terraform/environments/qa/fra1/main.tf";

fn bucket_of(schedule: &Value) -> &str {
    let backend = &schedule["spec"]["backend"];
    let place = backend.get("s3").unwrap_or(&backend["gcs"]);
    place["bucket"].as_str().unwrap()
}

#[test]
#[ignore = "needs kustomize, charts, schemas"]
fn each_app_writes_to_its_own_bucket_in_every_home() {
    let long_name = "an-app-with-too-long-a-name-for-a-bucket";
    for home in ["aws", "digitalocean", "gcp"] {
        let user = User::new();
        let options = format!(
            "--components monitoring --set apps.{long_name}.pod_security=baseline \
             --set apps.stateless.quota.storage_gib=0"
        );
        user.init_for_apps("production", home, &options);
        user.succeeds(&format!("{SHOP} --volume /data"));
        let (objects, root) = (user.objects("qa-fra1"), user.read(ROOT));
        objects.get("HelmRelease", "k8up");
        objects.get("MutatingAdmissionPolicy", "volume-backup-user");

        let mut schedules = objects.of_kind("Schedule");
        schedules.sort_by_key(|schedule| schedule["metadata"]["namespace"].as_str());
        assert_eq!(schedules.len(), 2, "{home}");
        assert_ne!(bucket_of(schedules[0]), bucket_of(schedules[1]));
        for (schedule, app) in schedules.into_iter().zip([long_name, "shop"]) {
            assert_eq!(schedule["metadata"]["namespace"], app);
            let bucket = bucket_of(schedule);
            let (_, module) = root
                .split_once(&format!(r#"module "volumes_{app}""#))
                .unwrap();
            let (module, _) = module.split_once("\n}").unwrap();
            assert!(bucket.len() <= 63 && module.contains(bucket), "{module}");
            let is_granted = root.contains(&format!("module.volumes_{app}.bucket"));
            assert_eq!(is_granted, home != "digitalocean", "{root}");
        }
        if home == "aws" {
            let pods = Value::from_iter(objects.of_kind("PodConfig").into_iter().cloned());
            assert!(
                pods.to_string().contains(":role/qa-fra1-pv-shop\""),
                "{pods}"
            );
        }
    }
}

#[test]
#[ignore = "needs kustomize, charts, schemas"]
fn on_digitalocean_a_job_on_the_control_plane_copies_every_backup() {
    let user = super::shop("--postgres --volume /data");
    let objects = user.objects("qa-fra1");
    let job = &objects.get("CronJob", "backup-copies")["spec"]["jobTemplate"]["spec"];
    let pod = &job["template"]["spec"];
    assert_eq!(
        pod["nodeSelector"]["node-role.kubernetes.io/control-plane"],
        ""
    );
    let sources = pod["containers"][0]["env"][0]["value"].as_str().unwrap();
    let ends = sources
        .split(' ')
        .filter_map(|bucket| bucket.split_once("-qa-fra1-"));
    let ends: Vec<&str> = ends.map(|(_, end)| end).collect();
    assert_eq!(ends, ["etcd", "pg-shop", "pv-shop"]);

    let mut readers = objects.of_kind("ExternalSecret");
    readers.retain(|secret| secret.to_string().contains("bucket-fra1-copies"));
    assert_eq!(readers.len(), 1);
    assert_eq!(readers[0]["metadata"]["namespace"], "backup-copies");
}

#[test]
#[ignore = "needs kustomize, charts, schemas"]
fn an_earlier_kubernetes_gets_no_policy_that_it_does_not_serve() {
    let user = User::new();
    let options = "--components monitoring --set kubernetes_version=1.35.4 --set apps.shop.port=80";
    user.init_for_apps("production", "digitalocean", options);
    let objects = user.objects("qa-fra1");
    objects.get("Schedule", "volumes");
    assert_eq!(objects.of_kind("MutatingAdmissionPolicy").len(), 0);
}
