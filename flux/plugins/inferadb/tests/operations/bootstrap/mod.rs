//! The checks of `bootstrap` that need no Terraform. The acceptance tests run the whole command.

mod first_steps;
mod git;
mod images;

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
        "for folder in terraform/accounts/trial terraform/environments/trial terraform/regions flux/apps/trial flux/clusters/trial-nyc1; do
           mkdir -p $folder && cp -R '{0}/../../../'$folder/* $folder
         done
         cp '{0}/../../../terraform/prices.yaml' terraform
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
    run_with(workspace, arguments, &[])
}

fn run_with(workspace: &Workspace, arguments: &str, variables: &[(&str, &str)]) -> Run {
    Run::of(
        workspace
            .command(arguments)
            .envs(variables.iter().copied())
            .env("TF_BIN", workspace.path("home/terraform")),
    )
}

/// Answers each request with the status line, headers and body that `answer` returns for its path
/// and its authorization. Returns the address, which replaces `HOST` in answers.
fn serve(answer: impl Fn(&str, &str) -> String + Send + 'static) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap();
    std::thread::spawn(move || {
        for mut stream in listener.incoming().flatten() {
            let lines = BufReader::new(&stream).lines().map_while(Result::ok);
            let head: Vec<String> = lines.take_while(|line| !line.is_empty()).collect();
            let path = head.first().and_then(|line| line.split(' ').nth(1));
            let authorization = head
                .iter()
                .find_map(|line| line.strip_prefix("authorization: "));
            let answer = answer(path.unwrap_or_default(), authorization.unwrap_or_default());
            let _ = write!(
                stream,
                "HTTP/1.0 {}",
                answer.replace("HOST", &address.to_string())
            );
        }
    });
    address.to_string()
}

/// Gives the cluster an API that answers every request with this status.
fn answer_with(workspace: &Workspace, status: u16) {
    let address = serve(move |_, _| format!("{status} Status\r\n\r\n{{}}"));
    workspace.add_credentials("trial-nyc1", &format!("http://{address}"), "");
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

/// Lets Terraform plan an update of the cluster. Its apply records the limit for the provider.
fn plan_rollout(workspace: &Workspace, rollout: &serde_json::Value) {
    let change = json!({ "actions": ["update"], "before": {}, "after": { "rollout": rollout } });
    let cluster = json!({ "address": "cluster", "type": "inferadb_cluster", "change": change });
    workspace.write(
        "home/terraform.plan",
        &json!({ "resource_changes": [cluster] }).to_string(),
    );
    let script = r#"#!/bin/sh
        case $1 in
          version) echo Terraform v1.11.0 ;;
          show) cat "$0.plan" ;;
          apply) printf '%s,' "$INFERADB_MAX_DISRUPTION" >>"$0.limits" ;;
        esac"#;
    workspace.write("home/terraform", script);
    workspace.write(".git/info/exclude", "terraform.d");
}

#[test]
fn deletes_no_node_without_being_told_that_it_may() {
    let workspace = trial();
    let bootstrap = "bootstrap trial --only infrastructure --yes";
    let rollout = json!({
        "status": "planned",
        "disruption": "replace",
        "steps": ["Drain and delete 1 node"],
        "rebooted_nodes": [],
        "deleted_nodes": ["general-1"],
        "rolled_pools": [],
        "interrupts_api": false,
        "irreversible": false,
    });
    plan_rollout(&workspace, &rollout);
    run(&workspace, bootstrap)
        .exits(2)
        .says("Drain and delete 1 node")
        .says("add `--max-disruption replace`");
    let allowed = run(
        &workspace,
        &format!("{bootstrap} --max-disruption replace --output json"),
    )
    .exits(0);
    assert_eq!(
        allowed.json()["plan"]["changes"][0]["rollout"]["deletedNodes"],
        json!(["general-1"])
    );
    plan_rollout(&workspace, &json!({ "status": "refused", "steps": [] }));
    run(&workspace, bootstrap)
        .exits(2)
        .says("refuses to update");
    plan_rollout(&workspace, &json!(null));
    run(&workspace, bootstrap)
        .exits(0)
        .says("known only during the apply");
    assert_eq!(
        workspace.shell("cat home/terraform.limits"),
        "replace,reboot,"
    );

    workspace.shell("echo '# Changed' >>terraform/environments/trial/terraform.tfvars");
    run(&workspace, bootstrap)
        .exits(2)
        .says("differs from `main`");
    run(&workspace, &bootstrap.replace("--yes", "--dry-run"))
        .exits(0)
        .says("differs from `main`");
}

#[test]
fn lists_all_limits_that_are_too_low() {
    let workspace = trial();
    let quota = |name: &str| json!({ "name": name, "is_global": false, "limit": 8, "used": 1, "needed": 6, "spare": 2 });
    let account = json!({
        "id": "111111111111",
        "has_bucket": true,
        "quotas": [quota("CPUs"), quota("Disks")],
        "missing_machine_types": ["t3.xlarge"],
        "resources": [],
    });
    workspace.write("provider/account", &account.to_string());
    run(&workspace, "bootstrap trial --only infrastructure --yes")
        .exits(2)
        .says("\"CPUs\" is 8, but must be 9")
        .says("\"Disks\" is 8")
        .says("no machine type `t3.xlarge`");
}

#[test]
#[ignore = "needs terraform"]
fn upgrades_the_locked_provider_but_never_downgrades_it() {
    let workspace = trial();
    let folder = "terraform/environments/trial";
    // Other providers would be downloaded.
    workspace.shell(&format!(
        r#"mkdir home/root && cp '{}/terraform/environments/dev/versions.tf' home/root
           ln -s "$PWD/{folder}/terraform.d" home/root
           printf '#!/bin/sh\n[ $1 = init ] || exec "%s" "$@"\n' '{terraform}' >home/terraform
           echo "cp .terraform.lock.hcl '$PWD/home/root' && cd '$PWD/home/root' && '{terraform}' \"\$@\" &&
                 cp .terraform.lock.hcl '$PWD/{folder}'" >>home/terraform"#,
        test_support::repository().display(),
        terraform = test_support::program("terraform").display(),
    ));
    let address = include_str!("../../../../../../provider/package/address").trim();
    let entry = |version| format!("provider \"{address}\" {{\n  version     = \"{version}\"\n");
    let lock = format!("{folder}/.terraform.lock.hcl");
    let read = || std::fs::read_to_string(workspace.path(&lock)).unwrap();

    workspace.write(&lock, &(entry("0.0.9") + "  hashes = [\"h1:other\"]\n}\n"));
    run(&workspace, "init trial").exits(0);
    assert!(
        read().contains(&entry(env!("CARGO_PKG_VERSION"))),
        "{}",
        read()
    );

    for (version, advice) in [
        ("99.0.0", "in a checkout of 99.0.0"),
        ("latest", "Restore the file"),
    ] {
        let text = entry(version) + "}\n";
        workspace.write(&lock, &text);
        run(&workspace, "init trial").exits(2).says(advice);
        assert_eq!(read(), text);
    }
}
