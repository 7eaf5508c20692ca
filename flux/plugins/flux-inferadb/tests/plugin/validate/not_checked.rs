//! What a rule cannot see is a warning or is listed, and never turns other checks off.

use super::manifests::{
    CLUSTER, STRICT, SYNC, app, assert_any, assert_lines, config_map, fleet, git, kustomization,
    manifest, report, sync,
};

fn foreign(more: &str) -> String {
    git("crds", "other", "") + &kustomization("crds", "./crds", "GitRepository/crds", more)
}

#[test]
#[ignore = "needs kustomize"]
fn a_foreign_source_makes_a_missing_dependency_a_warning() {
    let repo = fleet(&(app("dependsOn: [{name: crsd}]") + &foreign("")));
    let message = "depends on Kustomization flux-system/crsd, which does not exist. Correct \
                   `dependsOn`. It may come from Kustomization flux-system/crds, which is not \
                   fully rendered.";
    let ran = repo.run(&["validate"]);
    let warning = format!(
        "warning: {CLUSTER}:5: depends-on: Kustomization \
         flux-system/app: {message} [a]\n"
    );
    assert!(
        ran.code == 0 && ran.err.contains(&warning) && ran.err.contains("0 waived, 1 warning\n"),
        "{ran:?}"
    );
    assert!(
        repo.run(&["validate", "-o", "github"])
            .out
            .starts_with(&format!(
                "::warning file={CLUSTER},line=5,title=depends-on::"
            ))
    );
    assert!(
        repo.run(&["validate", "-o", "sarif"])
            .out
            .contains("\"level\": \"warning\"")
    );
    assert!(repo.run(&["graph"]).err.contains(
        "warning: a: Kustomization flux-system/app depends on Kustomization flux-system/crsd"
    ));
    // It cannot wait for what it would create itself.
    repo.write(CLUSTER, &foreign("dependsOn: [{name: nothing}]"));
    assert_lines(
        &report(&repo, &[]).findings,
        &["depends-on: depends on Kustomization flux-system/nothing"],
    );
}

#[test]
#[ignore = "needs kustomize"]
fn whatever_is_not_rendered_hides_no_finding() {
    let pod = manifest(
        "v1",
        "Pod",
        "p",
        "priorityClassName: none, containers: [{name: a, image: \"a:1\", envFrom: [{secretRef: \
         {name: s}}]}]",
    );
    let mistakes = [
        app(
            "dependsOn: [{name: none}], postBuild: {substituteFrom: [{kind: ConfigMap, name: \
             settings}]}",
        ),
        config_map("settings", "UNUSED: a"),
        config_map("lost", "").replace("namespace: flux-system", "namespace: none"),
        pod,
        "---\napiVersion: v1\nkind: Namespace\n\
         metadata: {name: open, annotations: {waive.inferadb.com/image: why}}\n"
            .to_owned(),
    ]
    .concat();
    let repo = fleet(&mistakes);
    let options = ["--strict", "--skip-rule=schema-missing,offline,build"];
    let all = report(&repo, &options).findings;
    assert_eq!(all.len(), 7, "{all:#?}");
    repo.write(
        "remote/kustomization.yaml",
        "resources: [a.yaml, \"https://example.com/b.yaml\"]\n",
    );
    repo.write("remote/a.yaml", &config_map("remote", ""));
    let local = |path: &str| kustomization("other", path, "GitRepository/flux-system", "");
    for unknown in [foreign(""), local("./remote"), local("./missing")] {
        repo.write(CLUSTER, &format!("{mistakes}{unknown}"));
        let report = report(&repo, &options);
        for finding in &all {
            assert_any(&[&report.findings[..], &report.warnings].concat(), finding);
        }
        assert_lines(&report.findings, &["variable-unused"]);
    }
}

#[test]
#[ignore = "needs kustomize"]
fn lists_each_object_that_was_not_checked() {
    let release = "interval: 1h, chart: {spec: {chart: web, version: 1.0.0, sourceRef: {kind: \
                   HelmRepository, name: charts}}}";
    let repo = fleet(
        &[
            app("kubeConfig: {secretRef: {name: other}}"),
            kustomization("late", "./late", "GitRepository/flux-system", "")
                .replace("1h", "\"${INTERVAL}\""),
            foreign(""),
            manifest(
                "source.toolkit.fluxcd.io/v1",
                "HelmRepository",
                "charts",
                "url: \"https://example.com\"",
            ),
            manifest("helm.toolkit.fluxcd.io/v2", "HelmRelease", "web", release),
        ]
        .concat(),
    );
    repo.write(
        "app/b.yaml",
        &kustomization("theirs", "./theirs", "GitRepository/flux-system", ""),
    );
    repo.write("late/a.yaml", &config_map("late", ""));
    let listed = report(&repo, &[]).not_checked;
    for expected in [
        "schema: ConfigMap flux-system/a: there are no schemas",
        "schema: Kustomization flux-system/late: only the cluster \
         knows `spec.interval`",
        "build: Kustomization flux-system/crds: it is not rendered: \
         its source",
        "build: Kustomization flux-system/theirs: it is for another \
         cluster",
        "build: HelmRelease flux-system/web: its chart is not rendered",
        "chart-schema: HelmRelease flux-system/web: its chart web 1.0.0 \
         is not available",
    ] {
        assert_any(&listed, expected);
    }
    let ran = repo.run(&["validate", "--not-checked"]);
    assert_eq!(
        ran.out,
        listed
            .iter()
            .map(|line| ["not checked: ", line, " [a]\n"].concat())
            .collect::<String>()
    );
    assert!(
        ran.err
            .ends_with("\n  6 objects not fully checked, see `--not-checked`\n"),
        "{}",
        ran.err
    );
    repo.remove(SYNC);
    repo.write("terraform/sync.yaml", &sync(""));
    assert_any(
        &report(&repo, &[]).not_checked,
        "Flux does not apply `terraform/sync.yaml`",
    );
}

#[test]
#[ignore = "needs kustomize"]
fn names_kustomizations_that_no_cluster_includes() {
    let repo = fleet(&config_map("own", ""));
    let expected = ["by-hand/app.yaml:2: included: no cluster includes it"];
    repo.write("by-hand/app.yaml", &app(""));
    // A patch is no Kustomization of its own.
    repo.write(
        "by-hand/patch.yaml",
        &manifest(
            "kustomize.toolkit.fluxcd.io/v1",
            "Kustomization",
            "app",
            "suspend: true",
        ),
    );
    assert_lines(&report(&repo, &[]).warnings, &expected);
    assert_lines(&report(&repo, &STRICT).findings, &expected);
    // A foreign source with the same path does not include it.
    repo.write(CLUSTER, &foreign("").replace("./crds", "./by-hand"));
    assert_lines(&report(&repo, &[]).warnings, &expected);
    repo.write(
        "by-hand/app.yaml",
        &app("").replace(
            "metadata: {",
            "metadata: {annotations: {waive.inferadb.com/included: by hand}, ",
        ),
    );
    assert_lines(&report(&repo, &[]).warnings, &[]);
    // In the folder of the cluster, but left out.
    repo.write(CLUSTER, &app(""));
    let left_out = "clusters/a/all.yaml:2: included";
    let list = "clusters/a/kustomization.yaml";
    repo.write(list, "resources: [flux-system/gotk-sync.yaml]\n");
    assert_lines(&report(&repo, &[]).warnings, &[left_out]);
    repo.remove(list);
    repo.write(".sourceignore", "all.yaml\n");
    let cause = "clusters/a/flux-system/gotk-sync.yaml:7: ignored";
    assert_lines(&report(&repo, &[]).warnings, &[left_out, cause]);
    repo.remove(".sourceignore");
    // Another cluster may include it.
    repo.write("clusters/b/all.yaml", &app(""));
    for options in [
        &["validate", "a"][..],
        &["validate", "--clusters", "clusters/a"],
    ] {
        let err = repo.run(options).err;
        assert!(
            !err.contains("included")
                && err.contains("\n  rules that need all clusters not checked"),
            "{err}"
        );
    }
}
