//! Clusters whose pods use AWS.

use acceptance_macros::acceptance;
use sandbox::ledger::{Fault, Injection, Matcher};
use serde_json::Value as Json;
use terraform_driver::Kind;

use crate::harness::assertions::cluster;
use crate::harness::configuration::Configuration;
use crate::harness::imports::import_region_and_cluster;
use crate::harness::policies::documented_policy;
use crate::harness::world::World;

/// Returns a cluster with one node.
fn configuration(world: &World, extra: &str) -> Configuration {
    world.cluster().with_cluster(|it| {
        it.control_plane = 1;
        it.workers = 0;
        extra.clone_into(&mut it.extra);
    })
}

/// Creates a role with the trust policy of the module `pod-role` for the service account `backup`
/// in the namespace `velero`.
pub(crate) async fn create_role(world: &World, cluster: &Json) {
    let provider = cluster["oidc_provider_id"].as_str().unwrap();
    let issuer = provider.split_once("oidc-provider/").unwrap().1;
    let policy = format!(
        "{{'Version': '2012-10-17', 'Statement': [{{'Effect': 'Allow', 'Action': \
         'sts:AssumeRoleWithWebIdentity', 'Principal': {{'Federated': '{provider}'}}, \
         'Condition': {{'StringEquals': {{'{issuer}:aud': 'sts.amazonaws.com', '{issuer}:sub': \
         'system:serviceaccount:velero:backup'}}}}}}]}}"
    );
    let call =
        "boto3.client('iam').create_role(RoleName='backup', AssumeRolePolicyDocument=json.dumps";
    world.run_boto3(&format!("{call}({policy}))")).await;
}

/// Tries to assume the role with a token that the cluster issues for a service account. Returns the
/// user, or the error.
pub(crate) async fn assume(
    world: &World,
    cluster: &Json,
    (namespace, name): (&str, &str),
    audience: &str,
) -> String {
    let node = cluster["nodes"]["control-plane-0"]["instance_id"]
        .as_str()
        .unwrap();
    let token = world
        .nodes()
        .unwrap()
        .service_account_token(node, namespace, name, audience)
        .unwrap();
    let account = cluster["account_id"].as_str().unwrap();
    let script = format!(
        "try:\n    role = boto3.client('sts').assume_role_with_web_identity(RoleArn='arn:aws:iam::{account}:role/backup', \
         RoleSessionName='pod', WebIdentityToken='{token}')\n    print(role['AssumedRoleUser']['Arn'])\n\
         except Exception as error:\n    print(error)"
    );
    world.run_boto3(&script).await
}

pub(crate) const BACKUP: (&str, &str) = ("velero", "backup");
pub(crate) const AWS: &str = "sts.amazonaws.com";

#[acceptance(aws)]
async fn pods_assume_roles(kind: Kind) {
    let world = World::start().await;
    world.aws().set_policy(Some(documented_policy()));
    let workspace = world.workspace(
        kind,
        &configuration(&world, "tags = { team = \"platform\" }"),
    );
    workspace.apply().await.unwrap().succeeds();
    workspace.plan().await.unwrap().is_empty_plan();
    world.aws().set_policy(None);
    let created = cluster(&workspace).await;
    create_role(&world, &created).await;
    let user = assume(&world, &created, BACKUP, AWS).await;
    assert!(user.ends_with(":assumed-role/backup/pod"), "{user}");
    let refused = assume(&world, &created, ("velero", "default"), AWS).await;
    assert!(
        refused.contains("Not authorized to perform sts:AssumeRoleWithWebIdentity"),
        "{refused}"
    );
    let refused = assume(
        &world,
        &created,
        BACKUP,
        created["endpoint"].as_str().unwrap(),
    )
    .await;
    assert!(refused.contains("Incorrect token audience"), "{refused}");

    // An apply restores what security tools block, and what somebody has deleted.
    let issuer = created["oidc_issuer_url"].as_str().unwrap();
    let bucket = issuer
        .trim_start_matches("https://")
        .split('.')
        .next()
        .unwrap();
    let provider = created["oidc_provider_id"].as_str().unwrap();
    let all = "{name: True for name in ['BlockPublicAcls', 'IgnorePublicAcls', \
               'BlockPublicPolicy', 'RestrictPublicBuckets']}";
    let block = format!(
        "boto3.client('s3').put_public_access_block(Bucket='{bucket}', \
         PublicAccessBlockConfiguration={all})"
    );
    let delete = format!(
        "boto3.client('iam').delete_open_id_connect_provider(OpenIDConnectProviderArn='{provider}')"
    );
    world.run_boto3(&format!("{block}\n{delete}")).await;
    assert!(
        assume(&world, &created, BACKUP, AWS)
            .await
            .contains("No OpenIDConnect provider found")
    );
    workspace.plan().await.unwrap().has_changes();
    workspace.apply_plan().await.unwrap().succeeds();
    workspace.plan().await.unwrap().is_empty_plan();
    assert_eq!(assume(&world, &created, BACKUP, AWS).await, user);

    world
        .run_boto3("boto3.client('iam').delete_role(RoleName='backup')")
        .await;
    world.aws().set_policy(Some(documented_policy()));
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

#[acceptance(aws)]
async fn the_plan_reads_each_answer_about_public_buckets(kind: Kind) {
    const UNCHECKED: &str = "Cannot check whether the account allows public buckets";
    let world = World::start().await;
    let workspace = world.workspace(kind, &configuration(&world, ""));
    // An account with default settings answers with an error: it has no block.
    let plan = workspace.plan().await.unwrap().has_changes();
    assert!(!plan.stdout.contains(UNCHECKED), "{}", plan.report());

    let denied = Fault::Refuse {
        code: "AccessDenied".to_owned(),
        message: "An organization's policy denies it.".to_owned(),
    };
    let request = Matcher::cloud("s3", "GetAccountPublicAccessBlock");
    world
        .ledger()
        .inject(request, Injection::Fault(denied), None);
    let plan = workspace.plan().await.unwrap().has_changes();
    plan.warns(&[UNCHECKED, "An organization's policy denies it."]);
}

#[acceptance(aws, slow)]
async fn accounts_without_public_buckets_use_another_web_server(kind: Kind) {
    let world = World::start().await;
    world.aws().set_public_buckets_blocked(true);
    let workspace = world.workspace(kind, &configuration(&world, ""));
    workspace
        .plan()
        .await
        .unwrap()
        .fails()
        .says(&["The account blocks public buckets", "oidc_issuer_url"]);

    let issuer = "https://oidc.example.com/demo";
    workspace
        .write(
            "main.tf",
            &configuration(&world, &format!("oidc_issuer_url = \"{issuer}\"")).hcl(),
        )
        .unwrap();
    workspace.apply().await.unwrap().succeeds();
    let created = cluster(&workspace).await;
    create_role(&world, &created).await;
    assert!(
        assume(&world, &created, BACKUP, AWS)
            .await
            .contains("Couldn't retrieve verification key")
    );
    for (path, content) in created["oidc_documents"].as_object().unwrap() {
        world
            .aws()
            .publish_page(&format!("{issuer}/{path}"), content.as_str().unwrap());
    }
    assert!(
        assume(&world, &created, BACKUP, AWS)
            .await
            .ends_with(":assumed-role/backup/pod")
    );
    assert_eq!(world.inventory().await.of("bucket").len(), 0);
    workspace.plan().await.unwrap().is_empty_plan();
    world
        .run_boto3("boto3.client('iam').delete_role(RoleName='backup')")
        .await;
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

#[acceptance(aws, slow)]
async fn imports_the_issuer_with_the_cluster(kind: Kind) {
    let world = World::start().await;
    // An import does not find pools without nodes.
    let first = world.workspace(
        kind,
        &configuration(&world, "").with_cluster(|it| it.workers = 1),
    );
    first.apply().await.unwrap().succeeds();
    let created = cluster(&first).await;
    let second = first.copy().unwrap();
    import_region_and_cluster(&second).await;
    second.plan().await.unwrap().is_empty_plan();
    let imported = cluster(&second).await;
    let attributes = [
        "cloud_integration",
        "cloud_cluster_id",
        "registry_credentials",
        "oidc_issuer_url",
        "oidc_provider_id",
        "oidc_documents",
    ];
    for attribute in attributes {
        assert_eq!(imported[attribute], created[attribute], "{attribute}");
    }
    second.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

#[acceptance(aws, slow)]
async fn resumes_the_issuer_after_the_provider_was_killed(kind: Kind) {
    let world = World::start().await;
    let workspace = world.workspace(kind, &configuration(&world, ""));
    world
        .kill_provider_at(&workspace, Matcher::cloud("iam", "CreateInstanceProfile"))
        .await;
    // The bucket is created at the same time.
    world
        .kill_provider_at(
            &workspace,
            Matcher::cloud("iam", "CreateOpenIDConnectProvider"),
        )
        .await;
    workspace.apply().await.unwrap().succeeds();
    let counts = world.inventory().await.counts();
    assert_eq!(
        (
            counts["bucket"],
            counts["oidc-provider"],
            counts["role"],
            counts["instance-profile"]
        ),
        (1, 1, 2, 2)
    );
    workspace.plan().await.unwrap().is_empty_plan();
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}
