//! `scripts/github.sh check-settings`, with a stand-in for `gh`. The answers have the form of
//! GitHub's REST API.

use std::process::{Command, Output};

use serde_json::{Value as Json, json};
use test_support::{program, repository};

/// Answers `gh api PATH` from `$SETTINGS`, and fails like a request that is refused.
const GH: &str =
    r#"gh() { jq --exit-status --arg path "${2#*/*/*/}" '.[$path] // empty' <<<"$SETTINGS"; }"#;

fn documented() -> Json {
    let ruleset = |target: &str, include: &str, exclude: &[&str], rules: Json| {
        json!({
            "enforcement": "active", "target": target, "rules": rules, "bypass_actors": [],
            "conditions": { "ref_name": { "include": [include], "exclude": exclude } },
        })
    };
    let review =
        json!({ "required_approving_review_count": 1, "require_last_push_approval": true });
    let of_main =
        json!([{ "type": "pull_request", "parameters": review }, { "type": "non_fast_forward" }]);
    let restricted = json!([{ "type": "creation" }, { "type": "update" }, { "type": "deletion" }]);
    let environment = json!({
        "deployment_branch_policy": { "custom_branch_policies": true },
        "protection_rules": [{ "type": "required_reviewers" }],
    });
    let only =
        |kind: &str, name: &str| json!({ "branch_policies": [{ "type": kind, "name": name }] });
    json!({
        "rulesets?per_page=100": [{ "id": 1 }, { "id": 2 }, { "id": 3 }],
        "rulesets/1": ruleset("branch", "~DEFAULT_BRANCH", &[], of_main),
        "rulesets/2": ruleset("branch", "~ALL", &["~DEFAULT_BRANCH"], restricted.clone()),
        "rulesets/3": ruleset("tag", "~ALL", &[], restricted),
        "environments/release": environment,
        "environments/release/deployment-branch-policies": only("tag", "v*"),
        "environments/drill": environment,
        "environments/drill/deployment-branch-policies": only("branch", "main"),
        "actions/permissions/workflow": { "can_approve_pull_request_reviews": false },
        "immutable-releases": { "enabled": true },
        "actions/secrets": { "total_count": 0 },
    })
}

fn check(settings: &Json) -> Output {
    let tools = program("jq");
    let script = format!(
        "PATH={}:$PATH\n{GH}\nexport -f gh\nscripts/github.sh check-settings --admin",
        tools.parent().unwrap().display()
    );
    Command::new("bash")
        .args(["-c", &script])
        .current_dir(repository())
        .env("SETTINGS", settings.to_string())
        .output()
        .unwrap()
}

#[test]
#[ignore = "exhaustive, needs jq"]
fn each_weakened_setting_on_github_is_reported() {
    let output = check(&documented());
    assert!(output.status.success(), "{output:?}");
    let person = json!([{ "actor_type": "RepositoryRole" }]);
    for (path, field, value, advice) in [
        (
            "rulesets/1",
            "/enforcement",
            json!("evaluate"),
            "force pushes",
        ),
        (
            "rulesets/1",
            "/rules/0/parameters/require_last_push_approval",
            json!(false),
            "latest push",
        ),
        (
            "rulesets/2",
            "/conditions/ref_name/exclude",
            json!(["refs/heads/fix/*"]),
            "from forks",
        ),
        (
            "rulesets/2",
            "/rules/1/type",
            json!("deletion"),
            "from forks",
        ),
        ("rulesets/2", "/bypass_actors", person, "only apps"),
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
        let mut settings = documented();
        *settings[path].pointer_mut(field).unwrap() = value;
        let output = check(&settings);
        assert!(
            !output.status.success() && String::from_utf8_lossy(&output.stderr).contains(advice),
            "{path}{field}: {output:?}"
        );
    }
}
