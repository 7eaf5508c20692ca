//! The Kubernetes components that a config describes: their images, versions and settings.

use crate::value::{ConfigValue, Map};
use crate::version::KubernetesVersion;

use super::MachineConfig;
use super::documents::Documents;

/// A Kubernetes component, in the order of an upgrade: none may be newer than the API server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Component {
    /// kube-apiserver.
    ApiServer,
    /// kube-controller-manager.
    ControllerManager,
    /// kube-scheduler.
    Scheduler,
    /// kube-proxy. Only control-plane nodes have its settings, although it runs on all nodes.
    Proxy,
    /// The kubelet.
    Kubelet,
}

impl Component {
    /// All components.
    pub const ALL: [Self; 5] = [
        Self::ApiServer,
        Self::ControllerManager,
        Self::Scheduler,
        Self::Proxy,
        Self::Kubelet,
    ];

    /// The name of the program.
    pub fn name(self) -> &'static str {
        match self {
            Self::ApiServer => "kube-apiserver",
            Self::ControllerManager => "kube-controller-manager",
            Self::Scheduler => "kube-scheduler",
            Self::Proxy => "kube-proxy",
            Self::Kubelet => "kubelet",
        }
    }

    /// The section and the field in the main document.
    fn place(self) -> [&'static str; 2] {
        match self {
            Self::ApiServer => ["cluster", "apiServer"],
            Self::ControllerManager => ["cluster", "controllerManager"],
            Self::Scheduler => ["cluster", "scheduler"],
            Self::Proxy => ["cluster", "proxy"],
            Self::Kubelet => ["machine", "kubelet"],
        }
    }

    /// The document that has the settings since contract v1.14.
    fn kind(self) -> &'static str {
        match self {
            Self::ApiServer => "KubeAPIServerConfig",
            Self::ControllerManager => "KubeControllerManagerConfig",
            Self::Scheduler => "KubeSchedulerConfig",
            Self::Proxy => "KubeProxyConfig",
            Self::Kubelet => "KubeletConfig",
        }
    }

    /// Returns the settings in a config, and the prefix of their paths in messages:
    /// `cluster.apiServer.` or `KubeAPIServerConfig: `.
    pub(crate) fn settings(self, documents: &Documents) -> Option<(String, &ConfigValue)> {
        self.forms(documents).next()
    }

    /// Like [`Self::settings`], but returns both forms if an invalid config has both.
    pub(super) fn forms(
        self,
        documents: &Documents,
    ) -> impl Iterator<Item = (String, &ConfigValue)> {
        let place = self.place();
        let in_main_document = documents
            .main()
            .and_then(|document| document.at(&place))
            .map(|settings| (format!("{}.", place.join(".")), settings));
        let separate = documents
            .get(self.kind())
            .map(|document| (format!("{}: ", self.kind()), document));
        in_main_document.into_iter().chain(separate)
    }
}

impl MachineConfig {
    /// Returns the image of a component. Workers have only the kubelet's.
    pub fn component_image(&self, component: Component) -> Option<&str> {
        component.settings(self.documents())?.1.text_at(&["image"])
    }

    /// Returns the version in the tag of a component's image.
    pub fn component_version(&self, component: Component) -> Option<KubernetesVersion> {
        image_version(self.component_image(component)?)
    }

    /// Returns whether the settings of a component have this additional argument.
    pub fn has_argument(&self, component: Component, name: &str) -> bool {
        component
            .settings(self.documents())
            .is_some_and(|(_, settings)| settings.at(&["extraArgs", name]).is_some())
    }

    /// Returns whether Talos installs kube-proxy. Some CNIs replace it.
    pub fn installs_kube_proxy(&self) -> bool {
        Component::Proxy
            .settings(self.documents())
            .is_some_and(|(_, settings)| {
                let flag = |key: &str| settings.at(&[key]).and_then(ConfigValue::as_bool);
                flag("disabled") != Some(true) && flag("enabled") != Some(false)
            })
    }

    /// Returns whether Talos installs CoreDNS.
    pub fn installs_core_dns(&self) -> bool {
        let documents = self.documents();
        let separate = documents.get("KubeCoreDNSConfig");
        let is_enabled = separate.and_then(|document| document.at(&["enabled"]));
        let is_disabled = documents.cluster(&["coreDNS", "disabled"]);
        is_enabled.and_then(ConfigValue::as_bool) != Some(false)
            && is_disabled.and_then(ConfigValue::as_bool) != Some(true)
    }

    /// Returns this config with the settings of a component from another config.
    #[must_use]
    pub fn with_component(&self, component: Component, other: &Self) -> Self {
        let mut documents = self.documents().clone();
        let [section, key] = component.place();
        let settings = other
            .documents()
            .main()
            .and_then(|document| document.at(&[section, key]));
        let main = documents
            .all_mut()
            .iter_mut()
            .find(|document| document.at(&["kind"]).is_none());
        if let Some(section) =
            main.and_then(|document| document.as_map_mut()?.get_mut(section)?.as_map_mut())
        {
            set(section, key, settings);
        }
        let separate = other.documents().get(component.kind()).cloned();
        let position = documents
            .iter()
            .position(|document| document.text_at(&["kind"]) == Some(component.kind()));
        match (
            position.and_then(|position| documents.all_mut().get_mut(position)),
            separate,
        ) {
            (Some(document), Some(separate)) => *document = separate,
            (None, Some(separate)) => documents.all_mut().push(separate),
            (Some(_), None) => documents
                .all_mut()
                .retain(|document| document.text_at(&["kind"]) != Some(component.kind())),
            (None, None) => {}
        }
        Self::new(documents)
    }
}

fn set(map: &mut Map, key: &str, value: Option<&ConfigValue>) {
    match value {
        Some(value) => map.insert(key, value.clone()),
        None => drop(map.remove(key)),
    }
}

/// Returns the version in the tag of `REGISTRY/NAME:v1.35.4` or `REGISTRY/NAME:v1.35.4@DIGEST`.
pub(super) fn image_version(image: &str) -> Option<KubernetesVersion> {
    let name = image.split('@').next().unwrap_or_default();
    let (_, tag) = name.rsplit_once(':')?;
    KubernetesVersion::parse(tag.trim_start_matches('v')).ok()
}

#[cfg(test)]
mod tests {
    use test_support::versions::TALOS;

    use super::*;
    use crate::version::TalosVersion;

    fn parse(text: &str) -> MachineConfig {
        MachineConfig::parse(text, &TalosVersion::parse(TALOS).unwrap()).unwrap()
    }

    #[test]
    fn takes_only_the_settings_of_one_component() {
        let old = parse(
            "machine: {type: controlplane, kubelet: {image: 'kubelet:v1.34.1'}}\ncluster: \
             {apiServer: {image: 'api:v1.34.1', extraArgs: {v: '2'}}, scheduler: {image: \
             's:v1.34.1'}}\n",
        );
        let new = parse(
            "machine: {type: controlplane, kubelet: {image: 'kubelet:v1.35.4'}}\n\
             cluster: {apiServer: {image: 'api:v1.35.4'}, scheduler: {image: 's:v1.35.4'}}\n",
        );
        let mixed = old.with_component(Component::ApiServer, &new);
        let version = |component| mixed.component_version(component).unwrap().to_string();
        assert_eq!(version(Component::ApiServer), "1.35.4");
        assert_eq!(version(Component::Scheduler), "1.34.1");
        assert_eq!(version(Component::Kubelet), "1.34.1");
        assert!(
            !mixed.to_yaml().contains("extraArgs"),
            "arguments change together with the version"
        );
        let all = Component::ALL.into_iter().fold(old, |config, component| {
            config.with_component(component, &new)
        });
        assert!(all.documents().is_equivalent(new.documents()));
    }

    #[test]
    fn replaces_separate_documents() {
        let document = |version: &str| {
            format!(
                "machine: {{type: worker}}\n---\napiVersion: v1alpha1\nkind: KubeletConfig\n\
                 image: kubelet:{version}\n"
            )
        };
        let old = parse(&document("v1.34.1"));
        let new = parse(&document("v1.35.4"));
        assert!(
            old.with_component(Component::Kubelet, &new)
                .documents()
                .is_equivalent(new.documents())
        );
        assert!(
            old.with_component(Component::ApiServer, &new)
                .documents()
                .is_equivalent(old.documents())
        );
    }

    #[test]
    fn recognizes_a_replaced_kube_proxy() {
        let installs = |proxy: &str| {
            parse(&format!(
                "machine: {{type: controlplane}}\ncluster: {{{proxy}}}\n"
            ))
            .installs_kube_proxy()
        };
        assert!(installs("proxy: {image: 'p:v1.35.4'}"));
        assert!(!installs("proxy: {image: 'p:v1.35.4', disabled: true}"));
        assert!(!installs("clusterName: x"));
    }
}
