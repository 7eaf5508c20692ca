//! The Kubernetes objects that a control-plane node installs.

use kube::api::DynamicObject;
use proto::cosi::resource::ListRequest;
use zeroize::Zeroizing;

use super::{Client, Error, ErrorKind};

const CALL: &str = "cosi.resource.State/List";
const MANIFESTS: &str = "Manifests.kubernetes.talos.dev";

/// The controller of Talos' own manifests. Inline manifests and those from URLs have another one.
const OWNER: &str = "k8s.ManifestController";

/// The Secret with the bootstrap token, which never changes.
const BOOTSTRAP_TOKEN: &str = "00-kubelet-bootstrapping-token";

impl Client {
    /// Returns Talos' own Kubernetes objects, such as kube-proxy and CoreDNS, as this node would
    /// install them. Leaves out inline manifests, manifests from URLs, and the Secret with the
    /// bootstrap token.
    pub async fn bootstrap_manifests(&self) -> Result<Vec<DynamicObject>, Error> {
        let resources = self
            .state(CALL, |mut api| {
                let request = ListRequest {
                    namespace: "controlplane".to_owned(),
                    r#type: MANIFESTS.to_owned(),
                    options: None,
                };
                async move {
                    let mut stream = api.list(self.request(request)).await?.into_inner();
                    let mut resources = Vec::new();
                    while let Some(message) = stream.message().await? {
                        resources.extend(message.resource);
                    }
                    Ok(resources)
                }
            })
            .await?;
        let mut objects = Vec::new();
        for resource in resources {
            let yaml = Zeroizing::new(resource.spec.unwrap_or_default().yaml_spec);
            let metadata = resource.metadata.unwrap_or_default();
            if metadata.owner != OWNER || metadata.id == BOOTSTRAP_TOKEN {
                continue;
            }
            let malformed = || {
                self.error(
                    CALL,
                    ErrorKind::Malformed(format!("the manifest `{}` is invalid", metadata.id)),
                )
            };
            let manifests = serde_saphyr::from_str(&yaml).map_err(|_| malformed())?;
            let manifests: Vec<DynamicObject> =
                serde_json::from_value(manifests).map_err(|_| malformed())?;
            objects.extend(manifests);
        }
        Ok(objects)
    }
}
