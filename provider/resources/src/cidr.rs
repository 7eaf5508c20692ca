//! CIDR blocks.

use ipnet::Ipv4Net;

/// Default CIDR block for the pods of a cluster.
pub(crate) const DEFAULT_POD_CIDR: &str = "10.244.0.0/16";
/// Default CIDR block for the services of a cluster.
pub(crate) const DEFAULT_SERVICE_CIDR: &str = "10.96.0.0/12";

/// Parses an IPv4 CIDR block without host bits.
pub(crate) fn parse(text: &str) -> Result<Ipv4Net, String> {
    let block: Ipv4Net = text.parse().map_err(|_| {
        format!("`{text}` is not an IPv4 CIDR block. Use a form such as `10.10.0.0/16`.")
    })?;
    if block.network() != block.addr() {
        return Err(format!(
            "`{text}` has host bits set. Use `{}`.",
            block.trunc()
        ));
    }
    Ok(block)
}

/// Returns whether two CIDR blocks have an address in common.
pub(crate) fn overlap(one: Ipv4Net, other: Ipv4Net) -> bool {
    one.contains(&other) || other.contains(&one)
}

/// Refuses CIDR blocks that overlap. Each comes with its name for the error.
pub(crate) fn check_disjoint(blocks: &[(&str, &str)]) -> Result<(), String> {
    for (index, (name, block)) in blocks.iter().enumerate() {
        for (other_name, other) in blocks.iter().skip(index + 1) {
            let (Ok(parsed), Ok(other_parsed)) = (parse(block), parse(other)) else {
                continue;
            };
            if overlap(parsed, other_parsed) {
                return Err(format!(
                    "{name} (`{block}`) overlaps {other_name} (`{other}`). Choose another CIDR \
                     block."
                ));
            }
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn block(text: &str) -> Ipv4Net {
        parse(text).unwrap()
    }

    #[test]
    fn refuses_host_bits() {
        assert_eq!(
            parse("10.10.0.1/16").unwrap_err(),
            "`10.10.0.1/16` has host bits set. Use `10.10.0.0/16`."
        );
        for wrong in ["10.10.0.0", "10.10.0.0/33", "ten/8", "fd00::/8"] {
            assert!(parse(wrong).is_err(), "{wrong}");
        }
    }

    #[test]
    fn blocks_overlap_if_one_contains_the_other() {
        assert!(overlap(block("10.0.0.0/8"), block("10.10.0.0/16")));
        assert!(overlap(block("10.10.0.0/16"), block("10.10.0.0/16")));
        assert!(!overlap(block("10.10.0.0/16"), block("10.11.0.0/16")));
    }

    #[test]
    fn refuses_overlapping_cidr_blocks() {
        let overlapping = check_disjoint(&[
            ("`pod_cidr`", "10.244.0.0/16"),
            ("`service_cidr`", "10.96.0.0/12"),
            ("the network", "10.100.0.0/16"),
        ]);
        assert_eq!(
            overlapping.unwrap_err(),
            "`service_cidr` (`10.96.0.0/12`) overlaps the network (`10.100.0.0/16`). Choose \
             another CIDR block."
        );
        assert_eq!(
            check_disjoint(&[("a", "10.0.0.0/16"), ("b", "10.1.0.0/16")]),
            Ok(())
        );
    }
}
