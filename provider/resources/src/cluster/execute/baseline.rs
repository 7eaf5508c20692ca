//! Ends a disruptive update only when the workloads are as healthy as before it.

use talos::lifecycle::{Baseline, Operation};
use tf_provider::{Diagnostic, Diagnostics};

use super::converge::connect;
use super::run::{Mode, Run};
use crate::cluster::access::keyring::Keyring;
use crate::gate::SKIP_GATE;

/// Reads what is healthy, and records it.
///
/// A failed apply leaves its baseline to the next one. Otherwise, the second attempt would take the
/// damage for normal, and let the same change into the next region.
pub(crate) async fn record_baseline(
    run: &Run<'_>,
    keyring: &Keyring,
    earlier: Option<Baseline>,
) -> Result<Baseline, Diagnostics> {
    let is_down =
        matches!(run.mode, Mode::Update { facts: Some(facts), .. } if !facts.api_responds);
    let mut baseline = match earlier {
        Some(earlier) => earlier,
        // The update may be what repairs the API, so it does not wait for the API.
        None if is_down => Baseline::default(),
        None => {
            let operation = connect(run, keyring)?;
            let read = operation.read_baseline(&run.spec.health_checks).await;
            read.unwrap_or_else(|error| {
                let summary = format!(
                    "The workloads of cluster `{}` were not checked",
                    run.spec.id
                );
                run.recorder
                    .warn(Diagnostic::warning(summary).detail(format!(
                    "{error}\n\nThe apply cannot compare their health with that before the update."
                )));
                Baseline::default()
            })
        }
    };
    // The pod of a lost volume stays pending until the user deletes its claim.
    if let Some(prior) = run.prior() {
        for namespace in run.spec.accepted_volume_loss(prior).namespaces() {
            baseline.excuse(namespace);
        }
    }
    run.recorder
        .update(|_, private| private.baseline = Some(baseline.clone()));
    Ok(baseline)
}

pub(crate) async fn wait_for_baseline(
    run: &Run<'_>,
    keyring: &Keyring,
    baseline: &Baseline,
) -> Result<(), Diagnostics> {
    run.recorder.update(|_, private| {
        if let Some(recorded) = &mut private.baseline {
            recorded.is_due = true;
        }
    });
    let cluster = run.label();
    let progress = |line: &str| {
        tracing::info!(target: provider_requests::PROGRESS_TARGET, "{cluster}: {line}");
    };
    let operation = Operation {
        progress: &progress,
        ..connect(run, keyring)?
    };
    let waited = operation
        .wait_for_baseline(baseline, &run.spec.health_checks)
        .await;
    waited.map_err(|error| {
        let summary = format!("Cluster `{}` is less healthy than before its update", run.spec.id);
        let detail = format!(
            "{error}\n\nThe nodes were updated, and no further cluster starts. Repair the \
             workloads, or revert the change if it can be undone, and apply again. If they only need \
             more time, set `drain_timeout`. To accept them as they are, apply with \
             `{SKIP_GATE}=true`, and select this cluster with `-target`."
        );
        Diagnostic::error(summary).detail(detail).into()
    })
}
