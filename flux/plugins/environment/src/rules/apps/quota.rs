//! Whether an app fits its ResourceQuota and its LimitRange. It counts the pods that always run, so
//! a release or an autoscaler can still reach the quota.

use inferadb_fleet::checks::Subject;
use inferadb_go_compat::built_in::parse_quantity;
use serde_json::Value as Json;

use super::{App, Obstacle, containers, items};

const GIB: f64 = 1024.0 * 1024.0 * 1024.0;

/// In cores and bytes.
#[derive(Default)]
struct Demand {
    pods: f64,
    cpu: f64,
    memory: f64,
    storage: f64,
}

pub(super) fn obstacles<'c>(app: &App<'c, '_>) -> Vec<Obstacle<'c>> {
    let of_platform = |kind| {
        let mut objects = app
            .in_namespace(kind)
            .filter(|it| it.object.name() == "app");
        objects
            .next()
            .map_or(&Json::Null, |it| &it.object.0["spec"])
    };
    let (quota, defaults) = (
        &of_platform("ResourceQuota")["hard"],
        &of_platform("LimitRange")["limits"][0],
    );
    let mut obstacles = Vec::new();
    for (subject, template, start) in app.workloads() {
        let limit = &defaults["default"]["memory"];
        let exceeds_default = |container: &Json| {
            let resources = &container["resources"];
            resources["limits"]["memory"].is_null()
                && parse_quantity(limit)
                    .is_some_and(|it| amount(&resources["requests"]["memory"]) > it)
        };
        if containers(&template["spec"]).any(exceeds_default) {
            let message = format!(
                "a container requests more memory than its default limit of {}. Set `resources.limits.memory`.",
                limit.as_str().unwrap_or_default()
            );
            obstacles.push((subject, format!("{start}spec.containers"), message));
        }
    }
    let demand = demand(app, &defaults["defaultRequest"]);
    for (resource, key, needed, unit) in [
        ("pods", "pods", demand.pods, 1.0),
        ("requests.cpu", "cpu", demand.cpu, 1.0),
        ("requests.memory", "memory_gib", demand.memory, GIB),
        ("requests.storage", "storage_gib", demand.storage, GIB),
    ] {
        if parse_quantity(&quota[resource]).is_some_and(|allowed| needed > allowed + 1e-6) {
            let message = format!(
                "the app requests more than its quota. Request less, or set `apps.{}.quota.{key}` to \
                 at least {}.",
                app.name,
                (needed / unit).ceil()
            );
            obstacles.push((app.layer, "spec.path".to_owned(), message));
        }
    }
    obstacles
}

fn demand(app: &App<'_, '_>, default_request: &Json) -> Demand {
    let mut demand = Demand::default();
    let size_of = |claim: &Json| amount(&claim["spec"]["resources"]["requests"]["storage"]);
    let mut add_pods = |count: f64, containers: Vec<&Json>, storage: f64| {
        // Without a request, Kubernetes uses the limit.
        let request = |container: &&Json, name: &str| {
            let resources = &container["resources"];
            let values = [
                &resources["requests"],
                &resources["limits"],
                default_request,
            ];
            values
                .into_iter()
                .find_map(|it| parse_quantity(&it[name]))
                .unwrap_or_default()
        };
        let total = |name| containers.iter().map(|it| request(it, name)).sum::<f64>();
        demand.pods += count;
        demand.cpu += count * total("cpu");
        demand.memory += count * total("memory");
        demand.storage += count * storage;
    };
    for (subject, template, _) in app.workloads() {
        let claims = items(&subject.object.0["spec"]["volumeClaimTemplates"]);
        let containers = items(&template["spec"]["containers"]).collect();
        add_pods(
            replicas(app, subject),
            containers,
            claims.map(size_of).sum(),
        );
    }
    for cluster in app
        .objects()
        .filter(|it| it.object.is("postgresql.cnpg.io", "Cluster"))
    {
        let spec = &cluster.object.0["spec"];
        let storage = amount(&spec["storage"]["size"]) + amount(&spec["walStorage"]["size"]);
        add_pods(amount(&spec["instances"]), vec![spec], storage);
    }
    let claims = app.in_namespace("PersistentVolumeClaim");
    demand.storage += claims.map(|it| size_of(&it.object.0)).sum::<f64>();
    demand
}

/// Returns how many pods of a workload run at least.
fn replicas(app: &App<'_, '_>, workload: Subject<'_>) -> f64 {
    let autoscaler = app.autoscaler_of(workload.object.name());
    let count = autoscaler.map_or(
        &workload.object.0["spec"]["replicas"],
        |it| &it["minReplicas"],
    );
    count.as_f64().unwrap_or(1.0)
}

fn amount(quantity: &Json) -> f64 {
    parse_quantity(quantity).unwrap_or_default()
}
