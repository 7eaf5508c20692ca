//! Releases in `diff`.

use super::{CRD, FROM_HELM_REPOSITORY, ROLE, repo, run};
use crate::repo::helm;

#[test]
#[ignore = "needs kustomize, helm"]
fn diff_compares_the_objects_of_releases() {
    let helm = helm();
    let repo = repo("");
    repo.write("charts/web/templates/role.yaml", ROLE);
    repo.write(
        "charts/web/templates/kept.yaml",
        "apiVersion: v1\nkind: Service\n\
         metadata: {name: kept, annotations: {helm.sh/resource-policy: keep}}\n",
    );
    repo.write("charts/web/crds/thing.yaml", CRD);
    repo.commit();
    let same = run(&repo, &helm, &["diff", "HEAD", "--releases", "always"]);
    assert_eq!(
        (same.out.as_str(), same.err.as_str()),
        ("No changes in any cluster.\n", "")
    );
    repo.write("charts/web/values.yaml", "replicas: 2\nimage: {tag: v1}\n");
    for gone in [
        "charts/web/templates/role.yaml",
        "charts/web/templates/kept.yaml",
        "charts/web/crds/thing.yaml",
    ] {
        repo.remove(gone);
    }
    let ran = run(&repo, &helm, &["diff", "HEAD", "--releases", "always"]);
    for line in [
        "  - deleted: ClusterRole.rbac.authorization.k8s.io web (HelmRelease team/web)\n",
        "  - orphaned: CustomResourceDefinition.apiextensions.k8s.io things.example.com \
         (HelmRelease team/web does not prune it)\n",
        "  - orphaned: Service team/kept (HelmRelease team/web does not prune it)\n",
        "  ~ changed: ConfigMap team/web (HelmRelease team/web)\n",
        "\"replicas\":2",
    ] {
        assert!(ran.out.contains(line), "{}{}", ran.out, ran.err);
    }
    // By default, releases are not rendered.
    let ran = run(&repo, &helm, &["diff", "HEAD"]);
    assert!(
        ran.code == 2
            && ran
                .out
                .contains("! HelmRelease team/web is not rendered; its changes are not compared"),
        "{ran:?}"
    );
    // Deleting a release deletes its objects.
    repo.commit();
    repo.remove("apps/web.yaml");
    repo.write(
        "apps/other.yaml",
        "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: other, namespace: team}\n",
    );
    let ran = run(&repo, &helm, &["diff", "HEAD", "--releases", "always"]);
    assert!(
        ran.out.contains(
            "DELETED, MAY LOSE DATA: HelmRelease team/web \
             (flux-system/apps)"
        ),
        "{}",
        ran.out
    );
    assert!(
        ran.out
            .contains("  - deleted: ConfigMap team/web (HelmRelease team/web)"),
        "{}",
        ran.out
    );
}

#[test]
#[ignore = "needs kustomize, helm"]
fn diff_leaves_out_releases_that_fail_on_one_side() {
    let helm = helm();
    let repo = repo("");
    repo.commit();
    repo.write("charts/web/templates/a.yaml", "{{ fail \"no\" }}\n");
    let ran = run(&repo, &helm, &["diff", "HEAD", "--releases", "auto"]);
    assert_eq!(ran.code, 1);
    let expected = "cluster one\n  ! HelmRelease team/web is not rendered in the new revision; 1 object is not compared\n      changed: charts/web/templates/a.yaml\n  note: ";
    assert!(ran.out.contains(expected), "{}", ran.out);
    assert!(
        ran.err.contains(
            "error: one: in the new revision: HelmRelease team/web (apps/web.yaml:1): helm \
             template failed:"
        ),
        "{}",
        ran.err
    );
    // The same if the chart is missing on one side.
    repo.write("apps/web.yaml", FROM_HELM_REPOSITORY);
    let ran = run(
        &repo,
        &helm,
        &["diff", "HEAD", "--releases", "auto", "--skip-rule=source"],
    );
    assert_eq!(ran.code, 2);
    assert!(
        ran.out
            .contains("! HelmRelease team/web is not rendered in the new revision; 1 object"),
        "{}",
        ran.out
    );
    // If neither side is rendered, there is nothing to compare.
    repo.commit();
    let ran = run(&repo, &helm, &["diff", "HEAD", "--releases", "auto"]);
    assert_eq!(
        (ran.code, ran.out.as_str()),
        (0, "No changes in any cluster.\n"),
        "{}",
        ran.err
    );
}
