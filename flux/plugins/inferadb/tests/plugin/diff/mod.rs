//! `flux inferadb diff`, on small repositories.

mod changes;
mod network;
mod output;
mod pruning;
mod release_guide;

use crate::repo::Repo;

fn kustomization(name: &str, path: &str, more: &str) -> String {
    format!(
        "apiVersion: kustomize.toolkit.fluxcd.io/v1\nkind: Kustomization\nmetadata: {{name: {name}, namespace: flux-system}}\nspec:\n  path: {path}\n  prune: true\n  sourceRef: {{kind: GitRepository, name: flux-system}}\n{more}"
    )
}

fn config_map(name: &str, data: &str) -> String {
    format!("apiVersion: v1\nkind: ConfigMap\nmetadata: {{name: {name}, namespace: x}}\ndata: {data}\n")
}

/// Creates and commits a repository with two Kustomizations.
fn repo() -> Repo {
    let repo = Repo::new(&[
        (
            "clusters/one/all.yaml",
            &format!("{}---\n{}", kustomization("apps", "./apps", ""), kustomization("data", "./data", "")),
        ),
        ("apps/a.yaml", &config_map("a", "{x: y}")),
        ("data/d.yaml", "apiVersion: v1\nkind: PersistentVolumeClaim\nmetadata: {name: d, namespace: x}\n"),
        ("data/c.yaml", &config_map("c", "{x: y}")),
    ]);
    repo.commit();
    repo
}
