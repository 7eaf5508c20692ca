//! What all workloads rely on: the secret store, custom resource definitions, roles and pinned
//! charts.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use serde_json::Value as Json;

use crate::apps::list;
use crate::tree::{BuiltObject, built_objects, clusters, yaml};

fn of_kind<'a>(objects: &'a [BuiltObject], cluster: &str, kind: &str) -> Vec<&'a BuiltObject> {
    objects
        .iter()
        .filter(|built| built.cluster == cluster && built.kind() == kind)
        .collect()
}

fn named<'a>(objects: &'a [BuiltObject], cluster: &str, kind: &str, name: &Json) -> &'a Json {
    let built = of_kind(objects, cluster, kind)
        .into_iter()
        .find(|built| name == built.name());
    &built
        .unwrap_or_else(|| panic!("{cluster} has no {kind} {name}"))
        .object
}

/// Returns the repository, name and version of a release's chart.
pub(crate) fn chart<'a>(objects: &'a [BuiltObject], release: &'a BuiltObject) -> [&'a str; 3] {
    let text = |value: &'a Json| value.as_str().unwrap_or_default();
    let spec = &release.object["spec"];
    let source = |reference: &Json| {
        &named(
            objects,
            &release.cluster,
            reference["kind"].as_str().unwrap(),
            &reference["name"],
        )["spec"]
    };
    if spec["chartRef"].is_object() {
        let source = source(&spec["chartRef"]);
        let url = text(&source["url"]);
        return [
            url,
            url.rsplit('/').next().unwrap(),
            text(&source["ref"]["tag"]),
        ];
    }
    let chart = &spec["chart"]["spec"];
    [
        text(&source(&chart["sourceRef"])["url"]),
        text(&chart["chart"]).rsplit('/').next().unwrap(),
        text(&chart["version"]),
    ]
}

#[test]
#[ignore = "needs flux-oracle"]
fn external_secrets_can_use_the_store_of_their_cluster() {
    let objects = built_objects();
    let mut count = 0;
    for secret in objects
        .iter()
        .filter(|built| built.kind() == "ExternalSecret")
    {
        let reference = &secret.object["spec"]["secretStoreRef"];
        if reference["kind"] == "ClusterSecretStore" {
            count += 1;
            let store = named(
                objects,
                &secret.cluster,
                "ClusterSecretStore",
                &reference["name"],
            );
            let mut namespaces = list(&store["spec"]["conditions"])
                .flat_map(|condition| list(&condition["namespaces"]));
            let allowed = namespaces.any(|namespace| namespace == secret.namespace());
            assert!(
                allowed,
                "{}: the store does not allow the namespace {}",
                secret.cluster,
                secret.namespace()
            );
        }
    }
    assert!(count > 0);
}

#[test]
#[ignore = "needs flux-oracle"]
fn nothing_waits_for_optional_secrets() {
    let objects = built_objects();
    let optional = BTreeSet::from(["heartbeat", "pagerduty", "slack", "tailnet", "tailscale"]);
    let mut seen = BTreeSet::new();
    for cluster in clusters() {
        let kustomizations = of_kind(objects, cluster, "Kustomization");
        let dependencies = kustomizations
            .iter()
            .flat_map(|built| list(&built.object["spec"]["dependsOn"]));
        let awaited: BTreeSet<_> = dependencies
            .filter_map(|dependency| dependency["name"].as_str())
            .chain(["apps"])
            .collect();
        for secret in of_kind(objects, cluster, "ExternalSecret") {
            let keys = list(&secret.object["spec"]["data"])
                .filter_map(|entry| entry["remoteRef"]["key"].as_str());
            for key in keys.filter(|key| optional.contains(key)) {
                seen.insert(key);
                assert!(
                    !awaited.contains(secret.kustomization.as_str()),
                    "{cluster}: {} waits for `{key}`",
                    secret.kustomization
                );
            }
        }
        for release in of_kind(objects, cluster, "HelmRelease")
            .iter()
            .filter(|built| built.name() == "tailscale-operator")
        {
            for action in ["install", "upgrade"] {
                assert_eq!(
                    release.object["spec"][action]["disableWait"], true,
                    "{cluster}: the pod needs its OAuth client"
                );
            }
        }
    }
    assert_eq!(seen, optional);
}

/// Returns whether a chart or one of its subcharts has the directory `crds`.
fn has_definitions(chart: &Path) -> bool {
    let subcharts = fs::read_dir(chart.join("charts")).into_iter().flatten();
    chart.join("crds").is_dir()
        || subcharts
            .flatten()
            .any(|subchart| has_definitions(&subchart.path()))
}

/// By default, Helm installs the definitions in `crds` once and never upgrades them.
#[test]
#[ignore = "needs flux-oracle, charts"]
fn releases_upgrade_their_definitions() {
    let objects = built_objects();
    // These have the directory too, but no Go module contains them.
    let others = ["fdb-operator", "kube-prometheus-stack", "trivy-operator"];
    let mut count = 0;
    for release in objects.iter().filter(|built| built.kind() == "HelmRelease") {
        let [_, name, version] = chart(objects, release);
        let found = has_definitions(&test_support::charts().join(format!("{name}-{version}")));
        if found || others.contains(&name) {
            count += 1;
            let [install, upgrade] =
                ["install", "upgrade"].map(|action| &release.object["spec"][action]["crds"]);
            let installed_elsewhere = install == "Skip";
            assert!(
                upgrade == "CreateReplace" || installed_elsewhere,
                "{}: {} has `crds: {upgrade}`",
                release.cluster,
                release.name()
            );
        }
    }
    assert!(count > 0);
}

#[test]
#[ignore = "needs flux-oracle"]
fn charts_have_the_preferred_versions() {
    let objects = built_objects();
    let versions = yaml("versions.yaml");
    for name in [
        "external-secrets",
        "flux-operator",
        "kube-prometheus-stack",
        "local-path-provisioner",
        "metrics-server",
        "tailscale-operator",
    ] {
        let entry = &versions[name.replace('-', "_")];
        let expected = [
            entry["chart"].as_str().unwrap(),
            name,
            entry["preferred"].as_str().unwrap().trim_start_matches('v'),
        ];
        let releases = objects
            .iter()
            .filter(|built| built.kind() == "HelmRelease" && built.name() == name);
        assert_eq!(
            releases
                .map(|release| chart(objects, release))
                .collect::<BTreeSet<_>>(),
            BTreeSet::from([expected])
        );
    }
    let provisioner = named(
        objects,
        "dev-local",
        "HelmRelease",
        &"local-path-provisioner".into(),
    );
    assert_eq!(
        provisioner["spec"]["values"]["helperImage"]["tag"],
        versions["busybox"]["preferred"]
    );
}

/// Whoever can edit a workload or run a command in it can read its Secrets.
#[test]
#[ignore = "needs flux-oracle"]
fn viewers_and_operators_cannot_reach_secrets() {
    let objects = built_objects();
    for cluster in clusters() {
        let mut writes = BTreeSet::new();
        for binding in ["ClusterRoleBinding", "RoleBinding"]
            .into_iter()
            .flat_map(|kind| of_kind(objects, cluster, kind))
        {
            let limited = |subject: &Json| {
                subject["name"] == "inferadb:viewers" || subject["name"] == "inferadb:operators"
            };
            let role = &binding.object["roleRef"];
            if !list(&binding.object["subjects"]).any(limited) || role["name"] == "view" {
                continue;
            }
            for rule in list(
                &named(
                    objects,
                    cluster,
                    role["kind"].as_str().unwrap(),
                    &role["name"],
                )["rules"],
            ) {
                let core = list(&rule["apiGroups"]).any(|group| group == "" || group == "*");
                for resource in list(&rule["resources"]).filter_map(Json::as_str) {
                    assert!(
                        !(core && ["*", "secrets", "pods/exec", "nodes/proxy"].contains(&resource)),
                        "{cluster}: {rule}"
                    );
                    let verbs = list(&rule["verbs"]).filter_map(Json::as_str);
                    writes.extend(
                        verbs
                            .filter(|verb| !["get", "list", "watch"].contains(verb))
                            .map(|verb| (verb, resource)),
                    );
                }
            }
        }
        let expected = [
            ("create", "pods/eviction"),
            ("create", "pods/portforward"),
            ("delete", "pods"),
            ("patch", "nodes"),
        ];
        assert_eq!(writes, BTreeSet::from(expected), "{cluster}");
    }
}
