//! The trial, applied from its own files. Only the CIDR block of its network changes, so that this
//! machine answers it.

use serde_json::json;
use terraform_driver::Kind;
use terraform_driver::workspace::Install;

use crate::roles::of_type;
use crate::settings;
use crate::tree::Tree;

const TRIAL: &str = "environments/trial/nyc1";

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs terraform, aws, terraform-provider-aws, machinery"]
async fn creates_two_nodes_that_only_the_user_reaches() {
    let tree = Tree::with_aws(Kind::Terraform, Install::Override).await;
    tree.adopt("trial").await;
    tree.apply(TRIAL, &[]).await.succeeds();

    for (kind, count) in [
        ("instance", 2),
        ("nat-gateway", 0),
        ("record", 0),
        ("auto-scaling-group", 0),
    ] {
        assert_eq!(tree.count(kind).await, count, "{kind}");
    }
    let resources = tree.resources(TRIAL).await;
    let [region, cluster] = ["inferadb_region", "inferadb_cluster"]
        .map(|kind| &of_type(&resources, kind).next().unwrap()["values"]);
    let user = json!(["127.0.0.0/8"]);
    for list in [
        &region["ingress_allowed_cidrs"],
        &cluster["kubernetes_api_allowed_cidrs"],
        &cluster["talos_api_allowed_cidrs"],
    ] {
        assert_eq!(*list, user);
    }
    assert_eq!(
        (&region["zones"], &region["ingress_proxy_protocol"]),
        (&json!(["us-east-1a"]), &json!(true))
    );
    let mut roles: Vec<_> = of_type(&resources, "aws_iam_role")
        .map(|role| role["values"]["name"].as_str().unwrap())
        .collect();
    roles.sort_unstable();
    assert_eq!(
        roles,
        ["trial-nyc1-ebs-csi-driver", "trial-nyc1-external-secrets"]
    );

    settings::assert_describe(&tree.path(), &resources);
    let output = settings::read(&tree.path(), "trial-nyc1");
    assert_eq!(output["ALLOWED_CLIENT_CIDRS"], user.to_string());
    let address = &tree.output(TRIAL, "cluster_address").await;
    assert_eq!(
        ["DNS_RECORD", "DNS_ZONE"]
            .map(|key| address[key].as_str().unwrap())
            .join("."),
        region["ingress_address"]
    );

    tree.plan(TRIAL, &[]).await.is_empty_plan();
    tree.destroy(TRIAL, &[]).await.succeeds();
    tree.assert_empty().await;
}
