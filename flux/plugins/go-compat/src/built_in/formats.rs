//! The formats of strings, from `k8s.io/apimachinery/pkg/util/validation`.

use std::net::IpAddr;

/// A format of strings.
#[derive(Clone, Copy)]
pub(super) enum Format {
    DnsLabel,
    DnsSubdomain,
    /// A DNS subdomain that may start with `*.`.
    Host,
    /// The key of a label, and many other names.
    QualifiedName,
    /// A qualified name whose prefix may have capital letters.
    AnnotationKey,
    LabelValue,
    PortName,
    ConfigKey,
    VariableName,
    HeaderName,
    PathSegment,
    RelativePath,
    /// A relative path that does not start with `..`, which the kubelet uses.
    FileInVolume,
    AbsolutePath,
    PathWithoutParent,
    Percentage,
    Ip,
    Cidr,
}

impl Format {
    pub(super) fn matches(self, text: &str) -> bool {
        match self {
            Format::DnsLabel => text.len() <= 63 && is_dns_part(text),
            Format::DnsSubdomain => text.len() <= 253 && text.split('.').all(is_dns_part),
            Format::Host => {
                let domain = text.trim_prefix("*.");
                text.len() <= 253 && Format::DnsSubdomain.matches(domain)
            }
            Format::QualifiedName => match text.split_once('/') {
                Some((prefix, name)) => Format::DnsSubdomain.matches(prefix) && is_name(name),
                None => is_name(text),
            },
            Format::AnnotationKey => Format::QualifiedName.matches(&text.to_lowercase()),
            Format::LabelValue => text.is_empty() || is_name(text),
            Format::PortName => {
                text.len() <= 15
                    && is_dns_part(text)
                    && !text.contains("--")
                    && text.contains(|c: char| c.is_ascii_lowercase())
            }
            Format::ConfigKey => {
                text.len() <= 253
                    && consists_of(text, "-_.")
                    && text != "."
                    && !text.starts_with("..")
            }
            Format::VariableName => text
                .bytes()
                .all(|byte| matches!(byte, b' '..=b'~') && byte != b'='),
            Format::HeaderName => consists_of(text, "-"),
            Format::PathSegment => !matches!(text, "." | "..") && !text.contains(['/', '%']),
            Format::RelativePath => {
                !text.starts_with('/') && Format::PathWithoutParent.matches(text)
            }
            Format::FileInVolume => Format::RelativePath.matches(text) && !text.starts_with(".."),
            Format::AbsolutePath => text.starts_with('/'),
            Format::PathWithoutParent => text.split('/').all(|part| part != ".."),
            Format::Percentage => text.strip_suffix('%').is_some_and(is_number),
            Format::Ip => parse_ip(text).is_some(),
            Format::Cidr => Cidr::parse(text).is_some(),
        }
    }

    /// Describes the format, as the rest of a message that ends with "must be".
    pub(super) fn description(self) -> &'static str {
        match self {
            Format::DnsLabel => {
                "at most 63 lower-case letters, digits and `-`, with a letter or digit at both ends"
            }
            Format::DnsSubdomain => {
                "at most 253 lower-case letters, digits, `-` and `.`, with a letter or digit at \
                 both ends and around each `.`"
            }
            Format::Host => "a DNS name in lower case, which may start with `*.`",
            Format::QualifiedName | Format::AnnotationKey => {
                "at most 63 letters, digits, `-`, `_` and `.`, with a letter or digit at both \
                 ends, after an optional prefix such as `example.com/`"
            }
            Format::LabelValue => {
                "at most 63 letters, digits, `-`, `_` and `.`, with a letter or digit at both ends"
            }
            Format::PortName => {
                "the name of a port: at most 15 lower-case letters, digits and inner `-`, with at \
                 least one letter. Write a port number without quotes"
            }
            Format::ConfigKey => {
                "at most 253 letters, digits, `-`, `_` and `.`, and not start with `..`"
            }
            Format::VariableName => "printable ASCII characters other than `=`",
            Format::HeaderName => "letters, digits and `-`",
            Format::PathSegment => "a name without `/` and `%`",
            Format::RelativePath | Format::FileInVolume => "a relative path without `..`",
            Format::AbsolutePath => "a path that starts with `/`",
            Format::PathWithoutParent => "a path without `..`",
            Format::Percentage => "an integer without quotes, or a percentage such as `25%`",
            Format::Ip => "an IP address, such as `192.0.2.1`",
            Format::Cidr => "a CIDR block, such as `192.0.2.0/24`",
        }
    }
}

fn consists_of(text: &str, punctuation: &str) -> bool {
    !text.is_empty()
        && text
            .chars()
            .all(|c| c.is_ascii_alphanumeric() || punctuation.contains(c))
}

fn has_alphanumeric_ends(text: &str) -> bool {
    let is_alphanumeric = |c: char| c.is_ascii_alphanumeric();
    text.starts_with(is_alphanumeric) && text.ends_with(is_alphanumeric)
}

fn is_dns_part(text: &str) -> bool {
    consists_of(text, "-") && has_alphanumeric_ends(text) && !text.contains(char::is_uppercase)
}

fn is_name(text: &str) -> bool {
    text.len() <= 63 && consists_of(text, "-_.") && has_alphanumeric_ends(text)
}

pub(super) fn is_number(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit())
}

/// Parses an address as Kubernetes did before 1.36, which allowed leading zeros.
pub(super) fn parse_ip(text: &str) -> Option<IpAddr> {
    text.parse().ok().or_else(|| {
        let octet = |part: &str| part.parse().ok().filter(|_| is_number(part));
        let octets: Vec<u8> = text.split('.').map(octet).collect::<Option<_>>()?;
        <[u8; 4]>::try_from(octets).ok().map(IpAddr::from)
    })
}

/// A CIDR block. Its address may have bits after the prefix.
#[derive(Clone, Copy)]
pub(super) struct Cidr {
    is_ipv4: bool,
    /// The address, in the highest bits.
    bits: u128,
    prefix: u32,
}

impl Cidr {
    pub(super) fn parse(text: &str) -> Option<Self> {
        let (address, prefix) = text
            .split_once('/')
            .filter(|(_, prefix)| is_number(prefix))?;
        let (bits, length) = match parse_ip(address)? {
            IpAddr::V4(address) => (u128::from(address.to_bits()) << 96, 32),
            IpAddr::V6(address) => (address.to_bits(), 128),
        };
        let prefix = prefix.parse().ok().filter(|prefix| *prefix <= length)?;
        Some(Cidr {
            is_ipv4: length == 32,
            bits,
            prefix,
        })
    }

    fn host_mask(self) -> u128 {
        u128::MAX.checked_shr(self.prefix).unwrap_or(0)
    }

    pub(super) fn has_host_bits(self) -> bool {
        self.bits & self.host_mask() != 0
    }

    /// Whether another block is a part of this one, but not all of it.
    pub(super) fn strictly_contains(self, other: Cidr) -> bool {
        self.is_ipv4 == other.is_ipv4
            && self.prefix < other.prefix
            && (self.bits ^ other.bits) & !self.host_mask() == 0
    }
}
