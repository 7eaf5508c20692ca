//! What a change of the machine config does, and what it does not do.

use acceptance_macros::acceptance;
use serde_json::json;
use terraform_driver::Kind;

use crate::harness::assertions::cluster;
use crate::harness::world::World;
use crate::security::write_only::{self, REGISTRY};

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

#[acceptance]
async fn an_apply_removes_only_what_its_plan_has_named(kind: Kind) {
    let world = World::start().await;
    let patched = |sysctls: &str, token: &str| {
        let secret = json!({
            "apiVersion": "v1", "kind": "Secret", "metadata": { "name": "token", "namespace": "default" },
            "stringData": { "token": token },
        });
        let manifest = json!({
            "apiVersion": "v1alpha1", "kind": "KubeInlineManifestConfig", "name": "token", "manifest": secret.to_string(),
        });
        world
            .two_nodes(&format!(
                "config_patches = [\"machine: {{sysctls: {{{sysctls}}}}}\"]"
            ))
            .with_cluster(|it| {
                it.control_plane_extra = format!("config_patches_wo = [jsonencode({manifest})]");
            })
    };
    let workspace = world.workspace(kind, &patched("vm.swappiness: '1'", "first-value"));
    workspace.apply().await.unwrap().succeeds();

    let changed = patched("vm.max_map_count: '262144'", "second-value");
    workspace.write("main.tf", &changed.hcl()).unwrap();
    let plan = workspace.plan().await.unwrap().has_changes();
    plan.warns(&[
        "Adds `machine.sysctls.vm.max_map_count`.",
        "Changes `KubeInlineManifestConfig[token].manifest` in `control-plane`.",
        "Removes `machine.sysctls.vm.swappiness`.",
    ])
    .warns(&["does not update or delete the objects", "`token`"]);

    let nodes = world.nodes().unwrap();
    let created = cluster(&workspace).await;
    let worker = created["nodes"]["general-0"]["instance_id"]
        .as_str()
        .unwrap();
    let config = nodes.config(worker).unwrap();
    let edited = config.replacen("sysctls:\n", "sysctls:\n        fs.file-max: \"9000\"\n", 1);
    nodes.apply_config(worker, &edited).await.unwrap();
    let applied = workspace.apply_plan().await.unwrap().fails();
    applied.says(&[
        "`general-0`",
        "the plan did not see",
        "`machine.sysctls.fs.file-max`",
    ]);

    workspace.apply().await.unwrap().succeeds();
    let rollout = &cluster(&workspace).await["rollout"];
    assert_eq!(
        rollout["added_paths"],
        json!(["machine.sysctls.vm.max_map_count"])
    );
    assert_eq!(
        rollout["removed_paths"],
        json!([
            "machine.sysctls.fs.file-max",
            "machine.sysctls.vm.swappiness"
        ])
    );
}

#[acceptance(slow)]
async fn a_new_registry_password_interrupts_nothing_and_can_differ_in_the_apply(kind: Kind) {
    let world = World::start().await;
    let with = |patches: &str| {
        let extra = format!(
            "max_disruption = \"none\"\nconfig_patches_wo = [{REGISTRY}]\nconfig_patches = [{patches}]"
        );
        world.two_nodes(&extra).with_cluster(|it| it.workers = 0)
    };
    let mut workspace = write_only::workspace(&world, kind, &with(""), "ephemeral");
    workspace.apply().await.unwrap().succeeds();

    workspace.set("TF_VAR_secret", "planned");
    workspace.plan().await.unwrap().has_changes();
    workspace.set("TF_VAR_secret", "applied");
    workspace.apply_plan().await.unwrap().succeeds();
    workspace.plan().await.unwrap().is_empty_plan();

    // Any flag of the API server restarts it.
    let flag = "{apiVersion: v1alpha1, kind: KubeAPIServerConfig, extraArgs: {event-ttl: 2h}}";
    let hcl = with(&format!("{flag:?}")).hcl();
    workspace.write("main.tf", &hcl).unwrap();
    let plan = workspace.plan().await.unwrap().fails();
    plan.says(&["exceed `max_disruption`"]);
}
