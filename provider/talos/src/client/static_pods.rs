//! The static pods of the control plane, as a node itself reports them.

use std::collections::{BTreeMap, BTreeSet};

use k8s_openapi::api::core::v1 as corev1;
use proto::talos::{common::ContainerDriver, machine as wire};
use serde::{Deserialize, de::DeserializeOwned};

use super::{Client, Error, ErrorKind, logs::POD_NAMESPACE, node::Retry};
use crate::kubernetes::{PodStatus, PodVersions};

/// The component that serves the Kubernetes API.
pub(crate) const API_SERVER: &str = "kube-apiserver";

const API_SERVER_CONFIG: &str = "APIServerConfigs.kubernetes.talos.dev";

/// The COSI namespace of the resources that describe static pods.
const NAMESPACE: &str = "controlplane";

/// The components that run as static pods, with the COSI resources that describe them.
const COMPONENTS: [(&str, &str); 3] = [
    (API_SERVER, API_SERVER_CONFIG),
    (
        "kube-controller-manager",
        "ControllerManagerConfigs.kubernetes.talos.dev",
    ),
    ("kube-scheduler", "SchedulerConfigs.kubernetes.talos.dev"),
];

#[derive(Deserialize)]
struct ComponentSpec {
    #[serde(default)]
    image: String,
    /// The API server cannot be disabled, so it does not have this field.
    #[serde(default = "enabled")]
    enabled: bool,
}

fn enabled() -> bool {
    true
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct ApiServerSpec {
    local_port: u16,
}

/// Files that Talos writes for the static pods.
#[derive(Deserialize)]
struct FilesSpec {
    version: String,
}

/// The containers of a component.
#[derive(Default)]
pub(crate) struct Containers {
    /// The IDs of those that have exited. The kubelet deletes all but the last one of each pod.
    pub(crate) exited: BTreeSet<String>,
    pub(crate) is_running: bool,
}

impl Client {
    /// Returns the versions that the pod of each component must have, by component, such as
    /// `kube-apiserver`. They change with the machine config.
    pub async fn component_config_versions(
        &self,
    ) -> Result<BTreeMap<&'static str, PodVersions>, Error> {
        let (config_files, secrets) = tokio::try_join!(
            self.files_version("ConfigStatuses.kubernetes.talos.dev"),
            self.files_version("SecretStatuses.kubernetes.talos.dev"),
        )?;
        let mut versions = BTreeMap::new();
        for (component, resource_type) in COMPONENTS {
            let (spec, version) = self
                .component_spec::<ComponentSpec>(resource_type, component)
                .await?;
            if spec.enabled {
                let config_files = config_files.clone().filter(|_| component == API_SERVER);
                versions.insert(
                    component,
                    PodVersions {
                        config: Some(version),
                        config_files,
                        secrets: secrets.clone(),
                    },
                );
            }
        }
        Ok(versions)
    }

    /// Returns the version of files for the static pods, or `None` if Talos has not written them
    /// yet.
    async fn files_version(&self, resource_type: &str) -> Result<Option<String>, Error> {
        match self
            .spec::<FilesSpec>(NAMESPACE, resource_type, "static-pods")
            .await
        {
            Ok(files) => Ok(Some(files.version)),
            Err(Error {
                kind: ErrorKind::NotFound(_),
                ..
            }) => Ok(None),
            Err(error) => Err(error),
        }
    }

    /// Returns the image in the config of a component, or `None` for the kubelet and kube-proxy,
    /// which are no static pods. Talos takes a moment to process a new machine config.
    pub async fn component_image(&self, component: &str) -> Result<Option<String>, Error> {
        let Some((_, resource_type)) = COMPONENTS.iter().find(|(name, _)| *name == component)
        else {
            return Ok(None);
        };
        self.component_spec::<ComponentSpec>(resource_type, component)
            .await
            .map(|(spec, _)| Some(spec.image))
    }

    /// Returns the description of a component, and its version, which the component's pod has as an
    /// annotation.
    ///
    /// Since v1.14, Talos has two: one with the settings, and one that merges them with its
    /// defaults. Only the second counts: a setting that equals the default changes no pod.
    async fn component_spec<S: DeserializeOwned>(
        &self,
        resource_type: &str,
        component: &str,
    ) -> Result<(S, String), Error> {
        match self
            .spec_and_version(NAMESPACE, resource_type, &format!("final-{component}"))
            .await
        {
            Err(Error {
                kind: ErrorKind::NotFound(_),
                ..
            }) => {
                self.spec_and_version(NAMESPACE, resource_type, component)
                    .await
            }
            result => result,
        }
    }

    /// Returns the status of a static pod in `kube-system`, or `None` if the node does not know it.
    /// It can be 15 s old.
    pub async fn static_pod_status(&self, name: &str) -> Result<Option<PodStatus>, Error> {
        let id = format!("kube-system/{name}");
        match self
            .spec::<corev1::PodStatus>("k8s", "StaticPodStatuses.kubernetes.talos.dev", &id)
            .await
        {
            Ok(status) => Ok(Some(status.into())),
            Err(Error {
                kind: ErrorKind::NotFound(_),
                ..
            }) => Ok(None),
            Err(error) => Err(error),
        }
    }

    /// Returns the static pods of the control plane that are not ready, with their names.
    pub(crate) async fn unready_static_pods(&self) -> Result<Vec<(String, PodStatus)>, Error> {
        let name = self.nodename().await?;
        let mut pods = Vec::new();
        for component in self.component_config_versions().await?.into_keys() {
            let pod = format!("{component}-{name}");
            let status = self.static_pod_status(&pod).await?;
            pods.extend(status.filter(|it| !it.ready).map(|status| (pod, status)));
        }
        Ok(pods)
    }

    /// Returns whether the node's API server accepts connections. Its pod only has probes with a
    /// config of Talos v1.14. Without them, the kubelet already reports it as ready when the
    /// container starts, even if that exits at once.
    pub async fn api_server_listens(&self) -> Result<bool, Error> {
        let port = self
            .component_spec::<ApiServerSpec>(API_SERVER_CONFIG, API_SERVER)
            .await?
            .0
            .local_port;
        for path in ["/proc/net/tcp6", "/proc/net/tcp"] {
            match self.read(path).await {
                Ok(sockets) if listens(&String::from_utf8_lossy(&sockets), port) => {
                    return Ok(true);
                }
                // The kernel may not support IPv6.
                Ok(_)
                | Err(Error {
                    kind: ErrorKind::NotFound(_),
                    ..
                }) => {}
                Err(error) => return Err(error),
            }
        }
        Ok(false)
    }

    /// Returns whether the description of the API server has changed since the boot.
    pub(crate) async fn has_api_server_changed(&self) -> Result<bool, Error> {
        Ok(self
            .component_spec::<ComponentSpec>(API_SERVER_CONFIG, API_SERVER)
            .await?
            .1
            != "1")
    }

    /// Returns the containers of all pods. Fails with [`ErrorKind::NotFound`] if the kubelet deletes
    /// any container meanwhile.
    pub(super) async fn pod_containers(&self) -> Result<Vec<wire::ContainerInfo>, Error> {
        const CALL: &str = "Containers";
        let response = self
            .machine(CALL, Retry::Yes, |mut api| {
                let request = wire::ContainersRequest {
                    namespace: POD_NAMESPACE.to_owned(),
                    driver: ContainerDriver::Cri.into(),
                };
                async move { Ok(api.containers(self.request(request)).await?.into_inner()) }
            })
            .await?;
        Ok(self.single_message(CALL, response.messages)?.containers)
    }

    /// Returns the containers of each component. Fails like [`Client::pod_containers`].
    pub(crate) async fn component_containers(
        &self,
    ) -> Result<BTreeMap<&'static str, Containers>, Error> {
        let all = self.pod_containers().await?;
        let containers = |component: &str| {
            let prefix = format!("kube-system/{component}-");
            let own = all.iter().filter(|container| {
                container.name == component && container.id.starts_with(&prefix)
            });
            let (exited, others): (Vec<_>, Vec<_>) =
                own.partition(|container| container.status == "CONTAINER_EXITED");
            Containers {
                exited: exited
                    .iter()
                    .map(|container| container.id.clone())
                    .collect(),
                is_running: !others.is_empty(),
            }
        };
        Ok(COMPONENTS
            .into_iter()
            .map(|(component, _)| (component, containers(component)))
            .collect())
    }
}

/// Returns whether a table of sockets, such as `/proc/net/tcp`, contains one that listens on a
/// port.
fn listens(sockets: &str, port: u16) -> bool {
    const LISTEN: &str = "0A";
    let suffix = format!(":{port:04X}");
    sockets.lines().any(|line| {
        let mut fields = line.split_whitespace().skip(1);
        fields.next().is_some_and(|local| local.ends_with(&suffix)) && fields.nth(1) == Some(LISTEN)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn finds_a_listening_socket() {
        let sockets = "  sl  local_address remote_address st\n   0: 00000000000000000000000000000000:192B \
                       00000000000000000000000000000000:0000 0A 00000000:00000000\n   1: 0100007F:1D15 0100007F:192B 01 0:0\n";
        assert!(listens(sockets, 6443));
        assert!(!listens(sockets, 7445), "a connection");
        assert!(!listens(sockets, 2379));
    }
}
