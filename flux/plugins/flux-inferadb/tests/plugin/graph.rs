//! `flux inferadb graph`.

use crate::repo::Repo;

fn kustomization(name: &str, path: &str, depends_on: &str) -> String {
    format!(
        "apiVersion: kustomize.toolkit.fluxcd.io/v1\nkind: Kustomization\nmetadata: {{name: {name}, namespace: flux-system}}\nspec:\n  path: {path}\n  dependsOn: [{depends_on}]\n  sourceRef: {{kind: GitRepository, name: flux-system}}\n"
    )
}

const RELEASES: &str = "apiVersion: helm.toolkit.fluxcd.io/v2\nkind: HelmRelease\n\
                        metadata: {name: a, namespace: x}\n\
                        spec: {chart: {spec: {chart: alpha, version: 1.2.3}}}\n---\n\
                        apiVersion: helm.toolkit.fluxcd.io/v2\nkind: HelmRelease\n\
                        metadata: {name: b, namespace: x}\n\
                        spec: {suspend: true, dependsOn: [{name: a}]}\n";

fn repo() -> Repo {
    Repo::new(&[
        (
            "clusters/one/all.yaml",
            &format!(
                "{}---\n{}",
                kustomization("apps", "./apps", "{name: infra}"),
                kustomization("infra", "./infra", "")
            ),
        ),
        ("infra/releases.yaml", RELEASES),
        (
            "apps/a.yaml",
            "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\n",
        ),
    ])
}

#[test]
#[ignore = "needs kustomize"]
fn draws_a_tree_in_the_order_of_dependencies() {
    let ran = repo().run(&["graph"]);
    assert_eq!(
        ran.out,
        "one
Kustomization flux-system/flux-system (./clusters/one, 2 objects)
├─ Kustomization flux-system/infra (./infra, 2 objects)
│  ├─ HelmRelease x/a (alpha 1.2.3)
│  └─ HelmRelease x/b [suspended], depends on x/a
└─ Kustomization flux-system/apps (./apps, 1 object), depends on flux-system/infra
"
    );
    assert_eq!((ran.code, ran.err.as_str()), (0, ""));
}

#[test]
#[ignore = "needs kustomize"]
fn draws_nodes_and_edges_in_mermaid() {
    let ran = repo().run(&["graph", "--output", "mermaid"]);
    assert_eq!(
        ran.out,
        "flowchart LR
  subgraph c0[\"one\"]
    c0n0[\"flux-system/flux-system\"]
    c0n1[\"flux-system/infra\"]
    c0n2([\"x/a\"])
    c0n3([\"x/b\"]):::suspended
    c0n4[\"flux-system/apps\"]
  end
  c0n0 -.-> c0n1
  c0n1 -.-> c0n2
  c0n1 -.-> c0n3
  c0n2 --> c0n3
  c0n0 -.-> c0n4
  c0n1 --> c0n4
  classDef failed stroke:#c00,stroke-width:2px
  classDef suspended stroke-dasharray:4
"
    );
}

#[test]
#[ignore = "needs kustomize"]
fn draws_nodes_and_edges_in_dot() {
    let ran = repo().run(&["graph", "--output", "dot"]);
    assert!(
        ran.out.starts_with("digraph fleet {\n") && ran.out.ends_with("}\n"),
        "{}",
        ran.out
    );
    assert!(
        ran.out.contains(
            "\"one Kustomization flux-system/infra\" -> \"one Kustomization flux-system/apps\";\n"
        ),
        "{}",
        ran.out
    );
    assert!(
        ran.out
            .contains("\"one HelmRelease x/b\" [label=\"x/b\", shape=ellipse, style=dashed];\n"),
        "{}",
        ran.out
    );
}

#[test]
#[ignore = "needs kustomize"]
fn draws_nodes_to_the_right_of_their_dependencies_in_svg() {
    let repo = repo();
    let ran = repo.run(&["graph", "--output", "svg", "one"]);
    let x = |name: &str| -> usize {
        let line = ran
            .out
            .lines()
            .find(|line| line.contains(&format!(">{name}</text>")) && line.contains("<text x="))
            .unwrap();
        line.split('"').nth(1).unwrap().parse().unwrap()
    };
    assert!(x("flux-system/flux-system") < x("flux-system/infra"));
    assert!(x("flux-system/infra") < x("flux-system/apps"));
    assert!(x("x/a") < x("x/b"));
    repo.write(
        "clusters/two/a.yaml",
        "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\n",
    );
    let ran = repo.run(&["graph", "--output", "svg"]);
    assert_eq!(
        (ran.code, ran.err.trim()),
        (
            2,
            "error: `--output svg` supports one cluster only. Choose one of one, two."
        )
    );
}

#[test]
#[ignore = "needs kustomize"]
fn reports_missing_dependencies_and_cycles() {
    let repo = repo();
    repo.write(
        "clusters/one/all.yaml",
        &[
            kustomization("a", "./apps", "{name: b}"),
            kustomization("b", "./apps", "{name: c}"),
            kustomization("c", "./apps", "{name: a}"),
            kustomization("d", "./apps", "{name: nope}"),
        ]
        .join("---\n"),
    );
    let ran = repo.run(&["graph"]);
    assert_eq!(ran.code, 1);
    assert_eq!(
        ran.err,
        "error: one: Kustomization flux-system/d depends on Kustomization flux-system/nope, which does not exist. Correct `dependsOn`.
error: one: dependency cycle: Kustomization flux-system/a -> Kustomization flux-system/b -> Kustomization flux-system/c -> Kustomization flux-system/a. Remove one `dependsOn`.
"
    );
}

#[test]
#[ignore = "needs kustomize"]
fn reports_failed_kustomizations() {
    let repo = repo();
    repo.write("apps/a.yaml", "no: object\n");
    let ran = repo.run(&["graph"]);
    assert_eq!(ran.code, 1);
    assert!(
        ran.out
            .contains("Kustomization flux-system/apps (./apps) [failed], depends on"),
        "{}",
        ran.out
    );
    assert!(
        ran.err.contains(
            "error: one: Kustomization flux-system/apps (clusters/one/all.yaml:1): kustomize \
             build failed: "
        ),
        "{}",
        ran.err
    );
}
