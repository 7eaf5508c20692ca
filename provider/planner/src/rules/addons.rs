//! The objects of kube-proxy, CoreDNS and the network plugin. Talos creates them from the machine
//! configs of the control plane, and never updates them.

use std::ops::ControlFlow::Continue;

use super::guards::Rule;
use crate::observation::Task;
use crate::view::View;

/// Notes the outdated add-ons in the cluster, before any machine gets their new settings.
///
/// Once the control plane has its new configs, nothing else shows that the objects are old. For
/// example, an apply moves kube-proxy to a mirror, and is killed after it has configured the last
/// control-plane node. Without the note, the next plan would be empty, and the DaemonSet would keep
/// its image.
pub(super) fn mark(view: &View<'_>) -> Rule {
    // The new config may be what repairs the API, so it must not wait for a write.
    let is_writable = view.observed.api_responds && !view.observed.is_etcd_full;
    if is_writable && view.all().any(|machine| !machine.changed_addons.is_empty()) {
        view.once(Task::MarkAddons)
    } else {
        Continue(())
    }
}

pub(super) fn update(view: &View<'_>) -> Rule {
    // A full etcd would refuse the objects, and the step would block the change that makes room.
    if view.observed.is_etcd_full || view.observed.outdated_addons().is_empty() {
        Continue(())
    } else {
        view.once(Task::UpdateAddons)
    }
}
