//! `scripts/dr-drill.sh`. `fake-database/recorder` plays Terraform, the provider, kubectl and the script that installs Flux.

use std::fs;
use std::os::unix::fs::symlink;
use std::process::Command;

use test_support::repository;

use crate::database_scripts::World;

/// The steps of a complete drill, as parts of their commands.
const STEPS: [&str; 7] = [
    "plan -input=false",
    "-var-file=drill.tfvars",
    "flux-bootstrap.sh staging-sfo1",
    "fdbdr start",
    "dr-verify.sh",
    "fdbdr abort --cleanup",
    "apply -input=false -auto-approve\n",
];

/// Runs the drill while commands that match `failing` fail. Returns whether it succeeded, and the indexes of the steps that it
/// took.
fn drill(arguments: &[&str], failing: &str) -> (bool, Vec<usize>) {
    let world = World::new();
    let scripts = world.path("scripts");
    fs::create_dir(&scripts).unwrap();
    symlink(repository().join("scripts/dr-drill.sh"), scripts.join("dr-drill.sh")).unwrap();
    for name in ["flux-bootstrap.sh", "kubectl", "provider", "terraform"] {
        symlink(repository().join("acceptance-tests/flux-tree/tests/fake-database/recorder"), scripts.join(name)).unwrap();
    }
    let output = Command::new(scripts.join("dr-drill.sh"))
        .args(arguments)
        .env("PATH", format!("{}:{}", scripts.display(), std::env::var("PATH").unwrap()))
        .envs([("GIT_PASSWORD", "token"), ("TERRAFORM", "terraform"), ("PROVIDER", "provider"), ("FAIL", failing)])
        .env("WORLD", world.path(""))
        .env("TMPDIR", world.path("out"))
        .output()
        .unwrap();
    assert_eq!(fs::read_dir(world.path("out")).unwrap().count(), 0, "the kubeconfig must be deleted");
    let calls = world.read("calls");
    let steps = calls.split_inclusive('\n').filter_map(|call| STEPS.iter().position(|step| call.contains(step)));
    (output.status.success(), steps.collect())
}

#[test]
#[ignore = "needs jq"]
fn the_drill_cleans_up_whatever_it_has_started() {
    let all: &[usize] = &[0, 1, 2, 3, 4, 5, 6];
    for (failing, expected) in [
        ("nothing", all),
        (" plan ", &[0]),
        ("drill.tfvars", &[0, 1, 6]),
        ("rollout status", &[0, 1, 2, 6]),
        ("fdbdr start", &[0, 1, 2, 3, 5, 6]),
        ("dr-verify", all),
        ("fdbdr abort", all),
        ("-auto-approve$", all),
    ] {
        let result = drill(&[], failing);
        assert_eq!(result, (failing == "nothing", expected.to_vec()), "if `{failing}` fails");
    }
}

#[test]
#[ignore = "needs jq"]
fn a_killed_drill_can_be_cleaned_up() {
    let result = drill(&["clean-up"], "nothing");
    assert_eq!(result, (true, vec![5, 6]));
}
