//! Validators of single attributes. Terraform runs them in every plan, once the value is known.

use std::collections::BTreeMap;

use clouds::MachineRole;
use talos::validate::{label_value, qualified_name};
use talos::version::{KubernetesVersion, TalosVersion};
use tf_provider::{Set, Value};

use crate::cidr;
use crate::ids::RegionId;
use crate::names::check_dns_label;

type Validation = Result<(), String>;

/// Maximum length of the names of clusters and pools.
const MAX_NAME: usize = 32;

/// Maximum number of nodes in a pool. More are probably a typo.
const MAX_WORKERS: i64 = 1000;

pub(super) fn cluster_name(name: &str) -> Validation {
    check_dns_label(name, MAX_NAME)
}

pub(super) fn pool_name(name: &str) -> Validation {
    if name == MachineRole::ControlPlane.as_str() {
        return Err(format!(
            "`{name}` is reserved for the control-plane nodes. Choose another name."
        ));
    }
    check_dns_label(name, MAX_NAME)
}

pub(super) fn region_id(id: &str) -> Validation {
    id.parse::<RegionId>()
        .map(drop)
        .map_err(|error| error.to_string())
}

pub(super) fn talos_version(version: &str) -> Validation {
    TalosVersion::parse(version)
        .map(drop)
        .map_err(|error| error.to_string())
}

pub(super) fn kubernetes_version(version: &str) -> Validation {
    KubernetesVersion::parse(version)
        .map(drop)
        .map_err(|error| error.to_string())
}

#[allow(
    clippy::trivially_copy_pass_by_ref,
    reason = "the derive passes attributes by reference"
)]
pub(super) fn control_plane_count(count: &i64) -> Validation {
    match count {
        1 | 3 | 5 | 7 => Ok(()),
        even if even % 2 == 0 && *even > 0 => Err(format!(
            "With {even} control-plane nodes, etcd tolerates no more failures than with {}. Use \
             1, 3, 5 or 7.",
            even - 1
        )),
        other => Err(format!(
            "Use 1, 3, 5 or 7 control-plane nodes, not {other}."
        )),
    }
}

#[allow(
    clippy::trivially_copy_pass_by_ref,
    reason = "the derive passes attributes by reference"
)]
pub(super) fn worker_count(count: &i64) -> Validation {
    if (0..=MAX_WORKERS).contains(count) {
        Ok(())
    } else {
        Err(format!("Use 0 to {MAX_WORKERS} nodes, not {count}."))
    }
}

#[allow(
    clippy::trivially_copy_pass_by_ref,
    reason = "the derive passes attributes by reference"
)]
pub(super) fn max_unavailable(count: &i64) -> Validation {
    if (1..=MAX_WORKERS).contains(count) {
        Ok(())
    } else {
        Err(format!("Use 1 to {MAX_WORKERS} nodes, not {count}."))
    }
}

#[allow(
    clippy::trivially_copy_pass_by_ref,
    reason = "the derive passes attributes by reference"
)]
pub(super) fn max_surge(nodes: &i64) -> Validation {
    if (1..=100).contains(nodes) {
        Ok(())
    } else {
        Err(format!("Use 1 to 100 nodes, not {nodes}."))
    }
}

#[allow(
    clippy::trivially_copy_pass_by_ref,
    reason = "the derive passes attributes by reference"
)]
pub(super) fn disk_size(gib: &i64) -> Validation {
    // Talos' images for clouds have 11,193 MiB. `gp2` volumes on AWS have at most 16 TiB.
    if (11..=16_384).contains(gib) {
        Ok(())
    } else {
        Err(format!("Use 11 to 16384 GiB, not {gib}."))
    }
}

pub(super) fn extensions(names: &Set<String>) -> Validation {
    let is_part = |part: &str| {
        !part.is_empty()
            && part
                .bytes()
                .all(|c| c.is_ascii_alphanumeric() || b"-._".contains(&c))
    };
    for name in names.iter().filter_map(Value::known) {
        if !name
            .split_once('/')
            .is_some_and(|(publisher, name)| is_part(publisher) && is_part(name))
        {
            return Err(format!(
                "`{name}` is not the name of an extension. Use a form such as \
                 `siderolabs/iscsi-tools`."
            ));
        }
    }
    Ok(())
}

pub(super) fn schematic_id(id: &str) -> Validation {
    if id.len() == 64 && id.bytes().all(|c| matches!(c, b'0'..=b'9' | b'a'..=b'f')) {
        return Ok(());
    }
    Err(format!(
        "`{id}` is not the ID of a schematic. Use the 64 hexadecimal digits that the Image \
         Factory shows."
    ))
}

/// Stands for the version of Talos in `installer`.
pub(crate) const VERSION_PLACEHOLDER: &str = "{version}";

pub(super) fn installer(image: &str) -> Validation {
    let tag = image
        .rsplit('/')
        .next()
        .and_then(|name| name.split_once(':'));
    let has_version = tag.is_some_and(|(_, tag)| tag.contains(VERSION_PLACEHOLDER));
    if has_version && !image.contains(['@', ' ']) {
        return Ok(());
    }
    Err(format!(
        "`{image}` could not follow `talos_version`. Use a tag with `{VERSION_PLACEHOLDER}` and no \
         digest, as in `registry.example.com/installer:{VERSION_PLACEHOLDER}`."
    ))
}

/// Checks the URL of an OIDC provider by the rules of IAM: `https`, at most 255 characters, no port
/// and no query.
pub(super) fn issuer_url(url: &str) -> Validation {
    let address = url.strip_prefix("https://").unwrap_or_default();
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || "-._~/".contains(c);
    let host = address.split('/').next().unwrap_or_default();
    if url.len() <= 255
        && host.contains('.')
        && address.chars().all(is_allowed)
        && !address.ends_with('/')
    {
        return Ok(());
    }
    Err(format!(
        "`{url}` cannot be the URL of an OIDC issuer. Use an `https` URL without a port, a query \
         and a slash at the end, such as `https://oidc.example.com`."
    ))
}

pub(super) fn cidr_list(cidrs: &[Value<String>]) -> Validation {
    cidrs
        .iter()
        .filter_map(Value::known)
        .try_for_each(|text| cidr::parse(text).map(drop))
}

pub(super) fn pod_cidr(text: &str) -> Validation {
    if cidr::parse(text)?.prefix_len() > 22 {
        return Err(format!(
            "`{text}` is too small, because each node needs a `/24`. Use a `/22` or larger."
        ));
    }
    Ok(())
}

pub(super) fn service_cidr(text: &str) -> Validation {
    // kube-apiserver refuses larger blocks.
    if !(12..=24).contains(&cidr::parse(text)?.prefix_len()) {
        return Err(format!(
            "`{text}` has the wrong size. Use a `/12` to a `/24`."
        ));
    }
    Ok(())
}

pub(super) fn labels(labels: &BTreeMap<String, Value<String>>) -> Validation {
    for (key, value) in labels {
        qualified_name(key)?;
        if let Some(value) = value.known() {
            label_value(value)?;
        }
    }
    Ok(())
}

pub(super) fn annotations(annotations: &BTreeMap<String, Value<String>>) -> Validation {
    annotations.keys().try_for_each(|key| qualified_name(key))
}

pub(super) fn taints(taints: &[Value<String>]) -> Validation {
    for taint in taints.iter().filter_map(Value::known) {
        let invalid =
            || format!("`{taint}` is not a taint. Use `KEY=VALUE:EFFECT` or `KEY:EFFECT`.");
        let (name, effect) = taint.rsplit_once(':').ok_or_else(invalid)?;
        if !["NoSchedule", "PreferNoSchedule", "NoExecute"].contains(&effect) {
            return Err(format!(
                "`{effect}` is not an effect of taints. Use `NoSchedule`, `PreferNoSchedule` or \
                 `NoExecute`."
            ));
        }
        let (key, value) = name.split_once('=').unwrap_or((name, ""));
        qualified_name(key)?;
        label_value(value)?;
    }
    Ok(())
}

#[allow(
    clippy::trivially_copy_pass_by_ref,
    reason = "the derive passes attributes by reference"
)]
pub(super) fn generation(number: &i64) -> Result<(), String> {
    u32::try_from(*number)
        .map(drop)
        .map_err(|_| format!("Use a generation from 0 to {}, not {number}.", u32::MAX))
}

pub(super) fn generations(numbers: &BTreeMap<String, Value<i64>>) -> Result<(), String> {
    numbers
        .values()
        .filter_map(Value::known)
        .try_for_each(generation)
}

pub(super) fn object_names(names: &Set<String>) -> Result<(), String> {
    let is_name = |text: &str| !text.is_empty() && !text.contains(['/', '*', ' ']);
    for text in names.iter().filter_map(Value::as_str) {
        let parts = text.split_once('/');
        if !parts
            .is_some_and(|(namespace, name)| is_name(namespace) && (name == "*" || is_name(name)))
        {
            return Err(format!(
                "`{text}` names no object. Use `NAMESPACE/NAME` or `NAMESPACE/*`."
            ));
        }
    }
    Ok(())
}

pub(super) fn hostname(name: &str) -> Result<(), String> {
    let is_label = |label| crate::names::check_dns_label(label, 63).is_ok();
    let is_address = name.parse::<std::net::IpAddr>().is_ok();
    if name.len() <= 253 && name.contains('.') && name.split('.').all(is_label) && !is_address {
        return Ok(());
    }
    Err(format!(
        "`{name}` is not a DNS name. Use one such as `k8s.example.com`, in lower case and without \
         `https://`, a port or a final dot."
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn refuses_even_numbers_of_control_plane_nodes() {
        assert_eq!(
            control_plane_count(&4).unwrap_err(),
            "With 4 control-plane nodes, etcd tolerates no more failures than with 3. Use 1, 3, \
             5 or 7."
        );
        for wrong in [-1, 0, 2, 9] {
            assert!(control_plane_count(&wrong).is_err(), "{wrong}");
        }
        for right in [1, 3, 5, 7] {
            assert_eq!(control_plane_count(&right), Ok(()));
        }
    }

    #[test]
    fn refuses_invalid_extensions_and_schematics() {
        let one = |name: &str| extensions(&[Value::from(name)].into_iter().collect());
        assert_eq!(one("siderolabs/iscsi-tools"), Ok(()));
        for wrong in [
            "iscsi-tools",
            "siderolabs/",
            "ghcr.io/siderolabs/iscsi-tools",
            "siderolabs/iscsi-tools:v1",
        ] {
            assert!(one(wrong).is_err(), "{wrong}");
        }
        assert_eq!(schematic_id(&"0a".repeat(32)), Ok(()));
        assert!(schematic_id(&"0A".repeat(32)).is_err());
    }

    #[test]
    fn refuses_issuers_that_iam_does_not_accept() {
        for valid in [
            "https://oidc.example.com",
            "https://example.com/clusters/prod",
        ] {
            assert_eq!(issuer_url(valid), Ok(()));
        }
        for wrong in [
            "http://oidc.example.com",
            "https://example.com:8443",
            "https://example.com/",
            "https://example.com?a",
            "https://",
        ] {
            assert!(issuer_url(wrong).is_err(), "{wrong}");
        }
    }

    #[test]
    fn accepts_labels_that_a_kubelet_cannot_set() {
        let one = |key: &str| labels(&[(key.to_owned(), Value::from("x".to_owned()))].into());
        assert_eq!(
            (
                one("inferadb.com/pool"),
                one("node-role.kubernetes.io/worker")
            ),
            (Ok(()), Ok(()))
        );
        assert!(one("a/b/c").is_err());
    }

    #[test]
    fn refuses_invalid_taints() {
        let one = |taint: &str| taints(&[Value::from(taint.to_owned())]);
        for right in [
            "dedicated=database:NoSchedule",
            "inferadb.com/spot:PreferNoSchedule",
            "a=:NoExecute",
        ] {
            assert_eq!(one(right), Ok(()), "{right}");
        }
        for wrong in [
            "dedicated",
            "dedicated=database:Never",
            "=x:NoSchedule",
            "-a:NoSchedule",
            "a=b c:NoSchedule",
        ] {
            assert!(one(wrong).is_err(), "{wrong}");
        }
    }

    #[test]
    fn refuses_invalid_names() {
        for wrong in ["", "Prod", "prod_nyc1", "-prod", "prod-", &"p".repeat(33)] {
            assert!(cluster_name(wrong).is_err(), "{wrong}");
        }
        assert_eq!(cluster_name("prod-nyc1"), Ok(()));
        assert!(pool_name("control-plane").is_err());
    }
}
