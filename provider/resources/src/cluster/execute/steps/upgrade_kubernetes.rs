//! Upgrades Kubernetes in place. Each step changes only the settings of one component in the
//! machine config that a node runs.

use std::collections::BTreeMap;

use planner::{Action, MachineId, Plan, Step};
use talos::client::ImageUser;
use talos::config::Component;
use talos::lifecycle;
use talos::lifecycle::Images;
use talos::version::KubernetesVersion;
use tf_provider::{Diagnostic, Diagnostics, path};

use super::controller::{INVENTORY_SINCE, apply_controller};
use crate::cluster::access::region_context::check_kubernetes;
use crate::cluster::execute::errors::short_wait_error;
use crate::cluster::execute::run::{Context, ObservedNode};
use crate::cluster::spec::planning::talos_component;

/// Checks the cluster and pulls all images, so that neither stops the upgrade after it has changed
/// a node.
pub(crate) async fn prepare_kubernetes(cx: &Context<'_>, plan: &Plan) -> Result<(), Diagnostics> {
    let version = cx.run.spec.kubernetes_version();
    cx.report(&format!("Preparing the upgrade to Kubernetes {version}"));
    check_kubernetes(cx.run.cloud(), version).await?;
    let mut api_servers = cx
        .observed
        .observation
        .machines
        .iter()
        .filter_map(|it| it.components.get(&planner::Component::ApiServer));
    // After the upgrade, the API server could no longer serve objects of an API that it has
    // removed.
    if api_servers.any(|running| running.minor < version.minor().into()) {
        check_removed_apis(cx, version).await?;
    }
    let mut images: BTreeMap<String, Images> = BTreeMap::new();
    let mut kube_proxy = None;
    for node in cx.observed.nodes() {
        for component in upgraded_components(plan, &node.state.id) {
            let specified = cx.specified(node)?;
            let user = if component == Component::Kubelet {
                ImageUser::Talos
            } else {
                ImageUser::Kubernetes
            };
            let image = specified
                .component_image(component)
                .map(|image| (image.to_owned(), user));
            match component {
                Component::Proxy => kube_proxy = image.filter(|_| specified.installs_kube_proxy()),
                _ => images.entry(node.address()?).or_default().extend(image),
            }
        }
    }
    // Only control-plane nodes have the settings of kube-proxy, but all nodes run it.
    for images in images.values_mut() {
        images.extend(kube_proxy.clone());
    }
    cx.operation.pull_images(&images).await.map_err(|error| {
        Diagnostic::error(format!("Cannot pull the images of Kubernetes {version}"))
            .detail(format!(
                "{error}\n\nThis apply did not upgrade Kubernetes on any node. Check that this \
                 version exists and that the nodes can reach the registry. Then apply again."
            ))
            .at(path!("kubernetes_version"))
            .into()
    })
}

fn upgraded_components(plan: &Plan, id: &MachineId) -> Vec<Component> {
    let components = plan.steps.iter().filter_map(|planned| match &planned.step {
        Step::Nodes {
            action: Action::SetVersion(component),
            targets,
            ..
        } if targets.iter().any(|target| target.id == *id) => Some(*component),
        _ => None,
    });
    components.map(talos_component).collect()
}

async fn check_removed_apis(
    cx: &Context<'_>,
    version: &KubernetesVersion,
) -> Result<(), Diagnostics> {
    let in_use = cx
        .operation
        .removed_apis_in_use(version.minor()..=version.minor())
        .await;
    let in_use = in_use.map_err(|error| {
        refused(
            "Cannot check the cluster before the upgrade",
            &error.to_string(),
        )
    })?;
    if in_use.is_empty() {
        return Ok(());
    }
    let list: Vec<String> = in_use.iter().map(|name| format!("- `{name}`")).collect();
    let problem = format!(
        "The cluster has objects of these APIs:\n{}\n\n\
         Delete the objects, or move them to another API.",
        list.join("\n")
    );
    Err(refused(
        &format!("Kubernetes {version} removes APIs that the cluster uses"),
        &problem,
    )
    .into())
}

fn refused(summary: &str, problem: &str) -> Diagnostic {
    Diagnostic::error(summary)
        .detail(format!(
            "{problem}\n\nThis apply did not upgrade Kubernetes on any node."
        ))
        .at(path!("kubernetes_version"))
}

pub(crate) async fn set_version(
    cx: &Context<'_>,
    node: ObservedNode<'_>,
    component: Component,
) -> Result<(), Diagnostics> {
    let operation = &cx.operation;
    let address = &node.address()?;
    let version = cx.run.spec.kubernetes_version();
    let name = node.name();
    let program = component.name();
    cx.report(&format!("Changing {program} to {version}"));
    // The planner changes the other components only after all API servers, when the upgrade can no
    // longer be reverted. The state records that now, or after a failure the old version would
    // still look current.
    if component != Component::ApiServer {
        cx.run.recorder.set_kubernetes_version(version);
    }
    let config = &node
        .config()?
        .with_component(component, &cx.specified(node)?);
    let failed = |error: lifecycle::Error| {
        Diagnostic::error(format!(
            "Node `{name}` is not healthy with {program} {version}"
        ))
        .detail(format!(
            "{error}\n\nThe upgrade stopped. {program} was not upgraded on the nodes after \
             `{name}`. Correct the cause, such as a change in `config_patches`, and apply again. \
             The apply resumes at this node."
        ))
    };
    let apply = async {
        cx.replace_config(node, config).await?;
        // Without these waits, a version that does not start would reach the next node too, and in
        // the end stop all API servers.
        match component {
            Component::Proxy => {}
            Component::Kubelet => {
                operation.wait_for_kubelet(address).await.map_err(failed)?;
                let reported = format!(
                    "v{}",
                    config
                        .component_version(component)
                        .as_ref()
                        .unwrap_or(version)
                );
                operation
                    .wait_for_kubelet_version(
                        &cx.kubernetes_name(node).await?,
                        &reported,
                        cx.readiness()?,
                    )
                    .await
                    .map_err(failed)?;
                if node.is_control_plane() {
                    Box::pin(operation.wait_for_static_pods(address))
                        .await
                        .map_err(failed)?;
                }
            }
            _ => {
                let image = config.component_image(component).unwrap_or_default();
                Box::pin(operation.wait_for_component(address, component, image))
                    .await
                    .map_err(failed)?;
            }
        }
        Ok(())
    };
    cx.change_config(node, config, Box::pin(apply)).await
}

/// Updates Talos' own manifests and the cloud controller manager. Other inline manifests stay as
/// they are.
pub(crate) async fn update_manifests(cx: &Context<'_>) -> Result<(), Diagnostics> {
    let Some(node) = cx
        .observed
        .nodes()
        .into_iter()
        .find(|node| node.state.is_healthy_voter())
    else {
        return Ok(());
    };
    cx.report("Updating kube-proxy and other manifests");
    let config = node.config()?;
    let kube_proxy = config
        .component_image(Component::Proxy)
        .filter(|_| config.installs_kube_proxy());
    let synced = cx
        .operation
        .sync_manifests(
            &node.address()?,
            kube_proxy,
            node.state.talos.minor >= INVENTORY_SINCE.into(),
        )
        .await;
    synced.map_err(|error| {
        short_wait_error(
            error,
            "Check the pods of kube-proxy in the namespace `kube-system`.",
        )
    })?;
    apply_controller(cx).await
}
