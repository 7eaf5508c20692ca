//! What runs besides an API server during a drain: the kubelet, which stops pods, and the
//! disruption controller.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use serde_json::{Value as Json, json};

use crate::api::Api;

const INTERVAL: Duration = Duration::from_millis(50);

/// Works on the objects of a test until it ends. Errors, such as conflicts with the API server, are
/// retried.
pub(crate) async fn run(api: Api, processes_budgets: Arc<AtomicBool>) {
    loop {
        let _ = stop_pods(&api).await;
        let _ = count_healthy_pods(&api, &processes_budgets).await;
        tokio::time::sleep(INTERVAL).await;
    }
}

/// Confirms that the containers of deleted pods have stopped.
async fn stop_pods(api: &Api) -> Result<(), kube::Error> {
    for pod in api.list("pods").await? {
        let metadata = &pod["metadata"];
        if !metadata["deletionTimestamp"].is_null() && metadata["deletionGracePeriodSeconds"] != 0 {
            let path = api.path(&format!(
                "pods/{}",
                metadata["name"].as_str().unwrap_or_default()
            ));
            let options =
                json!({ "gracePeriodSeconds": 0, "preconditions": { "uid": metadata["uid"] } });
            api.send("DELETE", &path, "json", &options).await?;
        }
    }
    Ok(())
}

/// Updates how many disruptions each budget allows.
async fn count_healthy_pods(api: &Api, is_enabled: &AtomicBool) -> Result<(), kube::Error> {
    let budgets = api.list("poddisruptionbudgets").await?;
    // Only now, because a slow list can have a budget that was created after the test disabled this.
    if !is_enabled.load(Ordering::SeqCst) {
        return Ok(());
    }
    for budget in budgets {
        let disrupted = &budget["status"]["disruptedPods"];
        let is_healthy = |pod: &&Json| {
            let metadata = &pod["metadata"];
            let mut conditions = pod["status"]["conditions"].as_array().into_iter().flatten();
            metadata["labels"]["app"] == budget["spec"]["selector"]["matchLabels"]["app"]
                && metadata["deletionTimestamp"].is_null()
                && disrupted[metadata["name"].as_str().unwrap_or_default()].is_null()
                && conditions
                    .any(|condition| condition["type"] == "Ready" && condition["status"] == "True")
        };
        let healthy = api.list("pods").await?.iter().filter(is_healthy).count() as u64;
        let required = budget["spec"]["minAvailable"].as_u64().unwrap_or_default();
        let status = json!({
            "observedGeneration": budget["metadata"]["generation"],
            "currentHealthy": healthy,
            "desiredHealthy": required,
            "disruptionsAllowed": healthy.saturating_sub(required),
            "expectedPods": healthy,
        });
        let patch = json!({ "metadata": { "resourceVersion": budget["metadata"]["resourceVersion"] }, "status": status });
        let path = api.path(&format!(
            "poddisruptionbudgets/{}/status",
            budget["metadata"]["name"].as_str().unwrap_or_default()
        ));
        api.patch(&path, "merge-patch", &patch).await?;
    }
    Ok(())
}
