//! Naming rules of Kubernetes and DNS.

/// Validates the key of a label, annotation or taint: a name with an optional DNS prefix.
pub fn qualified_name(key: &str) -> Result<(), String> {
    let (prefix, name) = match key.split_once('/') {
        Some((prefix, name)) => (Some(prefix), name),
        None => (None, key),
    };
    if prefix.is_some_and(|prefix| !is_dns_subdomain(prefix)) {
        return Err(format!(
            "`{key}` has an invalid prefix. It must be a lowercase DNS name."
        ));
    }
    if name.is_empty() || !is_label_text(name) {
        return Err(format!(
            "`{key}` is not a valid key. Use 1 to 63 letters, digits, `-`, `_` and `.`, with a \
             letter or digit at both ends."
        ));
    }
    Ok(())
}

/// Validates the value of a label or taint.
pub fn label_value(value: &str) -> Result<(), String> {
    if value.is_empty() || is_label_text(value) {
        return Ok(());
    }
    Err(format!(
        "`{value}` is not a valid value. Use at most 63 letters, digits, `-`, `_` and `.`, with \
         a letter or digit at both ends."
    ))
}

fn is_label_text(text: &str) -> bool {
    let edge = |b: Option<&u8>| b.is_some_and(u8::is_ascii_alphanumeric);
    let bytes = text.as_bytes();
    text.len() <= 63
        && edge(bytes.first())
        && edge(bytes.last())
        && bytes
            .iter()
            .all(|b| b.is_ascii_alphanumeric() || matches!(b, b'-' | b'_' | b'.'))
}

/// Returns whether this is a lowercase DNS name, as the names of Kubernetes objects are.
pub(super) fn is_dns_subdomain(text: &str) -> bool {
    let label = |label: &str| {
        let edge = |b: Option<&u8>| b.is_some_and(|b| b.is_ascii_lowercase() || b.is_ascii_digit());
        let bytes = label.as_bytes();
        edge(bytes.first())
            && edge(bytes.last())
            && bytes
                .iter()
                .all(|b| b.is_ascii_lowercase() || b.is_ascii_digit() || *b == b'-')
    };
    text.len() <= 253 && text.split('.').all(label)
}

/// Labels below `kubernetes.io` that a kubelet can set on its node.
const KUBELET_LABELS: [&str; 11] = [
    "kubernetes.io/hostname",
    "kubernetes.io/arch",
    "kubernetes.io/os",
    "beta.kubernetes.io/instance-type",
    "node.kubernetes.io/instance-type",
    "failure-domain.beta.kubernetes.io/region",
    "failure-domain.beta.kubernetes.io/zone",
    "topology.kubernetes.io/region",
    "topology.kubernetes.io/zone",
    "beta.kubernetes.io/arch",
    "beta.kubernetes.io/os",
];

/// Validates the key of a worker's label in its machine config.
///
/// Talos sets these labels with the permissions of the kubelet, and the NodeRestriction admission
/// plugin allows kubelets only some labels below `kubernetes.io`.
pub fn worker_label(key: &str) -> Result<(), String> {
    qualified_name(key)?;
    let Some((prefix, _)) = key.split_once('/') else {
        return Ok(());
    };
    let within = |domain: &str| prefix == domain || prefix.ends_with(&format!(".{domain}"));
    if !within("kubernetes.io") && !within("k8s.io") {
        return Ok(());
    }
    if KUBELET_LABELS.contains(&key)
        || within("kubelet.kubernetes.io")
        || within("node.kubernetes.io")
    {
        return Ok(());
    }
    Err(format!(
        "a patch cannot set the reserved label `{key}` on workers. Set it in `labels` of the \
         `worker_pool` block."
    ))
}

/// Returns whether this is a domain such as `cluster.local`.
pub(super) fn is_domain(name: &str) -> bool {
    // Like Talos, accept one `.` or `_` at the end.
    let name = name.trim_suffix(['.', '_']);
    let label = |label: &str| {
        (1..=63).contains(&label.len())
            && !label.starts_with('-')
            && label
                .bytes()
                .all(|b| b.is_ascii_alphanumeric() || matches!(b, b'-' | b'_'))
    };
    !name.is_empty() && name.len() <= 255 && name.split('.').all(label)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rejects_reserved_labels_on_workers() {
        for key in [
            "inferadb.com/pool",
            "pool",
            "topology.kubernetes.io/zone",
            "node.kubernetes.io/lifecycle",
            "x.kubelet.kubernetes.io/y",
        ] {
            assert_eq!(worker_label(key), Ok(()), "{key}");
        }
        for key in [
            "node-role.kubernetes.io/worker",
            "node-restriction.kubernetes.io/x",
            "app.k8s.io/x",
            "a/b/c",
            "-x",
        ] {
            assert!(worker_label(key).is_err(), "{key}");
        }
    }
}
