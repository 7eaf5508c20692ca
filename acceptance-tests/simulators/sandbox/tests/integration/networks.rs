//! A cloud that is started alone, as in the quickstart, keeps its nodes on loopback too.

use sandbox::{digitalocean, gcp};
use serde_json::json;

const OUTSIDE: &str = "10.60.0.0/16";
const REFUSAL: &str = "'10.60.0.0/16' is invalid in this sandbox";

#[tokio::test]
async fn digitalocean_refuses_a_vpc_in_which_no_node_answers() {
    let cloud = digitalocean::Sandbox::start(digitalocean::Config::default());
    let vpc = json!({ "name": "a", "region": "nyc1", "ip_range": OUTSIDE });
    let answer = cloud.await.unwrap().call("POST", "/v2/vpcs", &vpc);
    assert!(answer.unwrap_err().contains(REFUSAL));
}

#[tokio::test]
async fn google_cloud_refuses_a_subnet_in_which_no_node_answers() {
    let cloud = gcp::Sandbox::start(gcp::Config::default()).await.unwrap();
    let subnet = json!({ "name": "a", "ipCidrRange": OUTSIDE });
    let answer = cloud.call("POST", "regions/us-east4/subnetworks", &subnet);
    assert!(answer.unwrap_err().contains(REFUSAL));
}
