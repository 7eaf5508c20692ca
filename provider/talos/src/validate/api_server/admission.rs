//! The configurations of admission plugins.

use crate::config::{Component, Documents};
use crate::validate::Violation;
use crate::validate::names::is_dns_subdomain;
use crate::validate::removed_by_kubernetes::values;
use crate::validate::rules::Condition::Is;
use crate::validate::rules::Format;
use crate::validate::rules::Rule::{self, Between, Exactly, Fields, In, Required, Valid, When};
use crate::validate::rules::Type::{Mapping, Text, Texts};

use super::DNS_SUBDOMAIN;

/// Rules for the `name` and the `configuration` of a plugin.
pub(super) const PLUGIN: &[Rule] = &[
    When(
        Is("name", &["PodSecurity"]),
        &[In("configuration", POD_SECURITY)],
    ),
    When(
        Is("name", &["EventRateLimit"]),
        &[In("configuration", EVENT_RATE_LIMIT)],
    ),
    When(
        Is(
            "name",
            &[
                "EventRateLimit",
                "MutatingAdmissionWebhook",
                "PodSecurity",
                "ResourceQuota",
                "ValidatingAdmissionWebhook",
            ],
        ),
        &[
            Required("configuration.apiVersion"),
            Required("configuration.kind"),
        ],
    ),
];

/// Duplicates are missing here, because `config::generate` drops them.
const POD_SECURITY: &[Rule] = &[
    Fields(&[
        ("apiVersion", Text),
        ("kind", Text),
        ("defaults", Mapping),
        ("exemptions", Mapping),
    ]),
    Exactly(
        "apiVersion",
        &[
            "pod-security.admission.config.k8s.io/v1",
            "pod-security.admission.config.k8s.io/v1beta1",
            "pod-security.admission.config.k8s.io/v1alpha1",
        ],
    ),
    Exactly("kind", &["PodSecurityConfiguration"]),
    In(
        "defaults",
        &[
            Fields(&[
                ("enforce", Text),
                ("enforce-version", Text),
                ("audit", Text),
                ("audit-version", Text),
                ("warn", Text),
                ("warn-version", Text),
            ]),
            Exactly("enforce", LEVELS),
            Exactly("audit", LEVELS),
            Exactly("warn", LEVELS),
            Valid("enforce-version", VERSION),
            Valid("audit-version", VERSION),
            Valid("warn-version", VERSION),
        ],
    ),
    In(
        "exemptions",
        &[
            Fields(&[
                ("namespaces", Texts),
                ("runtimeClasses", Texts),
                ("usernames", Texts),
            ]),
            In("namespaces[]", &[Required(""), Valid("", NAMESPACE)]),
            In(
                "runtimeClasses[]",
                &[Required(""), Valid("", DNS_SUBDOMAIN)],
            ),
            In("usernames[]", &[Required("")]),
        ],
    ),
];

const LEVELS: &[&str] = &["privileged", "baseline", "restricted"];

const VERSION: Format = Format {
    expected: "`latest`, or a minor version like `v1.36`",
    is_valid: |text| {
        let minor = text.trim_prefix("v1.").parse::<u32>();
        text == "latest" || minor.is_ok_and(|minor| text == format!("v1.{minor}"))
    },
};

const NAMESPACE: Format = Format {
    expected: "the name of a namespace, without wildcards",
    is_valid: |name| name.len() <= 63 && !name.contains('.') && is_dns_subdomain(name),
};

const EVENT_RATE_LIMIT: &[Rule] = &[
    Exactly("apiVersion", &["eventratelimit.admission.k8s.io/v1alpha1"]),
    Exactly("kind", &["Configuration"]),
    Required("limits"),
    In(
        "limits[]",
        &[
            Required("type"),
            Exactly("type", &["Server", "Namespace", "User", "SourceAndObject"]),
            Required("qps"),
            Between("qps", 0, i64::MAX),
            Required("burst"),
            Between("burst", 0, i64::MAX),
            Between("cacheSize", 0, i64::MAX),
        ],
    ),
];

/// The plugins that have no default configuration.
const NEED_CONFIGURATION: [&str; 2] = ["EventRateLimit", "ImagePolicyWebhook"];

/// Checks the arguments that enable and disable plugins.
pub(super) fn check_enabled_plugins(documents: &Documents) -> Vec<Violation> {
    const ENABLE: &str = "enable-admission-plugins";
    const DISABLE: &str = "disable-admission-plugins";
    let Some((prefix, settings)) = Component::ApiServer.settings(documents) else {
        return Vec::new();
    };
    let arguments = settings.at(&["extraArgs"]);
    let enabled = values(arguments, ENABLE);
    let violation = |argument: &str, message: String| Violation {
        path: format!("{prefix}extraArgs.{argument}"),
        message,
    };
    let configured: Vec<&str> = documents
        .admission_plugins()
        .filter_map(|plugin| plugin.text_at(&["name"]))
        .collect();
    let unconfigured = NEED_CONFIGURATION
        .into_iter()
        .filter(|name| enabled.contains(name) && !configured.contains(name))
        .map(|name| violation(ENABLE, format!("the plugin `{name}` needs a configuration")));
    let both = values(arguments, DISABLE)
        .into_iter()
        .filter(|name| *name == "NodeRestriction" || enabled.contains(name))
        .map(|name| {
            let message = format!("Talos or `{ENABLE}` enables the plugin `{name}`");
            violation(DISABLE, message)
        });
    unconfigured.chain(both).collect()
}
