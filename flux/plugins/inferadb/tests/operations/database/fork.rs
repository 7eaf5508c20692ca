//! A fork of this repository with one environment, its remote, and the APIs of nyc1 and sfo1.

use std::path::PathBuf;
use std::process::Command;
use std::sync::Arc;

use stand_in::Services;
use test_support::repository;

use super::api;
use super::cluster::Cluster;
use crate::workspace::{PUBLIC_NAME, Workspace};

pub(super) const REGIONS: [&str; 2] = ["nyc1", "sfo1"];

pub(super) struct Fork {
    pub(super) workspace: Workspace,
    /// In the order of [`REGIONS`].
    pub(super) clusters: [Arc<Cluster>; 2],
    /// What the public name points to. It keeps its data in memory.
    pub(super) services: Services,
}

impl Fork {
    pub(super) fn new(environment: &str) -> Self {
        let workspace = Workspace::new();
        let services = Services::start(PUBLIC_NAME, "nyc1");
        let prefix = environment.replace("production", "prod");
        workspace.write("ca.crt", services.ca_certificate());
        workspace.write(
            "home/.gitconfig",
            "[user]\nname = a\nemail = a@example.com\n",
        );
        // A user's fork has other buckets and roles than the recordings.
        workspace.shell(&format!(
            r#"for folder in terraform/accounts/{environment} terraform/environments/{environment} flux/apps/{environment} \
                 flux/clusters/{prefix}-nyc1 flux/clusters/{prefix}-sfo1; do
                 mkdir -p $folder && cp -R '{}/'$folder/* $folder
               done
               for file in flux/clusters/*/cluster-settings.yaml; do
                 case $file in *nyc1*) role=active ;; *) role=standby ;; esac
                 sed -E "s/[a-z0-9-]+(-{environment}-[a-z0-9]+-fdb-backup)/test\1/; s/(DATABASE_ROLE: \")[a-z]+/\1$role/" $file >new
                 mv new $file
               done
               export HOME=$PWD/home
               git init -q -b main && git add flux terraform && git commit -qm Fork
               git clone -q --bare . home/fork.git && git remote add origin "$HOME/fork.git""#,
            repository().display()
        ));
        let clusters = REGIONS.map(|region| {
            Arc::new(Cluster::new(
                &format!("{prefix}-{region}"),
                workspace.path("home/fork.git"),
            ))
        });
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

    /// Returns the messages of the commits on the remote's `main`, the newest first.
    pub(super) fn log(&self) -> String {
        self.workspace
            .shell("git -C home/fork.git log --format=%s main")
    }
}

pub(super) fn recording(name: &str) -> PathBuf {
    repository().join(format!(
        "flux/plugins/inferadb/tests/operations/database/recordings/{name}.json"
    ))
}
