//! The taints that delete running pods.

use std::collections::BTreeSet;

use super::MachineConfig;
use crate::value::{ConfigValue, Map};

impl MachineConfig {
    /// Returns whether `next` has a `NoExecute` taint that this config does not have. Another value
    /// counts too, because tolerations can name it.
    pub fn evicts_pods_with(&self, next: &Self) -> bool {
        !next.evicting_taints().is_subset(&self.evicting_taints())
    }

    /// Returns the `NoExecute` taints of the kubelet, and those that Talos sets itself.
    fn evicting_taints(&self) -> BTreeSet<String> {
        let separate = || self.documents.get("KubeNodeConfig")?.at(&["taints"]);
        let of_talos = self.documents.machine(&["nodeTaints"]).or_else(separate);
        let of_talos = of_talos
            .and_then(ConfigValue::as_map)
            .into_iter()
            .flat_map(Map::iter);
        of_talos
            .filter_map(|(key, value)| Some(format!("{key}={}", value.as_text()?)))
            .chain(self.detect_inputs().taints)
            .filter(|taint| taint.rsplit([':', '=']).next() == Some("NoExecute"))
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use test_support::versions::TALOS;

    use super::*;
    use crate::version::TalosVersion;

    #[test]
    fn only_a_new_no_execute_taint_evicts_pods() {
        let version = TalosVersion::parse(TALOS).unwrap();
        for template in [
            "machine: {kubelet: {extraArgs: {register-with-taints: 'a=TAINT'}}}",
            "machine: {nodeTaints: {a: 'TAINT'}}",
            "{apiVersion: v1alpha1, kind: KubeNodeConfig, taints: {a: 'TAINT'}}",
        ] {
            let config = |taint| MachineConfig::parse(&template.replace("TAINT", taint), &version);
            for (old, new, evicts) in [
                ("b:NoSchedule", "b:NoExecute", true),
                ("b:NoExecute", "c:NoExecute", true),
                ("b:NoExecute", "b:NoExecute", false),
                ("b:NoExecute", "c:NoSchedule", false),
            ] {
                let result = config(old).unwrap().evicts_pods_with(&config(new).unwrap());
                assert_eq!(result, evicts, "{template}: {old} to {new}");
            }
        }
    }
}
