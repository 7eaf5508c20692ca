//! The values of a release.

use serde_json::json;

use super::{CHART, built, kinds, repo, run, values};
use crate::repo::{APPS as ROOT, helm, object, release};

#[test]
#[ignore = "needs kustomize, helm"]
fn composes_values() {
    let helm = helm();
    let more = "  values: {number: 1000000, a: {own: true}, gone: null}
  valuesFrom:
    - {kind: ConfigMap, name: base}
    - {kind: Secret, name: hidden, valuesKey: more}
    - {kind: Secret, name: hidden, valuesKey: port, targetPath: 'ports[0].number'}
    - {kind: ConfigMap, name: base, valuesKey: port, targetPath: big}
    - {kind: ConfigMap, name: base, valuesKey: quoted, targetPath: 'annotations.a\\.b/c'}
    - {kind: ConfigMap, name: absent, optional: true}
";
    let repo = repo(more);
    repo.write(
        "apps/values.yaml",
        "apiVersion: v1
kind: ConfigMap
metadata: {name: base, namespace: team}
data: {values.yaml: 'a: {base: 1, own: false}', port: '2000000', quoted: \"'5'\"}
---
apiVersion: v1
kind: Secret
metadata: {name: hidden, namespace: team}
stringData: {more: 'a: {base: 2}', port: '5432'}
",
    );
    repo.write("charts/web/values.yaml", "gone: 1\n");
    repo.write(
        "charts/web/templates/numbers.yaml",
        "apiVersion: v1\nkind: Service\nmetadata: {name: x}\n\
         spec: {externalName: 'n{{ .Values.number }}-{{ .Values.big }}'}\n",
    );
    let release = built(&repo, &helm, &[]);
    assert_eq!(
        values(&release),
        json!({"number": 1_000_000, "a": {"own": true, "base": 2}, "ports": [{"number": 5432}], "big": 2_000_000, "annotations": {"a.b/c": "5"}})
    );
    // Numbers in YAML are floats, those with a `targetPath` are integers.
    assert_eq!(
        object(&release, "Service", "x")["spec"]["externalName"],
        "n1e+06-2000000"
    );
}

/// Helm reads values in blocks of 4096 bytes: <https://github.com/helm/helm/issues/32506>.
#[test]
#[ignore = "needs kustomize, helm"]
fn passes_values_that_end_with_a_block() {
    let helm = helm();
    for size in [4095, 4096, 8192] {
        let text = "x".repeat(size - json!({"text": ""}).to_string().len());
        let repo = repo(&format!("  values: {{text: {text}}}\n"));
        let arrived = values(&built(&repo, &helm, &[]))["text"] == text;
        assert!(arrived, "Helm did not get {size} bytes of values");
    }
}

#[test]
#[ignore = "needs kustomize, helm"]
fn reads_values_files_and_dependencies_from_the_source() {
    let helm = helm();
    let repo = repo("");
    let with = |more: &str| {
        release("").replace(
            "      chart: ./charts/web\n",
            &format!("      chart: ./charts/web\n{more}"),
        )
    };
    repo.write(
        "apps/web.yaml",
        &with("      valuesFiles: [charts/web/values.yaml, more/values.yaml]\n"),
    );
    repo.write("more/values.yaml", "image: {tag: v2}\n");
    assert_eq!(
        values(&built(&repo, &helm, &[])),
        json!({"replicas": 1, "image": {"tag": "v2"}})
    );
    repo.write(
        "apps/web.yaml",
        &with("      valuesFiles: [absent.yaml, more/values.yaml]\n      ignoreMissingValuesFiles: true\n"),
    );
    assert_eq!(
        values(&built(&repo, &helm, &[])),
        json!({"image": {"tag": "v2"}})
    );
    repo.write("apps/web.yaml", &with("      valuesFiles: [absent.yaml]\n"));
    assert_eq!(
        built(&repo, &helm, &[])["error"],
        "values file `absent.yaml` does not exist. Correct `valuesFiles`, or set \
         `ignoreMissingValuesFiles: true`."
    );

    repo.write("apps/web.yaml", &release(""));
    repo.write(
        "charts/web/Chart.yaml",
        &format!(
            "{CHART}dependencies:\n  - {{name: db, version: 1.0.0, repository: 'file://../db'}}\n"
        ),
    );
    repo.write(
        "charts/db/Chart.yaml",
        "apiVersion: v2\nname: db\nversion: 1.0.0\n",
    );
    repo.write(
        "charts/db/templates/db.yaml",
        "apiVersion: v1\nkind: Secret\nmetadata: {name: db}\n",
    );
    assert_eq!(
        kinds(&built(&repo, &helm, &[])),
        ["Secret/db", "ConfigMap/web"]
    );
    repo.write(
        "charts/web/Chart.yaml",
        &format!("{CHART}dependencies:\n  - {{name: redis, version: 1.0.0, repository: 'file://../redis'}}\n"),
    );
    let ran = run(&repo, &helm, &["build"]);
    assert_eq!(ran.code, 1);
    assert!(
        ran.err.starts_with(
            "error: one: HelmRelease team/web (apps/web.yaml:1): helm template failed: "
        ),
        "{}",
        ran.err
    );
    assert!(
        ran.err.contains("missing in charts/ directory: redis"),
        "{}",
        ran.err
    );
}

#[test]
#[ignore = "needs kustomize, helm"]
fn encrypted_values_are_placeholders() {
    let helm = helm();
    let repo = repo(
        "  valuesFrom: [{kind: Secret, name: hidden, valuesKey: password, targetPath: password}]\n",
    );
    repo.write(
        "clusters/one/apps.yaml",
        &format!("{ROOT}  decryption: {{provider: sops}}\n"),
    );
    let secret = "apiVersion: v1\nkind: Secret\nmetadata: {name: hidden, namespace: team}\nstringData:\n  password: ENC[AES256_GCM,data:x,iv:y,tag:z,type:str]\nsops: {mac: 'ENC[AES256_GCM,data:x,iv:y,tag:z,type:str]'}\n";
    repo.write("apps/hidden.yaml", secret);
    assert!(
        values(&built(&repo, &helm, &[]))["password"]
            .as_str()
            .unwrap()
            .starts_with("sops-placeholder-")
    );
    repo.write(
        "apps/web.yaml",
        &release("  valuesFrom: [{kind: Secret, name: hidden, valuesKey: password}]\n"),
    );
    let reason = built(&repo, &helm, &[])["notRendered"].clone();
    assert_eq!(
        reason,
        "key `password` of Secret `team/hidden` is encrypted with SOPS"
    );
}
