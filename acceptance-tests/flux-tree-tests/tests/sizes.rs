//! In each size, the pods that Flux creates fit the nodes that Terraform creates. `flux-live` asks
//! the real scheduler, but only for the committed size and without spare room.

use inferadb_environment::{Draft, Environment, Size};
use serde_json::{Value as Json, json};
use test_support::repository;
use test_support::resources::{
    DAEMONS, RESOURCES, allocatable, quantity, requests, requests_on_workers,
};

use crate::apps::{find, list};
use crate::oracle::{layer_job, objects_of};
use crate::tree::{built_objects, clusters, is_full_size, region_of, setting};

fn environment_of_size(cluster: &str, size: &str) -> Environment {
    let draft = Draft::open(repository(), &setting(cluster, "ENVIRONMENT"));
    let mut draft = draft.unwrap().unwrap();
    if size == "small" {
        draft.set_size(Size::Small).unwrap();
    }
    draft.start_over_everywhere();
    draft.environment().unwrap()
}

/// Returns what a node of a pool has left beside its daemons, in thousandths.
fn room(environment: &Environment, cluster: &str, pool: &str, resource: &str) -> u64 {
    let prices = environment.prices().unwrap();
    let region = environment.region(&setting(cluster, "REGION")).unwrap();
    let machine_type = json!(region.worker_pools)[pool]["machine_type"].take();
    let (_, facts) = prices
        .instance_type(machine_type.as_str().unwrap())
        .unwrap();
    let daemons: u64 = DAEMONS
        .iter()
        .map(|name| {
            requests(
                find(built_objects(), cluster, "HelmRelease", name),
                resource,
            )
        })
        .sum();
    allocatable(facts, resource) - daemons
}

/// Builds the Kustomization `database` of a cluster with another ConfigMap `cluster-settings`.
fn build_database(cluster: &str, settings: &Json) -> Vec<Json> {
    let mut kustomization = find(built_objects(), cluster, "Kustomization", "database").clone();
    let committed = format!("../modes/{}", setting(cluster, "FDB_REDUNDANCY_MODE"));
    let components = kustomization["spec"]["components"].as_array_mut().unwrap();
    let mode = components.iter_mut().find(|it| **it == committed).unwrap();
    *mode = format!(
        "../modes/{}",
        settings["data"]["FDB_REDUNDANCY_MODE"].as_str().unwrap()
    )
    .into();
    let state = find(built_objects(), cluster, "ConfigMap", "cluster-state");
    objects_of(repository(), layer_job(kustomization, [settings, state]))
}

fn database(objects: &[Json]) -> &Json {
    &objects
        .iter()
        .find(|object| object["kind"] == "FoundationDBCluster")
        .unwrap()["spec"]
}

fn runs_on_database_nodes(object: &Json) -> bool {
    object
        .to_string()
        .contains(r#""inferadb.com/pool":"database""#)
}

#[test]
#[ignore = "needs flux-oracle"]
fn each_size_has_the_processes_that_fit_its_database_nodes() {
    for (cluster, size, nodes, mode, logs) in [
        ("staging-nyc1", "standard", 3, "double", 2),
        ("prod-nyc1", "standard", 9, "three_data_hall", 4),
        ("prod-nyc1", "small", 3, "double", 2),
    ] {
        let environment = environment_of_size(cluster, size);
        let files = environment.generated_files().unwrap();
        let file = |end: &str| {
            &files
                .iter()
                .find(|file| file.path.ends_with(end))
                .unwrap()
                .content
        };
        let settings = test_support::settings::merged(|name| {
            serde_saphyr::from_str(file(&format!("{cluster}/{name}"))).unwrap()
        });
        let objects = build_database(cluster, &settings);
        let spec = database(&objects);
        let case = format!("{cluster}, {size}");

        assert_eq!(
            spec["processCounts"],
            json!({"storage": nodes, "log": nodes, "stateless": nodes}),
            "{case}"
        );
        assert_eq!(
            spec["databaseConfiguration"]["redundancy_mode"], mode,
            "{case}"
        );
        assert_eq!(spec["databaseConfiguration"]["logs"], logs, "{case}");
        let budget = objects
            .iter()
            .find(|object| object["metadata"]["name"] == "fdb-log")
            .unwrap();
        assert_eq!(budget["spec"]["minAvailable"], nodes, "{case}");
        // The monthly restore test holds one copy of a full database.
        let copies = if mode == "double" { 2 } else { 3 };
        let size = |name: &str| quantity(&settings["data"][name]);
        assert!(
            size("FDB_RESTORE_TEST_SIZE") * copies >= size("FDB_VOLUME_SIZE") * nodes,
            "{case}"
        );

        let pod = &spec["processes"]["general"]["podTemplate"];
        let room = |resource| room(&environment, cluster, "database", resource);
        for resource in RESOURCES {
            // The fourth pod is a job.
            let jobs = objects.iter().filter(|object| {
                object["kind"] != "FoundationDBCluster" && runs_on_database_nodes(object)
            });
            let fourth = jobs
                .chain([pod])
                .map(|object| requests(object, resource))
                .max()
                .unwrap();
            let needed = 3 * requests(pod, resource) + fourth;
            assert!(
                needed <= room(resource),
                "{case}: {resource}: {needed} thousandths of {}",
                room(resource)
            );
        }
        let limit = quantity(&pod["spec"]["containers"][0]["resources"]["limits"]["memory"]);
        assert!(
            3 * limit <= room("memory"),
            "{case}: the node runs out of memory before its processes reach their limits"
        );
    }
}

/// Production must fit without a zone. Engine, control and dashboard have the Spot nodes.
#[test]
#[ignore = "needs flux-oracle"]
fn controllers_and_observability_fit_the_general_nodes() {
    let standard = clusters().filter(|cluster| is_full_size(cluster));
    let standard = standard.map(|cluster| (cluster, "standard"));
    for (cluster, size) in standard.chain([("prod-nyc1", "small"), ("prod-sfo1", "small")]) {
        let environment = environment_of_size(cluster, size);
        let count = region_of(cluster)["worker_pools"]["general"]["count"]
            .as_u64()
            .unwrap();
        let nodes = if environment.name() == "production" {
            count - count.div_ceil(3)
        } else {
            count
        };
        let objects = built_objects()
            .iter()
            .filter(|built| built.cluster == cluster && built.kustomization != "apps");
        let objects: Vec<_> = objects
            .filter(|it| !DAEMONS.contains(&it.name()) && !runs_on_database_nodes(&it.object))
            .collect();
        assert!(
            objects
                .iter()
                .any(|built| built.name() == "loki" && requests(&built.object, "cpu") > 0),
            "{cluster}"
        );
        let coredns = json!({"cpu": "200m", "memory": "140Mi"});
        for resource in RESOURCES {
            let needed = objects
                .iter()
                .map(|built| requests_on_workers(&built.object, resource))
                .sum::<u64>()
                + quantity(&coredns[resource]);
            let available = nodes * room(&environment, cluster, "general", resource);
            println!(
                "{cluster}, {size}: {resource}: {}% of {nodes} nodes",
                100 * needed / available
            );
            assert!(
                needed <= available,
                "{cluster}, {size}: {resource}: {needed} thousandths of {available}"
            );
        }
    }
}

#[test]
fn the_small_production_with_a_standby_costs_at_most_2350_dollars() {
    let estimate = environment_of_size("prod-nyc1", "small")
        .estimate()
        .unwrap();
    let total = estimate.total().unwrap();
    assert!(total <= 2350.0, "{total}");
}

#[test]
#[ignore = "needs flux-oracle"]
fn processes_reach_their_own_memory_limit_before_that_of_the_container() {
    for cluster in clusters() {
        let general = &find(
            built_objects(),
            cluster,
            "FoundationDBCluster",
            "inferadb-fdb",
        )["spec"]["processes"]["general"];
        let own = list(&general["customParameters"])
            .find_map(|it| it.as_str()?.strip_circumfix("memory=", 'B'));
        let limit =
            &general["podTemplate"]["spec"]["containers"][0]["resources"]["limits"]["memory"];
        assert!(
            10 * quantity(&json!(own.unwrap())) <= 9 * quantity(limit),
            "{cluster}: {own:?} of {limit}"
        );
    }
}

/// The operator replaces a process when the `spec` of its claim changes.
#[test]
#[ignore = "needs flux-oracle"]
fn the_volume_size_only_changes_an_annotation() {
    let cluster = "prod-nyc1";
    let mut settings = find(built_objects(), cluster, "ConfigMap", "cluster-settings").clone();
    settings["data"]["FDB_VOLUME_SIZE"] = json!("777Gi");
    let mut expected = find(
        built_objects(),
        cluster,
        "FoundationDBCluster",
        "inferadb-fdb",
    )["spec"]
        .clone();
    expected["processes"]["general"]["volumeClaimTemplate"]["metadata"]["annotations"]["inferadb.com/volume-size"] =
        json!("777Gi");
    assert_eq!(*database(&build_database(cluster, &settings)), expected);
}
