//! The sandbox keeps the state behind the calls that only `hashicorp/aws` makes. Otherwise, an
//! empty plan would prove nothing.

use terraform_driver::Kind;
use terraform_driver::workspace::Install;

use crate::tree::Tree;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs terraform, aws"]
async fn budgets_tags_and_images_behave_as_on_aws() {
    let tree = Tree::start(Kind::Terraform, Install::Nothing).await;
    tree.boto3(include_str!("sandbox_calls.py")).await;
    tree.assert_empty().await;
}
