//! Runs the commands of `docs/operate/rolling-out-services.md` in a clone of this repository's
//! tree, and compares the output that it shows.
//!
//! git and the plugin are real. Stand-ins replace Renovate and GitHub. For kubectl, the named
//! object must be in the tree.

use std::fs;
use std::process::Command;

use inferadb_environment::Environment;
use regex::{Captures, Regex};
use serde_json::Value;
use test_support::folders::files_below;
use test_support::repository;

use crate::repo::Repo;

/// Returns each command of the guide with the lines below it.
fn commands(guide: &str) -> Vec<(&str, Vec<&str>)> {
    let mut commands: Vec<(&str, Vec<&str>)> = Vec::new();
    for block in guide.split("```").skip(1).step_by(2) {
        assert!(
            block.starts_with("console\n$ "),
            "this test cannot run the block: {block}"
        );
        for line in block.lines().skip(1) {
            match line.strip_prefix("$ ") {
                Some(command) => commands.push((command, Vec::new())),
                None => commands.last_mut().unwrap().1.push(line),
            }
        }
    }
    commands
}

/// Whether the lines are equal, where `...` stands for any number of lines.
fn shows(shown: &[&str], printed: &[&str]) -> bool {
    match shown {
        [] => printed.is_empty(),
        ["...", rest @ ..] => (0..=printed.len()).any(|skipped| shows(rest, &printed[skipped..])),
        [first, rest @ ..] => printed.first() == Some(first) && shows(rest, &printed[1..]),
    }
}

#[derive(Debug, PartialEq)]
enum Step<'a> {
    Git(&'a [&'a str]),
    Plugin(&'a [&'a str]),
    /// Reads an object, given as `KIND/NAME`, from a cluster.
    Read {
        namespace: &'a str,
        object: &'a str,
    },
    Merge(&'a str),
    Propose(&'a str),
}

fn classify<'a>(words: &'a [&'a str]) -> Option<Step<'a>> {
    match words {
        ["git", arguments @ ..] => Some(Step::Git(arguments)),
        ["flux", "inferadb", arguments @ ..] => Some(Step::Plugin(arguments)),
        [
            "kubectl",
            "-n",
            namespace,
            "get" | "describe" | "wait",
            object,
            ..,
        ] => Some(Step::Read { namespace, object }),
        ["gh", "pr", "merge", branch, "--squash", "--delete-branch"] => Some(Step::Merge(branch)),
        ["gh", "pr", "create", "--head", branch, "--fill"] => Some(Step::Propose(branch)),
        _ => None,
    }
}

fn renovate() -> Value {
    serde_json::from_slice(&fs::read(repository().join(".github/renovate.json")).unwrap()).unwrap()
}

/// Returns Renovate's rule for releases of InferaDB.
fn release_rule() -> Value {
    renovate()["packageRules"]
        .as_array()
        .unwrap()
        .iter()
        .find(|rule| rule["groupName"] == "InferaDB")
        .unwrap()
        .clone()
}

/// Sets the engine's tag in the files that Renovate updates.
fn set_release(origin: &Repo, tag: &str) {
    let config = renovate();
    let mut managers = config["customManagers"].as_array().unwrap().iter();
    let manager = managers
        .find(|manager| manager["depNameTemplate"] == "ghcr.io/inferadb/engine")
        .unwrap();
    let regex = |pattern: &Value| Regex::new(pattern.as_str().unwrap().trim_matches('/')).unwrap();
    let paths: Vec<Regex> = manager["managerFilePatterns"]
        .as_array()
        .unwrap()
        .iter()
        .map(regex)
        .collect();
    for file in files_below(origin.path()) {
        let path = file.strip_prefix(origin.path()).unwrap().to_str().unwrap();
        if paths.iter().any(|pattern| pattern.is_match(path)) {
            let text = fs::read_to_string(&file).unwrap();
            let with_tag = |found: &Captures<'_>| found[0].replace(&found["currentValue"], tag);
            origin.write(
                path,
                &regex(&manager["matchStrings"][0]).replace_all(&text, with_tag),
            );
        }
    }
    // Renovate cannot run `init`, so it must change the generated files in the same way.
    for name in ["dev", "production"] {
        let stale = Environment::open(origin.path(), name)
            .unwrap()
            .stale_paths()
            .unwrap();
        assert!(
            stale.iter().all(|path| path.starts_with("terraform/")),
            "{stale:?}"
        );
    }
}

/// Pushes the branch of Renovate's pull request.
fn propose_release(origin: &Repo, tag: &str) {
    origin.git(&[
        "switch",
        "-q",
        "-c",
        &format!("renovate/{}", release_rule()["groupSlug"].as_str().unwrap()),
    ]);
    set_release(origin, tag);
    origin.commit();
    origin.git(&["switch", "-q", "main"]);
}

/// Runs git without the configuration of this machine, and returns its output.
fn git(repo: &Repo, arguments: &[&str]) -> String {
    let output = Command::new("git")
        .args(["-c", "user.name=t", "-c", "user.email=t@example.com"])
        .args(arguments)
        .current_dir(repo.path())
        .env("GIT_CONFIG_GLOBAL", "/dev/null")
        .output()
        .unwrap();
    assert!(
        output.status.success(),
        "git {arguments:?}: {}",
        String::from_utf8_lossy(&output.stderr)
    );
    String::from_utf8(output.stdout).unwrap()
}

fn contains(built: &Value, namespace: &str, object: &str) -> bool {
    let (kind, name) = object.split_once('/').unwrap();
    let kustomizations = built["clusters"][0]["kustomizations"].as_array().unwrap();
    kustomizations
        .iter()
        .filter_map(|one| one["objects"].as_array())
        .flatten()
        .any(|one| {
            let metadata = &one["metadata"];
            one["kind"].as_str().unwrap().eq_ignore_ascii_case(kind)
                && metadata["name"] == name
                && metadata["namespace"] == namespace
        })
}

#[test]
#[ignore = "needs kustomize"]
fn the_commands_print_what_the_guide_shows() {
    let origin = Repo::new(&[]);
    for file in ["environments", "flux"]
        .iter()
        .flat_map(|folder| files_below(&repository().join(folder)))
        .filter(|file| !file.starts_with(repository().join("flux/plugins")))
    {
        origin.write(
            file.strip_prefix(repository()).unwrap().to_str().unwrap(),
            &fs::read_to_string(&file).unwrap(),
        );
    }
    set_release(&origin, "v1.2.3"); // the tags in the tree change with every release
    origin.commit();
    let clone = Repo::new(&[]);
    git(
        &clone,
        &["clone", "-q", origin.path().to_str().unwrap(), "."],
    );
    propose_release(&origin, "v1.3.0");
    let staging = clone.build(&["staging-nyc1", "--releases", "never"]);

    let guide =
        fs::read_to_string(repository().join("docs/operate/rolling-out-services.md")).unwrap();
    let commands = commands(&guide);
    assert_ne!(commands, [] as [(&str, std::vec::Vec<&str>); 0]);
    for (command, shown) in commands {
        let words: Vec<&str> = command.split(' ').collect();
        let printed = match classify(&words)
            .unwrap_or_else(|| panic!("this test cannot classify `{command}`"))
        {
            Step::Git(arguments) => git(&clone, arguments),
            Step::Plugin(arguments) => {
                let ran = clone.run(arguments);
                assert_eq!(ran.code, 0, "{command}: {ran:?}");
                ran.out
            }
            Step::Read { namespace, object } => {
                assert!(
                    contains(&staging, namespace, object),
                    "{command}: the tree has no such object"
                );
                // Only a cluster knows the status.
                if command.contains("jsonpath") {
                    continue;
                }
                String::new()
            }
            Step::Merge(branch) => {
                origin.git(&["merge", "-q", "--squash", branch]);
                origin.commit();
                origin.git(&["branch", "-q", "-D", branch]);
                String::new()
            }
            Step::Propose(branch) => {
                origin.git(&["rev-parse", "--verify", branch]);
                String::new()
            }
        };
        assert!(
            shows(&shown, &printed.lines().collect::<Vec<_>>()),
            "`{command}` printed:\n{printed}"
        );
    }
}

#[test]
fn unknown_commands_and_other_output_fail() {
    assert_eq!(classify(&["helm", "rollback", "engine"]), None);
    assert_eq!(
        classify(&[
            "kubectl",
            "-n",
            "inferadb",
            "delete",
            "canary/inferadb-engine"
        ]),
        None
    );
    assert!(shows(&["a", "...", "d"], &["a", "b", "c", "d"]));
    assert!(!shows(&["a", "...", "c"], &["a", "b", "c", "d"]));
    assert!(!shows(&[], &["a"]));
}
