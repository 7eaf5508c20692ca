//! The lock of Terraform's states. The simulator must answer as Ceph does.

use std::process::Command;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use clouds::BucketSpec;
use clouds::digitalocean::DigitalOceanSettings;
use md5::{Digest as _, Md5};
use test_support::ceph::{self, Ceph};

use crate::fixture::{settings, start};

const BUCKET: &str = "states";

async fn assert_locks_only_without_versioning(
    settings: DigitalOceanSettings,
    url: &str,
    key: &str,
) {
    let cloud = clouds_digitalocean::connect("nyc3", settings)
        .await
        .unwrap();
    let home = cloud.home().unwrap();
    let spec = BucketSpec {
        name: BUCKET.to_owned(),
        retention_days: None,
        abort_incomplete_days: 7,
    };
    home.apply_bucket(&spec).await.unwrap();
    assert_eq!(home.bucket_drift(&spec).await.unwrap(), Some(Vec::new()));
    assert_eq!(home.lock_problem(BUCKET).await.unwrap(), None);

    for (status, expected) in [("Enabled", "two runs"), ("Suspended", "was released")] {
        let body =
            format!("<VersioningConfiguration><Status>{status}</Status></VersioningConfiguration>");
        let checksum = format!("content-md5: {}", STANDARD.encode(Md5::digest(&body)));
        let mut curl = Command::new("curl");
        curl.args(["-fsS", "-X", "PUT", "--aws-sigv4", "aws:amz:nyc3:s3"])
            .args(["-H", "content-type: text/xml", "-H", &checksum])
            .args(["-H", "x-amz-content-sha256: UNSIGNED-PAYLOAD"])
            .args(["-u", key, "-d", &body])
            .arg(format!("{url}/{BUCKET}?versioning="));
        let exit = tokio::task::spawn_blocking(move || curl.status()).await;
        assert!(exit.unwrap().unwrap().success());
        let problem = home.lock_problem(BUCKET).await.unwrap().unwrap();
        assert!(problem.contains(expected), "{status}: {problem}");
    }
    home.delete_bucket(BUCKET).await.unwrap();
}

#[tokio::test]
async fn the_simulator_locks_only_without_versioning() {
    let sandbox = start().await;
    let variables = std::collections::BTreeMap::from_iter(sandbox.env());
    let url = variables["SPACES_ENDPOINT_URL"].replace("{{.Region}}", "nyc3");
    let key = ["SPACES_ACCESS_KEY_ID", "SPACES_SECRET_ACCESS_KEY"].map(|it| &*variables[it]);
    assert_locks_only_without_versioning(settings(&sandbox), &url, &key.join(":")).await;
}

#[tokio::test]
#[ignore = "needs ceph"]
async fn ceph_locks_only_without_versioning() {
    let ceph = Ceph::start();
    let sandbox = start().await;
    let settings = DigitalOceanSettings {
        spaces_endpoint: Some(ceph.url.clone()),
        spaces_access_id: Some(ceph::KEY_ID.to_owned()),
        spaces_secret_key: Some(ceph::SECRET.to_owned().into()),
        ..settings(&sandbox)
    };
    let key = [ceph::KEY_ID, ceph::SECRET].join(":");
    assert_locks_only_without_versioning(settings, &ceph.url, &key).await;
}
