//! Keeps a cluster in the region's ingress until another one serves the traffic.
//!
//! Terraform applies both clusters at the same time or one after the other, in any order, and tells
//! neither about the other.

use std::collections::BTreeSet;
use std::time::Duration;

use clouds::TargetHealth;
use tf_provider::{Diagnostic, Diagnostics, path};
use tokio::time::{Instant, sleep};

use crate::cluster::access::groups::current_groups;
use crate::cluster::access::region_context::RegionContext;
use crate::cluster::observe::survey::ingress_targets;
use crate::cluster::spec::cluster::Spec;
use crate::cluster::state::recorder::Apply;
use crate::{diagnostics, ownership};

/// How long to wait for the apply of another cluster to begin.
const START_TIME: Duration = Duration::from_secs(10);
/// How long to wait for the other cluster's targets once its apply has begun.
const TIMEOUT: Duration = Duration::from_mins(10);
/// How long to wait for the other cluster's remaining targets after the first healthy one. Those
/// without a pod of the gateway may never become healthy.
const SETTLE_TIME: Duration = Duration::from_mins(2);
const INTERVAL: Duration = Duration::from_secs(1);

/// Waits until a cluster without `ingress` may deregister its workers.
///
/// If they left before another cluster has a healthy target, the region would stop serving. Returns
/// `false` if they have to stay until the next apply, whose plan shows the deregistration.
/// `is_announced` says that an earlier apply has already postponed it.
pub(crate) async fn may_leave_ingress(
    cx: &dyn Apply,
    region_context: &RegionContext,
    spec: &Spec,
    anchor_id: &str,
    is_announced: bool,
) -> Result<bool, Diagnostics> {
    let cloud = region_context.cloud.as_ref();
    let name = &spec.id.name;
    let failed = |error: clouds::Error| {
        diagnostics::apply_error("Cannot check who serves the region's ingress", &error)
    };
    let started = Instant::now();
    // At most half of the remaining time, so that the rest of the apply does not time out.
    let timeout = TIMEOUT.min(cx.deadline().duration_since(started) / 2);
    let mut serving_since = None;
    let has_successor = loop {
        let targets = ingress_targets(cloud, &region_context.region).await?;
        let (machines, groups) =
            tokio::try_join!(cloud.machines(anchor_id), current_groups(cloud, anchor_id))
                .map_err(failed)?;
        let launched = groups
            .groups
            .iter()
            .flat_map(|group| &group.machines)
            .map(|machine| &machine.id);
        let own: BTreeSet<&String> = launched
            .chain(machines.iter().map(|machine| &machine.id))
            .collect();
        let others = || {
            targets
                .iter()
                .filter(|(id, _)| !own.contains(id))
                .map(|(_, health)| *health == TargetHealth::Healthy)
        };
        serving_since = others()
            .any(|is_healthy| is_healthy)
            .then(|| serving_since.unwrap_or_else(Instant::now));
        // Not at the first healthy target, which would get all the traffic alone.
        let others_serve = serving_since.is_some_and(|since| {
            others().all(|is_healthy| is_healthy) || since.elapsed() >= SETTLE_TIME
        });
        if others_serve || !targets.keys().any(|id| own.contains(id)) {
            return Ok(true);
        }
        let has_successor = cx.provider().planned.has_ingress(&spec.id.region)
            || targets.keys().any(|id| !own.contains(id));
        let serves = targets
            .values()
            .any(|health| *health == TargetHealth::Healthy);
        // A long wait pays only if a successor is coming, and there is traffic to protect.
        if started.elapsed()
            >= if has_successor && serves {
                timeout
            } else {
                START_TIME.min(timeout)
            }
        {
            break has_successor && serves;
        }
        sleep(INTERVAL.max(started.elapsed() / 20)).await;
    };
    let clusters = ownership::clusters(cloud, &region_context.anchor)
        .await
        .map_err(failed)?;
    // No successor is in sight. The only cluster of a region leaves at once, and any other after
    // one warning. Otherwise, `ingress = false` could never take effect.
    if !has_successor && (is_announced || clusters.iter().all(|cluster| cluster.name == *name)) {
        return Ok(true);
    }
    cx.warn(
        Diagnostic::warning(format!(
            "Cluster `{name}` still receives the ingress traffic"
        ))
        .detail(
            "No other cluster of the region has a healthy target yet, so its workers stay \
             registered. Apply again to deregister them. If no other cluster has `ingress = \
             true` by then, the region stops serving.",
        )
        .at(path!("ingress")),
    );
    Ok(false)
}
