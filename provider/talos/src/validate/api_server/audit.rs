//! The audit policy. Talos itself refuses its unknown fields, but only when it writes the file.

use crate::validate::names::is_dns_subdomain;
use crate::validate::rules::Condition::IsSet;
use crate::validate::rules::Format;
use crate::validate::rules::Rule::{self, AtMostOne, Exactly, Fields, In, Required, Valid, When};
use crate::validate::rules::Type::{Bool, Mapping, Mappings, Text, Texts};

pub(super) const POLICY: &[Rule] = &[
    Fields(&[
        ("apiVersion", Text),
        ("kind", Text),
        ("metadata", Mapping),
        ("rules", Mappings),
        ("omitStages", Texts),
        ("omitManagedFields", Bool),
    ]),
    Required("apiVersion"),
    Exactly("apiVersion", &["audit.k8s.io/v1"]),
    Exactly("kind", &["Policy"]),
    OMITTED_STAGES,
    Required("rules"),
    In("rules[]", RULE),
];

const RULE: &[Rule] = &[
    Fields(&[
        ("level", Text),
        ("users", Texts),
        ("userGroups", Texts),
        ("verbs", Texts),
        ("resources", Mappings),
        ("namespaces", Texts),
        ("nonResourceURLs", Texts),
        ("omitStages", Texts),
        ("omitManagedFields", Bool),
    ]),
    Required("level"),
    Exactly("level", &["None", "Metadata", "Request", "RequestResponse"]),
    OMITTED_STAGES,
    In("nonResourceURLs[]", &[Required(""), Valid("", URL_PATTERN)]),
    AtMostOne(&["nonResourceURLs", "resources"]),
    AtMostOne(&["nonResourceURLs", "namespaces"]),
    In(
        "resources[]",
        &[
            Fields(&[
                ("group", Text),
                ("resources", Texts),
                ("resourceNames", Texts),
            ]),
            Valid("group", GROUP),
            When(IsSet("resourceNames"), &[Required("resources")]),
        ],
    ),
];

const OMITTED_STAGES: Rule = Exactly(
    "omitStages[]",
    &[
        "RequestReceived",
        "ResponseStarted",
        "ResponseComplete",
        "Panic",
    ],
);

const URL_PATTERN: Format = Format {
    expected: "`*`, or a path that starts with `/` and has `*` only at its end",
    is_valid: |url| url == "*" || (url.starts_with('/') && !url.trim_suffix('*').contains('*')),
};

const GROUP: Format = Format {
    expected: "the name of an API group, without a version",
    is_valid: |group| group == "*" || is_dns_subdomain(group),
};
