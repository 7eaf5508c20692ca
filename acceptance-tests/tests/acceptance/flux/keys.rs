//! What `inferadb_flux` creates only once: generated keys, keys for buckets, and a region's role.

use acceptance_macros::acceptance;
use serde_json::Value as Json;
use terraform_driver::Kind;

use super::live::config_map;
use super::revisions::Fleet;
use super::stored::assert_names_stay;
use crate::harness::leaks::assert_files_are_free_of;

const STORES: &str = r#"resource "inferadb_fdb_backup" "demo" {
  for_each  = toset(["own", "other"])
  name      = "backups-${each.key}"
  region_id = inferadb_region.nyc1.id
}"#;

fn configure(fleet: &Fleet, role: &str, readable: &str) {
    let extra = format!(
        r#"initial_values    = {{ ROLE = "{role}" }}
        substitute        = true
        secret_store      = "digitalocean/nyc3"
        generated_secrets = {{ "shop/env" = {{ MASTER = "random", SIGNING = "ed25519" }} }}
        bucket_key {{
          secret              = "shop/bucket"
          backup_id           = inferadb_fdb_backup.demo["own"].id
          readable_backup_ids = [{readable}]
        }}"#
    );
    fleet.configure("hello", &extra);
}

pub(super) async fn secret(fleet: &Fleet, name: &str, key: &str) -> String {
    let command =
        format!("-n shop get secret {name} -o go-template={{{{.data.{key}|base64decode}}}}");
    fleet.live.kubectl(&command).await
}

/// Returns the grants of each key for buckets.
fn grants(fleet: &Fleet) -> Vec<String> {
    let keys = fleet
        .world
        .digitalocean()
        .call("GET", "/v2/spaces/keys", &Json::Null);
    let keys = keys.unwrap().to_string();
    let mut grants: Vec<String> = (keys.split("\"grants\":").skip(1))
        .map(|rest| rest[..=rest.find(']').unwrap()].to_owned())
        .collect();
    grants.sort();
    grants
}

/// Returns a fleet with each kind of key, before its first apply.
pub(super) async fn with_keys(kind: Kind) -> Fleet {
    let fleet = Fleet::start(kind).await;
    fleet.workspace.write("stores.tf", STORES).unwrap();
    fleet.merge(
        "clusters/a/role.yaml",
        &config_map("default", "role", "${ROLE}"),
    );
    configure(&fleet, "standby", "");
    fleet
}

#[acceptance(digitalocean, needs = "flux-live, flux-installer, schemas, unzip")]
async fn no_apply_replaces_a_generated_key_or_a_role(kind: Kind) {
    let mut fleet = with_keys(kind).await;
    fleet.plan().await.has_changes();
    fleet.workspace.apply_plan().await.unwrap().succeeds();
    assert_names_stay(&fleet).await;
    fleet.plan().await.is_empty_plan();
    let master = secret(&fleet, "env", "MASTER").await;
    let access = secret(&fleet, "bucket", "secret").await;
    assert_eq!(master.len(), 44);
    let signing = secret(&fleet, "env", "SIGNING").await;
    let signing = signing.lines().nth(1).unwrap();
    assert_files_are_free_of(&fleet.workspace, &[&master, &access, signing]);
    assert_eq!(fleet.value("default", "role").await, "standby");

    the_role_belongs_to_the_failover(&fleet).await;
    keys_for_buckets_follow_their_grants(&fleet).await;
    the_store_and_the_cluster_restore_each_other(&mut fleet, &master).await;

    let destroyed = fleet.workspace.destroy().await.unwrap().succeeds();
    destroyed.warns(&["The generated keys stay", "/env`"]);
    let left = fleet.world.inventory().await;
    assert_eq!(left.counts(), [("bucket".to_owned(), 1)].into());
    assert!(left.of("bucket")[0].name.starts_with("inferadb-keys-"));
}

async fn the_role_belongs_to_the_failover(fleet: &Fleet) {
    let set_role = async |role: &str| {
        let patch = format!(r#"{{"data":{{"ROLE":{role}}}}}"#);
        let command = "-n flux-system patch configmap cluster-state --type=merge -p";
        fleet.live.kubectl(&format!("{command} {patch}")).await;
    };
    set_role("null").await;
    (fleet.apply().await.fails()).says(&["has lost `ROLE`", "after a failover"]);
    set_role("\"active\"").await;
    fleet.plan().await.is_empty_plan();
    configure(fleet, "retired", "");
    let annotate = "-n flux-system annotate configmap cluster-state";
    let pin = format!("{annotate} kustomize.toolkit.fluxcd.io/reconcile");
    fleet.live.kubectl(&format!("{pin}=disabled")).await;
    (fleet.apply().await.fails()).says(&["Another command is changing", "failover"]);
    fleet.live.kubectl(&format!("{pin}-")).await;
    fleet.apply().await.succeeds();
    assert_eq!(fleet.value("default", "role").await, "active");

    fleet.merge(
        "clusters/a/role.yaml",
        &config_map("default", "'${ROLE}'", "a"),
    );
    fleet
        .plan()
        .await
        .fails()
        .says(&["A variable decides what"]);
    fleet.merge("clusters/a/role.yaml", &config_map("default", "role", "a"));
}

async fn keys_for_buckets_follow_their_grants(fleet: &Fleet) {
    let own = r#"{"bucket":"backups-own","permission":"readwrite"}"#;
    let (first, second) = (
        format!("[{own}]"),
        format!(r#"[{{"bucket":"backups-other","permission":"read"}},{own}]"#),
    );
    assert_eq!(grants(fleet), [first.as_str()]);
    let readable = r#"inferadb_fdb_backup.demo["other"].id, "${inferadb_region.nyc1.id}/not-yet""#;
    configure(fleet, "retired", readable);
    fleet.apply().await.succeeds();
    assert_eq!(grants(fleet), [second.as_str(), first.as_str()]);
    let credentials = secret(fleet, "bucket", "credentials").await;
    assert!(credentials.contains(&secret(fleet, "bucket", "id").await));
    fleet.plan().await.is_empty_plan();

    // The pods have had their time to replace the first key.
    let older = "-n shop annotate --overwrite secret bucket inferadb.com/key-created=0";
    fleet.live.kubectl(older).await;
    fleet.apply().await.succeeds();
    assert_eq!(grants(fleet), [second.as_str()]);
}

async fn the_store_and_the_cluster_restore_each_other(fleet: &mut Fleet, master: &str) {
    let other = r#"-n shop patch secret env --type=merge -p {"stringData":{"MASTER":"other"}}"#;
    fleet.live.kubectl(other).await;
    configure(fleet, "standby", "");
    (fleet.apply().await.fails()).says(&["has another `MASTER` than the cluster"]);
    fleet.live.kubectl("-n shop delete secret env").await;
    fleet.apply().await.succeeds();
    assert_eq!(secret(fleet, "env", "MASTER").await, master);

    // The Secret loses its given value, and keeps the generated ones.
    fleet.workspace.set("TF_VAR_shop_password", "");
    let file = std::fs::read_to_string(fleet.workspace.path().join("flux.tf")).unwrap();
    let raised = file.replace("substitute ", "secrets_wo_version = 2\nsubstitute ");
    fleet.workspace.write("flux.tf", &raised).unwrap();
    fleet.apply().await.succeeds();
    let data = (fleet.live)
        .kubectl("-n shop get secret env -o jsonpath={.data}")
        .await;
    assert!(data.contains("MASTER") && !data.contains("PASSWORD"));
}
