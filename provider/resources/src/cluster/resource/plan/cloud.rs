//! Compares a new cluster with what exists in the cloud.

use std::collections::{BTreeMap, BTreeSet};

use clouds::{AnchorResource, Machine};
use tf_provider::Diagnostics;

use super::config::check_overlap;
use super::context::Context;
use crate::cluster::resource::adoption;
use crate::cluster::spec::nodes::DesiredNode;
use crate::diagnostics;
use crate::ids::MemberId;
use crate::ownership::{self, AdoptionOutcome, Decision};
use crate::provider_data::Connection;

/// Checks whether a new cluster overlaps the region's network, and whether a cluster of that name
/// exists.
pub(super) async fn check_new_cluster(
    context: Context<'_>,
    errors: &mut Diagnostics,
) -> Result<(), Diagnostics> {
    let Context { cx, plan, .. } = context;
    let (None, Some(connection), Some(region_id)) =
        (context.prior, context.connection, context.region_id)
    else {
        return Ok(());
    };
    let cloud = connection.cloud.as_ref();
    let failed = |error: clouds::Error| {
        diagnostics::read_error("Cannot list the existing regions and clusters", &error)
    };
    let region = ownership::region(cloud, &region_id.scope())
        .await
        .map_err(failed)?;
    // If the same run creates or replaces the region, its planned network was checked before.
    if cx.provider_data.planned.network(region_id).is_none() {
        let network = region
            .as_ref()
            .and_then(|anchor| anchor.cidr)
            .map(|cidr| cidr.to_string());
        if let Some(network) = &network {
            check_overlap(plan, Some(network), errors);
        }
    }
    let (Some(name), Some(region)) = (plan.name.as_str(), region) else {
        return Ok(());
    };
    let anchors = ownership::clusters(cloud, &region).await.map_err(failed)?;
    let decision = ownership::decide(&anchors, &region_id.scope(), name);
    let outcome = match (&decision, context.nodes) {
        (Decision::Finished(anchor), _) if adoption::takes_over(anchor, plan) => return Ok(()),
        (Decision::Adopt { anchor, .. }, Some(planned)) => {
            adoption_outcome(connection, anchor, planned)
                .await
                .map_err(failed)?
        }
        _ => "This apply creates what is missing.".to_owned(),
    };
    let id = MemberId {
        region: region_id.clone(),
        name: name.to_owned(),
    };
    ownership::plan_create(
        cx,
        &decision,
        &id.to_string(),
        &AdoptionOutcome::Resumes(outcome),
    )?;
    Ok(())
}

/// Says which nodes of an unfinished cluster exist.
async fn adoption_outcome(
    connection: &Connection,
    anchor: &AnchorResource,
    planned: &BTreeMap<String, DesiredNode>,
) -> Result<String, clouds::Error> {
    let machines = connection.cloud.machines(&anchor.id).await?;
    let existing: BTreeSet<String> = machines
        .iter()
        .map(Machine::name)
        .filter(|name| planned.contains_key(name))
        .collect();
    let count = planned.len();
    if existing.is_empty() {
        return Ok(format!(
            "None of its {count} nodes exists yet. This apply creates them."
        ));
    }
    let names: Vec<&str> = existing.iter().map(String::as_str).collect();
    Ok(format!(
        "{} of {count} nodes exist ({}). This apply keeps those that fit the configuration, and \
         creates the others.",
        names.len(),
        names.join(", ")
    ))
}
