//! The checks of `bootstrap` that need no Terraform. The acceptance tests run the whole command.

use std::io::{BufRead as _, BufReader, Write as _};
use std::net::TcpListener;

use serde_json::json;

use crate::workspace::{Run, Workspace};

/// Returns a fork with the trial, whose cluster exists. `https://git.example/NAME` is the folder
/// `home/NAME`.
fn trial() -> Workspace {
    let workspace = Workspace::new();
    let cluster = json!({ "kind": "cluster", "name": "trial-nyc1", "id": "sg-1" });
    let account =
        json!({ "id": "111111111111", "has_bucket": true, "quotas": [], "resources": [cluster] });
    workspace.write("provider/account", &account.to_string());
    workspace.write("provider/version", env!("CARGO_PKG_VERSION"));
    let home = workspace.path("home").display().to_string();
    workspace.write(
        "home/.gitconfig",
        &format!("[url \"{home}/\"]\ninsteadOf = https://git.example/\n"),
    );
    workspace.shell(&format!(
        "for folder in terraform/accounts/trial terraform/environments/trial flux/apps/trial flux/clusters/trial-nyc1; do
           mkdir -p $folder && cp -R '{}/../../../'$folder/* $folder
         done
         touch terraform/accounts/trial/.terraform.lock.hcl terraform/environments/trial/.terraform.lock.hcl
         printf '#!/bin/sh\\necho Terraform v1.11.0\\n' >home/terraform && chmod +x home/terraform
         git init -q -b main && git init -q --bare home/fork.git && git remote add origin git@git.example:fork.git",
        env!("CARGO_MANIFEST_DIR")
    ));
    // With the list as errors show it.
    let values = "--image-repository ghcr.io/example --allowed-client-cidrs [203.0.113.7/32] \
                  --email ops@example.com";
    run(&workspace, &format!("init trial {values}")).exits(0);
    workspace.shell(
        "git add environments flux terraform && git -c user.name=a -c user.email=a@example.com commit -qm Trial
         git push -q home/fork.git main && git remote set-url origin https://git.example/fork.git",
    );
    workspace
}

fn run(workspace: &Workspace, arguments: &str) -> Run {
    Run::of(
        workspace
            .command(arguments)
            .env("TF_BIN", workspace.path("home/terraform")),
    )
}

/// Gives the cluster an API that answers every request with this status.
fn answer_with(workspace: &Workspace, status: u16) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    workspace.add_credentials(
        "trial-nyc1",
        &format!("http://{}", listener.local_addr().unwrap()),
        "",
    );
    std::thread::spawn(move || {
        for mut stream in listener.incoming().flatten() {
            BufReader::new(&stream)
                .lines()
                .map_while(Result::ok)
                .find(String::is_empty);
            let _ = write!(stream, "HTTP/1.0 {status} Status\r\n\r\n{{}}");
        }
    });
}

#[test]
fn generates_no_master_key_while_a_cluster_may_have_one() {
    let workspace = trial();
    let bootstrap = "bootstrap trial --only secrets --yes";
    answer_with(&workspace, 200);
    run(&workspace, bootstrap).exits(2).says(
        "`inferadb/trial/control` does not exist in us-east-1, but trial-nyc1 uses its master key",
    );
    answer_with(&workspace, 503);
    run(&workspace, bootstrap)
        .exits(3)
        .says("trial-nyc1 may have its master key");
    assert_eq!(workspace.shell("ls provider/store"), "");
    answer_with(&workspace, 404);
    run(&workspace, bootstrap)
        .exits(0)
        .says("Stored the secrets foundationdb-ca, engine, control");
}

#[test]
fn generates_no_master_key_while_kept_backups_need_one() {
    let workspace = trial();
    let account = workspace.read("provider/account");
    let account = account.replace(r#""cluster""#, r#""backup", "is_kept": true"#);
    workspace.write("provider/account", &account);
    run(&workspace, "bootstrap trial --only secrets --yes")
        .exits(2)
        .says("need its master key");
    assert_eq!(workspace.shell("ls provider/store"), "");
}

#[test]
fn compares_with_the_repository_that_flux_reads() {
    let workspace = trial();
    workspace.shell(
        "echo '# Changed' >>flux/apps/trial/kustomization.yaml && git -c user.name=a -c user.email=a@example.com commit -qam Change
         git clone -q --bare . home/other.git && git remote set-url origin https://git.example/other.git",
    );
    run(&workspace, "bootstrap trial --only secrets --dry-run")
        .exits(2)
        .says("kustomization.yaml` differs from `main`");
}
