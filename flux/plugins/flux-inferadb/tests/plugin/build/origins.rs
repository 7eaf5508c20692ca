//! `--output origins`.

use super::{config_map, flux};
use crate::repo::Repo;

const PATCH_OF_FLUX: &str = "  components: [../second, ../first]
  patches:
    - target: {name: a}
      patch: '- {op: add, path: /data/last, value: x}'
";
const FIRST: &str = "apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - target: {labelSelector: tier in (web)}
    patch: '- {op: add, path: /data/web, value: x}'
";
const SECOND: &str = "apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
configMapGenerator: [{name: c, options: {disableNameSuffixHash: true}}]
patches: [{path: label.yaml}]
";
const LABEL: &str = "apiVersion: v1
kind: ConfigMap
metadata: {name: a, namespace: flux-system, labels: {tier: web}}
";

#[test]
#[ignore = "needs kustomize"]
fn lists_only_the_files_that_apply_to_an_object_in_their_order() {
    let repo = Repo::new(&[
        (
            "clusters/one/apps.yaml",
            &flux("apps", "./apps", PATCH_OF_FLUX),
        ),
        ("apps/kustomization.yaml", "resources: [../base, b.yaml]\n"),
        ("apps/b.yaml", &config_map("b", "{}")),
        (
            "base/kustomization.yaml",
            "resources: [a.yaml]\nnamespace: flux-system\n",
        ),
        ("base/a.yaml", &config_map("a", "{key: x}")),
        ("first/kustomization.yaml", FIRST),
        ("second/kustomization.yaml", SECOND),
        ("second/label.yaml", LABEL),
    ]);
    // The cache must not confuse the two builds.
    let objects = repo.run(&["build"]).out;
    let ran = repo.run(&["build", "--output", "origins"]);
    let expected = "\
# one: Kustomization flux-system/flux-system
Kustomization flux-system/apps
  clusters/one/apps.yaml
# one: Kustomization flux-system/apps
ConfigMap flux-system/a
  base/a.yaml
  base/kustomization.yaml
  second/label.yaml
    metadata.labels.tier
  first/kustomization.yaml
    data.web
  clusters/one/apps.yaml
    data.last
ConfigMap flux-system/b
  apps/b.yaml
ConfigMap c
  second/kustomization.yaml
";
    assert_eq!((ran.code, ran.out.as_str()), (0, expected), "{}", ran.err);
    assert_eq!(repo.run(&["build"]).out, objects);
}

#[test]
#[ignore = "needs kustomize"]
fn replicas_and_replacements_are_listed_only_for_their_targets() {
    let kustomization = "resources: [all.yaml]
replicas: [{name: web, count: 2}]
replacements:
  - source: {name: a, fieldPath: data.key}
    targets: [{select: {name: b}, fieldPaths: [data.key]}]
";
    let objects = [
        config_map("a", "{key: x}"),
        config_map("b", "{key: z}"),
        "apiVersion: apps/v1\nkind: Deployment\nmetadata: {name: web, namespace: shop}\n".into(),
    ];
    let repo = Repo::new(&[
        ("clusters/one/apps.yaml", &flux("apps", "./apps", "")),
        ("apps/kustomization.yaml", kustomization),
        ("apps/all.yaml", &objects.join("---\n")),
    ]);
    let ran = repo.run(&["build", "--only", "apps", "--output", "origins"]);
    for (object, change) in [
        ("ConfigMap flux-system/b", "data.key"),
        ("Deployment.apps shop/web", "spec.replicas"),
    ] {
        let origins =
            format!("{object}\n  apps/all.yaml\n  apps/kustomization.yaml\n    {change}\n");
        assert!(ran.out.contains(&origins), "{ran:?}");
    }
    assert_eq!(ran.out.matches("apps/kustomization.yaml").count(), 2);
}
