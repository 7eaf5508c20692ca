//! Follows the messages about programs, folders and revisions in a shell, as a user would.
//! `validate::advice` follows those of the rules, and `download` those about servers.

use std::process::Command;

use test_support::program;

use crate::repo::{APPS, Ran, Repo, release};

/// The objects of the Kustomization `apps`, and of its chart.
const PLAIN: &str = "name: plain";
const FROM_CHART: &str = "name: from-chart";

/// A committed fleet in the folder `fleet`, on a machine without kustomize and helm on `PATH`.
struct Shell {
    home: Repo,
}

impl Shell {
    fn new() -> Self {
        let config_map = |name: &str| {
            format!("apiVersion: v1\nkind: ConfigMap\nmetadata: {{{name}, namespace: x}}\n")
        };
        let chart = "{apiVersion: v2, name: web, version: 1.0.0}";
        let shell = Shell {
            home: Repo::new(&[
                ("fleet/clusters/one/apps.yaml", APPS),
                ("fleet/apps/plain.yaml", &config_map(PLAIN)),
                ("fleet/apps/web.yaml", &release("")),
                ("fleet/charts/web/Chart.yaml", chart),
                ("fleet/charts/web/templates/a.yaml", &config_map(FROM_CHART)),
                (".gitconfig", "[user]\nname = a\nemail = a@example.com\n"),
            ]),
        };
        shell.prepare(
            r#"mkdir ~/bin && ln -s "$PLUGIN" "$(command -v git)" "$(command -v rm)" ~/bin
               git init -qb main && git add -A && git commit -qm first"#,
        );
        shell
    }

    fn run(&self, script: &str, path: &std::ffi::OsStr) -> Ran {
        let mut shell = Command::new("/bin/sh");
        shell
            .args(["-ec", script])
            .current_dir(self.home.path().join("fleet"))
            .env_clear()
            .env("HOME", self.home.path())
            .env("PATH", path)
            .env("KUSTOMIZE", program("kustomize"))
            .env("real_kustomize", program("kustomize"))
            .env("real_helm", program("helm"))
            .env("PLUGIN", env!("CARGO_BIN_EXE_flux-inferadb"));
        Ran::new(&shell.output().unwrap())
    }

    /// Runs a script with all programs of this machine.
    #[track_caller]
    fn prepare(&self, script: &str) {
        let ran = self.run(script, &std::env::var_os("PATH").unwrap());
        assert_eq!(ran.code, 0, "{script}\n{ran:?}");
    }

    /// Expects that `command` gives the advice, and that only `remedy` gets to the result.
    #[track_caller]
    fn follow(&self, command: &str, advice: &str, remedy: &str, result: &str) {
        let path = self.home.path().join("bin");
        let [before, after] = [command, remedy].map(|script| {
            let ran = self.run(script, path.as_os_str());
            (ran.code, ran.out + &ran.err)
        });
        assert!(
            before.1.contains(advice) && !before.1.contains(result),
            "{command}\n{}",
            before.1
        );
        assert!(
            after.0 == 0 && after.1.contains(result) && !after.1.contains(advice),
            "{remedy}\n{}",
            after.1
        );
    }

    /// Like `follow`, if the advice is to add options.
    #[track_caller]
    fn follow_with(&self, command: &str, advice: &str, options: &str, result: &str) {
        self.follow(command, advice, &format!("{command} {options}"), result);
    }
}

#[test]
#[ignore = "needs kustomize, helm"]
fn the_paths_of_programs() {
    let shell = Shell::new();
    shell.prepare("printf '#!/bin/sh\\nexit 1' >~/broken && chmod +x ~/broken");
    for value in ["", "~/missing", "~/broken"] {
        let build = format!("KUSTOMIZE={value} flux-inferadb build");
        let advice = "with `--kustomize` or KUSTOMIZE";
        shell.follow_with(&build, advice, "--kustomize $real_kustomize", PLAIN);
        let with_variable = "KUSTOMIZE=$real_kustomize flux-inferadb build";
        shell.follow(&build, advice, with_variable, PLAIN);
    }
    for value in ["", "~/missing", "~/broken", "/bin/echo"] {
        let build = format!("HELM={value} flux-inferadb build");
        shell.follow_with(&build, "with `--helm` or", "--helm $real_helm", FROM_CHART);
        let with_variable = "HELM=$real_helm flux-inferadb build";
        shell.follow(&build, "with `--helm` or", with_variable, FROM_CHART);
    }
}

#[test]
#[ignore = "needs kustomize, helm"]
fn the_folders_of_clusters_and_of_the_repository() {
    let shell = Shell::new();
    let build = "flux-inferadb build";
    let corrected = "flux-inferadb build --clusters clusters";
    shell.prepare("mkdir notes && touch notes/a.txt");
    for folder in ["nowhere", "notes"] {
        let wrong = format!("{build} --clusters {folder}");
        shell.follow(&wrong, "Correct `--clusters`", corrected, PLAIN);
    }
    let elsewhere = format!("cd ~/bin && {build}");
    shell.follow_with(&elsewhere, "or use `--repo`", "--repo ~/fleet", PLAIN);

    shell.prepare(
        "mkdir -p a/b c/d && sed 's/name: apps/name: more/' clusters/one/apps.yaml >c/d/more.yaml
         mv clusters/one/apps.yaml a/b && rm -r clusters",
    );
    shell.follow_with(
        build,
        "`a/b`, `c/d`. Set `--clusters`",
        "--clusters a/b",
        PLAIN,
    );
    let doctor = "flux-inferadb doctor";
    shell.follow_with(doctor, "Set `--clusters`", "--clusters c", "cluster d");
    shell.prepare("rm -r a c");
    shell.follow_with(build, "Set `--clusters`", "--clusters apps", PLAIN);
}

#[test]
#[ignore = "needs kustomize, helm"]
fn what_a_command_selects() {
    let shell = Shell::new();
    let listed = "flux-inferadb graph >~/graph; while read -r line; do
        case $line in *flux-system/apps*) flux-inferadb build --only flux-system/apps ;; esac
        done <~/graph";
    let unknown = "flux-inferadb build --only app";
    shell.follow(unknown, "run `flux inferadb graph`", listed, PLAIN);

    shell.prepare("cp -r clusters/one clusters/two && git add -A && git commit -qm second");
    let graph = "flux-inferadb graph --output svg";
    shell.follow_with(graph, "Choose one of one, two", "two", "<svg");

    shell.prepare("echo 'data: {a: b}' >>charts/web/templates/a.yaml");
    let diff = "HELM=$real_helm flux-inferadb diff HEAD";
    shell.follow_with(diff, "pass `--releases auto`", "--releases auto", "a: b");
    let selected = format!("{diff} --releases auto --cluster two");
    shell.follow(&format!("{diff} two"), "use `--cluster`", &selected, "a: b");

    shell.prepare(
        "git checkout -q . && sed 's/x}/x, labels: {chart: new}}/' apps/plain.yaml >a && mv a apps/plain.yaml",
    );
    shell.follow_with(diff, "pass --strip ''", "--strip ''", "chart: new");
}

#[test]
#[ignore = "needs kustomize, helm"]
fn the_commands_of_git() {
    let shell = Shell::new();
    shell.prepare(
        "echo 'data: {a: b}' >>apps/plain.yaml && git commit -qam second && git branch old HEAD~
         git config uploadpack.allowFilter true
         git clone -q --single-branch . ~/single
         git clone -q --filter=blob:none file://$PWD ~/partial",
    );
    shell.follow(
        "cd ~/single && flux-inferadb diff old",
        "run `git fetch origin old` and use `FETCH_HEAD`",
        "cd ~/single && git fetch origin old && flux-inferadb diff FETCH_HEAD",
        "a: b",
    );
    shell.follow(
        "cd ~/partial && flux-inferadb diff HEAD~",
        "run `git fetch --refetch --no-filter`",
        "cd ~/partial && git fetch --refetch --no-filter && flux-inferadb diff HEAD~",
        "a: b",
    );
    shell.prepare(
        "echo new.yaml >.gitignore && git add -A && git commit -qm third && rm .gitignore
         sed s/plain/new/ apps/plain.yaml >apps/new.yaml",
    );
    shell.follow(
        "flux-inferadb diff HEAD",
        "run `git add`",
        "git add apps/new.yaml && flux-inferadb diff HEAD",
        "ConfigMap x/new",
    );
}

#[test]
#[ignore = "needs kustomize, helm"]
fn files_outside_of_the_repository() {
    let shell = Shell::new();
    shell.prepare(
        "echo '  postBuild: {substituteFrom: [{kind: ConfigMap, name: a}]}' >>clusters/one/apps.yaml
         printf 'data:\\n  a: ${SIZE}\\n' >>apps/plain.yaml
         echo 'SIZE: large' >~/vars.yaml
         echo 'vars: [../vars.yaml]' >.flux-inferadb.yaml",
    );
    let build = "flux-inferadb build";
    let remedy = |option: &str| format!("rm .flux-inferadb.yaml && {build} {option}");
    shell.follow(
        build,
        "use `--vars`",
        &remedy("--vars ~/vars.yaml"),
        "a: large",
    );

    let source = "GitRepository/flux-system/other";
    shell.prepare(&format!(
        "git checkout -q . && mkdir ~/other && mv apps ~/other
         sed 's/name: flux-system/name: other/' clusters/one/apps.yaml >a && mv a clusters/one/apps.yaml
         echo 'sources: {{{source}: ../other}}' >.flux-inferadb.yaml"
    ));
    let option = format!("--source {source}=$HOME/other");
    shell.follow(build, "use `--source`", &remedy(&option), PLAIN);
}

#[test]
#[ignore = "needs kustomize, helm"]
fn a_source_that_too_many_generators_build() {
    let shell = Shell::new();
    let generator = |(name, source): (&str, &str)| {
        format!(
            "apiVersion: source.extensions.fluxcd.io/v1beta1
kind: ArtifactGenerator
metadata: {{name: {name}, namespace: flux-system}}
spec:
  sources: [{{alias: in, kind: {source}}}]
  artifacts: [{{name: {name}, copy: [{{from: '@in/**', to: '@artifact/'}}]}}]
---
"
        )
    };
    let generators = [
        ("a", "GitRepository, name: flux-system"),
        ("b", "ExternalArtifact, name: a"),
        ("c", "ExternalArtifact, name: b"),
    ];
    let apps = APPS.replace(
        "GitRepository, name: flux-system",
        "ExternalArtifact, name: c",
    );
    let manifests = generators.map(generator).concat() + &apps;
    shell.home.write("fleet/clusters/one/apps.yaml", &manifests);
    let option = "--source ExternalArtifact/flux-system/c=";
    shell.follow_with("flux-inferadb build", option, &format!("{option}."), PLAIN);
}
