//! After an import, the nodes keep their settings unless the user gives them up.

use acceptance_macros::acceptance;
use terraform_driver::{Kind, Workspace};

use crate::harness::configuration::Configuration;
use crate::harness::imports::import;
use crate::harness::world::World;

const REGISTRY: &str = "{apiVersion: v1alpha1, kind: RegistryAuthConfig, name: r.example.com, \
                        username: u, password: example}";
const SYSCTL: &str = "machine: {sysctls: {vm.swappiness: '7'}}";

async fn create_and_import(world: &World, kind: Kind, configuration: &Configuration) -> Workspace {
    let original = world.workspace(kind, configuration);
    original.apply().await.unwrap().succeeds();
    let workspace = original.copy().unwrap();
    import(&workspace, "inferadb_region.nyc1", &world.region_id()).await;
    import(&workspace, "inferadb_cluster.demo", &world.cluster_id()).await;
    workspace
}

fn encryption() -> [String; 2] {
    ["STATE", "EPHEMERAL"].map(|name| {
        format!(
            "{{apiVersion: v1alpha1, kind: VolumeConfig, name: {name}, \
             encryption: {{provider: luks2, keys: [{{slot: 0, nodeID: {{}}}}]}}}}"
        )
    })
}

#[acceptance(digitalocean)]
async fn a_configuration_that_lacks_settings_is_refused(kind: Kind) {
    let world = World::start().await;
    let configuration = |cluster: &str, control_plane: &str, pool: &str| {
        let extra = format!(
            "disk_encryption = true\nconfig_patches_wo = [{REGISTRY:?}]\n{cluster}\n\
             worker_pool {{\nname = \"db\"\ncount = 1\nmachine_type = \"small\"\n{pool}\n}}"
        );
        world.two_nodes(&extra).with_cluster(|it| {
            it.workers = 0;
            control_plane.clone_into(&mut it.control_plane_extra);
        })
    };
    let without_flannel = "{apiVersion: v1alpha1, kind: KubeFlannelCNIConfig, $patch: delete}";
    let complete = configuration(
        &format!("cert_sans = [\"a.example.com\"]\nconfig_patches = [{SYSCTL:?}]"),
        &format!("config_patches = [{without_flannel:?}]"),
        "taints = [\"dedicated=db:NoSchedule\"]",
    );
    let workspace = create_and_import(&world, kind, &complete).await;
    let configs = world.nodes().unwrap().configs().len();
    let lost = [
        "KubeAPIServerConfig.certExtraSANs[]",
        "KubeFlannelCNIConfig",
        "KubeletConfig.extraArgs.register-with-taints",
        "machine.certSANs[]",
        "machine.sysctls.vm.swappiness",
    ];
    let accepting = |paths: &[&str]| {
        let hcl = configuration(&format!("accept_config_loss = {paths:?}"), "", "").hcl();
        workspace.write("main.tf", &hcl).unwrap();
    };

    accepting(&[]);
    workspace.apply().await.unwrap().fails().says(&lost);
    accepting(&lost[1..]);
    workspace
        .plan()
        .await
        .unwrap()
        .fails()
        .says(&["would lose settings", lost[0]]);
    accepting(&lost);
    let plan = workspace.plan().await.unwrap().has_changes();
    plan.warns(&["Adds `KubeFlannelCNIConfig`", "Removes"]);

    workspace.write("main.tf", &complete.hcl()).unwrap();
    workspace.apply().await.unwrap().succeeds();
    assert_eq!(
        world.nodes().unwrap().configs().len(),
        configs,
        "no node has got a config"
    );
}

#[acceptance(digitalocean, slow)]
async fn disks_that_patches_encrypt_are_imported_without_steps(kind: Kind) {
    let world = World::start().await;
    let [state, ephemeral] = encryption();
    let configuration = world.two_nodes(&format!(
        "config_patches = [{REGISTRY:?}, {state:?}, {ephemeral:?}]"
    ));
    let workspace = create_and_import(&world, kind, &configuration).await;
    let configs = world.nodes().unwrap().configs().len();
    workspace.apply().await.unwrap().succeeds();
    assert_eq!(world.nodes().unwrap().configs().len(), configs);
    workspace.plan().await.unwrap().is_empty_plan();
}
