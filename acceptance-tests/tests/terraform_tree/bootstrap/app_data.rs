//! The secrets, volumes and backups of the user's apps, on each home.

use std::collections::BTreeSet;
use std::os::unix::fs::symlink;

use sandbox::gcp::PROJECT;
use serde_json::json;
use terraform_driver::Kind;
use test_support::program;

use super::digitalocean::{KEY_FILE, assert_fails};
use super::laptop::Laptop;

const BOOTSTRAP: &str = "flux inferadb bootstrap trial --push --yes --until";
const DESTROY: &str = "flux inferadb destroy trial --confirm trial";
const CLUSTER_ID: &str = "trial-nyc1-trial-nyc1";
/// Each claim has its namespace as the name of its volume.
const CLAIMS: [&str; 2] = ["shop", "monitoring"];

/// Writes a trial with the apps `shop`, which has a database and a secret, and `blog`.
async fn init(laptop: &Laptop, home: &str) {
    let create = "flux inferadb create app --image nginx:1.29 --port 80";
    let script = format!(
        "flux inferadb init trial --components --allowed-client-cidrs 127.0.0.0/8 \
           --admin-cidrs 127.0.0.0/8 {} {home} &&
         {create} shop --host shop.example.com --postgres --secret SECRET_KEY &&
         {create} blog --host blog.example.com",
        laptop.network("nyc1", 0)
    );
    laptop.run(&script).await.succeeds();
}

async fn on_digitalocean() -> Laptop {
    let laptop = Laptop::on_digitalocean(Kind::Terraform).await;
    let people = [
        laptop.new_age_key(KEY_FILE).await,
        laptop.new_age_key("~/leaving.txt").await,
    ];
    let home = format!(
        "--cloud digitalocean --secret-recipients {}",
        people.join(",")
    );
    init(&laptop, &home).await;
    laptop
}

async fn can_read(laptop: &Laptop, key: &str, file: &str) -> bool {
    let read = format!("XDG_CONFIG_HOME=~/none SOPS_AGE_KEY_FILE=~/{key}.txt sops -d {file}");
    laptop.run(&read).await.code == Some(0)
}

/// Saves the keys with which Flux decrypts the apps' folders.
async fn save_keys_of_apps(laptop: &Laptop) {
    let script = r#"set -e -o pipefail; git pull -q; for app in shop blog; do
        sops -d --extract '["data"]["key"]' secrets/trial/key-$app.yaml | base64 -d >~/$app.txt
    done"#;
    laptop.run(script).await.succeeds();
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs terraform, aws, kustomize, helm, gpg, unzip, age, sops"]
async fn each_app_has_its_own_key_and_no_file_blocks_a_removal() {
    let laptop = on_digitalocean().await;
    let bootstrap = format!("{BOOTSTRAP} secrets");
    assert_fails(&laptop, &bootstrap, "INFERADB_SECRET_SHOP_SECRET_KEY").await;
    laptop.push().await;
    let set = "echo planted-value | flux inferadb secrets set trial shop SECRET_KEY";
    let script = format!("{set} && {bootstrap}");
    let output = laptop.run(&script).await.succeeds();
    assert!(output.contains("with its first deployment"), "{output}");
    save_keys_of_apps(&laptop).await;
    let env = "secrets/trial.apps/shop/env.yaml";
    assert!(can_read(&laptop, "shop", env).await && !can_read(&laptop, "blog", env).await);
    assert!(!can_read(&laptop, "shop", "secrets/trial/key-blog.yaml").await);

    // A developer encrypts a binary file, and one that no person can read.
    let keystore = "secrets/trial.apps/shop/keystore.yaml";
    let secret = |name: &str| {
        let metadata = json!({ "name": name, "namespace": "shop" });
        json!({ "apiVersion": "v1", "kind": "Secret", "metadata": metadata, "data": { "a": "/u3+7Q==" } })
    };
    let encrypt = |object, recipients: &str, file: &str| {
        format!(
            "echo '{object}' | sops encrypt --encrypted-regex '^(data|stringData)$' \
             --age {recipients} --filename-override a.yaml >{file}"
        )
    };
    let recipients = format!("$(grep -o 'age1[a-z0-9]*' {env} | paste -sd ,)");
    let foreign = "secrets/trial.apps/blog/foreign.yaml";
    for script in [
        encrypt(secret("keystore"), &recipients, keystore),
        encrypt(secret("foreign"), "$(age-keygen -y ~/blog.txt)", foreign),
        "cp secrets/trial.apps/shop/keystore.yaml ~/late.yaml".to_owned(),
        format!("flux inferadb init trial --secret-recipients $(age-keygen -y {KEY_FILE})"),
    ] {
        laptop.run(&script).await.succeeds();
    }
    laptop.push().await;
    let output = laptop.run(&bootstrap).await.succeeds();
    assert!(output.contains("It keeps its recipients"), "{output}");
    // That person could read the earlier keys of the apps.
    assert!(!can_read(&laptop, "shop", env).await);
    save_keys_of_apps(&laptop).await;
    for file in [env, keystore] {
        assert!(can_read(&laptop, "shop", file).await, "{file}");
        assert!(!can_read(&laptop, "leaving", file).await, "{file}");
    }
    let text = laptop.run(&format!("sops -d {keystore}")).await.succeeds();
    assert!(text.contains("/u3+7Q=="), "{text}");

    symlink(program("age"), laptop.home().join("bin/age")).unwrap();
    let export = format!(
        "git rm -q {foreign} && git commit -qm Remove && git push -q &&
         flux inferadb secrets export trial --recipient $(age-keygen -y {KEY_FILE}) --file ~/export.age"
    );
    let output = laptop.run(&export).await.succeeds();
    assert!(output.contains("apps/shop/env"), "{output}");

    // A pull request from before the removal, and one with another kind.
    let binding = json!({ "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRoleBinding", "metadata": { "name": "a" } });
    laptop.write("secrets/trial/admin.yaml", &binding.to_string());
    let validate = format!("cp ~/late.yaml {keystore}; flux inferadb validate");
    let ended = laptop.run(&validate).await;
    for message in ["not encrypted for exactly the people", "only for Secrets"] {
        let is_found = ended.code != Some(0) && ended.output.contains(message);
        assert!(is_found, "{message}: {}", ended.output);
    }
}

/// Creates the region, and destroys it twice. `add_data` adds the volumes of [`CLAIMS`] as a CSI driver
/// does, and a backup to a bucket.
/// `list` returns the names of all volumes and buckets. `kept` is the number of volumes that stay.
async fn assert_data_outlives_the_region(
    laptop: &Laptop,
    kept: usize,
    add_data: impl AsyncFnOnce(&str),
    list: impl AsyncFn(&str) -> BTreeSet<String>,
) {
    let bootstrap = format!("INFERADB_SECRET_SHOP_SECRET_KEY=a {BOOTSTRAP} infrastructure");
    laptop.run(&bootstrap).await.succeeds();
    let of_nodes = list("volume").await.len();
    let backups = async || {
        let mut names = list("bucket").await.into_iter();
        names.find(|name| name.contains("pg-shop"))
    };
    let bucket = backups().await.unwrap();
    add_data(&bucket).await;
    assert_eq!(list("volume").await.len(), of_nodes + CLAIMS.len());

    let output = laptop.run(DESTROY).await.succeeds();
    assert_eq!(output.matches("keep the volume").count(), kept, "{output}");
    assert_eq!(list("volume").await.len(), kept);
    assert!(output.contains(&bucket), "{output}");
    assert!(backups().await.is_some(), "{output}");

    // The next cluster finds the bucket.
    laptop.run(&bootstrap).await.succeeds();
    let destroy = format!("{DESTROY} --delete-volumes --delete-backups");
    let output = laptop.run(&destroy).await.succeeds();
    assert_eq!(output.matches("delete the volume").count(), kept);
    assert_eq!((list("volume").await.len(), backups().await), (0, None));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs terraform, aws, kustomize, schemas, helm, machinery, gpg, unzip, age, sops"]
async fn volumes_and_backups_outlive_destroy_on_digitalocean() {
    let laptop = on_digitalocean().await;
    let add_data = async |bucket: &str| {
        let cloud = laptop.sandbox.digitalocean();
        cloud.put_object(bucket, "backup", "a".into()).unwrap();
        for name in CLAIMS {
            let volume = json!({ "name": name, "region": "nyc1", "size_gigabytes": 8, "tags": [CLUSTER_ID] });
            cloud.call("POST", "/v2/volumes", &volume).unwrap();
        }
    };
    let list = async |kind: &str| laptop.names_of(kind);
    // Only the cluster knows the claims here, and it does not answer.
    assert_data_outlives_the_region(&laptop, CLAIMS.len(), add_data, list).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow, needs terraform, aws, terraform-provider-aws, kustomize, schemas, helm, machinery, gpg, unzip"]
async fn volumes_and_backups_outlive_destroy_on_aws() {
    let laptop = Laptop::start(Kind::Terraform).await;
    init(&laptop, "--region us-east-1 --email ops@example.com").await;
    let script = format!(
        "import boto3
for namespace in {CLAIMS:?}:
    tags = {{'kubernetes.io/cluster/{CLUSTER_ID}': 'owned', 'KubernetesCluster': '{CLUSTER_ID}',
        'kubernetes.io/created-for/pvc/namespace': namespace, 'kubernetes.io/created-for/pvc/name': 'data'}}
    boto3.client('ec2', region_name='us-east-1').create_volume(AvailabilityZone='us-east-1a', Size=8,
        TagSpecifications=[dict(ResourceType='volume', Tags=[dict(Key=k, Value=v) for k, v in tags.items()])])"
    );
    let add_data = async |bucket: &str| {
        let backup = format!("boto3.client('s3').put_object(Bucket='{bucket}', Key='backup')");
        let script = format!("{script}\n{backup}");
        let variables = laptop.sandbox.env_of_all_clouds();
        let added = sandbox::python::run_script(&script, &variables).await;
        added.unwrap();
    };
    let list = async |kind: &str| {
        let objects = laptop.sandbox.inventory().await.unwrap().into_iter();
        objects
            .filter(|it| it.kind == kind)
            .map(|it| it.id)
            .collect()
    };
    assert_data_outlives_the_region(&laptop, 1, add_data, list).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow, needs terraform, aws, gcp, terraform-provider-google, kustomize, schemas, helm, machinery, gpg, unzip"]
async fn volumes_and_backups_outlive_destroy_on_google() {
    let laptop = Laptop::on_google(Kind::Terraform).await;
    let home = format!("--cloud gcp --gcp-project {PROJECT} --email ops@example.com");
    init(&laptop, &home).await;
    let add_data = async |bucket: &str| {
        let cloud = laptop.sandbox.gcp();
        let upload = format!("/upload/storage/v1/b/{bucket}/o?uploadType=media&name=backup");
        cloud.call("POST", &upload, &json!("a")).unwrap();
        for name in CLAIMS {
            let claim = json!({
                "kubernetes.io/created-for/pvc/namespace": name,
                "kubernetes.io/created-for/pvc/name": "data",
            });
            let labels = json!({ "kubernetes-cluster": CLUSTER_ID });
            let disk = json!({ "name": name, "sizeGb": "10", "labels": labels, "description": claim.to_string() });
            cloud.call("POST", "zones/us-east4-b/disks", &disk).unwrap();
        }
    };
    let list = async |kind: &str| {
        let mut names = laptop.in_project(&kind.replace("volume", "disk"));
        // The others are the disks of nodes.
        names.retain(|name| kind != "volume" || CLAIMS.contains(&name.as_str()));
        names.into_iter().collect()
    };
    assert_data_outlives_the_region(&laptop, 1, add_data, list).await;
}
