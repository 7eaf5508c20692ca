//! What repeats, or has nothing to do with the change, takes one line.

use super::{assert_reports, config_map, diff_with, fleet, kustomization};

#[test]
#[ignore = "needs kustomize"]
fn a_repeated_substitution_takes_one_line() {
    let alert = |index: usize| {
        let size = if index == 0 { "${SIZE}" } else { "small" };
        let data = format!(
            "{{a: '{size}', b: b, c: c, d: d, e: e, f: f, g: g, h: h, url: '${{DOCS}}/{index}.md'}}"
        );
        config_map(&format!("alert-{index}"), &data)
    };
    let alerts = (0..6).map(alert).collect::<Vec<_>>().join("---\n");
    let variables =
        "  postBuild: {substitute: {SIZE: small, DOCS: 'https://example.com/v1.0/docs'}}\n";
    let repo = fleet(variables, &[("apps/alerts.yaml", &alerts)]);
    let changed = variables.replace("small", "large").replace("v1.0", "v1.1");
    repo.write(
        "clusters/one/apps.yaml",
        &kustomization("apps", "./apps", &changed),
    );
    for (output, line) in [
        (
            "terminal",
            "~ changed in 6 lines: url: v1.0 → v1.1 (ConfigMap x/alert-0, ",
        ),
        (
            "markdown",
            "- changed in 6 lines: `url`: `v1.0` → `v1.1` (`ConfigMap x/alert-0`, ",
        ),
    ] {
        let ran = repo.run(&["diff", "HEAD", "--output", output]);
        assert_reports(&ran, 0, &[line, "+  a: large"]);
        assert!(
            !ran.out.contains(".md") && ran.out.matches("alert-5").count() == 1,
            "{}",
            ran.out
        );
    }
    assert_reports(
        &repo.run(&["diff", "HEAD", "--output=json"]),
        0,
        &["v1.1/docs/5.md"],
    );
}

#[test]
#[ignore = "needs kustomize"]
fn notes_about_unchanged_parts_are_counted() {
    let remote = |name: &str| format!("resources: [https://example.com/{name}.yaml, a.yaml]\n");
    let others = ["b", "c"]
        .map(|name| kustomization(name, name, ""))
        .join("---\n");
    let repo = fleet("", &[("clusters/one/others.yaml", &others)]);
    for name in ["apps", "b", "c"] {
        repo.write(&format!("{name}/kustomization.yaml"), &remote(name));
        repo.write(
            &format!("{name}/a.yaml"),
            &config_map(name, "{size: small}"),
        );
    }
    repo.commit();
    let ran = diff_with(&repo, ("apps/a.yaml", "small", "large"), &[]);
    let notes: Vec<&str> = ran.err.lines().collect();
    assert!(
        matches!(notes[..], [own, others] if own.contains("apps.yaml") && others.contains("2 parts")),
        "{ran:?}"
    );
}
