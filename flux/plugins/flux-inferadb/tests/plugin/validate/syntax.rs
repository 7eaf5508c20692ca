//! Strings that Flux's controllers cannot parse.

use super::manifests::{app, assert_lines, fleet, kustomization, manifest, report};

#[test]
#[ignore = "needs kustomize"]
fn reports_invalid_expressions_and_digests() {
    let check = "healthCheckExprs: [{apiVersion: v1, kind: A, current: 'status.ready ==', failed: 'has(status.error)'}]";
    let dependency = "dependsOn: [{name: app, readyExpr: 'dep.ready and true'}]";
    let source = |name: &str, digest: &str| {
        let spec = format!("interval: 1h, url: 'oci://example.com/a', ref: {{digest: '{digest}'}}");
        manifest("source.toolkit.fluxcd.io/v1", "OCIRepository", name, &spec)
    };
    let hash = "ab".repeat(32);
    let manifests = [
        app(check),
        kustomization("later", "./app", "GitRepository/flux-system", dependency),
        source("bare", &hash),
        source("short", "sha256:abab"),
        source("valid", &format!("sha256:{hash}")),
    ];
    let findings = [
        "all.yaml:5: syntax: `spec.healthCheckExprs.0.current` is not valid CEL",
        "all.yaml:10: syntax: `spec.dependsOn.0.readyExpr` is not valid CEL",
        "all.yaml:15: syntax: `spec.ref.digest`",
        "all.yaml:20: syntax: `spec.ref.digest`",
    ];
    assert_lines(
        &report(&fleet(&manifests.concat()), &[]).findings,
        &findings,
    );
}
