//! What a change of the machine config does, and what it does not do.

use acceptance_macros::acceptance;
use terraform_driver::Kind;

use crate::harness::world::World;

#[acceptance]
async fn no_setting_is_ignored_silently(kind: Kind) {
    let world = World::start().await;
    let workspace = world.workspace(kind, &world.two_nodes(""));
    workspace.apply().await.unwrap().succeeds();
    let write = |patch: &str| {
        let configuration = world.two_nodes("").with_cluster(|it| {
            it.control_plane_extra = format!("config_patches = [{patch:?}]");
        });
        workspace.write("main.tf", &configuration.hcl()).unwrap();
    };

    write("machine: {install: {extraKernelArgs: [mitigations=off]}}");
    let plan = workspace.plan().await.unwrap().fails();
    plan.says(&["no effect", "extraKernelArgs", "`schematic_id`"]);

    write("{apiVersion: v1alpha1, kind: KubeProxyConfig, mode: ipvs}");
    let applied = workspace.apply().await.unwrap().succeeds();
    applied.warns(&["Talos warns", "control-plane-0", "is not recommended"]);
}
