//! Updates kube-proxy, CoreDNS and the network plugin to the machine config of the control plane.

use planner::{Addon, ConfigChange};
use talos::config::Component;
use talos::lifecycle;
use tf_provider::{Diagnostic, Diagnostics};

use super::controller::INVENTORY_SINCE;
use crate::cluster::execute::errors::short_wait_error;
use crate::cluster::execute::run::Context;
use crate::cluster::observe::addons::{installs, mark_of, read_addons};
use crate::cluster::observe::facts::AddonFacts;

pub(crate) async fn mark_addons(cx: &Context<'_>) -> Result<(), Diagnostics> {
    let addons = cx.observed.observation.outdated_addons();
    set_marks(cx, &Vec::from_iter(addons.into_iter().map(mark_of))).await
}

async fn set_marks(cx: &Context<'_>, marks: &[&str]) -> Result<(), Diagnostics> {
    let marked = cx.operation.mark_addons(marks).await;
    marked.map_err(|error| short_wait_error(error, "Check that the Kubernetes API responds."))
}

/// Updates one add-on after the other, and then removes their marks.
pub(crate) async fn update_addons(cx: &Context<'_>) -> Result<(), Diagnostics> {
    let node = cx
        .observed
        .nodes()
        .into_iter()
        .find(|node| node.state.is_healthy_voter() && node.state.config == ConfigChange::None);
    let node = node.ok_or_else(|| {
        Diagnostic::error("No control-plane node can generate the add-ons")
            .detail("None is a healthy member of etcd with the new machine config. Apply again.")
    })?;
    let (address, config) = (&node.address()?, &node.config()?);
    let in_inventory = node.state.talos.minor >= INVENTORY_SINCE.into();
    let kube_proxy = config
        .component_image(Component::Proxy)
        .filter(|_| config.installs_kube_proxy());
    let operation = &cx.operation;
    let generated = |word| operation.update_addon(address, word, kube_proxy, in_inventory);
    let mut addons = cx.observed.observation.outdated_addons();
    addons.retain(|addon| installs(config, *addon));
    for addon in addons {
        cx.report(&format!("Updating {addon}"));
        let updated = match addon {
            Addon::KubeProxy => Box::pin(generated("kube-proxy")).await,
            Addon::Flannel => Box::pin(generated("flannel")).await,
            Addon::CoreDns => Box::pin(generated("dns")).await,
            Addon::Cilium => {
                // The facts of this observation can lack Cilium because a single request has failed.
                let facts = Box::pin(current_facts(cx)).await?;
                match facts.cilium_to_apply(config) {
                    Some(yaml) => Box::pin(operation.update_inline_addon(yaml, in_inventory)).await,
                    None => Ok(()),
                }
            }
        };
        updated.map_err(|error| not_updated(addon, error))?;
    }
    set_marks(cx, &[]).await
}

async fn current_facts(cx: &Context<'_>) -> Result<AddonFacts, Diagnostic> {
    read_addons(&cx.operation.kubernetes)
        .await
        .map_err(|error| {
            Diagnostic::error("Cannot read who manages Cilium")
                .detail(format!("{error}\n\nCilium was not changed. Apply again."))
        })
}

fn not_updated(addon: Addon, error: lifecycle::Error) -> Diagnostics {
    let next_step = format!(
        "Check the pods of {addon} in the namespace `kube-system`. If a setting keeps them from \
         starting, correct or revert it."
    );
    short_wait_error(error, &next_step)
}
