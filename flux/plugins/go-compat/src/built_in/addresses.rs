//! Fields with IP addresses and CIDR blocks.

use std::net::IpAddr;

use super::field::Field;
use super::formats::{Cidr, Format, parse_ip};

pub(super) fn ip(address: &Field<'_>) {
    address.format_even_if_empty(Format::Ip);
    leading_zeros(address, address.text());
}

/// Checks a CIDR block, which is the text of the field.
pub(super) fn cidr(field: &Field<'_>, text: &str) -> Option<Cidr> {
    let Some(block) = Cidr::parse(text) else {
        field.format_even_if_empty(Format::Cidr);
        return None;
    };
    leading_zeros(field, text.split_once('/')?.0);
    field.refuse_if(
        field.is_since(36) && block.has_host_bits(),
        "must start at the first address of the block since Kubernetes 1.36",
    );
    Some(block)
}

fn leading_zeros(field: &Field<'_>, address: &str) {
    field.refuse_if(
        field.is_since(36) && parse_ip(address).is_some() && address.parse::<IpAddr>().is_err(),
        "must not have leading zeros since Kubernetes 1.36",
    );
}
