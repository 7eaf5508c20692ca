//! Patches whose target matches nothing.

use super::manifests::{app, assert_lines, config_map, fleet, kustomization, report};

fn patch(target: &str) -> String {
    format!("{{target: {{{target}}}, patch: '- {{op: add, path: /data/x, value: z}}'}}")
}

#[test]
#[ignore = "needs kustomize"]
fn names_where_the_object_is() {
    let other =
        |patches: &str| kustomization("other", "./other", "GitRepository/flux-system", patches);
    let patches = format!("patches: [{}]", patch("kind: ConfigMap, name: b"));
    let repo = fleet(&(app(&patches) + &other("")));
    repo.write("other/b.yaml", &config_map("b", "a: b"));
    repo.commit();
    let warning = "all.yaml:5: patch: the patch for `ConfigMap b` matches nothing. The object is in \
                   Kustomization flux-system/other.";
    assert_lines(&report(&repo, &[]).warnings, &[warning]);
    // A patch for several Kustomizations only has to match in one.
    repo.write("clusters/a/all.yaml", &(app(&patches) + &other(&patches)));
    assert_lines(&report(&repo, &[]).warnings, &[]);
    repo.commit();
    repo.write("other/b.yaml", &config_map("renamed", "a: b"));
    let ran = repo.run(&["diff", "HEAD"]);
    assert!(
        ran.code == 0 && ran.out.contains("matches nothing"),
        "{ran:?}"
    );
}

#[test]
#[ignore = "needs kustomize"]
fn compares_targets_with_objects_before_and_after_the_build() {
    let repo = fleet(&app(""));
    repo.write(
        "app/a.yaml",
        &(config_map("a", "a: b") + &config_map("gone", "a: b")),
    );
    let delete = "{target: {name: gone}, patch: '{apiVersion: v1, kind: ConfigMap, metadata: {name: x}, $patch: delete}'}";
    let patches = [
        patch("name: a, namespace: flux-system"),
        patch("kind: Config.*, name: generated"),
        delete.to_owned(),
        patch("kind: Configmap"),
        patch("labelSelector: team=shop"),
    ];
    let file = format!(
        "resources: [a.yaml]\nnamePrefix: x-\nnamespace: default\n\
         configMapGenerator: [{{name: generated, literals: [a=b]}}]\npatches:\n- {}\n",
        patches.join("\n- ")
    );
    repo.write("app/kustomization.yaml", &file);
    let warnings = [
        "kustomization.yaml:9: patch",
        "kustomization.yaml:10: patch",
    ];
    assert_lines(&report(&repo, &[]).warnings, &warnings);
}
