//! The version of Talos and the extensions of the control plane or a pool.

use std::collections::{BTreeMap, BTreeSet};

use talos::version::TalosVersion;
use tf_provider::Value;

use super::extensions::{Schematic, extension_names};
use crate::cluster::model::ClusterModel;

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
    /// Returns `None` while a value is unknown. `pool` is empty for the control plane.
    pub(crate) fn parse(model: &ClusterModel, pool: &str) -> Option<Self> {
        Some(Self {
            version: model.talos_version_of(pool)?,
            extensions: extension_names(model.extensions_of(pool).0)?,
            schematic: match model.node_schematic(pool) {
                None => Schematic::Any,
                Some(Value::Null) => Schematic::Official,
                Some(id) => Schematic::Custom(id.into_known()?),
            },
        })
    }

    /// Says in a list of steps which extensions the nodes get.
    pub(crate) fn describe_extensions(&self) -> String {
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
