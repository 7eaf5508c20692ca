//! Plans refuse invalid configurations with an error for the attribute, and change nothing.

use acceptance_macros::acceptance;
use terraform_driver::{Kind, Workspace};

use crate::harness::configuration::Configuration;
use crate::harness::configuration::dns_blocks;
use crate::harness::world::World;

/// Asserts that the plan fails with an error that contains all `words`, and changes nothing.
pub(super) async fn assert_refused(
    kind: Kind,
    configuration: impl Fn(&World) -> Configuration,
    words: &[&str],
) {
    let world = &World::start().await;
    let workspace = world.workspace(kind, &configuration(world));
    workspace.plan().await.unwrap().fails().says(words);
    world.assert_unchanged_since(0);
}

#[acceptance]
async fn refuses_an_even_number_of_control_plane_nodes(kind: Kind) {
    assert_refused(
        kind,
        |world| world.cluster().with_cluster(|it| it.control_plane = 2),
        &["count", "Use 1, 3, 5 or 7"],
    )
    .await;
}

#[acceptance]
async fn refuses_zero_control_plane_nodes(kind: Kind) {
    assert_refused(
        kind,
        |world| world.cluster().with_cluster(|it| it.control_plane = 0),
        &["count", "Use 1, 3, 5 or 7"],
    )
    .await;
}

#[acceptance]
async fn refuses_unknown_machine_types(kind: Kind) {
    assert_refused(
        kind,
        |world| {
            world
                .cluster()
                .with_cluster(|it| "m99.huge".clone_into(&mut it.control_plane_type))
        },
        &["machine_type", "m99.huge"],
    )
    .await;
}

#[acceptance(aws)]
async fn refuses_machine_types_that_cannot_boot_the_image(kind: Kind) {
    assert_refused(
        kind,
        |world| {
            world
                .cluster()
                .with_cluster(|it| it.control_plane_type = "t2.medium".to_owned())
        },
        &["`t2.medium` cannot boot", "UEFI"],
    )
    .await;
}

#[acceptance]
async fn refuses_small_networks(kind: Kind) {
    assert_refused(
        kind,
        |world| {
            world
                .region()
                .with(|it| it.cidr_block = "127.10.0.0/24".to_owned())
        },
        &["cidr_block", "too small"],
    )
    .await;
}

#[acceptance]
async fn refuses_networks_that_overlap_the_pods(kind: Kind) {
    assert_refused(
        kind,
        |world| {
            world
                .region()
                .with(|it| it.cidr_block = "10.244.0.0/16".to_owned())
        },
        &["cidr_block", "10.244.0.0/16", "pods"],
    )
    .await;
}

#[acceptance]
async fn refuses_networks_that_overlap_the_services(kind: Kind) {
    assert_refused(
        kind,
        |world| {
            world
                .region()
                .with(|it| it.cidr_block = "10.100.0.0/16".to_owned())
        },
        &["cidr_block", "10.96.0.0/12", "services"],
    )
    .await;
}

#[acceptance]
async fn refuses_pods_that_overlap_the_services(kind: Kind) {
    assert_refused(
        kind,
        |world| {
            world
                .cluster()
                .with_cluster(|it| "pod_cidr = \"10.97.0.0/16\"".clone_into(&mut it.extra))
        },
        &["pod_cidr", "10.97.0.0/16", "10.96.0.0/12"],
    )
    .await;
}

#[acceptance]
async fn refuses_pods_that_overlap_a_planned_network(kind: Kind) {
    assert_refused(
        kind,
        |world| {
            let pods = format!("pod_cidr = \"{}\"", world.cidr());
            world.cluster().with_cluster(|it| it.extra = pods)
        },
        &["pod_cidr", "the region's network"],
    )
    .await;
}

#[acceptance]
async fn refuses_unknown_regions(kind: Kind) {
    assert_refused(
        kind,
        |world| {
            world
                .region()
                .with(|it| "mars1".clone_into(&mut it.region_name))
        },
        &["name", "mars1"],
    )
    .await;
}

#[acceptance]
async fn refuses_unknown_failover_roles(kind: Kind) {
    assert_refused(
        kind,
        |world| {
            world.region().with(|it| {
                "dns {\n zone = \"inferadb.com\"\n failover = \"TERTIARY\"\n }"
                    .clone_into(&mut it.region_extra);
            })
        },
        &["failover", "TERTIARY"],
    )
    .await;
}

#[acceptance]
async fn refuses_invalid_talos_versions(kind: Kind) {
    assert_refused(
        kind,
        |world| {
            world
                .cluster()
                .with_cluster(|it| "1.13".clone_into(&mut it.talos_version))
        },
        &["talos_version", "1.13"],
    )
    .await;
}

#[acceptance]
async fn refuses_invalid_kubernetes_versions(kind: Kind) {
    assert_refused(
        kind,
        |world| {
            world
                .cluster()
                .with_cluster(|it| "latest".clone_into(&mut it.kubernetes_version))
        },
        &["kubernetes_version", "latest"],
    )
    .await;
}

#[acceptance]
async fn refuses_unsupported_kubernetes_versions(kind: Kind) {
    assert_refused(
        kind,
        |world| {
            world
                .cluster()
                .with_cluster(|it| "1.29.0".clone_into(&mut it.kubernetes_version))
        },
        &["kubernetes_version", "1.32"],
    )
    .await;
}

#[acceptance(aws)]
async fn refuses_machine_configs_that_are_too_large(kind: Kind) {
    let sans: Vec<String> = (0..8000_u32)
        .map(|n| format!("\"{:08x}.example.com\"", n.wrapping_mul(2_654_435_761)))
        .collect();
    assert_refused(
        kind,
        |world| {
            let extra = format!("cert_sans = [{}]", sans.join(", "));
            world.cluster().with_cluster(|it| it.extra = extra)
        },
        &["machine config of the control plane is too large", "16384"],
    )
    .await;
}

#[acceptance]
async fn refuses_nulls(kind: Kind) {
    for (extra, place) in [
        ("config_patches = [null]", "config_patches[0]"),
        ("cert_sans = [null]", "cert_sans[0]"),
    ] {
        assert_refused(
            kind,
            |world| {
                world
                    .cluster()
                    .with_cluster(|it| it.extra = extra.to_owned())
            },
            &["contains null", place],
        )
        .await;
    }
    assert_refused(
        kind,
        |world| {
            world
                .region()
                .with(|it| it.region_extra = "dns {\n zone = null\n }".to_owned())
        },
        &["`zone` is required", "dns[0].zone"],
    )
    .await;
}

#[acceptance]
async fn refuses_patches_that_are_not_yaml(kind: Kind) {
    assert_refused(
        kind,
        |world| {
            world
                .cluster()
                .with_cluster(|it| "config_patches = [\"machine: [\"]".clone_into(&mut it.extra))
        },
        &["config_patches"],
    )
    .await;
}

#[acceptance]
async fn refuses_patches_with_unknown_fields(kind: Kind) {
    assert_refused(
        kind,
        |world| {
            world.cluster().with_cluster(|it| {
                "config_patches = [yamlencode({ machine = { sysctl = { a = \"b\" } } })]"
                    .clone_into(&mut it.extra);
            })
        },
        &["config_patches", "sysctl"],
    )
    .await;
}

#[acceptance]
async fn refuses_files_with_which_nodes_do_not_boot(kind: Kind) {
    let file = r#"{ op = "create", path = "/etc/example.conf", content = "a" }"#;
    let patch = format!("config_patches = [yamlencode({{ machine = {{ files = [{file}] }} }})]");
    assert_refused(
        kind,
        |world| world.cluster().with_cluster(|it| it.extra = patch.clone()),
        &["machine.files[0].path", "/var"],
    )
    .await;
}

#[acceptance]
async fn refuses_patches_whose_aliases_fill_the_memory(kind: Kind) {
    // 1 MB of text that 20,000 aliases repeat.
    let text =
        r#"join("", [for n in range(100) : join("", [for m in range(1000) : "0123456789"])])"#;
    let aliases = r#"join(", ", [for n in range(20) : join(", ", [for m in range(1000) : "*a"])])"#;
    let patch =
        format!("config_patches = [\"a: &a \\\"${{{text}}}\\\"\\nb: [${{{aliases}}}]\\n\"]");
    assert_refused(
        kind,
        |world| world.cluster().with_cluster(|it| it.extra = patch.clone()),
        &["config_patches", "aliases repeat more than 16777216 bytes"],
    )
    .await;
}

#[acceptance]
async fn refuses_labels_and_taints_that_cost_workers_all_labels(kind: Kind) {
    for (patch, words) in [
        (
            r#"labels = { "node-role.kubernetes.io/worker" = "", team = "data" }"#,
            "node-role.kubernetes.io/worker",
        ),
        (
            r#"taints = { dedicated = "data:NoSchedule" }"#,
            "KubeNodeConfig: taints",
        ),
    ] {
        assert_refused(
            kind,
            |world| {
                let document =
                    format!(r#"{{ apiVersion = "v1alpha1", kind = "KubeNodeConfig", {patch} }}"#);
                let extra = format!("config_patches = [yamlencode({document})]");
                world.cluster().with_cluster(|it| it.extra = extra)
            },
            &[
                "Kubernetes does not accept the machine config of pool `general`",
                words,
            ],
        )
        .await;
    }
}

#[acceptance]
async fn refuses_one_hostname_for_several_nodes(kind: Kind) {
    let patch = r#"config_patches = [yamlencode({ apiVersion = "v1alpha1", kind = "HostnameConfig", auto = "off", hostname = "node" })]"#;
    assert_refused(
        kind,
        |world| {
            world
                .cluster()
                .with_cluster(|it| it.extra = patch.to_owned())
        },
        &[
            "5 nodes have the hostname `node`",
            "the control plane and pool `general`",
        ],
    )
    .await;
}

#[acceptance(aws)]
async fn refuses_machine_types_that_some_zones_lack(kind: Kind) {
    assert_refused(
        kind,
        |world| {
            let zones = r#"zones = ["us-east-1a", "us-east-1b", "us-east-1e"]"#;
            world
                .cluster()
                .with(|it| it.region_extra = zones.to_owned())
        },
        &[
            "`t3.xlarge` is not available in `us-east-1e`",
            "It is available in `us-east-1a`, `us-east-1b`",
        ],
    )
    .await;
}

#[acceptance(aws)]
async fn refuses_tags_that_differ_only_in_case(kind: Kind) {
    assert_refused(
        kind,
        |world| {
            world.region().with(|it| {
                "default_tags = { Team = \"a\" }".clone_into(&mut it.provider_extra);
                "tags = { team = \"b\" }".clone_into(&mut it.region_extra);
            })
        },
        &["tags", "`Team` and `team` differ only in case"],
    )
    .await;
}

/// Creates a region.
pub(super) async fn create_region(kind: Kind) -> (World, Workspace, Configuration) {
    let world = World::start().await;
    let configuration = world.region();
    let workspace = world.workspace(kind, &configuration);
    workspace.apply().await.unwrap().succeeds();
    (world, workspace, configuration)
}

#[acceptance]
async fn refuses_networks_that_overlap_another_region(kind: Kind) {
    let (world, _first, configuration) = create_region(kind).await;
    let number = world.ledger().newest();
    let second = configuration.with(|it| {
        "nyc2".clone_into(&mut it.region_name);
        it.region_extra = format!("provider_region = {:?}", world.cloud().provider_region());
    });
    let workspace = world.workspace(kind, &second);
    workspace
        .plan()
        .await
        .unwrap()
        .fails()
        .says(&["cidr_block", &world.cidr(), "nyc1"]);
    world.assert_unchanged_since(number);
}

#[acceptance]
async fn creates_nothing_without_the_dns_zone(kind: Kind) {
    let world = World::start().await;
    let configuration = world.region().with(|it| {
        "dns {\n    zone   = \"nobody.example\"\n    record = \"api\"\n  }"
            .clone_into(&mut it.region_extra);
    });
    let workspace = world.workspace(kind, &configuration);
    workspace
        .apply()
        .await
        .unwrap()
        .fails()
        .says(&["nobody.example"]);
    world.assert_unchanged_since(0);
    world.assert_empty().await;
}

#[acceptance]
async fn refuses_dns_records_that_include_the_zone_or_repeat_a_name(kind: Kind) {
    let world = World::start().await;
    let blocks = dns_blocks(&["api.inferadb.com", "@", ""], "");
    let workspace = world.workspace(kind, &world.region().with(|it| it.region_extra = blocks));
    let refused = workspace.plan().await.unwrap().fails();
    refused
        .says(&["`api.inferadb.com.inferadb.com`", "record = \"api\""])
        .says(&["Two `dns` blocks have the name `inferadb.com`"]);
    world.assert_unchanged_since(0);
}

#[acceptance]
async fn warns_about_missing_dns_zones(kind: Kind) {
    let world = &World::start().await;
    let configuration = world
        .region()
        .with(|it| "dns {\n zone = \"no-such-zone.example\"\n }".clone_into(&mut it.region_extra));
    let workspace = world.workspace(kind, &configuration);
    workspace
        .plan()
        .await
        .unwrap()
        .has_changes()
        .warns(&["The DNS zone `no-such-zone.example` does not exist yet"]);
    world.assert_unchanged_since(0);
}

#[acceptance]
async fn refuses_two_clusters_with_the_same_name(kind: Kind) {
    let world = &World::start().await;
    let hcl = world.cluster().hcl();
    let workspace = world.workspace(kind, &world.cluster());
    let second = &hcl[hcl.find("resource \"inferadb_cluster\"").unwrap()..];
    workspace
        .write("second.tf", &second.replacen("\"demo\"", "\"second\"", 1))
        .unwrap();
    workspace
        .plan()
        .await
        .unwrap()
        .fails()
        .says(&["name", "Two `inferadb_cluster` resources have the ID"]);
    world.assert_unchanged_since(0);
}
