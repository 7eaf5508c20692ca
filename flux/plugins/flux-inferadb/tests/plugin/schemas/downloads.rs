//! What is downloaded, and which schemas each cluster then uses.

use mirror::registry::chart;

use super::fixture::{DEPLOYMENT, Fleet, crd, custom, helm_release, oci_release};
use crate::repo::{Ran, helm};

const STABLE: &str = "url: 'https://charts.example.com/stable/'";
const DOCKER_HUB: &str = "registry-1.docker.io";

#[test]
#[ignore = "needs kustomize"]
fn a_misspelled_readiness_probe_is_a_finding() {
    let fleet = Fleet::new();
    fleet.validates(
        2,
        "error: validation is incomplete: schemas not checked, as none are available; run \
         `flux inferadb schemas`",
    );
    fleet.downloads(&[]);
    fleet.validates(0, "2 objects checked: 0 findings, 0 waived\n");
    fleet.repo.write(
        "clusters/one/web.yaml",
        &DEPLOYMENT.replace("readinessProbe", "readynessProbe"),
    );
    fleet.validates(
        1,
        "schema: Deployment.apps default/web: `spec.template.spec.containers.0`: Additional \
         properties are not allowed ('readynessProbe'",
    );
    fleet.repo.write(
        "clusters/one/web.yaml",
        &DEPLOYMENT.replace("- name: web", "- name: null"),
    );
    fleet.validates(1, "`spec.template.spec.containers.0.name`");
}

#[test]
#[ignore = "needs kustomize"]
fn downloads_charts_with_their_definitions_once() {
    let fleet = Fleet::new();
    let files = [
        ("crds/a.yaml", &*crd("Widget", "size")),
        ("charts/sub/crds/more/b.yml", &crd("Gadget", "size")),
    ];
    fleet.publish_in_index("widgets", "v1.0.0", &files);
    let release = helm_release(STABLE, "1.0.0");
    fleet.repo.write("clusters/one/release.yaml", &release);
    fleet.repo.write(
        "clusters/one/objects.yaml",
        &[custom("Widget", "size"), custom("Gadget", "size")].join("---\n"),
    );
    fleet.downloads(&[]);
    fleet.registry.take_requests();
    fleet.downloads(&[]);
    fleet.validates(
        0,
        "0 findings, 0 waived\n  1 object not fully checked, see `--not-checked`\n",
    );
    assert_eq!(fleet.registry.take_requests(), Vec::<String>::new());
    fleet
        .repo
        .write("clusters/one/objects.yaml", &custom("Gadget", "sise"));
    fleet.validates(1, "'sise' was unexpected");
    fleet.repo.write(
        "clusters/one/release.yaml",
        &release.replace("install:", "instal:"),
    );
    fleet.validates(1, "`instal` is not a value of chart widgets 1.0.0");
}

#[test]
#[ignore = "needs kustomize"]
fn a_chart_from_another_repository_replaces_none_with_its_name() {
    let fleet = Fleet::new();
    fleet.publish_in_index("widgets", "1.0.0", &[]);
    let release = helm_release(STABLE, "1.0.0");
    fleet.repo.write("clusters/one/release.yaml", &release);
    fleet.downloads(&[]);

    let foreign = chart("widgets", "1.0.0", &[("values.yaml", "other: 1")]);
    fleet
        .registry
        .push(DOCKER_HUB, "team/widgets", "1.0.0", &foreign);
    fleet.repo.write(
        "clusters/one/release.yaml",
        &release.replace(STABLE, "type: oci, url: 'oci://docker.io/team'"),
    );
    fleet.downloads(&[]);
    fleet.validates(1, "`install` is not a value of chart widgets 1.0.0");

    fleet.repo.write("clusters/one/release.yaml", &release);
    fleet.validates(
        0,
        "0 findings, 0 waived\n  1 object not fully checked, see `--not-checked`\n",
    );
}

#[test]
#[ignore = "needs kustomize"]
fn each_cluster_uses_the_versions_that_it_pins() {
    let fleet = Fleet::new();
    fleet.add_cluster("two");
    for (cluster, version, field) in [("one", "1.0.0", "size"), ("two", "2.0.0", "length")] {
        fleet.registry.push(
            DOCKER_HUB,
            "team/widgets",
            version,
            &chart(
                "widgets",
                version,
                &[("crds/a.yaml", &crd("Widget", field))],
            ),
        );
        fleet.repo.write(
            &format!("clusters/{cluster}/release.yaml"),
            &oci_release(&format!("tag: {version}")),
        );
        fleet.repo.write(
            &format!("clusters/{cluster}/widget.yaml"),
            &custom("Widget", field),
        );
    }
    fleet.downloads(&[]);
    fleet.validates(0, "0 findings");
    fleet
        .repo
        .write("clusters/two/widget.yaml", &custom("Widget", "size"));
    fleet.validates(1, "'size' was unexpected) [two]");
    fleet.repo.remove("clusters/two/widget.yaml");

    fleet.repo.write("clusters/two/web.yaml", DEPLOYMENT);
    fleet.publish_kubernetes("1.30", &["readinessProbe"]);
    fleet.settings("schemas:\n  kubernetes: {default: '1.36', two: v1.30.4}\n");
    fleet.downloads(&[]);
    fleet.validates(1, "'livenessProbe' was unexpected) [two]");
}

#[test]
#[ignore = "needs kustomize"]
fn a_new_version_never_uses_the_schemas_of_the_old_one() {
    let fleet = Fleet::new();
    fleet.publish_in_index(
        "widgets",
        "1.0.0",
        &[("crds/a.yaml", &crd("Widget", "size"))],
    );
    fleet
        .repo
        .write("clusters/one/release.yaml", &helm_release(STABLE, "1.0.0"));
    fleet
        .repo
        .write("clusters/one/widget.yaml", &custom("Widget", "size"));
    fleet.downloads(&[]);
    assert!(
        fleet
            .repo
            .run(&["doctor"])
            .out
            .contains("ok:       schemas (")
    );

    fleet
        .repo
        .write("clusters/one/release.yaml", &helm_release(STABLE, "2.0.0"));
    let missing = "the schemas of widgets 2.0.0 are not downloaded";
    fleet.validates(
        2,
        &format!("error: validation is incomplete: {missing}; run `flux inferadb schemas`"),
    );
    assert!(fleet.repo.run(&["doctor"]).out.contains(&format!(
        "warning:  {missing}\n          flux inferadb schemas\n"
    )));
    fleet.repo.remove(".flux-inferadb.yaml");
    fleet.validates(
        0,
        &format!(
            "{missing}; run `flux inferadb schemas`\n  no schema for 1 object: example.com/v1 Widget"
        ),
    );

    fleet.publish_in_index(
        "widgets",
        "2.0.0",
        &[("crds/a.yaml", &crd("Widget", "length"))],
    );
    assert_eq!(fleet.download(&[]).out, "downloaded widgets 2.0.0\n");
    fleet.validates(1, "'size' was unexpected");
}

#[test]
#[ignore = "needs kustomize, helm"]
fn renders_definitions_in_templates_with_the_values_of_the_release() {
    let fleet = Fleet::new();
    let template = format!(
        "{{{{ if .Values.install }}}}\n{}{{{{ end }}}}\n",
        crd("Widget", "size")
    );
    fleet.registry.push(
        "ghcr.io",
        "team/widgets",
        "1.0.0_1",
        &chart("widgets", "1.0.0+1", &[("templates/crd.yaml", &template)]),
    );
    let release = helm_release("type: oci, url: 'oci://ghcr.io/team'", "1.0.0+1");
    fleet.repo.write(
        "clusters/one/release.yaml",
        &release.replace("install: true", "install: false"),
    );
    fleet
        .repo
        .write("clusters/one/widget.yaml", &custom("Widget", "sise"));
    fleet.downloads(&["--helm", &helm()]);
    fleet.validates(
        1,
        "schema-missing: Widget.example.com default/a: no schema for example.com/v1 Widget. Add \
         its CRD to `schemas.crds`",
    );
    fleet.repo.write("clusters/one/release.yaml", &release);
    fleet.downloads(&["--helm", &helm()]);
    fleet.validates(1, "'sise' was unexpected");
    // `build` finds the chart too.
    assert!(
        fleet
            .repo
            .run(&["build", "--helm", &helm()])
            .out
            .contains("name: widgets.example.com")
    );
}

#[test]
#[ignore = "needs kustomize"]
fn downloads_declared_definitions_in_the_version_of_their_source() {
    let fleet = Fleet::new();
    fleet.registry.push(
        DOCKER_HUB,
        "team/widgets",
        "1.0.0",
        &chart("widgets", "1.0.0", &[]),
    );
    fleet
        .registry
        .put("example.com/v1.0.0/crds.yaml", crd("Widget", "size"));
    fleet
        .repo
        .write("clusters/one/release.yaml", &oci_release("tag: 1.0.0"));
    fleet
        .repo
        .write("clusters/one/widget.yaml", &custom("Widget", "sise"));
    let url = "urls: ['https://example.com/v{version}/crds.yaml']";
    fleet.settings(&format!(
        "schemas:\n  crds:\n    - {{version-from: OCIRepository/default/widgets, {url}}}\n"
    ));
    fleet.downloads(&[]);
    fleet.validates(1, "'sise' was unexpected");
    fleet.settings(&format!("schemas:\n  crds:\n    - {{{url}}}\n"));
    fleet.validates(
        2,
        ".flux-inferadb.yaml:5: `{version}` requires `version-from`",
    );
}

#[test]
#[ignore = "needs kustomize"]
fn writes_to_another_folder_with_copies_for_other_tools() {
    let fleet = Fleet::new();
    let parent = tempfile::tempdir().unwrap();
    let folder = parent.path().join("schemas");
    let download = || fleet.downloads(&["--dir", folder.to_str().unwrap()]);
    fleet.publish_in_index(
        "widgets",
        "1.0.0",
        &[("crds/a.yaml", &crd("Widget", "size"))],
    );
    fleet
        .repo
        .write("clusters/one/release.yaml", &helm_release(STABLE, "1.0.0"));
    download();
    let widgets = folder.join("crd-manifests/example.com/widgets.yaml");
    assert!(widgets.is_file() && folder.join("k8s/apps/deployment_v1.json").is_file());
    fleet.validates(2, "none are available");
    let ran = Ran::new(
        &fleet
            .repo
            .command(&["validate"])
            .env("INFERADB_SCHEMA_DIR", &folder)
            .output()
            .unwrap(),
    );
    assert_eq!(ran.code, 0, "{ran:?}");
    fleet.repo.remove("clusters/one/release.yaml");
    download();
    assert!(!widgets.exists());

    let ran = fleet.download(&["--dir", "clusters"]);
    assert!(
        ran.code == 2
            && ran
                .err
                .contains("contains files that `flux inferadb schemas` did not write"),
        "{ran:?}"
    );
}

#[test]
#[ignore = "needs kustomize"]
fn warns_about_private_charts() {
    let fleet = Fleet::new();
    let release = helm_release(&format!("{STABLE}, secretRef: {{name: a}}"), "1.0.0");
    fleet.repo.write("clusters/one/release.yaml", &release);
    let ran = fleet.download(&[]);
    let warning = "default/widgets: its HelmRepository requires credentials";
    assert!(ran.code == 0 && ran.err.contains(warning), "{ran:?}");
}

#[test]
#[ignore = "needs kustomize"]
fn a_range_keeps_its_version_until_the_next_download() {
    let fleet = Fleet::new();
    let release = helm_release(STABLE, "1.x");
    fleet.repo.write("clusters/one/release.yaml", &release);
    let widget = custom("Widget", "size");
    fleet.repo.write("clusters/one/widget.yaml", &widget);
    fleet.repo.write(".flux-inferadb.yaml", "");
    let publish = |version, field| {
        fleet.publish_in_index(
            "widgets",
            version,
            &[("crds/a.yaml", &crd("Widget", field))],
        );
    };
    publish("1.0.0", "size");
    fleet.downloads(&[]);
    publish("1.1.0", "length");
    fleet.validates(0, "0 findings");
    assert_eq!(fleet.download(&[]).out, "downloaded widgets 1.x (1.1.0)\n");
    fleet.validates(1, "'size' was unexpected");
}

#[test]
#[ignore = "needs kustomize"]
fn values_are_not_checked_if_their_schema_refers_to_a_url() {
    let fleet = Fleet::new();
    let schema = r#"{"properties": {"install": {"$ref": "https://example.com/a.json#/a"}}}"#;
    fleet.publish_in_index("widgets", "1.0.0", &[("values.schema.json", schema)]);
    let release = helm_release(STABLE, "1.0.0");
    fleet.repo.write("clusters/one/release.yaml", &release);
    fleet.downloads(&[]);
    let ran = fleet.repo.run(&["validate", "--not-checked"]);
    let reason = "refers to https://example.com/a.json, which is not downloaded";
    assert!(ran.code == 0 && ran.out.contains(reason), "{ran:?}");
}

#[test]
#[ignore = "needs kustomize, helm"]
fn the_values_of_another_fleet_change_no_definition() {
    let own = Fleet::new();
    let other = Fleet::new();
    let template = crd("Widget", "FIELD").replace("FIELD", "{{ .Values.install }}");
    own.publish_in_index("widgets", "1.0.0", &[("templates/crd.yaml", &template)]);
    for (fleet, field) in [(&own, "size"), (&other, "sise")] {
        fleet.repo.write(
            "clusters/one/release.yaml",
            &helm_release(STABLE, "1.0.0").replace("true", field),
        );
        fleet
            .repo
            .write("clusters/one/widget.yaml", &custom("Widget", "sise"));
    }
    own.downloads(&["--helm", &helm()]);
    other.downloads(&[
        "--helm",
        &helm(),
        "--dir",
        own.repo.cache().join("schemas").to_str().unwrap(),
    ]);
    own.validates(1, "'sise' was unexpected");
}

#[test]
#[ignore = "needs kustomize, helm"]
fn rendered_definitions_serve_every_checkout_with_equal_releases() {
    let release = helm_release(STABLE, "1.0.0").replace(
        "values: {install: true}",
        "valuesFrom: [{kind: ConfigMap, name: values}]",
    ) + "---
apiVersion: v1
kind: ConfigMap
metadata: {name: values, namespace: default}
data: {values.yaml: 'install: size'}
";
    let original = Fleet::new();
    let copy = Fleet::new();
    for Fleet { repo, .. } in [&original, &copy] {
        repo.write("clusters/one/release.yaml", &release);
        repo.write("clusters/one/widget.yaml", &custom("Widget", "sise"));
    }
    let template = crd("Widget", "{{ .Values.install }}");
    original.publish_in_index("widgets", "1.0.0", &[("templates/crd.yaml", &template)]);
    let folder = copy.repo.cache().join("schemas");
    original.downloads(&["--helm", &helm(), "--dir", folder.to_str().unwrap()]);
    copy.validates(1, "'sise' was unexpected");
    assert!(
        copy.repo
            .run(&["doctor"])
            .out
            .contains("ok:       schemas (")
    );

    for different in [
        release.replace("install: size", "install: sise"),
        release.replace("valuesFrom:", "postRenderers: []\n  valuesFrom:"),
    ] {
        copy.repo.write("clusters/one/release.yaml", &different);
        copy.validates(2, "the schemas of widgets 1.0.0 are not downloaded");
    }
}
