//! Objects and variables that exist only in the cluster: `--set`, and `vars` in
//! `.flux-inferadb.yaml`.

use super::manifests::{CLUSTER, STRICT, app, assert_lines, config_map, fleet, manifest, report};
use crate::repo::Repo;

const SETTINGS: &str = ".flux-inferadb.yaml";

/// Returns a repository that needs the variable `ZONE` from the object `zone`.
fn repo(kind: &str) -> Repo {
    let repo = fleet(&app(&format!(
        "postBuild: {{substituteFrom: [{{kind: {kind}, name: zone}}]}}"
    )));
    repo.write(
        "app/a.yaml",
        "apiVersion: v1\nkind: Secret\nmetadata: {name: a, namespace: default}\n\
         stringData: {zone: \"${ZONE}\"}\n",
    );
    repo
}

#[test]
#[ignore = "needs kustomize"]
fn variables_that_are_given_stand_for_their_object() {
    for kind in ["ConfigMap", "Secret"] {
        let repo = repo(kind);
        assert_lines(&report(&repo, &STRICT).findings, &["`flux-system/zone`"]);
        assert_lines(
            &report(
                &repo,
                &[&STRICT[..], &["--set", "ZONE=example.com"]].concat(),
            )
            .findings,
            &[],
        );
        // Other variables say nothing about the object.
        repo.write("app/a.yaml", &config_map("a", "zone: \"${ZONE:=a}\""));
        assert_lines(
            &report(&repo, &[&STRICT[..], &["--set", "OTHER=a"]].concat()).findings,
            &["`flux-system/zone` does not exist"],
        );
    }
}

#[test]
#[ignore = "needs kustomize"]
fn reads_the_files_of_each_revision() {
    let repo = repo("ConfigMap");
    repo.write("app/a.yaml", &config_map("a", "zone: \"${ZONE}\""));
    repo.write(SETTINGS, "vars: [./by-hand.yaml]\n");
    repo.write("by-hand.yaml", &config_map("zone", "ZONE: first.example"));
    assert_lines(&report(&repo, &STRICT).findings, &[]);
    repo.commit();
    repo.write("by-hand.yaml", "ZONE: second.example\n");
    let diff = repo.run(&["diff", "HEAD"]).out;
    assert!(
        diff.contains("first.example") && diff.contains("second.example"),
        "{diff}"
    );
    // The command line takes precedence.
    assert!(
        repo.run(&["build", "--set", "ZONE=third.example"])
            .out
            .contains("zone: third.example")
    );
}

#[test]
#[ignore = "needs kustomize"]
fn the_settings_cannot_replace_what_flux_applies() {
    let repo = repo("ConfigMap");
    let cluster = std::fs::read_to_string(repo.path().join(CLUSTER)).unwrap();
    repo.write(
        CLUSTER,
        &(cluster + &config_map("zone", "ZONE: real.example")),
    );
    repo.write("app/a.yaml", &config_map("a", "zone: \"${ZONE}\""));
    repo.write(SETTINGS, "vars: [by-hand.yaml]\n");
    repo.write(
        "by-hand.yaml",
        &config_map("zone", "ZONE: harmless.example"),
    );
    let built = repo.run(&["build"]).out;
    assert!(
        built.contains("zone: real.example") && !built.contains("harmless"),
        "{built}"
    );
}

#[test]
#[ignore = "needs kustomize"]
fn the_settings_have_the_inputs_that_a_provider_fetches() {
    let operator = |kind: &str, spec: &str| manifest("fluxcd.controlplane.io/v1", kind, "a", spec);
    let template =
        "{apiVersion: v1, kind: Namespace, metadata: {name: \"from-<< inputs.name >>\"}}";
    let set = operator(
        "ResourceSet",
        &format!("inputsFrom: [{{name: a}}], resources: [{template}]"),
    );
    let repo = fleet("");
    repo.write(SETTINGS, "vars: [by-hand.yaml]\n");
    repo.write(
        "by-hand.yaml",
        &(operator("ResourceSetInputProvider", "")
            + "status: {exportedInputs: [{name: settings}]}\n"),
    );
    for (spec, expected) in [
        ("type: OCIArtifactTag", "from-settings"),
        ("type: Static, defaultValues: {name: git}", "from-git"),
    ] {
        repo.write(
            CLUSTER,
            &(operator("ResourceSetInputProvider", spec) + &set),
        );
        let built = repo.run(&["build"]);
        assert!(built.out.contains(expected), "{built:?}");
    }
}

#[test]
#[ignore = "needs kustomize"]
fn the_settings_name_only_files_of_the_repository() {
    let repo = repo("ConfigMap");
    let outside = Repo::new(&[("secret.yaml", "ZONE: s3cret\n")]);
    let secret = outside.path().join("secret.yaml");
    std::os::unix::fs::symlink(&secret, repo.path().join("link.yaml")).unwrap();
    std::os::unix::fs::symlink(outside.path(), repo.path().join("folder")).unwrap();
    repo.write(".gitignore", "ignored.yaml\n");
    repo.write("ignored.yaml", "ZONE: s3cret\n");
    repo.commit();
    let relative = format!(
        "../{}/secret.yaml",
        outside.path().file_name().unwrap().display()
    );
    for path in [
        secret.to_str().unwrap(),
        &relative,
        "link.yaml",
        "folder/secret.yaml",
        "ignored.yaml",
        ".git/config",
        "/dev/stdin",
        "app",
    ] {
        repo.write(SETTINGS, &format!("vars:\n  - {path}\n"));
        let ran = repo.run(&["build"]);
        let error =
            "error: .flux-inferadb.yaml:2: this item of `vars` is not a file of the repository.";
        assert!(
            ran.code == 2 && ran.err.starts_with(error) && ran.out.is_empty(),
            "{path}: {ran:?}"
        );
    }
}

#[test]
#[ignore = "needs kustomize"]
fn drops_no_setting_silently() {
    let repo = repo("ConfigMap");
    repo.write("app/a.yaml", &config_map("a", "zone: a"));
    for (text, message) in [
        ("strict: false\n---\nstrict: true\n", "a second document"),
        ("strict: true\nstrict: false\n", "set twice"),
    ] {
        repo.write(SETTINGS, text);
        let ran = repo.run(&["validate"]);
        assert!(ran.code == 2 && ran.err.contains(message), "{ran:?}");
    }
    repo.commit();
    repo.write(SETTINGS, "strict: false\n");
    assert_eq!(repo.run(&["diff", "HEAD"]).code, 0);
}
