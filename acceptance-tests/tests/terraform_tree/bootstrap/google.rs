//! Environments whose home is Google Cloud, on a laptop that knows nothing of AWS.

use std::collections::BTreeSet;
use std::net::TcpListener;
use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use sandbox::gcp::{PROJECT, PROJECT_NUMBER};
use sandbox::ledger::{Fault, Injection, Matcher, Plane};
use serde_json::{Value as Json, json};
use terraform_driver::Kind;

use super::guide::section;
use super::hosting::TAG;
use super::laptop::Laptop;
use super::live_cluster::LiveCluster;
use super::resolver::Resolver;
use super::runbooks::assert_can_judge_a_lost_zone;
use super::running::start_services;

const GUIDE: &str = "deploy/inferadb-on-gcp.md";
const NAME: &str = "api.staging.example.com";

impl Laptop {
    pub(super) async fn on_google(kind: Kind) -> Self {
        let mut laptop = Self::without_providers(super::laptop::config(), kind).await;
        laptop.variables.retain(|name, _| !name.starts_with("AWS_"));
        laptop.add_provider("google").await;
        laptop.provide_secrets();
        laptop
    }

    /// Returns the names of the project's objects of a kind.
    pub(super) fn in_project(&self, kind: &str) -> Vec<String> {
        let objects = self.sandbox.gcp().inventory().into_iter();
        objects
            .filter(|it| it.kind == kind)
            .map(|it| it.name)
            .collect()
    }

    fn get_from_google(&self, path: &str) -> Json {
        self.sandbox.gcp().call("GET", path, &Json::Null).unwrap()
    }

    /// Returns a property of a key, as external-secrets reads it.
    fn in_secret_manager(&self, key: &str, property: &str) -> String {
        let path = format!("/v1/projects/{PROJECT}/secrets/{key}/versions/latest:access");
        let data = &self.get_from_google(&path)["payload"]["data"];
        let value = STANDARD.decode(data.as_str().unwrap()).unwrap();
        let value: Json = serde_json::from_slice(&value).unwrap();
        value[property].as_str().unwrap().to_owned()
    }

    /// Asserts that no other cloud was called, that Google allows all calls, and that no secret is
    /// in Git, in a state or in the arguments of a program.
    async fn assert_needs_only_google(&self, secrets: &[&str]) {
        let google = [
            "cloudresourcemanager",
            "compute",
            "dns",
            "iam",
            "oauth2",
            "secretmanager",
            "storage",
        ];
        let calls = self.sandbox.ledger().calls_after(0).into_iter();
        let others: BTreeSet<String> = calls
            .filter(|call| call.plane == Plane::Cloud)
            .map(|call| call.service.clone())
            .filter(|service| !service.contains("factory") && !google.contains(&service.as_str()))
            .collect();
        assert_eq!(others, BTreeSet::new());
        assert_eq!(self.sandbox.gcp().violations(), Vec::<String>::new());
        let mut states = String::new();
        for bucket in self.in_project("bucket") {
            let objects = format!("/storage/v1/b/{bucket}/o");
            let list = self.get_from_google(&objects);
            for object in list["items"].as_array().into_iter().flatten() {
                let name = object["name"].as_str().unwrap().replace('/', "%2F");
                states += &self
                    .get_from_google(&format!("{objects}/{name}?alt=media"))
                    .to_string();
            }
        }
        assert!(states.contains("google_storage_bucket"), "{states}");
        let log = "git -C ~/origin.git log --patch main; cat ~/arguments";
        let text = states + &self.run(log).await.succeeds();
        for secret in secrets {
            assert!(!text.contains(secret), "{secret}");
        }
    }

    /// Asserts that the output of a destroy names all that is left.
    fn assert_lists_the_rest(&self, output: &str) {
        let mut objects = self.sandbox.gcp().inventory();
        // These go with their zone and their service account.
        objects.retain(|it| !it.name.ends_with(" CAA") && it.kind != "hmac-key");
        objects.retain(|it| !output.contains(&it.name));
        assert!(objects.is_empty(), "{output}\n{objects:#?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow, needs terraform, aws, gcp, terraform-provider-google, flux-live, kubectl, kustomize, charts, schemas, helm, machinery, gpg, unzip"]
async fn the_trial_of_the_guide_needs_no_aws() {
    let laptop = Laptop::on_google(Kind::Terraform).await;
    let commands = section(GUIDE, "Create the trial");
    let [init, bootstrap] = &commands[..] else {
        panic!("the guide has other commands: {commands:?}")
    };
    let script = format!(
        "GOOGLE_PROJECT={PROJECT}; {init} --image-repository {}/example \
         --image-tag {TAG} --allowed-client-cidrs 127.0.0.0/8 --admin-cidrs 127.0.0.0/8 \
         --email ops@example.com {} {}",
        laptop.host,
        laptop.agent(),
        laptop.network("nyc1", 0)
    );
    laptop.run(&script).await.succeeds();
    let (_services, smoke) = start_services(&laptop, "api.example.com", "nyc1");
    let smoke = format!("--url https://api.example.com {smoke}");
    let cluster = LiveCluster::start(&laptop, "trial-nyc1").await;
    let output = laptop
        .run(&format!("{bootstrap} --yes {smoke}"))
        .await
        .succeeds();
    assert!(output.contains("trial-nyc1 serves InferaDB"), "{output}");
    laptop
        .run("flux inferadb plan trial --exit-code")
        .await
        .succeeds();

    let gcp = laptop.sandbox.gcp();
    gcp.configure(|it| it.unavailable_zone = Some("us-east4-c".to_owned()));
    assert_can_judge_a_lost_zone(&laptop, ("trial", "nyc1"), &smoke).await;
    gcp.configure(|it| it.unavailable_zone = None);

    // The audience that Flux gives the pods is that of the cluster's provider.
    let read =
        "get configmap cluster-settings -n flux-system -o jsonpath={.data.GCP_IDENTITY_PROVIDER}";
    let provider = laptop.get_from_google(&format!("/v1/{}", cluster.kubectl(read).await));
    assert_eq!(provider["state"], "ACTIVE");

    let old = laptop.in_secret_manager("engine", "private_key");
    let mut session = laptop.spawn(&format!(
        "flux inferadb secrets rotate trial engine --yes {smoke}"
    ));
    session.wait_for("Stored engine").await;
    let new = laptop.in_secret_manager("engine", "private_key");
    assert_ne!(new, old);
    // The stand-in of external-secrets copies no values.
    let patch = json!({ "data": { "tls.key": STANDARD.encode(&new) } });
    cluster
        .kubectl(&format!(
            "patch secret engine-identity -n inferadb -p {patch}"
        ))
        .await;
    let output = session.finish().await.succeeds();
    assert!(output.contains("Rotated private_key"), "{output}");
    let master_key = laptop.in_secret_manager("control", "master_key");
    laptop.assert_needs_only_google(&[&master_key]).await;

    let destroy = &section(GUIDE, "Delete it")[0];
    let output = laptop.run(&format!("{destroy} --confirm trial")).await;
    laptop.assert_lists_the_rest(&output.succeeds());
}

/// Returns a laptop with a small staging in two regions, and the command that creates it.
async fn staging(kind: Kind) -> (Laptop, Resolver, String) {
    let laptop = Laptop::on_google(kind).await;
    let first = format!(
        "--cloud gcp --gcp-project {PROJECT} --domain staging.example.com \
         --admin-cidrs 127.0.0.0/8 --no-public-endpoint --set backup.replicate=true \
         --set regions.nyc1.backup_replica_region=us-west1 \
         --set regions.nyc1.control_plane.count=1 --set regions.nyc1.worker_pools.stateless=null \
         --set regions.nyc1.worker_pools.general.count=1 {}",
        laptop.network("nyc1", 0)
    );
    laptop.init("staging", &first).await;
    let second = format!("--region us-west1 {}", laptop.network("sfo1", 1));
    laptop.init("staging", &second).await;
    let resolver = Resolver::start();
    let servers = [1, 2, 3, 4].map(|number| format!("ns-cloud-a{number}.googledomains.com"));
    resolver.delegate(&servers.each_ref().map(String::as_str));
    let bootstrap = format!(
        "flux inferadb bootstrap staging --yes --push --resolver {}",
        resolver.address
    );
    (laptop, resolver, bootstrap)
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs terraform, aws, gcp, terraform-provider-google, kustomize, helm, gpg, unzip"]
async fn the_account_is_resumed_and_proves_that_it_can_have_keys() {
    let (laptop, _resolver, bootstrap) = staging(Kind::Terraform).await;
    let cloud = laptop.sandbox.gcp();
    let until = |phase: &str| format!("{bootstrap} --until {phase}");

    // No state gets this bucket.
    let mut session = laptop.spawn(&format!("exec {}", until("account")));
    let killer = session.killer();
    let bucket = format!("inferadb-states-staging-{PROJECT_NUMBER}-us-east4");
    let call = |action: &str| Matcher::cloud("storage", action).with("Name", &bucket);
    let ledger = laptop.sandbox.ledger();
    let kill = move |_| async move { killer() };
    ledger.on_answer(call("buckets.insert"), true, kill);
    assert_eq!(session.finish().await.code, None);

    // Its import fails, so the apply finds the name in use. The next run must still adopt it.
    let fault = Injection::Fault(Fault::Refuse {
        code: "forbidden".to_owned(),
        message: "Not today".to_owned(),
    });
    let refusal = ledger.inject(call("buckets.get"), fault, None);
    let output = laptop.run(&until("account")).await.output;
    for text in ["cannot adopt", "Not today", "name is not available"] {
        assert!(output.contains(text), "{output}");
    }
    ledger.withdraw(refusal);

    cloud.configure(|it| it.allows_account_keys = false);
    let ended = laptop.run(&until("infrastructure")).await;
    assert!(
        ended.output.contains("Exempt the project"),
        "{}",
        ended.output
    );
    assert_eq!(
        (ended.code, laptop.in_project("network")),
        (Some(2), Vec::new())
    );
    cloud.configure(|it| it.allows_account_keys = true);
    laptop.run(&until("secrets")).await.succeeds();
    let first = laptop.in_secret_manager("bucket-nyc1-backup", "id");

    // The rotation of the guide. Pods use the old key for a while.
    let secret = format!("/v1/projects/{PROJECT}/secrets/bucket-nyc1-backup");
    cloud.call("DELETE", &secret, &Json::Null).unwrap();
    for is_old_key_valid in [true, true, false] {
        if !is_old_key_valid {
            cloud.age_secrets();
        }
        laptop.run(&until("account")).await.succeeds();
        assert_eq!(
            laptop.in_project("hmac-key").contains(&first),
            is_old_key_valid
        );
    }
    let file = laptop.in_secret_manager("bucket-nyc1-backup", "credentials");
    let key = &file.parse::<Json>().unwrap()["accounts"]["@storage.googleapis.com"];
    let keys = laptop.in_project("hmac-key");
    assert!(
        keys.len() == 2 && keys.iter().any(|id| key["api_key"] == *id),
        "{keys:?}"
    );
    let secrets = [key["secret"].as_str().unwrap(), "planted-"];
    laptop.assert_needs_only_google(&secrets).await;

    // It would get the same secrets.
    let options = format!(
        "--cloud gcp --gcp-project {PROJECT} {}",
        laptop.network("nyc1", 2)
    );
    laptop.init("trial", &options).await;
    let ended = laptop.run("flux inferadb bootstrap trial --yes").await;
    assert!(
        ended.output.contains("already has another environment"),
        "{}",
        ended.output
    );
}

async fn wait_for_dns(laptop: &Laptop, address: &Json) {
    let follows = async {
        while json!(laptop.sandbox.gcp().resolve(NAME).await) != json!([address]) {
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    };
    let waited = tokio::time::timeout(Duration::from_mins(1), follows).await;
    waited.unwrap_or_else(|_| panic!("{NAME} does not resolve to {address}"));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow, needs tofu, aws, gcp, terraform-provider-google, kustomize, helm, machinery, gpg, unzip, root"]
async fn two_regions_fail_over_and_keep_their_backups() {
    TcpListener::bind("127.255.255.1:443").expect("the sandbox's load balancers need port 443");
    let (laptop, _resolver, bootstrap) = staging(Kind::OpenTofu).await;
    let cloud = laptop.sandbox.gcp();
    laptop
        .run(&format!("{bootstrap} --until infrastructure"))
        .await
        .succeeds();
    laptop
        .run("flux inferadb plan staging --exit-code")
        .await
        .succeeds();
    laptop.assert_needs_only_google(&["planted-"]).await;

    let [primary, secondary] = ["nyc1-us-east4", "sfo1-us-west1"].map(|region| {
        laptop.get_from_google(&format!("global/addresses/staging-{region}-ingress"))["address"]
            .take()
    });
    wait_for_dns(&laptop, &primary).await;
    let nodes = laptop.sandbox.nodes().unwrap();
    let mut lost = laptop.in_project("instance");
    lost.retain(|name| {
        name.starts_with("staging-nyc1-staging-nyc1") && !name.contains("control-plane")
    });
    for name in &lost {
        nodes.power_off(name);
    }
    wait_for_dns(&laptop, &secondary).await;
    for name in &lost {
        nodes.power_on(name);
    }
    wait_for_dns(&laptop, &primary).await;

    let [backups, logs] =
        ["fdb-backup", "loki"].map(|it| format!("idb-123456789012-staging-nyc1-{it}"));
    let bucket = laptop.get_from_google(&format!("/storage/v1/b/{backups}"));
    assert_eq!(
        bucket["customPlacementConfig"]["dataLocations"],
        json!(["US-EAST4", "US-WEST1"])
    );
    for bucket in [&backups, &logs] {
        let upload = format!("/upload/storage/v1/b/{bucket}/o?uploadType=media&name=object");
        cloud.call("POST", &upload, &json!("content")).unwrap();
    }
    let destroy = "flux inferadb destroy staging --confirm staging";
    let output = laptop.run(destroy).await.succeeds();
    assert!(
        output.contains(&format!("The backups in {backups} remain")),
        "{output}"
    );
    laptop.get_from_google(&format!("/storage/v1/b/{backups}/o/object"));
    let output = laptop.run(&format!("{destroy} --delete-backups")).await;
    laptop.assert_lists_the_rest(&output.succeeds());
}
