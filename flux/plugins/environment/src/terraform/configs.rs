//! What a region's modules pass to the provider's resources, so that the provider can check it
//! without Terraform.

use serde_json::{Value as Json, json};

use super::resources;
use crate::environment::Environment;
use crate::error::Result;
use crate::hcl::Body;
use crate::settings::Region;

/// The configuration of one resource.
#[derive(Debug)]
pub struct ResourceConfig {
    /// The type without the provider's prefix, such as `cluster`.
    pub kind: &'static str,
    /// The attributes and blocks.
    pub values: Json,
    /// JSON pointers to the values that only Terraform can compute.
    pub unknown: Vec<String>,
}

/// Returns the configurations of a region's network, cluster and backup stores.
pub fn resource_configs(environment: &Environment, region: &Region) -> Result<Vec<ResourceConfig>> {
    let region_id = format!(
        "{}/{}/{}/{}",
        environment.name(),
        region.cloud,
        region.region,
        region.name
    );
    let in_region = |kind, arguments: &Body| {
        let mut config = ResourceConfig::of(kind, arguments);
        config.set("region_id", json!(region_id));
        config
    };
    let mut cluster = in_region("cluster", &resources::cluster(environment, region));
    cluster.add_nodes(environment, region)?;
    let network = ResourceConfig::of("region", &resources::region(environment, region));
    let others = resources::other_backups(environment, region).into_iter();
    let stores = resources::backup(environment, region).into_iter();
    let stores = stores.chain(others.map(|(_, arguments)| arguments));
    let stores = stores.map(|arguments| in_region("fdb_backup", &arguments));
    Ok([network, cluster].into_iter().chain(stores).collect())
}

impl ResourceConfig {
    /// Most variables of a module have the name of their attribute.
    fn of(kind: &'static str, arguments: &Body) -> Self {
        let mut config = Self {
            kind,
            values: json!({}),
            unknown: Vec::new(),
        };
        for (name, literal) in arguments.attributes() {
            match literal {
                Some(value) => config.values[name] = value.clone(),
                None => config.unknown.push(format!("/{name}")),
            }
        }
        config
    }

    fn set(&mut self, name: &str, value: Json) {
        self.values[name] = value;
        self.unknown.retain(|pointer| pointer[1..] != *name);
    }

    /// Adds the blocks that the module `talos-cluster` builds from its variables.
    fn add_nodes(&mut self, environment: &Environment, region: &Region) -> Result<()> {
        let pools = self.values["worker_pools"].take();
        let pools = pools.as_object().into_iter().flatten().map(|(name, pool)| {
            let mut block = pool.clone();
            block["name"] = json!(name);
            block
        });
        self.set("worker_pool", pools.collect());
        self.set("config_patches", patches(environment, "")?);
        self.set("control_plane", json!(region.control_plane));
        self.values["control_plane"]["config_patches"] = patches(environment, "/control-plane")?;
        let of_release = ["/config_patches/0", "/control_plane/config_patches/0"];
        self.unknown.extend(of_release.map(str::to_owned));
        if let Some(version) = self.values.get("digitalocean_controller_token_wo_version") {
            let block = json!({ "controller_token_wo_version": version });
            self.set("digitalocean", block);
            self.unknown
                .push("/digitalocean/controller_token_wo".to_owned());
        }
        Ok(())
    }

    /// Replaces the provider's names for pools with those in the environment's file.
    pub fn in_terms_of_file(&self, text: &str) -> String {
        let pools = self.values["worker_pool"].as_array().into_iter().flatten();
        pools
            .enumerate()
            .fold(text.to_owned(), |text, (index, pool)| {
                let name = pool["name"].as_str().unwrap_or_default();
                text.replace(
                    &format!("worker_pool[{index}]"),
                    &format!("worker_pools.{name}"),
                )
            })
    }
}

/// Returns the user's machine config patches in a folder, after a place for those of the release.
/// The provider's errors name the source in the last line.
fn patches(environment: &Environment, subfolder: &str) -> Result<Json> {
    let folder = format!("patches/{}/talos{subfolder}", environment.name());
    let mut patches = vec![Json::Null];
    for file in environment.tree.files_below(&folder) {
        let is_patch = (file.rsplit_once('/')).is_some_and(|(parent, _)| parent == folder)
            && matches!(file.rsplit('.').next(), Some("yaml" | "yml"));
        if is_patch {
            let text = environment.tree.text(file)?;
            let text = text.trim_suffix('\n');
            patches.push(json!(format!("{text}\n# Source: {file}\n")));
        }
    }
    Ok(patches.into())
}
