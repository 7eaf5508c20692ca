//! The faults that `chaos` injects.
//!
//! A network fault is a policy that a Job owns. The Job has no pod. It fails at its deadline and is
//! deleted at once, and Kubernetes then deletes the policy. So the fault ends without this process,
//! and without a node, an image or a permission.

use std::collections::BTreeSet;
use std::time::Duration;

use http::Method;
use inferadb_terminal::error::{Error, Result};
use rand::seq::IteratorRandom as _;
use serde_json::{Value as Json, json};

use crate::clients::kubernetes::built_in::Pod;
use crate::clients::kubernetes::{Container, Object, kinds};
use crate::database::containers::{NAME_LABEL, NAMESPACE, SERVER, SERVER_LABEL, STATUS};
use crate::output::duration::short;
use crate::output::progress::{Poll, Step, wait_until};
use crate::procedures::Region;

const NAME: &str = "inferadb-chaos";
const TAILSCALE: &str = "tailscale";
const OPERATOR: &str = "fdb-operator";
const CLASS_LABEL: &str = "foundationdb.org/fdb-process-class";
const PROCESS_LABEL: &str = "foundationdb.org/fdb-process-group-id";
/// Cilium cannot select pods by their zone. The value is the Job's UID, so a label that stays after
/// a kill has no effect.
const CHAOS_LABEL: &str = "inferadb.com/chaos";

pub(super) enum Fault {
    Partition,
    Tailscale,
    Process {
        id: String,
    },
    Zone {
        name: String,
        pods: Vec<String>,
        /// A pod in another zone, which is deleted during the fault and must run again.
        restarted: Box<Pod>,
    },
}

/// Waits until the fault of another run has ended.
pub(super) async fn await_earlier(region: &Region, timeout: Duration) -> Result<()> {
    wait_until(
        &Step::start("Checking for other faults"),
        timeout,
        async || {
            for (kind, namespace) in [kinds::JOB, kinds::CILIUM_POLICY]
                .into_iter()
                .flat_map(|kind| [(kind, NAMESPACE), (kind, TAILSCALE)])
            {
                if region.api.get(kind, Some(namespace), NAME).await?.is_some() {
                    return Ok(Poll::Pending(format!(
                        "the {} {namespace}/{NAME} still exists",
                        kind.name
                    )));
                }
            }
            Ok(Poll::Done(()))
        },
    )
    .await
}

impl Fault {
    pub(super) async fn process(region: &Region, class: &str) -> Result<Self> {
        let pods = region.api.pods(SERVER).await?;
        let of_class = pods
            .iter()
            .filter(|pod| pod.label(CLASS_LABEL) == Some(class));
        let id = of_class
            .filter_map(|pod| pod.label(PROCESS_LABEL))
            .choose(&mut rand::rng());
        let id = id.ok_or_else(|| {
            Error::new(format!("{} has no {class} server", region.name()))
                .next("Pass another `--class`.")
        })?;
        Ok(Self::Process { id: id.to_owned() })
    }

    pub(super) async fn zone(region: &Region, wanted: Option<&str>) -> Result<Self> {
        let nodes = region.api.list(kinds::NODE, None).await?;
        let pods = region.api.list_as(kinds::POD, Some(NAMESPACE), Pod::read);
        let pods = pods.await?;
        let zone_of = |pod: &Pod| {
            nodes
                .iter()
                .find(|node| Some(node.name()) == pod.spec.node_name.as_deref())?
                .label("topology.kubernetes.io/zone")
        };
        let zones: BTreeSet<&str> = pods
            .iter()
            .filter(|pod| pod.label(SERVER_LABEL.0).is_some())
            .filter_map(zone_of)
            .collect();
        if zones.len() < 3 {
            return Err(
                Error::new("the database has fewer than three zones, and cannot lose one")
                    .next("Choose another fault."),
            );
        }
        let name = zones
            .iter()
            .copied()
            .filter(|zone| wanted.is_none_or(|wanted| wanted == *zone))
            .choose(&mut rand::rng());
        let name = name.ok_or_else(|| {
            Error::new("unknown zone")
                .next(format!("Available: {}.", Vec::from_iter(zones).join(", ")))
        })?;
        // This command watches the database from `fdb-status`. The operator would move to another
        // zone in a real outage.
        let isolated = pods.iter().filter(|pod| {
            let app = pod.label(NAME_LABEL);
            zone_of(pod) == Some(name) && app != Some(STATUS.label.1) && app != Some(OPERATOR)
        });
        // The other classes can be coordinators, of which the database may have none to spare.
        let restarted = pods.iter().find(|pod| {
            pod.label(CLASS_LABEL) == Some("stateless")
                && zone_of(pod).is_some_and(|zone| zone != name)
        });
        let restarted = restarted.ok_or_else(|| {
            Error::new(format!("no stateless server runs outside {name}"))
                .next("Choose another zone, or another fault.")
        })?;
        Ok(Self::Zone {
            name: name.to_owned(),
            pods: isolated.map(|pod| pod.name().to_owned()).collect(),
            restarted: Box::new(restarted.clone()),
        })
    }

    pub(super) fn describe(&self, duration: Duration) -> String {
        let duration = short(duration);
        match self {
            Self::Partition => format!("Drop the traffic from the standbys for {duration}"),
            Self::Tailscale => format!("Disconnect the Connector from the tailnet for {duration}"),
            Self::Process { id } => format!("Kill the server {id}"),
            Self::Zone {
                name,
                pods,
                restarted,
            } => format!(
                "Isolate {} pods in {name} for {duration}, and restart {}",
                pods.len(),
                restarted.name()
            ),
        }
    }

    /// Injects the fault, and returns how long it lasts.
    pub(super) async fn inject(&self, region: &Region, duration: Duration) -> Result<Duration> {
        if let Self::Process { id } = self {
            let container = Container {
                label: (PROCESS_LABEL, id),
                ..SERVER
            };
            let kill = ["pkill", "-KILL", "-x", "fdbserver"];
            return region
                .api
                .exec(container, &kill, Duration::from_secs(10))
                .await
                .map(|_| Duration::ZERO);
        }
        let namespace = self.namespace();
        let servers = region.api.pods(SERVER).await?;
        let image = servers
            .first()
            .and_then(|pod| pod.spec.containers.first()?.image.as_deref())
            .unwrap_or_default();
        let timer = Object::new(kinds::JOB, namespace, NAME, timer(image, duration));
        let timer = region
            .api
            .write(
                Method::POST,
                &kinds::JOB.path(Some(namespace)),
                "application/json",
                &timer.0,
            )
            .await?;
        let uid = timer.required("/metadata/uid")?;
        self.label_pods(region, Some(uid)).await?;
        let mut policy = Object::new(kinds::CILIUM_POLICY, namespace, NAME, self.policy(uid));
        policy.0["metadata"]["ownerReferences"] =
            json!([{ "apiVersion": "batch/v1", "kind": "Job", "name": NAME, "uid": uid }]);
        region.api.apply(kinds::CILIUM_POLICY, &policy).await?;
        if let Self::Zone { restarted, .. } = self {
            region
                .api
                .delete(kinds::POD, Some(NAMESPACE), restarted.name())
                .await?;
        }
        Ok(duration)
    }

    /// Returns what should have recovered while the fault lasted, and has not.
    pub(super) async fn damage(&self, region: &Region) -> Result<Option<Error>> {
        let Self::Zone {
            name, restarted, ..
        } = self
        else {
            return Ok(None);
        };
        let pod = region
            .api
            .get(kinds::POD, Some(NAMESPACE), restarted.name())
            .await?;
        let is_back = |pod: Pod| pod.is_ready() && pod.metadata.uid != restarted.metadata.uid;
        let is_back = pod.map(Pod::read).transpose()?.is_some_and(is_back);
        Ok((!is_back).then(|| {
            Error::new(format!(
                "{} did not run again while {name} was isolated",
                restarted.name()
            ))
        }))
    }

    pub(super) async fn undo(&self, region: &Region) -> Result<()> {
        for kind in [kinds::CILIUM_POLICY, kinds::JOB] {
            region
                .api
                .delete(kind, Some(self.namespace()), NAME)
                .await?;
        }
        self.label_pods(region, None).await
    }

    fn namespace(&self) -> &'static str {
        if matches!(self, Self::Partition | Self::Tailscale) {
            TAILSCALE
        } else {
            NAMESPACE
        }
    }

    fn policy(&self, uid: &str) -> Json {
        let connector =
            json!({ "matchLabels": { "tailscale.com/parent-resource-type": "connector" } });
        let (selector, peers) = match self {
            Self::Partition => (connector, "cluster"),
            Self::Tailscale => (connector, "world"),
            Self::Process { .. } | Self::Zone { .. } => {
                (json!({ "matchLabels": { CHAOS_LABEL: uid } }), "all")
            }
        };
        json!({ "endpointSelector": selector, "ingressDeny": [{ "fromEntities": [peers] }], "egressDeny": [{ "toEntities": [peers] }] })
    }

    async fn label_pods(&self, region: &Region, value: Option<&str>) -> Result<()> {
        let Self::Zone { pods, .. } = self else {
            return Ok(());
        };
        let existing = region.api.list(kinds::POD, Some(NAMESPACE)).await?;
        let patch = json!({ "metadata": { "labels": { CHAOS_LABEL: value } } });
        for pod in existing
            .iter()
            .filter(|pod| pods.iter().any(|name| name == pod.name()))
        {
            region
                .api
                .patch(kinds::POD, Some(NAMESPACE), pod.name(), &patch)
                .await?;
        }
        Ok(())
    }
}

/// Returns the Job whose deadline ends the fault. Its pod template never runs, but must pass the
/// admission policies.
fn timer(image: &str, duration: Duration) -> Json {
    let security = json!({
        "runAsNonRoot": true, "allowPrivilegeEscalation": false, "capabilities": { "drop": ["ALL"] },
        "seccompProfile": { "type": "RuntimeDefault" },
    });
    json!({
        "parallelism": 0, "completions": 1, "ttlSecondsAfterFinished": 0,
        // A little later than the command's own undo.
        "activeDeadlineSeconds": duration.as_secs() + 10,
        "template": {
            "metadata": { "labels": { NAME_LABEL: NAME } },
            "spec": { "restartPolicy": "Never", "containers": [{ "name": "timer", "image": image, "securityContext": security }] },
        },
    })
}
