//! The version of Talos and the extensions of the control plane, a pool or a listed machine.

use std::collections::{BTreeMap, BTreeSet};

use talos::version::TalosVersion;
use tf_provider::Value;

use super::extensions::Schematic;
use crate::cluster::model::ClusterModel;
use crate::values::string_set;

/// Annotations of the nodes of groups. An import reads them from the template, because a group may
/// have no node to ask.
pub(crate) const VERSION_ANNOTATION: &str = "inferadb.com/talos-version";
pub(crate) const SCHEMATIC_ANNOTATION: &str = "inferadb.com/schematic";

/// What nodes boot.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Installation {
    pub(crate) version: TalosVersion,
    pub(crate) extensions: BTreeSet<String>,
    pub(crate) schematic: Schematic,
}

impl Installation {
    /// Returns what a pool boots, or its node with this index. `pool` is empty for the control
    /// plane. Returns `None` while a value is unknown.
    pub(crate) fn parse(model: &ClusterModel, pool: &str, index: Option<u32>) -> Option<Self> {
        let choice = model.image_of(pool, index);
        Some(Self {
            version: model.talos_version_of(pool)?,
            extensions: string_set(choice.extensions)?,
            schematic: match model.node_schematic(pool, index) {
                _ if !choice.installer.is_null() => {
                    Schematic::Installer(choice.installer.known()?.clone())
                }
                None => Schematic::Any,
                Some(Value::Null) => Schematic::Official,
                Some(id) => Schematic::Custom(id.into_known()?),
            },
        })
    }

    /// Says in a list of steps which extensions the nodes get.
    pub(crate) fn describe_extensions(&self) -> String {
        if let Some(image) = self.schematic.installer() {
            return format!("those of the installer {image}");
        }
        match self.schematic.custom() {
            None => "those of the official images".to_owned(),
            Some(id) if self.extensions.is_empty() => format!("those of schematic {id}"),
            Some(_) => Vec::from_iter(self.extensions.clone()).join(", "),
        }
    }

    pub(crate) fn annotations(&self) -> BTreeMap<String, String> {
        let mut annotations =
            BTreeMap::from([(VERSION_ANNOTATION.to_owned(), self.version.to_string())]);
        annotations.extend(
            self.schematic
                .custom()
                .map(|id| (SCHEMATIC_ANNOTATION.to_owned(), id.to_owned())),
        );
        annotations
    }
}

impl ClusterModel {
    /// Returns the version of a pool, which defaults to that of the cluster.
    pub(crate) fn talos_version_of(&self, pool: &str) -> Option<TalosVersion> {
        let own = self
            .pool(pool)
            .map(|pool| &pool.talos_version)
            .filter(|version| !version.is_null());
        TalosVersion::parse(own.unwrap_or(&self.talos_version).as_str()?).ok()
    }
}
