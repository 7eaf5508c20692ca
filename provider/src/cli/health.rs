//! `health`: the conditions of a cluster, without Terraform.

use clap::Args;
use tf_provider::{Diagnostic, Diagnostics};

use crate::cluster::{ExistingCluster, conditions_as_json};
use crate::ids::MemberId;
use crate::provider_data::ProviderData;

/// Print the health of a cluster as JSON: the `conditions` of the data source `inferadb_cluster`.
///
/// The command needs the same permissions as `kubeconfig`. Its exit code is also 0 if the cluster
/// is not healthy.
#[derive(Args, Debug)]
#[command(after_long_help = "Examples:
  terraform-provider-inferadb health production/aws/us-east-1/nyc1/prod-nyc1")]
pub(super) struct HealthArgs {
    /// `id` of the `inferadb_cluster`
    #[arg(value_name = "CLUSTER_ID", value_parser = super::cluster_id)]
    cluster_id: String,
}

pub(super) async fn run(provider: &ProviderData, args: &HealthArgs) -> Result<String, Diagnostics> {
    let id = MemberId::parse(&args.cluster_id)
        .map_err(|error| Diagnostic::error("Invalid ID").detail(error.to_string()))?;
    let cluster = ExistingCluster::read(provider, id, "`CLUSTER_ID`").await?;
    Ok(format!("{:#}\n", conditions_as_json(&cluster).await?))
}
