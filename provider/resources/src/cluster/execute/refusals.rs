//! The planner's refusals, each with its way out.

use std::collections::BTreeSet;
use std::fmt::Display;

use planner::{NodeName, Refusal};
use tf_provider::{Diagnostic, Path, path};

use crate::cluster::snapshots::store::list_command;
use crate::cluster::spec::cluster::Spec;
use crate::cluster::spec::nodes::DesiredNode;

/// What to do about the alarm NOSPACE.
pub(crate) const FREE_SPACE: &str = "\
etcd has raised the alarm NOSPACE and refuses all writes, so no node can be drained or added.\n\n\
1. Run `talosctl etcd defrag` on one control-plane node at a time.\n\
2. If that frees too little, increase etcd's argument `quota-backend-bytes` in `config_patches` of \
`control_plane`, and apply only that.\n\
3. Run `talosctl etcd alarm disarm`.";

/// Returns a sorted list with a line for each name.
pub(crate) fn bullets(names: impl IntoIterator<Item = impl Display>) -> String {
    let lines: BTreeSet<String> = names
        .into_iter()
        .map(|name| format!("- `{name}`"))
        .collect();
    Vec::from_iter(lines).join("\n")
}

/// Returns the names in backticks, separated by commas.
pub(crate) fn quoted(names: impl IntoIterator<Item = impl Display>) -> String {
    let names: Vec<String> = names.into_iter().map(|name| format!("`{name}`")).collect();
    names.join(", ")
}

pub(crate) fn how_to_unblock<'a>(budgets: impl IntoIterator<Item = &'a String>) -> String {
    format!(
        "These PodDisruptionBudgets allow no eviction from nodes that have to be drained:\n{}\n\n\
         An apply waits for them for `drain_timeout`, before it deletes a node or takes a step that \
         cannot be undone. Add replicas or relax the budgets, and make sure that no pod has two. If \
         an operator relaxes a budget during a drain, list it in `unchecked_disruption_budgets`.",
        bullets(budgets)
    )
}

pub(crate) fn how_to_regain_quorum(spec: &Spec) -> String {
    format!(
        "Too few control-plane nodes respond for a quorum of etcd. Until they do, no node can be \
         replaced. Check that Terraform can reach them, and reboot their machines. If they do not \
         come back, restore the cluster:\n\n{}",
        how_to_restore(Some(spec))
    )
}

fn stranded_volumes(claims: &[String]) -> String {
    format!(
        "After the changes, no node could run the pods of these PersistentVolumeClaims:\n{}\n\n\
         A local volume is deleted with its node, and when a control-plane node is reset to join \
         etcd again. Other volumes need a node in their zone whose labels and taints fit their \
         pod. Keep such a node, or move the data and delete the claims. To continue without these \
         volumes, list the claims in `accept_volume_loss`.",
        bullets(claims)
    )
}

fn cordoned_nodes(nodes: &[NodeName]) -> String {
    format!(
        "Too few workers could take the evicted pods, because someone has cordoned these:\n{}\n\n\
         Run `kubectl uncordon -l inferadb.com/node=NAME`, or replace them with `node_generations`. \
         For reboots, you can also increase `max_unavailable`.",
        bullets(nodes)
    )
}

const REPAIR_MACHINES: &str = "Repair their machines. To give one up, remove its block, and list \
    its node in `accept_unreachable` in the block `metal`.";

fn misplaced(cluster: &str, nodes: &[NodeName], severity: fn(String) -> Diagnostic) -> Diagnostic {
    severity(format!(
        "Machines of cluster `{cluster}` have changed places"
    ))
    .detail(format!(
        "Another machine of the cluster responds at the address of these nodes:\n{}\n\n\
         Correct `address` in their blocks, or give the machines their addresses back. Before you \
         remove such a block, apply its correct address.\n\n\
         If a machine has got another UUID, for example with a new mainboard or network card, set \
         `uuid` in its block to the new one. The warning of the refresh shows it.",
        bullets(nodes)
    ))
}

fn needs_reset(
    cluster: &str,
    nodes: &[NodeName],
    severity: fn(String) -> Diagnostic,
) -> Diagnostic {
    severity(format!(
        "Machines of cluster `{cluster}` cannot stay as they are"
    ))
    .detail(format!(
        "Only a reset would help these nodes, and no apply does that unasked:\n{}\n\n\
         In a running cluster, they cannot join etcd. Remove their blocks and apply, which resets \
         them and erases the data of their pods. Then add them again.\n\n\
         In an unfinished cluster, they were installed with other settings, or their blocks are \
         gone. Restore the configuration and finish the creation. Or destroy the cluster with \
         `wipe_on_destroy`.",
        bullets(nodes)
    ))
}

/// `severity` is [`Diagnostic::error`] or [`Diagnostic::warning`].
pub(crate) fn explain_refusal(
    spec: &Spec,
    refusal: &Refusal,
    severity: fn(String) -> Diagnostic,
) -> Diagnostic {
    let cluster = &spec.id.name;
    let talos = match refusal {
        Refusal::TalosSkew(node, _) => &spec.installation_of(&node.pool.to_string()).version,
        _ => spec.talos_version(),
    };
    let kubernetes = spec.kubernetes_version();
    match refusal {
        Refusal::LostQuorum { existing, members } => severity(format!("Cluster `{cluster}` has lost its etcd quorum"))
            .detail(format!(
                "Only {existing} of {members} control-plane nodes exist, but etcd needs {}. New nodes cannot join, so the cluster cannot be repaired. Replace it:\n\n\
                 {}\n\n\
                 If an interrupted apply has removed the other nodes, apply with its `count` instead.",
                members / 2 + 1,
                how_to_restore(Some(spec))
            ))
            .at(path!("control_plane")),
        Refusal::Misplaced(nodes) => misplaced(cluster, nodes, severity),
        Refusal::NeedsReset(nodes) => needs_reset(cluster, nodes, severity),
        Refusal::Unhealthy(nodes) => {
            let names: Vec<String> = nodes.iter().map(ToString::to_string).collect();
            let way_out = if spec.lists_machines() { REPAIR_MACHINES.to_owned() } else if nodes.iter().any(NodeName::is_control_plane) {
                format!(
                    "Reboot their machines. If etcd has a quorum, you can also replace them with \
                     `node_generations`. Otherwise, restore the cluster:\n\n{}", how_to_restore(Some(spec)))
            } else {
                "Reboot their machines, or replace them by increasing their numbers in \
                 `node_generations`.".to_owned()
            };
            severity(format!("Unhealthy nodes block the changes to cluster `{cluster}`")).detail(format!(
                "The changes need {}, which the cloud or Kubernetes has reported as unhealthy \
                 for ten minutes. {way_out}",
                names.join(", ")
            ))
        }
        Refusal::Cordoned(nodes) => severity(format!("Cordoned nodes block the changes to cluster `{cluster}`"))
            .detail(cordoned_nodes(nodes)),
        Refusal::StrandedVolumes(claims) => severity(format!("Volumes of cluster `{cluster}` would lose their last node"))
            .detail(stranded_volumes(claims)),
        Refusal::EtcdFull => severity(format!("A full etcd blocks the changes to cluster `{cluster}`")).detail(FREE_SPACE),
        Refusal::NeededForQuorum(node) => severity(format!("etcd has no quorum without node `{node}`"))
            .detail("First apply only the number of control-plane nodes. Then apply the other \
                 changes.")
            .at(path!("control_plane", "count")),
        Refusal::OnlyMember(node) => severity(format!("Node `{node}` cannot be replaced on `{}`", spec.cloud().as_str()))
            .detail(
                "This cloud deletes a node before it creates the next one, and no other node has \
                 etcd's data. Set `count = 3` in the block `control_plane`.")
            .at(path!("control_plane", "count")),
        Refusal::NoZone(pool) => {
            let node = spec.first_nodes().find(|node| node.pool_name() == *pool);
            severity(format!("No zone is suitable for the nodes of {}", node.map_or_else(|| pool.to_string(), DesiredNode::group)))
                .detail(
                    "They need a zone that is in the region and in `zones`, and that offers \
                     their machine type. Change `zones` or `machine_type`.")
                .at(node.map_or_else(Path::root, |node| node.config_path().attribute("zones")))
        }
        Refusal::KubernetesSkew(node, running) => severity(format!("Node `{node}` cannot go from Kubernetes {running} to {kubernetes}"))
            .detail(
                "Kubernetes can neither be downgraded nor skip a minor version. First apply with \
                 the `kubernetes_version` that the API servers run.")
            .at(path!("kubernetes_version")),
        Refusal::TalosSkew(node, running) => severity(format!("Node `{node}` runs Talos v{running}, which does not fit {talos}"))
            .detail(format!(
                "Nodes cannot skip a minor version, and an older node cannot join a newer etcd. \
                 First apply with a `talos_version` of v1.{}.",
                running.minor + u64::from(running.minor < talos.minor().into())
            ))
            .at(path!("talos_version")),
        Refusal::RotationWithUpgrade => severity(format!("The CAs of cluster `{cluster}` cannot be rotated during an upgrade"))
            .detail("Apply the versions and extensions first. Then increase `ca_generation`.")
            .at(path!("ca_generation")),
        Refusal::Endless => severity(format!("The steps for cluster `{cluster}` do not end")).bug(),
    }
}

pub(crate) fn how_to_restore(spec: Option<&Spec>) -> String {
    let find = spec.and_then(list_command).map_or_else(
        || {
            "Find the newest snapshot of etcd. Without one, skip the next step. The new cluster \
             is then empty."
                .to_owned()
        },
        // Each rotation of the CAs starts a new folder, so sorting by key would not find it.
        |list| {
            format!(
                "List the snapshots with `{list}`. Each file name starts with its time. Choose the \
                 newest of all folders."
            )
        },
    );
    let replace = if spec.is_some_and(Spec::lists_machines) {
        "Set `wipe_on_destroy` and apply. Run `terraform destroy -target=ADDRESS`, and apply again."
    } else {
        "Run `terraform apply -replace=ADDRESS`."
    };
    format!(
        "1. {find}\n\
         2. Add a `restore_from` block with the snapshot's `bucket` and `key` to this resource.\n\
         3. If `deletion_protection` is on, set it to `false` and apply.\n\
         4. {replace}\n\n\
         For details, see https://github.com/inferadb/deploy/blob/main/docs/guides/etcd-snapshots.md."
    )
}
