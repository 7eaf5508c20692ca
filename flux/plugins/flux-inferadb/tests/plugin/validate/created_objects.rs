//! Secrets and ConfigMaps exist if a controller creates them in the namespace.

use super::manifests::{CLUSTER, STRICT, assert_lines, fleet, manifest, report};

#[test]
#[ignore = "needs kustomize"]
fn knows_where_controllers_create_secrets() {
    let user = "apiVersion: v1
kind: Namespace
metadata: {name: web, labels: {team: blue}}
---
apiVersion: v1
kind: Pod
metadata: {name: p, namespace: web}
spec: {containers: [{name: a, image: \"a:1\", envFrom: [{secretRef: {name: shared}}]}]}
";
    let everywhere = |name: &str, spec: &str| {
        manifest(
            "external-secrets.io/v1",
            "ClusterExternalSecret",
            name,
            spec,
        )
    };
    let in_web = |manifest: String| manifest.replace("namespace: flux-system", "namespace: web");
    let reflected = |namespaces: &str| {
        let prefix = "reflector.v1.k8s.emberstack.com/reflection";
        let annotations = format!(
            "{prefix}-allowed: \"true\", {prefix}-auto-enabled: \"true\", \
             {prefix}-auto-namespaces: \"{namespaces}\""
        );
        format!(
            "---\napiVersion: v1\nkind: Secret\n\
             metadata: {{name: shared, namespace: default, annotations: {{{annotations}}}}}\n"
        )
    };
    let repo = fleet("");
    for (creator, exists) in [
        (
            everywhere("shared", "namespaceSelectors: [{matchLabels: {}}]"),
            true,
        ),
        (
            everywhere("a", "externalSecretName: shared, namespaces: [web]"),
            true,
        ),
        (
            everywhere(
                "a",
                "externalSecretSpec: {target: {name: shared}}, namespaceSelector: {matchLabels: \
                 {team: blue}}",
            ),
            true,
        ),
        (
            everywhere(
                "shared",
                "externalSecretSpec: {target: {name: other}}, namespaces: [web]",
            ),
            false,
        ),
        (
            everywhere(
                "shared",
                "namespaceSelectors: [{matchExpressions: [{key: team, operator: NotIn, values: \
                 [blue]}]}]",
            ),
            false,
        ),
        (
            everywhere(
                "shared",
                "namespaces: [web], namespaceSelector: {matchExpressions: [{key: a, operator: Is}]}",
            ),
            false,
        ),
        (everywhere("shared", "namespaces: [other]"), false),
        (everywhere("shared", ""), false),
        (
            in_web(manifest(
                "external-secrets.io/v1",
                "ExternalSecret",
                "shared",
                "target: {creationPolicy: Merge}",
            )),
            false,
        ),
        (
            manifest(
                "trust.cert-manager.io/v1alpha1",
                "Bundle",
                "shared",
                "target: {secret: {key: ca}}",
            ),
            true,
        ),
        (
            manifest(
                "trust.cert-manager.io/v1alpha1",
                "Bundle",
                "shared",
                "target: {configMap: {key: ca}}",
            ),
            false,
        ),
        (reflected("a, w.*"), true),
        (reflected("we"), false),
    ] {
        repo.write(CLUSTER, &format!("{user}{creator}"));
        let findings = report(&repo, &STRICT).findings;
        assert_eq!(findings.is_empty(), exists, "{creator}{findings:?}");
        assert_lines(
            &findings,
            &["secret: Secret `web/shared` does not exist"][usize::from(exists)..],
        );
    }
}
