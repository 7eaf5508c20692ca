//! The processes of one region.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::process::{Command, Output};
use std::sync::{Arc, Mutex};

use inferadb_recovery::pods::{Availability, Gate};
use serde_json::{Value, json};
use test_support::{program, repository};

use super::network::{self, GATEWAY};
use super::pod::{Node, Pod, items, text};
use crate::database::cluster::{self, Cluster, PODS};
use crate::workspace::Workspace;

const DOMAIN: &str = "inferadb.svc.cluster.local";
/// Without a delay between the regions, the DR agents would commit as fast as the CPU allows. See
/// docs/architecture-decisions/tests.md.
const SERVER_KNOBS: &str = "--knob-commit-transaction-batch-interval-min=0.1 \
                            --knob-commit-transaction-batch-interval-max=0.1 \
                            --knob-metric-update-rate=0.5 --knob-run-loop-profiling-interval=0";
/// One task for each second of the log. With the default of ten, a busy machine never catches up.
const AGENT_KNOB: &str = "--knob-backup-block-size=1000000";
const GATE_PORT: u16 = 8090;
const STATUS_PORT: u16 = 8080;

/// The servers of a region. Nodes are spread over three zones.
#[derive(Clone, Copy)]
pub(crate) struct Layout {
    pub(crate) mode: &'static str,
    pub(crate) nodes: usize,
    /// Each node has a server of each. That of the first is a coordinator.
    pub(crate) classes: &'static [&'static str],
}

pub(crate) struct Region {
    pub(crate) cluster: Arc<Cluster>,
    pub(super) node: Node,
    /// The output of kustomize, with variables.
    manifests: String,
    pods: Mutex<BTreeMap<String, Arc<Pod>>>,
}

impl Region {
    /// Creates the network with its DNS server, the buckets, and the servers' pods. No pod runs
    /// yet.
    pub(super) fn new(
        workspace: &Workspace,
        name: &'static str,
        cluster: Arc<Cluster>,
        layout: Layout,
    ) -> Self {
        let settings = cluster.settings();
        let pods = settings["POD_CIDR"].trim_end_matches(".0/16");
        let s3 = format!("s3.{}.amazonaws.com", settings["PROVIDER_REGION"]);
        let dns = format!("{}.10", pods.replace("10.1", "10.2"));
        let s3_address = format!("10.0.0.{}", &pods[3..6]);
        network::add_region(workspace, name, pods, &dns);
        network::issue_certificates(workspace, "Amazon", &[&s3]);
        let write = |file: &str, text: &str| workspace.write(&format!("{name}/{file}"), text);
        let amazon = workspace.read(&format!("secrets/{s3}-tls/ca.crt"));
        let credentials =
            json!({ "accounts": { format!("@{s3}"): { "api_key": "key", "secret": "secret" } } });
        write(
            "backup-credentials/credentials.json",
            &credentials.to_string(),
        );
        write(
            "backup-credentials/ca.crt",
            &(workspace.read("secrets/fdb-tools-tls/ca.crt") + &amazon),
        );
        write("amazon.crt", &amazon);
        write(
            "resolv.conf",
            &format!("nameserver {dns}\nsearch {DOMAIN}\n"),
        );
        write("nsswitch.conf", "hosts: files dns\n");
        // kustomize only takes relative paths.
        let tree = format!(
            "{}..{}/flux",
            "../".repeat(workspace.path(name).iter().count()),
            repository().display()
        );
        let mode = layout.mode.replace("single", "double");
        write(
            "kustomization.yaml",
            &format!(
                "resources: [{tree}/database/staging, {tree}/database/roles/standby/agents]\n\
                 components: [{tree}/database/modes/{mode}, {tree}/homes/aws/with-full/database]"
            ),
        );
        let manifests = workspace.shell(&format!(
            "'{}' build {name}",
            program("kustomize").display()
        ));
        let variables = [
            ("AWS_ACCESS_KEY_ID", "key"),
            ("AWS_SECRET_ACCESS_KEY", "secret"),
            ("AWS_CA_BUNDLE", "/etc/amazon.crt"),
        ];
        let variables = variables
            .map(|(name, value)| (name, value.to_owned()))
            .into_iter();
        let variables = variables
            .chain([("AWS_ENDPOINT_URL", format!("https://{s3}"))])
            .chain([(
                "LD_LIBRARY_PATH",
                std::env::var("FDB_CLIENT_LIB_PATH").unwrap(),
            )])
            .collect();
        let node = Node {
            network: name,
            folder: workspace.path(name),
            variables,
        };
        let region = Self {
            cluster,
            node,
            manifests,
            pods: Mutex::default(),
        };

        let public = format!("{}.{}", settings["DNS_RECORD"], settings["DNS_ZONE"]);
        let mut hosts =
            format!("{GATEWAY} {public}\n{s3_address} {s3}\n{pods}.1 fdb-status.{DOMAIN}\n");
        let mut coordinators = Vec::new();
        for (number, (class, node)) in (64..).zip(
            layout
                .classes
                .iter()
                .flat_map(|class| (0..layout.nodes).map(move |it| (class, it))),
        ) {
            let id = format!("{class}-{}{node}", &pods[3..6]);
            let address = format!("{pods}.{number}");
            writeln!(hosts, "{address} {id}.inferadb-fdb.{DOMAIN}").unwrap();
            coordinators.extend(
                (*class == layout.classes[0])
                    .then(|| format!("{id}.inferadb-fdb.{DOMAIN}:4500:tls")),
            );
            region.add_server(&id, class, node, &address);
        }
        write("hosts", &hosts);
        write(
            "fdb-cluster-file/cluster-file",
            &format!("inferadb_fdb:{name}@{}", coordinators.join(",")),
        );
        workspace.shell(&format!(
            "mkdir -p {name}/s3/{bucket} {name}/versions
             ip netns exec {name} dnsmasq -d -C /dev/null --no-resolv --no-hosts -H $PWD/{name}/hosts --local=/#/ >{name}/dns.log 2>&1 &
             '{server}' --access key --secret secret --region {cloud} --port {s3_address}:443 --cert $PWD/secrets/{s3}-tls/tls.crt \
               --key $PWD/secrets/{s3}-tls/tls.key posix --versioning-dir $PWD/{name}/versions $PWD/{name}/s3 >{name}/s3.log 2>&1 &",
            bucket = settings["FDB_BACKUP_BUCKET"],
            server = program("versitygw").display(),
            cloud = settings["PROVIDER_REGION"],
        ));
        region
    }

    /// Returns an object as Flux would apply it now.
    pub(crate) fn object(&self, kind: &str, name: &str) -> Value {
        let is_wanted = |text: &&str| {
            text.contains(&format!("\nkind: {kind}\n"))
                && text.contains(&format!("\n  name: {name}\n"))
        };
        let text = self
            .manifests
            .split("\n---\n")
            .find(is_wanted)
            .unwrap()
            .to_owned();
        let text = self
            .cluster
            .settings()
            .iter()
            .fold(text, |text, (key, value)| {
                text.replace(&format!("${{{key}}}"), value)
                    .replace(&format!(r#"${{{key}:=""}}"#), value)
            });
        serde_saphyr::from_str(&text).unwrap()
    }

    /// Does what the operator and its monitor do with the `FoundationDBCluster`.
    fn add_server(&self, id: &str, class: &str, node: usize, address: &str) {
        let database = &self.object("FoundationDBCluster", "inferadb-fdb")["spec"];
        let zone = format!("zone-{}", node % 3);
        let general = &database["processes"]["general"];
        let own = format!(
            "fdbserver --cluster-file=/data/fdb.cluster --seed-cluster-file=/seed/cluster-file \
             --datadir=/data --logdir=/data --public-address={address}:4500:tls --class={class} \
             --locality-zoneid=node-{node} --locality-machineid=node-{node} --tls-verify-peers={} \
             {SERVER_KNOBS}",
            text(&database["mainContainer"]["peerVerificationRules"])
        );
        let custom =
            items(&general["customParameters"]).map(|parameter| format!("--{}", text(parameter)));
        let custom = custom
            .map(|parameter| parameter.replace("$NODE_LABEL_TOPOLOGY_KUBERNETES_IO_ZONE", &zone));
        let mut spec = general["podTemplate"]["spec"].clone();
        spec["containers"][0]["command"] =
            own.split(' ').map(str::to_owned).chain(custom).collect();
        for (name, path) in [("data", "/data"), ("fdb-cluster-file", "/seed")] {
            spec["volumes"]
                .as_array_mut()
                .unwrap()
                .push(json!({ "name": name }));
            spec["containers"][0]["volumeMounts"]
                .as_array_mut()
                .unwrap()
                .push(json!({ "name": name, "mountPath": path }));
        }
        self.pods
            .lock()
            .unwrap()
            .insert(id.to_owned(), Arc::new(Pod::new(&self.node, id, spec)));
        let labels = json!({
            "foundationdb.org/fdb-cluster-name": "inferadb-fdb", "foundationdb.org/fdb-process-class": class,
            "foundationdb.org/fdb-process-group-id": id, "zone": zone,
        });
        let mut pod = cluster::pod(id, &labels, &["foundationdb"]);
        pod["spec"] = json!({ "nodeName": format!("node-{node}") });
        self.cluster.put(&format!("{PODS}/{id}"), &pod);
        let metadata = json!({ "name": format!("node-{node}"), "labels": { "topology.kubernetes.io/zone": zone } });
        self.cluster.put(
            &format!("/api/v1/nodes/node-{node}"),
            &json!({ "metadata": metadata }),
        );
    }

    /// Does what the operator does when the pod of a server was deleted. `before` are the objects
    /// of the servers' pods at an earlier time.
    pub(super) fn recreate_servers(&self, before: &[Value]) {
        for object in before {
            let name = text(&object["metadata"]["name"]);
            let path = format!("{PODS}/{name}");
            if self.cluster.get(&path).is_none() {
                let pod = self.pod(name).unwrap();
                pod.signal("KILL", None);
                pod.start("foundationdb");
                self.cluster.put(&path, object);
                let uid = format!(
                    "{}+",
                    object["metadata"]["uid"].as_str().unwrap_or_default()
                );
                let ready = json!({ "conditions": [{ "type": "Ready", "status": "True" }] });
                self.cluster.put(
                    &path,
                    &json!({ "metadata": { "uid": uid }, "status": ready }),
                );
            }
        }
    }

    /// Returns the pods with a label.
    pub(crate) fn select(&self, selector: &str) -> Vec<Arc<Pod>> {
        self.cluster
            .list(PODS, Some(selector))
            .iter()
            .filter_map(|pod| self.pod(text(&pod["metadata"]["name"])))
            .collect()
    }

    pub(crate) fn servers(&self) -> Vec<Arc<Pod>> {
        self.select("foundationdb.org/fdb-cluster-name=inferadb-fdb")
    }

    pub(crate) fn pod(&self, name: &str) -> Option<Arc<Pod>> {
        self.pods.lock().unwrap().get(name).cloned()
    }

    /// Replaces the pod of a Deployment, and starts some of its containers.
    pub(super) fn deploy(&self, name: &str, containers: &[&str]) {
        self.delete(name);
        let mut spec = self.object("Deployment", name)["spec"]["template"]["spec"].take();
        for container in spec["containers"].as_array_mut().unwrap() {
            if let Some(command) = container["command"].as_array_mut() {
                slow_down(command);
                // The pods of a region share an address.
                if name == "region-gate" {
                    command.push(format!("--listen=127.0.0.1:{GATE_PORT}").into());
                }
            }
        }
        let pod = Pod::new(&self.node, name, spec);
        if name == "dr-agent" {
            printed(&pod.exec("hosts", &pod.entry_point("hosts")));
        }
        // What the init container of `fdb-status` does.
        let libraries = pod.folder.join("fdb-libraries");
        std::fs::create_dir(&libraries).unwrap();
        let library = std::env::var("FDB_CLIENT_LIB_PATH").unwrap() + "/libfdb_c.so";
        if name == "fdb-status" {
            std::fs::copy(library, libraries.join("libfdb_c_7.3.so")).unwrap();
        }
        for container in containers {
            pod.start(container);
        }
        self.pods
            .lock()
            .unwrap()
            .insert(name.to_owned(), Arc::new(pod));
    }

    pub(super) fn delete(&self, name: &str) {
        if let Some(pod) = self.pods.lock().unwrap().remove(name) {
            pod.signal("KILL", None);
        }
    }

    /// Runs a `CronJob` once, and returns its log.
    pub(crate) fn run_job(&self, name: &str) -> String {
        let pod = Pod::new(
            &self.node,
            name,
            self.object("CronJob", name)["spec"]["jobTemplate"]["spec"]["template"]["spec"].take(),
        );
        printed(&pod.exec("foundationdb", &pod.entry_point("foundationdb")))
    }

    /// Creates the database with a version, on empty disks.
    pub(crate) fn create(&self, mode: &str, version: u64) {
        self.boot(|| {
            let settings = &self.object("FoundationDBCluster", "inferadb-fdb")["spec"]["databaseConfiguration"];
            self.fdbcli(&format!("configure new {mode} {} logs={}", text(&settings["storage_engine"]), settings["logs"]));
            self.fdbcli(&format!("advanceversion {version}"));
        });
    }

    /// Starts the servers, and after `prepare` the other pods.
    pub(crate) fn boot(&self, prepare: impl FnOnce()) {
        self.servers()
            .iter()
            .for_each(|pod| pod.start("foundationdb"));
        self.deploy("fdb-status", &[]);
        prepare();
        self.deploy("fdb-status", &["foundationdb", "epoch"]);
        self.deploy("fdb-backup-agent", &["foundationdb"]);
        self.deploy("region-gate", &["gate"]);
        self.cluster.set_reachable(true);
    }

    /// Kills everything but the disks.
    pub(crate) fn lose_power(&self) {
        self.cluster.set_reachable(false);
        self.pods
            .lock()
            .unwrap()
            .values()
            .for_each(|pod| pod.signal("KILL", None));
        self.delete("region-gate");
    }

    /// Replaces the region with a new one that has an empty database.
    pub(crate) fn rebuild(&self) {
        self.lose_power();
        for pod in self.servers() {
            std::fs::rename(pod.folder.join("data"), pod.folder.join("lost")).unwrap();
        }
        self.create("single", 0);
    }

    pub(crate) fn is_locked(&self) -> bool {
        let answer = self.try_fdbcli("get a");
        String::from_utf8_lossy(&answer.stderr).contains("Database is locked")
    }

    pub(crate) fn try_fdbcli(&self, commands: &str) -> Output {
        self.pod("fdb-status").unwrap().exec(
            "foundationdb",
            &["fdbcli", "--timeout", "180", "--exec", commands],
        )
    }

    pub(crate) fn fdbcli(&self, commands: &str) -> String {
        // fdbcli has no retry loop, and a recovery fails the transactions that are under way.
        let mut attempts = (0..3).map(|_| self.try_fdbcli(commands));
        let success = attempts.find(|output| output.status.success());
        printed(&success.unwrap_or_else(|| self.try_fdbcli(commands)))
    }

    /// Returns a page of a pod, or nothing.
    fn page(&self, port: u16, path: &str) -> String {
        let output = Command::new("nsenter")
            .arg(format!("--net=/run/netns/{}", self.node.network))
            .args([
                "curl",
                "--silent",
                "--fail",
                "--noproxy",
                "*",
                "--max-time",
                "10",
            ])
            .arg(format!("http://127.0.0.1:{port}/{path}"))
            .output();
        String::from_utf8_lossy(&output.unwrap().stdout)
            .trim()
            .to_owned()
    }

    /// Returns what the gate has last stored. The tests ask for it too often to send requests.
    pub(crate) fn gate(&self) -> String {
        let memory = self
            .pod("region-gate")
            .map(|pod| pod.read("memory/gate.json"));
        let gate = memory.and_then(|text| serde_json::from_str::<Gate>(&text).ok());
        let state = gate.and_then(|gate| gate.is_open());
        state
            .map_or("", |is_open| if is_open { "open" } else { "closed" })
            .to_owned()
    }

    pub(crate) fn availability(&self) -> Option<Availability> {
        serde_json::from_str(&self.page(STATUS_PORT, "database")).ok()
    }

    /// Returns what the exporter last published.
    pub(crate) fn metrics(&self) -> BTreeMap<String, f64> {
        let text = self.page(STATUS_PORT, "metrics");
        let samples = text
            .lines()
            .filter(|line| !line.starts_with('#'))
            .filter_map(|line| line.split_once(' '));
        samples
            .map(|(name, value)| (name.to_owned(), value.parse().unwrap()))
            .collect()
    }

    pub(crate) fn is(&self, metric: &str) -> bool {
        self.metrics().get(metric).is_some_and(|value| *value > 0.0)
    }
}

/// Makes a container leave more of the CPU to the servers.
fn slow_down(command: &mut Vec<Value>) {
    if command.contains(&json!("replicate")) {
        command.extend(["--", AGENT_KNOB].map(Value::from));
    }
}

#[track_caller]
pub(crate) fn printed(output: &Output) -> String {
    let text = String::from_utf8_lossy(&output.stdout).into_owned();
    assert!(
        output.status.success(),
        "{text}{}",
        String::from_utf8_lossy(&output.stderr)
    );
    text
}
