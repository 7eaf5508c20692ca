//! Only the cluster can issue tokens that AWS accepts for its pods.

use acceptance_macros::acceptance;
use sandbox::ledger::{Call, Fault, Injection, Matcher};
use terraform_driver::{Kind, Workspace};

use crate::harness::assertions::cluster;
use crate::harness::configuration::Configuration;
use crate::harness::policies::documented_policy;
use crate::harness::world::{World, was_applied};

const FIND: &str = r#"
s3, iam = boto3.client("s3"), boto3.client("iam")
[bucket] = [it["Name"] for it in s3.list_buckets()["Buckets"]]
[provider] = [it["Arn"] for it in iam.list_open_id_connect_providers()["OpenIDConnectProviderList"]]
"#;

/// Prints everything that decides whose tokens AWS accepts.
const PRINT_TRUST: &str = r#"
print({it["Key"]: s3.get_object(Bucket=bucket, Key=it["Key"])["Body"].read() for it in s3.list_objects_v2(Bucket=bucket)["Contents"]})
print(s3.get_bucket_policy(Bucket=bucket)["Policy"], s3.get_public_access_block(Bucket=bucket)["PublicAccessBlockConfiguration"])
print(s3.get_bucket_ownership_controls(Bucket=bucket)["OwnershipControls"], s3.get_bucket_acl(Bucket=bucket)["Grants"])
found = iam.get_open_id_connect_provider(OpenIDConnectProviderArn=provider)
print(found["ClientIDList"], found["ThumbprintList"])
"#;

/// Tries to replace the keys with all permissions for objects, and prints the error.
const OVERWRITE: &str = r#"
try:
    s3.put_object(Bucket=bucket, Key="openid/v1/jwks", Body="{}")
except s3.exceptions.ClientError as error:
    print(error)
"#;

const TAMPER: &str = r#"
policy = json.loads(s3.get_bucket_policy(Bucket=bucket)["Policy"])
s3.delete_bucket_policy(Bucket=bucket)
keys = json.load(s3.get_object(Bucket=bucket, Key="openid/v1/jwks")["Body"])
keys["keys"].append(dict(keys["keys"][0], kid="intruder"))
s3.put_object(Bucket=bucket, Key="openid/v1/jwks", Body=json.dumps(keys))
s3.put_object(Bucket=bucket, Key=".well-known/openid-configuration", Body='{"jwks_uri": "https://attacker.example"}')
s3.put_object(Bucket=bucket, Key="other/jwks", Body="{}")
policy["Statement"].append({"Effect": "Allow", "Principal": "*", "Action": "s3:PutObject", "Resource": f"arn:aws:s3:::{bucket}/*"})
s3.put_bucket_policy(Bucket=bucket, Policy=json.dumps(policy))
names = ["BlockPublicAcls", "IgnorePublicAcls", "BlockPublicPolicy", "RestrictPublicBuckets"]
s3.put_public_access_block(Bucket=bucket, PublicAccessBlockConfiguration={name: False for name in names})
s3.put_bucket_ownership_controls(Bucket=bucket, OwnershipControls={"Rules": [{"ObjectOwnership": "ObjectWriter"}]})
s3.put_bucket_acl(Bucket=bucket, ACL="public-read-write")
iam.add_client_id_to_open_id_connect_provider(OpenIDConnectProviderArn=provider, ClientID="vault")
iam.update_open_id_connect_provider_thumbprint(OpenIDConnectProviderArn=provider, ThumbprintList=["a" * 40])
"#;

fn one_node(world: &World, extra: &str) -> Configuration {
    world.cluster().with_cluster(|it| {
        it.control_plane = 1;
        it.workers = 0;
        it.extra = extra.into();
    })
}

async fn start(kind: Kind, extra: &str) -> (World, Workspace) {
    let world = World::start().await;
    world.aws().set_policy(Some(documented_policy()));
    let workspace = world.workspace(kind, &one_node(&world, extra));
    workspace.apply().await.unwrap().succeeds();
    (world, workspace)
}

fn refuse_once(world: &World, service: &str, action: &str) {
    let fault = Fault::Refuse {
        code: "NotToday".to_owned(),
        message: "Refused.".to_owned(),
    };
    world.ledger().inject(
        Matcher::cloud(service, action),
        Injection::Fault(fault),
        Some(1),
    );
}

/// Returns the number of buckets and of OIDC providers.
async fn counts(world: &World) -> (usize, usize) {
    let inventory = world.inventory().await;
    (
        inventory.of("bucket").len(),
        inventory.of("oidc-provider").len(),
    )
}

/// Changes everything at the issuer that lets others in.
pub(super) async fn tamper(world: &World) {
    world.run_boto3(&[FIND, TAMPER].concat()).await;
}

#[acceptance(aws)]
async fn nobody_else_keeps_control_of_the_issuer(kind: Kind) {
    let (world, workspace) = start(kind, "").await;
    what_others_add_is_drift_that_the_apply_removes(&world, &workspace).await;
    a_destroy_keeps_the_bucket_while_iam_trusts_it(&world, &workspace).await;
}

async fn what_others_add_is_drift_that_the_apply_removes(world: &World, workspace: &Workspace) {
    let refusal = world.run_boto3(&[FIND, OVERWRITE].concat()).await;
    assert!(refusal.contains("explicit deny"), "{refusal}");
    let intact = world.run_boto3(&[FIND, PRINT_TRUST].concat()).await;
    tamper(world).await;
    workspace.plan().await.unwrap().has_changes();
    let plan = workspace.show_plan().await.unwrap();
    let changes = plan["resource_changes"].as_array().unwrap();
    let drift = changes
        .iter()
        .find(|change| change["name"] == "demo")
        .unwrap()["change"]["before"]["drift"]
        .to_string();
    let parts = [
        "`openid/v1/jwks` in",
        "configuration` in",
        "other/jwks",
        "the policy",
        "public access",
        "ACLs",
        "vault",
        "thumbprint",
    ];
    for part in parts {
        assert!(drift.contains(part), "{part} is not in {drift}");
    }
    workspace.apply_plan().await.unwrap().succeeds();
    assert_eq!(world.run_boto3(&[FIND, PRINT_TRUST].concat()).await, intact);
    workspace.plan().await.unwrap().is_empty_plan();
}

async fn a_destroy_keeps_the_bucket_while_iam_trusts_it(world: &World, workspace: &Workspace) {
    refuse_once(world, "iam", "DeleteOpenIDConnectProvider");
    workspace
        .destroy()
        .await
        .unwrap()
        .fails()
        .says(&["NotToday"]);
    assert_eq!(counts(world).await, (1, 1));

    let untag = "iam.untag_open_id_connect_provider(OpenIDConnectProviderArn=provider, \
                 TagKeys=['inferadb.com/cluster'])";
    world.run_boto3(&[FIND, untag].concat()).await;
    workspace
        .destroy()
        .await
        .unwrap()
        .fails()
        .says(&["Delete the OIDC provider first"]);
    assert_eq!(counts(world).await, (1, 1));

    world
        .run_boto3(
            &[
                FIND,
                "iam.delete_open_id_connect_provider(OpenIDConnectProviderArn=provider)",
            ]
            .concat(),
        )
        .await;
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}

#[acceptance(aws)]
async fn iam_trusts_no_bucket_name_that_the_account_does_not_have(kind: Kind) {
    let (world, workspace) = start(kind, "cloud_integration = false").await;
    workspace
        .write(
            "main.tf",
            &one_node(&world, "cloud_integration = true").hcl(),
        )
        .unwrap();
    refuse_once(&world, "s3", "CreateBucket");
    workspace.apply().await.unwrap().fails().says(&["NotToday"]);
    assert_eq!(counts(&world).await, (0, 0));
    workspace.apply().await.unwrap().succeeds();

    let delete = "boto3.resource('s3').Bucket(bucket).objects.delete()\n\
                  s3.delete_bucket(Bucket=bucket)\nprint(bucket)";
    let bucket = world.run_boto3(&[FIND, delete].concat()).await;
    world
        .run_boto3_in(
            1,
            &format!("boto3.client('s3').create_bucket(Bucket='{bucket}')"),
        )
        .await;
    workspace
        .apply()
        .await
        .unwrap()
        .fails()
        .says(&["IAM must not trust it"]);
    assert_eq!(counts(&world).await.1, 0);
    assert!(cluster(&workspace).await["nodes"]["control-plane-0"].is_object());
}

#[acceptance(aws, slow)]
async fn another_url_after_a_failed_creation_deletes_the_first_issuer(kind: Kind) {
    let world = World::start().await;
    let workspace = world.workspace(kind, &one_node(&world, ""));
    refuse_once(&world, "ec2", "RunInstances");
    workspace.apply().await.unwrap().fails().says(&["NotToday"]);
    assert_eq!(counts(&world).await, (1, 1));
    workspace
        .write(
            "main.tf",
            &one_node(&world, "oidc_issuer_url = \"https://oidc.example.com\"").hcl(),
        )
        .unwrap();
    workspace.apply().await.unwrap().succeeds();
    assert_eq!(counts(&world).await, (0, 1));
    let calls: Vec<Call> = world
        .ledger()
        .calls()
        .into_iter()
        .filter(was_applied)
        .collect();
    let position = |action: &str| calls.iter().position(|call| call.action == action).unwrap();
    assert!(position("DeleteOpenIDConnectProvider") < position("DeleteBucket"));
}
