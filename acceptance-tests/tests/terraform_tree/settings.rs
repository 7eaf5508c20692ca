//! Compares the output `cluster_settings` with the committed
//! `flux/clusters/*/cluster-settings.yaml`.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use serde_json::Value as Json;
use test_support::repository;

type Settings = BTreeMap<String, String>;

/// Reads the settings of a cluster in the repository or in a copy of it, without those that only
/// `init` writes.
pub(crate) fn read(root: &Path, cluster: &str) -> Settings {
    let text =
        fs::read_to_string(root.join(format!("flux/clusters/{cluster}/cluster-settings.yaml")))
            .unwrap();
    let mut settings: Settings =
        serde_json::from_value(serde_saphyr::from_str::<Json>(&text).unwrap()["data"].take())
            .unwrap();
    settings.retain(|key, _| key != "REGISTRY_ACCESS" && !key.starts_with("SIGNATURE_"));
    settings
}

/// Reads the settings of a cluster in the repository.
pub(crate) fn committed(cluster: &str) -> Settings {
    read(repository(), cluster)
}

/// Asserts that the output for a region in the sandbox has these settings, apart from the values of
/// an account.
#[track_caller]
pub(crate) fn assert_same(output: &Json, expected: Settings) {
    assert_eq!(without_account(on_aws(output)), without_account(expected));
}

/// Asserts the same of a first plan. The values in `unknown` need an existing region, but their
/// keys are compared.
#[track_caller]
pub(crate) fn assert_planned(known: &Json, unknown: &Json, expected: Settings) {
    let mut planned: Settings = serde_json::from_value(known.clone()).unwrap();
    let committed_bucket = &expected["FDB_BACKUP_BUCKET"];
    let bucket = planned
        .get("FDB_BACKUP_BUCKET")
        .unwrap_or(committed_bucket)
        .clone();
    for key in unknown.as_object().unwrap().keys() {
        assert!(
            ["ACCOUNT_ID", "FDB_BACKUP_BUCKET", "FDB_BACKUP_URL"].contains(&key.as_str()),
            "{key} is unknown in the plan"
        );
        planned.insert(
            key.clone(),
            expected
                .get(key)
                .map(|value| value.replace(committed_bucket, &bucket))
                .unwrap_or_default(),
        );
    }
    assert_eq!(without_account(planned), without_account(expected));
}

/// Converts settings from the sandbox to those on AWS: the sandbox's S3 has another host and no
/// TLS.
fn on_aws(output: &Json) -> Settings {
    let mut settings: Settings = serde_json::from_value(output.clone()).unwrap();
    let Some(url) = settings["FDB_BACKUP_URL"].strip_prefix("blobstore://@") else {
        return settings;
    };
    let path = url
        .split_once('/')
        .unwrap()
        .1
        .replace("secure_connection=0", "secure_connection=1");
    let url = format!(
        "blobstore://@s3.{}.amazonaws.com/{path}",
        settings["AWS_REGION"]
    );
    settings.insert("FDB_BACKUP_URL".to_owned(), url);
    settings
}

/// Removes what a fork changes: the account, the clients, the zone, the images and the prefix of
/// buckets. Keeps all keys.
fn without_account(mut settings: Settings) -> Settings {
    let bucket = settings["FDB_BACKUP_BUCKET"].clone();
    let start = bucket
        .rfind(&format!(
            "-{}-{}-",
            settings["ENVIRONMENT"], settings["REGION"]
        ))
        .unwrap_or_default();
    for (key, value) in &mut settings {
        *value = if [
            "ACCOUNT_ID",
            "ALLOWED_CLIENT_CIDRS",
            "DNS_ZONE",
            "IMAGE_REPOSITORY",
        ]
        .contains(&key.as_str())
        {
            String::new()
        } else {
            value.replace(&bucket, &bucket[start..])
        };
    }
    settings
}

#[test]
fn only_ignores_the_values_of_an_account() {
    let original = committed("prod-nyc1");
    let mut fork = original.clone();
    for value in fork.values_mut() {
        *value = value.replace(
            &original["FDB_BACKUP_BUCKET"],
            "acme-production-nyc1-fdb-backup",
        );
    }
    fork.extend(
        [("ACCOUNT_ID", "999999999999"), ("DNS_ZONE", "example.org")]
            .map(|(key, value)| (key.to_owned(), value.to_owned())),
    );
    assert_eq!(
        without_account(fork.clone()),
        without_account(original.clone())
    );

    for key in ["POD_CIDR", "FDB_BACKUP_URL", "FDB_BACKUP_BUCKET"] {
        let mut changed = fork.clone();
        changed.get_mut(key).unwrap().push('0');
        assert_ne!(
            without_account(changed),
            without_account(original.clone()),
            "{key}"
        );
    }
    fork.remove("ACCOUNT_ID");
    assert_ne!(without_account(fork), without_account(original));
}
