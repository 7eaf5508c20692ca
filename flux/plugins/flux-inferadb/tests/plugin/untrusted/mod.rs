//! The plugin is safe to run on untrusted repositories: it does not read or write other files,
//! reveal or store secrets, hang, or leave processes and files behind.

mod secrets;

use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use serde_json::Value;
use test_support::folders::entries;

use crate::repo::{APPS as ROOT, Ran, Repo, helm, kustomization, release};

const MAP: &str = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: web}\n";

fn repo(more: &str, template: &str) -> Repo {
    Repo::new(&[
        ("clusters/one/apps.yaml", ROOT),
        ("apps/web.yaml", &release(more)),
        (
            "charts/web/Chart.yaml",
            "apiVersion: v2\nname: web\nversion: 1.2.3\n",
        ),
        ("charts/web/values.yaml", "k: none\n"),
        ("charts/web/templates/a.yaml", template),
    ])
}

/// Writes a shell script and returns its path.
fn script(repo: &Repo, name: &str, lines: &str) -> String {
    let path = repo.cache().join(name);
    std::fs::write(&path, format!("#!/bin/sh\n{lines}")).unwrap();
    std::fs::set_permissions(&path, PermissionsExt::from_mode(0o755)).unwrap();
    path.display().to_string()
}

/// Returns a fake helm.
fn fake_helm(repo: &Repo, lines: &str) -> String {
    script(
        repo,
        "helm",
        &format!("if [ \"$1\" = version ]; then echo v4.2.4; exit; fi\n{lines}"),
    )
}

fn build(repo: &Repo, helm: &str, arguments: &[&str]) -> Ran {
    repo.run(&[&["build", "--helm", helm], arguments].concat())
}

fn names(repo: &Repo, helm: &str) -> Vec<String> {
    let built: Value = serde_json::from_str(&build(repo, helm, &["--output", "json"]).out).unwrap();
    let objects = kustomization(&built, "one", "apps")["releases"][0]["objects"]
        .as_array()
        .unwrap()
        .clone();
    objects
        .iter()
        .map(|one| one["metadata"]["name"].as_str().unwrap().to_owned())
        .collect()
}

#[test]
#[ignore = "needs kustomize"]
fn fails_without_a_panic_if_no_thread_can_start() {
    let repo = repo("", MAP);
    repo.commit();
    // No system has the memory for such a stack.
    let mut plugin = Command::new(env!("CARGO_BIN_EXE_flux-inferadb"));
    plugin
        .env("RUST_MIN_STACK", (1_u64 << 60).to_string())
        .env("FLUX_INFERADB_CACHE", repo.cache());
    plugin.env("KUSTOMIZE", test_support::program("kustomize"));
    let output = plugin
        .arg("build")
        .current_dir(repo.path())
        .output()
        .unwrap();
    let error = String::from_utf8_lossy(&output.stderr);
    assert!(
        output.status.code() == Some(2) && error.contains("No thread could be started"),
        "{}: {error}",
        output.status
    );
}

#[test]
#[ignore = "needs kustomize, helm"]
fn release_names_cannot_be_options_of_helm() {
    let helm = helm();
    let outside = tempfile::tempdir().unwrap();
    let token = outside.path().join("token");
    std::fs::write(&token, "s3cret-of-this-machine").unwrap();
    let out = outside.path().join("out").display().to_string();
    let token = token.display().to_string();
    let template = format!("{MAP}data: {{k: {{{{ .Values.k | quote }}}}}}\n");
    for (more, error) in [
        (
            format!("  releaseName: --output-dir={out}\n"),
            "invalid release name `",
        ),
        (
            format!("  releaseName: --set-file=k={token}\n"),
            "invalid release name `",
        ),
        ("  releaseName: Web\n".to_owned(), "invalid release name `"),
        (
            format!("  targetNamespace: --set-file=k={token}\n  releaseName: web\n"),
            "invalid namespace `",
        ),
    ] {
        let ran = build(&repo(&more, &template), &helm, &[]);
        assert_eq!(ran.code, 1, "{more}{}", ran.err);
        assert!(
            ran.err.starts_with(&format!(
                "error: one: HelmRelease team/web (apps/web.yaml:1): {error}"
            )),
            "{}",
            ran.err
        );
        assert!(
            !ran.out.contains("s3cret") && !Path::new(&out).exists(),
            "{more}{}",
            ran.out
        );
    }
    let ran = build(&repo("  releaseName: web.one-2\n", &template), &helm, &[]);
    assert_eq!((ran.code, ran.err.as_str()), (0, ""));
}

#[test]
#[ignore = "needs kustomize, helm"]
fn chart_names_cannot_be_paths() {
    let helm = helm();
    let repo = repo("", MAP);
    let chart = |name: &str, version: &str| {
        let text = "apiVersion: helm.toolkit.fluxcd.io/v2\nkind: HelmRelease\nmetadata: {name: web, namespace: team}\nspec:\n  interval: 1h\n";
        repo.write(
            "apps/web.yaml",
            &format!(
                "{text}  chart: {{spec: {{chart: {name}, version: {version}, sourceRef: {{kind: \
                 HelmRepository, name: charts}}}}}}\n"
            ),
        );
        build(
            &repo,
            &helm,
            &[
                "--chart-location",
                "here/{{.Chart}}",
                "--chart-location",
                "here/x-{{.Version}}",
            ],
        )
    };
    repo.write("here/x", "");
    assert!(
        chart("../charts/web", "1.2.3")
            .err
            .contains("invalid chart name `../charts/web`")
    );
    assert!(
        chart("web", "/../../charts/web")
            .err
            .contains("invalid chart version `/../../charts/web`")
    );
    let ran = chart("web", "1.2.3");
    assert!(
        ran.err.contains(
            "was not found at `here/web`, `here/web.tgz`, `here/x-1.2.3`, `here/x-1.2.3.tgz`."
        ),
        "{}",
        ran.err
    );
}

#[test]
#[ignore = "needs kustomize, helm"]
fn a_version_range_takes_precedence_over_a_tag() {
    let helm = helm();
    let repo = repo("", MAP);
    repo.write(
        "apps/web.yaml",
        "apiVersion: helm.toolkit.fluxcd.io/v2\nkind: HelmRelease\n\
         metadata: {name: web, namespace: team}\n\
         spec: {interval: 1h, chartRef: {kind: OCIRepository, name: web}}\n",
    );
    let source = |reference: &str| {
        repo.write(
            "apps/source.yaml",
            &format!(
                "apiVersion: source.toolkit.fluxcd.io/v1\nkind: OCIRepository\n\
                 metadata: {{name: web, namespace: team}}\n\
                 spec: {{url: 'oci://example.com/web', ref: {{{reference}}}}}\n"
            ),
        );
        build(&repo, &helm, &["--chart-location", "charts/{{.Chart}}"])
    };
    assert_eq!(source("tag: 1.2.3").err, "");
    let ran = source("tag: 1.2.3, semver: '>=1.0.0'");
    assert!(
        ran.err
            .contains("is not rendered: its chart web >=1.0.0 was not found"),
        "{}",
        ran.err
    );
    assert_eq!(
        source(&format!(
            "tag: 1.2.3, semver: '>=1.0.0', digest: 'sha256:{}'",
            "0".repeat(64)
        ))
        .err,
        ""
    );
}

#[test]
#[ignore = "needs kustomize, helm"]
fn runs_only_the_hooks_of_an_installation() {
    let helm = helm();
    let hooks = [
        "pre-install",
        "post-install,test",
        "pre-delete",
        "post-delete,pre-upgrade",
        "pre-rollback",
        "test",
        "post-upgrade, pre-install",
    ];
    let template: Vec<String> = hooks
        .iter()
        .enumerate()
        .map(|(number, events)| {
            format!(
                "---\napiVersion: v1\nkind: ConfigMap\n\
                 metadata: {{name: hook-{number}, annotations: {{helm.sh/hook: '{events}'}}}}\n"
            )
        })
        .collect();
    let template = template.concat();
    let sorted = |more: &str| {
        let mut names = names(&repo(more, &template), &helm);
        names.sort();
        names
    };
    assert_eq!(sorted(""), ["hook-0", "hook-1", "hook-6"]);
    assert_eq!(
        sorted("  test: {enable: true}\n"),
        ["hook-0", "hook-1", "hook-5", "hook-6"]
    );
    assert_eq!(
        sorted("  test: {enable: true}\n  install: {disableHooks: true}\n"),
        ["hook-1", "hook-5"]
    );
}

fn vars(password: &str) -> String {
    format!(
        "apiVersion: v1\nkind: Secret\nmetadata: {{name: vars, namespace: flux-system}}\n\
         stringData: {{PASSWORD: '{password}'}}\n---\napiVersion: v1\nkind: Secret\n\
         metadata: {{name: own, namespace: team}}\nstringData: {{password: '{password}'}}\n"
    )
}

/// Returns a repository in which values contain secrets, through substitution and through
/// `valuesFrom`.
fn with_secrets(template: &str) -> Repo {
    let repo = repo(
        "  values: {inline: '${PASSWORD}'}\n  valuesFrom: [{kind: Secret, name: own, valuesKey: password, targetPath: own}]\n",
        template,
    );
    repo.write(
        "clusters/one/apps.yaml",
        &format!("{ROOT}  postBuild: {{substituteFrom: [{{kind: Secret, name: vars}}]}}\n"),
    );
    repo
}

#[test]
#[ignore = "needs kustomize"]
fn temporary_files_are_private() {
    let repo = repo("", MAP);
    let stat = |file: &str| {
        format!(
            "printf 'apiVersion: v1\\nkind: ConfigMap\\nmetadata: {{name: m%s-%s}}\\n' $(/usr/bin/stat -c %a . {file})\n"
        )
    };
    let helm = fake_helm(&repo, &stat("values.json"));
    assert_eq!(names(&repo, &helm), ["m700-600"]);
    let kustomize = format!(
        "if [ \"$1\" = version ]; then echo v5.8.1; exit; fi\n{}",
        stat("clusters/one/apps.yaml")
    );
    let ran = repo.run(&[
        "build",
        "--kustomize",
        &script(&repo, "kustomize", &kustomize),
        "--no-cache",
    ]);
    assert!(ran.out.contains("name: m700-600"), "{}{}", ran.out, ran.err);
}

#[test]
#[ignore = "needs kustomize"]
fn signals_stop_child_processes_and_delete_temporary_files() {
    for (signal, code) in [("INT", 130), ("TERM", 143), ("HUP", 129)] {
        let repo = with_secrets(MAP);
        repo.write("clusters/one/vars.yaml", &vars("hunter2"));
        let pipe = repo.cache().join("pipe");
        assert!(
            Command::new("mkfifo")
                .arg(&pipe)
                .status()
                .unwrap()
                .success()
        );
        let helm = fake_helm(
            &repo,
            &format!("echo $$ > '{}'\nexec /bin/sleep 1000\n", pipe.display()),
        );
        let scratch = tempfile::tempdir().unwrap();
        let mut plugin = Command::new(env!("CARGO_BIN_EXE_flux-inferadb"))
            .args(["build", "--helm", &helm])
            .current_dir(repo.path())
            .env("KUSTOMIZE", test_support::program("kustomize"))
            .env("FLUX_INFERADB_CACHE", repo.cache().join("kept"))
            .env("TMPDIR", scratch.path())
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .spawn()
            .unwrap();
        // Waits until helm runs.
        let running = std::fs::read_to_string(&pipe).unwrap();
        // Those of kustomize are deleted in the background.
        let folders = || entries(scratch.path()).len();
        let deadline = Instant::now() + Duration::from_mins(1);
        while folders() > 1 && Instant::now() < deadline {
            std::thread::sleep(Duration::from_millis(10));
        }
        assert_eq!(folders(), 1);
        let kill = |arguments: &[&str]| {
            Command::new("/bin/kill")
                .args(arguments)
                .stderr(Stdio::null())
                .status()
                .unwrap()
                .success()
        };
        assert!(kill(&[&format!("-{signal}"), &plugin.id().to_string()]));
        assert_eq!(plugin.wait().unwrap().code(), Some(code), "{signal}");
        assert_eq!(folders(), 0, "{signal}");
        assert!(!kill(&["-0", running.trim()]), "{signal}: helm still runs");
    }
}

#[test]
#[ignore = "needs kustomize"]
fn stops_programs_with_endless_output() {
    let repo = repo("", MAP);
    let helm = fake_helm(&repo, "exec /usr/bin/yes\n");
    let ran = build(&repo, &helm, &[]);
    assert_eq!(ran.code, 1);
    assert!(
        ran.err.contains("was stopped: it printed more than 64 MiB"),
        "{}",
        ran.err
    );
}

#[test]
#[ignore = "needs kustomize"]
fn rejects_other_programs_and_invalid_versions() {
    let repo = repo("", MAP);
    let ran = build(&repo, "/bin/true", &[]);
    assert_eq!(ran.code, 2);
    assert_eq!(
        ran.err,
        "error: `/bin/true` is not helm: `helm version` printed ``. Set the path of helm with \
         `--helm` or HELM.\n"
    );
    let helm = fake_helm(&repo, "");
    for (option, told) in [
        ("--kube-version", "abc"),
        ("--kube-version", "1.36 --x"),
        ("--api-versions", "a b"),
    ] {
        let ran = build(&repo, &helm, &[option, told]);
        assert_eq!(ran.code, 2);
        assert!(
            ran.err.starts_with(&format!(
                "error: invalid `{option} {told}`: use the format "
            )),
            "{}",
            ran.err
        );
    }
}

#[test]
#[ignore = "needs kustomize"]
fn ignores_empty_environment_variables() {
    let repo = repo("", MAP);
    let bin = tempfile::tempdir().unwrap();
    std::os::unix::fs::symlink(
        test_support::program("kustomize"),
        bin.path().join("kustomize"),
    )
    .unwrap();
    let output = Command::new(env!("CARGO_BIN_EXE_flux-inferadb"))
        .args(["build", "--no-cache"])
        .current_dir(repo.path())
        .env("PATH", bin.path())
        .env("HELM", "")
        .env("KUSTOMIZE", "")
        .output()
        .unwrap();
    let message = String::from_utf8(output.stderr).unwrap();
    assert_eq!(output.status.code(), Some(0), "{message}");
    assert!(
        message
            .starts_with("note: one: HelmRelease team/web is not rendered: helm is not installed"),
        "{message}"
    );
}

#[test]
#[ignore = "needs kustomize, helm"]
fn diff_reports_releases_that_fail_on_both_sides() {
    let helm = helm();
    let repo = repo("", "{{ fail \"no\" }}\n");
    repo.commit();
    repo.write("charts/web/values.yaml", "k: other\n");
    let ran = repo.run(&["diff", "HEAD", "--releases", "always", "--helm", &helm]);
    assert_eq!(ran.code, 2);
    let start = "cluster one\n  ! HelmRelease team/web is not rendered in both revisions; its";
    assert!(ran.out.starts_with(start), "{ran:?}");
    assert_eq!(
        ran.err.matches("helm template failed").count(),
        1,
        "{}",
        ran.err
    );
}
