//! Talos and Kubernetes versions, and which are compatible.

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};

/// An invalid or unsupported version.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum VersionError {
    /// The text is not a version.
    #[error("`{text}` is not a {what} version such as `{example}`")]
    Malformed {
        /// `Talos` or `Kubernetes`.
        what: &'static str,
        /// The text.
        text: String,
        /// A valid version.
        example: &'static str,
    },
    /// A Talos version that this crate cannot configure.
    #[error(
        "Talos `{0}` is not supported. Use v1.{oldest} to v1.{newest}.",
        oldest = TalosVersion::OLDEST_MINOR,
        newest = TalosVersion::NEWEST_MINOR
    )]
    UnsupportedTalos(TalosVersion),
    /// Incompatible versions.
    #[error(
        "Talos `{talos}` does not support Kubernetes `{kubernetes}`. It supports 1.{oldest} to \
         1.{newest}."
    )]
    Incompatible {
        /// The Talos version.
        talos: TalosVersion,
        /// The Kubernetes version.
        kubernetes: KubernetesVersion,
        /// The oldest Kubernetes minor version that this Talos version supports.
        oldest: u16,
        /// The newest Kubernetes minor version that this Talos version supports.
        newest: u16,
    },
}

/// A Talos version, like `v1.13.9` or `v1.14.0-beta.1`.
///
/// It also identifies a config contract, the format of generated configs. Then only the minor
/// version matters.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct TalosVersion(Version);

/// A Kubernetes version, like `1.35.4`.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct KubernetesVersion(Version);

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Version {
    major: u16,
    minor: u16,
    patch: u16,
    /// The part after the hyphen. Empty for releases.
    pre_release: String,
}

impl TalosVersion {
    /// The oldest supported minor version of Talos 1.
    pub const OLDEST_MINOR: u16 = 8;
    /// The newest supported minor version of Talos 1.
    pub const NEWEST_MINOR: u16 = 14;

    /// Parses a version like `v1.13.9`. The `v` is optional.
    pub fn parse(text: &str) -> Result<Self, VersionError> {
        let version = Version::parse(text).ok_or_else(|| VersionError::Malformed {
            what: "Talos",
            text: text.to_owned(),
            example: "v1.13.9",
        })?;
        let version = Self(version);
        if version.0.major != 1
            || !(Self::OLDEST_MINOR..=Self::NEWEST_MINOR).contains(&version.0.minor)
        {
            return Err(VersionError::UnsupportedTalos(version));
        }
        Ok(version)
    }

    /// Returns the minor version, like 13 for `v1.13.9`. The major version is always 1.
    pub fn minor(&self) -> u16 {
        self.0.minor
    }

    /// Returns the minor version of the etcd 3 that this version installs (`DefaultEtcdVersion` in
    /// Talos' `pkg/machinery/constants`).
    pub fn etcd_minor(&self) -> u16 {
        match self.minor() {
            ..=10 => 5,
            11..=13 => 6,
            _ => 7,
        }
    }

    /// Returns whether a node with this version installs another one without a reboot. Earlier ones
    /// reboot as soon as the installer ends.
    pub fn installs_for_next_boot(&self) -> bool {
        self.0.minor >= 13
    }

    /// Returns the oldest and newest supported minor version of Kubernetes 1.
    ///
    /// Each Talos version supports six: v1.8 supports 1.26 to 1.31, v1.9 supports 1.27 to 1.32, and
    /// so on. Source: `SupportedKubernetesVersions` and `DefaultKubernetesVersion` of each release.
    pub fn kubernetes_minors(&self) -> (u16, u16) {
        Self::kubernetes_minors_of(self.0.minor)
    }

    pub(crate) fn kubernetes_minors_of(talos_minor: u16) -> (u16, u16) {
        (talos_minor + 18, talos_minor + 23)
    }

    /// Checks that this Talos version supports a Kubernetes version.
    pub fn check_kubernetes(&self, kubernetes: &KubernetesVersion) -> Result<(), VersionError> {
        let (oldest, newest) = self.kubernetes_minors();
        if kubernetes.0.major == 1 && (oldest..=newest).contains(&kubernetes.0.minor) {
            return Ok(());
        }
        Err(VersionError::Incompatible {
            talos: self.clone(),
            kubernetes: kubernetes.clone(),
            oldest,
            newest,
        })
    }
}

impl KubernetesVersion {
    /// Parses a version like `1.35.4`. A leading `v` is ignored.
    pub fn parse(text: &str) -> Result<Self, VersionError> {
        Version::parse(text)
            .map(Self)
            .ok_or_else(|| VersionError::Malformed {
                what: "Kubernetes",
                text: text.to_owned(),
                example: "1.35.4",
            })
    }

    /// Returns the minor version, like 35 for `1.35.4`.
    pub fn minor(&self) -> u16 {
        self.0.minor
    }
}

impl Version {
    fn parse(text: &str) -> Option<Self> {
        let text = text.trim_prefix('v');
        let (numbers, pre_release) = match text.split_once('-') {
            Some((_, "")) => return None,
            Some((numbers, rest)) => (numbers, rest),
            None => (text, ""),
        };
        if !pre_release
            .bytes()
            .all(|b| b.is_ascii_alphanumeric() || b == b'.' || b == b'-')
        {
            return None;
        }
        let mut parts = numbers.split('.').map(number);
        let version = Self {
            major: parts.next()??,
            minor: parts.next()??,
            patch: parts.next()??,
            pre_release: pre_release.to_owned(),
        };
        parts.next().is_none().then_some(version)
    }
}

/// Parses a number of a semantic version: only digits, without leading zeros.
fn number(text: &str) -> Option<u16> {
    let is_valid =
        text.bytes().all(|b| b.is_ascii_digit()) && (text == "0" || !text.starts_with('0'));
    is_valid.then(|| text.parse().ok()).flatten()
}

impl Ord for Version {
    fn cmp(&self, other: &Self) -> std::cmp::Ordering {
        // Pre-releases come before their release.
        let key = |v: &Self| (v.major, v.minor, v.patch, v.pre_release.is_empty());
        key(self)
            .cmp(&key(other))
            .then_with(|| identifiers(&self.pre_release).cmp(&identifiers(&other.pre_release)))
    }
}

/// Returns the sort keys of a pre-release as semantic versioning defines them: numbers by value,
/// then words.
fn identifiers(pre_release: &str) -> Vec<(bool, u64, &str)> {
    pre_release
        .split('.')
        .map(|part| match part.parse::<u64>() {
            Ok(number) => (false, number, ""),
            Err(_) => (true, 0, part),
        })
        .collect()
}

impl PartialOrd for Version {
    fn partial_cmp(&self, other: &Self) -> Option<std::cmp::Ordering> {
        Some(self.cmp(other))
    }
}

impl fmt::Display for Version {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}.{}", self.major, self.minor, self.patch)?;
        if !self.pre_release.is_empty() {
            write!(f, "-{}", self.pre_release)?;
        }
        Ok(())
    }
}

/// With `v`, like the tags of Talos releases.
impl fmt::Display for TalosVersion {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "v{}", self.0)
    }
}

/// Without `v`.
impl fmt::Display for KubernetesVersion {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

macro_rules! version_traits {
    ($type:ident) => {
        impl Ord for $type {
            fn cmp(&self, other: &Self) -> std::cmp::Ordering {
                self.0.cmp(&other.0)
            }
        }

        impl PartialOrd for $type {
            fn partial_cmp(&self, other: &Self) -> Option<std::cmp::Ordering> {
                Some(self.cmp(other))
            }
        }

        impl FromStr for $type {
            type Err = VersionError;

            fn from_str(text: &str) -> Result<Self, VersionError> {
                Self::parse(text)
            }
        }

        impl TryFrom<String> for $type {
            type Error = VersionError;

            fn try_from(text: String) -> Result<Self, VersionError> {
                Self::parse(&text)
            }
        }

        impl From<$type> for String {
            fn from(version: $type) -> Self {
                version.to_string()
            }
        }
    };
}

version_traits!(TalosVersion);
version_traits!(KubernetesVersion);

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_talos_version_supports_six_kubernetes_versions() {
        for (talos, oldest, newest) in
            [("v1.8.0", 26, 31), ("v1.13.9", 31, 36), ("v1.14.1", 32, 37)]
        {
            let talos = TalosVersion::parse(talos).unwrap();
            assert_eq!(talos.kubernetes_minors(), (oldest, newest));
            for (minor, supported) in [
                (oldest - 1, false),
                (oldest, true),
                (newest, true),
                (newest + 1, false),
            ] {
                let kubernetes = KubernetesVersion::parse(&format!("1.{minor}.2")).unwrap();
                assert_eq!(
                    talos.check_kubernetes(&kubernetes).is_ok(),
                    supported,
                    "{talos} {kubernetes}"
                );
            }
        }
    }

    #[test]
    fn rejects_invalid_and_unsupported_versions() {
        for text in [
            "", "v", "1.13", "v1.13.x", "1.13.9.1", "v1.013.9", "1.13.9-", "vv1.13.9", "1.13.+9",
            "1.13.9 ",
        ] {
            assert!(
                matches!(
                    TalosVersion::parse(text),
                    Err(VersionError::Malformed { .. })
                ),
                "{text}"
            );
            assert!(KubernetesVersion::parse(text).is_err(), "{text}");
        }
        for text in ["v1.7.9", "v1.15.0", "v2.8.0", "0.9.0"] {
            let error = TalosVersion::parse(text).unwrap_err();
            assert!(
                matches!(error, VersionError::UnsupportedTalos(_)),
                "{error}"
            );
        }
    }

    #[test]
    fn orders_versions_by_release() {
        let order = [
            "v1.8.9",
            "v1.8.10",
            "v1.12.0-alpha.2",
            "v1.12.0-alpha.10",
            "v1.12.0-beta.0",
            "v1.12.0",
            "v1.13.0",
        ];
        let parsed: Vec<_> = order
            .iter()
            .map(|text| TalosVersion::parse(text).unwrap())
            .collect();
        assert!(parsed.is_sorted_by(|a, b| a < b));
        assert_eq!(
            parsed.iter().map(ToString::to_string).collect::<Vec<_>>(),
            order
        );
    }
}
