//! A repository with one environment, its remote, and the APIs of its clusters.

use std::io::{Read as _, Write as _};
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};
use std::sync::Arc;

use stand_in::Services;
use test_support::repository;

use super::api;
use super::cluster::Cluster;
use crate::workspace::{PUBLIC_NAME, Run, Workspace};

pub(super) const REGIONS: [&str; 3] = ["nyc1", "sfo1", "lon1"];

pub(super) struct Fork {
    pub(super) workspace: Workspace,
    /// In the order of [`REGIONS`].
    pub(super) clusters: Vec<Arc<Cluster>>,
    /// What the public name points to. It keeps its data in memory.
    pub(super) services: Services,
}

impl Fork {
    pub(super) fn new(environment: &str, regions: usize) -> Self {
        let workspace = Workspace::with_remote();
        let services = Services::start(PUBLIC_NAME, "nyc1");
        let prefix = environment.replace("production", "prod");
        workspace.write("ca.crt", services.ca_certificate());
        workspace.add_local_release();
        let source = repository().join(format!("environments/{environment}.yaml"));
        workspace.write(
            &format!("environments/{environment}.yaml"),
            &std::fs::read_to_string(source).unwrap(),
        );
        // The recordings have these buckets.
        let mut init =
            format!("init {environment} --account 111111111111 --set bucket_prefix=test");
        if regions == 3 {
            init += " --region eu-west-2 --region-name lon1 --set regions.lon1.service_cidr=10.230.0.0/16";
        }
        workspace.run(&init).exits(0);
        workspace.shell("git add --all && git commit -qm Fork && git push -q origin main");
        let clusters = REGIONS[..regions].iter().map(|region| {
            Arc::new(Cluster::new(
                &format!("{prefix}-{region}"),
                workspace.path("home/fork.git"),
            ))
        });
        let clusters: Vec<_> = clusters.collect();
        for cluster in &clusters {
            workspace.add_credentials(&cluster.name, &api::serve(Arc::clone(cluster)), "");
        }
        Self {
            workspace,
            clusters,
            services,
        }
    }

    pub(super) fn command(&self, arguments: &str) -> Command {
        let mut command = self.workspace.command(arguments);
        if ["failover", "restore", "drill", "chaos"]
            .iter()
            .any(|name| arguments.starts_with(name))
        {
            let url = format!("https://{PUBLIC_NAME}");
            let address = format!("127.0.0.1:{}", self.services.port());
            command.args([
                "--url",
                &url,
                "--connect-to",
                &address,
                "--ca-file",
                "ca.crt",
            ]);
        }
        command.env("GIT_PASSWORD", "token");
        command
    }

    /// Runs a command on a terminal, until it asks.
    pub(super) fn ask(&self, arguments: &str) -> Question {
        let plugin = self.command(arguments);
        let words = [plugin.get_program()].into_iter().chain(plugin.get_args());
        let line: String = words.map(|word| format!("'{}' ", word.display())).collect();
        let mut terminal = Command::new("script");
        if cfg!(target_os = "linux") {
            terminal.args(["-qec", &line, "/dev/null"]);
        } else {
            terminal.args(["-q", "/dev/null", "sh", "-c", &line]);
        }
        let mut child = terminal
            .current_dir(self.workspace.path(""))
            .env_clear()
            .envs(
                plugin
                    .get_envs()
                    .filter_map(|(name, value)| Some((name, value?))),
            )
            .env("TERM", "dumb")
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        let mut shown = String::new();
        while !shown.contains("[y/N]") {
            let mut bytes = [0; 4096];
            let length = child.stdout.as_mut().unwrap().read(&mut bytes).unwrap();
            assert!(length > 0, "it has not asked: {shown}");
            shown += &String::from_utf8_lossy(&bytes[..length]);
        }
        println!("$ {arguments}\n{shown}");
        Question(child)
    }

    pub(super) fn pull(&self) {
        self.workspace.shell("git pull -q --ff-only origin main");
    }

    /// Returns the messages of the commits on the remote's `main`, the newest first.
    pub(super) fn log(&self) -> String {
        self.workspace
            .shell("git -C home/fork.git log --format=%s main")
    }
}

/// A command that waits for its approval.
pub(super) struct Question(Child);

impl Question {
    pub(super) fn answer(mut self) -> Run {
        let mut input = self.0.stdin.take().unwrap();
        writeln!(input, "y").unwrap();
        let output = self.0.wait_with_output().unwrap();
        let stdout = String::from_utf8_lossy(&output.stdout).into_owned();
        println!("{stdout}");
        Run {
            code: output.status.code().unwrap(),
            stdout,
            stderr: String::new(),
        }
    }
}

pub(super) fn recording(name: &str) -> PathBuf {
    repository().join(format!(
        "flux/plugins/inferadb/tests/operations/database/recordings/{name}.json"
    ))
}
