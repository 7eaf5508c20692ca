//! What Kubernetes' controllers need to use a cloud: roles for the machines, and tags by which they find the cluster's objects.

use async_trait::async_trait;

use crate::{ClusterRef, Error, MachineRole, Result, Scope};

/// Reads and records what belongs to clusters that use their cloud. [`crate::ClusterApi::apply_cluster`] creates it.
#[async_trait]
pub trait IntegrationApi: Send + Sync {
    /// Records the issuer that a running cluster had before it got a [`crate::TokenIssuer`]. From then on, the integration cannot
    /// be removed.
    async fn record_previous_issuer(&self, cluster: &ClusterRef, url: &str) -> Result<()> {
        let _ = (cluster, url);
        Err(Error::Unsupported { feature: "cloud integration".to_owned(), message: "this cloud has no controllers".to_owned() })
    }

    /// Fails if another cluster has the ID by which controllers would know the cluster with this name.
    async fn check_cluster_id(&self, scope: &Scope, name: &str) -> Result<()> {
        let _ = (scope, name);
        Ok(())
    }

    /// Lists the volumes that the controllers of a cluster have created, also after the cluster was deleted.
    async fn volumes(&self, cluster_id: &str) -> Result<Vec<Volume>> {
        let _ = cluster_id;
        Ok(Vec::new())
    }
}

/// The cloud controller manager of a cloud, and what else its nodes need.
#[derive(Debug)]
pub struct CloudController {
    /// Name of its DaemonSet in the namespace `kube-system`.
    pub name: &'static str,
    /// Returns its Kubernetes objects in YAML, for a cluster ID and a minor version of Kubernetes such as 36. `None` if it has no
    /// release for that version.
    pub manifest: fn(&str, u16) -> Option<String>,
    /// Returns the ID by which controllers know the cluster with this name.
    pub cluster_id: fn(&Scope, &str) -> String,
    /// Returns `spec.providerID` of the node in a zone with a machine ID.
    pub provider_id: fn(&str, &str) -> String,
    /// The kubelet's `CredentialProviderConfig` for the cloud's image registry, in JSON.
    pub credential_provider: &'static str,
    /// First minor version of Talos whose official images have the program of that credential provider.
    pub credential_provider_since: u16,
}

/// Desired integration of a cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct IntegrationSpec {
    /// Name of an existing instance profile for control-plane machines. `None` creates one.
    pub control_plane_profile: Option<String>,
    /// The same for workers.
    pub worker_profile: Option<String>,
    /// The cloud's ID of a policy that limits the roles of created profiles.
    pub permissions_boundary: Option<String>,
}

/// Actual integration of a cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct IntegrationState {
    /// Cluster ID for the cloud controller manager and add-ons, as in the tag `kubernetes.io/cluster/ID`.
    pub cluster_id: String,
    /// Key of the tag with that ID.
    pub cluster_tag: String,
    /// Instance profile of control-plane machines.
    pub control_plane_profile: InstanceProfile,
    /// Instance profile of workers.
    pub worker_profile: InstanceProfile,
    /// What [`IntegrationApi::record_previous_issuer`] has recorded.
    pub previous_issuer: Option<String>,
}

impl IntegrationState {
    /// Returns the instance profile of machines with a role.
    pub const fn profile(&self, role: MachineRole) -> &InstanceProfile {
        match role {
            MachineRole::ControlPlane => &self.control_plane_profile,
            MachineRole::Worker => &self.worker_profile,
        }
    }
}

/// What gives machines their credentials.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct InstanceProfile {
    /// Name.
    pub name: String,
    /// Whether it was created for the cluster, and is deleted with it.
    pub is_managed: bool,
}

/// A volume of a PersistentVolume.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Volume {
    /// `NAMESPACE/NAME` of the PersistentVolumeClaim, if the driver has recorded it.
    pub claim: Option<String>,
    /// The cloud's ID.
    pub id: String,
    /// Size in GiB.
    pub size_gib: u32,
}

/// What the deletion of a cluster does with its [`Volume`]s.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum VolumePolicy {
    /// Keeps them.
    Retain,
    /// Deletes them with their data.
    Delete,
}
