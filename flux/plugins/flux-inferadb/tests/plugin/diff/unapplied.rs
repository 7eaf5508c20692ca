//! Changes that do not reach the cluster.

use super::{assert_reports, config_map, diff_with, fleet};
use crate::repo::release;

const NOTE: &str = "the chart `charts/web` changes, but not its `version`";

#[test]
#[ignore = "needs kustomize"]
fn names_a_chart_that_changes_without_its_version() {
    let manifest = "apiVersion: v2\nname: web\nversion: 1.0.0\n";
    let repo = fleet(
        "",
        &[
            (
                "apps/web.yaml",
                &release("      valuesFiles: [values/web.yaml]\n"),
            ),
            ("values/web.yaml", "size: small\n"),
            ("charts/web/Chart.yaml", manifest),
            (
                "charts/web/templates/a.yaml",
                &config_map("a", "{size: small}"),
            ),
        ],
    );
    let template = ("charts/web/templates/a.yaml", "small", "large");
    let has_note = |change| diff_with(&repo, change, &[]).out.contains(NOTE);
    assert!(has_note(template));
    assert!(has_note(("values/web.yaml", "small", "large")));
    assert!(!has_note(("apps/web.yaml", "1h", "2h")));

    // Each remedy of the note works.
    repo.write("charts/web/Chart.yaml", &manifest.replace("1.0.0", "1.0.1"));
    assert!(!has_note(template));
    repo.write("charts/web/Chart.yaml", manifest);
    repo.write(
        "apps/web.yaml",
        &release("      reconcileStrategy: Revision\n"),
    );
    assert!(!has_note(template));
}

#[test]
#[ignore = "needs kustomize"]
fn names_variables_that_leave_the_repository() {
    let settings =
        config_map("settings", "{SIZE: small}").replace("namespace: x", "namespace: flux-system");
    let repo = fleet(
        "  postBuild: {substituteFrom: [{kind: ConfigMap, name: settings}]}\n",
        &[
            ("clusters/one/settings.yaml", &settings),
            ("apps/a.yaml", &config_map("a", "{size: '${SIZE}'}")),
        ],
    );
    repo.remove("clusters/one/settings.yaml");
    let note = "ConfigMap flux-system/settings is no longer in the repository";
    let finding = "needs ConfigMap flux-system/settings, but the change removes it";
    assert_reports(&repo.run(&["diff", "HEAD"]), 1, &[note, finding]);
}
