//! Regions with simulated databases. The plugin and Git are real.

mod database;
mod programs;

use std::process::{Command, Stdio};
use std::sync::{Mutex, MutexGuard};

use inferadb_environment::Environment;
use serde_json::{Value, json};

use crate::database::cluster::Backend;
use crate::database::fork::{Fork, REGIONS};
use crate::question::Question;
use crate::workspace::Run;
use database::{Database, Databases};
use programs::Answer;

pub(super) const NYC1: usize = 0;
pub(super) const SFO1: usize = 1;
pub(super) const LON1: usize = 2;
pub(super) const PROMOTE: &str = "failover production --to sfo1 --yes --max-loss 1h";
/// Restores the commits of minute 0.
pub(super) const RESTORE: &str = "restore production nyc1 --backup old --to latest";

type Hook = Box<dyn FnOnce() -> Option<Answer> + Send>;

pub(super) struct World {
    pub(super) fork: Fork,
    databases: Mutex<Databases>,
    hook: Mutex<Option<(String, Hook)>>,
    /// A program fails if its cluster's name and its command contain this.
    pub(super) failing: Mutex<Option<&'static str>>,
    changes: Mutex<Vec<String>>,
    /// The process to kill after a change of Flux' objects that is not in `changes` yet.
    victim: Mutex<Option<u32>>,
}

impl World {
    /// nyc1 is active and has the commits of minute 0. The other databases are new.
    pub(super) fn new(regions: usize) -> &'static Self {
        Self::of("production", regions)
    }

    pub(super) fn of(environment: &str, regions: usize) -> &'static Self {
        Self::around(Fork::new(environment, regions))
    }

    pub(super) fn around(fork: Fork) -> &'static Self {
        let regions = fork.clusters.len();
        let mut databases = Databases::default();
        databases.clusters.clone_from(&fork.clusters);
        databases.sites.resize_with(regions, Database::default);
        databases.restore_blocks = 1;
        databases.write();
        databases
            .backups
            .insert("old".to_owned(), databases.sites[NYC1].data.clone());
        let world = &*Box::leak(Box::new(Self {
            fork,
            databases: Mutex::new(databases),
            hook: Mutex::default(),
            failing: Mutex::default(),
            changes: Mutex::default(),
            victim: Mutex::default(),
        }));
        for cluster in &world.fork.clusters {
            cluster.backend.get_or_init(|| world);
        }
        world
    }

    /// All regions have the minutes 0 and 1.
    pub(super) fn replicating(regions: usize) -> &'static Self {
        Self::new(regions).replicate()
    }

    pub(super) fn replicate(&'static self) -> &'static Self {
        self.databases().start_replication();
        self.pass(1);
        self
    }

    /// sfo1 was promoted, and has minute 2. nyc1 has returned, unlocked and with its new role.
    pub(super) fn promoted() -> &'static Self {
        let world = Self::replicating(2);
        world.set_running(NYC1, false);
        world.run(PROMOTE).exits(0);
        world.pass(1);
        world.set_running(NYC1, true);
        world.fork.clusters[NYC1].fetch();
        world
    }

    pub(super) fn databases(&self) -> MutexGuard<'_, Databases> {
        self.databases.lock().unwrap()
    }

    pub(super) fn pass(&self, minutes: u32) {
        (0..minutes).for_each(|_| self.databases().write());
    }

    pub(super) fn writes(&self, site: usize) -> Vec<u32> {
        self.databases().sites[site]
            .data
            .writes
            .iter()
            .copied()
            .collect()
    }

    pub(super) fn writers(&self) -> Vec<usize> {
        self.databases().writers()
    }

    pub(super) fn is_locked(&self, site: usize) -> bool {
        self.databases().sites[site].has("lock")
    }

    pub(super) fn set_running(&self, site: usize, is_running: bool) {
        self.fork.clusters[site].set_reachable(is_running);
        self.databases().sites[site].echo = None;
    }

    pub(super) fn remove_standby(&self, site: usize) {
        for source in &mut self.databases().sites {
            source.feeds.remove(&site);
        }
    }

    pub(super) fn rebuild(&self, site: usize) {
        let mut others = self.writers().into_iter().filter(|other| *other != site);
        let established = others.find(|other| self.databases().sites[*other].is_established());
        let gate = established.map(|other| {
            let stamp = self.databases().sites[other].stamp();
            inferadb_recovery_model::gate_beside(inferadb_recovery_model::name(other), stamp)
        });
        self.databases().sites[site] = Database {
            gate: gate.unwrap_or_default(),
            ..Database::default()
        };
        self.remove_standby(site);
        self.fork.clusters[site].reset();
    }

    /// Pushes roles by hand, as a revert does, and lets Flux apply them.
    pub(super) fn commit_roles(&self, active: usize) {
        self.fork.pull();
        let workspace = &self.fork.workspace;
        let root = workspace.path("");
        let name = workspace.shell("basename environments/*.roles.yaml .roles.yaml");
        for file in Environment::with_active_region(&root, &name, REGIONS[active]).unwrap() {
            file.write(&root).unwrap();
        }
        workspace.shell("git commit --allow-empty -qam Roles && git push -q origin main");
        for cluster in self.fork.clusters.iter().filter(|it| it.is_reachable()) {
            cluster.fetch();
        }
    }

    fn arguments(arguments: &str) -> String {
        if ["backup list", "destroy", "status"]
            .iter()
            .any(|it| arguments.starts_with(it))
        {
            return arguments.to_owned();
        }
        // Some waits of these commands have a deadline, which a busy machine must not miss.
        let timeout = if arguments.starts_with("drill") || arguments.starts_with("chaos") {
            "1m"
        } else {
            "1s"
        };
        format!("{arguments} --timeout {timeout}")
    }

    pub(super) fn run(&self, arguments: &str) -> Run {
        let named = REGIONS
            .into_iter()
            .find(|region| arguments.contains(region));
        self.fork.services.answer_as(named.unwrap_or(REGIONS[0]));
        Run::of(&mut self.fork.command(&Self::arguments(arguments)))
    }

    #[track_caller]
    pub(super) fn run_without_changes(&self, arguments: &str) -> Run {
        self.changes.lock().unwrap().clear();
        let run = self.run(arguments);
        assert_eq!(*self.changes.lock().unwrap(), [""; 0]);
        run
    }

    /// Runs the last command that a run has advised.
    pub(super) fn follow(&self, run: &Run, options: &str) -> Run {
        let text = if run.code == 0 {
            &run.stdout
        } else {
            &run.stderr
        };
        let (_, advice) = text.rsplit_once("`flux inferadb ").unwrap();
        self.run(&format!("{} {options}", advice.split('`').next().unwrap()))
    }

    pub(super) fn ask(&self, arguments: &str) -> Question {
        self.fork.ask(&Self::arguments(arguments))
    }

    /// Pauses the next command between its decision for a step and the step.
    pub(super) fn before(&self, step: &str, action: impl FnOnce() + Send + 'static) {
        let hook = Box::new(|| {
            action();
            None
        });
        *self.hook.lock().unwrap() = Some((format!("fdb-agent step {step} "), hook));
    }

    /// Lets the next read of a cluster's database time out, as in a recovery.
    pub(super) fn fail_next_read(&self, cluster: &str) {
        let hook = Box::new(|| {
            Some(Err((
                1,
                "Specified timeout reached -- exiting...".to_owned(),
            )))
        });
        *self.hook.lock().unwrap() = Some((format!("{cluster} /agent/fdb-agent state"), hook));
    }

    #[track_caller]
    pub(super) fn kill_before(&self, step: &str, arguments: &str) {
        let mut hook = self.hook.lock().unwrap();
        let mut command = self.fork.command(&Self::arguments(arguments));
        let child = command.stderr(Stdio::piped()).spawn().unwrap();
        let id = child.id();
        let kill = Box::new(move || {
            kill(id);
            Some(Err((137, String::new())))
        });
        *hook = Some((format!("fdb-agent step {step} "), kill));
        drop(hook);
        let output = child.wait_with_output().unwrap();
        println!("$ {arguments}\n{}", String::from_utf8_lossy(&output.stderr));
        assert_eq!(output.status.code(), None, "it has not reached {step}");
    }

    /// Kills a command after each of its changes of Flux' objects, and runs it again until it
    /// succeeds. Returns the number of kills.
    pub(super) fn kill_after_each_patch(&self, arguments: &str) -> usize {
        self.changes.lock().unwrap().clear();
        let has_ended = |_: &usize| {
            let mut victim = self.victim.lock().unwrap();
            let mut command = self.fork.command(&Self::arguments(arguments));
            let child = command
                .stdout(Stdio::null())
                .stderr(Stdio::piped())
                .spawn()
                .unwrap();
            *victim = Some(child.id());
            drop(victim);
            let output = child.wait_with_output().unwrap();
            *self.victim.lock().unwrap() = None;
            println!("$ {arguments}\n{}", String::from_utf8_lossy(&output.stderr));
            assert!(matches!(output.status.code(), None | Some(0)));
            output.status.success()
        };
        (0..100).find(has_ended).unwrap()
    }
}

fn kill(process: u32) {
    Command::new("kill")
        .args(["-s", "KILL", &process.to_string()])
        .status()
        .unwrap();
}

impl Backend for World {
    fn exec(&self, cluster: &str, _: &str, _: &str, command: &[String]) -> Value {
        let site = REGIONS
            .iter()
            .position(|region| cluster.ends_with(region))
            .unwrap();
        let words: Vec<&str> = command[2..].iter().map(String::as_str).collect();
        let text = format!("{cluster} {}", words.join(" "));
        let hook = self
            .hook
            .lock()
            .unwrap()
            .take_if(|(step, _)| text.contains(step.as_str()));
        let fails = self
            .failing
            .lock()
            .unwrap()
            .is_some_and(|part| text.contains(part));
        let answer = match hook.and_then(|(_, hook)| hook()) {
            Some(answer) => answer,
            None if fails => Err((124, String::new())),
            None => self.databases().run(site, &words),
        };
        match answer {
            Ok(stdout) => json!({ "code": 0, "stdout": stdout, "stderr": "" }),
            Err((code, stderr)) => json!({ "code": code, "stdout": "", "stderr": stderr }),
        }
    }

    fn changed(&self, change: String) {
        let is_new = !self.changes.lock().unwrap().contains(&change);
        if is_new
            && change.contains("/flux-system/")
            && let Some(victim) = *self.victim.lock().unwrap()
        {
            kill(victim);
        }
        self.changes.lock().unwrap().push(change);
        if let [writer] = self.writers()[..] {
            self.fork.services.answer_as(REGIONS[writer]);
        }
    }
}
