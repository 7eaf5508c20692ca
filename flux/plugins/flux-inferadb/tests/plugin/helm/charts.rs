//! Charts and helm itself, which may be missing.

use std::process::Command;

use super::{CHART, FROM_HELM_REPOSITORY, built, kinds, repo, run};
use crate::repo::helm;

const LOCATION: &str = "--chart-location=packed/{{.Chart}}-{{.Version}}";

#[test]
#[ignore = "needs kustomize, helm"]
fn reports_missing_charts() {
    let helm = helm();
    let repo = repo("");
    repo.write("apps/web.yaml", FROM_HELM_REPOSITORY);
    let ran = run(&repo, &helm, &["build", LOCATION]);
    assert_eq!(ran.code, 0);
    let note = "note: one: HelmRelease team/web is not rendered: its chart web 1.2.3 was not \
                found at `packed/web-1.2.3`, `packed/web-1.2.3.tgz`. Pass `--download`, \
                or set the location of its folder or archive with `--chart-location`.\n";
    assert_eq!(ran.err, note);
    // A chart without templates cannot be rendered.
    repo.write("packed/web-1.2.3/Chart.yaml", CHART);
    repo.write("packed/web-1.2.3/values.yaml", "");
    assert_eq!(run(&repo, &helm, &["build", LOCATION]).err, note);
    assert!(
        built(&repo, &helm, &[LOCATION])["notRendered"]
            .as_str()
            .unwrap()
            .starts_with("its chart web 1.2.3 was not found")
    );
    let ran = run(&repo, &helm, &["build", LOCATION, "--releases", "always"]);
    assert_eq!(ran.code, 1);
    assert!(
        ran.err.starts_with(
            "error: one: HelmRelease team/web (apps/web.yaml:1): it cannot be rendered: its chart"
        ),
        "{}",
        ran.err
    );
    // Archives are accepted too.
    let packed = Command::new("tar")
        .args(["czf", "packed/web-1.2.3.tgz", "-C", "charts", "web"])
        .current_dir(repo.path())
        .status();
    assert!(packed.unwrap().success());
    assert_eq!(kinds(&built(&repo, &helm, &[LOCATION])), ["ConfigMap/web"]);
    // Other versions are not.
    repo.write(
        "apps/web.yaml",
        &FROM_HELM_REPOSITORY.replace("1.2.3", "1.2.4"),
    );
    assert!(
        built(&repo, &helm, &["--chart-location=packed/web-1.2.3.tgz"])["notRendered"].is_string()
    );
}

#[test]
#[ignore = "needs kustomize"]
fn reports_releases_if_helm_is_missing() {
    let repo = repo("");
    let output = Command::new(env!("CARGO_BIN_EXE_flux-inferadb"))
        .args(["build", "--kustomize"])
        .arg(test_support::program("kustomize"))
        .current_dir(repo.path())
        .env("PATH", "")
        .env_remove("HELM")
        .env("FLUX_INFERADB_CACHE", repo.cache())
        .output()
        .unwrap();
    assert_eq!(output.status.code(), Some(0));
    let message = String::from_utf8(output.stderr).unwrap();
    assert!(
        message
            .starts_with("note: one: HelmRelease team/web is not rendered: helm is not installed"),
        "{message}"
    );
}

#[test]
#[ignore = "needs kustomize, helm"]
fn warns_about_another_major_version_of_helm() {
    let repo = repo("");
    let other = repo.path().join("helm3");
    std::fs::write(&other, "#!/bin/sh\necho v3.17.3\n").unwrap();
    assert!(
        Command::new("chmod")
            .arg("+x")
            .arg(&other)
            .status()
            .unwrap()
            .success()
    );
    let ran = run(&repo, &other.display().to_string(), &["build"]);
    assert!(
        ran.err
            .contains("is helm v3.17.3, but Flux 2.9 uses v4.2.4. The output may differ."),
        "{}",
        ran.err
    );
}

#[test]
#[ignore = "needs kustomize, helm"]
fn a_field_that_a_lookup_may_fill_is_not_checked() {
    let repo = repo("");
    let lookup = r#"{{ with lookup "v1" "Service" "a" "b" }}{{ .spec.clusterIP }}/32{{ end }}"#;
    for (cidr, is_finding) in [
        (lookup.to_owned(), false),
        (format!("'{lookup}'"), false),
        (format!("wrong{lookup}"), true),
        ("{{ .Values.missing }}".to_owned(), true),
    ] {
        let policy = format!(
            "apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: dns
spec:
  podSelector: {{}}
  egress:
    - to:
        - ipBlock:
            cidr: {cidr}
"
        );
        repo.write("charts/web/templates/dns.yaml", &policy);
        let ran = run(
            &repo,
            &helm(),
            &["validate", "--releases=always", "--not-checked"],
        );
        let output = format!("{}{}", ran.out, ran.err);
        assert_eq!(output.contains("ipBlock.cidr`: "), is_finding, "{output}");
        assert_eq!(
            output.contains("the result of `lookup`"),
            !is_finding,
            "{output}"
        );
    }
}

#[test]
#[ignore = "needs kustomize, helm"]
fn a_chart_that_needs_the_result_of_a_lookup_is_not_rendered() {
    let repo = repo("");
    for (expression, code, message) in [
        (
            r#"index (lookup "v1" "Endpoints" "a" "b").subsets 0"#,
            0,
            "is not rendered",
        ),
        (
            r#"(lookup "v1" "Service" "a" "b").spec.clusterIP"#,
            0,
            "is not rendered",
        ),
        (".Values.missing.field", 1, "nil pointer"),
    ] {
        let helper = format!(r#"{{{{ define "address" }}}}{{{{ {expression} }}}}{{{{ end }}}}"#);
        repo.write("charts/web/templates/_address.tpl", &helper);
        repo.write(
            "charts/web/templates/use.yaml",
            r#"# {{ include "address" . }}"#,
        );
        let ran = run(&repo, &helm(), &["build"]);
        assert!(ran.code == code && ran.err.contains(message), "{ran:?}");
    }
}
