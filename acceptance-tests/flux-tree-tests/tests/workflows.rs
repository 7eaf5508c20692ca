//! GitHub's workflows pin their actions, and leave the work to commands that people can run too.

use regex::Regex;
use serde_json::Value as Json;

use crate::tree::{files, read, yaml};

/// Commands that prepare a runner.
const PREPARATIONS: [&str; 8] = [
    "cosign login ",
    "sudo apt-get ",
    "sudo chown ",
    "cargo install ",
    "cargo build ",
    "chmod +x ",
    "gpg --batch --import ",
    "printenv ",
];

/// Returns each step of all workflows and actions, with its file.
fn steps() -> Vec<(String, Json)> {
    let mut all = Vec::new();
    for name in files(".github")
        .into_keys()
        .filter(|name| name.contains('/') && !name.ends_with("/install.sh"))
    {
        let file = yaml(&format!(".github/{name}"));
        let jobs = file["jobs"]
            .as_object()
            .into_iter()
            .flat_map(|jobs| jobs.values())
            .chain([&file["runs"]]);
        let steps = jobs.filter_map(|job| job["steps"].as_array()).flatten();
        all.extend(steps.map(|step| (name.clone(), step.clone())));
    }
    assert_ne!(all, [] as [(std::string::String, serde_json::Value); 0]);
    all
}

/// Returns each job as its file, its workflow and itself.
fn jobs() -> Vec<(String, Json, Json)> {
    let mut all = Vec::new();
    for name in files(".github/workflows").into_keys() {
        let workflow = yaml(&format!(".github/workflows/{name}"));
        all.extend(
            workflow["jobs"]
                .as_object()
                .unwrap()
                .values()
                .map(|job| (name.clone(), workflow.clone(), job.clone())),
        );
    }
    all
}

/// Whether a job can log in somewhere: with a secret or an OIDC token.
fn has_credentials(job: &Json) -> bool {
    job.to_string().contains("secrets.")
        || !job["environment"].is_null()
        || job["permissions"]["id-token"] == "write"
}

fn restores_a_cache(step: &Json) -> bool {
    let action = step["uses"].as_str().unwrap_or_default();
    action.starts_with("./")
        || action.contains("cache")
        || (action.contains("setup-go") && step["with"]["cache"] != false)
}

/// Permissions and secrets reach every step of a job, and so the build scripts of all dependencies.
#[test]
fn privileged_jobs_compile_nothing_and_restore_no_cache() {
    let compiles = Regex::new(r"(^|[ &|(])(cargo|make|go|pip|npm|\.ci/run)( |$)").unwrap();
    let mut privileged = 0;
    for (file, workflow, job) in jobs() {
        let defaults = workflow["permissions"]
            .as_object()
            .unwrap_or_else(|| panic!("{file} must list its permissions"));
        assert!(
            defaults.values().all(|level| level == "read"),
            "{file}: only jobs may have more"
        );
        if !has_credentials(&job) && !job["permissions"].to_string().contains("write") {
            continue;
        }
        privileged += 1;
        for step in job["steps"].as_array().unwrap() {
            let command = step["run"].as_str().unwrap_or_default();
            let builds_the_provider =
                command.contains("install.sh") && step["env"]["FROM"] != "release";
            assert!(
                !compiles.is_match(command) && !builds_the_provider && !restores_a_cache(step),
                "{file}: {step}"
            );
            assert!(
                step["with"]["run-id"].is_null(),
                "{file}: artifacts must come from the same run"
            );
        }
    }
    assert!(privileged >= 4);
}

/// Every branch can read the secrets of the repository, and every job on `main` can write its
/// caches.
#[test]
fn credentials_reach_only_reviewed_code() {
    for (file, workflow, job) in jobs()
        .into_iter()
        .filter(|(_, _, job)| has_credentials(job))
    {
        let events = workflow["on"].as_object().unwrap();
        if events.contains_key("workflow_call") {
            continue; // it runs with the credentials of its caller
        }
        assert!(
            job["environment"].is_string(),
            "{file}: only an environment can limit the branches"
        );
        for (event, filter) in events {
            let only_tags =
                event == "push" && filter["branches"].is_null() && filter["tags"].is_array();
            assert!(
                only_tags || ["schedule", "workflow_dispatch"].contains(&event.as_str()),
                "{file}: {event}"
            );
        }
        let steps = workflow["jobs"]
            .as_object()
            .unwrap()
            .values()
            .flat_map(|job| job["steps"].as_array().unwrap());
        assert_eq!(
            steps.filter(|step| restores_a_cache(step)).count(),
            0,
            "{file}: its programs must not come from a cache"
        );
    }
}

/// A fork's workflow can ask for a self-hosted runner too.
#[test]
fn self_hosted_runners_are_checked_before_they_log_in() {
    let mut jobs = jobs();
    jobs.retain(|(_, _, job)| {
        let runner = job["runs-on"].to_string();
        runner.contains("vars.") || runner.contains("self-hosted")
    });
    assert_ne!(
        jobs,
        [] as [(std::string::String, serde_json::Value, serde_json::Value); 0]
    );
    for (file, _, job) in jobs {
        assert_eq!(job["steps"][1]["run"], "scripts/check-runner.sh", "{file}");
    }
}

/// Otherwise, a dependency of xtask could read the key.
#[test]
fn the_job_with_the_signing_key_runs_only_gpg() {
    let mut jobs = jobs();
    jobs.retain(|(_, _, job)| job.to_string().contains("secrets.GPG_PRIVATE_KEY"));
    assert_eq!(jobs.len(), 1);
    for step in jobs[0].2["steps"].as_array().unwrap() {
        let text = step["run"].as_str().or(step["uses"].as_str()).unwrap();
        let allowed = ["actions/", "gpg ", "scripts/sign-release.sh"];
        assert!(
            allowed.iter().any(|start| text.starts_with(start)),
            "{step}"
        );
    }
}

/// A skipped job counts as a success, so a condition would hide that nothing was tested or released.
#[test]
fn no_job_depends_on_the_name_of_the_repository() {
    let compares_the_name = Regex::new(r"github\.repository(_owner)? *[!=]= *'").unwrap();
    for (file, _, job) in jobs() {
        let condition = job["if"].as_str().unwrap_or_default();
        assert!(!compares_the_name.is_match(condition), "{file}");
        let must_run = ["release.yaml", "validate.yaml"].contains(&file.as_str());
        assert!(!must_run || !condition.contains("private"), "{file}");
    }
    let drill = &yaml(".github/workflows/dr-drill.yaml")["jobs"];
    assert_eq!(drill["build"]["if"], "vars.DRILL_RUNNER != ''");
    assert_eq!(drill["drill"]["needs"], "build");
}

#[test]
fn a_release_is_signed_only_after_the_tests_and_a_trial_on_each_platform() {
    let jobs = &yaml(".github/workflows/release.yaml")["jobs"];
    let needs = jobs["sign"]["needs"].as_array().unwrap();
    let job = |command: &str| {
        let mut needed = needs.iter().map(|name| &jobs[name.as_str().unwrap()]);
        let job = needed.find(|job| job["steps"].to_string().contains(command));
        job.unwrap_or_else(|| panic!("sign does not wait for {command}"))
    };
    job("github.sh await-tests");
    job("make test-guide");
    let runners = &job("try-release.sh")["strategy"]["matrix"]["runner"];
    let targets = &jobs["build"]["strategy"]["matrix"]["include"];
    assert_eq!(
        runners.as_array().unwrap().len(),
        targets.as_array().unwrap().len()
    );
}

#[test]
fn actions_are_pinned_by_commit() {
    let pinned = Regex::new(r"^\./|@[0-9a-f]{40}$").unwrap();
    for (file, step) in steps() {
        assert!(
            step["uses"]
                .as_str()
                .is_none_or(|action| pinned.is_match(action)),
            "{file}: {}",
            step["uses"]
        );
    }
}

#[test]
fn steps_run_existing_make_targets_and_scripts() {
    let makefile = read("Makefile");
    // Other repositories call sign-image.yaml, and do not have our scripts.
    for (file, step) in steps()
        .into_iter()
        .filter(|(file, _)| file != "workflows/sign-image.yaml")
    {
        let Some(command) = step["run"].as_str() else {
            continue;
        };
        assert!(
            !command.contains(['\n', ';']) && !command.contains("${{"),
            "{file}: move this into a script: {command}"
        );
        let command = command.trim_start_matches(r#"sudo --preserve-env env "PATH=$PATH" "#);
        match command.split(' ').collect::<Vec<_>>().as_slice() {
            ["make", target, ..] => assert!(
                makefile.contains(&format!("\n{target}:")),
                "{file}: {command}"
            ),
            ["cargo", "xtask", ..] | [".build/packaging/xtask" | "flux-inferadb" | "gh", ..] => {}
            _ if PREPARATIONS.iter().any(|start| command.starts_with(start)) => {}
            ["bash", r#""$GITHUB_ACTION_PATH/install.sh""#] => {
                let script = format!(".github/{}", file.replace("action.yaml", "install.sh"));
                assert!(read(&script).starts_with("#!"), "{file}: {command}");
            }
            [script, ..] => assert!(read(script).starts_with("#!"), "{file}: {command}"),
            [] => panic!("{file}: empty step"),
        }
    }
}

#[test]
fn workflows_install_the_preferred_versions() {
    let versions = yaml("versions.yaml");
    for (action, input, component) in [
        ("setup-terraform", "terraform_version", "terraform"),
        ("setup-trivy", "version", "trivy"),
    ] {
        let steps = steps().into_iter().filter(|(_, step)| {
            step["uses"]
                .as_str()
                .is_some_and(|uses| uses.contains(action))
        });
        let used: Vec<Json> = steps.map(|(_, step)| step["with"][input].clone()).collect();
        assert!(
            !used.is_empty()
                && used
                    .iter()
                    .all(|version| *version == versions[component]["preferred"]),
            "{action}: {used:?}"
        );
    }
}

/// A drill refuses to start while the region of another one exists.
#[test]
fn the_drill_cleans_up_only_after_its_own_checks() {
    let workflow = crate::tree::yaml(".github/workflows/dr-drill.yaml");
    let steps = workflow["jobs"]["drill"]["steps"].as_array().unwrap();
    let step = |command: &str| steps.iter().find(|step| step["run"] == command).unwrap();
    let id = step("flux-inferadb drill staging --dry-run")["id"]
        .as_str()
        .unwrap();
    let condition = step("flux-inferadb drill staging --clean-up --yes")["if"]
        .as_str()
        .unwrap();
    assert!(
        condition.ends_with(&format!("&& steps.{id}.outcome == 'success'")),
        "{condition}"
    );
}

/// Terraform needs the credentials of all regions, also to clean up.
#[test]
fn every_command_of_the_drill_can_use_digitalocean() {
    let mut commands = steps();
    commands.retain(|(_, step)| {
        step["run"]
            .as_str()
            .is_some_and(|run| run.starts_with("flux-inferadb drill"))
    });
    assert_ne!(
        commands,
        [] as [(std::string::String, serde_json::Value); 0]
    );
    for name in [
        "DIGITALOCEAN_TOKEN",
        "SPACES_ACCESS_KEY_ID",
        "SPACES_SECRET_ACCESS_KEY",
        "INFERADB_ENCRYPTION_KEY",
        "TF_VAR_digitalocean_controller_token",
    ] {
        assert!(
            commands
                .iter()
                .all(|(_, step)| step["env"][name].is_string()),
            "{name}"
        );
    }
}
