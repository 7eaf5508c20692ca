//! `terraform/accounts`.

use acceptance_tests::terraform::Kind;
use acceptance_tests::terraform::workspace::Install;

use crate::fixtures;
use crate::page::commands;
use crate::tree::{Tree, directories, files, read};

const ACCOUNT: &str = "accounts/staging";
const OTHER_ACCOUNT: &str = "accounts/production";

/// An error after the bucket's creation taints it, and `prevent_destroy` refuses to replace it. The README has the remedy.
async fn fail_and_recover(tree: &Tree) {
    let denial = tree.sandbox.deny("s3", "GetBucketAcl");
    // The other resources would only add waiting.
    tree.apply(ACCOUNT, &["-target=module.state_backend.aws_s3_bucket.this"]).await.fails().says(&["AccessDenied"]);
    tree.sandbox.ledger().withdraw(denial);
    tree.plan(ACCOUNT, &[]).await.fails().says(&["cannot be destroyed", "aws_s3_bucket.this"]);

    let documented = commands(&read("terraform/accounts/README.md"));
    let untaint = documented.iter().find(|command| command.starts_with("terraform untaint ")).expect("the README has no remedy");
    tree.run(ACCOUNT, &untaint.split(' ').skip(1).collect::<Vec<_>>()).await.succeeds();
}

/// Without their key, no states could be read.
async fn assert_protected(tree: &Tree) {
    tree.destroy(ACCOUNT, &[]).await.fails().says(&["prevent_destroy", "cannot be destroyed"]);
    for kept in [
        "module.state_backend.aws_kms_key.this",
        "module.state_backend.aws_s3_bucket.this",
        "module.zone[0].aws_route53_zone.this",
    ] {
        tree.destroy(ACCOUNT, &[&format!("-target={kept}")]).await.fails().says(&["prevent_destroy", kept]);
    }
}

async fn assert_refuses_another_environment(tree: &Tree) {
    tree.get(OTHER_ACCOUNT).await;
    let bucket = "-var=state_bucket=inferadb-other-states";
    tree.plan(OTHER_ACCOUNT, &[bucket]).await.fails().says(&["already has another environment", "shared_account"]);
    tree.plan(OTHER_ACCOUNT, &[bucket, "-var=shared_account=true", "-var=zone=example.org"]).await.has_changes();
}

async fn create_protect_and_destroy(kind: Kind) {
    let tree = Tree::with_aws(kind, Install::Nothing).await;
    let values = "state_bucket = \"inferadb-test-states\"\nzone = \"example.com\"\nactivate_cost_tag = true\n\
        delegations = { \"dev.example.com\" = [\"ns-1.awsdns-00.com\"] }\n";
    std::fs::write(tree.path().join("terraform").join(ACCOUNT).join(fixtures::FILE), values).unwrap();
    tree.use_cost_tag().await;
    tree.get(ACCOUNT).await;
    fail_and_recover(&tree).await;
    tree.apply(ACCOUNT, &[]).await.succeeds();
    assert_eq!(tree.cost_tag_status().await, "Active");
    assert_refuses_another_environment(&tree).await;
    assert_protected(&tree).await;
    tree.plan(ACCOUNT, &[]).await.is_empty_plan();
    tree.allow_destroy();
    tree.destroy(ACCOUNT, &[]).await.succeeds();
    tree.assert_empty().await;
}

#[test]
fn accounts_only_differ_in_their_values() {
    for account in directories("terraform/accounts") {
        let (directory, first) = (format!("terraform/accounts/{account}"), format!("terraform/{ACCOUNT}"));
        assert_eq!(files(&directory), files(&first));
        for file in files(&directory).iter().filter(|file| !file.ends_with(".tfvars")) {
            assert_eq!(read(&format!("{directory}/{file}")), read(&format!("{first}/{file}")), "{directory}/{file}");
        }
    }
}

mod with_hashicorp_aws {
    use super::*;

    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "needs Terraform, Python and hashicorp/aws"]
    async fn terraform() {
        create_protect_and_destroy(Kind::Terraform).await;
    }

    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "needs OpenTofu, Python and hashicorp/aws"]
    async fn opentofu() {
        create_protect_and_destroy(Kind::OpenTofu).await;
    }
}
