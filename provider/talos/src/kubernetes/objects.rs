//! Objects of any kind, for callers that bring their own types.

use k8s_openapi::api::core::v1 as corev1;
use kube::{
    Api,
    api::{ApiResource, DeleteParams, DynamicObject, ListParams, Patch, PatchParams},
    core::GroupVersionKind,
};
use serde::de::DeserializeOwned;
use serde_json::Value as Json;

use super::{Error, KubernetesClient, PodStatus};

/// A kind of object. Its plural must follow the rules of English, as in all of Flux' kinds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Kind<'a> {
    /// The group and the version, such as `apps/v1`.
    pub api_version: &'a str,
    /// The name, such as `Deployment`.
    pub name: &'a str,
}

impl KubernetesClient {
    fn api_of(&self, kind: Kind<'_>, namespace: Option<&str>) -> Api<DynamicObject> {
        let (group, version) = (kind.api_version.split_once('/')).unwrap_or(("", kind.api_version));
        let resource = ApiResource::from_gvk(&GroupVersionKind::gvk(group, version, kind.name));
        let connection = self.connection().clone();
        match namespace {
            Some(namespace) => Api::namespaced_with(connection, namespace, &resource),
            None => Api::all_with(connection, &resource),
        }
    }

    /// Returns the objects in a namespace or in all, or those with a name. A kind that the cluster
    /// does not define has no objects.
    pub async fn objects<T: DeserializeOwned>(
        &self,
        kind: Kind<'_>,
        namespace: Option<&str>,
        name: Option<&str>,
    ) -> Result<Vec<T>, Error> {
        let parameters = ListParams {
            field_selector: name.map(|name| format!("metadata.name={name}")),
            ..ListParams::default()
        };
        let call = || format!("list {}", kind.name);
        let api = self.api_of(kind, namespace);
        let objects = match self.list(call, &api, parameters).await {
            Err(error) if error.code() == Some(404) => Vec::new(),
            result => result?,
        };
        let convert = |object| serde_json::from_value(serde_json::to_value(object)?);
        let objects: Result<_, serde_json::Error> = objects.into_iter().map(convert).collect();
        objects.map_err(|error| Error::Setup(format!("a {} is unreadable: {error}", kind.name)))
    }

    /// Applies an object on the server, and takes over the fields that others have set.
    pub async fn apply_object(&self, manager: &str, object: &Json) -> Result<(), Error> {
        let kind = Kind {
            api_version: object["apiVersion"].as_str().unwrap_or_default(),
            name: object["kind"].as_str().unwrap_or_default(),
        };
        let name = object["metadata"]["name"].as_str().unwrap_or_default();
        let api = self.api_of(kind, object["metadata"]["namespace"].as_str());
        let parameters = PatchParams::apply(manager).force();
        let patch = Patch::Apply(object);
        let call = || format!("apply {} {name}", kind.name);
        let request = api.patch(name, &parameters, &patch);
        self.request(call, request).await.map(drop)
    }

    /// Changes an object with a merge patch.
    pub async fn patch_object(
        &self,
        kind: Kind<'_>,
        (namespace, name): (&str, &str),
        manager: &str,
        patch: &Json,
    ) -> Result<(), Error> {
        let api = self.api_of(kind, Some(namespace));
        let parameters = PatchParams {
            field_manager: Some(manager.to_owned()),
            ..PatchParams::default()
        };
        let patch = Patch::Merge(patch);
        let call = || format!("patch {} {namespace}/{name}", kind.name);
        let request = api.patch(name, &parameters, &patch);
        self.request(call, request).await.map(drop)
    }

    /// Deletes an object if it exists.
    pub async fn delete_object(
        &self,
        kind: Kind<'_>,
        (namespace, name): (&str, &str),
    ) -> Result<(), Error> {
        let api = self.api_of(kind, Some(namespace));
        let call = || format!("delete {} {namespace}/{name}", kind.name);
        let parameters = DeleteParams::default();
        match self.request(call, api.delete(name, &parameters)).await {
            Err(error) if error.code() != Some(404) => Err(error),
            _ => Ok(()),
        }
    }

    /// Returns a sentence for each pod that has no node, or whose containers do not start.
    pub async fn stuck_pods(&self) -> Result<Vec<String>, Error> {
        let api: Api<corev1::Pod> = self.api_of_all_namespaces();
        let call = || "list pods".to_owned();
        let pods = self.list_as(call, &api, ListParams::default(), why_stuck);
        Ok(pods.await?.0)
    }
}

fn why_stuck(pod: corev1::Pod) -> Option<String> {
    let status = pod.status?;
    let mut conditions = status.conditions.iter().flatten();
    let unschedulable = conditions
        .find(|condition| condition.type_ == "PodScheduled" && condition.status == "False")
        .and_then(|condition| condition.message.clone());
    let status = PodStatus::from(status);
    let problem = match (status.failure, status.waiting) {
        (Some(failure), _) => failure.to_string(),
        (None, Some(waiting)) => format!("waits: {waiting}"),
        (None, None) => format!("has no node: {}", unschedulable?),
    };
    let (namespace, name) = (pod.metadata.namespace?, pod.metadata.name?);
    Some(format!("Pod `{namespace}/{name}`: {problem}"))
}
