//! Who could get the join tokens of the clusters that a run creates.

use clouds::ProviderType;
use inferadb_terminal::error::Result;
use inferadb_terminal::output::print_message;

use super::run::{Phase, Run};
use crate::clients::inventory::Cluster;
use crate::output::prompt;

/// Returns a cluster on this cloud, if the run applies Terraform.
fn applied_on<'a>(run: &Run<'a>, cloud: ProviderType) -> Option<&'a Cluster> {
    let cluster = run.clusters.iter().find(|it| it.provider_type == cloud);
    cluster
        .copied()
        .filter(|_| run.includes(Phase::Infrastructure))
}

/// Names those who can read the join tokens while a node boots, and asks whether to go on.
pub(crate) async fn confirm_viewers(run: &Run<'_>) -> Result<()> {
    let Some(cluster) = applied_on(run, ProviderType::Gcp) else {
        return Ok(());
    };
    let viewers = run.deployment.viewers(cluster).await?;
    print_message(&warning(&viewers));
    if viewers.is_empty() {
        return Ok(());
    }
    prompt::confirm(
        "Do you trust these viewers with the clusters?",
        run.options.yes,
    )
    .await
}

fn warning(viewers: &[String]) -> String {
    let named = if viewers.is_empty() {
        "The project's own policy has no viewers.".to_owned()
    } else {
        format!("The project's viewers are:\n  {}", viewers.join("\n  "))
    };
    format!(
        "\nOn Google Cloud, whoever can list instances reads the join tokens of workers while they \
         boot, and always those of spot and autoscaling pools.\n{named}\n\
         Not checked: custom roles, and the roles from folders and the organization.\n"
    )
}
