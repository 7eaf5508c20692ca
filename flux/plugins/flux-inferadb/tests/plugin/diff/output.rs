//! Secrets, images, ignored metadata and Markdown.

use super::{config_map, kustomization, repo};
use crate::repo::Repo;

#[test]
#[ignore = "needs kustomize"]
fn masks_secrets_in_all_objects() {
    let secret = |value: &str| {
        format!(
            "apiVersion: v1\nkind: Secret\nmetadata: {{name: s, namespace: flux-system}}\n\
             stringData: {{TOKEN: {value}, PORT: \"5\"}}\n"
        )
    };
    let from = "  postBuild: {substituteFrom: [{kind: Secret, name: s}]}\n";
    let thing = "apiVersion: example.com/v1\nkind: Thing\nmetadata: {name: t, namespace: x}\nspec:\n  url: db://${TOKEN}@host\n  short: ${TOKEN:0:3}\n  loud: ${TOKEN^^}\n  port: ${PORT}\n  five: 5\n";
    // A ConfigMap that passes the secret on to a third Kustomization.
    let carrier = "apiVersion: v1\nkind: ConfigMap\n\
                   metadata: {name: carrier, namespace: flux-system}\n\
                   data: {CARRIED: \"${TOKEN}\", OPEN: free}\n";
    let far = "apiVersion: example.com/v1\nkind: Thing\nmetadata: {name: far, namespace: x}\n\
               spec: {carried: \"${CARRIED}\", open: \"${OPEN}-${CARRIED:=x}\", free: \"${OPEN}\"}\n";
    let follows = "  postBuild: {substituteFrom: [{kind: ConfigMap, name: carrier}]}\n";
    let repo = Repo::new(&[
        (
            "clusters/one/all.yaml",
            &[
                kustomization("apps", "./apps", from),
                kustomization("secrets", "./secrets", ""),
                kustomization("far", "./far", follows),
            ]
            .join("---\n"),
        ),
        ("secrets/s.yaml", &secret("hunter2")),
        ("apps/thing.yaml", thing),
        ("apps/carrier.yaml", carrier),
        ("far/far.yaml", far),
    ]);
    repo.commit();
    repo.write("secrets/s.yaml", &secret("swordfish"));
    for output in ["terminal", "markdown"] {
        let ran = repo.run(&["diff", "HEAD", "--output", output]);
        assert_eq!(ran.code, 0, "{}", ran.err);
        for part in ["hunter2", "HUNTER2", "hun", "swordfish", "SWORDFISH", "swo"] {
            assert!(
                !ran.out.contains(part) && !ran.err.contains(part),
                "{part} in {}",
                ran.out
            );
        }
        assert!(
            ran.out.contains("-  url: '*** (before)'") && ran.out.contains("+  url: '*** (after)'"),
            "{}",
            ran.out
        );
        assert!(
            ran.out.contains("-  carried: '*** (before)'"),
            "{}",
            ran.out
        );
        assert!(ran.out.contains("   five: 5"), "{}", ran.out);
        assert!(ran.out.contains("   port: '***'"), "{}", ran.out);
    }
}

#[test]
#[ignore = "needs kustomize"]
fn lists_image_versions() {
    let deployment = |tag: &str| {
        format!(
            "apiVersion: apps/v1\nkind: Deployment\nmetadata: {{name: e, namespace: x}}\n\
             spec: {{template: {{spec: {{containers: [{{name: e, image: \"ghcr.io/x/e:{tag}\"}}]}}}}}}\n"
        )
    };
    let repo = repo();
    repo.write("apps/e.yaml", &deployment("1.0.0"));
    repo.commit();
    repo.write("apps/e.yaml", &deployment("1.1.0"));
    let ran = repo.run(&["diff", "HEAD"]);
    assert!(
        ran.out.ends_with("  image ghcr.io/x/e: 1.0.0 → 1.1.0\n"),
        "{}",
        ran.out
    );
}

#[test]
#[ignore = "needs kustomize"]
fn ignores_metadata_of_charts_by_default() {
    let noisy = |version: &str| {
        config_map("a", "{x: y}").replace(
            "namespace: x",
            &format!("namespace: x, labels: {{helm.sh/chart: {version}}}"),
        )
    };
    let repo = repo();
    repo.write("apps/a.yaml", &noisy("v1"));
    repo.commit();
    repo.write("apps/a.yaml", &noisy("v2"));
    let ran = repo.run(&["diff", "HEAD", "--exit-code"]);
    let note = "cluster one\n  note: 1 object changes only in ignored labels or annotations. To see them, pass --strip ''\n";
    assert_eq!((ran.code, ran.out.as_str()), (1, note));
    assert!(
        repo.run(&["diff", "HEAD", "--strip", ""])
            .out
            .contains("+    helm.sh/chart: v2")
    );
}

#[test]
#[ignore = "needs kustomize"]
fn writes_a_summary_and_collapsed_diffs_in_markdown() {
    let repo = repo();
    repo.write("apps/b.yaml", &config_map("b", "{x: \"a```b\"}"));
    repo.remove("data/d.yaml");
    let ran = repo.run(&["diff", "HEAD", "--output", "markdown"]);
    assert!(
        ran.out.contains("| one | 1 | 0 | 0 | 1 | 0 | 0 |\n"),
        "{}",
        ran.out
    );
    assert!(
        ran.out.contains(
            "- :warning: **deleted with its data**: `PersistentVolumeClaim x/d` \
             (`flux-system/data`)\n"
        ),
        "{}",
        ran.out
    );
    assert!(
        ran.out.contains(
            "<details><summary>created: ConfigMap x/b (flux-system/apps)</summary>\n\n````diff\n"
        ),
        "{}",
        ran.out
    );
}

#[test]
#[ignore = "needs kustomize"]
fn escapes_control_characters_and_markup() {
    let evil = |name: &str| {
        format!(
            "apiVersion: v1\nkind: ConfigMap\nmetadata: {{name: \"{name}\", namespace: x}}\ndata: {{x: \"a\\n::error::b\\nc\"}}\n"
        )
    };
    let repo = repo();
    repo.write(
        "apps/evil.yaml",
        &evil("x\\n::error file=evil::pwned\\u001b[31m</summary><img src=x>`**"),
    );
    let is_executed = |out: &str| {
        out.contains('\u{1b}') || out.lines().any(|line| line.trim_start().starts_with("::"))
    };
    let ran = repo.run(&["diff", "HEAD"]);
    assert!(
        ran.out
            .contains("+ created: ConfigMap x/x\\n::error file=evil::pwned\\u{1b}[31m"),
        "{}",
        ran.out
    );
    assert!(!is_executed(&ran.out), "{}", ran.out);
    let markdown = repo.run(&["diff", "HEAD", "--output", "markdown"]).out;
    assert!(
        markdown.contains("<summary>created: ConfigMap x/x\\n::error file=evil::pwned\\u{1b}[31m&#60;/summary&#62;&#60;img src=x&#62;&#96;&#42;&#42; (flux-system/apps)</summary>"),
        "{markdown}"
    );
    assert!(!markdown.contains('\u{1b}'), "{markdown}");
    repo.commit();
    // The diff also contains lines that do not change.
    repo.write(
        "apps/evil.yaml",
        &evil("x\\n::error file=evil::pwned\\u001b[31m</summary><img src=x>`**")
            .replace("\\nc", "\\nd"),
    );
    let ran = repo.run(&["diff", "HEAD"]);
    assert!(
        ran.out.contains("\\::error::b") && !is_executed(&ran.out),
        "{}",
        ran.out
    );
    repo.commit();
    repo.remove("apps/evil.yaml");
    let markdown = repo.run(&["diff", "HEAD", "--output", "markdown"]).out;
    assert!(
        markdown.contains(
            "- deleted: `` ConfigMap x/x\\n::error file=evil::pwned\\u{1b}[31m</summary><img src=x>`** `` (`flux-system/apps`)\n"
        ),
        "{markdown}"
    );
}

#[test]
#[ignore = "needs kustomize"]
fn the_comment_has_each_change_once() {
    let apps = |zone: &str| {
        kustomization(
            "apps",
            "./apps",
            &format!("  postBuild: {{substitute: {{ZONE: {zone}}}}}\n"),
        )
    };
    let repo = Repo::new(&[
        ("clusters/a/all.yaml", &apps("a")),
        ("clusters/b/all.yaml", &apps("b")),
        (
            "clusters/c/all.yaml",
            &format!("{}---\n{}", apps("c"), kustomization("data", "./data", "")),
        ),
        ("clusters/idle/all.yaml", &config_map("idle", "{}")),
        (
            "apps/a.yaml",
            &config_map("a", "{version: one, zone: '${ZONE}'}"),
        ),
        ("apps/b.yaml", &config_map("b", "{}")),
        ("data/d.yaml", super::CLAIM),
        ("data/e.yaml", &config_map("e", "{}")),
    ]);
    repo.commit();
    repo.write(
        "apps/a.yaml",
        &config_map("a", "{version: two, zone: '${ZONE}'}"),
    );
    repo.write(
        "apps/b.yaml",
        &config_map("b", "{}").replace("namespace: x", "namespace: x, labels: {chart: b}"),
    );
    repo.remove("data/d.yaml");
    assert_eq!(
        repo.run(&["diff", "HEAD", "--output", "markdown"]).out,
        "### Changes to the clusters

| cluster | created | changed | moved | deleted | orphaned | not compared |
| --- | --- | --- | --- | --- | --- | --- |
| a, b | 0 | 1 | 0 | 0 | 0 | 0 |
| c | 0 | 1 | 0 | 1 | 0 | 0 |

#### c

- :warning: **deleted with its data**: `PersistentVolumeClaim x/d` (`flux-system/data`)

#### a, b, c

- 1 object changes only in ignored labels or annotations. To see them, pass --strip ''

<details><summary>changed: ConfigMap x/a (flux-system/apps)</summary>

```diff
@@ -1,6 +1,6 @@
 apiVersion: v1
 data:
-  version: one
+  version: two
   zone: a
 kind: ConfigMap
 metadata:
```

</details>
"
    );
    // Different values are different changes.
    repo.write(
        "apps/a.yaml",
        &config_map("a", "{version: '${ZONE}', zone: '${ZONE}'}"),
    );
    assert_eq!(
        repo.run(&["diff", "HEAD", "--output", "markdown"])
            .out
            .matches("<details>")
            .count(),
        3
    );
}

#[test]
#[ignore = "needs kustomize"]
fn a_long_comment_keeps_the_loss_of_data() {
    let many: Vec<String> = (0..400)
        .map(|number| config_map(&format!("{}-{number}", "a".repeat(200)), "{}"))
        .collect();
    let repo = Repo::new(&[
        ("clusters/a/all.yaml", &kustomization("apps", "./apps", "")),
        ("clusters/z/all.yaml", &kustomization("data", "./data", "")),
        ("apps/all.yaml", &many.join("---\n")),
        ("data/all.yaml", super::CLAIM),
    ]);
    repo.commit();
    repo.write("apps/all.yaml", &config_map("a", "{}"));
    repo.write("data/all.yaml", &config_map("a", "{}"));
    let out = repo.run(&["diff", "HEAD", "--output", "markdown"]).out;
    assert!(
        out.len() < 65_536 && out.contains("more changes are too long"),
        "{}",
        out.len()
    );
    assert!(out.find("deleted with its data").unwrap() < out.find("- deleted: ").unwrap());
}
