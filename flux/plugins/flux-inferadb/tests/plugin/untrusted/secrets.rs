//! Secrets reach neither the output nor the cache.

use std::path::{Path, PathBuf};

use test_support::folders::entries;

use super::{MAP, build, vars, with_secrets};
use crate::repo::{APPS as ROOT, Repo, helm, release};

#[test]
#[ignore = "needs kustomize, helm"]
fn hides_parts_of_secrets() {
    let helm = helm();
    for field in ["inline", "own"] {
        let template = format!(
            "{MAP}data: {{part: '{{{{ index (splitList \":\" .Values.{field}) 1 }}}}', cut: \
             '{{{{ trunc 4 (trimPrefix \"on\" (trimPrefix \"zqzq\" .Values.{field})) }}}}'}}\n"
        );
        let repo = with_secrets(&template);
        repo.write("clusters/one/vars.yaml", &vars("one:two:three"));
        repo.commit();
        repo.write("clusters/one/vars.yaml", &vars("one:four:three"));
        let ran = repo.run(&["diff", "HEAD", "--releases", "always", "--helm", &helm]);
        assert!(
            ran.out
                .contains("~ changed: ConfigMap team/web (HelmRelease team/web)"),
            "{}{}",
            ran.out,
            ran.err
        );
        for secret in ["two", "four", "e:t", "e:f"] {
            assert!(
                !ran.out.contains(secret) && !ran.err.contains(secret),
                "{secret}: {}{}",
                ran.out,
                ran.err
            );
        }
        // Errors of helm do not contain them either.
        repo.write(
            "charts/web/templates/a.yaml",
            &format!("{{{{ fail (join \"-\" (splitList \":\" .Values.{field})) }}}}\n"),
        );
        let ran = build(&repo, &helm, &[]);
        assert_eq!(ran.code, 1);
        assert!(
            ran.err.contains("helm template failed: ") && !ran.err.contains("four"),
            "{}",
            ran.err
        );
    }
    // Neither do errors about invalid values and names.
    let repo = with_secrets(MAP);
    repo.write("clusters/one/vars.yaml", &vars("*two"));
    repo.write(
        "apps/web.yaml",
        &release("  valuesFrom: [{kind: Secret, name: own, valuesKey: password}]\n"),
    );
    let ran = build(&repo, &helm, &[]);
    assert!(
        ran.err
            .contains("Secret `team/own`, key `password`: invalid YAML: line 1"),
        "{}",
        ran.err
    );
    repo.write("clusters/one/vars.yaml", &vars("--two"));
    repo.write("apps/web.yaml", &release("  releaseName: ${PASSWORD}\n"));
    let ran = build(&repo, &helm, &[]);
    assert!(
        ran.err.contains("invalid release name. Use") && !ran.err.contains("two"),
        "{}",
        ran.err
    );
}

#[test]
#[ignore = "needs kustomize"]
fn diff_hides_the_results_of_substitution_functions() {
    let repo = Repo::new(&[(
        "clusters/one/apps.yaml",
        &format!("{ROOT}  postBuild: {{substituteFrom: [{{kind: Secret, name: vars}}]}}\n"),
    )]);
    // The length of the secret equals that of its decoy.
    repo.write(
        "apps/map.yaml",
        &format!(
            "{MAP}data: {{long: '${{#PASSWORD}}', part: '${{PASSWORD#*:}}', start: \
             '${{PASSWORD:0:3}}', all: '${{PASSWORD:=x}}', open: here}}\n"
        ),
    );
    let long = format!("zqz:{}", "b".repeat(35));
    repo.write("clusters/one/vars.yaml", &vars(&long));
    repo.commit();
    repo.write(
        "apps/map.yaml",
        &std::fs::read_to_string(repo.path().join("apps/map.yaml"))
            .unwrap()
            .replace("here", "there"),
    );
    let ran = repo.run(&["diff", "HEAD"]);
    assert!(ran.out.contains("+  open: there"), "{}{}", ran.out, ran.err);
    for line in ["long: '***'", "part: '***'", "all: '***'"] {
        assert!(ran.out.contains(line), "{}", ran.out);
    }
    assert!(
        !ran.out.contains("bbb") && !ran.out.contains("39"),
        "{}",
        ran.out
    );
}

/// Returns the files in a folder that contain a text.
fn files_containing(folder: &Path, text: &str) -> Vec<PathBuf> {
    entries(folder)
        .into_iter()
        .filter(|file| {
            std::fs::read(file)
                .unwrap()
                .windows(text.len())
                .any(|part| part == text.as_bytes())
        })
        .collect()
}

#[test]
#[ignore = "needs kustomize, helm"]
fn does_not_cache_secrets() {
    let helm = helm();
    let secrets = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(secrets.path(), vars("hunter2")).unwrap();
    let secrets = secrets.path().display().to_string();
    let repo = with_secrets(&format!(
        "{MAP}data: {{own: '{{{{ .Values.own }}}}', inline: '{{{{ .Values.inline }}}}', open: \
         in-the-open}}\n"
    ));
    let ran = build(&repo, &helm, &["--vars", &secrets]);
    assert!(
        ran.out.contains("inline: placeholder") && ran.out.contains("own: placeholder"),
        "{}{}",
        ran.out,
        ran.err
    );
    assert_eq!(
        files_containing(repo.cache(), "placeholder"),
        [] as [std::path::PathBuf; 0]
    );
    // Without a secret, the output is cached.
    repo.write("apps/web.yaml", &release(""));
    build(&repo, &helm, &["--vars", &secrets]);
    assert_eq!(files_containing(repo.cache(), "in-the-open").len(), 2);
}
