//! Up to three regions on one machine.
//!
//! Real: FoundationDB with mutual TLS, our agent with the commands, variables and volumes of
//! their manifests, a DNS server, an S3 server, the AWS CLI and Git. Played: the Kubernetes API,
//! the kubelet, Flux, the operator, Cilium, Tailscale, STS, Route 53 and InferaDB's services.

mod network;
mod pod;
mod region;
mod writer;

use std::collections::BTreeSet;
use std::process::{Command, Stdio};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use serde_json::{Value, json};
use stand_in::Fault;

use crate::database::cluster::{Backend, PODS};
use crate::database::fork::{Fork, REGIONS, recording};
use crate::workspace::{Run, Workspace};
pub(super) use region::{Layout, Region, printed};
pub(super) use writer::{Commit, keys};

pub(super) const ONE_SERVER: Layout = Layout {
    mode: "single",
    nodes: 1,
    classes: &["unset"],
};
/// The version of a database that is one year old. The other region's is new, so a copy makes its
/// version jump.
pub(super) const OLD_VERSION: u64 = 365 * 86_400 * 1_000_000;
/// What `bootstrap` would have generated.
const SECRETS: [(&str, &str); 3] = [
    (
        "control",
        r#"{"master_key": "bWFzdGVy", "private_key": "a"}"#,
    ),
    ("engine", r#"{"private_key": "b"}"#),
    ("foundationdb-ca", r#"{"certificate": "c", "key": "d"}"#),
];
const PRINT_LOGS: &str = "tail -n 6 */*.log */pods/*/*.log | cut -c -300
    cat home/.local/state/flux-inferadb/* | grep -v ': GET ' | tail -n 40 | cut -c -1500";

pub(super) struct World {
    pub(super) fork: Fork,
    pub(super) regions: Vec<Region>,
    pub(super) is_cut: AtomicBool,
    /// Keeps the public name from answering with 200.
    pub(super) are_services_down: AtomicBool,
    commits: Mutex<Vec<Commit>>,
    plugin: Mutex<Plugin>,
}

/// What the running command has done.
#[derive(Default)]
struct Plugin {
    calls: Vec<Value>,
    changes: Vec<String>,
    /// The process to kill after a change that is not in `killed_after`.
    victim: Option<u32>,
    killed_after: BTreeSet<String>,
}

/// Returns how long it took.
#[track_caller]
pub(super) fn wait_until(event: &str, has_happened: impl Fn() -> bool) -> Duration {
    let started = Instant::now();
    let mut checked = started;
    while !has_happened() {
        assert!(
            started.elapsed() < Duration::from_mins(6),
            "timed out waiting until {event}"
        );
        // A check that starts programs must leave the CPU to the servers.
        let pause = checked.elapsed() * 5;
        std::thread::sleep(pause.clamp(Duration::from_millis(200), Duration::from_secs(4)));
        checked = Instant::now();
    }
    println!("{event} after {:.1?}", started.elapsed());
    started.elapsed()
}

impl World {
    /// Starts a region for each layout. Returns `None` in the outer process, once the test has
    /// passed in the inner one.
    pub(super) fn start(environment: &str, layouts: &[Layout]) -> Option<&'static Self> {
        network::isolate().then_some(())?;
        printed(
            &Command::new("ip")
                .args(["link", "set", "lo", "up"])
                .output()
                .unwrap(),
        );
        let fork = Fork::new(environment, layouts.len().max(2));
        network::start(&fork.workspace, fork.services.port());
        for cluster in &fork.clusters {
            cluster.set_reachable(false);
        }
        for (name, secret) in SECRETS {
            fork.workspace
                .write(&format!("provider/store/{name}"), secret);
        }
        deliver_fingerprint(&fork.workspace);
        network::issue_certificates(
            &fork.workspace,
            "foundationdb",
            &["fdb-server", "fdb-tools", "fdb-client", "fdb-dr"],
        );
        let regions = REGIONS.into_iter().zip(&fork.clusters).zip(layouts);
        let regions = regions
            .map(|((name, cluster), layout)| {
                Region::new(&fork.workspace, name, Arc::clone(cluster), *layout)
            })
            .collect();
        let (is_cut, are_services_down, commits, plugin) = Default::default();
        let world = &*Box::leak(Box::new(Self {
            fork,
            regions,
            is_cut,
            are_services_down,
            commits,
            plugin,
        }));
        let report = std::panic::take_hook();
        std::panic::set_hook(Box::new(move |panic| {
            println!("{}", world.fork.workspace.shell(PRINT_LOGS));
            report(panic);
            std::process::exit(1);
        }));
        for ((region, layout), version) in
            world.regions.iter().zip(layouts).zip([OLD_VERSION, 0, 0])
        {
            region.cluster.backend.get_or_init(|| world);
            region.create(layout.mode, version);
        }
        writer::open_accounts(&world.regions[0]);
        for region in &world.regions {
            std::thread::spawn(|| writer::write(region, &world.commits));
        }
        std::thread::spawn(|| world.play_controllers());
        world.await_commits();
        wait_until("the first region serves", || {
            world.regions[0].gate() == "open"
        });
        Some(world)
    }

    /// Plays Flux for the DR agents, the operator, Cilium, the Job controller and Route 53.
    fn play_controllers(&self) {
        let mut serving = 0;
        let mut has_zone_fault = false;
        let mut job_started = None;
        let mut servers = Vec::new();
        let mut sources = vec![String::new(); self.regions.len()];
        loop {
            std::thread::sleep(Duration::from_millis(200));
            for (region, deployed) in self.regions.iter().zip(&mut sources) {
                let source = &region.cluster.settings()["ACTIVE_REGION_DNS"];
                if region.cluster.is_active("database") || !region.cluster.is_reachable() {
                    region.delete("dr-agent");
                } else if region.pod("dr-agent").is_none() || deployed != source {
                    deployed.clone_from(source);
                    region.deploy("dr-agent", &["agent", "reverse-agent", "link"]);
                }
            }

            let first = &self.regions[0];
            first.recreate_servers(&servers);
            servers = first
                .cluster
                .list(PODS, Some("foundationdb.org/fdb-cluster-name=inferadb-fdb"));
            let has_fault = |namespace| {
                first
                    .cluster
                    .get(&format!("/apis/cilium.io/v2/namespaces/{namespace}/ciliumnetworkpolicies/inferadb-chaos"))
                    .is_some()
            };
            network::set_link(!self.is_cut.load(Ordering::SeqCst) && !has_fault("tailscale"));
            if has_fault("inferadb") != has_zone_fault {
                has_zone_fault = !has_zone_fault;
                let pods = if has_zone_fault {
                    first.select("inferadb.com/chaos=1")
                } else {
                    first.servers()
                };
                for pod in pods {
                    pod.signal(if has_zone_fault { "STOP" } else { "CONT" }, None);
                }
            }
            let deadline = first
                .cluster
                .list("/apis/batch/", None)
                .first()
                .and_then(|job| job["spec"]["activeDeadlineSeconds"].as_u64());
            job_started = deadline.map(|_| job_started.unwrap_or_else(Instant::now));
            if job_started
                .zip(deadline)
                .is_some_and(|(started, deadline)| started.elapsed().as_secs() >= deadline)
            {
                first.cluster.objects.lock().unwrap().retain(|_, it| {
                    it["kind"] != "Job" && it["metadata"]["ownerReferences"].is_null()
                });
            }

            let is_healthy = |index: &usize| {
                self.regions[*index].cluster.runs_clients() && self.regions[*index].gate() == "open"
            };
            let healthy = [serving]
                .into_iter()
                .chain(0..self.regions.len())
                .find(is_healthy);
            serving = healthy.unwrap_or(serving);
            self.fork.services.answer_as(REGIONS[serving]);
            let epoch =
                self.regions[serving].cluster.settings()["POD_CIDR"].replace(".0/16", ".1:8081");
            let has_gateway = !self.are_services_down.load(Ordering::SeqCst);
            self.fork
                .services
                .forward_epochs(has_gateway.then(|| epoch.parse().unwrap()));
            self.fork.services.inject(
                (healthy.is_none() || self.are_services_down.load(Ordering::SeqCst))
                    .then_some(Fault::EngineDown),
            );
        }
    }

    pub(super) fn commits(&self) -> Vec<Commit> {
        self.commits.lock().unwrap().clone()
    }

    pub(super) fn await_commits(&self) {
        let before = self.commits().len();
        wait_until("the writer has 20 more commits", || {
            self.commits().len() > before + 20
        });
    }

    /// Returns the acknowledged commits that a database does not have.
    pub(super) fn lost_in(&self, region: &Region) -> Vec<Commit> {
        let commits = self.commits();
        let keys = keys(region);
        println!(
            "{} has {} keys, for {} acknowledged commits",
            region.cluster.name,
            keys.len(),
            commits.len()
        );
        commits
            .into_iter()
            .filter(|commit| !keys.contains(&commit.key))
            .collect()
    }

    /// Returns the longest time between two commits, from the commit with this index.
    pub(super) fn longest_pause(&self, first: usize) -> time::Duration {
        self.commits()[first - 1..]
            .windows(2)
            .map(|pair| pair[1].acknowledged - pair[0].acknowledged)
            .max()
            .unwrap()
    }

    pub(super) fn run(&self, arguments: &str) -> Run {
        *self.plugin.lock().unwrap() = Plugin::default();
        let run = Run::of(&mut self.fork.command(arguments));
        assert!(!arguments.contains("--dry-run") || self.plugin.lock().unwrap().changes.is_empty());
        self.audit();
        run
    }

    /// Like `run`. With `RECORD=1`, it saves what the programs have printed.
    pub(super) fn record(&self, name: &str, arguments: &str) -> Run {
        let run = self.run(arguments);
        let Plugin { calls, .. } = &*self.plugin.lock().unwrap();
        save(
            name,
            &format!("{:#}", json!({ "arguments": arguments, "calls": calls })),
        );
        run
    }

    /// Runs a command, and kills it after its first change that it was not killed after before.
    /// Returns `None` if it did.
    pub(super) fn run_one_step(&self, arguments: &str) -> Option<Run> {
        let child = self
            .fork
            .command(arguments)
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .unwrap();
        self.plugin.lock().unwrap().victim = Some(child.id());
        let output = child.wait_with_output().unwrap();
        self.plugin.lock().unwrap().victim = None;
        let [stdout, stderr] =
            [output.stdout, output.stderr].map(|bytes| String::from_utf8(bytes).unwrap());
        let code = output.status.code()?;
        println!("$ {arguments}\n{stderr}{stdout}");
        Some(Run {
            code,
            stdout,
            stderr,
        })
    }

    /// Kills a command after each of its changes, and returns the run that finishes.
    pub(super) fn run_with_kills(&self, arguments: &str) -> Run {
        *self.plugin.lock().unwrap() = Plugin::default();
        let (kills, run) = (0..100)
            .find_map(|kills| Some((kills, self.run_one_step(arguments)?)))
            .unwrap();
        println!(
            "RESULT `{arguments}` has ended with {} after {kills} kills",
            run.code
        );
        assert!(kills > 0);
        self.audit();
        run
    }

    /// Checks the bank's total in each region that serves.
    fn audit(&self) {
        for region in &self.regions {
            if region.cluster.runs_clients() && region.gate() == "open" {
                keys(region);
            }
        }
    }
}

/// Plays External Secrets for the fingerprint of the master key.
pub(super) fn deliver_fingerprint(workspace: &Workspace) {
    let digest = workspace.shell("jq --join-output .master_key provider/store/control | sha256sum");
    workspace.write("secrets/master-key-fingerprint/fingerprint", &digest[..64]);
}

/// With `RECORD=1`, saves `status json` for the tests of the exporter.
pub(super) fn record_status(name: &str, region: &Region) {
    let output = region.fdbcli("status json");
    let status: Value = serde_json::from_str(&output[output.find('{').unwrap()..]).unwrap();
    save(&format!("status-{name}"), &status.to_string());
}

fn save(name: &str, text: &str) {
    if std::env::var_os("RECORD").is_some() {
        std::fs::write(recording(name), format!("{text}\n")).unwrap();
    }
}

impl Backend for World {
    fn exec(&self, cluster: &str, name: &str, container: &str, command: &[String]) -> Value {
        let region = self
            .regions
            .iter()
            .find(|region| region.cluster.name == cluster)
            .unwrap();
        let Some(pod) = region.pod(name) else {
            return json!({ "code": 137, "stdout": "", "stderr": "" });
        };
        // The pods share their process IDs, so the real `pkill` would hit all servers.
        if command[2] == "pkill" {
            pod.restart(container);
            return json!({ "code": 0, "stdout": "", "stderr": "" });
        }
        let arguments = ["timeout", "--foreground"]
            .into_iter()
            .chain(command[1..].iter().map(String::as_str));
        let output = pod.exec(container, &arguments.collect::<Vec<_>>());
        let [stdout, stderr] =
            [&output.stdout, &output.stderr].map(|bytes| String::from_utf8_lossy(bytes));
        let call = format!("{cluster}/{name}/{container}: {}", command[2..].join(" "));
        let result = json!({ "call": call, "code": output.status.code().unwrap_or(137), "stdout": stdout, "stderr": stderr });
        if !output.status.success() {
            println!("{result}");
        }
        self.plugin.lock().unwrap().calls.push(result.clone());
        result
    }

    fn changed(&self, change: String) {
        let mut plugin = self.plugin.lock().unwrap();
        plugin.changes.push(change.clone());
        // Values differ between runs. Flux' objects count as one, because `simulated` has a kill
        // after each of them.
        let words = change
            .split(' ')
            .filter(|word| !word.contains("/flux-system/"))
            .filter(|word| !word.contains('=') || word.starts_with("pinned"));
        let step = words
            .collect::<String>()
            .replace(|c: char| c.is_ascii_digit(), "");
        // The command has reported its outcome by then, so the next run would be a new one.
        if step.contains("Acknowledge") {
            return;
        }
        if let Some(victim) = plugin.victim.filter(|_| plugin.killed_after.insert(step)) {
            println!("killed after {change:.250}");
            Command::new("kill")
                .args(["-s", "KILL", &victim.to_string()])
                .output()
                .unwrap();
        }
    }
}
