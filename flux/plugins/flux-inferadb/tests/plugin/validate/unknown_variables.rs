//! Variables from a ConfigMap that is not in Git: one cause, one message.

use crate::repo::{APPS, Ran, Repo};

const STRICT: [&str; 4] = [
    "validate",
    "--strict",
    "--skip-rule=schema-missing",
    "--skip-rule=default-deny",
];

/// Returns two clusters, each with three Kustomizations that use one variable each.
fn repo() -> Repo {
    let repo = Repo::new(&[]);
    for name in ["apps", "data", "y"] {
        let variables =
            "  postBuild: {substituteFrom: [{kind: ConfigMap, name: from-terraform}]}\n";
        let kustomization = format!(
            "{}{variables}",
            APPS.replace("apps", &format!("{name}-part"))
        );
        for cluster in ["one", "two"] {
            repo.write(&format!("clusters/{cluster}/{name}.yaml"), &kustomization);
        }
        repo.write(
            &format!("{name}-part/a.yaml"),
            &format!("apiVersion: v1\nkind: ConfigMap\nmetadata: {{name: {name}-map, namespace: default}}\ndata: {{a: '${{{name}}}', size: small}}\n"),
        );
    }
    repo.commit();
    repo
}

/// Returns the manifest that a run suggests for `--vars`.
fn suggestion(ran: &Ran) -> String {
    let lines = ran.err.lines().skip_while(|line| *line != "  ---");
    lines
        .map_while(|line| line.strip_prefix("  "))
        .map(|line| format!("{line}\n"))
        .collect()
}

#[test]
#[ignore = "needs kustomize"]
fn warns_once_and_suggests_a_file_that_works() {
    let repo = repo();
    let ran = repo.run(&["validate"]);
    assert_eq!(
        (
            ran.code,
            ran.out.as_str(),
            ran.err.matches("warning:").count()
        ),
        (0, "", 1),
        "{}",
        ran.err
    );
    let warning = "one, two: Kustomization flux-system/apps-part and 2 more are not fully \
                   rendered: ConfigMap `flux-system/from-terraform` is not in the repository";
    assert!(ran.err.contains(warning), "{}", ran.err);
    let strict = repo.run(&[&STRICT[..], &["one"]].concat());
    assert_eq!(
        (strict.code, strict.out.lines().count()),
        (1, 1),
        "{}",
        strict.out
    );

    repo.write("vars.yaml", &suggestion(&ran));
    let ran = repo.run(&[&STRICT[..], &["--vars=vars.yaml"]].concat());
    assert!(
        ran.code == 0 && !ran.err.contains("from-terraform"),
        "{}{}",
        ran.out,
        ran.err
    );
}

#[test]
#[ignore = "needs kustomize"]
fn diff_shows_other_changes() {
    let repo = repo();
    let text = std::fs::read_to_string(repo.path().join("data-part/a.yaml")).unwrap();
    repo.write("data-part/a.yaml", &text.replace("small", "large"));
    let ran = repo.run(&["diff", "HEAD"]);
    assert!(
        ran.code == 0 && ran.out.contains("+  size: large"),
        "{}{}",
        ran.out,
        ran.err
    );
    assert_eq!(
        ran.err.matches("is not in the repository").count(),
        1,
        "{}",
        ran.err
    );
}

#[test]
#[ignore = "needs kustomize"]
fn a_placeholder_in_a_path_is_no_finding() {
    let repo = repo();
    repo.write(
        "data-part/child.yaml",
        &APPS.replace("./apps", "./regions/${region}"),
    );
    let ran = repo.run(&["validate"]);
    assert!(
        ran.code == 0 && suggestion(&ran).contains("region"),
        "{}{}",
        ran.out,
        ran.err
    );
}

#[test]
#[ignore = "needs kustomize"]
fn a_similar_config_map_makes_it_a_mistake() {
    for id in [
        "flux-system/from-terrafrom",
        "default/from-terraform",
        "flux-system/from-terraform-5b2h8k7t4m",
    ] {
        let repo = repo();
        let (namespace, name) = id.split_once('/').unwrap();
        let manifest = format!(
            "apiVersion: v1\nkind: ConfigMap\nmetadata: {{name: {name}, namespace: {namespace}}}\n"
        );
        repo.write("clusters/one/similar.yaml", &manifest);
        let ran = repo.run(&["validate"]);
        assert!(
            ran.code == 1
                && ran
                    .out
                    .contains(&format!("does not exist, but `{id}` does.")),
            "{}",
            ran.out
        );
    }
}
