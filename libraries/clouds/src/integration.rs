//! What Kubernetes' controllers need to use a cloud: roles for the machines, and tags by which they
//! find the cluster's objects.

use clouds_macros::async_trait;

use crate::{ClusterRef, Machine, MachineRole, Result, Scope};

/// Reads what belongs to clusters that use their cloud.
/// [`crate::ClusterApi::apply_cluster`] creates it.
#[async_trait]
pub trait IntegrationApi: Send + Sync {
    /// Returns `spec.providerID` of a machine's node.
    fn provider_id(&self, machine: &Machine) -> String;

    /// Fails if another cluster has the ID by which controllers would know the cluster with this
    /// name.
    async fn check_cluster_id(&self, scope: &Scope, name: &str) -> Result<()>;

    /// Lists the volumes that the controllers of a cluster have created, also after the cluster was
    /// deleted.
    async fn volumes(&self, cluster_id: &str) -> Result<Vec<Volume>>;

    /// Deletes those volumes of a deleted cluster that have one of these IDs. A volume that a machine
    /// uses is never deleted.
    async fn delete_volumes(&self, cluster_id: &str, ids: &[String]) -> Result<()>;
}

/// Enables the integration on a running cluster.
#[async_trait]
pub trait LateIntegrationApi: Send + Sync {
    /// Records the issuer that a running cluster had before it got a [`crate::TokenIssuer`]. From
    /// then on, the integration cannot be removed.
    async fn record_previous_issuer(&self, cluster: &ClusterRef, url: &str) -> Result<()>;
}

/// The cloud controller manager of a cloud, and what else its nodes need.
#[derive(Debug)]
pub struct CloudController {
    /// Name of its DaemonSet in the namespace `kube-system`.
    pub name: &'static str,
    /// Returns its Kubernetes objects in YAML. `None` if it has no release for the version of
    /// Kubernetes.
    pub manifest: fn(ControllerInput<'_>) -> Option<String>,
    /// Returns the ID by which controllers know the cluster with this name.
    pub cluster_id: fn(&Scope, &str) -> String,
    /// How kubelets log in to the cloud's image registry, for clouds with
    /// [`crate::Capabilities::registry_credentials`].
    pub credential_provider: Option<CredentialProvider>,
    /// Where it reads an API token, for clouds whose machines have no identity.
    pub token_secret: Option<TokenSecret>,
    /// Tells the user in a sentence what to check if the cloud denies its requests.
    pub permissions_hint: &'static str,
}

/// What the manifest of a cloud controller manager depends on.
#[derive(Clone, Copy, Debug)]
pub struct ControllerInput<'a> {
    /// [`IntegrationState::cluster_id`].
    pub cluster_id: &'a str,
    /// Minor version of Kubernetes, such as 36.
    pub kubernetes_minor: u16,
    /// [`crate::Cloud::account`]. Empty in a plan that does not know it yet.
    pub account_id: &'a str,
    /// The cloud's name of the region.
    pub provider_region: &'a str,
}

/// The kubelet's credential provider for the image registry of a cloud.
#[derive(Debug)]
pub struct CredentialProvider {
    /// Name of the registry, for messages.
    pub registry: &'static str,
    /// The system extension that has the program.
    pub extension: &'static str,
    /// First minor version of Talos whose official images have that extension.
    pub since: u16,
    /// The kubelet's `CredentialProviderConfig` in JSON.
    pub config: &'static str,
}

/// A Secret in the namespace `kube-system`.
#[derive(Debug)]
pub struct TokenSecret {
    /// Its name.
    pub name: &'static str,
    /// The key of the token.
    pub key: &'static str,
}

/// Returns a manifest without its comments, because user data is scarce.
pub(crate) fn without_comments(manifest: &str) -> String {
    manifest
        .split_inclusive('\n')
        .filter(|line| !line.trim_start().starts_with('#'))
        .collect()
}

/// Desired integration of a cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct IntegrationSpec {
    /// Name of an existing identity for control-plane machines. `None` creates one.
    pub control_plane_identity: Option<String>,
    /// The same for workers.
    pub worker_identity: Option<String>,
    /// The cloud's ID of a policy that limits the roles of created identities.
    pub permissions_boundary: Option<String>,
}

/// Actual integration of a cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct IntegrationState {
    /// Cluster ID for the cloud controller manager and add-ons, as in the tag
    /// `kubernetes.io/cluster/ID`.
    pub cluster_id: String,
    /// Key of the tag with that ID.
    pub cluster_tag: String,
    /// Identity of control-plane machines.
    pub control_plane_identity: NodeIdentity,
    /// Identity of workers.
    pub worker_identity: NodeIdentity,
    /// What [`IntegrationApi::record_previous_issuer`] has recorded.
    pub previous_issuer: Option<String>,
}

impl IntegrationState {
    /// Returns the identity of machines with a role.
    pub const fn identity(&self, role: MachineRole) -> &NodeIdentity {
        match role {
            MachineRole::ControlPlane => &self.control_plane_identity,
            MachineRole::Worker => &self.worker_identity,
        }
    }
}

/// What gives machines their credentials, such as an instance profile or a service account.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeIdentity {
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
