//! The policies of CI's roles, enforced by the sandbox while Terraform uses the states in S3.

use std::collections::BTreeSet;

use serde_json::{Value as Json, json};
use terraform_driver::Kind;
use terraform_driver::workspace::Install;
use test_support::generated::assert_up_to_date;

use crate::environments::DRILL;
use crate::page::fenced_blocks;
use crate::roles::of_type;
use crate::tree::{Tree, files, read};

const ACCOUNT: &str = "accounts/staging";
const NO_LOCK: &str = "-lock=false";
const POLICIES: &str = "terraform/modules/ci-roles/policies";

#[test]
fn each_policy_of_the_provider_is_up_to_date() {
    let page = read("docs/guides/aws-permissions.md");
    let mut names = Vec::new();
    for section in page.split("\n## ") {
        if let Some(policy) = fenced_blocks(section, "json").first() {
            let heading = section.lines().next().unwrap();
            let name = format!("{}.json", heading.to_lowercase().replace(' ', "-"));
            assert_up_to_date(&format!("{POLICIES}/{name}"), policy);
            names.push(name);
        }
    }
    names.sort();
    assert_eq!(files(POLICIES), names);
}

/// Limits all further calls to the policies that the account's root has given a role.
fn assume(tree: &Tree, account: &[Json], role: &str) {
    let name = format!("inferadb-staging-ci-{role}");
    let of_role = |kind| of_type(account, kind).filter(|it| it["values"]["role"] == name);
    let attached = of_role("aws_iam_role_policy_attachment").map(|attachment| {
        of_type(account, "aws_iam_policy")
            .find(|it| it["values"]["arn"] == attachment["values"]["policy_arn"])
            .unwrap()
    });
    let mut statements = Vec::new();
    for policy in of_role("aws_iam_role_policy").chain(attached) {
        let policy: Json =
            serde_json::from_str(policy["values"]["policy"].as_str().unwrap()).unwrap();
        statements.extend(policy["Statement"].as_array().unwrap().clone());
    }
    // The sandbox does not know which key encrypts an object.
    let keys = statements
        .iter_mut()
        .find(|it| it["Sid"] == "KeysOfStates")
        .unwrap();
    for key in of_type(account, "aws_kms_key") {
        assert!(
            keys["Resource"]
                .as_array()
                .unwrap()
                .contains(&key["values"]["arn"])
        );
    }
    keys["Resource"] = json!("*");
    tree.sandbox
        .set_policy(Some(json!({ "Statement": statements })));
}

/// Includes the calls whose errors a provider ignores.
fn denied(tree: &Tree) -> Vec<String> {
    let calls = tree.sandbox.ledger().calls();
    let lists = calls
        .iter()
        .filter_map(|call| call.detail["Denied"].as_array());
    lists
        .flatten()
        .map(|action| action.as_str().unwrap().to_owned())
        .collect()
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow, needs terraform, aws, terraform-provider-aws, machinery"]
async fn each_role_can_do_its_job_and_no_more() {
    let tree = Tree::with_aws(Kind::Terraform, Install::Mirror).await;
    tree.adopt("staging").await;
    let ci = json!({ "provider": "github", "tool": "terraform", "deploy": true });
    tree.configure("staging", &json!({ "ci": ci, "domain": "example.com" }));
    tree.apply(ACCOUNT, &[]).await.succeeds();
    tree.use_backend("staging", ACCOUNT).await;
    let account = tree.resources(ACCOUNT).await;

    assume(&tree, &account, "plan");
    tree.use_backend("staging", DRILL).await;
    tree.plan(ACCOUNT, &[NO_LOCK]).await.is_empty_plan();
    tree.plan(DRILL, &[NO_LOCK]).await.has_changes();
    assume(&tree, &account, "apply");
    tree.plan(ACCOUNT, &[NO_LOCK]).await.is_empty_plan();
    tree.apply(DRILL, &[]).await.succeeds();
    assert_eq!(denied(&tree), Vec::<String>::new());
    assume(&tree, &account, "plan");
    tree.plan(DRILL, &[NO_LOCK]).await.is_empty_plan();
    // The provider asks for the cluster's secrets, and plans without them if it is refused.
    let refused = denied(&tree);
    assert_eq!(
        refused.iter().map(String::as_str).collect::<BTreeSet<_>>(),
        BTreeSet::from(["secretsmanager:GetSecretValue"])
    );
    assume(&tree, &account, "apply");
    tree.destroy(DRILL, &[]).await.succeeds();
    assert_eq!(denied(&tree), refused);

    let own_policy = "-target=module.account.module.ci_roles[0].aws_iam_role_policy.apply";
    tree.destroy(ACCOUNT, &[own_policy]).await.fails();
    tree.run(
        ACCOUNT,
        &["state", "rm", "module.account.aws_iam_policy.boundary"],
    )
    .await;
    assume(&tree, &account, "plan");
    tree.apply(DRILL, &[NO_LOCK, "-target=module.region"])
        .await
        .fails();
    tree.plan(ACCOUNT, &["-lock=true"]).await.fails();
    let download = r#"data "aws_s3_object" "backup" {
      bucket = "inferadb-staging-nyc1-fdb-backup"
      key    = "data"
    }"#;
    tree.write("terraform/hostile/main.tf", download);
    tree.plan("hostile", &[]).await.fails();
    let denied = denied(&tree);
    for action in [
        "s3:GetObject",
        "s3:PutObject",
        "iam:DeleteRolePolicy",
        "ec2:CreateVpc",
    ] {
        assert!(denied.iter().any(|it| it == action), "{action}: {denied:?}");
    }
    tree.plan(ACCOUNT, &[NO_LOCK]).await.is_empty_plan();
}
