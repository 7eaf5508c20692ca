//! Compares `flux/clusters/*/cluster-settings.yaml` with Terraform's resources. The plugin derives
//! the settings without asking Terraform, so nothing else keeps the two equal.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use serde_json::Value as Json;

use crate::roles::of_type;

/// Reads the settings of a cluster in the repository or in a copy of it.
pub(crate) fn read(root: &Path, cluster: &str) -> BTreeMap<String, String> {
    let path = root.join(format!("flux/clusters/{cluster}/cluster-settings.yaml"));
    let mut file: Json = serde_saphyr::from_str(&fs::read_to_string(path).unwrap()).unwrap();
    serde_json::from_value(file["data"].take()).unwrap()
}

/// Asserts that the settings of a region's cluster describe its planned or existing resources.
#[track_caller]
pub(crate) fn assert_describe(root: &Path, resources: &[Json]) {
    let values = |kind| of_type(resources, kind).next().map(|it| &it["values"]);
    let cluster = values("inferadb_cluster").unwrap();
    let region = values("inferadb_region").unwrap();
    let settings = read(root, cluster["name"].as_str().unwrap());
    let mut expected = vec![
        ("CLUSTER_NAME", &cluster["name"]),
        ("ENVIRONMENT", &cluster["environment"]),
        ("POD_CIDR", &cluster["pod_cidr"]),
        ("PROVIDER_REGION", &region["provider_region"]),
        ("PROVIDER_TYPE", &region["provider_type"]),
        ("REGION", &region["name"]),
    ];
    if region["dns"][0].is_object() {
        expected.push(("DNS_ZONE", &region["dns"][0]["zone"]));
        expected.push(("DNS_RECORD", &region["dns"][0]["record"]));
    }
    expected.extend(values("aws_s3_bucket").map(|bucket| ("AWS_REGION", &bucket["region"])));
    for (key, value) in expected {
        assert_eq!(settings[key], *value, "{key}");
    }

    let nodes = cluster["nodes"].as_object().unwrap().values();
    let database_nodes = nodes.filter(|node| node["pool"] == "database").count();
    assert_eq!(settings["FDB_NODES"], database_nodes.max(1).to_string());
    let backup = backup_store(resources, "backup");
    assert_eq!(
        settings["FDB_BACKUP_BUCKET"],
        backup["name"].as_str().unwrap_or_default()
    );
    assert_eq!(
        settings["FDB_BACKUP_REPLICA"],
        backup["replica"]["name"].as_str().unwrap_or_default()
    );
    // A first plan does not know it.
    if let Some(url) = backup["url"].as_str() {
        assert_eq!(
            settings["FDB_BACKUP_URL"],
            on_aws(url, &settings["AWS_REGION"])
        );
    }
}

/// Returns the values of the backup store in a module of the root, or null.
pub(crate) fn backup_store<'a>(resources: &'a [Json], module: &str) -> &'a Json {
    let address = format!("module.{module}.inferadb_fdb_backup.this");
    let store = resources
        .iter()
        .find(|resource| resource["address"] == *address);
    store.map_or(&Json::Null, |store| &store["values"])
}

/// The sandbox's S3 has another host, and no TLS.
fn on_aws(url: &str, aws_region: &str) -> String {
    let (_, path) = url
        .strip_prefix("blobstore://@")
        .unwrap()
        .split_once('/')
        .unwrap();
    let path = path.replace("secure_connection=0", "secure_connection=1");
    format!("blobstore://@s3.{aws_region}.amazonaws.com/{path}")
}
