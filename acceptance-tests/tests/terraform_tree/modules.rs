//! The tests and the example of each module, in the sandbox.

use std::collections::BTreeMap;

use terraform_driver::Kind;
use terraform_driver::workspace::Install;

use crate::module_tests;
use crate::tree::{Tree, directories, files, read};

fn uses(module: &str, provider: &str) -> bool {
    read(&format!("terraform/modules/{module}/versions.tf"))
        .contains(&format!("hashicorp/{provider}"))
}

async fn start(module: &str, kind: Kind) -> Tree {
    let mut tree = if uses(module, "aws") {
        Tree::with_aws(kind, Install::Nothing).await
    } else {
        Tree::start(kind, Install::Override).await
    };
    let [first, second] = tree.cidr_blocks();
    let vpc_cidr = tree.sandbox.vpc_cidr().to_string();
    tree.set("TF_VAR_cidr_block", vpc_cidr);
    tree.set("TF_VAR_admin_cidrs", r#"["127.0.0.0/8"]"#);
    tree.set(
        "TF_VAR_cidr_blocks",
        format!(r#"{{"nyc1": "{first}", "sfo1": "{second}"}}"#),
    );
    tree.allow_destroy();
    tree
}

async fn test_module(module: &str, kind: Kind) {
    let tree = start(module, kind).await;
    let directory = format!("modules/{module}");
    if module == "cost-alerts" {
        assert_keeps_the_budgets_of_an_account(&tree, &directory).await;
    } else {
        module_tests::run(&tree, &directory).await;
    }
    tree.assert_empty().await;
}

/// Users run the tests in an account that already has production's budget, and the active tag that
/// it filters by.
async fn assert_keeps_the_budgets_of_an_account(tree: &Tree, directory: &str) {
    tree.use_cost_tag().await;
    let create = "
status = dict(TagKey='inferadb.com/environment', Status='Active')
boto3.client('ce').update_cost_allocation_tags_status(CostAllocationTagsStatus=[status])
budget = dict(BudgetName='inferadb-production-monthly', BudgetType='COST', TimeUnit='MONTHLY', BudgetLimit=dict(Amount='1', Unit='USD'))
boto3.client('budgets').create_budget(AccountId='123456789012', Budget=budget)";
    tree.boto3(create).await;
    module_tests::run(tree, directory).await;
    assert_eq!(tree.cost_tag_status().await, "Active");
    tree.boto3(
        "boto3.client('budgets').delete_budget(AccountId='123456789012', \
         BudgetName='inferadb-production-monthly')",
    )
    .await;
}

async fn test_example(module: &str, kind: Kind) {
    let mut tree = start(module, kind).await;
    // The example of the routers needs an existing network.
    let network =
        (module == "tailscale-subnet-router").then(|| format!("modules/{module}/tests/network"));
    if let Some(network) = &network {
        tree.apply(network, &[]).await.succeeds();
        let id = tree.output(network, "network_id").await;
        let subnets = tree.output(network, "subnet_ids").await;
        tree.set("TF_VAR_network_id", id.as_str().unwrap());
        tree.set("TF_VAR_subnet_ids", subnets.to_string());
    }
    let example = format!("modules/{module}/examples/complete");
    tree.get(&example).await;
    tree.apply(&example, &[]).await.succeeds();
    tree.plan(&example, &[]).await.is_empty_plan();
    let unprotect: &[&str] = if module == "fdb-backup" {
        &["-var=deletion_protection=false"]
    } else {
        &[]
    };
    if !unprotect.is_empty() {
        tree.destroy(&example, &[])
            .await
            .fails()
            .says(&["deletion_protection"]);
        tree.apply(&example, unprotect).await.succeeds();
    }
    tree.destroy(&example, unprotect).await.succeeds();
    if let Some(network) = &network {
        tree.destroy(network, &[]).await.succeeds();
    }
    tree.assert_empty().await;
}

/// Their tests use mocks, so the real providers validate the resources but create none. The module
/// `clouds` applies the routers.
async fn test_google_modules(kind: Kind) {
    let mut tree = Tree::with_aws(kind, Install::Nothing).await;
    tree.add_provider("google", kind).await;
    tree.allow_destroy();
    let mut modules = directories("terraform/modules");
    modules.retain(|module| uses(module, "google") && module != "gcp-platform");
    assert_ne!(modules, [] as [String; 0]);
    for module in modules {
        module_tests::run(&tree, &format!("modules/{module}")).await;
        let example = format!("modules/{module}/examples/complete");
        tree.get(&example).await;
        let validated = tree.run(&example, &["validate", "-no-color"]).await;
        assert_eq!(validated.code, Some(0), "{}", validated.stderr);
    }
}

/// Declares the list of some modules, and the tests `MODULE::tests` and `MODULE::example`.
macro_rules! suite {
    ($list:ident, #[$tests:meta], #[$example:meta], $($module:ident),+) => {
        const $list: &[&str] = &[$(stringify!($module)),+];
        $(mod $module {
            use super::{Kind, test_example, test_module};

            #[tokio::test(flavor = "multi_thread")]
            #[$tests]
            async fn tests() {
                test_module(&stringify!($module).replace('_', "-"), Kind::Terraform).await;
            }

            #[tokio::test(flavor = "multi_thread")]
            #[$example]
            async fn example() {
                test_example(&stringify!($module).replace('_', "-"), Kind::Terraform).await;
            }
        })+
    };
}

suite!(
    INFERADB_MODULES,
    #[ignore = "needs terraform, machinery, aws"],
    #[ignore = "slow, needs terraform, machinery, aws"],
    fdb_backup, region, talos_cluster, talos_patches
);

suite!(
    AWS_MODULES,
    #[ignore = "needs terraform, aws, terraform-provider-aws"],
    #[ignore = "slow, needs terraform, aws, terraform-provider-aws"],
    account, aws_services, ci_roles, cost_alerts, dns, fdb_backup_replica, gcp_subnet_router_role,
    issuer_alerts,
    node_termination_queue, observability_storage, oidc_provider, pod_role, state_backend,
    tailscale_subnet_router, workload_roles
);

/// OpenTofu has its own implementation of the command `test`.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs tofu, aws"]
async fn opentofu_runs_the_tests_of_a_module() {
    test_module("region", Kind::OpenTofu).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow, needs terraform, aws, terraform-provider-aws, terraform-provider-google"]
async fn google_modules() {
    test_google_modules(Kind::Terraform).await;
}

/// Its `for_each` must work while the regions' addresses are unknown.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs terraform, aws, terraform-provider-aws"]
async fn the_example_of_the_platform_passes_its_test() {
    let tree = Tree::with_aws(Kind::Terraform, Install::Override).await;
    let example = "modules/platform/examples/complete";
    tree.get(example).await;
    let tested = tree.run(example, &["test", "-no-color"]).await;
    assert!(
        tested.stdout.contains("1 passed, 0 failed"),
        "{}{}",
        tested.stdout,
        tested.stderr
    );
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow, needs terraform, aws, terraform-provider-aws, terraform-provider-google"]
async fn the_wrappers_of_the_platform_pass_their_tests() {
    let mut tree = Tree::with_aws(Kind::Terraform, Install::Override).await;
    tree.add_provider("google", Kind::Terraform).await;
    for module in ["modules/aws-platform", "modules/gcp-platform"] {
        module_tests::run(&tree, module).await;
    }
}

/// Returns each variable of a module with its lines, without its description and its checks.
fn variables(module: &str) -> BTreeMap<String, Vec<String>> {
    let text = read(&format!("terraform/modules/{module}/variables.tf"));
    let blocks = text.split("variable \"").skip(1).map(|block| {
        let (name, body) = block.split_once("\" {\n").unwrap();
        let lines = body.lines().take_while(|line| !matches!(*line, "" | "}"));
        let lines = lines.filter(|line| !line.starts_with("  description"));
        (name.to_owned(), lines.map(str::to_owned).collect())
    });
    blocks.collect()
}

#[test]
fn the_wrappers_of_the_platform_pass_on_each_variable_of_their_cloud() {
    let of_digitalocean = "cloud digitalocean_controller_token secret_recipients";
    let of_database = "accepted_bugs active_region backup backup_region components database \
                       dns_record failover regions secrets_region";
    for (module, omitted) in [
        ("aws-platform", of_digitalocean.to_owned()),
        (
            "gcp-platform",
            format!("{of_digitalocean} {of_database} permissions_boundary"),
        ),
    ] {
        let mut expected = variables("platform");
        expected.retain(|name, _| !omitted.split(' ').any(|it| it == name));
        assert_eq!(variables(module), expected, "{module}");
        let main = read(&format!("terraform/modules/{module}/main.tf"));
        for name in expected.keys() {
            assert!(
                main.contains(&format!("= var.{name}\n")),
                "{module}: {name}"
            );
        }
    }
}

#[test]
fn all_modules_are_tested() {
    // `test_google_modules` finds its own.
    let names = directories("terraform/modules")
        .into_iter()
        .filter(|module| !uses(module, "google"))
        // They need real Flux, so `acceptance/flux/platform.rs` applies them.
        .filter(|module| !module.ends_with("platform"));
    let (aws, inferadb): (Vec<_>, Vec<_>) = names.partition(|module| uses(module, "aws"));
    for (existing, tested) in [(aws, AWS_MODULES), (inferadb, INFERADB_MODULES)] {
        assert_eq!(
            existing
                .iter()
                .map(|module| module.replace('-', "_"))
                .collect::<Vec<_>>(),
            tested
        );
    }
}

#[test]
fn modules_have_the_same_files() {
    for module in directories("terraform/modules") {
        let directory = format!("terraform/modules/{module}");
        let mut own = files(&directory);
        own.retain(|file| file.rsplit('.').next() != Some("tftpl"));
        assert_eq!(
            own,
            [
                "README.md",
                "main.tf",
                "outputs.tf",
                "variables.tf",
                "versions.tf"
            ],
            "{directory}"
        );
        assert_eq!(
            files(&format!("{directory}/examples/complete")),
            ["main.tf", "versions.tf"],
            "{directory}"
        );
        let mut tests = files(&format!("{directory}/tests"));
        // It has a file that the plugin's tests read too.
        tests.retain(|file| module != "platform" || !file.starts_with("description."));
        assert_eq!(
            tests,
            ["lifecycle.tftest.hcl", "validation.tftest.hcl"],
            "{directory}"
        );
    }
}

/// Returns the version constraints for `hashicorp/aws` in a directory and below it, with their
/// files.
fn aws_constraints(directory: &str) -> Vec<(String, String)> {
    let mut constraints: Vec<_> = directories(directory)
        .iter()
        .flat_map(|name| aws_constraints(&format!("{directory}/{name}")))
        .collect();
    for file in files(directory)
        .iter()
        .filter(|file| ["main.tf", "versions.tf"].contains(&file.as_str()))
        .map(|file| format!("{directory}/{file}"))
    {
        if let Some((_, rest)) = read(&file).split_once("\"hashicorp/aws\"") {
            constraints.push((file, rest.split('"').nth(1).unwrap().to_owned()));
        }
    }
    constraints
}

/// From 6.22 to 6.39, the encryption of buckets has a perpetual diff
/// (hashicorp/terraform-provider-aws#47320).
#[test]
fn constraints_exclude_aws_providers_with_a_perpetual_diff() {
    let constraints = aws_constraints("terraform");
    assert!(constraints.len() > AWS_MODULES.len(), "{constraints:?}");
    for (file, constraint) in constraints {
        let oldest: Vec<u32> = constraint
            .trim_start_matches("~> ")
            .split('.')
            .map(|number| number.parse().unwrap())
            .collect();
        assert!(oldest >= vec![6, 40], "{file} allows {constraint}");
    }
}
