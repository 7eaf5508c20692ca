//! Which definition applies to an object.

use super::{CRD, CRDS, WIDGET, findings, repo};

#[test]
#[ignore = "needs kustomize"]
fn definitions_come_from_files_and_from_the_cluster() {
    let wrong = WIDGET.replace("replicas: 3", "replicas: 1");
    let message = [(
        "crd-rule".to_owned(),
        6,
        "`spec`: at least 2 replicas".to_owned(),
    )];
    let repo = repo(&wrong);
    assert_eq!(
        findings(&repo, &["--crd-location=crds/widgets.yaml"]),
        message
    );
    assert_eq!(findings(&repo, &[]), []);
    // A definition in the cluster takes precedence.
    repo.write("apps/crd.yaml", &CRD.replace("default: 2", "default: 1"));
    repo.write(
        "apps/kustomization.yaml",
        "resources: [widget.yaml, crd.yaml]\n",
    );
    assert_eq!(findings(&repo, &[CRDS]), []);
    repo.write("apps/crd.yaml", CRD);
    assert_eq!(findings(&repo, &[]), message);
}

#[test]
#[ignore = "needs kustomize"]
fn definitions_take_precedence_over_json_schemas() {
    let repo = repo(&WIDGET.replace("replicas: 3", "replicas: three"));
    repo.write(
        "schemas/example.com/widget_v1.json",
        r#"{"properties": {"spec": {"properties": {"replicas": {"type": "integer"}}}}}"#,
    );
    let schemas =
        "--schema-location=schemas/{{.Group}}/{{.ResourceKind}}_{{.ResourceAPIVersion}}.json";
    let message = [(
        "schema".to_owned(),
        7,
        "`spec.replicas`: value is not of type \"integer\"".to_owned(),
    )];
    assert_eq!(findings(&repo, &[schemas]), message);
    assert_eq!(findings(&repo, &[schemas, CRDS]), message);
}

#[test]
#[ignore = "needs kustomize"]
fn suggests_the_correct_kind() {
    let schemas =
        "--schema-location=schemas/{{.Group}}/{{.ResourceKind}}_{{.ResourceAPIVersion}}.json";
    let with = |kind: &str, arguments: &[&str]| {
        let repo = repo(&WIDGET.replace("kind: Widget", &format!("kind: {kind}")));
        repo.write("schemas/example.com/widget_v1.json", "{}");
        findings(&repo, arguments)
    };
    let meant = |kind: &str, known: &str| {
        let message = format!(
            "`kind`: unknown kind `{kind}` in example.com/v1. Did you mean `{known}`? If not, \
             add its schema with `--schema-location`."
        );
        vec![("schema".to_owned(), 2, message)]
    };
    assert_eq!(with("Wigdet", &[CRDS]), meant("Wigdet", "Widget"));
    assert_eq!(with("Widgets", &[CRDS]), meant("Widgets", "Widget"));
    assert_eq!(with("Wigdet", &[schemas]), meant("Wigdet", "widget"));
    // No known kind is similar.
    assert_eq!(with("Gadget", &[schemas, CRDS]), []);
    // A custom resource may have a lower-case kind, but its definition decides.
    assert_eq!(with("widget", &[schemas]), []);
    assert_eq!(with("widget", &[schemas, CRDS]), meant("widget", "Widget"));
    assert_eq!(with("wIdget", &[CRDS]), meant("wIdget", "Widget"));
    let own = repo("apiVersion: v1\nkind: configMap\nmetadata: {name: a, namespace: default}\n");
    own.write("schemas/core/configmap_v1.json", "{}");
    let small =
        "`kind`: unknown kind `configMap` in v1 of Kubernetes 1.36. Did you mean `ConfigMap`?"
            .to_owned();
    assert_eq!(
        findings(&own, &[schemas]),
        [("schema".to_owned(), 2, small)]
    );
}

#[test]
#[ignore = "needs kustomize"]
fn rejects_invalid_schema_locations() {
    let repo = repo(WIDGET);
    for (location, why) in [
        (
            "nowhere/{{.ResourceKind}}.json",
            "folder `nowhere` does not exist",
        ),
        (
            "https://example.com/{{.ResourceKind}}.json",
            "URLs are not supported. Use a local path, or `flux inferadb schemas`.",
        ),
        (
            "default",
            "the path has no placeholder for the kind. Use \
             `DIR/{{.Group}}/{{.ResourceKind}}_{{.ResourceAPIVersion}}.json`.",
        ),
        (
            "./{{ .NormalizedKubernetesVersion }}/{{.ResourceKind}}.json",
            "unknown placeholder. Use `{{.Group}}`, `{{.ResourceKind}}`, \
             `{{.ResourceAPIVersion}}`, `{{.KindSuffix}}`, `{{.StrictSuffix}}`.",
        ),
    ] {
        let ran = repo.run(&["validate", "--schema-location", location]);
        assert_eq!(
            (ran.code, ran.err),
            (
                2,
                format!("error: invalid `--schema-location {location}`: {why}\n")
            )
        );
    }
}

#[test]
#[ignore = "needs kustomize"]
fn rejects_versions_that_are_not_served() {
    let repo = repo(&WIDGET.replace("example.com/v1", "example.com/v0"));
    let message = "`apiVersion`: the CustomResourceDefinition only serves v1";
    let finding = ("schema".to_owned(), 1, message.to_owned());
    assert!(findings(&repo, &[CRDS, "--strict"]).contains(&finding));
    // The cluster may have another version of the definition, unless the repository contains it.
    assert_eq!(findings(&repo, &[CRDS]), []);
    repo.write(
        "apps/kustomization.yaml",
        "resources: [widget.yaml, ../crds/widgets.yaml]\n",
    );
    assert_eq!(findings(&repo, &[CRDS]), [finding]);
}
