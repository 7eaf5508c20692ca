//! Flags, feature gates and admission plugins that Talos accepts, but the Kubernetes version of the
//! config no longer has.

use crate::config::{Component, MachineConfig};
use crate::kubernetes::REMOVALS;
use crate::value::{ConfigValue, Map};

use super::Violation;

/// Returns the flags, feature gates and admission plugins with which a component exits as soon as
/// it starts, because its version has removed them.
pub fn removed_by_kubernetes(config: &MachineConfig) -> Vec<Violation> {
    let mut violations = Vec::new();
    for component in Component::ALL {
        let Some((path_prefix, settings)) = component.settings(config.documents()) else {
            continue;
        };
        let Some(version) = config.component_version(component) else {
            continue;
        };
        let arguments = settings.at(&["extraArgs"]);
        let gates = values(arguments, "feature-gates")
            .into_iter()
            .map(|gate| (gate, "extraArgs.feature-gates"));
        // The kubelet's own config: `extraConfig` in the main document, `config` in the document
        // `KubeletConfig`.
        let kubelet_gates = [
            ("extraConfig", "extraConfig.featureGates"),
            ("config", "config.featureGates"),
        ];
        let kubelet_gates = kubelet_gates.into_iter().flat_map(|(key, field)| {
            let gates = settings
                .at(&[key, "featureGates"])
                .and_then(ConfigValue::as_map);
            gates
                .into_iter()
                .flat_map(Map::iter)
                .map(move |(gate, _)| (gate, field))
        });
        let gates: Vec<(&str, &str)> = gates.chain(kubelet_gates).collect();
        let plugins = ["enable-admission-plugins", "disable-admission-plugins"]
            .map(|name| (name, values(arguments, name)));
        let mut add = |field: &str, what: &str, name: &str, minor: u16| {
            violations.push(Violation {
                path: format!("{path_prefix}{field}"),
                message: format!(
                    "Kubernetes 1.{minor} has removed the {what} `{name}`, and {} {version} does \
                     not start with it",
                    component.name()
                ),
            });
        };
        for removals in REMOVALS
            .iter()
            .filter(|removals| removals.minor <= version.minor())
        {
            for flag in removals
                .flags(component)
                .iter()
                .filter(|flag| arguments.is_some_and(|all| all.at(&[**flag]).is_some()))
            {
                add("extraArgs", "flag", flag, removals.minor);
            }
            for (gate, field) in gates
                .iter()
                .filter(|(gate, _)| removals.feature_gates.contains(gate))
            {
                add(field, "feature gate", gate, removals.minor);
            }
            for (flag, plugins) in &plugins {
                for plugin in plugins
                    .iter()
                    .filter(|plugin| removals.admission_plugins.contains(plugin))
                {
                    add(
                        &format!("extraArgs.{flag}"),
                        "admission plugin",
                        plugin,
                        removals.minor,
                    );
                }
            }
        }
    }
    violations
}

/// Returns the names in an argument such as `A=true,B=false` or `A,B`. Since Talos v1.12, an
/// argument can also be a list.
pub(super) fn values<'a>(arguments: Option<&'a ConfigValue>, name: &str) -> Vec<&'a str> {
    let Some(argument) = arguments.and_then(|arguments| arguments.at(&[name])) else {
        return Vec::new();
    };
    let texts = argument.as_text().into_iter().chain(
        argument
            .as_list()
            .unwrap_or_default()
            .iter()
            .filter_map(ConfigValue::as_text),
    );
    let names = texts
        .flat_map(|text| text.split(','))
        .map(|item| item.split('=').next().unwrap_or_default().trim());
    names.filter(|name| !name.is_empty()).collect()
}

#[cfg(test)]
mod tests {
    use test_support::versions::TALOS;

    use super::*;
    use crate::version::TalosVersion;

    fn removed(version: &str, patch: &str) -> Vec<String> {
        let text = format!(
            "machine: {{type: controlplane, kubelet: {{image: 'kubelet:v{version}', {}}}}}\n\
             cluster: {{apiServer: {{image: 'kube-apiserver:v{version}', {}}}}}\n",
            patch.strip_prefix("kubelet ").unwrap_or_default(),
            patch.strip_prefix("apiServer ").unwrap_or_default(),
        );
        let config = MachineConfig::parse(&text, &TalosVersion::parse("v1.13.9").unwrap()).unwrap();
        removed_by_kubernetes(&config)
            .iter()
            .map(ToString::to_string)
            .collect()
    }

    #[test]
    fn reports_what_the_version_no_longer_has() {
        let gate =
            "apiServer extraArgs: {feature-gates: 'AllAlpha=false,HonorPVReclaimPolicy=true'}";
        assert_eq!(removed("1.35.4", gate), [] as [String; 0]);
        assert_eq!(
            removed("1.36.1", gate),
            [
                "`cluster.apiServer.extraArgs.feature-gates`: Kubernetes 1.36 has removed the \
                 feature gate `HonorPVReclaimPolicy`, and kube-apiserver 1.36.1 does not start \
                 with it"
            ]
        );
        for (version, patch) in [
            (
                "1.35.0",
                "kubelet extraArgs: {pod-infra-container-image: x}",
            ),
            (
                "1.37.0",
                "kubelet extraConfig: {featureGates: {SizeMemoryBackedVolumes: true}}",
            ),
            ("1.33.0", "apiServer extraArgs: {cloud-config: x}"),
            (
                "1.31.0",
                "apiServer extraArgs: {enable-admission-plugins: \
                 'NodeRestriction,SecurityContextDeny'}",
            ),
        ] {
            assert_eq!(removed(version, patch).len(), 1, "{patch}");
        }
        assert_eq!(
            removed("1.32.9", "apiServer extraArgs: {cloud-config: x}"),
            [] as [String; 0]
        );
    }

    #[test]
    fn reports_feature_gates_in_the_document_of_the_kubelet() {
        let text = "machine: {type: worker}\n---\napiVersion: v1alpha1\nkind: KubeletConfig\n\
                    image: kubelet:v1.37.0\n\
                    config: {featureGates: {SizeMemoryBackedVolumes: true}}\n";
        let config = MachineConfig::parse(text, &TalosVersion::parse(TALOS).unwrap()).unwrap();
        let paths: Vec<String> = removed_by_kubernetes(&config)
            .into_iter()
            .map(|violation| violation.path)
            .collect();
        assert_eq!(paths, ["KubeletConfig: config.featureGates"]);
    }
}
