//! Manifests that Flux applies without an error, and that then do not work.

use super::manifests::{CLUSTER, app, assert_lines, config_map, fleet, report};
use crate::repo::Repo;

const CIPHERTEXT: &str = "ENC[AES256_GCM,data:eA==,iv:aXY=,tag:dGFn,type:str]";

const WEB: &str = "apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: default}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers:
        - name: web
          image: 'web:1'
          env: [{name: PIN, valueFrom: {secretKeyRef: {name: login, key: pin}}}]
";

fn object(api_version: &str, kind: &str, name: &str, fields: &str) -> String {
    format!(
        "---\napiVersion: {api_version}\nkind: {kind}\n\
         metadata: {{name: {name}, namespace: default}}\n{fields}\n"
    )
}

#[track_caller]
fn assert_findings(repo: &Repo, manifests: &str, expected: &[&str]) {
    repo.write("app/a.yaml", manifests);
    assert_lines(&report(repo, &[]).findings, expected);
}

#[test]
#[ignore = "needs kustomize"]
fn a_pod_needs_the_keys_that_it_reads() {
    let repo = fleet(&app(""));
    let secret = |fields| object("v1", "Secret", "login", fields);
    let external = |spec| object("external-secrets.io/v1", "ExternalSecret", "login", spec);
    let missing = &["Secret `default/login` has no key `pin`"][..];
    for (source, expected) in [
        (secret("stringData: {pin: a}"), &[][..]),
        (secret("stringData: {code: a}"), missing),
        // Something else fills it.
        (secret("type: Opaque"), &[]),
        (external("spec: {data: [{secretKey: code}]}"), missing),
        (
            external("spec: {data: [{secretKey: code}], dataFrom: [{}]}"),
            &[],
        ),
    ] {
        assert_findings(&repo, &format!("{WEB}{source}"), expected);
    }
}

#[test]
#[ignore = "needs kustomize"]
fn flux_must_decrypt_each_ciphertext() {
    let repo = fleet(&app(""));
    repo.write(
        "app/login.env",
        &format!("PIN={CIPHERTEXT}\nsops_mac={CIPHERTEXT}\n"),
    );
    let generate = |kind: &str| {
        let generator = "[{name: login, namespace: default, envs: [login.env]}]";
        let file = format!("resources: [a.yaml]\n{kind}Generator: {generator}\n");
        repo.write("app/kustomization.yaml", &file);
    };
    let script = config_map("a", "check: 'grep -q \"ENC[AES256_GCM,\" secret.yaml'");
    generate("secret");
    assert_findings(&repo, &script, &["Set `spec.decryption` in Kustomization"]);
    repo.write(CLUSTER, &app("decryption: {provider: sops}"));
    assert_findings(&repo, &script, &[]);
    generate("configMap");
    assert_findings(&repo, &script, &["Flux only decrypts whole objects"]);
}

#[test]
#[ignore = "needs kustomize"]
fn flux_must_not_reset_what_is_scaled() {
    let repo = fleet(&app(""));
    let web = |replicas: &str| WEB.replacen("spec:\n", &format!("spec:\n{replicas}"), 1);
    let target = "{apiVersion: apps/v1, kind: Deployment, name: web}";
    for (api_version, kind, spec) in [
        (
            "autoscaling/v2",
            "HorizontalPodAutoscaler",
            "maxReplicas: 5, scaleTargetRef",
        ),
        ("keda.sh/v1alpha1", "ScaledObject", "scaleTargetRef"),
        ("flagger.app/v1beta1", "Canary", "targetRef"),
    ] {
        let scaler = object(
            api_version,
            kind,
            "web",
            &format!("spec: {{{spec}: {target}}}"),
        );
        assert_findings(&repo, &(web("") + &scaler), &[]);
        let message = format!("the {kind} `web` scales this workload");
        assert_findings(&repo, &(web("  replicas: 2\n") + &scaler), &[&message]);
    }
}

#[test]
#[ignore = "needs kustomize"]
fn the_type_of_a_helm_repository_must_fit_its_url() {
    let repo = fleet(&app(""));
    for (spec, expected) in [
        ("url: 'oci://registry.example', type: oci", &[][..]),
        ("url: 'oci://registry.example'", &["Set `type: oci`"]),
        (
            "url: 'https://charts.example', type: oci",
            &["needs an `oci://` URL"],
        ),
    ] {
        let spec = format!("spec: {{interval: 1h, {spec}}}");
        let repository = object("source.toolkit.fluxcd.io/v1", "HelmRepository", "a", &spec);
        assert_findings(&repo, &repository, expected);
    }
}
