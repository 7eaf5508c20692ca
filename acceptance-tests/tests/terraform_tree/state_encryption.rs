//! The key `state_encryption`, with the generated backend and a resource that needs no provider.

use inferadb_environment::terraform::{FLUX_FILE, PROVIDERS_FILE, region_backend};
use serde_json::json;
use terraform_driver::Kind;
use terraform_driver::workspace::Install;

use crate::page::fenced_blocks;
use crate::tree::{Tree, read};

const ROOT: &str = "environments/trial/nyc1";

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs tofu, aws"]
async fn an_existing_state_is_encrypted_and_decrypted_again() {
    let mut tree = Tree::start(Kind::OpenTofu, Install::Nothing).await;
    tree.adopt("trial").await;
    let environment = tree.environment("trial");
    let backend = region_backend(&environment, &environment.regions()[0]).unwrap();
    let bucket = &backend.bucket;
    let create = format!(
        "boto3.client('s3').create_bucket(Bucket='{bucket}')
kms = boto3.client('kms')
kms.create_alias(AliasName='alias/{bucket}', TargetKeyId=kms.create_key()['KeyMetadata']['KeyId'])"
    );
    tree.boto3(&create).await;
    let print_state = format!(
        "print(boto3.resource('s3').Object('{bucket}', '{}').get()['Body'].read())",
        backend.key
    );
    let apply = async |tree: &Tree, is_encrypted: bool| {
        let path = format!("terraform/{ROOT}/main.tf");
        let generated = read(&path);
        let header = generated.lines().next().unwrap();
        tree.configure("trial", &json!({ "state_encryption": is_encrypted }));
        let main = "resource \"terraform_data\" \"this\" { input = \"planted-secret\" }\n";
        tree.write(&path, &format!("{header}\n{main}"));
        for file in [PROVIDERS_FILE, FLUX_FILE, "flux_override.tf"] {
            tree.write(&format!("terraform/{ROOT}/{file}"), header);
        }
        tree.use_backend("trial", ROOT).await;
        tree.run(ROOT, &["plan", "-out=plan"]).await.succeeds();
        tree.apply(ROOT, &["plan"]).await.succeeds();
        let state = tree.boto3(&print_state).await;
        assert_eq!(state.contains("planted-secret"), !is_encrypted, "{state}");
        let plan = std::fs::read(tree.path().join(format!("terraform/{ROOT}/plan"))).unwrap();
        assert_eq!(
            plan.starts_with(b"PK"),
            !is_encrypted,
            "a plain plan is a ZIP file"
        );
        tree.resources(ROOT).await
    };
    let resources = apply(&tree, false).await;
    assert_eq!(apply(&tree, true).await, resources);

    let blocks = fenced_blocks(&read("terraform/README.md"), "hcl");
    let decryption = blocks
        .iter()
        .find(|block| block.contains("fallback"))
        .unwrap();
    tree.set("TF_ENCRYPTION", decryption);
    tree.apply(ROOT, &[]).await.succeeds();
    tree.set("TF_ENCRYPTION", "");
    assert_eq!(apply(&tree, false).await, resources);
}
