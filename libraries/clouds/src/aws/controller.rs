//! AWS' cloud controller manager (kubernetes/cloud-provider-aws). It initializes nodes, and creates
//! load balancers for Services.

use super::naming;
use crate::integration::{CloudController, ControllerInput, CredentialProvider, without_comments};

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
    // Not the name of upstream's chart, which a running cluster may have installed. Both use the
    // same lease.
    name: "cloud-controller-manager-aws",
    manifest,
    cluster_id: naming::cluster_name,
    credential_provider: Some(CREDENTIAL_PROVIDER),
    token_secret: None,
    permissions_hint: "If AWS denies its requests, check `aws.permissions_boundary` and \
         `aws.control_plane_instance_profile`.",
};

const CREDENTIAL_PROVIDER: CredentialProvider = CredentialProvider {
    registry: "ECR",
    extension: "siderolabs/ecr-credential-provider",
    // The hosts of private registries, by `ecrPrivateHostPattern` in `cmd/ecr-credential-provider`.
    // A `*` matches within one label.
    config: r#"{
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
    since: 12,
};

fn manifest(
    ControllerInput {
        cluster_id,
        kubernetes_minor,
        ..
    }: ControllerInput<'_>,
) -> Option<String> {
    let (_, version) = VERSIONS
        .iter()
        .find(|(minor, _)| *minor == kubernetes_minor)?;
    Some(
        without_comments(include_str!("controller.yaml"))
            .replace("${VERSION}", version)
            .replace("${CLUSTER_ID}", cluster_id),
    )
}
