//! The objects that the holder reads and writes. `flux/database/shared/holder.yaml` has its rights.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Debug;
use std::time::Duration;

use anyhow::{Context as _, Result};
use holds::{Announcement, Hold};
use inferadb_agent_protocol::hold::{NAME, RETIRED_AT, RETIREMENT};
use inferadb_recovery::pods::{Class, Place, ProcessGroup, Removal};
use k8s_openapi::api::core::v1::{ConfigMap, Pod};
use k8s_openapi::api::policy::v1::PodDisruptionBudget;
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;
use kube::api::{ApiResource, DynamicObject, GroupVersionKind, ListParams, Patch, PatchParams};
use kube::core::ObjectMeta;
use kube::{Api, Client, Config, ResourceExt as _};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::{Value as Json, json};

use crate::status::report::Report;

const NAMESPACE: &str = "inferadb";
const CLUSTER: &str = "inferadb-fdb";
/// The annotation with the ID of the last announcement that the database has followed.
const ACKNOWLEDGED: &str = "inferadb.com/announcement";
const GROUP_LABEL: &str = "foundationdb.org/fdb-process-group-id";

pub(crate) struct Kubernetes {
    config_maps: Api<ConfigMap>,
    budgets: Api<PodDisruptionBudget>,
    clusters: Api<DynamicObject>,
    pods: Api<Pod>,
}

/// The ConfigMap of the hold.
pub(super) struct StoredHold {
    metadata: ObjectMeta,
    pub(super) text: String,
}

pub(super) struct Objects {
    pub(super) budgets: Vec<(Class, PodDisruptionBudget)>,
    pub(super) cluster: Cluster,
    pods: Vec<Pod>,
}

/// The `FoundationDBCluster`, as in `api/v1beta2/foundationdbcluster_types.go` of the operator.
#[derive(Deserialize)]
pub(super) struct Cluster {
    metadata: ObjectMeta,
    spec: Spec,
    #[serde(default)]
    status: Status,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Spec {
    database_configuration: Configuration,
    process_counts: BTreeMap<String, i64>,
    #[serde(default)]
    process_groups_to_remove: BTreeSet<String>,
    #[serde(default)]
    process_groups_to_remove_without_exclusion: BTreeSet<String>,
}

#[derive(Deserialize)]
struct Configuration {
    redundancy_mode: String,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Status {
    process_groups: Vec<GroupStatus>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct GroupStatus {
    #[serde(rename = "processGroupID")]
    id: String,
    process_class: String,
    removal_timestamp: Option<String>,
    exclusion_timestamp: Option<String>,
    /// The node on which the operator has last seen the process.
    fault_domain: Option<String>,
}

impl Kubernetes {
    pub(crate) fn new(config: Config) -> Result<Self> {
        crate::http::install_cryptography();
        let client = Client::try_from(config)?;
        let kind = GroupVersionKind::gvk("apps.foundationdb.org", "v1beta2", "FoundationDBCluster");
        Ok(Self {
            config_maps: Api::namespaced(client.clone(), holds::NAMESPACE),
            budgets: Api::namespaced(client.clone(), NAMESPACE),
            pods: Api::namespaced(client.clone(), NAMESPACE),
            clusters: Api::namespaced_with(client, NAMESPACE, &ApiResource::from_gvk(&kind)),
        })
    }

    pub(super) async fn hold(&self) -> Result<StoredHold> {
        let ConfigMap { metadata, data, .. } = self.config_maps.get(NAME).await?;
        let text = data.and_then(|mut data| data.remove(Hold::KEY));
        let text = text.unwrap_or_default();
        Ok(StoredHold { metadata, text })
    }

    /// Returns `None` until a provider that announces its pools has applied the cluster.
    pub(super) async fn announcement(&self) -> Result<Option<Announcement>> {
        let Some(config_map) = self.config_maps.get_opt(Announcement::NAME).await? else {
            return Ok(None);
        };
        let data = config_map.data.unwrap_or_default();
        let text = data.get(Announcement::KEY).map_or("", String::as_str);
        let announcement = Announcement::parse(text).context("cannot read the announcement")?;
        Ok(Some(announcement))
    }

    pub(super) async fn objects(&self) -> Result<Objects> {
        let mut budgets = Vec::new();
        for class in Class::ALL {
            let name = format!("fdb-{}", class.as_str());
            budgets.push((class, self.budgets.get(&name).await?));
        }
        let cluster = self.clusters.get(CLUSTER).await?;
        let cluster = serde_json::from_value(serde_json::to_value(cluster)?)?;
        let selector = format!("foundationdb.org/fdb-cluster-name={CLUSTER}");
        let servers = ListParams::default().labels(&selector);
        Ok(Objects {
            budgets,
            cluster,
            pods: self.pods.list(&servers).await?.items,
        })
    }

    pub(super) async fn write_hold(&self, stored: &StoredHold, hold: &Hold) -> Result<()> {
        let patch = json!({ "data": { Hold::KEY: hold.to_json() } });
        patch_unchanged(&self.config_maps, &stored.metadata, patch).await
    }

    pub(super) async fn write_budget(
        &self,
        budget: &PodDisruptionBudget,
        minimum: usize,
    ) -> Result<()> {
        let current = budget.spec.as_ref();
        let current = current.and_then(|spec| spec.min_available.as_ref());
        if current == Some(&IntOrString::Int(minimum.try_into()?)) {
            return Ok(());
        }
        let patch = json!({ "spec": { "minAvailable": minimum } });
        patch_unchanged(&self.budgets, &budget.metadata, patch).await
    }

    /// Changes both fields at once. With only one, the operator would choose or replace the groups.
    pub(super) async fn resize(
        &self,
        cluster: &Cluster,
        announcement: &str,
        count: usize,
        marks: &BTreeSet<String>,
    ) -> Result<()> {
        let counts = BTreeMap::from(Class::ALL.map(|class| (class.as_str(), count)));
        // The list also has the marks of people. Those of groups that are gone are dropped.
        let groups = cluster.status.process_groups.iter().map(|group| &group.id);
        let listed = &cluster.spec.process_groups_to_remove;
        let removed: Vec<_> = groups
            .filter(|id| listed.contains(*id) || marks.contains(*id))
            .collect();
        let patch = json!({
            "metadata": { "annotations": { ACKNOWLEDGED: announcement } },
            "spec": { "processCounts": counts, "processGroupsToRemove": removed },
        });
        patch_unchanged(&self.clusters, &cluster.metadata, patch).await
    }
}

/// Fails if the object has changed since it had this metadata.
async fn patch_unchanged<K: Clone + Debug + DeserializeOwned>(
    api: &Api<K>,
    metadata: &ObjectMeta,
    mut patch: Json,
) -> Result<()> {
    let name = metadata.name.as_deref().unwrap_or_default();
    patch["metadata"]["resourceVersion"] = json!(metadata.resource_version);
    let options = PatchParams {
        field_manager: Some(NAME.to_owned()),
        ..PatchParams::default()
    };
    let result = api.patch(name, &options, &Patch::Merge(patch)).await;
    result.with_context(|| format!("cannot change {name}"))?;
    Ok(())
}

impl StoredHold {
    /// Whether `flux inferadb destroy` is about to delete the region. Its clock can be ahead.
    pub(super) fn is_retired(&self, now: Duration) -> bool {
        let annotations = self.metadata.annotations.as_ref();
        let time = annotations.and_then(|annotations| annotations.get(RETIRED_AT)?.parse().ok());
        time.is_some_and(|time| now.abs_diff(Duration::from_secs(time)) < RETIREMENT)
    }
}

impl Cluster {
    pub(super) fn mode(&self) -> &str {
        &self.spec.database_configuration.redundancy_mode
    }

    fn counts(&self) -> [usize; 3] {
        Class::ALL.map(|class| {
            let count = self.spec.process_counts.get(class.as_str());
            count.map_or(0, |count| usize::try_from(*count).unwrap_or(0))
        })
    }

    pub(super) fn count(&self) -> usize {
        self.counts().into_iter().fold(0, usize::max)
    }

    /// Whether it is as [`Kubernetes::resize`] leaves it for an announcement.
    pub(super) fn acknowledges(&self, announcement: &str) -> bool {
        let annotations = self.metadata.annotations.as_ref();
        let last = annotations.and_then(|annotations| annotations.get(ACKNOWLEDGED));
        last.is_some_and(|last| last == announcement) && self.counts() == [self.count(); 3]
    }
}

impl Objects {
    pub(super) fn groups(&self, report: Option<&Report>) -> Result<Vec<ProcessGroup>> {
        let groups = self.cluster.status.process_groups.iter();
        groups.map(|group| self.group(group, report)).collect()
    }

    fn group(&self, status: &GroupStatus, report: Option<&Report>) -> Result<ProcessGroup> {
        let GroupStatus { id, .. } = status;
        let mut classes = Class::ALL.into_iter();
        let class = classes.find(|class| class.as_str() == status.process_class);
        let class = class.with_context(|| format!("{id} has an unknown class. Remove it."))?;

        let mut pods = self.pods.iter();
        let pod = pods.find(|pod| pod.labels().get(GROUP_LABEL) == Some(id));
        let is_deleted = pod.is_none_or(|pod| pod.metadata.deletion_timestamp.is_some());
        let node = pod.and_then(|pod| pod.spec.as_ref()?.node_name.clone());
        let place = match (node, status.fault_domain.clone()) {
            (Some(node), _) if !is_deleted => Place::On(node),
            (Some(node), _) | (None, Some(node)) => Place::Left(node),
            (None, None) => Place::Nowhere,
        };

        let spec = &self.cluster.spec;
        let is_marked = status.removal_timestamp.is_some()
            || spec.process_groups_to_remove.contains(id)
            || spec.process_groups_to_remove_without_exclusion.contains(id);
        let removal = if !is_marked {
            Removal::Unmarked
        } else if status.exclusion_timestamp.is_some() && is_deleted {
            Removal::Emptied
        } else {
            Removal::Marked
        };
        Ok(ProcessGroup {
            id: id.clone(),
            class,
            place,
            removal,
            volume: report.and_then(|report| report.volumes.get(id).copied()),
        })
    }
}
