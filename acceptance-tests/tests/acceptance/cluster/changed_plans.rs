//! Plans of running clusters: what they refuse, what they leave alone, and what they renew.

use std::fs;

use acceptance_macros::acceptance;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde_json::{Value as Json, json};
use talos::credentials::{expiry, kubeconfig, kubernetes_certificate};
use talos::secrets::SecretsBundle;
use terraform_driver::Kind;
use test_support::versions::{KUBERNETES, TALOS};

use crate::harness::assertions::cluster;
use crate::harness::configuration::Configuration;
use crate::harness::kubernetes;
use crate::harness::world::World;

/// Returns a configuration with one control-plane node and one worker.
fn small(world: &World) -> Configuration {
    world.cluster().with_cluster(|it| {
        it.control_plane = 1;
        it.workers = 1;
    })
}

/// Returns the configuration of a cluster whose state contains `kubeconfig` and `talosconfig`.
fn with_credentials(configuration: Configuration) -> Configuration {
    configuration.with_cluster(|it| it.extra = "credentials_in_state = true".to_owned())
}

#[acceptance(opentofu)]
async fn accepts_unknown_values_that_turn_out_unchanged(kind: Kind) {
    let world = World::start().await;
    // `terraform_data` stands for a data source that is read during the apply.
    let catalogue = |release: &str, kubernetes: &str| {
        let hcl = small(&world).with_cluster(|it| it.workers = 1).hcl();
        let hcl = hcl
            .replace(
                &format!("\"{TALOS}\""),
                "terraform_data.catalogue.output.talos",
            )
            .replace(
                &format!("\"{KUBERNETES}\""),
                "terraform_data.catalogue.output.kubernetes",
            )
            .replace("\"medium\"", "terraform_data.catalogue.output.machine")
            .replace("\"large\"", "terraform_data.catalogue.output.machine");
        format!(
            "{hcl}\nresource \"terraform_data\" \"catalogue\" {{\n  input = {{ release = \"{release}\", talos = \"{TALOS}\", \
             kubernetes = \"{kubernetes}\", machine = \"medium\" }}\n}}\n"
        )
    };
    let workspace = world.workspace(kind, &small(&world));
    workspace
        .write("main.tf", &catalogue("1", "1.33.5"))
        .unwrap();
    workspace.apply().await.unwrap().succeeds();
    let before = cluster(&workspace).await;

    workspace
        .write("main.tf", &catalogue("2", "1.33.5"))
        .unwrap();
    workspace.plan().await.unwrap().has_changes();
    workspace.apply_plan().await.unwrap().succeeds();
    assert_eq!(cluster(&workspace).await, before);
    workspace.plan().await.unwrap().is_empty_plan();

    // The apply compares them.
    workspace
        .write("main.tf", &catalogue("3", KUBERNETES))
        .unwrap();
    workspace.apply().await.unwrap().fails().says(&[&format!(
        "Kubernetes cannot be upgraded from 1.33.5 to {KUBERNETES} in one step"
    )]);
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

/// Terraform plans an update before it destroys or replaces a resource, and ends if that plan has
/// an error.
#[acceptance(opentofu, slow)]
async fn destroys_whatever_the_configuration_asks_for(kind: Kind) {
    let world = World::start().await;
    let old = small(&world).with_cluster(|it| "1.33.5".clone_into(&mut it.kubernetes_version));
    let workspace = world.workspace(kind, &old);
    workspace.apply().await.unwrap().succeeds();

    workspace.write("main.tf", &small(&world).hcl()).unwrap();
    workspace.plan().await.unwrap().fails().says(&[&format!(
        "Kubernetes cannot be upgraded from 1.33.5 to {KUBERNETES} in one step"
    )]);
    let replace = [
        "plan",
        "-json",
        "-input=false",
        "-detailed-exitcode",
        "-replace=inferadb_cluster.demo",
    ];
    // The provider cannot tell which cluster the option is for.
    workspace
        .run(&replace)
        .await
        .unwrap()
        .fails()
        .says(&["Kubernetes cannot be upgraded"]);
    workspace
        .run(&["taint", "inferadb_cluster.demo"])
        .await
        .unwrap()
        .succeeds();
    assert_eq!(
        workspace.plan().await.unwrap().has_changes().planned()["inferadb_cluster.demo"],
        "replace"
    );
    workspace
        .run(&["untaint", "inferadb_cluster.demo"])
        .await
        .unwrap()
        .succeeds();

    let pool = "worker_pool {\n name = \"new\"\n count = 1\n machine_type = \"m99.huge\"\n }";
    let typo = old.with_cluster(|it| pool.clone_into(&mut it.extra));
    workspace.write("main.tf", &typo.hcl()).unwrap();
    workspace
        .plan()
        .await
        .unwrap()
        .fails()
        .says(&["Machine type `m99.huge` does not exist", "machine_type"]);
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

#[acceptance(slow)]
async fn accepts_talos_versions_without_v(kind: Kind) {
    let world = World::start().await;
    let configuration =
        small(&world).with_cluster(|it| TALOS[1..].clone_into(&mut it.talos_version));
    let workspace = world.workspace(kind, &configuration);
    workspace.apply().await.unwrap().succeeds();
    let created = cluster(&workspace).await;
    assert_eq!(
        (
            &created["config_contract"],
            &created["nodes"]["general-0"]["talos_version"]
        ),
        (&json!(TALOS), &json!(TALOS))
    );
    workspace.plan().await.unwrap().is_empty_plan();
    workspace.write("main.tf", &small(&world).hcl()).unwrap();
    workspace.plan().await.unwrap().is_empty_plan();
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

#[acceptance(slow)]
async fn the_talosconfig_names_the_existing_nodes(kind: Kind) {
    let world = World::start().await;
    let workspace = world.workspace(kind, &with_credentials(world.cluster()));
    workspace.apply().await.unwrap().succeeds();
    let before = cluster(&workspace).await;
    let instance = before["nodes"]["control-plane-1"]["instance_id"]
        .as_str()
        .unwrap();
    world.terminate_instance(instance).await;
    workspace.apply().await.unwrap().succeeds();

    let after = cluster(&workspace).await;
    let talosconfig: Json = serde_saphyr::from_str(after["talosconfig"].as_str().unwrap()).unwrap();
    let nodes = after["nodes"].as_object().unwrap();
    let control_plane: Vec<&Json> = nodes
        .iter()
        .filter(|(name, _)| name.starts_with("control-plane"))
        .map(|(_, node)| &node["private_ip"])
        .collect();
    assert_eq!(
        talosconfig["contexts"]["demo"]["nodes"]
            .as_array()
            .unwrap()
            .iter()
            .collect::<Vec<_>>(),
        control_plane
    );
    assert_eq!(
        after["kubeconfig"], before["kubeconfig"],
        "the kubeconfig does not name nodes"
    );
    workspace.plan().await.unwrap().is_empty_plan();
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

/// Other providers connect to the cluster while Terraform plans.
#[acceptance(slow)]
async fn plans_know_the_credentials_of_a_changed_cluster(kind: Kind) {
    let world = World::start().await;
    let workspace = world.workspace(kind, &with_credentials(small(&world)));
    workspace.apply().await.unwrap().succeeds();
    let patch = "config_patches = [yamlencode({ machine = { sysctls = { \"vm.max_map_count\" = \
                 \"262144\" } } })]";
    let changed = small(&world).with_cluster(|it| {
        it.workers = 2;
        it.extra = patch.into();
    });
    workspace.write("main.tf", &changed.hcl()).unwrap();
    workspace.plan().await.unwrap().has_changes();
    let plan = workspace.show_plan().await.unwrap();
    let changes = plan["resource_changes"].as_array().unwrap();
    let cluster = changes
        .iter()
        .find(|change| change["address"] == "inferadb_cluster.demo")
        .unwrap();
    for attribute in ["id", "endpoint", "kubeconfig", "talosconfig"] {
        assert_eq!(
            cluster["change"]["after_unknown"][attribute],
            Json::Null,
            "{attribute}"
        );
    }
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

#[acceptance]
async fn renews_credentials_that_expire_soon(kind: Kind) {
    let world = World::start().await;
    let workspace = world.workspace(kind, &with_credentials(small(&world)));
    workspace.apply().await.unwrap().succeeds();
    let before = cluster(&workspace).await;

    // The state as it is a day before the kubeconfig expires.
    let path = workspace.path().join("terraform.tfstate");
    let mut state: Json = serde_json::from_slice(&fs::read(&path).unwrap()).unwrap();
    state["serial"] = (state["serial"].as_u64().unwrap() + 1).into();
    let resources = state["resources"].as_array_mut().unwrap();
    let instance = &mut resources
        .iter_mut()
        .find(|resource| resource["type"] == "inferadb_cluster")
        .unwrap()["instances"][0];
    let private: Json = serde_json::from_slice(
        &STANDARD
            .decode(instance["private"].as_str().unwrap())
            .unwrap(),
    )
    .unwrap();
    let bundle: SecretsBundle =
        serde_json::from_value(private["private"]["bundle"].clone()).unwrap();
    let endpoint = before["endpoint"].as_str().unwrap();
    let client = kubernetes_certificate(&bundle, "ada", &[], time::Duration::DAY).unwrap();
    let kubeconfig = kubeconfig(&bundle, "demo", endpoint, &client);
    instance["attributes"]["kubeconfig"] = kubeconfig.as_str().into();
    fs::write(&path, state.to_string()).unwrap();

    workspace.plan().await.unwrap().has_changes();
    workspace.apply_plan().await.unwrap().succeeds();
    let after = cluster(&workspace).await;
    let renewed = after["kubeconfig"].as_str().unwrap();
    assert!(expiry(renewed) > expiry(&kubeconfig));
    assert_eq!(
        after["talosconfig"], before["talosconfig"],
        "it is valid for a year"
    );
    assert_eq!(
        kubernetes::node_names_with(renewed).await.len(),
        2,
        "the new kubeconfig works"
    );
    workspace.plan().await.unwrap().is_empty_plan();
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

#[acceptance(aws)]
async fn keeps_tags_for_kubernetes_and_omits_null_tags(kind: Kind) {
    let world = World::start().await;
    let tags = |tags: &str| {
        let configuration = world
            .region()
            .with(|it| it.region_extra = format!("tags = {{ {tags} }}"));
        format!(
            "{}\nresource \"terraform_data\" \"build\" {{}}\n",
            configuration.hcl()
        )
    };
    let workspace = world.workspace(kind, &world.region());
    // AWS' load balancer controller finds subnets by the first tag. The second one is unknown in
    // the plan, and then null.
    let role = "\"kubernetes.io/role/elb\" = \"1\"";
    let release = "release = terraform_data.build.id == \"v1\" ? \"yes\" : null";
    workspace
        .write("main.tf", &tags(&format!("{role}, {release}")))
        .unwrap();
    workspace.apply().await.unwrap().succeeds();
    workspace.plan().await.unwrap().is_empty_plan();
    let has_role = |object: &&sandbox::Object| {
        object
            .tags
            .get("kubernetes.io/role/elb")
            .is_some_and(|value| value == "1")
    };
    assert_eq!(
        world
            .inventory()
            .await
            .of("subnet")
            .into_iter()
            .filter(has_role)
            .count(),
        3
    );

    workspace.write("main.tf", &tags("")).unwrap();
    workspace.apply().await.unwrap().succeeds();
    workspace.plan().await.unwrap().is_empty_plan();
    assert_eq!(
        world
            .inventory()
            .await
            .of("subnet")
            .into_iter()
            .filter(has_role)
            .count(),
        0
    );
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}
