//! Each failed check says the next step, and nothing was created.

use insta::assert_snapshot;

use super::domain::Resolver;
use super::fork::Fork;
use super::hosting::WRITE_TOKEN;

const TRIAL: &str = "flux inferadb bootstrap trial --yes";

/// Runs a script that ends with a command that must fail, and returns the error.
async fn refusal(fork: &Fork, script: &str) -> String {
    let before = fork.sandbox.ledger().newest();
    let ended = fork.run(script).await;
    assert!(matches!(ended.code, Some(2 | 3)), "{}", ended.output);
    assert_eq!(fork.writes_after(before), Vec::<String>::new());
    assert!(!ended.output.contains("planted"), "{}", ended.output);
    let error = ended.output.split_once("error: ").unwrap().1.trim_end();
    let error = error.replace(&fork.host, "HOST").replace(fork.home().to_str().unwrap(), "~");
    format!("{error} [{}]", ended.code.unwrap())
}

async fn with_trial() -> Fork {
    let fork = Fork::without_terraform().await;
    fork.init("trial", "").await;
    fork
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Terraform, Helm and Python"]
async fn files_and_tools() {
    let fork = with_trial().await;
    assert_snapshot!(refusal(&fork, "flux inferadb bootstrap prod").await, @"");
    assert_snapshot!(refusal(&fork, "flux inferadb bootstrap staging").await, @"");
    assert_snapshot!(refusal(&fork, "flux inferadb bootstrap trial lon1").await, @"");
    assert_snapshot!(refusal(&fork, &format!("INFERADB_PROVIDER= PATH=~/none:/usr/bin:/bin; rm -f ~/none; mkdir ~/none; cp {} ~/none/; flux-inferadb bootstrap trial", test_support::built("flux-inferadb").display())).await, @"");
    assert_snapshot!(refusal(&fork, &format!("TF_BIN=none {TRIAL}")).await, @"");
    fork.install("old-terraform", "echo Terraform v1.9.8");
    assert_snapshot!(refusal(&fork, &format!("TF_BIN=old-terraform {TRIAL}")).await, @"");
    assert_snapshot!(refusal(&fork, &format!("SOPS_AGE_KEY_FILE=none {TRIAL}")).await, @"");
    let lock = std::fs::File::create(fork.path(".inferadb/trial/lock")).unwrap();
    lock.lock().unwrap();
    assert_snapshot!(refusal(&fork, TRIAL).await, @"");
    drop(lock);
    fork.install("helm", "echo v3.19.0+g3d8990f");
    assert_snapshot!(refusal(&fork, TRIAL).await, @"");
    fork.install_provider("echo terraform-provider-inferadb 0.0.1; exit");
    assert_snapshot!(refusal(&fork, TRIAL).await, @"");
    fork.replace("environments/trial.yaml", "127.0.0.0/8", "203.0.113.0/24");
    assert_snapshot!(refusal(&fork, TRIAL).await, @"");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Terraform, Helm and Python"]
async fn credentials_account_and_quota() {
    let fork = with_trial().await;
    assert_snapshot!(refusal(&fork, &format!("unset AWS_ACCESS_KEY_ID; {TRIAL}")).await, @"");
    assert_snapshot!(refusal(&fork, &format!("AWS_ACCESS_KEY_ID=AKIAUNKNOWN {TRIAL}")).await, @"");
    let denial = fork.sandbox.deny("secretsmanager", "GetSecretValue");
    assert_snapshot!(refusal(&fork, TRIAL).await, @"");
    fork.sandbox.ledger().withdraw(denial);
    fork.sandbox.set_instance_quota(Some(2));
    assert_snapshot!(refusal(&fork, TRIAL).await, @"");
    fork.init("trial", "--account 999999999999").await;
    assert_snapshot!(refusal(&fork, TRIAL).await, @"");
    assert_snapshot!(refusal(&fork, "flux inferadb destroy trial --confirm trial").await, @"");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Terraform, Helm and Python"]
async fn git_and_images() {
    let fork = with_trial().await;
    assert_snapshot!(refusal(&fork, &format!("GIT_PASSWORD= {TRIAL}")).await, @"");
    assert_snapshot!(refusal(&fork, &format!("GIT_PASSWORD=planted-wrong {TRIAL}")).await, @"");
    assert_snapshot!(refusal(&fork, &format!("GIT_PASSWORD={WRITE_TOKEN} {TRIAL}")).await, @"");
    fork.run("flux inferadb init trial --image-tag control=v2").await.succeeds();
    assert_snapshot!(refusal(&fork, TRIAL).await, @"");
    assert_snapshot!(refusal(&fork, &format!("git commit -qam Change; touch flux/new.yaml; {TRIAL}")).await, @"");
    fork.push().await;
    assert_snapshot!(refusal(&fork, TRIAL).await, @"");
    fork.run(&format!("flux inferadb init trial --image-repository {}/private", fork.host)).await.succeeds();
    fork.push().await;
    assert_snapshot!(refusal(&fork, TRIAL).await, @"");
    let colleague =
        format!("(git clone -q {} ~/second; cd ~/second; git commit -q --allow-empty -m Other; git push -q)", fork.git_url());
    assert_snapshot!(refusal(&fork, &format!("{colleague}; {TRIAL}")).await, @"");
    fork.run("flux inferadb init trial --git-url http://127.0.0.1:1/deploy.git").await.succeeds();
    assert_snapshot!(refusal(&fork, TRIAL).await, @"");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Terraform, Helm and Python"]
async fn delegation_and_secrets() {
    let (fork, resolver) = (Fork::without_terraform().await, Resolver::start());
    fork.init("staging", "--domain staging.example.com").await;
    let staging = format!("flux inferadb bootstrap staging --yes --resolver {}", resolver.address);
    assert_snapshot!(refusal(&fork, &staging).await, @"");
    assert_snapshot!(refusal(&fork, "flux inferadb bootstrap staging sfo1").await, @"");
    let store =
        "echo '{\"private_key\": \"planted\"}' | $INFERADB_PROVIDER secrets aws/us-east-1 create inferadb/staging/control";
    fork.run(store).await.succeeds();
    assert_snapshot!(refusal(&fork, &staging).await, @"");

    let python = sandbox::python::interpreter().await.unwrap();
    let zone = "import boto3; boto3.client('route53').create_hosted_zone(Name='staging.example.com', CallerReference='1')";
    fork.run(&format!("{} -c \"{zone}\"", python.display())).await.succeeds();
    assert_snapshot!(refusal(&fork, &staging).await, @"");
    resolver.delegate(&["ns1.registrar.example"]);
    assert_snapshot!(refusal(&fork, &staging).await, @"");
}
