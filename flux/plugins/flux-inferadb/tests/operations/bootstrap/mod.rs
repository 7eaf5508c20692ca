//! The checks of `bootstrap` that need no Terraform. The acceptance tests run the whole command.

mod adoption;
mod docker;
mod first_steps;
mod git;
mod images;
mod risks;

use std::sync::Arc;

use clouds::{Need, Quota, ResourceKind};
use provider_requests::account::Resource;
use serde_json::{Value, json};

use crate::fake_api::{self, FakeApi, Refusal};
use crate::workspace::{ACCEPT_BUGS, Run, Workspace, agent_repository};

/// Returns a repository with the trial, whose cluster exists.
fn trial() -> Workspace {
    let agent = agent_repository();
    trial_with(&format!(
        "--image-repository ghcr.io/example {agent} {ACCEPT_BUGS}"
    ))
}

/// Like [`trial`], with these options of `init` instead of those for InferaDB.
pub(crate) fn trial_with(options: &str) -> Workspace {
    let workspace = Workspace::with_remote();
    workspace.edit_account(|account| {
        account.zone = None;
        account.resources.push(Resource {
            kind: ResourceKind::Cluster,
            name: "trial-nyc1".to_owned(),
            id: "sg-1".to_owned(),
            region: "nyc1".to_owned(),
            is_kept: false,
        });
    });
    workspace.add_local_release();
    workspace.shell("git remote set-url origin git@git.example:fork.git");
    // With the list as errors show it.
    let values = "--allowed-client-cidrs [203.0.113.7/32] --admin-cidrs 203.0.113.7/32 \
                  --email ops@example.com";
    run(
        &workspace,
        &format!("init trial --region us-east-1 {values} {options}"),
    )
    .exits(0);
    workspace.shell(
        "git add --all && git commit -qm Trial
         git push -q home/fork.git main && git remote set-url origin https://git.example/fork.git",
    );
    workspace
}

fn run(workspace: &Workspace, arguments: &str) -> Run {
    run_with(workspace, arguments, &[])
}

fn run_with(workspace: &Workspace, arguments: &str, variables: &[(&str, &str)]) -> Run {
    Run::of(workspace.command(arguments).envs(variables.iter().copied()))
}

struct FixedStatus(u16);

impl FakeApi for FixedStatus {
    fn admit(&self, _token: &str) -> Result<(), Refusal> {
        match self.0 {
            200 => Ok(()),
            code => Err(Refusal::Status(code, "Refused")),
        }
    }

    fn request(&self, _method: &str, _path: &str, _body: &Value) -> Option<Value> {
        Some(json!({}))
    }
}

/// Gives the cluster an API that answers every request with this status.
fn answer_with(workspace: &Workspace, status: u16) {
    let url = fake_api::serve(Arc::new(FixedStatus(status)));
    workspace.add_credentials("trial-nyc1", &url, "");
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
    workspace.edit_account(|account| {
        account.resources[0].kind = ResourceKind::Backup;
        account.resources[0].is_kept = true;
    });
    run(&workspace, "bootstrap trial --only secrets --yes")
        .exits(2)
        .says("need the secret's master key");
    assert_eq!(workspace.shell("ls provider/store"), "");
}

#[test]
fn compares_with_the_repository_that_flux_reads() {
    let workspace = trial();
    workspace.shell(
        "echo '# Changed' >>environments/trial.yaml && git commit -qam Change
         git clone -q --bare . home/other.git && git remote set-url origin https://git.example/other.git",
    );
    run(&workspace, "bootstrap trial --only secrets --dry-run")
        .exits(2)
        .says("trial.yaml` differs from `main`");
}

/// Lets Terraform plan an update of the cluster. Its apply records the limit for the provider.
fn plan_rollout(workspace: &Workspace, rollout: &serde_json::Value) {
    let change = json!({ "actions": ["update"], "before": {}, "after": { "rollout": rollout } });
    let cluster = json!({ "address": "cluster", "type": "inferadb_cluster", "change": change });
    workspace.write(
        "home/bin/terraform.plan",
        &json!({ "resource_changes": [cluster] }).to_string(),
    );
    let script = r#"#!/bin/sh
        case $1 in
          version) echo Terraform v1.11.0 ;;
          show) cat "$0.plan" ;;
          apply) printf '%s,' "$INFERADB_MAX_DISRUPTION" >>"$0.limits" ;;
        esac"#;
    workspace.write("home/bin/terraform", script);
}

#[test]
fn shows_what_blocks_the_provider_as_a_warning() {
    let workspace = trial();
    plan_rollout(&workspace, &Value::Null);
    let line = "T [WARN]  provider.terraform-provider-inferadb: node `a` cannot pull `b`: EOF: \
                @module=terraform_provider_inferadb.blocker timestamp=T";
    let script = workspace.read("home/bin/terraform");
    let logs = format!("apply) echo '{line}' >>\"$TF_LOG_PATH\";");
    workspace.install("terraform", &script.replace("apply)", &logs));
    run(&workspace, "bootstrap trial --only infrastructure --yes")
        .exits(0)
        .says("\nwarning: node `a` cannot pull `b`: EOF\n");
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
        allowed.json()["plan"]["changes"][0]["resources"][0]["rollout"]["deletedNodes"],
        json!(["general-1"])
    );
    let mut assumed = rollout.clone();
    assumed["status"] = json!("assumed");
    plan_rollout(&workspace, &assumed);
    run(&workspace, bootstrap)
        .exits(2)
        .says("Drain and delete 1 node")
        .says("not checked");
    plan_rollout(&workspace, &json!({ "status": "refused", "steps": [] }));
    run(&workspace, bootstrap)
        .exits(2)
        .says("refuses to update");
    plan_rollout(&workspace, &json!(null));
    run(&workspace, bootstrap)
        .exits(0)
        .says("known only during the apply");
    assert_eq!(
        workspace.shell("cat home/bin/terraform.limits"),
        "replace,reboot,"
    );

    workspace.shell("echo '# Changed' >>environments/trial.yaml");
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
    let quota = |name: &str| Quota {
        name: name.to_owned(),
        is_global: false,
        limit: 8,
        used: 1,
        need: Need {
            needed: 6,
            spare: 2,
        },
    };
    workspace.edit_account(|account| {
        account.quotas = vec![quota("CPUs"), quota("Disks")];
        account.missing_machine_types = vec!["t3.xlarge".to_owned()];
        account.resources.clear();
    });
    run(&workspace, "bootstrap trial --only infrastructure --yes")
        .exits(2)
        .says("\"CPUs\" is 8, but must be 9")
        .says("\"Disks\" is 8")
        .says("no machine type `t3.xlarge`");
}

#[test]
#[ignore = "needs terraform"]
fn locks_the_provider_of_the_pinned_release() {
    let workspace = trial();
    let folder = "terraform/environments/trial/nyc1";
    // Other providers would be downloaded.
    let script = format!(
        r#"#!/bin/sh -e
        [ $1 = init ] || exec '{terraform}' "$@"
        root=$(mktemp -d ~/root.XXXXXX)
        touch .terraform.lock.hcl
        cp -R '{}/terraform/modules/region/versions.tf' terraform.d .terraform.lock.hcl $root
        (cd $root && '{terraform}' "$@")
        cp $root/.terraform.lock.hcl ."#,
        test_support::repository().display(),
        terraform = test_support::program("terraform").display()
    );
    workspace.install("terraform", &script);
    let address = include_str!("../../../../../../provider/package/address").trim();
    let has_host = address.matches('/').count() > 1;
    let host = if has_host {
        ""
    } else {
        "registry.terraform.io/"
    };
    let entry =
        |version| format!("provider \"{host}{address}\" {{\n  version     = \"{version}\"\n");
    let lock = format!("{folder}/.terraform.lock.hcl");
    let read = || std::fs::read_to_string(workspace.path(&lock)).unwrap();

    for version in ["0.0.9", "99.0.0"] {
        workspace.write(&lock, &(entry(version) + "  hashes = [\"h1:other\"]\n}\n"));
        run(&workspace, "init trial").exits(0);
        assert!(
            read().contains(&entry(env!("CARGO_PKG_VERSION"))),
            "{}",
            read()
        );
    }
    let text = entry("latest") + "}\n";
    workspace.write(&lock, &text);
    run(&workspace, "init trial")
        .exits(2)
        .says("Restore the file");
    assert_eq!(read(), text);
}

#[test]
fn pushes_only_its_own_environment_and_only_after_the_approval() {
    let workspace = trial();
    answer_with(&workspace, 404);
    let push = |option: &str| {
        run(
            &workspace,
            &format!("bootstrap trial --only secrets --push {option}"),
        )
    };
    let pushed = || workspace.shell("git -C home/fork.git show --name-only --format=%s");
    workspace.shell("echo >>environments/trial.yaml; touch notes flux/other.yaml; git add notes");
    push("--yes").exits(2).says("`flux/other.yaml` differs");
    workspace.shell("rm flux/other.yaml; git switch -qc draft");
    push("--yes").exits(2).says("git switch main");
    workspace.shell("git switch -q main");
    push("").exits(2).says("commit 1 file, and push");
    assert!(pushed().starts_with("Trial"));
    push("--yes").exits(0);
    assert_eq!(pushed(), "Bootstrap trial\n\nenvironments/trial.yaml");
}
