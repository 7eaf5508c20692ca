//! Plans of private regions: their size, their quota and their changes.

use clouds::{Demand, Topology};
use ipnet::Ipv4Net;
use tf_provider::{Diagnostic, Diagnostics, PlanContext, Value, path};

use crate::ids::RegionId;
use crate::ownership::READY;
use crate::provider_data::{Connection, ProviderData};
use crate::region::model::RegionModel;
use crate::region::spec::{public_ingress, topology};
use crate::{firewall, quotas};

/// Prefix of the smallest network.
const SMALLEST: u8 = 23;
/// Number of zones for which the smallest network has room. Each has two subnets.
const ZONES_OF_SMALLEST: usize = 5;

/// Refuses a CIDR block without room for two subnets in each zone.
pub(super) fn check_size(
    cidr_block: Option<Ipv4Net>,
    plan: &RegionModel,
) -> Result<(), Diagnostic> {
    let zones = plan.zones.known().map_or(0, Vec::len);
    let is_small = cidr_block.is_some_and(|block| block.prefix_len() >= SMALLEST);
    if topology(plan) != Some(Topology::Private) || !is_small || zones <= ZONES_OF_SMALLEST {
        return Ok(());
    }
    Err(
        Diagnostic::error("`cidr_block` is too small for a private region")
            .detail(format!(
                "A private region has two subnets in each zone. A `/{SMALLEST}` has room for \
                 {ZONES_OF_SMALLEST} zones, but there are {zones}. Use a `/{}`, or fewer `zones`.",
                SMALLEST - 1
            ))
            .at(path!("cidr_block")),
    )
}

/// Warns if a new region exceeds the account's quotas.
pub(super) async fn check_quota(
    cx: &PlanContext<ProviderData>,
    connection: &Connection,
    id: &RegionId,
    plan: &RegionModel,
) {
    let mut demand = Demand::default();
    if plan.network.is_null() {
        demand.networks = 1;
        if topology(plan) == Some(Topology::Private) {
            let zones = plan.zones.known().map_or(1, Vec::len);
            let is_single = plan.single_nat_gateway.known() == Some(&true);
            demand.nat_zones = if is_single { 1 } else { zones as u64 };
        }
    }
    let is_restricted = firewall::is_restricted(&plan.ingress_allowed_cidrs);
    demand.add_balancer(public_ingress(plan) == Some(true), [is_restricted; 2]);
    quotas::warn(
        cx,
        &*connection.cloud,
        &format!("region `{id}`"),
        &demand,
        &Demand::default(),
    )
    .await;
}

/// Refuses to change the topology of an existing region. Plans changes to its NAT gateways and its
/// ingress load balancer.
pub(super) fn plan_update(
    cx: &PlanContext<ProviderData>,
    prior: &RegionModel,
    plan: &mut RegionModel,
) -> Result<(), Diagnostics> {
    if let (Some(before), Some(after)) = (topology(prior), topology(plan))
        && before != after
    {
        if prior.status.as_str() != Some(READY) {
            cx.require_replace(path!("topology"));
            return Ok(());
        }
        let before = before.as_str();
        let after = after.as_str();
        return Err(Diagnostic::error("The topology of an existing region cannot change")
            .detail(format!(
                "Existing nodes cannot gain or lose their public addresses. To move from `{before}` to `{after}`:\n\n\
                 1. Restore `topology = \"{before}\"`. Add a second `inferadb_region` with `topology = \"{after}\"`, another `name` and `cidr_block`, and the same `provider_region`.\n\
                 2. Create a cluster in it, and deploy your workloads.\n\
                 3. Move the traffic, for example with the `dns` block. Then destroy the old cluster and this region.\n\n\
                 To keep the Kubernetes objects, follow https://github.com/inferadb/deploy/blob/main/docs/guides/networks.md#move-to-another-topology-or-network instead."
            ))
            .at(path!("topology"))
            .into());
    }
    if topology(plan) == Some(Topology::Private) {
        let is_single = |model: &RegionModel| model.single_nat_gateway.known() == Some(&true);
        // The apply replaces missing gateways.
        let has_drift = prior.drift.known().is_some_and(|drift| !drift.is_empty());
        if is_single(prior) != is_single(plan) || has_drift {
            plan.nat_addresses = Value::unknown();
        }
    }
    if public_ingress(prior) != public_ingress(plan) {
        plan.ingress_address = Value::unknown();
        cx.warn(
            Diagnostic::warning("The ingress load balancer will be replaced")
                .detail(
                    "Changing `public_ingress` requires a new load balancer, which has a new \
                     address. The region accepts no traffic for a few minutes. The provider \
                     updates the records in the `dns` blocks. Update all other references to \
                     `ingress_address` yourself.",
                )
                .at(path!("public_ingress")),
        );
    }
    Ok(())
}
