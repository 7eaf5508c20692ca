//! A step of `apply` is done when it has been rolled out, and all that passed before still passes.

use inferadb_environment::settings::{Change, schema};
use serde_json::json;

use super::production::Production;

const HEALTHY: &str =
    "fdb_database_available=1 fdb_data_healthy=1 fdb_fault_tolerance_data_nodes=2";

impl Production {
    /// Lets the operator of `sfo1` begin a change with the next apply, and never finish it.
    fn slow_down_operator(&self, work: &str) {
        self.workspace.write("home/sfo1.sample", HEALTHY);
        let rolling = database(2, json!({ "reconciled": 1, work: 2 }));
        self.workspace.write("home/rolling", &rolling);
        self.workspace
            .write("home/sfo1.effect", "cp rolling sfo1.database");
        self.finish_rollout(1);
    }

    fn finish_rollout(&self, generation: u64) {
        let object = database(generation, json!({ "reconciled": generation }));
        self.workspace.write("home/sfo1.database", &object);
    }
}

fn database(generation: u64, generations: serde_json::Value) -> String {
    let leaving = json!({ "removalTimestamp": "2027-01-15T08:00:00Z" });
    let mut object = json!({
        "metadata": { "name": "inferadb-fdb", "generation": generation },
        "status": { "processGroups": [leaving, {}, {}] },
    });
    object["status"]["generations"] = generations;
    object.to_string()
}

#[test]
#[ignore = "needs kustomize, schemas"]
fn a_database_without_its_hold_does_not_shrink_with_the_release_that_brings_it() {
    let production = Production::new();
    let nodes = "--set regions.sfo1.worker_pools.database.count";
    production.merge(&format!("{nodes}=12"));
    production.apply("sfo1 --yes").exits(0);
    let upgrade = format!("upgrade production --to {}", production.releases[1]);
    production.run(&upgrade).exits(0);
    production.merge(&format!("{nodes}=9"));
    production.change("update", 2);
    for options in ["", "--repair"] {
        production
            .apply(&format!("sfo1 --yes {options}"))
            .exits(2)
            .says("the database does not hold its nodes yet");
    }
    assert_eq!(production.applied(), "");

    production.workspace.write("home/sfo1.hold", "{}");
    production.apply("sfo1 --yes").exits(0);
    assert_eq!(production.applied(), "sfo1");
    assert_eq!(production.commits(), ["Apply sfo1"]);
}

#[test]
#[ignore = "exhaustive, needs kustomize, schemas"]
fn a_longer_retention_is_not_applied_to_the_past() {
    let production = Production::new();
    let days_kept = || {
        let since: u64 = production
            .setting("sfo1", "FDB_BACKUP_KEPT_SINCE")
            .parse()
            .unwrap();
        (std::time::UNIX_EPOCH.elapsed().unwrap().as_secs() - since) / 86_400
    };
    // The second change finds only what the first retention has left.
    for days in [90, 365] {
        production.merge(&format!(
            "--set backup.restorable_days={days} --set backup.noncurrent_days={days}"
        ));
        production.apply("sfo1 --yes").exits(0);
        assert_eq!(days_kept(), 27);
    }
}

#[test]
#[ignore = "slow, needs kustomize, schemas"]
fn the_standby_has_rolled_out_each_key_of_the_database_before_the_active_region_gets_it() {
    let changes = [("volume_size", "900Gi")];
    let keys = schema()["properties"]["database"]["properties"].as_object();
    for (key, schema) in keys.unwrap() {
        if matches!(Change::in_schema(schema), Some(Change::Never(_))) {
            continue;
        }
        let value = changes.iter().find(|(name, _)| name == key);
        let (_, value) = value.unwrap_or_else(|| panic!("add a value for `{key}`"));
        let production = Production::new();
        production.slow_down_operator("needsPodDeletion");
        let stops = |reason| {
            let run = production.apply_in_vain().says(reason);
            run.says("Stopped at prod-sfo1");
        };
        production.merge(&format!("--set database.{key}={value}"));
        stops("the operator replaces pods");
        production.finish_rollout(2);
        let workspace = &production.workspace;
        workspace.write("home/sfo1.sample", &HEALTHY.replace("=2", "=1"));
        stops("the loss of 1 nodes, and before of 2");
        workspace.write("home/sfo1.sample", HEALTHY);
        workspace.shell("rm home/sfo1.effect");
        production.apply("--yes").exits(0);
    }
}

#[test]
#[ignore = "needs kustomize"]
fn a_volume_that_has_not_grown_stops_at_the_standby() {
    let production = Production::new();
    let workspace = &production.workspace;
    let claims = |capacity: &str| {
        let status = json!({
            "capacity": { "storage": capacity },
            "conditions": [{ "type": "ControllerResizeError", "message": "the limit is reached" }],
        });
        let spec = json!({ "resources": { "requests": { "storage": "1024Gi" } } });
        json!([{ "metadata": { "name": "data" }, "spec": spec, "status": status }]).to_string()
    };
    workspace.write("home/claims", &claims("64Gi"));
    workspace.write("home/sfo1.effect", "cp claims sfo1.persistentvolumeclaims");
    production.change("update", 2);
    production
        .apply("--yes --timeout 3s")
        .exits(1)
        .says("its volume has 64Gi instead of 1024Gi: the limit is reached");
    assert_eq!(production.applied(), "sfo1");
    workspace.write("home/sfo1.persistentvolumeclaims", &claims("1Ti"));
    production.apply("--yes").exits(0);
}

#[test]
#[ignore = "needs kustomize"]
fn a_known_error_of_the_database_hides_no_other() {
    let production = Production::new();
    let workspace = &production.workspace;
    workspace.write("home/sfo1.sample", "fdb_database_available=1");
    workspace.write(
        "home/sfo1.effect",
        "echo fdb_database_available=0 >sfo1.sample",
    );
    production.change("update", 2);
    production
        .apply("--yes --accept-problems --timeout 3s")
        .exits(1)
        .says("accepting this problem: Database in prod-sfo1: some data has fewer replicas")
        .says("Database in prod-sfo1: unavailable");
    assert_eq!(production.applied(), "sfo1");
}

#[test]
#[ignore = "needs kustomize"]
fn a_broken_app_neither_blocks_a_change_nor_hides_another_app() {
    let mut production = Production::with_apps(&["blog", "shop"]);
    let is_down = production.workspace.path("home/shop.down");
    let _gateway = production.start_gateway(move |path| {
        let fails = path == "/healthz/blog" || is_down.exists();
        if fails { 503 } else { 200 }
    });
    let workspace = &production.workspace;

    production.change("update", 2);
    production
        .apply("nyc1 --yes --timeout 1s")
        .exits(1)
        .says("prod-nyc1 is up to date");

    production.change("update", 3);
    workspace.write("home/nyc1.effect", "touch shop.down");
    production
        .apply("nyc1 --yes --accept-problems --timeout 3s")
        .exits(1)
        .says("after the change of prod-nyc1: the smoke test of `prod-nyc1` failed at `shop`");
}
