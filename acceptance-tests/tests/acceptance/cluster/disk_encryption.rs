//! Talos' own encryption of the system volumes.

use acceptance_macros::acceptance;
use terraform_driver::Kind;

use crate::harness::assertions::{cluster, valid_configs};
use crate::harness::imports::import_region_and_cluster;
use crate::harness::world::World;

const ENABLED: &str = "disk_encryption = true";

/// Returns a list with a patch that gives `EPHEMERAL` a further key.
fn with_key(passphrase: &str) -> String {
    format!(
        r#"[yamlencode({{
          apiVersion = "v1alpha1", kind = "VolumeConfig", name = "EPHEMERAL"
          encryption = {{ provider = "luks2", keys = [{{ slot = 1, static = {{ passphrase = "{passphrase}" }} }}] }}
        }})]"#
    )
}

#[acceptance(digitalocean)]
async fn new_nodes_are_encrypted_and_stay_so(kind: Kind) {
    let world = World::start().await;
    let workspace = world.workspace(kind, &world.two_nodes(ENABLED));
    workspace.apply().await.unwrap().succeeds();
    valid_configs(&world);
    for config in world.nodes().unwrap().configs() {
        assert_eq!(config.matches("nodeID: {}").count(), 2);
    }

    let imported = workspace.copy().unwrap();
    import_region_and_cluster(&imported).await;
    assert_eq!(cluster(&imported).await["disk_encryption"], true);
    imported.plan().await.unwrap().is_empty_plan();

    let write = |extra: &str| workspace.write("main.tf", &world.two_nodes(extra).hcl());
    write("").unwrap();
    let refusal = ["`disk_encryption` cannot be changed", "Set it to `true`"];
    workspace.plan().await.unwrap().fails().says(&refusal);
    write(&format!("{ENABLED}\nconfig_patches = {}", with_key("a"))).unwrap();
    workspace.plan().await.unwrap().has_changes();
}

#[acceptance(digitalocean)]
async fn no_change_locks_a_node_out_of_its_disk(kind: Kind) {
    let world = World::start().await;
    let workspace = world.workspace(kind, &world.two_nodes(""));
    workspace.apply().await.unwrap().succeeds();
    let write = |extra: &str| workspace.write("main.tf", &world.two_nodes(extra).hcl());
    let refusal = ["The encryption of the volume `EPHEMERAL`"];

    write(ENABLED).unwrap();
    let plan = workspace.plan().await.unwrap();
    plan.fails().says(&["Set it to `false`"]);
    for attribute in ["config_patches", "config_patches_wo"] {
        write(&format!("{attribute} = {}", with_key("a"))).unwrap();
        workspace.plan().await.unwrap().fails().says(&refusal);
    }

    // With write-only patches, the state no longer says which keys the nodes have.
    write(r#"config_patches_wo = ["machine: {sysctls: {vm.swappiness: '1'}}"]"#).unwrap();
    workspace.apply().await.unwrap().succeeds();
    write(&format!("config_patches_wo = {}", with_key("a"))).unwrap();
    workspace.apply().await.unwrap().fails().says(&refusal);
    let configs = world.nodes().unwrap().configs();
    assert!(configs.iter().all(|config| !config.contains("luks2")));
}
