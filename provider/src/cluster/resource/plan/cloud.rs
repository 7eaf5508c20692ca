//! Checks that read the cloud.

use std::collections::{BTreeMap, BTreeSet};

use clouds::{AnchorResource, Machine};
use talos::version::KubernetesVersion;
use tf_provider::{Diagnostics, PlanContext};

use super::config::check_overlap;
use super::machine_types::check_machine_types;
use crate::cluster::access::region_context::check_kubernetes;
use crate::cluster::model::ClusterModel;
use crate::cluster::resource::adoption;
use crate::cluster::spec::nodes::DesiredNode;
use crate::diagnostics;
use crate::ids::{MemberId, RegionId};
use crate::ownership::{self, AdoptionOutcome, Decision};
use crate::provider_data::{Connection, ProviderData};

/// Checks the Kubernetes version and the machine types of a new cluster, overlaps with the region's
/// network, and whether a cluster of that name exists.
pub(super) async fn check_new_cluster(
    cx: &PlanContext<ProviderData>,
    connection: &Connection,
    region_id: &RegionId,
    plan: &ClusterModel,
    planned: Option<&BTreeMap<String, DesiredNode>>,
    errors: &mut Diagnostics,
) -> Result<(), Diagnostics> {
    let cloud = connection.cloud.as_ref();
    let failed = |error: clouds::Error| {
        diagnostics::read_error("Cannot list the existing regions and clusters", &error)
    };
    if let Some(version) = plan
        .kubernetes_version
        .as_str()
        .and_then(|text| KubernetesVersion::parse(text).ok())
    {
        errors.extend(check_kubernetes(cloud, &version).await.err());
    }
    if let Some(planned) = planned {
        check_machine_types(cx, connection, region_id, None, plan, planned, errors).await?;
    }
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
    let outcome = match (&decision, planned) {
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
