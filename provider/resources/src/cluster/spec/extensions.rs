//! System extensions of Talos: the schematic that lists them.
//!
//! In the state, the schematic of the official images is null, because official AMIs before v1.12
//! do not report it.

use std::collections::BTreeSet;

use clouds::{ProviderType, TalosInstaller};
use tf_provider::Value;

use crate::cluster::model::{ClusterModel, parse_region_id};

/// Returns the extensions of a schematic: the given ones and those of the official images.
pub(crate) fn with_official(
    installer: &TalosInstaller,
    names: &BTreeSet<String>,
) -> BTreeSet<String> {
    names
        .iter()
        .cloned()
        .chain(
            installer
                .official_extensions
                .iter()
                .map(|name| (*name).to_owned()),
        )
        .collect()
}

/// Returns a schematic as it is in the state: null for the official images.
pub(crate) fn schematic_value(cloud: ProviderType, schematic: Option<&str>) -> Value<String> {
    let official = cloud
        .descriptor()
        .talos_installer
        .as_ref()
        .map(|installer| installer.official_schematic);
    schematic
        .filter(|id| Some(*id) != official)
        .map_or(Value::Null, Value::from)
}

impl ClusterModel {
    /// Returns the schematic that a pool or its node with this index must run, or `None` if it keeps
    /// its own: `image` decides it, or the cloud has no extensions.
    pub(crate) fn node_schematic(&self, pool: &str, index: Option<u32>) -> Option<Value<String>> {
        let cloud = parse_region_id(&self.region_id)
            .ok()?
            .cloud_region
            .provider_type;
        cloud.descriptor().talos_installer.as_ref()?;
        let choice = self.image_of(pool, index);
        // Only the node can say whether an installer of the user has a schematic.
        let is_unknown = choice.schematic_id.is_unknown() || !choice.installer.is_null();
        self.image.is_null().then(|| {
            if is_unknown {
                Value::unknown()
            } else {
                schematic_value(cloud, choice.schematic_id.as_str())
            }
        })
    }

    /// Returns the schematic of a node that is created, which is unknown if `image` decides it.
    pub(crate) fn new_node_schematic(&self, pool: &str, index: u32) -> Value<String> {
        match self.node_schematic(pool, Some(index)) {
            Some(schematic) => schematic,
            None if self.region_id.is_known() && self.image.is_null() => Value::Null,
            None => Value::unknown(),
        }
    }
}

/// The schematic that nodes must run.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Schematic {
    /// They keep theirs: `image` decides it, or the cloud has no extensions.
    Any,
    Official,
    Custom(String),
    /// Whatever this value of `installer` installs.
    Installer(String),
}

impl Schematic {
    pub(crate) fn custom(&self) -> Option<&str> {
        match self {
            Self::Custom(id) => Some(id),
            Self::Any | Self::Official | Self::Installer(_) => None,
        }
    }

    pub(crate) fn installer(&self) -> Option<&str> {
        match self {
            Self::Installer(image) => Some(image),
            Self::Any | Self::Official | Self::Custom(_) => None,
        }
    }

    /// Returns whether a node has the right image. `reported` is the schematic that it reports, and
    /// `installer` the user's installer that the inventory has for it.
    pub(crate) fn matches(
        &self,
        cloud: ProviderType,
        reported: Option<&str>,
        installer: Option<&str>,
    ) -> bool {
        match self {
            Self::Any => true,
            Self::Installer(image) => installer == Some(image),
            Self::Official | Self::Custom(_) => {
                installer.is_none() && schematic_value(cloud, reported).as_str() == self.custom()
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_schematic_of_official_images_is_null() {
        let official = ProviderType::Aws
            .descriptor()
            .talos_installer
            .as_ref()
            .unwrap()
            .official_schematic;
        assert_eq!(
            schematic_value(ProviderType::Aws, Some(official)),
            Value::Null
        );
        assert_eq!(schematic_value(ProviderType::Aws, None), Value::Null);
        assert_eq!(
            schematic_value(ProviderType::Aws, Some("0123")),
            "0123".into()
        );
    }
}
