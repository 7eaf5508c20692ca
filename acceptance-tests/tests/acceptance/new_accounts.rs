//! The limits and delays that a first apply meets.

use std::time::Duration;

use acceptance_macros::acceptance;
use provider_requests::account::{Account, DescribeAccount, Footprint, Nodes};
use provider_requests::cluster::Inspect;
use sandbox::SandboxConfig;
use sandbox::ledger::{Fault, Injection, Matcher};
use terraform_driver::{Kind, Workspace};
use test_support::versions::TALOS;

use crate::harness::assertions;
use crate::harness::configuration::Configuration;
use crate::harness::requests::{ask, location};
use crate::harness::world::World;

/// Returns what the provider tells `bootstrap`.
async fn account(workspace: &Workspace, target: &str, footprint: Footprint) -> Account {
    let request = DescribeAccount {
        footprint,
        ..DescribeAccount::default()
    };
    ask(workspace, location(target), request).await.unwrap()
}

fn nodes(machine_type: &str, count: u32, disk_gib: u32) -> Nodes {
    Nodes {
        machine_type: machine_type.to_owned(),
        count,
        disk_gib,
    }
}

fn private_with_public_endpoint(world: &World) -> Configuration {
    let extra = r#"
      ingress                      = true
      public_endpoint              = true
      kubernetes_api_allowed_cidrs = ["127.0.0.0/8"]
      talos_api_allowed_cidrs      = ["127.0.0.0/8"]"#;
    world
        .two_nodes(extra)
        .with(|it| it.region_extra = "topology = \"private\"\npublic_ingress = true".to_owned())
}

#[acceptance(digitalocean)]
async fn a_plan_names_the_limits_of_a_new_team(kind: Kind) {
    let world = World::start().await;
    world.limit_to_new_account();
    let limit_balancers = |limit| {
        world
            .digitalocean()
            .configure(|it| it.load_balancer_limit = limit);
    };
    limit_balancers(1);
    let workspace = world.workspace(kind, &world.cluster());
    workspace
        .plan()
        .await
        .unwrap()
        .fails()
        .says(&["`large` does not exist", "(s-4vcpu-8gb) or another", "tier"])
        .warns(&["\"Droplet limit\" is 3, but must be 6: 0 in use, 5 new, 1 for a spare node"])
        .warns(&["\"Load balancer limit\" is 1, but must be 2"]);
    limit_balancers(4);
    let footprint = Footprint {
        nodes: vec![nodes("small", 3, 50), nodes("large", 7, 50)],
        ..Footprint::default()
    };
    let report = account(&workspace, "digitalocean/nyc1", footprint).await;
    assert_eq!(report.quotas[0].need.needed, 10);
    assert_eq!(report.missing_machine_types, ["s-8vcpu-16gb"]);

    // Each of the two clusters would fit alone.
    let one = world.two_nodes("").hcl().replace("large", "small");
    let other = one[one.find("resource \"inferadb_cluster\"").unwrap()..].replace("demo", "other");
    workspace
        .write("main.tf", &format!("{one}{other}"))
        .unwrap();
    workspace
        .plan()
        .await
        .unwrap()
        .has_changes()
        .warns(&["must be 5"]);

    let reserved = world
        .region()
        .with(|it| it.cidr_block = "10.245.16.0/20".to_owned());
    workspace.write("main.tf", &reserved.hcl()).unwrap();
    workspace
        .plan()
        .await
        .unwrap()
        .fails()
        .says(&["10.245.0.0/16", "reserves"]);
}

#[acceptance(digitalocean)]
async fn the_ingress_has_a_size_and_an_idle_timeout(kind: Kind) {
    let world = World::start().await;
    let workspace = world.workspace(kind, &world.region());
    for (extra, size, timeout) in [
        (
            "ingress_size_unit = 3\ningress_idle_timeout_seconds = 90",
            3,
            90,
        ),
        ("", 1, 600),
    ] {
        workspace
            .write(
                "main.tf",
                &world
                    .region()
                    .with(|it| it.region_extra = extra.to_owned())
                    .hcl(),
            )
            .unwrap();
        workspace.apply().await.unwrap().succeeds();
        let list = world
            .digitalocean()
            .call("GET", "/v2/load_balancers", &serde_json::Value::Null)
            .unwrap();
        assert_eq!(list["load_balancers"][0]["size_unit"], size);
        assert_eq!(
            list["load_balancers"][0]["http_idle_timeout_seconds"],
            timeout
        );
        workspace.plan().await.unwrap().is_empty_plan();
    }
}

#[acceptance(digitalocean, slow)]
async fn a_setting_that_the_load_balancer_ignores_is_named(kind: Kind) {
    let world = World::start().await;
    let ignore = |field| {
        world
            .digitalocean()
            .configure(|it| it.ignored_field = Some(field));
    };
    let extra = "ingress_proxy_protocol = true\ningress_idle_timeout_seconds = ";
    let configuration = |seconds: u32| {
        let cluster = world.two_nodes("");
        cluster.with(|it| it.region_extra = format!("{extra}{seconds}"))
    };
    let workspace = world.workspace(kind, &configuration(600));
    ignore("http_idle_timeout_seconds");
    let outcome = workspace.apply().await.unwrap().succeeds();
    outcome.warns(&["sent 600 as `http_idle_timeout_seconds`, and got 60"]);
    workspace
        .write("main.tf", &configuration(60).hcl())
        .unwrap();
    workspace.plan().await.unwrap().is_empty_plan();

    // Without this one, the gateway would not see the addresses of clients.
    ignore("enable_proxy_protocol");
    workspace
        .write("main.tf", &configuration(90).hcl())
        .unwrap();
    let outcome = workspace.apply().await.unwrap().fails();
    outcome.says(&["`enable_proxy_protocol`: sent true, got false"]);
}

#[acceptance(gcp)]
async fn a_plan_names_the_limits_of_a_new_project(kind: Kind) {
    let world = World::start().await;
    world.limit_to_new_account();
    let workspace = world.workspace(kind, &world.cluster());
    workspace.plan().await.unwrap().has_changes().warns(&[
        r#""CPUS_ALL_REGIONS" is 12, but must be 36"#,
        r#""IN_USE_ADDRESSES" is 4, but must be 6"#,
        r#""SSD_TOTAL_GB" is 250, but must be 300"#,
    ]);
    workspace
        .write("main.tf", &private_with_public_endpoint(&world).hcl())
        .unwrap();
    workspace
        .apply()
        .await
        .unwrap()
        .warns(&[r#""SECURITY_POLICIES" is 0, but must be 2"#])
        .fails()
        .says(&["SECURITY_POLICIES"]);
}

#[acceptance(gcp)]
async fn an_apply_waits_for_a_late_load_balancer_and_uses_the_predicted_quota(kind: Kind) {
    let world = World::start().await;
    world
        .gcp()
        .configure(|it| it.balancer_delay = Duration::from_secs(22));
    let workspace = world.workspace(kind, &private_with_public_endpoint(&world));
    workspace.apply().await.unwrap().succeeds();

    let footprint = Footprint {
        nodes: vec![nodes("medium", 1, 50), nodes("large", 1, 50)],
        nat_zones: 3,
        ..Footprint::default()
    };
    let report = account(&workspace, "gcp/us-east4", footprint).await;
    let quotas = report.quotas;
    assert_eq!(quotas.len(), 15);
    for quota in quotas {
        assert_eq!(quota.need.needed, quota.used, "{quota}");
    }

    let before = world.ledger().newest();
    workspace.plan().await.unwrap().is_empty_plan();
    let calls = world.ledger().calls_after(before);
    assert!(
        !calls
            .iter()
            .any(|call| call.service == "compute" && call.action == "projects.get")
    );
}

#[acceptance(aws)]
async fn the_refusals_of_a_new_aws_account_say_what_to_do(kind: Kind) {
    let world = World::start().await;
    let workspace = world.workspace(kind, &world.two_nodes(""));
    for (action, code, message, advice) in [
        (
            "CreateLoadBalancer",
            "OperationNotPermitted",
            "This AWS account currently does not support creating load balancers.",
            "Ask AWS Support",
        ),
        (
            "RunInstances",
            "InvalidParameterCombination",
            "The specified instance type is not eligible for Free Tier.",
            "paid plan",
        ),
    ] {
        let fault = Injection::Fault(Fault::Refuse {
            code: code.to_owned(),
            message: message.to_owned(),
        });
        world.ledger().inject(Matcher::action(action), fault, None);
        workspace.apply().await.unwrap().fails().says(&[advice]);
        world.ledger().clear();
    }
}

#[acceptance(aws)]
async fn a_plan_names_the_instances_that_the_free_plan_excludes(kind: Kind) {
    let world = World::start().await;
    world.aws().aws().report_free_plan();
    let workspace = world.workspace(kind, &world.two_nodes(""));
    let outcome = workspace.plan().await.unwrap().has_changes();
    outcome.warns(&["Billing console)\" is 0, but must be 2"]);

    // `bootstrap` ends at a quota that is too low.
    let footprint = Footprint {
        nodes: vec![nodes("t3.micro", 2, 50), nodes("large", 1, 50)],
        ..Footprint::default()
    };
    let mut quotas = account(&workspace, "aws/us-east-1", footprint).await.quotas;
    quotas.retain(clouds::Quota::is_too_low);
    assert_eq!(
        quotas.iter().map(|it| it.need.needed).collect::<Vec<_>>(),
        [1]
    );
}

#[acceptance(aws)]
async fn gpus_storage_and_load_balancers_have_quotas(kind: Kind) {
    let world = World::start().await;
    let workspace = world.workspace(kind, &world.region());
    let footprint = Footprint {
        nodes: vec![nodes("g4dn.xlarge", 2, 100)],
        spot_nodes: vec![nodes("g4dn.xlarge", 1, 50)],
        volume_gib: 30,
        ..Footprint::default()
    };
    let report = account(&workspace, "aws/us-east-1", footprint).await;
    let quotas = report.quotas;
    for (name, limit, needed) in [
        ("On-Demand G and VT", 0, 8),
        ("G and VT Spot", 0, 4),
        ("(gp3)", 50 * 1024, 280),
        ("Network Load Balancers", 50, 2),
    ] {
        let quota = quotas
            .iter()
            .find(|quota| quota.name.contains(name))
            .expect(name);
        assert_eq!(quota.limit, limit, "{name}");
        assert_eq!(quota.need.needed, needed, "{name}");
    }
}

#[acceptance(gcp)]
async fn a_larger_machine_type_needs_the_difference(kind: Kind) {
    let world = World::start().await;
    let larger = world.two_nodes("");
    let smaller = larger
        .clone()
        .with_cluster(|it| it.worker_type = "medium".into());
    let workspace = world.workspace(kind, &smaller);
    workspace.apply().await.unwrap().succeeds();
    world
        .gcp()
        .configure(|it| it.quotas.extend([("CPUS_ALL_REGIONS", 16)]));
    workspace.write("main.tf", &larger.hcl()).unwrap();
    workspace
        .plan()
        .await
        .unwrap()
        .has_changes()
        .warns(&["must be 20: 8 in use, 4 new, 8 for a spare node"]);
}

#[acceptance(aws, slow)]
async fn an_apply_waits_for_a_late_network_load_balancer(kind: Kind) {
    let mut config = SandboxConfig::default();
    config.aws.timing.balancer_delay = Duration::from_secs(22);
    let world = World::start_with(config).await;
    let workspace = world.workspace(kind, &private_with_public_endpoint(&world));
    workspace.apply().await.unwrap().succeeds();
}

#[acceptance(digitalocean)]
async fn the_image_is_imported_while_the_load_balancer_starts(kind: Kind) {
    const NEVER: &[(&str, Duration)] = &[("load_balancer", Duration::from_hours(24))];
    let world = World::start().await;
    let workspace = world.workspace(kind, &world.region());
    workspace.apply().await.unwrap().succeeds();
    world
        .digitalocean()
        .configure(|it| it.creation_times = NEVER);
    let cluster = world.two_nodes("").hcl();
    workspace.write("main.tf", &cluster).unwrap();
    let _apply = workspace.start(&["apply", "-auto-approve"]).unwrap();
    let import = Matcher::action("POST /v2/images");
    let requested = world.ledger().wait_answered(&import, 1, workspace.limit());
    requested.await.unwrap();
}

#[acceptance(every_cloud)]
async fn cilium_uses_the_private_address(kind: Kind) {
    let world = World::start().await;
    let folder = test_support::repository().join("terraform/talos/patches");
    let patches = ["common/cilium.yaml", "since-v1.14/common/no-flannel.yaml"];
    let patches = patches.map(|file| format!("file({:?})", folder.join(file).to_str().unwrap()));
    let configuration = world.two_nodes("").with_cluster(|it| {
        it.talos_version = TALOS.into();
        it.control_plane_extra = format!("config_patches = [{}]", patches.join(", "));
        it.workers = 0;
    });
    let workspace = world.workspace(kind, &configuration);
    workspace.apply().await.unwrap().succeeds();
    let node = &assertions::cluster(&workspace).await["nodes"]["control-plane-0"];
    let private = node["private_ip"].as_str().unwrap().parse().ok();
    let id = node["instance_id"].as_str().unwrap();
    assert_eq!(
        world.nodes().unwrap().chosen_addresses(id),
        ["kubelet", "etcd", "cilium", "node ports"].map(|program| (program, private))
    );
}

#[acceptance(every_cloud)]
async fn programs_use_the_private_address_and_nodes_can_be_inspected(kind: Kind) {
    let world = World::start().await;
    let configuration = world.two_nodes("").with_cluster(|it| it.workers = 0);
    let workspace = world.workspace(kind, &configuration);
    workspace.apply().await.unwrap().succeeds();
    let cluster = assertions::cluster(&workspace).await;
    let node = &cluster["nodes"]["control-plane-0"];
    let private = node["private_ip"].as_str().unwrap();
    let id = node["instance_id"].as_str().unwrap();
    assert_eq!(
        world.nodes().unwrap().chosen_addresses(id),
        ["kubelet", "etcd", "flannel"].map(|program| (program, private.parse().ok()))
    );

    // What `support-bundle` gets without the Kubernetes API.
    let cluster_id = cluster["id"].as_str().unwrap().to_owned();
    let inspect = || ask(&workspace, cluster_id.clone(), Inspect { lines: 10 });
    let inspection = inspect().await.unwrap();
    assert_eq!(inspection.missing, Vec::<String>::new());
    let file = |name: &str| &inspection.files[&format!("nodes/control-plane-0/{name}")];
    for fact in [private, "service etcd: Running", "stage: running"] {
        assert!(file("state.txt").contains(fact), "{}", file("state.txt"));
    }
    assert_ne!(file("kubelet.log"), "");
    let mut names = inspection.files.keys();
    assert!(names.any(|name| name.contains("kube-system/kube-apiserver")));

    world.nodes().unwrap().power_off(id);
    let inspection = inspect().await.unwrap();
    assert!(inspection.files["cloud.txt"].contains(id));
    assert!(inspection.missing[0].starts_with("nodes/control-plane-0: "));
}

#[acceptance(gcp)]
async fn a_plan_refuses_a_disk_that_the_machine_cannot_boot_from(kind: Kind) {
    let world = World::start().await;
    let with_disk = |disk_type: &str| {
        world.two_nodes("").with_cluster(|it| {
            it.control_plane_type = "n4-standard-4".to_owned();
            it.control_plane_extra = format!("disk_type = {disk_type}");
        })
    };
    let workspace = world.workspace(kind, &with_disk("null"));
    let plan = workspace.plan().await.unwrap();
    plan.fails()
        .says(&["cannot boot from `pd-balanced`", "hyperdisk-balanced"]);
    let supported = with_disk("\"hyperdisk-balanced\"");
    workspace.write("main.tf", &supported.hcl()).unwrap();
    workspace.plan().await.unwrap().has_changes();
}
