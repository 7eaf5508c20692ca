//! Wrong credentials, accounts, endpoints and environments.

use acceptance_macros::acceptance;
use terraform_driver::Kind;

use super::attributes::{assert_refused, create_region};
use crate::harness::world::World;

#[acceptance(aws)]
async fn lists_the_sources_of_missing_credentials(kind: Kind) {
    let world = &World::start().await;
    let mut workspace = world.workspace(kind, &world.region());
    workspace.unset("AWS_ACCESS_KEY_ID");
    workspace.unset("AWS_SECRET_ACCESS_KEY");
    workspace
        .plan()
        .await
        .unwrap()
        .fails()
        .says(&["credentials", "AWS_ACCESS_KEY_ID", "profile"]);
    world.assert_unchanged_since(0);
}

#[acceptance(aws)]
async fn explains_missing_credentials_without_rust_types(kind: Kind) {
    let world = &World::start().await;
    let mut workspace = world.workspace(kind, &world.region());
    for name in [
        "AWS_ACCESS_KEY_ID",
        "AWS_SECRET_ACCESS_KEY",
        "AWS_SESSION_TOKEN",
        "AWS_PROFILE",
    ] {
        workspace.unset(name);
    }
    workspace.set("AWS_EC2_METADATA_DISABLED", "true");
    for name in ["AWS_CONFIG_FILE", "AWS_SHARED_CREDENTIALS_FILE"] {
        workspace.set(name, "/nonexistent");
    }
    let plan = workspace
        .plan()
        .await
        .unwrap()
        .fails()
        .says(&["No credentials", "AWS_ACCESS_KEY_ID"]);
    for text in [
        "CredentialsNotLoaded",
        "ProviderAttempt",
        "was not enabled",
        "next apply",
    ] {
        assert!(
            !plan.report().contains(text),
            "the message contains `{text}`: {}",
            plan.report()
        );
    }
    world.assert_unchanged_since(0);
}

#[acceptance(aws)]
async fn refuses_accounts_that_are_not_allowed(kind: Kind) {
    assert_refused(
        kind,
        |world| {
            world.region().with(|it| {
                "allowed_account_ids = [\"999999999999\"]".clone_into(&mut it.provider_extra);
            })
        },
        &["allowed_account_ids", "123456789012", "999999999999"],
    )
    .await;
}

#[acceptance(aws)]
async fn refuses_invalid_account_ids(kind: Kind) {
    assert_refused(
        kind,
        |world| {
            world
                .region()
                .with(|it| "allowed_account_ids = [\"abc\"]".clone_into(&mut it.provider_extra))
        },
        &[
            "allowed_account_ids",
            "`abc`",
            "12 digits of an AWS account",
        ],
    )
    .await;
}

#[acceptance(aws)]
async fn refuses_invalid_role_arns(kind: Kind) {
    assert_refused(
        kind,
        |world| {
            world.region().with(|it| {
                "aws {\n assume_role {\n role_arn = \"foo\"\n }\n }"
                    .clone_into(&mut it.provider_extra);
            })
        },
        &["role_arn", "`foo`", "arn:aws:iam::"],
    )
    .await;
}

#[acceptance(aws)]
async fn refuses_invalid_endpoints(kind: Kind) {
    let world = &World::start().await;
    let mut workspace = world.workspace(kind, &world.region());
    workspace.set("AWS_ENDPOINT_URL", "foo");
    workspace.plan().await.unwrap().fails().says(&[
        "AWS_ENDPOINT_URL",
        "`foo` is not a URL",
        "in the environment",
    ]);
    world.assert_unchanged_since(0);
}

#[acceptance(aws)]
async fn refuses_to_change_resources_of_another_account(kind: Kind) {
    let (world, mut workspace, _) = create_region(kind).await;
    let number = world.ledger().newest();
    for (name, value) in world.aws().env_of(1) {
        workspace.set(&name, value);
    }
    workspace
        .plan()
        .await
        .unwrap()
        .fails()
        .says(&["123456789012", "210987654321"]);
    world.assert_unchanged_since(number);
}

#[acceptance]
async fn refuses_to_change_resources_of_another_environment(kind: Kind) {
    let (world, workspace, configuration) = create_region(kind).await;
    let number = world.ledger().newest();
    workspace
        .write(
            "main.tf",
            &configuration
                .with(|it| "staging".clone_into(&mut it.environment))
                .hcl(),
        )
        .unwrap();
    workspace
        .plan()
        .await
        .unwrap()
        .fails()
        .says(&["environment", "test", "staging"]);
    world.assert_unchanged_since(number);
}

#[acceptance]
async fn refuses_regions_of_another_environment(kind: Kind) {
    let world = &World::start().await;
    let configuration = world.region();
    let workspace = world.workspace(kind, &configuration);
    let backup = "resource \"inferadb_fdb_backup\" \"b\" {\n name = \"inferadb-b\"\n region_id = \"other/digitalocean/nyc1/nyc1\"\n}\n";
    workspace.write("backup.tf", backup).unwrap();
    let plan = workspace
        .plan()
        .await
        .unwrap()
        .fails()
        .says(&["`region_id` refers to environment `other`", "alias"]);
    assert!(
        !plan.report().contains("It was created in"),
        "{}",
        plan.report()
    );
    let import = workspace
        .run(&[
            "import",
            "-no-color",
            "inferadb_region.nyc1",
            "other/digitalocean/nyc1/nyc1",
        ])
        .await
        .unwrap();
    let output = import
        .stderr
        .split_whitespace()
        .collect::<Vec<_>>()
        .join(" ")
        .replace("│ ", "");
    assert!(
        output.contains("The import ID refers to environment `other`"),
        "{output}"
    );
    world.assert_unchanged_since(0);
}
