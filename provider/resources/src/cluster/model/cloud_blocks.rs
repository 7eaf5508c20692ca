//! Reads and writes the block of the cluster's cloud.

use clouds::ProviderType;
use tf_provider::{Path, Value};

use super::cluster::{ClusterModel, parse_region_id};
use crate::cloud_blocks::{Setting, Settings};

impl ClusterModel {
    /// Returns `None` while `region_id` is unknown.
    pub(crate) fn cloud(&self) -> Option<ProviderType> {
        parse_region_id(&self.region_id)
            .ok()
            .map(|id| id.cloud_region.provider_type)
    }

    /// Returns the blocks of all clouds. Each has the name of its cloud.
    pub(crate) fn cloud_blocks(&self) -> [(ProviderType, &dyn Settings); 3] {
        [
            (ProviderType::Aws, &self.aws),
            (ProviderType::DigitalOcean, &self.digitalocean),
            (ProviderType::Gcp, &self.gcp),
        ]
    }

    fn attribute(&self, setting: Setting) -> Option<(Path, Value<String>)> {
        let cloud = self.cloud()?;
        let (_, block) = self
            .cloud_blocks()
            .into_iter()
            .find(|(other, _)| *other == cloud)?;
        let (_, name, value) = block
            .entries()
            .into_iter()
            .find(|(other, ..)| *other == setting)?;
        Some((
            Path::root().attribute(cloud.as_str()).attribute(name),
            value,
        ))
    }

    /// Returns null if the cluster's cloud has no such setting.
    pub(crate) fn setting(&self, setting: Setting) -> Value<String> {
        self.attribute(setting)
            .map_or(Value::Null, |(_, value)| value)
    }

    /// Returns the root if the cluster's cloud has no such setting.
    pub(crate) fn setting_path(&self, setting: Setting) -> Path {
        self.attribute(setting)
            .map_or_else(Path::root, |(path, _)| path)
    }

    pub(crate) fn set_setting(&mut self, setting: Setting, value: Value<String>) {
        match self.cloud() {
            Some(ProviderType::Aws) => self.aws.set_setting(setting, value),
            Some(ProviderType::DigitalOcean) => self.digitalocean.set_setting(setting, value),
            Some(ProviderType::Gcp) => self.gcp.set_setting(setting, value),
            Some(ProviderType::Docker | ProviderType::Metal) | None => {}
        }
    }
}
