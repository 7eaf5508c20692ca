//! Whether the database's nodes have enough memory, as far as the name of their type tells.

use clouds::ProviderType;

use crate::environment::Environment;
use crate::error::{EnvironmentError, Result};
use crate::names::DATABASE_LAYER;
use crate::user_patches;

/// Three pods of 3 GiB (`flux/database/shared/resources.yaml`), Talos, and the DaemonSets.
const DATABASE_GIB: u32 = 12;

impl Environment {
    /// This is no rule of the file, because it must not keep `destroy` from reading the file. The
    /// user's patches can give the pods other requests.
    pub(crate) fn check_database_memory(&self) -> Result<()> {
        let is_patched = !self.values[user_patches::KEY][DATABASE_LAYER].is_null();
        if is_patched || !self.profile().is_full() {
            return Ok(());
        }
        for region in self.regions() {
            if let Some(pool) = region.worker_pools.get("database")
                && memory_gib(region.cloud, &pool.machine_type)
                    .is_some_and(|gib| gib < DATABASE_GIB)
            {
                return Err(EnvironmentError::Usage(format!(
                    "`{}` cannot hold FoundationDB's three pods. Give \
                     `regions.{}.worker_pools.database` a `machine_type` with at least \
                     {DATABASE_GIB} GiB of memory.",
                    pool.machine_type, region.name
                )));
            }
        }
        Ok(())
    }
}

/// Returns GiB, or `None` for a name of another form.
fn memory_gib(cloud: ProviderType, machine_type: &str) -> Option<u32> {
    let name = cloud.descriptor().machine_type(machine_type);
    match cloud {
        ProviderType::Aws => on_aws(name),
        ProviderType::Gcp => on_gcp(name),
        ProviderType::DigitalOcean => name
            .split('-')
            .find_map(|part| part.strip_suffix("gb")?.parse().ok()),
        ProviderType::Docker | ProviderType::Metal => None,
    }
}

/// Each size has twice the memory of the one before. The family's first letter sets the scale.
fn on_aws(name: &str) -> Option<u32> {
    let (family, size) = name.split_once('.')?;
    let of_large: u32 = match family
        .split(|letter: char| letter.is_ascii_digit())
        .next()?
    {
        "a" | "c" => 4,
        "m" | "t" => 8,
        "r" => 16,
        _ => return None,
    };
    let sizes = ["large", "medium", "small", "micro", "nano"];
    if let Some(halvings) = sizes.iter().position(|other| *other == size) {
        return Some(of_large >> halvings);
    }
    let factor = match size.strip_suffix("xlarge")? {
        "" => 1,
        number => number.parse().ok()?,
    };
    (2 * of_large).checked_mul(factor)
}

/// Families differ a little in their memory for each CPU, so this takes the most that any has.
fn on_gcp(name: &str) -> Option<u32> {
    let parts: Vec<&str> = name.split('-').collect();
    let (per_cpu, cpus): (u32, _) = match parts[..] {
        [_, "micro"] => return Some(1),
        [_, "small"] => return Some(2),
        [_, "medium"] => return Some(4),
        [.., "custom", _, mebibytes] => return Some(mebibytes.parse::<u32>().ok()? / 1024),
        ["e2" | "n1" | "n2" | "n2d", "highcpu", cpus, ..] => (1, cpus),
        [_, "highcpu", cpus, ..] => (2, cpus),
        [_, "standard", cpus, ..] => (4, cpus),
        [_, "highmem", cpus, ..] => (8, cpus),
        _ => return None,
    };
    per_cpu.checked_mul(cpus.parse().ok()?)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::prices::Prices;
    use crate::yaml_edit;

    #[test]
    fn agrees_with_the_list_of_prices() {
        let text = include_str!("../../../../../terraform/prices.yaml");
        let prices = Prices(yaml_edit::parse("prices", text).unwrap().to_json());
        for cloud in [
            ProviderType::Aws,
            ProviderType::DigitalOcean,
            ProviderType::Gcp,
        ] {
            for (name, facts) in prices.of(cloud).0["instance_types"].as_object().unwrap() {
                let memory = memory_gib(cloud, name).map(u64::from);
                assert_eq!(memory, facts["memory_gib"].as_u64(), "{name}");
            }
        }
    }
}
