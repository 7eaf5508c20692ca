//! Differences between versions of Talos that clients can see.

use test_support::versions::{PREVIOUS_TALOS, TALOS};

/// Returns the minor version: 13 for `v1.13.9`. Invalid versions count as the newest.
pub(crate) fn minor(version: &str) -> u32 {
    let mut parts = version.trim_start_matches('v').split('.');
    match (parts.next(), parts.next().map(str::parse)) {
        (Some("1"), Some(Ok(minor))) => minor,
        _ => u32::MAX,
    }
}

/// Whether Talos supports a version of Kubernetes: v1.8 supports 1.26 to 1.31, and each later one
/// starts and ends a minor version later (`pkg/machinery/compatibility` of Talos). Invalid versions
/// count as supported.
pub(crate) fn supports_kubernetes(talos: &str, kubernetes: &str) -> bool {
    let talos = minor(talos);
    let kubernetes = minor(kubernetes);
    talos == u32::MAX || kubernetes == u32::MAX || (talos + 18..=talos + 23).contains(&kubernetes)
}

/// Whether the API requires TLS 1.3 (since v1.14).
pub(crate) fn requires_tls13(version: &str) -> bool {
    minor(version) >= 14
}

/// Whether every config change applies without a reboot (since v1.14, which removed the mode
/// REBOOT).
pub(crate) fn applies_without_reboot(version: &str) -> bool {
    minor(version) >= 14
}

/// Whether Talos publishes the merged settings of a component as a second resource,
/// `final-COMPONENT`, whose version its pod has (since v1.14).
pub(crate) fn merges_component_settings(version: &str) -> bool {
    minor(version) >= 14
}

/// Whether `os:reader` allows reading etcd's status and alarms (since v1.9).
pub(crate) fn readers_read_etcd(version: &str) -> bool {
    minor(version) >= 9
}

/// Returns the version of etcd that Talos includes.
pub(crate) fn etcd(version: &str) -> &'static str {
    match minor(version) {
        0..=8 => "3.5.16",
        9..=10 => "3.5.21",
        11..=13 => "3.6.4",
        _ => "3.7.1",
    }
}

/// Returns the version of etcd's files. Talos reports none before v1.11.
pub(crate) fn etcd_storage(version: &str) -> &'static str {
    match minor(version) {
        0..=10 => "",
        11..=13 => "3.6.0",
        _ => "3.7.0",
    }
}

/// Whether the API has the services that pull images and install Talos without a reboot (since
/// v1.13).
pub(crate) fn has_lifecycle_service(version: &str) -> bool {
    minor(version) >= 13
}

/// Whether a release exists. Patch releases that are newer than those known here do not, except
/// those of versions.yaml.
pub(crate) fn is_released(version: &str) -> bool {
    const NEWEST_PATCHES: [(u32, u32); 7] =
        [(8, 4), (9, 6), (10, 9), (11, 6), (12, 11), (13, 9), (14, 6)];
    if [TALOS, PREVIOUS_TALOS].contains(&version) {
        return true;
    }
    let Some(rest) = version.strip_prefix("v1.") else {
        return false;
    };
    let Some((minor, patch)) = rest.split_once('.') else {
        return false;
    };
    let (Ok(minor), Ok(patch)) = (minor.parse::<u32>(), patch.parse::<u32>()) else {
        return false;
    };
    NEWEST_PATCHES
        .iter()
        .any(|(known, newest)| minor == *known && patch <= *newest)
}

/// Returns the error of an installer that does not support the version that the node runs
/// (`UpgradeableFrom` in `pkg/machinery/compatibility/talos_version.go`).
pub(crate) fn check_upgrade(host: &str, installer: &str) -> Result<(), String> {
    let host_minor = minor(host);
    let minor = minor(installer);
    // v1.8 supports v1.5, v1.9 and v1.10 support v1.8, and each later version the previous two.
    let oldest = match minor {
        0..=8 => 5,
        9..=10 => 8,
        _ => minor - 2,
    };
    let host = host.trim_start_matches('v');
    let installer = installer.trim_start_matches('v');
    if host_minor < oldest {
        return Err(format!(
            "pre-flight checks failed: host version {host} is too old to upgrade to Talos \
             {installer}"
        ));
    }
    if host_minor >= minor + 2 {
        return Err(format!(
            "pre-flight checks failed: host version {host} is too new to downgrade to Talos \
             {installer}"
        ));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn installers_support_the_previous_two_minor_versions() {
        for (host, installer, supported) in [
            ("v1.12.0", "v1.14.1", true),
            ("v1.11.6", "v1.14.1", false),
            ("v1.13.9", "v1.13.9", true),
            ("v1.14.1", "v1.13.9", true),
            ("v1.14.1", "v1.12.0", false),
        ] {
            assert_eq!(
                check_upgrade(host, installer).is_ok(),
                supported,
                "{host} to {installer}"
            );
        }
    }
}
