//! The configurations in the documentation work as they are shown.

use std::fs;

use acceptance_macros::acceptance;
use terraform_driver::workspace::Install;
use terraform_driver::{Kind, Workspace};
use test_support::repository;

use crate::harness::configuration::Configuration;
use crate::harness::kubernetes;
use crate::harness::world::{World, tool};

/// Returns all Terraform code on a page.
fn code(page: &str) -> String {
    let page = fs::read_to_string(repository().join("docs").join(page)).unwrap();
    page.split("```")
        .filter_map(|block| block.strip_prefix("terraform\n"))
        .collect()
}

#[acceptance(opentofu)]
async fn tests_a_configuration_with_mocks(kind: Kind) {
    let workspace = Workspace::new(tool(kind), Install::Override, Vec::new()).unwrap();
    workspace
        .copy_from(&repository().join("examples/quickstart"))
        .unwrap();
    let test = code("guides/testing.md");
    workspace.write("main.tftest.hcl", &test).unwrap();
    let passed = workspace
        .run(&["test", "-no-color"])
        .await
        .unwrap()
        .succeeds();
    assert!(
        passed.stdout.contains("1 passed, 0 failed"),
        "{}",
        passed.report()
    );

    workspace
        .write(
            "main.tftest.hcl",
            &test.replace("id = \"dev/aws/us-east-1/nyc1\"", ""),
        )
        .unwrap();
    let failed = workspace.run(&["test", "-no-color"]).await.unwrap();
    assert!(
        failed.stderr.contains("Invalid `region_id`"),
        "{}",
        failed.report()
    );
}

fn write(workspace: &Workspace, configuration: &Configuration, page: &str) {
    let hcl = configuration.hcl();
    // kubernetes.tf has the required providers.
    workspace
        .write(
            "main.tf",
            &hcl[hcl.find("provider \"inferadb\"").unwrap()..],
        )
        .unwrap();
    workspace
        .write("kubernetes.tf", include_str!("kubernetes.tf"))
        .unwrap();
    workspace
        .write("example.tf", &code(page).replace("prod_nyc1", "demo"))
        .unwrap();
}

fn install_provider(workspace: &Workspace) {
    let (_, path) = workspace
        .exports()
        .into_iter()
        .find(|(name, _)| name == "TF_CLI_CONFIG_FILE")
        .unwrap();
    let program = test_support::program("terraform-provider-kubernetes");
    let entry = format!(
        "dev_overrides {{\n\"hashicorp/kubernetes\" = \"{}\"",
        program.parent().unwrap().display()
    );
    fs::write(
        &path,
        fs::read_to_string(&path)
            .unwrap()
            .replace("dev_overrides {", &entry),
    )
    .unwrap();
}

/// `kubernetes.tf` finds the node by its instance ID, which is its name only on AWS.
#[acceptance(aws, opentofu, slow, needs = "terraform-provider-kubernetes")]
async fn manages_objects_while_the_cluster_changes(kind: Kind) {
    let world = World::start().await;
    let tagged = |value: &str| {
        world.cluster().with_cluster(|it| {
            it.control_plane = 1;
            it.workers = 0;
            it.extra = format!("tags = {{ step = \"{value}\" }}");
        })
    };
    let workspace = world.workspace(kind, &world.region());
    install_provider(&workspace);
    let reference = "ephemeral-resources/kubeconfig.md";
    let guide = "guides/cluster-access.md";
    for (step, page) in [
        ("create", reference),
        ("update", reference),
        ("guide", guide),
    ] {
        write(&workspace, &tagged(step), page);
        workspace.apply().await.unwrap().succeeds();
    }

    let replace = [
        "apply",
        "-auto-approve",
        "-target=inferadb_cluster.demo",
        "-replace=inferadb_cluster.demo",
    ];
    workspace.run(&replace).await.unwrap().succeeds();
    workspace.apply().await.unwrap().succeeds();
    let nodes = kubernetes::get(&workspace, "/api/v1/nodes").await;
    assert_eq!(nodes["items"][0]["metadata"]["labels"]["team"], "platform");
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}
