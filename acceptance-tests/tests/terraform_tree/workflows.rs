//! The generated jobs for GitHub and GitLab. Neither service runs here, so these tests use their
//! linters, and run the jobs' scripts.

use std::collections::BTreeMap;
use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::process::{Command, Output};

use clouds::ProviderType;
use inferadb_environment::{ci, terraform};
use regex::Regex;
use serde_json::{Value as Json, json};
use test_support::{built, program};

use crate::tree::{TreeCopy, read_yaml};

const WORKFLOW: &str = ".github/workflows/inferadb-staging.yaml";
const INSTALLER: &str = ".github/scripts/inferadb-staging.sh";
/// Of the `install.sh` that the stand-in for curl serves.
const INSTALLER_SHA256: &str = "7daaf65862a534e8e34b6ee41e816bb7644c792f21e8a42899ea0993b6721862";

fn revision() -> Json {
    json!({ "version": "0.1.0", "git": "https://git.example.com/deploy", "commit": "a".repeat(40) })
}

fn published() -> Json {
    let mut release = revision();
    release["oci"] = json!("oci://registry.example.com/deploy");
    release["digest"] = json!(format!("sha256:{}", "b".repeat(64)));
    release["downloads"] = json!("https://downloads.example.com");
    release["installer_sha256"] = json!(INSTALLER_SHA256);
    release
}

/// Writes only the files of CI, for which the release need not exist.
fn generate(tree: &TreeCopy, name: &str, ci: Json, release: Json) -> BTreeMap<String, String> {
    let path = format!("environments/{name}.yaml");
    let mut file: Json =
        serde_saphyr::from_str(&fs::read_to_string(tree.path().join(&path)).unwrap()).unwrap();
    file["ci"] = ci;
    file["release"] = release;
    tree.write(&path, &format!("{file:#}"));
    let files = ci::files(&tree.environment(name));
    for (path, text) in &files {
        tree.write(path, text);
    }
    files
}

/// Between them, the environments have every optional part.
fn generate_all(provider: &str) -> (TreeCopy, BTreeMap<String, String>) {
    let tree = TreeCopy::offline();
    let clouds = json!({
        "admin_cidrs": ["203.0.113.7/32"],
        "digitalocean_team": "5df3e300-4a17-4e24-8b7c-20ca6c9fc25b",
        "gcp_project": "example-staging",
        "apps": { "shop": { "follows": { "image": "ghcr.io/acme/shop", "semver": "*" } } },
    });
    tree.configure("staging", &clouds);
    tree.move_region("staging", "nyc1", ProviderType::DigitalOcean);
    let own = json!({ "provider": provider, "tool": "tofu", "runner": "tailnet", "deploy": true });
    let hosted = json!({ "provider": provider, "tool": "terraform" });
    let mut files = generate(&tree, "staging", own.clone(), published());
    files.extend(generate(&tree, "production", own, revision()));
    files.extend(generate(&tree, "trial", hosted, json!("local")));
    (tree, files)
}

#[track_caller]
fn assert_succeeds(command: &mut Command) {
    let output = command.output().unwrap();
    assert!(
        output.status.success(),
        "{command:?}: {}{}",
        String::from_utf8_lossy(&output.stdout),
        String::from_utf8_lossy(&output.stderr)
    );
}

/// Runs a script with a stand-in for one program.
fn run_with(tree: &TreeCopy, script: &str, (name, stand_in): (&str, &str)) -> Output {
    let folder = tree.path().join("stand-ins");
    tree.write(
        &format!("stand-ins/{name}"),
        &format!("#!/bin/bash\n{stand_in}\n"),
    );
    fs::set_permissions(folder.join(name), fs::Permissions::from_mode(0o755)).unwrap();
    Command::new("bash")
        .args(["-eo", "pipefail", "-c", script])
        .current_dir(tree.path())
        .env_clear()
        .env("HOME", tree.path())
        .env(
            "PATH",
            format!("{}:{}", folder.display(), std::env::var("PATH").unwrap()),
        )
        .output()
        .unwrap()
}

#[test]
#[ignore = "needs terraform, actionlint, check-jsonschema, shellcheck"]
fn pass_their_linters() {
    let shellcheck = program("shellcheck");
    for (provider, linter, option) in [
        (
            "github",
            "actionlint",
            format!("-shellcheck={}", shellcheck.display()),
        ),
        (
            "gitlab",
            "check-jsonschema",
            "--builtin-schema=vendor.gitlab-ci".to_owned(),
        ),
    ] {
        let (tree, files) = generate_all(provider);
        let (scripts, jobs): (Vec<_>, Vec<_>) =
            files.keys().partition(|path| path.contains("/scripts/"));
        assert!(scripts.len() == 3 && jobs.len() >= 4, "{jobs:?}");
        assert_succeeds(
            Command::new(program(linter))
                .arg(option)
                .args(jobs)
                .current_dir(tree.path()),
        );
        assert_succeeds(
            Command::new(&shellcheck)
                .args(scripts)
                .current_dir(tree.path()),
        );
    }
}

#[test]
#[ignore = "needs terraform"]
fn the_plugin_accepts_every_command() {
    let commands = Regex::new(r"flux-inferadb ([a-z][^|;>\n]*)").unwrap();
    let placeholder = Regex::new("@[A-Z_]+@").unwrap();
    for provider in ["github", "gitlab"] {
        let text: String = generate_all(provider).1.into_values().collect();
        assert_eq!(placeholder.find(&text), None);
        assert!(commands.find_iter(&text).count() > 15);
        for command in commands.captures_iter(&text) {
            let arguments = command[1].replace("\"$MAX_DISRUPTION\"", "reboot");
            let output = Command::new(built("flux-inferadb"))
                .args(arguments.split_whitespace())
                .arg("--repo=/missing-repository")
                .output()
                .unwrap();
            let error = String::from_utf8_lossy(&output.stderr);
            assert!(
                error.contains("/missing-repository") && !error.contains("--help"),
                "{arguments}: {error}"
            );
        }
    }
}

#[test]
#[ignore = "needs terraform"]
fn a_promotion_is_proposed_in_a_branch() {
    let (tree, files) = generate_all("github");
    let workflow: Json =
        serde_saphyr::from_str(&files[".github/workflows/promote-staging.yaml"]).unwrap();
    let steps = workflow["jobs"]["promote"]["steps"].as_array().unwrap();
    let step = steps.last().unwrap()["run"].as_str().unwrap();
    let promote = r#"cat >/dev/null; echo "$1 2" >"$2"; echo shop:2"#;
    tree.write("job/scripts/promote-from-staging.sh", promote);
    let script = format!(
        r#"cd job; git init -q --bare ../origin; git init -q -b main; git remote add origin ../origin
        echo shop 1 >production; git add .; git -c user.name=a -c user.email=a@example.com commit -qm a
        export APP=shop TARGET=production; gh() {{ echo "gh $1 $2"; }}
        ({step}); git -C ../origin log --all -1 --format=%B; ({step})"#
    );
    let output = run_with(&tree, &script, ("flux-inferadb", "echo {}"));
    let text = String::from_utf8_lossy(&output.stdout);
    let end = "gh pr create\nPromote shop to production\n\nstaging runs shop:2.\n\nproduction already has shop:2.\n";
    assert!(text.ends_with(end), "{output:?}");
}

#[test]
#[ignore = "needs terraform"]
fn unreviewed_code_gets_no_credentials() {
    let (tree, files) = generate_all("github");
    let with_digitalocean: Json = serde_saphyr::from_str(&files[WORKFLOW]).unwrap();
    assert_eq!(
        with_digitalocean["jobs"]["validate"]["runs-on"],
        "ubuntu-24.04"
    );
    // Its key for Spaces can write.
    for (name, job) in with_digitalocean["jobs"].as_object().unwrap() {
        let is_merged = ["apply", "drift"].contains(&name.as_str());
        assert_eq!(job.to_string().contains("secrets."), is_merged, "{name}");
    }
    let text = &files[&WORKFLOW.replace("staging", "production")];
    let workflow: Json = serde_saphyr::from_str(text).unwrap();
    let jobs = &workflow["jobs"];
    assert_eq!(workflow["permissions"], json!({ "contents": "read" }));
    for word in ["secrets.", "permissions", "environment"] {
        assert!(!jobs["validate"].to_string().contains(word), "{word}");
    }
    let guard = jobs["plan"]["steps"][0]["run"].as_str().unwrap();
    for (name, environment, role) in [
        ("plan", "production-plan", "plan"),
        ("apply", "production", "apply"),
        ("drift", "production", "apply"),
    ] {
        let job = &jobs[name];
        assert_eq!(job["environment"], environment);
        assert_eq!(job["env"]["ROLE"], role);
        assert_eq!(job["runs-on"], "${{ 'tailnet' }}");
        assert_eq!(job["steps"][0]["run"], guard);
    }
    for (of_plans, of_applies, is_protected) in [
        ("echo required_reviewers", "echo branch_policy", true),
        ("echo wait_timer", "echo branch_policy", false),
        ("echo required_reviewers", "true", false),
        ("exit 1", "exit 1", false),
    ] {
        let gh = format!("case $2 in *-plan) {of_plans} ;; *) {of_applies} ;; esac");
        let output = run_with(&tree, guard, ("gh", &gh));
        assert_eq!(output.status.success(), is_protected, "{gh}: {output:?}");
    }
}

/// On GitLab, every job with a token can assume every role.
#[test]
#[ignore = "needs terraform"]
fn on_gitlab_only_the_code_of_main_gets_a_token() {
    let files = generate_all("gitlab").1;
    let jobs: Json = serde_saphyr::from_str(&files[".gitlab/ci/inferadb-staging.yaml"]).unwrap();
    let mut privileged = jobs.as_object().unwrap().clone();
    privileged.retain(|_, job| job["extends"] == ".inferadb-staging:cloud");
    assert!(privileged.contains_key("apply:staging"));
    for (name, job) in privileged {
        let lines = job["script"].as_array().unwrap().iter();
        for fetch in lines.filter(|line| line.to_string().contains("git fetch")) {
            assert_eq!(fetch, "git fetch origin main", "{name}");
        }
        assert!(
            !job["rules"].to_string().contains("merge_request"),
            "{name}"
        );
    }
}

#[test]
#[ignore = "needs terraform"]
fn jobs_with_credentials_refuse_a_runner_that_others_have_used() {
    let (tree, files) = generate_all("github");
    let mut guards = Vec::new();
    for (_, text) in files.iter().filter(|(path, _)| path.contains("workflows")) {
        let workflow: Json = serde_saphyr::from_str(text).unwrap();
        let jobs = workflow["jobs"].as_object().unwrap().values();
        let privileged = jobs.filter(|job| job["environment"].is_string());
        guards.extend(privileged.map(|job| job["steps"][1]["run"].clone()));
    }
    assert!(guards.len() > 5 && guards.iter().all(|guard| *guard == guards[0]));
    let guard = guards[0].as_str().unwrap();
    let passes = |setup: &str, guard: &str| {
        let script = format!("RUNNER_TEMP=~/runner/_work/_temp\n{setup}\n{guard}");
        run_with(&tree, &script, ("gh", "exit 1")).status.success()
    };
    assert!(passes("RUNNER_ENVIRONMENT=github-hosted", guard));
    assert!(!passes("", guard), "its settings are missing");
    for (settings, is_new) in [
        (r#"{ "agentName": "ephemeral", "ephemeral": false }"#, false),
        (r#"{ "ephemeral": true }"#, true),
        (r#"{"Ephemeral":"True"}"#, true),
    ] {
        tree.write("runner/.runner", settings);
        assert_eq!(
            passes("rm -rf ~/.inferadb-job", guard),
            is_new,
            "{settings}"
        );
    }
    assert!(!passes("", guard), "it was registered again");

    let files = generate_all("gitlab").1;
    let jobs: Json = serde_saphyr::from_str(&files[".gitlab/ci/inferadb-staging.yaml"]).unwrap();
    let guard = jobs[".inferadb-staging:cloud"]["before_script"][0].as_str();
    assert!(passes("CI_DISPOSABLE_ENVIRONMENT=true", guard.unwrap()));
    assert!(!passes("", guard.unwrap()));
}

/// `init` sets `ci` by itself, before anybody has protected the repository.
#[test]
#[ignore = "needs terraform"]
fn roles_and_their_jobs_need_the_users_consent() {
    for provider in ["github", "gitlab"] {
        let tree = TreeCopy::offline();
        for deploy in [false, true] {
            let ci = json!({ "provider": provider, "tool": "tofu", "deploy": deploy });
            let jobs: String = generate(&tree, "staging", ci, published())
                .into_values()
                .collect();
            let roots: String = terraform::files(&tree.environment("staging"))
                .into_values()
                .collect();
            assert!(jobs.contains("flux-inferadb validate"));
            assert_eq!(jobs.contains(":role/"), deploy);
            assert_eq!(roots.contains("create_oidc_provider"), deploy);
        }
    }
}

/// Another plugin would skip the environment in `validate`.
#[test]
#[ignore = "needs terraform"]
fn jobs_call_the_plugin_that_generates_the_environment() {
    let tree = TreeCopy::offline();
    let ci = json!({ "provider": "github", "tool": "tofu" });
    for (of_region, expected) in [("0.0.9", "0.1.0"), ("0.10.0", "0.10.0")] {
        let mut file = read_yaml("environments/staging.yaml");
        file["regions"]["nyc1"]["release"] = published();
        file["regions"]["nyc1"]["release"]["version"] = json!(of_region);
        tree.write("environments/staging.yaml", &file.to_string());
        let files = generate(&tree, "staging", ci.clone(), published());
        let (_, last) = files[INSTALLER].rsplit_once("\nrelease ").unwrap();
        assert!(last.starts_with(expected), "{last}");
    }
}

/// Serves an installer, an archive with all tools, and then its checksum.
#[cfg(target_os = "linux")]
const CURL: &str = r#"file=${*: -2:1}
case $file in
  install.sh) echo "install -D /bin/true ~/.local/share/inferadb/releases/0.1.0/flux-inferadb$ATTACK" >"$file" ;;
  checksums) sha256sum -- *.tar.gz >checksums; [ -z "$TAMPER" ] || echo >>"$(ls ./*.tar.gz)" ;;
  *) tar -czf "$file" -C ~/served tofu kustomize linux-amd64 linux-arm64 ;;
esac"#;

#[cfg(target_os = "linux")]
#[test]
#[ignore = "needs terraform"]
fn the_installer_verifies_downloads_and_compiles_nothing() {
    let (tree, _) = generate_all("github");
    for file in ["tofu", "kustomize", "linux-amd64/helm", "linux-arm64/helm"] {
        tree.write(&format!("served/{file}"), "");
    }
    let run = |script: &str| run_with(&tree, script, ("curl", CURL));
    // After a release, the installer has the checksums of the real archives.
    run(&format!("sed -i -E '/^[0-9a-f]{{64}} /d' {INSTALLER}"));
    let installed = run(&format!(
        "bash {INSTALLER} bin && bin/flux-inferadb && ls bin"
    ));
    assert_eq!(
        installed.stdout, b"flux-inferadb\nhelm\nkustomize\ntofu\n",
        "{installed:?}"
    );
    for (script, message) in [
        (
            format!("ATTACK='; touch ~/attacked' bash {INSTALLER} other"),
            "the checksum in environments/staging.yaml",
        ),
        (
            format!("TAMPER=1 bash {INSTALLER} other"),
            "published checksum",
        ),
        (
            format!("bash {} other", INSTALLER.replace("staging", "production")),
            "make install",
        ),
    ] {
        let output = run(&script);
        assert!(!output.status.success() && !tree.path().join("other/tofu").exists());
        assert!(
            String::from_utf8_lossy(&output.stderr).contains(message),
            "{output:?}"
        );
    }
    assert!(!tree.path().join("attacked").exists());
}
