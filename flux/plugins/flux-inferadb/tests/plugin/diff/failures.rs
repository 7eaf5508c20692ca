//! A predicted failure fails the check, and a failure that was there before does not.

use serde_json::Value;

use super::rejections::DEFINITION;
use super::{assert_reports, config_map, diff_with, fleet, kustomization};

const WEB: &str = "apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: x}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers:
        - {name: web, image: 'web:1', resources: {limits: {memory: 512Mi}}}
";

const CLAIM: &str = "apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data, namespace: x, labels: {team: data}}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
";

#[test]
#[ignore = "needs kustomize"]
fn new_findings_come_first_and_fail_the_check() {
    let repo = fleet("", &[("apps/web.yaml", WEB)]);
    repo.write("apps/web.yaml", &WEB.replace("512Mi", "512MB"));
    let apps = kustomization("apps", "./apps", "  dependsOn: [{name: nothing}]\n");
    repo.write("clusters/one/apps.yaml", &apps);
    for (output, details) in [("terminal", "cluster one"), ("markdown", "| cluster |")] {
        let ran = repo.run(&["diff", "HEAD", "--output", output]);
        assert_reports(&ran, 1, &[details]);
        let (start, _) = ran.out.split_once(details).unwrap();
        for part in [
            "apps/web.yaml:10",
            "must be a quantity",
            "nothing, which does not exist",
        ] {
            assert!(start.contains(part), "{part}: {ran:?}");
        }
        assert_eq!(ran.err, "error: the change has 2 new findings\n");
    }
    let ran = repo.run(&["diff", "HEAD", "--output=json", "--skip-rule=api-server"]);
    let report: Value = serde_json::from_str(&ran.out).unwrap();
    assert_eq!(report["fails"], true);
    assert_eq!(report["findings"].as_array().unwrap().len(), 1);
    assert_eq!(
        report["findings"][0]["object"],
        "Kustomization flux-system/apps"
    );
}

#[test]
#[ignore = "needs kustomize"]
fn old_findings_pass_until_they_spread() {
    let repo = fleet("", &[("apps/web.yaml", &WEB.replace("512Mi", "512MB"))]);
    let before = |container| ("apps/web.yaml", "containers:\n", container);
    // The finding moves to another line and another index.
    let ran = diff_with(
        &repo,
        before("containers:\n        - {name: a, image: 'a:1'}\n"),
        &[],
    );
    assert!(ran.code == 0 && !ran.out.contains("finding"), "{ran:?}");
    let second =
        "containers:\n        - {name: a, image: 'a:1', resources: {limits: {memory: 1GB}}}\n";
    let ran = diff_with(&repo, before(second), &[]);
    assert!(
        ran.code == 1 && ran.err.contains("has 1 new finding\n"),
        "{ran:?}"
    );
    repo.write(
        "clusters/two/apps.yaml",
        &kustomization("apps", "./apps", ""),
    );
    assert_reports(&repo.run(&["diff", "HEAD"]), 1, &["`2G`. [two]\n"]);
}

#[test]
#[ignore = "needs kustomize"]
fn a_finding_without_changed_objects_fails_too() {
    let file = "apps/kustomization.yaml";
    let repo = fleet(
        "",
        &[
            (file, "resources: [a.yaml]\n"),
            ("apps/a.yaml", &config_map("a", "{}")),
        ],
    );
    let ran = diff_with(&repo, (file, "\n", "\npatchs: []\n"), &[]);
    assert_reports(&ran, 1, &["unknown field `patchs`", "No objects change"]);
}

#[test]
#[ignore = "needs kustomize"]
fn force_deletes_what_the_server_calls_invalid() {
    let disk = "apiVersion: example.com/v1\nkind: Disk\nmetadata: {name: d, namespace: x}\n\
                spec: {parts: [{id: 1}]}\n";
    let files = [
        ("apps/claim.yaml", CLAIM),
        ("apps/crd.yaml", DEFINITION),
        ("apps/disk.yaml", disk),
    ];
    let typo = ("apps/claim.yaml", "team: data", "team: Data Platform");
    let rejected = "! rejected by the API server: PersistentVolumeClaim x/data";
    assert_reports(&diff_with(&fleet("", &files), typo, &[]), 1, &[rejected]);
    let repo = fleet("  force: true\n", &files);
    let deleted = [
        "- DELETED WITH ITS DATA: PersistentVolumeClaim x/data",
        "force deletes the object and cannot create it again",
    ];
    assert_reports(&diff_with(&repo, typo, &[]), 1, &deleted);
    let lacks_field = ("apps/disk.yaml", "{id: 1}", "{at: 1}");
    assert_reports(&diff_with(&repo, lacks_field, &[]), 1, &["- deleted: Disk"]);
    // The server does not validate what it cannot decode.
    for edit in [
        ("apps/claim.yaml", "team: data", "team: 1"),
        ("apps/disk.yaml", "id: 1", "di: 1"),
    ] {
        let ran = diff_with(&repo, edit, &[]);
        assert!(
            ran.code == 1 && !ran.out.to_lowercase().contains("deleted"),
            "{ran:?}"
        );
    }
}

#[test]
#[ignore = "needs kustomize"]
fn a_definition_must_keep_its_stored_version() {
    let repo = fleet("", &[("apps/crd.yaml", DEFINITION)]);
    let ran = diff_with(&repo, ("apps/crd.yaml", "- name: v1", "- name: v2"), &[]);
    assert_reports(
        &ran,
        1,
        &["! rejected by the API server", "status.storedVersions"],
    );
}

#[test]
#[ignore = "needs kustomize"]
fn an_old_failure_is_a_note_until_one_of_its_inputs_changes() {
    let variables = "  postBuild: {substituteFrom: [{kind: ConfigMap, name: floor}]}\n";
    let floor =
        config_map("floor", "{FLOOR: top}").replace("namespace: x", "namespace: flux-system");
    let attic = kustomization("attic", "./attic", variables) + "---\n" + &floor;
    let repo = fleet(
        "",
        &[
            ("apps/web.yaml", WEB),
            ("clusters/one/attic.yaml", &attic),
            (
                "attic/door.yaml",
                &config_map("a", "{door: '${FORGOTTEN}'}"),
            ),
        ],
    );
    let note = "none of their inputs changes: [one] Kustomization flux-system/attic";
    let ran = diff_with(&repo, ("apps/web.yaml", "web:1", "web:2"), &[]);
    assert_reports(&ran, 0, &["image web: 1 → 2", note]);
    assert_reports(&repo.run(&["diff", "HEAD", "HEAD"]), 0, &[note]);
    for edit in [
        ("attic/door.yaml", "door:", "hatch:"),
        ("clusters/one/attic.yaml", "top", "bottom"),
    ] {
        let ran = diff_with(&repo, edit, &[]);
        assert_reports(&ran, 2, &["fails to build in both revisions"]);
    }
}
