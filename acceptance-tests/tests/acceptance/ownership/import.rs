//! Imports of clusters that another state has created. The plan after the import is empty.

use acceptance_macros::acceptance;
use serde_json::json;
use terraform_driver::Kind;
use test_support::versions::TALOS;

use crate::harness::assertions;
use crate::harness::aws;
use crate::harness::cloud::Cloud;
use crate::harness::configuration::Configuration;
use crate::harness::configuration::large_manifest;
use crate::harness::imports::{import, import_region_and_cluster};
use crate::harness::world::World;

/// A cluster with all attributes that an import must read, with patches for Talos v1.13 or earlier.
const EVERYTHING: &str = r#"
  ingress                      = true
  kubernetes_api_allowed_cidrs = ["127.0.0.0/8", "10.0.0.0/8"]
  talos_api_allowed_cidrs      = ["127.0.0.0/8"]
  cert_sans                    = ["demo.example.com", "192.0.2.7"]
  tags                         = { cost = "7" }

  config_patches = [
    yamlencode({
      cluster = {
        network         = { cni = { name = "none" } }
        proxy           = { disabled = true }
        inlineManifests = [{ name = "cilium", contents = "apiVersion: v1\nkind: Namespace\nmetadata:\n  name: cilium-system\n" }]
      }
    }),
    yamlencode({ machine = { sysctls = { "vm.max_map_count" = "262144" }, certSANs = ["talos.example.com"] } }),
  ]

  worker_pool {
    name         = "database"
    count        = 2
    machine_type = "m6i.xlarge"
    disk_size    = 120
    disk_type    = "gp2"
    zones        = ["us-east-1b", "us-east-1a"]
    labels       = { "inferadb.com/pool" = "database", tier = "data" }
    annotations  = { "inferadb.com/note" = "a: b # c" }
    taints       = ["dedicated=database:NoSchedule", "slow:PreferNoSchedule"]
    config_patches = [
      yamlencode({ machine = { nodeLabels = { patched = "yes" } } }),
    ]
  }
"#;

/// Returns [`EVERYTHING`] without what the cloud does not support.
fn supported_attributes(world: &World) -> String {
    if world.cloud() == Cloud::Aws {
        return EVERYTHING.to_owned();
    }
    let lines = EVERYTHING.split_inclusive('\n');
    let supported: String = lines
        .filter(|line| !line.contains(" disk_") && !line.contains(" zones "))
        .collect();
    // Both APIs share one allow list.
    supported
        .replace(r#", "10.0.0.0/8""#, "")
        .replace("m6i.xlarge", "m-2vcpu-16gb")
}

fn everything(world: &World) -> Configuration {
    world
        .cluster()
        .with(|it| it.provider_extra = "default_tags = { team = \"platform\" }".to_owned())
        .with_cluster(|it| it.extra = in_documents(&supported_attributes(world)))
}

#[acceptance(aws)]
async fn imports_scales_and_destroys(kind: Kind) {
    let world = World::start().await;
    let configuration = everything(&world);
    let first = world.workspace(kind, &configuration);
    first.apply().await.unwrap().succeeds();
    first.plan().await.unwrap().is_empty_plan();
    let created = first.attributes("inferadb_cluster.demo").await.unwrap();
    let existing = world.inventory().await;

    let second = first.copy().unwrap();
    import_region_and_cluster(&second).await;
    let before = world.ledger().newest();
    second.plan().await.unwrap().is_empty_plan();
    world.assert_unchanged_since(before);
    let imported = second.attributes("inferadb_cluster.demo").await.unwrap();
    for attribute in [
        "id",
        "ownership_id",
        "config_contract",
        "credentials_in_state",
        "endpoint",
        "nodes",
        "pod_cidr",
        "tags",
        "tags_all",
    ] {
        assert_eq!(imported[attribute], created[attribute], "{attribute}");
    }
    assert_eq!(imported["anchor_id"], created["anchor_id"]);
    assert_eq!(imported["worker_pool"][1]["machine_type"], "large");
    // The import finds one patch for all nodes, and a label instead of the pool's patch.
    assert_eq!(
        imported["config_patches"].as_array().unwrap().len(),
        1,
        "{}",
        imported["config_patches"]
    );
    assert_eq!(imported["worker_pool"][0]["config_patches"], json!([]));
    assert_eq!(imported["worker_pool"][0]["labels"]["patched"], "yes");
    assert_eq!(
        imported["kubeconfig"],
        json!(null),
        "an import adds no credentials to the state"
    );

    // Imported clusters can be scaled.
    second
        .write(
            "main.tf",
            &configuration
                .clone()
                .with_cluster(|it| it.workers = 3)
                .hcl(),
        )
        .unwrap();
    let planned = second.plan().await.unwrap().has_changes().planned();
    assert_eq!(
        planned.into_iter().collect::<Vec<_>>(),
        [("inferadb_cluster.demo".to_owned(), "update".to_owned())]
    );
    let before = world.ledger().newest();
    second.apply_plan().await.unwrap().succeeds();
    let applied = world
        .ledger()
        .calls_after(before)
        .into_iter()
        .filter(|call| call.action == "ApplyConfiguration");
    assert_eq!(applied.count(), 0, "existing nodes keep their configs");
    let grown = world.inventory().await.machines();
    assert!(
        grown.is_superset(&existing.machines()) && grown.len() == 8,
        "{grown:?}"
    );
    second.plan().await.unwrap().is_empty_plan();
    assertions::one_etcd_cluster(&world).await;
    assertions::valid_configs(&world);

    second.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

#[acceptance(docker)]
async fn the_plan_is_empty_after_an_import_on_docker(kind: Kind) {
    let world = World::start().await;
    let configuration = world.cluster().with_cluster(|it| {
        it.control_plane = 1;
        it.workers = 1;
        it.extra =
            "ingress = true\n config_patches = [yamlencode({ machine = { sysctls = { \"vm.max_map_count\" = \"262144\" } } })]"
                .to_owned();
    });
    let first = world.workspace(kind, &configuration);
    first.apply().await.unwrap().succeeds();
    first.plan().await.unwrap().is_empty_plan();
    let created = first.attributes("inferadb_cluster.demo").await.unwrap();

    let second = first.copy().unwrap();
    import_region_and_cluster(&second).await;
    second.plan().await.unwrap().is_empty_plan();
    let imported = second.attributes("inferadb_cluster.demo").await.unwrap();
    for attribute in [
        "id",
        "ownership_id",
        "image",
        "ingress",
        "config_contract",
        "endpoint",
        "internal_endpoint",
        "nodes",
    ] {
        assert_eq!(imported[attribute], created[attribute], "{attribute}");
    }
    second.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

#[acceptance(slow)]
async fn imports_patches_that_were_added_after_the_creation(kind: Kind) {
    let world = World::start().await;
    let configuration = world.cluster();
    let first = world.workspace(kind, &configuration);
    first.apply().await.unwrap().succeeds();
    let patched = configuration.with_cluster(|it| {
        it.extra = "config_patches = [yamlencode({ machine = { sysctls = { \"vm.max_map_count\" \
                    = \"262144\" } } })]"
            .to_owned();
    });
    first.write("main.tf", &patched.hcl()).unwrap();
    first.apply().await.unwrap().succeeds();
    first.plan().await.unwrap().is_empty_plan();

    let second = first.copy().unwrap();
    import(&second, "inferadb_region.nyc1", &world.region().region_id()).await;
    import(
        &second,
        "inferadb_cluster.demo",
        &format!("{}/demo", world.region().region_id()),
    )
    .await;
    second.plan().await.unwrap().is_empty_plan();
    // Removing the patch changes all nodes.
    let accepted = "accept_config_loss = [\"machine.sysctls.vm.max_map_count\"]";
    second
        .write(
            "main.tf",
            &patched
                .clone()
                .with_cluster(|it| accepted.clone_into(&mut it.extra))
                .hcl(),
        )
        .unwrap();
    second
        .plan()
        .await
        .unwrap()
        .has_changes()
        .warns(&["Update 5 nodes in place"]);
    second.apply_plan().await.unwrap().succeeds();
    second.plan().await.unwrap().is_empty_plan();
    second.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

/// Converts the patches to the separate config documents of Talos v1.14.
fn in_documents(everything: &str) -> String {
    let (before, rest) = everything
        .split_once("    yamlencode({\n      cluster")
        .unwrap();
    let (_, after) = rest.split_once("    }),\n").unwrap();
    let cilium = r"    <<-YAML
      apiVersion: v1alpha1
      kind: KubeFlannelCNIConfig
      $patch: delete
      ---
      apiVersion: v1alpha1
      kind: KubeProxyConfig
      $patch: delete
      ---
      apiVersion: v1alpha1
      kind: KubeInlineManifestConfig
      name: cilium
      manifest: |
        apiVersion: v1
        kind: Namespace
        metadata:
          name: cilium-system
    YAML
    ,
";
    let label =
        r#"{ apiVersion = "v1alpha1", kind = "KubeNodeConfig", labels = { patched = "yes" } }"#;
    format!(
        "{before}{cilium}{}",
        after.replace(
            r#"{ machine = { nodeLabels = { patched = "yes" } } }"#,
            label
        )
    )
}

#[acceptance(slow)]
async fn imports_clusters_with_the_oldest_and_the_newest_talos(kind: Kind) {
    for (talos, kubernetes) in [("v1.8.0", "1.31.14"), (TALOS, "1.37.0")] {
        let world = World::start().await;
        let configuration = everything(&world).with_cluster(|it| {
            talos.clone_into(&mut it.talos_version);
            kubernetes.clone_into(&mut it.kubernetes_version);
            it.control_plane = 1;
            it.workers = 1;
            if talos == "v1.8.0" {
                it.extra = supported_attributes(&world);
            }
        });
        let first = world.workspace(kind, &configuration);
        first.apply().await.unwrap().succeeds();
        let second = first.copy().unwrap();
        import(&second, "inferadb_region.nyc1", &world.region_id()).await;
        import(&second, "inferadb_cluster.demo", &world.cluster_id()).await;
        second.plan().await.unwrap().is_empty_plan();
        let imported = assertions::cluster(&second).await;
        assert_eq!(
            imported["nodes"],
            assertions::cluster(&first).await["nodes"]
        );
        assert_eq!(imported["config_patches"].as_array().unwrap().len(), 1);
        assert_eq!(
            imported["unstored_patches"],
            serde_json::json!(["config_patches"]),
            "the manifest is left out"
        );
        second.destroy().await.unwrap().succeeds();
        // DigitalOcean keeps the names of the user's tags, because other objects may use them.
        for tag in ["/v2/tags/cost:7", "/v2/tags/team:platform"] {
            world
                .digitalocean()
                .call("DELETE", tag, &json!(null))
                .unwrap();
        }
        world.assert_empty().await;
    }
}

/// Returns an image of another account with the same name as the official one.
async fn other_image(world: &World) -> String {
    let script = format!(
        r#"
import boto3
names = [{{"Name": "name", "Values": ["talos-{TALOS}-us-east-1-amd64"]}}]
images = boto3.client("ec2").describe_images(Filters=names)["Images"]
print(next(image["ImageId"] for image in images if image["OwnerId"] != "540036508848"))
"#
    );
    String::from_utf8(aws::python(&script, world.aws().env()).await)
        .unwrap()
        .trim()
        .to_owned()
}

#[acceptance(aws, slow)]
async fn imports_custom_images_and_large_manifests(kind: Kind) {
    let world = World::start().await;
    let image = other_image(&world).await;
    let configuration = world.cluster().with_cluster(|it| {
        it.control_plane = 1;
        it.workers = 1;
        it.extra = format!("image = \"{image}\"\n{}", large_manifest(60_000));
    });
    let first = world.workspace(kind, &configuration);
    first.apply().await.unwrap().succeeds();

    let second = first.copy().unwrap();
    import(&second, "inferadb_region.nyc1", &world.region_id()).await;
    import(&second, "inferadb_cluster.demo", &world.cluster_id()).await;
    second.plan().await.unwrap().is_empty_plan();
    assert_eq!(
        second.attributes("inferadb_cluster.demo").await.unwrap()["image"],
        image.as_str()
    );
    second.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

#[acceptance(slow)]
async fn refuses_to_import_an_unfinished_cluster(kind: Kind) {
    let world = World::start().await;
    let configuration = world.cluster();
    let first = world.workspace(kind, &configuration);
    world.set_instance_quota(Some(3));
    first.apply().await.unwrap().fails();
    world.set_instance_quota(None);

    let second = first.copy().unwrap();
    import(&second, "inferadb_region.nyc1", &world.region_id()).await;
    let refused = second
        .run(&[
            "import",
            "-no-color",
            "inferadb_cluster.demo",
            &world.cluster_id(),
        ])
        .await
        .unwrap();
    assert_eq!(refused.code, Some(1));
    let output = refused
        .stderr
        .split_whitespace()
        .collect::<Vec<_>>()
        .join(" ")
        .replace("│ ", "");
    assert!(
        output.contains(&format!("Cluster `{}` is unfinished", world.cluster_id()))
            && output.contains("resumes the creation"),
        "{output}"
    );
    second.apply().await.unwrap().succeeds();
    second.plan().await.unwrap().is_empty_plan();
    second.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

#[acceptance(aws, slow)]
async fn imports_with_a_talosconfig_if_user_data_is_denied(kind: Kind) {
    let world = World::start().await;
    let configuration = world.cluster();
    let first = world.workspace(kind, &configuration);
    first.apply().await.unwrap().succeeds();
    let talosconfig = assertions::credentials(&first, "talosconfig").await;

    let mut second = first.copy().unwrap();
    import(&second, "inferadb_region.nyc1", &world.region_id()).await;
    let denied = world.aws().deny("ec2", "DescribeInstanceAttribute");
    let arguments = [
        "import",
        "-no-color",
        "inferadb_cluster.demo",
        &world.cluster_id(),
    ];
    let refused = second.run(&arguments).await.unwrap();
    assert_eq!(refused.code, Some(1));
    assert!(
        refused.stderr.contains("ec2:DescribeInstanceAttribute")
            && refused.stderr.contains("TALOSCONFIG"),
        "{}",
        refused.stderr
    );

    second.write("talosconfig", &talosconfig).unwrap();
    second.set(
        "TALOSCONFIG",
        second.path().join("talosconfig").display().to_string(),
    );
    let imported = second.run(&arguments).await.unwrap();
    assert_eq!(
        imported.code,
        Some(0),
        "{}{}",
        imported.stdout,
        imported.stderr
    );
    second.plan().await.unwrap().is_empty_plan();
    world.ledger().withdraw(denied);
    second.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

#[acceptance(slow)]
async fn imports_a_cluster_with_a_stopped_node(kind: Kind) {
    let world = World::start().await;
    let first = world.workspace(kind, &world.cluster());
    first.apply().await.unwrap().succeeds();
    let cluster = first.attributes("inferadb_cluster.demo").await.unwrap();
    let instance = cluster["nodes"]["general-0"]["instance_id"]
        .as_str()
        .unwrap();
    world.stop_instance(instance).await;

    let second = first.copy().unwrap();
    import(&second, "inferadb_region.nyc1", &world.region_id()).await;
    import(&second, "inferadb_cluster.demo", &world.cluster_id()).await;
    second
        .plan()
        .await
        .unwrap()
        .has_changes()
        .warns(&["Start 1 node: general-0"]);
    second.apply_plan().await.unwrap().succeeds();
    second.plan().await.unwrap().is_empty_plan();
    let repaired = second.attributes("inferadb_cluster.demo").await.unwrap();
    assert_eq!(
        repaired["nodes"]["general-0"]["instance_id"], instance,
        "the stopped instance was started"
    );
    second.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}
