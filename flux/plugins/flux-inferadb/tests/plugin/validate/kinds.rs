//! Kinds that a cluster does not serve.

use super::manifests::{app, assert_lines, fleet, git, kustomization, manifest, report};

#[test]
#[ignore = "needs kustomize"]
fn a_built_in_group_has_only_its_own_kinds() {
    let objects = [
        ("v1", "Deployment"),
        ("app/v1", "StatefulSet"),
        ("v1", "Configmap"),
        ("networking.k8s.io/v1", "Gateway"),
        ("admissionregistration.k8s.io/v1", "MutatingAdmissionPolicy"),
        ("resource.k8s.io/v1alpha3", "DeviceTaintRule"),
    ];
    let repo = fleet(
        &objects
            .map(|(version, kind)| manifest(version, kind, "a", ""))
            .concat(),
    );
    let older = report(&repo, &["--kube-version=1.34"]);
    let findings = [
        "all.yaml:2: schema: `apiVersion`: unknown kind `Deployment` in v1 of Kubernetes 1.34. Use `apiVersion: apps/v1`.",
        "Use `apiVersion: apps/v1`.",
        "Did you mean `ConfigMap`?",
        "unknown kind `Gateway`",
        "unknown kind `MutatingAdmissionPolicy`",
    ];
    assert_lines(&older.findings, &findings);
    assert_lines(&older.warnings, &["pass it with `--api-versions`"]);
    let newer = report(&repo, &["--api-versions=resource.k8s.io/v1alpha3"]);
    assert_eq!(
        (newer.findings.len(), newer.warnings.len()),
        (4, 0),
        "{newer:?}"
    );
}

#[test]
#[ignore = "needs kustomize"]
fn a_custom_kind_needs_a_definition() {
    const UNDEFINED: &str = "nothing in this cluster defines `PrometheusRule`";
    let rule = |name| manifest("monitoring.coreos.com/v1", "PrometheusRule", name, "");
    let definition = |kind: &str| {
        let spec = format!(
            "group: monitoring.coreos.com, names: {{kind: {kind}}}, versions: [{{name: v1, served: true}}]"
        );
        manifest(
            "apiextensions.k8s.io/v1",
            "CustomResourceDefinition",
            "a",
            &spec,
        )
    };
    let check = |more: &str, options: &[&str]| {
        let repo = fleet(&(app("") + &rule("a") + &rule("b") + more));
        repo.write("schemas.yaml", &definition("Probe"));
        repo.write("by-hand.yaml", &definition("PrometheusRule"));
        report(&repo, options)
    };
    let schemas = "--crd-location=schemas.yaml";
    assert_lines(&check("", &[schemas]).findings, &[UNDEFINED]);
    assert_lines(&check("", &[]).warnings, &[UNDEFINED]);
    assert_lines(&check("", &[schemas, "--vars=by-hand.yaml"]).findings, &[]);

    let of_distribution = check(
        &manifest("helm.cattle.io/v1", "HelmChart", "a", ""),
        &[schemas],
    );
    assert_lines(&of_distribution.findings, &[]);
    assert_lines(&of_distribution.warnings, &[UNDEFINED, "may provide it"]);

    let remote =
        git("other", "other", "") + &kustomization("other", "./", "GitRepository/other", "");
    let incomplete = check(&remote, &[schemas]);
    assert_lines(&[incomplete.findings, incomplete.warnings].concat(), &[]);
}
