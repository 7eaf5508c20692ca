//! Chooses the CIDR blocks of a new region. They overlap with no region of any environment, because
//! one tailnet can connect them all.

use clouds::ProviderType;
use ipnet::Ipv4Net;
use serde_json::Value as Json;

use super::file::Draft;
use crate::environment::{Environment, file_of};
use crate::error::{EnvironmentError, Result};
use crate::validation::overlap;

pub(super) const KEYS: [&str; 3] = ["cidr_block", "pod_cidr", "service_cidr"];

/// Returns a block for each of [`KEYS`]: the requested one, or an unused one. The number 50 stands
/// for 10.50, 10.150 and 10.250.
pub(super) fn choose(
    draft: &Draft,
    cloud: ProviderType,
    region: &str,
    requested: [Option<Ipv4Net>; 3],
    preferred_number: Option<u8>,
) -> Result<[Ipv4Net; 3]> {
    let mut used = used_blocks(draft, cloud, region)?;
    for (key, block) in KEYS.into_iter().zip(requested) {
        let Some(block) = block else { continue };
        if let Some((other, owner)) = used.iter().find(|(other, _)| overlap(block, *other)) {
            return Err(EnvironmentError::Usage(format!(
                "`{block}` overlaps with `{other}`, {owner}. Choose another CIDR block."
            )));
        }
        used.push((block, format!("the new region's `{key}`")));
    }
    let unused = |second: u8| {
        let block = Ipv4Net::new([10, second, 0, 0].into(), 16).ok()?;
        used.iter()
            .all(|(other, _)| !overlap(block, *other))
            .then_some(block)
    };
    let [network, pods, services] = requested;
    let with_number = |number: u8| {
        Some([
            network.or_else(|| unused(number))?,
            pods.or_else(|| unused(number.checked_add(100)?))?,
            services.or_else(|| unused(number.checked_add(200)?))?,
        ])
    };
    // Round numbers are easier to remember.
    network
        .map(|block| block.addr().octets()[1])
        .into_iter()
        .chain(preferred_number)
        .chain((10..=50).step_by(10))
        .chain(1..=55)
        .find_map(with_number)
        .ok_or_else(|| {
            EnvironmentError::Usage(
                "all default CIDR blocks are in use. Pass `--cidr`, `--pod-cidr` and `--service-cidr`.".to_owned(),
            )
        })
}

/// Returns the blocks in use, each with its owner. Other environments can have the keys of other
/// releases, so they are not read as `Settings`.
fn used_blocks(draft: &Draft, cloud: ProviderType, region: &str) -> Result<Vec<(Ipv4Net, String)>> {
    let reserved = cloud.descriptor().reserved_in(Some(region)).into_iter();
    let mut used: Vec<_> = reserved
        .filter_map(|block| Some((block.parse().ok()?, format!("which `{cloud}` reserves"))))
        .collect();
    let mut add = |environment: &str, values: &Json| {
        for (name, region) in values["regions"].as_object().into_iter().flatten() {
            used.extend(KEYS.into_iter().filter_map(|key| {
                let block = region[key].as_str()?.parse().ok()?;
                Some((block, format!("the `{key}` of {name} in {environment}")))
            }));
        }
    };
    add(&draft.name, &draft.values);
    for name in Environment::names_in(&draft.tree) {
        if name != draft.name {
            let file = file_of(name);
            add(name, &crate::read_values(&file, &draft.tree.text(&file)?)?);
        }
    }
    Ok(used)
}
