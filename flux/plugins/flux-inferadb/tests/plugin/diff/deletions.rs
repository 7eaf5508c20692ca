//! Changes that Flux carries out by deleting, and the data that goes.

use super::{
    CLAIM, INCOMPLETE_OBJECTS, assert_reports, config_map, diff_with, fleet, kustomization,
};
use crate::repo::{Repo, helm, release};

const RELEASE: &str = "apps/web.yaml";
const REINSTALLED: &str = "- REINSTALLED, MAY LOSE DATA: HelmRelease team/web (flux-system/apps; ";
const CLAIM_GOES: &str = "cluster one\n  - DELETED WITH ITS DATA: PersistentVolumeClaim x/d (";

fn fleet_with_release(more: &str) -> Repo {
    let kept = CLAIM.replace(
        "name: d",
        "name: kept, annotations: {helm.sh/resource-policy: keep}",
    );
    fleet(
        "",
        &[
            (RELEASE, &release(more)),
            (
                "charts/web/Chart.yaml",
                "apiVersion: v2\nname: web\nversion: 1.0.0\n",
            ),
            ("charts/web/templates/claim.yaml", CLAIM),
            (
                "charts/web/templates/others.yaml",
                &format!("{kept}---\n{}", config_map("c", "{}")),
            ),
        ],
    )
}

#[test]
#[ignore = "needs kustomize, helm"]
fn a_release_with_another_identity_is_uninstalled() {
    let repo = fleet_with_release("  releaseName: web\n");
    let render = ["--releases", "always", "--helm", &helm()];
    for (edit, part) in [
        ((RELEASE, "releaseName: web", "releaseName: shop"), "name"),
        (
            (
                RELEASE,
                "interval: 1h",
                "interval: 1h\n  storageNamespace: default",
            ),
            "storage namespace",
        ),
        (
            (
                RELEASE,
                "interval: 1h",
                "interval: 1h\n  targetNamespace: default",
            ),
            "target namespace",
        ),
        (
            ("charts/web/Chart.yaml", "name: web", "name: shop"),
            "chart name",
        ),
    ] {
        let line = format!("{REINSTALLED}Flux uninstalls the release, because its {part} changes)");
        let ran = diff_with(&repo, edit, &render);
        assert_reports(
            &ran,
            0,
            &[
                CLAIM_GOES,
                &line,
                "- deleted and created again: ConfigMap x/c",
            ],
        );
        assert!(!ran.out.contains("x/kept"), "{}", ran.out);
        assert!(
            diff_with(&repo, edit, &[])
                .out
                .starts_with(&format!("cluster one\n  {line}")),
            "{edit:?}"
        );
    }
    // The defaults, and a release that Flux leaves alone.
    for to in [
        "storageNamespace: team",
        "targetNamespace: team\n  releaseName: web",
        "releaseName: shop\n  suspend: true",
    ] {
        let ran = diff_with(&repo, (RELEASE, "releaseName: web", to), &render);
        assert!(ran.code == 0 && !ran.out.contains("DATA"), "{to}: {ran:?}");
    }
    // The old HelmRelease uninstalls the release that both name.
    assert_reports(
        &diff_with(&repo, (RELEASE, "{name: web,", "{name: shop,"), &render),
        0,
        &[CLAIM_GOES],
    );
}

#[test]
#[ignore = "needs kustomize"]
fn another_chart_is_installed_anew_by_default() {
    let objects = "apiVersion: source.toolkit.fluxcd.io/v1
kind: OCIRepository
metadata: {name: chart, namespace: team}
spec: {url: 'oci://example.com/charts/web', ref: {semver: 1.x}}
---
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {name: web, namespace: team}
spec:
  chartRef: {kind: OCIRepository, name: chart}
";
    let repo = fleet("", &[(RELEASE, objects)]);
    let reference = "chartRef: {kind: OCIRepository, name: chart}";
    let chart = |name: &str| {
        format!(
            "chart: {{spec: {{chart: {name}, sourceRef: {{kind: HelmRepository, name: charts}}}}}}"
        )
    };
    let in_place = format!(
        "{}\n  upgrade: {{chartNameChangeStrategy: InPlaceUpdate}}",
        chart("shop")
    );
    for (from, to, is_reinstalled) in [
        ("charts/web", "charts/shop", true),
        ("example.com/charts", "example.org/mirror", false),
        (reference, &chart("shop"), true),
        (reference, &chart("web"), false),
        (reference, &in_place, false),
    ] {
        let ran = diff_with(&repo, (RELEASE, from, to), &["--exit-code"]);
        assert_eq!(
            (ran.code, ran.out.contains(REINSTALLED)),
            (1, is_reinstalled),
            "{to}: {ran:?}"
        );
    }
}

#[test]
#[ignore = "needs kustomize, helm"]
fn a_rejected_upgrade_can_end_in_an_uninstall() {
    let render = ["--releases", "always", "--helm", &helm()];
    let edit = ("charts/web/templates/claim.yaml", "slow", "fast");
    let repo = fleet_with_release("  upgrade: {force: true, remediation: {retries: 1}}\n");
    let rejected = "! rejected by the API server: PersistentVolumeClaim x/d (HelmRelease \
                    team/web; spec.storageClassName is immutable, so the upgrade fails)";
    assert_reports(&diff_with(&repo, edit, &render), 1, &[rejected]);
    let repo = fleet_with_release("  upgrade: {remediation: {retries: 1, strategy: uninstall}}\n");
    assert_reports(
        &diff_with(&repo, edit, &render),
        0,
        &[CLAIM_GOES, REINSTALLED],
    );
}

#[test]
#[ignore = "needs kustomize"]
fn force_deletes_what_cannot_be_updated() {
    let with = |metadata: &str| CLAIM.replace("name: d", &format!("name: d, {metadata}"));
    let annotated = with(
        "annotations: {kustomize.toolkit.fluxcd.io/force: Enabled, \
         kustomize.toolkit.fluxcd.io/prune: disabled}",
    );
    let labeled = with("labels: {kustomize.toolkit.fluxcd.io/force: enabled}");
    let set = "apiVersion: fluxcd.controlplane.io/v1
kind: ResourceSet
metadata: {name: s, namespace: x, annotations: {fluxcd.controlplane.io/force: enabled}}
spec:
  resources: [{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: d, namespace: x}, spec: {storageClassName: slow}}]
";
    for (spec, old, new) in [
        ("  force: true\n", CLAIM, CLAIM),
        ("", &annotated, &annotated),
        ("", &labeled, CLAIM),
        ("", CLAIM, &labeled),
        ("", set, set),
    ] {
        let repo = fleet(spec, &[("apps/d.yaml", old)]);
        let ran = diff_with(
            &repo,
            ("apps/d.yaml", old, &new.replace("slow", "fast")),
            &[],
        );
        assert_reports(
            &ran,
            0,
            &[
                CLAIM_GOES,
                "spec.storageClassName is immutable, so force deletes the object and creates it \
                 again",
            ],
        );
    }
    let repo = fleet("  force: true\n", &[("apps/d.yaml", CLAIM)]);
    assert!(
        diff_with(
            &repo,
            ("apps/d.yaml", "name: d", "name: d, labels: {a: b}"),
            &[]
        )
        .out
        .starts_with("cluster one\n  ~ changed")
    );
}

#[test]
#[ignore = "needs kustomize"]
fn a_deleted_object_takes_its_contents_with_it() {
    let containers = "apiVersion: v1
kind: Namespace
metadata: {name: x}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: clusters.postgresql.cnpg.io}
spec: {group: postgresql.cnpg.io, scope: Namespaced, names: {kind: Cluster}}
";
    let protected = CLAIM.replace(
        "name: d",
        "name: d, annotations: {kustomize.toolkit.fluxcd.io/prune: disabled}",
    );
    let data = kustomization("data", "./data", "");
    let repo = fleet(
        "",
        &[
            ("apps/containers.yaml", containers),
            ("apps/data.yaml", &data),
            ("data/d.yaml", &protected),
            (
                "data/db.yaml",
                "apiVersion: postgresql.cnpg.io/v1\nkind: Cluster\n\
                 metadata: {name: db, namespace: db}\n",
            ),
        ],
    );
    let (namespace, definition) = containers.split_once("---\n").unwrap();
    let claim = "- DELETED WITH ITS DATA: PersistentVolumeClaim x/d (flux-system/data; it goes \
                 with Namespace x)\n";
    assert_reports(
        &diff_with(&repo, ("apps/containers.yaml", namespace, ""), &[]),
        0,
        &[claim],
    );
    let database = "- DELETED WITH ITS DATA: Cluster.postgresql.cnpg.io db/db (flux-system/data; \
                    it goes with CustomResourceDefinition";
    assert_reports(
        &diff_with(&repo, ("apps/containers.yaml", definition, ""), &[]),
        0,
        &[database],
    );
    // The old parent may prune a Kustomization that moves.
    repo.remove("apps/data.yaml");
    repo.write("clusters/one/data.yaml", &data);
    let ran = repo.run(&["diff", "HEAD"]);
    assert_reports(
        &ran,
        0,
        &[
            "- DELETED, MAY LOSE DATA: Cluster.postgresql.cnpg.io db/db (flux-system/data; it \
             goes if Kustomization",
        ],
    );
    assert!(!ran.out.contains("x/d"), "{}", ran.out);
}

#[test]
#[ignore = "needs kustomize"]
fn knows_databases_and_the_kinds_of_the_fleet() {
    let object = |api: &str, kind: &str| {
        format!("apiVersion: {api}/v1\nkind: {kind}\nmetadata: {{name: db, namespace: x}}\n---\n")
    };
    let kinds = [
        ("postgresql.cnpg.io", "Cluster"),
        ("k8s.mariadb.com", "MariaDB"),
        ("example.com", "Ledger"),
        ("example.com", "Cluster"),
    ];
    let repo = fleet(
        "",
        &[
            (
                "apps/db.yaml",
                &kinds.map(|(api, kind)| object(api, kind)).concat(),
            ),
            ("apps/a.yaml", &config_map("a", "{}")),
            (".flux-inferadb.yaml", "data-kinds: [Ledger.example.com]\n"),
        ],
    );
    repo.remove("apps/db.yaml");
    // The change cannot hide its own warning.
    repo.remove(".flux-inferadb.yaml");
    let expected = "cluster one
  - DELETED WITH ITS DATA: Ledger.example.com x/db (flux-system/apps)
  - DELETED WITH ITS DATA: Cluster.postgresql.cnpg.io x/db (flux-system/apps)
  - DELETED, MAY LOSE DATA: MariaDB.k8s.mariadb.com x/db (flux-system/apps)
  - deleted: Cluster.example.com x/db (flux-system/apps)
";
    assert_eq!(repo.run(&["diff", "HEAD"]).out, expected);
    repo.write(".flux-inferadb.yaml", "data-kinds:\n- example.com/Ledger\n");
    let ran = repo.run(&["diff", "HEAD"]);
    assert!(
        ran.code == 2
            && ran
                .err
                .contains(".flux-inferadb.yaml:2: `data-kinds` must be a list of `KIND.GROUP`"),
        "{ran:?}"
    );
}

#[test]
#[ignore = "needs kustomize"]
fn a_stateful_set_can_delete_its_claims() {
    let set = "apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db, namespace: x}
spec:
  replicas: 3
  persistentVolumeClaimRetentionPolicy: {whenDeleted: Delete, whenScaled: Delete}
  volumeClaimTemplates: [{metadata: {name: data}}]
";
    let repo = fleet("", &[("apps/db.yaml", set)]);
    let diff = |from, to| diff_with(&repo, ("apps/db.yaml", from, to), &[INCOMPLETE_OBJECTS]);
    assert_reports(
        &diff("name: db", "name: other"),
        0,
        &["- DELETED WITH ITS DATA: StatefulSet.apps x/db"],
    );
    assert_reports(
        &diff("replicas: 3", "replicas: 2"),
        0,
        &["- SCALED DOWN WITH DATA LOSS: StatefulSet.apps x/db"],
    );
    assert_reports(
        &diff("replicas: 3", "replicas: 4"),
        0,
        &["~ changed: StatefulSet.apps x/db"],
    );
}

#[test]
#[ignore = "needs kustomize"]
fn objects_of_other_clusters_are_other_objects() {
    let spoke = kustomization(
        "spoke",
        "./spoke",
        "  kubeConfig: {secretRef: {name: spoke}}\n",
    );
    let repo = fleet(
        "",
        &[
            ("clusters/one/spoke.yaml", &spoke),
            ("apps/d.yaml", CLAIM),
            ("spoke/d.yaml", CLAIM),
        ],
    );
    for folder in ["apps", "spoke"] {
        let ran = diff_with(
            &repo,
            (&format!("{folder}/d.yaml"), "name: d", "name: e"),
            &[INCOMPLETE_OBJECTS],
        );
        assert_reports(&ran, 0, &[&format!("{CLAIM_GOES}flux-system/{folder})")]);
    }
}
