//! A guess gives one warning that names it, and advice that removes the warning.

use super::manifests::{
    CLUSTER, SYNC, app, assert_lines, config_map, fleet, git, kustomization, report,
};
use crate::repo::Repo;

const SETTINGS: &str = ".flux-inferadb.yaml";

/// Expects an exit code, and that each warning has its text.
#[track_caller]
fn validates(repo: &Repo, options: &[&str], code: i32, warnings: &[&str]) {
    let ran = repo.run(&[&["validate"], options].concat());
    assert_eq!(ran.code, code, "{ran:?}");
    let lines = ran.err.lines().filter(|line| line.starts_with("warning"));
    assert_lines(&lines.map(str::to_owned).collect::<Vec<_>>(), warnings);
}

#[test]
#[ignore = "needs kustomize"]
fn recognizes_its_own_source_by_the_url() {
    let using = |name: &str| kustomization(name, name, "GitRepository/fleet", "");
    let repo = fleet(&(using("app") + &using("jobs")));
    repo.remove(SYNC);
    repo.write("jobs/a.yaml", &config_map("b", "size: small"));
    repo.write(
        "setup/source.yaml",
        &git("fleet", "fleet", "ref: {branch: main}"),
    );
    repo.write("clusters/talos/patch.yaml", "machine: {}\n");
    repo.commit();
    repo.git(&["remote", "add", "origin", "git@git.example.com:other.git"]);
    validates(&repo, &[], 1, &[]);
    repo.git(&[
        "remote",
        "set-url",
        "origin",
        "git@git.example.com:fleet.git",
    ]);
    validates(
        &repo,
        &[],
        0,
        &["`setup/source.yaml` defines it with the URL of this repository"],
    );
    repo.write("jobs/a.yaml", &config_map("b", "size: large"));
    let ran = repo.run(&["diff", "HEAD"]);
    assert!(
        ran.code == 0 && ran.out.contains("+  size: large"),
        "{ran:?}"
    );
    repo.write(SETTINGS, "sources: {GitRepository/flux-system/fleet: .}");
    validates(&repo, &[], 0, &[]);
}

#[test]
#[ignore = "needs kustomize"]
fn variables_can_come_from_a_webhook() {
    let jobs = kustomization("jobs", "./jobs", "GitRepository/flux-system", "");
    let repo = fleet(&(app("postBuild: {substitute: {APP: shop}}") + &jobs));
    repo.write("app/a.yaml", &config_map("a", "host: '${APP}.${DOMAIN}'"));
    repo.write("jobs/a.yaml", &config_map("b", "script: 'echo ${LIST[@]}'"));
    repo.write(SETTINGS, "flux: '2.9'");
    validates(
        &repo,
        &["--set=DOMIAN=a"],
        1,
        &["`--set DOMIAN` has no effect"],
    );
    validates(&repo, &["--set=DOMAIN=a"], 1, &["a webhook is assumed"]);
    assert_lines(
        &report(&repo, &["--set=DOMAIN=a"]).findings,
        &["jobs/a.yaml"],
    );
    repo.write(SETTINGS, "substitute: {DOMAIN: a, APP: other}");
    validates(&repo, &[], 1, &[]);
    assert_lines(&report(&repo, &[]).findings, &["jobs/a.yaml"]);
    assert!(repo.run(&["build"]).out.contains("host: shop.a\n"));
}

#[test]
#[ignore = "needs kustomize"]
fn names_the_version_of_flux_that_it_assumes() {
    let repo = fleet(&app("postBuild: {substitute: {APP: shop}}"));
    validates(&repo, &[], 0, &[]);
    repo.write("app/a.yaml", &config_map("a", "board: 'x${datasource}'"));
    validates(&repo, &[], 1, &["Flux 2.10 is assumed"]);
    let install = "resources: ['github.com/fluxcd/flux2/manifests/install?ref=v2.8.7']";
    repo.write("setup/kustomization.yaml", install);
    validates(
        &repo,
        &[],
        0,
        &["Flux 2.8 is assumed instead of 2.10, because `setup/kustomization.yaml`"],
    );
    repo.remove("setup/kustomization.yaml");
    repo.write("other/gotk-components.yaml", "# Flux Version: v2.8.8\n");
    validates(&repo, &[], 0, &["because `other/gotk-components.yaml`"]);
    for (setting, code) in [("'2.9'", 1), ("{default: '2.9', a: v2.7.1}", 0), ("2.8", 2)] {
        repo.write(SETTINGS, &format!("flux: {setting}"));
        validates(&repo, &[], code, &[]);
    }
}

#[test]
#[ignore = "needs kustomize"]
fn uses_the_keys_of_a_secret_whose_name_is_encrypted() {
    let secret = "apiVersion: <a>\nkind: <b>\nmetadata:\n  name: <c>\n  namespace: <d>\n\
                  stringData:\n  DOMAIN: <e>\nsops:\n  mac: <f>\n"
        .replace('<', "ENC[AES256_GCM,data:")
        .replace('>', ",iv:aXY=,tag:dGFn,type:str]");
    let repo = fleet(&app(
        "postBuild: {substituteFrom: [{kind: Secret, name: vars}]}",
    ));
    let root = kustomization(
        "flux-system",
        "./clusters/a",
        "GitRepository/flux-system",
        "decryption: {provider: sops}",
    );
    repo.write(SYNC, &(git("flux-system", "fleet", "") + &root));
    repo.write("clusters/a/vars.sops.yaml", &secret);
    repo.write(SETTINGS, "flux: '2.9'");
    repo.write("app/a.yaml", &config_map("a", "url: '${DOMAIN}'"));
    let encrypted_name = "`metadata` in plain text";
    validates(
        &repo,
        &[],
        0,
        &[
            "`flux-system/vars` is assumed to be `clusters/a/vars.sops.yaml`",
            encrypted_name,
        ],
    );
    repo.write("app/a.yaml", &config_map("a", "url: '${TOKEN}@${DOMAIN}'"));
    validates(
        &repo,
        &[],
        1,
        &["Not among its keys: `TOKEN`.", encrypted_name],
    );
    // Nothing suggests that it is this Secret.
    repo.write("app/a.yaml", &config_map("a", "url: '${TOKEN}'"));
    validates(&repo, &[], 0, &[encrypted_name]);
}

#[test]
#[ignore = "needs kustomize"]
fn a_remote_file_of_the_root_is_no_finding() {
    let repo = fleet("");
    repo.remove(CLUSTER);
    let file = "resources: [flux-system/gotk-sync.yaml, 'https://example.com/a.yaml']\n\
                patches: [{patch: '{apiVersion: v1, kind: Service, metadata: {name: a}}'}]\n";
    repo.write("clusters/a/kustomization.yaml", file);
    validates(&repo, &[], 0, &["is remote. Pass `--download`"]);
}
