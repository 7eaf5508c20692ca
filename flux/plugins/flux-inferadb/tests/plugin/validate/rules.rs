//! One mistake gives one finding.

use serde_json::Value;

use super::fixture::{APPS, INFRA, KUSTOMIZATION, ROOT, line_of, repo};
use super::validate;

#[test]
#[ignore = "exhaustive, needs kustomize"]
fn reports_each_mistake_at_its_line() {
    // Replaces a text in a file, and expects a finding of the rule at the line with the last text.
    let all = "clusters/one/all.yaml";
    let apps = "apps/all.yaml";
    let infra = "infra/all.yaml";
    let file = "apps/kustomization.yaml";
    for (path, old, new, rule, line) in [
        (
            infra,
            "    - kind: ConfigMap\n      name: proxy-values",
            "    - kind: Secret\n      name: proxy-values",
            "secret",
            "name: proxy-values",
        ),
        (
            apps,
            "      containers:",
            "      initContainers:\n        - name: init\n          image: busybox\n      containers:",
            "image",
            "image: busybox",
        ),
        (
            apps,
            "    kind: ClusterIssuer\n    name: acme",
            "    kind: Issuer\n    name: acme",
            "issuer",
            "name: acme",
        ),
        (
            all,
            "    - name: infra",
            "    - name: infar",
            "depends-on",
            "- name: infar",
        ),
        (
            all,
            "  path: ./infra\n",
            "  path: ./infra\n  dependsOn: [{name: apps}]\n",
            "cycle",
            "dependsOn:\n    - name: infra",
        ),
        (
            all,
            "  path: ./infra\n",
            "  path: ./infar\n",
            "build",
            "path: ./infar",
        ),
        (
            all,
            "      name: web\n",
            "      name: wbe\n",
            "health-check",
            "name: wbe",
        ),
        (
            all,
            "  HOST: example.com\n",
            "  HOST: example.com\n  HSOT: example.com\n",
            "variable-unused",
            "HSOT",
        ),
        (
            all,
            "spec:\n  path: ./infra",
            "spec:\n  serviceAccountName: nobody\n  path: ./infra",
            "service-account",
            "serviceAccountName: nobody",
        ),
        (
            all,
            "  path: ./infra\n",
            "  path: ./infra\n  decryption:\n    provider: sops\n    secretRef:\n      name: age\n",
            "secret",
            "name: age",
        ),
        (
            infra,
            "        name: charts\n",
            "        name: chrats\n",
            "source",
            "name: chrats",
        ),
        (
            infra,
            "      name: proxy-values",
            "      name: proxy-valeus",
            "config-map",
            "name: proxy-valeus",
        ),
        (
            infra,
            "spec:\n  chart:",
            "spec:\n  dependsOn:\n    - name: none\n  chart:",
            "depends-on",
            "- name: none",
        ),
        (
            apps,
            "      serviceAccountName: web",
            "      serviceAccountName: wbe",
            "service-account",
            "serviceAccountName: wbe",
        ),
        (
            apps,
            "      priorityClassName: high",
            "      priorityClassName: hihg",
            "priority-class",
            "priorityClassName: hihg",
        ),
        (
            apps,
            "        - name: registry",
            "        - name: rigestry",
            "secret",
            "- name: rigestry",
        ),
        (
            apps,
            "                name: generated",
            "                name: genreated",
            "secret",
            "name: genreated",
        ),
        (
            apps,
            "                  name: pulled",
            "                  name: puled",
            "secret",
            "name: puled",
        ),
        (
            apps,
            "            secretName: web-tls",
            "            secretName: web-tsl",
            "secret",
            "secretName: web-tsl",
        ),
        (
            apps,
            "                optional: true\n",
            "",
            "config-map",
            "name: optional",
        ),
        (
            apps,
            "    name: acme",
            "    name: amce",
            "issuer",
            "name: amce",
        ),
        (
            apps,
            "    - name: public",
            "    - name: pubilc",
            "gateway",
            "- name: pubilc",
        ),
        (
            apps,
            "  storageClassName: fast",
            "  storageClassName: fsat",
            "storage-class",
            "storageClassName: fsat",
        ),
        (
            apps,
            "              value: ${HOST}",
            "              value: ${HOST}-${TOKEN}",
            "variable-secret",
            "value: ${HOST}-${TOKEN}",
        ),
        (
            apps,
            "  replicas: ${REPLICAS}",
            "  replicas: x${REPLICAS}",
            "schema",
            "replicas: x",
        ),
        (
            apps,
            "  replicas: ${REPLICAS}",
            "  replicas: ${REPLICAS}\n  repilcas: 1",
            "schema",
            "spec:",
        ),
        (
            apps,
            "kind: ServiceAccount\nmetadata:\n",
            "kind: ServiceAccount\nmetadata:\n  annotations:\n    waive.inferadb.com/secret: why\n",
            "waiver",
            "waive.inferadb.com",
        ),
        (
            apps,
            "kind: ServiceAccount\nmetadata:\n",
            "kind: ServiceAccount\nmetadata:\n  annotations:\n    waive.inferadb.com/nonsense: why\n",
            "waiver",
            "waive.inferadb.com",
        ),
        (
            apps,
            "example.com/web:1.0.0",
            "example.com/web",
            "image",
            "image: example.com/web\n",
        ),
        (
            apps,
            "example.com/web:1.0.0",
            "example.com/web:latest",
            "image",
            "image: example.com/web:latest",
        ),
        (
            infra,
            "      version: 1.2.3",
            "      version: 1.x",
            "chart",
            "version: 1.x",
        ),
        (
            infra,
            "      version: 1.2.3\n",
            "",
            "chart",
            "    spec:\n      chart: proxy",
        ),
        (
            infra,
            "    tag: 1.2.3",
            "    semver: 1.x",
            "chart",
            "  ref:",
        ),
        (
            infra,
            "helm.toolkit.fluxcd.io/v2",
            "helm.toolkit.fluxcd.io/v2beta2",
            "deprecated-api",
            "apiVersion: helm.toolkit.fluxcd.io/v2beta2",
        ),
        (
            infra,
            "  podSelector: {}",
            "  podSelector: {matchLabels: {a: b}}",
            "default-deny",
            "name: web",
        ),
        (
            infra,
            "  podSelector: {}",
            "  podSelector: {}\n  policyTypes: [Egress]",
            "default-deny",
            "name: web",
        ),
        (
            infra,
            "  podSelector: {}",
            "  podSelector: {}\n  ingress: [{}]",
            "default-deny",
            "name: web",
        ),
        (
            apps,
            "apiVersion: v1\nkind: PersistentVolumeClaim",
            "apiVersion: scheduling.k8s.io/v1\nkind: PriorityClass\nmetadata:\n  name: high\n---\napiVersion: v1\nkind: PersistentVolumeClaim",
            "duplicate-object",
            "name: high\n---",
        ),
        (
            apps,
            "apiVersion: v1\nkind: PersistentVolumeClaim",
            "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: more\n  namespace: wbe\n---\napiVersion: v1\nkind: PersistentVolumeClaim",
            "namespace",
            "namespace: wbe",
        ),
        (
            infra,
            "spec:\n  chart:",
            "spec:\n  targetNamespace: wbe\n  chart:",
            "namespace",
            "targetNamespace: wbe",
        ),
        (
            infra,
            "spec:\n  chart:",
            "spec:\n  storageNamespace: wbe\n  chart:",
            "namespace",
            "storageNamespace: wbe",
        ),
        (
            file,
            "  - name: generated",
            "  - name: genreated",
            "secret",
            "",
        ),
    ] {
        let repo = repo();
        let before = std::fs::read_to_string(repo.path().join(path)).unwrap();
        assert!(before.contains(old), "{old}");
        let after = before.replacen(old, new, 1);
        repo.write(path, &after);
        let ran = validate(&repo, &["--output", "json"]);
        let report: Value = serde_json::from_str(&ran.out).unwrap();
        let findings: Vec<(&str, &str, u64)> = report["findings"]
            .as_array()
            .unwrap()
            .iter()
            .map(|finding| {
                let text = |key: &str| finding[key].as_str().unwrap();
                (
                    text("rule"),
                    text("file"),
                    finding["line"].as_u64().unwrap(),
                )
            })
            .collect();
        // A renamed Secret is reported at its reference, which is in another file.
        let expected = if path == file {
            (rule, apps, line_of(APPS, "name: generated"))
        } else {
            (rule, path, line_of(&after, line))
        };
        assert_eq!(
            findings,
            [(expected.0, expected.1, expected.2 as u64)],
            "{new:?}"
        );
        assert_eq!(ran.code, 1);
    }
}

#[test]
#[ignore = "needs kustomize"]
fn reports_objects_that_two_kustomizations_apply() {
    let class = |more: &str| {
        format!(
            "apiVersion: scheduling.k8s.io/v1\nkind: PriorityClass\nmetadata:\n  name: high\n{more}"
        )
    };
    let policy = |policy: &str| {
        class(&format!(
            "  annotations:\n    kustomize.toolkit.fluxcd.io/{policy}\n"
        ))
    };
    let second = "  name: apps\n  namespace: flux-system\nspec:\n";
    for (object, spec, is_reported) in [
        (class(""), "", true),
        (class(""), "  suspend: true\n", true),
        // All Kustomizations use the same field manager.
        (policy("ssa: Merge"), "", true),
        (policy("ssa: IfNotPresent"), "", false),
        (policy("ssa: Ignore"), "", false),
        (policy("reconcile: disabled"), "", false),
        (
            class(""),
            "  kubeConfig:\n    secretRef:\n      name: hidden\n",
            false,
        ),
    ] {
        let repo = repo();
        repo.write("apps/all.yaml", &format!("{APPS}---\n{object}"));
        let root = ROOT.replace(second, &format!("{second}{spec}"));
        repo.write("clusters/one/all.yaml", &root);
        repo.write("clusters/two/all.yaml", &root);
        let out = validate(&repo, &[]).out;
        let line = APPS.lines().count() + 5;
        let finding = format!(
            "apps/all.yaml:{line}: duplicate-object: PriorityClass.scheduling.k8s.io high: \
             applied by both Kustomization flux-system/infra and Kustomization flux-system/apps, \
             which overwrite each other. Remove it from one of them. [one, two]\n"
        );
        assert_eq!(out.contains(&finding), is_reported, "{object}{spec}: {out}");
        assert_eq!(
            out.contains("duplicate-object"),
            is_reported,
            "{object}{spec}: {out}"
        );
    }
}

#[test]
#[ignore = "needs kustomize"]
fn reports_namespaces_that_do_not_exist() {
    let config = |namespace: &str| {
        format!(
            "{APPS}---\napiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: more\n  namespace: {namespace}\n"
        )
    };
    let repo = repo();
    for namespace in [
        "default",
        "kube-system",
        "kube-public",
        "kube-node-lease",
        "flux-system",
        "web",
    ] {
        repo.write("apps/all.yaml", &config(namespace));
        let ran = validate(&repo, &[]);
        assert_eq!((ran.code, ran.out.as_str()), (0, ""), "{namespace}");
    }
    repo.write("apps/all.yaml", &config("other"));
    let finding = "namespace: ConfigMap other/more: namespace `other` does not exist. Correct \
                   the name, or add a Namespace. If the object is created outside this \
                   repository, pass its manifest with `--vars FILE`.";
    assert!(validate(&repo, &[]).out.contains(finding));
    repo.write(
        "other.yaml",
        "apiVersion: v1\nkind: Namespace\nmetadata: {name: other}\n",
    );
    assert_eq!(validate(&repo, &["--vars", "other.yaml"]).out, "");
    for (install, is_created) in [("true", true), ("false", false)] {
        let release = format!(
            "spec:\n  targetNamespace: other\n  install:\n    createNamespace: {install}\n  chart:"
        );
        repo.write(
            "infra/all.yaml",
            &INFRA.replace("spec:\n  chart:", &release),
        );
        assert_eq!(validate(&repo, &[]).out.contains(finding), !is_created);
    }
}

#[test]
#[ignore = "needs kustomize"]
fn reports_unknown_fields_and_empty_kustomizations() {
    let repo = repo();
    let file = KUSTOMIZATION.replace(
        "    namespace: web\n",
        "    namespace: web\n    literal: [b=c]\n",
    );
    repo.write(
        "apps/kustomization.yaml",
        &format!("{file}patchs: []\nNamePrefix: \"\"\n"),
    );
    let ran = validate(&repo, &[]);
    assert_eq!(
        ran.out,
        "apps/kustomization.yaml:6: kustomization: Kustomization flux-system/apps: unknown field `secretGenerator.literal`, which Flux ignores. Did you mean `literals`? [one, two]
apps/kustomization.yaml:11: kustomization: Kustomization flux-system/apps: unknown field `patchs`, which Flux ignores. Did you mean `patches`? [one, two]
"
    );
    repo.write("apps/kustomization.yaml", "resorces:\n  - all.yaml\n");
    let ran = validate(&repo, &[]);
    assert!(
        ran.out
            .contains("apps/kustomization.yaml:1: kustomization: ")
            && ran.out.contains("Did you mean `resources`?"),
        "{}",
        ran.out
    );
    assert!(!ran.out.contains("contains no objects"), "{}", ran.out);
    repo.write("apps/kustomization.yaml", "resources: []\n");
    let ran = validate(&repo, &[]);
    let finding = "clusters/one/all.yaml:20: kustomization: \
                   Kustomization flux-system/apps: contains no \
                   objects";
    assert!(ran.out.contains(finding), "{}", ran.out);
}

#[test]
#[ignore = "needs kustomize"]
fn cilium_policies_deny_by_default_in_the_namespaces_that_they_select() {
    let selecting = |expression: &str| {
        format!("{{endpointSelector: {{matchExpressions: [{expression}]}}, ingress: [{{}}]}}")
    };
    let cluster_wide = |spec: &str| {
        format!("kind: CiliumClusterwideNetworkPolicy\nmetadata: {{name: deny}}\nspec: {spec}")
    };
    let namespaced = |spec: &str| {
        format!("kind: CiliumNetworkPolicy\nmetadata: {{name: deny, namespace: web}}\nspec: {spec}")
    };
    let name = "io.cilium.k8s.namespace.labels.kubernetes.io/metadata.name";
    for (policy, is_open) in [
        (
            cluster_wide(&selecting(
                "{key: io.kubernetes.pod.namespace, operator: Exists}",
            )),
            false,
        ),
        (
            cluster_wide(&selecting(
                "{key: io.kubernetes.pod.namespace, operator: NotIn, values: [kube-system]}",
            )),
            false,
        ),
        (
            cluster_wide(&selecting(
                "{key: io.kubernetes.pod.namespace, operator: NotIn, values: [kube-system, web]}",
            )),
            true,
        ),
        (
            cluster_wide(&selecting(&format!(
                "{{key: {name}, operator: In, values: [web]}}"
            ))),
            false,
        ),
        (
            cluster_wide(&selecting("{key: app, operator: Exists}")),
            true,
        ),
        (
            cluster_wide(
                "{endpointSelector: {}, ingress: [{}], enableDefaultDeny: {ingress: false}}",
            ),
            true,
        ),
        (
            namespaced("{endpointSelector: {}, ingress: [{fromEndpoints: [{}]}]}"),
            false,
        ),
        (
            namespaced("{endpointSelector: {}, ingress: [{fromEntities: [all]}]}"),
            true,
        ),
        (
            namespaced("{endpointSelector: {}, egress: [{toEntities: [world]}]}"),
            true,
        ),
    ] {
        let repo = repo();
        let infra = INFRA.replacen(
            "  podSelector: {}",
            "  podSelector: {matchLabels: {a: b}}",
            1,
        );
        repo.write(
            "infra/all.yaml",
            &format!("{infra}---\napiVersion: cilium.io/v2\n{policy}\n"),
        );
        let out = validate(&repo, &[]).out;
        assert_eq!(out.contains(": default-deny: "), is_open, "{policy}: {out}");
    }
}
