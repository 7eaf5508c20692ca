//! COSI resources of a node, which show the state of its controllers.

use std::net::IpAddr;

use prost::Message as _;
use proto::{
    cosi::resource::{GetRequest, ListRequest, Resource},
    talos::resource::MachineConfigSpec,
};
use serde::{Deserialize, de::DeserializeOwned};
use zeroize::Zeroizing;

use super::{Client, Error, ErrorKind, Timestamp};
use crate::yaml;

const CALL: &str = "cosi.resource.State/Get";

/// The stage of a machine.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Stage {
    /// Booting.
    Booting,
    /// Installing Talos.
    Installing,
    /// Waiting for a machine config.
    Maintenance,
    /// Running.
    Running,
    /// Rebooting.
    Rebooting,
    /// Shutting down.
    #[serde(rename = "shutting down")]
    ShuttingDown,
    /// Resetting the disks.
    Resetting,
    /// Upgrading Talos.
    Upgrading,
    /// Any other stage.
    #[serde(other)]
    Unknown,
}

impl Stage {
    /// Returns the stage as messages show it, like `shutting down`.
    pub(crate) fn text(self) -> String {
        match self {
            Self::ShuttingDown => "shutting down".to_owned(),
            stage => format!("{stage:?}").to_lowercase(),
        }
    }
}

/// A check that fails.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct UnmetCondition {
    /// `time`, `network`, `services`, `staticPods` or `nodeReady`.
    pub name: String,
    /// The cause.
    pub reason: String,
}

/// The status of a machine.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MachineStatus {
    /// The stage.
    pub stage: Stage,
    /// Whether all checks pass. Can be true during a reboot, so also check the stage.
    pub ready: bool,
    /// The checks that fail.
    pub unmet: Vec<UnmetCondition>,
}

#[derive(Deserialize)]
struct MachineStatusSpec {
    stage: Stage,
    #[serde(default)]
    status: Readiness,
}

#[derive(Default, Deserialize)]
#[serde(rename_all = "camelCase")]
struct Readiness {
    #[serde(default)]
    ready: bool,
    #[serde(default)]
    unmet_conditions: Vec<UnmetCondition>,
}

#[derive(Deserialize)]
struct NodenameSpec {
    nodename: String,
}

/// How the etcd of a control-plane node presents itself to the other members.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct EtcdSpec {
    /// The name of its member.
    pub name: String,
    /// The addresses in its member's peer URLs.
    pub advertised_addresses: Vec<IpAddr>,
}

/// The status of a volume.
#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(crate) struct VolumeStatus {
    /// Such as `waiting`, `missing`, `failed` or `ready`.
    pub(crate) phase: String,
    pub(crate) error_message: String,
    #[serde(rename = "type")]
    volume_type: String,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct EtcdMemberSpec {
    #[serde(rename = "memberID")]
    member_id: String,
}

impl Client {
    /// Returns the status of the machine.
    pub async fn machine_status(&self) -> Result<MachineStatus, Error> {
        let spec: MachineStatusSpec = self
            .spec("runtime", "MachineStatuses.runtime.talos.dev", "machine")
            .await?;
        Ok(MachineStatus {
            stage: spec.stage,
            ready: spec.status.ready,
            unmet: spec.status.unmet_conditions,
        })
    }

    /// Returns the name of the node in Kubernetes. [`ErrorKind::NotFound`] until its hostname is
    /// set.
    pub async fn nodename(&self) -> Result<String, Error> {
        let spec: NodenameSpec = self
            .spec("k8s", "Nodenames.kubernetes.talos.dev", "nodename")
            .await?;
        Ok(spec.nodename)
    }

    /// Returns the ID of the node's etcd member. `None` if the node is not a member, and also while
    /// its etcd is not healthy: during a boot, or as long as it is a learner.
    pub async fn etcd_member_id(&self) -> Result<Option<u64>, Error> {
        match self
            .spec::<EtcdMemberSpec>("etcd", "EtcdMembers.etcd.talos.dev", "local")
            .await
        {
            Ok(spec) => u64::from_str_radix(&spec.member_id, 16)
                .map(Some)
                .map_err(|_| {
                    self.error(
                        CALL,
                        ErrorKind::Malformed(format!("`{}` is not a member ID", spec.member_id)),
                    )
                }),
            Err(Error {
                kind: ErrorKind::NotFound(_),
                ..
            }) => Ok(None),
            Err(error) => Err(error),
        }
    }

    /// Returns how the node's etcd presents itself, even if it does not run.
    /// [`ErrorKind::NotFound`] until the node has an address.
    pub async fn etcd_spec(&self) -> Result<EtcdSpec, Error> {
        self.spec("etcd", "EtcdSpecs.etcd.talos.dev", "etcd").await
    }

    /// Returns the active machine config as YAML, not a staged one.
    pub async fn machine_config(&self) -> Result<Zeroizing<String>, Error> {
        self.machine_config_with_id("v1alpha1").await
    }

    /// Returns the machine config for the next boot. A node writes its config to disk when one is
    /// applied, and at its first boot. `None` if neither has happened since it booted, and always
    /// before Talos v1.10.
    pub async fn next_machine_config(&self) -> Result<Option<Zeroizing<String>>, Error> {
        match self.machine_config_with_id("persistent").await {
            Ok(config) => Ok(Some(config)),
            Err(Error {
                kind: ErrorKind::NotFound(_),
                ..
            }) => Ok(None),
            Err(error) => Err(error),
        }
    }

    async fn machine_config_with_id(&self, id: &str) -> Result<Zeroizing<String>, Error> {
        let resource = self
            .resource("config", "MachineConfigs.config.talos.dev", id)
            .await?;
        let spec = resource.spec.unwrap_or_default();
        let malformed = || {
            self.error(
                CALL,
                ErrorKind::Malformed("the machine config is not valid text".to_owned()),
            )
        };
        let yaml = if spec.proto_spec.is_empty() {
            spec.yaml_spec
        } else {
            let config =
                MachineConfigSpec::decode(spec.proto_spec.as_slice()).map_err(|_| malformed())?;
            String::from_utf8(config.yaml_marshalled).map_err(|_| malformed())?
        };
        Ok(Zeroizing::new(yaml))
    }

    /// Returns when Talos last changed the settings of the kubelet, by the clock of the node. It
    /// then restarts the kubelet.
    pub(crate) async fn kubelet_changed_at(&self) -> Result<Option<Timestamp>, Error> {
        match self
            .resource("k8s", "KubeletSpecs.kubernetes.talos.dev", "kubelet")
            .await
        {
            Ok(spec) => Ok(spec
                .metadata
                .and_then(|metadata| metadata.updated)
                .map(|time| (time.seconds, time.nanos))),
            Err(Error {
                kind: ErrorKind::NotFound(_),
                ..
            }) => Ok(None),
            Err(error) => Err(error),
        }
    }

    /// Returns whether a system volume is a partition. Otherwise it is a folder on another volume.
    pub(super) async fn is_partition(&self, volume: &str) -> Result<bool, Error> {
        // Before v1.10, only partitions have a status.
        let status = self.volume_status(volume).await?;
        Ok(status.is_some_and(|status| status.volume_type == "partition"))
    }

    /// Returns the status of a volume, or `None` if Talos does not know the volume yet.
    pub(crate) async fn volume_status(&self, id: &str) -> Result<Option<VolumeStatus>, Error> {
        self.optional_spec("runtime", "VolumeStatuses.block.talos.dev", id)
            .await
    }

    /// Returns the specs of all resources of a type.
    pub(super) async fn specs<T: DeserializeOwned>(
        &self,
        namespace: &str,
        resource_type: &str,
    ) -> Result<Vec<T>, Error> {
        let specs = self.specs_with_ids(namespace, resource_type).await?;
        Ok(specs.into_iter().map(|(_, spec)| spec).collect())
    }

    pub(super) async fn specs_with_ids<T: DeserializeOwned>(
        &self,
        namespace: &str,
        resource_type: &str,
    ) -> Result<Vec<(String, T)>, Error> {
        const CALL: &str = "cosi.resource.State/List";
        let resources: Vec<Resource> = self
            .state(CALL, |mut api| {
                let request = ListRequest {
                    namespace: namespace.to_owned(),
                    r#type: resource_type.to_owned(),
                    options: None,
                };
                async move {
                    let mut stream = api.list(self.request(request)).await?.into_inner();
                    let mut resources = Vec::new();
                    while let Some(response) = stream.message().await? {
                        resources.extend(response.resource);
                    }
                    Ok(resources)
                }
            })
            .await?;
        let parse = |resource: Resource| {
            let id = resource.metadata.unwrap_or_default().id;
            let spec = yaml::deserialize(&resource.spec.unwrap_or_default().yaml_spec);
            spec.map(|spec| (id, spec)).map_err(|_| {
                self.error(
                    CALL,
                    ErrorKind::Malformed(format!("the spec of a `{resource_type}` is invalid")),
                )
            })
        };
        resources.into_iter().map(parse).collect()
    }

    /// Returns `None` if the resource does not exist.
    pub(super) async fn optional_spec<T: DeserializeOwned>(
        &self,
        namespace: &str,
        resource_type: &str,
        id: &str,
    ) -> Result<Option<T>, Error> {
        match self.spec(namespace, resource_type, id).await {
            Err(Error {
                kind: ErrorKind::NotFound(_),
                ..
            }) => Ok(None),
            result => result.map(Some),
        }
    }

    pub(super) async fn spec<T: DeserializeOwned>(
        &self,
        namespace: &str,
        resource_type: &str,
        id: &str,
    ) -> Result<T, Error> {
        self.spec_and_version(namespace, resource_type, id)
            .await
            .map(|(spec, _)| spec)
    }

    pub(super) async fn spec_and_version<T: DeserializeOwned>(
        &self,
        namespace: &str,
        resource_type: &str,
        id: &str,
    ) -> Result<(T, String), Error> {
        let resource = self.resource(namespace, resource_type, id).await?;
        let version = resource.metadata.unwrap_or_default().version;
        let yaml = resource.spec.unwrap_or_default().yaml_spec;
        yaml::deserialize(&yaml)
            .map(|spec| (spec, version))
            .map_err(|_| {
                self.error(
                    CALL,
                    ErrorKind::Malformed(format!(
                        "the spec of `{resource_type}` `{id}` is invalid"
                    )),
                )
            })
    }

    async fn resource(
        &self,
        namespace: &str,
        resource_type: &str,
        id: &str,
    ) -> Result<Resource, Error> {
        let response = self
            .state(CALL, |mut api| {
                let request = GetRequest {
                    namespace: namespace.to_owned(),
                    r#type: resource_type.to_owned(),
                    id: id.to_owned(),
                    options: None,
                };
                async move { Ok(api.get(self.request(request)).await?.into_inner()) }
            })
            .await?;
        response.resource.ok_or_else(|| {
            self.error(
                CALL,
                ErrorKind::Malformed(format!("`{resource_type}` `{id}` is missing")),
            )
        })
    }
}
