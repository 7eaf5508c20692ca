//! Assignment of CIDR blocks to subnets.

use std::collections::BTreeMap;

use ipnet::Ipv4Net;

/// Longest prefix of a subnet for public load balancers: 27 usable addresses. Two load balancers
/// need 16, a NAT gateway one.
const MAX_PUBLIC_PREFIX: u8 = 27;
/// Longest prefix of a subnet. A /26 has 59 usable addresses for nodes and load balancers. A load
/// balancer needs 8 free ones.
const MAX_PREFIX: u8 = 26;

/// Splits a network into 16 equal blocks: a /16 into /20s with 4091 usable addresses each. A /23
/// has 8 blocks.
fn blocks(network: Ipv4Net) -> Vec<Ipv4Net> {
    let prefix = (network.prefix_len() + 4)
        .min(MAX_PREFIX)
        .max(network.prefix_len());
    network.subnets(prefix).map_or_default(Iterator::collect)
}

/// Assigns the first free block to each zone without a subnet. Returns `None` if the network has no
/// space left.
///
/// Existing subnets keep their blocks, so a repeated call assigns the same blocks.
pub(crate) fn assign(
    network: Ipv4Net,
    existing: &[(String, Ipv4Net)],
    zones: &[String],
) -> Option<BTreeMap<String, Ipv4Net>> {
    assign_from(&blocks(network), existing, zones, &[])
}

/// Assigns small blocks from the end of the network to zones without a subnet for public load
/// balancers. `others` are the blocks of all other subnets.
pub(crate) fn assign_public(
    network: Ipv4Net,
    existing: &[(String, Ipv4Net)],
    zones: &[String],
    others: &[Ipv4Net],
) -> Option<BTreeMap<String, Ipv4Net>> {
    let prefix = (network.prefix_len() + 8)
        .min(MAX_PUBLIC_PREFIX)
        .max(network.prefix_len());
    let mut blocks: Vec<Ipv4Net> = network.subnets(prefix).map_or_default(Iterator::collect);
    blocks.reverse();
    assign_from(&blocks, existing, zones, others)
}

fn assign_from(
    blocks: &[Ipv4Net],
    existing: &[(String, Ipv4Net)],
    zones: &[String],
    others: &[Ipv4Net],
) -> Option<BTreeMap<String, Ipv4Net>> {
    let mut used: Vec<Ipv4Net> = existing
        .iter()
        .map(|(_, range)| *range)
        .chain(others.iter().copied())
        .collect();
    let mut assigned = BTreeMap::new();
    for zone in zones {
        if existing.iter().any(|(of, _)| of == zone) {
            continue;
        }
        let is_free = |block: &&Ipv4Net| {
            !used
                .iter()
                .any(|range| range.contains(*block) || block.contains(range))
        };
        let block = *blocks.iter().find(is_free)?;
        used.push(block);
        assigned.insert(zone.clone(), block);
    }
    Some(assigned)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn zones(count: usize) -> Vec<String> {
        ('a'..='z')
            .take(count)
            .map(|letter| format!("us-east-1{letter}"))
            .collect()
    }

    #[test]
    fn splits_a_16_into_20s() {
        let blocks = assign("10.10.0.0/16".parse().unwrap(), &[], &zones(3)).unwrap();
        let blocks: Vec<String> = blocks.values().map(ToString::to_string).collect();
        assert_eq!(blocks, ["10.10.0.0/20", "10.10.16.0/20", "10.10.32.0/20"]);
    }

    #[test]
    fn returns_none_for_a_full_network() {
        assert_eq!(assign("10.0.0.0/28".parse().unwrap(), &[], &zones(2)), None);
    }

    #[test]
    fn public_subnets_are_at_the_end() {
        let public = |network: &str, count| {
            let network = network.parse().unwrap();
            let nodes: Vec<Ipv4Net> = assign(network, &[], &zones(count))
                .unwrap()
                .into_values()
                .collect();
            let blocks = assign_public(network, &[], &zones(count), &nodes)?;
            Some(blocks.values().map(ToString::to_string).collect::<Vec<_>>())
        };
        assert_eq!(
            public("10.10.0.0/16", 3).unwrap(),
            ["10.10.255.0/24", "10.10.254.0/24", "10.10.253.0/24"]
        );
        assert_eq!(public("10.10.0.0/22", 8).unwrap().len(), 8);
        assert_eq!(public("10.10.0.0/23", 5).unwrap().len(), 5);
        assert_eq!(public("10.10.0.0/23", 6), None, "the plan refuses this");
    }

    proptest! {
        #[test]
        fn blocks_are_in_the_network_and_do_not_overlap(prefix in 16u8..=23, third in 0u8..=254, count in 1usize..=8) {
            let network = Ipv4Net::new([10, third & 0xfe, 0, 0].into(), prefix).unwrap().trunc();
            let assigned: Vec<Ipv4Net> = assign(network, &[], &zones(count)).unwrap().into_values().collect();
            prop_assert_eq!(assigned.len(), count);
            for (place, one) in assigned.iter().enumerate() {
                prop_assert!(network.contains(one));
                prop_assert!((20..=26).contains(&one.prefix_len()));
                for other in &assigned[place + 1..] {
                    prop_assert!(!one.contains(other) && !other.contains(one));
                }
            }
        }

        #[test]
        fn blocks_do_not_depend_on_existing_subnets(count in 1usize..=8, existing in any::<u8>()) {
            let network: Ipv4Net = "10.10.0.0/16".parse().unwrap();
            let all = assign(network, &[], &zones(count)).unwrap();
            let some: Vec<(String, Ipv4Net)> = all.clone().into_iter().enumerate()
                .filter(|(place, _)| existing >> place & 1 == 1).map(|(_, block)| block).collect();
            let mut together = assign(network, &some, &zones(count)).unwrap();
            together.extend(some);
            prop_assert_eq!(together, all);
        }
    }
}
