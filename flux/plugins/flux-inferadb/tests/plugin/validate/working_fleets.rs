//! Fleets that work have no findings, and each finding is at the file to fix.

use crate::repo::{APPS as ROOT, Ran, Repo};

fn validate(files: &[(&str, &str)]) -> Ran {
    Repo::new(files).run(&["validate"])
}

fn assert_quiet(files: &[(&str, &str)]) {
    let ran = validate(files);
    assert_eq!((ran.code, ran.out.as_str()), (0, ""), "{}", ran.err);
}

#[test]
#[ignore = "needs kustomize"]
fn reports_objects_without_a_namespace() {
    let ran = validate(&[
        (
            "clusters/one/apps.yaml",
            &format!(
                "{ROOT}---\n{}",
                ROOT.replace("name: apps, namespace: flux-system", "name: lost")
                    .replace("sourceRef: {", "sourceRef: {namespace: flux-system, ")
                    .replace("./apps", "./more")
            ),
        ),
        (
            "apps/a.yaml",
            "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\n---\n\
             apiVersion: storage.k8s.io/v1\nkind: StorageClass\nmetadata: {name: b}\n---\n\
             apiVersion: example.com/v1\nkind: Thing\nmetadata: {name: c}\n",
        ),
        (
            "more/a.yaml",
            "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: d, namespace: default}\n",
        ),
    ]);
    assert_eq!(
        ran.out,
        "apps/a.yaml:3: namespace: ConfigMap a: has no namespace, so Flux cannot apply it. Set `metadata.namespace`, or `targetNamespace` of its Kustomization. [one]
clusters/one/apps.yaml:12: namespace: Kustomization lost: has no namespace, so Flux cannot apply it. Set `metadata.namespace`, or `targetNamespace` of its Kustomization. [one]
"
    );
}

#[test]
#[ignore = "needs kustomize"]
fn reports_what_a_cluster_may_have_or_tolerate_only_if_strict() {
    let other = ROOT
        .replace("name: apps", "name: more")
        .replace("./apps", "./more");
    // Both apply the same object, with labels of their own.
    let labels = "  commonMetadata: {labels: {app: more}}\n  postBuild: {substituteFrom: [{kind: Secret, name: by-hand}]}\n";
    let shared = "apiVersion: external-secrets.io/v1beta1
kind: ExternalSecret
metadata: {name: token, namespace: apps}
spec: {data: [{secretKey: token, remoteRef: {key: token, version: 1.2.3}}]}
";
    let repo = Repo::new(&[
        (
            "clusters/one/apps.yaml",
            &format!("{ROOT}---\n{other}{labels}"),
        ),
        ("apps/a.yaml", shared),
        ("more/a.yaml", shared),
        ("vars.yaml", "A: b\n"),
    ]);
    let rules = |arguments: &[&str]| -> Vec<String> {
        let out = repo
            .run(&[&["validate", "--vars", "vars.yaml"], arguments].concat())
            .out;
        out.lines()
            .map(|line| line.split(": ").nth(1).unwrap().to_owned())
            .collect()
    };
    assert_eq!(rules(&[]), [""; 0]);
    assert_eq!(
        rules(&["--strict", "--skip-rule", "secret"]),
        [
            "deprecated-api",
            "namespace",
            "deprecated-api",
            "duplicate-object",
            "namespace"
        ]
    );
    // Secrets are often created by hand.
    let ran = repo.run(&["validate"]);
    assert_eq!((ran.code, ran.out.as_str()), (0, ""));
    let note = "note: one: Kustomization flux-system/more is not fully rendered: Secret \
                `flux-system/by-hand` is not in the repository, so its variables are set to";
    assert!(ran.err.starts_with(note), "{}", ran.err);
    let finding = "secret: Kustomization flux-system/more: Secret \
                   `flux-system/by-hand` does not exist.";
    assert!(
        repo.run(&["validate", "--strict", "--skip-rule=schema-missing"])
            .out
            .contains(finding)
    );
    // Flux applies one after the other, forever.
    repo.write("more/a.yaml", &shared.replace("1.2.3", "2.0.0"));
    assert_eq!(rules(&[]), ["duplicate-object"]);
}

#[test]
#[ignore = "needs kustomize"]
fn reports_removed_api_versions() {
    let policy = |kind: &str| {
        format!(
            "apiVersion: admissionregistration.k8s.io/v1beta1\nkind: {kind}\n\
             metadata: {{name: a}}\n"
        )
    };
    assert_quiet(&[("clusters/one/a.yaml", &policy("MutatingAdmissionPolicy"))]);
    assert_eq!(
        validate(&[(
            "clusters/one/a.yaml",
            &policy("ValidatingWebhookConfiguration")
        )])
        .out,
        "clusters/one/a.yaml:1: deprecated-api: \
         ValidatingWebhookConfiguration.admissionregistration.k8s.io a: \
         `admissionregistration.k8s.io/v1beta1` was removed in Kubernetes 1.22. Use \
         `admissionregistration.k8s.io/v1`. [one]\n"
    );
}

#[test]
#[ignore = "needs kustomize"]
fn accepts_a_root_whose_source_is_in_another_namespace() {
    let with_source = |manifest: &str| {
        manifest.replace("name: flux-system}\n", "name: fleet, namespace: sources}\n")
    };
    let root = ROOT
        .replace("name: apps", "name: flux-system")
        .replace("./apps", "./clusters/one");
    assert_quiet(&[
        (
            "clusters/one/flux-system/gotk-sync.yaml",
            &with_source(&root),
        ),
        ("clusters/one/apps.yaml", &with_source(ROOT)),
        (
            "apps/a.yaml",
            "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a, namespace: default}\n",
        ),
    ]);
}

#[test]
#[ignore = "needs kustomize"]
fn does_not_look_for_namespaces_of_other_clusters() {
    let release = "apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {name: web, namespace: default}
spec:
  interval: 1h
  kubeConfig: {secretRef: {name: other-cluster}}
  serviceAccountName: theirs
  targetNamespace: theirs
  chart: {spec: {chart: ./charts/web, sourceRef: {kind: GitRepository, name: flux-system, namespace: flux-system}}}
";
    let repo = Repo::new(&[
        ("clusters/one/release.yaml", release),
        ("charts/web/Chart.yaml", "name: web\n"),
    ]);
    let ran = repo.run(&[
        "validate",
        "--strict",
        "--skip-rule=schema-missing",
        "--skip-rule",
        "secret",
    ]);
    assert_eq!((ran.code, ran.out.as_str()), (0, ""));
}

#[test]
#[ignore = "needs kustomize"]
fn does_not_read_chart_values_as_references() {
    let release = "apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {name: web, namespace: default}
spec:
  interval: 1h
  chart: {spec: {chart: ./charts/web, sourceRef: {kind: GitRepository, name: flux-system, namespace: flux-system}}}
  values:
    envFrom: [{secretRef: {name: \"{{ .Release.Name }}-secret\"}}]
    initContainers: [{name: a, image: busybox}]
";
    let repo = Repo::new(&[
        ("clusters/one/release.yaml", release),
        ("charts/web/Chart.yaml", "name: web\n"),
    ]);
    let ran = repo.run(&["validate", "--strict", "--skip-rule=schema-missing"]);
    assert_eq!((ran.code, ran.out.as_str()), (0, ""));
}

#[test]
#[ignore = "needs kustomize"]
fn ignores_the_namespace_of_cluster_scoped_objects() {
    let certs = "apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {name: site}
spec: {secretName: site-tls, dnsNames: [site.example.com], issuerRef: {kind: ClusterIssuer, name: public}}
---
apiVersion: cert-manager.io/v1
kind: ClusterIssuer
metadata: {name: public}
spec: {selfSigned: {}}
";
    let checks = "  targetNamespace: default\n  healthChecks: [{apiVersion: cert-manager.io/v1, kind: ClusterIssuer, name: public}, {apiVersion: cert-manager.io/v1, kind: ClusterIssuer, name: public, namespace: default}]\n";
    let repo = Repo::new(&[
        ("clusters/one/apps.yaml", &format!("{ROOT}{checks}")),
        ("apps/certs.yaml", certs),
    ]);
    let ran = repo.run(&["validate", "--strict", "--skip-rule=schema-missing"]);
    assert_eq!((ran.code, ran.out.as_str()), (0, ""), "{}", ran.err);
}

#[test]
#[ignore = "needs kustomize"]
fn accepts_claims_that_bind_to_a_volume() {
    let volume = "apiVersion: v1
kind: PersistentVolume
metadata: {name: backups}
spec: {capacity: {storage: 1Gi}, accessModes: [ReadWriteMany], storageClassName: backups, nfs: {server: 192.0.2.1, path: /backups}}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: backups, namespace: default}
spec: {accessModes: [ReadWriteMany], storageClassName: backups, resources: {requests: {storage: 1Gi}}}
";
    let repo = Repo::new(&[("clusters/one/volume.yaml", volume)]);
    let ran = repo.run(&["validate", "--strict", "--skip-rule=schema-missing"]);
    assert_eq!((ran.code, ran.out.as_str()), (0, ""));
    repo.write(
        "clusters/one/volume.yaml",
        &volume.replace(
            "[ReadWriteMany], storageClassName: backups, nfs",
            "[ReadWriteMany], nfs",
        ),
    );
    assert!(
        repo.run(&["validate", "--strict", "--skip-rule=schema-missing"])
            .out
            .starts_with("clusters/one/volume.yaml:9: storage-class: ")
    );
}

#[test]
#[ignore = "needs kustomize"]
fn reports_each_object_at_its_own_file() {
    let own =
        |namespace: &str| format!("namespace: {namespace}\nresources: [../base, namespace.yaml]\n");
    let namespace = "apiVersion: v1\nkind: Namespace\nmetadata: {name: _}\n";
    let config = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a, labels: {a: 5}}\n";
    let repo = Repo::new(&[
        ("clusters/one/apps.yaml", ROOT),
        ("apps/kustomization.yaml", "resources: [blue, green]\n"),
        (
            "apps/blue/kustomization.yaml",
            &own("blue").replace("../base", "a.yaml"),
        ),
        ("apps/blue/namespace.yaml", namespace),
        ("apps/blue/a.yaml", config),
        (
            "apps/green/kustomization.yaml",
            &own("green").replace("../base", "a.yaml"),
        ),
        ("apps/green/namespace.yaml", namespace),
        ("apps/green/a.yaml", config),
    ]);
    let out = repo
        .run(&["validate", "--strict", "--skip-rule=schema-missing"])
        .out;
    let places: Vec<&str> = out
        .lines()
        .map(|line| line.split(": ").next().unwrap())
        .collect();
    assert_eq!(
        places,
        [
            "apps/blue/a.yaml:3",
            "apps/blue/namespace.yaml:3",
            "apps/green/a.yaml:3",
            "apps/green/namespace.yaml:3"
        ],
        "{out}"
    );
}

#[test]
#[ignore = "needs kustomize"]
fn has_no_opinion_by_default() {
    let pod = "apiVersion: v1
kind: Namespace
metadata: {name: web}
---
apiVersion: v1
kind: Pod
metadata: {name: web, namespace: web}
spec: {containers: [{name: a, image: busybox, envFrom: [{secretRef: {name: created-by-a-controller}}]}]}
";
    assert_quiet(&[("clusters/one/pod.yaml", pod)]);
    let repo = Repo::new(&[("clusters/one/pod.yaml", pod)]);
    let rules = |arguments: &[&str]| -> Vec<String> {
        let out = repo.run(&[&["validate"], arguments].concat()).out;
        out.lines()
            .map(|line| line.split(": ").nth(1).unwrap().to_owned())
            .collect()
    };
    assert_eq!(rules(&["--strict"]), ["default-deny", "image", "secret"]);
    assert_eq!(
        rules(&["--strict", "--skip-rule", "image,secret"]),
        ["default-deny"]
    );
    repo.write(
        ".flux-inferadb.yaml",
        "strict: true\nskip-rules:\n  - default-deny\n",
    );
    assert_eq!(rules(&[]), ["image", "secret"]);
    assert_eq!(rules(&["--skip-rule", "image"]), ["secret"]);
    for (settings, error) in [
        (
            "strict: true\nskip-rules: [nonsense]\n",
            ".flux-inferadb.yaml:2: there is no rule `nonsense`. Run `flux inferadb validate \
             --rules` for a list.",
        ),
        (
            "skip: []\n",
            ".flux-inferadb.yaml:1: unknown setting `skip`. Use one of `strict`, `skip-rules`, \
             `schemas`, `vars`, `data-kinds`, `sources`, `flux`, `substitute`.",
        ),
    ] {
        repo.write(".flux-inferadb.yaml", settings);
        let ran = repo.run(&["validate"]);
        assert_eq!((ran.code, ran.err), (2, format!("error: {error}\n")));
    }
    repo.remove(".flux-inferadb.yaml");
    let ran = repo.run(&["validate", "--skip-rule", "nonsense"]);
    assert!(
        ran.code == 2
            && ran
                .err
                .starts_with("error: invalid `--skip-rule nonsense`: there is no rule"),
        "{}",
        ran.err
    );
}

#[test]
#[ignore = "needs kustomize"]
fn accepts_what_kustomizations_that_were_applied_by_hand_may_add() {
    let release = "apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {name: web, namespace: default}
spec:
  interval: 1h
  dependsOn: [{name: storage}]
  chart: {spec: {chart: web, sourceRef: {kind: HelmRepository, name: charts}}}
";
    let root = |more: &str| {
        ROOT.replace("./apps", "./clusters/one")
            .replace("spec:\n", &format!("spec:\n{more}"))
    };
    assert_quiet(&[
        (
            "clusters/one/root.yaml",
            &root("  dependsOn: [{name: by-hand}]\n"),
        ),
        ("clusters/one/release.yaml", release),
    ]);
    let ran = validate(&[
        ("clusters/one/root.yaml", &root("")),
        ("clusters/one/release.yaml", release),
    ]);
    assert_eq!(ran.out.lines().count(), 2, "{}", ran.out);
}

#[test]
#[ignore = "needs kustomize"]
fn accepts_values_that_clusters_accept() {
    let schema = r#"{"properties": {"spec": {"properties": {
        "kind": {"enum": ["GitRepository"]},
        "limits": {"additionalProperties": {"type": "string"}},
        "replicas": {"type": "integer"}}}}}"#;
    let spec = |spec: &str| {
        let from = "  postBuild: {substituteFrom: [{kind: Secret, name: by-hand}]}\n";
        let alert = "apiVersion: notification.toolkit.fluxcd.io/v1beta3\nkind: Alert\n\
                     metadata: {name: a, namespace: default}\n";
        let repo = Repo::new(&[
            ("clusters/one/apps.yaml", &format!("{ROOT}{from}")),
            ("apps/a.yaml", &format!("{alert}spec: {spec}\n")),
            ("schemas/alert.json", schema),
        ]);
        repo.run(&[
            "validate",
            "--schema-location",
            "schemas/{{.ResourceKind}}.json",
        ])
        .out
    };
    // Flux Operator adds the kind to the definition. Kubernetes reads numbers as quantities. The
    // Secret can contain a number.
    assert_eq!(
        spec("{kind: FluxInstance, limits: {cpu: 1}, replicas: \"${REPLICAS}\"}"),
        ""
    );
    assert_eq!(
        spec("{kind: Nonsense, limits: {cpu: true}, replicas: many}")
            .lines()
            .count(),
        3
    );
}
