//! Machine types such as `2cpu-4gib`, and what their kubelets offer.

use serde_json::json;

use crate::descriptor::ConfigPatchInput;

/// Returns CPUs and GiB of a machine type.
pub fn parse_machine_type(name: &str) -> Option<(u32, u32)> {
    let (cpus, memory) = name.split_once('-')?;
    let number = |text: &str| {
        text.parse::<u32>()
            .ok()
            .filter(|number| (1..=4096).contains(number) && !text.starts_with(['0', '+']))
    };
    Some((
        number(cpus.strip_suffix("cpu")?)?,
        number(memory.strip_suffix("gib")?)?,
    ))
}

/// Returns the patch for a kubelet in a container, which sees the memory and the disk of the whole
/// host.
pub(super) fn kubelet_patch(input: ConfigPatchInput<'_>, machine_type: &str) -> String {
    // By default, pods are evicted once less than 15% of the disk is free, however large it is.
    let mut config = json!({
        "evictionHard": {
            "imagefs.available": "2Gi",
            "memory.available": "100Mi",
            "nodefs.available": "2Gi",
        },
        "imageGCHighThresholdPercent": 100,
    });
    // Otherwise, the kernel would kill processes before any pod is evicted.
    if let Some(beyond_limit_mib) = memory_beyond_limit(input, machine_type) {
        // Talos drops all its defaults once one is set (`KubeletSystemReserved` in its constants).
        let default_mib = if input.is_control_plane { 512 } else { 384 };
        config["systemReserved"] = json!({
            "cpu": "50m",
            "ephemeral-storage": "256Mi",
            "memory": format!("{}Mi", beyond_limit_mib + default_mib),
            "pid": "100",
        });
    }
    let patch = if input.contract_minor >= 14 {
        json!({ "apiVersion": "v1alpha1", "kind": "KubeletConfig", "config": config })
    } else {
        json!({ "machine": { "kubelet": { "extraConfig": config } } })
    };
    patch.to_string()
}

/// Returns the MiB of the host that a node cannot use.
fn memory_beyond_limit(input: ConfigPatchInput<'_>, machine_type: &str) -> Option<u64> {
    let (_, gib) = parse_machine_type(machine_type)?;
    input.host_memory_mib?.checked_sub(u64::from(gib) << 10)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_machine_types() {
        assert_eq!(parse_machine_type("2cpu-4gib"), Some((2, 4)));
        assert_eq!(parse_machine_type("16cpu-64gib"), Some((16, 64)));
        for wrong in [
            "",
            "2cpu",
            "2cpu-4",
            "0cpu-4gib",
            "2cpu-04gib",
            "-1cpu-4gib",
            "2cpu-4gib-x",
            "t3.medium",
            "+2cpu-4gib",
        ] {
            assert_eq!(parse_machine_type(wrong), None, "{wrong}");
        }
    }

    #[test]
    fn a_node_offers_what_a_machine_with_its_memory_would() {
        let reserved = |host_memory_mib, contract_minor, path| {
            let input = ConfigPatchInput {
                is_control_plane: false,
                contract_minor,
                node_cidr: "",
                pod_cidr: "",
                machine_type: "medium",
                host_memory_mib,
            };
            let patch: serde_json::Value = kubelet_patch(input, "2cpu-4gib").parse().ok()?;
            patch.pointer(path)?["systemReserved"]["memory"]
                .as_str()
                .map(str::to_owned)
        };
        let expected = Some(format!("{}Mi", 24_000 - 4096 + 384));
        assert_eq!(reserved(Some(24_000), 14, "/config"), expected);
        assert_eq!(
            reserved(Some(24_000), 13, "/machine/kubelet/extraConfig"),
            expected
        );
        // The host has shrunk, and the kubelet must still start.
        assert_eq!(reserved(Some(3000), 14, "/config"), None);
    }
}
