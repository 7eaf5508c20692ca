//! Which folders are clusters.

use super::{config_map, flux, gotk_sync};
use crate::repo::{Ran, Repo};

/// Returns the clusters that `doctor` lists, each with the location or problem.
fn clusters(repo: &Repo, arguments: &[&str]) -> Vec<String> {
    let ran = repo.run(&[&["doctor"], arguments].concat());
    ran.out
        .lines()
        .filter_map(|line| line.split_once("  cluster "))
        .map(|(_, cluster)| cluster.to_owned())
        .collect()
}

#[test]
#[ignore = "needs kustomize"]
fn finds_clusters_in_any_layout() {
    let apps = flux("apps", "./apps", "");
    let data = config_map("a", "{x: y}");
    let sync = |path: &str| {
        (
            format!("{path}/flux-system/gotk-sync.yaml"),
            gotk_sync(&format!("./{path}")),
        )
    };
    let file = |path: &str, content: &str| (path.to_owned(), content.to_owned());
    let cases = [
        (
            vec![
                sync("clusters/dev/00"),
                sync("clusters/dev/01"),
                sync("clusters/prod/00"),
            ],
            &["dev/00", "dev/01", "prod/00"] as &[&str],
        ),
        (
            vec![sync("clusters/dev"), sync("fleet/prod")],
            &["dev", "prod"],
        ),
        (
            vec![sync("kubernetes/main/flux"), sync("kubernetes/test/flux")],
            &["main", "test"],
        ),
        // Not synced yet.
        (
            vec![
                file("clusters/dev/apps.yaml", &apps),
                file("clusters/prod/apps.yaml", &apps),
            ],
            &["dev", "prod"],
        ),
        (
            vec![
                file("clusters/dev/eu/apps.yaml", &apps),
                file("clusters/dev/us/apps.yaml", &apps),
            ],
            &["eu", "us"],
        ),
        (
            vec![
                file("fleet/dev/apps.yaml", &apps),
                file("fleet/prod/apps.yaml", &apps),
            ],
            &["dev", "prod"],
        ),
        (
            vec![file("kubernetes/cluster/apps.yaml", &apps)],
            &["cluster"],
        ),
        (vec![file("kubernetes/cluster/a.yaml", &data)], &["cluster"]),
        // A new cluster beside one that is synced.
        (
            vec![sync("clusters/dev"), file("clusters/prod/apps.yaml", &apps)],
            &["dev", "prod"],
        ),
        // Not a cluster, but a part of others.
        (
            vec![
                sync("clusters/dev"),
                file(
                    "clusters/dev/kustomization.yaml",
                    "resources: [flux-system, ../base]\n",
                ),
                file("clusters/base/apps.yaml", &apps),
            ],
            &["dev"],
        ),
        // Only the controllers of Flux.
        (
            vec![
                sync("clusters/dev"),
                file(
                    "clusters/base/flux-system/gotk-components.yaml",
                    "# Flux Version: v2.9.0\n",
                ),
            ],
            &["dev"],
        ),
        // The files of `flux bootstrap` are empty until it runs. The other folders are applied
        // through the hub.
        (
            vec![
                file(
                    "hub/flux-system/gotk-sync.yaml",
                    "# Written by flux bootstrap\n",
                ),
                file(
                    "hub/prod.yaml",
                    &flux(
                        "prod",
                        "./clusters/prod/apps",
                        "  kubeConfig: {secretRef: {name: prod}}\n",
                    ),
                ),
                file("clusters/prod/apps/a.yaml", &data),
            ],
            &["hub"],
        ),
        // The whole repository.
        (
            vec![
                file("flux-system/gotk-sync.yaml", &gotk_sync("./")),
                file("apps/a.yaml", &data),
            ],
            &["cluster"],
        ),
        // Each Kustomization is beside the folder that it syncs.
        (
            vec![
                file(
                    "clusters/dev.yaml",
                    &gotk_sync("./clusters/dev").replace("name: flux-system", "name: dev"),
                ),
                file("clusters/dev/a.yaml", &data),
                file(
                    "clusters/prod.yaml",
                    &gotk_sync("./clusters/prod").replace("name: flux-system", "name: prod"),
                ),
                file("clusters/prod/a.yaml", &data),
            ],
            &["dev", "prod"],
        ),
        // A folder that belongs to no cluster, but is synced by two.
        (
            vec![
                file(
                    "clusters/dev/flux-system/gotk-sync.yaml",
                    &gotk_sync("./shared"),
                ),
                file(
                    "clusters/prod/flux-system/gotk-sync.yaml",
                    &gotk_sync("./shared"),
                ),
                file("shared/a.yaml", &data),
            ],
            &["dev", "prod"],
        ),
    ];
    for (files, names) in cases {
        let files: Vec<(&str, &str)> = files
            .iter()
            .map(|(path, content)| (path.as_str(), content.as_str()))
            .collect();
        let repo = Repo::new(&files);
        repo.commit();
        let listed = clusters(&repo, &[]);
        let listed: Vec<&str> = listed
            .iter()
            .filter_map(|line| line.split(' ').next())
            .collect();
        assert_eq!(listed, names, "{files:#?}");
    }
}

#[test]
#[ignore = "needs kustomize"]
fn a_copied_cluster_must_sync_its_own_folder() {
    let repo = Repo::new(&[
        (
            "clusters/dev/flux-system/gotk-sync.yaml",
            &gotk_sync("./clusters/dev"),
        ),
        (
            "clusters/prod/flux-system/gotk-sync.yaml",
            &gotk_sync("./clusters/dev"),
        ),
        (
            "kubernetes/instance.yaml",
            "instance: {sync: {url: \"https://git.example.com/fleet\", path: kubernetes/clustr}}\n",
        ),
    ]);
    let ran = repo.run(&["build"]);
    let wrong = "clusters/prod/flux-system/gotk-sync.yaml:12: the cluster syncs `./clusters/dev` \
                 instead of its own folder. Set the path to `clusters/prod`.";
    assert!(ran.code == 1 && ran.err.contains(wrong), "{}", ran.err);
    assert!(
        ran.err.contains(
            "kubernetes/instance.yaml:1: the cluster syncs `kubernetes/clustr`, which does not \
             exist"
        ),
        "{}",
        ran.err
    );
    assert!(
        ran.out
            .contains("# dev: Kustomization flux-system/flux-system"),
        "{}",
        ran.out
    );
}

#[test]
#[ignore = "needs kustomize"]
fn clusters_can_be_a_folder_of_clusters_or_of_one() {
    let data = config_map("d", "{x: y}");
    let repo = Repo::new(&[
        ("kubernetes/cluster/c.yaml", &data),
        ("environments/dev/c.yaml", &data),
        ("environments/prod/c.yaml", &data),
    ]);
    repo.commit();
    for (arguments, names) in [
        (
            &["--clusters", "kubernetes/cluster"] as &[&str],
            &["cluster"] as &[&str],
        ),
        (&["--clusters", "./kubernetes/"], &["cluster"]),
        (&["--clusters", "environments"], &["dev", "prod"]),
        (&["--clusters", "environments/dev"], &["dev"]),
        (
            &[
                "--clusters",
                "environments/dev",
                "--clusters",
                "kubernetes/cluster",
            ],
            &["dev", "cluster"],
        ),
    ] {
        let listed = clusters(&repo, arguments);
        let listed: Vec<&str> = listed
            .iter()
            .filter_map(|line| line.split(' ').next())
            .collect();
        assert_eq!(listed, names, "{arguments:?}");
    }
    let chosen = ["--clusters", "kubernetes/cluster"];
    let built = repo.run(&[&["build"], &chosen as &[&str]].concat());
    assert!(
        built.code == 0 && built.out.contains("name: d"),
        "{}{}",
        built.err,
        built.out
    );
    repo.write("kubernetes/cluster/c.yaml", &data.replace("x: y", "x: z"));
    let changed = repo.run(&[&["diff", "HEAD"], &chosen as &[&str]].concat());
    assert!(
        changed.out.contains("ConfigMap default/d"),
        "{}{}",
        changed.err,
        changed.out
    );
}

#[test]
#[ignore = "needs kustomize"]
fn an_empty_result_is_an_error() {
    let fails = |ran: Ran, expected: &str| {
        assert!(
            ran.code != 0 && ran.err.contains(expected),
            "{}: {}{}",
            ran.code,
            ran.err,
            ran.out
        );
    };
    let repo = Repo::new(&[("README.md", "")]);
    repo.commit();
    for command in [
        &["build"] as &[&str],
        &["validate"],
        &["graph"],
        &["diff", "HEAD"],
    ] {
        fails(
            repo.run(command),
            "no clusters found: the repository contains no FluxInstance and no Flux Kustomization",
        );
        fails(
            repo.run(&[command, &["--clusters", "nowhere"]].concat()),
            "folder `nowhere` does not exist",
        );
    }
    // Nothing tells whether these belong to one cluster.
    let repo = Repo::new(&[
        ("a/b/ks.yaml", &flux("b", "./x", "")),
        ("c/d/ks.yaml", &flux("d", "./x", "")),
    ]);
    repo.commit();
    fails(
        repo.run(&["build"]),
        "Flux Kustomizations are in `a/b`, `c/d`. Set `--clusters` to a cluster's folder",
    );
    let repo = Repo::new(&[(
        "clusters/a/flux-system/gotk-sync.yaml",
        "# Written by flux bootstrap\n",
    )]);
    repo.commit();
    fails(
        repo.run(&["build"]),
        "a: Flux would apply nothing, as `clusters/a` contains no objects",
    );
    fails(repo.run(&["diff", "HEAD"]), "nothing to compare");
    assert_eq!(repo.run(&["validate"]).code, 1);
}

#[test]
#[ignore = "needs kustomize"]
fn diff_compares_with_a_revision_that_has_no_clusters() {
    let repo = Repo::new(&[("README.md", "a")]);
    repo.commit();
    repo.write("clusters/a/c.yaml", &config_map("c", "{x: y}"));
    repo.commit();
    let ran = repo.run(&["diff", "HEAD~1"]);
    assert!(
        ran.code == 0 && ran.out.contains("created"),
        "{}{}",
        ran.err,
        ran.out
    );
    // A second cluster changes the name of the first, but not what it is compared with.
    repo.write(
        "kubernetes/main/flux/flux-system/gotk-sync.yaml",
        &gotk_sync("./kubernetes/main/flux"),
    );
    repo.remove("clusters/a/c.yaml");
    repo.commit();
    repo.write(
        "kubernetes/test/flux/flux-system/gotk-sync.yaml",
        &gotk_sync("./kubernetes/test/flux"),
    );
    let ran = repo.run(&["diff", "HEAD"]);
    assert!(
        ran.out.contains("cluster test") && !ran.out.contains("cluster main"),
        "{}{}",
        ran.err,
        ran.out
    );
}
