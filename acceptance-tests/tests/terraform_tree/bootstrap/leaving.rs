//! Follows `docs/operate/removing-a-person.md` on DigitalOcean, where a person can read the most
//! credentials, and then tries each that the person has kept.

use std::collections::BTreeMap;
use std::fs;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde_json::Value as Json;
use talos::client::{Client, Identity};
use terraform_driver::Kind;
use test_support::program;

use super::digitalocean::KEY_FILE;
use super::laptop::Laptop;
use super::live_cluster::LiveCluster;
use super::own_app::start_gateway;
use super::resolver::Resolver;

const KEY: &str = "INFERADB_ENCRYPTION_KEY";
const OLD_KEY: &str = "INFERADB_OLD_ENCRYPTION_KEY";
const CONTROLLER_TOKEN: &str = "TF_VAR_digitalocean_controller_token";
const HOST: &str = "hello.staging.example.com";
/// Lets `sops` use only the age keys that the person has kept.
const AS_LEAVER: &str = "XDG_CONFIG_HOME=~/none SOPS_AGE_KEY_FILE=~/leaver.txt";

/// The decrypted properties of each file in `secrets`.
type Secrets = BTreeMap<String, BTreeMap<String, String>>;

fn decode(value: &Json) -> String {
    String::from_utf8(STANDARD.decode(value.as_str().unwrap()).unwrap()).unwrap()
}

/// Returns the files that `sops` can decrypt with these variables.
async fn decrypt(laptop: &Laptop, variables: &str) -> Secrets {
    let files = "git pull -q && git grep -l '^sops:' secrets";
    let mut secrets = Secrets::new();
    for file in laptop.run(files).await.succeeds().lines() {
        let sops = format!("{variables} sops -d --input-type yaml --output-type json {file}");
        let ended = laptop.run(&sops).await;
        if ended.code != Some(0) {
            continue;
        }
        let secret: Json = serde_json::from_str(&ended.output).unwrap();
        let data = secret["data"].as_object().unwrap().iter();
        let values = data.map(|(name, it)| (name.clone(), decode(it))).collect();
        secrets.insert(file.to_owned(), values);
    }
    secrets
}

/// Returns whether Spaces lets the key in a file list its bucket.
async fn opens_bucket(laptop: &Laptop, file: &str, key: &BTreeMap<String, String>) -> bool {
    let (_, user) = file.trim_end_matches(".yaml").split_once("bucket").unwrap();
    let buckets = laptop.names_of("bucket");
    let bucket = buckets.iter().find(|name| name.ends_with(user)).unwrap();
    let url =
        laptop.variables["SPACES_ENDPOINT_URL"].replace("{{.Region}}", &format!("sfo3/{bucket}"));
    let (id, secret) = (&key["id"], &key["secret"]);
    let curl = format!("curl -sf --aws-sigv4 aws:amz:sfo3:s3 -u {id}:{secret} '{url}?list-type=2'");
    laptop.run(&curl).await.code == Some(0)
}

/// Saves a kubeconfig and a talosconfig. They are for the sandbox's cluster, which has the real CAs.
async fn save_access(laptop: &Laptop, name: &str) {
    laptop.install_provider("");
    let script = format!(
        "flux inferadb kubeconfig staging --static --file ~/{name}.kube && \
         flux inferadb talosconfig staging --file ~/{name}.talos"
    );
    laptop.run(&script).await.succeeds();
}

/// Returns whether the APIs of Kubernetes and of Talos accept a saved certificate. The clients have
/// the addresses and the CAs of the access `at`.
async fn is_admitted(laptop: &Laptop, name: &str, at: &str) -> [bool; 2] {
    let read = |name: &str, suffix: &str| -> Json {
        let file = laptop.home().join(format!("{name}.{suffix}"));
        serde_saphyr::from_str(&fs::read_to_string(file).unwrap()).unwrap()
    };
    let mut kubeconfig = read(at, "kube");
    kubeconfig["users"][0]["user"] = read(name, "kube")["users"][0]["user"].take();
    fs::write(laptop.home().join("tried"), kubeconfig.to_string()).unwrap();
    let kubectl = program("kubectl");
    let nodes = format!(
        "{} --kubeconfig ~/tried get --raw /api/v1/nodes",
        kubectl.display()
    );

    let [own, server] = [name, at].map(|name| {
        let config = read(name, "talos");
        config["contexts"][config["context"].as_str().unwrap()].clone()
    });
    let identity = Identity::new(
        decode(&server["ca"]),
        decode(&own["crt"]),
        decode(&own["key"]).into(),
    );
    let talos = Client::new(server["endpoints"][0].as_str().unwrap(), &identity).unwrap();
    [
        laptop.run(&nodes).await.code == Some(0),
        talos.version().await.is_ok(),
    ]
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow, needs terraform, aws, flux-live, kubectl, kustomize, charts, schemas, helm, machinery, gpg, unzip, age, sops"]
async fn a_removed_person_opens_nothing_that_is_written_later() {
    let mut laptop = Laptop::on_digitalocean(Kind::Terraform).await;
    let mut people = Vec::new();
    for file in [KEY_FILE, "~/second.txt", "~/leaver.txt"] {
        people.push(laptop.new_age_key(file).await);
    }
    let resolver = Resolver::start();
    resolver.delegate(&["ns1.digitalocean.com", "ns2.digitalocean.com"]);
    let (_gateway, smoke) = start_gateway(&laptop, HOST);
    let options = format!("--resolver {} {smoke}", resolver.address);
    let bootstrap = format!("flux inferadb bootstrap staging --push --yes {options}");
    let create = format!(
        "flux inferadb init staging --cloud digitalocean --domain staging.example.com --components \
         --secret-recipients {} --allowed-client-cidrs 127.0.0.0/8 --admin-cidrs 127.0.0.0/8 {} \
         --set regions.nyc1.control_plane.count=1 && \
         flux inferadb create app hello --image example.com/hello:1 --port 8080 --host {HOST} && \
         {bootstrap} --until infrastructure",
        people.join(","),
        laptop.network("nyc1", 0)
    );
    laptop.run(&create).await.succeeds();
    save_access(&laptop, "old").await;
    assert_eq!(is_admitted(&laptop, "old", "old").await, [true; 2]);
    let cluster = LiveCluster::start(&laptop, "staging-nyc1").await;
    let set = "openssl rand -hex 16 | flux inferadb secrets set staging hello PASSWORD";
    laptop
        .run(&format!("{bootstrap} && {set}"))
        .await
        .succeeds();

    // The person keeps everything, including the age keys of the clusters and of the app.
    let known = decrypt(&laptop, AS_LEAVER).await;
    assert_eq!(known, decrypt(&laptop, "").await);
    let known_values: Vec<&String> = known.values().flat_map(BTreeMap::values).collect();
    for key in known_values.iter().filter(|it| it.contains("AGE-SECRET")) {
        let keep = format!("echo '{key}' >>~/leaver.txt");
        laptop.run(&keep).await.succeeds();
    }
    let old_key = laptop.variables[KEY].clone();

    let apply = async |laptop: &Laptop, change: &str| {
        let init = format!("flux inferadb init staging {change}");
        laptop.run(&init).await.succeeds();
        laptop.push().await;
        let apply = ["flux inferadb apply staging".to_owned()];
        laptop.follow(&apply, &options).await
    };
    let remaining = people[..2].join(",");
    apply(&laptop, &format!("--secret-recipients {remaining}")).await;
    for (name, value) in [
        (OLD_KEY, old_key.clone()),
        (KEY, "n".repeat(64)),
        (CONTROLLER_TOKEN, "planted-later".to_owned()),
    ] {
        laptop.variables.insert(name.to_owned(), value);
    }
    let credentials = "--set regions.nyc1.ca_generation=1 \
                       --set regions.nyc1.digitalocean_controller_token_wo_version=2";
    apply(&laptop, credentials).await;
    laptop.variables.remove(OLD_KEY);
    let list = "flux inferadb secrets list staging --output json 2>/dev/null";
    let list: Json = serde_json::from_str(&laptop.run(list).await.succeeds()).unwrap();
    for secret in list["secrets"].as_array().unwrap() {
        let rotate = format!("flux inferadb secrets rotate staging --yes {smoke}");
        let script = match secret["key"].as_str().unwrap() {
            "dns" => format!(r#"echo '{{"token": "later"}}' | {rotate} dns --values -"#),
            key if key.starts_with("apps/") => continue,
            key => format!("{rotate} {key}"),
        };
        laptop.run(&script).await.succeeds();
    }
    laptop.run(set).await.succeeds();

    assert_eq!(decrypt(&laptop, AS_LEAVER).await, Secrets::new());
    let current = decrypt(&laptop, "").await;
    assert!(current.keys().eq(known.keys()));
    for (file, values) in &current {
        assert!(
            values.values().all(|it| !known_values.contains(&it)),
            "{file}"
        );
        if file.contains("/bucket-") {
            assert!(opens_bucket(&laptop, file, values).await, "{file}");
            assert!(!opens_bucket(&laptop, file, &known[file]).await, "{file}");
        }
    }
    let recipients = "get configmap cluster-settings -n flux-system \
                      -o jsonpath={.data.ETCD_SNAPSHOTS_RECIPIENT}";
    assert_eq!(cluster.kubectl(recipients).await, remaining);
    save_access(&laptop, "new").await;
    assert_eq!(is_admitted(&laptop, "new", "new").await, [true; 2]);
    assert_eq!(is_admitted(&laptop, "old", "new").await, [false; 2]);
    let issue = format!("{KEY}={old_key} flux inferadb kubeconfig staging --static");
    let refused = laptop.run(&issue).await;
    assert!(refused.code == Some(2) && refused.output.contains(KEY));
}
