//! `terraform/accounts`.

use regex::Regex;
use serde_json::{Value as Json, json};
use terraform_driver::Kind;
use terraform_driver::workspace::Install;

use crate::page::commands;
use crate::tree::{Tree, directories, read};

const ACCOUNT: &str = "accounts/staging";
const OTHER_ACCOUNT: &str = "accounts/production";

/// An error after the bucket's creation taints it, and `prevent_destroy` refuses to replace it. The
/// README has the remedy.
async fn fail_and_recover(tree: &Tree) {
    let denial = tree.sandbox.deny("s3", "GetBucketAcl");
    // The other resources would only add waiting.
    tree.apply(
        ACCOUNT,
        &["-target=module.account.module.state_backend[\"us-east-1\"].aws_s3_bucket.this"],
    )
    .await
    .fails()
    .says(&["AccessDenied"]);
    tree.sandbox.ledger().withdraw(denial);
    tree.plan(ACCOUNT, &[])
        .await
        .fails()
        .says(&["cannot be destroyed", "aws_s3_bucket.this"]);

    let documented = commands(&read("terraform/accounts/README.md"));
    let untaint = documented
        .iter()
        .find(|command| command.starts_with("terraform untaint "))
        .expect("the README has no remedy")
        .replace('\'', "");
    tree.run(ACCOUNT, &untaint.split(' ').skip(1).collect::<Vec<_>>())
        .await
        .succeeds();
}

/// Without their key, no states could be read.
async fn assert_protected(tree: &Tree) {
    tree.destroy(ACCOUNT, &[])
        .await
        .fails()
        .says(&["prevent_destroy", "cannot be destroyed"]);
    for kept in [
        "module.account.module.state_backend[\"us-east-1\"].aws_kms_key.this",
        "module.account.module.state_backend[\"us-east-1\"].aws_s3_bucket.this",
        "module.account.module.zone[0].aws_route53_zone.this",
    ] {
        tree.destroy(ACCOUNT, &[&format!("-target={kept}")])
            .await
            .fails()
            .says(&["prevent_destroy", kept]);
    }
}

async fn assert_refuses_another_environment(tree: &Tree) {
    tree.adopt("production").await;
    tree.plan(OTHER_ACCOUNT, &[]).await.fails().says(&[
        "already has another environment",
        "the IAM role inferadb-",
        "shared_account",
    ]);
    tree.configure("production", &json!({ "shared_account": true }));
    tree.plan(OTHER_ACCOUNT, &[]).await.has_changes();
}

/// Its last state may be all that is left of a region.
async fn assert_keeps_the_bucket_of_a_removed_region(tree: &Tree) {
    tree.configure(
        "staging",
        &json!({ "regions.sfo1": null, "state_regions": ["us-east-1"] }),
    );
    tree.plan(ACCOUNT, &[])
        .await
        .fails()
        .says(&["cannot be destroyed", "us-west-2"]);
    tree.configure(
        "staging",
        &json!({ "state_regions": ["us-east-1", "us-west-2"] }),
    );
    tree.plan(ACCOUNT, &[]).await.is_empty_plan();
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs terraform, aws, terraform-provider-aws"]
async fn create_protect_and_destroy() {
    let tree = Tree::with_aws(Kind::Terraform, Install::Nothing).await;
    let values = json!({
        "domain": "example.com",
        "activate_cost_tag": true,
        "delegations": { "dev.example.com": ["ns-1.awsdns-00.com"] },
    });
    tree.adopt("staging").await;
    tree.configure("staging", &values);
    tree.use_cost_tag().await;
    fail_and_recover(&tree).await;
    tree.apply(ACCOUNT, &[]).await.succeeds();
    assert_eq!(tree.cost_tag_status().await, "Active");
    assert_eq!(tree.count("budget").await, 1);
    assert_refuses_another_environment(&tree).await;
    assert_protected(&tree).await;
    tree.plan(ACCOUNT, &[]).await.is_empty_plan();
    assert_keeps_the_bucket_of_a_removed_region(&tree).await;
    tree.allow_destroy();
    tree.destroy(ACCOUNT, &[]).await.succeeds();
    tree.assert_empty().await;
}

/// A role can only use what both its policy and its boundary allow.
#[test]
fn the_boundary_allows_the_actions_of_every_role() {
    let boundary: Json = serde_json::from_str(&read(
        "terraform/modules/account/permissions-boundary.json.tftpl",
    ))
    .unwrap();
    let has = |effect: &str, action: &str| {
        let statements = boundary["Statement"].as_array().unwrap().iter();
        let mut statements = statements.filter(|it| {
            it["Effect"] == effect && (effect == "Allow" || it["Sid"] == "NoUserData")
        });
        statements.any(|statement| {
            let mut patterns = statement["Action"]
                .as_array()
                .unwrap()
                .iter()
                .map(|pattern| pattern.as_str().unwrap());
            patterns.any(|pattern| {
                pattern
                    .strip_suffix('*')
                    .map_or(pattern == action, |start| action.starts_with(start))
            })
        })
    };
    let modules = directories("terraform/modules")
        .into_iter()
        // CI's roles have no boundary, and the other policies are those of buckets and topics.
        .filter(|module| {
            !["ci-roles", "fdb-backup-replica", "issuer-alerts"].contains(&module.as_str())
        })
        .map(|module| format!("terraform/modules/{module}/main.tf"));
    let provider = [
        "integration/control-plane-policy.json",
        "integration/worker-policy.json",
        "backup/replication/role.rs",
    ];
    let actions = Regex::new(r#"\bAction"? *[:=] *(\[[^\]]*\]|"[^"]*")"#).unwrap();
    let mut checked = 0;
    for file in modules.chain(provider.map(|file| format!("provider/clouds-aws/src/{file}"))) {
        let text = read(&file);
        for list in actions.captures_iter(&text) {
            for action in list[1]
                .split('"')
                .filter(|text| text.contains(':') && !text.contains([' ', '*']))
            {
                // The others are in trust policies, and in the policy of a queue.
                if !action.starts_with("sts:") && action != "sqs:SendMessage" {
                    assert!(
                        has("Allow", action) && !has("Deny", action),
                        "{file}: {action}"
                    );
                    checked += 1;
                }
            }
        }
    }
    assert!(checked > 80, "{checked}");
}
