//! Arguments of Kubernetes components that only Talos can set.

use crate::config::{Component, MachineConfig};
use crate::value::{ConfigValue, Map};
use crate::version::TalosVersion;

use super::Violation;

/// The first minor version that the provider supports.
const ALWAYS: u16 = 8;

/// Returns the arguments in a config that only Talos can set. Its API accepts them, but then it
/// does not start the component.
pub fn reserved_arguments(config: &MachineConfig, version: &TalosVersion) -> Vec<Violation> {
    let mut violations = Vec::new();
    for component in Component::ALL {
        let Some((path_prefix, settings)) = component.settings(config.documents()) else {
            continue;
        };
        let arguments = settings.at(&["extraArgs"]).and_then(ConfigValue::as_map);
        for (argument, _) in arguments.into_iter().flat_map(Map::iter) {
            if reserved(component)
                .iter()
                .any(|(name, since)| *name == argument && version.minor() >= *since)
            {
                violations.push(Violation {
                    path: format!("{path_prefix}extraArgs.{argument}"),
                    message: format!(
                        "only Talos can set this argument, and Talos {version} does not start {} \
                         with it",
                        component.name()
                    ),
                });
            }
        }
    }
    violations
}

/// Returns the reserved arguments of a component, each with the first minor version of Talos that
/// reserves it.
///
/// Source: the merge policies `MergeDenied` in Talos' `internal/app/machined/pkg/controllers/k8s`.
fn reserved(component: Component) -> &'static [(&'static str, u16)] {
    match component {
        Component::ApiServer => &[
            ("authorization-config", 9),
            ("client-ca-file", ALWAYS),
            ("encryption-provider-config", ALWAYS),
            ("etcd-cafile", ALWAYS),
            ("etcd-certfile", ALWAYS),
            ("etcd-keyfile", ALWAYS),
            ("etcd-servers", ALWAYS),
            ("kubelet-client-certificate", ALWAYS),
            ("kubelet-client-key", ALWAYS),
            ("proxy-client-cert-file", ALWAYS),
            ("proxy-client-key-file", ALWAYS),
            ("requestheader-client-ca-file", ALWAYS),
            ("service-account-key-file", ALWAYS),
            ("service-account-signing-key-file", ALWAYS),
            ("tls-cert-file", ALWAYS),
            ("tls-min-version", 14),
            ("tls-private-key-file", ALWAYS),
        ],
        Component::ControllerManager => &[
            ("authentication-kubeconfig", ALWAYS),
            ("authorization-kubeconfig", ALWAYS),
            ("cluster-signing-cert-file", ALWAYS),
            ("cluster-signing-key-file", ALWAYS),
            ("root-ca-file", ALWAYS),
            ("service-account-private-key-file", ALWAYS),
        ],
        Component::Scheduler => &[
            ("authentication-kubeconfig", ALWAYS),
            ("authorization-kubeconfig", ALWAYS),
            ("config", ALWAYS),
            ("kubeconfig", ALWAYS),
        ],
        Component::Kubelet => &[
            ("bootstrap-kubeconfig", ALWAYS),
            ("cert-dir", ALWAYS),
            ("config", ALWAYS),
            ("container-runtime", ALWAYS),
            ("container-runtime-endpoint", ALWAYS),
            ("kubeconfig", ALWAYS),
        ],
        Component::Proxy => &[],
    }
}

#[cfg(test)]
mod tests {
    use test_support::versions::TALOS;

    use super::*;

    fn reserved_in(talos: &str, text: &str) -> Vec<String> {
        let version = TalosVersion::parse(talos).unwrap();
        let config = MachineConfig::parse(text, &version).unwrap();
        reserved_arguments(&config, &version)
            .iter()
            .map(ToString::to_string)
            .collect()
    }

    #[test]
    fn talos_1_14_reserves_the_tls_version() {
        let text = "machine: {type: controlplane}\ncluster: {apiServer: {extraArgs: {profiling: \
                    'false', tls-min-version: VersionTLS12}}}\n";
        assert_eq!(reserved_in("v1.13.9", text), [] as [String; 0]);
        assert_eq!(
            reserved_in("v1.14.1", text),
            [
                "`cluster.apiServer.extraArgs.tls-min-version`: only Talos can set this \
                 argument, and Talos v1.14.1 does not start kube-apiserver with it"
            ]
        );
    }

    #[test]
    fn finds_arguments_in_separate_documents() {
        let text = "machine: {type: worker}\n---\napiVersion: v1alpha1\nkind: KubeletConfig\n\
                    image: kubelet:v1.36.8\nextraArgs: {cert-dir: /tmp, v: '2'}\n";
        let violations = reserved_in(TALOS, text);
        assert_eq!(violations.len(), 1, "{violations:?}");
        assert!(
            violations[0].starts_with("`KubeletConfig: extraArgs.cert-dir`: "),
            "{violations:?}"
        );
    }
}
