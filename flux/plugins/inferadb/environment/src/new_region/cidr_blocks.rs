//! Chooses the CIDR blocks of the new region. They must not overlap with those of any other region,
//! as Tailscale connects all networks.

use std::path::Path;

use inferadb_fleet::error::Result;
use ipnet::Ipv4Net;

use super::args::NewRegionArgs;
use super::environments::{environment_names, used_cidr_blocks};
use super::error::RegionError;

#[derive(Clone, Copy)]
pub(super) struct CidrBlocks {
    pub(super) network: Ipv4Net,
    pub(super) pods: Ipv4Net,
    pub(super) services: Ipv4Net,
}

pub(super) struct UsedCidrBlock {
    block: Ipv4Net,
    /// Describes what uses it.
    owner: String,
}

/// Returns the CIDR blocks of all regions, from Terraform's values.
pub(super) fn find_used(root: &Path) -> Result<Vec<UsedCidrBlock>> {
    let mut used = Vec::new();
    for environment in environment_names(root) {
        used.extend(used_cidr_blocks(root, &environment)?);
    }
    // Terraform reports invalid blocks.
    Ok(used
        .into_iter()
        .filter_map(|(block, owner)| {
            Some(UsedCidrBlock {
                block: block.parse().ok()?,
                owner,
            })
        })
        .collect())
}

/// Returns the requested blocks, and unused ones for the others.
pub(super) fn choose(args: &NewRegionArgs, used: &[UsedCidrBlock]) -> Result<CidrBlocks> {
    let network = parse(
        "cidr",
        args.cidr.as_deref(),
        16,
        23,
        "the prefix length must be 16 to 23",
    )?;
    let pods = parse(
        "pod-cidr",
        args.pod_cidr.as_deref(),
        0,
        22,
        "the prefix length must be at most 22, as each node uses a /24",
    )?;
    let services = parse(
        "service-cidr",
        args.service_cidr.as_deref(),
        12,
        24,
        "the prefix length must be 12 to 24",
    )?;
    let with_defaults = |number: u8| {
        let defaults = default_blocks(number);
        CidrBlocks {
            network: network.unwrap_or(defaults.network),
            pods: pods.unwrap_or(defaults.pods),
            services: services.unwrap_or(defaults.services),
        }
    };
    // Starts with the number of the requested network, then round numbers, which are easier to
    // remember.
    let numbers = || {
        network
            .and_then(number_of)
            .into_iter()
            .chain((10..=50).step_by(10))
            .chain(1..=55)
    };
    if let Some(blocks) = numbers()
        .map(with_defaults)
        .find(|blocks| find_overlap(blocks, used).is_none())
    {
        return Ok(blocks);
    }
    // If a requested block overlaps, reports that.
    let requested = [
        ("cidr", network),
        ("pod-cidr", pods),
        ("service-cidr", services),
    ];
    let is_requested = |name: &str| {
        requested
            .iter()
            .any(|(option, block)| *option == name && block.is_some())
    };
    let error = numbers()
        .filter_map(|number| find_overlap(&with_defaults(number), used))
        .find(|error| matches!(error, RegionError::CidrBlocksOverlap { option, .. } if is_requested(option)));
    Err(error.unwrap_or(RegionError::NoCidrBlocks).into())
}

/// Returns the default blocks for a number: for 50, the network 10.50, pods 10.150 and services
/// 10.250.
fn default_blocks(number: u8) -> CidrBlocks {
    let block = |second| Ipv4Net::new_assert([10, second, 0, 0].into(), 16);
    CidrBlocks {
        network: block(number),
        pods: block(number.saturating_add(100)),
        services: block(number.saturating_add(200)),
    }
}

/// Returns the number whose default blocks contain a network.
fn number_of(network: Ipv4Net) -> Option<u8> {
    let [first, second, _, _] = network.addr().octets();
    (first == 10 && network.prefix_len() == 16 && (1..=55).contains(&second)).then_some(second)
}

fn parse(
    option: &'static str,
    value: Option<&str>,
    min: u8,
    max: u8,
    length_error: &str,
) -> Result<Option<Ipv4Net>> {
    let Some(value) = value else { return Ok(None) };
    let invalid = |problem: String| RegionError::InvalidCidrBlock {
        option,
        value: value.to_owned(),
        problem,
    };
    let block: Ipv4Net = value
        .parse()
        .map_err(|_| invalid("use an IPv4 CIDR block such as `10.50.0.0/16`".to_owned()))?;
    if !(min..=max).contains(&block.prefix_len()) {
        return Err(invalid(length_error.to_owned()).into());
    }
    if block.network() != block.addr() {
        return Err(invalid(format!(
            "host bits are set. Did you mean `{}`?",
            block.trunc()
        ))
        .into());
    }
    Ok(Some(block))
}

fn overlap(one: Ipv4Net, other: Ipv4Net) -> bool {
    one.contains(&other) || other.contains(&one)
}

/// Returns the first overlap of the region's blocks with used ones, or with each other.
fn find_overlap(blocks: &CidrBlocks, used: &[UsedCidrBlock]) -> Option<RegionError> {
    let own = [
        ("the network", "cidr", blocks.network),
        ("the pod CIDR block", "pod-cidr", blocks.pods),
        ("the service CIDR block", "service-cidr", blocks.services),
    ];
    for (index, (what, option, block)) in own.into_iter().enumerate() {
        let error = |other: Ipv4Net, owner: String| RegionError::CidrBlocksOverlap {
            what,
            option,
            block: block.to_string(),
            other: other.to_string(),
            owner,
        };
        if let Some(other) = used.iter().find(|used| overlap(block, used.block)) {
            return Some(error(other.block, other.owner.clone()));
        }
        if let Some((what, _, other)) = own
            .into_iter()
            .take(index)
            .find(|(_, _, other)| overlap(block, *other))
        {
            return Some(error(other, format!("{what} of the same region")));
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use clap::{Args as _, FromArgMatches as _};

    use super::*;

    fn used(blocks: &[&str]) -> Vec<UsedCidrBlock> {
        blocks
            .iter()
            .map(|block| UsedCidrBlock {
                block: block.parse().unwrap(),
                owner: "used elsewhere".to_owned(),
            })
            .collect()
    }

    fn choose_with(options: &[&str], used: &[UsedCidrBlock]) -> Result<String> {
        let command = ["new-region", "lon1", "--provider=aws", "--env=staging"];
        let matches = NewRegionArgs::augment_args(clap::Command::new("new-region"))
            .get_matches_from(command.iter().chain(options));
        let args = NewRegionArgs::from_arg_matches(&matches).unwrap();
        choose(&args, used)
            .map(|blocks| format!("{} {} {}", blocks.network, blocks.pods, blocks.services))
    }

    #[test]
    fn chooses_the_first_unused_round_number_and_then_any() {
        assert_eq!(
            choose_with(&[], &[]).unwrap(),
            "10.10.0.0/16 10.110.0.0/16 10.210.0.0/16"
        );
        let round_numbers = used(&[
            "10.10.0.0/16",
            "10.120.0.0/16",
            "10.230.4.0/24",
            "10.40.0.0/15",
            "10.50.0.0/16",
        ]);
        assert_eq!(
            choose_with(&[], &round_numbers).unwrap(),
            "10.1.0.0/16 10.101.0.0/16 10.201.0.0/16"
        );
        let error = choose_with(&[], &used(&["10.0.0.0/8"]))
            .unwrap_err()
            .to_string();
        assert!(error.contains("no unused CIDR blocks"), "{error}");
    }

    #[test]
    fn derives_pod_and_service_blocks_from_the_network() {
        assert_eq!(
            choose_with(&["--cidr=10.33.0.0/16"], &[]).unwrap(),
            "10.33.0.0/16 10.133.0.0/16 10.233.0.0/16"
        );
        let pods = used(&["10.133.0.0/16"]);
        assert_eq!(
            choose_with(&["--cidr=10.33.0.0/16"], &pods).unwrap(),
            "10.33.0.0/16 10.110.0.0/16 10.210.0.0/16"
        );
        assert_eq!(
            choose_with(&["--cidr=172.16.0.0/20"], &[]).unwrap(),
            "172.16.0.0/20 10.110.0.0/16 10.210.0.0/16"
        );
    }

    #[test]
    fn refuses_invalid_and_overlapping_blocks() {
        let error = |options: &[&str]| {
            choose_with(options, &used(&["10.30.0.0/16"]))
                .unwrap_err()
                .to_string()
        };
        assert!(
            error(&["--cidr=10.30.4.0/22"])
                .contains("overlaps with `10.30.0.0/16`, used elsewhere")
        );
        assert!(
            error(&["--cidr=10.60.0.0/16", "--pod-cidr=10.60.0.0/18"])
                .contains("the network of the same region")
        );
        assert!(error(&["--cidr=10.60.0.1/16"]).contains("Did you mean `10.60.0.0/16`"));
        assert!(error(&["--cidr=10.60.0.0/24"]).contains("16 to 23"));
        assert!(error(&["--cidr=10.60.0.0/8"]).contains("16 to 23"));
        assert!(error(&["--pod-cidr=10.60.0.0/23"]).contains("at most 22"));
        assert!(error(&["--service-cidr=10.0.0.0/8"]).contains("12 to 24"));
        assert!(error(&["--service-cidr=ten"]).contains("use an IPv4 CIDR block"));
    }
}
