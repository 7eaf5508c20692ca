//! A repository with one environment, its remote, and the APIs of its clusters.

use std::path::PathBuf;
use std::process::Command;
use std::sync::Arc;

use serde_json::json;
use stand_in::Services;
use test_support::repository;

use super::cluster::Cluster;
use crate::fake_api;
use crate::question::Question;
use crate::workspace::{ACCEPT_BUGS, ADMIN_TOKEN, PUBLIC_NAME, Workspace};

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
        Self::with_options(environment, regions, "")
    }

    /// Returns an environment without InferaDB, in which the app `shop` has the public name.
    pub(super) fn with_own_app(environment: &str) -> Self {
        let app = format!(r#"{{"hosts":["{PUBLIC_NAME}"],"database":true,"health":"/healthz"}}"#);
        let options = format!(
            "--no-inferadb --with foundationdb,rate-limits --set domain=example.com --set apps.shop={app}"
        );
        Self::with_options(environment, 2, &options)
    }

    fn with_options(environment: &str, regions: usize, options: &str) -> Self {
        let workspace = Workspace::with_remote();
        workspace.add_local_release();
        let source = repository().join(format!("environments/{environment}.yaml"));
        workspace.write(
            &format!("environments/{environment}.yaml"),
            &std::fs::read_to_string(source).unwrap(),
        );
        // The recordings have these buckets.
        let mut init = format!(
            "init {environment} --account 111111111111 --set bucket_prefix=test \
             --git-url https://git.example/fork.git {options}"
        );
        if !options.contains("--no-inferadb") {
            init = format!("{init} {ACCEPT_BUGS}");
        }
        if regions == 3 {
            init += " --region eu-west-2 --region-name lon1 --set regions.lon1.pod_cidr=10.130.0.0/16 \
                     --set regions.lon1.service_cidr=10.230.0.0/16 \
                     --set regions.lon1.backup_replica_region=us-east-1";
        }
        workspace.run(&init).exits(0);
        Self::push(
            workspace,
            &environment.replace("production", "prod"),
            regions,
        )
    }

    /// Returns a production with two regions, whose home is DigitalOcean.
    pub(super) fn on_digitalocean() -> Self {
        let workspace = Workspace::with_remote();
        workspace.add_local_release();
        let team = "5df3e300-4a17-4e24-8b7c-20ca6c9fc25b";
        let account = workspace.read("provider/account");
        workspace.write("provider/account", &account.replace("111111111111", team));
        let people = ["q", "p"].map(|letter| format!("age1{}", letter.repeat(58)));
        let init = format!(
            "init production --cloud digitalocean --domain example.com --set bucket_prefix=test \
             --secret-recipients {} --allowed-client-cidrs 203.0.113.0/24 \
             --admin-cidrs 203.0.113.0/24 --image-repository ghcr.io/inferadb \
             --require-signatures=false",
            people.join(",")
        );
        workspace.run(&init).exits(0);
        workspace
            .run("init production --with tailscale --region sfo3")
            .exits(0);
        Self::push(workspace, "prod", 2)
    }

    /// Returns a production with two regions, whose home is Google Cloud.
    pub(super) fn on_google() -> Self {
        let workspace = Workspace::with_remote();
        workspace.add_local_release();
        let account = workspace.read("provider/account");
        workspace.write(
            "provider/account",
            &account.replace("111111111111", "example"),
        );
        let init = "init production --cloud gcp --gcp-project example --domain example.com \
                    --gcp-project-number 123456789012 --email ops@example.com \
                    --set bucket_prefix=test --allowed-client-cidrs 203.0.113.0/24 \
                    --image-repository ghcr.io/inferadb --require-signatures=false --no-lock";
        workspace.run(init).exits(0);
        workspace
            .run("init production --region us-west1 --no-lock")
            .exits(0);
        Self::push(workspace, "prod", 2)
    }

    /// Returns two regions of the module `platform`, and no repository. The user's kubeconfig has a
    /// context for each of these sites.
    pub(super) fn of_module(sites: &[usize]) -> Self {
        let workspace = Workspace::new();
        let services = Services::start(PUBLIC_NAME, "nyc1");
        workspace.write("ca.crt", services.ca_certificate());
        let mut clusters = Vec::new();
        let (mut servers, mut contexts) = (Vec::new(), Vec::new());
        for (site, region) in REGIONS[..2].iter().enumerate() {
            let name = format!("production-{region}");
            let cluster = Arc::new(Cluster::new(&name, None));
            let server = fake_api::serve(cluster.clone());
            workspace.add_credentials(&name, &server, "");
            if sites.contains(&site) {
                servers.push(json!({ "name": name, "cluster": { "server": server } }));
                let context = json!({ "cluster": name, "user": "admin" });
                contexts.push(json!({ "name": format!("admin@{name}"), "context": context }));
            }
            clusters.push(cluster);
        }
        let users = json!([{ "name": "admin", "user": { "token": ADMIN_TOKEN } }]);
        let kubeconfig = json!({ "clusters": servers, "users": users, "contexts": contexts });
        workspace.write("home/.kube/config", &kubeconfig.to_string());
        Self {
            workspace,
            clusters,
            services,
        }
    }

    fn push(workspace: Workspace, prefix: &str, regions: usize) -> Self {
        let services = Services::start(PUBLIC_NAME, "nyc1");
        workspace.write("ca.crt", services.ca_certificate());
        workspace.shell("git add --all && git commit -qm Fork && git push -q origin main");
        let clusters = REGIONS[..regions].iter().map(|region| {
            Arc::new(Cluster::new(
                &format!("{prefix}-{region}"),
                Some(workspace.path("home/fork.git")),
            ))
        });
        let clusters: Vec<_> = clusters.collect();
        for cluster in &clusters {
            workspace.add_credentials(&cluster.name, &fake_api::serve(cluster.clone()), "");
        }
        Self {
            workspace,
            clusters,
            services,
        }
    }

    pub(super) fn command(&self, arguments: &str) -> Command {
        let mut command = self.workspace.command(arguments);
        if ["bootstrap", "failover", "restore", "drill", "chaos"]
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
        Question::of(&self.command(arguments))
    }

    pub(super) fn protect_branch(&self) {
        let workspace = &self.workspace;
        workspace.write("home/hook", "#!/bin/sh\n[ $1 != refs/heads/main ]\n");
        workspace.shell(
            "cd home && mkdir -p fork.git/hooks && install -m 700 hook fork.git/hooks/update",
        );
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

pub(super) fn recording(name: &str) -> PathBuf {
    repository().join(format!(
        "flux/plugins/flux-inferadb/tests/operations/database/recordings/{name}.json"
    ))
}
