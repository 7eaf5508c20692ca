//! A new clone has everything that the runbooks' commands need. In an empty account, each must get
//! as far as the cloud. Those that only read run to their end in `change`, the repairs in `outage`,
//! and those that need a database in the plugin's own tests.

use std::collections::BTreeSet;
use std::fs;

use test_support::folders::entries;
use test_support::repository;

use super::guide;
use super::laptop::Laptop;

/// Returns the plugin's part of each command.
fn commands() -> BTreeSet<String> {
    let pages = entries(&repository().join("docs/runbooks")).into_iter();
    let pages = pages.map(|page| fs::read_to_string(page).unwrap());
    let mut all = BTreeSet::new();
    for line in pages.flat_map(|page| guide::commands(&page)) {
        for program in ["cargo ", "make ", "scripts/", "terraform "] {
            assert!(
                !line.starts_with(program),
                "a new clone cannot run `{line}`"
            );
        }
        if let Some(start) = line.find("flux inferadb ") {
            all.insert(complete(line[start..].split(" |").next().unwrap()));
        }
    }
    all
}

/// Adds what the reader or a pipe provides, and keeps the command on this machine.
fn complete(command: &str) -> String {
    let export = r#"{"environment": "production", "secrets": {"control": {"master_key": "a"}}}"#;
    command
        .replace(" --watch", "")
        .replace("TIME", "latest")
        .replace("OLD_BUCKET", "old")
        .replace("--values -", r#"--values - <<<'{"token": "a"}'"#)
        .replace("import", &format!("import <<<'{export}'"))
        .replace("smoke", "smoke --connect-to 127.0.0.1:1")
}

/// Runs the commands that only read on the environment `qa`.
pub(super) async fn assert_can_investigate(laptop: &Laptop, smoke: &str) {
    let on_qa = |command: &String| {
        command
            .replace("production", "qa")
            .replace("staging", "qa")
            .replace("qa nyc1", "qa fra1")
            .replace("qa sfo1", "qa fra1")
            .replace("--connect-to 127.0.0.1:1", smoke)
    };
    let commands: BTreeSet<String> = commands().iter().map(on_qa).collect();
    for name in [
        "kubeconfig",
        "talosconfig",
        "secrets list",
        "smoke",
        "status",
        "support-bundle",
    ] {
        let start = format!("flux inferadb {name} ");
        assert!(commands.iter().any(|it| it.starts_with(&start)), "{name}");
        for command in commands.iter().filter(|it| it.starts_with(&start)) {
            let ended = laptop.run(command).await;
            // These pods have no logs, and the new ones may still be starting.
            let has_findings = matches!(name, "status" | "support-bundle") && ended.code == Some(1);
            assert!(
                ended.code == Some(0) || has_findings,
                "{command}\n{}",
                ended.output
            );
        }
    }
    laptop.run("tar -tzf support-qa-*").await.succeeds();
}

/// Takes the first step of the runbook for a lost zone, in a trial whose cloud cannot list the
/// instances. `smoke` has the options of that command.
pub(super) async fn assert_can_judge_a_lost_zone(
    laptop: &Laptop,
    (environment, region): (&str, &str),
    smoke: &str,
) {
    let commands = guide::section("runbooks/partial-region-degradation.md", "Procedure");
    let [serves, status] = [0, 1].map(|index| {
        commands[index]
            .replace("production", environment)
            .replace("nyc1", region)
    });
    laptop.run(&format!("{serves} {smoke}")).await.succeeds();
    let output = laptop.run(&status).await.output;
    // Kubernetes counts the nodes, and only the check of etcd needs the cloud's list.
    for expected in ["2/2", "its members were not checked"] {
        assert!(output.contains(expected), "{output}");
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs terraform, helm, kustomize, aws, gpg, unzip"]
async fn each_command_reaches_the_cloud_from_a_new_clone() {
    let mut laptop = Laptop::without_terraform().await;
    for (environment, standby) in [("production", ""), ("staging", "--drill")] {
        let first = format!("--domain {environment}.example.com --require-signatures=false");
        laptop
            .init(environment, &format!("--region us-east-1 {first}"))
            .await;
        laptop
            .init(environment, &format!("--region us-west-2 {standby}"))
            .await;
    }
    // It tells the first region about the second, and stops until those files are pushed.
    let stopped = laptop.run("flux inferadb bootstrap production").await;
    assert!(
        stopped.code == Some(2)
            && stopped
                .output
                .contains("differ from `main`, which Flux reads"),
        "{}",
        stopped.output
    );
    laptop.push().await;
    laptop.hand_to_colleague().await;
    let mut commands = commands();
    // This one needs a failover before it, and changes files. `lost_region` runs it to its end.
    commands.retain(|command| !command.contains("lost_regions="));
    assert!(commands.len() > 20);
    let mut stopped_early = Vec::new();
    for command in commands {
        let calls = laptop.sandbox.ledger().newest();
        let ended = laptop.run(&command).await;
        if !matches!(ended.code, Some(0 | 1)) && laptop.sandbox.ledger().newest() == calls {
            stopped_early.push(format!("{command}\n{}", ended.output));
        }
    }
    assert!(stopped_early.is_empty(), "{}", stopped_early.join("\n"));
    laptop.run("git diff --exit-code").await.succeeds();
}
