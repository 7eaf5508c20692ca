//! The versions of Talos and Kubernetes, in an order in which their skew is always supported.

use std::ops::ControlFlow::{Break, Continue};

use semver::Version;

use super::guards::Rule;
use crate::observation::{Component, Machine, Task};
use crate::refusal::Refusal;
use crate::rotation::Rotation;
use crate::step::Action;
use crate::view::{Fate, View};

/// How much older than the API server a kubelet can be, in minor versions (Kubernetes' version skew
/// policy).
const KUBELET_SKEW: u64 = 3;

fn runs(machine: &Machine, component: Component, condition: impl Fn(&Version) -> bool) -> bool {
    machine.components.get(&component).is_some_and(condition)
}

/// Refuses versions that the nodes cannot reach in one supported step.
///
/// A finished upgrade cannot be undone, so the check precedes all steps. For example, the API
/// servers run Kubernetes 1.34, and the spec has 1.36. Skipping 1.35 is not supported, and could
/// leave API servers that cannot read the stored objects. Talos cannot skip a minor version either.
pub(super) fn refuse_skew(view: &View<'_>) -> Rule {
    let kubernetes = &view.spec.kubernetes;
    let Some((first, oldest)) = view.oldest_api_server() else {
        return Continue(());
    };
    // Kubernetes supports neither a downgrade nor skipping a minor version. The API server might
    // not read the objects that are stored.
    if oldest > kubernetes || oldest.minor + 1 < kubernetes.minor {
        return Break(Err(Refusal::KubernetesSkew(
            first.node.clone(),
            oldest.clone(),
        )));
    }
    // A component that already lags would be too old for the upgraded API servers.
    for machine in view.all().filter(|_| oldest < kubernetes) {
        for (component, version) in &machine.components {
            let skew = if *component >= Component::Proxy {
                KUBELET_SKEW
            } else {
                1
            };
            if version.minor + skew < kubernetes.minor {
                return Break(Err(Refusal::KubernetesSkew(
                    machine.node.clone(),
                    version.clone(),
                )));
            }
        }
    }
    // Talos tests its migrations for one minor version at a time. Voters that go count too, because
    // their replacements join the same etcd.
    let mut upgraded = view
        .staying()
        .chain(view.all().filter(|machine| machine.is_voter()));
    if let Some(machine) =
        upgraded.find(|machine| machine.talos.minor + 1 < view.spec.talos_of(&machine.node).minor)
    {
        return Break(Err(Refusal::TalosSkew(
            machine.node.clone(),
            machine.talos.clone(),
        )));
    }
    let upgrades = || {
        oldest < kubernetes
            || view
                .staying()
                .any(|machine| view.needs_installation(machine))
    };
    // The rotation replaces every node, so the upgrade in place would disrupt each one twice. Once
    // new machines have the new CAs, a refusal would only leave the rotation half done.
    if view.rotation == Rotation::Accepting && upgrades() {
        Break(Err(Refusal::RotationWithUpgrade))
    } else {
        Continue(())
    }
}

/// Undoes installations that an interrupted apply has left, and that the spec no longer has.
///
/// Otherwise, the node's next reboot would start a version that the user has reverted, and Talos is
/// never downgraded. For example, an apply has installed Talos v1.14 on general-0, and is killed
/// before the reboot. The user goes back to v1.13, and adds a patch that needs a reboot. That
/// reboot would start v1.14, unless v1.13 is installed again first.
pub(super) fn revert_installations(view: &View<'_>) -> Rule {
    let is_reverted =
        |machine: &&Machine| machine.has_pending_installation && !view.needs_installation(machine);
    view.together(
        Action::KeepInstallation,
        view.staying()
            .filter(is_reverted)
            .filter(|machine| machine.responds()),
    )
}

/// Reverts an upgrade of Kubernetes that has not reached all API servers.
///
/// Once the last old API server is gone, `refuse_skew` refuses the old version as a downgrade. For
/// example, an upgrade to 1.36 has stopped after two of three API servers, because the third node
/// is broken. The user goes back to 1.35. If the broken node were removed first, only API servers
/// with 1.36 would be left, and the cluster could not return.
pub(super) fn revert_kubernetes(view: &View<'_>) -> Rule {
    // The components go back in the reverse order of an upgrade, so that none is ever newer than an
    // API server.
    Component::ALL.into_iter().rev().try_for_each(|component| {
        let is_newer = |machine: &&Machine| {
            machine.responds()
                && runs(machine, component, |version| {
                    *version > view.spec.kubernetes
                })
        };
        view.roll(
            Action::SetVersion(component),
            staying_or_voting(view).filter(is_newer),
        )
    })
}

/// Returns the machines whose version of Kubernetes matters.
///
/// A control-plane node that goes still runs an API server. If it kept its version, upgraded
/// kubelets would be newer than that server.
fn staying_or_voting<'a>(view: &View<'a>) -> impl Iterator<Item = &'a Machine> {
    let machines = view
        .machines
        .iter()
        .filter(|(machine, fate)| *fate == Fate::Stays || machine.is_healthy_voter());
    machines.map(|(machine, _)| *machine)
}

/// Upgrades Kubernetes first if the new Talos does not support the version that runs.
///
/// Otherwise, no machine could join or be upgraded. So this includes control-plane nodes that are
/// replaced later. For example, one apply takes a cluster from Talos v1.13 and Kubernetes 1.31 to
/// v1.14 and 1.32. Talos usually goes first, but v1.14 does not support Kubernetes 1.31.
pub(super) fn prepare_for_talos(view: &View<'_>) -> Rule {
    let mut versions = staying_or_voting(view).flat_map(|machine| machine.components.values());
    let needs_upgrade = versions.any(|version| version.minor < view.spec.oldest_kubernetes);
    if needs_upgrade {
        upgrade_kubernetes(view)
    } else {
        Continue(())
    }
}

/// Completes an upgrade that has reached all API servers, before the last control-plane node with
/// an old kubelet is replaced.
///
/// That kubelet can be the only sign that the upgrade is incomplete. New nodes do not update the
/// manifests, so kube-proxy would keep its old version for good. For example, the upgrade of a
/// cluster without workers is killed just after the last API server, and the next apply also
/// changes the machine type. Once all machines are new, nothing would show that the manifests are
/// outdated.
pub(super) fn resume_upgrade(view: &View<'_>) -> Rule {
    let specified = &view.spec.kubernetes;
    let lags = |machine: &Machine| {
        machine.is_control_plane()
            && runs(machine, Component::Kubelet, |version| version < specified)
    };
    let has_begun = view
        .oldest_api_server()
        .is_some_and(|(_, oldest)| oldest == specified);
    if has_begun && view.all().any(lags) && !view.staying().any(lags) {
        upgrade_components(view, Machine::is_control_plane)
    } else {
        Continue(())
    }
}

pub(super) fn upgrade_talos(view: &View<'_>) -> Rule {
    let action = if view.spec.rebuilds_machines {
        Action::Rebuild
    } else {
        Action::UpgradeTalos
    };
    view.roll(
        action,
        view.staying()
            .filter(|machine| view.needs_installation(machine) || view.needs_secrets(machine)),
    )
}

pub(super) fn upgrade_kubernetes(view: &View<'_>) -> Rule {
    upgrade_components(view, |_| true)
}

/// Upgrades Kubernetes one component at a time, with the steps of `talosctl upgrade-k8s`
/// (`pkg/cluster/kubernetes` of Talos).
///
/// Kubernetes supports no component that is newer than an API server, so all API servers go first.
/// For example, if control-plane-0 got 1.36 for all its components at once, its kubelet would be
/// newer than the API servers of the other two nodes.
fn upgrade_components(view: &View<'_>, includes: fn(&Machine) -> bool) -> Rule {
    let differs = |version: &Version| *version != view.spec.kubernetes;
    let outdated: Vec<&Machine> = staying_or_voting(view)
        .filter(|machine| includes(machine) && machine.components.values().any(differs))
        .collect();
    if outdated.is_empty() {
        return Continue(());
    }
    // A node that does not respond or an image that is missing stops the upgrade here, before it
    // has passed its point of no return.
    view.contact(&outdated)?;
    view.once(Task::PrepareKubernetes)?;
    let upgrade = |component| {
        view.roll(
            Action::SetVersion(component),
            outdated
                .iter()
                .copied()
                .filter(|machine| runs(machine, component, differs)),
        )
    };
    [
        Component::ApiServer,
        Component::ControllerManager,
        Component::Scheduler,
        Component::Proxy,
    ]
    .into_iter()
    .try_for_each(upgrade)?;
    // The manifests are updated before the kubelets, because only an old kubelet shows a resumed
    // apply that the upgrade is incomplete. In the other order, a kill could leave kube-proxy at
    // the old version.
    view.once(Task::UpdateManifests)?;
    upgrade(Component::Kubelet)
}
