//! The user's Secrets (`--vars`).

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;

use super::{CANARY, Machine, PLAIN, fleet};
use crate::repo::{APPS, release};

/// The rule: the output is the same for all values of a Secret, so it tells nothing about them.
#[test]
#[ignore = "needs kustomize, helm"]
fn the_output_does_not_depend_on_the_values_of_secrets() {
    let machine = Machine::new();
    let repo = fleet();
    let apps = format!("{APPS}  postBuild: {{substituteFrom: [{{kind: Secret, name: own}}]}}\n");
    let uses = [
        "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: ${TOKEN}\n  namespace: default\n",
        "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: key, namespace: default}\ndata:\n  ${TOKEN^^}: a\n",
        "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: slices}\ndata:\n  a${TOKEN:0:2}: ${ENCODED:2:3}\n",
        "apiVersion: v1\nkind: ${ENCODED}\nmetadata: {name: kind, namespace: default}\n",
        "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: error}\ndata:\n  a: ${X:=*}${TOKEN}\n",
        &APPS
            .replace("name: apps", "name: child")
            .replace("./apps", "./${TOKEN}"),
        &release(
            "  valuesFrom: [{kind: Secret, name: values}, {kind: Secret, name: values, \
             valuesKey: TOKEN, targetPath: token}]\n",
        )
        .replace("namespace: team", "namespace: flux-system"),
    ];
    for (index, text) in uses.iter().enumerate() {
        repo.write(
            &format!("clusters/one/use{index}.yaml"),
            &apps.replace("apps", &format!("use{index}")),
        );
        repo.write(&format!("use{index}/object.yaml"), text);
    }
    repo.write(
        "charts/web/Chart.yaml",
        "{apiVersion: v2, name: web, version: 1.0.0}",
    );
    repo.write(
        "charts/web/templates/a.yaml",
        &PLAIN.replace(
            "plain",
            "'{{ .Values.token | b32enc }}-{{ .Values.db.password }}'",
        ),
    );
    let vars = machine.path("vars.yaml").display().to_string();
    let helm = crate::repo::helm();
    for command in [
        &["build"][..],
        &["validate", "--strict"],
        &["graph"],
        &["diff", "HEAD", "--output", "markdown"],
    ] {
        let [one, other] = [CANARY, "another-value"].map(|value| {
            let encoded = STANDARD.encode(value);
            let data = format!("data: {{ENCODED: {encoded}}}\nstringData: {{TOKEN: {value}}}\n");
            let file = format!(
                "stringData: {{TOKEN: {value}, values.yaml: 'db: {{password: {value}}}'}}\n"
            );
            let secret =
                "apiVersion: v1\nkind: Secret\nmetadata: {name: own, namespace: flux-system}\n";
            std::fs::write(
                &vars,
                format!(
                    "{secret}{data}---\n{}{file}",
                    secret.replace("own", "values")
                ),
            )
            .unwrap();
            let releases: &[&str] = if command == ["graph"] {
                &[]
            } else {
                &["--releases", "always", "--helm", &helm]
            };
            let ran = repo.run(&[command, releases, &["--vars", &vars]].concat());
            format!("{}{}", ran.out, ran.err)
        });
        assert_eq!(one, other, "{command:?}");
        assert!(
            one.contains("use0") && (command != ["build"] || one.contains("-placeholder-password")),
            "{one}"
        );
    }
}

/// CI often writes the file into the checkout.
#[test]
#[ignore = "needs kustomize, helm"]
fn a_repository_cannot_include_the_file_with_the_secrets() {
    let machine = Machine::new();
    let repo = fleet();
    repo.write(
        "apps/kustomization.yaml",
        "configMapGenerator: [{name: out, namespace: default, files: [../vars.yaml]}]\n",
    );
    repo.write(
        "vars.yaml",
        "# Committed, so that a rule about untracked files does not apply.\n",
    );
    repo.commit();
    let secret = format!(
        "{{apiVersion: v1, kind: Secret, metadata: {{name: own, namespace: flux-system}}, \
         stringData: {{TOKEN: {CANARY}}}}}"
    );
    let source = [
        "build",
        "--source",
        "GitRepository/flux-system/flux-system=.",
    ];
    for file in [
        secret.clone(),
        format!("{{apiVersion: v1, kind: List, metadata: {{}}, items: [{secret}]}}"),
    ] {
        repo.write("vars.yaml", &file);
        for command in [&["diff", "HEAD"][..], &source] {
            for ran in machine.run_both_ways(&repo, &[command, &["--vars", "vars.yaml"]].concat()) {
                super::assert_no_canary(&ran, &file);
                assert!(ran.out.contains("placeholder-token"), "{ran:?}");
            }
        }
    }
}
