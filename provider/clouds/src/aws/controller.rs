//! AWS' cloud controller manager (kubernetes/cloud-provider-aws). It initializes nodes, and creates load balancers for Services.

use super::naming;
use crate::CloudController;

/// Its release for each minor version of Kubernetes. A test compares them with `versions.yaml`.
const VERSIONS: &[(u16, &str)] = &[
    (26, "v1.26.14"),
    (27, "v1.27.10"),
    (28, "v1.28.11"),
    (29, "v1.29.10"),
    (30, "v1.30.10"),
    (31, "v1.31.9"),
    (32, "v1.32.8"),
    (33, "v1.33.4"),
    (34, "v1.34.3"),
    (35, "v1.35.2"),
    (36, "v1.36.1"),
    (37, "v1.37.0"),
];

pub(super) const CLOUD_CONTROLLER: CloudController = CloudController {
    // Not the name of upstream's chart, which a running cluster may have installed. Both use the same lease.
    name: "cloud-controller-manager-aws",
    manifest,
    cluster_id: naming::cluster_name,
    provider_id: |zone, instance_id| format!("aws:///{zone}/{instance_id}"),
    // The hosts of private registries, by `ecrPrivateHostPattern` in `cmd/ecr-credential-provider`. A `*` matches within one
    // label.
    credential_provider: r#"{
        "apiVersion": "kubelet.config.k8s.io/v1",
        "kind": "CredentialProviderConfig",
        "providers": [{
            "name": "ecr-credential-provider",
            "apiVersion": "credentialprovider.kubelet.k8s.io/v1",
            "defaultCacheDuration": "12h",
            "matchImages": [
                "*.dkr.ecr.*.amazonaws.com",
                "*.dkr.ecr.*.amazonaws.com.cn",
                "*.dkr.ecr.*.amazonaws.eu",
                "*.dkr.ecr-fips.*.amazonaws.com",
                "*.dkr-ecr.*.on.aws"
            ]
        }]
    }"#,
    credential_provider_since: 12,
};

fn manifest(cluster_id: &str, kubernetes_minor: u16) -> Option<String> {
    let (_, version) = VERSIONS.iter().find(|(minor, _)| *minor == kubernetes_minor)?;
    // Without comments, because user data is scarce.
    let lines = include_str!("controller.yaml").split_inclusive('\n').filter(|line| !line.trim_start().starts_with('#'));
    Some(lines.collect::<String>().replace("${VERSION}", version).replace("${CLUSTER_ID}", cluster_id))
}
