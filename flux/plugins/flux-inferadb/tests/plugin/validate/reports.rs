//! Output formats, waivers and schemas.

use serde_json::{Value, json};

use super::fixture::{APPS, KUSTOMIZATION, OPTIONS, repo};
use super::validate;

#[test]
#[ignore = "needs kustomize"]
fn summarizes_a_valid_repository() {
    let ran = validate(&repo(), &[]);
    assert_eq!((ran.code, ran.out.as_str()), (0, ""), "{}", ran.err);
    assert_eq!(
        ran.err,
        "44 objects checked: 0 findings, 0 waived\n  2 objects not fully checked, see \
         `--not-checked`\n"
    );
}

#[test]
#[ignore = "needs kustomize"]
fn waives_findings_that_have_a_reason() {
    let repo = repo();
    let waived = APPS.replacen(
        "  name: web\n",
        "  name: web\n  annotations:\n    waive.inferadb.com/priority-class: the chart creates it\n",
        1,
    );
    repo.write(
        "apps/all.yaml",
        &waived.replace("priorityClassName: high", "priorityClassName: other"),
    );
    let ran = validate(&repo, &[]);
    assert_eq!((ran.code, ran.out.as_str()), (0, ""), "{}", ran.err);
    let ran = validate(&repo, &["--waived"]);
    assert_eq!(
        ran.out,
        "apps/all.yaml:13: priority-class: Deployment.apps web/web: waived: the chart creates it \
         [one, two]\n"
    );
    let sarif: Value = serde_json::from_str(&validate(&repo, &["--output", "sarif"]).out).unwrap();
    assert_eq!(
        sarif["runs"][0]["results"][0]["suppressions"],
        json!([{"kind": "inSource", "justification": "the chart creates it"}])
    );
    // A waiver without a reason has no effect, and is reported.
    repo.write(
        "apps/all.yaml",
        &waived
            .replace("priorityClassName: high", "priorityClassName: other")
            .replace(": the chart creates it", ": \"\""),
    );
    let ran = validate(&repo, &[]);
    assert_eq!(ran.code, 1);
    assert!(
        ran.out.contains("apps/all.yaml:13: priority-class:")
            && ran
                .out
                .contains("the waiver of `priority-class` has no reason"),
        "{}",
        ran.out
    );
}

#[test]
#[ignore = "needs kustomize"]
fn writes_findings_in_each_format() {
    let repo = repo();
    repo.write(
        "apps/all.yaml",
        &APPS.replace("priorityClassName: high", "priorityClassName: hihg"),
    );
    let message = "PriorityClass `hihg` does not exist. Correct the name. If the object is \
                   created outside this repository, pass its manifest with `--vars FILE`.";
    assert_eq!(
        validate(&repo, &[]).out,
        format!(
            "apps/all.yaml:11: priority-class: Deployment.apps web/web: {message} [one, two]\n"
        )
    );
    assert_eq!(
        validate(&repo, &["--output", "github"]).out,
        format!(
            "::error file=apps/all.yaml,line=11,title=priority-class::Deployment.apps web/web: \
             {message} [one, two]\n"
        )
    );
    let sarif: Value = serde_json::from_str(&validate(&repo, &["--output", "sarif"]).out).unwrap();
    let result = &sarif["runs"][0]["results"][0];
    assert_eq!(result["ruleId"], "priority-class");
    assert_eq!(
        result["locations"][0]["physicalLocation"]["region"]["startLine"],
        11
    );
}

#[test]
#[ignore = "needs kustomize"]
fn reports_a_finding_at_a_patch_only_if_it_has_the_field() {
    let repo = repo();
    // Files are searched by name: one patch comes before the manifest, and one after it.
    for file in ["a-patch.yaml", "patch.yaml"] {
        let patch = |field: &str| {
            let start =
                "apiVersion: apps/v1\nkind: Deployment\nmetadata: {name: web, namespace: web}\n";
            repo.write(
                &format!("apps/{file}"),
                &format!("{start}spec:\n  template:\n    spec:\n      {field}\n"),
            );
        };
        repo.write(
            "apps/kustomization.yaml",
            &format!("{KUSTOMIZATION}patches:\n  - path: {file}\n"),
        );
        patch("terminationGracePeriodSeconds: 5");
        repo.write(
            "apps/all.yaml",
            &APPS.replace("priorityClassName: high", "priorityClassName: hihg"),
        );
        let out = validate(&repo, &[]).out;
        assert!(
            out.starts_with("apps/all.yaml:11: priority-class:"),
            "{out}"
        );

        patch("priorityClassName: hihg");
        repo.write(
            "apps/all.yaml",
            &APPS.replace("      priorityClassName: high\n", ""),
        );
        let out = validate(&repo, &[]).out;
        assert!(
            out.starts_with(&format!("apps/{file}:7: priority-class:")),
            "{out}"
        );
    }
}

#[test]
#[ignore = "needs kustomize"]
fn accepts_objects_that_exist_only_in_the_cluster() {
    let repo = repo();
    repo.write(
        "apps/all.yaml",
        &APPS.replace(
            "name: pulled\n                  key",
            "name: other\n                  key",
        ),
    );
    assert_eq!(validate(&repo, &[]).code, 1);
    repo.write(
        "other.yaml",
        "apiVersion: v1\nkind: Secret\nmetadata: {name: other, namespace: web}\n",
    );
    let ran = validate(&repo, &["--vars", "other.yaml"]);
    assert_eq!((ran.code, ran.out.as_str()), (0, ""), "{}", ran.err);
}

#[test]
#[ignore = "needs kustomize"]
fn reports_missing_schemas_if_they_are_required() {
    let repo = repo();
    let run = |options: &[&str]| repo.run(&[&["validate"], &OPTIONS[..], options].concat());
    for option in ["--require-schemas", "--strict"] {
        let ran = run(&[option]);
        let finding = "apps/all.yaml:38: schema-missing: ServiceAccount web/web: no schema for \
                       v1 ServiceAccount";
        assert!(ran.code == 1 && ran.out.contains(finding), "{ran:?}");
    }
    for options in [&[][..], &["--strict", "--skip-rule=schema-missing"]] {
        let ran = run(options);
        assert!(
            ran.code == 0 && ran.err.contains("0 waived\n  no schema for 32 objects: "),
            "{ran:?}"
        );
    }
}

#[test]
#[ignore = "needs kustomize"]
fn reports_invalid_schemas() {
    let repo = repo();
    repo.write("schemas/apps/deployment_v1.json", "{\"type\": 5}");
    let ran = validate(&repo, &[]);
    assert!(
        ran.out.contains(
            "schema-missing: Deployment.apps web/web: `schemas/apps/deployment_v1.json` is not a \
             valid JSON schema"
        ),
        "{}",
        ran.out
    );
}

#[test]
#[ignore = "needs kustomize"]
fn escapes_control_characters_and_workflow_commands() {
    let repo = repo();
    let evil = "apiVersion: v1\nkind: Pod\nmetadata: {name: \"x\\n::error file=evil::pwned\\e[31m\", namespace: web}\nspec: {priorityClassName: none}\n";
    repo.write("apps/evil %1.yaml", evil);
    repo.write(
        "apps/kustomization.yaml",
        &KUSTOMIZATION.replace("all.yaml\n", "all.yaml\n  - evil %1.yaml\n"),
    );
    // The name is invalid too.
    let skip = "--skip-rule=api-server";
    let text = validate(&repo, &[skip]).out;
    assert!(
        text.starts_with("apps/evil %1.yaml:4: priority-class: Pod web/x\\n::error file=evil::pwned\\u{1b}[31m: PriorityClass"),
        "{text}"
    );
    assert_eq!(text.lines().count(), 1, "{text}");
    let github = validate(&repo, &[skip, "--output", "github"]).out;
    assert!(
        github.starts_with(
            "::error file=apps/evil %251.yaml,line=4,title=priority-class::Pod web/x%0A::error file=evil::pwned\\u{1b}[31m: PriorityClass"
        ),
        "{github}"
    );
    assert_eq!(github.lines().count(), 1, "{github}");
    let sarif: Value = serde_json::from_str(&validate(&repo, &["--output", "sarif"]).out).unwrap();
    let location =
        &sarif["runs"][0]["results"][0]["locations"][0]["physicalLocation"]["artifactLocation"];
    assert_eq!(location["uri"], "apps/evil%20%251.yaml");
}

#[test]
#[ignore = "needs kustomize"]
fn table_of_rules_is_up_to_date() {
    let path = "docs/reference/offline-commands.md";
    let page = std::fs::read_to_string(test_support::repository().join(path)).unwrap();
    let header = "| rule | requirement |\n| --- | --- |\n";
    let (before, rest) = page
        .split_once(header)
        .unwrap_or_else(|| panic!("no table of rules"));
    let length = rest
        .split_inclusive('\n')
        .take_while(|line| line.starts_with('|'))
        .map(str::len)
        .sum();
    let (_, after) = rest.split_at(length);
    let rules = repo().run(&["validate", "--rules"]).out;
    let rules = rules.lines().map(|line| line.split_once(' ').unwrap());
    let expected: String = rules
        .map(|(id, requirement)| format!("| `{id}` | {} |\n", requirement.trim_start()))
        .collect();
    test_support::generated::assert_up_to_date(path, &format!("{before}{header}{expected}{after}"));
}
