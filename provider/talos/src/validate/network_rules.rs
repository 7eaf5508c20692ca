//! Rules for links, routes, the firewall, DNS and time servers.

use std::net::IpAddr;

use crate::schema::formats::port_range;
use crate::value::ConfigValue;

use super::formats::{
    ADDRESS, HTTP_URL, KEY_OF_32_BYTES, NOT_NEGATIVE, SUBNET_FILTER, authority_and_path, has_scheme,
};
use super::rules::Condition::{Is, IsNot, IsSet, IsUnset, Since};
use super::rules::Rule::{
    self, AtLeastOne, AtMostOne, Between, Forbidden, In, Required, Satisfies, Valid, When,
};
use super::rules::{Format, RulesByKind, scalar};
use super::selectors::link_selector;

pub(super) const RULES: RulesByKind = &[
    ("BGPInstanceConfig", BGP_INSTANCE),
    (
        "BlackholeRouteConfig",
        &[Required("name"), Valid("name", CIDR_BLOCK)],
    ),
    (
        "BondConfig",
        &[LINK, Required("links"), Required("bondMode")],
    ),
    ("BridgeConfig", &[LINK]),
    ("DHCPv4Config", DHCP),
    ("DHCPv6Config", DHCP),
    ("DummyLinkConfig", &[LINK]),
    ("EthernetConfig", &[Required("name")]),
    ("HCloudVIPConfig", &[VIRTUAL_IP, Required("apiToken")]),
    (
        "HTTPProbeConfig",
        &[PROBE, Required("url"), Valid("url", HTTP_URL)],
    ),
    ("KubeSpanConfig", KUBESPAN),
    ("Layer2VIPConfig", &[VIRTUAL_IP]),
    (
        "LinkAliasConfig",
        &[
            Required("name"),
            Required("selector.match"),
            Satisfies("selector.match", link_selector),
        ],
    ),
    ("LinkConfig", &[LINK]),
    (
        "NetworkRuleConfig",
        &[
            Required("name"),
            Required("portSelector.ports"),
            Satisfies("portSelector.ports", disjoint_ports),
            In("ingress[]", &[Required("subnet")]),
        ],
    ),
    ("ResolverConfig", &[When(Since(14), RESOLVER)]),
    ("RoutingRuleConfig", ROUTING_RULE),
    (
        "SideroLinkConfig",
        &[Required("apiUrl"), Valid("apiUrl", SIDEROLINK_URL)],
    ),
    (
        "StaticHostConfig",
        &[
            Required("name"),
            Valid("name", ADDRESS),
            Required("hostnames"),
        ],
    ),
    ("TCPProbeConfig", &[PROBE, Required("endpoint")]),
    (
        "TimeSyncConfig",
        &[
            Valid("bootTimeout", NOT_NEGATIVE),
            AtMostOne(&["ntp", "ptp"]),
            When(IsSet("ntp.useNTS"), &[Valid("ntp.servers[]", NTS_SERVER)]),
        ],
    ),
    (
        "VLANConfig",
        &[
            LINK,
            Required("parent"),
            Required("vlanID"),
            Between("vlanID", 1, 4094),
        ],
    ),
    (
        "VRFConfig",
        &[
            LINK,
            Required("table"),
            Valid("table", TABLE),
            Valid("table", CUSTOM_TABLE),
        ],
    ),
    (
        "VethConfig",
        &[
            LINK,
            Valid("name", LINK_NAME),
            Required("peer"),
            In("peer", &[LINK, Valid("name", LINK_NAME)]),
        ],
    ),
    ("WireguardConfig", WIREGUARD),
];

pub(super) const KUBESPAN: &[Rule] = &[
    Between("mtu", 1280, i64::MAX),
    Valid("filters.endpoints[]", SUBNET_FILTER),
];

const BGP_INSTANCE: &[Rule] = &[
    Required("name"),
    Required("localASN"),
    In(
        "neighbors[]",
        &[
            AtLeastOne(&["address", "link"]),
            AtMostOne(&["address", "link"]),
            Valid("holdTime", NOT_NEGATIVE),
            Valid("bfd.transmitInterval", NOT_NEGATIVE),
            Valid("bfd.receiveInterval", NOT_NEGATIVE),
        ],
    ),
    When(
        IsSet("vrf"),
        &[Forbidden("neighbors[].bfd", "together with `vrf`")],
    ),
    In(
        "importRoutes[]",
        &[Required("bgpInstance"), Required("prefixes")],
    ),
];

const DHCP: &[Rule] = &[
    Required("name"),
    When(Is("clientIdentifier", &["duid"]), &[Required("duidRaw")]),
    When(
        IsNot("clientIdentifier", &["duid"]),
        &[Forbidden("duidRaw", "unless `clientIdentifier` is `duid`")],
    ),
];

const RESOLVER: &[Rule] = &[
    When(
        IsUnset("hostDNS.enabled"),
        &[Forbidden("hostDNS", "unless it has `enabled: true`")],
    ),
    In(
        "nameservers[]",
        &[
            Required("address"),
            When(
                Is("protocol", &["DoT", "DoH"]),
                &[Required("tlsServerName")],
            ),
            When(
                Is("protocol", &["", "Do53"]),
                &[Forbidden("tlsServerName", "for plain DNS")],
            ),
        ],
    ),
];

const ROUTING_RULE: &[Rule] = &[
    Required("name"),
    Valid(
        "name",
        Format {
            expected: "a priority from 1 to 32765",
            is_valid: |name| {
                name.parse::<u32>()
                    .is_ok_and(|it| !matches!(it, 0 | 32766 | 32767))
            },
        },
    ),
    When(
        Is("action", &["", "unspec", "unicast"]),
        &[Required("table")],
    ),
    Valid("table", TABLE),
    When(IsSet("fwMask"), &[Required("fwMark")]),
];

const WIREGUARD: &[Rule] = &[
    LINK,
    Required("privateKey"),
    Valid("privateKey", KEY_OF_32_BYTES),
    Between("listenPort", 0, 65535),
    In(
        "peers[]",
        &[
            Required("publicKey"),
            Valid("publicKey", KEY_OF_32_BYTES),
            Valid("presharedKey", KEY_OF_32_BYTES),
            Valid("persistentKeepaliveInterval", NOT_NEGATIVE),
        ],
    ),
];

const LINK: Rule = In(
    "",
    &[
        Required("name"),
        In(
            "addresses[]",
            &[Required("address"), Valid("address", SPECIFIC)],
        ),
        In(
            "routes[]",
            &[
                Valid("destination", SPECIFIC),
                Valid("gateway", SPECIFIC),
                Valid("source", SPECIFIC),
                Valid("table", TABLE),
            ],
        ),
    ],
);

const PROBE: Rule = In(
    "",
    &[
        Required("name"),
        Valid("interval", NOT_NEGATIVE),
        Valid("timeout", NOT_NEGATIVE),
        Between("failureThreshold", 0, i64::MAX),
    ],
);

const VIRTUAL_IP: Rule = In(
    "",
    &[Required("name"), Valid("name", ADDRESS), Required("link")],
);

const CIDR_BLOCK: Format = Format {
    expected: "a CIDR block",
    is_valid: |text| text.parse::<ipnet::IpNet>().is_ok(),
};

const SPECIFIC: Format = Format {
    expected: "an address other than `0.0.0.0` and `::`. A default route has no `destination`.",
    is_valid: |text| {
        let address = text.split('/').next().unwrap_or_default();
        !address
            .parse::<IpAddr>()
            .is_ok_and(|it| it.is_unspecified())
    },
};

const NAMED_TABLES: [&str; 4] = ["unspec", "local", "main", "default"];

const TABLE: Format = Format {
    expected: "the name of a routing table, or its number from 1 to 252",
    is_valid: |table| {
        table.parse::<u8>().is_ok() || NAMED_TABLES.iter().any(|it| it.eq_ignore_ascii_case(table))
    },
};

const CUSTOM_TABLE: Format = Format {
    expected: "a table other than `unspec`, `local`, `main` and `default`",
    is_valid: |table| !NAMED_TABLES.contains(&table),
};

const LINK_NAME: Format = Format {
    expected: "at most 15 bytes without spaces, `/` and `:`",
    is_valid: |name| name.len() <= 15 && !name.contains([' ', '/', ':']),
};

const NTS_SERVER: Format = Format {
    expected: "a host name, because `useNTS` is set",
    is_valid: |server| server.parse::<IpAddr>().is_err(),
};

const SIDEROLINK_URL: Format = Format {
    expected: "a URL without a path that starts with `https://` or `grpc://`",
    is_valid: |url| has_scheme(url, &["https", "grpc"]) && authority_and_path(url).1.is_empty(),
};

fn disjoint_ports(ports: &ConfigValue) -> Result<(), String> {
    let ports = ports.as_list().unwrap_or_default().iter();
    let mut ranges: Vec<_> = ports.filter_map(|it| port_range(scalar(it, ""))).collect();
    if ranges.iter().any(|(first, last)| first > last) {
        return Err("a range starts after its end".to_owned());
    }
    ranges.sort_unstable();
    if ranges.is_sorted_by(|(_, last), (next, _)| last < next) {
        Ok(())
    } else {
        Err("two ports or ranges overlap".to_owned())
    }
}
