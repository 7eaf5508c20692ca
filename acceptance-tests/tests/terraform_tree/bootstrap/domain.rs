//! Staging: with a domain, a second region for secrets, and buckets with data.

use serde_json::Value as Json;
use terraform_driver::Kind;

use super::laptop::Laptop;
use super::resolver::Resolver;

/// Flux' part is the same as in the trial.
async fn create_and_destroy_staging(kind: Kind, cloud: &str, region: &str) {
    let mut laptop = Laptop::start(kind).await;
    let resolver = Resolver::start();
    laptop.provide_secrets();
    let mut options = format!(
        "--domain staging.example.com --admin-cidrs 127.0.0.0/8 --home aws --cloud {cloud} \
         --region {region} --region-name nyc1 {}",
        laptop.network("nyc1", 0)
    );
    if cloud == "gcp" {
        laptop.add_provider("google").await;
        options += " --gcp-project inferadb-sandbox";
    } else if cloud == "digitalocean" {
        laptop.variables.insert(
            "TF_VAR_digitalocean_controller_token".to_owned(),
            "dop_v1_planted".to_owned(),
        );
    }
    laptop.init("staging", &options).await;
    laptop
        .init(
            "staging",
            "--cloud aws --region us-west-2 --drill --with tailscale",
        )
        .await;
    let mut session = laptop.spawn(&format!(
        "flux inferadb bootstrap staging --push --yes --until infrastructure --resolver {}",
        resolver.address
    ));
    session
        .wait_for("staging.example.com is not delegated")
        .await;
    assert!(
        session.output().contains(" of staging-nyc1"),
        "the cluster has waited for the delegation"
    );
    let output = session.output();
    let servers = output
        .split_once("NS records of staging.example.com to: ")
        .unwrap()
        .1
        .lines()
        .next()
        .unwrap();
    resolver.delegate(&servers.split(' ').collect::<Vec<_>>());
    assert!(!session.finish().await.succeeds().contains("planted"));
    let control = laptop.secret("us-east-1", "staging/control").await;
    assert!(control.contains("planted-CONTROL_SMTP_PASSWORD"));
    assert!(
        laptop.secret("us-west-2", "staging/control").await == control,
        "the region of the drill has no copy"
    );

    // The bucket of these settings gets a backup below, so Terraform must have created it.
    let settings: Json =
        serde_saphyr::from_str(&laptop.read("flux/clusters/staging-nyc1/cluster-settings.yaml"))
            .unwrap();
    let generated = &settings["data"];
    assert_eq!(generated["ACCOUNT_ID"], "123456789012");
    assert_eq!(generated["DNS_ZONE"], "staging.example.com");
    assert_eq!(generated["PROVIDER_TYPE"], cloud);
    laptop
        .run("flux inferadb kubeconfig staging nyc1")
        .await
        .succeeds();

    let python = sandbox::python::interpreter().await.unwrap();
    let backup = format!(
        "import boto3; boto3.client('s3').put_object(Bucket='{}', Key='backup', Body=b'x')",
        generated["FDB_BACKUP_BUCKET"].as_str().unwrap()
    );
    laptop
        .run(&format!("{} -c \"{backup}\"", python.display()))
        .await
        .succeeds();
    let output = laptop
        .run("flux inferadb destroy staging --confirm staging")
        .await
        .succeeds();
    assert!(output.contains("--delete-backups"), "{output}");
    let read = backup
        .replace("put_object", "get_object")
        .replace(", Body=b'x'", "");
    laptop
        .run(&format!("{} -c \"{read}\"", python.display()))
        .await
        .succeeds();
    let output = laptop
        .run("flux inferadb destroy staging --confirm staging --delete-backups")
        .await
        .succeeds();
    let mut objects = laptop.sandbox.inventory().await.unwrap();
    // DigitalOcean keeps the names of the user's tags, because other objects may use them.
    objects.retain(|object| object.name != "project:inferadb");
    let is_listed = |object: &sandbox::Object| {
        !object.name.is_empty() && output.contains(object.name.trim_end_matches('.'))
    };
    assert!(objects.iter().all(is_listed), "{output}\n{objects:#?}");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow, needs terraform, aws, terraform-provider-aws, helm, machinery, kustomize, gpg, unzip"]
async fn staging_waits_for_its_delegation() {
    create_and_destroy_staging(Kind::Terraform, "aws", "us-east-1").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow, needs terraform, aws, terraform-provider-aws, helm, machinery, kustomize, gpg, unzip"]
async fn staging_on_digitalocean() {
    create_and_destroy_staging(Kind::Terraform, "digitalocean", "nyc1").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow, needs terraform, aws, terraform-provider-aws, gcp, terraform-provider-google, helm, machinery, kustomize, gpg, unzip"]
async fn staging_on_google() {
    create_and_destroy_staging(Kind::Terraform, "gcp", "us-east4").await;
}
