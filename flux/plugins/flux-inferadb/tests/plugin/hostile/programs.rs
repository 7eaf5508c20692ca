//! Programs that a repository brings, and the variables that installed programs get.

use std::path::Path;

use super::{CANARY, Machine, assert_no_canary, fleet, write_script};
use crate::repo::Ran;

const COMMANDS: [&[&str]; 6] = [
    &["build"],
    &["validate"],
    &["graph"],
    &["doctor"],
    &["diff", "HEAD"],
    &["__complete", "diff", ""],
];

#[test]
#[ignore = "needs kustomize, helm"]
fn runs_no_program_of_the_repository() {
    let machine = Machine::new();
    let repo = fleet();
    let touch = format!("echo \"$0\" >> {}", machine.path("ran").display());
    for folder in [".", ".build/bin", "bin"] {
        for name in ["kustomize", "helm", "git"] {
            write_script(&repo.path().join(folder).join(name), &touch);
        }
    }
    // An archive of a checkout brings the configuration too.
    write_script(&repo.path().join("monitor"), &touch);
    repo.git(&["config", "core.fsmonitor", "./monitor"]);
    let tools = test_support::program("kustomize")
        .parent()
        .unwrap()
        .display()
        .to_string();
    let path = format!(":.:bin:{tools}:{}", std::env::var("PATH").unwrap());
    for arguments in COMMANDS {
        // A name without a folder is on PATH.
        for kustomize in ["", "kustomize"] {
            let ran = Ran::new(
                &repo
                    .command(arguments)
                    .env("PATH", &path)
                    .env("KUSTOMIZE", kustomize)
                    .env_remove("HELM")
                    .output()
                    .unwrap(),
            );
            assert!(ran.code < 2, "{arguments:?}: {ran:?}");
            assert_eq!(
                std::fs::read_to_string(machine.path("ran")).ok(),
                None,
                "{arguments:?}"
            );
        }
    }
}

#[test]
#[ignore = "needs kustomize"]
fn a_partial_clone_does_not_start_its_remote() {
    let machine = Machine::new();
    let repo = fleet();
    write_script(
        &repo.path().join(".git/remote"),
        &format!("echo >> {}", machine.path("ran").display()),
    );
    let settings = [
        ("protocol.ext.allow", "always"),
        ("remote.origin.url", "ext::.git/remote"),
        ("remote.origin.promisor", "true"),
    ];
    for (key, value) in settings {
        repo.git(&["config", key, value]);
    }
    let ran = repo.run(&["diff", &"1".repeat(40)]);
    assert!(ran.code == 2 && !machine.path("ran").exists(), "{ran:?}");
}

#[test]
#[ignore = "needs kustomize, helm"]
fn programs_get_none_of_the_users_tokens() {
    let machine = Machine::new();
    let repo = fleet();
    let log = machine.path("log");
    let path = std::env::var_os("PATH").unwrap();
    let git = std::env::split_paths(&path)
        .map(|folder| folder.join("git"))
        .find(|git| git.is_file())
        .unwrap();
    let record = |name: &str, real: &Path| {
        let body = format!(
            "{{ echo {name} in $PWD; export -p; }} >> {}\nexec {} \"$@\"",
            log.display(),
            real.display()
        );
        write_script(&machine.path(name), &body);
    };
    record("git", &git);
    for name in ["kustomize", "helm"] {
        record(name, &test_support::program(name));
    }
    for arguments in COMMANDS {
        repo.command(arguments)
            .env("PATH", machine.path(""))
            .env("KUSTOMIZE", "")
            .env("GH_TOKEN", CANARY)
            .output()
            .unwrap();
    }
    let log = std::fs::read_to_string(log).unwrap();
    assert!(
        ["git in", "kustomize in", "helm in"]
            .iter()
            .all(|name| log.contains(name))
            && !log.contains(CANARY),
        "{log}"
    );
    // A version manager's shim would read the repository's settings there.
    let root = repo.path().canonicalize().unwrap();
    assert!(!log.contains(&format!(" in {}", root.display())), "{log}");
}

#[cfg(target_os = "linux")]
#[test]
#[ignore = "needs kustomize, helm"]
fn doctor_says_whether_programs_are_confined() {
    let [_, wrapped] = Machine::new().run_both_ways(&fleet(), &["doctor"]);
    assert_eq!(
        wrapped.out.matches("), not confined: ").count(),
        2,
        "{}",
        wrapped.out
    );
}

#[test]
#[ignore = "needs kustomize"]
fn templates_read_no_variables_and_always_end() {
    let repo = fleet();
    let doubling = format!("<< $a := `xx` >>{}", "<< $a = print $a $a >>".repeat(26));
    for template in [
        &doubling,
        "<< env `TOKEN` >>",
        "<< range 1000000000 >><< range 1000000000 >><< end >><< end >>",
        "<< $a := `xx` >><< range 60 >><< $a = print $a $a >><< end >><< $a >>",
        "<< define `a` >><< template `a` >><< end >><< template `a` >>",
    ] {
        let set = format!(
            "apiVersion: fluxcd.controlplane.io/v1\nkind: ResourceSet\n\
             metadata: {{name: r, namespace: default}}\nspec:\n  inputs: [{{a: b}}]\n  \
             resourcesTemplate: |\n    {{apiVersion: v1, kind: ConfigMap, metadata: {{name: t}}, \
             data: {{a: \"{template}\"}}}}\n"
        );
        repo.write("apps/plain.yaml", &set);
        let mut command = repo.command(&["diff", "HEAD"]);
        let output = command.env("TOKEN", CANARY).output().unwrap();
        let ran = Ran::new(&output);
        assert_no_canary(&ran, template);
        // It fails to build, or is not rendered.
        assert!([1, 2].contains(&ran.code), "{template}: {}", ran.out);
        let report = format!("{}{}", ran.out, ran.err);
        assert!(report.contains("`spec.resourcesTemplate`"), "{report}");
    }
}
