//! Settings that Talos' API accepts, but on which a node fails while it boots, before it starts
//! etcd and the kubelet. Source: Talos' task `WriteUserFiles`.

use crate::config::MachineConfig;
use crate::version::TalosVersion;

use super::Violation;
use super::rules::Condition::Is;
use super::rules::Rule::{self, In, OneOf, Required, Valid, When};
use super::rules::{Format, violations};

const FILE: &[Rule] = &[
    Required("op"),
    OneOf("op", &["create", "append", "overwrite"]),
    Required("path"),
    When(Is("op", &["create"]), &[Valid("path", WRITABLE)]),
];

const WRITABLE: Format = Format {
    expected: "below `/var`, because Talos cannot create files elsewhere",
    is_valid: |path| {
        path.trim_start_matches('/').starts_with("var/")
            || path.starts_with("/etc/kubernetes/manifests/")
            || path == "/etc/cri/conf.d/20-customization.part"
    },
};

/// Returns the settings of a config with which a node does not finish booting.
pub fn boot_failures(config: &MachineConfig, version: &TalosVersion) -> Vec<Violation> {
    let Some(main) = config.documents().main() else {
        return Vec::new();
    };
    violations(&[In("machine.files[]", FILE)], main, "", version.minor())
}

#[cfg(test)]
mod tests {
    use test_support::versions::TALOS;

    use super::*;

    #[test]
    fn finds_files_that_talos_cannot_write() {
        let version = TalosVersion::parse(TALOS).unwrap();
        let files = "machine:
  files:
    - {op: create, path: /var/example.conf}
    - {op: create, path: /etc/cri/conf.d/20-customization.part}
    - {op: append, path: /etc/hosts}
    - {op: create, path: /etc/example.conf}
    - {path: /var/example.conf}
    - {op: replace, path: /var/example.conf}
";
        let config = MachineConfig::parse(files, &version).unwrap();
        let failures = boot_failures(&config, &version).into_iter();
        assert_eq!(
            failures.map(|it| it.path).collect::<Vec<_>>(),
            ["[3].path", "[4].op", "[5].op"].map(|it| format!("machine.files{it}"))
        );
    }
}
