//! The variables and regions of an environment, without its resources. They need no provider and no
//! cloud.

use std::fmt::Write as _;
use std::fs;

use acceptance_tests::terraform::workspace::Install;
use acceptance_tests::terraform::{Kind, Tool, Workspace};
use inferadb_environment::{Environment, Values};
use serde_json::json;
use test_support::repository;

use crate::fixtures::{self, LOOPBACK};
use crate::tree::{TreeCopy, files};

/// Copies the tree, and adds a configuration with the committed variables of an environment.
/// Returns its directory too.
async fn only_variables(environment: &str) -> (TreeCopy, &'static str) {
    let directory = "environments/variables";
    let tree = TreeCopy::new(
        Workspace::new(
            Tool::find(Kind::Terraform).unwrap(),
            Install::Nothing,
            Vec::new(),
        )
        .unwrap(),
    );
    let path = tree.path().join("terraform").join(directory);
    fs::create_dir(&path).unwrap();
    for file in files(&format!("terraform/environments/{environment}")) {
        if [
            "variables.tf",
            "regions.tf",
            "environment.tf",
            "drill.tf",
            "size.tf",
            "clouds.tf",
            "gcp.tf",
            "terraform.tfvars",
            "drill.tfvars",
        ]
        .contains(&file.as_str())
        {
            fs::copy(
                repository().join(format!("terraform/environments/{environment}/{file}")),
                path.join(file),
            )
            .unwrap();
        }
    }
    if environment == "trial" {
        fs::write(path.join(fixtures::FILE), fixtures::TRIAL).unwrap();
    }
    tree.get(directory).await;
    (tree, directory)
}

/// Evaluates Terraform expressions in an environment.
pub(crate) async fn evaluate(environment: &str, expressions: &[String]) -> Vec<String> {
    let (tree, directory) = only_variables(environment).await;
    let mut output = "output \"values\" {\n  value = [\n".to_owned();
    for expression in expressions {
        let _ = writeln!(output, "    tostring({expression}),");
    }
    fs::write(
        tree.path()
            .join("terraform")
            .join(directory)
            .join("values.tf"),
        output + "  ]\n}\n",
    )
    .unwrap();
    tree.apply(directory, &[]).await.succeeds();
    serde_json::from_value(tree.output(directory, "values").await).unwrap()
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs terraform"]
async fn refuses_invalid_regions() {
    let (tree, directory) = only_variables("production").await;
    let plan = async |regions: &str| {
        tree.plan(directory, &[&format!("-var=regions={regions}")])
            .await
            .fails()
    };
    let region = |number: u8, failover: &str| {
        let services = 200 + number;
        format!(
            r#"{{cidr_block="10.{number}.0.0/16",pod_cidr="10.1{number}.0.0/16",service_cidr="10.{services}.0.0/16",failover="{failover}"}}"#
        )
    };
    let nyc1 = region(10, "PRIMARY");
    let sfo1 = region(20, "SECONDARY");
    let overlap = ["`regions` overlap", "adding-regions"];
    plan(&format!("{{nyc1={nyc1},sfo1={}}}", region(10, "SECONDARY")))
        .await
        .says(&overlap);
    // Pods of one region inside the other's network, and services inside a larger block for pods.
    plan(&format!(
        "{{nyc1={nyc1},sfo1={}}}",
        sfo1.replace("10.120.0.0/16", "10.10.128.0/20")
    ))
    .await
    .says(&overlap);
    plan(&format!(
        "{{nyc1={nyc1},sfo1={}}}",
        sfo1.replace("10.120.0.0/16", "10.208.0.0/13")
    ))
    .await
    .says(&overlap);
    plan(&format!("{{nyc1={nyc1},sfo1={}}}", region(20, "PRIMARY")))
        .await
        .says(&["one `PRIMARY`"]);
    plan(&format!("{{nyc1={}}}", region(10, "SECONDARY")))
        .await
        .says(&["one `PRIMARY`"]);
    plan(&format!("{{fra1={nyc1}}}"))
        .await
        .says(&["Use nyc1, sfo1", "adding-regions"]);

    let london = r#"merge(module.sfo1.region, { name = "lon1" }), module.sfo1.region"#;
    tree.replace(
        &format!("terraform/{directory}/regions.tf"),
        &[("module.sfo1.region", london)],
    );
    let three = format!(
        "-var=regions={{nyc1={nyc1},sfo1={sfo1},lon1={}}}",
        region(50, "SECONDARY")
    );
    tree.plan(directory, &[&three, "-var=active_region=lon1"])
        .await
        .succeeds();
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs terraform"]
async fn requires_access_to_the_apis() {
    let (tree, directory) = only_variables("production").await;
    let plan = async |cidrs: &str, option: &str| {
        let [kubernetes, talos] =
            ["kubernetes", "talos"].map(|api| format!("-var={api}_api_allowed_cidrs={cidrs}"));
        tree.plan(directory, &[&kubernetes, &talos, option]).await
    };
    plan("[]", "-var=tailscale=null")
        .await
        .fails()
        .says(&["without `tailscale`, `kubernetes_api_allowed_cidrs` must contain"]);
    let public = plan("[]", "-var=public_endpoint=true").await.fails();
    public.says(&[
        "`talos_api_allowed_cidrs` must contain the CIDR block that Terraform connects from",
    ]);
    plan(LOOPBACK, "-var=public_endpoint=true").await.succeeds();
    // The subnet routers are enough.
    plan("[]", "-var=public_endpoint=false").await.succeeds();
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs terraform"]
async fn a_drill_only_adds_a_region() {
    let (tree, directory) = only_variables("staging").await;
    let output = "output \"dns\" {\n  value = { for name in keys(local.regions) : name => local.region_values[name].has_dns_record }\n}\n";
    let folder = tree.path().join("terraform").join(directory);
    fs::write(folder.join("outputs.tf"), output).unwrap();
    let london = r#"merge(module.sfo1.region, { name = "lon1" }), module.sfo1.region"#;
    tree.replace(
        &format!("terraform/{directory}/regions.tf"),
        &[("module.sfo1.region", london)],
    );
    let regions = |second: &str| {
        let nyc1 = r#"nyc1={cidr_block="10.30.0.0/16",pod_cidr="10.130.0.0/16",service_cidr="10.230.0.0/16",failover="PRIMARY"}"#;
        let blocks =
            r#"cidr_block="10.50.0.0/16",pod_cidr="10.150.0.0/16",service_cidr="10.250.0.0/16""#;
        format!(r#"-var=regions={{{nyc1},{second}={{{blocks},failover="SECONDARY"}}}}"#)
    };
    let drill = "-var-file=drill.tfvars";
    tree.apply(directory, &[&regions("lon1"), drill])
        .await
        .succeeds();
    assert_eq!(
        tree.output(directory, "dns").await,
        json!({ "nyc1": true, "lon1": true, "sfo1": true })
    );
    tree.plan(directory, &[&regions("sfo1"), drill])
        .await
        .fails()
        .says(&["`drill_regions` is also in `regions`"]);
    tree.plan(
        directory,
        &[&regions("lon1").replace("10.50.", "10.40."), drill],
    )
    .await
    .fails()
    .says(&["overlap"]);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs terraform"]
async fn refuses_a_snapshot_bucket_outside_the_permissions_boundary() {
    let (tree, directory) = only_variables("staging").await;
    let bucket = |name: &str| format!("-var=etcd_snapshots={{bucket=\"{name}\"}}");
    let prefix = "-var=bucket_prefix=acme";
    let foreign = bucket("acme-production-etcd");
    tree.plan(directory, &[prefix, &foreign])
        .await
        .fails()
        .says(&["must start with `acme-staging-`"]);
    tree.plan(
        directory,
        &[prefix, &foreign, "-var=permissions_boundary=mine"],
    )
    .await
    .succeeds();
    tree.plan(directory, &[prefix, &bucket("acme-staging-etcd")])
        .await
        .succeeds();
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs terraform"]
async fn terraform_and_the_plugin_agree_on_each_size() {
    let (tree, directory) = only_variables("production").await;
    let value = "[local.worker_pools.database.count, local.size.fdb_redundancy_mode, \
                 local.size.monthly_limit]";
    let output = format!("output \"size\" {{\n  value = {value}\n}}\n");
    fs::write(
        tree.path()
            .join("terraform")
            .join(directory)
            .join("outputs.tf"),
        output,
    )
    .unwrap();
    let environment = Environment::open(repository(), "production").unwrap();
    let mut values = Values::default();
    for name in environment.sizes() {
        values.set(&environment, "size", json!(name)).unwrap();
        tree.apply(directory, &[&format!("-var=size={name}")])
            .await
            .succeeds();
        let actual = tree.output(directory, "size").await;
        let size = environment.size(&values);
        let expected = (
            size.database_nodes,
            size.redundancy_mode,
            size.monthly_limit,
        );
        assert_eq!(
            (actual[0].as_f64(), actual[1].as_str(), actual[2].as_f64()),
            expected,
            "{name}"
        );
    }
    tree.plan(directory, &["-var=size=tiny"])
        .await
        .fails()
        .says(&["one of: standard, small."]);
    assert!(
        values
            .set(&environment, "size", json!("tiny"))
            .unwrap_err()
            .contains("one of: standard, small.")
    );
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs terraform"]
async fn adapts_the_values_to_each_cloud_as_the_plugin_does() {
    let (tree, directory) = only_variables("production").await;
    tree.replace(
        &format!("terraform/{directory}/regions.tf"),
        &[("nyc1/aws", "nyc1/digitalocean"), ("sfo1/aws", "sfo1/gcp")],
    );
    tree.get(directory).await;
    let refused = tree.plan(directory, &[]).await.fails().report();
    for message in [
        "Set `gcp_project`",
        "`gcp.tf` is the placeholder",
        "TF_VAR_digitalocean_controller_token",
        "Terraform connects from",
    ] {
        assert!(refused.contains(message), "{message}: {refused}");
    }

    let folder = tree.path().join("terraform").join(directory);
    fs::write(
        folder.join("gcp.tf"),
        "locals { has_google_provider = true }",
    )
    .unwrap();
    fs::write(
        folder.join("outputs.tf"),
        r#"output "all" { value = [local.nodes, local.fdb_redundancy_modes] }"#,
    )
    .unwrap();
    fs::write(
        folder.join(fixtures::FILE),
        fixtures::values("inferadb.com"),
    )
    .unwrap();
    tree.apply(
        directory,
        &[
            "-var=gcp_project=example",
            "-var=digitalocean_team=team",
            "-var=digitalocean_controller_token=token",
        ],
    )
    .await
    .succeeds();
    let output = tree.output(directory, "all").await;
    let environment = Environment::open(repository(), "production").unwrap();
    assert_eq!(
        output[1],
        json!({ "nyc1": "triple", "sfo1": "three_data_hall" })
    );
    for (region, cloud) in [("nyc1", "digitalocean"), ("sfo1", "gcp")] {
        let nodes = &output[0][region];
        let expected = environment.pools(&Values::default(), cloud.parse().unwrap());
        for pool in nodes["worker_pools"]
            .as_object()
            .unwrap()
            .values()
            .chain([&nodes["control_plane"]])
        {
            let sizes = ["min", "max"].map(|limit| {
                pool["autoscaling"][limit]
                    .as_f64()
                    .or(pool["count"].as_f64())
            });
            let mut same_type = expected
                .iter()
                .filter(|it| pool["machine_type"] == it.machine_type);
            let is_spot = pool["spot"].is_object();
            assert!(
                same_type.any(|it| sizes == if is_spot { it.spot } else { it.on_demand }.map(Some)),
                "{pool}: {expected:?}"
            );
        }
    }
}
