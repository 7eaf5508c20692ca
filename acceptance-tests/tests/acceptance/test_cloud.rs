//! `make test-cloud`, with the sandbox in place of a real account.

use std::path::Path;
use std::time::Duration;

use acceptance_macros::acceptance;
use rustix::process::{Pid, Signal, kill_process_group};
use sandbox::ledger::{Fault, Injection, Matcher};
use terraform_driver::{Kind, Outcome, Run, Workspace};

use crate::harness::cloud::Cloud;
use crate::harness::policies::{BACKUPS, INTEGRATION, NETWORKS, SECRETS, policy_for_plans};
use crate::harness::world::World;

const LIMIT: Duration = Duration::from_mins(20);

fn start(world: &World, workspace: &Workspace, account: &str) -> Run {
    start_with(world, workspace, account, "--ingress-seconds=600")
}

fn start_with(world: &World, workspace: &Workspace, account: &str, option: &str) -> Run {
    let cloud = world.region().provider_type;
    let cidr = world.cidr();
    let arguments = [
        "--folder=state",
        "--admin-cidr=127.0.0.0/8",
        "--cloud",
        &cloud,
        "--cidr-block",
        &cidr,
        "--account",
        account,
        option,
    ];
    workspace
        .start_program(&test_support::built("test-cloud"), &arguments)
        .unwrap()
}

fn denial() -> Injection {
    Injection::Fault(Fault::Refuse {
        code: "forbidden".to_owned(),
        message: "denied".to_owned(),
    })
}

async fn finish(run: Run, code: i32, words: &str) -> Outcome {
    let outcome = run.finish(LIMIT).await.unwrap();
    let output = format!("{}{}", outcome.stdout, outcome.stderr);
    assert!(
        outcome.code == Some(code) && output.contains(words),
        "{output}"
    );
    outcome
}

/// Returns a directory, and the account that the program asks to confirm.
async fn ask(world: &World, kind: Kind) -> (Workspace, String) {
    let mut workspace = world.workspace(kind, &world.region());
    workspace.set("TF_BIN", workspace.tool().program.display().to_string());
    let refused = finish(start(world, &workspace, "other"), 1, "costs money").await;
    world.assert_unchanged_since(0);
    (
        workspace,
        refused
            .stderr
            .split_once("ACCOUNT=")
            .unwrap()
            .1
            .split('`')
            .next()
            .unwrap()
            .to_owned(),
    )
}

fn read_record(workspace: &Workspace) -> String {
    std::fs::read_to_string(workspace.path().join("state/record.txt")).unwrap()
}

#[acceptance(every_cloud)]
async fn only_reads_until_the_costs_are_accepted(kind: Kind) {
    let world = World::start().await;
    let (mut workspace, account) = ask(&world, kind).await;
    workspace.unset("INFERADB_ENCRYPTION_KEY");
    if world.cloud() == Cloud::Aws {
        let policy = policy_for_plans(&[NETWORKS, INTEGRATION, BACKUPS, SECRETS]);
        world.aws().set_policy(Some(policy));
    }
    let next_step = format!("ACCOUNT={account}");
    finish(start(&world, &workspace, ""), 0, &next_step).await;
    world.assert_unchanged_since(0);

    let record = read_record(&workspace);
    let call = match world.cloud() {
        Cloud::Aws => "ec2:DescribeVpcs",
        Cloud::Gcp => "calling Google Cloud",
        Cloud::DigitalOcean | Cloud::Docker => "status=200",
    };
    for text in ["Plan: 3 to add", "ok: Terraform plans", call] {
        assert!(record.contains(text), "no `{text}` in {record}");
    }
    let folder = workspace.path().display().to_string();
    for text in [&account, &folder, "127.0.0.1"] {
        assert!(!record.contains(text), "`{text}` in {record}");
    }
}

#[acceptance(digitalocean)]
async fn records_a_refusal_without_what_identifies_the_user(kind: Kind) {
    let world = World::start().await;
    let (mut workspace, account) = ask(&world, kind).await;
    workspace.set("OTHER_TOKEN", "correct-horse");
    let private = [
        account.as_str(),
        "ada@example.com",
        "198.51.100.7",
        "2001:db8::7",
        "arn:aws:iam::123456789012:user/ada",
        "correct-horse",
    ];
    let refusal = Injection::Fault(Fault::Refuse {
        code: "forbidden".to_owned(),
        message: format!("not for {}", private.join(" or ")),
    });
    let limits = Matcher::action("GET /v2/sizes");
    world.ledger().inject(limits, refusal, None);
    finish(start(&world, &workspace, ""), 1, "record.txt").await;

    let record = read_record(&workspace);
    assert!(record.contains("FAILED: "), "{record}");
    assert!(record.contains("not for [redacted] or"), "{record}");
    for text in private {
        assert!(!record.contains(text), "`{text}` in {record}");
    }
}

#[acceptance(every_cloud, slow, needs = "root")]
async fn passes_and_leaves_nothing(kind: Kind) {
    let world = World::start().await;
    let (workspace, account) = ask(&world, kind).await;
    finish(start(&world, &workspace, &account), 0, "All steps passed").await;
    world.assert_empty().await;
}

#[acceptance(digitalocean, slow, needs = "root")]
async fn fits_a_new_team(kind: Kind) {
    let world = World::start().await;
    world.limit_to_new_account();
    let (workspace, account) = ask(&world, kind).await;
    finish(start(&world, &workspace, &account), 0, "All steps passed").await;
    world.assert_empty().await;
}

#[acceptance(digitalocean, slow, needs = "root")]
async fn reports_every_probe_and_a_broken_pod_network(kind: Kind) {
    let world = World::start().await;
    world.limit_to_new_account();
    let (workspace, account) = ask(&world, kind).await;
    for action in ["GET /v2/account/resource_limits", "POST /v2/spaces/keys"] {
        world
            .ledger()
            .inject(Matcher::action(action), denial(), None);
    }
    world.nodes().unwrap().drop_pod_traffic();
    let run = start_with(&world, &workspace, &account, "--ingress-seconds=20");
    let outcome = finish(run, 1, "does not reach the pod on another node").await;
    let lines = outcome.stdout.lines().filter_map(|it| it.split_once(": "));
    let results = lines
        .map(|(it, _)| it)
        .filter(|it| ["ok", "FAILED"].contains(it));
    assert_eq!(
        results.collect::<Vec<_>>(),
        ["FAILED", "ok", "ok", "FAILED", "ok", "ok"],
        "{}",
        outcome.stdout
    );
    world.assert_empty().await;
}

#[acceptance(digitalocean, slow)]
async fn cleans_up_after_a_hangup_and_after_a_failed_destroy(kind: Kind) {
    let world = World::start().await;
    let (workspace, account) = ask(&world, kind).await;
    world
        .digitalocean()
        .configure(|it| it.droplet_limit = Some(2));
    finish(
        start(&world, &workspace, &account),
        1,
        "is 2, but must be 3",
    )
    .await;
    world.assert_unchanged_since(0);
    world.limit_to_new_account();
    let action = "DELETE /v2/vpcs/{vpc_id}";
    world
        .ledger()
        .inject(Matcher::action(action), denial(), None);
    let run = start(&world, &workspace, &account);
    world
        .ledger()
        .wait_answered(&Matcher::talos("Bootstrap"), 1, LIMIT)
        .await
        .unwrap();
    let group = Pid::from_raw(run.process().try_into().unwrap()).unwrap();
    kill_process_group(group, Signal::HUP).unwrap();
    let outcome = finish(run, 1, "may still exist and cost money").await;
    let (_, folder) = outcome
        .stdout
        .split_once("logs of the nodes are in `")
        .unwrap();
    let folder = Path::new(folder.split('`').next().unwrap());
    assert!(folder.join("nodes/control-plane-0/state.txt").exists());
    let log = std::fs::read_to_string(folder.with_file_name("output.log")).unwrap();
    assert!(log.contains("inferadb_cluster.test"), "{log}");
    assert!(world.inventory().await.machines().is_empty());

    world.ledger().clear();
    finish(
        start(&world, &workspace, &account),
        0,
        "An earlier run did not clean up",
    )
    .await;
    world.assert_empty().await;
}
