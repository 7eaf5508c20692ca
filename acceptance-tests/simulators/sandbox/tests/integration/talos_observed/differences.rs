//! Differences between a simulated instance and the recorded nodes, which ran in containers.

use super::recording::{Scenario, Step};

/// Scenarios that are not replayed, with the reason.
const NOT_REPLAYED: &[(&str, &str)] = &[
    (
        "bootstrap/bootstrap-on-two-nodes",
        "its second Bootstrap meets a node that has just begun to join: a matter of milliseconds",
    ),
    (
        "config-apply/label-with-mode-reboot",
        "in a container the process ends, where a machine reboots; the restart was by hand",
    ),
    (
        "config-apply/label-staged-and-restart",
        "the container was restarted by hand between its steps",
    ),
    (
        "config-apply/hostname-no-reboot",
        "the container's host name is Docker's, and the last config renames the node for all \
         that follow",
    ),
    (
        "etcd/a-fresh-node-with-the-same-name-joins",
        "only timelines were recorded",
    ),
    (
        "etcd/the-removed-member-comes-back-with-its-data",
        "needs a removed member to be started again between its steps",
    ),
    (
        "etcd/remove-a-dead-learner",
        "needs a node that dies while it is a learner",
    ),
    (
        "lifecycle/reset-graceful-of-a-control-plane-node",
        "a reset in a container only stops the process",
    ),
    (
        "lifecycle/reset-graceful-of-a-worker",
        "a reset in a container only stops the process",
    ),
    (
        "lifecycle/reset-user-disks-without-a-disk",
        "a reset in a container only stops the process",
    ),
    (
        "routing/unknown-node-name",
        "the words are those of a name server that was not there",
    ),
    (
        "tls/client-with-tls-1.1-only",
        "our TLS library does not speak TLS 1.1 at all",
    ),
];

/// Returns why a scenario is not replayed.
pub(crate) fn not_replayed(path: &str) -> Option<&'static str> {
    NOT_REPLAYED
        .iter()
        .find(|(name, _)| *name == path)
        .map(|(_, why)| *why)
}

/// Whether a node was still starting in this scenario. Then only the codes and messages are
/// comparable.
pub(crate) fn is_in_between(scenario: &Scenario) -> bool {
    matches!(
        (scenario.version.as_str(), scenario.path().as_str()),
        (_, "before-bootstrap/worker-boot-before-the-control-plane")
            | (
                "v1.14.1",
                "before-bootstrap/machine-status" | "routing/cosi-node"
            )
    )
}

/// Whether an answer only occurs in containers.
pub(crate) fn is_container_only(path: &str, step: &Step) -> bool {
    let refused = step.message() == "method is not supported in container mode";
    // In containers, validation first requires HostDNS.
    let host_dns = path == "maintenance/apply-json-instead-of-yaml";
    // The container had no time server.
    let no_time = step.service == "time.TimeService" && step.code() == "Unknown";
    refused || host_dns || no_time
}
