//! The IAM roles of an applied environment.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::process::Stdio;
use std::time::Duration;

use serde_json::{Value as Json, json};
use test_support::repository;
use tokio::io::{AsyncBufReadExt as _, BufReader};
use tokio::process::Command;

use crate::page::{table, without_backticks};
use crate::tree::{Tree, read};

const READ_BACKUPS: [&str; 4] = [
    "s3:GetObject",
    "s3:GetObjectVersion",
    "s3:ListBucket",
    "s3:ListBucketVersions",
];

pub(crate) fn of_type<'r>(resources: &'r [Json], kind: &'r str) -> impl Iterator<Item = &'r Json> {
    resources
        .iter()
        .filter(move |resource| resource["type"] == kind)
}

fn statements(policy: &Json) -> Vec<Json> {
    serde_json::from_str::<Json>(policy.as_str().unwrap()).unwrap()["Statement"]
        .as_array()
        .unwrap()
        .clone()
}

/// Asserts that a region has the documented roles, whose names start with `prefix`, and that each
/// trusts its service account in this cluster.
pub(crate) fn assert_documented_roles(resources: &[Json], prefix: &str) {
    let provider =
        of_type(resources, "inferadb_cluster").next().unwrap()["values"]["oidc_provider_id"]
            .as_str()
            .unwrap();
    let subject = format!("{}:sub", provider.split_once("oidc-provider/").unwrap().1);
    let actual: BTreeMap<String, Json> = of_type(resources, "aws_iam_role")
        .map(|role| {
            (
                &role["values"],
                statements(&role["values"]["assume_role_policy"]).remove(0),
            )
        })
        .filter(|(_, trust)| trust["Principal"]["Federated"] == provider)
        .map(|(role, trust)| {
            (
                role["name"].as_str().unwrap().to_owned(),
                trust["Condition"]["StringEquals"][&subject].clone(),
            )
        })
        .collect();
    let rows = table(
        &read("flux/infrastructure/shared/README.md"),
        &["workload", "namespace", "service account"],
    );
    let documented = rows.iter().map(|row| {
        let [workload, namespace, name] = [0, 1, 2].map(|column| without_backticks(&row[column]));
        (
            format!("{prefix}-{workload}"),
            json!(format!("system:serviceaccount:{namespace}:{name}")),
        )
    });
    assert_eq!(actual, documented.collect());
}

/// Asserts that no role can read user data, which contains the cluster's secrets, or change objects
/// that it does not name, and that no pod can write the tags of the provider.
pub(crate) fn assert_limited_permissions(resources: &[Json]) {
    let policies: Vec<&Json> = of_type(resources, "aws_iam_role_policy").collect();
    assert!(policies.len() >= 10, "{policies:#?}");
    assert_cannot_destroy_backups(&policies);
    let all = policies
        .into_iter()
        .flat_map(|policy| statements(&policy["values"]["policy"]));
    let (denied, allowed): (Vec<Json>, Vec<Json>) =
        all.partition(|statement| statement["Effect"] == "Deny");
    let reserves_tags =
        |it: &&Json| it["Condition"]["ForAnyValue:StringLike"]["aws:TagKeys"] == "inferadb.com/*";
    let is_for_pods = |role: &&Json| {
        role["values"]["assume_role_policy"]
            .as_str()
            .unwrap()
            .contains("oidc-provider/")
    };
    assert_eq!(
        denied.iter().filter(reserves_tags).count(),
        of_type(resources, "aws_iam_role")
            .filter(is_for_pods)
            .count()
    );
    for statement in allowed {
        let actions = statement["Action"]
            .as_array()
            .cloned()
            .unwrap_or_else(|| vec![statement["Action"].clone()]);
        for action in actions.iter().map(|action| action.as_str().unwrap()) {
            let reads_user_data = [
                "DescribeInstanceAttribute",
                "LaunchTemplate",
                "LaunchConfiguration",
                "*",
            ];
            assert!(
                !reads_user_data.iter().any(|part| action.contains(part)),
                "{statement}"
            );
            let only_finds = [":Describe", "route53:List", "route53:GetChange"]
                .iter()
                .any(|part| action.contains(part));
            assert!(
                only_finds || statement["Resource"] != "*" || statement["Condition"].is_object(),
                "{statement}"
            );
            let names_owner =
                statement["Condition"]["StringEquals"]["s3:ResourceAccount"] == "123456789012";
            assert!(
                !action.starts_with("s3:") || names_owner,
                "any account can take the name of a bucket: {statement}"
            );
        }
    }
}

/// Asserts that only the expiry job hides backups, and that nobody deletes or unlocks a version.
fn assert_cannot_destroy_backups(policies: &[&Json]) {
    let mut changes = BTreeSet::new();
    for policy in policies.iter().map(|policy| &policy["values"]) {
        let mut grants = statements(&policy["policy"]);
        grants.retain(|grant| grant["Resource"].to_string().contains("-fdb-backup"));
        let actions = grants
            .iter()
            .flat_map(|it| it["Action"].as_array().unwrap());
        for action in actions.map(|action| action.as_str().unwrap()) {
            if !READ_BACKUPS.contains(&action) {
                changes.insert(format!("{} {action}", policy["name"].as_str().unwrap()));
            }
        }
    }
    let expected = [
        "fdb-backup s3:PutObject",
        "fdb-expiry s3:DeleteObject",
        "fdb-expiry s3:PutObject",
    ];
    assert_eq!(Vec::from_iter(changes), expected);
}

/// Asserts that the backup agents of a region can read the replica among the resources of the
/// `other` region, and that no role can do more with a replica.
pub(crate) fn assert_reads_the_other_replica(resources: &[Json], other: &[Json]) {
    let backup = crate::settings::backup_store(other, "backup");
    let mut grants = Vec::new();
    for policy in of_type(resources, "aws_iam_role_policy").map(|policy| &policy["values"]) {
        let for_replicas = statements(&policy["policy"])
            .into_iter()
            .filter(|it| it["Resource"].to_string().contains("-replica"));
        grants.extend(for_replicas.map(|statement| (policy["role"].as_str().unwrap(), statement)));
    }
    let [(role, grant)] = grants.as_slice() else {
        panic!("{grants:?}")
    };
    assert!(
        role.ends_with("-fdb-backup") && grant["Effect"] == "Allow",
        "{role}: {grant}"
    );
    assert_eq!(grant["Action"], json!(READ_BACKUPS));
    let pattern = grant["Resource"][0].as_str().unwrap();
    assert_eq!(grant["Resource"], json!([pattern, format!("{pattern}/*")]));
    let bucket = backup["replica_bucket"].as_str().unwrap();
    let expression = format!("^{}$", regex::escape(pattern).replace(r"\*", ".*"));
    let arn = format!("arn:aws:s3:::{bucket}");
    assert!(
        regex::Regex::new(&expression).unwrap().is_match(&arn),
        "{pattern} does not match {bucket}"
    );
}

/// Asserts that an object with these tags meets the conditions of the statement for an action and a
/// kind of resource.
pub(crate) fn assert_tags_allow(
    resources: &[Json],
    action: &str,
    resource: &str,
    tags: &BTreeMap<String, String>,
) {
    let mut all = of_type(resources, "aws_iam_role_policy")
        .flat_map(|policy| statements(&policy["values"]["policy"]));
    let has_action = |statement: &Json| {
        statement["Action"]
            .as_array()
            .is_some_and(|actions| actions.contains(&json!(action)))
    };
    let statement = all
        .find(|it| has_action(it) && it["Resource"].as_str().unwrap().ends_with(resource))
        .unwrap();
    for (operator, conditions) in statement["Condition"].as_object().unwrap() {
        for (key, expected) in conditions.as_object().unwrap() {
            let tag = tags.get(key.strip_prefix("aws:ResourceTag/").unwrap());
            let actual = if operator == "Null" {
                json!(tag.is_none().to_string())
            } else {
                json!(tag)
            };
            assert_eq!(
                actual, *expected,
                "{action}: {operator} {key} with {tags:?}"
            );
        }
    }
}

/// Runs the sidecar of the backup agents with a token of the cluster, against the sandbox's STS and
/// the role that Terraform has created.
pub(crate) async fn assert_backup_agents_get_a_session(
    tree: &Tree,
    resources: &[Json],
    settings: &Json,
) {
    for program in ["aws", "jq"] {
        Command::new(program)
            .arg("--version")
            .output()
            .await
            .unwrap_or_else(|error| panic!("{program} is missing: {error}"));
    }
    let setting = |name: &str| settings[name].as_str().unwrap();
    let name = format!(
        "{}-{}-fdb-backup",
        setting("ENVIRONMENT"),
        setting("REGION")
    );
    let cluster = &of_type(resources, "inferadb_cluster").next().unwrap()["values"];
    let node = cluster["nodes"]["control-plane-0"]["instance_id"]
        .as_str()
        .unwrap();
    let directory = tempfile::tempdir().unwrap();
    let token = directory.path().join("token");
    let file = directory.path().join("credentials.json");
    let sidecar = |service_account: &str| {
        let nodes = tree.sandbox.nodes().unwrap();
        fs::write(
            &token,
            nodes
                .service_account_token(node, "inferadb", service_account, "sts.amazonaws.com")
                .unwrap(),
        )
        .unwrap();
        let mut bash = Command::new("bash");
        bash.arg(repository().join("flux/homes/aws/with-full/database/sidecar/refresh.sh"))
            .envs(tree.sandbox.env())
            .env_remove("AWS_ACCESS_KEY_ID")
            .env_remove("AWS_SECRET_ACCESS_KEY")
            .env("AWS_DEFAULT_REGION", setting("AWS_REGION"))
            .env(
                "AWS_ROLE_ARN",
                format!("arn:aws:iam::{}:role/{name}", setting("ACCOUNT_ID")),
            )
            .env("AWS_WEB_IDENTITY_TOKEN_FILE", &token)
            .env("FDB_BACKUP_URL", setting("FDB_BACKUP_URL"))
            .env("FDB_BLOB_CREDENTIALS", &file)
            // Its `sleep` must not outlive the test.
            .env("REFRESH_SECONDS", "5")
            .kill_on_drop(true);
        bash
    };
    let limit = Duration::from_mins(2);
    let refused = tokio::time::timeout(limit, sidecar("default").output())
        .await
        .unwrap()
        .unwrap();
    let error = String::from_utf8_lossy(&refused.stderr);
    assert!(
        error.contains("Not authorized to perform sts:AssumeRoleWithWebIdentity") && !file.exists(),
        "{error}"
    );

    let mut process = sidecar("fdb-backup")
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    let mut lines = BufReader::new(process.stdout.take().unwrap()).lines();
    tokio::time::timeout(limit, lines.next_line())
        .await
        .unwrap()
        .unwrap()
        .expect("the sidecar has exited");
    process.kill().await.unwrap();
    let credentials: Json = serde_json::from_slice(&fs::read(&file).unwrap()).unwrap();
    let account = &credentials["accounts"][format!("@s3.{}.amazonaws.com", setting("AWS_REGION"))];
    assert!(
        account["api_key"]
            .as_str()
            .is_some_and(|key| key.starts_with("ASIA")),
        "{credentials}"
    );
}
