//! System extensions of Talos: the schematic that lists them.
//!
//! In the state, the schematic of the official images is null, because official AMIs before v1.12
//! do not report it.

use std::collections::BTreeSet;

use clouds::{ProviderType, TalosInstaller};
use tf_provider::{Set, Value};

use crate::cluster::model::{ClusterModel, parse_region_id};

/// Returns the extensions in a set attribute. Null is an empty set. Returns `None` if a value is
/// unknown.
pub(crate) fn extension_names(set: &Value<Set<String>>) -> Option<BTreeSet<String>> {
    match set {
        Value::Null => Some(BTreeSet::new()),
        Value::Unknown(_) => None,
        Value::Known(names) => names
            .iter()
            .map(|name| name.as_str().map(str::to_owned))
            .collect(),
    }
}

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
    /// Returns `extensions` and `schematic_id` of a pool, which default to those of the cluster.
    pub(crate) fn extensions_of(&self, pool: &str) -> (&Value<Set<String>>, &Value<String>) {
        match self.pool(pool) {
            Some(pool) if !pool.extensions.is_null() => (&pool.extensions, &pool.schematic_id),
            _ => (&self.extensions, &self.schematic_id),
        }
    }

    /// Returns the schematic that the nodes of a pool must run, or `None` if they keep theirs:
    /// `image` decides it, or the cloud has no extensions.
    pub(crate) fn node_schematic(&self, pool: &str) -> Option<Value<String>> {
        let cloud = parse_region_id(&self.region_id)
            .ok()?
            .cloud_region
            .provider_type;
        cloud.descriptor().talos_installer.as_ref()?;
        self.image
            .is_null()
            .then(|| match self.extensions_of(pool).1 {
                Value::Unknown(_) => Value::unknown(),
                schematic => schematic_value(cloud, schematic.as_str()),
            })
    }

    /// Returns the schematic of nodes that are created, which is unknown if `image` decides it.
    pub(crate) fn new_node_schematic(&self, pool: &str) -> Value<String> {
        match self.node_schematic(pool) {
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
}

impl Schematic {
    pub(crate) fn custom(&self) -> Option<&str> {
        match self {
            Self::Custom(id) => Some(id),
            Self::Any | Self::Official => None,
        }
    }

    /// Returns whether a node that reports this schematic has the right one.
    pub(crate) fn matches(&self, cloud: ProviderType, reported: Option<&str>) -> bool {
        *self == Self::Any || schematic_value(cloud, reported).as_str() == self.custom()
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
