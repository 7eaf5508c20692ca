//! The clouds refuse networks outside loopback, whether they are started alone or together.

use sandbox::{Sandbox, SandboxConfig, digitalocean, gcp};
use serde_json::json;

const OUTSIDE: &str = "10.60.0.0/16";
const REFUSAL: &str = "'10.60.0.0/16' is invalid in this sandbox";

#[track_caller]
fn assert_refuses_vpc(cloud: &digitalocean::Sandbox) {
    let vpc = json!({ "name": "a", "region": "nyc1", "ip_range": OUTSIDE });
    let answer = cloud.call("POST", "/v2/vpcs", &vpc);
    assert!(answer.unwrap_err().contains(REFUSAL));
}

#[track_caller]
fn assert_refuses_subnet(cloud: &gcp::Sandbox) {
    let subnet = json!({ "name": "a", "ipCidrRange": OUTSIDE });
    let answer = cloud.call("POST", "regions/us-east4/subnetworks", &subnet);
    assert!(answer.unwrap_err().contains(REFUSAL));
}

#[tokio::test]
async fn digitalocean_refuses_a_vpc_in_which_no_node_answers() {
    let cloud = digitalocean::Sandbox::start(digitalocean::Config::default());
    assert_refuses_vpc(&cloud.await.unwrap());
}

#[tokio::test]
async fn google_cloud_refuses_a_subnet_in_which_no_node_answers() {
    assert_refuses_subnet(&gcp::Sandbox::start(gcp::Config::default()).await.unwrap());
}

#[tokio::test]
#[ignore = "needs aws"]
async fn clouds_that_start_together_refuse_them_even_without_nodes() {
    let clouds = Sandbox::start_cloud(SandboxConfig::default())
        .await
        .unwrap();
    assert_refuses_vpc(clouds.digitalocean());
    assert_refuses_subnet(clouds.gcp());
}
