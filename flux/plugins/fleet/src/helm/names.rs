//! Validates names and versions before they become arguments of helm or parts of a path.

use crate::error::{Error, Result};

pub(super) const MAX_RELEASE_NAME: usize = 53;
const MAX_NAMESPACE: usize = 63;

/// Rejects release names and namespaces that Helm or Kubernetes would reject. The error only
/// contains the name if `is_public`: otherwise it may come from a Secret.
pub(super) fn check(name: &str, namespace: &str, is_public: bool) -> Result<()> {
    let quote = |text: &str| {
        if is_public {
            format!(" `{text}`")
        } else {
            String::new()
        }
    };
    if name.len() > MAX_RELEASE_NAME || !name.split('.').all(is_label) {
        return Err(Error::Chart(format!(
            "invalid release name{}. Use at most {MAX_RELEASE_NAME} lower-case letters, digits, \
             `-` and `.`, with a letter or digit at both ends. Correct `spec.releaseName` or \
             `metadata.name`.",
            quote(name)
        )));
    }
    if namespace.len() > MAX_NAMESPACE || !is_label(namespace) {
        return Err(Error::Chart(format!(
            "invalid namespace{}. Use at most {MAX_NAMESPACE} lower-case letters, digits and \
             `-`, with a letter or digit at both ends. Correct `spec.targetNamespace` or \
             `metadata.namespace`.",
            quote(namespace)
        )));
    }
    Ok(())
}

fn is_label(text: &str) -> bool {
    let is_valid = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-';
    !text.is_empty() && text.bytes().all(is_valid) && !text.starts_with('-') && !text.ends_with('-')
}

/// Returns whether a text is a version of Kubernetes or of a program, such as `1.36`, `v1.36.0` or
/// `v4.2.4-rc.1+g123`.
pub(crate) fn is_version(text: &str) -> bool {
    let text = text.trim_prefix('v');
    let end = text.find(['-', '+']).unwrap_or(text.len());
    let numbers: Vec<&str> = text[..end].split('.').collect();
    let is_number = |text: &&str| {
        !text.is_empty() && text.len() < 10 && text.bytes().all(|byte| byte.is_ascii_digit())
    };
    let is_suffix = |byte: u8| byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'+' | b'.');
    matches!(numbers.len(), 2 | 3)
        && numbers.iter().all(is_number)
        && text[end..].bytes().all(is_suffix)
}

/// Returns whether a text is `GROUP/VERSION` or `GROUP/VERSION/KIND`. The core group has no
/// `GROUP/`.
pub(crate) fn is_api_version(text: &str) -> bool {
    let is_part = |part: &str| {
        let is_valid = |byte: u8| byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'.');
        part.bytes().all(is_valid) && part.starts_with(|c: char| c.is_ascii_alphanumeric())
    };
    text.split('/').all(is_part)
}

/// Rejects chart names and versions that would be a path to another folder. A name can contain
/// folders of an OCI registry.
pub(crate) fn check_chart(name: &str, version: &str) -> Result<()> {
    let is_valid = |byte: u8| byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'_' | b'.');
    let is_part = |part: &str| !matches!(part, "" | "." | "..") && part.bytes().all(is_valid);
    if !name.split('/').all(is_part) {
        return Err(Error::Chart(format!(
            "invalid chart name `{}`. Use letters, digits, `-`, `_`, `.` and `/`. Relative paths \
             are only valid in a GitRepository, OCIRepository or Bucket.",
            name.escape_debug()
        )));
    }
    if matches!(version, "." | "..") || version.contains(['/', '\\', '\0']) {
        return Err(Error::Chart(format!(
            "invalid chart version `{}`",
            version.escape_debug()
        )));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn accepts_the_release_names_that_helm_accepts() {
        for name in ["a", "web-1", "a.b-c", &"a".repeat(53)] {
            assert!(check(name, "team", true).is_ok(), "{name}");
        }
        for name in [
            "",
            "-a",
            "a-",
            "--output-dir=/tmp/x",
            "A",
            "a..b",
            "a.-b",
            "a b",
            "a/b",
            "a\0",
            "ü",
            &"a".repeat(54),
        ] {
            assert!(check(name, "team", true).is_err(), "{name}");
        }
        for namespace in ["", "a.b", "--kube-context=x", &"a".repeat(64)] {
            assert!(check("web", namespace, true).is_err(), "{namespace}");
        }
        let hidden = check("--hunter2", "team", false).unwrap_err().to_string();
        assert!(hidden.starts_with("invalid release name. Use"), "{hidden}");
    }

    #[test]
    fn recognizes_versions() {
        for version in ["1.36", "v1.36.0", "4.2.4-rc.1+g12", "v1.30.2-eks-1"] {
            assert!(is_version(version), "{version}");
        }
        for version in [
            "",
            "abc",
            "1",
            "1.",
            "1.2.3.4",
            "v",
            "1.36.0 --x",
            "--x",
            "1.x",
            "<no value>",
        ] {
            assert!(!is_version(version), "{version}");
        }
        for version in ["v1", "apps/v1", "monitoring.coreos.com/v1/ServiceMonitor"] {
            assert!(is_api_version(version), "{version}");
        }
        for version in ["", "/v1", "a//b", "--x", "a,b", "a b", "\"a/v1"] {
            assert!(!is_api_version(version), "{version}");
        }
    }

    #[test]
    fn rejects_chart_names_that_are_paths() {
        for (name, version) in [
            ("web", "1.2.3"),
            ("a_b.c", ">=1.0 <2 || 3.x"),
            ("web", "1.0.0+a"),
            ("team/web", "1"),
        ] {
            assert!(check_chart(name, version).is_ok(), "{name} {version}");
        }
        for (name, version) in [
            ("../web", "1"),
            ("a/../b", "1"),
            ("/a", "1"),
            ("..", "1"),
            ("", "1"),
            ("a\0", "1"),
            ("a", "../1"),
            ("a", ".."),
        ] {
            assert!(check_chart(name, version).is_err(), "{name} {version}");
        }
    }
}
