//! Shell completion, in the protocol of the Flux CLI.

use crate::repo::Repo;

const CONFIG_MAP: &str = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\n";

fn repo() -> Repo {
    let repo = Repo::new(&[
        ("clusters/prod-nyc1/a.yaml", CONFIG_MAP),
        ("clusters/prod-sfo1/a.yaml", CONFIG_MAP),
        ("clusters/dev/a.yaml", CONFIG_MAP),
        ("environments/dev.yaml", ""),
        ("environments/staging.yaml", ""),
        ("environments/staging.roles.yaml", ""),
    ]);
    repo.commit();
    repo.git(&["tag", "v1"]);
    repo
}

#[test]
#[ignore = "needs kustomize"]
fn completes_commands_options_and_values() {
    let repo = repo();
    for (words, expected) in [
        (&["bu"][..], "build\n:4\n"),
        (&["build", ""], "dev\nprod-nyc1\nprod-sfo1\n:4\n"),
        (&["build", "prod"], "prod-nyc1\nprod-sfo1\n:4\n"),
        (&["build", "dev", "d"], ":4\n"),
        (&["graph", "--output", ""], "text\nmermaid\ndot\nsvg\n:4\n"),
        (&["graph", "-o", "s"], "svg\n:4\n"),
        (&["graph", "--output=m"], "--output=mermaid\n:4\n"),
        (&["diff", "--cluster", "d"], "dev\n:4\n"),
        (&["diff", ""], "main\nv1\n:4\n"),
        (&["build", "--no-c"], "--no-cache\n:4\n"),
        (&["build", "--repo", ""], ":16\n"),
        (&["build", "--vars", ""], ":0\n"),
        (&["build", "--releases", ""], "never\nauto\nalways\n:4\n"),
        (&["diff", "--kube-version", ""], ":4\n"),
        (&["build", "--clusters", "clusters", "de"], "dev\n:4\n"),
        (&["init", "qa", "--region", ""], ":4\n"),
        (
            &["init", "qa", "--cloud", "d"],
            "digitalocean\ndocker\n:4\n",
        ),
        (&["init", ""], "dev\nstaging\n:4\n"),
        (&["create", "app", "shop", "--env=s"], "--env=staging\n:4\n"),
        (&["status", ""], "dev\nstaging\n:4\n"),
        (&["smoke", "d"], "dev\n:4\n"),
        (&["secrets", "r"], "rotate\n:4\n"),
        (&["secrets", "rotate", "s"], "staging\n:4\n"),
        (&["nonsense", ""], ":4\n"),
        (&[], ":4\n"),
    ] {
        let ran = repo.run(&[&["__completeNoDesc"], words].concat());
        assert_eq!((ran.code, ran.out.as_str()), (0, expected), "{words:?}");
    }
}

#[test]
#[ignore = "needs kustomize"]
fn describes_candidates() {
    let ran = repo().run(&["__complete", "build", "dev"]);
    assert_eq!(ran.out, "dev\tclusters/dev\n:4\n");
}

#[test]
#[ignore = "needs kustomize"]
fn succeeds_without_candidates() {
    let ran = Repo::new(&[]).run(&["__complete", "build", ""]);
    assert_eq!(
        (ran.code, ran.out.as_str(), ran.err.as_str()),
        (0, ":4\n", "")
    );
}
