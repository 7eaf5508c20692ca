//! What happens to objects that are no longer applied.

use super::{config_map, kustomization, repo};

/// A Kustomization that is excluded from pruning.
fn orphaned(name: &str, path: &str, more: &str) -> String {
    kustomization(name, path, more).replacen(
        "namespace: flux-system",
        "namespace: flux-system, annotations: {kustomize.toolkit.fluxcd.io/prune: disabled}",
        1,
    )
}

#[test]
#[ignore = "needs kustomize"]
fn reports_objects_that_are_not_pruned_as_orphaned() {
    let repo = repo();
    repo.write(
        "clusters/one/all.yaml",
        &[
            kustomization("apps", "./apps", ""),
            kustomization("data", "./data", "").replace("prune: true", "prune: false"),
        ]
        .join("---\n"),
    );
    repo.write(
        "apps/a.yaml",
        &config_map("a", "{x: y}").replace(
            "namespace: x",
            "namespace: x, annotations: {kustomize.toolkit.fluxcd.io/prune: disabled}",
        ),
    );
    repo.write("apps/b.yaml", &config_map("b", "{x: y}"));
    repo.commit();
    repo.remove("data/d.yaml");
    repo.remove("apps/a.yaml");
    let ran = repo.run(&["diff", "HEAD"]);
    assert_eq!(
        ran.out,
        "cluster one
  - orphaned: ConfigMap x/a (flux-system/apps does not prune it)
  - orphaned: PersistentVolumeClaim x/d (flux-system/data does not prune it)
"
    );
}

#[test]
#[ignore = "needs kustomize"]
fn reports_objects_of_orphaned_kustomizations() {
    let repo = repo();
    let apps = kustomization("apps", "./apps", "");
    repo.write(
        "clusters/one/all.yaml",
        &[apps.clone(), orphaned("data", "./data", "")].join("---\n"),
    );
    repo.commit();
    repo.write("clusters/one/all.yaml", &apps);
    let ran = repo.run(&["diff", "HEAD"]);
    assert_eq!(
        ran.out,
        "cluster one
  - orphaned: Kustomization flux-system/data (flux-system/flux-system does not prune it)
  - orphaned: ConfigMap x/c (flux-system/data is removed from Git, but keeps running in the cluster and applying this object)
  - orphaned: PersistentVolumeClaim x/d (flux-system/data is removed from Git, but keeps running in the cluster and applying this object)
"
    );
    // Under another name, both apply the same.
    repo.write(
        "clusters/one/all.yaml",
        &[apps, orphaned("date", "./data", "")].join("---\n"),
    );
    let ran = repo.run(&["diff", "HEAD"]);
    for id in ["ConfigMap x/c", "PersistentVolumeClaim x/d"] {
        let line = format!(
            "  ! applied twice: {id} (by flux-system/date and by flux-system/data, which is \
             removed from Git but keeps running in the cluster)\n"
        );
        assert!(ran.out.contains(&line), "{}", ran.out);
    }
    assert!(
        !ran.out.contains("> moved") && !ran.out.contains("DELETED"),
        "{}",
        ran.out
    );
}

#[test]
#[ignore = "needs kustomize"]
fn respects_the_deletion_policy() {
    let id = "Kustomization flux-system/data (flux-system/flux-system)\n";
    let claim = "PersistentVolumeClaim x/d";
    for (spec, prune, takes) in [
        ("", "true", true),
        ("", "false", false),
        ("  deletionPolicy: Orphan\n", "true", false),
        ("  deletionPolicy: Delete\n", "false", true),
        ("  deletionPolicy: WaitForTermination\n", "false", true),
        ("  suspend: true\n", "true", false),
    ] {
        let repo = repo();
        let apps = kustomization("apps", "./apps", "");
        let data = kustomization("data", "./data", spec)
            .replace("prune: true", &format!("prune: {prune}"));
        repo.write("clusters/one/all.yaml", &[apps.clone(), data].join("---\n"));
        repo.commit();
        repo.write("clusters/one/all.yaml", &apps);
        let ran = repo.run(&["diff", "HEAD"]);
        let (kustomization, data) = if takes {
            (
                format!("  - DELETED, MAY LOSE DATA: {id}"),
                format!("  - DELETED WITH ITS DATA: {claim} (flux-system/data)\n"),
            )
        } else {
            (
                format!("  - deleted: {id}"),
                format!("  - orphaned: {claim} (flux-system/data does not prune it)\n"),
            )
        };
        assert!(
            ran.out.contains(&kustomization) && ran.out.contains(&data),
            "{spec}{prune}: {}",
            ran.out
        );
    }
}

#[test]
#[ignore = "needs kustomize"]
fn warns_if_moving_an_object_may_delete_its_data() {
    let claim = "apiVersion: v1\nkind: PersistentVolumeClaim\nmetadata: {name: d, namespace: x}\n";
    let after = |name: &str| format!("  dependsOn: [{{name: {name}}}]\n");
    let id = "PersistentVolumeClaim x/d";
    let both = "from flux-system/data to flux-system/apps";
    for (apps, data, line) in [
        (
            after("data"),
            String::new(),
            format!(
                "  > MOVED WITH DATA LOSS: {id} ({both}; flux-system/data deletes it before \
                 flux-system/apps applies it)\n"
            ),
        ),
        (
            String::new(),
            String::new(),
            format!(
                "  > MOVED, MAY LOSE DATA: {id} ({both}; flux-system/data may delete it before \
                 flux-system/apps applies it)\n"
            ),
        ),
        // The new Kustomization is first and labels the object as its own.
        (
            String::new(),
            after("apps"),
            format!("  > moved: {id} ({both})\n"),
        ),
        (
            String::new(),
            "  prune: false\n".to_owned(),
            format!("  > moved: {id} ({both})\n"),
        ),
    ] {
        let repo = repo();
        let data = kustomization("data", "./data", &data);
        let data = if data.contains("prune: false") {
            data.replace("  prune: true\n", "")
        } else {
            data
        };
        repo.write(
            "clusters/one/all.yaml",
            &[kustomization("apps", "./apps", &apps), data].join("---\n"),
        );
        repo.commit();
        repo.remove("data/d.yaml");
        repo.write("apps/d.yaml", claim);
        let ran = repo.run(&["diff", "HEAD"]);
        assert_eq!(ran.out, format!("cluster one\n{line}"));
    }
    // An object that is excluded from pruning keeps its data.
    let repo = repo();
    let protected = claim.replace(
        "namespace: x",
        "namespace: x, annotations: {kustomize.toolkit.fluxcd.io/prune: disabled}",
    );
    repo.write("data/d.yaml", &protected);
    repo.commit();
    repo.remove("data/d.yaml");
    repo.write("apps/d.yaml", &protected);
    assert_eq!(
        repo.run(&["diff", "HEAD"]).out,
        format!("cluster one\n  > moved: {id} ({both})\n")
    );
}

#[test]
#[ignore = "needs kustomize"]
fn reports_objects_that_move_to_a_suspended_kustomization_as_deleted() {
    let repo = repo();
    repo.write(
        "clusters/one/all.yaml",
        &[
            kustomization("apps", "./apps", "  suspend: true\n"),
            kustomization("data", "./data", ""),
        ]
        .join("---\n"),
    );
    repo.commit();
    repo.remove("data/c.yaml");
    repo.write("apps/c.yaml", &config_map("c", "{x: y}"));
    let ran = repo.run(&["diff", "HEAD"]);
    assert!(
        ran.out
            .contains("  - deleted: ConfigMap x/c (flux-system/data)\n"),
        "{}",
        ran.out
    );
}
