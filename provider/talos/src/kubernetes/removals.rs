//! What each minor version of Kubernetes has removed. A component exits if it gets a flag, feature
//! gate or admission plugin that it does not have.
//!
//! Source: the checks of `talosctl upgrade-k8s` (`kubernetes/upgrade/checks.go` of
//! siderolabs/go-kubernetes v0.2.41), which link the change in Kubernetes for most entries.

use crate::config::Component;

/// The removals of a minor version.
pub(crate) struct Removals {
    /// The minor version of Kubernetes 1 that no longer has them.
    pub(crate) minor: u16,
    /// Feature gates, which all components share.
    pub(crate) feature_gates: &'static [&'static str],
    /// Admission plugins of the API server.
    pub(crate) admission_plugins: &'static [&'static str],
    /// API resources: group, version and plural name.
    pub(crate) resources: &'static [(&'static str, &'static str, &'static str)],
    api_server_flags: &'static [&'static str],
    controller_manager_flags: &'static [&'static str],
    kubelet_flags: &'static [&'static str],
}

impl Removals {
    /// Returns the removed command-line flags of a component.
    pub(crate) fn flags(&self, component: Component) -> &'static [&'static str] {
        match component {
            Component::ApiServer => self.api_server_flags,
            Component::ControllerManager => self.controller_manager_flags,
            Component::Kubelet => self.kubelet_flags,
            Component::Scheduler | Component::Proxy => &[],
        }
    }
}

const NONE: Removals = Removals {
    minor: 0,
    feature_gates: &[],
    admission_plugins: &[],
    resources: &[],
    api_server_flags: &[],
    controller_manager_flags: &[],
    kubelet_flags: &[],
};

/// The removals since Kubernetes 1.27, the version after the oldest that this crate supports.
pub(crate) const REMOVALS: [Removals; 11] = [
    Removals {
        minor: 27,
        feature_gates: &[
            "CSIInlineVolume",
            "CSIMigration",
            "ControllerManagerLeaderMigration",
            "DaemonSetUpdateSurge",
            "EphemeralContainers",
            "ExpandCSIVolumes",
            "ExpandInUsePersistentVolumes",
            "ExpandPersistentVolumes",
            "IdentifyPodOS",
            "LocalStorageCapacityIsolation",
            "NetworkPolicyEndPort",
            "StatefulSetMinReadySeconds",
        ],
        controller_manager_flags: &["enable-taint-manager", "pod-eviction-timeout"],
        kubelet_flags: &["container-runtime", "master-service-namespace"],
        ..NONE
    },
    Removals {
        minor: 28,
        feature_gates: &[
            "AdvancedAuditing",
            "CSIMigrationGCE",
            "CSIStorageCapacity",
            "DelegateFSGroupToCSIDriver",
            "DevicePlugins",
            "DisableAcceleratorUsageMetrics",
            "EndpointSliceTerminatingCondition",
            "KubeletCredentialProviders",
            "MixedProtocolLBService",
            "ServiceIPStaticSubrange",
            "ServiceInternalTrafficPolicy",
            "WindowsHostProcessContainers",
        ],
        ..NONE
    },
    Removals {
        minor: 29,
        resources: &[("networking.k8s.io", "v1alpha1", "clustercidrs")],
        ..NONE
    },
    Removals {
        minor: 30,
        feature_gates: &[
            "ExpandedDNSConfig",
            "ExperimentalHostUserNamespaceDefaultingGate",
            "IPTablesOwnershipCleanup",
            "KubeletPodResources",
            "KubeletPodResourcesGetAllocatable",
            "MinimizeIPTablesRestore",
            "ProxyTerminatingEndpoints",
            "RemoveSelfLink",
        ],
        admission_plugins: &["SecurityContextDeny"],
        ..NONE
    },
    Removals {
        minor: 31,
        feature_gates: &[
            "APIPriorityAndFairness",
            "CSINodeExpandSecret",
            "ConsistentHTTPGetHandlers",
            "DefaultHostNetworkHostPortsInPodTemplates",
            "ServiceNodePortStaticSubrange",
            "SkipReadOnlyValidationGCE",
        ],
        controller_manager_flags: &[
            "horizontal-pod-autoscaler-downscale-delay",
            "horizontal-pod-autoscaler-upscale-delay",
            "volume-host-allow-local-loopback",
            "volume-host-cidr-denylist",
        ],
        kubelet_flags: &[
            "iptables-drop-bit",
            "iptables-masquerade-bit",
            "keep-terminated-pod-volumes",
        ],
        ..NONE
    },
    Removals {
        minor: 32,
        feature_gates: &[
            "AllowServiceLBStatusOnNonLB",
            "CloudDualStackNodeIPs",
            "DRAControlPlaneController",
            "HPAContainerMetrics",
            "KMSv2",
            "KMSv2KDF",
            "LegacyServiceAccountTokenCleanUp",
            "MinDomainsInPodTopologySpread",
            "NewVolumeManagerReconstruction",
            "NodeOutOfServiceVolumeDetach",
            "ServerSideApply",
            "ServerSideFieldValidation",
            "StableLoadBalancerNodeSet",
            "ValidatingAdmissionPolicy",
            "ZeroLimitedNominalConcurrencyShares",
        ],
        resources: &[("resource.k8s.io", "v1alpha3", "podschedulingcontexts")],
        ..NONE
    },
    Removals {
        minor: 33,
        feature_gates: &[
            "AppArmor",
            "AppArmorFields",
            "CPUManager",
            "DisableCloudProviders",
            "DisableKubeletCloudCredentialProviders",
            "JobPodFailurePolicy",
            "KubeProxyDrainingTerminatingNodes",
            "PDBUnhealthyPodEvictionPolicy",
            "PersistentVolumeLastPhaseTransitionTime",
            "VolumeCapacityPriority",
        ],
        api_server_flags: &["cloud-config"],
        ..NONE
    },
    Removals {
        minor: 34,
        feature_gates: &[
            "DevicePluginCDIDevices",
            "LegacySidecarContainers",
            "PodDisruptionConditions",
        ],
        kubelet_flags: &["cloud-config"],
        ..NONE
    },
    Removals {
        minor: 35,
        feature_gates: &[
            "SizeMemoryBackedVolumes",
            "UserNamespacesHostNetworkSupport",
        ],
        kubelet_flags: &["pod-infra-container-image"],
        ..NONE
    },
    Removals {
        minor: 36,
        feature_gates: &[
            "CSIMigrationPortworx",
            "HonorPVReclaimPolicy",
            "InTreePluginPortworxUnregister",
            "WatchFromStorageWithoutResourceVersion",
        ],
        ..NONE
    },
    Removals {
        minor: 37,
        feature_gates: &[
            "AnyVolumeDataSource",
            "DeclarativeValidationTakeover",
            "GangScheduling",
            "PreventStaticPodAPIReferences",
            "WorkloadAwarePreemption",
        ],
        resources: &[
            ("scheduling.k8s.io", "v1alpha2", "podgroups"),
            ("scheduling.k8s.io", "v1alpha2", "workloads"),
        ],
        kubelet_flags: &[
            "application-metrics-count-limit",
            "boot-id-file",
            "container-hints",
            "containerd",
            "containerd-namespace",
            "enable-load-reader",
            "event-storage-age-limit",
            "event-storage-event-limit",
            "global-housekeeping-interval",
            "log-cadvisor-usage",
            "machine-id-file",
            "storage-driver-buffer-duration",
            "storage-driver-db",
            "storage-driver-host",
            "storage-driver-password",
            "storage-driver-secure",
            "storage-driver-table",
            "storage-driver-user",
        ],
        ..NONE
    },
];

#[cfg(test)]
mod tests {
    use super::*;
    use crate::version::TalosVersion;

    #[test]
    fn lists_each_supported_version() {
        let (oldest, _) = TalosVersion::kubernetes_minors_of(TalosVersion::OLDEST_MINOR);
        let (_, newest) = TalosVersion::kubernetes_minors_of(TalosVersion::NEWEST_MINOR);
        assert_eq!(
            REMOVALS.map(|removals| removals.minor).to_vec(),
            (oldest + 1..=newest).collect::<Vec<_>>()
        );
    }
}
