//! Rules for FoundationDB's objects that no schema checks.

use std::collections::BTreeSet;

use serde_json::{Value as Json, json};

use crate::apps::{find, list};
use crate::tree::{
    BuiltObject, built_objects, clusters, files, is_full_size, region_of, setting, yaml,
};

fn of_kind<'a>(objects: &'a [BuiltObject], cluster: &str, kind: &str) -> Vec<&'a Json> {
    objects
        .iter()
        .filter(|built| built.cluster == cluster && built.kind() == kind)
        .map(|built| &built.object)
        .collect()
}

fn named<'a>(items: &'a Json, name: &str) -> Option<&'a Json> {
    list(items).find(|item| item["name"] == name)
}

fn selects(budget: &Json, labels: &Json) -> bool {
    budget["spec"]["selector"]["matchLabels"]
        .as_object()
        .unwrap()
        .iter()
        .all(|(key, value)| labels[key] == *value)
}

#[test]
#[ignore = "needs flux-oracle"]
fn a_drain_takes_one_process_of_each_class() {
    let objects = built_objects();
    for cluster in clusters().filter(|cluster| is_full_size(cluster)) {
        let nodes: u64 = setting(cluster, "FDB_NODES").parse().unwrap();
        let database = of_kind(objects, cluster, "FoundationDBCluster")[0];
        let budgets = of_kind(objects, cluster, "PodDisruptionBudget");
        for (class, count) in database["spec"]["processCounts"].as_object().unwrap() {
            assert_eq!(*count, nodes, "{cluster}: {class}");
            let labels = json!({"foundationdb.org/fdb-cluster-name": database["metadata"]["name"], "foundationdb.org/fdb-process-class": class});
            let budget = budgets
                .iter()
                .find(|budget| selects(budget, &labels))
                .unwrap();
            let deployments = of_kind(objects, cluster, "Deployment")
                .into_iter()
                .map(|deployment| &deployment["spec"]);
            let guards =
                deployments.filter(|spec| selects(budget, &spec["template"]["metadata"]["labels"]));
            let guards: u64 = guards.map(|spec| spec["replicas"].as_u64().unwrap()).sum();
            let mut candidates = list(&database["spec"]["coordinatorSelection"]);
            let can_coordinate = candidates.any(|candidate| candidate["processClass"] == *class);
            assert_eq!(can_coordinate, class != "stateless", "{cluster}: {class}");
            assert_eq!(guards, u64::from(can_coordinate), "{cluster}: {class}");
            assert_eq!(
                budget["spec"]["minAvailable"],
                nodes + guards - 1,
                "{cluster}: {class}"
            );
        }
    }
}

/// Nine coordinators need nine nodes with a stateful process.
#[test]
#[ignore = "needs flux-oracle"]
fn processes_stay_on_their_nodes() {
    let objects = built_objects();
    for cluster in clusters().filter(|cluster| is_full_size(cluster)) {
        let spec = &of_kind(objects, cluster, "FoundationDBCluster")[0]["spec"];
        assert_eq!(
            spec["automationOptions"]["podUpdateStrategy"], "Delete",
            "{cluster}"
        );
        assert_eq!(
            spec["automationOptions"]["maxConcurrentReplacements"], 1,
            "{cluster}"
        );
        // The suite `flux-live` shows what the scheduler makes of this.
        let pod = &spec["processes"]["general"]["podTemplate"]["spec"];
        let required = "/affinity/podAntiAffinity/requiredDuringSchedulingIgnoredDuringExecution";
        let rule = &pod.pointer(required).unwrap()[0];
        assert_eq!(rule["topologyKey"], "kubernetes.io/hostname", "{cluster}");
        assert!(pod["topologySpreadConstraints"].is_null(), "{cluster}");
    }
}

#[test]
#[ignore = "needs flux-oracle"]
fn three_data_halls_come_from_the_zones_of_the_nodes() {
    let objects = built_objects();
    for cluster in clusters() {
        let spec = &of_kind(objects, cluster, "FoundationDBCluster")[0]["spec"];
        let general = &spec["processes"]["general"];
        let pod = &general["podTemplate"]["spec"];
        let parts = [
            list(&general["customParameters"])
                .any(|value| value == "locality_data_hall=$NODE_LABEL_TOPOLOGY_KUBERNETES_IO_ZONE"),
            named(&pod["containers"][0]["env"], "ENABLE_NODE_WATCH").is_some(),
            of_kind(objects, cluster, "ClusterRoleBinding")
                .iter()
                .any(|binding| binding["subjects"][0]["name"] == pod["serviceAccountName"]),
        ];
        assert_eq!(
            parts,
            [spec["databaseConfiguration"]["redundancy_mode"] == "three_data_hall"; 3],
            "{cluster}"
        );
    }
}

#[test]
#[ignore = "needs flux-oracle"]
fn servers_accept_exactly_the_issued_certificates() {
    let objects = built_objects();
    let issued = objects.iter().filter(|built| {
        built.kind() == "Certificate" && built.object["spec"]["issuerRef"]["name"] == "foundationdb"
    });
    let issued: BTreeSet<_> = issued
        .map(|built| {
            format!(
                "S.CN={}",
                built.object["spec"]["commonName"].as_str().unwrap()
            )
        })
        .collect();
    for cluster in clusters() {
        let server = &of_kind(objects, cluster, "FoundationDBCluster")[0]["spec"]["mainContainer"];
        assert_eq!(server["enableTls"], true, "{cluster}");
        let accepted: BTreeSet<_> = server["peerVerificationRules"]
            .as_str()
            .unwrap()
            .split('|')
            .map(str::to_owned)
            .collect();
        assert_eq!(accepted, issued, "{cluster}");
    }
}

#[test]
#[ignore = "needs flux-oracle"]
fn standbys_copy_from_the_only_active_region() {
    let objects = built_objects();
    let is_active = |cluster: &str| setting(cluster, "DATABASE_ROLE") == "active";
    for cluster in clusters().filter(|cluster| is_full_size(cluster)) {
        let environment = setting(cluster, "ENVIRONMENT");
        let active: Vec<_> = clusters()
            .filter(|other| setting(other, "ENVIRONMENT") == environment && is_active(other))
            .collect();
        assert_eq!(active.len(), 1, "{environment}");
        let dns = setting(cluster, "ACTIVE_REGION_DNS");
        let pods = setting(active[0], "POD_CIDR");
        let services = format!("{}.0/16", dns.strip_suffix(".10").unwrap());
        let region = region_of(active[0]);
        assert!(
            region["pod_cidr"] == pods && region["service_cidr"] == services,
            "{cluster}: {dns} is not the DNS Service of {}",
            active[0]
        );
        let routes =
            &of_kind(objects, active[0], "Connector")[0]["spec"]["subnetRouter"]["advertiseRoutes"];
        assert_eq!(*routes, json!([pods, format!("{dns}/32")]));

        let has_agents = of_kind(objects, cluster, "Deployment")
            .iter()
            .any(|one| one["metadata"]["name"] == "dr-agent");
        assert_eq!(has_agents, !is_active(cluster), "{cluster}");
        assert_eq!(
            of_kind(objects, cluster, "Connector").is_empty(),
            has_agents,
            "{cluster}"
        );
    }
}

/// A failover must not need a registry.
#[test]
#[ignore = "needs flux-oracle"]
fn a_standby_keeps_the_image_of_the_agent() {
    for cluster in clusters().filter(|cluster| setting(cluster, "DATABASE_ROLE") == "standby") {
        let [name, tag] = ["FDB_AGENT_REPOSITORY", "FDB_AGENT_TAG"].map(|it| setting(cluster, it));
        let pod = &find(built_objects(), cluster, "DaemonSet", "fdb-images")["spec"]["template"];
        let agent = named(&pod["spec"]["initContainers"], "agent").unwrap();
        assert_eq!(agent["image"], format!("{name}:{tag}"), "{cluster}");
    }
}

/// A client without the gate serves old data after a failover. One without the servers' library
/// cannot connect.
#[test]
#[ignore = "needs flux-oracle"]
fn clients_have_the_gate_and_the_library_of_the_servers() {
    let objects = built_objects();
    for cluster in clusters().filter(|cluster| setting(cluster, "DATABASE_ROLE") == "active") {
        let version = of_kind(objects, cluster, "FoundationDBCluster")[0]["spec"]["version"]
            .as_str()
            .unwrap();
        let minor = version.rsplit_once('.').unwrap().0;
        let mut clients = of_kind(objects, cluster, "Deployment");
        clients.retain(|one| one["metadata"]["labels"]["inferadb.com/storage"] == "required");
        assert!(!clients.is_empty(), "{cluster}");
        // `apply` looks for this name before an upgrade.
        let has_library = |workload: &Json| {
            let containers = &workload["spec"]["template"]["spec"]["initContainers"];
            let name = format!("fdb-library-{}", minor.replace('.', "-"));
            named(containers, &name).is_some_and(|one| list(&one["args"]).any(|it| it == minor))
        };
        let mut deployments = of_kind(objects, cluster, "Deployment").into_iter();
        let heartbeat = deployments.find(|one| one["metadata"]["name"] == "fdb-status");
        assert!(has_library(heartbeat.unwrap()), "{cluster}");
        for client in clients {
            let pod = &client["spec"]["template"]["spec"];
            assert!(has_library(client), "{cluster}");
            assert!(
                named(&pod["initContainers"], "region-gate").unwrap()["readinessProbe"].is_object(),
                "{cluster}"
            );
            let component = client["metadata"]["labels"]["app.kubernetes.io/component"]
                .as_str()
                .unwrap()
                .to_uppercase();
            let storage = named(
                &pod["containers"][0]["env"],
                &format!("INFERADB__{component}__STORAGE"),
            );
            assert_eq!(storage.unwrap()["value"], "foundationdb", "{cluster}");
        }
        let header = json!([{"name": "inferadb-region", "value": setting(cluster, "REGION")}]);
        let routes = of_kind(objects, cluster, "HTTPRoute");
        let health = &routes
            .iter()
            .find(|route| route["metadata"]["name"] == "health-check")
            .unwrap()["spec"]["rules"][0];
        assert!(
            list(&health["filters"])
                .any(|filter| filter["responseHeaderModifier"]["set"] == header),
            "{cluster}"
        );
    }
}

/// During an upgrade, `versions.yaml` names the next version as `upgrade`.
#[test]
fn manifests_use_the_listed_versions() {
    let versions = yaml("versions.yaml");
    let allowed = ["preferred", "upgrade"].map(|key| versions["foundationdb"][key].as_str());
    let mut count = 0;
    for directory in [
        "flux/common",
        "flux/database",
        "flux/infrastructure",
        "flux/optional",
    ] {
        for (name, text) in files(directory) {
            let tags = text.lines().filter_map(|line| {
                line.split_once("image: docker.io/foundationdb/fdb-kubernetes-monitor:")
            });
            for (_, tag) in tags {
                count += 1;
                assert!(allowed.contains(&Some(tag)), "{directory}/{name}: {tag}");
            }
        }
    }
    assert!(count > 0);
    assert!(allowed.contains(&yaml("flux/database/base/cluster.yaml")["spec"]["version"].as_str()));
    let release = yaml("flux/optional/foundationdb/configs/foundationdb-operator/helmrelease.yaml");
    let values = &release["spec"]["values"];
    let operator = versions["fdb_operator"]["preferred"].as_str().unwrap();
    assert_eq!(values["image"]["tag"], operator);
    let binaries: Vec<_> = values["initContainers"]
        .as_object()
        .unwrap()
        .values()
        .map(|one| one["image"]["tag"].as_str())
        .collect();
    assert!(
        allowed
            .iter()
            .flatten()
            .all(|version| binaries.contains(&Some(*version))),
        "{binaries:?}"
    );
    assert_eq!(
        files("flux/optional/foundationdb/sources")["fdb-operator.yaml"]
            .matches(&format!("tag: {operator}\n"))
            .count(),
        2
    );
}
