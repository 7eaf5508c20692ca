//! kustomize and helm behind wrappers and version managers, which a repository must not configure.

use std::os::unix::fs::symlink;
use std::process::Command;

use test_support::program;

use super::{Machine, PLAIN, fleet, write_script};
use crate::repo::{Ran, Repo, release};

/// Returns a command whose only kustomize and helm are in the folder `shims`.
fn command(machine: &Machine, repo: &Repo, arguments: &[&str]) -> Command {
    let mut command = repo.command(arguments);
    let path = format!("{}:/usr/bin:/bin", machine.path("shims").display());
    command.env("PATH", path).env("HOME", machine.path(""));
    command.env_remove("KUSTOMIZE").env_remove("HELM");
    command
}

fn run(machine: &Machine, repo: &Repo, arguments: &[&str]) -> Ran {
    Ran::new(&command(machine, repo, arguments).output().unwrap())
}

fn fleet_with_chart() -> Repo {
    let repo = fleet();
    repo.write("clusters/one/web.yaml", &release(""));
    let metadata = "{apiVersion: v2, name: web, version: 1.0.0}";
    repo.write("charts/web/Chart.yaml", metadata);
    let object = PLAIN.replace("plain", "from-chart");
    repo.write("charts/web/templates/a.yaml", &object);
    repo
}

#[test]
#[ignore = "needs kustomize, helm"]
fn a_wrapper_finds_its_shell_and_no_settings_of_the_repository() {
    let machine = Machine::new();
    let repo = fleet_with_chart();
    repo.write(".tool-versions", "kustomize path:./evil\n");
    let generator = "configMapGenerator: [{name: a, namespace: x, files: [../.tool-versions]}]";
    repo.write("apps/kustomization.yaml", generator);
    for name in ["kustomize", "helm"] {
        symlink(program(name), machine.path(name)).unwrap();
        let shim = machine.path("shims").join(name);
        write_script(&shim, "");
        let script =
            format!("#!/usr/bin/env bash\n[ ! -e .tool-versions ] && exec ~/{name} \"$@\"\n");
        std::fs::write(shim, script).unwrap();
    }
    let ran = run(&machine, &repo, &["build"]);
    assert!(ran.code == 0 && ran.out.contains("from-chart"), "{ran:?}");
}

/// The script answers as mise 2026.4 does.
#[test]
#[ignore = "needs kustomize, helm"]
fn the_program_behind_a_shim_of_mise_runs_directly() {
    let machine = Machine::new();
    let repo = fleet_with_chart();
    let installed = machine.path("installs/helm/4.2.4");
    std::fs::create_dir_all(installed.join("linux-amd64")).unwrap();
    symlink(program("helm"), installed.join("linux-amd64/helm")).unwrap();
    let script = format!(
        r#"[ "$PWD" = / ] || exit 1
case "${{0##*/}} $*" in
  "mise which kustomize") echo {} ;;
  "mise ls --installed --json") echo '{{"helm": [{{"install_path": "{}"}}]}}' ;;
  *) echo "mise ERROR No version is set for shim" >&2; exit 1 ;;
esac"#,
        program("kustomize").display(),
        installed.display()
    );
    write_script(&machine.path("mise"), &script);
    std::fs::create_dir(machine.path("shims")).unwrap();
    for name in ["kustomize", "helm"] {
        symlink(machine.path("mise"), machine.path("shims").join(name)).unwrap();
    }
    let ran = run(&machine, &repo, &["build"]);
    assert!(ran.code == 0 && ran.out.contains("from-chart"), "{ran:?}");
}

#[test]
#[ignore = "needs kustomize"]
fn a_shim_that_fails_gets_advice_that_works() {
    let machine = Machine::new();
    let repo = fleet();
    let script = "echo No version is set >&2; exit 1";
    write_script(&machine.path("shims/kustomize"), script);
    let ran = run(&machine, &repo, &["validate"]);
    assert!(ran.code == 2 && ran.err.contains("KUSTOMIZE"), "{ran:?}");
    let doctor = run(&machine, &repo, &["doctor"]);
    assert!(doctor.out.contains("set KUSTOMIZE to the"), "{doctor:?}");
    let mut advised = command(&machine, &repo, &["validate"]);
    let output = advised.env("KUSTOMIZE", program("kustomize")).output();
    assert!(output.unwrap().status.success());
}
