//! GitHub's workflows pin their actions, and leave the work to commands that people can run too.

use regex::Regex;
use serde_json::Value as Json;

use crate::tree::{files, read, yaml};

/// Commands that prepare a runner.
const PREPARATIONS: [&str; 6] =
    ["sudo apt-get ", "sudo chown ", "cargo install ", "terraform get ", "gpg --batch --import ", "printenv "];

/// Returns each step of all workflows and actions, with its file.
fn steps() -> Vec<(String, Json)> {
    let mut all = Vec::new();
    for name in files(".github").into_keys().filter(|name| name.contains('/')) {
        let file = yaml(&format!(".github/{name}"));
        let jobs = file["jobs"].as_object().into_iter().flat_map(|jobs| jobs.values()).chain([&file["runs"]]);
        let steps = jobs.filter_map(|job| job["steps"].as_array()).flatten();
        all.extend(steps.map(|step| (name.clone(), step.clone())));
    }
    assert!(!all.is_empty());
    all
}

#[test]
fn actions_are_pinned_by_commit() {
    let pinned = Regex::new(r"^\./|@[0-9a-f]{40}$").unwrap();
    for (file, step) in steps() {
        assert!(step["uses"].as_str().is_none_or(|action| pinned.is_match(action)), "{file}: {}", step["uses"]);
    }
}

#[test]
fn steps_run_existing_make_targets_and_scripts() {
    let makefile = read("Makefile");
    // Other repositories call sign-image.yaml, and do not have our scripts.
    for (file, step) in steps().into_iter().filter(|(file, _)| file != "workflows/sign-image.yaml") {
        let Some(command) = step["run"].as_str() else { continue };
        assert!(!command.contains(['\n', ';']) && !command.contains("${{"), "{file}: move this into a script: {command}");
        let command = command.trim_start_matches(r#"sudo --preserve-env env "PATH=$PATH" "#);
        match command.split(' ').collect::<Vec<_>>().as_slice() {
            ["make", target, ..] => assert!(makefile.contains(&format!("\n{target}:")), "{file}: {command}"),
            ["cargo", "xtask", ..] => {}
            _ if PREPARATIONS.iter().any(|start| command.starts_with(start)) => {}
            [script, ..] => assert!(read(script).starts_with("#!"), "{file}: {command}"),
            [] => panic!("{file}: empty step"),
        }
    }
}

#[test]
fn workflows_install_the_preferred_versions() {
    let versions = yaml("versions.yaml");
    for (action, input, component) in [("setup-terraform", "terraform_version", "terraform"), ("setup-trivy", "version", "trivy")]
    {
        let steps = steps().into_iter().filter(|(_, step)| step["uses"].as_str().is_some_and(|uses| uses.contains(action)));
        let used: Vec<Json> = steps.map(|(_, step)| step["with"][input].clone()).collect();
        assert!(
            !used.is_empty() && used.iter().all(|version| *version == versions[component]["preferred"]),
            "{action}: {used:?}"
        );
    }
}
