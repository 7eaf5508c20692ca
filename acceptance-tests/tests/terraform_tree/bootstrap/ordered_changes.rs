//! The changes that need an order, with real Flux in two clusters. Each `apply` is killed on its
//! way, and another clone finishes it.

use std::fs;

use sandbox::ledger::Matcher;
use serde_json::{Value as Json, json};
use stand_in::Services;
use terraform_driver::Kind;

use super::digitalocean::{KEY_FILE, assert_fails, staging};
use super::laptop::Laptop;
use super::live_cluster::LiveCluster;
use super::resolver::Resolver;
use super::running::start_services;
use super::session::{Ended, Session};

const OLD_NAME: &str = "api.staging.example.com";
const NEW_NAME: &str = "authz.staging.example.com";

/// When a run is killed, together with Terraform and the provider.
enum Kill {
    /// After DigitalOcean has executed a call, and before it answers.
    AtCall(&'static str),
    AtOutput(&'static str),
}

struct Staging {
    laptop: Laptop,
    nyc1: LiveCluster,
    /// The options that send the smoke test to the stand-in.
    smoke: String,
    services: Services,
    resolver: Resolver,
}

impl Staging {
    async fn start() -> Self {
        let small = "--set regions.nyc1.control_plane.count=1";
        let (laptop, resolver, bootstrap) = staging(Kind::Terraform, small).await;
        let (services, smoke) = start_services(&laptop, OLD_NAME, "nyc1");
        let nyc1 = LiveCluster::start(&laptop, "staging-nyc1").await;
        let script = format!("{bootstrap} --until smoke {smoke}");
        laptop.run(&script).await.succeeds();
        Self {
            laptop,
            nyc1,
            smoke,
            services,
            resolver,
        }
    }

    /// Changes the environment's file, and merges that.
    async fn edit(&self, options: &str) {
        let init = format!("git pull -q && flux inferadb init staging --yes {options}");
        self.laptop.run(&init).await.succeeds();
        self.laptop.push().await;
    }

    /// Merges a change whose files only `apply` writes.
    async fn merge(&self, options: &str) {
        self.edit(options).await;
        let unchanged = "git diff --exit-code HEAD~1 -- flux/clusters/staging-nyc1 secrets";
        self.laptop.run(unchanged).await.succeeds();
    }

    /// Starts `apply` in a new clone.
    async fn spawn(&self, options: &str) -> Session {
        let url = self.laptop.git_url();
        let clone = format!("find . -mindepth 1 -delete && git clone -q {url} .");
        self.laptop.run(&clone).await.succeeds();
        self.laptop.spawn(&format!(
            "exec flux inferadb apply staging --yes --resolver {} {} {options}",
            self.resolver.address, self.smoke
        ))
    }

    async fn apply(&self, options: &str) -> Ended {
        self.spawn(options).await.finish().await
    }

    async fn kill(&self, kill: Kill) {
        let mut session = self.spawn("").await;
        let killer = session.killer();
        match kill {
            Kill::AtCall(call) => {
                let (call, ledger) = (
                    Matcher::cloud("digitalocean", call),
                    self.laptop.sandbox.ledger(),
                );
                ledger.on_answer(call, true, move |_| async move { killer() });
            }
            Kill::AtOutput(text) => {
                session.wait_for(text).await;
                killer();
            }
        }
        let ended = session.finish().await;
        assert_eq!(ended.code, None, "it was not killed:\n{}", ended.output);
    }

    /// Follows the advice for the lock of a run that was killed elsewhere.
    async fn unlock(&self) {
        let output = self.apply("").await.output;
        let (_, advice) = output
            .split_once("If that run was killed, run `")
            .expect(&output);
        let [command, _, folder, ..] = advice.split('`').collect::<Vec<_>>()[..] else {
            panic!("{advice}")
        };
        let command = command.replace("force-unlock", "force-unlock -force");
        let script = format!("cd {folder} && unset AWS_PROFILE && {command}");
        self.laptop.run(&script).await.succeeds();
    }

    /// Returns the names that the gateway serves, and those that DNS has.
    async fn names(&self) -> [String; 2] {
        let listeners =
            "get gateway public -n envoy-gateway-system -o jsonpath={..listeners[*].hostname}";
        let served = self.nyc1.kubectl(listeners).await;
        let certified =
            "get certificate public -n envoy-gateway-system -o jsonpath={.spec.dnsNames}";
        let certified = self.nyc1.kubectl(certified).await;
        let records = self.laptop.documents_of("domain_record");
        let among = |is_there: &dyn Fn(&str) -> bool| {
            let names = ["api", "authz"].into_iter().filter(|name| is_there(name));
            names.collect::<Vec<_>>().join(" ")
        };
        [
            among(&|name| {
                [&served, &certified]
                    .iter()
                    .all(|it| it.contains(&format!("{name}.")))
            }),
            among(&|name| records.iter().any(|it| it["name"] == name)),
        ]
    }

    async fn grow_the_database(&self) {
        let nodes = "get configmap cluster-settings -n flux-system -o jsonpath={.data.FDB_NODES}";
        self.edit("--set regions.nyc1.worker_pools.database.count=4")
            .await;
        self.kill(Kill::AtCall("POST /v2/droplets")).await;
        assert_eq!(self.nyc1.kubectl(nodes).await, "3");
        self.add_node().await;
        self.unlock().await;
        self.kill(Kill::AtOutput("Checking staging after the change"))
            .await;
        self.apply("").await.succeeds();
        assert_eq!(self.nyc1.kubectl(nodes).await, "4");
        // Only the holder adds processes, and its pod runs nothing here.
        let processes = "get foundationdbcluster -n inferadb -o jsonpath={..processCounts.storage}";
        assert_eq!(self.nyc1.kubectl(processes).await, "3");
        let droplets = self.laptop.names_of("droplet");
        assert_eq!(
            droplets.iter().filter(|it| it.contains("database")).count(),
            4
        );
    }

    /// Plays the kubelet of the new Droplet.
    async fn add_node(&self) {
        let node = self.nyc1.kubectl("get node database-3 -o json").await;
        let mut node: Json =
            serde_json::from_str(&node.replace("database-3", "database-4")).unwrap();
        node["metadata"] = json!({ "name": "database-4", "labels": node["metadata"]["labels"] });
        let file = self.laptop.home().join("node.json");
        fs::write(&file, node.to_string()).unwrap();
        self.nyc1
            .kubectl(&format!("create -f {}", file.display()))
            .await;
    }

    async fn change_the_public_name(&mut self) {
        self.merge("--set dns_record=authz").await;
        self.kill(Kill::AtOutput("Pushed \"Prepare the changes"))
            .await;
        self.kill(Kill::AtCall("POST /v2/domains/{domain_name}/records"))
            .await;
        assert_eq!(self.names().await, ["api authz"; 2]);
        // The stand-in has no certificate for the new name yet.
        let ended = self.apply("--timeout 90s").await;
        assert_eq!(ended.code, Some(1), "{}", ended.output);
        assert_eq!(self.names().await, ["api authz"; 2]);

        (self.services, self.smoke) = start_services(&self.laptop, NEW_NAME, "nyc1");
        self.kill(Kill::AtOutput("Pushed \"Finish the changes"))
            .await;
        self.apply("").await.succeeds();
        assert_eq!(self.names().await, ["authz"; 2]);
    }

    async fn refuse_a_wrong_git_url(&self) {
        let url = self.laptop.git_url();
        self.merge(&format!("--git-url {}", url.replace("deploy", "typo")))
            .await;
        assert_fails(&self.laptop, "flux inferadb apply staging --yes", "git_url").await;
        let synced = "get fluxinstance,gitrepository -n flux-system -o jsonpath={..url}";
        assert!(!self.nyc1.kubectl(synced).await.contains("typo"));
        self.merge(&format!("--git-url {url}")).await;
    }

    /// No region's values show that the killed run has encrypted the secrets for someone else.
    async fn revert_new_recipients(&self) {
        let laptop = &self.laptop;
        let with = |other: &str| {
            format!(
                "--secret-recipients $(age-keygen -y {KEY_FILE}),$(age-keygen -y ~/{other}.txt)"
            )
        };
        let readers = "for person in second wrong; do
              XDG_CONFIG_HOME=~/none SOPS_AGE_KEY_FILE=~/$person.txt \\
                sops -d secrets/staging/control.yaml >/dev/null 2>&1 && echo $person
            done; true";
        laptop.new_age_key("~/wrong.txt").await;
        self.merge(&with("wrong")).await;
        self.kill(Kill::AtOutput("Applying the account")).await;
        self.merge(&with("second")).await;
        assert_eq!(laptop.run(readers).await.succeeds(), "wrong\n");
        self.apply("").await.succeeds();
        assert_eq!(laptop.run(readers).await.succeeds(), "second\n");
    }

    /// A person leaves with the same change, and must not be able to read the new region's keys.
    async fn add_a_region(&self) -> LiveCluster {
        let laptop = &self.laptop;
        laptop.new_age_key("~/third.txt").await;
        self.merge(&format!(
            "--with tailscale --region sfo3 {} \
             --secret-recipients $(age-keygen -y {KEY_FILE}),$(age-keygen -y ~/third.txt)",
            laptop.network("sfo1", 1)
        ))
        .await;
        let sfo1 = LiveCluster::start(laptop, "staging-sfo1").await;
        self.kill(Kill::AtCall("POST /v2/spaces/keys")).await;
        self.kill(Kill::AtCall("POST /v2/droplets")).await;
        self.unlock().await;
        self.kill(Kill::AtOutput(": flux-operator\n")).await;
        assert!(!self.knows_sfo1().await);
        self.apply("").await.succeeds();
        assert!(self.knows_sfo1().await);
        let ready =
            "get kustomization database -n flux-system -o jsonpath={..conditions[0].status}";
        assert_eq!(sfo1.kubectl(ready).await, "True");
        let read_by_second = "for commit in $(git log --format=%h -- 'secrets/staging/*sfo1*'); do
              for file in $(git ls-tree -r --name-only $commit secrets | grep sfo1); do
                git show $commit:$file | XDG_CONFIG_HOME=~/none SOPS_AGE_KEY_FILE=~/second.txt \\
                  sops -d --input-type yaml /dev/stdin >/dev/null 2>&1 && echo reads || echo refused
              done
            done | sort -u";
        assert_eq!(laptop.run(read_by_second).await.succeeds(), "refused\n");
        sfo1
    }

    async fn remove_the_region(&self) {
        let destroy = "flux inferadb destroy staging sfo1 --confirm staging";
        self.merge("--set regions.sfo1=null").await;
        assert_fails(
            &self.laptop,
            "flux inferadb apply staging --yes",
            "still exists",
        )
        .await;
        // The stand-ins for the databases have volumes, but answer no command.
        assert_fails(&self.laptop, destroy, "may have the newest data").await;
        // This provider leads to the sandbox's own clusters, which have no database.
        let provider = test_support::built("terraform-provider-inferadb");
        let destroy = format!("INFERADB_PROVIDER={} {destroy}", provider.display());
        self.laptop.run(&destroy).await.succeeds();
        self.kill(Kill::AtOutput("Pushed \"Apply the changes"))
            .await;
        self.apply("").await.succeeds();
        assert!(!self.knows_sfo1().await);
        let is_gone = "! git ls-files flux terraform environments | grep sfo1";
        self.laptop.run(is_gone).await.succeeds();
    }

    async fn knows_sfo1(&self) -> bool {
        let read =
            "get configmap cluster-settings -n flux-system -o jsonpath={.data.FLEET_CLUSTERS}";
        self.nyc1.kubectl(read).await.contains("sfo1")
    }

    async fn assert_is_complete(&self) {
        let plan = "flux inferadb plan staging --exit-code";
        self.laptop.run(plan).await.succeeds();
        let violations = self.laptop.sandbox.nodes().unwrap().violations();
        assert_eq!(violations, Vec::<String>::new());
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow, needs terraform, aws, flux-live, kubectl, kustomize, charts, schemas, helm, machinery, gpg, unzip, age, sops"]
async fn the_database_grows_and_the_public_name_moves() {
    let mut staging = Staging::start().await;
    staging.refuse_a_wrong_git_url().await;
    staging.revert_new_recipients().await;
    staging.grow_the_database().await;
    staging.change_the_public_name().await;
    staging.assert_is_complete().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow, needs terraform, aws, flux-live, kubectl, kustomize, charts, schemas, helm, machinery, gpg, unzip, age, sops"]
async fn a_region_comes_and_goes() {
    let staging = Staging::start().await;
    let _sfo1 = staging.add_a_region().await;
    staging.remove_the_region().await;
    staging.assert_is_complete().await;
}
