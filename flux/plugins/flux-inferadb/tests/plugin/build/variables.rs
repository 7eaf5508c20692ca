//! Variables, and placeholders for encrypted values.

use serde_json::json;

use super::{config_map, flux};
use crate::repo::{Repo, kustomization, object};

#[test]
#[ignore = "needs kustomize"]
fn variables_come_from_generated_config_maps() {
    let repo = Repo::new(&[
        (
            "clusters/one/all.yaml",
            &format!(
                "{}---\n{}",
                flux(
                    "apps",
                    "./apps",
                    "  postBuild: {substituteFrom: [{kind: ConfigMap, name: made}]}\n"
                ),
                flux("settings", "./settings", "")
            ),
        ),
        (
            "settings/kustomization.yaml",
            "namespace: flux-system\nconfigMapGenerator:\n- name: made\n  literals: [X=generated]\n  options: {disableNameSuffixHash: true}\n",
        ),
        ("apps/a.yaml", &config_map("a", "{x: \"${X}\"}")),
    ]);
    let built = repo.build(&[]);
    assert_eq!(
        object(kustomization(&built, "one", "apps"), "ConfigMap", "a")["data"]["x"],
        "generated"
    );
}

#[test]
#[ignore = "needs kustomize"]
fn an_unset_variable_only_fails_its_kustomization() {
    let repo = Repo::new(&[
        (
            "clusters/one/all.yaml",
            &format!(
                "{}---\n{}",
                flux("bad", "./bad", "  postBuild: {substitute: {A: b}}\n"),
                flux("good", "./good", "")
            ),
        ),
        ("bad/a.yaml", &config_map("a", "{x: \"${NOPE}\"}")),
        ("good/a.yaml", &config_map("a", "{x: \"${NOPE}\"}")),
    ]);
    let ran = repo.run(&["build"]);
    assert_eq!(ran.code, 1);
    assert!(
        ran.err.contains(
            "one: Kustomization flux-system/bad (bad/a.yaml:4): post build failed for `ConfigMap \
             flux-system/a`: variable `NOPE` is not set"
        ),
        "{}",
        ran.err
    );
    assert!(
        ran.out.contains(
            "# one: Kustomization flux-system/good\napiVersion: v1\ndata:\n  x: ${NOPE}\n"
        ),
        "{}",
        ran.out
    );
}

#[test]
#[ignore = "needs kustomize"]
fn substitution_can_change_types() {
    let repo = Repo::new(&[
        (
            "clusters/one/all.yaml",
            &flux(
                "apps",
                "./apps",
                "  postBuild: {substitute: {N: '5', T: 'yes', S: \"'6'\"}}\n",
            ),
        ),
        (
            "apps/a.yaml",
            "apiVersion: example.com/v1\nkind: Thing\nmetadata: {name: a}\n\
             spec: {n: \"${N}\", t: \"${T}\", s: \"${S}\"}\n",
        ),
    ]);
    let built = repo.build(&[]);
    assert_eq!(
        object(kustomization(&built, "one", "apps"), "Thing", "a")["spec"],
        json!({"n": 5, "t": true, "s": "6"})
    );
}

#[test]
#[ignore = "needs kustomize"]
fn the_command_line_sets_values_that_exist_only_in_the_cluster() {
    let repo = Repo::new(&[
        (
            "clusters/one/all.yaml",
            &flux(
                "apps",
                "./apps",
                "  postBuild: {substituteFrom: [{kind: Secret, name: theirs}]}\n",
            ),
        ),
        ("apps/a.yaml", &config_map("a", "{x: \"${X}\"}")),
        (
            "vars.yaml",
            "apiVersion: v1\nkind: Secret\nmetadata: {name: theirs, namespace: flux-system}\n\
             stringData: {X: from-file}\n",
        ),
    ]);
    let without = repo.run(&["build"]);
    assert_eq!(without.code, 0, "{}", without.err);
    assert!(
        without.out.contains("  x: placeholder\n"),
        "{}",
        without.out
    );
    assert!(
        without.err.contains(
            "Secret `flux-system/theirs` is not in the repository, so its variables are set to"
        ),
        "{}",
        without.err
    );
    for (arguments, value) in [
        (["--set", "X=set"], "set"),
        (["--vars", "vars.yaml"], "placeholder-x"),
    ] {
        let built = repo.build(&arguments);
        assert_eq!(
            object(kustomization(&built, "one", "apps"), "ConfigMap", "a")["data"]["x"],
            value
        );
    }
}

#[test]
#[ignore = "needs kustomize"]
fn reads_variables_from_a_pipe() {
    let repo = Repo::new(&[
        (
            "clusters/one/all.yaml",
            &flux(
                "apps",
                "./apps",
                "  postBuild: {substituteFrom: [{kind: ConfigMap, name: settings}]}\n",
            ),
        ),
        ("apps/a.yaml", &config_map("a", "{x: \"${X}\"}")),
    ]);
    repo.commit();
    for new in ["", "apps/b.yaml", "apps/c.yaml"] {
        if !new.is_empty() {
            // The cached list of files is outdated, so everything is built again.
            repo.write(new, &config_map(&new[5..6], "{}"));
        }
        let (reader, mut writer) = std::io::pipe().unwrap();
        std::io::Write::write_all(&mut writer, b"X: piped\n").unwrap();
        drop(writer);
        let ran = repo.run_in(
            repo.path(),
            &["build", "--vars", "/dev/stdin", "--output", "json"],
            reader,
        );
        assert_eq!((ran.code, ran.err.as_str()), (0, ""));
        let built = serde_json::from_str(&ran.out).unwrap();
        assert_eq!(
            object(kustomization(&built, "one", "apps"), "ConfigMap", "a")["data"]["x"],
            "piped"
        );
    }
}

#[test]
#[ignore = "needs kustomize"]
fn warns_about_unused_options() {
    let repo = Repo::new(&[
        (
            "clusters/one/all.yaml",
            &flux(
                "apps",
                "./apps",
                "  postBuild: {substituteFrom: [{kind: ConfigMap, name: settings}]}\n",
            ),
        ),
        ("apps/a.yaml", &config_map("a", "{x: \"${X}\"}")),
        ("vars.yaml", &config_map("settings", "{X: y}")),
        ("elsewhere/a.yaml", &config_map("b", "{}")),
    ]);
    let warnings = |arguments: &[&str]| {
        let ran = repo.run(&[&["build"], arguments].concat());
        assert_eq!(ran.code, 0, "{}", ran.err);
        ran.err
    };
    assert_eq!(warnings(&["--set", "X=1"]), "");
    assert_eq!(
        warnings(&["--set", "X=1", "--set", "Y=2"]),
        "warning: `--set Y` has no effect: no object uses this variable\n"
    );
    assert_eq!(
        warnings(&["--vars", "vars.yaml", "--set", "X=1"]),
        "warning: `--set X` has no effect: all ConfigMaps and Secrets in `substituteFrom` were \
         found, and `--set` does not override their values\n"
    );
    assert_eq!(
        warnings(&[
            "--set",
            "X=1",
            "--source",
            "GitRepository/flux-system/other=elsewhere"
        ]),
        "warning: `--source GitRepository/flux-system/other` has no effect: nothing uses this \
         source\n"
    );
    for (source, reason) in [
        (
            "GitRepository/flux-system/other=nowhere",
            "folder `nowhere` does not exist",
        ),
        ("other=elsewhere", "use the format KIND/NAMESPACE/NAME=DIR"),
        (
            "GitRepository/flux-system/=elsewhere",
            "use the format KIND/NAMESPACE/NAME=DIR",
        ),
        (
            "GitRepository/flux-system/other",
            "use the format KIND/NAMESPACE/NAME=DIR",
        ),
    ] {
        let ran = repo.run(&["build", "--source", source]);
        assert_eq!(
            (ran.code, ran.err),
            (2, format!("error: invalid `--source {source}`: {reason}\n"))
        );
    }
}

#[test]
#[ignore = "needs kustomize"]
fn replaces_encrypted_values_with_placeholders() {
    let enc = "ENC[AES256_GCM,data:x,iv:y,tag:z,type:str]";
    let secret = format!(
        "apiVersion: v1\nkind: Secret\nmetadata: {{name: s, namespace: flux-system}}\n\
         stringData: {{user: \"{enc}\"}}\nsops: {{mac: \"{enc}\"}}\n"
    );
    let repo = Repo::new(&[
        (
            "clusters/one/all.yaml",
            &format!(
                "{}---\n{}",
                flux("with", "./s", "  decryption: {provider: sops}\n"),
                flux("without", "./s", "")
            ),
        ),
        ("s/s.yaml", &secret),
    ]);
    let built = repo.build(&[]);
    let secret = object(kustomization(&built, "one", "with"), "Secret", "s");
    assert_eq!(
        secret["stringData"],
        json!({"user": "sops-placeholder-e37c427f5d3a"})
    );
    assert_eq!(secret["sops"], json!(null));
    assert!(
        kustomization(&built, "one", "without")["error"]
            .as_str()
            .unwrap()
            .contains("no `spec.decryption`")
    );
}

#[test]
#[ignore = "needs kustomize"]
fn generators_read_encrypted_files_with_placeholders() {
    let enc = "ENC[AES256_GCM,data:x,iv:y,tag:z,type:str]";
    let repo = Repo::new(&[
        (
            "clusters/one/all.yaml",
            &flux("s", "./s", "  decryption: {provider: sops}\n"),
        ),
        ("s/kustomization.yaml", "resources: [base]\n"),
        (
            "s/base/kustomization.yaml",
            "namespace: x\nsecretGenerator:\n- name: s\n  envs: [.env]\n  files: [config.yaml]\n  options: {disableNameSuffixHash: true}\n",
        ),
        (
            "s/base/.env",
            &format!("USER=root\nPASSWORD={enc}\nsops_mac={enc}\n"),
        ),
        (
            "s/base/config.yaml",
            &format!("a:\n  b: {enc}\nsops:\n  mac: {enc}\n"),
        ),
    ]);
    let built = repo.build(&[]);
    let secret = object(kustomization(&built, "one", "s"), "Secret", "s");
    let base64 = |text: &str| {
        json!(base64::Engine::encode(
            &base64::engine::general_purpose::STANDARD,
            text
        ))
    };
    assert_eq!(
        secret["data"],
        json!({"USER": base64("root"), "PASSWORD": base64("sops-placeholder-e37c427f5d3a"), "config.yaml": base64("a:\n  b: sops-placeholder-e37c427f5d3a\n")})
    );
}
