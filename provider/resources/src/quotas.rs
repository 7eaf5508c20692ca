//! Warns if the resources of a plan exceed the quotas of an account.

use std::time::Duration;

use clouds::{Cloud, ConsumedQuotas, Demand, Quota, QuotaApi};
use tf_provider::{Diagnostic, PlanContext};

use crate::provider_data::ProviderData;

const TIMEOUT: Duration = Duration::from_secs(30);

/// Only warns, because other changes of the same apply can free some of a quota. `subject` names
/// the resource. `released` has the machines that those of `demand` replace.
pub(crate) async fn warn(
    cx: &PlanContext<ProviderData>,
    cloud: &dyn Cloud,
    subject: &str,
    demand: &Demand,
    released: &Demand,
) {
    let Some(api) = cloud.quotas() else { return };
    let read = match tokio::time::timeout(TIMEOUT, net_needs(api, demand, released)).await {
        Ok(read) => read.map_err(|error| error.to_string()),
        Err(_) => Err("The cloud does not respond".to_owned()),
    };
    let ConsumedQuotas { quotas, unchecked } = read.unwrap_or_else(|cause| ConsumedQuotas {
        quotas: Vec::new(),
        unchecked: vec![cause],
    });
    if !unchecked.is_empty() {
        let summary = format!("Cannot check the quotas for {subject}");
        let causes = unchecked.join(".\n");
        let detail = format!("{causes}.\n\nCheck them yourself before you apply.");
        cx.warn(Diagnostic::warning(summary).detail(detail));
    }
    let region = cloud.cloud_region();
    let lines: Vec<String> = quotas
        .into_iter()
        .map(|quota| cx.provider_data.planned.add_need(region, quota))
        .filter(Quota::is_too_low)
        .map(|quota| format!("- {quota}"))
        .collect();
    if lines.is_empty() {
        return;
    }
    let summary = format!("The quotas in `{region}` are too low for {subject}");
    cx.warn(Diagnostic::warning(summary).detail(format!(
        "{}\n\nRequest an increase, or plan less. An apply that exceeds a quota stops, and what it \
         has created is billed. Without room for a spare node, no node can be replaced.",
        lines.join("\n")
    )));
}

async fn net_needs(
    api: &dyn QuotaApi,
    demand: &Demand,
    released: &Demand,
) -> clouds::Result<ConsumedQuotas> {
    let mut consumed = api.consumed_quotas(demand).await?;
    if released.machines.is_empty() {
        return Ok(consumed);
    }
    for freed in api.consumed_quotas(released).await?.quotas {
        for quota in &mut consumed.quotas {
            if quota.name == freed.name && quota.is_global == freed.is_global {
                quota.need.needed = quota.need.needed.saturating_sub(freed.need.needed);
            }
        }
    }
    Ok(consumed)
}
