//! Validation of machine configs without Talos' own library: the most common errors of `Validate`.

use serde_json::Value;

use super::{Authority, MachineConfig};

impl MachineConfig {
    /// Returns Talos' messages for the errors in the config.
    pub(super) fn validate(&self) -> Vec<String> {
        let mut errors = Vec::new();
        let Some(Value::Object(machine)) = self.at(&["machine"]) else {
            return vec!["machine instructions are required".to_owned()];
        };
        if !matches!(self.at(&["cluster"]), Some(Value::Object(_))) {
            return vec!["cluster instructions are required".to_owned()];
        }
        match self.endpoint().as_deref() {
            None => errors.push("cluster controlplane endpoint is required".to_owned()),
            Some(url) if super::settings::host_of(url).is_empty() => {
                errors.push("invalid controlplane endpoint: hostname must not be blank".to_owned());
            }
            Some(_) => {}
        }
        let machine_type = machine
            .get("type")
            .and_then(Value::as_str)
            .unwrap_or_default();
        if ["controlplane", "init"].contains(&machine_type) {
            self.validate_control_plane(&mut errors);
        } else {
            self.validate_worker(machine_type, &mut errors);
        }
        self.validate_api_server(&mut errors);
        errors
    }

    /// Returns one of Talos' warnings, from `pkg/machinery/config/types/k8s/proxy.go` of v1.14.
    pub(crate) fn warnings(&self) -> Vec<String> {
        let mode = self
            .document("KubeProxyConfig")
            .and_then(|proxy| proxy.get("mode")?.as_str());
        let outdated = mode.filter(|mode| ["iptables", "ipvs"].contains(mode));
        Vec::from_iter(outdated.map(|mode| {
            format!("proxy mode {mode:?} is not recommended, please switch to nftables if possible")
        }))
    }

    /// `validateArgs` in `pkg/machinery/config/types/k8s/apiserver.go` of Talos v1.14.
    fn validate_api_server(&self, errors: &mut Vec<String>) {
        const DENIED: [(&str, &str); 4] = [
            ("anonymous-auth", "KubeAuthenticationConfig"),
            ("authentication-config", "KubeAuthenticationConfig"),
            ("authorization-", "KubeAuthorizerConfig"),
            ("oidc-", "KubeAuthenticationConfig"),
        ];
        let document = self.document("KubeAPIServerConfig");
        let arguments = document.and_then(|document| document.get("extraArgs")?.as_object());
        for name in arguments.into_iter().flat_map(|arguments| arguments.keys()) {
            if let Some((_, replacement)) =
                DENIED.iter().find(|(prefix, _)| name.starts_with(prefix))
            {
                errors.push(format!(
                    "kube-apiserver extra argument {name:?} is not allowed: use {replacement}"
                ));
            }
        }
    }

    fn validate_control_plane(&self, errors: &mut Vec<String>) {
        match self.talos_authority() {
            None => errors.extend([
                "issuing CA or some accepted CAs are required (.machine.ca, machine.acceptedCAs)"
                    .to_owned(),
                "issuing CA is required (.machine.ca)".to_owned(),
            ]),
            Some(authority) if authority.key.is_none() => {
                errors.push(
                    "issuing Talos API CA key is required for controlplane nodes (.machine.ca)"
                        .to_owned(),
                );
            }
            Some(_) => {}
        }
    }

    fn validate_worker(&self, machine_type: &str, errors: &mut Vec<String>) {
        let has_key = |authority: Option<Authority>| {
            authority.is_some_and(|authority| authority.key.is_some())
        };
        if self.at(&["cluster", "etcd"]).is_some() {
            errors.push("etcd config is only allowed on control plane machines".to_owned());
        }
        if has_key(self.authority_at(&["cluster", "ca"])) {
            errors.push(
                "cluster CA key is not allowed on non-controlplane nodes (.cluster.ca)".to_owned(),
            );
        }
        if machine_type != "worker" {
            errors.push(format!("unknown machine type {machine_type:?}"));
            return;
        }
        if has_key(self.talos_authority()) {
            errors.push(
                "issuing Talos API CA key is not allowed on non-controlplane nodes (.machine.ca)"
                    .to_owned(),
            );
        }
        if has_key(self.kubernetes_authority()) {
            errors.push(
                "issuing Kubernetes API CA key is not allowed on non-controlplane nodes \
                 (.cluster.ca)"
                    .to_owned(),
            );
        }
        if self.token().is_empty() {
            errors.push("trustd token is required (.machine.token)".to_owned());
        }
    }
}
