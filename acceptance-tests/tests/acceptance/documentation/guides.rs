//! The guides in `docs/guides`: runs their commands in order, and compares the output that they
//! show with the real one.
//!
//! A guide starts with the cluster of `examples/quickstart`, without the guide's changes that the
//! example already has, such as upgrades to the current versions. Its blocks in the language
//!
//! - `diff` change `main.tf`,
//! - `console` have commands after `$ `, each followed by its output. A line `…` stands for any
//!   lines. Without output, the command only has to succeed. What follows `Enter a value: ` is
//!   typed.
//!
//! [`VARYING`] lists what may differ.

use std::fs;
use std::path::Path;

use acceptance_macros::acceptance;
use regex::Regex;
use terraform_driver::workspace::Install;
use terraform_driver::{Kind, Workspace};
use test_support::repository;

use crate::harness::configuration::ANYWHERE;
use crate::harness::world::{World, tool};

/// What differs from run to run: a pattern, and the text that replaces it on both sides.
const VARYING: &[(&str, &str)] = &[
    (r"\b[a-z]+-[0-9a-f]{17}\b", "ID"),
    (r"\b\d+(\.\d+){3}\b", "ADDRESS"),
    (r"\bip(-\d+){4}\b", "HOSTNAME"),
    (r"\b\d{4}-\d\d-\d\dT[\d:]+Z\b", "TIME"),
    (r"\b(\d+h)?(\d+m)?\d+s\b", "DURATION"),
    (r"\b[0-9a-f]{16}\b", "FINGERPRINT"),
    (r"`/[^`]*/\.kube/", "`HOME/.kube/"),
    // New attributes change this number, and the alignment.
    (r"\b\d+ unchanged attributes?\b", "N unchanged attributes"),
    (r" +=", " ="),
];

/// Runs `$1` with the variables of the previous commands. `$2` is typed, and `$3` is Terraform's
/// directory.
const SHELL: &str = r#"
exec 2>&1
unset TF_IN_AUTOMATION TF_INPUT
[ ! -e .variables ] || . ./.variables
export PATH="$3:$PATH" TF_CLI_ARGS=-no-color
set -a
eval "$1" <<< "$2"
code=$?
export -p > .variables
exit $code
"#;

const TYPED: &str = "Enter a value: ";

#[derive(Debug, PartialEq)]
enum Step {
    Edit {
        old: String,
        new: String,
    },
    Run {
        command: String,
        output: Vec<String>,
    },
}

/// Returns the steps of a guide in order.
fn steps(guide: &str) -> Vec<Step> {
    let mut steps = Vec::new();
    let mut lines = guide.lines();
    while let Some(line) = lines.next() {
        let Some(language) = line.trim_start().strip_prefix("```") else {
            continue;
        };
        let indent = line.len() - line.trim_start().len();
        let block = lines
            .by_ref()
            .take_while(|line| line.trim() != "```")
            .map(|line| line.get(indent..).unwrap_or_default());
        match language {
            "diff" => steps.push(edit(&block.collect::<Vec<_>>())),
            "console" => {
                for line in block {
                    match (line.strip_prefix("$ "), steps.last_mut()) {
                        (Some(command), _) => steps.push(Step::Run {
                            command: command.to_owned(),
                            output: Vec::new(),
                        }),
                        (None, Some(Step::Run { output, .. })) => output.push(line.to_owned()),
                        (None, _) => panic!("`{line}` is the output of no command"),
                    }
                }
            }
            _ => drop(block.count()),
        }
    }
    steps
}

fn edit(diff: &[&str]) -> Step {
    let without = |sign: char| {
        let lines = diff
            .iter()
            .filter(|line| !line.starts_with(sign))
            .map(|line| line.get(1..).unwrap_or_default());
        lines.collect::<Vec<_>>().join("\n")
    };
    Step::Edit {
        old: without('+'),
        new: without('-'),
    }
}

fn normalize(output: &[String]) -> Vec<String> {
    let patterns: Vec<(Regex, &str)> = VARYING
        .iter()
        .map(|(pattern, text)| (Regex::new(pattern).unwrap(), *text))
        .collect();
    let normalize = |line: &String| {
        let line = line
            .split_once(TYPED)
            .map_or(line.as_str(), |(before, _)| before);
        patterns
            .iter()
            .fold(line.to_owned(), |line, (pattern, text)| {
                pattern.replace_all(&line, *text).into_owned()
            })
    };
    output
        .iter()
        .map(normalize)
        .map(|line| line.trim_end().to_owned())
        .filter(|line| !line.is_empty())
        .collect()
}

/// Returns whether a guide shows this output.
fn is_shown(shown: &[String], output: &[String]) -> bool {
    let shown = normalize(shown);
    let output = normalize(output);
    let mut parts = shown.split(|line| line.trim() == "…");
    let Some(mut rest) = parts.next().and_then(|start| output.strip_prefix(start)) else {
        return false;
    };
    let mut parts: Vec<&[String]> = parts.collect();
    let Some(end) = parts.pop() else {
        return rest.is_empty();
    };
    for part in parts.into_iter().filter(|part| !part.is_empty()) {
        let Some(start) = rest.windows(part.len()).position(|lines| lines == part) else {
            return false;
        };
        rest = &rest[start + part.len()..];
    }
    rest.ends_with(end)
}

async fn run(workspace: &Workspace, command: &str, shown: &[String]) {
    let typed: Vec<&str> = shown
        .iter()
        .filter_map(|line| Some(line.split_once(TYPED)?.1))
        .collect();
    let terraform = workspace.tool().program.parent().unwrap().to_str().unwrap();
    let arguments = ["-c", SHELL, "bash", command, &typed.join("\n"), terraform];
    let outcome = workspace
        .start_program(Path::new("bash"), &arguments)
        .unwrap()
        .finish(workspace.limit())
        .await
        .unwrap();
    let fails = shown.iter().any(|line| line.contains("Error: "));
    assert_eq!(
        outcome.code == Some(0),
        !fails,
        "$ {command}\n{}",
        outcome.stdout
    );
    let output: Vec<String> = outcome.stdout.lines().map(str::to_owned).collect();
    assert!(
        shown.is_empty() || is_shown(shown, &output),
        "The guide shows another output of\n$ {command}\n{}",
        outcome.stdout
    );
}

/// Follows a guide.
async fn follow(kind: Kind, guide: &str) {
    let guide = fs::read_to_string(repository().join("docs/guides").join(guide)).unwrap();
    let world = World::start().await;
    let workspace = Workspace::new(tool(kind), Install::Mirror, world.aws().env()).unwrap();
    workspace
        .copy_from(&repository().join("examples/quickstart"))
        .unwrap();
    workspace
        .write(
            "terraform.tfvars",
            &format!(
                "cidr_block = \"{}\"\nadmin_cidrs = {ANYWHERE}\n",
                world.cidr()
            ),
        )
        .unwrap();
    let steps = steps(&guide);
    let mut configuration = fs::read_to_string(workspace.path().join("main.tf")).unwrap();
    for step in steps.iter().rev() {
        if let Step::Edit { old, new } = step {
            configuration = configuration.replace(new, old);
        }
    }
    workspace.write("main.tf", &configuration).unwrap();
    workspace.init().await.unwrap().succeeds();
    workspace.apply().await.unwrap().succeeds();
    assert!(
        steps.iter().any(|step| matches!(step, Step::Run { .. })),
        "the guide has no commands"
    );
    for step in steps {
        match step {
            Step::Run { command, output } => run(&workspace, &command, &output).await,
            Step::Edit { old, new } => {
                let configuration = fs::read_to_string(workspace.path().join("main.tf")).unwrap();
                assert_eq!(
                    configuration.matches(&old).count(),
                    1,
                    "main.tf must have this once:\n{old}\n\n{configuration}"
                );
                workspace
                    .write("main.tf", &configuration.replace(&old, &new))
                    .unwrap();
            }
        }
    }
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

#[acceptance(aws, needs = "kubectl")]
async fn upgrades(kind: Kind) {
    follow(kind, "upgrades.md").await;
}

#[acceptance(aws, needs = "kubectl")]
async fn cluster_access(kind: Kind) {
    follow(kind, "cluster-access.md").await;
}

#[acceptance(aws, needs = "kubectl")]
async fn resizing(kind: Kind) {
    follow(kind, "resizing.md").await;
}

#[acceptance(digitalocean)]
async fn the_first_cluster_fits_a_new_team(kind: Kind) {
    create_in_a_new_account(kind).await;
}

#[acceptance(gcp)]
async fn the_first_cluster_fits_a_new_project(kind: Kind) {
    create_in_a_new_account(kind).await;
}

async fn create_in_a_new_account(kind: Kind) {
    let world = World::start().await;
    world.limit_to_new_account();
    let cloud = world.region().provider_type;
    if cloud == "gcp" {
        // The guide has the reader request that first.
        let policies = [("SECURITY_POLICIES", 2)];
        world.gcp().configure(|it| it.quotas.extend(policies));
    }
    let guide = fs::read_to_string(repository().join(format!("docs/deploy/cluster-on-{cloud}.md")))
        .unwrap();
    let mut workspace = world.workspace(kind, &world.region());
    workspace
        .copy_from(&repository().join("examples/quickstart"))
        .unwrap();
    workspace.set("TF_VAR_provider_type", cloud);
    workspace.set("TF_VAR_cidr_block", world.cidr());
    workspace.set("TF_VAR_admin_cidrs", r#"["127.0.0.0/8"]"#);
    let mut configuration = fs::read_to_string(workspace.path().join("main.tf")).unwrap();
    for step in steps(&guide) {
        if let Step::Edit { old, new } = step {
            configuration = configuration.replace(&old, &new);
        }
    }
    workspace.write("main.tf", &configuration).unwrap();
    assert_eq!(workspace.apply().await.unwrap().succeeds().warnings(), []);

    // There is room for a replacement.
    workspace
        .write(
            "main.tf",
            &configuration.replace("\"general\"", "\"other\""),
        )
        .unwrap();
    workspace.apply().await.unwrap().succeeds();
}

#[test]
fn shown_output_can_leave_lines_out() {
    let lines = |text: &str| text.lines().map(str::to_owned).collect::<Vec<_>>();
    let output = lines("one\n\ntwo i-0123456789abcdef0\nthree 10.0.0.1\nfour after 12s");
    for shown in [
        "…",
        "one\n…",
        "…\nfour after 1m3s",
        "…\nthree 10.0.0.7\n  …",
        "one\n…\ntwo i-00000000000000000\n…\nfour after 1s",
    ] {
        assert!(is_shown(&lines(shown), &output), "{shown}");
    }
    for shown in [
        "one",
        "two i-0123456789abcdef0\n…",
        "…\nthree 10.0.0.1",
        "…\nthree 10.0.0.1\n…\ntwo i-0123456789abcdef0\n…",
    ] {
        assert!(!is_shown(&lines(shown), &output), "{shown}");
    }
}
