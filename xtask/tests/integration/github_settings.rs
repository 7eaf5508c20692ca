//! `scripts/github.sh`, with `gh.sh` in place of `gh`.

use std::fs;
use std::os::unix::fs::symlink;
use std::process::{Command, Output};

use serde_json::{Value as Json, json};
use tempfile::TempDir;
use test_support::{program, repository};

use crate::checkout::read;

const KEY: &str = "provider/package/signing-key.asc";

/// What the script reads of a checkout, after `set-name.sh`.
struct Checkout(TempDir);

impl Checkout {
    fn new() -> Self {
        let folder = tempfile::tempdir().unwrap();
        let copy = |file| (file, read(file));
        for (file, text) in [
            copy("scripts/github.sh"),
            copy("xtask/src/release/names.rs"),
            ("provider/package/address", "example/inferadb\n".to_owned()),
        ] {
            let path = folder.path().join(file);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, text).unwrap();
        }
        let gh = repository().join("xtask/tests/integration/gh.sh");
        symlink(gh, folder.path().join("gh")).unwrap();
        symlink(program("jq"), folder.path().join("jq")).unwrap();
        symlink("/bin/true", folder.path().join("sleep")).unwrap();
        Self(folder)
    }

    /// Runs the script, and changes the settings as GitHub would.
    fn run(&self, settings: &mut Json, arguments: &str) -> Output {
        let file = self.0.path().join("settings.json");
        fs::write(&file, settings.to_string()).unwrap();
        let script = format!("PATH=$PWD:$PATH bash scripts/github.sh {arguments} <<<token");
        let mut command = Command::new("bash");
        command.args(["-c", &script]).current_dir(self.0.path());
        let output = command.env("SETTINGS", &file).output().unwrap();
        *settings = serde_json::from_slice(&fs::read(file).unwrap()).unwrap();
        output
    }

    /// Returns the settings that `prepare` gives a new repository.
    fn prepare(&self, maintainers: u32) -> Json {
        let mut settings = json!({
            "branches/main": {},
            "collaborators": people(maintainers),
            "rulesets?per_page=100": [],
            "environments/release/secrets": { "secrets": [] },
            "actions/secrets": { "total_count": 0 },
            "apps/dependabot": { "id": 1 },
            "apps/renovate": { "id": 2 },
        });
        let output = self.run(&mut settings, "prepare");
        assert!(output.status.success(), "{output:?}");
        settings
    }
}

/// Returns the maintainers, and a reader.
fn people(maintainers: u32) -> Json {
    let person = |id| json!({ "id": id, "permissions": { "push": id > 0 } });
    (0..=maintainers).map(person).collect()
}

#[track_caller]
fn assert_fails(output: &Output, advice: &str) {
    let error = String::from_utf8_lossy(&output.stderr);
    assert!(
        !output.status.success() && error.contains(advice),
        "{advice}: {output:?}"
    );
}

#[test]
#[ignore = "needs gpg, jq"]
fn one_maintainer_needs_no_review_until_a_second_joins() {
    let checkout = Checkout::new();
    let mut settings = checkout.prepare(1);
    let reviews = |settings: &Json| {
        settings["rulesets/1"]["rules"][2]["parameters"]["required_approving_review_count"].clone()
    };
    assert_eq!(reviews(&settings), 0);
    assert!(settings["repos/example/terraform-provider-inferadb"].is_object());
    let secrets = settings["environments/release/secrets"].clone();
    assert!(secrets.to_string().contains("PGP PRIVATE KEY"));
    let key = fs::read_to_string(checkout.0.path().join(KEY)).unwrap();
    assert!(key.contains("PGP PUBLIC KEY") && !key.contains("PRIVATE"));

    settings["collaborators"] = people(2);
    assert_fails(&checkout.run(&mut settings, "check-settings"), "approval");
    let output = checkout.run(&mut settings, "prepare");
    assert!(output.status.success(), "{output:?}");
    assert_eq!(reviews(&settings), 1);
    assert_eq!(settings["environments/release/secrets"], secrets);

    // The last maintainer can push branches again.
    assert_eq!(settings["rulesets/3"]["name"], "branches");
    settings["collaborators"] = people(1);
    let output = checkout.run(&mut settings, "prepare");
    assert!(output.status.success(), "{output:?}");
    assert_eq!(reviews(&settings), 0);
    assert_eq!(settings["rulesets/3"], Json::Null);

    // A checkout of an older commit must not replace the only copy of the secret key.
    fs::remove_file(checkout.0.path().join(KEY)).unwrap();
    assert_fails(&checkout.run(&mut settings, "prepare"), "Pull main");
    assert_eq!(settings["environments/release/secrets"], secrets);
}

#[test]
#[ignore = "needs gpg, jq"]
fn two_owners_need_a_classic_token() {
    let checkout = Checkout::new();
    let mut settings = checkout.prepare(1);
    let only_key = json!([{ "name": "GPG_PRIVATE_KEY" }]);
    settings["environments/release/secrets"]["secrets"] = only_key;
    let output = checkout.run(&mut settings, "prepare");
    let printed = String::from_utf8_lossy(&output.stdout);
    assert!(printed.contains("scopes=public_repo"), "{output:?}");
}

#[test]
#[ignore = "needs jq"]
fn a_release_goes_on_only_if_the_tests_have_passed_and_the_agent_is_published() {
    let checkout = Checkout::new();
    let await_tests = |validate: &Json, agent: &Json| {
        let path = |file, branch| {
            format!("actions/workflows/{file}.yaml/runs?event=push&branch={branch}&head_sha=abc")
        };
        let mut runs = json!({
            path("validate", "main"): { "workflow_runs": validate },
            path("agent", "v1.0.0"): { "workflow_runs": agent },
        });
        checkout.run(&mut runs, "await-tests abc v1.0.0")
    };
    let passed = json!([{ "conclusion": "success" }]);
    assert!(await_tests(&passed, &passed).status.success());
    for (runs, message) in [
        (json!([]), "has not run"),
        (json!([{ "conclusion": "failure" }]), "failure"),
        (json!([{ "conclusion": "skipped" }]), "skipped"),
    ] {
        assert_fails(&await_tests(&runs, &passed), message);
        assert_fails(&await_tests(&passed, &runs), message);
    }
}

#[test]
#[ignore = "exhaustive, needs gpg, jq"]
fn each_weakened_setting_on_github_is_reported() {
    let checkout = Checkout::new();
    let prepared = checkout.prepare(2);
    let person = json!([{ "actor_type": "RepositoryRole" }]);
    for (path, field, value, advice) in [
        (
            "rulesets/2",
            "/enforcement",
            json!("evaluate"),
            "force pushes",
        ),
        (
            "rulesets/2",
            "/rules/2/parameters/require_last_push_approval",
            json!(false),
            "latest push",
        ),
        (
            "rulesets/1",
            "/conditions/ref_name/exclude",
            json!(["refs/heads/fix/*"]),
            "from forks",
        ),
        (
            "rulesets/1",
            "/rules/1/type",
            json!("deletion"),
            "from forks",
        ),
        ("rulesets/1", "/bypass_actors", person, "only apps"),
        (
            "rulesets/3",
            "/conditions/ref_name/include",
            json!(["refs/tags/v*"]),
            "all tags",
        ),
        (
            "environments/release",
            "/protection_rules",
            json!([]),
            "reviewers",
        ),
        (
            "environments/drill",
            "/deployment_branch_policy",
            Json::Null,
            "environment drill",
        ),
        (
            "environments/release/deployment-branch-policies",
            "/branch_policies/0/type",
            json!("branch"),
            "only the tag",
        ),
        (
            "actions/permissions/workflow",
            "/can_approve_pull_request_reviews",
            json!(true),
            "approve",
        ),
        ("actions/secrets", "/total_count", json!(1), "secrets"),
        ("immutable-releases", "", Json::Null, "immutable"),
        ("rulesets?per_page=100", "", Json::Null, "from forks"),
    ] {
        let mut settings = prepared.clone();
        *settings[path].pointer_mut(field).unwrap() = value;
        assert_fails(
            &checkout.run(&mut settings, "check-settings --admin"),
            advice,
        );
    }
}
