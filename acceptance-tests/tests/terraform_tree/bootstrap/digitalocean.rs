//! Environments whose home is DigitalOcean, on a laptop that knows nothing of AWS.

use std::collections::BTreeSet;
use std::os::unix::fs::symlink;
use std::time::Duration;

use clouds::{CloudRegion, ProviderType};
use provider_requests::home::{GetIngress, SetRecord};
use sandbox::SandboxConfig;
use sandbox::digitalocean::Contract;
use sandbox::ledger::{Matcher, Plane};
use serde_json::{Value as Json, json};
use terraform_driver::{Kind, ask_provider};
use test_support::program;

use super::guide::section;
use super::hosting::TAG;
use super::laptop::{ACCEPT_BUGS, Laptop, config};
use super::live_cluster::LiveCluster;
use super::resolver::Resolver;
use super::running::start_services;

const GUIDE: &str = "deploy/inferadb-on-digitalocean.md";
pub(super) const KEY_FILE: &str = "~/.config/sops/age/keys.txt";
const PREFIX: &str = "idb-5df3e3004a17-staging";
const SMALL: &str = "--set regions.nyc1.control_plane.count=1 --set database.redundancy=single \
                     --set regions.nyc1.worker_pools.stateless=null \
                     --set regions.nyc1.worker_pools.general.count=1 \
                     --set regions.nyc1.worker_pools.database.count=1";

impl Laptop {
    pub(super) async fn on_digitalocean(kind: Kind) -> Self {
        Self::on_digitalocean_with(config(), kind).await
    }

    pub(super) async fn on_digitalocean_with(config: SandboxConfig, kind: Kind) -> Self {
        let mut laptop = Self::without_providers(config, kind).await;
        laptop.variables.retain(|name, _| !name.starts_with("AWS_"));
        for (name, value) in [
            ("TF_VAR_digitalocean_controller_token", "planted-controller"),
            ("INFERADB_SECRET_DNS_TOKEN", "planted-dns"),
            // It must not reach Terraform's backend.
            ("AWS_PROFILE", "missing"),
        ] {
            laptop.variables.insert(name.to_owned(), value.to_owned());
        }
        laptop.provide_secrets();
        for tool in ["age-keygen", "sops"] {
            symlink(program(tool), laptop.home().join("bin").join(tool)).unwrap();
        }
        laptop
    }

    /// Returns the public key.
    pub(super) async fn new_age_key(&self, file: &str) -> String {
        let script = format!(
            "mkdir -p $(dirname {file}) && age-keygen -o {file} 2>/dev/null && age-keygen -y {file}"
        );
        self.run(&script).await.succeeds().trim().to_owned()
    }

    /// Returns the options of `init` that have no default.
    fn answers(&self) -> String {
        format!(
            "--image-repository {}/example --image-tag {TAG} --allowed-client-cidrs 127.0.0.0/8 --admin-cidrs 127.0.0.0/8 {ACCEPT_BUGS} {}",
            self.host,
            self.agent()
        )
    }

    /// Returns a property of a key, as the real `sops` decrypts it from the branch.
    async fn decrypted(&self, file: &str, property: &str) -> String {
        let script = format!(
            "set -o pipefail; git -C ~/origin.git show main:secrets/{file}.yaml |
             sops -d --input-type yaml --extract '[\"data\"][\"{property}\"]' /dev/stdin | base64 -d"
        );
        self.run(&script).await.succeeds()
    }

    /// Returns the team's objects of a kind.
    pub(super) fn names_of(&self, kind: &str) -> BTreeSet<String> {
        let objects = self.sandbox.digitalocean().inventory().into_iter();
        objects
            .filter(|it| it.kind == kind)
            .map(|it| it.name)
            .collect()
    }

    pub(super) fn documents_of(&self, kind: &str) -> Vec<Json> {
        let documents = self.sandbox.digitalocean().documents().into_iter();
        documents
            .filter(|(key, _)| key.starts_with(&format!("{kind}/")))
            .map(|(_, object)| object)
            .collect()
    }

    /// Asserts that no other cloud was called, and that no secret is in Git, in a state or in the
    /// arguments of a program.
    async fn assert_needs_only_digitalocean(&self, secrets: &[&str]) {
        let calls = self.sandbox.ledger().calls_after(0).into_iter();
        let services: BTreeSet<String> = calls
            .filter(|call| call.plane == Plane::Cloud)
            .map(|call| call.service)
            .filter(|service| !service.contains("factory"))
            .collect();
        assert_eq!(Vec::from_iter(services), ["digitalocean", "spaces"]);
        let mut text = self
            .run("git -C ~/origin.git log --patch main; cat ~/arguments")
            .await
            .succeeds();
        for bucket in self.names_of("bucket") {
            if bucket.starts_with("inferadb-states-") {
                let objects = self.sandbox.digitalocean().objects(&bucket).unwrap();
                text.extend(objects.values().map(|it| String::from_utf8_lossy(it)));
            }
        }
        for secret in ["AGE-SECRET-KEY", "sandbox-secret"].iter().chain(secrets) {
            assert!(!text.contains(secret), "{secret}");
        }
    }
}

/// Rotates a key. Flux decrypts it, and this plays external-secrets, whose stand-in copies no
/// values.
async fn rotate_the_engine_key(laptop: &Laptop, cluster: &LiveCluster, smoke: &str) {
    let read = "get secret engine -n secret-store -o jsonpath={.data.private_key}";
    let old = cluster.kubectl(read).await;
    let mut session = laptop.spawn(&format!(
        "flux inferadb secrets rotate trial engine --yes {smoke}"
    ));
    session.wait_for("Stored secrets/trial/engine.yaml").await;
    cluster
        .kubectl(
            "annotate --overwrite gitrepository flux-system -n flux-system \
             reconcile.fluxcd.io/requestedAt=rotation",
        )
        .await;
    let encode = "sops -d --extract '[\"data\"][\"private_key\"]' secrets/trial/engine.yaml";
    let new = laptop.run(encode).await.succeeds();
    assert_ne!(new, old);
    let arrives = async {
        while cluster.kubectl(read).await != new {
            tokio::time::sleep(Duration::from_secs(1)).await;
        }
    };
    let arrived = tokio::time::timeout(Duration::from_mins(5), arrives).await;
    arrived.expect("Flux has not applied the new key");
    let patch = json!({ "data": { "tls.key": new } });
    cluster
        .kubectl(&format!(
            "patch secret engine-identity -n inferadb -p {patch}"
        ))
        .await;
    let output = session.finish().await.succeeds();
    assert!(output.contains("Rotated private_key"), "{output}");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs terraform, aws, flux-live, kubectl, kustomize, charts, schemas, helm, machinery, gpg, unzip, age, sops"]
async fn the_trial_of_the_guide_needs_no_aws() {
    let laptop = Laptop::on_digitalocean(Kind::Terraform).await;
    let cloud = laptop.sandbox.digitalocean();
    cloud.configure(sandbox::digitalocean::Config::limit_to_new_account);
    let commands = section(GUIDE, "Create the trial");
    let [init, bootstrap] = &commands[..] else {
        panic!("the guide has other commands: {commands:?}")
    };
    let network = laptop.network("nyc1", 0);
    // Without a terminal, nobody can confirm the copy of a new key.
    let recipient = laptop.new_age_key(KEY_FILE).await;
    let answers = laptop.answers();
    let script = format!("{init} --secret-recipients {recipient} {answers} {network}");
    laptop.run(&script).await.succeeds();
    let (_services, smoke) = start_services(&laptop, "api.example.com", "nyc1");
    let smoke = format!("--url https://api.example.com {smoke}");
    let cluster = LiveCluster::start(&laptop, "trial-nyc1").await;

    let bootstrap = format!("{bootstrap} --yes {smoke}");
    let output = laptop.run(&bootstrap).await.succeeds();
    for expected in [
        "costs about $103 a month",
        "Spaces locks states",
        "secrets is ready",
        "trial-nyc1 serves InferaDB",
    ] {
        assert!(output.contains(expected), "{expected}: {output}");
    }
    let address = &laptop.documents_of("load_balancer");
    let name = cluster
        .kubectl("get certificate -A -o jsonpath={..dnsNames}")
        .await;
    let is_named = |it: &Json| {
        name.contains(&format!(
            "{}.sslip.io",
            it["ip"].as_str().unwrap().replace('.', "-")
        ))
    };
    assert!(address.iter().any(is_named), "{name}");
    // The checkout has followed the commit with the secrets.
    let plan = "flux inferadb plan trial --exit-code && git status --porcelain --branch";
    let output = laptop.run(plan).await.succeeds();
    assert!(output.ends_with("## main...origin/main\n"), "{output}");

    let copies = "ls -d terraform/environments/trial/nyc1/.terraform/modules/region/{.git,*/}";
    let output = laptop.run(copies).await.output;
    assert!(output.contains("No such") && output.ends_with("region/terraform/\n"));
    assert!(!output.contains("flux/"), "{output}");

    rotate_the_engine_key(&laptop, &cluster, &smoke).await;
    let master_key = laptop.decrypted("trial/control", "master_key").await;
    laptop.assert_needs_only_digitalocean(&[&master_key]).await;

    let destroy = &section(GUIDE, "Delete it")[0];
    let output = laptop
        .run(&format!("{destroy} --confirm trial"))
        .await
        .succeeds();
    let mut objects = cloud.inventory();
    // DigitalOcean keeps the names of the user's tags, because other objects may use them.
    objects.retain(|it| it.name != "project:inferadb" && !output.contains(&it.name));
    assert!(objects.is_empty(), "{output}\n{objects:#?}");
    assert!(output.contains("This costs $5.00 a month."), "{output}");
}

/// Returns a laptop whose staging is in New York, and the command that stores its secrets.
pub(super) async fn staging(kind: Kind, options: &str) -> (Laptop, Resolver, String) {
    let laptop = Laptop::on_digitalocean(kind).await;
    let people = [
        laptop.new_age_key(KEY_FILE).await,
        laptop.new_age_key("~/second.txt").await,
    ];
    let init = format!(
        "flux inferadb init staging --cloud digitalocean --domain staging.example.com \
         --secret-recipients {} {} {} {options}",
        people.join(","),
        laptop.answers(),
        laptop.network("nyc1", 0)
    );
    laptop.run(&init).await.succeeds();
    let resolver = Resolver::start();
    resolver.delegate(&["ns1.digitalocean.com", "ns2.digitalocean.com"]);
    let bootstrap = format!(
        "flux inferadb bootstrap staging --push --yes --resolver {}",
        resolver.address
    );
    (laptop, resolver, bootstrap)
}

pub(super) async fn assert_fails(laptop: &Laptop, script: &str, message: &str) {
    let ended = laptop.run(script).await;
    let is_expected = ended.code == Some(2) && ended.output.contains(message);
    assert!(is_expected, "{message}: {}", ended.output);
}

/// Only one key reaches the copies of the backups, and it can only read the originals.
fn assert_no_key_deletes_all_copies(laptop: &Laptop) {
    let mut keys = laptop.documents_of("key");
    keys.retain(|key| key["grants"].to_string().contains("-copies"));
    let grants = [
        ("copies", "readwrite"),
        ("etcd", "read"),
        ("fdb-backup", "read"),
    ];
    let grants = grants.map(|(end, permission)| {
        json!({ "bucket": format!("{PREFIX}-nyc1-{end}"), "permission": permission })
    });
    assert_eq!(keys.len(), 1);
    assert_eq!(keys[0]["grants"], Json::from_iter(grants));
}

/// Returns the HTTP status of a request to Spaces with a region's stored key for backups.
async fn status_with_key(laptop: &Laptop, region: &str, method: &str, path: &str) -> String {
    let file = format!("staging/bucket-{region}-backup");
    let credentials: Json =
        serde_json::from_str(&laptop.decrypted(&file, "credentials").await).unwrap();
    let place = path.split('/').next().unwrap();
    let account = &credentials["accounts"][format!("@{place}.digitaloceanspaces.com")];
    let [id, secret] = ["api_key", "secret"].map(|name| account[name].as_str().unwrap());
    let url = laptop.variables["SPACES_ENDPOINT_URL"].replace("{{.Region}}", path);
    let curl = format!(
        "curl -s -o /dev/null -w '%{{http_code}}' -X {method} --aws-sigv4 aws:amz:{place}:s3 \
         -u {id}:{secret} {url}"
    );
    laptop.run(&curl).await.succeeds()
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs terraform, aws, kustomize, helm, gpg, unzip, age, sops"]
async fn bootstrap_needs_an_age_key_and_conditional_writes() {
    let (laptop, _resolver, bootstrap) = staging(Kind::Terraform, "").await;
    let bootstrap = format!("{bootstrap} --until secrets");
    let cloud = laptop.sandbox.digitalocean();
    let unset = "unset DIGITALOCEAN_TOKEN SPACES_ACCESS_KEY_ID INFERADB_ENCRYPTION_KEY";
    for (command, code) in [("doctor", 1), ("bootstrap staging", 2)] {
        let ended = laptop
            .run(&format!("{unset}; flux inferadb {command}"))
            .await;
        let names_all = unset.split(' ').skip(1).all(|it| ended.output.contains(it));
        assert!(ended.code == Some(code) && names_all, "{}", ended.output);
    }
    laptop.new_age_key("~/stranger.txt").await;
    let as_stranger =
        format!("XDG_CONFIG_HOME=~/none SOPS_AGE_KEY_FILE=~/stranger.txt {bootstrap}");
    assert_fails(&laptop, &as_stranger, "Set `SOPS_AGE_KEY_FILE`").await;
    assert_eq!(cloud.inventory(), [] as [sandbox::Object; 0]);
    cloud.configure(|it| it.has_conditional_writes = false);
    assert_fails(&laptop, &bootstrap, "ignores `If-None-Match`").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow, needs terraform, aws, kustomize, schemas, helm, machinery, gpg, unzip, age, sops"]
async fn the_home_of_staging_is_repaired_and_deleted() {
    let (laptop, _resolver, bootstrap) = staging(Kind::Terraform, SMALL).await;
    let bootstrap = format!("{bootstrap} --until infrastructure");
    let cloud = laptop.sandbox.digitalocean();
    let contract = cloud.check_against(Contract::read(&test_support::schemas()).unwrap());

    // The secret of this key is lost.
    let mut session = laptop.spawn(&format!("exec {bootstrap}"));
    let killer = session.killer();
    let call = Matcher::cloud("digitalocean", "POST /v2/spaces/keys");
    let ledger = laptop.sandbox.ledger();
    ledger.on_answer(call, true, move |_| async move { killer() });
    assert_eq!(session.finish().await.code, None);
    let output = laptop.run(&bootstrap).await.succeeds();
    assert!(output.contains("revoke unused Spaces key"), "{output}");
    assert_eq!(laptop.documents_of("key").len(), 6);
    assert_no_key_deletes_all_copies(&laptop);
    assert_eq!(
        laptop.decrypted("staging/dns", "token").await,
        "planted-dns"
    );

    // A new region, and a person who leaves.
    laptop.new_age_key("~/stranger.txt").await;
    let master_key = laptop.decrypted("staging/control", "master_key").await;
    let cluster_key = "sops -d --input-type yaml --output-type yaml secrets/staging.cluster-key";
    let earlier = laptop.run(cluster_key).await.succeeds();
    let add = format!(
        "flux inferadb init staging --with tailscale --region sfo3 {} \
         --secret-recipients $(age-keygen -y {KEY_FILE}),$(age-keygen -y ~/stranger.txt)",
        laptop.network("sfo1", 1)
    );
    laptop
        .run(&format!("{add} && {bootstrap} sfo1"))
        .await
        .succeeds();
    assert_ne!(laptop.run(cluster_key).await.succeeds(), earlier);
    // The pods of nyc1 may still have their first key.
    let until_secrets = bootstrap.replace("infrastructure", "secrets");
    laptop.run(&until_secrets).await.succeeds();
    assert_eq!(laptop.documents_of("key").len(), 13);
    for (person, code) in [("second", 128), ("stranger", 0)] {
        let read = format!(
            "XDG_CONFIG_HOME=~/none SOPS_AGE_KEY_FILE=~/{person}.txt sops -d \
             secrets/staging/control.yaml"
        );
        assert_eq!(laptop.run(&read).await.code, Some(code), "{person}");
    }
    let (own, other) = (
        format!("sfo3/{PREFIX}-nyc1-fdb-backup/backups/a"),
        format!("nyc3/{PREFIX}-sfo1-fdb-backup/backups/a"),
    );
    for (region, method, path, status) in [
        ("nyc1", "PUT", &own, "200"),
        ("sfo1", "PUT", &other, "200"),
        ("sfo1", "GET", &own, "200"),
        ("sfo1", "DELETE", &own, "403"),
        ("nyc1", "PUT", &other, "403"),
        ("nyc1", "GET", &format!("nyc3/{PREFIX}-nyc1-loki/a"), "403"),
    ] {
        let actual = status_with_key(&laptop, region, method, path).await;
        assert_eq!(actual, status, "{region}: {method} {path}");
    }
    let loki = laptop.decrypted("staging/bucket-nyc1-loki", "secret").await;
    laptop
        .assert_needs_only_digitalocean(&[&master_key, &loki, "planted-dns"])
        .await;

    // The file then no longer says that sfo1 had backups, or where.
    let destroy = "flux inferadb destroy staging --confirm staging";
    let forget = "git rm -rq environments/staging.applied/sfo1.yaml && \
                  flux inferadb init staging --yes --set regions.sfo1=null";
    let script = format!("{destroy} sfo1 && {forget}");
    laptop.run(&script).await.succeeds();
    laptop.push().await;
    let output = laptop.run(destroy).await.succeeds();
    let mut remaining = laptop.names_of("bucket");
    remaining.retain(|name| !name.starts_with("inferadb-backup-store-"));
    assert!(remaining.iter().all(|it| output.contains(it)), "{output}");
    assert_eq!((remaining.len(), laptop.documents_of("key").len()), (4, 0));
    // The kept backups need the master key.
    laptop
        .run("git rm -q secrets/staging/control.yaml")
        .await
        .succeeds();
    laptop.push().await;
    assert_fails(&laptop, &bootstrap, "need the secret's master key").await;
    laptop
        .run(&format!("{destroy} --delete-backups"))
        .await
        .succeeds();
    assert_eq!(laptop.names_of("bucket").len(), 2);
    assert_eq!(contract.violations(), Vec::<String>::new());
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow, needs tofu, aws, kustomize, helm, machinery, gpg, unzip, age, sops"]
async fn the_record_of_staging_follows_its_region() {
    let (laptop, _resolver, bootstrap) = staging(Kind::OpenTofu, SMALL).await;
    let bootstrap = format!("{bootstrap} --until infrastructure");
    let output = laptop.run(&bootstrap).await.succeeds();
    let records = || laptop.documents_of("domain_record");
    let address = records()[0]["data"].as_str().unwrap().to_owned();
    assert!(output.contains(&format!("api.staging.example.com points to {address}")));
    let balancers = laptop.documents_of("load_balancer");
    let is_ingress =
        |it: &Json| it["ip"] == address && it["forwarding_rules"].to_string().contains(":443");
    assert!(balancers.iter().any(is_ingress), "{balancers:#?}");
    let plan = "flux inferadb plan staging --exit-code";
    laptop.run(plan).await.succeeds();

    // Nothing listens on this port, as in an outage of the region.
    let mut without_spaces = laptop.provider();
    without_spaces.env("SPACES_ENDPOINT_URL", "http://127.0.0.1:1");
    let location = |name| CloudRegion::named(ProviderType::DigitalOcean, name).unwrap();
    let request = GetIngress {
        environment: "staging".to_owned(),
        region: "nyc1".to_owned(),
    };
    let ingress = ask_provider(without_spaces, location("nyc1"), request).await;
    assert_eq!(ingress.unwrap().unwrap().to_string(), address);

    // What `failover` runs. A checkout that is older than it must not undo that.
    let set = |address: &str| {
        let request = SetRecord {
            zone: "staging.example.com".to_owned(),
            name: "api".to_owned(),
            address: Some(address.parse().unwrap()),
        };
        ask_provider(laptop.provider(), location("sfo3"), request)
    };
    set("203.0.113.7").await.unwrap();
    let output = laptop.run(&bootstrap).await.succeeds();
    assert!(
        output.contains("points to 203.0.113.7, which is not"),
        "{output}"
    );
    assert_eq!(records()[0]["data"], "203.0.113.7");
    set(&address).await.unwrap();

    let destroy = "flux inferadb destroy staging --confirm staging";
    laptop.run(destroy).await.succeeds();
    assert!(records().is_empty() && laptop.names_of("droplet").is_empty());
    laptop
        .assert_needs_only_digitalocean(&["planted-dns"])
        .await;
}
