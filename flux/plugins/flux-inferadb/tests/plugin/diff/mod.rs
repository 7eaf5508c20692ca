//! `flux inferadb diff`, on small repositories.

#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod action;
mod changes;
mod comment;
mod deletions;
mod encrypted;
mod failures;
mod in_use;
mod inputs;
mod mutations;
mod network;
mod output;
mod pruning;
mod published;
pub(crate) mod rejections;
mod release_guide;
mod repetitions;
mod revisions;
mod selection;
mod storage;
mod sync;
mod unapplied;

use crate::repo::{Ran, Repo};

fn kustomization(name: &str, path: &str, more: &str) -> String {
    format!(
        "apiVersion: kustomize.toolkit.fluxcd.io/v1\nkind: Kustomization\nmetadata: {{name: {name}, namespace: flux-system}}\nspec:\n  path: {path}\n  prune: true\n  sourceRef: {{kind: GitRepository, name: flux-system}}\n{more}"
    )
}

fn config_map(name: &str, data: &str) -> String {
    format!(
        "apiVersion: v1\nkind: ConfigMap\nmetadata: {{name: {name}, namespace: x}}\ndata: {data}\n"
    )
}

/// The files of `flux bootstrap` for the cluster `one`.
const SYNC: (&str, &str) = (
    "clusters/one/flux-system/gotk-sync.yaml",
    "apiVersion: source.toolkit.fluxcd.io/v1
kind: GitRepository
metadata: {name: flux-system, namespace: flux-system}
spec: {url: 'https://git.example.com/fleet', ref: {branch: main}}
---
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {name: flux-system, namespace: flux-system}
spec: {path: ./clusters/one, prune: true, sourceRef: {kind: GitRepository, name: flux-system}}
",
);

const CLAIM: &str = "apiVersion: v1\nkind: PersistentVolumeClaim\n\
                     metadata: {name: d, namespace: x}\nspec: {storageClassName: slow}\n";

/// For tests whose new objects lack the fields that do not matter to them.
pub(crate) const INCOMPLETE_OBJECTS: &str = "--skip-rule=api-server,schema";

/// Creates and commits a cluster with the Kustomization `apps`, which has `more` in its spec.
fn fleet(more: &str, files: &[(&str, &str)]) -> Repo {
    let apps = kustomization("apps", "./apps", more);
    let repo = Repo::new(&[&[SYNC, ("clusters/one/apps.yaml", &apps)], files].concat());
    repo.commit();
    repo
}

/// Replaces text in a file, compares with `HEAD`, and restores the file.
fn diff_with(repo: &Repo, (path, from, to): (&str, &str, &str), options: &[&str]) -> Ran {
    let text = std::fs::read_to_string(repo.path().join(path)).unwrap();
    assert!(text.contains(from), "no `{from}` in {path}");
    repo.write(path, &text.replace(from, to));
    let ran = repo.run(&[&["diff", "HEAD"], options].concat());
    repo.write(path, &text);
    ran
}

#[track_caller]
fn assert_reports(ran: &Ran, code: i32, parts: &[&str]) {
    assert!(
        ran.code == code && parts.iter().all(|part| ran.out.contains(part)),
        "{parts:#?}\n{}\n{}{}",
        ran.code,
        ran.out,
        ran.err
    );
}

/// Creates and commits a repository with two Kustomizations.
fn repo() -> Repo {
    let repo = Repo::new(&[
        (
            "clusters/one/all.yaml",
            &format!(
                "{}---\n{}",
                kustomization("apps", "./apps", ""),
                kustomization("data", "./data", "")
            ),
        ),
        ("apps/a.yaml", &config_map("a", "{x: y}")),
        (
            "data/d.yaml",
            "apiVersion: v1\nkind: PersistentVolumeClaim\nmetadata: {name: d, namespace: x}\n",
        ),
        ("data/c.yaml", &config_map("c", "{x: y}")),
    ]);
    repo.commit();
    repo
}
