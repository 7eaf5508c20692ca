//! Objects of Kubernetes' own kinds, with the types of `k8s-openapi`. Each dereferences to its
//! [`Object`] for what all kinds share, such as the name, the labels and the conditions.

use std::ops::Deref;
use std::time::{Duration, SystemTime};

use inferadb_terminal::error::{Error, Result};
use k8s_openapi::api::apps::v1 as apps;
use k8s_openapi::api::batch::v1::{CronJobSpec, CronJobStatus};
use k8s_openapi::api::core::v1 as core;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{ObjectMeta, Time};
use serde::de::{Deserialize as _, DeserializeOwned};

use super::kinds::{self, Kind};
use super::object::Object;

pub(crate) type Pod = BuiltIn<core::PodSpec, core::PodStatus>;
pub(crate) type Node = BuiltIn<core::NodeSpec, core::NodeStatus>;
pub(crate) type Volume = BuiltIn<core::PersistentVolumeSpec, core::PersistentVolumeStatus>;
pub(crate) type Claim = BuiltIn<core::PersistentVolumeClaimSpec, core::PersistentVolumeClaimStatus>;
/// Its `spec` is the template of its pods.
pub(crate) type Workload = BuiltIn<core::PodSpec, WorkloadStatus>;

#[derive(Clone)]
pub(crate) struct BuiltIn<Spec, Status> {
    object: Object,
    pub(crate) metadata: ObjectMeta,
    pub(crate) spec: Spec,
    pub(crate) status: Status,
}

/// The numbers of a workload's pods, which each kind names in its own way.
pub(crate) struct WorkloadStatus {
    pub(crate) kind: Kind,
    pub(crate) desired: usize,
    pub(crate) existing: usize,
    pub(crate) updated: usize,
    pub(crate) ready: usize,
    pub(crate) available: usize,
    /// Only a CronJob has runs, and it has none of the numbers.
    pub(crate) runs: Option<CronJobStatus>,
}

impl<Spec, Status> Deref for BuiltIn<Spec, Status> {
    type Target = Object;

    fn deref(&self) -> &Object {
        &self.object
    }
}

impl<Spec: Default + DeserializeOwned, Status: Default + DeserializeOwned> BuiltIn<Spec, Status> {
    pub(crate) fn read(object: Object) -> Result<Self> {
        Ok(Self {
            metadata: part(&object, "metadata")?,
            spec: part(&object, "spec")?,
            status: part(&object, "status")?,
            object,
        })
    }
}

impl Workload {
    pub(crate) const KINDS: [Kind; 4] = [
        kinds::DEPLOYMENT,
        kinds::STATEFUL_SET,
        kinds::DAEMON_SET,
        kinds::CRON_JOB,
    ];

    /// Reads an object of one of [`Self::KINDS`].
    pub(crate) fn of(kind: Kind, object: Object) -> Result<Self> {
        let mut runs = None;
        let (template, numbers) = match kind {
            kinds::CRON_JOB => {
                runs = Some(part(&object, "status")?);
                let job = part::<CronJobSpec>(&object, "spec")?.job_template.spec;
                (job.unwrap_or_default().template, [None; 5])
            }
            kinds::DAEMON_SET => {
                let status: apps::DaemonSetStatus = part(&object, "status")?;
                let numbers = [
                    Some(status.desired_number_scheduled),
                    Some(status.current_number_scheduled),
                    status.updated_number_scheduled,
                    Some(status.number_ready),
                    status.number_available,
                ];
                (
                    part::<apps::DaemonSetSpec>(&object, "spec")?.template,
                    numbers,
                )
            }
            // These fields have the same names in a StatefulSet.
            _ => {
                let spec: apps::DeploymentSpec = part(&object, "spec")?;
                let status: apps::DeploymentStatus = part(&object, "status")?;
                let numbers = [
                    spec.replicas,
                    status.replicas,
                    status.updated_replicas,
                    status.ready_replicas,
                    status.available_replicas,
                ];
                (spec.template, numbers)
            }
        };
        // The API omits a zero.
        let [desired, existing, updated, ready, available] =
            numbers.map(|number| number.unwrap_or(0).try_into().unwrap_or(0));
        Ok(Self {
            metadata: part(&object, "metadata")?,
            spec: template.spec.unwrap_or_default(),
            status: WorkloadStatus {
                kind,
                desired,
                existing,
                updated,
                ready,
                available,
                runs,
            },
            object,
        })
    }
}

impl<Status> BuiltIn<core::PodSpec, Status> {
    /// Returns the init containers, and then the others.
    pub(crate) fn containers(&self) -> impl Iterator<Item = &core::Container> {
        (self.spec.init_containers.iter().flatten()).chain(&self.spec.containers)
    }
}

impl Pod {
    pub(crate) fn is_running(&self) -> bool {
        self.status.phase.as_deref() == Some("Running")
    }

    pub(crate) fn has_ended(&self) -> bool {
        matches!(self.status.phase.as_deref(), Some("Succeeded" | "Failed"))
    }

    /// Returns the kind and the name of the object that has created the pod.
    pub(crate) fn owner(&self) -> (&str, &str) {
        let owner = self.metadata.owner_references.iter().flatten().next();
        owner.map_or(("Pod", self.name()), |owner| (&owner.kind, &owner.name))
    }
}

/// Returns how long ago a time was, or zero if it is in the future.
pub(crate) fn age(time: &Time) -> Duration {
    SystemTime::from(time.0).elapsed().unwrap_or_default()
}

fn part<T: Default + DeserializeOwned>(object: &Object, key: &str) -> Result<T> {
    let part = Option::<T>::deserialize(&object.0[key]).map(Option::unwrap_or_default);
    let name = || object.qualified_name();
    part.map_err(|error| Error::new(format!("cannot read the {key} of `{}`: {error}", name())))
}
