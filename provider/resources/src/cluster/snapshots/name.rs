//! Names of etcd snapshots, such as `20261224T130511Z-v1.14.1-kubernetes-1.36.1.snapshot`.
//!
//! They are sorted by time. The versions that the cluster ran decide which ones can restore the
//! snapshot.

use talos::version::{KubernetesVersion, TalosVersion};
use time::OffsetDateTime;

pub(crate) const EXTENSION: &str = ".snapshot";
const KUBERNETES: &str = "-kubernetes-";

/// The versions of the cluster that a snapshot is of. Snapshots of other programs have none.
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct SnapshotVersions {
    pub(crate) talos: Option<TalosVersion>,
    pub(crate) kubernetes: Option<KubernetesVersion>,
}

impl SnapshotVersions {
    /// Reads the versions in the key of a snapshot.
    pub(crate) fn of(key: &str) -> Self {
        let Some(name) = key
            .rsplit('/')
            .next()
            .and_then(|name| name.strip_suffix(EXTENSION))
        else {
            return Self::default();
        };
        let (name, kubernetes) = match name.split_once(KUBERNETES) {
            Some((name, version)) => (name, KubernetesVersion::parse(version).ok()),
            None => (name, None),
        };
        Self {
            talos: name
                .split_once('-')
                .and_then(|(_, version)| TalosVersion::parse(version).ok()),
            kubernetes,
        }
    }

    /// Returns the name of a snapshot that is taken at this time.
    pub(crate) fn name(&self, time: OffsetDateTime) -> String {
        let year = time.year();
        let month = u8::from(time.month());
        let day = time.day();
        let (hour, minute, second) = time.to_hms();
        let talos = self
            .talos
            .as_ref()
            .map_or_default(|version| format!("-{version}"));
        let kubernetes = self
            .kubernetes
            .as_ref()
            .map_or_default(|version| format!("{KUBERNETES}{version}"));
        format!(
            "{year:04}{month:02}{day:02}T{hour:02}{minute:02}{second:02}Z{talos}{kubernetes}{EXTENSION}"
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_have_the_time_and_the_versions() {
        let versions = SnapshotVersions {
            talos: TalosVersion::parse("v1.14.0-beta.1").ok(),
            kubernetes: KubernetesVersion::parse("1.36.0-rc.0").ok(),
        };
        let name = versions.name(OffsetDateTime::from_unix_timestamp(1_798_117_511).unwrap());
        assert_eq!(
            name,
            "20261224T130511Z-v1.14.0-beta.1-kubernetes-1.36.0-rc.0.snapshot"
        );
        assert_eq!(SnapshotVersions::of(&format!("a-b/{name}")), versions);
        for key in [
            "a-b/20261224T130511Z.snapshot",
            "prod-2026-12-24T13:05:11Z.snap",
        ] {
            assert_eq!(SnapshotVersions::of(key), SnapshotVersions::default());
        }
    }
}
