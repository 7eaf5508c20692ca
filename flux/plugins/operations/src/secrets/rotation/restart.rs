//! Replaces the pods that have read an old secret, without an outage.

use std::collections::BTreeMap;
use std::time::Duration;

use http::{Method, StatusCode};
use inferadb_terminal::error::{Error, Result};
use serde_json::json;
use time::OffsetDateTime;

use super::consumers::{PRIMARY, Workload};
use super::{Consumers, Site};
use crate::clients::kubernetes::built_in::{self, Pod, WorkloadStatus};
use crate::clients::kubernetes::{Kind, Object, kinds};
use crate::database::read_health;
use crate::output::duration::format_time;
use crate::output::progress::{Poll, Step, wait_until};

impl Site<'_> {
    /// Restarts the workloads one after another. Each must be ready before the next one restarts.
    pub(crate) async fn restart(&self, consumers: &Consumers<'_>, timeout: Duration) -> Result<()> {
        // The next run of a CronJob reads the new version.
        for workload in consumers
            .workloads
            .iter()
            .filter(|workload| workload.kind != kinds::CRON_JOB)
        {
            let title = format!("{} in {}", workload.title(), self.cluster.name);
            let step = Step::start(format!("Restarting {title}"));
            let restarted = match workload.kind {
                kinds::FOUNDATIONDB_CLUSTER => {
                    self.restart_database(workload.object, &step, timeout).await
                }
                kinds::CANARY => {
                    wait_until(&step, timeout, async || self.promotion(workload).await).await
                }
                kind => self.roll(kind, workload.object, &step, timeout).await,
            };
            restarted.map_err(|error| error.context(format!("cannot restart {title}")))?;
            step.finish(format!("Restarted {title}"));
        }
        Ok(())
    }

    /// Does what `kubectl rollout restart` does. Flux would undo that command, but keeps the fields
    /// of other managers.
    async fn roll(
        &self,
        kind: Kind,
        workload: &Object,
        step: &Step,
        timeout: Duration,
    ) -> Result<()> {
        let now = OffsetDateTime::now_utc();
        // The nanoseconds keep the value distinct for two restarts within one second.
        let annotations = json!({ "inferadb.com/restarted-at": format!("{} {}", format_time(now), now.nanosecond()) });
        let patch =
            json!({ "spec": { "template": { "metadata": { "annotations": annotations } } } });
        self.api
            .patch(kind, workload.namespace(), workload.name(), &patch)
            .await?;
        wait_until(step, timeout, async || {
            self.rollout(kind, workload.namespace(), workload.name())
                .await
        })
        .await
    }

    async fn rollout(&self, kind: Kind, namespace: Option<&str>, name: &str) -> Result<Poll<()>> {
        let Some(workload) = self.api.get(kind, namespace, name).await? else {
            return Ok(Poll::Done(()));
        };
        let workload = built_in::Workload::of(kind, workload)?;
        let WorkloadStatus {
            desired,
            existing,
            updated,
            available,
            ..
        } = workload.status;
        let observed = workload.number("/status/observedGeneration");
        Ok(if observed < workload.number("/metadata/generation") {
            Poll::Pending("waiting for its controller".to_owned())
        } else if [existing, updated, available] == [desired; 3] {
            Poll::Done(())
        } else {
            Poll::Pending(format!(
                "{updated} of {desired} pods are new, {available} of {existing} are available"
            ))
        })
    }

    /// Flagger releases a changed Secret like a new image, and then copies it to the primary.
    async fn promotion(
        &self,
        Workload {
            object: before,
            secrets,
            ..
        }: &Workload<'_>,
    ) -> Result<Poll<()>> {
        let namespace = before.namespace();
        let Some(canary) = self
            .api
            .get(kinds::CANARY, namespace, before.name())
            .await?
        else {
            return Ok(Poll::Done(()));
        };
        let phase = canary.text("/status/phase").unwrap_or("Initializing");
        if has_failed_since(before, &canary) {
            return Err(Error::new(
                "Flagger has rolled the new version back, so its pods still use the old one",
            ));
        }
        let mut is_promoted = matches!(phase, "Succeeded" | "Initialized");
        for name in secrets {
            let data = async |name: &str| {
                Ok::<_, Error>(
                    self.api
                        .get(kinds::SECRET, namespace, name)
                        .await?
                        .map(|mut secret| secret.0["data"].take()),
                )
            };
            is_promoted &= data(name).await? == data(&format!("{name}{PRIMARY}")).await?;
        }
        if !is_promoted {
            return Ok(Poll::Pending(format!(
                "Flagger: {phase}, {}% of the requests",
                canary.number("/status/canaryWeight").unwrap_or_default()
            )));
        }
        self.rollout(
            kinds::DEPLOYMENT,
            namespace,
            &format!(
                "{}{PRIMARY}",
                canary.text("/spec/targetRef/name").unwrap_or_default()
            ),
        )
        .await
    }

    /// Evicts the pods of one node at a time. The drain guard would miss a restart of a few
    /// seconds.
    async fn restart_database(
        &self,
        database: &Object,
        step: &Step,
        timeout: Duration,
    ) -> Result<()> {
        let label = ("foundationdb.org/fdb-cluster-name", database.name());
        let list = async || self.api.pods_with(database.namespace(), label).await;
        let pods = list().await?;
        let mut nodes: BTreeMap<_, Vec<&Pod>> = BTreeMap::new();
        for pod in &pods {
            nodes.entry(&pod.spec.node_name).or_default().push(pod);
        }
        let uid = |pod: &Pod| pod.metadata.uid.clone();
        self.await_database(step, timeout).await?;
        for (index, evicted) in nodes.values().enumerate() {
            let position = format!("node {} of {}", index + 1, nodes.len());
            for pod in evicted {
                wait_until(step, timeout, async || self.evict(pod).await).await?;
            }
            let is_replaced = async || {
                let current = list().await?;
                let ready = current
                    .iter()
                    .filter(|pod| pod.is_ready() && evicted.iter().all(|old| uid(old) != uid(pod)))
                    .count();
                let waiting = format!("{position}: {ready} of {} pods run", pods.len());
                Ok(if ready >= pods.len() {
                    Poll::Done(())
                } else {
                    Poll::Pending(waiting)
                })
            };
            wait_until(step, timeout, is_replaced).await?;
            self.await_database(step, timeout).await?;
        }
        Ok(())
    }

    async fn evict(&self, pod: &Pod) -> Result<Poll<()>> {
        let path = format!(
            "{}/{}/eviction",
            kinds::POD.path(pod.namespace()),
            pod.name()
        );
        let eviction = json!({
            "apiVersion": "policy/v1", "kind": "Eviction", "metadata": { "name": pod.name() },
            // The new pod has the same name, and a repeated request must not evict it.
            "deleteOptions": { "preconditions": { "uid": pod.metadata.uid } },
        });
        match self
            .api
            .send(Method::POST, &path, Some(("application/json", &eviction)))
            .await?
            .status
        {
            status
                if status.is_success()
                    || matches!(status, StatusCode::NOT_FOUND | StatusCode::CONFLICT) =>
            {
                Ok(Poll::Done(()))
            }
            StatusCode::TOO_MANY_REQUESTS => Ok(Poll::Pending(format!(
                "a disruption budget protects {}",
                pod.name()
            ))),
            status => Ok(Poll::Pending(format!(
                "the eviction of {} answered {}",
                pod.name(),
                status.as_u16()
            ))),
        }
    }

    /// Waits for a healthy sample that is newer than the latest one. Comparing two samples needs no
    /// synchronized clock.
    async fn await_database(&self, step: &Step, timeout: Duration) -> Result<()> {
        let mut first = None;
        let check = async || {
            let sample = read_health(&self.api).await?;
            let is_new = sample.time > *first.get_or_insert(sample.time);
            Ok(if is_new && sample.is_healthy {
                Poll::Done(())
            } else {
                Poll::Pending("waiting until the database is healthy".to_owned())
            })
        };
        wait_until(step, timeout, check).await
    }

    /// Fails unless the database is healthy.
    pub(crate) async fn check_database(&self) -> Result<()> {
        let problem = match read_health(&self.api).await {
            Ok(sample) if sample.is_healthy => return Ok(()),
            Ok(_) => "is not healthy".to_owned(),
            Err(error) => format!("has no known state: {}", error.problem()),
        };
        Err(
            Error::new(format!("the database of `{}` {problem}", self.cluster.name)).next(format!(
                "Nothing was changed. Run `flux inferadb status {}` to see why.",
                self.cluster.environment
            )),
        )
    }
}

/// Whether a Canary has failed since `before`. It stays `Failed` after an earlier release, and
/// Flagger updates the time of its status every minute. So this compares the time of its condition,
/// which only changes with a new failure.
fn has_failed_since(before: &Object, canary: &Object) -> bool {
    const TIME: &str = "/status/conditions/0/lastUpdateTime";
    let is_failed = |canary: &Object| canary.text("/status/phase") == Some("Failed");
    is_failed(canary) && (!is_failed(before) || canary.text(TIME) != before.text(TIME))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_earlier_failure_is_not_that_of_the_new_secret() {
        let canary = |phase: &str, changed: &str, renewed: &str| {
            Object(json!({ "status": {
                "phase": phase,
                "lastTransitionTime": renewed,
                "conditions": [{ "lastUpdateTime": changed }],
            } }))
        };
        let before = canary("Failed", "1", "2");
        assert!(!has_failed_since(&before, &canary("Failed", "1", "3")));
        assert!(!has_failed_since(&before, &canary("Progressing", "4", "4")));
        assert!(has_failed_since(&before, &canary("Failed", "5", "5")));
    }
}
