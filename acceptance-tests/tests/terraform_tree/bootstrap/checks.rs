//! Each failed check says the next step, and nothing was created.

use clouds::{CloudRegion, ProviderType};
use insta::assert_snapshot;
use provider_requests::secrets::CreateSecret;
use terraform_driver::ask_provider;

use super::hosting::WRITE_TOKEN;
use super::laptop::Laptop;
use super::resolver::Resolver;

const TRIAL: &str = "flux inferadb bootstrap trial --yes";

/// Runs a script that ends with a command that must fail, and returns the error.
async fn refusal(laptop: &Laptop, script: &str) -> String {
    let before = laptop.sandbox.ledger().newest();
    let ended = laptop.run(script).await;
    assert!(matches!(ended.code, Some(2 | 3)), "{}", ended.output);
    assert_eq!(laptop.writes_after(before), Vec::<String>::new());
    assert!(!ended.output.contains("planted"), "{}", ended.output);
    let error = ended.output.split_once("error: ").unwrap().1.trim_end();
    // Only in the path: an image's tag can have the same version.
    let release = format!("/releases/{}/", sandbox::cli_config::VERSION);
    let error = error
        .replace(&laptop.host, "HOST")
        .replace(&release, "/releases/VERSION/")
        .replace(laptop.home().to_str().unwrap(), "~");
    format!("{error} [{}]", ended.code.unwrap())
}

async fn with_trial() -> Laptop {
    let laptop = Laptop::without_terraform().await;
    laptop.init("trial", "--region us-east-1").await;
    laptop
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs terraform, helm, aws, kustomize, gpg, unzip"]
async fn files_and_tools() {
    let laptop = with_trial().await;
    assert_snapshot!(refusal(&laptop, "flux inferadb bootstrap prod").await, @"unknown environment `prod`. Use one of: trial. [2]");
    assert_snapshot!(refusal(&laptop, "mkdir ~/empty; flux inferadb bootstrap staging --repo ~/empty").await, @"this repository has no environments. Run `flux inferadb init staging` to create one. [2]");
    assert_snapshot!(refusal(&laptop, "flux inferadb bootstrap trial lon1").await, @"trial has no cluster in `lon1`. Use nyc1, or add the region with `flux inferadb init trial --region`. [2]");
    assert_snapshot!(refusal(&laptop, &format!("INFERADB_PROVIDER=none {TRIAL}")).await, @"`none` is not a file. Correct or unset `INFERADB_PROVIDER`. [2]");
    assert_snapshot!(refusal(&laptop, &format!("TF_BIN=none {TRIAL}")).await, @"cannot find Terraform or OpenTofu. Install Terraform 1.11 or OpenTofu 1.12 or later, or set `TF_BIN` to the program's path. [2]");
    laptop.install("old-terraform", "echo Terraform v1.9.8");
    assert_snapshot!(refusal(&laptop, &format!("TF_BIN=old-terraform {TRIAL}")).await, @"Terraform 1.9.8 is too old. Install Terraform 1.11 or OpenTofu 1.12 or later, or set `TF_BIN` to the program's path. [2]");
    assert_snapshot!(refusal(&laptop, &format!("{TRIAL} --age-key-file none")).await, @"cannot read `none`: No such file or directory (os error 2). Correct `--age-key-file`. [2]");
    let lock = std::fs::File::create(laptop.path(".inferadb/trial/lock")).unwrap();
    lock.lock().unwrap();
    assert_snapshot!(refusal(&laptop, TRIAL).await, @"another command is working on trial. Wait until it has ended. [2]");
    drop(lock);
    laptop.install("helm", "echo v3.19.0+g3d8990f");
    assert_snapshot!(refusal(&laptop, TRIAL).await, @"Helm 3.19.0 is too old. Install Helm 4 with `brew install helm`, or see https://helm.sh/docs/intro/install/ [2]");
    laptop.install_provider("echo terraform-provider-inferadb 0.0.1; exit");
    assert_snapshot!(refusal(&laptop, TRIAL).await, @r"
    2 prerequisites are missing:
    - `~/.local/share/inferadb/releases/VERSION/terraform-provider-inferadb` has another version than this plugin. Install both as https://github.com/inferadb/deploy/blob/main/docs/deploy/install.md describes.
    - Helm 3.19.0 is too old. Install Helm 4 with `brew install helm`, or see https://helm.sh/docs/intro/install/

    Nothing was changed. [2]
    ");
    laptop.replace("environments/trial.yaml", "127.0.0.0/8", "203.0.113.0/24");
    assert_snapshot!(refusal(&laptop, TRIAL).await, @"`environments/trial.applied/nyc1.yaml` does not match `environments/trial.yaml`. Run `flux inferadb init trial`, and commit the result. [2]");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs terraform, helm, aws, kustomize, gpg, unzip"]
async fn credentials_account_and_quota() {
    let laptop = with_trial().await;
    assert_snapshot!(refusal(&laptop, &format!("unset AWS_ACCESS_KEY_ID; {TRIAL}")).await, @r"
    the provider failed: No credentials for AWS
    The provider found no credentials in:
    - the environment (AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY): environment variable not set
    - the profile that AWS_PROFILE selects, or the default profile, in ~/.aws/config and ~/.aws/credentials: no credentials found
    - the web identity token: $AWS_WEB_IDENTITY_TOKEN_FILE was not set
    - the container's credentials endpoint: ECS provider not configured
    - the instance metadata service: IMDS disabled by AWS_EC2_METADATA_DISABLED env var set to `true`
    Add credentials to one of these places, or check the cloud's block in the provider configuration. [2]
    ");
    assert_snapshot!(refusal(&laptop, &format!("AWS_ACCESS_KEY_ID=AKIAUNKNOWN {TRIAL}")).await, @r"
    the provider failed: Cannot connect to `aws/us-east-1`
    `sts:GetCallerIdentity` for the credentials was denied: InvalidClientTokenId: The security token included in the request is invalid.
    AWS does not recognize these credentials: they were deleted or deactivated, belong to another partition, or the account has not enabled this region. Use other credentials, or enable the region. [2]
    ");
    let denial = laptop.sandbox.deny("ec2", "DescribeVpcs");
    assert_snapshot!(refusal(&laptop, TRIAL).await, @r"
    the provider failed: Cannot read the account
    `ec2:DescribeVpcs` for the networks was denied: UnauthorizedOperation: You are not authorized to perform this operation. User: arn:aws:iam::123456789012:user/sandbox is not authorized to perform: ec2:DescribeVpcs because no identity-based policy allows the ec2:DescribeVpcs action
    Allow the denied action for these credentials, or use other credentials. [2]
    ");
    laptop.sandbox.ledger().withdraw(denial);
    laptop.sandbox.set_instance_quota(Some(2));
    assert_snapshot!(refusal(&laptop, TRIAL).await, @r#"
    the account's limits are too low:
    - aws/us-east-1: "Running On-Demand Standard (A, C, D, H, I, M, R, T, Z) instances" is 4, but must be 10: 0 in use, 6 new, 4 for a spare node
    Change the nodes in the environment's file or request more at https://console.aws.amazon.com/servicequotas [2]
    "#);
    laptop.init("trial", "--force --account 999999999999").await;
    assert_snapshot!(refusal(&laptop, TRIAL).await, @"your credentials are for the AWS account 123456789012, but trial is in 999999999999. Select other credentials with `AWS_PROFILE`, or correct `account` in `environments/trial.yaml`. [2]");
    assert_snapshot!(refusal(&laptop, "flux inferadb destroy trial --confirm trial").await, @"your credentials are for the AWS account 123456789012, but trial is in 999999999999. Select other credentials with `AWS_PROFILE`, or correct `account` in `environments/trial.yaml`. [2]");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs terraform, helm, aws, kustomize, gpg, unzip"]
async fn git_and_images() {
    let laptop = with_trial().await;
    assert_snapshot!(refusal(&laptop, &format!("GIT_PASSWORD= {TRIAL}")).await, @"Flux needs a token to read http://HOST/deploy.git. Set `GIT_PASSWORD` to a read-only token. [2]");
    assert_snapshot!(refusal(&laptop, &format!("GIT_PASSWORD=planted-wrong {TRIAL}")).await, @"the token cannot read http://HOST/deploy.git. Set `GIT_PASSWORD` to a token that can, or correct `git_url` in the environment's file. For a deploy token of GitLab, also set `GIT_USERNAME`. [2]");
    assert_snapshot!(refusal(&laptop, &format!("GIT_PASSWORD={WRITE_TOKEN} {TRIAL}")).await, @r#"the token can push to http://HOST/deploy.git, so one cluster could change all others. Use a token that can only read, such as a fine-grained one with "Contents: read-only" on GitHub. [2]"#);
    laptop
        .run("flux inferadb init trial --image-tag control=v2")
        .await
        .succeeds();
    assert_snapshot!(refusal(&laptop, TRIAL).await, @"`environments/trial.applied/nyc1.yaml` and 2 other files differ from `main`, which Flux reads. Commit and push your changes to `main`, or run `git pull`. [2]");
    assert_snapshot!(refusal(&laptop, &format!("git commit -qam Change; touch flux/new.yaml; {TRIAL}")).await, @"`environments/trial.applied/nyc1.yaml` and 3 other files differ from `main`, which Flux reads. Commit and push your changes to `main`, or run `git pull`. [2]");
    laptop.push().await;
    assert_snapshot!(refusal(&laptop, TRIAL).await, @"the image HOST/example/control:v2 does not exist or is not public. Push the image as https://github.com/inferadb/deploy/blob/main/docs/deploy/images.md describes, or run `flux inferadb init trial --image-tag control=TAG`. [2]");
    laptop
        .run(&format!(
            "flux inferadb init trial --force --image-repository {}/private",
            laptop.host
        ))
        .await
        .succeeds();
    // `init` holds this change back, and `bootstrap` writes it once it finds no cluster.
    assert!(refusal(&laptop, TRIAL).await.contains("differ from `main`"));
    laptop.push().await;
    assert_snapshot!(refusal(&laptop, TRIAL).await, @"the image HOST/private/engine:v1.0.0 does not exist or is not public. Push the image as https://github.com/inferadb/deploy/blob/main/docs/deploy/images.md describes, or run `flux inferadb init trial --image-tag engine=TAG`. [2]");
    let colleague = format!(
        "(git clone -q {} ~/second; cd ~/second; git commit -q --allow-empty -m Other; git push \
         -q)",
        laptop.git_url()
    );
    assert_snapshot!(refusal(&laptop, &format!("{colleague}; {TRIAL}")).await, @"`main` has commits that this checkout lacks. Run `git pull`. [2]");
    laptop
        .run("flux inferadb init trial --git-url http://127.0.0.1:1/deploy.git")
        .await
        .succeeds();
    assert_snapshot!(refusal(&laptop, TRIAL).await, @"cannot reach http://127.0.0.1:1/deploy.git/info/refs?service=git-upload-pack: Connection refused (os error 111). Check the network and `HTTPS_PROXY`. [3]");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs terraform, helm, aws, kustomize, gpg, unzip"]
async fn secrets() {
    let laptop = Laptop::without_terraform().await;
    let resolver = Resolver::start();
    laptop
        .init("staging", "--region us-east-1 --domain staging.example.com")
        .await;
    laptop.init("staging", "--region us-west-2 --drill").await;
    let staging = format!(
        "flux inferadb bootstrap staging --yes --push --resolver {}",
        resolver.address
    );
    assert_snapshot!(refusal(&laptop, &staging).await, @"the new secrets need values: `inferadb/staging/control`, `inferadb/staging/tailscale-router`, `inferadb/staging/tailscale`. Set `INFERADB_SECRET_CONTROL_SMTP_HOST`, `INFERADB_SECRET_CONTROL_SMTP_USERNAME`, `INFERADB_SECRET_CONTROL_SMTP_PASSWORD`, `INFERADB_SECRET_TAILSCALE_ROUTER_CLIENT_SECRET`, `INFERADB_SECRET_TAILSCALE_CLIENT_ID`, `INFERADB_SECRET_TAILSCALE_CLIENT_SECRET`, or run the command in a terminal. [2]");
    assert_snapshot!(refusal(&laptop, "flux inferadb bootstrap staging sfo1").await, @"sfo1 only exists during a drill. Run `flux inferadb drill staging`. [2]");
    let location = CloudRegion::named(ProviderType::Aws, "us-east-1").unwrap();
    let request = CreateSecret {
        regions: Vec::new(),
        name: "inferadb/staging/control".to_owned(),
        value: r#"{"private_key": "planted"}"#.to_owned().into(),
    };
    assert!(
        ask_provider(laptop.provider(), location, request)
            .await
            .unwrap()
    );
    assert_snapshot!(refusal(&laptop, &staging).await, @"the secret `inferadb/staging/control` has no `master_key`. Add the property to the store. This command never changes an existing secret. [2]");
}
