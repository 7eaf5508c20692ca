//! Installs Flux from the manifests of its release, until someone else manages the installation.

use serde_json::{Value as Json, json};
use sha2::{Digest as _, Sha256};
use talos::download::Download;
use tf_provider::{Diagnostic, path};

use super::cluster::Cluster;
use super::object::{DEPLOYMENT, FLUX_NAMESPACE, Id, Object, Objects};
use super::sync::Target;

/// The controllers that `flux install` has by default. The release's file has further ones.
const CONTROLLERS: [&str; 4] = [
    "source-controller",
    "kustomize-controller",
    "helm-controller",
    "notification-controller",
];
/// The annotation of a controller with the checksum of the file that it is from.
const CHECKSUM: &str = "inferadb.com/manifests-sha256";

/// Returns whether the resource has to leave a cluster alone, because another tool has yet to
/// install Flux.
pub(super) async fn is_awaited(cluster: &Cluster, sync: &Target<'_>) -> Result<bool, Diagnostic> {
    if sync.given_source.is_none() {
        return Ok(false);
    }
    let controller = cluster.get::<Object>(DEPLOYMENT, Some(FLUX_NAMESPACE), CONTROLLERS[0]);
    Ok(controller.await?.is_none())
}

/// Returns whether an apply has to install Flux. `deployments` are those in Flux' namespace.
pub(super) fn is_needed(deployments: &Objects, sha256: &str) -> bool {
    let controllers = CONTROLLERS.map(|name| deployments.get(&Id::of_flux(DEPLOYMENT, name)));
    let is_adopted = (controllers.iter().flatten()).any(|controller| !controller.is_ours());
    let is_current = controllers.iter().all(|controller| {
        controller.is_some_and(|controller| controller.annotation(CHECKSUM) == Some(sha256))
    });
    !is_adopted && !is_current
}

/// Returns the objects of the installation. The controllers come last, so their checksums prove
/// that an installation is complete.
pub(super) async fn download(url: &str, sha256: &str) -> Result<Vec<Json>, Diagnostic> {
    let failed = |problem: String| {
        Diagnostic::error("Cannot get Flux' manifests")
            .at(path!("manifests_url"))
            .detail(format!("`{url}`: {problem}.\n\nNothing was changed. Apply again, or set `manifests_url` and `manifests_sha256` to a copy of the file."))
    };
    let download = Download::of(url).ok_or_else(|| failed("the URL is invalid".to_owned()))?;
    let file = download.get().await.map_err(failed)?;
    let actual = hex::encode(Sha256::digest(&file));
    if !actual.eq_ignore_ascii_case(sha256) {
        return Err(failed(format!(
            "the file's SHA-256 is {actual}, and not {sha256}"
        )));
    }
    let objects: Vec<Json> = serde_saphyr::from_multiple(&String::from_utf8_lossy(&file))
        .map_err(|error| failed(error.to_string()))?;
    let is_wanted = |object: &Json| {
        let component = object["metadata"]["labels"]["app.kubernetes.io/component"].as_str();
        component.is_none_or(|component| CONTROLLERS.contains(&component))
    };
    let (mut controllers, mut objects): (Vec<Json>, Vec<Json>) = (objects.into_iter())
        .filter(is_wanted)
        .partition(|object| object["kind"] == DEPLOYMENT.name);
    let is_complete = controllers.len() == CONTROLLERS.len();
    if !is_complete
        || !controllers
            .iter_mut()
            .all(|object| adapt(object, sha256).is_some())
    {
        return Err(failed(format!(
            "the file does not have {}",
            CONTROLLERS.join(", ")
        )));
    }
    // The release's rule for all egress changes nothing alone, but would void the user's policies.
    let policies = objects
        .iter_mut()
        .filter(|object| object["kind"] == "NetworkPolicy");
    for spec in policies.filter_map(|policy| policy.get_mut("spec")?.as_object_mut()) {
        spec.remove("egress");
        spec.insert("policyTypes".to_owned(), json!(["Ingress"]));
    }
    objects.append(&mut controllers);
    Ok(objects)
}

/// Returns `None` if the Deployment does not look like a controller.
fn adapt(controller: &mut Json, sha256: &str) -> Option<()> {
    let arguments: &[&str] = match controller["metadata"]["name"].as_str()? {
        // Without the feature gate, a fix waits until the health check of the broken revision times
        // out. Each link of a chain of dependencies costs one retry, by default 30 seconds.
        "kustomize-controller" | "helm-controller" => &[
            "--feature-gates=CancelHealthCheckOnNewRevision=true",
            "--requeue-dependency=5s",
        ],
        _ => &[],
    };
    let metadata = controller.get_mut("metadata")?.as_object_mut()?;
    let annotations = metadata.entry("annotations").or_insert(json!({}));
    annotations
        .as_object_mut()?
        .insert(CHECKSUM.to_owned(), json!(sha256));

    let pod = controller.pointer_mut("/spec/template/spec")?;
    let existing = pod.pointer_mut("/containers/0/args")?.as_array_mut()?;
    existing.extend(arguments.iter().map(|argument| json!(argument)));
    // Flux is an admin of the cluster, so root on a worker must not get its tokens.
    let role = "node-role.kubernetes.io/control-plane";
    let pod = pod.as_object_mut()?;
    let selector = pod.entry("nodeSelector").or_insert(json!({}));
    selector.as_object_mut()?.insert(role.to_owned(), json!(""));
    let tolerations = pod.entry("tolerations").or_insert(json!([]));
    let toleration = json!({"key": role, "operator": "Exists", "effect": "NoSchedule"});
    tolerations.as_array_mut()?.push(toleration);
    Some(())
}
