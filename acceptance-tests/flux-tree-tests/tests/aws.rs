//! What clusters use of AWS.

use std::collections::BTreeSet;

use serde_json::json;

use crate::tree::{
    BuiltObject, built_objects, clusters, files, objects_on_other_clouds, read, tree_files, yaml,
};

/// Returns workload, namespace and service account of the documented roles. The tests of the
/// Terraform tree compare the same table with the roles' trust policies.
fn documented_roles() -> BTreeSet<[String; 3]> {
    let page = read("flux/infrastructure/shared/README.md");
    let rows = page
        .lines()
        .skip_while(|line| !line.starts_with("| workload |"))
        .take_while(|line| line.starts_with('|'))
        .skip(2);
    let cells = |row: &str| {
        [1, 2, 3].map(|column| {
            row.split('|')
                .nth(column)
                .unwrap()
                .trim()
                .trim_matches('`')
                .to_owned()
        })
    };
    rows.map(cells).collect()
}

/// Returns the service account that assumes the role in a ServiceAccount, a CronJob or a
/// HelmRelease.
fn service_account(built: &BuiltObject) -> &str {
    if built.kind() == "ServiceAccount" {
        return built.name();
    }
    if let Some(name) =
        built.object["spec"]["jobTemplate"]["spec"]["template"]["spec"]["serviceAccountName"]
            .as_str()
    {
        return name;
    }
    let name = |parent: &str| {
        built
            .object
            .pointer(&format!("/spec/values{parent}/serviceAccount/name"))?
            .as_str()
    };
    ["", "/controller", "/prometheus", "/rbac"]
        .into_iter()
        .find_map(name)
        .unwrap_or_else(|| panic!("{} names no service account", built.name()))
}

#[test]
#[ignore = "needs flux-oracle"]
fn workloads_on_every_cloud_assume_the_documented_roles() {
    const ONLY_ON_AWS: [&str; 3] = [
        "cluster-autoscaler",
        "ebs-csi-driver",
        "node-termination-handler",
    ];
    let moved = objects_on_other_clouds();
    let moved = test_support::clouds::clusters().map(|cluster| (cluster, moved.as_slice()));
    for (cluster, objects) in clusters()
        .map(|cluster| (cluster, built_objects()))
        .chain(moved)
    {
        let settings = crate::apps::find(objects, cluster, "ConfigMap", "cluster-settings");
        let setting = |name: &str| settings["data"][name].as_str().unwrap();
        let prefix = format!(
            "{}:role/{}-{}-",
            setting("ACCOUNT_ID"),
            setting("ENVIRONMENT"),
            setting("REGION")
        );
        let mut roles = BTreeSet::new();
        for built in objects.iter().filter(|built| built.cluster == cluster) {
            for rest in built.object.to_string().split("arn:aws:iam::").skip(1) {
                let arn = rest.split('"').next().unwrap();
                let workload = arn
                    .strip_prefix(&prefix)
                    .unwrap_or_else(|| panic!("{cluster}: {arn}"));
                roles.insert(
                    [workload, built.namespace(), service_account(built)].map(str::to_owned),
                );
            }
        }
        let mut expected = documented_roles();
        match setting("ENVIRONMENT") {
            "dev" => expected.clear(),
            "trial" => expected.retain(|[workload, ..]| {
                ["ebs-csi-driver", "external-secrets"].contains(&workload.as_str())
            }),
            _ if setting("PROVIDER_TYPE") != "aws" => {
                expected.retain(|[workload, ..]| !ONLY_ON_AWS.contains(&workload.as_str()));
            }
            _ => {}
        }
        assert_eq!(roles, expected, "{cluster}");
    }
}

#[test]
#[ignore = "needs flux-oracle"]
fn clusters_on_aws_have_a_storage_class_for_databases() {
    let objects = built_objects();
    let is_on_aws = |cluster: &&str| {
        yaml(&format!("flux/clusters/{cluster}/cluster-settings.yaml"))["data"]["PROVIDER_TYPE"]
            == "aws"
    };
    let on_aws: Vec<&str> = clusters().filter(is_on_aws).collect();
    assert_ne!(on_aws, [] as [&str; 0]);
    for cluster in on_aws {
        let class = objects.iter().find(|built| {
            built.cluster == cluster && built.kind() == "StorageClass" && built.name() == "fast-ssd"
        });
        let class = &class
            .unwrap_or_else(|| panic!("{cluster} has no StorageClass `fast-ssd`"))
            .object;
        for (field, expected) in [
            ("/provisioner", json!("ebs.csi.aws.com")),
            ("/parameters/type", json!("gp3")),
            ("/parameters/encrypted", json!("true")),
            ("/volumeBindingMode", json!("WaitForFirstConsumer")),
            ("/allowVolumeExpansion", json!(true)),
            ("/reclaimPolicy", json!("Retain")),
        ] {
            assert_eq!(class.pointer(field), Some(&expected), "{cluster}: {field}");
        }
    }
}

#[test]
fn no_manifest_or_module_has_access_keys() {
    let manifests = tree_files()
        .into_iter()
        // Spaces has only keys, which its clients read under the names of AWS.
        .filter(|(name, _)| !name.starts_with("homes/digitalocean/"));
    let modules = files("terraform")
        .into_iter()
        .filter(|(name, _)| !name.contains(".terraform") && !name.contains(".tfstate"));
    for (name, text) in manifests.chain(modules) {
        for word in [
            "AWS_SECRET_ACCESS_KEY",
            "secretAccessKey",
            "awsSecretAccessKey",
            "aws_iam_user",
            "aws_iam_access_key",
        ] {
            assert!(!text.contains(word), "{name} contains `{word}`");
        }
    }
}
