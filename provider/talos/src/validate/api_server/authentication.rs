//! The authentication configuration. Talos sets its `apiVersion` and its `kind`.

use crate::validate::formats::{PEM, authority_and_path, has_scheme};
use crate::validate::list;
use crate::validate::names::is_dns_subdomain;
use crate::validate::rules::Condition::IsSet;
use crate::validate::rules::Rule::{
    self, AtLeastOne, AtMostOne, Exactly, Fields, In, Required, Satisfies, Unique, Valid, When,
};
use crate::validate::rules::Type::{Bool, Mapping, Mappings, Text, Texts};
use crate::validate::rules::{Format, scalar};
use crate::value::ConfigValue;

pub(super) const CONFIGURATION: &[Rule] = &[
    Fields(&[
        ("apiVersion", Text),
        ("kind", Text),
        ("anonymous", Mapping),
        ("jwt", Mappings),
    ]),
    In(
        "anonymous",
        &[
            Fields(&[("enabled", Bool), ("conditions", Mappings)]),
            In("conditions[]", &[Fields(&[("path", Text)])]),
            When(IsSet("conditions"), &[Required("enabled")]),
        ],
    ),
    Unique("jwt[].issuer.url"),
    Unique("jwt[].issuer.discoveryURL"),
    In("jwt[]", AUTHENTICATOR),
];

const AUTHENTICATOR: &[Rule] = &[
    Fields(&[
        ("issuer", Mapping),
        ("claimValidationRules", Mappings),
        ("claimMappings", Mapping),
        ("userValidationRules", Mappings),
    ]),
    Required("issuer"),
    In("issuer", ISSUER),
    Unique("claimValidationRules[].claim"),
    Unique("claimValidationRules[].expression"),
    In(
        "claimValidationRules[]",
        &[
            Fields(&[
                ("claim", Text),
                ("requiredValue", Text),
                ("expression", Text),
                ("message", Text),
            ]),
            AtLeastOne(CLAIM_OR_EXPRESSION),
            AtMostOne(CLAIM_OR_EXPRESSION),
            AtMostOne(&["claim", "message"]),
            AtMostOne(&["expression", "requiredValue"]),
        ],
    ),
    Required("claimMappings.username"),
    In("claimMappings", CLAIM_MAPPINGS),
    Unique("userValidationRules[].expression"),
    In(
        "userValidationRules[]",
        &[
            Fields(&[("expression", Text), ("message", Text)]),
            Required("expression"),
        ],
    ),
];

const ISSUER: &[Rule] = &[
    Fields(&[
        ("url", Text),
        ("discoveryURL", Text),
        ("certificateAuthority", Text),
        ("audiences", Texts),
        ("audienceMatchPolicy", Text),
        ("egressSelectorType", Text),
    ]),
    Required("url"),
    Valid("url", ISSUER_URL),
    Valid("discoveryURL", ISSUER_URL),
    Valid("certificateAuthority", PEM),
    Required("audiences"),
    In("audiences[]", &[Required("")]),
    Unique("audiences[]"),
    Exactly("audienceMatchPolicy", &["MatchAny"]),
    Exactly("egressSelectorType", &["controlplane", "cluster"]),
    Satisfies("", check_issuer),
];

const CLAIM_MAPPINGS: &[Rule] = &[
    Fields(&[
        ("username", Mapping),
        ("groups", Mapping),
        ("uid", Mapping),
        ("extra", Mappings),
    ]),
    In("username", &[AtLeastOne(CLAIM_OR_EXPRESSION)]),
    In("username", PREFIXED_CLAIM),
    In("groups", PREFIXED_CLAIM),
    In(
        "uid",
        &[
            Fields(&[("claim", Text), ("expression", Text)]),
            AtMostOne(CLAIM_OR_EXPRESSION),
        ],
    ),
    Unique("extra[].key"),
    In(
        "extra[]",
        &[
            Fields(&[("key", Text), ("valueExpression", Text)]),
            Required("key"),
            Valid("key", EXTRA_KEY),
            Required("valueExpression"),
        ],
    ),
];

const CLAIM_OR_EXPRESSION: &[&str] = &["claim", "expression"];

const PREFIXED_CLAIM: &[Rule] = &[
    Fields(&[("claim", Text), ("prefix", Text), ("expression", Text)]),
    AtMostOne(CLAIM_OR_EXPRESSION),
    Satisfies("", check_prefix),
];

const ISSUER_URL: Format = Format {
    expected: "a URL that starts with `https://`, without a user, a query or a fragment",
    is_valid: |url| {
        has_scheme(url, &["https"])
            && !authority_and_path(url).0.contains('@')
            && !url.trim_end_matches(['?', '#']).contains(['?', '#'])
    },
};

const EXTRA_KEY: Format = Format {
    expected: "lowercase and like `example.com/name`, outside `kubernetes.io` and `k8s.io`",
    is_valid: |key| {
        key.split_once('/').is_some_and(|(domain, path)| {
            let is_within = |parent| format!(".{domain}").ends_with(parent);
            is_dns_subdomain(domain)
                && !path.is_empty()
                && !path.contains(char::is_uppercase)
                && !is_within(".kubernetes.io")
                && !is_within(".k8s.io")
        })
    },
};

fn check_issuer(issuer: &ConfigValue) -> Result<(), String> {
    let url = |field| scalar(issuer, field).trim_end_matches('/');
    if !url("url").is_empty() && url("url") == url("discoveryURL") {
        return Err("`discoveryURL` must differ from `url`".to_owned());
    }
    if list(issuer.at(&["audiences"])).len() > 1 && scalar(issuer, "audienceMatchPolicy").is_empty()
    {
        return Err("several audiences require `audienceMatchPolicy: MatchAny`".to_owned());
    }
    Ok(())
}

/// An empty prefix differs from a missing one.
fn check_prefix(mapping: &ConfigValue) -> Result<(), String> {
    let has = |field| !scalar(mapping, field).is_empty();
    match mapping.text_at(&["prefix"]) {
        None if has("claim") => Err("`claim` requires `prefix`, which can be `\"\"`".to_owned()),
        Some(_) if has("expression") => Err("set only one of `expression`, `prefix`".to_owned()),
        _ => Ok(()),
    }
}
