//! The variables and regions of an environment, without its resources. They need no provider and no cloud.

use std::fmt::Write as _;
use std::fs;

use acceptance_tests::terraform::workspace::Install;
use acceptance_tests::terraform::{Kind, Tool, Workspace};
use test_support::repository;

use crate::fixtures::{self, LOOPBACK};
use crate::tree::TreeCopy;

/// Copies the tree, and adds a configuration with the committed variables of an environment. Returns its directory too.
async fn only_variables(environment: &str) -> (TreeCopy, &'static str) {
    let directory = "environments/variables";
    let tree = TreeCopy::new(Workspace::new(Tool::find(Kind::Terraform).unwrap(), Install::Nothing, Vec::new()).unwrap());
    let path = tree.path().join("terraform").join(directory);
    fs::create_dir(&path).unwrap();
    for file in ["variables.tf", "regions.tf", "terraform.tfvars"] {
        fs::copy(repository().join(format!("terraform/environments/{environment}/{file}")), path.join(file)).unwrap();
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
    fs::write(tree.path().join("terraform").join(directory).join("values.tf"), output + "  ]\n}\n").unwrap();
    tree.apply(directory, &[]).await.succeeds();
    serde_json::from_value(tree.output(directory, "values").await).unwrap()
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Terraform"]
async fn refuses_invalid_regions() {
    let (tree, directory) = only_variables("production").await;
    let plan = async |regions: &str| tree.plan(directory, &[&format!("-var=regions={regions}")]).await.fails();
    let region = |number: u8, failover: &str| {
        let services = 200 + number;
        format!(
            r#"{{cidr_block="10.{number}.0.0/16",pod_cidr="10.1{number}.0.0/16",service_cidr="10.{services}.0.0/16",failover="{failover}"}}"#
        )
    };
    let (nyc1, sfo1) = (region(10, "PRIMARY"), region(20, "SECONDARY"));
    let overlap = ["`regions` overlap", "adding-regions"];
    plan(&format!("{{nyc1={nyc1},sfo1={}}}", region(10, "SECONDARY"))).await.says(&overlap);
    // Pods of one region inside the other's network, and services inside a larger block for pods.
    plan(&format!("{{nyc1={nyc1},sfo1={}}}", sfo1.replace("10.120.0.0/16", "10.10.128.0/20"))).await.says(&overlap);
    plan(&format!("{{nyc1={nyc1},sfo1={}}}", sfo1.replace("10.120.0.0/16", "10.208.0.0/13"))).await.says(&overlap);
    plan(&format!("{{nyc1={nyc1},sfo1={}}}", region(20, "PRIMARY"))).await.says(&["one `PRIMARY`"]);
    plan(&format!("{{nyc1={}}}", region(10, "SECONDARY"))).await.says(&["one `PRIMARY`"]);
    plan(&format!("{{fra1={nyc1}}}")).await.says(&["Use nyc1, sfo1", "adding-regions"]);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Terraform"]
async fn requires_access_to_the_apis() {
    let (tree, directory) = only_variables("production").await;
    let plan = async |cidrs: &str, option: &str| {
        let [kubernetes, talos] = ["kubernetes", "talos"].map(|api| format!("-var={api}_api_allowed_cidrs={cidrs}"));
        tree.plan(directory, &[&kubernetes, &talos, option]).await
    };
    plan("[]", "-var=tailscale=null").await.fails().says(&["without `tailscale`, `kubernetes_api_allowed_cidrs` must contain"]);
    let public = plan("[]", "-var=public_endpoint=true").await.fails();
    public.says(&["`talos_api_allowed_cidrs` must contain the CIDR block that Terraform connects from"]);
    plan(LOOPBACK, "-var=public_endpoint=true").await.succeeds();
    // The subnet routers are enough.
    plan("[]", "-var=public_endpoint=false").await.succeeds();
}
