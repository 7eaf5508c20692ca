//! No output contains the values of Secrets.

use super::{repo, run};
use crate::repo::{APPS as ROOT, helm};

fn secret(password: &str) -> String {
    format!(
        "apiVersion: v1\nkind: Secret\nmetadata: {{name: hidden, namespace: team}}\nstringData:\n  password: {password}\n  values.yaml: |\n    db: {{user: {password}-user, port: 5432}}\n"
    )
}

const FROM_SECRET: &str = "  valuesFrom:
    - {kind: Secret, name: hidden}
    - {kind: Secret, name: hidden, valuesKey: password, targetPath: password}
";

#[test]
#[ignore = "needs kustomize, helm"]
fn diff_hides_secrets_in_rendered_objects() {
    let helm = helm();
    let repo = repo(FROM_SECRET);
    repo.write(
        "charts/web/templates/a.yaml",
        r#"apiVersion: apps/v1
kind: Deployment
metadata: {name: web, annotations: {sum: "{{ .Values.password | sha256sum }}"}}
spec:
  replicas: {{ .Values.replicas }}
  url: "postgres://{{ .Values.db.user }}:{{ .Values.password }}@db"
  encoded: {{ .Values.password | b64enc }}
  port: {{ .Values.db.port }}
"#,
    );
    repo.write("apps/hidden.yaml", &secret("hunter2"));
    repo.commit();
    repo.write("apps/hidden.yaml", &secret("hunter3"));
    repo.write("charts/web/values.yaml", "replicas: 2\n");
    let ran = run(&repo, &helm, &["diff", "HEAD", "--releases", "always"]);
    assert!(
        ran.out.contains("~ changed: Deployment.apps team/web"),
        "{}{}",
        ran.out,
        ran.err
    );
    assert!(
        ran.out.contains("-  replicas: 1\n") && ran.out.contains("+  replicas: 2\n"),
        "{}",
        ran.out
    );
    assert!(ran.out.contains("  port: '***'\n"), "{}", ran.out);
    assert!(
        ran.out.contains("url: '*** (before)'") && ran.out.contains("encoded: '*** (after)'"),
        "{}",
        ran.out
    );
    for secret in ["hunter", "aHVudGVy", "5432"] {
        assert!(
            !ran.out.contains(secret) && !ran.err.contains(secret),
            "{secret}: {}{}",
            ran.out,
            ran.err
        );
    }
    // If a chart fails with decoys, its objects are hidden completely.
    repo.write(
        "charts/web/templates/b.yaml",
        "{{ if not (hasPrefix \"hunter\" .Values.password) }}{{ fail \"no\" }}{{ end }}\n",
    );
    let ran = run(&repo, &helm, &["diff", "HEAD", "--releases", "always"]);
    assert!(
        ran.out.contains("~ changed: Deployment.apps team/web"),
        "{}{}",
        ran.out,
        ran.err
    );
    assert!(
        !ran.out.contains("replicas: 2") && !ran.out.contains("hunter"),
        "{}",
        ran.out
    );
}

#[test]
#[ignore = "needs kustomize, helm"]
fn diff_hides_variables_from_secrets_in_releases() {
    let helm = helm();
    let repo = repo("  values: {number: 5, password: '${PASSWORD}'}\n");
    repo.write(
        "clusters/one/apps.yaml",
        &format!("{ROOT}  postBuild: {{substituteFrom: [{{kind: Secret, name: vars}}]}}\n"),
    );
    let vars = "apiVersion: v1\nkind: Secret\nmetadata: {name: vars, namespace: flux-system}\n\
                stringData: {PASSWORD: hunter2}\n";
    repo.write("clusters/one/vars.yaml", vars);
    repo.commit();
    repo.write(
        "clusters/one/vars.yaml",
        &vars.replace("hunter2", "hunter3"),
    );
    let ran = run(&repo, &helm, &["diff", "HEAD", "--releases", "always"]);
    assert!(
        ran.out
            .contains("~ changed: ConfigMap team/web (HelmRelease team/web)"),
        "{}{}",
        ran.out,
        ran.err
    );
    assert!(
        ran.out.contains("-  values: '*** (before)'") && ran.out.contains("   number: \"5\"\n"),
        "{}",
        ran.out
    );
    assert!(!ran.out.contains("hunter"), "{}", ran.out);
}

#[test]
#[ignore = "needs kustomize, helm"]
fn errors_of_helm_contain_no_secrets() {
    let helm = helm();
    let repo = repo(FROM_SECRET);
    repo.write("apps/hidden.yaml", &secret("hunter2"));
    repo.write(
        "charts/web/templates/b.yaml",
        "{{ fail (printf \"refused: %s\" .Values.password) }}\n",
    );
    let ran = run(&repo, &helm, &["build"]);
    assert_eq!(ran.code, 1);
    assert!(
        ran.err.contains("refused: zqzq") && !ran.err.contains("hunter"),
        "{}",
        ran.err
    );
    repo.write(
        "charts/web/templates/b.yaml",
        "{{ if hasPrefix \"hunter\" .Values.password }}{{ fail .Values.password }}{{ end }}\n",
    );
    let ran = run(&repo, &helm, &["build"]);
    assert!(
        ran.err.contains("may contain values of Secrets") && !ran.err.contains("hunter"),
        "{}",
        ran.err
    );
}
