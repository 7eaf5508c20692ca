//! `flux inferadb doctor`.

use crate::repo::{APPS, Repo};

const CONFIG_MAP: &str = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\n";
const INSTANCE: &str = "# Flux\napiVersion: fluxcd.controlplane.io/v1\nkind: FluxInstance\n\
                        metadata: {name: flux, namespace: flux-system}\n\
                        spec: {sync: {kind: GitRepository, path: clusters/one}}\n";

#[test]
#[ignore = "needs kustomize"]
fn lists_what_it_finds() {
    let repo = Repo::new(&[
        ("clusters/one/flux.yaml", INSTANCE),
        ("clusters/two/a.yaml", CONFIG_MAP),
    ]);
    let ran = repo.run(&["doctor"]);
    assert_eq!(ran.code, 0, "{}", ran.out);
    assert!(
        ran.out.contains("ok:       kustomize v5.8.1 ("),
        "{}",
        ran.out
    );
    assert!(
        ran.out
            .contains("ok:       cluster one (clusters/one/flux.yaml:2)\n"),
        "{}",
        ran.out
    );
    assert!(
        ran.out.contains(
            "warning:  cluster two has no sync configuration, so the plugin assumes that Flux syncs `clusters/two`\n          add a FluxInstance"
        ),
        "{}",
        ran.out
    );
}

#[test]
#[ignore = "needs kustomize"]
fn prints_a_fix_for_each_problem() {
    let repo = Repo::new(&[(
        "clusters/one/flux.yaml",
        &INSTANCE.replace("clusters/one", "clusters/other"),
    )]);
    let ran = repo.run(&["doctor", "--kustomize", "/nowhere/kustomize"]);
    assert_eq!(ran.code, 1);
    // helm may be installed on this machine.
    assert!(
        ran.out.contains("helm v")
            || ran
                .out
                .contains("warning:  helm is not installed, so Helm releases are not rendered\n"),
        "{}",
        ran.out
    );
    assert!(
        ran.out
            .contains("problem:  cannot run `/nowhere/kustomize`")
            && ran
                .out
                .contains("\n          go install sigs.k8s.io/kustomize/kustomize/v5@v5.8.1\n"),
        "{}",
        ran.out
    );
    assert!(
        ran.out.contains(
            "problem:  cluster one cannot be built\n          clusters/one/flux.yaml:5: the cluster syncs `clusters/other`"
        ),
        "{}",
        ran.out
    );
    let empty = Repo::new(&[("a", "")]);
    empty.commit();
    assert!(
        empty
            .run(&["doctor"])
            .out
            .contains("problem:  there are no clusters\n          ")
    );
}

#[test]
#[ignore = "needs kustomize"]
fn names_kustomizations_that_no_cluster_includes() {
    let repo = Repo::new(&[
        ("clusters/one/flux.yaml", INSTANCE),
        ("by-hand/sync.yaml", APPS),
        ("apps/a.yaml", CONFIG_MAP),
    ]);
    let warning = "warning:  no cluster includes Kustomization flux-system/apps (by-hand/sync.yaml:1), so up to 2 files are not checked\n          Move the file";
    let ran = repo.run(&["doctor"]);
    assert!(ran.code == 0 && ran.out.contains(warning), "{ran:?}");
    // Also if the build fails for another reason.
    for more in ["", ", missing.yaml"] {
        repo.write(
            "clusters/one/kustomization.yaml",
            &format!("resources: [flux.yaml, ../../by-hand/sync.yaml{more}]\n"),
        );
        assert!(
            !repo.run(&["doctor"]).out.contains("no cluster includes"),
            "{more}"
        );
    }
}
