//! Releases are rendered and compared as helm-controller would apply them.

use mirror::registry::chart;

use super::charts::{DOCKER_HUB, FILE, INDEX, publish};
use super::{LOST, fleet};
use crate::diff::rejections::DEFINITION;
use crate::repo::release;
use crate::schemas::fixture::{Fleet, helm_release, oci_release};

const VALIDATE: [&str; 2] = ["validate", "--download"];
const DIFF: [&str; 3] = ["diff", "HEAD", "--download"];

const LABELED: &str = "apiVersion: v1\nkind: ConfigMap\n\
                       metadata: {name: a, labels: {version: '{{ .Chart.Version }}'}}\n";

fn push(fleet: &Fleet, version: &str, files: &[(&str, &str)]) -> String {
    let archive = chart("widgets", version, files);
    fleet
        .registry
        .push(DOCKER_HUB, "team/widgets", version, &archive)
}

#[test]
#[ignore = "needs kustomize, helm"]
fn a_chart_has_the_version_that_flux_gives_it() {
    let fleet = fleet();
    let digest = push(&fleet, "1.0.0", &[("templates/a.yaml", LABELED)]);
    fleet.repo.write(FILE, &oci_release("tag: 1.0.0"));
    fleet.expect(&VALIDATE, 1, "`metadata.labels.version`: must be");
    fleet.expect(
        &["build"],
        0,
        &format!("version: 1.0.0+{}\n", &digest[7..19]),
    );
    let gate = "kustomize: {patches: [{patch: 'DisableChartDigestTracking=true'}]}\n  sync:";
    fleet.edit("clusters/one/flux.yaml", "sync:", gate);
    fleet.expect(&VALIDATE, 0, "0 findings");

    fleet.repo.write(
        "charts/web/Chart.yaml",
        "apiVersion: v2\nname: web\nversion: 1.0.0\n",
    );
    fleet.repo.write("charts/web/templates/a.yaml", LABELED);
    fleet.repo.write(FILE, &release(""));
    fleet.expect(&VALIDATE, 0, "0 findings");
    fleet
        .repo
        .write(FILE, &release("      reconcileStrategy: Revision\n"));
    fleet.expect(&VALIDATE, 1, "`metadata.labels.version`: must be");
}

#[test]
#[ignore = "needs kustomize, helm"]
fn values_are_checked_once_and_only_if_flux_checks_them() {
    let fleet = fleet();
    let schema = r#"{"properties": {"size": {"type": "integer"}}}"#;
    push(
        &fleet,
        "1.0.0",
        &[("templates/a.yaml", ""), ("values.schema.json", schema)],
    );
    let [install, upgrade] = ["install", "upgrade"]
        .map(|action| format!("  {action}: {{disableSchemaValidation: true}}\n"));
    for (settings, code, summary) in [
        (format!("{install}{upgrade}"), 0, "0 findings, 0 waived\n"),
        (install, 0, "Only an upgrade fails"),
        (String::new(), 1, "1 finding, 0 waived\n"),
    ] {
        let manifests = format!(
            "{}  values: {{size: x}}\n{settings}",
            oci_release("tag: 1.0.0")
        );
        fleet.repo.write(FILE, &manifests);
        let ran = fleet.expect(&VALIDATE, code, summary);
        assert!(!ran.out.contains("\\n"), "{ran:?}");
    }
}

#[test]
#[ignore = "needs kustomize, helm"]
fn definitions_are_upgraded_only_with_create_replace() {
    const NOTE: &str = "does not upgrade these definitions of its chart";
    const CHANGED: &str = "changed: CustomResourceDefinition";
    let fleet = fleet();
    push(&fleet, "1.0.0", &[("crds/a.yaml", DEFINITION)]);
    push(
        &fleet,
        "2.0.0",
        &[("crds/a.yaml", &DEFINITION.replace("tier:", "color:"))],
    );
    for (policy, shown, hidden) in [
        ("crds: Skip", NOTE, CHANGED),
        ("", NOTE, CHANGED),
        ("crds: CreateReplace", CHANGED, NOTE),
    ] {
        fleet.repo.write(
            FILE,
            &format!("{}  upgrade: {{{policy}}}\n", oci_release("tag: 1.0.0")),
        );
        fleet.repo.commit();
        fleet.edit(FILE, "1.0.0", "2.0.0");
        let ran = fleet.expect(&DIFF, 0, shown);
        assert!(!ran.out.contains(hidden), "{ran:?}");
    }
}

#[test]
#[ignore = "needs kustomize, helm"]
fn a_helm_release_has_one_owner() {
    let fleet = fleet();
    publish(&fleet);
    fleet.repo.write(FILE, &helm_release(INDEX, "1.2.0"));
    fleet.repo.commit();
    let add_copy = |namespace: &str, spec: &str| {
        let manifests = helm_release(INDEX, "2.0.0");
        let (_, copy) = manifests.split_once("---\n").unwrap();
        let copy = copy
            .replace(
                "name: widgets, namespace: default",
                &format!("name: copy, namespace: {namespace}"),
            )
            .replace("name: charts", "name: charts, namespace: default");
        fleet.repo.write(
            "clusters/one/copy.yaml",
            &format!("{copy}  releaseName: widgets\n{spec}"),
        );
    };
    let finding = "also manages the Helm release default/widgets";
    add_copy("default", "");
    let ran = fleet.expect(&DIFF, 1, LOST);
    assert!(ran.out.contains(finding), "{ran:?}");
    add_copy("other", "  storageNamespace: default\n");
    fleet.expect(
        &["diff", "HEAD"],
        1,
        "TAKEN OVER, MAY LOSE DATA: HelmRelease default/widgets",
    );
    add_copy("other", "");
    fleet.expect(&["validate"], 0, "0 findings");
}
