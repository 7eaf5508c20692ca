//! Created, changed and moved objects, and invalid arguments.

use super::{config_map, kustomization, repo};

#[test]
#[ignore = "needs kustomize"]
fn reports_no_changes() {
    let ran = repo().run(&["diff", "HEAD", "--exit-code"]);
    assert_eq!(
        (ran.code, ran.out.as_str(), ran.err.as_str()),
        (0, "No changes in any cluster.\n", "")
    );
}

#[test]
#[ignore = "needs kustomize"]
fn lists_deleted_data_first() {
    let repo = repo();
    repo.write("apps/a.yaml", &config_map("a", "{x: z}"));
    repo.write("apps/b.yaml", &config_map("b", "{n: m}"));
    repo.write("data/kustomization.yaml", "resources: []\nnamespace: x\n");
    let ran = repo.run(&["diff", "HEAD", "--exit-code"]);
    assert_eq!(ran.code, 1, "{}", ran.err);
    assert_eq!(
        ran.out,
        "cluster one
  - DELETED WITH ITS DATA: PersistentVolumeClaim x/d (flux-system/data)
  - deleted: ConfigMap x/c (flux-system/data)
  + created: ConfigMap x/b (flux-system/apps)
      @@ -0,0 +1,7 @@
      +apiVersion: v1
      +data:
      +  \"n\": m
      +kind: ConfigMap
      +metadata:
      +  name: b
      +  namespace: x
  ~ changed: ConfigMap x/a (flux-system/apps)
      @@ -1,6 +1,6 @@
       apiVersion: v1
       data:
      -  x: \"y\"
      +  x: z
       kind: ConfigMap
       metadata:
         name: a
"
    );
    assert_eq!(repo.run(&["diff", "HEAD"]).code, 0);
}

#[test]
#[ignore = "needs kustomize"]
fn reports_objects_that_move_to_another_kustomization() {
    let repo = repo();
    repo.remove("data/c.yaml");
    repo.write("apps/c.yaml", &config_map("c", "{x: y}"));
    let ran = repo.run(&["diff", "HEAD"]);
    assert_eq!(
        ran.out,
        "cluster one\n  > moved: ConfigMap x/c (from flux-system/data to flux-system/apps)\n"
    );
}

#[test]
#[ignore = "needs kustomize"]
fn does_not_compare_objects_of_failed_kustomizations() {
    let repo = repo();
    repo.write("data/kustomization.yaml", "resources: [nowhere.yaml]\n");
    let ran = repo.run(&["diff", "HEAD"]);
    assert_eq!(ran.code, 1);
    let (findings, changes) = ran.out.split_once("cluster one\n").unwrap();
    assert!(
        findings.contains("data/kustomization.yaml:1: build"),
        "{ran:?}"
    );
    assert_eq!(
        changes,
        "  ! Kustomization flux-system/data fails to build in the new revision; 2 objects are not compared\n      changed: data/c.yaml, data/d.yaml, data/kustomization.yaml\n"
    );
    assert!(
        ran.err.starts_with(
            "error: one: in the new revision: Kustomization flux-system/data: \
             data/kustomization.yaml:1: `nowhere.yaml` does not exist"
        ),
        "{}",
        ran.err
    );
    // If the other side fails, nothing counts as created.
    repo.commit();
    repo.remove("data/kustomization.yaml");
    let ran = repo.run(&["diff", "HEAD"]);
    assert!(
        ran.out
            .contains("fails to build in the old revision; 2 objects"),
        "{}",
        ran.out
    );
    assert!(!ran.out.contains("created"), "{}", ran.out);
}

#[test]
#[ignore = "needs kustomize"]
fn remote_files_are_no_build_error() {
    let repo = repo();
    repo.write(
        "data/kustomization.yaml",
        "resources: [\"https://example.com/x.yaml\"]\n",
    );
    let ran = repo.run(&["diff", "HEAD"]);
    let text = "! Kustomization flux-system/data needs remote files in the new revision, so it \
                cannot be compared; 2 objects";
    assert!(ran.out.contains(text), "{}{}", ran.out, ran.err);
}

#[test]
#[ignore = "needs kustomize"]
fn does_not_compare_children_of_failed_kustomizations() {
    let repo = repo();
    repo.write(
        "clusters/one/kustomization.yaml",
        "resources: [nowhere.yaml]\n",
    );
    let ran = repo.run(&["diff", "HEAD"]);
    assert_eq!(ran.code, 1);
    // Two Kustomizations, and three objects of theirs.
    let line = "cluster one\n  ! Kustomization flux-system/flux-system fails to build in the new revision; 5 objects are not compared\n";
    assert!(
        ran.out.contains(line) && !ran.out.contains("deleted"),
        "{}",
        ran.out
    );
}

#[test]
#[ignore = "needs kustomize"]
fn does_not_report_objects_of_suspended_kustomizations() {
    let repo = repo();
    repo.write(
        "clusters/one/all.yaml",
        &[
            kustomization("apps", "./apps", "  suspend: true\n"),
            kustomization("data", "./data", ""),
        ]
        .join("---\n"),
    );
    repo.write("apps/a.yaml", &config_map("a", "{x: z}"));
    let ran = repo.run(&["diff", "HEAD"]);
    assert!(
        ran.out
            .contains("~ changed: Kustomization flux-system/apps"),
        "{}",
        ran.out
    );
    assert!(
        ran.out
            .contains("note: Kustomization flux-system/apps is suspended"),
        "{}",
        ran.out
    );
    assert!(!ran.out.contains("ConfigMap x/a"), "{}", ran.out);
}

#[test]
#[ignore = "needs kustomize"]
fn notes_objects_that_two_kustomizations_apply() {
    let repo = repo();
    repo.write("apps/c.yaml", &config_map("c", "{x: y}"));
    let ran = repo.run(&["diff", "HEAD"]);
    assert_eq!(
        ran.out,
        "cluster one\n  note: ConfigMap x/c is applied by Kustomization flux-system/apps and Kustomization flux-system/data, which overwrite each other\n"
    );
    repo.commit();
    assert_eq!(
        repo.run(&["diff", "HEAD"]).out,
        "No changes in any cluster.\n"
    );
}

#[test]
#[ignore = "needs kustomize"]
fn compares_two_commits_without_the_working_tree() {
    let repo = repo();
    repo.write("apps/b.yaml", &config_map("b", "{}"));
    repo.commit();
    repo.remove("apps/b.yaml");
    let ran = repo.run(&["diff", "HEAD~1", "HEAD"]);
    assert!(ran.out.contains("+ created: ConfigMap x/b"), "{}", ran.out);
}

#[test]
#[ignore = "needs kustomize"]
fn warns_about_options_without_effect_on_either_side() {
    let repo = repo();
    let settings = "  postBuild: {substituteFrom: [{kind: ConfigMap, name: settings}]}\n";
    repo.write(
        "clusters/one/all.yaml",
        &format!(
            "{}---\n{}",
            kustomization("apps", "./apps", settings),
            kustomization("data", "./data", "")
        ),
    );
    repo.write("apps/a.yaml", &config_map("a", "{x: \"a${X:=y}\"}"));
    let ran = repo.run(&["diff", "HEAD", "--set", "X=y", "--set", "Y=1"]);
    assert_eq!(ran.code, 0, "{}", ran.err);
    // Before the change, neither has an effect. After it, `X` has one.
    assert_eq!(
        ran.err,
        "warning: `--set Y` has no effect: no object uses this variable\n"
    );
    assert_eq!(repo.run(&["diff", "HEAD", "--set", "X=y"]).err, "");
}

#[test]
#[ignore = "needs kustomize"]
fn refuses_clusters_that_exist_on_neither_side() {
    let repo = repo();
    let ran = repo.run(&["diff", "HEAD", "--cluster", "one", "--cluster", "noe"]);
    assert_eq!((ran.code, ran.out.as_str()), (2, ""));
    assert!(
        ran.err.contains("unknown cluster `noe`. Available: one."),
        "{}",
        ran.err
    );
    // A cluster may exist on one side only.
    repo.write(
        "clusters/two/all.yaml",
        &kustomization("apps", "./apps", "  interval: 1h\n"),
    );
    let ran = repo.run(&["diff", "HEAD", "--cluster", "two"]);
    assert!(
        ran.code == 0 && ran.out.contains("cluster two\n"),
        "{}{}",
        ran.out,
        ran.err
    );
}

#[test]
#[ignore = "needs kustomize"]
fn explains_how_to_name_a_revision() {
    let repo = repo();
    for (revision, advice) in [
        (
            "release",
            "run `git fetch origin release` and use `FETCH_HEAD`",
        ),
        ("one", "To select a cluster, use `--cluster`"),
    ] {
        let ran = repo.run(&["diff", revision]);
        assert_eq!(ran.code, 2);
        assert!(
            ran.err.contains(&format!("unknown revision `{revision}`")) && ran.err.contains(advice),
            "{}",
            ran.err
        );
    }
}

#[test]
#[ignore = "needs kustomize"]
fn cluster_scoped_objects_have_no_namespace() {
    let repo = repo();
    let target = |namespace: &str| format!("  targetNamespace: {namespace}\n");
    let all = format!(
        "{}---\n{}",
        kustomization("apps", "./apps", &target("x")),
        kustomization("data", "./data", &target("y"))
    );
    repo.write("clusters/one/all.yaml", &all);
    let issuer = "apiVersion: cert-manager.io/v1\nkind: ClusterIssuer\nmetadata: {name: public}\n\
                  spec: {selfSigned: {}}\n";
    repo.write("apps/issuer.yaml", issuer);
    repo.commit();
    repo.remove("apps/issuer.yaml");
    repo.write("data/issuer.yaml", issuer);
    let ran = repo.run(&["diff", "HEAD"]);
    assert_eq!(
        ran.out,
        "cluster one\n  > moved: ClusterIssuer.cert-manager.io public (from flux-system/apps to flux-system/data)\n"
    );
}
